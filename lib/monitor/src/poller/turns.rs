//! Order in which all groups of a cluster are measured. Pure.
//!
//! Each turn takes the groups that have waited longest. A part of it is reserved for groups that need a closer look, so
//! that their verdict does not wait for the next round.

use std::cmp::Reverse;
use std::sync::Arc;

/// Number of partitions in a turn, which then transfers 1 to 1.5 MB.
const TURN_PARTITIONS: usize = 7_500;
/// Part of them that is reserved for a closer look.
const RESERVED_PARTITIONS: usize = 1_000;
/// Cost of describing a group, in partitions.
const GROUP_COST: usize = 3;
/// Number of partitions that a group is assumed to consume before any has been measured.
const ASSUMED_PARTITIONS: usize = 100;
/// Minimum duration of a round through all groups.
const ROUND_MIN_MS: i64 = 10_000;
/// Number of partitions by which a round takes one millisecond longer. This limits the load of a large cluster.
const PARTITIONS_PER_MS: usize = 4;
/// Time by which a group may be measured before it is due.
const EARLY_MS: i64 = ROUND_MIN_MS / 4;
/// Time after which a group without a verdict gets a closer look.
const UNDECIDED_WAIT_MS: i64 = 6_500;
/// Time after which a rebalancing group gets a closer look.
const UNSETTLED_WAIT_MS: i64 = 1_500;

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

impl Waiting<'_> {
    /// Returns true if the group needs a closer look now.
    fn is_urgent(&self) -> bool {
        match self.urgency {
            Urgency::Usual => false,
            Urgency::Undecided(_) => self.waited_ms >= UNDECIDED_WAIT_MS,
            Urgency::Unsettled => self.waited_ms >= UNSETTLED_WAIT_MS,
        }
    }
}

/// Returns the groups of the next turn; none if no group is due. A group is due if it has waited for a round, which is
/// the time in which all groups are measured once.
pub(super) fn next(mut groups: Vec<Waiting<'_>>) -> Vec<Arc<str>> {
    // Costs are counted in partitions. A group whose partitions are not known yet counts as an average one.
    let average = average_partitions(&groups);
    let cost = |group: &Waiting<'_>| GROUP_COST + group.partitions.unwrap_or(average);
    let total_cost: usize = groups.iter().map(cost).sum();
    let round_ms = ROUND_MIN_MS.max((total_cost / PARTITIONS_PER_MS) as i64);

    // Groups that are nearly due join those that are, because they share the requests.
    let is_any_due = groups.iter().any(|group| group.waited_ms >= round_ms);
    let may_join = |group: &Waiting<'_>| is_any_due && group.waited_ms >= round_ms - EARLY_MS;
    groups.retain(|group| group.is_urgent() || may_join(group));

    // Urgent groups fill their reserved part first.
    let mut turn = Vec::new();
    let mut turn_cost = 0;
    let mut remaining = Vec::new();
    groups.sort_by_key(|group| Reverse((group.urgency, group.waited_ms)));
    for group in groups {
        if group.is_urgent() && turn_cost < RESERVED_PARTITIONS {
            turn_cost += cost(&group);
            turn.push(Arc::clone(group.id));
        } else {
            remaining.push(group);
        }
    }

    // The rest of the turn goes to the groups that have waited longest.
    remaining.sort_by_key(|group| Reverse(group.waited_ms));
    for group in remaining {
        if may_join(&group) && turn_cost < TURN_PARTITIONS {
            turn_cost += cost(&group);
            turn.push(Arc::clone(group.id));
        }
    }
    turn
}

/// Returns the average number of partitions of the groups for which it is known.
fn average_partitions(groups: &[Waiting<'_>]) -> usize {
    let counts = groups.iter().filter_map(|group| group.partitions);
    let sum: usize = counts.clone().sum();
    sum.checked_div(counts.count()).unwrap_or(ASSUMED_PARTITIONS)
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
