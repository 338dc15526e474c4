//! Topics that the source has deleted and created again. The later topic takes the name in the archive. The earlier one stays
//! available as `NAME.deleted-1`, because a deletion by mistake is a main reason for a backup.
//!
//! The file has both under the same name, so a reader renames the earlier frames.

use std::collections::BTreeMap;

use kr_client::admin::TopicPartition;
use kr_maps::CollectMap;

use super::read::Archive;
use crate::contents::{Contents, TopicState, partition_of};

/// New name of a topic in the first part of a file.
#[derive(Clone, Debug)]
pub(crate) struct Renaming {
    /// Position after the last frame of the topic.
    until: u64,
    pub from: String,
    pub to: String,
}

impl Renaming {
    fn apply(&self, partition: TopicPartition) -> TopicPartition {
        if *partition.topic == *self.from { partition_of(&self.to, partition.partition.0) } else { partition }
    }

    fn apply_to_keys<T>(&self, map: &mut BTreeMap<TopicPartition, T>) {
        *map = std::mem::take(map)
            .into_iter()
            .map(|(partition, value)| (self.apply(partition), value))
            .collect_map();
    }
}

/// Returns the partition to which a frame of records belongs that ends at a position.
pub(super) fn current_name(renamings: &[Renaming], partition: TopicPartition, end: u64) -> TopicPartition {
    let later = renamings.iter().filter(|renaming| end <= renaming.until);
    later.fold(partition, |partition, renaming| renaming.apply(partition))
}

impl Archive {
    /// Renames the topics that the next run replaces, and returns their new names.
    pub(crate) fn rename_replaced_topics(&mut self, next_run: &Contents) -> Vec<Renaming> {
        let mut renamings = Vec::new();
        for (name, topic) in &next_run.topics {
            if !self.contents.topics.get(name).is_some_and(|earlier| earlier.is_replaced_by(topic)) {
                continue;
            }

            let is_free =
                |new: &String| !self.contents.topics.contains_key(new) && !next_run.topics.contains_key(new);
            let to = (1..)
                .map(|number| format!("{name}.deleted-{number}"))
                .find(is_free)
                .expect("numbers do not end");
            let renaming = Renaming { until: self.length, from: name.clone(), to };
            self.rename(&renaming);
            renamings.push(renaming);
        }

        self.renamings.extend(renamings.iter().cloned());
        renamings
    }

    fn rename(&mut self, renaming: &Renaming) {
        let Renaming { from, to, .. } = renaming;
        let Some(mut topic) = self.contents.topics.remove(from) else { return };

        let history = &mut self.history;
        history.completed_ms.remove(from);
        renaming.apply_to_keys(&mut history.planned_ends);
        renaming.apply_to_keys(&mut history.pieces);
        renaming.apply_to_keys(&mut history.gaps);
        for index in topic.offsets.keys() {
            let differences = &mut history.end.differences;
            if let Some(found) = differences.remove(&partition_of(from, *index).to_string()) {
                differences.insert(partition_of(to, *index).to_string(), found);
            }
        }

        let committed = self.contents.groups.values_mut().flat_map(|group| &mut group.offsets);
        for committed in committed.filter(|committed| committed.topic == *from) {
            committed.topic.clone_from(to);
        }

        topic.state = TopicState::Replaced;
        self.contents.topics.insert(to.clone(), topic);
    }
}
