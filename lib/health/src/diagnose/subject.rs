//! Restricts causes to the object that a user asks about.

use kr_client::cluster_view::Topic;
use kr_kafka::topic_name::CONSUMER_OFFSETS;

use super::diagnose;
use crate::cause::{Cause, Effects, Subject};
use crate::facts::Facts;
use crate::kind::Family;

/// Returns those of a cluster's `causes` that concern an object. Their effects and their advice cover only that object.
pub fn causes_of(subject: &Subject, facts: &Facts, causes: &[Cause]) -> Vec<Cause> {
    let concerning: Vec<&Cause> = causes.iter().filter(|cause| cause.concerns(subject)).collect();
    if concerning.is_empty() || matches!(subject, Subject::Node(_) | Subject::Connector(_)) {
        return concerning.into_iter().cloned().collect();
    }

    // Only the whole cluster tells a slow link from a slow broker. So a second diagnosis, of the object alone, adds and
    // removes no cause. It only supplies the effects and the advice.
    let object_causes = diagnose(&facts_of(subject, facts));
    concerning.into_iter().map(|cluster_cause| restrict(cluster_cause, &object_causes)).collect()
}

/// Restricts a cause of the cluster to an object. `object_causes` is the diagnosis of that object alone.
fn restrict(cluster_cause: &Cause, object_causes: &[Cause]) -> Cause {
    let family = cluster_cause.kind.family();
    if family == Family::Connector {
        return cluster_cause.clone();
    }
    let Some(object_cause) = counterpart(cluster_cause, object_causes) else {
        return Cause { effects: Effects::default(), joint: None, ..cluster_cause.clone() };
    };

    // Only the cluster's cause compares all links, so its title and its evidence stay.
    if family == Family::Replication {
        return Cause {
            effects: object_cause.effects,
            next: object_cause.next.clone(),
            joint: None,
            ..cluster_cause.clone()
        };
    }

    // The remedy for a broker changes all of its partitions.
    let is_about_nodes = !cluster_cause.scope.nodes.is_empty();
    let proposal = if is_about_nodes { &cluster_cause.proposal } else { &object_cause.proposal };
    Cause { severity: cluster_cause.severity, proposal: proposal.clone(), ..object_cause.clone() }
}

/// Finds a cause of the cluster in the diagnosis of a single object.
fn counterpart<'a>(cluster_cause: &Cause, object_causes: &'a [Cause]) -> Option<&'a Cause> {
    let same_kind = || object_causes.iter().filter(|cause| cause.kind == cluster_cause.kind);
    // Nodes and groups have the same target in both diagnoses. Other targets may differ: a hanging transaction is named
    // after the first one found.
    let may_have_other_target = |cause: &&Cause| cause.scope.nodes.is_empty() && !cause.kind.is_of_group();

    same_kind()
        .find(|cause| cause.target == cluster_cause.target)
        .or_else(|| same_kind().find(may_have_other_target))
}

/// Returns the facts about the nodes, and about the partitions and groups that belong to an object.
fn facts_of(subject: &Subject, facts: &Facts) -> Facts {
    let mut groups = facts.groups.clone();
    let mut unread_groups = facts.unread_groups.clone();
    let named = |name: &str| facts.topics.iter().find(|topic| topic.name == name).cloned();

    let topics: Vec<Topic> = match subject {
        Subject::Node(_) | Subject::Connector(_) => facts.topics.to_vec(),
        Subject::Topic(name) => named(name).into_iter().collect(),
        Subject::Partition(wanted) => {
            let mut topic = named(&wanted.topic);
            if let Some(topic) = &mut topic {
                topic.partitions.retain(|partition| partition.id == wanted.partition);
            }
            topic.into_iter().collect()
        }
        Subject::Group(id) => {
            groups.retain(|group| group.id == *id);
            unread_groups.retain(|group| group == id);
            let read = groups.iter().flat_map(|group| &group.topics).map(|read| &*read.topic);
            read.chain([CONSUMER_OFFSETS]).filter_map(named).collect()
        }
    };

    Facts { groups, unread_groups, ..facts.with_topics(topics) }
}

#[cfg(test)]
mod tests {
    use kr_client::admin::TopicPartition;
    use kr_wire::ids::PartitionId;

    use super::*;
    use crate::checks::tests::{healthy, partition};
    use crate::diagnose::tests::fence;
    use crate::nodes::Process;

    #[test]
    fn effects_and_advice_cover_only_the_object() {
        let mut facts = healthy();
        let cache = Topic {
            name: "cache".to_owned(),
            partitions: vec![partition(0, &[3])],
            ..facts.topics[1].clone()
        };
        facts.topics.push(cache);
        fence(&mut facts, 3, Process::Down);
        let all = diagnose(&facts);
        assert!(all[0].next.concat().contains("cache-0"));

        let of_topic = causes_of(&Subject::Topic("orders".into()), &facts, &all).remove(0);
        assert_eq!(of_topic.summary(), "broker 3 is down: 3 partitions under-replicated");
        assert!(!of_topic.next.concat().contains("cache"), "{of_topic:?}");
        assert_eq!(of_topic.proposal, None, "the offline partition of the other topic comes first");

        let first = Subject::Partition(TopicPartition::new("orders", PartitionId(0)));
        assert_eq!(causes_of(&first, &facts, &all)[0].effects.under_replicated, 1);
    }

    #[test]
    fn slow_broker_has_the_same_title_for_one_partition() {
        let facts = crate::diagnose::tests::lagging(&[(1, 3), (2, 3), (3, 1), (3, 2)]);
        let all = diagnose(&facts);

        let first = Subject::Partition(TopicPartition::new("orders", PartitionId(0)));
        assert_eq!(causes_of(&first, &facts, &all)[0].title, all[0].title);
    }
}
