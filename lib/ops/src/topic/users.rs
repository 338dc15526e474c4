//! Finds the users of topics: groups, producers and connectors. The search for unused topics and the review of a deletion share it.
//!
//! Users that cannot be read are unknown, not absent. Kafka knows neither readers without a group nor producers without idempotence.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use kr_client::admin::{ActiveProducer, Listing};
use kr_client::cluster_view::Topic;
use kr_client::{Client, Error};
use kr_maps::CollectMap;

use super::connectors::{ConnectorTopics, Workers};
use super::measure::all_partitions;
use super::readers::{groups_by_topic, readers};
use crate::report::{Failure, hidden_failure};

/// Known users of some topics.
#[derive(Debug, Default)]
pub struct TopicUsers {
    groups: BTreeMap<String, Vec<String>>,
    /// Producers of the topics whose partitions have all answered.
    producers: BTreeMap<String, Vec<ActiveProducer>>,
    connectors: ConnectorTopics,
    /// Reasons why other groups may read the topics too.
    pub unknown_groups: Vec<Failure>,
    /// True if the only reason is that groups may be hidden from this user, which the client notes as a gap.
    pub only_hides_groups: bool,
}

impl TopicUsers {
    /// Returns the groups that have offsets for a topic, or members that read it.
    pub fn groups(&self, topic: &str) -> &[String] {
        self.groups.get(topic).map_or(&[], Vec::as_slice)
    }

    /// Returns the number of producers that have written to a topic since a time in milliseconds since 1970, if it is known.
    pub fn producers_since(&self, topic: &str, since_ms: i64) -> Option<usize> {
        let is_active =
            |producer: &&ActiveProducer| producer.last_timestamp_ms.is_some_and(|ms| ms >= since_ms);
        let active = self.producers.get(topic)?.iter().filter(is_active);
        Some(active.map(|producer| producer.id).collect::<BTreeSet<_>>().len())
    }

    /// Returns the connectors that use a topic.
    pub fn connectors(&self, topic: &str) -> Vec<String> {
        self.connectors.connectors_of(topic)
    }

    /// Returns the reasons why other connectors may use the topics too.
    pub fn unknown_connectors(&self) -> &[Failure] {
        &self.connectors.unknown
    }
}

/// Requests all users of topics at once. Those that are not found within `limit` are unknown.
pub async fn users_of_topics(
    client: &Client,
    workers: &Workers,
    topics: &[&Topic],
    limit: Option<Duration>,
) -> TopicUsers {
    let mut connectors = ConnectorTopics::default();
    let (groups, producers, connectors_read) = tokio::join!(
        within(limit, only_groups(client, topics)),
        within(limit, producers(client, topics)),
        within(limit, Box::pin(connectors.read(workers))),
    );

    match connectors_read {
        Some(outcome) => connectors.unknown.extend(outcome.err()),
        None => connectors.unknown.push(timed_out("connectors")),
    }

    let without_groups = |failure| TopicUsers { unknown_groups: vec![failure], ..TopicUsers::default() };
    let users = match groups {
        Some(Ok(users)) => users,
        Some(Err(error)) => without_groups(Failure::of("groups", &error)),
        None => without_groups(timed_out("groups")),
    };
    TopicUsers { producers: producers.unwrap_or_default(), connectors, ..users }
}

/// Requests only the groups, for a list that shows no other users.
pub(super) async fn only_groups(client: &Client, topics: &[&Topic]) -> Result<TopicUsers, Error> {
    let names: Vec<&str> = topics.iter().map(|topic| topic.name.as_str()).collect();
    let (readers, hidden) = tokio::join!(readers(client, &names), client.hidden(Listing::Groups));
    let (readers, failed) = readers?;

    let failures = failed.iter().map(|(target, error)| Failure::of(target, error));
    Ok(TopicUsers {
        groups: groups_by_topic(&readers)
            .into_iter()
            .map(|(topic, ids)| (topic.to_owned(), ids))
            .collect_map(),
        unknown_groups: failures.chain(hidden.as_ref().map(hidden_failure)).collect(),
        only_hides_groups: failed.is_empty() && hidden.is_some(),
        ..TopicUsers::default()
    })
}

async fn producers(client: &Client, topics: &[&Topic]) -> BTreeMap<String, Vec<ActiveProducer>> {
    let partitions = BTreeSet::from_iter(all_partitions(topics.iter().copied()));
    let mut answers = client.describe_producers(&partitions, None).await;

    let mut by_topic = BTreeMap::new();
    for topic in topics {
        let known: Option<Vec<Vec<ActiveProducer>>> =
            all_partitions([*topic]).iter().map(|partition| answers.remove(partition)?.ok()).collect();
        if let Some(known) = known {
            by_topic.insert(topic.name.clone(), known.into_iter().flatten().collect());
        }
    }
    by_topic
}

async fn within<T>(limit: Option<Duration>, request: impl Future<Output = T>) -> Option<T> {
    match limit {
        Some(limit) => tokio::time::timeout(limit, request).await.ok(),
        None => Some(request.await),
    }
}

fn timed_out(users: &str) -> Failure {
    Failure::new("INCOMPLETE", users, format!("cannot read the {users} in time"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_active_producer_counts_once() {
        let producer = |id, ms| ActiveProducer {
            id,
            epoch: 0,
            last_sequence: None,
            last_timestamp_ms: ms,
            coordinator_epoch: None,
            transaction_start: None,
        };
        let all =
            vec![producer(1, Some(900)), producer(1, Some(950)), producer(2, Some(0)), producer(3, None)];
        let users =
            TopicUsers { producers: BTreeMap::from([("t".to_owned(), all)]), ..TopicUsers::default() };

        assert_eq!(users.producers_since("t", 700), Some(1));
        assert_eq!(users.producers_since("other", 700), None);
    }
}
