//! `kr offset list`: shows start and end offsets of partitions, and offsets by time.

use jiff::Timestamp;
use kr_client::admin::{OffsetSpec, TopicPartition};
use kr_ops::topic::measure;
use kr_ops::topic::partition_set::PartitionSet;
use kr_text::local_time::parse_time;
use kr_text::shell::option;
use kr_wire::fetch::IsolationLevel;

use crate::commands::prelude::*;
use crate::inputs::selection::topics::{Selected, TopicSelection};
use crate::output::Fetched;

declare!("offset list", selects: Cluster, needs: [Brokers], covers: Visible);

const POSITION_NAMES: Names =
    Names::Words(&["earliest", "latest", "local", "max-timestamp", "stable", "tiered"]);

/// Arguments of `kr offset list`.
#[derive(Debug, Args)]
pub struct OffsetsArgs {
    #[command(flatten)]
    pub topics: TopicSelection,
    /// Position: earliest, latest, stable (last stable offset), max-timestamp, local, tiered, or a time: date, RFC
    /// 3339, now, -1h, or @ and the seconds or milliseconds since 1970 [default: latest]
    #[arg(long, value_name = "POSITION", value_delimiter = ',', add = POSITION_NAMES)]
    #[arg(allow_hyphen_values = true, alias = "time")]
    at: Vec<String>,
    /// Only show these partitions, such as 0,2,4-7
    #[arg(short = 'p', long = "partition", value_name = "PARTITIONS")]
    partitions: Option<PartitionSet>,
}

#[derive(Debug, Serialize, JsonSchema)]
struct TopicOffsetRow {
    topic: String,
    partition: i32,
    /// Requested position.
    at: String,
    /// Offset at the position; null if there is no record at or after the requested time.
    offset: Option<i64>,
    /// Timestamp of the record, milliseconds since 1970; null for positions that are not looked up by time.
    timestamp_ms: Option<i64>,
    /// The epoch of the leader that wrote it; null when it is not known.
    leader_epoch: Option<i32>,
    /// Log start offset; absent with `--at`, unless the line names it.
    #[serde(skip_serializing_if = "Option::is_none")]
    start: Fetched<i64>,
    /// True without `--at`, when `offset` is the end.
    #[serde(skip)]
    is_range: bool,
}

/// Columns for the start and the end of each partition.
const RANGE_COLUMNS: Columns<TopicOffsetRow> = &[
    ("TOPIC", |row| Cell::text(&row.topic)),
    ("PARTITION", |row| Cell::number(row.partition)),
    ("START", |row| Cell::maybe(row.start.flatten())),
    ("END|OFFSET", |row| Cell::maybe(row.offset)),
    ("AT", |row| Cell::text(&row.at)),
    ("TIMESTAMP", |row| Cell::time(row.timestamp_ms)),
    ("EPOCH|LEADER EPOCH", |row| Cell::maybe(row.leader_epoch)),
];

impl Item for TopicOffsetRow {
    const KIND: &'static str = "kr.topic.offsets/v1";
    const COLUMNS: Columns<Self> = &[
        ("TOPIC", |row| Cell::text(&row.topic)),
        ("PARTITION", |row| Cell::number(row.partition)),
        ("AT", |row| Cell::text(&row.at)),
        ("OFFSET", |row| Cell::maybe(row.offset)),
        ("TIMESTAMP", |row| Cell::time(row.timestamp_ms)),
        ("EPOCH|LEADER EPOCH", |row| Cell::maybe(row.leader_epoch)),
    ];

    fn write(items: &[Self], page: &mut Page) {
        let table = if items.iter().all(|row| row.is_range) {
            Table::of_items(items, RANGE_COLUMNS).wide_only(&["AT", "EPOCH"])
        } else {
            Table::of_items(items, Self::COLUMNS)
        };
        page.table_or(&table.wide_if_empty(&["TIMESTAMP", "EPOCH"]), "no partitions");
    }

    fn name(&self) -> String {
        format!(
            "{}:{}:{}",
            self.topic,
            self.partition,
            self.offset.map_or_else(String::new, |o| o.to_string())
        )
    }
}

published!(TopicOffsetRow, "offset list");

/// Requested position with its isolation level.
#[derive(Clone, Debug, PartialEq, Eq)]
struct RequestedOffset {
    text: String,
    at: OffsetSpec,
    isolation: IsolationLevel,
}

impl RequestedOffset {
    fn read(text: &str, now: Timestamp) -> Result<Self, CliError> {
        let mut isolation = IsolationLevel::ReadUncommitted;
        let at = match text {
            "earliest" | "start" | "beginning" | "-2" => OffsetSpec::Earliest,
            "latest" | "end" | "-1" => OffsetSpec::Latest,
            "stable" => {
                isolation = IsolationLevel::ReadCommitted;
                OffsetSpec::Latest
            }
            "max-timestamp" | "-3" => OffsetSpec::MaxTimestamp,
            "local" | "earliest-local" | "-4" => OffsetSpec::EarliestLocal,
            "tiered" | "latest-tiered" | "-5" => OffsetSpec::LatestTiered,
            time => parse_time(time, now).map(OffsetSpec::Timestamp).map_err(|error| {
                let error = CliError::usage(format!("--at {error}"));
                error.hint("or use earliest, latest, stable, max-timestamp, local or tiered")
            })?,
        };
        Ok(Self { text: text.to_owned(), at, isolation })
    }
}

impl OffsetsArgs {
    /// Returns the selected topics, or all but the internal ones.
    async fn find_topics(&self, context: &mut Context) -> Result<Selected, CliError> {
        // A mistyped position needs no connection.
        self.positions()?;
        if !self.topics.is_empty() {
            return self.topics.find(context, false).await;
        }

        let all = context.client().await?.list_topics().await?;
        Ok(all
            .into_iter()
            .filter(|topic| !topic.is_internal)
            .map(|topic| (topic.name.clone(), Ok(topic)))
            .collect())
    }

    fn positions(&self) -> Result<Vec<RequestedOffset>, CliError> {
        let now = Timestamp::now();
        if self.at.is_empty() {
            return Ok(vec![RequestedOffset::read("latest", now)?]);
        }
        self.at.iter().map(|text| RequestedOffset::read(text, now)).collect()
    }
}

/// Shows the offsets of topics: at each position of `--at`, or else at the start and the end.
pub async fn run(args: &OffsetsArgs, context: &mut Context) -> Result<Exit, CliError> {
    let topics = args.find_topics(context).await?;
    let mut report = Report::default();
    let topics: Vec<_> =
        successes(topics, &mut report.failures).into_iter().map(|(_, topic)| topic).collect();
    if topics.is_empty() && !report.failures.is_empty() {
        hint_at_groups(&mut report.failures, context).await?;
    }
    report.failures.extend(topics.iter().filter_map(|topic| args.partitions.as_ref()?.missing(topic)));
    let partitions = measure::selected_partitions(&topics, args.partitions.as_ref());

    let client = context.client().await?;
    let look_up = async |partitions: &[TopicPartition], at: OffsetSpec, isolation: IsolationLevel| {
        let asked: Vec<_> = partitions.iter().map(|partition| (partition.clone(), at)).collect();
        client.offsets_now(&asked, isolation).await
    };
    let is_range = args.at.is_empty();
    let shows_start = is_range || context.view.asks_for(&["start"]);
    let needing_start: &[TopicPartition] = if shows_start { &partitions } else { &[] };

    for wanted in args.positions()? {
        let (found, starts) = tokio::join!(
            look_up(&partitions, wanted.at, wanted.isolation),
            look_up(needing_start, OffsetSpec::Earliest, wanted.isolation)
        );
        for (topic_partition, found) in successes(found, &mut report.failures) {
            let start = starts.get(&topic_partition).and_then(|start| start.as_ref().ok()?.offset);
            report.items.push(TopicOffsetRow {
                topic: topic_partition.topic.to_string(),
                partition: topic_partition.partition.0,
                at: wanted.text.clone(),
                offset: found.offset.map(|offset| offset.0),
                timestamp_ms: found.timestamp_ms,
                leader_epoch: found.leader_epoch.map(|epoch| epoch.0),
                start: shows_start.then_some(start.map(|offset| offset.0)),
                is_range,
            });
        }
    }

    report.items.sort_by(|a, b| (&a.topic, a.partition).cmp(&(&b.topic, b.partition)));
    context.show_list(report)
}

/// Names the option for a group in the failure of each topic that has the name of one.
async fn hint_at_groups(failures: &mut [Failure], context: &mut Context) -> Result<(), CliError> {
    // Describing a group would make the brokers create `__consumer_offsets`.
    let Ok((groups, _)) = context.client().await?.visible_groups().await else { return Ok(()) };
    for failure in failures.iter_mut().filter(|failure| groups.iter().any(|group| group.id == failure.target))
    {
        failure.hint =
            Some(format!("for the group, use `kr offset list {}`", option("--group", &failure.target)));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn positions_can_be_names_kafka_constants_or_times() {
        let now = Timestamp::from_second(1_700_000_000).unwrap();
        let at = |text| RequestedOffset::read(text, now).map(|wanted| (wanted.at, wanted.isolation)).ok();
        let uncommitted = IsolationLevel::ReadUncommitted;
        for (text, expected) in [
            ("earliest", OffsetSpec::Earliest),
            ("-1", OffsetSpec::Latest),
            ("max-timestamp", OffsetSpec::MaxTimestamp),
            ("local", OffsetSpec::EarliestLocal),
            ("-5", OffsetSpec::LatestTiered),
            ("1700000000", OffsetSpec::Timestamp(1_700_000_000_000)),
            ("-1h", OffsetSpec::Timestamp(1_699_996_400_000)),
            ("now", OffsetSpec::Timestamp(1_700_000_000_000)),
        ] {
            assert_eq!(at(text), Some((expected, uncommitted)), "{text}");
        }
        assert_eq!(at("stable"), Some((OffsetSpec::Latest, IsolationLevel::ReadCommitted)));
        assert_eq!(at("somewhere"), None);
    }
}
