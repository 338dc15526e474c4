//! Tasks of a streams group: sets of tasks, and their form in records and messages.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kr_maps::CollectMap;
use kr_wire::group_records::{
    AssignedTaskIds, StreamsGroupTargetAssignmentMemberValue, TaskIds as RecordedTaskIds,
};
use kr_wire::ids::PartitionId;
use kr_wire::message::StrBytes;
use kr_wire::messages::{streams_group_heartbeat_request, streams_group_heartbeat_response};

/// Task: one partition of a subtopology.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct TaskId {
    pub(crate) subtopology: Arc<str>,
    pub(crate) partition: PartitionId,
}

pub(crate) type TaskSet = BTreeSet<TaskId>;

/// Tasks of a member by role, without epochs: a target assignment, or what the member reports.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Tasks {
    pub(crate) active: TaskSet,
    pub(crate) standby: TaskSet,
    pub(crate) warmup: TaskSet,
}

/// Tasks that are assigned to a member. Each active task has the member epoch at which it was assigned.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct AssignedTasks {
    pub(crate) active: BTreeMap<TaskId, i32>,
    pub(crate) standby: TaskSet,
    pub(crate) warmup: TaskSet,
}

impl Tasks {
    pub(crate) fn is_empty(&self) -> bool {
        self.active.is_empty() && self.standby.is_empty() && self.warmup.is_empty()
    }

    /// Returns whether any of the assigned tasks is among these tasks in the same role.
    pub(crate) fn contains_any(&self, tasks: &AssignedTasks) -> bool {
        tasks.active.keys().any(|task| self.active.contains(task))
            || !self.standby.is_disjoint(&tasks.standby)
            || !self.warmup.is_disjoint(&tasks.warmup)
    }

    /// Tasks that a member reports in a heartbeat; `None` if it does not report them.
    pub(crate) fn reported(
        request: &streams_group_heartbeat_request::StreamsGroupHeartbeatRequest,
    ) -> Option<Self> {
        let set = |tasks: &Option<Vec<streams_group_heartbeat_request::TaskIds>>| {
            let tasks = tasks.as_ref()?.iter();
            let listed = tasks.flat_map(|ids| {
                let partitions = ids.partitions.iter().copied().map(PartitionId);
                tasks_of(&ids.subtopology_id, partitions)
            });
            Some(listed.collect::<TaskSet>())
        };
        Some(Self {
            active: set(&request.active_tasks)?,
            standby: set(&request.standby_tasks)?,
            warmup: set(&request.warmup_tasks)?,
        })
    }

    /// Reads the record of a target assignment.
    pub(crate) fn from_record(value: &StreamsGroupTargetAssignmentMemberValue) -> Self {
        let set = |tasks: &[RecordedTaskIds]| {
            tasks
                .iter()
                .flat_map(|ids| tasks_of(&ids.subtopology_id, ids.partitions.iter().copied()))
                .collect()
        };
        Self {
            active: set(&value.active_tasks),
            standby: set(&value.standby_tasks),
            warmup: set(&value.warmup_tasks),
        }
    }

    /// Returns the record of a target assignment.
    pub(crate) fn record(&self) -> StreamsGroupTargetAssignmentMemberValue {
        let listed = |tasks: &TaskSet| {
            let ids =
                |(id, partitions): (&str, _)| RecordedTaskIds { subtopology_id: id.to_owned(), partitions };
            by_subtopology(tasks).into_iter().map(ids).collect()
        };
        StreamsGroupTargetAssignmentMemberValue {
            active_tasks: listed(&self.active),
            standby_tasks: listed(&self.standby),
            warmup_tasks: listed(&self.warmup),
        }
    }
}

impl AssignedTasks {
    pub(crate) fn is_empty(&self) -> bool {
        self.active.is_empty() && self.standby.is_empty() && self.warmup.is_empty()
    }

    /// Returns whether all of these tasks are assigned in the same role.
    pub(crate) fn contains_all(&self, tasks: &Tasks) -> bool {
        tasks.active.iter().all(|task| self.active.contains_key(task))
            && tasks.standby.is_subset(&self.standby)
            && tasks.warmup.is_subset(&self.warmup)
    }

    /// Returns the tasks without their epochs.
    pub(crate) fn without_epochs(&self) -> Tasks {
        Tasks {
            active: self.active.keys().cloned().collect(),
            standby: self.standby.clone(),
            warmup: self.warmup.clone(),
        }
    }
}

fn tasks_of(subtopology: &str, partitions: impl Iterator<Item = PartitionId>) -> Vec<TaskId> {
    let subtopology: Arc<str> = subtopology.into();
    partitions.map(|partition| TaskId { subtopology: subtopology.clone(), partition }).collect()
}

/// Partitions of the tasks by subtopology, both ascending.
pub(crate) fn by_subtopology<'a>(
    tasks: impl IntoIterator<Item = &'a TaskId>,
) -> BTreeMap<&'a str, Vec<PartitionId>> {
    let mut listed = BTreeMap::<&str, Vec<PartitionId>>::new();
    for task in tasks {
        listed.entry(&task.subtopology).or_default().push(task.partition);
    }
    listed
}

/// Active tasks as the record of a current assignment lists them.
pub(crate) fn record_active(tasks: &BTreeMap<TaskId, i32>) -> Vec<AssignedTaskIds> {
    let mut listed = record_others(tasks.keys());
    // The list has the order of the map.
    let mut epochs = tasks.values().copied();
    for ids in &mut listed {
        ids.assignment_epochs = epochs.by_ref().take(ids.partitions.len()).collect();
    }
    listed
}

/// Standby or warm-up tasks as the record of a current assignment lists them.
pub(crate) fn record_others<'a>(tasks: impl IntoIterator<Item = &'a TaskId>) -> Vec<AssignedTaskIds> {
    let ids = |(id, partitions): (&str, _)| AssignedTaskIds {
        subtopology_id: id.to_owned(),
        partitions,
        assignment_epochs: Vec::new(),
    };
    by_subtopology(tasks).into_iter().map(ids).collect()
}

/// Reads active tasks. Records from before Kafka 4.3 have no epochs: all tasks get the member epoch.
pub(crate) fn restore_active(tasks: &[AssignedTaskIds], member_epoch: i32) -> BTreeMap<TaskId, i32> {
    let with_epochs = tasks.iter().flat_map(|ids| {
        let epochs = Some(&ids.assignment_epochs).filter(|epochs| epochs.len() == ids.partitions.len());
        let tasks = tasks_of(&ids.subtopology_id, ids.partitions.iter().copied());
        let epoch = move |at: usize| epochs.map_or(member_epoch, |epochs| epochs[at]);
        tasks.into_iter().enumerate().map(move |(at, task)| (task, epoch(at)))
    });
    with_epochs.collect_map()
}

/// Reads standby or warm-up tasks.
pub(crate) fn restore_others(tasks: &[AssignedTaskIds]) -> TaskSet {
    tasks.iter().flat_map(|ids| tasks_of(&ids.subtopology_id, ids.partitions.iter().copied())).collect()
}

/// Tasks as the response to a heartbeat lists them.
pub(crate) fn respond<'a>(
    tasks: impl IntoIterator<Item = &'a TaskId>,
) -> Vec<streams_group_heartbeat_response::TaskIds> {
    let ids = |(id, partitions): (&str, Vec<PartitionId>)| {
        streams_group_heartbeat_response::TaskIds::default()
            .with_subtopology_id(StrBytes::from_string(id.to_owned()))
            .with_partitions(partitions.into_iter().map(|partition| partition.0).collect())
    };
    by_subtopology(tasks).into_iter().map(ids).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn active_tasks_of_several_subtopologies_keep_their_epochs_in_a_record() {
        let task = |id: &str, partition| TaskId { subtopology: id.into(), partition: PartitionId(partition) };
        let tasks =
            BTreeMap::from([(task("2", 0), 5), (task("10", 3), 6), (task("10", 1), 7), (task("3", 0), 8)]);

        assert_eq!(restore_active(&record_active(&tasks), 99), tasks);
    }
}
