//! Makes the obvious shifts: from the fullest broker to the emptiest that may take the partition.
//!
//! This only saves time. The search for chains finds an optimum from any layout, but needs far longer for each step.

use crate::layout::{BrokerIndex, GROUP_PAIR, Layout, Penalty, Shift, TOTAL_PAIR};

/// Levels each group, and then the totals.
pub fn level(layout: &mut Layout, groups: &[&[usize]]) {
    // A single partition is always even.
    for partitions in groups.iter().filter(|partitions| partitions.len() > 1) {
        level_brokers(layout, partitions, Some(layout.placements[partitions[0]].group));
    }
    level_brokers(layout, &groups.concat(), None);
}

/// Levels the counts of one group, or without one the totals. Each broker offers each of its partitions once.
fn level_brokers(layout: &mut Layout, partitions: &[usize], group: Option<usize>) {
    let weight = if group.is_some() { GROUP_PAIR } else { TOTAL_PAIR };
    let level = |layout: &Layout, broker: BrokerIndex| {
        let in_group = group.map_or(0, |group| layout.group_count(group, broker));
        GROUP_PAIR * Penalty::from(in_group) + TOTAL_PAIR * Penalty::from(layout.brokers[broker].count)
    };
    let mut levels: Vec<Penalty> = (0..layout.brokers.len()).map(|broker| level(layout, broker)).collect();
    let mut offered = offered_partitions(layout, partitions);
    let mut emptiest_first: Vec<BrokerIndex> = (0..levels.len()).collect();

    loop {
        emptiest_first.sort_by_key(|broker| levels[*broker]);
        let Some(&from) = emptiest_first.iter().rfind(|broker| !offered[**broker].is_empty()) else { return };
        // With a difference of one, a shift would only exchange the counts.
        let emptier = emptiest_first.partition_point(|to| levels[from] - levels[*to] > weight + weight / 2);
        if emptier == 0 {
            return;
        }

        while let Some(partition) = offered[from].pop() {
            let mut shifts = emptiest_first[..emptier].iter().map(|&to| Shift { partition, from, to });
            let Some(shift) = shifts.find(|shift| layout.is_harmless(*shift) && layout.spreads_group(*shift))
            else {
                continue;
            };
            layout.try_shifts(&[shift], |change| change < 0);
            levels[from] = level(layout, from);
            levels[shift.to] = level(layout, shift.to);
            break;
        }
    }
}

/// Returns the partitions that each broker may give. The one that it would give first is the last.
fn offered_partitions(layout: &Layout, partitions: &[usize]) -> Vec<Vec<usize>> {
    let mut offered = vec![Vec::new(); layout.brokers.len()];
    for &partition in partitions {
        for broker in layout.placements[partition].givers() {
            offered[broker].push(partition);
        }
    }

    // Each broker has its own order, so that they do not all give up the same partitions.
    for (broker, partitions) in offered.iter_mut().enumerate() {
        partitions.sort_by_cached_key(|&partition| {
            (
                layout.holder_penalty(&layout.placements[partition], broker),
                layout.tie_breaker(partition, broker),
            )
        });
    }
    offered
}
