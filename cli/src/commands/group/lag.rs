//! `kr group lag`: shows the lag of groups in records, and with `--time` as a duration.
//!
//! The time lag is the age of the oldest unread record, compared to the current time and to the newest record. Records
//! are fetched only from partitions with unread ones.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use kr_client::admin::{
    Bounds, ConsumedPartitions, Listing, OffsetSpec, Position, Positions, Subscription, TopicPartition,
};
use kr_maps::CollectMap;
use kr_ops::group::record_times::record_times;
use kr_ops::topic::lookup::missing_topics;
use kr_text::duration::{millis, show_duration};
use kr_wire::fetch::IsolationLevel;
use kr_wire::ids::Offset;

use super::select::{GroupSelection, Pattern, with_topic_patterns};
use crate::commands::prelude::*;
use crate::inputs::selection::names::GroupNames;
use crate::inputs::selection::topics::TopicSelection;
use crate::output::Fetched;
use crate::output::metrics::{LAG_RECORDS, LAG_SECONDS, LAG_UNKNOWN, Metrics, lower_bound};
use crate::output::rows::lag::{LagFields, lag_cell};

declare!("group lag", selects: Cluster, needs: [Brokers], covers: Visible);

const EXAMPLES: &str = "\
Examples:
  kr group lag
  kr group lag billing --time
  kr group lag --topic orders -o json
  kr group lag billing --per-partition
  kr group lag --time -o prometheus";

/// Fields and headings of `--time`.
const TIME_NAMES: &[&str] = &[
    "behind",
    "behind_ms",
    "behind_newest",
    "behind_newest_ms",
    "next_record_ms",
    "newest_record_ms",
    "stable_end",
];

/// Arguments of `kr group lag`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES, mut_args = with_topic_patterns)]
pub struct LagArgs {
    #[command(flatten)]
    pick: GroupSelection,
    /// Also show the age of the oldest unread record
    #[arg(long)]
    time: bool,
    /// Only these topics; `-` reads them from standard input; may be repeated
    #[arg(short = 't', long = "topic", value_name = "TOPIC", add = Names::TOPICS, add = Dash::PipedNames)]
    topics: Vec<String>,
    /// Show one row per partition
    #[arg(long = "per-partition")]
    partitions: bool,
}

#[derive(Debug, Serialize, JsonSchema)]
struct GroupLag {
    group: String,
    #[serde(flatten)]
    total: LagFields,
    /// Age of the oldest unread record in milliseconds; 0 without lag, null if unknown, absent without `--time`.
    #[serde(skip_serializing_if = "Option::is_none")]
    behind_ms: Fetched<i64>,
    topics: Vec<TopicLag>,
    #[serde(skip)]
    shows_partitions: bool,
    #[serde(skip)]
    shows_time: bool,
}

#[derive(Debug, Serialize, JsonSchema)]
struct TopicLag {
    topic: String,
    #[serde(flatten)]
    total: LagFields,
    #[serde(skip_serializing_if = "Option::is_none")]
    behind_ms: Fetched<i64>,
    /// Partitions with a committed offset.
    partitions: Vec<PartitionLag>,
    /// Partitions without a committed offset, with the ends of their logs.
    #[serde(skip)]
    uncommitted: Vec<(i32, Option<i64>)>,
}

#[derive(Debug, Serialize, JsonSchema)]
struct PartitionLag {
    partition: i32,
    committed: i64,
    /// The high watermark.
    end: Option<i64>,
    /// The last stable offset; absent without `--time`, like the other fields with times.
    #[serde(skip_serializing_if = "Option::is_none")]
    stable_end: Fetched<i64>,
    /// Number of unread records, an upper bound because offsets may have gaps.
    lag: Option<i64>,
    /// Timestamp of the oldest unread record, milliseconds since 1970.
    #[serde(skip_serializing_if = "Option::is_none")]
    next_record_ms: Fetched<i64>,
    /// The highest timestamp in the partition, milliseconds since 1970 (Kafka 3.0 and newer).
    #[serde(skip_serializing_if = "Option::is_none")]
    newest_record_ms: Fetched<i64>,
    /// Current time minus the timestamp of the oldest unread record; 0 without lag.
    #[serde(skip_serializing_if = "Option::is_none")]
    behind_ms: Fetched<i64>,
    /// Newest timestamp minus that of the oldest unread record; 0 without lag.
    #[serde(skip_serializing_if = "Option::is_none")]
    behind_newest_ms: Fetched<i64>,
}

impl Item for GroupLag {
    const KIND: &'static str = "kr.group.lag/v1";

    fn write(items: &[Self], page: &mut Page) {
        let shows_time = items.iter().any(|group| group.shows_time);
        let topics = items.iter().flat_map(|group| group.topics.iter().map(move |topic| (group, topic)));
        let table = if items.iter().any(|group| group.shows_partitions) {
            let lines: Vec<_> =
                topics.flat_map(|(group, topic)| PartitionLine::all_of(group, topic)).collect();
            page.csv_rows(&lines);
            let table = partitions_table(&lines);
            if shows_time { table } else { table.wide_only(&["BEHIND", "BEHIND NEWEST"]) }
        } else {
            // CSV has no rows with totals, because a spreadsheet would count them twice.
            page.csv_rows(topics.map(|(group, topic)| TopicLine::of(group, topic)));
            topics_table(items, shows_time)
        };
        page.table_or(&table, "no committed offsets");
    }

    fn name(&self) -> String {
        self.group.clone()
    }
}

published!(GroupLag, "group lag", "offset list");

fn span_cell(ms: Option<i64>) -> Cell {
    Cell::maybe(ms.map(millis).map(show_duration))
}

/// Label of the total over all topics of a group.
const ALL_TOPICS: &str = "(all)";

/// Row of a table: a topic of a group, or the total of the group.
#[derive(Serialize, JsonSchema)]
struct TopicLine<'a> {
    group: &'a str,
    topic: &'a str,
    partitions: usize,
    #[serde(flatten)]
    total: &'a LagFields,
    behind_ms: Option<i64>,
}

impl<'a> TopicLine<'a> {
    fn of(group: &'a GroupLag, topic: &'a TopicLag) -> Self {
        let TopicLag { topic, total, behind_ms, .. } = topic;
        Self {
            group: &group.group,
            topic,
            partitions: total.partitions(),
            total,
            behind_ms: behind_ms.flatten(),
        }
    }
}

fn topics_table(items: &[GroupLag], shows_time: bool) -> Table {
    let mut lines = Vec::new();
    for group in items {
        lines.extend(group.topics.iter().map(|topic| TopicLine::of(group, topic)));
        if group.topics.len() > 1 {
            let GroupLag { group, total, behind_ms, .. } = group;
            lines.push(TopicLine {
                group,
                topic: ALL_TOPICS,
                partitions: total.partitions(),
                total,
                behind_ms: behind_ms.flatten(),
            });
        }
    }
    let mut table = Table::of_items(
        &lines,
        &[
            ("GROUP", |line| Cell::text(line.group)),
            ("TOPIC", |line| Cell::text(line.topic)),
            ("PARTITIONS", |line| Cell::number(line.partitions)),
            ("LAG", |line| line.total.cell()),
        ],
    );
    if shows_time {
        table.add_column("BEHIND", lines.iter().map(|line| span_cell(line.behind_ms)).collect());
    }
    table
}

/// Row of a table: a partition with or without a committed offset.
#[derive(Serialize, JsonSchema)]
struct PartitionLine<'a> {
    group: &'a str,
    topic: &'a str,
    partition: i32,
    end: Option<i64>,
    #[serde(flatten)]
    committed: Option<&'a PartitionLag>,
}

impl<'a> PartitionLine<'a> {
    fn all_of(group: &'a GroupLag, topic: &'a TopicLag) -> impl Iterator<Item = Self> {
        let line = |partition, end, committed| Self {
            group: &group.group,
            topic: &topic.topic,
            partition,
            end,
            committed,
        };
        let committed = topic.partitions.iter().map(move |lag| line(lag.partition, lag.end, Some(lag)));
        committed.chain(topic.uncommitted.iter().map(move |(partition, end)| line(*partition, *end, None)))
    }
}

fn partitions_table(lines: &[PartitionLine<'_>]) -> Table {
    Table::of_items(
        lines,
        &[
            ("GROUP", |line| Cell::text(line.group)),
            ("TOPIC", |line| Cell::text(line.topic)),
            ("PARTITION", |line| Cell::number(line.partition)),
            ("COMMITTED", |line| Cell::maybe(line.committed.map(|lag| lag.committed))),
            ("END", |line| Cell::maybe(line.end)),
            ("LAG", |line| lag_cell(line.committed.and_then(|lag| lag.lag))),
            ("BEHIND", |line| span_cell(line.committed.and_then(|lag| lag.behind_ms?))),
            ("BEHIND NEWEST", |line| span_cell(line.committed.and_then(|lag| lag.behind_newest_ms?))),
        ],
    )
}

/// Runs `kr group lag`.
pub async fn run(args: &LagArgs, context: &mut Context) -> Result<Exit, CliError> {
    let (pick, patterns) = args.pick.share_patterns(&args.topics);
    if pick.names.is_empty() && pick.has_pattern_option() {
        return Err(CliError::usage("--prefix and --regex need a group or --topic"));
    }
    let args = &LagArgs { pick, topics: patterns.names(&args.topics, context).await?, ..*args };

    let client = context.client().await?;
    let mut report = Report::default();
    let groups = subscriptions(args, context, &client, &mut report.failures).await?;
    let topics: Vec<&str> = args.topics.iter().map(String::as_str).collect();
    let only = (!topics.is_empty()).then_some(topics.as_slice());
    let consumed = successes(client.consumed_partitions(&groups, only).await?, &mut report.failures);
    let is_wanted = |(_, found): &(_, ConsumedPartitions)| !found.is_empty() || !args.pick.names.is_empty();
    let consumed = consumed.into_iter().filter(is_wanted).collect_map();
    let shows_time = args.time || context.view.asks_for(TIME_NAMES);
    let groups = client.positions(consumed, if shows_time { Bounds::All } else { Bounds::OfLag }).await;
    let matched: Vec<_> = groups.values().flat_map(Positions::keys).collect();
    report.failures.extend(missing_topics(&client, &topics, matched).await?);

    let times = if shows_time { Times::look_up(&client, &groups).await } else { Times::default() };
    for (group, positions) in groups {
        let lag = group_lag(group, &positions, &times);
        report.items.push(GroupLag { shows_partitions: args.partitions, shows_time, ..lag });
    }
    context.keep_matching(&mut report.items)?;
    context.show_with_metrics(&report, || metrics(&client, &report.items, args.partitions))
}

/// Runs `kr offset list --group`.
pub async fn of_partitions(
    groups: Vec<String>,
    topics: &TopicSelection,
    context: &mut Context,
) -> Result<Exit, CliError> {
    let names: Vec<String> = topics.patterns(context)?.into_iter().map(|(name, _)| name).collect();
    if names.is_empty() && !topics.is_empty() {
        return context.show(&Report::<GroupLag>::default());
    }
    let names = topics.pattern_args().names(&names, context).await?;
    let pick = GroupSelection::of(GroupNames::of(groups));
    run(&LagArgs { pick, time: false, topics: names, partitions: true }, context).await
}

/// Returns the metrics of each topic of a group, and those of its partitions if requested.
fn metrics(client: &Client, groups: &[GroupLag], with_partitions: bool) -> Metrics {
    let mut metrics = Metrics::new("kr_group_lag", client.view().cluster_id.clone());
    let mut partitions = topics_of(groups).flat_map(|(_, topic)| &topic.partitions);
    metrics.require(partitions.all(|partition| partition.end.is_some()));

    add_topic_gauges(&mut metrics, groups);
    if with_partitions {
        add_partition_gauges(&mut metrics, groups);
    }
    metrics
}

/// Returns the topics of all groups, each with the name of its group.
fn topics_of(groups: &[GroupLag]) -> impl Iterator<Item = (&String, &TopicLag)> {
    groups.iter().flat_map(|group| group.topics.iter().map(move |topic| (&group.group, topic)))
}

fn add_topic_gauges(metrics: &mut Metrics, groups: &[GroupLag]) {
    let mut add_gauge = |(name, help), value_of: fn(&TopicLag) -> Option<String>| {
        let mut gauge = metrics.gauge(name, help);
        for (group, topic) in topics_of(groups) {
            gauge.sample(&[("group", group), ("topic", &topic.topic)], value_of(topic));
        }
    };

    add_gauge(LAG_RECORDS, |topic| {
        let is_exact = topic.total.lag.is_some();
        Some(lower_bound(topic.total.lag_at_least?, is_exact)?.to_string())
    });
    add_gauge(LAG_UNKNOWN, |topic| Some(topic.total.lag_unknown_in.len().to_string()));
    add_gauge(LAG_SECONDS, |topic| {
        let is_exact =
            topic.total.lag.is_some() && topic.partitions.iter().all(|row| row.behind_ms.flatten().is_some());
        lower_bound(topic.behind_ms??, is_exact).map(seconds)
    });
}

fn add_partition_gauges(metrics: &mut Metrics, groups: &[GroupLag]) {
    let mut add_gauge = |name: &str, help: &'static str, value_of: fn(&PartitionLag) -> Option<String>| {
        let mut gauge = metrics.gauge(name, help);
        for (group, topic) in topics_of(groups) {
            for row in &topic.partitions {
                gauge.sample(
                    &[("group", group), ("topic", &topic.topic), ("partition", &row.partition)],
                    value_of(row),
                );
            }
        }
    };

    add_gauge("partition_records", "Unread records.", |row| Some(row.lag?.to_string()));
    add_gauge("partition_seconds", "Age of the oldest unread record.", |row| row.behind_ms?.map(seconds));
    add_gauge("partition_committed_offset", "Committed offset.", |row| Some(row.committed.to_string()));
    add_gauge("partition_end_offset", "High watermark.", |row| Some(row.end?.to_string()));
}

/// Formats milliseconds as seconds.
fn seconds(ms: i64) -> String {
    (ms as f64 / 1000.0).to_string()
}

/// Returns the subscribed topics of the selected groups and adds failures to the report.
async fn subscriptions(
    args: &LagArgs,
    context: &mut Context,
    client: &Client,
    failures: &mut Vec<Failure>,
) -> Result<BTreeMap<String, Subscription>, CliError> {
    let is_all_groups = args.pick.names.is_empty();
    if !is_all_groups && !args.pick.is_many() {
        let single_group = args.pick.read(context).await?;
        return Ok(describe_subscriptions(client, &single_group, failures).await);
    }

    let pattern = if is_all_groups { Pattern::All } else { args.pick.pattern(context)? };
    // All groups together read most topics, so the client loads those while it lists the groups.
    let prefetch = async {
        if is_all_groups && args.topics.is_empty() {
            _ = tokio::join!(client.visible_topics(), client.hidden(Listing::CommittedOffsets));
        }
    };
    let (listing, ()) = tokio::join!(pattern.list_candidates(client), prefetch);
    let (mut listed, failed) = listing?;
    failures.extend(failed.iter().map(|(node, error)| Failure::of(format!("broker {node}"), error)));

    listed.retain(|group| pattern.matches(&group.id));
    let mut groups = client.subscriptions(&listed).await;

    let named_but_unlisted: Vec<String> = match &pattern {
        Pattern::Exact(names) => names.iter().filter(|name| !groups.contains_key(*name)).cloned().collect(),
        _ => Vec::new(),
    };
    groups.extend(describe_subscriptions(client, &named_but_unlisted, failures).await);
    Ok(groups)
}

/// Describes groups, and returns their subscribed topics.
async fn describe_subscriptions(
    client: &Client,
    names: &[String],
    failures: &mut Vec<Failure>,
) -> BTreeMap<String, Subscription> {
    let described = successes(client.describe_groups(names).await, failures);
    described.into_iter().map(|(name, group)| (name, Subscription::from(&group))).collect_map()
}

/// Timestamps of records.
#[derive(Default)]
struct Times {
    now_ms: i64,
    /// Timestamp of the first unread record by partition and committed offset; `None` if it could not be read.
    next: BTreeMap<(TopicPartition, Offset), Option<i64>>,
    newest: BTreeMap<TopicPartition, Option<i64>>,
}

impl Times {
    /// Returns a value as a field that is absent unless the times were looked up.
    fn fetched(&self, value: Option<i64>) -> Fetched<i64> {
        (self.now_ms > 0).then_some(value)
    }

    async fn look_up(client: &Client, groups: &BTreeMap<String, Positions>) -> Self {
        let behind = groups.values().flatten().filter(|(_, position)| position.lag() > Some(0));
        let wanted: BTreeSet<(TopicPartition, Offset)> = behind
            .filter_map(|(partition, position)| Some((partition.clone(), position.next_offset()?)))
            .collect();
        let mut times = Self { now_ms: Timestamp::now().as_millisecond(), ..Self::default() };
        let newest: BTreeSet<&TopicPartition> = wanted.iter().map(|(partition, _)| partition).collect();
        let asked: Vec<(TopicPartition, OffsetSpec)> =
            newest.into_iter().map(|partition| (partition.clone(), OffsetSpec::MaxTimestamp)).collect();
        for (partition, found) in client.offsets_now(&asked, IsolationLevel::ReadUncommitted).await {
            times.newest.insert(partition, found.ok().and_then(|found| found.timestamp_ms));
        }
        times.next = record_times(client, wanted).await;
        times
    }
}

/// Returns the lag of a group by partition, by topic and in total.
fn group_lag(group: String, positions: &Positions, times: &Times) -> GroupLag {
    let mut topics: BTreeMap<&str, Vec<(&TopicPartition, &Position)>> = BTreeMap::new();
    for (topic_partition, position) in positions {
        topics.entry(&topic_partition.topic).or_default().push((topic_partition, position));
    }

    let topics: Vec<TopicLag> =
        topics.iter().map(|(topic, positions)| topic_lag(topic, positions, times)).collect();
    GroupLag {
        group,
        total: positions.iter().collect(),
        behind_ms: times.fetched(topics.iter().filter_map(|topic| topic.behind_ms?).max()),
        topics,
        shows_partitions: false,
        shows_time: false,
    }
}

/// Returns the lag of a group in one topic, by partition and in total.
fn topic_lag(topic: &str, positions: &[(&TopicPartition, &Position)], times: &Times) -> TopicLag {
    let mut partitions = Vec::new();
    let mut uncommitted = Vec::new();
    for (topic_partition, position) in positions {
        partitions.extend(partition_lag(topic_partition, position, times));
        if position.committed.is_none() {
            uncommitted.push((topic_partition.partition.0, position.log.end.map(|end| end.0)));
        }
    }

    TopicLag {
        topic: topic.to_owned(),
        total: positions.iter().copied().collect(),
        behind_ms: times.fetched(partitions.iter().filter_map(|partition| partition.behind_ms?).max()),
        uncommitted,
        partitions,
    }
}

/// Returns the row of a partition, or `None` without a committed offset.
fn partition_lag(
    topic_partition: &TopicPartition,
    position: &Position,
    times: &Times,
) -> Option<PartitionLag> {
    let committed = position.offset()?.0;
    let lag = position.lag();
    let next = position.next_offset().and_then(|from| *times.next.get(&(topic_partition.clone(), from))?);
    let newest = times.newest.get(topic_partition).copied().flatten();
    let nothing = (lag == Some(0)).then_some(0);
    Some(PartitionLag {
        partition: topic_partition.partition.0,
        committed,
        end: position.log.end.map(|offset| offset.0),
        stable_end: times.fetched(position.log.stable_end.map(|offset| offset.0)),
        lag,
        next_record_ms: times.fetched(next),
        newest_record_ms: times.fetched(newest),
        // The clock of a producer may be ahead of the local one.
        behind_ms: times.fetched(next.map(|next| (times.now_ms - next).max(0)).or(nothing)),
        behind_newest_ms: times
            .fetched(next.zip(newest).map(|(next, newest)| (newest - next).max(0)).or(nothing)),
    })
}

#[cfg(test)]
mod tests {
    use kr_client::admin::{CommittedOffset, LogRange};
    use kr_wire::ids::PartitionId;

    use super::*;

    #[test]
    fn time_lag_starts_at_the_oldest_unread_record() {
        let partition = TopicPartition::new("t", PartitionId(0));
        let times = Times {
            now_ms: 10_000,
            next: [((partition.clone(), Offset(5)), Some(4_000))].into(),
            newest: [(partition.clone(), Some(9_000))].into(),
        };
        // Offsets 3 and 4 were deleted before they were read.
        let log = LogRange { start: Some(Offset(5)), end: Some(Offset(8)), stable_end: Some(Offset(8)) };
        let position = |offset| {
            let committed = CommittedOffset {
                offset: Offset(offset),
                leader_epoch: None,
                metadata: String::new(),
                lag: None,
            };
            Position { committed: Some(committed), log }
        };
        let row = partition_lag(&partition, &position(3), &times).unwrap();
        assert_eq!(
            (row.lag, row.behind_ms, row.behind_newest_ms),
            (Some(3), Some(Some(6_000)), Some(Some(5_000)))
        );
        let row = partition_lag(&partition, &position(8), &times).unwrap();
        assert_eq!((row.lag, row.behind_ms, row.behind_newest_ms), (Some(0), Some(Some(0)), Some(Some(0))));
        let row = partition_lag(&partition, &position(8), &Times::default()).unwrap();
        assert_eq!((row.behind_ms, row.next_record_ms), (None, None));
    }
}
