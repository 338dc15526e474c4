//! Steps that send records again, or write one. They cannot be undone, and every group of a target processes the records.

use kr_client::safety::Operation;
use kr_text::count::counted;

use super::verdict::{Review, Risk, Step};
use crate::change::{Resend, ResendTarget, WrittenRecord};

/// Maximum number of groups that are named for a target.
const GROUPS_NAMED: usize = 10;

/// Describes a run that resends records or only marks them as done, with examples of the records.
pub(super) fn send(
    Resend { source, group, targets, skipped, examples }: &Resend,
    review: &mut Review,
) -> Step {
    let unknown = targets.iter().filter(|target| !target.knows_all_groups);
    review.warn(unknown.map(|target| format!("cannot tell all groups that read \"{}\"", target.topic)));

    let mut step = if *skipped > 0 {
        let action = format!("skip {} of \"{source}\"", counted(*skipped, "record"));
        Step {
            effects: vec!["later runs do not send them".to_owned()],
            targets: vec![source.clone()],
            ..Step::new(action, Operation::GROUP_OFFSETS_SET, Risk::Lossy)
        }
    } else if targets.is_empty() {
        return Step::default();
    } else {
        let records = counted(targets.iter().map(|target| target.records).sum::<u64>(), "record");
        let mut step = Step {
            effects: targets.iter().map(effect).collect(),
            targets: targets.iter().map(|target| target.topic.clone()).collect(),
            ..Step::new(format!("resend {records} of \"{source}\""), Operation::PRODUCE, Risk::Lossy)
        };
        if group.is_some() {
            step.operations.push(Operation::GROUP_OFFSETS_SET);
        }
        step
    };

    step.effects.extend(examples.iter().map(|example| format!("includes record {example}")));
    let selected = skipped + targets.iter().map(|target| target.records).sum::<u64>();
    let unlisted = selected.saturating_sub(examples.len() as u64);
    if unlisted > 0 {
        step.effects.push(format!("and {}", counted(unlisted, "more record")));
    }
    step.effects.extend(group.as_ref().map(|group| format!("group {group} stores the progress")));
    step
}

/// Describes the write of one record. Its content stays out of the review, and so out of the journal.
pub(super) fn write(
    WrittenRecord { target, partition, is_tombstone, letter, is_repeated, group }: &WrittenRecord,
) -> Step {
    let topic = &target.topic;
    let action = match letter {
        Some((source, offset)) => format!("resend offset {offset} of {source} to \"{topic}\" as edited"),
        None => format!("write a record to \"{topic}\""),
    };
    let risk = if *is_tombstone || *is_repeated { Risk::Lossy } else { Risk::Careful };
    let mut step = Step {
        effects: vec![effect(target)],
        targets: vec![topic.clone()],
        ..Step::new(action, Operation::PRODUCE, risk)
    };

    step.effects.extend(partition.map(|partition| format!("it goes to partition {partition}")));
    if *is_tombstone {
        step.effects.push("it is a tombstone, which deletes its key from a compacted topic".to_owned());
    }
    if letter.is_some() {
        step.operations.push(Operation::GROUP_OFFSETS_SET);
        let state = if *is_repeated { "was sent or skipped before" } else { "then counts as resent" };
        step.effects.push(format!("the dead letter {state}; group {group} stores that"));
    }
    step
}

fn effect(ResendTarget { topic, records, groups, knows_all_groups, originals }: &ResendTarget) -> String {
    let mut readers: Vec<String> = groups.iter().take(GROUPS_NAMED).cloned().collect();
    readers.extend((groups.len() > GROUPS_NAMED).then(|| format!("{} more", groups.len() - GROUPS_NAMED)));
    readers.extend((!knows_all_groups).then(|| "unknown groups".to_owned()));
    let readers = if readers.is_empty() { "no group".to_owned() } else { readers.join(", ") };
    let originals = match originals.as_slice() {
        [] => String::new(),
        topics => format!(" with originals from {}", topics.join(", ")),
    };
    format!("{topic}: {}{originals}, read by {readers}", counted(*records, "record"))
}
