//! Handlers for requests and member timeouts of consumer groups.

mod classic_member;
mod migrate;

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::sync::Arc;

use kr_wire::ids::uuid_text;
use kr_wire::messages::consumer_group_describe_response::DescribedGroup;
use kr_wire::messages::{ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse, GroupId};
use kr_wire::time::Now;

use crate::group::any_group::Group;
use crate::group::appends::Completion;
use crate::group::config::ConsumerSettings;
use crate::group::consumer::draft::{Draft, GroupContext};
use crate::group::consumer::{Consumer, heartbeat, request_check};
use crate::group::modern::{JOIN, LEAVE, ModernProtocol, Refusal, STATIC_MEMBER_LEFT, unknown_group};
use crate::group::request::{Caller, GroupResponse};
use crate::group::shard::GroupShard;
use crate::mutants::mutant;
use crate::shard::Token;

impl GroupShard {
    /// Handles a ConsumerGroupHeartbeat request. The response is sent after the changes are replicated.
    pub(crate) fn consumer_heartbeat(
        &mut self,
        request: &ConsumerGroupHeartbeatRequest,
        caller: &Caller,
        token: Token,
        now: Now,
    ) {
        match self.decide_heartbeat(request, caller, now) {
            Ok((draft, response)) => {
                let response = GroupResponse::ConsumerHeartbeat(response);
                self.write_draft(draft, Completion::reply(token, response), now);
            }
            Err(refusal) => {
                let response = ConsumerGroupHeartbeatResponse::default()
                    .with_error_code(refusal.code.0)
                    .with_error_message(Some(refusal.into_message()));
                self.fx.reply(token, GroupResponse::ConsumerHeartbeat(response));
            }
        }
    }

    /// Returns the changed group and the response for a member that joins, stays or leaves. Restarts the session of a member
    /// that does not leave.
    fn decide_heartbeat(
        &mut self,
        request: &ConsumerGroupHeartbeatRequest,
        caller: &Caller,
        now: Now,
    ) -> Result<(Draft, ConsumerGroupHeartbeatResponse), Refusal> {
        request_check::check(request, caller.api_version, &self.fx.config.consumer.assignors)?;

        let id: Arc<str> = request.group_id.as_str().into();
        let member_id: Arc<str> = match request.member_id.as_str() {
            "" => uuid_text(self.fx.uuid()).into(),
            id => id.into(),
        };
        let is_joining = request.member_epoch == JOIN;
        let mut draft = self.open_consumer_group(&id, is_joining, now)?;
        let context = self.group_context(self.consumer_settings(&id), now);

        if matches!(request.member_epoch, LEAVE | STATIC_MEMBER_LEFT) {
            let member = draft.group.existing_member(&member_id, request.instance_id.as_deref())?;
            match request.member_epoch {
                STATIC_MEMBER_LEFT => draft.leave_temporarily(&member),
                _ => self.remove_members(&mut draft, &BTreeSet::from([member.id.clone()]), &context),
            }
            let response = ConsumerGroupHeartbeatResponse::default()
                .with_member_id(Some(request.member_id.clone()))
                .with_member_epoch(request.member_epoch);
            return Ok((draft, response));
        }

        let max_size = self.fx.config.consumer.max_size;
        draft.group.check_room(&member_id, request.instance_id.as_deref(), max_size)?;

        let mut request = Cow::Borrowed(request);
        if mutant!(self.fx.config, revocation_not_awaited) {
            request.to_mut().topic_partitions = Some(Vec::new());
        }
        let response = heartbeat::heartbeat(&mut draft, &request, &member_id, caller, &context)?;
        self.fx.start_session(&id, &member_id, context.settings.times.session_timeout, now.mono);
        Ok((draft, response))
    }

    /// Returns a draft of the consumer group. If a member joins, creates the group or converts a classic group.
    fn open_consumer_group(&mut self, id: &Arc<str>, is_joining: bool, now: Now) -> Result<Draft, Refusal> {
        match self.groups.get(id) {
            Some(Group::Classic(group)) if is_joining && !group.is_empty() => self.upgrade(id, now),
            _ => self.open_group(id, is_joining),
        }
    }

    /// Returns the effective configs of a group.
    pub(crate) fn consumer_settings(&self, id: &str) -> ConsumerSettings {
        self.fx.config.consumer.of_group(id, &self.cluster)
    }

    /// Removes a member whose timeout expired.
    pub(crate) fn remove_expired_consumer(&mut self, id: &Arc<str>, member: &Arc<str>, now: Now) {
        let Some(mut draft) = self.draft_for_expired(id, member) else { return };
        let context = self.group_context(self.consumer_settings(id), now);
        self.remove_members(&mut draft, &BTreeSet::from([member.clone()]), &context);
        self.write_draft(draft, Completion::Nothing, now);
    }

    /// Removes members from a group. If only members of the classic protocol remain, the group becomes a classic group.
    pub(super) fn remove_members(
        &self,
        draft: &mut Draft,
        members: &BTreeSet<Arc<str>>,
        context: &GroupContext,
    ) {
        match self.can_downgrade_without(&draft.group, members) {
            true => draft.downgrade(members, true, context),
            false => draft.delete_members(members, context),
        }
    }

    /// Describes one group for ConsumerGroupDescribe.
    pub(crate) fn describe_consumer_group(&self, id: &GroupId) -> DescribedGroup {
        match self.groups.get(id.as_str()) {
            Some(Group::Consumer(group)) => {
                group.describe(id, self.consumer_settings(id).default_assignor, &self.cluster)
            }
            _ => {
                let (code, message) = unknown_group(id, Consumer::NAME);
                let described = DescribedGroup::default().with_group_id(id.clone());
                described.with_error_code(code).with_error_message(message)
            }
        }
    }
}
