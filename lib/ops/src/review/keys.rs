//! Texts for the place of a written record among those of its key. They never contain a key or a value.

use kr_client::produce::partitioner::Partitioner;
use kr_text::count::counted;

use crate::keys::{Doubt, Fit, Gap, KeyPattern, Placement, Reason};

/// Describes the partition of a record, and the record that it replaces.
pub(super) fn effects(placement: &Placement, is_tombstone: bool) -> Vec<String> {
    let Placement { partition, reason, replaced, is_policy_unknown, doubts, valid_until } = placement;
    let mut effects =
        Vec::from_iter(partition.map(|id| format!("it goes to partition {id}{}", because(*reason))));

    let condition = if *is_policy_unknown { "if the topic is compacted, " } else { "" };
    let has_warning = doubts.iter().any(|doubt| {
        matches!(doubt, Doubt::Outdated(..) | Doubt::Deleted(..) | Doubt::OtherValue(..) | Doubt::Vanished)
    });
    let was_searched =
        valid_until.is_some() && !doubts.iter().any(|doubt| matches!(doubt, Doubt::Incomplete(_)));
    match replaced {
        _ if has_warning => {}
        Some(record) if record.value.is_some() => {
            let verb = if is_tombstone { "deletes" } else { "replaces" };
            effects.push(format!("{condition}it {verb} the key's record at offset {}", record.offset));
        }
        Some(tombstone) => effects.push(format!("the key has a tombstone at offset {}", tombstone.offset)),
        None if is_tombstone && was_searched => {
            effects.push("the partition has no record of this key, so it deletes nothing".to_owned());
        }
        None if was_searched => effects.push("the key is new in this partition".to_owned()),
        None => {}
    }
    effects
}

fn because(reason: Reason) -> String {
    match reason {
        Reason::Source => String::new(),
        Reason::Key => ", which has the key's newest record".to_owned(),
        Reason::Stored(partitioner) => {
            format!(", by the context's partitioner, {}", partitioner_name(partitioner))
        }
        Reason::Pattern(KeyPattern { partitioner, fit: Fit::NoKeys | Fit::Mixed }) => {
            format!(", by the partitioner {}", partitioner_name(partitioner))
        }
        Reason::Pattern(KeyPattern { partitioner, fit: Fit::Exact }) => {
            format!("; the topic's keys fit the partitioner {}", partitioner_name(partitioner))
        }
        Reason::Pattern(KeyPattern { partitioner, fit: Fit::Grown(_) }) => {
            format!(
                "; the topic's keys fit the partitioner {}, and partitions were added",
                partitioner_name(partitioner)
            )
        }
    }
}

/// Describes why a topic was not read completely.
pub(crate) fn describe_gap(gap: &Gap) -> String {
    match gap {
        Gap::CutShort(records) => format!("the search stopped after {}", counted(*records, "record")),
        Gap::Failed(reason) => reason.clone(),
    }
}

/// Returns the name of a partitioner, with the clients that use it.
pub(crate) fn partitioner_name(partitioner: Partitioner) -> &'static str {
    match partitioner {
        Partitioner::Murmur2 => "murmur2 (Java)",
        Partitioner::Consistent => "consistent (librdkafka)",
        Partitioner::Fnv1a => "fnv1a (sarama)",
        Partitioner::Random => "random",
    }
}

/// Describes a finding about the key of a record.
pub(crate) fn warning(doubt: &Doubt, is_policy_unknown: bool) -> String {
    let condition = if is_policy_unknown { " if the topic is compacted" } else { "" };
    match doubt {
        Doubt::Outdated(partition, offset) => {
            format!("the key has a newer record, at offset {offset} of partition {partition}; this one replaces it{condition}")
        }
        Doubt::Deleted(partition, offset) => {
            format!("the key was deleted at offset {offset} of partition {partition}; this record brings it back{condition}")
        }
        Doubt::OtherValue(partition, offset) => {
            format!("the key has another value that may be newer, at offset {offset} of partition {partition}; this one replaces it{condition}")
        }
        Doubt::Vanished => {
            format!("the key has no record, so it may have been deleted; this record brings it back{condition}")
        }
        Doubt::AlsoIn(partition) => {
            format!("the key also has a record in partition {partition}, which this one does not replace")
        }
        Doubt::NewerIn(partition) => {
            format!("the key has a newer record in partition {partition}, which this one does not replace")
        }
        Doubt::Grown { before, now, next_partition } => format!(
            "partitions were added: the keys fit {before}, and with {now}, producers write this key to partition {next_partition}"
        ),
        Doubt::Guessed => {
            "the topic's keys fit no single partitioner, so its producers may write this key to another partition".to_owned()
        }
        Doubt::Unstable => "the key has a newer record that an open transaction hides from consumers".to_owned(),
        Doubt::Incomplete(Gap::CutShort(records)) => {
            format!("the search for the key stopped after {}, so it may have other records", counted(*records, "record"))
        }
        Doubt::Incomplete(Gap::Failed(reason)) => {
            format!("the other records of the key and their partition are unknown: {reason}")
        }
    }
}
