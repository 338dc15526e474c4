//! Check for large topics whose replicas are spread unevenly.
//!
//! It compares only brokers of the same rack, because those of a smaller rack must hold more.

use std::collections::BTreeMap;

use kr_client::cluster_view::Topic;
use kr_kafka::finding::Severity;
use kr_maps::CollectMap;
use kr_wire::ids::NodeId;

use super::check::{Check, Rule, Symptom};
use crate::check_id::CheckId;
use crate::data::Data;
use crate::facts::Facts;
use crate::partition::BrokerState;
use crate::target::Target;

/// Number of partitions from which a topic is large.
const LARGE_PARTITIONS: usize = 12;
/// Difference between two brokers that is not worth a move. Kafka's own placement can leave it.
const TOLERATED_REPLICAS: usize = 3;

pub(crate) const CHECK: Check = Check {
    id: CheckId::TopicSkew,
    severity: Severity::Information,
    title: "replicas of a large topic are spread unevenly",
    fix: "balance them with `kr reassign plan rebalance --topic TOPIC`",
    rule: Rule {
        needs: &[Data::Topics, Data::Replicas, Data::LogDirs, Data::Reassignments],
        judge: skewed_topics,
    },
};

/// Brokers by rack.
type Racks<'a> = BTreeMap<Option<&'a str>, Vec<NodeId>>;

fn skewed_topics(facts: &Facts) -> Vec<Symptom> {
    // A later wave of a running plan may move any topic.
    if !facts.under_way.if_complete().is_some_and(BTreeMap::is_empty) {
        return Vec::new();
    }

    let mut racks = Racks::new();
    for broker in facts.brokers.iter().filter(|broker| takes_replicas(facts, broker.id)) {
        racks.entry(broker.rack.as_deref()).or_default().push(broker.id);
    }
    // If only some brokers have a rack, the others may be in any.
    if racks.len() > 1 && racks.contains_key(&None) {
        return Vec::new();
    }

    let large =
        facts.topics.iter().filter(|topic| !topic.is_internal && topic.partitions.len() >= LARGE_PARTITIONS);
    large
        .filter_map(|topic| Some(Symptom::about(Target::Topic(topic.name.clone()), skew(topic, &racks)?)))
        .collect()
}

fn takes_replicas(facts: &Facts, id: NodeId) -> bool {
    let has_disk =
        facts.nodes.log_dirs.get(&id).is_some_and(|dirs| dirs.iter().any(|dir| dir.failure.is_none()));
    has_disk && facts.broker_state(id) == BrokerState::Up && !facts.nodes.cordoned.contains(&id)
}

/// Describes two brokers of a rack of which one has at least 50 percent more replicas.
fn skew(topic: &Topic, racks: &Racks<'_>) -> Option<String> {
    let mut counts: BTreeMap<NodeId, usize> = racks.values().flatten().map(|id| (*id, 0)).collect_map();
    for replica in topic.partitions.iter().flat_map(|partition| &partition.replicas) {
        // A topic on a broker that is down or cordoned needs a drain first.
        *counts.get_mut(replica)? += 1;
    }

    racks.values().find_map(|brokers| {
        let (most, fullest) = brokers.iter().map(|id| (counts[id], id)).max()?;
        let (fewest, emptiest) = brokers.iter().map(|id| (counts[id], id)).min()?;
        let is_skewed = most > fewest + TOLERATED_REPLICAS && most * 2 >= fewest * 3;
        is_skewed.then(|| format!("broker {fullest} has {most} replicas, and broker {emptiest} has {fewest}"))
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::tests::{Case, moving, orders, partition, skewed_topic};

    #[test]
    fn brokers_of_the_same_rack_are_compared() {
        let expected = Symptom::about(
            Target::Topic("orders".to_owned()),
            "broker 2 has 12 replicas, and broker 3 has 0",
        );
        assert_eq!(skewed_topics(&skewed_topic()), [expected]);
    }

    #[test]
    fn skew_that_needs_no_plan_is_not_reported() {
        let cases: [Case; 7] = [
            ("unequal racks", |f| {
                orders(f).partitions = (0..13).map(|id| partition(id, &[1, 2 + id % 2])).collect()
            }),
            ("small topic", |f| orders(f).partitions.truncate(11)),
            ("running move", |f| moving(f, 3)),
            ("unknown moves", |f| f.under_way = crate::Fact::unread()),
            ("fenced broker", |f| f.brokers[2].is_fenced = Some(true)),
            ("empty cordoned broker", |f| f.nodes.cordoned = [NodeId(3)].into()),
            ("replicas on a cordoned broker", |f| f.nodes.cordoned = [NodeId(1)].into()),
        ];
        for (case, stage) in cases {
            let mut facts = skewed_topic();
            stage(&mut facts);
            assert!(skewed_topics(&facts).is_empty(), "{case}");
        }
    }
}
