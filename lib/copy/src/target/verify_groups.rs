//! Compares the committed offsets of both sides.
//!
//! It is a loss if a group would skip records after a move to the target. A group that would read records again loses
//! nothing, and neither does one whose consumers read in the target.

use std::collections::BTreeMap;

use kr_client::admin::{CommittedOffset, GroupDescription, GroupMember, GroupType, TopicPartition};
use kr_maps::CollectMap;
use kr_ops::error::OpsError;
use kr_ops::report::{Failure, successes};
use kr_text::count::counted;
use kr_text::shell::{operand_with, option};

use super::ClusterCopy;
use super::verify::ComparedPartition;
use crate::contents::partition_of;
use crate::losses::{Difference, difference};
use crate::mapping::Mapping;
use crate::source::group_type_of;

/// Offsets of one group in one partition.
#[derive(Debug, Default)]
pub(super) struct OffsetPair {
    source: Option<i64>,
    target: Option<CommittedOffset>,
}

/// Offsets by group and source partition.
pub(super) type GroupOffsets = BTreeMap<String, BTreeMap<TopicPartition, OffsetPair>>;

/// Way in which the offset in the target differs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Mismatch {
    OnlyInTarget,
    Missing { has_unread_records: bool },
    Behind { found: i64, expected: i64 },
    Ahead { found: i64, expected: i64 },
}

impl Mismatch {
    /// Compares two offsets. `equal` has the records of both sides, and `end` is the end of the target.
    fn of(offsets: &OffsetPair, equal: &Mapping, end: i64) -> Option<Self> {
        let Some(source) = offsets.source else { return Some(Self::OnlyInTarget) };
        let right = equal.positions(source);
        let Some(found) = offsets.target.as_ref().map(|committed| committed.offset.0) else {
            return Some(Self::Missing { has_unread_records: *right.end() < end });
        };

        let expected = found.min(end).min(*right.end()).max(*right.start());
        if found < expected {
            Some(Self::Behind { found, expected })
        } else if found > expected {
            Some(Self::Ahead { found, expected })
        } else {
            None
        }
    }

    fn skips_records(self) -> bool {
        matches!(self, Self::Ahead { .. } | Self::Missing { has_unread_records: true })
    }
}

/// Differing offset of a group.
struct DifferingOffset {
    target: TopicPartition,
    mismatch: Mismatch,
    committer: Committer,
}

/// Probable origin of an offset in the target.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Committer {
    Copy,
    Consumer,
    Unknown,
}

impl DifferingOffset {
    /// Returns true if the group would skip records, and its consumers have not read them in the target.
    fn is_loss(&self, group: Option<&GroupDescription>) -> bool {
        let mut members = group.iter().flat_map(|group| &group.members);
        if members.any(|member| may_read(member, &self.target.topic)) || !self.mismatch.skips_records() {
            return false;
        }
        match self.committer {
            Committer::Consumer => false,
            // The offset of a share group does not show whether its consumers have reached it.
            Committer::Copy => group.is_none_or(|group| group.group_type != GroupType::Share),
            Committer::Unknown => {
                matches!(self.mismatch, Mismatch::Missing { .. }) || !group.is_some_and(has_had_members)
            }
        }
    }

    /// Describes this offset as the first of `count` in a group.
    fn describe(&self, group: &str, count: usize) -> Failure {
        let state = match self.mismatch {
            Mismatch::OnlyInTarget => "has an offset only in the target,".to_owned(),
            Mismatch::Missing { .. } => "has no offset".to_owned(),
            Mismatch::Behind { found, expected } | Mismatch::Ahead { found, expected } => {
                format!("is at offset {found} instead of {expected}")
            }
        };
        let mut message = format!("group \"{group}\" {state} in {}", self.target);
        if count > 1 {
            message.push_str(&format!(" (and differs in {})", counted(count - 1, "more partition")));
        }
        difference(group, message)
    }

    fn describe_loss(&self, group: &str, count: usize) -> Failure {
        let mut failure = self.describe(group, count).hint(self.remedy(group));
        failure.message.push_str(", so it would skip records");
        failure
    }

    /// Describes an offset that loses nothing. It gets advice only if it fails, because a reader of the copy needs none.
    fn describe_harmless(&self, group: &str, count: usize, is_strict: bool) -> Failure {
        let mut failure = self.describe(group, count);
        if matches!(self.mismatch, Mismatch::Ahead { .. }) {
            failure.message.push_str(match self.committer {
                Committer::Consumer => ", as its consumers have read further in the target",
                Committer::Copy | Committer::Unknown => {
                    "; it skips records unless its consumers have read them in the target"
                }
            });
        }
        if is_strict { failure.hint(self.remedy(group)) } else { failure }
    }

    fn remedy(&self, group: &str) -> String {
        match self.mismatch {
            Mismatch::OnlyInTarget => "to compare only some groups, name them with --group".to_owned(),
            Mismatch::Missing { .. } => "copy again, while it has no members in the target".to_owned(),
            Mismatch::Behind { .. } => "stop its members in the target, and copy again with --yes".to_owned(),
            Mismatch::Ahead { expected, .. } => {
                let partition = format!("{}:{}", self.target.topic, self.target.partition);
                let reset = format!(
                    "kr group reset {}",
                    operand_with(group, &format!("{} --to {expected}", option("-t", &partition)))
                );
                format!("if it should continue where the source is, run `{reset}`")
            }
        }
    }
}

/// Returns false if a member is known to read only other topics.
fn may_read(member: &GroupMember, topic: &str) -> bool {
    let is_assigned = member.assignment.iter().flatten().any(|partition| *partition.topic == *topic);
    let is_subscribed = member.topics.as_ref().is_none_or(|topics| topics.iter().any(|name| name == topic));
    is_assigned || is_subscribed || member.topic_pattern.is_some()
}

/// Returns true if consumers have joined a group. Only they give it a protocol.
fn has_had_members(group: &GroupDescription) -> bool {
    group.group_type != GroupType::Classic
        || group.protocol_type.as_ref().is_some_and(|name| !name.is_empty())
}

impl ClusterCopy {
    /// Pairs the committed offsets of the selected groups in the source with those in the target, by source partition.
    /// Notes a failure for each group of the source that cannot be read in the target.
    pub(super) async fn read_group_offsets(&mut self) -> Result<GroupOffsets, OpsError> {
        let mut types = self.list_target_groups().await?;
        let mut found = GroupOffsets::new();
        let groups = &self.source.contents.groups;
        for (id, group) in groups {
            let group_type = if group.is_share_group { GroupType::Share } else { GroupType::Classic };
            types.entry(id.clone()).or_insert(group_type);
            for committed in &group.offsets {
                let pair = OffsetPair { source: Some(committed.offset), target: None };
                found
                    .entry(id.clone())
                    .or_default()
                    .insert(partition_of(&committed.topic, committed.partition), pair);
            }
        }
        if types.is_empty() {
            return Ok(found);
        }

        let sources = self.sources_by_target();
        let mut unreadable = Vec::new();
        for (id, offsets) in successes(self.client.offsets_of_groups(&types).await, &mut unreadable) {
            for (target, committed) in offsets {
                let Some(source) = sources.get(&*target.topic) else { continue };
                let pair =
                    found.entry(id.clone()).or_default().entry(partition_of(source, target.partition.0));
                pair.or_default().target = Some(committed);
            }
        }

        // A group that does not exist has no offsets, which the comparison reports.
        unreadable.retain(|failure| failure.unknown.is_none() && groups.contains_key(&failure.target));
        self.tally.problems.extend(unreadable);
        Ok(found)
    }

    /// Returns the groups of the target, if it should have no others than the source.
    async fn list_target_groups(&mut self) -> Result<BTreeMap<String, GroupType>, OpsError> {
        if !self.source.contents.has_all_groups || self.options.appends {
            return Ok(BTreeMap::new());
        }

        let (listed, unasked) = self.client.list_groups().await?;
        for (broker, error) in &unasked {
            self.tally.problems.push(Failure::of(format!("broker {broker}"), error));
        }
        Ok(listed
            .into_iter()
            .map(|group| (group.id, group_type_of(group.group_type.as_deref())))
            .collect_map())
    }

    /// Returns at most one loss and one other difference for each group.
    pub(super) async fn group_differences(
        &self,
        offsets: GroupOffsets,
        compared: &BTreeMap<TopicPartition, ComparedPartition>,
    ) -> Vec<Difference> {
        let differing =
            offsets.iter().map(|(id, offsets)| (id, self.differing_offsets(id, offsets, compared)));
        let differing = differing.collect_map();
        let skipping = differing
            .iter()
            .filter(|(_, offsets)| offsets.iter().any(|offset| offset.mismatch.skips_records()));
        let described = self.describe_groups(skipping.map(|(id, _)| (*id).clone()).collect()).await;

        let mut differences = Vec::new();
        for (id, offsets) in differing {
            let (losses, harmless): (Vec<_>, Vec<_>) =
                offsets.into_iter().partition(|offset| offset.is_loss(described.get(id)));
            differences
                .extend(losses.first().map(|first| Difference::Loss(first.describe_loss(id, losses.len()))));
            differences.extend(harmless.first().map(|first| {
                Difference::Harmless(first.describe_harmless(id, harmless.len(), self.tally.is_strict))
            }));
        }
        differences
    }

    fn differing_offsets(
        &self,
        group: &str,
        offsets: &BTreeMap<TopicPartition, OffsetPair>,
        compared: &BTreeMap<TopicPartition, ComparedPartition>,
    ) -> Vec<DifferingOffset> {
        let mut differing = Vec::new();
        for (partition, pair) in offsets {
            let Some(records) = compared.get(partition) else { continue };
            let end = self.logs.get(partition).map_or(0, |log| log.end);
            let Some(mismatch) = Mismatch::of(pair, &records.comparison.pairing.mapping, end) else {
                continue;
            };

            let committer = pair
                .target
                .as_ref()
                .map_or(Committer::Unknown, |committed| self.committer(group, partition, committed));
            differing.push(DifferingOffset { target: self.target_of(partition), mismatch, committer });
        }
        differing
    }

    fn committer(&self, group: &str, partition: &TopicPartition, committed: &CommittedOffset) -> Committer {
        if self.has_consumed(group, committed) {
            Committer::Consumer
        } else if self.has_committed(group, partition, committed)
            || self.may_be_of_other_run(group, partition, committed)
        {
            Committer::Copy
        } else {
            Committer::Unknown
        }
    }

    /// Returns those of the groups that the target describes.
    async fn describe_groups(&self, ids: Vec<String>) -> BTreeMap<String, GroupDescription> {
        if ids.is_empty() {
            return BTreeMap::new();
        }
        let described = self.client.describe_groups(&ids).await;
        described.into_iter().filter_map(|(id, group)| Some((id, group.ok()?))).collect_map()
    }
}
