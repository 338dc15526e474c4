//! Signs that topics are in use: their last write, and their users.
//!
//! Each kind of fact is requested for all topics at once. Kafka does not know readers without a group, so the result is never
//! more than "no sign of use".

use std::collections::BTreeMap;
use std::time::Duration;

use jiff::Timestamp;
use kr_client::Client;
use kr_client::admin::ConfigTarget;
use kr_client::cluster_view::Topic;
use kr_collect::config_values;
use kr_kafka::topic_name::system_owner;

use super::connectors::Workers;
use super::users::{TopicUsers, only_groups, users_of_topics};
use super::writes::{LastWrite, RecentWrite, Writes};
use crate::error::OpsError;

const CLEANUP_POLICY: &str = "cleanup.policy";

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
    /// All records of a partition have been deleted, and may have been from this period.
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
    let (writes, users) = tokio::join!(Writes::read(client, topics), only_groups(client, topics));
    Ok(Activities { last_writes: writes.last_by_topic(topics), users: users? })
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
    let (writes, users) =
        tokio::join!(Writes::read(client, topics), Box::pin(users_of_topics(client, workers, topics, None)));

    let mut verdicts = BTreeMap::new();
    let mut quiet = BTreeMap::new();
    for (name, write) in writes.since(client, topics, since_ms).await {
        let has_producer = users.producers_since(&name, since_ms).is_some_and(|count| count > 0);
        if write == RecentWrite::Found || has_producer {
            verdicts.insert(name, Verdict::Written);
        } else if !users.groups(&name).is_empty() {
            verdicts.insert(name, Verdict::Read);
        } else if !users.connectors(&name).is_empty() {
            verdicts.insert(name, Verdict::UsedByConnector);
        } else {
            quiet.insert(name, write);
        }
    }

    let targets = quiet.keys().cloned().map(ConfigTarget::Topic);
    let configs = config_values(client, targets, &[CLEANUP_POLICY]).await;
    let knows_all_users = users.unknown_groups.is_empty() && users.unknown_connectors().is_empty();
    for (name, write) in quiet {
        let policy = configs.get(&name).and_then(|configs| configs.get(CLEANUP_POLICY));
        let verdict = match policy {
            _ if system_owner(&name).is_some() => Verdict::System,
            Some(policy) if policy.contains("compact") => Verdict::Table,
            _ if write == RecentWrite::Unknown => Verdict::UnknownWrites,
            None => Verdict::UnknownPolicy,
            Some(_) if write == RecentWrite::Untraceable => Verdict::Emptied,
            Some(_) if !knows_all_users => Verdict::UnknownUsers,
            Some(_) => Verdict::Unused,
        };
        verdicts.insert(name, verdict);
    }
    (verdicts, Activities { last_writes: writes.last_by_topic(topics), users })
}
