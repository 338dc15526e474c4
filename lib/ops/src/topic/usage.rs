//! Usage of a topic that would be deleted: records, bytes, consumer groups, producers, connectors and time of the last write.
//!
//! Data that is not permitted, not supported or not received in time is unknown, and does not prevent the deletion.

use std::collections::BTreeMap;
use std::time::Duration;

use jiff::Timestamp;
use kr_client::Client;
use kr_client::admin::{Listing, OffsetSpec};
use kr_client::cluster_view::Topic;
use kr_maps::CollectMap;
use kr_text::count::counted;
use kr_text::list::first_few;
use kr_text::local_time::show_age;
use kr_text::size::human_bytes;

use super::connectors::Workers;
use super::lookup::existing_topics;
use super::measure::{self, Ends, ReplicaBytes};
use super::readers::{Reader, readers};
use super::users::users_of_topics;
use super::writes::{LastWrite, Lookups, highest_timestamp, is_unsupported, lookups};
use crate::error::OpsError;

/// Maximum time for each request.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(3);

/// Maximum time since the last write of a producer that may still be running. Brokers do not report if it has exited.
const ACTIVE_WITHIN_MS: i64 = 300_000;

/// [`ACTIVE_WITHIN_MS`] in words.
pub(crate) const RECENTLY: &str = "in the last 5 minutes";

/// Maximum number of groups in one line.
const GROUPS_LISTED_MAX: usize = 5;

/// Usage of a topic that is about to be deleted.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TopicUsage {
    /// Maximum number of records: the difference between end and start offsets.
    pub records: Option<i64>,
    /// Sum of the end offsets, which only writes raise.
    pub written: Option<i64>,
    /// Size of all replicas in bytes; absent if records may be in tiered storage, whose size brokers do not report.
    pub bytes: Option<u64>,
    /// Maximum number of the records that are only in tiered storage.
    pub remote_records: Option<i64>,
    /// Known groups that read the topic.
    pub groups: Vec<String>,
    /// True if all groups of the cluster could be examined, so that no other one reads the topic.
    pub knows_all_groups: bool,
    /// Highest timestamp of its records in milliseconds since 1970; absent if the topic is empty or the time is
    /// unknown.
    pub last_write_ms: Option<i64>,
    /// Idempotent and transactional producers that wrote within the last five minutes.
    pub active_producers: Option<usize>,
    /// Known connectors that use the topic.
    pub connectors: Vec<String>,
    /// Reason why other connectors may use it too.
    pub unknown_connectors: Option<String>,
}

impl TopicUsage {
    /// Describes the records that are only in tiered storage, if there are any. The text follows the number of all records.
    pub(crate) fn remote_part(&self) -> Option<String> {
        self.remote_records
            .filter(|count| *count > 0)
            .map(|count| format!("{count} of them in tiered storage"))
    }

    /// Describes the partitions, the size and the last write.
    pub fn describe_storage(&self, topic: &Topic, now: Timestamp) -> String {
        let bytes = self.bytes.map_or_else(|| "size unknown".to_owned(), human_bytes);
        let last_write = match (self.last_write_ms, self.records) {
            (Some(ms), Some(0)) => format!("empty, last written {}", show_age(ms, now)),
            (Some(ms), _) => format!("last written {}", show_age(ms, now)),
            (None, Some(0)) => "empty".to_owned(),
            (None, _) => "last write unknown".to_owned(),
        };
        format!("{}, {bytes}, {last_write}", counted(topic.partitions.len(), "partition"))
    }

    /// Describes the records, the groups and the producers.
    pub fn describe_use(&self) -> String {
        let unknown = |what: &str| format!("{what} unknown");
        let mut parts = match self.records {
            None => vec![unknown("records")],
            Some(0) => Vec::new(),
            Some(count) => vec![format!("at most {}", counted(count, "record"))],
        };
        parts.extend(self.remote_part());
        parts.push(match self.groups.as_slice() {
            [] if self.knows_all_groups => "no groups".to_owned(),
            [] => unknown("groups"),
            groups => {
                let listed = first_few(groups, GROUPS_LISTED_MAX);
                let others = if self.knows_all_groups { "" } else { " and perhaps others" };
                format!("read by {listed}{others}")
            }
        });
        // Kafka reports only idempotent producers, so a count of 0 says little.
        parts.extend(match self.active_producers {
            None => Some(unknown("producers")),
            Some(0) => None,
            Some(count) => Some(format!("{} {RECENTLY}", counted(count, "producer"))),
        });
        parts.join(", ")
    }
}

/// Returns those of these topics that exist, each with its usage.
pub async fn existing_with_usage(
    client: &Client,
    workers: &Workers,
    names: &[&str],
) -> Result<Vec<(Topic, TopicUsage)>, OpsError> {
    let topics = existing_topics(client, names).await?;
    let mut usage = usage_of_topics(client, workers, &Vec::from_iter(topics.values())).await;
    Ok(topics.into_iter().map(|(name, topic)| (topic, usage.remove(&name).unwrap_or_default())).collect())
}

/// Returns the usage of each topic by name. The data of all topics is requested at once.
pub async fn usage_of_topics(
    client: &Client,
    workers: &Workers,
    topics: &[&Topic],
) -> BTreeMap<String, TopicUsage> {
    let partitions = measure::all_partitions(topics.iter().copied());
    let (ends, bytes, users, newest, local_starts) = tokio::join!(
        with_timeout(client, Ends::of(client, &partitions)),
        with_timeout(client, ReplicaBytes::of(client, topics)),
        Box::pin(users_of_topics(client, workers, topics, Some(client.patience(REQUEST_TIMEOUT)))),
        with_timeout(client, lookups(client, &partitions, OffsetSpec::MaxTimestamp)),
        with_timeout(client, lookups(client, &partitions, OffsetSpec::EarliestLocal)),
    );

    let active_since_ms = Timestamp::now().as_millisecond() - ACTIVE_WITHIN_MS;
    let usage_of = |topic: &&Topic| {
        let local_bytes = bytes.as_ref().and_then(|(bytes, _)| bytes.topic(topic).replicas);
        let offsets = ends.as_ref().zip(local_starts.as_ref());
        let remote_records =
            offsets.and_then(|(ends, starts)| remote_records(topic, ends, starts, local_bytes));
        let last_write = newest.as_ref().map(|newest| highest_timestamp(topic, newest));

        let usage = TopicUsage {
            records: ends.as_ref().and_then(|ends| ends.records(topic)),
            written: ends.as_ref().and_then(|ends| {
                measure::all_partitions([*topic])
                    .iter()
                    .map(|partition| Some(ends.ends.get(partition)?.0))
                    .sum()
            }),
            bytes: if remote_records == Some(0) { local_bytes } else { None },
            remote_records,
            groups: users.groups(&topic.name).to_vec(),
            knows_all_groups: users.unknown_groups.is_empty(),
            last_write_ms: if let Some(LastWrite::At(ms)) = last_write { Some(ms) } else { None },
            active_producers: users.producers_since(&topic.name, active_since_ms),
            connectors: users.connectors(&topic.name),
            unknown_connectors: users.unknown_connectors().first().map(|failure| failure.message.clone()),
        };
        (topic.name.clone(), usage)
    };
    topics.iter().map(usage_of).collect_map()
}

/// Returns the groups that are known to read these topics, and true if there are no others. Groups that are hidden from
/// this user or cannot be described may read them too.
pub async fn known_readers(client: &Client, topics: &[&str]) -> (Vec<Reader>, bool) {
    let Some(Ok((readers, failed))) = with_timeout(client, readers(client, topics)).await else {
        return (Vec::new(), false);
    };
    (readers, failed.is_empty() && client.hidden(Listing::Groups).await.is_none())
}

async fn with_timeout<T>(client: &Client, question: impl Future<Output = T>) -> Option<T> {
    tokio::time::timeout(client.patience(REQUEST_TIMEOUT), question).await.ok()
}

/// Returns the number of offsets before the local logs of a topic, or `None` if it is unknown.
fn remote_records(
    topic: &Topic,
    ends: &Ends,
    local_starts: &Lookups,
    local_bytes: Option<u64>,
) -> Option<i64> {
    let has_records_without_bytes = ends.records(topic)? > 0 && local_bytes == Some(0);

    let mut count = 0_i64;
    for partition in measure::all_partitions([topic]) {
        match local_starts.get(&partition)? {
            Ok(local) => count = count.saturating_add((local.offset? - *ends.starts.get(&partition)?).max(0)),
            // Apache Kafka without this lookup has no tiered storage, but other servers have.
            Err(error) if is_unsupported(error) && !has_records_without_bytes => {}
            Err(_) => return None,
        }
    }
    Some(count)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unknown_data_is_marked() {
        let topic = Topic { name: "t".to_owned(), id: None, is_internal: false, partitions: Vec::new() };
        let now = Timestamp::from_second(1_000).unwrap();
        let unknown = TopicUsage::default();
        assert_eq!(unknown.describe_storage(&topic, now), "0 partitions, size unknown, last write unknown");
        assert_eq!(unknown.describe_use(), "records unknown, groups unknown, producers unknown");
        let usage = TopicUsage {
            records: Some(1),
            written: Some(1),
            bytes: Some(2048),
            groups: (0..7).map(|n| format!("g{n}")).collect(),
            knows_all_groups: true,
            last_write_ms: Some(990_000),
            active_producers: Some(2),
            ..TopicUsage::default()
        };
        assert_eq!(usage.describe_storage(&topic, now), "0 partitions, 2.00 KiB, last written 10s ago");
        assert_eq!(
            usage.describe_use(),
            "at most 1 record, read by g0, g1, g2, g3, g4 and 2 more, 2 producers in the last 5 minutes"
        );
        let partly = TopicUsage { groups: vec!["g0".to_owned()], ..TopicUsage::default() };
        assert!(partly.describe_use().contains("read by g0 and perhaps others"));
    }
}
