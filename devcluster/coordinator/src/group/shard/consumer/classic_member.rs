//! Members of a consumer group that use the classic protocol. Kafka:
//! `GroupMetadataManager.classicGroup*ToConsumerGroup`.
//!
//! The coordinator computes their assignments too: a member joins, then fetches its assignment with SyncGroup. It
//! receives its member epoch as the generation id. If it must rejoin, the response to its heartbeat contains an error.

use std::collections::BTreeSet;
use std::sync::Arc;

use kr_wire::error_code::ErrorCode;
use kr_wire::ids::uuid_text;
use kr_wire::messages::leave_group_request::MemberIdentity;
use kr_wire::messages::leave_group_response::MemberResponse;
use kr_wire::messages::{
    HeartbeatRequest, JoinGroupRequest, JoinGroupResponse, LeaveGroupResponse, SyncGroupRequest,
    SyncGroupResponse,
};
use kr_wire::time::Now;

use crate::group::any_group::Group;
use crate::group::appends::Completion;
use crate::group::classic::{MEMBER_ID_REQUIRED_FROM, Waiter};
use crate::group::consumer::classic_member::{first_subscription, update_member};
use crate::group::consumer::draft::{Draft, GroupContext};
use crate::group::consumer::embedded_protocol::{by_id, read_subscription, write_assignment};
use crate::group::consumer::heartbeat::Before;
use crate::group::consumer::member::without_epochs;
use crate::group::consumer::{ConsumerGroup, ConsumerMember};
use crate::group::modern::{MemberState, Refusal};
use crate::group::request::{CONSUMER, Caller, GroupResponse, join_error, leave_response};
use crate::group::shard::GroupShard;
use crate::group::timer::Timer;
use crate::shard::Token;

impl GroupShard {
    /// Answers a JoinGroup request to a consumer group that has members.
    pub(crate) fn join_consumer_group(
        &mut self,
        request: &JoinGroupRequest,
        caller: &Caller,
        token: Token,
        now: Now,
    ) {
        let (draft, response) = match self.decide_join(request, caller, now) {
            Ok(joined) => joined,
            Err((member_id, refusal)) => {
                let response = join_error(&member_id, refusal.code, caller.api_version);
                return self.fx.reply(token, GroupResponse::Join(response));
            }
        };

        let group: Arc<str> = draft.id.clone();
        let member: Arc<str> = response.member_id.as_str().into();
        self.fx.timers.cancel(&Timer::Rejoin { group: group.clone(), member: member.clone() });
        let millis = |ms: i32| std::time::Duration::from_millis(u64::try_from(ms).unwrap_or(0));
        self.fx.start_session(&group, &member, millis(request.session_timeout_ms), now.mono);
        let sync = Timer::MemberSync { group, member };
        self.fx.timers.set(sync, now.mono + millis(request.rebalance_timeout_ms));
        self.write_draft(draft, Completion::reply(token, GroupResponse::Join(response)), now);
    }

    /// Returns the changed group and the response for the JoinGroup request of a classic member. An error comes with the
    /// member id for its response, which is a new one for `MEMBER_ID_REQUIRED`.
    fn decide_join(
        &mut self,
        request: &JoinGroupRequest,
        caller: &Caller,
        now: Now,
    ) -> Result<(Draft, JoinGroupResponse), (String, Refusal)> {
        let id: Arc<str> = request.group_id.as_str().into();
        let refuse = |refusal: Refusal| (request.member_id.to_string(), refusal);
        let group = match self.groups.get(&id) {
            Some(Group::Consumer(group)) => group.clone(),
            _ => return Err(refuse(Refusal::new(ErrorCode::UNKNOWN_MEMBER_ID, "the group does not exist"))),
        };

        let is_new = request.member_id.is_empty();
        let member_id: Arc<str> =
            if is_new { uuid_text(self.fx.uuid()).into() } else { request.member_id.as_str().into() };
        let instance_id = request.group_instance_id.as_deref();

        group.check_room(&member_id, instance_id, self.fx.config.consumer.max_size).map_err(refuse)?;
        if !group.supports(request) {
            let message = "the member has no protocol in common with the classic members of the group";
            return Err(refuse(Refusal::new(ErrorCode::INCONSISTENT_GROUP_PROTOCOL, message)));
        }
        if is_new && instance_id.is_none() && caller.api_version >= MEMBER_ID_REQUIRED_FROM {
            let refusal = Refusal::new(ErrorCode::MEMBER_ID_REQUIRED, "join again with this member id");
            return Err((member_id.to_string(), refusal));
        }

        let context = self.group_context(self.consumer_settings(&id), now);
        let mut draft = Draft::new(id, group);
        self.join_as_classic_member(&mut draft, request, &member_id, caller, &context).map_err(refuse)?;
        let member = draft.group.member(&member_id).map_err(refuse)?;
        let protocol = member.classic_protocols().first().map(|protocol| protocol.name.clone());

        let response = JoinGroupResponse::default()
            .with_member_id(member_id.to_string().into())
            .with_generation_id(member.epoch)
            .with_protocol_type(Some(CONSUMER.into()))
            .with_protocol_name(protocol.map(Into::into));
        Ok((draft, response))
    }

    /// Adds or updates the member and moves it towards its target assignment. If it replaces the last member that used
    /// the consumer protocol, the group becomes a classic group.
    fn join_as_classic_member(
        &self,
        draft: &mut Draft,
        request: &JoinGroupRequest,
        member_id: &Arc<str>,
        caller: &Caller,
        context: &GroupContext,
    ) -> Result<(), Refusal> {
        let subscription = first_subscription(request)?;
        let owned = by_id(&subscription.owned, &context.cluster);
        let assignor = draft.group.preferred_assignor().map(str::to_owned);

        let instance_holder =
            request.group_instance_id.as_deref().and_then(|id| draft.group.static_member(id)).cloned();
        let member = joining_member(draft, request, member_id, instance_holder.as_deref())?;

        // `subscribe` stores the updated member. A change of its subscription or of the assignor starts a new group epoch.
        let before = Before { member, assignor };
        let mut member = before.member.clone();
        update_member(&mut member, request, subscription, caller);
        let subscription_changed = draft.subscribe(&member, &before, caller, context)?;

        let replaces_consumer_member = instance_holder.is_some_and(|holder| !holder.is_classic());
        let removed_members = &BTreeSet::new();
        let downgrades =
            replaces_consumer_member && self.can_downgrade_without(&draft.group, removed_members);
        if !downgrades {
            draft.update_target(context);
            return draft.reconcile(member_id, subscription_changed, Some(&owned), &context.cluster);
        }

        // The group becomes a classic group, so no new target assignment is computed for it. The member can move only
        // towards one that is still current.
        if !draft.group.is_assignment_outdated() {
            draft.reconcile(member_id, subscription_changed, Some(&owned), &context.cluster)?;
        }
        // Without a rebalance, members that still wait for partitions would never receive them.
        let rebalances = !draft.group.is_stable();
        draft.downgrade(removed_members, rebalances, context);
        Ok(())
    }

    /// Answers a SyncGroup request of a classic member with its assignment and restarts its session, or tells it to rejoin.
    pub(crate) fn sync_consumer_group(&mut self, request: &SyncGroupRequest, now: Now) -> SyncGroupResponse {
        let id: Arc<str> = request.group_id.as_str().into();
        let refuse = |code: ErrorCode| SyncGroupResponse::default().with_error_code(code.0);
        let Some(Group::Consumer(group)) = self.groups.get(&id) else {
            return refuse(ErrorCode::UNKNOWN_MEMBER_ID);
        };
        let instance_id = request.group_instance_id.as_deref();
        let member = match group.classic_member(&request.member_id, instance_id, request.generation_id) {
            Ok(member) => member.clone(),
            Err(code) => return refuse(code),
        };

        let protocol = member.classic_protocols().first();
        let protocol_name = protocol.map_or("", |protocol| &protocol.name);
        if request.protocol_type.as_deref().is_some_and(|sent| sent != CONSUMER)
            || request.protocol_name.as_deref().is_some_and(|sent| sent != protocol_name)
        {
            return refuse(ErrorCode::INCONSISTENT_GROUP_PROTOCOL);
        }
        // A member that must revoke partitions gets its reduced assignment, even if there is a newer target.
        if group.assignment_epoch > member.epoch && member.state != MemberState::Unrevoked {
            self.expect_rejoin(&id, &member, now);
            return refuse(ErrorCode::REBALANCE_IN_PROGRESS);
        }

        self.fx.timers.cancel(&Timer::MemberSync { group: id.clone(), member: member.id.clone() });
        self.fx.start_session(
            &id,
            &member.id,
            member.classic_session_timeout().unwrap_or_default(),
            now.mono,
        );

        // The assignment is encoded in the version of the member's subscription.
        let subscription = protocol.and_then(|protocol| read_subscription(&protocol.metadata).ok());
        let version = subscription.map_or(0, |subscription| subscription.version);
        SyncGroupResponse::default()
            .with_protocol_type(request.protocol_type.clone())
            .with_protocol_name(request.protocol_name.clone())
            .with_assignment(write_assignment(&without_epochs(&member.assigned), version, &self.cluster))
    }

    /// Handles a heartbeat of a classic member. Returns an error if the member must rejoin.
    pub(crate) fn classic_member_heartbeat(&mut self, request: &HeartbeatRequest, now: Now) -> ErrorCode {
        let id: Arc<str> = request.group_id.as_str().into();
        let Some(Group::Consumer(group)) = self.groups.get(&id) else { return ErrorCode::UNKNOWN_MEMBER_ID };
        let instance_id = request.group_instance_id.as_deref();
        let member = match group.classic_member(&request.member_id, instance_id, request.generation_id) {
            Ok(member) => member.clone(),
            Err(code) => return code,
        };
        let must_rejoin = member.epoch < group.assignment_epoch
            || group.needs_join(&self.cluster)
            || match member.state {
                MemberState::Unrevoked => true,
                MemberState::Unreleased => !group.waits_for_others(&member),
                MemberState::Stable | MemberState::Unknown(_) => false,
            };
        self.fx.start_session(
            &id,
            &member.id,
            member.classic_session_timeout().unwrap_or_default(),
            now.mono,
        );
        if !must_rejoin {
            return ErrorCode::NONE;
        }
        self.expect_rejoin(&id, &member, now);
        ErrorCode::REBALANCE_IN_PROGRESS
    }

    /// Starts the rebalance timeout in which the member must rejoin, unless it is already running.
    fn expect_rejoin(&mut self, group: &Arc<str>, member: &ConsumerMember, now: Now) {
        let timer = Timer::Rejoin { group: group.clone(), member: member.id.clone() };
        self.fx.timers.set_if_absent(timer, now.mono + member.rebalance_timeout());
    }

    /// Removes the members listed in a LeaveGroup request from a consumer group.
    pub(crate) fn leave_consumer_group(
        &mut self,
        group: Arc<ConsumerGroup>,
        id: &Arc<str>,
        members: &[MemberIdentity],
        Waiter { token, api_version }: Waiter,
        now: Now,
    ) {
        let found = group.named_members(members);
        let left: BTreeSet<Arc<str>> = found.iter().flatten().map(|member| member.id.clone()).collect();
        let responses = members.iter().zip(found).map(|(identity, found)| {
            MemberResponse::default()
                .with_member_id(identity.member_id.clone())
                .with_group_instance_id(identity.group_instance_id.clone())
                .with_error_code(found.err().unwrap_or(ErrorCode::NONE).0)
        });
        let response: LeaveGroupResponse = leave_response(responses.collect(), api_version);
        let mut draft = Draft::new(id.clone(), group);
        if !left.is_empty() {
            let context = self.group_context(self.consumer_settings(id), now);
            self.remove_members(&mut draft, &left, &context);
        }
        self.write_draft(draft, Completion::reply(token, GroupResponse::Leave(response)), now);
    }
}

/// Returns the member that sent a JoinGroup request, and creates it if it is new. A static member without a member id
/// replaces `instance_holder`, the member that has its instance id.
fn joining_member(
    draft: &mut Draft,
    request: &JoinGroupRequest,
    member_id: &Arc<str>,
    instance_holder: Option<&ConsumerMember>,
) -> Result<ConsumerMember, Refusal> {
    let has_member_id = !request.member_id.is_empty();
    if let Some(holder) = instance_holder {
        if !has_member_id {
            return Ok(draft.replace_static_member(holder, member_id));
        }
        holder.check_is_holder(member_id)?;
        return Ok(holder.clone());
    }

    if request.group_instance_id.is_some() && has_member_id {
        return Err(Refusal::new(ErrorCode::UNKNOWN_MEMBER_ID, "no member has the instance id"));
    }
    match draft.group.member(member_id) {
        Ok(known) => Ok(ConsumerMember::clone(known)),
        Err(_) => Ok(ConsumerMember::new(member_id.clone())),
    }
}
