//! Finds the streams group for a request, and for a session or rebalance timeout of a member.

use std::borrow::Cow;
use std::sync::Arc;

use kr_wire::messages::streams_group_describe_response::DescribedGroup;
use kr_wire::messages::{GroupId, StreamsGroupHeartbeatRequest, StreamsGroupHeartbeatResponse};
use kr_wire::time::Now;

use crate::group::any_group::Group;
use crate::group::appends::Completion;
use crate::group::config::StreamsSettings;
use crate::group::modern::{JOIN, LEAVE, ModernProtocol, Refusal, STATIC_MEMBER_LEFT, unknown_group};
use crate::group::request::{Caller, GroupResponse};
use crate::group::shard::GroupShard;
use crate::group::streams::heartbeat::{Answer, heartbeat, request_shutdown};
use crate::group::streams::{Draft, Streams, request_check};
use crate::group::timer::Timer;
use crate::mutants::mutant;
use crate::shard::Token;

impl GroupShard {
    /// Handles a StreamsGroupHeartbeat. Answers once the resulting records are replicated.
    pub(crate) fn streams_heartbeat(
        &mut self,
        request: &StreamsGroupHeartbeatRequest,
        caller: &Caller,
        token: Token,
        now: Now,
    ) {
        match self.decide_streams_heartbeat(request, caller, now) {
            Ok((draft, (response, topics))) => {
                let response = GroupResponse::StreamsHeartbeat(Box::new(response), topics);
                self.write_draft(draft, Completion::reply(token, response), now);
            }
            Err(refusal) => {
                let response = StreamsGroupHeartbeatResponse::default()
                    .with_error_code(refusal.code.0)
                    .with_error_message(Some(refusal.into_message()));
                self.fx.reply(token, GroupResponse::StreamsHeartbeat(Box::new(response), Vec::new()));
            }
        }
    }

    /// Returns the changed group and the answer for a member that joins, stays or leaves. Restarts the session of a member
    /// that does not leave. The first member of an empty group starts the initial rebalance delay.
    fn decide_streams_heartbeat(
        &mut self,
        request: &StreamsGroupHeartbeatRequest,
        caller: &Caller,
        now: Now,
    ) -> Result<(Draft, Answer), Refusal> {
        request_check::check(request)?;

        let id: Arc<str> = request.group_id.as_str().into();
        let member_id: Arc<str> = request.member_id.as_str().into();
        let is_joining = request.member_epoch == JOIN;
        let mut draft = self.open_group(&id, is_joining)?;
        let instance_id = request.instance_id.as_deref();

        if matches!(request.member_epoch, LEAVE | STATIC_MEMBER_LEFT) {
            let member = draft.group.existing_member(&member_id, instance_id)?;
            if request.shutdown_application {
                request_shutdown(&mut draft, &member_id);
            }
            match request.member_epoch {
                STATIC_MEMBER_LEFT => draft.leave_temporarily(&member),
                _ => draft.delete_member(&member.id),
            }
            let response = StreamsGroupHeartbeatResponse::default()
                .with_member_id(request.member_id.clone())
                .with_member_epoch(request.member_epoch)
                .with_status(Some(Vec::new()));
            return Ok((draft, (response, Vec::new())));
        }

        draft.group.check_room(&member_id, instance_id, self.fx.config.streams.max_size)?;
        let context = self.group_context(self.streams_settings(&id), now);
        let delay = context.settings.initial_rebalance_delay;
        let starts_delay = draft.group.is_empty() && !delay.is_zero();
        let timer = Timer::FirstAssignment(id.clone());
        let is_delayed = starts_delay || self.fx.timers.is_set(&timer);

        let mut request = Cow::Borrowed(request);
        if mutant!(self.fx.config, task_release_not_awaited) {
            let request = request.to_mut();
            request.active_tasks = Some(Vec::new());
            request.standby_tasks = Some(Vec::new());
            request.warmup_tasks = Some(Vec::new());
        }
        let answer = heartbeat(&mut draft, &request, caller, &context, is_delayed)?;

        // The timer is set only now, so that a rejected heartbeat starts no delay.
        if starts_delay {
            self.fx.timers.set_if_absent(timer, now.mono + delay);
        }
        self.fx.start_session(&id, &member_id, context.settings.times.session_timeout, now.mono);
        Ok((draft, answer))
    }

    /// Configs that apply to a group.
    pub(crate) fn streams_settings(&self, id: &str) -> StreamsSettings {
        self.fx.config.streams.of_group(id, &self.cluster)
    }

    /// Removes a member whose session or rebalance timeout expired.
    pub(crate) fn remove_expired_streams_member(&mut self, id: &Arc<str>, member: &Arc<str>, now: Now) {
        let Some(mut draft) = self.draft_for_expired::<Streams>(id, member) else { return };
        draft.delete_member(member);
        self.write_draft(draft, Completion::Nothing, now);
    }

    /// Computes the first target assignment of a group after the initial rebalance delay.
    pub(crate) fn assign_first_tasks(&mut self, id: &Arc<str>, now: Now) {
        let Some(mut draft) = self.draft::<Streams>(id) else { return };
        if draft.group.is_empty() || draft.group.configured().is_none() {
            return;
        }
        draft.update_target(&self.group_context(self.streams_settings(id), now));
        self.write_draft(draft, Completion::Nothing, now);
    }

    /// Describes one group for StreamsGroupDescribe.
    pub(crate) fn describe_streams_group(&self, id: &GroupId) -> DescribedGroup {
        match self.groups.get(id.as_str()) {
            Some(Group::Streams(group)) => group.describe(id),
            _ => {
                let (code, message) = unknown_group(id, Streams::NAME);
                let described = DescribedGroup::default().with_group_id(id.clone());
                described.with_error_code(code).with_error_message(message)
            }
        }
    }
}
