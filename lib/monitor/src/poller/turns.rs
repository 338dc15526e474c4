//! Order in which all groups of a cluster are measured. Pure.
//!
//! Each turn takes the groups that have waited longest. A part of it is reserved for groups that need a closer look, so
//! that their verdict does not wait for the next round.

use std::cmp::Reverse;
use std::sync::Arc;

/// Number of partitions in a turn, which then transfers 1 to 1.5 MB.
const TURN_PARTITIONS: usize = 7_500;
/// Part of them that is reserved for a closer look.
const CLOSE_PARTITIONS: usize = 1_000;
/// Cost of describing a group, in partitions.
const GROUP_COST: usize = 3;
/// Number of partitions that a group is assumed to consume before any has been measured.
const ASSUMED_PARTITIONS: usize = 100;
/// Minimum duration of a round through all groups.
const ROUND_MIN_MS: i64 = 10_000;
/// Number of partitions by which a round takes one millisecond longer. This limits the load of a large cluster.
const PARTITIONS_PER_MS: usize = 4;

/// Need of a group to be measured before its next round.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Urgency {
    /// None.
    #[default]
    Usual,
    /// It has this lag, and no verdict yet.
    Undecided(i64),
    /// It is rebalancing, or has just done so.
    Unsettled,
}

/// Group that waits for its turn.
#[derive(Clone, Copy, Debug)]
pub(super) struct Waiting<'a> {
    pub(super) id: &'a Arc<str>,
    /// Time since it was last requested; `i64::MAX` if it never was.
    pub(super) waited_ms: i64,
    /// Number of consumed partitions, if known.
    pub(super) partitions: Option<usize>,
    pub(super) urgency: Urgency,
}

/// Returns the groups of the next turn; none if no group is due.
pub(super) fn next(mut groups: Vec<Waiting<'_>>) -> Vec<Arc<str>> {
    const UNDECIDED_WAIT_MS: i64 = 6_500;
    const UNSETTLED_WAIT_MS: i64 = 1_500;

    // Costs are counted in partitions. A group whose partitions are not known yet counts as an average one.
    let known_counts = groups.iter().filter_map(|group| group.partitions);
    let average_partitions =
        known_counts.clone().sum::<usize>().checked_div(known_counts.count()).unwrap_or(ASSUMED_PARTITIONS);
    let cost = |group: &Waiting<'_>| GROUP_COST + group.partitions.unwrap_or(average_partitions);
    let round_ms = ROUND_MIN_MS.max((groups.iter().map(cost).sum::<usize>() / PARTITIONS_PER_MS) as i64);

    let is_urgent = |group: &Waiting<'_>| match group.urgency {
        Urgency::Usual => false,
        Urgency::Undecided(_) => group.waited_ms >= UNDECIDED_WAIT_MS,
        Urgency::Unsettled => group.waited_ms >= UNSETTLED_WAIT_MS,
    };
    // Groups that are nearly due join those that are, because they share the requests.
    let due_ms = if groups.iter().any(|group| group.waited_ms >= round_ms) {
        round_ms - ROUND_MIN_MS / 4
    } else {
        i64::MAX
    };
    groups.retain(|group| is_urgent(group) || group.waited_ms >= due_ms);

    let mut spent = 0;
    // Adds the cost of a group to the turn, unless the turn has reached the limit.
    let mut try_admit = |group: &Waiting<'_>, limit: usize| {
        let has_room = spent < limit;
        if has_room {
            spent += cost(group);
        }
        has_room
    };

    // Urgent groups fill their reserved part first.
    groups.sort_by_key(|group| Reverse((group.urgency, group.waited_ms)));
    let mut turn: Vec<_> =
        groups.extract_if(.., |group| is_urgent(group) && try_admit(group, CLOSE_PARTITIONS)).collect();

    groups.sort_by_key(|group| Reverse(group.waited_ms));
    turn.extend(
        groups.into_iter().filter(|group| group.waited_ms >= due_ms && try_admit(group, TURN_PARTITIONS)),
    );
    turn.into_iter().map(|group| Arc::clone(group.id)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Takes one turn a second among groups of 20 partitions. Returns the seconds at which each one was measured.
    fn measured(count: usize, seconds: i64, urgency: fn(usize) -> Urgency) -> Vec<Vec<i64>> {
        let ids: Vec<Arc<str>> = (0..count).map(|index| index.to_string().into()).collect();
        let mut times = vec![Vec::new(); count];
        for second in 0..seconds {
            let waiting = ids.iter().zip(&times).enumerate().map(|(index, (id, times))| Waiting {
                id,
                waited_ms: times.last().map_or(i64::MAX, |last| (second - last) * 1_000),
                partitions: times.last().map(|_| 20),
                urgency: urgency(index),
            });
            let turn = next(waiting.collect());
            assert!(turn.len() * 20 <= TURN_PARTITIONS);
            turn.iter().for_each(|id| times[id.parse::<usize>().unwrap()].push(second));
        }
        times
    }

    #[test]
    fn every_group_of_a_large_cluster_is_measured_twice_within_a_minute() {
        for urgency in [|_| Urgency::Usual, |_| Urgency::Unsettled, |index| Urgency::Undecided(index as i64)]
        {
            assert!(measured(5_000, 60, urgency).iter().all(|times| times.len() >= 2));
        }
    }

    #[test]
    fn only_groups_that_need_it_are_measured_between_two_rounds() {
        let times =
            measured(3, 10, |index| [Urgency::Usual, Urgency::Undecided(9), Urgency::Unsettled][index]);
        assert_eq!(times, [vec![0], vec![0, 7], vec![0, 2, 4, 6, 8]]);
    }
}
