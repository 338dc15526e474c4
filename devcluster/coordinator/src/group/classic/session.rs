//! Heartbeats and session timeouts.

use std::sync::Arc;

use kr_wire::error_code::ErrorCode;
use kr_wire::messages::HeartbeatRequest;
use kr_wire::time::Now;

use super::{ClassicGroup, Phase, Waiting};
use crate::group::effects::Effects;

impl ClassicGroup {
    /// Handles a heartbeat. The error code tells the member if it must rejoin.
    pub(crate) fn heartbeat(&mut self, request: &HeartbeatRequest, fx: &mut Effects, now: Now) -> ErrorCode {
        let instance_id = request.group_instance_id.as_deref();
        if let Err(error) = self.check_member(&request.member_id, instance_id) {
            return error;
        }
        if request.generation_id != self.generation {
            return ErrorCode::ILLEGAL_GENERATION;
        }
        self.keep_alive(&request.member_id, fx, now);
        match self.phase {
            Phase::Empty => ErrorCode::UNKNOWN_MEMBER_ID,
            Phase::PreparingRebalance { .. } => ErrorCode::REBALANCE_IN_PROGRESS,
            Phase::CompletingRebalance { .. } | Phase::Stable { .. } => ErrorCode::NONE,
        }
    }

    /// Restarts the session timeout of a member.
    pub(crate) fn keep_alive(&self, member_id: &str, fx: &mut Effects, now: Now) {
        if let Some(member) = self.members.get(member_id) {
            fx.start_session(&self.id, &member.id, member.session_timeout, now.mono);
        }
    }

    /// Starts the sessions of all members after the shard was loaded. If the group exceeds the configured maximum size,
    /// it is rebalanced, and the last members to rejoin are rejected.
    pub(crate) fn loaded(&mut self, fx: &mut Effects, now: Now) {
        for member in self.members.values() {
            fx.start_session(&self.id, &member.id, member.session_timeout, now.mono);
        }
        if self.members.len() > fx.config.max_size {
            self.prepare_rebalance(fx, now);
        }
    }

    /// Handles the session timeout of a member, or of a member id that has not joined yet.
    pub(crate) fn on_session_timeout(&mut self, member_id: &Arc<str>, fx: &mut Effects, now: Now) {
        if self.pending.contains(member_id) {
            self.remove(member_id);
            return self.maybe_complete_join(fx, now);
        }
        let Some(member) = self.members.get(member_id) else { return };
        // A member with a pending request waits for the coordinator and sends no heartbeats. Its session restarts with
        // the response. New members are an exception: only this timeout removes them if their client has failed.
        if !member.is_new && member.waiting != Waiting::Nothing {
            return;
        }
        self.drop_member(member_id, fx);
        self.after_departure(fx, now);
    }

    /// Removes all members, and the member ids that have not joined yet.
    pub(crate) fn expire_sessions(&mut self, fx: &mut Effects, now: Now) {
        for id in self.members.keys().chain(&self.pending).cloned().collect::<Vec<_>>() {
            self.drop_member(&id, fx);
        }
        self.after_departure(fx, now);
    }

    /// Removes a member and rejects its pending request.
    pub(super) fn drop_member(&mut self, member_id: &str, fx: &mut Effects) {
        if let Some(mut member) = self.remove(member_id) {
            member.refuse(ErrorCode::UNKNOWN_MEMBER_ID, fx);
            fx.end_session(&self.id, &member.id);
        }
    }

    /// Starts a rebalance after members were removed, or completes the current join phase if possible.
    pub(super) fn after_departure(&mut self, fx: &mut Effects, now: Now) {
        match self.phase {
            Phase::Stable { .. } | Phase::CompletingRebalance { .. } => self.prepare_rebalance(fx, now),
            Phase::PreparingRebalance { .. } => self.maybe_complete_join(fx, now),
            Phase::Empty => {}
        }
    }

    /// Rejects all pending requests of the group.
    pub(crate) fn refuse_all(&mut self, error: ErrorCode, fx: &mut Effects) {
        for member in self.members.values_mut() {
            member.refuse(error, fx);
        }
    }
}
