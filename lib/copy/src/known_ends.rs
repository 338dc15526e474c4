//! Offsets that a chain of backups has reached. Each run stores those of the runs before it, so that a partition stays in the
//! chain while it cannot be read. The names of the fields are part of the format of archives.

use std::collections::BTreeMap;

use kr_client::admin::TopicPartition;
use serde::{Deserialize, Serialize};

use crate::contents::{Contents, SourceTopic, TopicState};

/// End of the copied records of a partition. It is 0 for a partition that was created after the chain began.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct KnownEnd {
    pub end: i64,
    /// Leader epoch of the run that has reached the end.
    pub leader_epoch: Option<i32>,
}

/// Topic in a chain. The default is a new topic, of which no run has seen a partition.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct KnownTopic {
    id: Option<String>,
    /// Number of partitions. Any further one is new.
    partitions: i32,
    ends: BTreeMap<i32, KnownEnd>,
}

impl KnownTopic {
    /// Adds the partitions that are new in a later description. All are new if the topic was created again.
    fn add_new_partitions(&mut self, later: &SourceTopic) {
        if self.id.is_some() && later.id.is_some() && self.id != later.id {
            *self = Self::default();
        }
        self.ends
            .extend((self.partitions.max(0)..later.partitions).map(|index| (index, KnownEnd::default())));
        self.id.clone_from(&later.id);
        self.partitions = later.partitions;
    }

    /// Advances the ends to those of an archive. A run that has failed may have stored less than an earlier file.
    fn add_stored(&mut self, stored: &SourceTopic) {
        // Without an id, only its deletion shows that the next topic of this name is another one.
        if stored.id.is_none() && stored.state != TopicState::Live {
            *self = Self::default();
            return;
        }

        self.add_new_partitions(stored);
        for (index, range) in &stored.offsets {
            let known = self.ends.entry(*index).or_default();
            if range.end >= known.end {
                *known = KnownEnd { end: range.end, leader_epoch: stored.leader_epochs.get(index).copied() };
            }
        }
    }
}

/// Known ends by the name of the topic.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct KnownEnds(BTreeMap<String, KnownTopic>);

impl KnownEnds {
    /// Returns the ends from which a run continues after the `stored` ones.
    pub fn between(stored: &Contents, run: &Contents) -> Self {
        let mut topics = stored.known_ends.0.clone();
        for (name, topic) in &stored.topics {
            let first_seen = KnownTopic { partitions: topic.partitions, ..KnownTopic::default() };
            topics.entry(name.clone()).or_insert(first_seen).add_stored(topic);
        }

        if stored.has_same_patterns(run) {
            let matched = run.matched.iter().flat_map(|matched| &matched.names);
            for name in matched.filter(|name| !stored.has_matched(name)) {
                topics.entry(name.clone()).or_default();
            }
        }

        for (name, topic) in &run.topics {
            if let Some(known) = topics.get_mut(name) {
                known.add_new_partitions(topic);
            }
        }
        Self(topics)
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the end of a partition, if a run has known it.
    pub fn get(&self, partition: &TopicPartition) -> Option<KnownEnd> {
        self.0.get(&*partition.topic)?.ends.get(&partition.partition.0).copied()
    }

    /// Replaces the end of a partition of a known topic.
    pub fn set(&mut self, partition: &TopicPartition, end: KnownEnd) {
        if let Some(topic) = self.0.get_mut(&*partition.topic) {
            topic.ends.insert(partition.partition.0, end);
        }
    }

    /// Adds the ends that only an older run has known.
    pub fn fill_from(&mut self, older: Self) {
        for (name, older) in older.0 {
            let topic = self.0.entry(name).or_insert_with(|| older.clone());
            if topic.id == older.id {
                for (index, end) in older.ends.into_iter().filter(|(index, _)| *index < topic.partitions) {
                    topic.ends.entry(index).or_insert(end);
                }
            }
        }
    }

    /// Keeps the topics whose names pass a test.
    pub fn retain(&mut self, test: impl Fn(&str) -> bool) {
        self.0.retain(|name, _| test(name));
    }
}
