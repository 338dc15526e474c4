//! Changelog offsets that a member reports for its tasks. The assignor uses them to find state that exists on disk.

use std::collections::BTreeMap;

use kr_wire::error_code::ErrorCode;
use kr_wire::ids::PartitionId;
use kr_wire::messages::StreamsGroupHeartbeatRequest;
use kr_wire::messages::streams_group_heartbeat_request::TaskOffset;

use super::tasks::TaskId;
use crate::group::modern::Refusal;

/// Offsets by task, summed over the changelog partitions of the task.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct TaskOffsets {
    /// Offsets up to which the member has restored state.
    pub(crate) restored: BTreeMap<TaskId, i64>,
    /// End offsets of the changelogs.
    pub(crate) end: BTreeMap<TaskId, i64>,
}

impl TaskOffsets {
    /// Replaces the offsets that a heartbeat reports. Missing lists leave them unchanged.
    ///
    /// # Errors
    /// INVALID_REQUEST if a task is listed twice.
    pub(super) fn update(&mut self, request: &StreamsGroupHeartbeatRequest) -> Result<(), Refusal> {
        if let Some(offsets) = &request.task_offsets {
            self.restored = by_task(offsets)?;
        }
        if let Some(offsets) = &request.task_end_offsets {
            self.end = by_task(offsets)?;
        }
        Ok(())
    }
}

fn by_task(offsets: &[TaskOffset]) -> Result<BTreeMap<TaskId, i64>, Refusal> {
    let mut known = BTreeMap::new();
    for offset in offsets {
        let subtopology = &offset.subtopology_id;
        let partition = offset.partition;
        let task = TaskId { subtopology: subtopology.as_str().into(), partition: PartitionId(partition) };
        if known.insert(task, offset.offset).is_some() {
            let message = format!("task {subtopology}_{partition} has two offsets");
            return Err(Refusal::new(ErrorCode::INVALID_REQUEST, message));
        }
    }
    Ok(known)
}
