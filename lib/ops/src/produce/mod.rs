//! Reviews the records of `kr produce` against their topics, batch by batch, before they are sent.
//!
//! `kept` checks the partitions that the input names, `compacted` the keys of a compacted topic, and this file the
//! timestamps. A mistake needs evidence, so a user who may only write is never refused.

mod compacted;
mod kept;

use std::collections::BTreeMap;
use std::sync::Arc;

use kr_client::admin::ConfigTarget;
use kr_client::produce::partitioner::Partitioner;
use kr_client::{Client, NewRecord};
use kr_text::local_time::show_time;
use kr_text::shell;

use self::compacted::CompactedTopic;
use self::kept::KeptPartitions;
use crate::finding::{Finding, Mistake};
use crate::topic::retention::{Retention, TopicConfigs, has_policy};

/// Advice for partitions in the input that do not fit.
const IGNORE_PARTITION: &str = "to let the keys select the partitions, add --ignore partition";

/// Returns the advice to select a partitioner.
fn partitioner_hint(partitioner: Partitioner) -> String {
    let name = match partitioner {
        Partitioner::Murmur2 => "murmur2",
        Partitioner::Consistent => "consistent",
        Partitioner::Fnv1a => "fnv1a",
        Partitioner::Random => "random",
    };
    format!("to place the keys as their producers do, use --partitioner {name}")
}

/// Returns the odds against keys that all fit a partitioner by chance, in a topic with `count` partitions.
fn odds(count: i32, keys: usize) -> u64 {
    u64::from(count.unsigned_abs()).saturating_pow(u32::try_from(keys).unwrap_or(u32::MAX))
}

/// Record that is about to be sent.
#[derive(Debug)]
pub struct OutgoingRecord<'a> {
    record: &'a mut NewRecord,
    /// Absent unless the input shows that a consumer has printed it.
    origin: Option<ConsumedFrom<'a>>,
    /// True once its partition is known to have a value for its key.
    reaches_key: bool,
}

impl<'a> OutgoingRecord<'a> {
    /// Prepares a record for the review, which may select its partition.
    pub fn new(record: &'a mut NewRecord, origin: Option<ConsumedFrom<'a>>) -> Self {
        Self { record, origin, reaches_key: false }
    }
}

/// Origin of a record that a consumer has printed.
#[derive(Clone, Copy, Debug)]
pub struct ConsumedFrom<'a> {
    /// Name of its topic, unless that is the name of the target. It may be in another cluster.
    pub topic: Option<&'a str>,
}

/// Finding about a record, with the index of that record in its batch.
pub type RecordFinding = (usize, Finding);

/// Options of a run that the review depends on.
#[derive(Clone, Copy, Debug, Default)]
pub struct ReviewOptions {
    /// Partitioner that an option or the context names.
    pub named_partitioner: Option<Partitioner>,
    /// True if an option names one partition for all records.
    pub has_fixed_partition: bool,
    /// True if an option says how the keys become bytes.
    pub has_typed_keys: bool,
    /// True if an empty value may be meant as a tombstone.
    pub may_lack_null_option: bool,
}

/// Review of one run. It reports each kind of mistake once for each topic.
#[derive(Debug)]
pub struct ProduceReview {
    client: Client,
    options: ReviewOptions,
    topics: BTreeMap<Arc<str>, TopicReview>,
}

impl ProduceReview {
    /// Creates a review that knows no topic yet.
    pub fn new(client: &Client, options: ReviewOptions) -> Self {
        Self { client: client.clone(), options, topics: BTreeMap::new() }
    }

    /// Reads the configs of a topic ahead of its first batch, so that the caller can do other work meanwhile.
    pub async fn prefetch(&mut self, topic: &Arc<str>) {
        let mut review = TopicReview::new(topic);
        review.configs(&self.client).await;
        self.topics.insert(Arc::clone(topic), review);
    }

    /// Returns the findings about the next records. `now_ms` is the time in milliseconds since 1970.
    pub async fn check(&mut self, batch: &mut [OutgoingRecord<'_>], now_ms: i64) -> Vec<RecordFinding> {
        let mut findings = Vec::new();
        let mut start = 0;
        for records in batch.chunk_by_mut(|one, other| one.record.topic == other.record.topic) {
            let name = &records[0].record.topic;
            let topic = self.topics.entry(Arc::clone(name)).or_insert_with(|| TopicReview::new(name));

            let checking = topic.check(&self.client, self.options, records, now_ms);
            let found = Box::pin(checking).await;
            findings.extend(found.into_iter().map(|(index, finding)| (start + index, finding)));
            start += records.len();
        }
        findings
    }
}

/// Review of the records for one topic. Its facts are read when a record first needs them.
#[derive(Debug)]
struct TopicReview {
    name: Arc<str>,
    /// Empty if they cannot be read.
    configs: Option<TopicConfigs>,
    /// Zero if the topic cannot be described. The producer then reports the error.
    partition_count: Option<i32>,
    has_reported_age: bool,
    has_reported_empty_value: bool,
    kept: KeptPartitions,
    compacted: Option<CompactedTopic>,
}

impl TopicReview {
    fn new(name: &Arc<str>) -> Self {
        Self {
            name: Arc::clone(name),
            configs: None,
            partition_count: None,
            has_reported_age: false,
            has_reported_empty_value: false,
            kept: KeptPartitions::default(),
            compacted: None,
        }
    }

    async fn check(
        &mut self,
        client: &Client,
        options: ReviewOptions,
        records: &mut [OutgoingRecord<'_>],
        now_ms: i64,
    ) -> Vec<RecordFinding> {
        let mut findings = Vec::from_iter(self.check_age(client, records, now_ms).await);
        if records.iter().all(|outgoing| outgoing.record.key.is_none() && outgoing.record.partition.is_none())
        {
            return findings;
        }

        let count = self.partition_count(client).await;
        if count == 0 {
            return findings;
        }

        if records.iter().any(|outgoing| outgoing.record.key.is_some()) {
            findings.extend(self.check_empty_values(client, options, records).await);
            findings.extend(self.check_keys(client, options, records, count).await);
        }
        if !options.has_fixed_partition {
            findings.extend(self.kept.check(client, records, count).await);
        }
        findings
    }

    /// Finds the first record that retention would delete at once.
    async fn check_age(
        &mut self,
        client: &Client,
        records: &[OutgoingRecord<'_>],
        now_ms: i64,
    ) -> Option<RecordFinding> {
        let timestamps = || records.iter().map(|outgoing| outgoing.record.timestamp_ms);
        if self.has_reported_age || timestamps().all(|timestamp| timestamp.is_none()) {
            return None;
        }

        let (index, timestamp_ms) = first_expired(timestamps(), self.configs(client).await, now_ms)?;
        self.has_reported_age = true;

        let text = format!(
            "its timestamp, {}, is past the retention of topic \"{}\", so Kafka would soon delete it",
            show_time(timestamp_ms),
            self.name
        );
        let finding = Finding::mistake(Mistake::ExpiredRecord, text).hint(format!(
            "keep old records with `kr topic config set {} retention.ms=-1`",
            shell::operand(&self.name)
        ));
        Some((index, finding))
    }

    /// Points out the first empty value for a compacted topic.
    async fn check_empty_values(
        &mut self,
        client: &Client,
        options: ReviewOptions,
        records: &[OutgoingRecord<'_>],
    ) -> Option<RecordFinding> {
        if !options.may_lack_null_option || self.has_reported_empty_value {
            return None;
        }

        let index = records.iter().position(|outgoing| outgoing.record.value.as_deref() == Some(b""))?;
        self.has_reported_empty_value = true;
        let is_compacted = has_policy(self.configs(client).await, "compact") == Some(true);
        is_compacted
            .then(|| (index, Finding::note("an empty value does not delete its key; -Z writes tombstones")))
    }

    /// Checks the keys of a compacted topic. If its policy is unknown, only tombstones suggest that it is one.
    async fn check_keys(
        &mut self,
        client: &Client,
        options: ReviewOptions,
        records: &mut [OutgoingRecord<'_>],
        count: i32,
    ) -> Vec<RecordFinding> {
        let has_tombstones = records.iter().any(|outgoing| is_tombstone(outgoing.record));
        if count == 1 && !has_tombstones {
            return Vec::new();
        }
        let is_compacted = has_policy(self.configs(client).await, "compact");
        if !is_compacted.unwrap_or(has_tombstones) {
            return Vec::new();
        }

        let mut findings = Vec::new();
        let topic = match &mut self.compacted {
            Some(topic) => topic,
            unread => {
                let reading = CompactedTopic::read(client, &self.name, count, options, is_compacted);
                let topic = client.without_gaps(reading).await;
                findings.extend(topic.notes().map(|note| (0, note)));
                unread.insert(topic)
            }
        };
        findings.extend(topic.check(client, records).await);
        findings
    }

    async fn configs(&mut self, client: &Client) -> &TopicConfigs {
        if self.configs.is_none() {
            let target = ConfigTarget::Topic(self.name.to_string());
            // Configs that cannot be read are no evidence of a mistake.
            let entries = client.without_gaps(client.describe_configs(&target)).await.unwrap_or_default();
            let known = entries.into_iter().filter_map(|entry| Some((entry.name, entry.value?)));
            self.configs = Some(known.collect());
        }
        self.configs.get_or_insert_default()
    }

    /// Returns the number of partitions that the producer sees. If it has grown, the keys are read again.
    async fn partition_count(&mut self, client: &Client) -> i32 {
        let count = match (seen_partition_count(client, &self.name), self.partition_count) {
            (Some(count), _) | (None, Some(count)) => count,
            (None, None) => read_partition_count(client, &self.name).await.unwrap_or(0),
        };
        if self.partition_count.replace(count) != Some(count) {
            self.compacted = None;
        }
        count
    }
}

fn is_tombstone(record: &NewRecord) -> bool {
    record.key.is_some() && record.value.is_none()
}

/// Returns the index and the timestamp of the first record that is older than the retention of a topic.
fn first_expired(
    timestamps: impl Iterator<Item = Option<i64>>,
    configs: &TopicConfigs,
    now_ms: i64,
) -> Option<(usize, i64)> {
    if configs.get("message.timestamp.type").is_some_and(|kind| kind == "LogAppendTime") {
        return None;
    }

    let retention = Retention::of(configs);
    // Kafka reads a negative timestamp as none.
    let is_expired = |ms: &i64| *ms >= 0 && retention.is_overdue(*ms, now_ms);
    timestamps.enumerate().find_map(|(index, ms)| Some((index, ms.filter(is_expired)?)))
}

fn seen_partition_count(client: &Client, topic: &str) -> Option<i32> {
    client.view().topic(topic)?.partitions.len().try_into().ok()
}

/// Returns `None` if the topic does not exist, or cannot be described.
async fn read_partition_count(client: &Client, topic: &str) -> Option<i32> {
    let (_, described) = client.without_gaps(client.describe_topics(&[topic])).await.ok()?.pop()?;
    described.ok()?.partitions.len().try_into().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_timestamp_that_the_topic_keeps_and_deletes_is_expired() {
        for (config, expected) in [
            (("cleanup.policy", "delete"), Some((3, 89))),
            (("cleanup.policy", "compact,delete"), Some((3, 89))),
            (("cleanup.policy", "compact"), None),
            (("retention.ms", "-1"), None),
            (("message.timestamp.type", "LogAppendTime"), None),
        ] {
            let configs = [("retention.ms", "10"), config].map(|(key, value)| (key.into(), value.into()));
            let timestamps = [None, Some(-1), Some(90), Some(89), Some(0)];
            assert_eq!(first_expired(timestamps.into_iter(), &configs.into(), 100), expected, "{config:?}");
        }
    }
}
