//! Prints the fields of `kr consume -J` as YAML, CSV or TSV, with the rules of the other commands.

use std::borrow::Cow;
use std::collections::BTreeMap;

use kr_records::json::JsonStyle;
use kr_text::yaml;
use kr_wire::fetch::IsolationLevel;
use serde_json::Value;
use serde_json::value::RawValue;

use super::layout::{Layout, Notation};
use super::request::ConsumeRequest;
use crate::error::CliError;
use crate::output::delimited::csv_cell;

/// Converter of the text that the output has collected.
#[derive(Debug)]
pub enum RowWriter {
    /// The text is final.
    Unchanged,
    Yaml,
    Separated {
        delimiter: u8,
        columns: Vec<&'static str>,
        has_heading: bool,
    },
}

impl RowWriter {
    pub fn new(request: &ConsumeRequest) -> Self {
        match request.layout {
            Layout::Fields(_, Notation::Yaml) => Self::Yaml,
            Layout::Fields(style, Notation::Separated(delimiter)) => {
                let isolation = request.reader.search().map(|search| search.isolation);
                Self::Separated { delimiter, columns: columns(style, isolation), has_heading: false }
            }
            Layout::Fields(_, Notation::Json) | Layout::Text(..) | Layout::Console(_) => Self::Unchanged,
        }
    }

    /// Converts whole lines. The first text of CSV starts with the heading.
    pub fn convert<'a>(&mut self, lines: &'a [u8]) -> Result<Cow<'a, [u8]>, CliError> {
        let records = serde_json::Deserializer::from_slice(lines);
        match self {
            Self::Unchanged => Ok(lines.into()),
            Self::Yaml => {
                let items: Vec<Value> =
                    records.into_iter().collect::<Result<_, _>>().map_err(CliError::json)?;
                let text = if items.is_empty() {
                    String::new()
                } else {
                    yaml::to_string(&items.into(), yaml::Layout::Output)
                };
                Ok(text.into_bytes().into())
            }
            Self::Separated { delimiter, columns, has_heading } => {
                let failed = |error: csv::Error| CliError::internal("cannot write CSV").caused_by(error);
                let mut text = Vec::new();
                let mut writer = csv::WriterBuilder::new().delimiter(*delimiter).from_writer(&mut text);
                if !std::mem::replace(has_heading, true) {
                    writer.write_record(&*columns).map_err(failed)?;
                }
                for fields in records.into_iter::<BTreeMap<&str, &RawValue>>() {
                    let fields = fields.map_err(CliError::json)?;
                    let cells = columns
                        .iter()
                        .map(|name| fields.get(name).map(|json| cell(json)).unwrap_or_default());
                    writer.write_record(cells).map_err(failed)?;
                }

                // This flushes the writer, and a vector accepts every write.
                drop(writer);
                Ok(text.into())
            }
        }
    }
}

fn columns(style: JsonStyle, isolation: Option<IsolationLevel>) -> Vec<&'static str> {
    let mut columns = kr_records::json::POSITION_FIELDS.to_vec();
    columns.extend(style.fields().key.then_some("key"));
    columns.extend(style.fields().value.then_some("value"));
    columns.push("headers");
    columns.extend((isolation == Some(IsolationLevel::ReadUncommitted)).then_some("transaction"));
    columns
}

/// Nested values and numbers keep their JSON, so that decimals keep their digits.
fn cell(json: &RawValue) -> String {
    #[derive(serde::Deserialize)]
    struct Decoded<'a> {
        #[serde(borrow)]
        json: &'a RawValue,
    }

    // A cell needs the data of a decoded field, and not its schema.
    let is_object = json.get().starts_with('{');
    let decoded = is_object.then(|| serde_json::from_str::<Decoded<'_>>(json.get()).ok()).flatten();
    let json = decoded.map_or(json, |decoded| decoded.json);
    match serde_json::from_str::<Option<String>>(json.get()) {
        Ok(text) => csv_cell(&text.into()),
        Err(_) => json.get().to_owned(),
    }
}
