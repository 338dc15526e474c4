//! Signs that topics are in use: their last write, and their users.
//!
//! Each kind of fact is requested for all topics at once. Kafka does not know readers without a group, so the result is never
//! more than "no sign of use".

use std::collections::BTreeMap;
use std::time::Duration;

use jiff::Timestamp;
use kr_client::admin::{ConfigTarget, FoundOffset, OffsetSpec, TopicPartition};
use kr_client::cluster_view::Topic;
use kr_client::{Client, Error};
use kr_collect::config_values;
use kr_kafka::topic_name::system_owner;
use kr_maps::CollectMap;
use kr_wire::fetch::IsolationLevel;

use super::connectors::Workers;
use super::measure::{self, Ends};
use super::users::{TopicUsers, only_groups, users_of_topics};
use crate::error::OpsError;
use crate::report::Failure;

const CLEANUP_POLICY: &str = "cleanup.policy";
const RETENTION_MS: &str = "retention.ms";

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

/// Activity of topics.
#[derive(Debug, Default)]
pub struct Activities {
    /// Last write by the name of the topic.
    pub last_writes: BTreeMap<String, LastWrite>,
    /// Users of the topics.
    pub users: TopicUsers,
}

/// Judgement of a topic for a period that ends now.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// It has a record or a producer from this period.
    Written,
    /// It has none, but a group has offsets for it. Kafka does not tell when these were committed.
    Read,
    /// A connector uses it.
    UsedByConnector,
    /// It belongs to Kafka or one of its tools, which read it without a group.
    System,
    /// It is a compacted table. Applications read those at their start, without a group, and need them even if they are empty.
    Table,
    /// Its records have been deleted, and may have been from this period.
    Emptied,
    /// A partition cannot be read, or the records have no timestamps.
    UnknownWrites,
    /// It may be a table, because its cleanup policy cannot be read.
    UnknownPolicy,
    /// Groups or connectors that cannot be read may use it.
    UnknownUsers,
    /// There is no sign of use.
    Unused,
}

/// Requests the last writes and the groups of topics.
pub async fn activities(client: &Client, topics: &[&Topic]) -> Result<Activities, OpsError> {
    let (last_writes, users) = tokio::join!(last_writes(client, topics), only_groups(client, topics));
    Ok(Activities { last_writes, users: users? })
}

async fn last_writes(client: &Client, topics: &[&Topic]) -> BTreeMap<String, LastWrite> {
    let partitions = measure::all_partitions(topics.iter().copied());
    let (ends, newest) =
        tokio::join!(Ends::of(client, &partitions), lookups(client, &partitions, OffsetSpec::MaxTimestamp));
    topics.iter().map(|topic| (topic.name.clone(), last_write(topic, &ends, &newest))).collect_map()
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

/// Judges topics for a period that ends now. Returns the verdicts by name, and the activity that they are based on.
pub async fn judge(
    client: &Client,
    workers: &Workers,
    topics: &[&Topic],
    period: Duration,
) -> (BTreeMap<String, Verdict>, Activities) {
    let period_ms = i64::try_from(period.as_millis()).unwrap_or(i64::MAX);
    let since_ms = Timestamp::now().as_millisecond().saturating_sub(period_ms);
    let (last_writes, users) =
        tokio::join!(last_writes(client, topics), Box::pin(users_of_topics(client, workers, topics, None)));

    // Older brokers can still search for a record after a time.
    let of_old_brokers =
        topics.iter().copied().filter(|topic| last_writes[&topic.name] == LastWrite::Unsupported);
    let searched = measure::all_partitions(of_old_brokers);
    let recent = lookups(client, &searched, OffsetSpec::Timestamp(since_ms)).await;

    let mut verdicts = BTreeMap::new();
    let mut quiet = Vec::new();
    for topic in topics {
        let name = &topic.name;
        let has_recent_record = match last_writes[name] {
            LastWrite::At(ms) => Some(ms >= since_ms),
            LastWrite::Never | LastWrite::Deleted => Some(false),
            LastWrite::Unsupported => has_found_record(topic, &recent),
            LastWrite::Unknown => None,
        };
        let verdict = match has_recent_record {
            Some(true) => Verdict::Written,
            _ if users.producers_since(name, since_ms).is_some_and(|count| count > 0) => Verdict::Written,
            _ if !users.groups(name).is_empty() => Verdict::Read,
            _ if !users.connectors(name).is_empty() => Verdict::UsedByConnector,
            None => Verdict::UnknownWrites,
            Some(false) => {
                quiet.push(name.clone());
                continue;
            }
        };
        verdicts.insert(name.clone(), verdict);
    }

    let targets = quiet.iter().cloned().map(ConfigTarget::Topic);
    let mut configs = config_values(client, targets, &[CLEANUP_POLICY, RETENTION_MS]).await;
    let knows_all_users = users.unknown_groups.is_empty() && users.unknown_connectors().is_empty();
    for name in quiet {
        let configs = configs.remove(&name).unwrap_or_default();
        // Retention leaves no trace of a write, and a trim leaves only its producer.
        let would_show_write =
            retains_for(&configs, period_ms) && users.producers_since(&name, since_ms).is_some();
        let verdict = match configs.get(CLEANUP_POLICY) {
            _ if system_owner(&name).is_some() => Verdict::System,
            None => Verdict::UnknownPolicy,
            Some(policy) if policy.contains("compact") => Verdict::Table,
            Some(_) if last_writes[&name] == LastWrite::Deleted && !would_show_write => Verdict::Emptied,
            Some(_) if !knows_all_users => Verdict::UnknownUsers,
            Some(_) => Verdict::Unused,
        };
        verdicts.insert(name, verdict);
    }
    (verdicts, Activities { last_writes, users })
}

/// Returns true if a topic is known to keep records for this long. A negative retention has no limit.
fn retains_for(configs: &BTreeMap<String, String>, period_ms: i64) -> bool {
    let retention_ms = configs.get(RETENTION_MS).and_then(|value| value.parse::<i64>().ok());
    retention_ms.is_some_and(|ms| !(0..period_ms).contains(&ms))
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
