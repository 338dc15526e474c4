//! Steps that change the offsets and members of groups, or delete groups.

use std::collections::BTreeSet;

use kr_client::admin::{GroupType, TotalLag};
use kr_client::safety::Operation;
use kr_health::describe_unread;
use kr_text::count::counted;
use kr_text::local_time::show_time;

use super::row::{ReviewRow, Sign, Subject};
use super::state::State;
use super::verdict::{Review, Step};
use crate::change::{DeletedGroup, GroupOffsets, OffsetEdit, RemovedMember};
use crate::finding::{Finding, Loss};
use crate::target::Target;

/// Like [`set_offsets`]. It is a reset unless the offsets stay, or are the first ones of a new group.
pub(super) fn reset(groups: &[GroupOffsets], review: &mut Review) -> Step {
    let is_reset = |group: &GroupOffsets| {
        group.offsets.iter().any(|edit| match (&edit.before, &edit.after) {
            (Some(before), Some(after)) => {
                before.offset != after.offset || group.group_type == GroupType::Share
            }
            (None, Some(_)) => group.state.is_some(),
            (_, None) => true,
        })
    };
    let step = set_offsets(groups, review);
    if groups.iter().any(is_reset) { step.requested(review) } else { step }
}

/// Describes the offsets that are committed or deleted, with the number of records that the groups skip or read again.
pub(super) fn set_offsets(groups: &[GroupOffsets], review: &mut Review) -> Step {
    let edits: Vec<(&str, &OffsetEdit)> = groups
        .iter()
        .flat_map(|group| group.offsets.iter().map(|edit| (group.group.as_str(), edit)))
        .collect();
    if edits.is_empty() {
        return Step::default();
    }

    let has_commits = edits.iter().any(|(_, edit)| edit.after.is_some());
    let has_deletions = edits.iter().any(|(_, edit)| edit.after.is_none());
    let state = |group: &GroupOffsets| Some(format!("group {} is {}", group.group, group.state.as_ref()?));
    let mut effects: Vec<String> = groups.iter().filter_map(state).collect();

    review.report(groups.iter().filter_map(redelivery));
    effects.extend(groups.iter().filter_map(effect_on_share_group));
    if has_commits {
        // `skipped` is negative for records that are read again.
        let skips = edits.iter().map(|(_, edit)| edit.skipped);
        let read_again =
            skips.clone().map(|count| count.saturating_neg().max(0)).fold(0, i64::saturating_add);
        let skipped = skips.map(|count| count.max(0)).fold(0, i64::saturating_add);
        if !edits.iter().any(|(_, edit)| edit.redelivers) {
            let bound = if skipped > 0 { "up to " } else { "" };
            let uncounted = match edits.iter().filter(|(_, edit)| may_skip_unknown_records(edit)).count() {
                0 => String::new(),
                count => format!(", not counting {} without a committed offset", counted(count, "partition")),
            };
            effects.push(format!(
                "in total, reads {} again and skips {bound}{skipped}{uncounted}",
                counted(read_again, "record")
            ));
        } else if skipped > 0 {
            effects.push(format!("in total, skips up to {}", counted(skipped, "record")));
        }
    }

    let subject = name_groups(groups);
    let operations =
        [(Operation::GROUP_OFFSETS_SET, has_commits), (Operation::GROUP_OFFSETS_DELETE, has_deletions)];
    Step {
        action: if has_commits {
            format!("set the offsets of {subject} in {}", counted(edits.len(), "partition"))
        } else {
            format!("delete {} of {subject}", counted(edits.len(), "offset"))
        },
        operations: operations
            .into_iter()
            .filter_map(|(operation, is_needed)| is_needed.then_some(operation))
            .collect(),
        only_adds: false,
        rows: edits.iter().map(|(group, edit)| offset_row(group, edit)).collect(),
        effects,
        targets: groups.iter().map(|group| group.group.clone()).collect(),
        partitions: edits.iter().map(|(_, edit)| &edit.partition).collect::<BTreeSet<_>>().len(),
    }
}

fn redelivery(group: &GroupOffsets) -> Option<Finding> {
    let text = format!(
        "group \"{}\" may get acknowledged records again: all records from its new offsets on are delivered",
        group.group
    );
    group
        .offsets
        .iter()
        .any(|edit| edit.redelivers)
        .then(|| Finding::consequence(Loss::UnwantedRecords, text).unsaved())
}

fn effect_on_share_group(group: &GroupOffsets) -> Option<String> {
    (group.group_type == GroupType::Share).then(|| {
        format!(
            "share group {} keeps no acknowledgements in these partitions; this cannot be undone",
            group.group
        )
    })
}

/// Returns a consequence if a group may have unread records after the offsets that are deleted.
pub(super) fn abandoned_records(group: &GroupOffsets, state: &State) -> Option<Finding> {
    let positions = state.deleted_positions.get(&group.group);
    let lag: TotalLag = group.deletions().map(|edit| positions?.get(&edit.partition)?.unread()).collect();
    if lag.partitions() == 0 || lag.exact() == Some(0) {
        return None;
    }

    let config =
        if group.group_type == GroupType::Share { "share.auto.offset.reset" } else { "auto.offset.reset" };
    let statement = format!(
        "abandons {}; keep the offsets if it should resume there, because without them {config} decides where it starts",
        describe_unread(lag)
    );
    let finding = Finding::consequence(Loss::UnreadRecords, format!("group \"{}\" {statement}", group.group));
    Some(finding.unsaved().about(Subject::new("group", &group.group), statement))
}

/// Returns true for the first offset of a group in a partition, unless no record can be before it.
fn may_skip_unknown_records(edit: &OffsetEdit) -> bool {
    edit.before.is_none() && edit.after.as_ref().is_some_and(|new| new.offset.0 > 0)
}

/// Returns `group "a"` for one group, and otherwise their number.
pub fn name_groups(groups: &[GroupOffsets]) -> String {
    match groups {
        [one] => format!("group \"{}\"", one.group),
        many => counted(many.len(), "group"),
    }
}

fn offset_row(group: &str, edit: &OffsetEdit) -> ReviewRow {
    let before = edit.before.as_ref().map(|committed| committed.offset);
    let after = edit.after.as_ref().map(|committed| committed.offset);
    let (sign, values) = match (before, after) {
        (Some(before), Some(after)) if before == after && !edit.redelivers => {
            (Sign::Keep, format!("stays at {before}"))
        }
        (Some(before), Some(after)) => (Sign::Change, format!("{before} -> {after}")),
        (None, Some(after)) => (Sign::Create, format!("none -> {after}")),
        (Some(before), None) => (Sign::Delete, format!("{before} -> none")),
        (None, None) => (Sign::Delete, "none".to_owned()),
    };

    let mut parts = vec![values];
    match edit.skipped {
        0 => {}
        ..0 => parts.push(format!("reads {} again", counted(edit.skipped.saturating_neg(), "record"))),
        skipped => parts.push(format!("skips up to {}", counted(skipped, "record"))),
    }
    parts.extend(edit.record_ms.map(|ms| format!("continues at {}", show_time(ms))));
    parts.extend(edit.out_of_range.map(|asked| format!("{asked} is out of range")));

    let subject = Subject::new("offset", format!("{group} {}", edit.partition));
    ReviewRow::new(sign, subject, parts.join(", "))
        .with_target(Target::Offset(group.to_owned(), edit.partition.clone()))
}

pub(super) fn delete(groups: &[DeletedGroup], state: &State, review: &mut Review) -> Step {
    let hidden = "offsets in topics that this user may not describe are deleted too, and cannot be restored";
    review.report(state.hides_offsets.then(|| Finding::consequence(Loss::Undo, hidden)));
    let row = |DeletedGroup { group, group_type, state, offsets }: &DeletedGroup| {
        let detail =
            format!("{}, {state}, offsets in {}", group_type.name(), counted(offsets.len(), "partition"));
        ReviewRow::new(Sign::Delete, Subject::new("group", group), detail)
            .with_target(Target::Group(group.clone()))
    };

    let mut effects = Vec::new();
    if groups.iter().any(|group| group.group_type != GroupType::Share) {
        effects.push("consumers will start at auto.offset.reset".to_owned());
    }
    if groups.iter().any(|group| group.group_type == GroupType::Share) {
        effects.push("share consumers will start at share.auto.offset.reset".to_owned());
        effects.push("the deletion of a share group cannot be undone".to_owned());
    }
    Step {
        rows: groups.iter().map(row).collect(),
        effects,
        targets: groups.iter().map(|group| group.group.clone()).collect(),
        ..Step::new(format!("delete {}", counted(groups.len(), "group")), Operation::GROUP_DELETE)
    }
    .requested(review)
}

pub(super) fn remove_members(
    group: &str,
    members: &[RemovedMember],
    remaining: usize,
    review: &mut Review,
) -> Step {
    if members.is_empty() {
        return Step::default();
    }
    let row = |RemovedMember { name, client, partitions }: &RemovedMember| {
        let detail = match client {
            Some((id, host)) => format!("{id} at {host}, {}", counted(*partitions, "partition")),
            None => "not in the group".to_owned(),
        };
        ReviewRow::new(Sign::Delete, Subject::new("member", name), detail)
    };
    let action = format!("remove {} of group \"{group}\"", counted(members.len(), "member"));
    Step {
        rows: members.iter().map(row).collect(),
        effects: vec![format!("the {remaining} others rebalance; removed members that still run join again")],
        targets: vec![group.to_owned()],
        ..Step::new(action, Operation::GROUP_MEMBER_REMOVE)
    }
    .requested(review)
}
