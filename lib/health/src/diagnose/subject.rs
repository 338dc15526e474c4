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

    // Only the whole cluster tells a slow link from a slow broker, so the object alone decides no cause.
    let subject_causes = diagnose(&facts_of(subject, facts));
    let restrict = |cause: &Cause| {
        if cause.kind.family() == Family::Connector {
            return cause.clone();
        }

        // `own` is the same cause as the diagnosis of the object alone finds it.
        let same_kind = || subject_causes.iter().filter(|own| own.kind == cause.kind);
        let own = same_kind().find(|own| own.target == cause.target).or_else(|| {
            // A hanging transaction is named after the first one found, so its target may differ in the two diagnoses.
            same_kind().find(|own| own.scope.nodes.is_empty() && !own.kind.is_of_group())
        });
        match own {
            Some(own) if cause.kind.family() == Family::Replication => {
                Cause { effects: own.effects, next: own.next.clone(), ..cause.clone() }
            }
            Some(own) => {
                // The remedy for a broker changes all of its partitions.
                let proposal = if cause.scope.nodes.is_empty() { &own.proposal } else { &cause.proposal };
                Cause { severity: cause.severity, proposal: proposal.clone(), ..own.clone() }
            }
            None => Cause { effects: Effects::default(), ..cause.clone() },
        }
    };
    concerning.into_iter().map(restrict).collect()
}

/// Returns the facts about the nodes, and about the partitions and groups that belong to an object.
fn facts_of(subject: &Subject, facts: &Facts) -> Facts {
    let mut groups = facts.groups.clone();
    let mut unread_groups = facts.unread_groups.clone();
    let named = |name: &str| facts.topics.iter().find(|topic| topic.name == name).cloned();

    let topics: Vec<Topic> = match subject {
        Subject::Node(_) | Subject::Connector(_) => facts.topics.clone(),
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
