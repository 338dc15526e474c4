//! `kr offset list`: shows start and end offsets of partitions, and offsets by time.

use jiff::Timestamp;
use kr_client::admin::{OffsetSpec, TopicPartition};
use kr_ops::topic::measure;
use kr_ops::topic::partition_set::PartitionSet;
use kr_text::local_time::{parse_time, show_time};
use kr_wire::fetch::IsolationLevel;

use crate::commands::prelude::*;
use crate::selection::topics::TopicSelection;

/// Arguments of `kr offset list`.
#[derive(Debug, Args)]
pub struct OffsetsArgs {
    #[command(flatten)]
    pub topics: TopicSelection,
    /// Position: earliest, latest, stable (last stable offset), max-timestamp, local, tiered, or a time: date, RFC
    /// 3339, now, -1h, or @ and the seconds or milliseconds since 1970
    #[arg(long, value_name = "POSITION", default_value = "latest", value_delimiter = ',')]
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
}

impl Item for TopicOffsetRow {
    const KIND: &'static str = "kr.topic.offsets/v1";
    const COLUMNS: Columns<Self> = &[
        ("TOPIC", |row| Cell::text(&row.topic)),
        ("PARTITION", |row| Cell::number(row.partition)),
        ("AT", |row| Cell::text(&row.at)),
        ("OFFSET", |row| Cell::maybe(row.offset)),
        ("TIMESTAMP", |row| Cell::text_or_dash(row.timestamp_ms.map(show_time))),
        ("EPOCH", |row| Cell::maybe(row.leader_epoch)),
    ];
    const IF_EMPTY: &str = "no partitions";

    fn name(&self) -> String {
        format!(
            "{}:{}:{}",
            self.topic,
            self.partition,
            self.offset.map_or_else(String::new, |o| o.to_string())
        )
    }
}

published!(TopicOffsetRow, "offset list", "topic offsets");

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

/// Runs `kr offset list`.
pub async fn run(args: &OffsetsArgs, context: &mut Context) -> Result<Exit, CliError> {
    let now = Timestamp::now();
    let wanted =
        args.at.iter().map(|text| RequestedOffset::read(text, now)).collect::<Result<Vec<_>, _>>()?;
    let mut report = Report::default();
    let topics = if args.topics.is_empty() {
        let mut all = context.client().await?.list_topics().await?;
        all.retain(|topic| !topic.is_internal);
        all
    } else {
        args.topics.find_existing(context, false, &mut report.failures).await?
    };
    report.failures.extend(topics.iter().filter_map(|topic| args.partitions.as_ref()?.missing(topic)));
    let partitions = measure::selected_partitions(&topics, args.partitions.as_ref());
    let client = context.client().await?;
    for wanted in &wanted {
        let asked: Vec<(TopicPartition, OffsetSpec)> =
            partitions.iter().map(|topic_partition| (topic_partition.clone(), wanted.at)).collect();
        let found = client.offsets_now(&asked, wanted.isolation).await;
        for (topic_partition, found) in successes(found, &mut report.failures) {
            report.items.push(TopicOffsetRow {
                topic: topic_partition.topic.to_string(),
                partition: topic_partition.partition.0,
                at: wanted.text.clone(),
                offset: found.offset.map(|offset| offset.0),
                timestamp_ms: found.timestamp_ms,
                leader_epoch: found.leader_epoch.map(|epoch| epoch.0),
            });
        }
    }
    report.items.sort_by(|a, b| (&a.topic, a.partition).cmp(&(&b.topic, b.partition)));
    context.show(&report)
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
