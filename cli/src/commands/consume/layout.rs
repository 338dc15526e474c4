//! Converts the output options of `kr consume` to a layout: values, formatted text, JSON, or decoded internal records.

use kr_records::format::write::{DataStyle, RecordWriter};
use kr_records::json::JsonStyle;
use kr_records::output::{OutputError, RecordLayout};

use super::{ConsumeArgs, RecordFormat};
use crate::error::CliError;

/// Returns a usage error if output options cancel each other. `-f json` must have been applied.
pub(super) fn check_options(args: &ConsumeArgs) -> Result<(), CliError> {
    if args.json && args.output == Some(RecordFormat::Value) {
        return Err(CliError::usage("-J and --output value select different formats"));
    }
    if args.truncate.is_some() && args.is_json() {
        return Err(CliError::usage("--truncate does not work with JSON, which has whole records"));
    }
    if args.json_values && !args.is_json() {
        return Err(CliError::usage("--json-values needs -J"));
    }
    if args.format.is_some() && (args.no_value || args.headers_only) {
        return Err(CliError::usage(
            "--no-value and --headers-only do not work with -f, which selects the fields",
        ));
    }
    Ok(())
}

/// Returns the layout that the arguments select. `is_internal` is true if records of Kafka's internal topics are decoded.
pub fn record_layout(
    args: &ConsumeArgs,
    is_internal: bool,
    for_terminal: bool,
) -> Result<RecordLayout, CliError> {
    if is_internal {
        let selects_parts =
            args.format.is_some() || args.truncate.is_some() || args.no_value || args.headers_only;
        if selects_parts || args.schemas.format().describes_data() {
            return Err(CliError::usage("--decode prints whole records of Kafka's internal topics")
                .hint("leave out -f, --truncate, --no-value, --headers-only and schemas; -J prints JSON"));
        }
        return Ok(if args.is_json() { RecordLayout::DecodedJson } else { RecordLayout::DecodedText });
    }
    if args.is_json() {
        return Ok(RecordLayout::Json(JsonStyle {
            embeds_json: args.json_values,
            no_value: args.no_value,
            headers_only: args.headers_only,
        }));
    }
    if let Some(formatter) = &args.console.formatter {
        return Ok(RecordLayout::Console(formatter.clone()));
    }

    let text = match &args.format {
        Some(text) => text,
        None if args.headers_only => "%h\\n",
        None if args.no_value => "%k\\n",
        None => "%v\\n",
    };
    let style = DataStyle {
        for_terminal,
        decodes_headers: args.decode || (for_terminal && !args.raw),
        shows_null: args.shows_null,
        truncate: args.truncate,
    };
    let writer = RecordWriter::parse(text, style);
    writer.map(RecordLayout::Format).map_err(|why| {
        CliError::usage(format!("-f {text}: {why}")).hint("--help lists the tokens; -J prints JSON")
    })
}

/// Converts an error of the record output.
pub(super) fn output_error(error: OutputError) -> CliError {
    match error {
        OutputError::Batch(error) => error.into(),
        OutputError::Json(error) => CliError::json(error),
        OutputError::Deserializer(error) => CliError::failed(error.to_string()),
    }
}
