//! Signs that topics are in use: their last write, and the groups that read them.
//!
//! Each kind of fact is requested for all topics at once. Kafka does not know readers without a group, so the result is never
//! more than "no sign of use".

use std::collections::BTreeMap;

use kr_client::admin::{ConfigTarget, FoundOffset, Listing, OffsetSpec, TopicPartition};
use kr_client::cluster_view::Topic;
use kr_client::{Client, Error};
use kr_collect::config_values;
use kr_wire::fetch::IsolationLevel;

use super::measure::{self, Ends};
use super::readers::{groups_by_topic, readers};
use crate::error::OpsError;
use crate::report::{Failure, hidden_failure};

const CLEANUP_POLICY: &str = "cleanup.policy";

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

/// Signs of use of one topic.
#[derive(Clone, Debug, Default)]
pub struct Activity {
    /// Last write.
    pub last_write: LastWrite,
    /// Known groups that have offsets for it, or members that read it.
    pub groups: Vec<String>,
}

/// Activity of topics.
#[derive(Debug, Default)]
pub struct Activities {
    /// Activity by the name of the topic.
    pub topics: BTreeMap<String, Activity>,
    /// Reasons why other groups may read the topics too.
    pub unknown_groups: Vec<Failure>,
    /// True if the only reason is that groups may be hidden from this user, which the client notes as a gap.
    pub only_hides_groups: bool,
}

/// Judgement of a topic for a period that ends now.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// It has a record from this period.
    Written,
    /// It has none, but a group has offsets for it. Kafka does not tell when these were committed.
    Read,
    /// It has none, but is a compacted table with records. Applications read those at their start, without a group.
    Table,
    /// A partition cannot be read, or the records have no timestamps.
    UnknownWrites,
    /// It may be a table, because its cleanup policy cannot be read.
    UnknownPolicy,
    /// There is no sign of use.
    Unused,
}

/// Requests the activity of topics.
pub async fn activities(client: &Client, topics: &[&Topic]) -> Result<Activities, OpsError> {
    let partitions = measure::all_partitions(topics.iter().copied());
    let names: Vec<&str> = topics.iter().map(|topic| topic.name.as_str()).collect();
    let (ends, newest, readers, hidden) = tokio::join!(
        Ends::of(client, &partitions),
        lookups(client, &partitions, OffsetSpec::MaxTimestamp),
        readers(client, &names),
        client.hidden(Listing::Groups),
    );

    let (readers, failed) = readers?;
    let mut unknown_groups: Vec<Failure> =
        failed.iter().map(|(target, error)| Failure::of(target, error)).collect();
    unknown_groups.extend(hidden.as_ref().map(hidden_failure));

    let mut groups = groups_by_topic(&readers);
    let activity = |topic: &&Topic| {
        let last_write = last_write(topic, &ends, &newest);
        (
            topic.name.clone(),
            Activity { last_write, groups: groups.remove(topic.name.as_str()).unwrap_or_default() },
        )
    };
    Ok(Activities {
        topics: topics.iter().map(activity).collect(),
        unknown_groups,
        only_hides_groups: failed.is_empty() && hidden.is_some(),
    })
}

type Lookups = BTreeMap<TopicPartition, Result<FoundOffset, Error>>;

async fn lookups(client: &Client, partitions: &[TopicPartition], at: OffsetSpec) -> Lookups {
    let wanted: Vec<_> = partitions.iter().map(|partition| (partition.clone(), at)).collect();
    client.offsets_now(&wanted, IsolationLevel::ReadUncommitted).await
}

fn last_write(topic: &Topic, ends: &Ends, newest: &Lookups) -> LastWrite {
    let partitions = measure::all_partitions([topic]);
    let has_had_records =
        partitions.iter().any(|partition| ends.ends.get(partition).is_some_and(|end| end.0 > 0));
    match ends.records(topic) {
        None => return LastWrite::Unknown,
        Some(0) if has_had_records => return LastWrite::Deleted,
        Some(0) => return LastWrite::Never,
        Some(_) => {}
    }

    let mut highest = None;
    for partition in &partitions {
        match newest.get(partition) {
            Some(Ok(found)) => highest = highest.max(found.timestamp_ms),
            Some(Err(error)) if Failure::of("", error).is_unsupported() => return LastWrite::Unsupported,
            _ => return LastWrite::Unknown,
        }
    }
    highest.map_or(LastWrite::Unknown, LastWrite::At)
}

/// Judges topics for the period since a time, in milliseconds since 1970. Only the known groups count.
pub async fn judge(
    client: &Client,
    topics: &[&Topic],
    activities: &Activities,
    since_ms: i64,
) -> BTreeMap<String, Verdict> {
    let activity = |topic: &Topic| activities.topics.get(&topic.name).cloned().unwrap_or_default();

    // Older brokers can still search for a record after a time.
    let of_old_brokers =
        topics.iter().copied().filter(|topic| activity(topic).last_write == LastWrite::Unsupported);
    let searched = measure::all_partitions(of_old_brokers);
    let recent = lookups(client, &searched, OffsetSpec::Timestamp(since_ms)).await;

    let mut verdicts = BTreeMap::new();
    let mut may_be_tables = Vec::new();
    for topic in topics {
        let Activity { last_write, groups } = activity(topic);
        let is_written = match last_write {
            LastWrite::At(ms) => Some(ms >= since_ms),
            LastWrite::Never | LastWrite::Deleted => Some(false),
            LastWrite::Unsupported => has_found_record(topic, &recent),
            LastWrite::Unknown => None,
        };
        let verdict = match is_written {
            Some(true) => Verdict::Written,
            _ if !groups.is_empty() => Verdict::Read,
            Some(false) => Verdict::Unused,
            None => Verdict::UnknownWrites,
        };

        // A compacted topic with records can be in use without writes or groups: applications read it at their start.
        if verdict == Verdict::Unused && !matches!(last_write, LastWrite::Never | LastWrite::Deleted) {
            may_be_tables.push(topic.name.clone());
        }
        verdicts.insert(topic.name.clone(), verdict);
    }

    let targets = may_be_tables.iter().cloned().map(ConfigTarget::Topic);
    let configs = config_values(client, targets, &[CLEANUP_POLICY]).await;
    for name in may_be_tables {
        let verdict = match configs.get(&name).and_then(|values| values.get(CLEANUP_POLICY)) {
            Some(policy) if policy.contains("compact") => Verdict::Table,
            Some(_) => Verdict::Unused,
            None => Verdict::UnknownPolicy,
        };
        verdicts.insert(name, verdict);
    }
    verdicts
}

/// Returns true if the search has found a record in a partition, or `None` if one that could have it did not answer.
fn has_found_record(topic: &Topic, search: &Lookups) -> Option<bool> {
    let found = |partition| Some(search.get(&partition)?.as_ref().ok()?.offset.is_some());
    let answers: Vec<Option<bool>> = measure::all_partitions([topic]).into_iter().map(found).collect();
    if answers.contains(&Some(true)) {
        return Some(true);
    }
    (!answers.contains(&None)).then_some(false)
}
