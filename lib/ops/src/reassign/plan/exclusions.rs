//! Brokers and topics that a plan or a demotion leaves out, and the brokers that the user may have forgotten to exclude.

use std::collections::{BTreeMap, BTreeSet};

use kr_text::wildcard;
use kr_wire::ids::NodeId;

use super::caveats::Caveat;
use super::moves::Move;
use super::request::PlanError;

/// Brokers and topics to leave out.
#[derive(Clone, Debug, Default)]
pub struct Exclusions {
    /// Brokers that gain neither replicas nor preferred leaderships. Balancing takes none from them either.
    pub brokers: BTreeSet<NodeId>,
    /// Topics that do not change. `*` matches any text.
    pub topics: Vec<String>,
}

impl Exclusions {
    /// Returns true if the topic is left out.
    pub fn has_topic(&self, topic: &str) -> bool {
        self.topics.iter().any(|pattern| wildcard::matches(pattern, topic))
    }

    /// Fails if an exclusion matches nothing in the cluster, because a typo would move what should stay.
    pub fn check<'a>(
        &self,
        is_broker: impl Fn(NodeId) -> bool,
        topics: &(impl Iterator<Item = &'a str> + Clone),
    ) -> Result<(), PlanError> {
        if let Some(unknown) = self.brokers.iter().find(|id| !is_broker(**id)) {
            return Err(PlanError::UnknownBroker(*unknown));
        }
        for pattern in &self.topics {
            if !topics.clone().any(|topic| wildcard::matches(pattern, topic)) {
                return Err(PlanError::UnmatchedExclusion(pattern.clone()));
            }
        }
        Ok(())
    }
}

/// Returns warnings if the moves use brokers that look drained or demoted. Kafka records neither, so this is a guess from
/// the replica `lists` of all partitions before the moves. The user has asked for the `named` brokers.
pub fn reused_brokers<'a>(
    lists: impl Iterator<Item = &'a [NodeId]>,
    moves: impl Iterator<Item = &'a Move>,
    named: &BTreeSet<NodeId>,
) -> Vec<Caveat> {
    let mut replica_counts = BTreeMap::<NodeId, usize>::new();
    let mut leaders = BTreeSet::new();
    for list in lists {
        for id in list {
            *replica_counts.entry(*id).or_default() += 1;
        }
        // Even a demoted broker leads the partitions that have no other replica.
        if let [leader, _, ..] = list {
            leaders.insert(*leader);
        }
    }

    let mut empty = BTreeSet::new();
    let mut demoted = BTreeSet::new();
    for one in moves {
        empty.extend(one.adding().filter(|id| !replica_counts.contains_key(id) && !named.contains(id)));

        let ([old, _, ..], [new, ..]) = (&one.from[..], &one.to[..]) else { continue };
        // With fewer replicas than the replication factor, its share is less than one leadership.
        let would_lead = replica_counts.get(new).is_some_and(|count| *count >= one.from.len());
        if new != old && would_lead && !leaders.contains(new) && !named.contains(new) {
            demoted.insert(*new);
        }
    }

    let mut caveats = Vec::new();
    if !empty.is_empty() {
        caveats.push(Caveat::FillsEmpty(empty));
    }
    if !demoted.is_empty() {
        caveats.push(Caveat::PromotesDemoted(demoted));
    }
    caveats
}
