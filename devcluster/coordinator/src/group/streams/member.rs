//! Record of the tasks of a member of a streams group.

use kr_wire::group_records::StreamsGroupCurrentMemberAssignmentValue;

use super::StreamsMember;
use super::tasks::{AssignedTasks, record_active, record_others, restore_active, restore_others};
use crate::group::modern::MemberState;

/// Number of the state of a stable member in its record.
const STABLE: i8 = 1;

/// Restores the current assignment of a member from its record.
pub(super) fn restored_member(id: &str, value: &StreamsGroupCurrentMemberAssignmentValue) -> StreamsMember {
    StreamsMember {
        epoch: value.member_epoch,
        previous_epoch: value.previous_member_epoch,
        state: MemberState::from_record(value.state, STABLE),
        assigned: AssignedTasks {
            active: restore_active(&value.active_tasks, value.member_epoch),
            standby: restore_others(&value.standby_tasks),
            warmup: restore_others(&value.warmup_tasks),
        },
        pending_revocation: AssignedTasks {
            active: restore_active(&value.active_tasks_pending_revocation, value.member_epoch),
            standby: restore_others(&value.standby_tasks_pending_revocation),
            warmup: restore_others(&value.warmup_tasks_pending_revocation),
        },
        ..StreamsMember::new(id.into())
    }
}

/// Builds the record of a member's current assignment.
pub(super) fn assignment_record(member: &StreamsMember) -> StreamsGroupCurrentMemberAssignmentValue {
    StreamsGroupCurrentMemberAssignmentValue {
        member_epoch: member.epoch,
        previous_member_epoch: member.previous_epoch,
        state: member.state.to_record(STABLE),
        active_tasks: record_active(&member.assigned.active),
        standby_tasks: record_others(&member.assigned.standby),
        warmup_tasks: record_others(&member.assigned.warmup),
        active_tasks_pending_revocation: record_active(&member.pending_revocation.active),
        standby_tasks_pending_revocation: record_others(&member.pending_revocation.standby),
        warmup_tasks_pending_revocation: record_others(&member.pending_revocation.warmup),
    }
}
