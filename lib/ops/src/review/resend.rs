//! Steps that send records again, or write one. They cannot be undone, and every group of a target processes the records.

use std::mem::discriminant;

use kr_client::TransactionState;
use kr_client::safety::Operation;
use kr_text::count::counted;

use super::keys;
use super::verdict::{Review, Step};
use crate::change::{Resend, ResendTarget, ResentKeys, WrittenRecord};
use crate::finding::{Finding, Loss};
use crate::keys::Doubt;

/// Maximum number of groups that are named for a target.
const GROUPS_NAMED: usize = 10;

/// Describes a run that resends records or only marks them as done, with examples of the records.
pub(super) fn send(
    Resend { source, group, targets, skipped, examples, keys }: &Resend,
    review: &mut Review,
) -> Step {
    let unknown = targets.iter().filter(|target| !target.knows_all_groups);
    review.report(unknown.map(|target| {
        Finding::consequence(
            Loss::Unchecked,
            format!("cannot list all groups that read \"{}\"", target.topic),
        )
    }));
    review.report(keys.iter().flat_map(findings_about_keys));

    let mut step = if *skipped > 0 {
        let action = format!("skip {} of \"{source}\"", counted(*skipped, "record"));
        Step {
            effects: vec!["later runs do not send them".to_owned()],
            targets: vec![source.clone()],
            ..Step::new(action, Operation::GROUP_OFFSETS_SET)
        }
    } else if targets.is_empty() {
        return Step::default();
    } else {
        let records = counted(targets.iter().map(|target| target.records).sum::<u64>(), "record");
        let mut step = Step {
            effects: targets.iter().map(effect).collect(),
            targets: targets.iter().map(|target| target.topic.clone()).collect(),
            ..Step::new(format!("resend {records} of \"{source}\""), Operation::PRODUCE)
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
    step.requested(review)
}

/// Returns the finding for a doubt about the key of a record.
fn finding_of(doubt: &Doubt, text: String) -> Finding {
    let loss = match doubt {
        Doubt::Outdated(..) | Doubt::Deleted(..) | Doubt::OtherValue(..) | Doubt::Vanished => Loss::Records,
        Doubt::AlsoIn(_) | Doubt::NewerIn(_) | Doubt::Grown { .. } | Doubt::Guessed => Loss::KeyPlacement,
        Doubt::Unstable | Doubt::Incomplete(_) => Loss::Unchecked,
    };
    Finding::consequence(loss, text)
}

/// Returns one finding for each kind of doubt, with the first record that has it.
fn findings_about_keys(ResentKeys { topic, doubtful, unchecked, .. }: &ResentKeys) -> Vec<Finding> {
    // The first doubt of each kind, its text, and the number of further records.
    let mut kinds: Vec<(&Doubt, String, u64)> = Vec::new();
    for (position, placement) in doubtful {
        for doubt in &placement.doubts {
            match kinds.iter_mut().find(|(known, ..)| discriminant(*known) == discriminant(doubt)) {
                Some((.., more)) => *more += 1,
                None => {
                    let text = keys::warning(doubt, placement.is_policy_unknown);
                    kinds.push((doubt, format!("record {position} for \"{topic}\": {text}"), 0));
                }
            }
        }
    }

    let with_count = |(doubt, text, more): (&Doubt, String, u64)| match more {
        0 => finding_of(doubt, text),
        _ => finding_of(doubt, format!("{text} (also for {})", counted(more, "other key"))),
    };
    let mut findings: Vec<Finding> = kinds.into_iter().map(with_count).collect();
    if *unchecked > 0 {
        let records = counted(*unchecked, "record");
        let text = format!("did not check if \"{topic}\" has newer records for the keys of {records}");
        findings.push(Finding::consequence(Loss::Unchecked, text));
    }
    findings
}

/// Describes the write of one record. Its content stays out of the review, and so out of the journal.
pub(super) fn write(record: &WrittenRecord, review: &mut Review) -> Step {
    let WrittenRecord {
        target,
        partition,
        placement,
        is_tombstone,
        source_transaction,
        letter,
        is_repeated,
        group,
    } = record;
    let uncommitted = match source_transaction {
        TransactionState::Committed => None,
        TransactionState::Aborted => {
            Some("the original is in an aborted transaction; consumers will read this copy".to_owned())
        }
        TransactionState::Pending => {
            Some("the original is in or behind an open transaction, and may be aborted".to_owned())
        }
    };
    review.report(uncommitted.map(|text| Finding::consequence(Loss::UnwantedRecords, text)));

    let topic = &target.topic;
    let action = match letter {
        Some((source, offset)) => format!("resend offset {offset} of {source} to \"{topic}\" as edited"),
        None => format!("write a record to \"{topic}\""),
    };
    let mut step = Step {
        effects: vec![effect(target)],
        targets: vec![topic.clone()],
        ..Step::new(action, Operation::PRODUCE)
    };

    if *is_tombstone {
        step.effects.push("it is a tombstone, because its value is null".to_owned());
    }
    match placement {
        Some(placement) => {
            step.effects.extend(keys::effects(placement, *is_tombstone));
            review.report(
                placement
                    .doubts
                    .iter()
                    .map(|doubt| finding_of(doubt, keys::warning(doubt, placement.is_policy_unknown))),
            );
        }
        None => step.effects.extend(partition.map(|partition| format!("it goes to partition {partition}"))),
    }
    if letter.is_some() {
        step.operations.push(Operation::GROUP_OFFSETS_SET);
        let state = if *is_repeated { "was sent or skipped before" } else { "then counts as resent" };
        step.effects.push(format!("the dead letter {state}; group {group} stores that"));
    }
    if *is_tombstone || *is_repeated { step.requested(review) } else { step }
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
