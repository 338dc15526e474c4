//! Groups with records that are not replicated yet.
//!
//! Such a group changes only after its records are replicated, when they are replayed. Until then it is locked:
//! requests and timers for it are deferred, so that each of them sees the result of the previous change.

use std::collections::{BTreeMap, VecDeque};
use std::mem::discriminant;
use std::sync::Arc;
use std::time::Duration;

use kr_wire::error_code::ErrorCode;
use kr_wire::group_records::GroupRecord;
use kr_wire::time::Now;

use crate::group::any_group::{Group, GroupProtocol};
use crate::group::appends::Completion;
use crate::group::modern::Draft;
use crate::group::request::{Caller, GroupRequest};
use crate::group::shard::GroupShard;
use crate::group::share::{ShareCallId, ShareStateResults};
use crate::group::timer::Timer;
use crate::shard::{AppendId, Token, append_error};

/// Maximum number of deferred requests and timers per group.
const MAX_DEFERRED: usize = 10_000;

/// Delay before the coordinator tries again to remove a member after the append failed.
const RETRY_AFTER: Duration = Duration::from_millis(500);

/// Request or timer that waits for a locked group.
#[derive(Debug)]
pub(crate) enum Deferred {
    Request {
        request: Box<GroupRequest>,
        caller: Caller,
        token: Token,
    },
    Timer(Timer),
    /// Response of the share coordinators.
    ShareState(ShareCallId, ShareStateResults),
}

/// Pending change of a group.
#[derive(Debug)]
pub(crate) struct Change {
    append: AppendId,
    records: Vec<GroupRecord>,
    /// The group after the change, including its state that is not recorded.
    group: Group,
    /// Members that are removed because a timeout expired.
    expired: Vec<Arc<str>>,
    /// `true` if the members must rejoin after the group has become a classic group.
    rebalances: bool,
    deferred: VecDeque<Deferred>,
}

impl Change {
    /// Defers an event until the change is complete.
    pub(crate) fn defer(&mut self, deferred: Deferred) {
        self.deferred.push_back(deferred);
    }
}

/// Pending changes by group id.
pub(crate) type Changes = BTreeMap<Arc<str>, Change>;

impl GroupShard {
    /// Appends the records of a draft, and locks the group until they are replicated. Then performs the action that
    /// waits for them. Performs it immediately if there are no records.
    pub(crate) fn write_draft<P: GroupProtocol>(&mut self, draft: Draft<P>, waiting: Completion, now: Now) {
        let Draft { id, group, records, expired, rebalances } = draft;
        let group = P::INTO_GROUP(group);
        if records.is_empty() {
            self.replace_group(&id, group);
            self.complete_now(waiting, now);
            return self.initialize_subscribed_partitions(&id, now);
        }
        let append = self.fx.append(records.iter().map(GroupRecord::encode).collect(), waiting, now);
        let deferred = VecDeque::new();
        // Requests and timers of a locked group are deferred, so there is no other change.
        self.changes.entry(id).or_insert(Change { append, records, group, expired, rebalances, deferred });
    }

    /// Performs an action that needs no append.
    pub(crate) fn complete_now(&mut self, waiting: Completion, now: Now) {
        // Only completions of classic groups use the append id.
        self.complete(AppendId(0), waiting, Ok(()), now);
    }

    /// Replaces a group whose records were applied by the one of the draft, which also has the state that is not
    /// recorded. A group that was deleted or has another type now is left as it is.
    pub(crate) fn replace_group(&mut self, id: &str, changed: Group) {
        if let Some(known) = self.groups.get_mut(id)
            && discriminant(known) == discriminant(&changed)
        {
            *known = changed;
        }
    }

    /// Defers a request if its group has a pending change. Otherwise returns the request.
    pub(crate) fn defer_request(
        &mut self,
        request: GroupRequest,
        caller: Caller,
        token: Token,
        now: Now,
    ) -> Option<(GroupRequest, Caller)> {
        let Some(change) = request.group_id().and_then(|id| self.changes.get_mut(id)) else {
            return Some((request, caller));
        };
        if change.deferred.len() >= MAX_DEFERRED {
            let response = request.refuse(ErrorCode::COORDINATOR_NOT_AVAILABLE, caller.api_version);
            self.fx.reply(token, response);
            return None;
        }
        let group = request.group_id().unwrap_or_default().into();
        // A request that is deferred again keeps its first deadline.
        let deadline = now.mono + self.fx.config.offsets_commit_timeout;
        self.fx.timers.set_if_absent(Timer::Deferred { group, token }, deadline);
        change.deferred.push_back(Deferred::Request { request: Box::new(request), caller, token });
        None
    }

    /// Handles an expired timer, or defers it if its group has a pending change.
    pub(crate) fn timer_fired(&mut self, timer: Timer, now: Now) {
        match timer.group().and_then(|id| self.changes.get_mut(id)) {
            Some(change) => {
                self.fx.timers.park(timer.clone());
                change.deferred.push_back(Deferred::Timer(timer));
            }
            None => self.fire(timer, now),
        }
    }

    /// Rejects a deferred request that has timed out.
    pub(crate) fn refuse_deferred(&mut self, group: &str, token: Token) {
        let Some(change) = self.changes.get_mut(group) else { return };
        let is_late =
            |deferred: &Deferred| matches!(deferred, Deferred::Request { token: t, .. } if *t == token);
        let Some(at) = change.deferred.iter().position(is_late) else { return };
        if let Some(Deferred::Request { request, caller, token }) = change.deferred.remove(at) {
            let error = append_error(ErrorCode::REQUEST_TIMED_OUT);
            self.fx.reply(token, request.refuse(error, caller.api_version));
        }
    }

    /// Ends the pending change that belongs to an append, if there is one. Applies its records if they were replicated.
    /// Returns the deferred requests and timers of the group.
    pub(crate) fn settle_change(
        &mut self,
        append: AppendId,
        replicated: bool,
        now: Now,
    ) -> VecDeque<Deferred> {
        let Some(id) =
            self.changes.iter().find(|(_, change)| change.append == append).map(|(id, _)| id.clone())
        else {
            return VecDeque::new();
        };
        let Some(change) = self.changes.remove(&id) else { return VecDeque::new() };

        if !replicated {
            // The expired members are still in the group. A short session makes the coordinator remove them again.
            for member in &change.expired {
                self.fx.start_session(&id, member, RETRY_AFTER, now.mono);
            }
            return change.deferred;
        }

        for record in &change.records {
            self.apply(record);
        }
        for record in &change.records {
            self.update_member_timers(&id, record, now);
        }

        self.replace_group(&id, change.group);
        // A consumer group may have become a classic group, whose sessions start as after a load.
        if let Some(Group::Classic(group)) = self.groups.get_mut(&id) {
            group.loaded(&mut self.fx, now);
            if change.rebalances {
                group.prepare_rebalance(&mut self.fx, now);
            }
        }
        self.initialize_subscribed_partitions(&id, now);
        change.deferred
    }

    /// Handles deferred requests and timers, oldest first.
    pub(crate) fn resume(&mut self, deferred: VecDeque<Deferred>, now: Now) {
        for deferred in deferred {
            match deferred {
                Deferred::Request { request, caller, token } => {
                    let group: Arc<str> = request.group_id().unwrap_or_default().into();
                    if !self.changes.contains_key(&group) {
                        self.fx.timers.cancel(&Timer::Deferred { group, token });
                    }
                    self.handle(*request, caller, token, now);
                }
                // A heartbeat that was deferred earlier may have extended the deadline.
                Deferred::Timer(timer) if self.fx.timers.unpark(&timer) => self.timer_fired(timer, now),
                Deferred::Timer(_) => {}
                Deferred::ShareState(id, results) => self.share_state_answered(id, results, now),
            }
        }
    }

    /// Rejects all deferred requests.
    pub(crate) fn refuse_all_deferred(&mut self, error: ErrorCode) {
        for deferred in std::mem::take(&mut self.changes).into_values().flat_map(|change| change.deferred) {
            if let Deferred::Request { request, caller, token } = deferred {
                self.fx.reply(token, request.refuse(error, caller.api_version));
            }
        }
    }

    /// Updates the timers of a member after a record was applied: starts the rebalance timeout if the member must
    /// revoke partitions, and removes the timers of a deleted member.
    fn update_member_timers(&mut self, group: &Arc<str>, record: &GroupRecord, now: Now) {
        match record {
            GroupRecord::ConsumerGroupCurrentMemberAssignment(key, Some(_))
            | GroupRecord::StreamsGroupCurrentMemberAssignment(key, Some(_)) => {
                let member: Arc<str> = key.member_id.as_str().into();
                let timeout = self.groups.get(group).and_then(|known| known.revocation_timeout(&member));
                let timer = Timer::Revocation { group: group.clone(), member };
                match timeout {
                    Some(timeout) => self.fx.timers.set(timer, now.mono + timeout),
                    None => self.fx.timers.cancel(&timer),
                }
            }
            GroupRecord::ConsumerGroupMemberMetadata(key, None)
            | GroupRecord::StreamsGroupMemberMetadata(key, None) => {
                let member: Arc<str> = key.member_id.as_str().into();
                // A static member that rejoins under the same id is deleted and created again.
                if !self.groups.get(group).is_some_and(|known| known.has_member(&member)) {
                    self.fx.end_session(group, &member);
                }
                for timer in Timer::of_consumer_member(group, &member) {
                    self.fx.timers.cancel(&timer);
                }
            }
            GroupRecord::ShareGroupMemberMetadata(key, None) => {
                self.fx.end_session(group, &key.member_id.as_str().into());
            }
            _ => {}
        }
    }
}
