//! Checks the records that `kr produce` has written against their topics, by the rules of `kr copy` and the record editor.
//!
//! The input is a stream, so a bounded sample is kept while it is sent, and reviewed at the end. The review only warns.
//! A request that fails or is denied gives no evidence, and therefore no warning.

use std::collections::{BTreeMap, BTreeSet};
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use kr_client::admin::{ConfigDetail, ConfigTarget};
use kr_client::produce::partitioner::Partitioner;
use kr_client::{Client, NewRecord};
use kr_text::count::counted;
use kr_wire::ids::PartitionId;
use tokio::time::timeout;

use crate::keys::{self, Doubt, KeyQuery, KeySearchProgress, SearchedTopic, TopicKeys};
use crate::review::copies::{describe_misplaced_keys, describe_overdue_records};
use crate::topic::retention::{TopicConfigs, has_policy};

/// Limits of the sample. Those for keys and tombstones apply to each topic.
const TOPICS_MAX: usize = 100;
const KEYS_MAX: usize = 1_000;
const TOMBSTONES_MAX: usize = 100;

/// Number of keys below which too many fit a partitioner by chance.
const KEYS_MIN: usize = 5;

/// Number of records above which no tombstone is checked, because the search would read them all again.
const BULK_RECORDS: u64 = 10_000;

/// Time after which the search in a topic ends with the records that it has read.
const SEARCH_TIME: Duration = Duration::from_secs(1);

/// Time after which the review ends with the warnings that it has.
const REVIEW_TIME: Duration = Duration::from_secs(3);

const KEY_PARTITIONERS: [Partitioner; 3] =
    [Partitioner::Murmur2, Partitioner::Consistent, Partitioner::Fnv1a];

/// Options that select the partitions of records.
#[derive(Clone, Copy, Debug, Default)]
pub struct Partitioning {
    /// Partitioner for the records without a partition.
    pub partitioner: Partitioner,
    /// True if the user has named it on the command line.
    pub is_partitioner_requested: bool,
    /// True if the user has named one partition for all records.
    pub is_partition_requested: bool,
}

/// Facts about the records of one run.
#[derive(Debug)]
pub struct WrittenSample {
    partitioning: Partitioning,
    records: u64,
    topics: BTreeMap<Arc<str>, TopicSample>,
}

#[derive(Debug, Default)]
struct TopicSample {
    /// Oldest timestamp that the input has set.
    oldest_ms: Option<i64>,
    /// Highest partition that the input has set.
    highest_partition: i32,
    /// First keys whose partitions the input has set.
    placed_keys: Vec<(Vec<u8>, PartitionId)>,
    /// Keys of the first tombstones, with their partitions if those are set.
    tombstones: Vec<(Vec<u8>, Option<PartitionId>)>,
}

impl WrittenSample {
    /// Creates an empty sample.
    pub fn new(partitioning: Partitioning) -> Self {
        Self { partitioning, records: 0, topics: BTreeMap::new() }
    }

    /// Notes a record that is about to be sent.
    pub fn add(&mut self, record: &NewRecord) {
        self.records += 1;
        let kept_partition = record.partition.filter(|_| !self.partitioning.is_partition_requested);
        if kept_partition.is_none() && record.timestamp_ms.is_none() && record.value.is_some() {
            return;
        }

        if let Some(topic) = self.topics.get_mut(&record.topic) {
            topic.add(record, kept_partition);
        } else if self.topics.len() < TOPICS_MAX {
            self.topics.entry(Arc::clone(&record.topic)).or_default().add(record, kept_partition);
        }
    }

    /// Returns the warnings about the records, after they were written.
    pub async fn review(&self, client: &Client) -> Vec<String> {
        let mut warnings = Vec::new();
        for (name, topic) in &self.topics {
            let count = partition_count(client, name);
            warnings.extend(count.and_then(|count| topic.check_partitions(name, count, self.partitioning)));
        }
        // The records are written, so a slow cluster must not delay the report.
        let requests = timeout(client.patience(REVIEW_TIME), self.review_with_configs(client, &mut warnings));
        let _ = client.without_gaps(requests).await;
        warnings
    }

    async fn review_with_configs(&self, client: &Client, warnings: &mut Vec<String>) {
        let needs_configs = |topic: &TopicSample| topic.oldest_ms.is_some() || self.checks_tombstones(topic);
        let topics: Vec<_> = self.topics.iter().filter(|(_, topic)| needs_configs(topic)).collect();
        let configs = read_configs(client, topics.iter().map(|(name, _)| *name)).await;

        let now_ms = jiff::Timestamp::now().as_millisecond();
        for ((name, topic), configs) in topics.iter().zip(&configs) {
            let overdue = topic.oldest_ms.and_then(|ms| describe_overdue_records(name, configs, ms, now_ms));
            warnings.extend(overdue);
        }
        for ((name, topic), configs) in topics.iter().zip(&configs) {
            if self.checks_tombstones(topic) && has_policy(configs, "compact") != Some(false) {
                warnings.extend(topic.check_tombstones(client, name, self.partitioning.partitioner).await);
            }
        }
    }

    fn checks_tombstones(&self, topic: &TopicSample) -> bool {
        !topic.tombstones.is_empty() && self.records <= BULK_RECORDS
    }
}

impl TopicSample {
    fn add(&mut self, record: &NewRecord, kept_partition: Option<PartitionId>) {
        // Kafka reads a negative timestamp as none.
        if let Some(ms) = record.timestamp_ms.filter(|ms| *ms >= 0) {
            self.oldest_ms = Some(self.oldest_ms.map_or(ms, |oldest| oldest.min(ms)));
        }
        if let Some(partition) = kept_partition {
            self.highest_partition = self.highest_partition.max(partition.0);
        }

        let Some(key) = &record.key else { return };
        if let Some(partition) = kept_partition
            && self.placed_keys.len() < KEYS_MAX
        {
            self.placed_keys.push((key.to_vec(), partition));
        }
        if record.value.is_none() && self.tombstones.len() < TOMBSTONES_MAX {
            self.tombstones.push((key.to_vec(), record.partition));
        }
    }

    /// Describes keys that the partitions in the input keep from their place in a topic with `count` partitions.
    fn check_partitions(&self, name: &str, count: i32, partitioning: Partitioning) -> Option<String> {
        let remedy = "--ignore partition places records by their keys";
        if partitioning.is_partitioner_requested {
            let is_overridden = !self.fits(partitioning.partitioner, count);
            return is_overridden
                .then(|| format!("the partitions in the input override --partitioner in {name}; {remedy}"));
        }

        let misplaced = describe_misplaced_keys(name, count, self.source_partitions(count)?)?;
        Some(format!("{misplaced}; {remedy}"))
    }

    /// Returns the number of partitions for which a known partitioner has placed all keys: `count`, or else a lower one.
    fn source_partitions(&self, count: i32) -> Option<i32> {
        let keys: BTreeSet<_> = self.placed_keys.iter().map(|(key, _)| key).collect();
        if keys.len() < KEYS_MIN {
            return None;
        }
        let mut candidates = std::iter::once(count).chain(self.highest_partition.saturating_add(1)..count);
        candidates
            .find(|count| KEY_PARTITIONERS.into_iter().any(|partitioner| self.fits(partitioner, *count)))
    }

    fn fits(&self, partitioner: Partitioner, count: i32) -> bool {
        let mut keys = self.placed_keys.iter().filter(|(key, _)| !key.is_empty());
        keys.all(|(key, partition)| partitioner.by_key(key, count) == Some(*partition))
    }

    /// Describes the tombstones whose keys still have a record in another partition.
    async fn check_tombstones(
        &self,
        client: &Client,
        name: &Arc<str>,
        partitioner: Partitioner,
    ) -> Option<String> {
        let count = partition_count(client, name).filter(|count| *count > 1)?;
        let to_query = |(key, partition): &(Vec<u8>, Option<PartitionId>)| {
            let partition = partition.or_else(|| partitioner.by_key(key, count))?;
            let tombstone = NewRecord {
                topic: Arc::clone(name),
                partition: Some(partition),
                key: Some(key.clone().into()),
                value: None,
                headers: Vec::new(),
                timestamp_ms: None,
            };
            Some((partition, KeyQuery::new(&tombstone, None)?))
        };
        let (partitions, queries): (Vec<_>, Vec<_>) = self.tombstones.iter().filter_map(to_query).unzip();

        let topic = SearchedTopic { name, partition_count: count.try_into().ok()?, stored_partitioner: None };
        let found = search_briefly(client, topic, &queries).await;
        let mut missed = partitions.into_iter().zip(&queries).filter_map(|(partition, query)| {
            Some((partition, surviving_partition(&found, query, partition)?))
        });

        let (written_to, kept_in) = missed.next()?;
        let others = match missed.count() {
            0 => String::new(),
            more => format!(", and likewise for {}", counted(more, "other tombstone")),
        };
        Some(format!(
            "a tombstone in partition {written_to} of {name} does not delete its key's record in partition \
             {kept_in}{others}; send it with -p {kept_in}, or with the --partitioner of the topic's producers"
        ))
    }
}

/// Returns a partition in which a key keeps a record despite its tombstone in `written_to`.
fn surviving_partition(found: &TopicKeys, query: &KeyQuery, written_to: PartitionId) -> Option<PartitionId> {
    let placement = found.place(query);
    if placement.partition != Some(written_to) {
        return placement.partition;
    }
    placement.doubts.iter().find_map(|doubt| match doubt {
        Doubt::AlsoIn(partition) | Doubt::NewerIn(partition) => Some(*partition),
        _ => None,
    })
}

async fn search_briefly(client: &Client, topic: SearchedTopic<'_>, queries: &[KeyQuery]) -> TopicKeys {
    let progress = KeySearchProgress::default();
    let mut search = pin!(keys::search(client, topic, queries, &progress));
    if let Ok(found) = timeout(SEARCH_TIME, &mut search).await {
        return found;
    }
    progress.cancel();
    search.await
}

/// Returns the number of partitions that the producer has seen.
fn partition_count(client: &Client, topic: &str) -> Option<i32> {
    client.view().topic(topic)?.partitions.len().try_into().ok()
}

/// Returns the configs of the topics in their order, from one request. Those that cannot be read are empty.
async fn read_configs(client: &Client, names: impl Iterator<Item = &Arc<str>>) -> Vec<TopicConfigs> {
    let targets: Vec<_> = names.map(|name| ConfigTarget::Topic(name.to_string())).collect();
    let described = client.describe_all_configs(&targets, ConfigDetail::default()).await.unwrap_or_default();

    let mut configs = Vec::new();
    for (_, entries) in described {
        let entries = entries.unwrap_or_default().into_iter();
        configs.push(entries.filter_map(|entry| Some((entry.name, entry.value?))).collect());
    }
    configs
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns a sample of 30 keys in the partitions that `place` selects.
    fn sample(place: impl Fn(&[u8]) -> Option<PartitionId>) -> TopicSample {
        let mut sample = TopicSample::default();
        for index in 0..30 {
            let key = format!("key-{index}").into_bytes();
            let record = NewRecord {
                topic: "t".into(),
                partition: place(&key),
                key: Some(key.into()),
                value: Some("value".into()),
                headers: Vec::new(),
                timestamp_ms: None,
            };
            sample.add(&record, record.partition);
        }
        sample
    }

    #[test]
    fn keys_of_any_partitioner_are_misplaced_only_in_a_wider_topic() {
        for partitioner in KEY_PARTITIONERS {
            for source in 1..8 {
                let sample = sample(|key| partitioner.by_key(key, source));
                assert_eq!(sample.check_partitions("t", source, Partitioning::default()), None);

                let warning = sample.check_partitions("t", 12, Partitioning::default()).unwrap();
                assert!(warning.contains(&format!("12 partitions, and its source {source}:")), "{warning}");
            }
        }
    }

    #[test]
    fn keys_of_a_custom_partitioner_get_no_warning() {
        let sample = sample(|key| Some(PartitionId(i32::from(key.len() > 5))));
        assert_eq!(sample.check_partitions("t", 3, Partitioning::default()), None);
    }

    #[test]
    fn requested_partitioner_is_overridden_only_by_other_partitions() {
        let sample = sample(|key| Partitioner::Murmur2.by_key(key, 3));
        let check = |partitioner| {
            let partitioning =
                Partitioning { partitioner, is_partitioner_requested: true, ..Partitioning::default() };
            sample.check_partitions("t", 3, partitioning)
        };
        assert!(check(Partitioner::Consistent).unwrap().contains("--ignore partition"));
        assert_eq!(check(Partitioner::Murmur2), None);
    }
}
