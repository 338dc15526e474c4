//! Plans and reviews the remedies that the diagnosis proposes, with the planners and the review of their commands. Pure.
//!
//! A remedy becomes advice only if it has a plan, changes something, and gets neither a warning nor a refusal.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::{ConfigEdit, ConfigOp, ConfigTarget};
use kr_client::cluster_view::{Partition, Topic};
use kr_health::{BrokerState, Cause, Facts, Proposal, Remedy};
use kr_kafka::configs::MIN_ISR;
use kr_kafka::profile::MetadataStore;
use kr_kafka::throttle_keys::{RATES, REPLICAS};
use kr_wire::ids::NodeId;

use crate::change::{Change, Intent};
use crate::config::key_change::KeyChange;
use crate::reassign::order::demote;
use crate::reassign::plan::{self, PlanCluster, Strategy};
use crate::review::Reviewed;
use crate::review::state::State;

/// Returns the causes of a cluster's problems with their reviewed advice, the most urgent first.
pub fn diagnose(facts: &Facts) -> Vec<Cause> {
    advise(facts, kr_health::diagnose(facts))
}

/// Turns the proposal of each cause into its last step.
pub fn advise(facts: &Facts, mut causes: Vec<Cause>) -> Vec<Cause> {
    for cause in &mut causes {
        let Some(proposal) = cause.proposal.take() else { continue };
        let step = reviewed_step(facts, &proposal).or_else(|| proposal.otherwise.map(str::to_owned));
        cause.next.extend(step);
    }
    causes
}

fn reviewed_step(facts: &Facts, Proposal { purpose, remedy, .. }: &Proposal) -> Option<String> {
    if !can_run(facts, remedy) {
        return None;
    }

    let state = State { facts: sample(facts, remedy), ..State::default() };
    // The throttle stays if another tool or machine has set it.
    let leaves_throttle = *remedy == Remedy::CancelStalledMoves && has_throttles(&state.facts);
    let cleanup = if leaves_throttle { ", then `kr throttle clear --stale`" } else { "" };

    let Plan { changes, caveat } = plan(&state.facts, remedy)?;
    let reviewed = Reviewed::of(&state, Intent { changes, ..Intent::default() });

    let review = reviewed.review();
    let is_advisable = review.is_harmless() && !review.predicted.is_empty();
    is_advisable.then(|| format!("{purpose}{caveat}: `{}`{cleanup}", remedy.command()))
}

fn has_throttles(facts: &Facts) -> bool {
    let settings = facts.topic_configs.values().chain(facts.nodes.configs.values());
    let mut throttles =
        settings.flat_map(|settings| REPLICAS.into_iter().chain(RATES).filter_map(|key| settings.get(key)));
    facts.nodes.throttled.values().any(|replicas| !replicas.is_empty())
        || throttles.any(|setting| setting.is_own)
}

/// Returns false if the cluster would not take the requests of a remedy.
fn can_run(facts: &Facts, remedy: &Remedy) -> bool {
    let is_move = !matches!(remedy, Remedy::SetMinIsr { .. });
    match facts.profile.store {
        MetadataStore::KRaft => !facts.is_quorum_lost(),
        // Only the controller lists and starts moves, and it may be the broker that does not answer.
        MetadataStore::ZooKeeper => !is_move || facts.under_way.is_complete(),
        // Such services place replicas and leaders themselves.
        MetadataStore::Undisclosed => !is_move,
    }
}

struct Plan {
    changes: Vec<Change>,
    /// Words about the partitions that the plan leaves out; empty if there are none.
    caveat: &'static str,
}

fn plan(facts: &Facts, remedy: &Remedy) -> Option<Plan> {
    let mut caveat = "";
    let changes = match remedy {
        Remedy::Demote(id) => {
            let planned = demote(&facts.topics, &facts.reassignments(), &[*id], &plan::Exclusions::default());
            if !planned.failures.is_empty() {
                caveat = " (some partitions cannot change their leader, and are listed as errors)";
            }
            Change::reorder_and_elect(&planned.items)
        }
        Remedy::Drain(id) => {
            let drain = Strategy::Drain { from: [*id].into() };
            vec![plan::plan(&PlanCluster::from(facts), &drain.into()).ok()?.moves.into()]
        }
        Remedy::CancelStalledMoves => {
            let mut stalled = facts.under_way.if_complete()?.clone();
            let is_out_of_service = |id: &_| facts.in_service().all(|broker| broker.id != *id);
            stalled.retain(|_, moving| moving.awaited(facts.profile).iter().any(is_out_of_service));
            vec![Change::CancelMoves(stalled, BTreeMap::new())]
        }
        Remedy::SetMinIsr { topic, min_isr } => {
            let edit = ConfigEdit { name: MIN_ISR.to_owned(), op: ConfigOp::Set(min_isr.to_string()) };
            let change = KeyChange::of(&ConfigTarget::Topic(topic.clone()), &edit, &[]);
            vec![Change::SetConfigs(vec![change], ConfigTarget::to_string)]
        }
    };
    Some(Plan { changes, caveat })
}

/// Properties of a partition that decide whether a remedy works. Healthy brokers are interchangeable, and appear as `None`.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Shape {
    leader: Option<Option<NodeId>>,
    replicas: Vec<Option<NodeId>>,
    isr: Vec<Option<NodeId>>,
    adding: Vec<Option<NodeId>>,
    min_isr: Option<i32>,
}

/// Returns the facts with one partition of each shape that a remedy touches. The screen repeats the diagnosis every
/// second, which is too often to review a change of 100,000 partitions.
fn sample(facts: &Facts, remedy: &Remedy) -> Facts {
    let is_touched = |topic: &Topic, partition: &Partition| match remedy {
        Remedy::Demote(id) | Remedy::Drain(id) => partition.replicas.contains(id),
        Remedy::CancelStalledMoves => facts.reassignment(topic, partition).is_some(),
        Remedy::SetMinIsr { topic: name, .. } => topic.name == *name,
    };
    let mut healthy: BTreeSet<NodeId> = facts.brokers.iter().map(|broker| broker.id).collect();
    healthy.retain(|id| facts.broker_state(*id) == BrokerState::Up && *remedy != Remedy::Demote(*id));
    // Healthy brokers are interchangeable, so a shape omits their ids.
    let mask = |id: &NodeId| (!healthy.contains(id)).then_some(*id);

    let mut seen_shapes = BTreeSet::new();
    let mut topics = Vec::new();
    for topic in &facts.topics {
        let min_isr = facts.min_isr(topic).map(|min| min.configured);
        let shape = |partition: &Partition| Shape {
            leader: partition.leader.as_ref().map(mask),
            replicas: partition.replicas.iter().map(mask).collect(),
            isr: partition.isr.iter().map(mask).collect(),
            adding: facts.replication(topic, partition).adding.iter().map(mask).collect(),
            min_isr,
        };
        let is_first_of_shape =
            |partition: &&Partition| is_touched(topic, partition) && seen_shapes.insert(shape(partition));
        let partitions: Vec<Partition> = topic.partitions.iter().filter(is_first_of_shape).cloned().collect();
        if !partitions.is_empty() {
            topics.push(Topic { name: topic.name.clone(), partitions, ..*topic });
        }
    }

    topics.sort_by(|one, other| one.name.cmp(&other.name));
    facts.with_topics(topics)
}

#[cfg(test)]
mod tests {
    use kr_client::admin::{ClusterNode, Reassignment, TopicPartition};
    use kr_health::Fact;
    use kr_health::nodes::{Process, Setting};
    use kr_kafka::profile::ClusterProfile;
    use kr_wire::ids::PartitionId;

    use super::*;

    /// Returns brokers 1 to 3, of which some are down, and the topic `t` with these replicas.
    fn cluster(down: &[i32], min_isr: i32, partitions: &[&[i32]]) -> Facts {
        let broker = |id| ClusterNode {
            id: NodeId(id),
            address: "h:1".parse().unwrap(),
            rack: None,
            is_fenced: Some(down.contains(&id)),
        };
        let partition = |(id, replicas): (i32, &&[i32])| {
            let replicas: Vec<NodeId> = replicas.iter().copied().map(NodeId).collect();
            let (offline, isr): (Vec<_>, Vec<_>) = replicas.iter().partition(|id| down.contains(&id.0));
            Partition {
                id: PartitionId(id),
                leader: isr.first().copied(),
                leader_epoch: None,
                replicas,
                isr,
                offline,
            }
        };
        let partitions = (0..).zip(partitions).map(partition).collect();
        let settings = [(MIN_ISR.to_owned(), Setting { value: min_isr.to_string(), is_own: true })];

        Facts {
            brokers: Fact::complete([1, 2, 3].map(broker).into()),
            topics: Fact::complete(vec![Topic {
                name: "t".to_owned(),
                id: None,
                is_internal: false,
                partitions,
            }]),
            topic_configs: Fact::complete([("t".to_owned(), settings.into())].into()),
            under_way: Fact::complete(Default::default()),
            profile: ClusterProfile::new(MetadataStore::KRaft, "3.6"),
            ..Facts::unread()
        }
    }

    fn advice(facts: &Facts) -> String {
        diagnose(facts).into_iter().flat_map(|cause| cause.next).collect()
    }

    #[test]
    fn drain_is_advised_only_if_other_brokers_can_take_all_replicas() {
        let mut partitions = vec![&[1, 3][..]; 1_000];
        assert!(
            advice(&cluster(&[3], 1, &partitions)).ends_with("`kr reassign plan drain 3 --out plan.json`")
        );

        partitions.push(&[1, 2, 3]);
        let facts = cluster(&[3], 1, &partitions);
        assert!(advice(&facts).ends_with("an empty broker with the same id"));
        assert_eq!(sample(&facts, &Remedy::Drain(NodeId(3))).partitions().count(), 2);
    }

    #[test]
    fn move_is_not_advised_if_the_cluster_would_not_take_it() {
        let is_advised = |store, lists_moves: bool| {
            let mut facts = cluster(&[3], 1, &[&[1, 3]]);
            facts.profile.store = store;
            facts.under_way = if lists_moves { Fact::complete(Default::default()) } else { Fact::unread() };
            advice(&facts).contains("drain")
        };

        assert!(is_advised(MetadataStore::ZooKeeper, true));
        assert!(!is_advised(MetadataStore::ZooKeeper, false), "the controller does not answer");
        assert!(!is_advised(MetadataStore::Undisclosed, true));
    }

    #[test]
    fn unreachable_broker_is_demoted_only_if_a_reachable_one_takes_over() {
        for (replicas, is_advised) in [(&[3, 1][..], true), (&[3], false), (&[1, 3], false), (&[3, 2], false)]
        {
            let mut facts = cluster(&[], 1, &[replicas]);
            facts.unreachable.extend([2, 3].map(|id| (NodeId(id), "refused".to_owned())));
            assert_eq!(
                advice(&facts).contains("leadership: `kr broker demote 3`"),
                is_advised,
                "{replicas:?}"
            );
        }
    }

    #[test]
    fn stalled_move_is_cancelled_only_if_the_partition_keeps_taking_writes() {
        for (min_isr, adding, is_advised) in [(1, &[3][..], true), (2, &[2, 3], false)] {
            let mut facts = cluster(&[3], min_isr, &[&[1, 2, 3]]);
            let moving = Reassignment {
                replicas: [1, 2, 3].map(NodeId).into(),
                adding: adding.iter().copied().map(NodeId).collect(),
                removing: Vec::new(),
            };
            facts.under_way = Fact::complete([(TopicPartition::new("t", PartitionId(0)), moving)].into());
            assert_eq!(advice(&facts).contains("cancel --stalled"), is_advised, "{min_isr}");
        }
    }

    /// Lets a reassignment add the last replica of partition 0.
    fn with_move(mut facts: Facts) -> Facts {
        let replicas = facts.topics[0].partitions[0].replicas.clone();
        let moving = Reassignment { adding: vec![*replicas.last().unwrap()], replicas, removing: Vec::new() };
        facts.under_way = Fact::complete([(TopicPartition::new("t", PartitionId(0)), moving)].into());
        facts
    }

    #[test]
    fn stalled_move_is_cancelled_together_with_its_throttle() {
        let mut facts = with_move(cluster(&[3], 1, &[&[1, 2, 3]]));
        assert!(advice(&facts).ends_with("`kr reassign cancel --stalled`"));

        let own = |value: &str| Setting { value: value.to_owned(), is_own: true };
        facts.topic_configs.get_mut("t").unwrap().insert(REPLICAS[1].to_owned(), own("0:3"));
        facts.nodes.configs.insert(NodeId(1), [(RATES[0].to_owned(), own("1024"))].into());
        assert!(advice(&facts).ends_with("`kr reassign cancel --stalled`, then `kr throttle clear --stale`"));
    }

    #[test]
    fn stalled_move_is_cancelled_unless_its_own_partition_is_offline() {
        assert!(advice(&with_move(cluster(&[3], 1, &[&[1, 2, 3], &[3]]))).contains("cancel --stalled"));
        assert!(!advice(&with_move(cluster(&[2, 3], 1, &[&[2, 3]]))).contains("cancel --stalled"));
    }

    #[test]
    fn move_onto_a_frozen_or_cut_off_broker_is_cancelled() {
        for process in [Process::Frozen, Process::Running] {
            let mut facts = with_move(cluster(&[3], 1, &[&[1, 2, 3]]));
            facts.nodes.processes.insert(NodeId(3), process);
            assert!(advice(&facts).contains("cancel --stalled"));
        }
    }

    #[test]
    fn minimum_is_lowered_only_while_no_partition_of_the_topic_is_offline() {
        assert!(
            advice(&cluster(&[], 2, &[&[1], &[3]])).contains("`kr topic config set t min.insync.replicas=1`")
        );
        assert!(!advice(&cluster(&[3], 2, &[&[1], &[3]])).contains("config set"));
    }
}
