//! Progress of running reassignments, from the sizes of their replicas.

use std::collections::BTreeMap;
use std::time::Duration;

use kr_client::admin::{LogDirReplica, Reassignment, TopicPartition};
use kr_client::{Client, Error};
use kr_text::count::counted;
use kr_text::list::comma_separated;
use kr_text::size::human_bytes;
use kr_wire::ids::{NodeId, PartitionId};
use schemars::JsonSchema;
use serde::Serialize;

use super::ids;
use super::plan::Move;
use crate::observer::StepProgress;
use crate::report::Failure;

/// Partition that is being reassigned.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[schemars(rename = "StatusRow")]
pub struct MoveProgress {
    pub topic: String,
    pub partition: i32,
    /// All replicas, including those being added and removed.
    pub replicas: Vec<i32>,
    pub adding: Vec<i32>,
    pub removing: Vec<i32>,
    /// Bytes copied to the new replicas, as reported by their brokers.
    pub bytes_done: Option<u64>,
    /// Expected size of the new replicas in bytes, based on the largest current replica.
    pub bytes_total: Option<u64>,
    /// Replicas that the reassignment waits for, and whose brokers do not respond.
    pub unreachable: Vec<i32>,
    /// True if the sizes come from the brokers of all new replicas and of an original one.
    #[serde(skip)]
    pub is_measured: bool,
}

impl MoveProgress {
    /// Returns the partition.
    pub fn topic_partition(&self) -> TopicPartition {
        TopicPartition::new(self.topic.as_str(), PartitionId(self.partition))
    }

    /// Returns the number of bytes left to copy, as far as known.
    pub fn bytes_left(&self) -> u64 {
        self.bytes_total.unwrap_or(0).saturating_sub(self.bytes_done.unwrap_or(0))
    }
}

/// Bytes of several moves. Completed moves are no longer listed, but still count.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MoveTally {
    sizes: BTreeMap<TopicPartition, u64>,
    /// Bytes that have been copied.
    pub done: u64,
    /// Expected size of all new replicas in bytes.
    pub total: u64,
}

impl MoveTally {
    /// Updates the sums with the moves that still run.
    pub fn update(&mut self, rows: &[MoveProgress]) {
        for row in rows {
            self.sizes.insert(row.topic_partition(), row.bytes_total.unwrap_or(0));
        }
        self.total = self.sizes.values().sum();
        self.done = self.total.saturating_sub(rows.iter().map(MoveProgress::bytes_left).sum());
    }
}

/// Progress of a plan that runs in waves.
#[derive(Debug)]
pub(crate) struct PlanProgress {
    /// Bytes of the waves that have started.
    tally: MoveTally,
    /// Planned bytes of the later waves.
    bytes_waiting: u64,
    partitions: usize,
    started: usize,
    wave: usize,
    waves: usize,
}

impl PlanProgress {
    pub(crate) fn new(moves: &[Move], waves: usize) -> Self {
        let bytes_waiting = moves.iter().map(planned_bytes).sum();
        Self {
            tally: MoveTally::default(),
            bytes_waiting,
            partitions: moves.len(),
            started: 0,
            wave: 0,
            waves,
        }
    }

    /// Begins the next wave. Its planned sizes count until brokers report others.
    pub(crate) fn start_wave(&mut self, wave: &[Move]) {
        self.wave += 1;
        self.started += wave.len();
        for change in wave {
            self.bytes_waiting -= planned_bytes(change);
            self.tally.sizes.insert(change.partition.clone(), planned_bytes(change));
        }
    }

    /// Returns the progress of the whole plan, from the moves of the current wave that still run.
    pub(crate) fn update(&mut self, running: &[MoveProgress]) -> StepProgress {
        self.tally.update(running);

        let wave =
            if self.waves > 1 { format!("wave {} of {}, ", self.wave, self.waves) } else { String::new() };
        let ended = self.started - running.len();
        let mut state = format!("{wave}{ended} of {} done", counted(self.partitions, "partition"));
        if let Some(slowest) = slowest(running) {
            state.push_str(&format!("; {slowest}"));
        }
        StepProgress {
            label: "moving replicas",
            done: self.tally.done,
            total: self.tally.total + self.bytes_waiting,
            state,
        }
    }
}

/// Returns the bytes that the new replicas of a move will copy, as far as the plan knows.
fn planned_bytes(change: &Move) -> u64 {
    change.bytes.unwrap_or(0).saturating_mul(change.adding().count() as u64)
}

/// Measured rate of a copy, and the time that the rest takes at this rate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CopyEstimate {
    /// Bytes per second; not zero.
    pub rate: u64,
    /// Remaining time in whole seconds.
    pub time_left: Duration,
}

impl CopyEstimate {
    /// Extrapolates from the bytes that were copied in a period. Returns `None` without progress, or within a second.
    pub fn new(copied: u64, period: Duration, bytes_left: u64) -> Option<Self> {
        if period < Duration::from_secs(1) {
            return None;
        }
        let rate = (copied as f64 / period.as_secs_f64()) as u64;
        Some(Self { rate, time_left: Duration::from_secs(bytes_left.checked_div(rate)?) })
    }
}

/// Describes the slowest partition and the reason for its delay.
pub fn slowest(rows: &[MoveProgress]) -> Option<String> {
    if let Some(row) = rows.iter().find(|row| !row.unreachable.is_empty()) {
        return Some(format!(
            "{} waits for broker {}, which does not answer",
            row.topic_partition(),
            comma_separated(&row.unreachable)
        ));
    }
    let row = rows.iter().max_by_key(|row| row.bytes_left())?;
    let name = row.topic_partition();
    Some(match (row.bytes_total, row.bytes_left()) {
        (None, _) => format!("{name} is copying; no broker reports its size"),
        (Some(_), 0) => format!("{name} is copied, and waits until its replicas are in sync"),
        (Some(_), left) => format!("the slowest is {name}, {} left", human_bytes(left)),
    })
}

/// Returns the progress of reassignments, and the failures of the brokers that did not report their sizes.
pub async fn progress(
    client: &Client,
    under_way: &BTreeMap<TopicPartition, Reassignment>,
) -> (Vec<MoveProgress>, Vec<Failure>) {
    let profile = client.profile().await;
    let ReplicaSizes { sizes, reporting, silent, failures } = ReplicaSizes::read(client, under_way).await;

    let row = |(name, moving): (&TopicPartition, &Reassignment)| {
        let bytes = |node: &NodeId| {
            let replica = sizes.get(&(*node, name.clone()))?;
            u64::try_from(replica.bytes).ok()
        };
        // Each new replica is expected to grow to the size of the largest one.
        let largest = moving.replicas.iter().filter_map(bytes).max();
        let new_replicas = u64::try_from(moving.adding.len()).unwrap_or(u64::MAX);
        let is_silent = |node: &&NodeId| silent.contains(node);
        let has_source =
            moving.replicas.iter().any(|node| !moving.adding.contains(node) && bytes(node).is_some());
        MoveProgress {
            topic: name.topic.to_string(),
            partition: name.partition.0,
            replicas: ids(&moving.replicas),
            adding: ids(&moving.adding),
            removing: ids(&moving.removing),
            bytes_done: largest.map(|_| moving.adding.iter().filter_map(bytes).sum()),
            bytes_total: largest.map(|bytes| bytes.saturating_mul(new_replicas)),
            unreachable: moving.awaited(profile).iter().filter(is_silent).map(|node| node.0).collect(),
            is_measured: has_source && moving.adding.iter().all(|node| reporting.contains(node)),
        }
    };
    (under_way.iter().map(row).collect(), failures)
}

/// Sizes of the replicas of moving partitions.
#[derive(Default)]
struct ReplicaSizes {
    sizes: BTreeMap<(NodeId, TopicPartition), LogDirReplica>,
    /// Brokers that reported their sizes.
    reporting: Vec<NodeId>,
    /// Brokers that did not answer.
    silent: Vec<NodeId>,
    /// Failures of those brokers, and of the ones that denied the request.
    failures: Vec<Failure>,
}

impl ReplicaSizes {
    async fn read(client: &Client, under_way: &BTreeMap<TopicPartition, Reassignment>) -> Self {
        let mut brokers: Vec<NodeId> =
            under_way.values().flat_map(|moving| moving.replicas.clone()).collect();
        brokers.sort();
        brokers.dedup();
        let mut topics: Vec<String> = under_way.keys().map(|name| name.topic.to_string()).collect();
        topics.dedup();

        // The client requests sizes only for the partitions that it knows, so it describes the topics first.
        let names: Vec<&str> = topics.iter().map(String::as_str).collect();
        if names.is_empty() || client.describe_topics(&names).await.is_err() {
            return Self::default();
        }

        let mut found = Self::default();
        for (broker, dirs) in client.describe_log_dirs(&brokers, Some(&topics)).await {
            match dirs {
                Ok(dirs) => {
                    found.reporting.push(broker);
                    let replicas = dirs.into_iter().flat_map(|dir| dir.replicas);
                    for replica in replicas.filter(|replica| !replica.is_future) {
                        found.sizes.insert((broker, replica.partition.clone()), replica);
                    }
                }
                Err(Error::Unsupported { .. }) => {}
                Err(error) => {
                    // A broker that denies the request has answered.
                    let is_denied = error.required_right().is_some();
                    if !is_denied {
                        found.silent.push(broker);
                    }
                    found.failures.push(Failure::of(format!("broker {broker}"), &error));
                }
            }
        }
        found
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn row(partition: i32, bytes: Option<(u64, u64)>, unreachable: &[i32]) -> MoveProgress {
        MoveProgress {
            topic: "t".to_owned(),
            partition,
            replicas: vec![1, 2],
            adding: vec![2],
            removing: Vec::new(),
            bytes_done: bytes.map(|(done, _)| done),
            bytes_total: bytes.map(|(_, total)| total),
            unreachable: unreachable.to_vec(),
            is_measured: bytes.is_some(),
        }
    }

    #[test]
    fn progress_counts_the_earlier_and_the_later_waves() {
        let moves = [0, 1, 2].map(|id| Move {
            partition: TopicPartition::new("t", PartitionId(id)),
            from: vec![NodeId(1)],
            to: vec![NodeId(2)],
            bytes: Some(100),
        });
        let mut plan = PlanProgress::new(&moves, 3);
        moves[..2].chunks(1).for_each(|wave| plan.start_wave(wave));

        let StepProgress { done, total, state, .. } = plan.update(&[row(1, Some((30, 110)), &[])]);
        assert_eq!((done, total), (130, 310));
        assert!(state.starts_with("wave 2 of 3, 1 of 3 partitions done; the slowest is t-1"), "{state}");
    }

    #[test]
    fn status_names_the_slowest_partition_with_its_reason() {
        let reported = |rows: &[MoveProgress]| slowest(rows).unwrap();
        let (fast, slow) = (row(0, Some((9 << 20, 10 << 20)), &[]), row(1, Some((1 << 20, 10 << 20)), &[]));
        assert_eq!(reported(&[fast, slow]), "the slowest is t-1, 9.00 MiB left");
        assert_eq!(
            reported(&[row(0, Some((10, 10)), &[])]),
            "t-0 is copied, and waits until its replicas are in sync"
        );
        assert_eq!(
            reported(&[row(0, Some((1, 10)), &[]), row(1, None, &[7])]),
            "t-1 waits for broker 7, which does not answer"
        );
        assert_eq!(slowest(&[]), None);
    }
}
