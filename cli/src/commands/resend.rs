//! `kr resend`: sends dead letters back to the topics that their headers name, or one record again.
//!
//! [`kr_ops::resend`] selects and sends the records. This file adds `--where`, `--rate` and interrupts.

use std::collections::BTreeSet;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use jiff::Timestamp;
use kr_client::ConsumedRecord;
use kr_ops::change::Resend;
use kr_ops::finding::{Finding, Mistake};
use kr_ops::resend::current::{self, Outdated, OutdatedRecords, PlanOptions, PreparedResend};
use kr_ops::resend::send::Resender;
use kr_ops::resend::tally::Tally;
use kr_ops::resend::{DEFAULT_GROUP, Destination, History, ResendRequest, Scope};
use kr_ops::topic::partition_set::PartitionSet;
use kr_records::filter::{Filter, MissingPaths};
use kr_records::notice;
use kr_records::rate::{Rate, RateLimiter, parse_rate};
use kr_records::schemas::{DecoderOptions, Fields, RecordDecoder};
use kr_wire::ids::{Offset, PartitionId};

use crate::commands::prelude::*;
use crate::inputs::record_options::schemas::{DecodeFlags, RecordSchemaArgs};
use crate::inputs::record_options::{filter, window};
use crate::process::signals;

declare!("resend", selects: Cluster, needs: [], covers: Visible);

const PROGRESS: &str = "Progress";

const EXAMPLES: &str = "\
Examples:
  kr resend orders-dlt --dry-run
  kr resend orders-dlt --where 'header(\"kafka_dlt-exception-message\") contains \"timeout\"'
  kr resend connect-errors --to orders --rate 100 --yes
  kr resend orders --record 3:1842";

/// Arguments of `kr resend`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct ResendArgs {
    /// Topic with the dead letters
    #[arg(value_name = "TOPIC", add = Names::TOPICS, add = Dash::PipedNames)]
    topic: String,
    /// Only send this record; if it is no dead letter, send it to its own topic
    #[arg(long, value_name = "PARTITION:OFFSET", value_parser = parse_record, add = Names::FreeText)]
    #[arg(conflicts_with_all = ["partitions", "offset", "until", "condition", "limit"])]
    record: Option<(PartitionId, Offset)>,
    /// Only read these partitions, such as 0,2,4-7; may be repeated
    #[arg(short = 'p', long = "partition", value_name = "PARTITIONS")]
    partitions: Vec<PartitionSet>,
    /// Position to start at: an offset, -N for the last N of each partition, a TIME, or FROM:UNTIL
    #[arg(long, value_name = "POSITION", allow_hyphen_values = true, add = Names::Words(&["start", "end"]))]
    offset: Option<String>,
    /// Position to stop at: an offset or a TIME; the record there is not sent [default: the current end]
    #[arg(long, value_name = "POSITION", allow_hyphen_values = true)]
    until: Option<String>,
    /// Only send records that match, such as `key == "a" && value.amount > 10`
    #[arg(long = "where", value_name = "EXPR")]
    condition: Option<String>,
    /// Stop after N records
    #[arg(short = 'n', long, value_name = "N")]
    limit: Option<u64>,
    /// Send all records to this topic, whatever their headers name
    #[arg(long, value_name = "TOPIC", add = Names::TOPICS)]
    to: Option<String>,
    /// Mark the records as done without sending them
    #[arg(long, conflicts_with_all = ["to", "again", "rate"], help_heading = PROGRESS)]
    skip: bool,
    /// Include records that an earlier run has sent or skipped
    #[arg(long, help_heading = PROGRESS)]
    again: bool,
    /// Only select records that an interrupted run may have sent
    #[arg(long, conflicts_with = "again", help_heading = PROGRESS)]
    unconfirmed: bool,
    /// Also send records that may replace a newer value, or bring back a deleted key, in a compacted target
    #[arg(long, conflicts_with = "skip")]
    include_outdated: bool,
    /// Group that stores the progress
    #[arg(short = 'g', long, value_name = "GROUP", default_value = DEFAULT_GROUP, add = Names::GROUPS)]
    #[arg(help_heading = PROGRESS)]
    group: String,
    /// Maximum rate per second: 100 for records, 1MiB for bytes
    #[arg(long, value_name = "RATE", value_parser = parse_rate)]
    rate: Option<Rate>,
    #[command(flatten)]
    change: ChangeArgs,
}

fn parse_record(text: &str) -> Result<(PartitionId, Offset), String> {
    let numbers =
        text.split_once(':').and_then(|(id, offset)| Some((id.parse().ok()?, offset.parse().ok()?)));
    let valid = numbers.filter(|(id, offset)| *id >= 0 && *offset >= 0);
    let record = valid.map(|(id, offset)| (PartitionId(id), Offset(offset)));
    record.ok_or_else(|| "use a partition and an offset, such as 3:1842".to_owned())
}

impl ResendArgs {
    fn request(&self, now: Timestamp) -> Result<ResendRequest, CliError> {
        if self.record.is_none() && self.to.as_ref() == Some(&self.topic) {
            return Err(CliError::usage(
                "--to names the source topic, so the resent records would be resent again each time",
            )
            .hint("select one record with --record"));
        }

        let window = window::of_options(self.offset.as_deref(), self.until.as_deref(), now)?.checked()?;
        let start = self.offset.is_some().then_some(window.start);
        let stop = window.stop();
        Ok(ResendRequest {
            topic: self.topic.as_str().into(),
            scope: match self.record {
                Some((partition, offset)) => Scope::Record(partition, offset),
                None => Scope::Range { partitions: self.partitions.clone(), start, stop, limit: self.limit },
            },
            history: match (self.again, self.unconfirmed) {
                (true, _) => History::Any,
                (_, true) => History::Unconfirmed,
                _ => History::Unsent,
            },
            destination: match &self.to {
                Some(topic) => Destination::Topic(topic.as_str().into()),
                None if self.skip => Destination::Skip,
                None => Destination::Origin,
            },
            group: self.group.clone(),
            excluded: BTreeSet::new(),
        })
    }
}

#[derive(Debug, Serialize, JsonSchema)]
struct ResendRow {
    /// Topic that receives the records; null for skipped records.
    topic: Option<String>,
    /// Number of records.
    records: u64,
    /// Groups that are known to read the topic. Each of them processes the records.
    groups: Vec<String>,
    /// False if other groups may read the topic too.
    knows_all_groups: bool,
    /// Topics from which originals are read in place of incomplete dead letters.
    originals: Vec<String>,
    /// Records whose key was updated or deleted in the topic, as PARTITION:OFFSET. They are sent only with
    /// --include-outdated.
    outdated: Vec<String>,
}

impl Item for ResendRow {
    const KIND: &'static str = "kr.resend/v1";
    const COLUMNS: Columns<Self> = &[
        ("TOPIC", |row| Cell::text_or_dash(row.topic.as_ref())),
        ("RECORDS", |row| Cell::number(row.records)),
        ("GROUPS", |row| {
            Cell::list(
                row.groups.iter().map(String::as_str).chain((!row.knows_all_groups).then_some("unknown")),
            )
        }),
        ("OUTCOME", |row| Cell::done(if row.topic.is_some() { "sent" } else { "skipped" })),
    ];
    const IF_EMPTY: &str = "no records to send";
}

published!(ResendRow, "resend");

/// Returns a row for each target that has records in the tally, or outdated ones.
fn rows(resend: &Resend, outdated: &OutdatedRecords, tally: &Tally) -> Vec<ResendRow> {
    let mut counts = tally.records.clone();
    for topic in outdated.keys() {
        counts.entry(Some(topic.as_str().into())).or_default();
    }

    let row = |(topic, records): (&Option<Arc<str>>, &u64)| {
        let positions = topic.as_deref().and_then(|topic| outdated.get(topic)).into_iter().flatten();
        let target = resend.targets.iter().find(|target| topic.as_deref() == Some(&target.topic));
        ResendRow {
            topic: topic.as_deref().map(str::to_owned),
            records: *records,
            groups: target.map(|target| target.groups.clone()).unwrap_or_default(),
            knows_all_groups: target.is_none_or(|target| target.knows_all_groups),
            originals: target.map(|target| target.originals.clone()).unwrap_or_default(),
            outdated: positions.map(|(partition, offset)| format!("{partition}:{offset}")).collect(),
        }
    };
    counts.iter().map(row).collect()
}

/// Runs `kr resend`.
pub async fn run(args: &ResendArgs, context: &mut Context) -> Result<Exit, CliError> {
    signals::interrupt_on_hang_up();
    let (PreparedResend { mut plan, resend, outdated }, reviewed) = tokio::select! {
        prepared = prepare(args, context) => prepared?,
        () = signals::interrupted() => return Ok(Exit::INTERRUPTED),
    };
    let failures = plan.tally.take_failures();
    let mut report =
        Report { failures, items: rows(&resend, &outdated, &plan.tally), ..args.change.empty_report() };
    if !plan.tally.records.is_empty() && !args.change.dry_run && !args.change.confirm.yes {
        // The user should know before answering which records are left out.
        report.failures.iter().for_each(|failure| context.warning(&failure.message));
    }
    let is_stopped = std::cell::Cell::new(false);
    if reviewed.verdict().targets.is_empty() || report.items.is_empty() {
        return context.show(&report);
    }

    reviewed
        .write_records(context, &mut report, async |context, report| {
            let mut resender = Resender::new(&context.client().await?, plan, context.global.timeout);
            let sent = send(&mut resender, args, &is_stopped).await;
            warn_of_notices(&resender.tally, context);
            report.items = rows(&resend, &outdated, &resender.tally);
            report.failures.extend(resender.tally.take_failures());
            report.failures.extend(sent.err().as_ref().map(Failure::of_command));
            Ok(())
        })
        .await?;
    let exit = context.show(&report)?;
    Ok(if is_stopped.get() { Exit::INTERRUPTED } else { exit })
}

/// Selects the records, reports those that are left out, and reviews the change. Sends no record.
async fn prepare(args: &ResendArgs, context: &mut Context) -> Result<(PreparedResend, ChangeRun), CliError> {
    let now = Timestamp::now();
    let request = args.request(now)?;
    if let Some(warning) = window::clock_warning(args.offset.as_deref()) {
        context.warning(warning);
    }
    let filter = filter::parse(args.condition.as_deref(), now)?;
    // The registry is needed only if the filter looks into keys or values.
    let needs_decoding = filter.as_ref().is_some_and(|filter| filter.fields() != Fields::default());
    if needs_decoding {
        // Without its registry, the filter would select other records.
        context.registry()?;
    }
    let flags = DecodeFlags { is_implied: needs_decoding, ..DecodeFlags::default() };
    let mut decoder =
        RecordSchemaArgs::default().decoder(flags, std::slice::from_ref(&request.topic), context).await?;
    let mut missing_paths = filter.as_ref().map(Filter::missing_paths).unwrap_or_default();

    let client = context.client().await?;
    let matches = async |record: &ConsumedRecord| match &filter {
        Some(filter) => test(filter, &mut decoder, &mut missing_paths, record).await,
        None => Ok(true),
    };
    let options = PlanOptions {
        outdated: if args.include_outdated { Outdated::Include } else { Outdated::Exclude },
        is_dry_run: args.change.dry_run,
        stored_partitioner: &|topic| context.config.topic_formats.of(topic).partitioner,
    };
    let mut prepared = current::prepare(&client, &request, &options, matches).await?;

    report_selection(&prepared, args, context);
    missing_paths.notes().for_each(|note| context.status(&note));
    if context.io.stdout_is_terminal {
        decode_examples(&mut prepared.plan.tally.examples, &request.topic, context).await;
        prepared.resend.examples = prepared.plan.tally.describe_examples();
    }

    let mut intent = Intent::from(Change::ResendRecords(prepared.resend.clone()));
    if decoder.has_skipped_frames() {
        let text = "values start with a schema id, but --where has no schema registry to decode them";
        let hint = "name the registry with --schema-registry-url";
        intent.findings.push(Finding::mistake(Mistake::MisreadInput, text).hint(hint));
    }
    let reviewed = ChangeRun::review(context, intent, args.change).await?;
    Ok((prepared, reviewed))
}

/// Reports the records that the plan leaves out.
fn report_selection(
    PreparedResend { plan, outdated, .. }: &PreparedResend,
    args: &ResendArgs,
    context: &mut Context,
) {
    warn_of_notices(&plan.tally, context);
    report_omissions(&plan.tally, context);

    let is_idle = plan.tally.records.is_empty() && plan.tally.done_before == 0;
    let selects_unsent = !args.again && !args.unconfirmed && args.record.is_none();
    if is_idle && selects_unsent && plan.has_earlier_progress() {
        context.status("earlier runs have resent or skipped records; --again includes them");
    }

    if !args.include_outdated && !outdated.is_empty() {
        let records = counted(outdated.values().map(BTreeSet::len).sum::<usize>(), "outdated record");
        context.statement(format!("left out {records}, whose key was updated or deleted in the target"));
        context.tip("--skip marks them as done, and --include-outdated sends them");
    }
}

/// Decodes the records of the preview as far as that works. The stored bytes are sent either way.
async fn decode_examples(records: &mut [ConsumedRecord], topic: &str, context: &mut Context) {
    let registry = context.optional_registry();
    let format = context.config.topic_formats.of(topic).decoding(registry.as_ref()).await;
    let mut decoder = RecordDecoder::new(DecoderOptions { registry, ..DecoderOptions::default() });
    decoder.set_format(&[], format.unwrap_or_default());

    for record in records {
        let _ = decoder.load_for(&record.borrow(), Fields::BOTH).await;
        let decoded = decoder.decode(&record.borrow(), Fields::BOTH);
        for (data, decoded) in [(&mut record.key, &decoded.key), (&mut record.value, &decoded.value)] {
            if let Some(json) = decoded.json() {
                *data = Some(json.to_vec().into());
            }
        }
    }
}

/// Reports the records that are left out, and those that are sent only in part.
fn report_omissions(tally: &Tally, context: &mut Context) {
    if tally.done_before > 0 {
        context.status("left out the records that were already resent or skipped; --again includes them");
    }
    if tally.unmatched > 0 {
        context.status(format!("--where leaves out {}", counted(tally.unmatched, "record")));
    }
    if tally.copies > 0 {
        let letters = counted(tally.copies, "dead letter");
        context.warning(format!(
            "cannot read the original records of {letters}, so only key and value are sent"
        ));
    }
}

/// Tests a record. Unlike `kr consume`, it does not select one that might match if it could be decoded.
async fn test(
    filter: &Filter,
    decoder: &mut RecordDecoder,
    missing_paths: &mut MissingPaths,
    record: &ConsumedRecord,
) -> Result<bool, Box<Failure>> {
    let view = record.borrow();
    let fields = filter.fields();
    decoder.load_for(&view, fields).await.map_err(|error| Failure::of_service("schema registry", &error))?;

    let decoded = decoder.decode(&view, fields);
    missing_paths.observe(&view, decoded);
    filter.decide(&view, decoded).map_err(|error| {
        Box::new(Failure::new(
            "NOT_DECODED",
            &*record.topic,
            format!("cannot test --where: {}", error.reason),
        ))
    })
}

/// Sends the records. After an interrupt, the current round gets a short time to end.
async fn send(
    resender: &mut Resender,
    args: &ResendArgs,
    is_stopped: &std::cell::Cell<bool>,
) -> Result<(), CliError> {
    let mut limiter = args.rate.map(RateLimiter::new);
    let pause = |bytes| limiter.as_mut().map_or(Duration::ZERO, |limiter| limiter.pause(bytes));
    let mut sending = pin!(resender.run(pause, is_stopped));
    tokio::select! {
        sent = &mut sending => return Ok(sent?),
        () = signals::interrupted() => is_stopped.set(true),
    }
    signals::leave(sending).await;
    Err(CliError::new(Kind::Interrupted, "interrupted").hint(way_to_resume(args.again, args.limit)))
}

fn way_to_resume(is_again: bool, limit: Option<u64>) -> &'static str {
    match (is_again, limit) {
        (true, _) => {
            "with --again, a repetition sends all records again; narrow it with --partition and --offset"
        }
        (false, Some(_)) => {
            "to send the other records, repeat the command with -n lowered by the number sent"
        }
        (false, None) => "repeat the command to send the other records",
    }
}

fn warn_of_notices(tally: &Tally, context: &mut Context) {
    for (partition, found) in &tally.notices {
        context.warning(notice::describe(partition, found));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn plain_repetition_is_advised_only_if_the_progress_narrows_it() {
        let is_plain = |(is_again, limit)| way_to_resume(is_again, limit).starts_with("repeat the command");
        assert_eq!([(false, None), (true, None), (false, Some(20))].map(is_plain), [true, false, false]);
    }
}
