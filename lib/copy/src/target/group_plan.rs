//! Decides which groups get the offsets of the source. Replacing an offset that this copy has not set needs the user's
//! consent, and so does a move past unread records that it has not written. Without consent, that group is held back, and
//! everything else is copied.

use kr_client::admin::{AclOperation, CommittedOffset, Offsets, TopicPartition};
use kr_ops::error::{Kind, OpsError};
use kr_ops::observer::{Observer, warn_each};
use kr_ops::report::{Failure, failures};
use kr_text::count::counted;

use super::ClusterCopy;
use super::groups::{Translation, VERB};
use super::progress::Entry;
use super::skips::unread_records;
use crate::contents::partition_of;

/// Name of the failure for a group that is held back.
pub const NOT_CONFIRMED: &str = "NOT_CONFIRMED";

/// Offsets that a group has in the target, although this copy has not noted them.
#[derive(Debug, Default)]
struct OtherOffsets {
    /// Source partitions and target offsets that are right, or that another run of this copy has probably committed.
    of_copies: Vec<(TopicPartition, i64)>,
    /// True if the copy would change an offset that consumers have committed.
    moves_consumers: bool,
    /// True if it would change an offset that a tool has set, other than by moving its own forward.
    overrides_tool: bool,
}

/// Returns true for a commit with a leader epoch. Most consumers send one, and no run of a copy does.
pub(super) fn is_of_consumer(committed: &CommittedOffset) -> bool {
    committed.leader_epoch.is_some()
}

impl ClusterCopy {
    /// Returns true if a run whose progress file is missing has probably committed an offset for a source partition.
    pub(super) fn may_be_of_other_run(
        &self,
        group: &str,
        partition: &TopicPartition,
        committed: &CommittedOffset,
    ) -> bool {
        let found = &self.topics[&*partition.topic].progress.state.found;
        let was_found = found.contains(&(group.to_owned(), partition.partition.0, committed.offset.0));

        // A run also commits offsets in the partitions to which it has added no records. Equal records without the mark
        // show no run, because they may be the originals. An empty partition can show none, and has no records to skip.
        let has_other_run = self.with_other_runs.contains(&partition.topic);
        let is_found_empty = self.discovered.contains(partition) && self.logs[partition].is_empty();
        !is_of_consumer(committed) && (has_other_run || is_found_empty || was_found)
    }

    /// Finds the groups whose offsets can be set, and holds back those that need the user's consent. Offsets that other
    /// runs of this copy have probably committed are noted in the progress.
    pub(super) async fn plan_groups(&mut self, observer: &mut dyn Observer) -> Result<(), OpsError> {
        let source_ids: Vec<String> = self.source.contents.groups.keys().cloned().collect();
        let mut changeable = self.changeable_groups(&source_ids, observer).await;
        let ids: Vec<String> = changeable.keys().cloned().collect();
        for denied in failures(kr_ops::denied::groups(&self.client, &ids, AclOperation::Read, VERB).await) {
            changeable.remove(&denied.target);
            self.tally.problems.push(denied);
        }

        let translated = self.translate()?;
        let moves: Vec<_> = changeable
            .iter()
            .flat_map(|(id, (_, current))| self.moves_of(id, current, &translated))
            .collect();
        self.skips = self.skipped_records(&moves, observer).await?;

        let mut warnings = Vec::new();
        for (id, (_, current)) in changeable {
            let others = self.other_offsets(&id, &current, &translated);
            let replaces = others.moves_consumers || others.overrides_tool;
            let needs_consent = replaces || unread_records(&self.skips, &id) > 0;
            let is_held_back = needs_consent && !self.options.can_confirm;

            // `Commit` makes an offset count as this copy's own. `Found` leaves that open until the user decides.
            for (source, target) in others.of_copies {
                let group = id.clone();
                let partition = source.partition.0;
                let entry = if is_held_back {
                    Entry::Found { group, partition, target }
                } else {
                    Entry::Commit { group, partition, target }
                };
                self.record(&source, entry);
            }

            if is_held_back {
                let has_own_consumers = others.moves_consumers && !others.overrides_tool;
                warnings.extend(self.hold_back(&id, has_own_consumers));
            } else {
                self.groups.insert(id, replaces);
            }
        }
        warn_each(observer, warnings);

        // The review and the report list only the offsets that will be set.
        self.skips.retain(|skip| self.groups.contains_key(&skip.group));
        for topic in self.tally.topics.values_mut() {
            topic.offsets.retain(|offset| self.groups.contains_key(&offset.group));
        }
        Ok(())
    }

    /// Classifies the `current` offsets of a group in the target that this copy has not noted: by who has probably
    /// committed them, and by whether the copy would change them.
    fn other_offsets(&self, id: &str, current: &Offsets, translated: &Translation) -> OtherOffsets {
        let mut others = OtherOffsets::default();
        for source in &self.source.contents.groups[id].offsets {
            let partition = partition_of(&source.topic, source.partition);
            let Some((target, Some(existing))) = self.other_offset(id, source, current) else { continue };
            if self.tally.failed.contains(&partition) {
                continue;
            }
            let commit = &current[&target];

            // Until the source is copied up to the group's offset, the translation is only a lower bound.
            let wanted = translated.of(source, source.offset);
            let is_wanted_exact = self.progress(&partition).is_some_and(|known| source.offset <= known.next);
            let is_ahead_of_wanted = wanted.is_none_or(|wanted| existing > wanted);

            if is_wanted_exact && wanted == Some(existing) {
                others.of_copies.push((partition, existing));
            } else if self.may_be_of_other_run(id, &partition, commit) {
                // The copy may move the offset of another run forward without consent, but not back.
                others.of_copies.push((partition, existing));
                others.overrides_tool |= is_ahead_of_wanted;
            } else if is_wanted_exact && is_ahead_of_wanted {
                // A group that has gone further on its own keeps its offset, so nothing is replaced.
            } else if is_of_consumer(commit) {
                others.moves_consumers = true;
            } else {
                others.overrides_tool = true;
            }
        }
        others
    }

    /// Reports a group that needs a decision. Returns a warning instead if the target's own consumers are the only reason, or
    /// if a comparison follows, which fails exactly if the group would skip records.
    fn hold_back(&mut self, id: &str, has_own_consumers: bool) -> Option<String> {
        let message = match unread_records(&self.skips, id) {
            0 => format!("did not replace the offsets that group \"{id}\" has in the target"),
            unread => {
                format!("did not move group \"{id}\" past {} of the target", counted(unread, "unread record"))
            }
        };
        let is_named = self.source.selection.groups.names(id);
        if !is_named && (self.tally.verifies || has_own_consumers) {
            return Some(format!("{message}; --yes does that"));
        }

        let failure = Failure::new(
            NOT_CONFIRMED,
            id,
            format!("{message}: confirmation required, but there is no terminal"),
        );
        let hint = "check it with --dry-run, then repeat with --yes";
        self.tally.problems.push(Failure { kind: Kind::Refused, ..failure.hint(hint) });
        None
    }
}
