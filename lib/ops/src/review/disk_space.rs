//! Checks that the disks of each broker can take the replicas that move to them.
//!
//! Moves are refused if they do not fit in the best case. They need a confirmation if they do not fit in a worse case.
//! No finding outdates a saved plan, because free space changes all the time.

use std::collections::BTreeMap;

use kr_text::list::comma_separated;
use kr_text::size::human_bytes;
use kr_wire::ids::NodeId;

use super::verdict::Review;
use crate::change::Change;
use crate::cluster::disks::{Sharing, Volume, volumes};
use crate::finding::{Finding, Loss, Mistake};
use crate::reassign::disk_demand::{Demand, Disks, Incoming, Wave, receivers};

const HINT: &str =
    "a full disk can stop the broker: free some space first, or move less data there; see `kr logdir list`";

/// Assumptions about what a broker does not report.
#[derive(Clone, Copy)]
struct Scenario {
    sharing: Sharing,
    /// True if a wave can use the space of the replicas that earlier waves have moved away.
    reuses_space: bool,
    /// True if a new replica goes to the directory with the fewest replicas, and not to one with space.
    places_by_count: bool,
    keeps_reserve: bool,
}

const BEST_CASE: Scenario =
    Scenario { sharing: Sharing::Evident, reuses_space: true, places_by_count: false, keeps_reserve: false };

/// Worse cases, each with its condition.
const WORSE_CASES: [(Scenario, &str); 3] = [
    (
        Scenario { sharing: Sharing::Possible, ..BEST_CASE },
        "if its directories with equal free space share a volume",
    ),
    (
        Scenario { reuses_space: false, ..BEST_CASE },
        "because Kafka deletes the replicas of earlier waves only after a delay",
    ),
    (
        Scenario { places_by_count: true, ..BEST_CASE },
        "because Kafka chooses the directory with the fewest replicas",
    ),
];

/// Adds the findings about disk space for all moves among the changes.
pub fn check(changes: &[Change], disks: &Disks, review: &mut Review) {
    let mut findings = Vec::new();
    let mut unchecked: BTreeMap<&str, Vec<NodeId>> = BTreeMap::new();
    for broker in receivers(changes) {
        let demand = Demand::new(broker, changes, disks);
        if !demand.has_unknown_sizes && !demand.incoming().any(|copy| copy.is_planned) {
            continue;
        }

        if let Some(shortage) = find_shortage(&demand, BEST_CASE) {
            let reason =
                format!("broker {broker} would run out of disk space: {}", shortage.describe(&demand));
            review.report([Finding::mistake(Mistake::DiskSpace, reason).hint(HINT).unsaved()]);
            continue;
        }
        findings.extend(possible_shortage(broker, &demand));
        if let Some(reason) = missing_data(&demand, disks) {
            unchecked.entry(reason).or_default().push(broker);
        }
    }

    review.report(findings);
    review.report(unchecked.into_iter().map(|(reason, brokers)| {
        let noun = if brokers.len() == 1 { "broker" } else { "brokers" };
        Finding::note(format!(
            "cannot check the disk space of {noun} {}: {reason}",
            comma_separated(&brokers)
        ))
    }));
}

fn possible_shortage(broker: NodeId, demand: &Demand<'_>) -> Option<Finding> {
    for (scenario, condition) in WORSE_CASES {
        if let Some(shortage) = find_shortage(demand, scenario) {
            let figures = shortage.describe(demand);
            let text = format!("broker {broker} may run out of disk space {condition}: {figures}");
            return Some(Finding::consequence(Loss::Availability, text).unsaved());
        }
    }

    find_shortage(demand, Scenario { keeps_reserve: true, ..BEST_CASE })?;
    Some(Finding::note(format!("the moves leave less than a tenth of a disk free on broker {broker}")))
}

fn missing_data(demand: &Demand<'_>, disks: &Disks) -> Option<&'static str> {
    if demand.dirs.is_empty() {
        Some("the log directories could not be read")
    } else if demand.dirs.iter().any(|dir| dir.space.is_none()) {
        Some("free space is reported only by Apache Kafka 3.3 and newer")
    } else if demand.has_unknown_sizes {
        Some("the size of some partitions is unknown")
    } else if disks.under_way.is_none() {
        Some("the running reassignments could not be listed")
    } else {
        None
    }
}

/// Bytes that do not fit.
struct Shortage {
    bottleneck: Bottleneck,
    needed: u64,
    free: u64,
}

enum Bottleneck {
    /// Volume of the directory with this index.
    Directory(usize),
    /// All volumes that take new replicas.
    Broker,
    /// A replica cannot be split between volumes.
    LargestReplica,
}

impl Shortage {
    fn describe(&self, demand: &Demand<'_>) -> String {
        let needed = human_bytes(self.needed);
        let free = human_bytes(self.free);
        let has_others = demand.incoming().any(|copy| !copy.is_planned);
        let moves = if has_others { "these moves and the running ones" } else { "the moves" };
        match self.bottleneck {
            Bottleneck::Directory(dir) => {
                format!("{moves} need {needed} in {}, which has {free} free", demand.dirs[dir].path)
            }
            Bottleneck::Broker => format!("{moves} need {needed}, but it has {free} free"),
            Bottleneck::LargestReplica => {
                format!("one replica needs {needed}, but no log directory has more than {free} left")
            }
        }
    }
}

/// Returns the first shortage to which the changes contribute. Returns `None` if they fit, or if the space is unknown.
fn find_shortage(demand: &Demand<'_>, scenario: Scenario) -> Option<Shortage> {
    let mut usage = Usage::new(demand, scenario)?;
    for wave in demand.waves.values() {
        let copies: Vec<Incoming> = wave.incoming.iter().map(|copy| usage.add(*copy)).collect();
        let shortage = copies.iter().filter(|copy| copy.is_planned).find_map(|copy| usage.shortage(*copy));
        if shortage.is_some() {
            return shortage;
        }
        if scenario.reuses_space {
            usage.release(wave);
        }
    }
    None
}

/// Predicted use of a broker's volumes.
struct Usage {
    scenario: Scenario,
    volumes: Vec<VolumeUsage>,
    /// Bytes that may go to any volume that takes replicas.
    unplaced_bytes: u64,
    /// Number of replicas by the index of each directory that is not cordoned.
    replica_counts: BTreeMap<usize, usize>,
}

struct VolumeUsage {
    volume: Volume,
    needed: u64,
    free: u64,
}

impl Usage {
    fn new(demand: &Demand<'_>, scenario: Scenario) -> Option<Self> {
        let volumes = volumes(demand.dirs, scenario.sharing)?.into_iter().map(|volume| {
            let free = if scenario.keeps_reserve { volume.space.room() } else { volume.space.free };
            VolumeUsage { volume, needed: 0, free }
        });
        let open_dirs = demand.dirs.iter().enumerate().filter(|(_, dir)| !dir.is_cordoned);
        let replica_counts = open_dirs.map(|(index, dir)| (index, dir.replicas.len())).collect();
        Some(Self { scenario, volumes: volumes.collect(), unplaced_bytes: 0, replica_counts })
    }

    fn volume_of(&mut self, dir: usize) -> &mut VolumeUsage {
        self.volumes
            .iter_mut()
            .find(|usage| usage.volume.dirs.contains(&dir))
            .expect("each directory has a volume")
    }

    /// Counts a copy, and returns it with the directory that the scenario chooses.
    fn add(&mut self, mut copy: Incoming) -> Incoming {
        if copy.dir.is_none()
            && self.scenario.places_by_count
            && let Some((dir, count)) = self.replica_counts.iter_mut().min_by_key(|(_, count)| **count)
        {
            *count += 1;
            copy.dir = Some(*dir);
        }

        let needed = match copy.dir {
            Some(dir) => &mut self.volume_of(dir).needed,
            None => &mut self.unplaced_bytes,
        };
        *needed = needed.saturating_add(copy.bytes);
        copy
    }

    fn release(&mut self, wave: &Wave) {
        for (dir, bytes) in &wave.freed {
            let usage = self.volume_of(*dir);
            usage.free = usage.free.saturating_add(*bytes);
        }
    }

    /// Returns the shortage that affects a copy which is already counted.
    fn shortage(&mut self, copy: Incoming) -> Option<Shortage> {
        if let Some(dir) = copy.dir {
            let VolumeUsage { needed, free, .. } = *self.volume_of(dir);
            if needed > free {
                return Some(Shortage { bottleneck: Bottleneck::Directory(dir), needed, free });
            }
        }

        let open = || self.volumes.iter().filter(|usage| usage.volume.takes_replicas);
        let left = || open().map(|usage| usage.free.saturating_sub(usage.needed));
        // A broker with only cordoned directories has a refusal of its own.
        let most_left = left().max()?;
        if self.unplaced_bytes > left().fold(0, u64::saturating_add) {
            let needed = open().map(|usage| usage.needed).fold(self.unplaced_bytes, u64::saturating_add);
            let free = open().map(|usage| usage.free).fold(0, u64::saturating_add);
            return Some(Shortage { bottleneck: Bottleneck::Broker, needed, free });
        }

        let is_too_large = copy.dir.is_none() && copy.bytes > most_left;
        is_too_large.then_some(Shortage {
            bottleneck: Bottleneck::LargestReplica,
            needed: copy.bytes,
            free: most_left,
        })
    }
}
