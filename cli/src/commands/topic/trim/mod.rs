//! `kr topic trim`: deletes the oldest records of partitions (DeleteRecords).
//!
//! Times and ends are converted to offsets before the confirmation, and exactly these offsets are sent to the leaders.
//! The low watermark in the response shows whether the records were deleted.

mod target;

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use kr_client::admin::{ConfigTarget, OffsetSpec, TopicPartition, list_items};
use kr_client::cluster_view::Topic;
use kr_client::{Error, ErrorCode};
use kr_collect::config_values;
use kr_maps::CollectMap;
use kr_ops::change::Trim;
use kr_ops::topic::measure::{self, Ends};
use kr_ops::topic::partition_set::PartitionSet;

use crate::commands::prelude::*;
use crate::inputs::files::read_text;
use crate::inputs::selection::topics::{TopicSelection, refuse_internal};
use target::Target;

declare!("topic trim", selects: Cluster, needs: [], covers: Visible);

const EXAMPLES: &str = "\
Examples:
  kr topic trim orders --to -7d --dry-run
  kr topic trim orders --to 1000 -p 0
  kr topic trim orders --to end --yes
  kr topic trim --file offsets.json --yes";

/// Code of the failure of a partition that ends before its position.
const OUT_OF_RANGE: &str = "OFFSET_OUT_OF_RANGE";

/// Arguments of `kr topic trim`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct TrimArgs {
    #[command(flatten)]
    topics: TopicSelection,
    /// Delete all records before this position: an offset, a time (date, RFC 3339, -7d, @UNIX), or end for all records
    #[arg(long, value_name = "POSITION", allow_hyphen_values = true, required_unless_present = "from_file")]
    #[arg(add = Names::Words(&["end"]))]
    to: Option<String>,
    /// Only trim these partitions, such as 0,2,4-7
    #[arg(short = 'p', long = "partition", value_name = "PARTITIONS")]
    partitions: Option<PartitionSet>,
    /// Read partitions and offsets from a JSON file of kafka-delete-records
    #[arg(long = "file", value_name = "FILE", alias = "offset-json-file", conflicts_with_all = ["to", "partitions"])]
    #[arg(add = Names::Paths)]
    from_file: Option<String>,
    /// Allow Kafka's internal topics
    #[arg(long)]
    include_internal: bool,
    #[command(flatten)]
    change: ChangeArgs,
}

#[derive(Clone, Debug, Serialize, JsonSchema)]
struct TrimRow {
    topic: String,
    partition: i32,
    start_before: i64,
    end: i64,
    /// New log start offset; an estimate with `--dry-run`.
    start_after: i64,
    /// Offsets that go: at most this many records.
    records: i64,
}

impl TrimRow {
    fn topic_partition(&self) -> TopicPartition {
        TopicPartition::new(self.topic.as_str(), kr_wire::ids::PartitionId(self.partition))
    }

    fn is_idle(&self) -> bool {
        self.start_after <= self.start_before
    }
}

impl Item for TrimRow {
    const KIND: &'static str = "kr.topic.trim/v1";
    const IS_IN_REVIEW: bool = true;
    const COLUMNS: Columns<Self> = &[
        ("TOPIC", |row| Cell::text(&row.topic)),
        ("PARTITION", |row| Cell::number(row.partition)),
        ("START BEFORE", |row| Cell::number(row.start_before)),
        ("START|START AFTER", |row| Cell::number(row.start_after)),
        ("END", |row| Cell::number(row.end)),
        ("RECORDS", |row| Cell::number(row.records)),
        ("OUTCOME", |row| if row.is_idle() { Cell::text("unchanged") } else { Cell::done("deleted") }),
    ];
    const IF_EMPTY: &str = "no partitions";

    fn name(&self) -> String {
        format!("{}-{}", self.topic, self.partition)
    }
}

published!(TrimRow, "topic trim");

/// Runs `kr topic trim`.
pub async fn run(args: &TrimArgs, context: &mut Context) -> Result<Exit, CliError> {
    let mut report = Report::default();
    let targets = targets(args, context, &mut report.failures).await?;
    let client = context.client().await?;
    // Later requests may update the metadata, also from a broker of another cluster.
    let topic_ids = client.view().topics().map(|topic| (topic.name.clone(), topic.id)).collect_map();

    report.items = preview(&client, &targets, &mut report.failures).await;
    if args.to.is_some() {
        refuse_foreign_offset(&report)?;
    }
    refuse_compacted(&client, &mut report).await;

    let trim = |row: &TrimRow| Trim {
        partition: row.topic_partition(),
        topic_id: topic_ids.get(&row.topic).copied().flatten(),
        start: row.start_before,
        end: row.end,
        new_start: row.start_after,
    };
    let trims = report.items.iter().filter(|row| !row.is_idle()).map(trim).collect();
    let reviewed = ChangeRun::review(context, Change::TrimPartitions(trims).into(), args.change).await?;

    reviewed
        .send(context, &mut report, |report, sent| {
            report.items.retain(|row| sent.is_made(&kr_ops::send::Target::Partition(row.topic_partition())));
            for row in &mut report.items {
                let Some(start) = sent.starts.get(&row.topic_partition()) else { continue };
                if start.0 < std::mem::replace(&mut row.start_after, start.0) {
                    report.failures.push(Failure::new(
                        "NOT_DELETED",
                        row.name(),
                        format!("{} still starts at {start}", row.name()),
                    ));
                }
            }
        })
        .await?;
    context.show(&report)
}

/// Returns the partitions to trim and the position for each, from the options or the file.
///
/// Topics that cannot be described are added to `failures`. An internal topic is an error without `--include-internal`.
async fn targets(
    args: &TrimArgs,
    context: &mut Context,
    failures: &mut Vec<Failure>,
) -> Result<BTreeMap<TopicPartition, Target>, CliError> {
    if let Some(file) = &args.from_file {
        return targets_of_file(file, args, context, failures).await;
    }

    let to = args.to.as_deref().unwrap_or("end");
    let target = Target::read(to, Timestamp::now())?;
    let topics = args.topics.for_deletion().find_to_change(context, args.include_internal, failures).await?;
    for topic in &topics {
        check_internal(topic, args)?;
    }

    failures.extend(topics.iter().filter_map(|topic| args.partitions.as_ref()?.missing(topic)));
    let partitions = measure::selected_partitions(&topics, args.partitions.as_ref());
    Ok(partitions.into_iter().map(|partition| (partition, target)).collect_map())
}

/// Reads the partitions and positions in a file. Topics that cannot be described are left out, and added to `failures`.
async fn targets_of_file(
    file: &str,
    args: &TrimArgs,
    context: &mut Context,
    failures: &mut Vec<Failure>,
) -> Result<BTreeMap<TopicPartition, Target>, CliError> {
    if !args.topics.is_empty() || args.topics.is_pattern() {
        return Err(CliError::usage("use either topic names or --file"));
    }
    let text = read_text(file, context)?;
    let mut targets = target::read_file(&text)
        .map_err(|error| CliError { message: format!("{file}: {}", error.message), ..error })?;

    let client = context.client().await?;
    let mut names: Vec<&str> = targets.keys().map(|partition| &*partition.topic).collect();
    // The keys are sorted by topic, so equal names are adjacent.
    names.dedup();

    let mut missing = BTreeSet::new();
    for (name, topic) in client.describe_topics(&names).await? {
        match topic {
            Ok(topic) => check_internal(&topic, args)?,
            Err(error) => {
                failures.push(Failure::of(name.as_str(), &error));
                missing.insert(name);
            }
        }
    }
    targets.retain(|partition, _| !missing.contains(&*partition.topic));
    Ok(targets)
}

/// Refuses an internal topic without `--include-internal`.
fn check_internal(topic: &Topic, args: &TrimArgs) -> Result<(), CliError> {
    if args.include_internal {
        return Ok(());
    }
    refuse_internal(topic)
}

/// Converts positions to offsets, and returns the planned deletion for each partition.
///
/// Partitions whose offsets are unknown, or that end before their position, are added to `failures` instead.
async fn preview(
    client: &Client,
    targets: &BTreeMap<TopicPartition, Target>,
    failures: &mut Vec<Failure>,
) -> Vec<TrimRow> {
    let partitions: Vec<TopicPartition> = targets.keys().cloned().collect();
    let ends = Ends::of(client, &partitions).await;
    let times: Vec<(TopicPartition, OffsetSpec)> = targets
        .iter()
        .filter_map(|(topic_partition, target)| match target {
            Target::Time(ms) => Some((topic_partition.clone(), OffsetSpec::Timestamp(*ms))),
            _ => None,
        })
        .collect();
    let offsets_by_time = client.records_by_time(&times).await;

    let mut rows = Vec::new();
    for (topic_partition, target) in targets {
        let (Some(start), Some(end)) = (ends.starts.get(topic_partition), ends.ends.get(topic_partition))
        else {
            let message =
                format!("cannot find the offsets of {topic_partition}: it has no leader or does not exist");
            failures.push(Failure::new("UNKNOWN_OFFSETS", topic_partition.to_string(), message));
            continue;
        };

        let to = match target {
            Target::End => *end,
            Target::Offset(offset) => *offset,
            Target::Time(_) => match offsets_by_time.get(topic_partition) {
                // Without an offset, all records are older than the requested time.
                Some(Ok(found)) => found.offset.unwrap_or(*end),
                Some(Err(error)) => {
                    failures.push(Failure::of(topic_partition.to_string(), error));
                    continue;
                }
                None => continue,
            },
        };
        if to > *end {
            let message =
                format!("cannot delete records of {topic_partition} before {}: it ends at {}", to.0, end.0);
            failures.push(Failure::new(OUT_OF_RANGE, topic_partition.to_string(), message));
            continue;
        }

        let start_after = to.max(*start);
        rows.push(TrimRow {
            topic: topic_partition.topic.to_string(),
            partition: topic_partition.partition.0,
            start_before: start.0,
            end: end.0,
            start_after: start_after.0,
            records: start_after.0 - start.0,
        });
    }
    rows
}

/// Refuses to trim some partitions to an offset that others have not reached. It is probably meant for only one of them.
fn refuse_foreign_offset(report: &Report<TrimRow>) -> Result<(), CliError> {
    let beyond_end = report.failures.iter().find(|failure| failure.name == OUT_OF_RANGE);
    match beyond_end {
        Some(failure) if report.items.iter().any(|row| !row.is_idle()) => {
            Err(CliError::failed(format!("{}; no partition was trimmed", failure.message))
                .hint("each partition has its own offsets, so select it with -p"))
        }
        _ => Ok(()),
    }
}

/// Returns the topics that lose records, each once.
fn changed_topics(rows: &[TrimRow]) -> Vec<&str> {
    let mut names: Vec<&str> =
        rows.iter().filter(|row| !row.is_idle()).map(|row| row.topic.as_str()).collect();
    names.dedup();
    names
}

/// Moves the partitions of topics that are only compacted to the failures, because their leaders would refuse.
async fn refuse_compacted(client: &Client, report: &mut Report<TrimRow>) {
    const POLICY: &[&str] = &["cleanup.policy"];
    let names = changed_topics(&report.items).into_iter();
    let targets: Vec<ConfigTarget> = names.map(|name| ConfigTarget::Topic(name.to_owned())).collect();
    let configs = config_values(client, targets.into_iter(), POLICY).await;
    let is_refused = |row: &TrimRow| {
        let policy = configs.get(&row.topic).and_then(|values| values.get(POLICY[0]));
        let has = |item: &str| policy.is_some_and(|policy| list_items(policy).any(|known| known == item));
        !row.is_idle() && has("compact") && !has("delete")
    };
    for row in report.items.extract_if(.., |row| is_refused(row)) {
        let what = format!("delete records of {}", row.name());
        let error = Error::broker(what, ErrorCode::POLICY_VIOLATION, Some("the topic is compacted"));
        let hint = "Kafka deletes records by offset only if cleanup.policy includes delete";
        report.failures.push(Failure::of(row.name(), &error).hint(hint));
    }
}
