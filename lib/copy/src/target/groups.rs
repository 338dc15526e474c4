//! Translates the committed offsets of the source, and commits them in the target.
//!
//! A group that has gone further in the target on its own keeps its offset, so that a late run does not make it read
//! records again.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::{CommittedOffset, GroupType, Offsets, TopicPartition};
use kr_maps::CollectMap;
use kr_ops::error::{Kind, OpsError};
use kr_ops::group::changeable::{ChangeableGroup, find_changeable_groups};
use kr_ops::group::reset::changes::{GroupChange, offsets_of};
use kr_ops::group::reset::commit;
use kr_ops::group::reset::offset_change::OffsetChange;
use kr_ops::observer::{Observer, warn_each};
use kr_ops::report::Failure;
use kr_ops::resend::translate_metadata;
use kr_text::count::counted;
use kr_wire::ids::Offset;

use super::ClusterCopy;
use super::group_plan::{NOT_CONFIRMED, is_of_consumer};
use super::progress::{Entry, ProgressFile};
use super::skips::unread_records;
use crate::contents::{SourceOffset, partition_of};

pub(super) const VERB: &str = "set the offsets of";

impl ClusterCopy {
    /// Returns the state and the offsets in the target of those groups that may be changed. The others become failures, except
    /// for the target's own readers.
    pub(super) async fn changeable_groups(
        &mut self,
        ids: &[String],
        observer: &mut dyn Observer,
    ) -> BTreeMap<String, (ChangeableGroup, Offsets)> {
        if ids.is_empty() {
            return BTreeMap::new();
        }
        let (mut found, mut refused) = find_changeable_groups(&self.client, ids, VERB, None).await;

        // A group with members in the target is a failure only if the user has named it.
        let choice = &self.source.selection.groups;
        let readers =
            refused.extract_if(.., |failure| failure.kind == Kind::Refused && !choice.names(&failure.target));
        let readers: Vec<String> = readers.map(|failure| failure.target).collect();
        warn_each(
            observer,
            readers
                .iter()
                .map(|id| format!("group \"{id}\" has members in the target, so it keeps its offsets")),
        );
        for failure in refused.iter_mut().filter(|failure| failure.kind == Kind::Refused) {
            failure.hint = Some("stop its members in the target, and copy again".to_owned());
        }

        // A group without a state does not exist yet, so it has no offsets.
        let mut existing = found.clone();
        existing.retain(|_, group| group.state.is_some());
        let (mut offsets, unreadable) = offsets_of(&self.client, &existing).await;
        found.retain(|id, _| unreadable.iter().all(|failure| failure.target != *id));
        self.tally.problems.extend(refused.into_iter().chain(unreadable));
        found
            .into_iter()
            .map(|(id, group)| (id.clone(), (group, offsets.remove(&id).unwrap_or_default())))
            .collect_map()
    }

    /// Returns true if a commit in the target is known to be a consumer's. The offsets of share groups have a leader epoch
    /// whoever has set them.
    pub(super) fn has_consumed(&self, group: &str, committed: &CommittedOffset) -> bool {
        let is_share_group = self.source.contents.groups.get(group).is_some_and(|group| group.is_share_group);
        is_of_consumer(committed) && !is_share_group
    }

    /// Returns true if this copy has made a commit of a group in the target of a source partition. A consumer can reach
    /// the same offset.
    pub(super) fn has_committed(
        &self,
        group: &str,
        partition: &TopicPartition,
        committed: &CommittedOffset,
    ) -> bool {
        let commits = &self.topics[&*partition.topic].progress.state.commits;
        commits.contains(&(group.to_owned(), partition.partition.0, committed.offset.0))
            && !self.has_consumed(group, committed)
    }

    /// Returns the partition of the target, and its current offset unless this copy has committed that.
    pub(super) fn other_offset(
        &self,
        group: &str,
        source: &SourceOffset,
        current: &Offsets,
    ) -> Option<(TopicPartition, Option<i64>)> {
        let topic = self.topics.get(&source.topic)?;
        let target = partition_of(&topic.name, source.partition);
        let partition = partition_of(&source.topic, source.partition);

        // An offset in a topic that does not exist yet is left from a deleted one.
        let committed = current.get(&target).filter(|_| topic.new.is_none());
        let other = committed.filter(|committed| !self.has_committed(group, &partition, committed));
        let other = other.map(|committed| committed.offset.0);
        Some((target, other))
    }

    /// Returns the position of a group that is at `current` in the target, if it is before the copied records on both sides.
    ///
    /// The target may have records of the same source from before this copy. Such a group must not skip those, so it stays
    /// where it is.
    pub(super) fn position_before_copy(&self, source: &SourceOffset, current: Option<i64>) -> Option<i64> {
        let partition = partition_of(&source.topic, source.partition);
        let known = self.progress(&partition)?;
        let position = current.unwrap_or(0).max(self.logs.get(&partition)?.start);
        (position < known.target_start && source.offset < known.first).then_some(position)
    }

    /// Returns the target offsets by source topic, partition and offset, for the partitions that were copied completely.
    pub(super) fn translate(&self) -> Result<Translation, OpsError> {
        let mut wanted: BTreeMap<&str, BTreeSet<(i32, i64)>> = BTreeMap::new();
        for source in self.source.contents.groups.values().flat_map(|group| &group.offsets) {
            let partition = partition_of(&source.topic, source.partition);
            if !self.tally.failed.contains(&partition) && !self.source.incomplete.contains(&partition) {
                let positions = wanted.entry(&source.topic).or_default();
                positions.insert((source.partition, source.offset));
                translate_metadata(source.offset, &source.metadata, &mut |offset| {
                    positions.insert((source.partition, offset));
                    offset
                });
            }
        }
        let mut translated = BTreeMap::new();
        for (name, positions) in wanted {
            let Some(topic) = self.topics.get(name) else { continue };
            translated.insert(name.to_owned(), topic.translate(positions)?);
        }
        Ok(Translation(translated))
    }

    /// Commits the translated offsets, except where a group has gone further in the target on its own. Notes them in the
    /// progress files first.
    pub(super) async fn commit_offsets(&mut self, observer: &mut dyn Observer) -> Result<(), OpsError> {
        let translated = self.translate()?;
        let ids: Vec<String> = self.groups.keys().cloned().collect();

        let mut changes = Vec::new();
        let mut warnings = Vec::new();
        // The groups are checked again, because they may have changed since the plan.
        let mut groups = self.changeable_groups(&ids, observer).await;
        self.hold_back_unreviewed_skips(&mut groups, &translated, observer).await?;
        for (id, (target_group, current)) in groups {
            let is_new_share_group =
                target_group.state.is_none() && self.source.contents.groups[&id].is_share_group;
            let mut change = GroupChange {
                group: id,
                group_type: if is_new_share_group { GroupType::Share } else { target_group.group_type },
                state: target_group.state,
                rows: Vec::new(),
                before: current,
                copied: BTreeMap::new(),
            };
            for source in self.source.contents.groups[&change.group].offsets.clone() {
                self.add_commit(&mut change, &source, &translated, &mut warnings);
            }
            changes.push(change);
        }

        warn_each(observer, warnings);
        let unchanged: Vec<_> = changes.iter_mut().flat_map(take_unchanged_share_offsets).collect();
        changes.retain(|change| !change.rows.is_empty());
        // The entries are written before the commits, so that a later run recognizes these offsets as its own.
        self.topics.values_mut().try_for_each(|topic| topic.with_progress(ProgressFile::flush))?;
        self.send_commits(&changes, &unchanged, observer).await?;
        Ok(())
    }

    /// Removes the groups that would skip more records than the review has shown, because others have written since.
    async fn hold_back_unreviewed_skips(
        &mut self,
        groups: &mut BTreeMap<String, (ChangeableGroup, Offsets)>,
        translated: &Translation,
        observer: &mut dyn Observer,
    ) -> Result<(), OpsError> {
        let moves = groups.iter().flat_map(|(id, (_, current))| self.moves_of(id, current, translated));
        let moves: Vec<_> = moves.filter(|moved| moved.has_offset).collect();
        let skips = self.skipped_records(&moves, observer).await?;

        let skips_more = |id: &str| unread_records(&skips, id) > unread_records(&self.skips, id);
        for id in Vec::from_iter(groups.keys().filter(|id| skips_more(id)).cloned()) {
            groups.remove(&id);
            let unread = counted(unread_records(&skips, &id), "unread record");
            let message = format!(
                "did not move group \"{id}\": the target has changed since the review, so the group would skip {unread}"
            );
            let failure = Failure::new(NOT_CONFIRMED, id, message).hint("copy again to review that");
            self.tally.problems.push(Failure { kind: Kind::Refused, ..failure });
        }
        Ok(())
    }

    /// Adds the translation of a source offset to the change of its group, and notes it in the progress. Leaves it out if
    /// the group has gone further in the target on its own.
    fn add_commit(
        &mut self,
        change: &mut GroupChange,
        source: &SourceOffset,
        translated: &Translation,
        warnings: &mut Vec<String>,
    ) {
        let id = &change.group;
        let Some(translation) = translated.of(source, source.offset) else { return };
        let Some((partition, set_by_others)) = self.other_offset(id, source, &change.before) else { return };

        let current = change.before.get(&partition).map(|committed| committed.offset.0);
        let kept = self.position_before_copy(source, current);
        if let Some(position) = kept {
            let reason =
                format!("its offset {} in the source is before the records of this copy", source.offset);
            warnings.push(format!(
                "group \"{id}\" continues at offset {position} of {partition}, and may read records again: {reason}"
            ));
        }

        let new = kept.unwrap_or(translation);
        if let Some(other) = set_by_others
            && other > new
        {
            // A comparison reports this itself.
            if !self.tally.verifies {
                warnings.push(format!(
                    "group \"{id}\" keeps offset {other} in {partition}, which is after {new}"
                ));
            }
            return;
        }

        let entry = Entry::Commit { group: id.clone(), partition: source.partition, target: new };
        if let Some(topic) = self.topics.get_mut(&source.topic) {
            topic.progress.record(entry);
        }
        change.rows.push(OffsetChange {
            group: id.clone(),
            topic: partition.topic.to_string(),
            partition: source.partition,
            new,
            ..OffsetChange::default()
        });
        change.copied.insert(partition, translated.commit(source, new));
    }

    /// Commits the offsets, and keeps those in the report that were set, or are `unchanged`.
    async fn send_commits(
        &mut self,
        changes: &[GroupChange],
        unchanged: &[OffsetChange],
        observer: &mut dyn Observer,
    ) -> Result<(), OpsError> {
        let sent = commit::send(&self.client, changes, observer).await?;
        self.tally.problems.extend(sent.failures);
        let rows = sent.items.iter().chain(unchanged);
        let set = rows.map(|row| ((&*row.group, &*row.topic, row.partition), row.new)).collect_map();
        for topic in self.tally.topics.values_mut() {
            topic.offsets.retain_mut(|offset| {
                offset.target = set.get(&(&*offset.group, &*topic.target, offset.partition)).copied();
                offset.target.is_some()
            });
        }
        Ok(())
    }
}

/// Removes the rows in which a share group already has its start offset. Setting that again would erase the
/// acknowledgements of later records.
fn take_unchanged_share_offsets(change: &mut GroupChange) -> Vec<OffsetChange> {
    let GroupChange { group_type, before, rows, .. } = change;
    let is_unchanged = |row: &mut OffsetChange| {
        let current = before.get(&partition_of(&row.topic, row.partition));
        *group_type == GroupType::Share && current.is_some_and(|committed| committed.offset.0 == row.new)
    };
    rows.extract_if(.., is_unchanged).collect()
}

/// Target offsets by source topic, partition and offset.
pub(super) struct Translation(BTreeMap<String, BTreeMap<(i32, i64), i64>>);

impl Translation {
    /// Translates an offset in the partition of a commit.
    pub fn of(&self, commit: &SourceOffset, offset: i64) -> Option<i64> {
        self.0.get(&commit.topic)?.get(&(commit.partition, offset)).copied()
    }

    /// Returns a commit for the target. Leader epochs of the source mean nothing there.
    fn commit(&self, source: &SourceOffset, new: i64) -> CommittedOffset {
        let metadata = translate_metadata(source.offset, &source.metadata, &mut |offset| {
            self.of(source, offset).unwrap_or(new)
        });
        CommittedOffset { offset: Offset(new), leader_epoch: None, metadata, lag: None }
    }
}
