//! Committed state of streams groups (KIP-1071).
//!
//! Checks that no active task has two owners, epochs never go back, and members receive the committed tasks (I24).

use std::collections::{BTreeMap, BTreeSet};

use kr_wire::group_records::{AssignedTaskIds, GroupRecord, StreamsGroupCurrentMemberAssignmentValue};

/// Task by subtopology and partition.
pub type Task = (String, i32);

/// State of a member that has all of its tasks (Kafka: `MemberState.STABLE`).
const STABLE: i8 = 1;

/// Streams group.
#[derive(Debug, Default)]
pub struct StreamsGroup {
    epoch: i32,
    members: BTreeMap<String, Member>,
    /// Active tasks that a member had in an epoch.
    history: BTreeSet<(String, i32, Vec<Task>)>,
}

#[derive(Debug, Default)]
struct Member {
    epoch: i32,
    is_stable: bool,
    active: BTreeSet<Task>,
    /// Active tasks that the member must release and may still run.
    pending_revocation: BTreeSet<Task>,
}

impl StreamsGroup {
    /// Processes a record. Returns false if it does not belong to the streams protocol. With `has_gaps`, earlier
    /// records may be missing.
    ///
    /// # Errors
    /// Fails if the record contradicts earlier ones.
    pub fn learn(&mut self, record: &GroupRecord, has_gaps: bool) -> Result<bool, String> {
        match record {
            GroupRecord::StreamsGroupMetadata(_, Some(value)) => {
                if value.epoch < self.epoch {
                    return Err(format!("group epoch {} is followed by {}", self.epoch, value.epoch));
                }
                self.epoch = value.epoch;
            }
            GroupRecord::StreamsGroupMemberMetadata(key, value) => match value {
                Some(_) => drop(self.members.entry(key.member_id.clone()).or_default()),
                None => drop(self.members.remove(&key.member_id)),
            },
            GroupRecord::StreamsGroupCurrentMemberAssignment(key, Some(value)) => {
                self.assigned(&key.member_id, value, has_gaps)?;
            }
            // The record of the member is deleted as well.
            GroupRecord::StreamsGroupCurrentMemberAssignment(_, None)
            | GroupRecord::StreamsGroupTargetAssignmentMember(..)
            | GroupRecord::StreamsGroupTargetAssignmentMetadata(..)
            | GroupRecord::StreamsGroupTopology(..) => {}
            _ => return Ok(false),
        }
        Ok(true)
    }

    fn assigned(
        &mut self,
        id: &str,
        value: &StreamsGroupCurrentMemberAssignmentValue,
        has_gaps: bool,
    ) -> Result<(), String> {
        let member = Member {
            epoch: value.member_epoch,
            is_stable: value.state == STABLE,
            active: tasks(&value.active_tasks),
            pending_revocation: tasks(&value.active_tasks_pending_revocation),
        };
        for task in member.active.union(&member.pending_revocation) {
            // Compaction may have removed the record in which the previous owner released the task.
            for other in self.members.values_mut().filter(|_| has_gaps) {
                other.active.remove(task);
                other.pending_revocation.remove(task);
            }
            let others = self.members.iter().filter(|(other, _)| *other != id);
            if let Some((other, _)) = others.into_iter().find(|(_, other)| other.may_run(task)) {
                return Err(format!("task {task:?} is given to {id} while {other} may run it"));
            }
        }
        self.history.insert((id.to_owned(), member.epoch, member.active.iter().cloned().collect()));
        self.members.insert(id.to_owned(), member);
        Ok(())
    }

    /// Returns the latest group epoch.
    pub fn epoch(&self) -> i32 {
        self.epoch
    }

    /// Returns true if the member had exactly these active tasks in the epoch.
    pub fn had(&self, member: &str, epoch: i32, active: &BTreeSet<Task>) -> bool {
        self.history.contains(&(member.to_owned(), epoch, active.iter().cloned().collect()))
    }

    /// Returns true if the member may run the active task. Also true if the member is no longer in the group, because
    /// its tasks cannot be taken away too early then.
    pub fn may_run(&self, member: &str, task: &Task) -> bool {
        self.members.get(member).is_none_or(|member| member.may_run(task))
    }

    /// Describes why the group is not stable with this number of members and all of these tasks.
    pub fn unfinished(&self, members: usize, tasks: &BTreeSet<Task>) -> Option<String> {
        if self.members.len() != members {
            let ids: Vec<&String> = self.members.keys().collect();
            return Some(format!("has the members {ids:?}, {members} are alive"));
        }
        let is_behind = |member: &Member| !member.is_stable || member.epoch != self.epoch;
        if let Some((id, member)) = self.members.iter().find(|(_, member)| is_behind(member)) {
            return Some(format!("is not stable in epoch {}: {id} is {member:?}", self.epoch));
        }
        let owned = self.members.values().flat_map(|member| &member.active);
        let owned: Vec<&Task> = owned.collect();
        let is_complete = owned.len() == tasks.len() && owned.iter().all(|task| tasks.contains(*task));
        (!is_complete).then(|| format!("has assigned {owned:?} of {tasks:?}"))
    }
}

impl Member {
    fn may_run(&self, task: &Task) -> bool {
        self.active.contains(task) || self.pending_revocation.contains(task)
    }
}

fn tasks(listed: &[AssignedTaskIds]) -> BTreeSet<Task> {
    let tasks = |ids: &AssignedTaskIds| -> Vec<Task> {
        ids.partitions.iter().map(|partition| (ids.subtopology_id.clone(), partition.0)).collect()
    };
    listed.iter().flat_map(tasks).collect()
}
