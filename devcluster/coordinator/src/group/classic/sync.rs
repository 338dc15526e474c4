//! SyncGroup requests: the leader's assignment is stored, then sent to all members.

use std::sync::Arc;

use bytes::Bytes;
use kr_maps::CollectMap;
use kr_wire::error_code::ErrorCode;
use kr_wire::messages::{SyncGroupRequest, SyncGroupResponse};
use kr_wire::time::Now;

use super::{ClassicGroup, Phase, Waiter, Waiting};
use crate::group::appends::Completion;
use crate::group::effects::Effects;
use crate::group::request::GroupResponse;
use crate::group::timer::Timer;
use crate::shard::{AppendId, append_error};

impl ClassicGroup {
    /// Handles a SyncGroup request. It may wait until the assignment is stored.
    pub(crate) fn sync(&mut self, request: &SyncGroupRequest, waiter: Waiter, fx: &mut Effects, now: Now) {
        let response = match self.check_sync(request) {
            Err(error) => SyncGroupResponse::default().with_error_code(error.0),
            Ok(()) if self.is_stable() => {
                self.synced(&request.member_id, fx);
                self.assignment_of(&request.member_id)
            }
            Ok(()) => return self.await_assignment(request, waiter, fx, now),
        };
        fx.reply(waiter.token, GroupResponse::Sync(response));
    }

    fn check_sync(&self, request: &SyncGroupRequest) -> Result<(), ErrorCode> {
        self.check_member(&request.member_id, request.group_instance_id.as_deref())?;
        if request.generation_id != self.generation {
            return Err(ErrorCode::ILLEGAL_GENERATION);
        }
        let differs = |sent: Option<&str>, ours: &Option<String>| {
            sent.is_some_and(|sent| ours.as_deref() != Some(sent))
        };
        if differs(request.protocol_type.as_deref(), &self.protocol_type)
            || differs(request.protocol_name.as_deref(), &self.protocol)
        {
            return Err(ErrorCode::INCONSISTENT_GROUP_PROTOCOL);
        }
        match self.phase {
            Phase::Empty => Err(ErrorCode::UNKNOWN_MEMBER_ID),
            Phase::PreparingRebalance { .. } => Err(ErrorCode::REBALANCE_IN_PROGRESS),
            Phase::CompletingRebalance { .. } | Phase::Stable { .. } => Ok(()),
        }
    }

    /// Returns true if the assignment of the current generation is stored.
    pub(crate) fn is_stable(&self) -> bool {
        matches!(self.phase, Phase::Stable { .. })
    }

    fn await_assignment(&mut self, request: &SyncGroupRequest, waiter: Waiter, fx: &mut Effects, now: Now) {
        if let Some(member) = self.members.get_mut(request.member_id.as_str()) {
            member.wait(Waiting::Sync(waiter), fx);
        }
        self.synced(&request.member_id, fx);
        // Only the first assignment of a generation counts. A later one may be a delayed request for different members,
        // because a previous coordinator may have used the same generation id.
        let is_first = matches!(self.phase, Phase::CompletingRebalance { storing: None, .. });
        if is_first && self.is_leader(&request.member_id) {
            self.store_assignment(request, fx, now);
        }
    }

    /// Appends the assignment to the log. Members that the leader omitted get an empty assignment.
    fn store_assignment(&mut self, request: &SyncGroupRequest, fx: &mut Effects, now: Now) {
        // If the leader lists a member twice, the last entry counts.
        let sent = request.assignments.iter().map(|entry| (entry.member_id.as_str(), &entry.assignment));
        let sent = sent.filter(|(id, _)| self.members.contains_key(*id)).collect_map();
        let assigned = |id: &str| sent.get(id).map(|bytes| Bytes::copy_from_slice(bytes)).unwrap_or_default();
        let assignments: Vec<(Arc<str>, Bytes)> =
            self.members.keys().map(|id| (id.clone(), assigned(id))).collect();
        let mut recorded = self.recorded();
        for (member, (_, assignment)) in recorded.members.iter_mut().zip(&assignments) {
            member.assignment = assignment.clone();
        }
        let record = self.record(recorded);
        let waiting = Completion::Assignment { group: self.id.clone(), assignments };
        let id = fx.append(vec![record], waiting, now);
        if let Phase::CompletingRebalance { storing, .. } = &mut self.phase {
            *storing = Some(id);
        }
    }

    /// Sends the assignment to the members after it was replicated. If the append failed, the members must rejoin. Has
    /// no effect if another rebalance has started since then.
    pub(crate) fn assignment_stored(
        &mut self,
        append: AppendId,
        assignments: Vec<(Arc<str>, Bytes)>,
        result: Result<(), ErrorCode>,
        fx: &mut Effects,
        now: Now,
    ) {
        let Phase::CompletingRebalance { unsynced, storing } = &mut self.phase else { return };
        if *storing != Some(append) {
            return;
        }
        if let Err(error) = result {
            self.drop_assignments(append_error(error), fx, now);
            return self.prepare_rebalance(fx, now);
        }
        let unsynced = std::mem::replace(unsynced, super::Unsynced(Default::default()));
        self.enter(Phase::Stable { unsynced }, now.wall_ms);
        for (id, assignment) in assignments {
            let Some(member) = self.members.get_mut(&id) else { continue };
            member.assignment = assignment;
            let response = self.assignment_of(&id);
            self.answer_sync(&id, response, fx, now);
        }
    }

    /// Deletes all assignments and rejects pending SyncGroup requests.
    pub(super) fn drop_assignments(&mut self, error: ErrorCode, fx: &mut Effects, now: Now) {
        for id in self.members.keys().cloned().collect::<Vec<_>>() {
            if let Some(member) = self.members.get_mut(&id) {
                member.assignment = Bytes::new();
            }
            let response = SyncGroupResponse::default().with_error_code(error.0);
            self.answer_sync(&id, response, fx, now);
        }
    }

    /// Handles the sync timeout: removes members that have not synced and starts a rebalance.
    pub(crate) fn on_sync_timeout(&mut self, fx: &mut Effects, now: Now) {
        let (Phase::CompletingRebalance { unsynced, .. } | Phase::Stable { unsynced }) = &self.phase else {
            return;
        };
        let late: Vec<_> = unsynced.0.iter().cloned().collect();
        if late.is_empty() {
            return;
        }
        for id in &late {
            if let Some(mut member) = self.remove(id) {
                member.refuse(ErrorCode::UNKNOWN_MEMBER_ID, fx);
            }
            fx.end_session(&self.id, id);
        }
        self.prepare_rebalance(fx, now);
    }

    /// Answers a pending SyncGroup request and restarts the member's session, which is suspended while the request
    /// waits.
    fn answer_sync(&mut self, id: &Arc<str>, response: SyncGroupResponse, fx: &mut Effects, now: Now) {
        if let Some(member) = self.members.get_mut(id)
            && member.answer_sync(response, fx)
        {
            fx.start_session(&self.id, id, member.session_timeout, now.mono);
        }
    }

    fn assignment_of(&self, id: &str) -> SyncGroupResponse {
        let assignment = self.members.get(id).map(|m| m.assignment.clone()).unwrap_or_default();
        SyncGroupResponse::default()
            .with_protocol_type(self.protocol_type.clone().map(Into::into))
            .with_protocol_name(self.protocol.clone().map(Into::into))
            .with_assignment(assignment)
    }

    fn synced(&mut self, id: &str, fx: &mut Effects) {
        if let Phase::CompletingRebalance { unsynced, .. } | Phase::Stable { unsynced } = &mut self.phase {
            unsynced.0.remove(id);
            if unsynced.0.is_empty() {
                fx.timers.cancel(&Timer::Sync(self.id.clone()));
            }
        }
    }
}
