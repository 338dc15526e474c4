//! Placement of the replicas of new partitions over racks and brokers (Kafka: `StripedReplicaPlacer`).
//!
//! ```text
//! racks  a: 1 2   b: 3 4        partition 0: 1 3 ...   partition 1: 3 2 ...   partition 2: 2 4 ...
//! ```
//! The leader is an unfenced broker of the current rack. The other replicas are placed in the following racks. The next
//! partition starts with the next rack and its next broker. The caller excludes brokers that are shutting down, and
//! chooses the first ISR.

use std::collections::BTreeMap;

use kr_wire::ids::NodeId;
use rand_chacha::ChaCha8Rng;

use crate::chance::{below, shuffle};

/// Broker on which replicas can be placed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UsableBroker {
    /// Broker id.
    pub id: NodeId,
    /// Rack. All brokers without a rack form a rack of their own.
    pub rack: Option<String>,
    /// True if the broker is fenced. It can then get followers but no leaders.
    pub fenced: bool,
}

/// Reason why replicas cannot be placed. Clients receive INVALID_REPLICATION_FACTOR or INVALID_PARTITIONS.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PlacementError {
    /// There are fewer brokers than replicas.
    #[error("unable to place {wanted} replicas of a partition: only {registered} brokers are registered")]
    TooFewBrokers {
        /// Number of requested replicas.
        wanted: usize,
        /// Number of available brokers.
        registered: usize,
    },
    /// All brokers are fenced, so none can be the leader.
    #[error("unable to place replicas: all brokers are fenced")]
    AllFenced,
}

/// Brokers of a rack in a circular order. Each partition starts with the next one.
#[derive(Debug)]
struct BrokerRotation {
    brokers: Vec<NodeId>,
    partition_number: usize,
    index: usize,
    offset: usize,
}

impl BrokerRotation {
    fn new(mut brokers: Vec<NodeId>, rng: &mut ChaCha8Rng) -> Self {
        brokers.sort_unstable();
        let offset = below(rng, brokers.len());
        Self { brokers, partition_number: 0, index: 0, offset }
    }

    /// Returns the next broker for the partition with this number. Each broker is returned at most once per
    /// partition.
    fn next(&mut self, partition_number: usize) -> Option<NodeId> {
        if self.brokers.is_empty() {
            return None;
        }
        if self.partition_number != partition_number {
            self.partition_number = partition_number;
            self.index = 0;
            self.offset = (self.offset + 1) % self.brokers.len();
        }
        if self.index >= self.brokers.len() {
            return None;
        }
        let broker = self.brokers[(self.index + self.offset) % self.brokers.len()];
        self.index += 1;
        Some(broker)
    }
}

#[derive(Debug)]
struct Rack {
    unfenced: BrokerRotation,
    fenced: BrokerRotation,
}

/// Places the replicas of partitions one after another.
#[derive(Debug)]
pub struct Placer {
    racks: Vec<Rack>,
    /// Index of the rack with which the next partition starts.
    first_rack: usize,
    /// Number of the current partition, starting at 1. Each rotation stores the number of the last partition that used
    /// it.
    partition_number: usize,
    brokers: usize,
    unfenced: usize,
    since_shuffle: usize,
}

impl Placer {
    /// Groups the brokers by rack, and chooses random start positions.
    pub fn new(brokers: impl IntoIterator<Item = UsableBroker>, rng: &mut ChaCha8Rng) -> Self {
        let mut by_rack: BTreeMap<Option<String>, (Vec<NodeId>, Vec<NodeId>)> = BTreeMap::new();
        for broker in brokers {
            let (unfenced, fenced) = by_rack.entry(broker.rack).or_default();
            if broker.fenced { fenced } else { unfenced }.push(broker.id);
        }
        let unfenced = by_rack.values().map(|rack| rack.0.len()).sum();
        let fenced: usize = by_rack.values().map(|rack| rack.1.len()).sum();
        let racks: Vec<Rack> = by_rack
            .into_values()
            .map(|(unfenced, fenced)| Rack {
                unfenced: BrokerRotation::new(unfenced, rng),
                fenced: BrokerRotation::new(fenced, rng),
            })
            .collect();
        let first_rack = below(rng, racks.len());
        Self {
            racks,
            first_rack,
            partition_number: 0,
            brokers: unfenced + fenced,
            unfenced,
            since_shuffle: 0,
        }
    }

    /// Places `partitions` partitions with `replicas` replicas each. The first replica is the leader.
    ///
    /// # Errors
    /// There are fewer brokers than replicas, or no unfenced broker.
    pub fn place(
        &mut self,
        partitions: usize,
        replicas: usize,
        rng: &mut ChaCha8Rng,
    ) -> Result<Vec<Vec<NodeId>>, PlacementError> {
        if self.brokers < replicas {
            return Err(PlacementError::TooFewBrokers { wanted: replicas, registered: self.brokers });
        }
        if self.unfenced == 0 {
            return Err(PlacementError::AllFenced);
        }
        Ok((0..partitions).map(|_| self.place_one(replicas, rng)).collect())
    }

    /// Chooses the replicas of the next partition, one rack after the other. The first is the leader, which is
    /// unfenced. The partition after it starts one rack further.
    fn place_one(&mut self, replicas: usize, rng: &mut ChaCha8Rng) -> Vec<NodeId> {
        // Without a shuffle after each round of the brokers, the same lists of replicas would repeat.
        if self.since_shuffle == self.unfenced && self.unfenced > 1 {
            self.shuffle(rng);
        }
        // For each new partition, the racks offer all their brokers again, each of them once.
        self.partition_number += 1;

        let mut placed = Vec::with_capacity(replicas);
        let leader_rack = self.place_leader(&mut placed);
        self.place_followers(&mut placed, replicas, leader_rack);

        self.first_rack = (self.first_rack + 1) % self.racks.len();
        self.since_shuffle += 1;
        placed
    }

    /// Adds an unfenced broker of the first rack in turn that has one. Returns the index of this rack.
    fn place_leader(&mut self, placed: &mut Vec<NodeId>) -> Option<usize> {
        for step in 0..self.racks.len() {
            let rack = (self.first_rack + step) % self.racks.len();
            if let Some(leader) = self.racks[rack].unfenced.next(self.partition_number) {
                placed.push(leader);
                return Some(rack);
            }
        }
        None
    }

    /// Adds one broker of each rack in turn, until there are `replicas` or no rack has a broker left. A rack offers its
    /// unfenced brokers first.
    fn place_followers(&mut self, placed: &mut Vec<NodeId>, replicas: usize, leader_rack: Option<usize>) {
        let rack_count = self.racks.len();
        let mut exhausted_in_a_row = 0;
        for step in 0.. {
            if placed.len() >= replicas || exhausted_in_a_row > rack_count {
                break;
            }
            let rack = (self.first_rack + step) % rack_count;
            // The leader is the replica of its rack in the first round.
            let is_first_round = step < rack_count;
            if is_first_round && Some(rack) == leader_rack {
                continue;
            }

            let Rack { unfenced, fenced } = &mut self.racks[rack];
            match unfenced.next(self.partition_number).or_else(|| fenced.next(self.partition_number)) {
                Some(broker) => {
                    placed.push(broker);
                    exhausted_in_a_row = 0;
                }
                None => exhausted_in_a_row += 1,
            }
        }
    }

    fn shuffle(&mut self, rng: &mut ChaCha8Rng) {
        shuffle(rng, &mut self.racks);
        for rack in &mut self.racks {
            shuffle(rng, &mut rack.unfenced.brokers);
            shuffle(rng, &mut rack.fenced.brokers);
        }
        self.since_shuffle = 0;
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use rand_chacha::rand_core::SeedableRng;

    use super::*;

    fn broker(id: i32, rack: Option<&str>, fenced: bool) -> UsableBroker {
        UsableBroker { id: NodeId(id), rack: rack.map(str::to_owned), fenced }
    }

    fn place(brokers: &[UsableBroker], partitions: usize, replicas: usize, seed: u64) -> Vec<Vec<NodeId>> {
        let mut rng = ChaCha8Rng::seed_from_u64(seed);
        Placer::new(brokers.iter().cloned(), &mut rng).place(partitions, replicas, &mut rng).unwrap()
    }

    #[test]
    fn replicas_are_on_distinct_brokers() {
        let brokers: Vec<_> = (1..=5).map(|id| broker(id, None, id == 4)).collect();
        for seed in 0..50 {
            for replicas in 1..=5 {
                for placed in place(&brokers, 20, replicas, seed) {
                    assert_eq!(placed.len(), replicas);
                    assert_eq!(placed.iter().collect::<BTreeSet<_>>().len(), replicas, "{placed:?}");
                    assert_ne!(placed[0], NodeId(4), "a fenced broker leads");
                }
            }
        }
    }

    #[test]
    fn replicas_spread_over_racks() {
        let racks = ["a", "b", "c"];
        let brokers: Vec<_> = (0..6).map(|id| broker(id, Some(racks[id as usize % 3]), false)).collect();
        for seed in 0..50 {
            for placed in place(&brokers, 12, 3, seed) {
                let used: BTreeSet<i32> = placed.iter().map(|id| id.0 % 3).collect();
                assert_eq!(used.len(), 3, "{placed:?}");
            }
        }
    }

    #[test]
    fn leaders_are_spread_evenly() {
        let brokers: Vec<_> = (1..=3).map(|id| broker(id, None, false)).collect();
        for seed in 0..20 {
            let mut leads = BTreeMap::new();
            for placed in place(&brokers, 300, 3, seed) {
                *leads.entry(placed[0]).or_insert(0) += 1;
            }
            assert_eq!(leads.values().copied().collect::<Vec<i32>>(), [100, 100, 100]);
        }
    }

    #[test]
    fn followers_can_be_placed_in_a_rack_of_fenced_brokers() {
        let brokers = [broker(1, Some("a"), false), broker(2, Some("b"), true)];
        for placed in place(&brokers, 6, 2, 7) {
            assert_eq!(placed, [NodeId(1), NodeId(2)]);
        }
    }

    #[test]
    fn placement_fails_with_too_few_or_only_fenced_brokers() {
        let mut rng = ChaCha8Rng::seed_from_u64(1);
        let few = Placer::new([broker(1, None, false)], &mut rng).place(1, 2, &mut rng);
        assert_eq!(few, Err(PlacementError::TooFewBrokers { wanted: 2, registered: 1 }));
        let fenced = Placer::new([broker(1, None, true)], &mut rng).place(1, 1, &mut rng);
        assert_eq!(fenced, Err(PlacementError::AllFenced));
    }

    #[test]
    fn same_seed_gives_the_same_placement() {
        let brokers: Vec<_> = (1..=7).map(|id| broker(id, None, false)).collect();
        assert_eq!(place(&brokers, 40, 3, 9), place(&brokers, 40, 3, 9));
    }
}
