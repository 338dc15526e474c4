//! Next step of a member towards its target assignment. Kafka: `CurrentAssignmentBuilder` of streams groups.
//!
//! ```text
//!            must revoke tasks                revoked them
//!   Stable ---------------------> Unrevoked ---------------+
//!     ^  |                                                 |
//!     |  +--> others still have tasks of the target        v
//!     +---------------------- Unreleased <----------- next step
//! ```
//!
//! An active task is assigned only when no other member has it. A process runs a task in one role only. A member that
//! already has a standby or warm-up task keeps it until it gets the task in its new role, so that the state is reused.

use kr_wire::error_code::ErrorCode;

use super::StreamsMember;
use super::tasks::{AssignedTasks, TaskId, TaskSet, Tasks};
use crate::group::modern::{MemberState, Refusal};

/// Tasks that other members have or may still have.
#[derive(Clone, Debug, Default)]
pub(crate) struct TakenTasks {
    /// Active tasks of all other members.
    pub(crate) active: TaskSet,
    /// Tasks in any role of other members in the same process.
    pub(crate) in_process: TaskSet,
}

/// Input for the next step of a member.
pub(crate) struct Reconciliation<'a> {
    /// Target assignment of the member.
    pub(crate) target: &'a Tasks,
    /// Epoch of the target assignment.
    pub(crate) target_epoch: i32,
    /// Tasks that the member reports; `None` if it does not report them.
    pub(crate) owned: Option<&'a Tasks>,
    pub(crate) taken: TakenTasks,
}

impl Reconciliation<'_> {
    /// Returns the member after its next step. The member is unchanged if there is nothing to do.
    pub(crate) fn next(&self, member: &StreamsMember) -> Result<StreamsMember, Refusal> {
        match member.state {
            MemberState::Stable if member.epoch == self.target_epoch => Ok(member.clone()),
            MemberState::Unrevoked if self.still_has_any(&member.pending_revocation) => Ok(member.clone()),
            // The member advances by one epoch, even if it must revoke more tasks now.
            MemberState::Unrevoked => {
                Ok(self.step(member, member.epoch.saturating_add(1).min(self.target_epoch)))
            }
            MemberState::Stable | MemberState::Unreleased => Ok(self.step(member, member.epoch)),
            MemberState::Unknown(_) if self.owned.is_some_and(Tasks::is_empty) => {
                Ok(self.step(member, self.target_epoch))
            }
            MemberState::Unknown(_) => Err(Refusal::new(
                ErrorCode::FENCED_MEMBER_EPOCH,
                "the member is in a state of a newer version; it must give up its tasks and rejoin",
            )),
        }
    }

    /// Returns whether the member may still run any of these tasks. A member that does not report may run all.
    fn still_has_any(&self, tasks: &AssignedTasks) -> bool {
        !tasks.is_empty() && self.owned.is_none_or(|owned| owned.contains_any(tasks))
    }

    /// Returns the member after one step towards its target. If it must first revoke tasks, it gets `revoking_epoch` and no
    /// new tasks. Otherwise it gets the target epoch, and the tasks of its target that no other member has.
    fn step(&self, member: &StreamsMember, revoking_epoch: i32) -> StreamsMember {
        let mut next = member.clone();
        next.previous_epoch = member.epoch;
        self.keep_target_tasks(&member.assigned, &mut next.assigned);

        let revoked = self.tasks_to_revoke(&member.assigned);
        if self.still_has_any(&revoked) {
            next.epoch = revoking_epoch;
            next.state = MemberState::Unrevoked;
            next.pending_revocation = revoked;
        } else {
            next.epoch = self.target_epoch;
            next.pending_revocation = AssignedTasks::default();
            let has_whole_target = self.assign_free_tasks(&mut next.assigned);
            next.state = if has_whole_target { MemberState::Stable } else { MemberState::Unreleased };
        }

        self.keep_until_active(&member.assigned, &mut next);
        next
    }

    /// Reduces `next`, a copy of the tasks that the member `had`, to those that keep their role in the target. Adds the
    /// standby and warm-up tasks that can change their role immediately, because the member already has their state.
    fn keep_target_tasks(&self, had: &AssignedTasks, next: &mut AssignedTasks) {
        let target = self.target;
        next.active.retain(|task, _| target.active.contains(task));
        next.standby.retain(|task| target.standby.contains(task));
        next.warmup.retain(|task| target.warmup.contains(task));

        let was_passive = |task: &&TaskId| had.standby.contains(*task) || had.warmup.contains(*task);
        let was_active = |task: &&TaskId| had.active.contains_key(*task);
        let standby = target.standby.iter().filter(|task| was_active(task) || was_passive(task));
        next.standby.extend(standby.cloned());
        next.warmup.extend(target.warmup.iter().filter(was_passive).cloned());
    }

    /// Returns the active tasks that are not active in the target, and the standby and warm-up tasks that the target has
    /// in no role.
    fn tasks_to_revoke(&self, had: &AssignedTasks) -> AssignedTasks {
        let target = self.target;
        let is_in_target = |task: &TaskId| {
            target.active.contains(task) || target.standby.contains(task) || target.warmup.contains(task)
        };

        let mut revoked = had.clone();
        revoked.active.retain(|task, _| !target.active.contains(task));
        revoked.standby.retain(|task| !is_in_target(task));
        revoked.warmup.retain(|task| !is_in_target(task));
        revoked
    }

    /// Assigns the tasks of the target that no other member has. Returns whether the target is complete.
    fn assign_free_tasks(&self, assigned: &mut AssignedTasks) -> bool {
        let mut is_complete = true;
        let mut is_free = |is_free: bool| {
            is_complete &= is_free;
            is_free
        };
        for task in &self.target.active {
            let is_taken = self.taken.active.contains(task) || self.taken.in_process.contains(task);
            if !assigned.active.contains_key(task) && is_free(!is_taken) {
                assigned.active.insert(task.clone(), self.target_epoch);
            }
        }
        for (target, assigned) in
            [(&self.target.standby, &mut assigned.standby), (&self.target.warmup, &mut assigned.warmup)]
        {
            for task in target {
                if !assigned.contains(task) && is_free(!self.taken.in_process.contains(task)) {
                    assigned.insert(task.clone());
                }
            }
        }
        is_complete
    }

    /// Keeps standby and warm-up tasks until their promotion to active tasks.
    fn keep_until_active(&self, had: &AssignedTasks, next: &mut StreamsMember) {
        let active = &next.assigned.active;
        let waits = |task: &&TaskId| self.target.active.contains(*task) && !active.contains_key(*task);
        next.assigned.standby.extend(had.standby.iter().filter(waits).cloned());
        next.assigned.warmup.extend(had.warmup.iter().filter(waits).cloned());
    }
}
