//! Reports the log directory of each replica to the controller (AssignReplicasToDirs 0, KIP-858).
//!
//! When one of several directories fails, the controller must know which replicas are offline. A broker with a single
//! directory reports only after its disk was replaced.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use kr_wire::ids::{BrokerEpoch, DirectoryId, NodeId, TopicId};
use kr_wire::message::ResponseKind;
use kr_wire::messages::AssignReplicasToDirsRequest;
use kr_wire::messages::assign_replicas_to_dirs_request::{DirectoryData, PartitionData, TopicData};
use kr_wire::time::Mono;

use crate::partition_key::PartitionKey;

/// Delay before a failed request is sent again.
const RETRY: Duration = Duration::from_millis(50);

/// Maximum number of partitions per request (Kafka: `AssignmentsManager`).
const MAX_PARTITIONS: usize = 2_250;

/// Replicas whose directory may be unknown to the controller.
#[derive(Debug, Default)]
pub(crate) struct Placements {
    waiting: BTreeSet<PartitionKey>,
    in_flight: BTreeSet<PartitionKey>,
    retry_at: Option<Mono>,
}

impl Placements {
    /// Schedules a report for a log that was opened or moved, or whose assignment has changed.
    pub(super) fn add(&mut self, key: PartitionKey) {
        self.waiting.insert(key);
    }

    /// Returns the replicas of the next report, unless a report is pending or it is too early for another attempt.
    pub(super) fn due(&self, now: Mono) -> Vec<PartitionKey> {
        if !self.in_flight.is_empty() || self.retry_at.is_some_and(|at| at > now) {
            return Vec::new();
        }
        self.waiting.iter().copied().take(MAX_PARTITIONS).collect()
    }

    /// Builds the report for the replicas that are due. `unknown` contains those whose directory the controller does not
    /// know. Returns `None` if there is nothing to report, or if the broker is not registered.
    pub(super) fn report(
        &mut self,
        due: &[PartitionKey],
        unknown: Vec<(PartitionKey, DirectoryId)>,
        (broker, epoch): (NodeId, Option<BrokerEpoch>),
        now: Mono,
    ) -> Option<AssignReplicasToDirsRequest> {
        let Some(epoch) = epoch else {
            self.retry_at = Some(now + RETRY);
            return None;
        };
        for key in due {
            self.waiting.remove(key);
        }
        if unknown.is_empty() {
            return None;
        }
        self.in_flight = unknown.iter().map(|(key, _)| *key).collect();
        self.retry_at = None;
        let request = AssignReplicasToDirsRequest::default().with_broker_id(broker.0.into());
        Some(request.with_broker_epoch(epoch.0).with_directories(directories(unknown)))
    }

    /// Handles the response of the controller, or `None` if there is none.
    pub(super) fn answered(&mut self, response: Option<&ResponseKind>, now: Mono) {
        let sent = std::mem::take(&mut self.in_flight);
        let accepted = matches!(response, Some(ResponseKind::AssignReplicasToDirs(r)) if r.error_code == 0);
        // Errors of single partitions need no retry here: the next metadata change schedules another report.
        if !accepted {
            self.waiting.extend(sent);
            self.retry_at = Some(now + RETRY);
        }
    }

    pub(crate) fn next_deadline(&self) -> Option<Mono> {
        let has_unsent_placements = self.in_flight.is_empty() && !self.waiting.is_empty();
        if has_unsent_placements { self.retry_at } else { None }
    }
}

fn directories(placements: Vec<(PartitionKey, DirectoryId)>) -> Vec<DirectoryData> {
    let mut by_directory = BTreeMap::<DirectoryId, BTreeMap<TopicId, Vec<PartitionData>>>::new();
    for (key, directory) in placements {
        let partition = PartitionData::default().with_partition_index(key.partition.0);
        by_directory.entry(directory).or_default().entry(key.topic).or_default().push(partition);
    }
    let topic =
        |(id, partitions): (TopicId, _)| TopicData::default().with_topic_id(id.0).with_partitions(partitions);
    let directory = |(id, topics): (DirectoryId, BTreeMap<_, _>)| {
        DirectoryData::default().with_id(id.0).with_topics(topics.into_iter().map(topic).collect())
    };
    by_directory.into_iter().map(directory).collect()
}
