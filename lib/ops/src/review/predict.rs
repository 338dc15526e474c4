//! Applies changes to facts as Kafka's controller does. Pure.
//!
//! The rules are those of `PartitionChangeBuilder` and `PartitionReassignmentReplicas`, with the differences in
//! [`kr_kafka::rules`]. The interop suite `prediction` compares them with several releases.

use std::collections::BTreeSet;

use kr_client::admin::{ConfigTarget, Election, NewTopic, Reassignment, TopicPartition};
use kr_client::cluster_view::{Partition, Topic};
use kr_health::Facts;
use kr_health::nodes::{Setting, Settings};
use kr_kafka::configs::{MIN_ISR, normal_form};
use kr_kafka::profile::{ClusterProfile, MetadataStore};
use kr_kafka::rules::Rule;
use kr_maps::CollectMap;
use kr_wire::ids::{NodeId, PartitionId};

use crate::config::key_change::KeyChange;
use crate::partition::election::{ExpectedResult, predict_result};

fn position(facts: &Facts, name: &str) -> Result<usize, usize> {
    facts.topics.binary_search_by(|topic| topic.name.as_str().cmp(name))
}

pub fn topic<'a>(facts: &'a Facts, name: &str) -> Option<&'a Topic> {
    facts.topics.get(position(facts, name).ok()?)
}

pub fn partition<'a>(facts: &'a Facts, name: &TopicPartition) -> Option<&'a Partition> {
    topic(facts, &name.topic)?.partition(name.partition)
}

pub fn reassignment<'a>(facts: &'a Facts, name: &TopicPartition) -> Option<&'a Reassignment> {
    facts.under_way.get(name)
}

pub fn is_live(facts: &Facts, id: NodeId) -> bool {
    facts.in_service().any(|broker| broker.id == id)
}

fn without(all: &[NodeId], others: &[NodeId]) -> Vec<NodeId> {
    all.iter().copied().filter(|id| !others.contains(id)).collect()
}

/// Partition with its reassignment.
pub struct Placement {
    pub partition: Partition,
    pub moving: Option<Reassignment>,
    profile: ClusterProfile,
}

impl Placement {
    pub fn of(facts: &Facts, name: &TopicPartition) -> Option<Self> {
        Some(Self {
            partition: partition(facts, name)?.clone(),
            moving: reassignment(facts, name).cloned(),
            profile: facts.profile,
        })
    }

    /// Starts a reassignment, or replaces the one in progress. Like the sender, it cancels that one first if it must.
    /// The reassignment ends at once if it has no replica to wait for.
    pub fn reassign(&mut self, target: &[NodeId], facts: &Facts) {
        if self.moving.as_ref().is_some_and(|moving| moving.obstructs(target)) {
            self.cancel();
        }
        if self.profile.follows(Rule::ReplacesMoveFromOrigin)
            && let Some(earlier) = self.moving.take()
        {
            // Its new replicas stay in sync if they are still wanted.
            let unwanted = without(&earlier.adding, target);
            self.keep(without(&earlier.replicas, &unwanted));
            self.partition.replicas = earlier.origin();
        }

        let partition = &mut self.partition;
        let mut adding = without(target, &partition.replicas);
        let mut removing = without(&partition.replicas, target);
        partition.offline.extend(adding.iter().filter(|id| !is_live(facts, **id)));
        // The KRaft controller lists the removed replicas in ascending order.
        if self.profile.store != MetadataStore::ZooKeeper {
            removing.sort_unstable();
        }
        // The controller waits for the new replicas of a replaced reassignment only if this one adds none. While all
        // brokers run, they catch up anyway.
        let all_run = target.iter().all(|id| !partition.offline.contains(id));
        if let Some(earlier) = &self.moving
            && (adding.is_empty() || all_run)
        {
            adding.extend(earlier.adding.iter().filter(|id| target.contains(id)));
        }

        partition.replicas = [target, &removing].concat();
        let is_only_reordered = adding.is_empty() && removing.is_empty();
        self.moving = (!is_only_reordered).then(|| Reassignment {
            replicas: partition.replicas.clone(),
            adding,
            removing,
        });
        self.complete();
    }

    /// Cancels the reassignment.
    pub fn cancel(&mut self) {
        if let Some(moving) = self.moving.take() {
            self.keep(moving.origin());
        }
    }

    /// Elects a leader, if the election is needed and possible.
    pub fn elect(&mut self, election: Election) {
        let ExpectedResult::Elects(leader) = predict_result(election, &self.partition) else { return };
        self.partition.leader = leader.map(NodeId);
        if election == Election::Unclean {
            self.partition.isr.clear();
            self.catch_up();
        }
    }

    /// Lets the replicas on running brokers copy the log of the leader.
    pub fn catch_up(&mut self) {
        let partition = &mut self.partition;
        if partition.leader.is_some() {
            partition.isr = without(&partition.replicas, &partition.offline);
            self.complete();
        }
    }

    /// Ends the reassignment if the replicas that it waits for are in sync.
    fn complete(&mut self) {
        let isr = &self.partition.isr;
        let can_end = |moving: &mut Reassignment| {
            let target = moving.target();
            moving.awaited(self.profile).iter().all(|id| isr.contains(id) && target.contains(id))
                && target.iter().any(|id| isr.contains(id))
        };
        if let Some(moving) = self.moving.take_if(can_end) {
            self.keep(moving.target());
        }
    }

    fn keep(&mut self, replicas: Vec<NodeId>) {
        self.partition.isr.retain(|id| replicas.contains(id));
        self.partition.offline.retain(|id| replicas.contains(id));
        self.partition.replicas = replicas;
        elect_in_sync(&mut self.partition);
    }
}

/// Keeps the leader if it is in sync, and otherwise elects the first replica that is.
fn elect_in_sync(partition: &mut Partition) {
    let mut candidates = partition.leader.iter().chain(&partition.replicas).copied();
    partition.leader = candidates.find(|id| partition.isr.contains(id) && !partition.offline.contains(id));
}

/// Changes a partition, if the facts have it.
pub fn update(facts: &mut Facts, name: &TopicPartition, change: impl FnOnce(&mut Placement, &Facts)) {
    let (Some(mut placement), Ok(index)) = (Placement::of(facts, name), position(facts, &name.topic)) else {
        return;
    };

    change(&mut placement, facts);
    let partitions = &mut facts.topics[index].partitions;
    if let Ok(index) = partitions.binary_search_by_key(&name.partition, |partition| partition.id) {
        partitions[index] = placement.partition;
    }

    facts.under_way.remove(name);
    facts.under_way.extend(placement.moving.map(|moving| (name.clone(), moving)));
}

/// Lets all reassignments run as far as they can.
pub fn finish_moves(facts: &mut Facts) {
    let moving: Vec<_> = facts.under_way.keys().cloned().collect();
    for name in &moving {
        update(facts, name, |placement, _| placement.catch_up());
    }
}

/// Takes a broker out of the cluster.
pub fn remove_broker(facts: &mut Facts, id: NodeId) {
    facts.brokers.retain(|broker| broker.id != id);
    facts.eligible.values_mut().for_each(|eligible| eligible.retain(|other| *other != id));
    let partitions = facts.topics.iter_mut().flat_map(|topic| &mut topic.partitions);
    for partition in partitions.filter(|partition| partition.isr.contains(&id)) {
        partition.isr.retain(|other| *other != id);
        partition.offline.push(id);
        elect_in_sync(partition);
    }
}

/// Returns the topics whose effective value a change of a config sets.
pub fn topics_of(change: &KeyChange, facts: &Facts) -> Vec<String> {
    match (&change.target, change.topic_key()) {
        (_, None) => Vec::new(),
        (ConfigTarget::Topic(name), _) => vec![name.clone()],
        (_, Some(key)) => {
            let is_own = |name: &&String| {
                facts.topic_configs.get(*name).and_then(|all| all.get(key)).is_some_and(|it| it.is_own)
            };
            facts.topics.iter().map(|topic| &topic.name).filter(|name| !is_own(name)).cloned().collect()
        }
    }
}

/// Sets a config on its resource, and on the topics that inherit it.
pub fn set_config(facts: &mut Facts, change: &KeyChange) {
    let set = |settings: &mut Settings, key: &str, is_own: bool| {
        settings.remove(key);
        settings.extend(change.after.clone().map(|value| (key.to_owned(), Setting { value, is_own })));
    };
    let is_set = change.own_after.is_some();
    for name in topics_of(change, facts) {
        let is_own = is_set && matches!(change.target, ConfigTarget::Topic(_));
        set(facts.topic_configs.entry(name).or_default(), change.topic_key().unwrap_or_default(), is_own);
    }
    for (id, settings) in &mut facts.nodes.configs {
        let overrides = settings
            .get(&change.key)
            .is_some_and(|it| it.is_own && Some(&it.value) != change.before.as_ref());
        if change.target == ConfigTarget::Broker(*id)
            || change.target == ConfigTarget::BrokerDefault && !overrides
        {
            set(settings, &change.key, is_set);
        }
    }
}

/// Returns the number of replicas of a new topic without an assignment.
pub fn replication_factor(new: &NewTopic, defaults: &Settings) -> Option<usize> {
    match new.replication_factor {
        Some(factor) => usize::try_from(factor).ok(),
        None => defaults.get("default.replication.factor")?.value.parse().ok(),
    }
}

/// Adds a topic. Without an assignment, one partition stands for all, on brokers in as many racks as possible.
pub fn create_topic(facts: &mut Facts, new: &NewTopic, defaults: &Settings) {
    // The topics are sorted by name. `Err` has the index at which a missing one belongs.
    let Err(index) = position(facts, &new.name) else { return };
    let mut assignments = new.assignments.clone();
    if assignments.is_empty() {
        let candidates = placement_order(facts);
        let Some(chosen) = replication_factor(new, defaults).and_then(|factor| candidates.get(..factor))
        else {
            return;
        };
        assignments.push(chosen.to_vec());
    }

    let inherited =
        defaults.get(MIN_ISR).map(|it| (MIN_ISR.to_owned(), Setting { is_own: false, ..it.clone() }));
    let own = new
        .configs
        .iter()
        .map(|(key, value)| (key.clone(), Setting { value: normal_form(key, value), is_own: true }));
    facts.topic_configs.insert(new.name.clone(), inherited.into_iter().chain(own).collect_map());
    facts.topics.insert(
        index,
        Topic { name: new.name.clone(), id: None, is_internal: false, partitions: Vec::new() },
    );
    add_partitions(facts, &new.name, &assignments);
}

/// Returns the brokers in the order in which a new partition uses them: one of each rack, and then the others that run.
/// Kafka uses fenced ones only if there are too few others.
fn placement_order(facts: &Facts) -> Vec<NodeId> {
    let mut racks = BTreeSet::new();
    let mut first_of_rack = Vec::new();
    let mut others = Vec::new();
    for broker in facts.in_service() {
        if racks.insert(&broker.rack) {
            first_of_rack.push(broker.id);
        } else {
            others.push(broker.id);
        }
    }
    first_of_rack.sort_unstable();
    others.sort_unstable();

    let fenced = facts.brokers.iter().map(|broker| broker.id).filter(|id| !is_live(facts, *id));
    first_of_rack.into_iter().chain(others).chain(fenced).collect()
}

/// Adds partitions on these brokers to a topic.
pub fn add_partitions(facts: &mut Facts, name: &str, assignments: &[Vec<NodeId>]) {
    let Ok(index) = position(facts, name) else { return };
    for replicas in assignments.iter().filter(|replicas| !replicas.is_empty()) {
        let (isr, offline): (Vec<_>, Vec<_>) = replicas.iter().partition(|id| is_live(facts, **id));
        let partitions = &mut facts.topics[index].partitions;
        let id = PartitionId(partitions.last().map_or(0, |last| last.id.0 + 1));
        partitions.push(Partition {
            id,
            leader: isr.first().copied(),
            leader_epoch: None,
            replicas: replicas.clone(),
            isr,
            offline,
        });
    }
}
