//! Chooses the moves that empty one log directory of a broker, or balance all of them.
//!
//! The share of a directory follows the size of its volume. Offline and cordoned directories get nothing. A running move
//! counts at its target. The review checks the free space again.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use kr_client::admin::{LogDir, TopicPartition};
use kr_wire::ids::NodeId;

use crate::cluster::disks::{Directory, Space, online};
use crate::cluster::log_dirs::check_directory;
use crate::error::OpsError;

/// Ratio between the loads of two directories up to which a copy is not worth its cost.
const TOLERATED_RATIO: f64 = 1.05;

/// New directory of each replica that moves.
pub type DirectoryPlan = BTreeMap<TopicPartition, String>;

/// Returns the moves that empty the directory at `path`. They include the running moves out of it, and cancel those into it.
pub fn drain(broker: NodeId, path: &str, dirs: &[LogDir]) -> Result<DirectoryPlan, OpsError> {
    check_directory(broker, path, dirs)?;
    Layout::new(&online(dirs)).drain(path).ok_or_else(|| {
        OpsError::failed(format!(
            "cannot empty {path}: broker {broker} has no other log directory that accepts replicas"
        ))
        .hint(format!("to move them to other brokers, use `kr reassign plan drain {broker}`"))
    })
}

/// Returns the moves that balance the bytes in the directories that take replicas.
pub fn rebalance(dirs: &[LogDir]) -> DirectoryPlan {
    Layout::new(&online(dirs)).rebalance()
}

/// Replica with the indexes of its current and its planned directory.
#[derive(Clone, Copy)]
struct Replica<'a> {
    partition: &'a TopicPartition,
    bytes: i128,
    current: usize,
    planned: usize,
    is_moving: bool,
}

/// Planned content of a directory.
struct Load {
    bytes: i128,
    replicas: usize,
    /// Size of the volume, or 1 if a size is unknown.
    capacity: f64,
    /// Bytes that can still be copied here. All copies run at once, so a replica that leaves adds nothing.
    room: i128,
}

impl Load {
    fn fill_with(&self, more_bytes: i128) -> f64 {
        (self.bytes + more_bytes) as f64 / self.capacity
    }
}

struct Layout<'a> {
    dirs: &'a [Directory],
    loads: Vec<Load>,
    /// The largest comes first.
    replicas: Vec<Replica<'a>>,
}

impl<'a> Layout<'a> {
    fn new(dirs: &'a [Directory]) -> Self {
        let knows_sizes = dirs.iter().all(|dir| dir.space.is_some());
        let loads = dirs.iter().map(|dir| Load {
            bytes: 0,
            replicas: 0,
            capacity: dir.space.filter(|_| knows_sizes).map_or(1.0, |space| space.total as f64),
            room: dir.space.map_or(u64::MAX, Space::room).into(),
        });
        let mut loads: Vec<Load> = loads.collect();

        let mut replicas = Vec::new();
        for (current, dir) in dirs.iter().enumerate() {
            for (partition, &bytes) in &dir.replicas {
                let future = dirs.iter().position(|dir| dir.future_replicas.contains_key(partition));
                let planned = future.unwrap_or(current);
                let copied = future.map_or(bytes, |future| dirs[future].future_replicas[partition]);
                loads[planned].bytes += i128::from(bytes);
                loads[planned].replicas += 1;
                loads[planned].room -= i128::from(bytes.saturating_sub(copied));
                replicas.push(Replica {
                    partition,
                    bytes: bytes.into(),
                    current,
                    planned,
                    is_moving: future.is_some(),
                });
            }
        }
        replicas.sort_by_key(|replica| Reverse(replica.bytes));
        Self { dirs, loads, replicas }
    }

    /// Returns `None` if a replica has nowhere to go.
    fn drain(mut self, path: &str) -> Option<DirectoryPlan> {
        let drained = self.dirs.iter().position(|dir| dir.path == path)?;
        let mut plan = DirectoryPlan::new();
        for index in 0..self.replicas.len() {
            let replica = self.replicas[index];
            let target = match (replica.current == drained, replica.planned == drained) {
                (false, false) => continue,
                (true, false) => replica.planned,
                (false, true) => replica.current,
                (true, true) => self.best_target(replica)?,
            };
            self.assign(index, target);
            plan.insert(replica.partition.clone(), self.dirs[target].path.clone());
        }
        Some(plan)
    }

    /// Returns the least loaded other directory that has room, or else the one with the most room.
    fn best_target(&self, replica: Replica<'_>) -> Option<usize> {
        let others = || self.open_dirs().filter(|dir| *dir != replica.current);
        if replica.bytes == 0 {
            return others().min_by_key(|dir| self.loads[*dir].replicas);
        }

        let fill = |dir: &usize| self.loads[*dir].fill_with(replica.bytes);
        let with_room = others().filter(|dir| self.loads[*dir].room >= replica.bytes);
        with_room
            .min_by(|one, other| fill(one).total_cmp(&fill(other)))
            .or_else(|| others().max_by_key(|dir| self.loads[*dir].room))
    }

    fn rebalance(mut self) -> DirectoryPlan {
        // Each move lowers the imbalance, so no layout occurs twice.
        while let Some((index, target)) = self.best_move() {
            self.assign(index, target);
        }

        let moved =
            self.replicas.iter().filter(|replica| !replica.is_moving && replica.planned != replica.current);
        moved.map(|replica| (replica.partition.clone(), self.dirs[replica.planned].path.clone())).collect()
    }

    /// Returns the indexes of the replica and the directory whose move lowers the imbalance most.
    fn best_move(&self) -> Option<(usize, usize)> {
        let mut best = None;
        let mut best_gain = 0.0;
        for (index, replica) in self.replicas.iter().enumerate() {
            if replica.is_moving || self.dirs[replica.current].is_cordoned {
                continue;
            }
            for target in self.open_dirs() {
                let gain = self.gain(replica, target);
                if gain > best_gain {
                    best = Some((index, target));
                    best_gain = gain;
                }
            }
        }
        best
    }

    /// Returns the amount by which a move lowers the imbalance, which is the sum of bytes² / capacity of all directories.
    fn gain(&self, replica: &Replica<'_>, target: usize) -> f64 {
        let from = &self.loads[replica.planned];
        let to = &self.loads[target];
        let fits = target == replica.current || to.room >= replica.bytes;
        if !fits || from.fill_with(0) <= to.fill_with(0) * TOLERATED_RATIO {
            return 0.0;
        }

        let saved_per_byte = (2 * from.bytes - replica.bytes) as f64 / from.capacity;
        let added_per_byte = (2 * to.bytes + replica.bytes) as f64 / to.capacity;
        replica.bytes as f64 * (saved_per_byte - added_per_byte)
    }

    fn open_dirs(&self) -> impl Iterator<Item = usize> {
        (0..self.dirs.len()).filter(|dir| !self.dirs[*dir].is_cordoned)
    }

    fn assign(&mut self, index: usize, target: usize) {
        let Replica { bytes, current, planned, .. } = self.replicas[index];
        let copied_to = |dir: usize| if dir == current { 0 } else { bytes };
        self.replicas[index].planned = target;

        self.loads[planned].bytes -= bytes;
        self.loads[planned].replicas -= 1;
        self.loads[planned].room += copied_to(planned);

        self.loads[target].bytes += bytes;
        self.loads[target].replicas += 1;
        self.loads[target].room -= copied_to(target);
    }
}

#[cfg(test)]
mod tests {
    use proptest::collection::vec;
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;
    use crate::cluster::disks::tests::{dir, partition};

    /// Generates four directories with ample space. `/3` is cordoned, and some replicas are moving.
    fn brokers() -> impl Strategy<Value = Vec<Directory>> {
        vec((0..4_usize, 0..20_usize, 0..300_u64), 0..20).prop_map(|replicas| {
            let mut dirs: Vec<_> = (0..4).map(|index| dir(&format!("/{index}"), 9000, &[])).collect();
            dirs[3].is_cordoned = true;
            for (index, (current, future, bytes)) in (0..).zip(replicas) {
                dirs[current].replicas.insert(partition(index), bytes);
                if future < 3 && future != current {
                    dirs[future].future_replicas.insert(partition(index), bytes / 2);
                }
            }
            dirs
        })
    }

    /// Model of a broker: returns its directories after all moves. A request replaces a running move.
    fn finish(before: &[Directory], plan: &DirectoryPlan) -> Vec<Directory> {
        let emptied =
            |old: &Directory| Directory { is_cordoned: old.is_cordoned, ..dir(&old.path, 9000, &[]) };
        let mut after: Vec<_> = before.iter().map(emptied).collect();
        for old in before {
            for (name, bytes) in &old.replicas {
                let running = before.iter().find(|dir| dir.future_replicas.contains_key(name));
                let path = plan.get(name).unwrap_or(&running.unwrap_or(old).path);
                let new = after.iter_mut().find(|dir| dir.path == *path).unwrap();
                assert!(!new.is_cordoned || new.path == old.path);
                new.replicas.insert(name.clone(), *bytes);
            }
        }
        after
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

        #[test]
        fn drain_empties_the_directory_and_moves_nothing_else(dirs in brokers(), index in 0..4_usize) {
            let drained = &dirs[index];
            let plan = Layout::new(&dirs).drain(&drained.path).unwrap();
            prop_assert!(finish(&dirs, &plan)[index].replicas.is_empty());
            prop_assert_eq!(plan.len(), drained.replicas.len() + drained.future_replicas.len());
        }

        #[test]
        fn rebalance_leaves_no_useful_move(dirs in brokers()) {
            let after = finish(&dirs, &Layout::new(&dirs).rebalance());
            let bytes = |dir: &Directory| dir.replicas.values().sum::<u64>();
            let least = after[..3].iter().map(bytes).min().unwrap();
            for (old, new) in dirs.iter().zip(&after[..3]) {
                for (name, size) in &new.replicas {
                    let helps = *size > 0 && least + size < bytes(new) && bytes(new) * 100 > least * 105;
                    prop_assert!(!helps || old.future_replicas.contains_key(name));
                }
            }
        }
    }

    #[test]
    fn full_directory_gets_nothing() {
        let dirs =
            [dir("/a", 5000, &[(0, 900), (1, 900)]), dir("/full", 500, &[]), dir("/c", 6000, &[(2, 1800)])];
        assert!(Layout::new(&dirs).drain("/a").unwrap().values().eq(["/c", "/c"]));
        assert!(Layout::new(&dirs).rebalance().is_empty());
        assert_eq!(Layout::new(&dirs[..1]).drain("/a"), None);
    }

    #[test]
    fn larger_disk_gets_a_larger_share() {
        let large = Directory { space: Some(Space { total: 30_000, free: 30_000 }), ..dir("/b", 0, &[]) };
        let dirs = [dir("/a", 5000, &[(0, 900), (1, 900), (2, 900), (3, 900)]), large];
        assert_eq!(Layout::new(&dirs).rebalance().len(), 3);
    }
}
