//! Free space of a broker's log directories, for plans and for their review.
//!
//! Kafka reports the size and the free space of each directory's volume, but not which directories share a volume. This file
//! infers that from the figures.

use std::collections::BTreeMap;

use kr_client::admin::{LogDir, TopicPartition};
use kr_maps::CollectMap;

/// Part of a disk that should stay free.
const RESERVE_PERCENT: u64 = 10;

/// Part of the free space that even a fuller disk can spare, so that small plans work on a full laptop.
const NEGLIGIBLE_PERCENT: u64 = 1;

/// Maximum that a busy broker is assumed to write while it describes its directories.
const DRIFT_MAX_BYTES: u64 = 64 << 20;

/// Size and free space of a volume in bytes.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Space {
    pub total: u64,
    pub free: u64,
}

impl Space {
    /// Returns the bytes that the volume can take without using its reserve.
    pub fn room(self) -> u64 {
        let reserve = self.total / 100 * RESERVE_PERCENT;
        self.free.saturating_sub(reserve).max(self.free / 100 * NEGLIGIBLE_PERCENT)
    }
}

/// Log directory that is online.
#[derive(Clone, Debug, Default)]
pub(crate) struct Directory {
    pub path: String,
    /// Absent before Kafka 3.3.
    pub space: Option<Space>,
    pub is_cordoned: bool,
    /// Size of each replica.
    pub replicas: BTreeMap<TopicPartition, u64>,
    /// Bytes copied so far of each replica that is moving here from another directory.
    pub future_replicas: BTreeMap<TopicPartition, u64>,
}

impl Directory {
    fn log_bytes(&self) -> u64 {
        self.replicas.values().chain(self.future_replicas.values()).copied().fold(0, u64::saturating_add)
    }
}

impl From<&LogDir> for Directory {
    fn from(dir: &LogDir) -> Self {
        let unsigned = |bytes: i64| u64::try_from(bytes).unwrap_or(0);
        let sizes = |is_future: bool| {
            let replicas = dir.replicas.iter().filter(|replica| replica.is_future == is_future);
            replicas.map(|replica| (replica.partition.clone(), unsigned(replica.bytes))).collect_map()
        };
        // Java reports a size of 0 for a volume that it cannot measure.
        let space = dir.total_bytes.filter(|total| *total > 0).zip(dir.usable_bytes);
        Self {
            path: dir.path.clone(),
            space: space.map(|(total, free)| Space { total: unsigned(total), free: unsigned(free) }),
            is_cordoned: dir.is_cordoned,
            replicas: sizes(false),
            future_replicas: sizes(true),
        }
    }
}

/// Returns the directories that are online.
pub(crate) fn online(dirs: &[LogDir]) -> Vec<Directory> {
    dirs.iter().filter(|dir| dir.failure.is_none()).map(Directory::from).collect()
}

/// Returns the index of the directory that has a replica, and the size of that replica.
pub(crate) fn locate(dirs: &[Directory], partition: &TopicPartition) -> Option<(usize, u64)> {
    dirs.iter().enumerate().find_map(|(index, dir)| Some((index, *dir.replicas.get(partition)?)))
}

/// Evidence that is required to count two directories as one volume.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Sharing {
    /// They report the same space, as two new disks of one model also do.
    Possible,
    /// They report the same space although their logs differ in size.
    Evident,
}

/// File system with one or more log directories.
#[derive(Debug)]
pub(crate) struct Volume {
    pub space: Space,
    /// Indexes of its directories.
    pub dirs: Vec<usize>,
    /// True if one of them is not cordoned.
    pub takes_replicas: bool,
}

/// Groups the directories of a broker by volume. Returns `None` if their space is unknown.
pub(crate) fn volumes(dirs: &[Directory], sharing: Sharing) -> Option<Vec<Volume>> {
    let mut volumes: Vec<Volume> = Vec::new();
    for (index, dir) in dirs.iter().enumerate() {
        let mut volume = Volume { space: dir.space?, dirs: vec![index], takes_replicas: !dir.is_cordoned };
        let is_same =
            |known: &mut Volume| known.dirs.iter().any(|other| share_volume(dir, &dirs[*other], sharing));
        for same in volumes.extract_if(.., is_same) {
            volume.dirs.extend(same.dirs);
            volume.takes_replicas |= same.takes_replicas;
        }
        volumes.push(volume);
    }
    (!volumes.is_empty()).then_some(volumes)
}

fn share_volume(one: &Directory, other: &Directory, sharing: Sharing) -> bool {
    let Some((space, other_space)) = one.space.zip(other.space) else { return false };
    let drift = (space.total / 1000).min(DRIFT_MAX_BYTES);
    if space.total != other_space.total || space.free.abs_diff(other_space.free) > drift {
        return false;
    }

    let used = space.total.saturating_sub(space.free);
    let can_hold_both = one.log_bytes().saturating_add(other.log_bytes()) <= used + drift;
    // The margin allows for indexes and other files, which the sizes of logs leave out.
    let logs_differ = one.log_bytes().abs_diff(other.log_bytes()) > 4 * drift;
    can_hold_both && (logs_differ || sharing == Sharing::Possible)
}

/// Returns the bytes that a plan may copy to a broker. `None` if its space is unknown.
pub(crate) fn room_bytes(dirs: &[Directory]) -> Option<u64> {
    // A new broker has equal, empty disks, and must get its full share. The review warns if they may be one volume.
    let open = volumes(dirs, Sharing::Evident)?.into_iter().filter(|volume| volume.takes_replicas);
    open.map(|volume| volume.space.room()).reduce(u64::saturating_add)
}

#[cfg(test)]
pub(crate) mod tests {
    use kr_wire::ids::PartitionId;

    use super::*;

    pub fn partition(index: i32) -> TopicPartition {
        TopicPartition::new("t", PartitionId(index))
    }

    /// Returns a directory on a volume of 10,000 bytes, with these partitions and sizes.
    pub fn dir(path: &str, free: u64, replicas: &[(i32, u64)]) -> Directory {
        Directory {
            path: path.to_owned(),
            space: Some(Space { total: 10_000, free }),
            replicas: replicas.iter().map(|(index, bytes)| (partition(*index), *bytes)).collect(),
            ..Directory::default()
        }
    }

    #[test]
    fn room_leaves_a_tenth_of_each_disk_free() {
        assert_eq!(room_bytes(&[dir("/a", 5000, &[]), dir("/b", 2000, &[])]), Some(5000));
        let cordoned = Directory { is_cordoned: true, ..dir("/b", 9000, &[]) };
        assert_eq!(room_bytes(&[dir("/a", 500, &[]), cordoned]), Some(5));
        assert_eq!(room_bytes(&[Directory::default()]), None);
        assert_eq!(room_bytes(&[]), None);
    }

    #[test]
    fn room_counts_a_shared_volume_once() {
        let shared = [dir("/a", 5003, &[]), dir("/b", 5001, &[]), dir("/c", 5000, &[(0, 900)])];
        assert_eq!(room_bytes(&shared), Some(4000));

        let too_large_for_one = [dir("/a", 5000, &[(0, 4000)]), dir("/b", 5000, &[(1, 4500)])];
        assert_eq!(room_bytes(&too_large_for_one), Some(8000));
    }
}
