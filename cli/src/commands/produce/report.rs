//! Report of `kr produce`: the records written to each partition, and the positions of all others.

use kr_client::ErrorCode;
use kr_client::produce::Acks;
use kr_records::deliveries::{Deliveries, FailedRecord, RecordFailure, RecordSize};
use kr_records::feed::SizeLimits;
use kr_records::input::Unread;
use schemars::{Schema, SchemaGenerator};

use super::summary::ProduceSummary;
use super::{ProduceArgs, failed, sending};
use crate::commands::prelude::*;

/// Everything that is known at the end of `kr produce`.
pub(super) struct ProduceResults {
    /// Results of the records that were read.
    pub deliveries: Deliveries,
    /// The other input.
    pub unread: Unread,
    /// Error that stopped the command.
    pub stop: Option<CliError>,
    /// Limits of the topics, if the cluster was reached.
    pub limits: Option<SizeLimits>,
}

/// Records written to a partition.
#[derive(Debug, Serialize, JsonSchema)]
pub struct WrittenRecords {
    /// The topic.
    pub topic: String,
    /// The partition.
    pub partition: i32,
    /// Number of records.
    pub records: u64,
    /// Offset of the first record; null if the broker did not report it.
    pub first_offset: Option<i64>,
    /// Offset of the last record; null if the broker did not report it.
    pub last_offset: Option<i64>,
}

impl Item for WrittenRecords {
    const KIND: &'static str = "kr.produce/v1";
    const COLUMNS: Columns<Self> = &[
        ("TOPIC", |row| Cell::text(&row.topic)),
        ("PARTITION", |row| Cell::number(row.partition)),
        ("RECORDS", |row| Cell::number(row.records)),
        ("FIRST|FIRST OFFSET", |row| Cell::maybe(row.first_offset)),
        ("LAST|LAST OFFSET", |row| Cell::maybe(row.last_offset)),
    ];
    const IF_EMPTY: &str = "no records";

    fn summary_schema(generator: &mut SchemaGenerator) -> Option<Schema> {
        Some(generator.subschema_for::<ProduceSummary>())
    }
}

published!(WrittenRecords, "produce");

/// Completes the files of `--failed`, prints the results, and returns the exit code.
pub(super) async fn print(
    results: ProduceResults,
    args: &ProduceArgs,
    context: &mut Context,
) -> Result<Exit, CliError> {
    let ProduceResults { mut deliveries, mut unread, stop, limits } = results;
    let is_interrupted = stop.as_ref().is_some_and(|error| error.kind == Kind::Interrupted);
    // Ctrl-C is a usual way to end typed input, so the input that did not follow is not reported as unread.
    let is_typed = context.io.stdin_is_terminal && args.files.is_empty();
    if is_interrupted && is_typed && unread.origins.count() == 0 {
        unread = Unread::default();
    }

    let saved = deliveries.failed_file.as_mut().map_or(Ok(()), |file| file.finish());
    // Looking up the size limits for hints would delay the exit after an interrupt.
    let limits = if is_interrupted { None } else { limits };
    let mut report = match sending::finish(record_report(&deliveries, limits)).await {
        Some(report) => report,
        None => record_report(&deliveries, None).await,
    };
    let mut exit = stop.as_ref().map_or(Exit::of(&report), |error| error.kind.into());
    report.failures.extend(command_failures(stop.as_ref(), &deliveries, &unread, args));

    let summary = ProduceSummary::of(&deliveries, &unread);
    let verb = if args.producer.acks == Acks::None { "sent without acknowledgement" } else { "written" };
    context.status(summary.totals(verb));
    match saved {
        Ok(()) => report.failures.extend(note_saved(&deliveries, &unread, context)),
        Err(error) => {
            let failure = Failure::of_command(&failed::save_error(error));
            report
                .failures
                .push(failure.hint("the --failed file is incomplete: find the failed records by the input positions in this report"));
            if exit == Exit::DONE {
                exit = Exit::FAILED;
            }
        }
    }

    // In text output, the number of records is sufficient, and standard output remains empty.
    if args.output.is_for_people() {
        context.print_failures(&report.failures);
    } else {
        context.view.format = args.output;
        context.show_with_summary(&report, &serde_json::to_value(summary).map_err(CliError::json)?)?;
    }
    // A failure in the report holds only the first hint of its error.
    for hint in stop.iter().flat_map(|error| error.hints.iter().skip(1)) {
        context.hint(hint);
    }
    if let Some(hint) = key_hint(&deliveries, stop.is_some(), args) {
        context.hint(hint);
    }
    Ok(exit)
}

/// Returns the options that give records their keys, if the result shows that they were missing.
fn key_hint(deliveries: &Deliveries, has_stopped: bool, args: &ProduceArgs) -> Option<&'static str> {
    let is_invalid = |record: &FailedRecord| matches!(&record.cause, RecordFailure::Rejected(_, error) if error.code() == Some(ErrorCode::INVALID_RECORD));
    if args.has_only_values() && deliveries.failures.iter().any(is_invalid) {
        return Some(
            "for a compacted topic, write lines as KEY:VALUE, and add -K :; with -Z, the line KEY: deletes a key; for JSON values, use --key-field",
        );
    }

    let was_empty = !has_stopped && deliveries.acknowledged() == 0 && deliveries.failures.is_empty();
    (was_empty && args.key.is_some() && args.empty_is_null)
        .then_some("a tombstone needs an empty line as its input: `echo | kr produce TOPIC -k KEY -Z`")
}

/// Returns the failures that concern no single record: the error that stopped the command, a transaction with an unknown
/// outcome, and input that was not read.
fn command_failures(
    stop: Option<&CliError>,
    deliveries: &Deliveries,
    unread: &Unread,
    args: &ProduceArgs,
) -> Vec<Failure> {
    let mut failures = Vec::new();
    if let Some(error) = stop {
        // People need to be told of an interrupt only if it explains missing records.
        let is_complete = deliveries.unwritten.count() + unread.origins.count() == 0;
        let is_omitted = error.kind == Kind::Interrupted && args.output.is_for_people() && is_complete;
        if !is_omitted {
            failures.push(Failure::of_command(error));
        }
    }
    if args.txn.is_some() && !deliveries.unknown.is_empty() {
        let message = format!("the transaction may have been committed: {}", deliveries.unknown);
        failures.push(Failure::new("UNKNOWN_OUTCOME", "", message));
    }
    if !unread.origins.is_empty() {
        failures.push(Failure::new("NOT_READ", "", format!("not read: {}", unread.origins)));
    }
    failures
}

/// Names the files of `--failed` that have records. Returns a failure if input is missing in them.
fn note_saved(deliveries: &Deliveries, unread: &Unread, context: &mut Context) -> Option<Failure> {
    let file = deliveries.failed_file.as_ref()?;
    let saved = if file.lists_names() { "the names of the files" } else { "the records" };
    if deliveries.unwritten.count() + unread.origins.count() > 0 {
        context.status(format!("saved {saved} that were not written to {}", file.path().display()));
    }
    if !deliveries.unknown.is_empty() {
        context.status(format!("saved {saved} of unknown outcome to {}", file.unknown_path().display()));
    }

    let unsaved = &unread.unsaved;
    if unsaved.is_empty() {
        return None;
    }
    let path = file.path().display().to_string();
    let message =
        format!("not saved to {path}, because the input is unreadable or did not end in time: {unsaved}");
    Some(Failure::new("NOT_SAVED", path, message))
}

/// Returns the kind of the failures of records, if they all have the same.
pub(super) fn common_kind(deliveries: &Deliveries) -> Kind {
    let mut kinds = deliveries.failures.iter().map(|record| match &record.cause {
        RecordFailure::Rejected(_, error) => error.class().into(),
        RecordFailure::InputTooLong(_) | RecordFailure::AboveLimit(..) => Kind::Failed,
    });
    kinds.next().filter(|first| kinds.all(|kind| kind == *first)).unwrap_or(Kind::Failed)
}

/// Returns the report of the records that were read.
async fn record_report(deliveries: &Deliveries, mut limits: Option<SizeLimits>) -> Report<WrittenRecords> {
    let mut failures = Vec::new();
    for record in &deliveries.failures {
        failures.push(failure(record, limits.as_mut()).await);
    }
    let kind = common_kind(deliveries);
    for (origins, [of_one, of_several]) in [
        (&deliveries.more_unwritten, ["was not written", "were not written"]),
        (&deliveries.more_unconfirmed, ["may have been written"; 2]),
    ] {
        if origins.count() > 0 {
            let noun = if deliveries.failures.is_empty() { "record" } else { "more record" };
            let outcome = if origins.count() == 1 { of_one } else { of_several };
            let message = format!("{} {outcome}: {origins}", counted(origins.count(), noun));
            failures.push(Failure { kind, ..Failure::new("MORE", "", message) });
        }
    }
    let items = deliveries.written().map(|(topic, partition, written)| WrittenRecords {
        topic: topic.to_owned(),
        partition: partition.0,
        records: written.records,
        first_offset: written.first_offset.map(|offset| offset.0),
        last_offset: written.last_offset.map(|offset| offset.0),
    });
    Report { items: items.collect(), failures, applied: None }
}

/// Describes why a record failed. If the broker found it too large, looks up the topic's limit in `limits` for the hint.
async fn failure(record: &FailedRecord, limits: Option<&mut SizeLimits>) -> Failure {
    let FailedRecord { origin, cause } = record;
    let too_large = |RecordSize { topic, bytes }: &RecordSize| {
        format!("{origin}: {bytes} bytes exceed the record limit of topic \"{topic}\"")
    };
    let limit_hint =
        |size: &RecordSize, limit: usize| format!("max.message.bytes of topic \"{}\" is {limit}", size.topic);
    let not_sent = |message| Failure::new("MESSAGE_TOO_LARGE", origin.to_string(), message);
    let (size, error) = match cause {
        RecordFailure::InputTooLong(limit) => {
            return not_sent(format!("{origin}: more than {limit} bytes of input exceed the limit of a record"))
                .hint("check the delimiter (-D) and max.message.bytes of the topic; -z zstd may make a long record fit");
        }
        RecordFailure::AboveLimit(size, limit) => {
            return not_sent(too_large(size)).hint(format!("{}; try -z zstd", limit_hint(size, *limit)));
        }
        RecordFailure::Rejected(size, error) => (size, error),
    };

    let failure = Failure::of(origin.to_string(), error);
    let is_unconfirmed = matches!(**error, kr_client::Error::Unconfirmed(_));
    // An unconfirmed record may have been written, so it is never described as too large.
    let code = if is_unconfirmed { None } else { error.code() };
    match code {
        Some(ErrorCode::MESSAGE_TOO_LARGE) if failure.message.contains("max.request.size") => {
            Failure { message: format!("{origin}: {}", failure.message), ..failure }
                .hint("raise that client property with -X, or try -z zstd")
        }
        Some(ErrorCode::MESSAGE_TOO_LARGE) => {
            let limit = if let Some(limits) = limits { limits.of(&size.topic).await } else { None };
            let hint = limit.map(|limit| limit_hint(size, limit)).or(failure.hint);
            Failure { message: too_large(size), hint, ..failure }
        }
        Some(ErrorCode::RECORD_LIST_TOO_LARGE) => Failure { message: too_large(size), ..failure },
        _ => Failure { message: format!("{origin}: {}", failure.message), ..failure },
    }
}
