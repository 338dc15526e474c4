//! Records that the source has replaced with others. The name of a topic always stands for what the source has now, and the
//! earlier records stay available under another name, because such accidents are a main reason for a backup:
//!
//! - `NAME.deleted-1` is a topic that the source has deleted and created again.
//! - `NAME.lost-1` has the ends of the partitions that the source has truncated, as in an unclean leader election.
//!
//! The file has all of them under the same name, so a reader renames the earlier frames.

use std::collections::BTreeMap;

use kr_client::Error;
use kr_client::admin::TopicPartition;
use kr_maps::CollectMap;

use super::runs::Runs;
use crate::batch::{CopyBatch, Piece, end_of, repack};
use crate::contents::{Contents, SourceTopic, TopicState, partition_of};

/// New name of records in the first part of a file.
#[derive(Clone, Debug)]
pub(crate) struct Renaming {
    /// Position after the last frame with these records.
    until: u64,
    pub from: String,
    pub to: String,
    pub part: RenamedPart,
}

/// Part of a topic that gets a new name.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum RenamedPart {
    Whole,
    /// Records from an offset on, by partition.
    Ends(BTreeMap<i32, i64>),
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

    /// Renames a piece, or splits it into the records that keep their name and the others.
    fn apply_to_piece(&self, piece: Piece) -> Result<Vec<Piece>, Error> {
        if *piece.partition.topic != *self.from {
            return Ok(vec![piece]);
        }
        let renamed = self.apply(piece.partition.clone());
        let RenamedPart::Ends(offsets) = &self.part else {
            return Ok(vec![Piece { partition: renamed, ..piece }]);
        };
        let Some(&first_lost) = offsets.get(&renamed.partition.0).filter(|offset| **offset < piece.next)
        else {
            return Ok(vec![piece]);
        };

        let mut batches = Vec::new();
        for batch in piece.batches {
            batches.extend(split_batch(&piece.partition, batch, first_lost)?);
        }
        let (kept, lost) = batches.into_iter().partition(|batch| end_of(&batch.runs) <= first_lost);
        Ok(vec![
            Piece { partition: piece.partition, batches: kept, next: first_lost },
            Piece { partition: renamed, batches: lost, next: piece.next },
        ])
    }
}

/// Splits a batch that has records on both sides of an offset.
fn split_batch(partition: &TopicPartition, batch: CopyBatch, offset: i64) -> Result<Vec<CopyBatch>, Error> {
    let offsets = batch.runs.iter().flat_map(|run| run.0..run.end());
    let records_before = offsets.take_while(|own| *own < offset).count();
    if records_before == 0 || records_before == batch.count() {
        return Ok(vec![batch]);
    }
    repack(partition, [batch], &|index, _| index == records_before)
}

/// Returns the records of a frame that ends at a position, under their current names.
pub(super) fn with_current_names(
    renamings: &[Renaming],
    piece: Piece,
    end: u64,
) -> Result<Vec<Piece>, Error> {
    let mut pieces = vec![piece];
    for renaming in renamings.iter().filter(|renaming| end <= renaming.until) {
        for piece in std::mem::take(&mut pieces) {
            pieces.extend(renaming.apply_to_piece(piece)?);
        }
    }
    Ok(pieces)
}

/// Returns the part of a stored topic that a later run replaces.
fn replaced_part(stored: &SourceTopic, later: &SourceTopic) -> Option<RenamedPart> {
    if stored.is_replaced_by(later) {
        return Some(RenamedPart::Whole);
    }

    // The lost records may be in the previous file instead.
    let mut offsets = later.lost_from.clone();
    offsets.retain(|index, offset| {
        stored.offsets.get(index).is_some_and(|range| (0..range.end).contains(offset))
    });
    (!offsets.is_empty()).then_some(RenamedPart::Ends(offsets))
}

impl Runs {
    /// Renames the records that the next run replaces, and returns their new names. That run starts at a position.
    pub(crate) fn rename_replaced(&mut self, next_run: &Contents, position: u64) -> Vec<Renaming> {
        let mut renamings = Vec::new();
        for (name, topic) in &next_run.topics {
            let Some(part) = self.contents.topics.get(name).and_then(|stored| replaced_part(stored, topic))
            else {
                continue;
            };

            let suffix = if part == RenamedPart::Whole { "deleted" } else { "lost" };
            let is_free =
                |new: &String| !self.contents.topics.contains_key(new) && !next_run.topics.contains_key(new);
            let to = (1..)
                .map(|number| format!("{name}.{suffix}-{number}"))
                .find(is_free)
                .expect("numbers do not end");

            let renaming = Renaming { until: position, from: name.clone(), to, part };
            match &renaming.part {
                RenamedPart::Whole => self.rename_topic(&renaming),
                RenamedPart::Ends(offsets) => self.rename_ends(&renaming, offsets),
            }
            renamings.push(renaming);
        }

        self.renamings.extend(renamings.iter().cloned());
        renamings
    }

    /// Moves the ends of partitions, with their gaps, to a topic of their own.
    fn rename_ends(&mut self, Renaming { from, to, .. }: &Renaming, offsets: &BTreeMap<i32, i64>) {
        let Some(topic) = self.contents.topics.get_mut(from) else { return };
        let mut lost = SourceTopic {
            offsets: BTreeMap::new(),
            hidden_offsets: BTreeMap::new(),
            state: TopicState::Lost,
            ..topic.clone()
        };

        for (&index, &first_lost) in offsets {
            let Some(range) = topic.offsets.get_mut(&index) else { continue };
            lost.offsets.insert(index, range.start.max(first_lost)..range.end);
            *range = range.start.min(first_lost)..first_lost;

            // A run that leaves a group out keeps its offset, which must not pass the records that replace the lost ones.
            let committed = self.contents.groups.values_mut().flat_map(|group| &mut group.offsets);
            for committed in committed.filter(|at| at.topic == *from && at.partition == index) {
                committed.offset = committed.offset.min(first_lost);
            }

            let Some(gaps) = self.history.gaps.get_mut(&partition_of(from, index)) else { continue };
            let all_gaps = gaps.clone();
            gaps.retain(|start, _| *start < first_lost);
            gaps.values_mut().for_each(|end| *end = first_lost.min(*end));
            self.history.gaps.insert(partition_of(to, index), all_gaps);
        }
        self.contents.topics.insert(to.clone(), lost);
    }

    fn rename_topic(&mut self, renaming: &Renaming) {
        let Renaming { from, to, .. } = renaming;
        let Some(mut topic) = self.contents.topics.remove(from) else { return };

        let history = &mut self.history;
        renaming.apply_to_keys(&mut history.complete_runs);
        renaming.apply_to_keys(&mut history.planned_ends);
        renaming.apply_to_keys(&mut history.pieces);
        renaming.apply_to_keys(&mut history.gaps);
        renaming.apply_to_keys(&mut history.truncations);
        renaming.apply_to_keys(&mut history.differences);

        let committed = self.contents.groups.values_mut().flat_map(|group| &mut group.offsets);
        for committed in committed.filter(|committed| committed.topic == *from) {
            committed.topic.clone_from(to);
        }

        topic.state = TopicState::Replaced;
        self.contents.topics.insert(to.clone(), topic);
    }
}
