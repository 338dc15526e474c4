//! Latest known state of brokers, quorum and topics, combined from responses.
//!
//! A response may be older than the known state, so neither a partition nor the quorum ever returns to a lower leader
//! epoch. [`crate::state`] adds ages and rates.

use std::sync::Arc;

use kr_wire::ids::PartitionId;

use crate::snapshot::{
    Cluster, Observation, Partition, Quorum, TopicChange, TopicColumns, TopicList, Topics,
};

/// Latest known state; cheap to clone.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct KnownState {
    /// Brokers and controllers; `None` before the first response.
    pub cluster: Option<Cluster>,
    /// Quorum; absent before the first response and in ZooKeeper mode.
    pub quorum: Option<Quorum>,
    /// All known topics.
    pub topics: TopicList,
    /// True if all topics have been observed at least once.
    pub has_all_topics: bool,
}

impl KnownState {
    /// Applies an observation and returns the topics that changed. Observations of anything but the cluster, the quorum
    /// and topics are ignored.
    pub fn observe(&mut self, seen: &Observation) -> Vec<TopicChange> {
        match seen {
            Observation::Cluster(seen) => self.cluster = Some(seen.value.clone()),
            Observation::Quorum(seen) => {
                if let Ok(quorum) = &seen.value
                    && self.quorum.as_ref().is_none_or(|known| quorum.epoch >= known.epoch)
                {
                    self.quorum = Some(quorum.clone());
                }
            }
            Observation::Topics(seen) => return self.observe_topics(&seen.value),
            _ => {}
        }
        Vec::new()
    }

    /// Returns the number of known partitions.
    pub fn partitions(&self) -> usize {
        self.topics.iter().map(|topic| topic.len()).sum()
    }

    fn observe_topics(&mut self, seen: &Topics) -> Vec<TopicChange> {
        if seen.is_complete {
            self.has_all_topics = true;
            return self.topics.replace(&seen.topics, newer);
        }
        let mut turns = Vec::new();
        for topic in &seen.topics {
            let before = self.topics.get(&topic.name).cloned();
            let now = before.as_ref().map_or_else(|| Arc::clone(topic), |known| newer(known, topic));
            if before.as_ref().is_none_or(|before| !Arc::ptr_eq(before, &now)) {
                self.topics.insert(Arc::clone(&now));
                turns.push(TopicChange { before, now: Some(now) });
            }
        }
        let gone = seen.gone.iter().filter_map(|name| self.topics.remove(name));
        turns.extend(gone.map(|topic| TopicChange { before: Some(topic), now: None }));
        turns
    }

    /// Replaces outdated topics in an observation by the known state. Call this after [`KnownState::observe`].
    pub fn correct(&self, seen: &mut Topics) {
        if seen.is_complete {
            seen.topics = self.topics.iter().cloned().collect();
            return;
        }
        for topic in &mut seen.topics {
            if let Some(known) = self.topics.get(&topic.name) {
                *topic = Arc::clone(known);
            }
        }
    }
}

/// Returns the topic with the newer state of each partition, judged by leader epoch. Returns `known` itself if nothing
/// changed.
fn newer(known: &Arc<TopicColumns>, fresh: &Arc<TopicColumns>) -> Arc<TopicColumns> {
    if Arc::ptr_eq(known, fresh) || known == fresh {
        return Arc::clone(known);
    }
    let is_older = |id: PartitionId, row: &Partition<'_>| {
        known.partition(id).is_some_and(|known| known.epoch.is_some() && row.epoch < known.epoch)
    };
    let is_same_topic = known.id == fresh.id;
    if !is_same_topic || !fresh.partitions().any(|(id, row)| is_older(id, &row)) {
        return Arc::clone(fresh);
    }
    let mut merged = TopicColumns::new(Arc::clone(&fresh.name), fresh.id, fresh.is_internal);
    for (id, row) in fresh.partitions() {
        match known.partition(id) {
            Some(known) if is_older(id, &row) => merged.push(known),
            _ => merged.push(row),
        }
    }
    Arc::new(merged)
}

#[cfg(test)]
mod tests;
