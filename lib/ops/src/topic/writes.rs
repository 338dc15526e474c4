//! Evidence of the time at which topics were last written.
//!
//! Only timestamps count. An emptied partition shows nothing by itself, whatever its retention is: a trim, or a retention that
//! was lower for a while, leaves the same offsets behind.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use kr_client::admin::{FoundOffset, OffsetSpec, TopicPartition};
use kr_client::cluster_view::Topic;
use kr_client::{Client, Error};
use kr_maps::CollectMap;
use kr_text::local_time::show_age;
use kr_wire::fetch::IsolationLevel;

use super::measure::{Ends, all_partitions};
use crate::report::Failure;

/// Time by which the clock of a producer may be ahead.
const CLOCK_DIFFERENCE_MS: i64 = 60_000;

/// Last write to a topic.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum LastWrite {
    /// Highest timestamp of its records, in milliseconds since 1970.
    At(i64),
    /// It has never had a record.
    Never,
    /// All its records have been deleted, and their timestamps with them.
    Deleted,
    /// The broker is older than Kafka 3.0 and cannot tell the highest timestamp.
    Unsupported,
    /// A partition cannot be read, or the records have no timestamps.
    #[default]
    Unknown,
}

impl LastWrite {
    /// Looks up the last write to a topic.
    pub async fn of(client: &Client, topic: &Topic) -> Self {
        Writes::read(client, &[topic]).await.last(topic)
    }

    /// Returns its time in milliseconds since 1970, unless a timestamp in the future hides it.
    pub fn time_ms(self, now: Timestamp) -> Option<i64> {
        match self {
            Self::At(ms) if ms <= now.as_millisecond() + CLOCK_DIFFERENCE_MS => Some(ms),
            _ => None,
        }
    }

    /// Describes it at a time, such as `47m ago`.
    pub fn describe(self, now: Timestamp) -> String {
        match self {
            Self::At(ms) if self.time_ms(now).is_some() => show_age(ms, now),
            Self::At(_) => "unknown, a record has a timestamp in the future".to_owned(),
            Self::Never => "never".to_owned(),
            Self::Deleted => "unknown, its records are deleted".to_owned(),
            Self::Unsupported | Self::Unknown => "unknown".to_owned(),
        }
    }
}

/// Evidence of a write in a period that ends now.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum RecentWrite {
    /// A record has a timestamp in the period.
    Found,
    /// The newest record is older, or there has never been one.
    RuledOut,
    /// The newest record has been deleted, and its timestamp with it.
    Untraceable,
    /// A request has failed, or the records have no timestamps.
    Unknown,
}

impl RecentWrite {
    /// Combines the evidence of the partitions of a topic.
    fn from_partitions(partitions: &[Self]) -> Self {
        let by_precedence = [Self::Found, Self::Unknown, Self::Untraceable];
        by_precedence.into_iter().find(|write| partitions.contains(write)).unwrap_or(Self::RuledOut)
    }
}

/// Results of offset lookups, including the failed ones.
pub(super) type Lookups = BTreeMap<TopicPartition, Result<FoundOffset, Error>>;

/// Looks up the same position in partitions.
pub(super) async fn lookups(client: &Client, partitions: &[TopicPartition], position: OffsetSpec) -> Lookups {
    let wanted: Vec<_> = partitions.iter().map(|partition| (partition.clone(), position)).collect();
    client.offsets_now(&wanted, IsolationLevel::ReadUncommitted).await
}

/// Returns those of these topics that are known to have no record from a time on.
pub(crate) async fn unwritten_since(client: &Client, topics: &[&Topic], time: Timestamp) -> BTreeSet<String> {
    let writes = Writes::read(client, topics).await.since(client, topics, time.as_millisecond()).await;
    let is_unwritten =
        |write: &RecentWrite| matches!(write, RecentWrite::RuledOut | RecentWrite::Untraceable);
    writes.into_iter().filter(|(_, write)| is_unwritten(write)).map(|(name, _)| name).collect()
}

/// Returns true if the broker is too old for a lookup.
pub(super) fn is_unsupported(error: &Error) -> bool {
    Failure::of("", error).is_unsupported()
}

/// Offsets and highest timestamps of partitions.
pub(super) struct Writes {
    ends: Ends,
    newest: Lookups,
}

impl Writes {
    /// Requests them for all partitions of topics.
    pub async fn read(client: &Client, topics: &[&Topic]) -> Self {
        let partitions = all_partitions(topics.iter().copied());
        let (ends, newest) = tokio::join!(
            Ends::of(client, &partitions),
            lookups(client, &partitions, OffsetSpec::MaxTimestamp)
        );
        Self { ends, newest }
    }

    /// Returns the last write of each topic by name.
    pub fn last_by_topic(&self, topics: &[&Topic]) -> BTreeMap<String, LastWrite> {
        topics.iter().map(|topic| (topic.name.clone(), self.last(topic))).collect_map()
    }

    fn last(&self, topic: &Topic) -> LastWrite {
        let has_had_records = |partition| self.ends.ends.get(&partition).is_some_and(|end| end.0 > 0);
        match (self.ends.records(topic), highest_timestamp(topic, &self.newest)) {
            (None, _) => LastWrite::Unknown,
            (_, LastWrite::At(ms)) => LastWrite::At(ms),
            (Some(0), _) if all_partitions([topic]).into_iter().any(has_had_records) => LastWrite::Deleted,
            (Some(0), _) => LastWrite::Never,
            (_, unknown) => unknown,
        }
    }

    /// Returns the evidence of a write since a time in milliseconds since 1970, by the name of the topic.
    pub async fn since(
        &self,
        client: &Client,
        topics: &[&Topic],
        since_ms: i64,
    ) -> BTreeMap<String, RecentWrite> {
        let mut searched = all_partitions(topics.iter().copied());
        searched.retain(|partition| self.without_search(partition, since_ms).is_none());
        let (recent, oldest) = tokio::join!(
            lookups(client, &searched, OffsetSpec::Timestamp(since_ms)),
            lookups(client, &searched, OffsetSpec::Timestamp(0)),
        );

        let mut by_topic = BTreeMap::new();
        for topic in topics {
            let mut partitions = Vec::new();
            for partition in all_partitions([*topic]) {
                let known = self.without_search(&partition, since_ms);
                partitions.push(known.unwrap_or_else(|| by_search(&partition, &recent, &oldest)));
            }
            by_topic.insert(topic.name.clone(), RecentWrite::from_partitions(&partitions));
        }
        by_topic
    }

    /// Judges a partition by its highest timestamp. Returns `None` if it needs a search by time: brokers before Kafka 3.0 do
    /// not report that timestamp, and later ones may ignore tiered storage for it (KAFKA-17552).
    fn without_search(&self, partition: &TopicPartition, since_ms: i64) -> Option<RecentWrite> {
        let highest_ms = match self.newest.get(partition) {
            Some(Ok(found)) => found.timestamp_ms,
            Some(Err(error)) if is_unsupported(error) => None,
            _ => return Some(RecentWrite::Unknown),
        };
        if let Some(ms) = highest_ms {
            return Some(if ms >= since_ms { RecentWrite::Found } else { RecentWrite::RuledOut });
        }

        match self.ends.starts.get(partition).zip(self.ends.ends.get(partition)) {
            None => Some(RecentWrite::Unknown),
            Some((_, end)) if end.0 == 0 => Some(RecentWrite::RuledOut),
            Some((start, end)) if start >= end => Some(RecentWrite::Untraceable),
            Some(_) => None,
        }
    }
}

/// Judges a partition by the searches for a recent record and for any record. The second shows that a search can find them.
fn by_search(partition: &TopicPartition, recent: &Lookups, oldest: &Lookups) -> RecentWrite {
    match (recent.get(partition), oldest.get(partition)) {
        (Some(Ok(recent)), _) if recent.offset.is_some() => RecentWrite::Found,
        (Some(Ok(_)), Some(Ok(oldest))) if oldest.offset.is_some() => RecentWrite::RuledOut,
        _ => RecentWrite::Unknown,
    }
}

/// Returns the highest timestamp of a topic, if all its partitions have answered.
pub(super) fn highest_timestamp(topic: &Topic, newest: &Lookups) -> LastWrite {
    let mut highest = None;
    for partition in all_partitions([topic]) {
        match newest.get(&partition) {
            Some(Ok(found)) => highest = highest.max(found.timestamp_ms),
            Some(Err(error)) if is_unsupported(error) => return LastWrite::Unsupported,
            _ => return LastWrite::Unknown,
        }
    }
    highest.map_or(LastWrite::Unknown, LastWrite::At)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn timestamp_in_the_future_leaves_the_last_write_unknown() {
        let describe = |ms| LastWrite::At(ms).describe(Timestamp::UNIX_EPOCH);
        assert_eq!([-120_000, 5_000].map(describe), ["2m ago", "just now"]);
        assert!(describe(3_000_000).starts_with("unknown"));
    }
}
