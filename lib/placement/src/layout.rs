//! Assignment of partitions to brokers while a plan is made, and the penalty of each change to it.
//!
//! A [`Layout`] assigns one role: the replicas of each partition, its preferred leader, or the leader's successor.
//! It contains no search. Brokers, racks, partitions and groups are positions in lists here, because searches read
//! them millions of times.

use std::collections::BTreeMap;

/// Position of a broker among all brokers, which are sorted by id.
pub type BrokerIndex = usize;

/// Distance from the goals of a plan. Each weight below exceeds any sum of the lower ones in a chain of shifts.
pub type Penalty = i128;

/// Weight of choosing a replica that is dead or out of sync.
pub const UNAVAILABLE: Penalty = 1 << 108;
/// Weight of each pair of a partition's replicas in one rack.
pub const SHARED_RACK: Penalty = 1 << 94;
/// Weight of a choice that separate racks justify, but even brokers do not.
pub const UNWANTED: Penalty = 1 << 80;
/// Weight of each pair of a group's partitions on one broker. An even group has the fewest pairs.
pub const GROUP_PAIR: Penalty = 1 << 54;
/// Weight of each pair of any partitions on one broker.
pub const TOTAL_PAIR: Penalty = 1 << 28;
/// Weight of giving the role to another broker. For a replica, that is a copy.
pub const CHANGE: Penalty = 1 << 14;
/// Weight that decides between equal numbers of changes.
pub const PREFERENCE: Penalty = 1;

/// Returns true if a change of the penalty is no loss for the goal of this weight and those above it.
pub fn keeps_goals(change: Penalty, down_to: Penalty) -> bool {
    change < down_to / 2
}

/// Brokers that have the role for one partition, and those that may get it.
#[derive(Clone, Debug, Default)]
pub struct Placement {
    /// Set of partitions that should be even by itself, such as a topic.
    pub group: usize,
    /// Brokers that have the role now.
    pub holders: Vec<BrokerIndex>,
    /// Holders that must keep it.
    pub pinned: Vec<BrokerIndex>,
    /// Other brokers that have the data already, each with the penalty of choosing it.
    pub homes: Vec<(BrokerIndex, Penalty)>,
    /// True if receivers may get a copy.
    pub may_copy: bool,
    /// Size of one replica.
    pub bytes: i128,
}

impl Placement {
    /// Returns the holders that may lose the role.
    pub fn givers(&self) -> impl Iterator<Item = BrokerIndex> {
        self.holders.iter().copied().filter(|broker| !self.pinned.contains(broker))
    }

    /// Returns true if the broker does not have the data before the plan runs.
    pub fn needs_copy(&self, broker: BrokerIndex) -> bool {
        self.home_penalty(broker).is_none() && !self.pinned.contains(&broker)
    }

    /// Returns the holders that need a copy.
    pub fn copies(&self) -> impl Iterator<Item = BrokerIndex> {
        self.holders.iter().copied().filter(|broker| self.needs_copy(*broker))
    }

    /// Returns the brokers that lose their replica, but could keep it.
    pub fn former_holders(&self) -> impl Iterator<Item = BrokerIndex> {
        self.homes.iter().map(|(home, _)| *home).filter(|home| !self.holders.contains(home))
    }

    /// Returns true if the plan adds or removes a replica.
    pub fn is_changed(&self) -> bool {
        self.copies().chain(self.former_holders()).next().is_some()
    }

    fn home_penalty(&self, broker: BrokerIndex) -> Option<Penalty> {
        self.homes.iter().find(|(home, _)| *home == broker).map(|(_, penalty)| *penalty)
    }
}

/// Properties and load of one broker.
#[derive(Clone, Debug, Default)]
pub struct BrokerLoad {
    /// A broker without a rack shares it with no other.
    pub rack: Option<usize>,
    /// True if it should carry an even share in the end.
    pub takes_share: bool,
    /// True if it may get copies.
    pub is_receiver: bool,
    /// Bytes that may be copied to it, if known. Replicas that leave add nothing, because they are deleted last.
    pub room: Option<i128>,
    /// Highest `count` that it may reach, unless more separate racks.
    pub max_count: Option<u32>,
    /// Partitions for which it has the role.
    pub count: u32,
    /// Size of these partitions.
    pub bytes: i128,
    /// Part of that size which must be copied.
    pub incoming: i128,
}

impl BrokerLoad {
    /// Returns the penalty of one more partition for the total of this broker.
    pub fn total_penalty(&self) -> Penalty {
        let if_at_limit = if self.is_at_limit() { UNWANTED } else { 0 };
        TOTAL_PAIR * Penalty::from(self.count) + if_at_limit
    }

    /// Returns the penalty that one partition fewer saves for the total of this broker.
    pub fn total_saving(&self) -> Penalty {
        Self { count: self.count.saturating_sub(1), ..*self }.total_penalty()
    }

    fn is_at_limit(&self) -> bool {
        self.max_count.is_some_and(|max_count| self.count >= max_count)
    }

    /// Returns true if one more copy of this size fits.
    pub fn has_room(&self, bytes: i128) -> bool {
        self.room.is_none_or(|room| self.incoming + bytes <= room)
    }
}

/// Transfer of the role for one partition between two brokers.
#[derive(Clone, Copy, Debug)]
pub struct Shift {
    pub partition: usize,
    pub from: BrokerIndex,
    pub to: BrokerIndex,
}

impl Shift {
    /// Returns this shift, and that of another partition in the opposite direction.
    pub fn swapped_with(self, partition: usize) -> [Self; 2] {
        [self, Self { partition, from: self.to, to: self.from }]
    }
}

/// Assignment of one role. Only its methods change the holders, so that the counts stay right.
pub struct Layout {
    pub brokers: Vec<BrokerLoad>,
    pub placements: Vec<Placement>,
    /// Number of partitions of each group on the brokers that have any.
    pub group_counts: Vec<BTreeMap<BrokerIndex, u32>>,
    /// Penalty of each copy.
    pub copy_penalty: Penalty,
}

impl Layout {
    /// Creates a layout without partitions.
    pub fn new(brokers: Vec<BrokerLoad>) -> Self {
        Self { brokers, placements: Vec::new(), group_counts: Vec::new(), copy_penalty: CHANGE }
    }

    /// Adds the next partition.
    pub fn push(&mut self, mut placement: Placement) {
        if self.group_counts.len() <= placement.group {
            self.group_counts.resize_with(placement.group + 1, BTreeMap::new);
        }

        let holders = std::mem::take(&mut placement.holders);
        self.placements.push(placement);
        for broker in holders {
            self.assign(self.placements.len() - 1, broker);
        }
    }

    /// Makes a broker a holder.
    pub fn assign(&mut self, partition: usize, broker: BrokerIndex) {
        self.placements[partition].holders.push(broker);
        self.count(partition, broker, 1);
    }

    /// Takes the role from a holder.
    pub fn release(&mut self, partition: usize, broker: BrokerIndex) {
        self.placements[partition].holders.retain(|holder| *holder != broker);
        self.count(partition, broker, -1);
    }

    fn count(&mut self, partition: usize, broker: BrokerIndex, change: i32) {
        let placement = &self.placements[partition];
        let in_group = self.group_counts[placement.group].entry(broker).or_default();
        *in_group = in_group.saturating_add_signed(change);
        if *in_group == 0 {
            self.group_counts[placement.group].remove(&broker);
        }

        let load = &mut self.brokers[broker];
        let bytes = placement.bytes * i128::from(change);
        load.count = load.count.saturating_add_signed(change);
        load.bytes += bytes;
        if placement.needs_copy(broker) {
            load.incoming += bytes;
        }
    }

    /// Returns the number of a group's partitions on a broker.
    pub fn group_count(&self, group: usize, broker: BrokerIndex) -> u32 {
        self.group_counts[group].get(&broker).copied().unwrap_or(0)
    }

    /// Returns the partitions that may change, group by group. The order is scattered, so that names decide nothing.
    pub fn movable(&self) -> Vec<usize> {
        let mut keyed = Vec::new();
        for (partition, placement) in self.placements.iter().enumerate() {
            if placement.givers().next().is_some() {
                keyed.push((scatter(placement.group), scatter(partition), partition));
            }
        }
        keyed.sort_unstable();
        keyed.into_iter().map(|(_, _, partition)| partition).collect()
    }

    /// Returns true if the broker may become a holder now.
    pub fn may_take(&self, placement: &Placement, broker: BrokerIndex) -> bool {
        let load = &self.brokers[broker];
        let may_get_copy = placement.may_copy && load.is_receiver && load.has_room(placement.bytes);
        (may_get_copy || placement.home_penalty(broker).is_some()) && !placement.holders.contains(&broker)
    }

    /// Returns the penalty of one more holder in a rack, after the holder `leaving` has left.
    pub fn rack_penalty(&self, placement: &Placement, rack: Option<usize>, leaving: BrokerIndex) -> Penalty {
        let mut penalty = 0;
        if rack.is_some() {
            for &holder in &placement.holders {
                if holder != leaving && self.brokers[holder].rack == rack {
                    penalty += SHARED_RACK;
                }
            }
        }
        penalty
    }

    /// Returns the penalty of a holder for its partition alone, whatever the load of the broker.
    pub fn holder_penalty(&self, placement: &Placement, broker: BrokerIndex) -> Penalty {
        placement.home_penalty(broker).unwrap_or(self.copy_penalty)
            + self.rack_penalty(placement, self.brokers[broker].rack, broker)
    }

    /// Returns true if the taker may have the partition, and that harms no goal above even brokers.
    pub fn is_harmless(&self, Shift { partition, from, to }: Shift) -> bool {
        let placement = &self.placements[partition];
        if !self.may_take(placement, to) || self.brokers[to].is_at_limit() {
            return false;
        }
        let of_taker = placement.home_penalty(to).unwrap_or(self.copy_penalty)
            + self.rack_penalty(placement, self.brokers[to].rack, from);
        keeps_goals(of_taker - self.holder_penalty(placement, from), UNWANTED)
    }

    /// Returns true if a shift leaves its group at least as even as it is.
    pub fn spreads_group(&self, Shift { partition, from, to }: Shift) -> bool {
        let group = self.placements[partition].group;
        self.group_count(group, from) > self.group_count(group, to)
    }

    /// Returns a key for equal choices. It keeps the same brokers from always sharing their partitions.
    pub fn tie_breaker(&self, partition: usize, broker: BrokerIndex) -> u64 {
        scatter(partition * self.brokers.len() + broker)
    }

    /// Returns the penalty that [    /// Returns the penalty that [`Self::assign`] would add.
    pub fn assignment_penalty(&self, partition: usize, broker: BrokerIndex) -> Penalty {
        let placement = &self.placements[partition];
        self.holder_penalty(placement, broker)
            + GROUP_PAIR * Penalty::from(self.group_count(placement.group, broker))
            + self.brokers[broker].total_penalty()
    }

    /// Makes all shifts if they are allowed and the change of the penalty is accepted, and otherwise none.
    pub fn try_shifts(&mut self, shifts: &[Shift], accepts: impl FnOnce(Penalty) -> bool) -> bool {
        let mut change = 0;
        let mut made = 0;
        for &Shift { partition, from, to } in shifts {
            let placement = &self.placements[partition];
            if !placement.givers().any(|giver| giver == from) || !self.may_take(placement, to) {
                break;
            }
            self.release(partition, from);
            change += self.assignment_penalty(partition, to) - self.assignment_penalty(partition, from);
            self.assign(partition, to);
            made += 1;
        }
        if made == shifts.len() && accepts(change) {
            return true;
        }

        for shift in shifts[..made].iter().rev() {
            self.release(shift.partition, shift.to);
            self.assign(shift.partition, shift.from);
        }
        false
    }
}

/// Maps numbers to distinct keys whose order looks random, and is the same on every machine.
pub fn scatter(number: usize) -> u64 {
    /// 2^64 divided by the golden ratio.
    const MULTIPLIER: u64 = 0x9e37_79b9_7f4a_7c15;
    let product = (number as u64).wrapping_mul(MULTIPLIER);
    (product ^ (product >> 32)).wrapping_mul(MULTIPLIER)
}
