//! Compares the replicas that are left of a partition without a leader.
//!
//! A former leader can have the longest log only because of records that were never committed. So the leader epoch of the
//! last record decides, and the length only within one epoch (KIP-966). Logs with an unknown epoch are not ranked.

use kr_text::list::comma_separated;

use super::ReplicaRow;

fn survivors(replicas: &[ReplicaRow]) -> impl Iterator<Item = &ReplicaRow> {
    replicas.iter().filter(|replica| replica.alive && !replica.is_offline && !replica.has_failed)
}

fn is_empty(replica: &ReplicaRow) -> bool {
    replica.end_offset == Some(0)
}

/// Returns true if `replica` is known to be a better leader than `other`.
fn is_ahead(replica: &ReplicaRow, other: &ReplicaRow) -> bool {
    if is_empty(other) {
        return !is_empty(replica);
    }
    let rank = |replica: &ReplicaRow| replica.last_epoch.zip(replica.end_offset);
    rank(replica).zip(rank(other)).is_some_and(|(own, other)| own > other)
}

/// Returns the best usable replica among those that are known to be ahead of `choice`, or else `choice`.
pub fn best_instead_of<'a>(choice: &'a ReplicaRow, replicas: &'a [ReplicaRow]) -> &'a ReplicaRow {
    survivors(replicas).fold(choice, |best, replica| if is_ahead(replica, best) { replica } else { best })
}

/// Returns the replica to elect: the first usable one, as in Kafka, unless another one is known to be ahead of it.
pub fn most_complete(replicas: &[ReplicaRow]) -> Option<&ReplicaRow> {
    Some(best_instead_of(survivors(replicas).next()?, replicas))
}

/// Describes the log of each usable replica, if there is one.
pub fn describe_survivors(replicas: &[ReplicaRow]) -> Option<String> {
    let describe = |ReplicaRow { broker, end_offset, last_epoch, .. }: &ReplicaRow| {
        let epoch = last_epoch.map(|epoch| format!(" (last leader epoch {epoch})")).unwrap_or_default();
        match end_offset {
            None => format!("the log of broker {broker} is unknown"),
            Some(0) => format!("broker {broker} has no records"),
            Some(end) => format!("broker {broker} has the records before offset {end}{epoch}"),
        }
    };
    let logs: Vec<_> = survivors(replicas).map(describe).collect();
    (!logs.is_empty()).then(|| logs.join(", ") + &describe_unranked(replicas).unwrap_or_default())
}

/// Names the replicas that cannot be ranked, if there is a choice among several logs with records.
fn describe_unranked(replicas: &[ReplicaRow]) -> Option<String> {
    let candidates: Vec<_> = survivors(replicas).filter(|replica| !is_empty(replica)).collect();
    let unranked: Vec<_> = candidates
        .iter()
        .filter(|replica| replica.last_epoch.is_none())
        .map(|replica| replica.broker)
        .collect();
    (candidates.len() > 1 && !unranked.is_empty()).then(|| {
        format!(
            "; the last leader epoch on broker {} cannot be read, so the order of the replicas decides instead of their length",
            comma_separated(&unranked)
        )
    })
}

#[cfg(test)]
mod tests {
    use kr_wire::ids::LeaderEpoch;

    use super::*;

    /// Returns the replicas on brokers 1, 2 and so on, from their last epochs and ends.
    fn replicas(logs: &[(Option<i32>, Option<i64>)]) -> Vec<ReplicaRow> {
        let row = |(broker, &(epoch, end_offset)): (i32, &(Option<i32>, _))| ReplicaRow {
            broker,
            end_offset,
            last_epoch: epoch.map(LeaderEpoch),
            alive: true,
            ..ReplicaRow::default()
        };
        (1..).zip(logs).map(row).collect()
    }

    #[test]
    fn later_epoch_wins_and_then_the_longer_log() {
        for (logs, best) in [
            ([(Some(1), Some(60)), (Some(2), Some(30))], 2),
            ([(Some(2), Some(30)), (Some(1), Some(60))], 1),
            ([(Some(1), Some(5)), (Some(1), Some(9))], 2),
            ([(Some(1), Some(9)), (Some(1), Some(9))], 1),
        ] {
            let rows = replicas(&logs);
            assert_eq!(most_complete(&rows).unwrap().broker, best, "{logs:?}");
            assert!(!describe_survivors(&rows).unwrap().contains("cannot be read"), "{logs:?}");
        }
    }

    #[test]
    fn unknown_epoch_keeps_the_choice_of_kafka_unless_that_is_empty() {
        for (logs, best) in [
            ([(None, Some(5)), (None, Some(9))], 1),
            ([(None, Some(5)), (Some(3), Some(9))], 1),
            ([(Some(3), Some(5)), (None, Some(9))], 1),
            ([(None, Some(0)), (None, Some(9))], 2),
            ([(None, Some(0)), (None, None)], 2),
        ] {
            let rows = replicas(&logs);
            assert_eq!(most_complete(&rows).unwrap().broker, best, "{logs:?}");
            assert_eq!(describe_survivors(&rows).unwrap().contains("cannot be read"), best == 1, "{logs:?}");
        }
    }
}
