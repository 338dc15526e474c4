//! Group of the streams protocol (KIP-1071): its topology, members, target assignment, and the tasks that members have.
//! Kafka: `StreamsGroup`.
//!
//! Works like a [consumer group](crate::group::consumer), but with tasks in place of partitions.
//!
//! Warm-up tasks exist in the protocol and the records, but are never assigned, as in Kafka 4.4.

mod assignor;
mod configured_topology;
mod describe;
mod draft;
mod endpoints;
pub(crate) mod heartbeat;
mod member;
mod partition_counts;
mod reconcile;
mod replay;
pub(crate) mod request_check;
mod status;
mod task_offsets;
mod tasks;
mod topology;

use std::collections::BTreeMap;
use std::sync::Arc;

use kr_wire::group_records::{StreamsGroupMetadataValue, StreamsGroupTopologyValue};
use kr_wire::ids::PartitionId;

use crate::group::modern::{self, ModernGroup, ModernMember};
use configured_topology::ConfiguredTopology;
use reconcile::TakenTasks;
use task_offsets::TaskOffsets;
use tasks::TaskId;

pub use request_check::topics_of;
pub use status::MISSING_INTERNAL_TOPICS;

/// Group with the streams protocol.
pub(crate) type StreamsGroup = ModernGroup<Streams>;

/// Member of a streams group: one thread of an application.
pub(crate) type StreamsMember = ModernMember<Streams>;

/// Draft of a streams group.
pub(crate) type Draft = modern::Draft<Streams>;

/// State that only streams groups have.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Streams {
    /// Hash of the topics, and configs of the last assignment.
    metadata: StreamsGroupMetadataValue,
    topology: Option<Arc<StreamsGroupTopologyValue>>,
    unrecorded: Unrecorded,
}

/// State that only the current coordinator has. A new coordinator starts without it, as in Kafka.
#[derive(Clone, Debug, Default, PartialEq)]
struct Unrecorded {
    /// Topology compared with the topics of the cluster, and the version of the cluster metadata.
    configured: Option<(i64, Arc<ConfiguredTopology>)>,
    /// Changelog offsets that members report.
    task_offsets: BTreeMap<Arc<str>, TaskOffsets>,
    /// Member that requested the shutdown of the application.
    shutdown_requested_by: Option<Arc<str>>,
    /// Version of the endpoints and of the partitions behind them.
    endpoint_epoch: i32,
}

impl StreamsGroup {
    /// Returns whether the topology reads a topic.
    pub(crate) fn is_subscribed_to(&self, topic: &str) -> bool {
        let reads = |known: &Arc<StreamsGroupTopologyValue>| topology::reader_of(known, topic).is_some();
        !self.is_empty() && self.protocol_state.topology.as_ref().is_some_and(reads)
    }

    /// Topology with the topics of the cluster, if it was compared with them.
    pub(crate) fn configured(&self) -> Option<&Arc<ConfiguredTopology>> {
        self.protocol_state.unrecorded.configured.as_ref().map(|(_, configured)| configured)
    }

    /// Tasks that other members have or may still have.
    fn taken_tasks(&self, member: &StreamsMember) -> TakenTasks {
        let mut taken = TakenTasks::default();
        for other in self.members.values().filter(|other| other.id != member.id) {
            for tasks in [&other.assigned, &other.pending_revocation] {
                taken.active.extend(tasks.active.keys().cloned());
                if other.metadata.process_id == member.metadata.process_id {
                    taken.in_process.extend(tasks.active.keys().cloned());
                    taken.in_process.extend(tasks.standby.iter().chain(&tasks.warmup).cloned());
                }
            }
        }
        taken
    }

    /// Returns the member epoch in which a member got the active task that reads a partition.
    pub(crate) fn assignment_epoch_of(
        &self,
        member: &StreamsMember,
        topic: &str,
        partition: PartitionId,
    ) -> Option<i32> {
        let subtopology = topology::reader_of(self.protocol_state.topology.as_ref()?, topic)?;
        let task = TaskId { subtopology: subtopology.subtopology_id.as_str().into(), partition };
        let active = member.assigned.active.get(&task);
        active.or_else(|| member.pending_revocation.active.get(&task)).copied()
    }
}

#[cfg(test)]
impl StreamsGroup {
    /// Returns whether both groups have the same recorded state.
    pub(crate) fn is_recorded_like(&self, other: &Self) -> bool {
        let recorded = |group: &Self| {
            let mut group = group.clone();
            group.protocol_state.unrecorded = Unrecorded::default();
            group
        };
        recorded(self) == recorded(other)
    }
}
