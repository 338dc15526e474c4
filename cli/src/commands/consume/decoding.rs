//! Decides if `kr consume` decodes records with their schemas, and reports those that it could not decode.
//!
//! Scripts get the stored bytes unless they ask for decoding. At a terminal, a configured registry is enough.

use std::sync::Arc;

use kr_records::decode::TOPICS;
use kr_records::output::RecordOutput;
use kr_records::schemas::{DecoderOptions, FixedSchema, RecordDecoder, RecordField, SchemaChoice};
use kr_schema::Message;
use kr_text::causes::with_causes;

use super::ConsumeArgs;
use crate::commands::prelude::*;

/// Returns true if `--decode` refers to Kafka's internal records and not to schemas.
pub fn is_internal(args: &ConsumeArgs, topics: &[Arc<str>]) -> bool {
    args.decode && topics.iter().any(|topic| TOPICS.contains(&&**topic))
}

/// Returns the decoder that the arguments select.
pub async fn decoder(args: &ConsumeArgs, context: &mut Context) -> Result<RecordDecoder, CliError> {
    let schemas = &args.schemas;
    schemas.check(false)?;
    let is_requested = args.decode || schemas.names_schema() || schemas.has_style();
    let registry = if schemas.names_schema() {
        context.registry()?
    } else if is_requested {
        let hint = "or name a local schema with --value-schema FILE";
        Some(context.required_registry().map_err(|error| error.hint(hint))?)
    } else if context.io.stdout_is_terminal && !args.raw {
        context.registry().unwrap_or_else(|error| {
            context.warn(&format!("warning: records are not decoded: {}", with_causes(&error)));
            None
        })
    } else {
        None
    };
    let mut options = DecoderOptions {
        registry,
        style: schemas.style(),
        expects_schemas: args.decode,
        retries: args.follow,
        ..DecoderOptions::default()
    };
    for field in RecordField::BOTH {
        let schema = match schemas.load(field, context).await? {
            Some(SchemaChoice::File(file)) => file.schema,
            Some(SchemaChoice::Registered(named)) => named.schema,
            _ => continue,
        };
        let message = schemas.message(field).map_or(Ok(Message::default()), |name| schema.message(name));
        let message = message.map_err(|error| CliError::usage(format!("--{field}-message: {error}")))?;
        options.fixed[field] = Some(FixedSchema { schema, message });
    }
    Ok(RecordDecoder::new(options))
}

/// Prints a summary of the records that were not decoded, and says how to decode them if it was not tried.
pub fn summarize(args: &ConsumeArgs, output: &RecordOutput, context: &mut Context) {
    let undecoded = &output.undecoded;
    // An unavailable registry was reported when it failed.
    if undecoded.count > 0 && output.decoder.outage().is_none() {
        let (count, first) =
            (counted(undecoded.count, "record"), if undecoded.count > 1 { ", first" } else { ":" });
        context.warn(&format!("warning: cannot decode {count}{first} {}", undecoded.first));
    }
    if undecoded.has_decoded_value && undecoded.stored_values > 0 {
        let count = counted(undecoded.stored_values, "value");
        context.warn(&format!("warning: {count} without a schema id could not be decoded"));
    }
    let is_surprising = context.io.stdout_is_terminal || args.condition.is_some();
    if output.decoder.has_skipped_frames() && is_surprising && !args.raw {
        context.note(if context.config.has_registry() {
            "hint: values start with a schema id; use --decode to filter and print their fields"
        } else {
            "hint: values start with a schema id; decode them with --decode --schema-registry-url URL, or --value-schema FILE"
        });
    }
}
