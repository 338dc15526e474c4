//! Converts the output options of `kr consume` to a layout: formatted text, a line of Kafka's console consumer, or fields.

use kr_records::console::Formatter;
use kr_records::format::write::{DataStyle, RecordWriter};
use kr_records::json::JsonStyle;
use kr_records::output::{OutputError, RecordLayout};

use super::args::{ConsumeArgs, RecordFormat};
use super::console::ConsoleSettings;
use crate::commands::prelude::*;

/// Format of `-f` without any option.
const VALUES: &str = "%v\\n";

/// Use of schemas.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Decoding {
    /// At a terminal, and where an option needs it.
    Automatic,
    /// `--decode`.
    Requested,
    /// `--raw`.
    Raw,
}

/// Notation for the fields of records.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Notation {
    Json,
    Yaml,
    /// Cells with this delimiter.
    Separated(u8),
}

/// Text form of records.
#[derive(Debug)]
pub enum Layout {
    /// Format of `-f`, with the style that the options select.
    Text(String, DataStyle),
    Console(Formatter),
    /// The fields of `-J`.
    Fields(JsonStyle, Notation),
}

/// Splits the values of `-o` into the position and the output format, which may also be in `--output`.
pub(crate) fn split_positions(args: &ConsumeArgs) -> Result<(Option<&str>, Option<RecordFormat>), CliError> {
    let mut position = None;
    let mut output = args.output;
    for text in &args.offset {
        if text.starts_with("jsonpath") || text.starts_with("template") {
            return Err(CliError::usage(format!("-o {text} needs a document, but records are a stream"))
                .hint("-f prints single fields, such as -f '%k %{value.id}\\n'"));
        }

        let is_repeated = match RecordFormat::from_str(text, false) {
            Ok(format) => output.replace(format).is_some_and(|earlier| earlier != format),
            Err(_) => position.replace(text.as_str()).is_some(),
        };
        if is_repeated {
            return Err(CliError::usage("-o takes only one position and one output format"));
        }
    }
    Ok((position, output))
}

impl Layout {
    /// Returns a usage error if output options cancel each other.
    pub(super) fn parse(
        args: &ConsumeArgs,
        output: Option<RecordFormat>,
        settings: ConsoleSettings,
        context: &mut Context,
    ) -> Result<Self, CliError> {
        let layout = Self::from_options(args, output)?;
        let Some(formatter) = settings.formatter else { return Ok(layout) };

        let is_default =
            matches!(&layout, Self::Text(format, _) if format == VALUES && args.format.is_none());
        if is_default && args.truncate.is_none() && !args.shows_null && !settings.has_internal_formatter {
            return Ok(Self::Console(formatter));
        }
        context.warning("the properties of the formatter are not used, because an option sets the format");
        Ok(layout)
    }

    fn from_options(args: &ConsumeArgs, output: Option<RecordFormat>) -> Result<Self, CliError> {
        let is_json = args.json || matches!(args.format.as_deref(), Some("json" | "jsonl" | "ndjson"));
        let format = args.format.as_deref().filter(|_| !is_json);
        let output = match output {
            Some(RecordFormat::Json) | None if is_json => RecordFormat::Json,
            Some(_) if is_json || format.is_some() => {
                return Err(CliError::usage("-J, -f and the output format select different formats"));
            }
            output => output.unwrap_or(RecordFormat::Value),
        };

        match output {
            RecordFormat::Value => Self::text(args, format),
            RecordFormat::Wide => Self::text(args, Some("%t\\t%p\\t%o\\t%d{rfc3339}\\t%k\\t%v\\n")),
            RecordFormat::Name => Self::text(args, Some("%p:%o\\n")),
            RecordFormat::Json => Self::fields(args, Notation::Json),
            RecordFormat::Yaml => Self::fields(args, Notation::Yaml),
            RecordFormat::Csv => Self::fields(args, Notation::Separated(b',')),
            RecordFormat::Tsv => Self::fields(args, Notation::Separated(b'\t')),
        }
    }

    fn text(args: &ConsumeArgs, format: Option<&str>) -> Result<Self, CliError> {
        if args.json_values {
            return Err(CliError::usage("--json-values needs -J"));
        }

        let format = match format {
            Some(_) if args.no_value || args.headers_only => {
                return Err(CliError::usage(
                    "--no-value and --headers-only do not work with -f, wide or name, which select the fields",
                ));
            }
            Some(format) => format,
            None if args.headers_only => "%h\\n",
            None if args.no_value => "%k\\n",
            None => VALUES,
        };
        let style =
            DataStyle { shows_null: args.shows_null, truncate: args.truncate, ..DataStyle::default() };
        Ok(Self::Text(format.to_owned(), style))
    }

    fn fields(args: &ConsumeArgs, notation: Notation) -> Result<Self, CliError> {
        if args.truncate.is_some() {
            return Err(CliError::usage(
                "--truncate does not work with JSON, YAML or CSV, which have whole records",
            ));
        }
        let style = JsonStyle {
            embeds_json: args.json_values,
            no_value: args.no_value,
            headers_only: args.headers_only,
        };
        Ok(Self::Fields(style, notation))
    }

    /// Returns the layout for the output.
    pub fn record_layout(&self, decoding: Decoding, for_terminal: bool) -> Result<RecordLayout, CliError> {
        let (format, style) = match self {
            Self::Fields(style, _) => return Ok(RecordLayout::Json(*style)),
            Self::Console(formatter) => return Ok(RecordLayout::Console(formatter.clone())),
            Self::Text(format, style) => (format, *style),
        };
        let decodes_headers = match decoding {
            Decoding::Automatic => for_terminal,
            Decoding::Requested => true,
            Decoding::Raw => false,
        };
        let writer = RecordWriter::parse(format, DataStyle { for_terminal, decodes_headers, ..style });
        writer.map(RecordLayout::Format).map_err(|why| {
            CliError::usage(format!("-f {format}: {why}")).hint("--help lists the tokens; -J prints JSON")
        })
    }

    /// Returns the layout for decoded records of Kafka's internal topics, unless this one selects parts or has columns.
    pub fn internal_layout(&self) -> Option<RecordLayout> {
        match self {
            Self::Text(format, style) => {
                (format == VALUES && style.truncate.is_none()).then_some(RecordLayout::DecodedText)
            }
            Self::Console(_) => Some(RecordLayout::DecodedText),
            Self::Fields(_, Notation::Separated(_)) => None,
            Self::Fields(style, _) => style.fields().value.then_some(RecordLayout::DecodedJson),
        }
    }
}

/// Converts an error of the record output.
pub(super) fn output_error(error: OutputError) -> CliError {
    match error {
        OutputError::Batch(error) => error.into(),
        OutputError::Json(error) => CliError::json(error),
        OutputError::Deserializer(error) => CliError::failed(error.to_string()),
        OutputError::Filter(error) => CliError::failed(error.to_string()).hint(error.hint()),
    }
}
