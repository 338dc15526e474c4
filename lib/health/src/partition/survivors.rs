//! Compares the replicas that are left of a partition without a leader.
//!
//! Kafka tells only the end and the size of such a log. The longest log may end with records that were never committed.

use super::ReplicaRow;

fn survivors(replicas: &[ReplicaRow]) -> impl DoubleEndedIterator<Item = &ReplicaRow> {
    replicas.iter().filter(|replica| replica.alive && !replica.is_offline && !replica.has_failed)
}

/// Returns the usable replica with the most records, or the first of several. If an end is unknown, the sizes decide.
pub fn most_complete(replicas: &[ReplicaRow]) -> Option<&ReplicaRow> {
    if survivors(replicas).all(|replica| replica.end_offset.is_some()) {
        return survivors(replicas).rev().max_by_key(|replica| replica.end_offset);
    }
    survivors(replicas).rev().max_by_key(|replica| (replica.end_offset != Some(0), replica.bytes))
}

/// Describes the log of each usable replica, if there is one.
pub fn describe_survivors(replicas: &[ReplicaRow]) -> Option<String> {
    let describe = |ReplicaRow { broker, end_offset, .. }: &ReplicaRow| match end_offset {
        None => format!("the log of broker {broker} is unknown"),
        Some(0) => format!("broker {broker} has no records"),
        Some(end) => format!("broker {broker} has the records before offset {end}"),
    };
    Some(survivors(replicas).map(describe).collect::<Vec<_>>().join(", ")).filter(|text| !text.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn longest_log_wins_and_an_unknown_one_beats_an_empty_one() {
        for (ends, best) in [([Some(5), Some(9)], 2), ([Some(9), Some(9)], 1), ([Some(0), None], 2)] {
            let row = |(broker, end_offset)| ReplicaRow {
                broker,
                end_offset,
                alive: true,
                ..ReplicaRow::default()
            };
            let rows: Vec<_> = (1..).zip(ends).map(row).collect();
            assert_eq!(most_complete(&rows).unwrap().broker, best, "{ends:?}");
        }
    }
}
