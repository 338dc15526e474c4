//! Handlers of the classic protocol, which find the group of a request.

use std::sync::Arc;

use kr_wire::error_code::ErrorCode;
use kr_wire::message::StrBytes;
use kr_wire::messages::leave_group_request::MemberIdentity;
use kr_wire::messages::leave_group_response::MemberResponse;
use kr_wire::messages::list_groups_response::ListedGroup;
use kr_wire::messages::{
    JoinGroupRequest, LeaveGroupRequest, ListGroupsRequest, SyncGroupRequest, SyncGroupResponse,
};
use kr_wire::time::Now;

use crate::group::any_group::Group;
use crate::group::appends::Completion;
use crate::group::classic::{self, ClassicGroup, Joining, Waiter};
use crate::group::request::{Caller, GroupResponse, leave_response};
use crate::group::shard::GroupShard;

impl GroupShard {
    /// Handles a JoinGroup request. Creates the group if necessary and writes its first record. If an empty group of
    /// another protocol has the same id, deletes it. A consumer group with members takes the sender as a classic member.
    pub(crate) fn join(&mut self, request: &JoinGroupRequest, caller: Caller, waiter: Waiter, now: Now) {
        let id: Arc<str> = request.group_id.as_str().into();
        if let Some(Group::Consumer(group)) = self.groups.get(&id)
            && !group.is_empty()
        {
            return self.join_consumer_group(request, &caller, waiter.token, now);
        }

        let joining = Joining::new(request, caller, waiter);
        let tombstones_of_replaced = match self.groups.get_mut(&id) {
            Some(Group::Classic(group)) => return group.join(joining, &mut self.fx, now),
            Some(empty) if empty.is_disposable() => empty.tombstones(&id),
            Some(_) => return joining.refuse("", ErrorCode::INCONSISTENT_GROUP_PROTOCOL, &mut self.fx),
            // Only a new member can create a group.
            None if joining.member_id.is_empty() => Vec::new(),
            None => {
                let member_id = joining.member_id.clone();
                return joining.refuse(&member_id, ErrorCode::UNKNOWN_MEMBER_ID, &mut self.fx);
            }
        };

        let mut group = ClassicGroup::new(id.clone(), now.wall_ms);
        group.join(joining, &mut self.fx, now);
        if group.is_unused() {
            // The request was rejected, so the existing group stays.
            return;
        }

        let mut records = tombstones_of_replaced;
        records.push(group.record_of_new());
        self.groups.insert(id.clone(), Group::Classic(Box::new(group)));
        self.fx.append(records, Completion::NewGroup(id), now);
    }

    /// Handles a SyncGroup request.
    pub(crate) fn sync(&mut self, request: &SyncGroupRequest, waiter: Waiter, now: Now) {
        if let Some(Group::Classic(group)) = self.groups.get_mut(request.group_id.as_str()) {
            return group.sync(request, waiter, &mut self.fx, now);
        }
        if let Some(Group::Consumer(_)) = self.groups.get(request.group_id.as_str()) {
            let response = self.sync_consumer_group(request, now);
            return self.fx.reply(waiter.token, GroupResponse::Sync(response));
        }
        let error = ErrorCode::UNKNOWN_MEMBER_ID;
        let response = SyncGroupResponse::default().with_error_code(error.0);
        self.fx.reply(waiter.token, GroupResponse::Sync(response));
    }

    /// Handles a LeaveGroup request.
    pub(crate) fn leave(&mut self, request: &LeaveGroupRequest, waiter: Waiter, now: Now) {
        let Waiter { token, api_version } = waiter;
        let members = classic::leaving(request, api_version);
        let id: Arc<str> = request.group_id.as_str().into();
        let unknown = |member: &MemberIdentity| {
            MemberResponse::default()
                .with_member_id(member.member_id.clone())
                .with_group_instance_id(member.group_instance_id.clone())
                .with_error_code(ErrorCode::UNKNOWN_MEMBER_ID.0)
        };
        let members = match self.groups.get_mut(&id) {
            Some(Group::Classic(group)) => group.leave(&members, &mut self.fx, now),
            Some(Group::Consumer(group)) => {
                let group = group.clone();
                return self.leave_consumer_group(group, &id, &members, waiter, now);
            }
            _ => members.iter().map(unknown).collect(),
        };
        self.fx.reply(token, GroupResponse::Leave(leave_response(members, api_version)));
    }

    /// Returns the groups that match the state and type filters, ignoring case.
    pub(crate) fn list(&self, request: &ListGroupsRequest) -> Vec<ListedGroup> {
        let passes = |filter: &[StrBytes], value: &str| {
            filter.is_empty() || filter.iter().any(|wanted| wanted.eq_ignore_ascii_case(value))
        };
        self.groups
            .iter()
            .map(|(id, group)| group.list(id))
            .filter(|group| {
                passes(&request.states_filter, &group.group_state)
                    && passes(&request.types_filter, &group.group_type)
            })
            .collect()
    }
}
