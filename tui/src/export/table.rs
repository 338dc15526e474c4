//! Exports lists as CSV and JSON with all columns and raw values, in the order and with the filter of the list. Sizes
//! are in bytes and durations in seconds. Unknown and outdated values are empty or null.

use kr_text::spreadsheet::as_text;
use serde::Serialize;
use serde_json::value::{RawValue, to_raw_value};
use serde_json::{Map, Value};

use crate::model::Model;
use crate::tables::{Field, RowId};

/// Returns the list of the page as CSV (RFC 4180).
pub fn csv(model: &Model) -> String {
    let table = model.screen().table();
    let mut text = String::new();
    line(&mut text, table.columns.iter().map(|column| column.id.to_owned()));
    for row in model.exported_rows().iter() {
        line(
            &mut text,
            table.columns.iter().map(|column| raw(&column.certain_value(model.cluster_state(), *row))),
        );
    }
    text
}

fn raw(field: &Field<'_>) -> String {
    match field {
        Field::Text(text) => text.to_string(),
        Field::Ranked(_, word) => (*word).to_owned(),
        Field::Number(number) | Field::AtLeast(number) => number.to_string(),
        Field::Rate(rate) => format!("{rate:.3}"),
        Field::Bytes(bytes) => bytes.to_string(),
        Field::Span(span) => format!("{:.3}", span.as_secs_f64()),
        Field::Nodes(nodes) => nodes.iter().map(ToString::to_string).collect::<Vec<_>>().join(" "),
        Field::Missing(_) => String::new(),
    }
}

/// Appends a line of CSV.
pub(super) fn line(text: &mut String, fields: impl Iterator<Item = String>) {
    for (index, field) in fields.enumerate() {
        if index > 0 {
            text.push(',');
        }
        let field = as_text(&field);
        if field.contains([',', '"', '\n', '\r']) {
            text.push('"');
            text.push_str(&field.replace('"', "\"\""));
            text.push('"');
        } else {
            text.push_str(&field);
        }
    }
    text.push_str("\r\n");
}

/// JSON document of a list.
#[derive(Serialize)]
struct ListDocument<'a> {
    kind: &'static str,
    list: String,
    cluster: &'a str,
    time: String,
    /// Serialized rows, so that each stays on one line.
    rows: Vec<Box<RawValue>>,
}

/// Returns the list of the page as JSON: name and time of the list, then an object for each row.
pub fn json(model: &Model) -> String {
    let time = jiff::Timestamp::from_millisecond(model.cluster_state().now.0).unwrap_or_default();
    let document = ListDocument {
        kind: "kr.tui.list/v1",
        list: model.screen().name().to_lowercase(),
        cluster: &model.settings.cluster,
        time: time.to_string(),
        rows: model.exported_rows().iter().map(|row| json_row(model, *row)).collect(),
    };
    serde_json::to_string_pretty(&document).expect("all keys are strings") + "\n"
}

fn json_row(model: &Model, row: RowId) -> Box<RawValue> {
    let mut object = Map::new();
    for column in model.screen().table().columns {
        object.insert(column.id.to_owned(), json_value(&column.certain_value(model.cluster_state(), row)));
    }
    to_raw_value(&object).expect("all keys are strings")
}

fn json_value(field: &Field<'_>) -> Value {
    let with_three_decimals = |number: f64| (number * 1_000.0).round() / 1_000.0;
    match field {
        Field::Text(_) | Field::Ranked(..) => raw(field).into(),
        Field::Number(number) | Field::AtLeast(number) => (*number).into(),
        Field::Rate(rate) => with_three_decimals(*rate).into(),
        Field::Bytes(bytes) => (*bytes).into(),
        Field::Span(span) => with_three_decimals(span.as_secs_f64()).into(),
        Field::Nodes(nodes) => nodes.iter().map(|node| node.0).collect(),
        Field::Missing(_) => Value::Null,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_is_quoted_for_csv() {
        let mut text = String::new();
        line(&mut text, ["a", "b,c", "say \"x\""].into_iter().map(str::to_owned));
        assert_eq!(text, "a,\"b,c\",\"say \"\"x\"\"\"\r\n");
    }

    #[test]
    fn csv_contains_no_formulas() {
        let mut text = String::new();
        line(&mut text, ["=1+1", "@a,b", "-1"].into_iter().map(str::to_owned));
        assert_eq!(text, "'=1+1,\"'@a,b\",-1\r\n");
    }
}
