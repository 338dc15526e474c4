//! Decides if `kr consume` decodes records with their schemas, and reports those that it could not decode.
//!
//! Scripts get the stored bytes unless they ask for decoding. At a terminal, a configured registry or a stored format is
//! enough. With a stored format, a commit, or a field in `--where`, records are always selected by their decoded data.

use std::sync::Arc;

use kr_records::decode::TOPICS;
use kr_records::filter::Filter;
use kr_records::output::{DecodingPurpose, RecordOutput};
use kr_records::schemas::{DecoderOptions, RecordDecoder, RecordField};
use kr_registry::Registry;

use super::layout::Decoding;
use super::request::ConsumeRequest;
use crate::commands::prelude::*;
use crate::inputs::record_options::schemas::{DecodeFlags, note_unknown_binary};

/// Returns true if `--decode` refers to Kafka's internal records and not to schemas.
pub fn is_internal(request: &ConsumeRequest, topics: &[Arc<str>]) -> bool {
    request.decoding == Decoding::Requested && topics.iter().any(|topic| TOPICS.contains(&&**topic))
}

/// Gives the output the decoder that the arguments select. Without one, `--key` still finds keys that have a schema.
pub async fn prepare(
    request: &ConsumeRequest,
    topics: &[Arc<str>],
    output: &mut RecordOutput,
    context: &mut Context,
) -> Result<(), CliError> {
    let is_implied = context.io.stdout_is_terminal || output.prints_paths();
    let flags = DecodeFlags {
        // Headers need no schema.
        decode: request.decoding == Decoding::Requested && output.uses_data(),
        raw: request.decoding == Decoding::Raw,
        is_implied,
        follows: request.follows,
    };
    let has_format = topics.iter().any(|topic| request.schemas.format_of(topic, context).describes_data());
    // A commit would skip the records for good whose stored bytes do not match.
    let commits_by_filter = request.reader.commits() && output.selection().filter.is_some();
    let tests_decoded_data =
        output.tests_paths() || ((has_format || commits_by_filter) && output.tests_data());
    if tests_decoded_data && !flags.raw && !request.schemas.decodes(flags) {
        let decoder =
            request.schemas.decoder(DecodeFlags { is_implied: true, ..flags }, topics, context).await?;
        output.decode_with(decoder, DecodingPurpose::Selection);
        return Ok(());
    }

    // A key that is stored with a schema matches `--key` only after it is decoded.
    let may_miss_keys = request.key().is_some() && !flags.raw && !request.schemas.decodes(flags);
    if may_miss_keys
        && let Some(registry) = context.optional_registry()
        && may_have_key_schema(&registry, topics).await
    {
        let options = DecoderOptions {
            registry: Some(registry),
            retries: request.follows,
            ..DecoderOptions::default()
        };
        output.decode_with(RecordDecoder::new(options), DecodingPurpose::Key);
    } else {
        output.decode_with(request.schemas.decoder(flags, topics, context).await?, DecodingPurpose::All);
    }
    Ok(())
}

/// Returns true if the registry has a schema for the keys of one of the topics, or may have one because it is unavailable. The
/// first key with a schema id then reports the outage.
async fn may_have_key_schema(registry: &Registry, topics: &[Arc<str>]) -> bool {
    for topic in topics {
        let has_subject = registry.has_subject(&RecordField::Key.subject(topic)).await;
        if has_subject.unwrap_or_else(|error| error.is_unavailable()) {
            return true;
        }
    }
    false
}

/// Prints a summary of the records that were not decoded, and says how to decode them if it was not tried.
pub fn summarize(request: &ConsumeRequest, output: &RecordOutput, context: &mut Context) {
    let is_raw = request.decoding == Decoding::Raw;
    let undecoded = &output.undecoded;
    // An unavailable registry was reported when it failed.
    if undecoded.count > 0 && output.decoder.outage().is_none() {
        context.incomplete(undecoded);
        context.hint("--raw prints the stored bytes");
    }
    output.decoder.doubts().for_each(|doubt| context.warning(doubt));
    if undecoded.stray_values() > 0 {
        let count = counted(undecoded.stray_values(), "value");
        context.warning(format!("{count} without a schema id could not be decoded"));
    }
    let has_framed_keys = !is_raw && tests_framed_keys(output);
    if !has_framed_keys {
        summarize_numbers(request, output, context);
    }

    let is_surprising = context.io.stdout_is_terminal
        || output.selection().filter.is_some()
        || output.prints_paths()
        || request.decoding == Decoding::Requested;
    if let Some(topic) = output.decoder.unknown_binary().filter(|_| is_surprising && !is_raw) {
        note_unknown_binary(topic, context);
    } else if !output.decoder.has_skipped_frames() && !has_framed_keys {
        output.missing_paths().iter().for_each(|note| context.status(note));
    }
    if has_framed_keys {
        note_skipped_frames(RecordField::Key, context);
    } else if output.decoder.has_skipped_frames() && is_surprising && !is_raw {
        note_skipped_frames(RecordField::Value, context);
    }
}

/// Returns true if `--where` has tested the stored bytes of keys with a schema id.
fn tests_framed_keys(output: &RecordOutput) -> bool {
    let has_key_path = |filter: &Filter| filter.missing_paths().paths().any(|path| path.fields().key);
    // A binary number can start like a schema id, but has no fields.
    let may_be_numbers = matches!(output.decoder.guessed_number(), Some((RecordField::Key, _)));
    let needs_schema = |filter: &Filter| {
        has_key_path(filter) || (filter.fields().key && !may_be_numbers && output.count() == 0)
    };
    output.decoder.has_skipped_key_frames() && output.selection().filter.as_ref().is_some_and(needs_schema)
}

fn note_skipped_frames(field: RecordField, context: &mut Context) {
    let advice = if context.config.has_registry() {
        "use --decode to filter and print their fields".to_owned()
    } else {
        format!("decode them with --decode --schema-registry-url URL, or --{field}-schema FILE")
    };
    context.tip(format!("{field}s start with a schema id; {advice}"));
}

/// Points to `--key-type` and `--value-type` if binary numbers were shown to a person, or may be why nothing matched.
fn summarize_numbers(request: &ConsumeRequest, output: &RecordOutput, context: &mut Context) {
    let has_no_match =
        output.count() == 0 && (request.key().is_some() || output.selection().filter.is_some());
    let is_whole_number = |key: &str| key.parse::<i64>().is_ok();

    if let Some((field, number)) = output.decoder.guessed_number() {
        if request.decoding != Decoding::Raw && (has_no_match || context.io.stdout_is_terminal) {
            context.tip(format!("{field}s look like binary numbers; try --{field}-type {}", number.name()));
        }
    } else if has_no_match
        && request.key().is_some_and(is_whole_number)
        && !request.schemas.format().describes_data()
        && context.config.topic_formats.0.iter().all(|(_, format)| !format.describes(RecordField::Key))
    {
        context.tip("if the producer writes keys as binary numbers, add --key-type long or --key-type int");
    }
}
