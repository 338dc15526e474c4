//! Undo of a reset or deletion of committed offsets.
//!
//! An offset that has left its log is replaced by the nearest valid one, as in a reset. Otherwise `auto.offset.reset` would
//! decide where the group resumes.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;

use kr_client::Client;
use kr_client::admin::{CommittedOffset, NewOffset, TopicPartition};
use kr_client::undo::OffsetBefore;
use kr_wire::ids::{LeaderEpoch, Offset, PartitionId};

use crate::change::OffsetEdit;
use crate::error::OpsError;
use crate::finding::{Finding, Loss};
use crate::group::reset::changes::logs;
use crate::group::reset::plan::nearest_valid;
use crate::restored_value::RestoredValue;
use crate::send::Target;

/// Returns the partition of an offset.
pub fn topic_partition(offset: &OffsetBefore) -> TopicPartition {
    TopicPartition::new(offset.topic.as_str(), PartitionId(offset.partition))
}

/// Offsets to restore, by group.
pub type OffsetsByGroup<'a> = BTreeMap<&'a str, &'a [OffsetBefore]>;

/// Returns the name of an offset. It contains the group only if there are several.
pub fn name(groups: &OffsetsByGroup<'_>, group: &str, partition: impl Display) -> String {
    if groups.len() > 1 { format!("group \"{group}\" in {partition}") } else { partition.to_string() }
}

/// Changes of the committed offsets, by group.
pub type OffsetEdits = BTreeMap<String, Vec<OffsetEdit>>;

/// Compares committed offsets with those to restore. Adds the changes to `edits`, and to `findings` the offsets that
/// cannot be restored exactly.
pub async fn compare(
    client: &Client,
    groups: &OffsetsByGroup<'_>,
    edits: &mut OffsetEdits,
    findings: &mut Vec<Finding>,
) -> Result<Vec<RestoredValue>, OpsError> {
    let ids: Vec<String> = groups.keys().map(|id| (*id).to_owned()).collect();
    let current = client.committed_offsets_of(&ids).await;
    let committing = groups.values().copied().flatten().filter(|offset| offset.before.is_some());
    let partitions: BTreeSet<TopicPartition> = committing.map(topic_partition).collect();
    let logs = logs(client, &partitions).await;

    let show = |offset: Option<Offset>| offset.map_or("nothing".to_owned(), |offset| offset.to_string());
    let mut steps = Vec::new();
    for (group, committed) in current {
        let committed = committed?;
        for offset in groups.get(group.as_str()).copied().unwrap_or_default() {
            let partition = topic_partition(offset);
            // A log that cannot be read gets a finding.
            let log = logs.get(&partition).and_then(|log| log.as_ref().ok()).copied();
            let edit = restoring_edit(offset, committed.get(&partition).cloned(), log);
            findings.extend(if log.is_some() {
                replacement(&group, &edit)
            } else {
                unchecked(&group, &edit)
            });

            steps.push(RestoredValue {
                target: name(groups, &group, &partition),
                object: Target::Offset(group.clone(), partition),
                now: show(edit.before.as_ref().map(|commit| commit.offset)),
                then: show(edit.after.as_ref().map(|commit| commit.offset)),
                is_as_left: is_as_left(offset, &edit),
            });
            edits.entry(group.clone()).or_default().push(edit);
        }
    }
    Ok(steps)
}

/// Returns the change to an earlier offset. `log` has the log start offset and the high watermark, if they are known.
fn restoring_edit(
    earlier: &OffsetBefore,
    now: Option<CommittedOffset>,
    log: Option<(i64, i64)>,
) -> OffsetEdit {
    let partition = topic_partition(earlier);
    let Some(old) = earlier.before else { return OffsetEdit::new(partition, now, None) };

    let valid = log.map_or(old, |(start, end)| nearest_valid(old, start, end));
    let restored = NewOffset {
        offset: Offset(valid),
        // The epoch belongs to the old offset.
        leader_epoch: earlier.leader_epoch.filter(|_| valid == old).map(LeaderEpoch),
        metadata: earlier.metadata.clone().unwrap_or_default(),
    };
    OffsetEdit {
        out_of_range: (valid != old).then_some(old),
        ..OffsetEdit::new(partition, now, Some(restored))
    }
}

/// Returns true if nobody has committed since the change. An earlier undo may have restored the offset, and failed for
/// other partitions.
fn is_as_left(earlier: &OffsetBefore, edit: &OffsetEdit) -> bool {
    let is_restored = match (&edit.before, &edit.after) {
        (Some(now), Some(then)) => {
            (now.offset == then.offset || Some(now.offset.0) == earlier.before)
                && now.metadata == then.metadata
        }
        (now, then) => now.is_none() && then.is_none(),
    };
    is_restored || edit.before.as_ref().map(|now| now.offset.0) == earlier.after
}

/// Returns a consequence if the group gets another offset than its earlier one.
fn replacement(group: &str, edit: &OffsetEdit) -> Option<Finding> {
    let old = edit.out_of_range?;
    let new = edit.after.as_ref()?.offset.0;
    // A log that ends earlier may have other records, which the group has not read.
    let (loss, bound) = if old > new { (Loss::UnreadRecords, "end") } else { (Loss::Undo, "start") };
    let text = format!(
        "offset {old} is no longer in {}, so group \"{group}\" continues at the log {bound} offset {new}",
        edit.partition
    );
    Some(Finding::consequence(loss, text).unsaved())
}

/// Returns a consequence if the group moves to an offset in a log that cannot be read.
fn unchecked(group: &str, edit: &OffsetEdit) -> Option<Finding> {
    let old = edit.after.as_ref()?.offset;
    if edit.before.as_ref().is_some_and(|now| now.offset == old) {
        return None;
    }

    let text = format!("cannot check that offset {old} of group \"{group}\" is still in {}", edit.partition);
    Some(Finding::consequence(Loss::Unchecked, text).unsaved())
}
