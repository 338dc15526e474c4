//! Makes the bytes on the brokers even: as the goal of a plan, or among choices that are equal by count.
//!
//! This is bin packing, which has no quick exact method. The search shifts single replicas, and swaps pairs.

use std::cmp::{Ordering, Reverse};

use crate::layout::{BrokerIndex, CHANGE, Layout, Shift, UNWANTED, keeps_goals, scatter};

/// Distance from the mean up to which a broker is even.
const EVEN_PERCENT: i128 = 5;
/// Distance that a plan aims for. It is smaller, so that the next plan is still empty after further writes.
const TARGET_PERCENT: i128 = 2;
/// Difference of two sizes below which the choice between them does not matter.
const SIMILAR_PERCENT: i128 = 10;
/// Number of replicas from one list that are tried for a swap.
const SWAP_CANDIDATES: usize = 32;
/// Number of times that each planned copy is reconsidered.
const TIE_ROUNDS: usize = 2;

/// Bytes that a broker would have if all were equal.
#[derive(Clone, Copy)]
struct FairShare(i128);

impl FairShare {
    fn new(layout: &Layout) -> Self {
        Self::among(sharing_bytes(layout))
    }

    fn among(bytes: impl Iterator<Item = i128> + Clone) -> Self {
        Self(bytes.clone().sum::<i128>() / bytes.count().max(1) as i128)
    }

    /// Returns the distance of a broker's bytes beyond the allowed percentage, in hundredths of a byte.
    fn excess(self, bytes: i128, percent: i128) -> i128 {
        ((bytes - self.0).abs() * 100 - self.0 * percent).max(0)
    }

    fn is_even(self, mut bytes: impl Iterator<Item = i128>) -> bool {
        bytes.all(|bytes| self.excess(bytes, EVEN_PERCENT) == 0)
    }
}

/// Returns the bytes of each broker that takes a share.
fn sharing_bytes(layout: &Layout) -> impl Iterator<Item = i128> + Clone {
    layout.brokers.iter().filter(|load| load.takes_share).map(|load| load.bytes)
}

/// Returns true if brokers with these bytes are so close to their mean that [`balance`] would leave them alone.
pub fn are_even(bytes: impl Iterator<Item = i128> + Clone) -> bool {
    FairShare::among(bytes.clone()).is_even(bytes)
}

/// Kinds of shifts that a pass over the partitions makes.
#[derive(Clone, Copy)]
enum Pass {
    /// Like `WithinShare`, and the topic does not become less even.
    SpreadTopics,
    /// Neither broker passes its fair share, so that no byte is copied in vain.
    WithinShare,
    /// The two brokers become more equal.
    Any,
}

/// Shifts replicas until the bytes of all brokers are even, or no shift or swap helps.
pub fn balance(layout: &mut Layout) {
    let share = FairShare::new(layout);
    if share.is_even(sharing_bytes(layout)) {
        return;
    }

    // All replicas below this size together make up less than the target distance.
    let all_bytes: i128 = layout.placements.iter().map(|placement| placement.bytes).sum();
    let min_bytes = (all_bytes / layout.placements.len().max(1) as i128 * TARGET_PERCENT / 100).max(1);
    let mut largest_first: Vec<usize> = (0..layout.placements.len()).collect();
    largest_first.retain(|partition| layout.placements[*partition].bytes >= min_bytes);
    largest_first
        .sort_by_cached_key(|&partition| (Reverse(layout.placements[partition].bytes), scatter(partition)));

    // Each step lowers the sum of the squares of the brokers' bytes, so these loops end.
    let mut balancer = ByteBalancer { layout, share, min_bytes, largest_first };
    while balancer.shift_replicas(Pass::SpreadTopics) {}
    while balancer.shift_replicas(Pass::WithinShare) {}
    while !share.is_even(sharing_bytes(balancer.layout))
        && (balancer.shift_replicas(Pass::Any) || balancer.swap_replicas())
    {}
}

struct ByteBalancer<'a> {
    layout: &'a mut Layout,
    share: FairShare,
    /// Smallest gain that is worth a copy.
    min_bytes: i128,
    largest_first: Vec<usize>,
}

impl ByteBalancer<'_> {
    /// Shifts at most one replica of each partition. Returns false if it found none.
    fn shift_replicas(&mut self, pass: Pass) -> bool {
        let mut has_shifted = false;
        let mut takers = self.emptiest_first();
        for &partition in &self.largest_first {
            let Some(shift) = self.best_shift(partition, &takers, pass) else { continue };
            if self.layout.try_shifts(&[shift], |change| keeps_goals(change, UNWANTED)) {
                has_shifted = true;
                takers.sort_by_key(|broker| self.layout.brokers[*broker].bytes);
            }
        }
        has_shifted
    }

    fn emptiest_first(&self) -> Vec<BrokerIndex> {
        let brokers = &self.layout.brokers;
        let mut sharing: Vec<BrokerIndex> =
            (0..brokers.len()).filter(|broker| brokers[*broker].takes_share).collect();
        sharing.sort_unstable_by_key(|broker| (brokers[*broker].bytes, *broker));
        sharing
    }

    /// Returns the helpful shift between the brokers that differ the most.
    fn best_shift(&self, partition: usize, takers: &[BrokerIndex], pass: Pass) -> Option<Shift> {
        let placement = &self.layout.placements[partition];
        let to_emptiest = placement.givers().filter_map(|from| {
            let shifts = takers.iter().map(|&to| Shift { partition, from, to });
            let mut helpful = shifts.take_while(|shift| self.helps(*shift, placement.bytes, pass));
            helpful.find(|shift| self.is_allowed(*shift, pass))
        });
        to_emptiest
            .max_by_key(|shift| self.layout.brokers[shift.from].bytes - self.layout.brokers[shift.to].bytes)
    }

    /// Returns true if moving so many bytes between the brokers of a shift is worth a copy.
    fn helps(&self, shift: Shift, bytes: i128, pass: Pass) -> bool {
        let share = self.share.0;
        let is_beyond_target = |distance: i128| distance * 100 > share * TARGET_PERCENT;
        let surplus = self.layout.brokers[shift.from].bytes - share;
        let deficit = share - self.layout.brokers[shift.to].bytes;
        let gap = surplus + deficit;

        let is_needed = is_beyond_target(gap) && is_beyond_target(surplus.max(deficit));
        let narrows_gap = bytes.min(gap - bytes) >= self.min_bytes;
        let passes_share = is_beyond_target(bytes - surplus.min(deficit));
        is_needed && narrows_gap && (matches!(pass, Pass::Any) || !passes_share)
    }

    fn is_allowed(&self, shift: Shift, pass: Pass) -> bool {
        self.layout.is_harmless(shift)
            && (!matches!(pass, Pass::SpreadTopics) || self.layout.spreads_group(shift))
    }

    /// Swaps large replicas of full brokers for smaller ones of emptier brokers. Returns false if it found none.
    fn swap_replicas(&mut self) -> bool {
        let mut held = partitions_by_broker(self.layout, &self.largest_first);
        for partitions in &mut held {
            partitions.truncate(SWAP_CANDIDATES);
        }

        let brokers = self.emptiest_first();
        let mut has_swapped = false;
        for (rank, &from) in brokers.iter().enumerate().rev() {
            for &to in &brokers[..rank] {
                for &partition in &held[from] {
                    has_swapped |= self.swap(Shift { partition, from, to }, &held[to]);
                }
            }
        }
        has_swapped
    }

    fn swap(&mut self, shift: Shift, partners: &[usize]) -> bool {
        if !self.helps(shift, self.min_bytes, Pass::Any) || !self.is_allowed(shift, Pass::Any) {
            return false;
        }
        // Smaller partners come first, because they gain more and cost less.
        partners.iter().rev().any(|&partner| {
            let bytes = self.layout.placements[shift.partition].bytes - self.layout.placements[partner].bytes;
            self.helps(shift, bytes, Pass::Any)
                && self
                    .layout
                    .try_shifts(&shift.swapped_with(partner), |change| keeps_goals(change, UNWANTED))
        })
    }
}

/// Returns those of the partitions that each broker holds, in their order.
fn partitions_by_broker(layout: &Layout, partitions: &[usize]) -> Vec<Vec<usize>> {
    let mut held = vec![Vec::new(); layout.brokers.len()];
    for &partition in partitions {
        for &broker in &layout.placements[partition].holders {
            held[broker].push(partition);
        }
    }
    held
}

/// Replaces planned changes with others that are as good by count, and leave the disks more even or copy fewer bytes.
pub fn break_ties(layout: &mut Layout) {
    let Some(first) = layout.placements.first() else { return };
    if layout.placements.iter().all(|placement| are_similar(placement.bytes, first.bytes)) {
        return;
    }

    let share = FairShare::new(layout);
    let all: Vec<usize> = (0..layout.placements.len()).collect();
    for _ in 0..TIE_ROUNDS {
        let held = partitions_by_broker(layout, &all);
        let changed: Vec<usize> =
            all.iter().copied().filter(|index| layout.placements[*index].is_changed()).collect();
        for &partition in &changed {
            reconsider(layout, share, partition, &held, &changed);
        }
    }
}

/// Tries the alternatives to the planned change of one partition. `held` has the partitions of each broker.
fn reconsider(
    layout: &mut Layout,
    share: FairShare,
    partition: usize,
    held: &[Vec<usize>],
    changed: &[usize],
) {
    let placement = layout.placements[partition].clone();
    for from in placement.givers() {
        let shift_to = |to| Shift { partition, from, to };

        // Another broker gives or gets this replica.
        for to in 0..layout.brokers.len() {
            let exchanges_counts = layout.brokers[to].count + 1 == layout.brokers[from].count;
            if exchanges_counts && placement.needs_copy(from) == placement.needs_copy(to) {
                try_tie(layout, share, shift_to(to), None);
            }
        }
        if !placement.needs_copy(from) {
            continue;
        }

        // This replica stays where it was, and another one moves instead.
        for to in placement.former_holders() {
            for &partner in neighbours(&held[to], partition) {
                try_tie(layout, share, shift_to(to), Some(partner));
            }
        }

        // Two copies exchange their receivers.
        for &partner in neighbours(changed, partition) {
            let Some(to) = layout.placements[partner].copies().next() else { continue };
            try_tie(layout, share, shift_to(to), Some(partner));
        }
    }
}

/// Returns the part of a sorted list around a partition. It has those of the same topic, which swap most easily.
fn neighbours(partitions: &[usize], partition: usize) -> &[usize] {
    let start = partitions.partition_point(|other| *other < partition).saturating_sub(SWAP_CANDIDATES / 2);
    &partitions[start..partitions.len().min(start + SWAP_CANDIDATES)]
}

fn are_similar(bytes: i128, other_bytes: i128) -> bool {
    (bytes - other_bytes).abs() * 100 <= bytes * SIMILAR_PERCENT
}

/// Makes a shift, or its swap with a partner, if that is better by bytes and no worse by count.
fn try_tie(layout: &mut Layout, share: FairShare, shift: Shift, partner: Option<usize>) {
    let given = layout.placements[shift.partition].bytes;
    let taken = partner.map_or(0, |partner| layout.placements[partner].bytes);
    if are_similar(given, taken) {
        return;
    }

    // The broker that is further from its share matters first.
    let distances = |bytes: i128| {
        let of_giver = share.excess(layout.brokers[shift.from].bytes - bytes, TARGET_PERCENT);
        let of_taker = share.excess(layout.brokers[shift.to].bytes + bytes, TARGET_PERCENT);
        (of_giver.max(of_taker), of_giver.min(of_taker))
    };
    let is_better = match distances(given - taken).cmp(&distances(0)) {
        Ordering::Less => true,
        Ordering::Equal => {
            partner.is_some() && taken < given && !layout.placements[shift.partition].needs_copy(shift.to)
        }
        Ordering::Greater => false,
    };
    if !is_better {
        return;
    }

    let is_as_good = |change| keeps_goals(change, CHANGE);
    match partner {
        Some(partner) => layout.try_shifts(&shift.swapped_with(partner), is_as_good),
        None => layout.try_shifts(&[shift], is_as_good),
    };
}
