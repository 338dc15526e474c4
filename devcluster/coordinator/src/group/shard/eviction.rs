//! Evictions that a test forces on a group: one member loses its partitions to the others, and then joins again. Kafka
//! has no such operation.
//!
//! ```text
//!            a member owns partitions       the member joins again            the others own its partitions
//!   Waiting ---------------------> Fenced --------------------------> Absent -------------------------------> end
//! ```
//!
//! For the application, this is a session timeout without the wait. It is gentler in one respect: the partitions move
//! only after the member has noticed the loss, unless that takes too long.
//!
//! Evictions are not recorded. The member therefore gets errors that let it keep its id, and is removed only when it
//! joins again. If it took a new id, the next coordinator would wait a whole session timeout for the old one.

use std::sync::Arc;
use std::time::Duration;

use kr_wire::error_code::ErrorCode;
use kr_wire::time::{Mono, Now};

use crate::group::any_group::Group;
use crate::group::modern::JOIN;
use crate::group::request::{Caller, GroupRequest};
use crate::group::shard::GroupShard;
use crate::group::timer::Timer;
use crate::shard::Token;

/// Interval between two checks of the group.
const CHECK_INTERVAL: Duration = Duration::from_millis(100);
/// Time for which a member must own partitions before it is fenced, so that it has worked on them.
const OWNER_FOR: Duration = Duration::from_secs(1);
/// Time for which the other members keep the partitions before the evicted one may join.
const STABLE_WITHOUT_MEMBER: Duration = Duration::from_secs(1);
/// Maximum duration of a stage. It outlasts the default heartbeat intervals, but no default request timeout.
const STAGE_TIMEOUT: Duration = Duration::from_secs(8);

/// Eviction in progress.
#[derive(Debug)]
pub(crate) struct Eviction {
    stage: Stage,
    deadline: Mono,
    readiness: Readiness,
    /// True if another eviction follows.
    repeats: bool,
}

/// Results of the checks for the condition of the next stage.
#[derive(Debug, Default)]
struct Readiness {
    /// Time since which all checks have found the condition to be true.
    since: Option<Mono>,
}

impl Readiness {
    fn record(&mut self, is_ready: bool, now: Mono) {
        self.since = if is_ready { self.since.or(Some(now)) } else { None };
    }

    /// Returns true if the condition has been true for `time` without a break.
    fn has_lasted(&self, time: Duration, now: Mono) -> bool {
        self.since.is_some_and(|since| since + time <= now)
    }
}

#[derive(Debug)]
enum Stage {
    /// No member is chosen yet. Those that stayed during the previous eviction are spared if possible, because they
    /// then get the same partitions a second time.
    Waiting { spared: Vec<Arc<str>> },
    /// The heartbeats and commits of the member are rejected.
    Fenced { member: Arc<str>, has_noticed: bool },
    /// The member is removed. Its join, and those of new members, wait. There is at most one for each connection.
    Absent { member: Arc<str>, joins: Vec<(GroupRequest, Caller, Token)> },
}

/// Meaning of a request for an eviction.
enum Activity<'a> {
    /// A classic member joins again with its id.
    Rejoin(&'a str),
    /// A client joins without partitions or an id from an earlier generation.
    Join,
    /// A member acts as the owner of its partitions. It gets this error if it is fenced.
    AsOwner(&'a str, ErrorCode),
    Other,
}

impl Activity<'_> {
    fn is_rejoin_of(&self, member: &str) -> bool {
        matches!(self, Self::Rejoin(sender) if *sender == member)
    }

    /// Returns true for a rejoin of the member, and for a join without an id, which may come from any client.
    fn may_be_join_of(&self, member: &str) -> bool {
        self.is_rejoin_of(member) || matches!(self, Self::Join)
    }
}

impl GroupShard {
    /// Starts an eviction, now or after the current one. Returns false if one is waiting to start already, or if no member
    /// could take the partitions.
    pub(super) fn start_eviction(&mut self, id: &Arc<str>, now: Now) -> bool {
        if let Some(eviction) = self.evictions.get_mut(id) {
            return !matches!(eviction.stage, Stage::Waiting { .. })
                && !std::mem::replace(&mut eviction.repeats, true);
        }
        let can_move = |group: &Group| !matches!(group, Group::Share(_)) && group.member_ids().len() > 1;
        let starts = self.groups.get(id).is_some_and(can_move);
        if starts {
            self.enter_stage(id, Stage::Waiting { spared: Vec::new() }, now);
        }
        starts
    }

    /// Moves the eviction of a group without a pending change to its next stage, if the time has come.
    pub(super) fn check_eviction(&mut self, id: &Arc<str>, now: Now) {
        let (Some(eviction), Some(group)) = (self.evictions.get_mut(id), self.groups.get(id)) else {
            return self.end_eviction(id, now);
        };
        self.fx.timers.set(Timer::Eviction(id.clone()), now.mono + CHECK_INTERVAL);

        // After the deadline, or in an empty group, no stage waits for its condition any longer.
        let stops_waiting = eviction.deadline <= now.mono || group.is_empty();

        match &eviction.stage {
            Stage::Waiting { spared } => {
                // A single member has nobody to lose its partitions to.
                let mut candidates = if group.member_ids().len() > 1 { group.owners() } else { Vec::new() };
                if !stops_waiting {
                    candidates.retain(|owner| !spared.contains(owner));
                }
                eviction.readiness.record(!candidates.is_empty(), now.mono);
                if stops_waiting || eviction.readiness.has_lasted(OWNER_FOR, now.mono) {
                    self.fence_one(id, &candidates, now);
                }
            }
            // This stage usually ends earlier, when the member joins again.
            Stage::Fenced { member, .. } => {
                if stops_waiting {
                    let member = member.clone();
                    self.remove_fenced(id, member, now);
                }
            }
            Stage::Absent { .. } => {
                eviction.readiness.record(group.is_stable(), now.mono);
                if stops_waiting || eviction.readiness.has_lasted(STABLE_WITHOUT_MEMBER, now.mono) {
                    let repeats = eviction.repeats;
                    let spared = group.member_ids();
                    self.end_eviction(id, now);
                    if repeats {
                        self.enter_stage(id, Stage::Waiting { spared }, now);
                    }
                }
            }
        }
    }

    /// Applies the eviction of a group to a request. The evicted member first gets errors. When it then joins again,
    /// it is removed, and its join is held back. Returns the request if it must be handled as usual.
    pub(super) fn apply_eviction(
        &mut self,
        request: GroupRequest,
        caller: Caller,
        token: Token,
        now: Now,
    ) -> Option<(GroupRequest, Caller)> {
        let id = request.group_id().unwrap_or_default();
        let is_classic = || matches!(self.groups.get(id), Some(Group::Classic(_)));
        let Some(eviction) = self.evictions.get_mut(id) else { return Some((request, caller)) };

        let activity = activity(&request, is_classic());
        match &mut eviction.stage {
            Stage::Waiting { .. } => {}
            Stage::Fenced { member, has_noticed } => {
                if let Activity::AsOwner(sender, error) = activity
                    && *sender == **member
                {
                    *has_noticed = true;
                    self.fx.reply(token, request.refuse(error, caller.api_version));
                    return None;
                }
                if *has_noticed && activity.may_be_join_of(member) {
                    let member = member.clone();
                    self.remove_fenced(&id.into(), member, now);
                    // The stage is now `Absent`, which holds this join back.
                    return self.apply_eviction(request, caller, token, now);
                }
                if activity.is_rejoin_of(member) {
                    // The member has not seen an error, so it may still be using its partitions. Start over.
                    self.enter_stage(&id.into(), Stage::Waiting { spared: Vec::new() }, now);
                }
            }
            Stage::Absent { member, joins } => {
                if activity.may_be_join_of(member) {
                    joins.push((request, caller, token));
                    return None;
                }
            }
        }
        Some((request, caller))
    }

    /// Ends the eviction of a group, if it has one, and lets the clients that wait try again.
    pub(super) fn end_eviction(&mut self, id: &Arc<str>, now: Now) {
        self.fx.timers.cancel(&Timer::Eviction(id.clone()));
        let Some(Eviction { stage: Stage::Absent { joins, .. }, .. }) = self.evictions.remove(id) else {
            return;
        };
        for (request, caller, token) in joins {
            match activity(&request, true) {
                Activity::Rejoin(_) => self.handle(request, caller, token, now),
                // The client may have ended in the meantime, so its request must not add a member.
                _ => self.fx.reply(token, request.refuse(ErrorCode::NOT_COORDINATOR, caller.api_version)),
            }
        }
    }

    /// Ends all evictions, and rejects the requests that wait.
    pub(super) fn abandon_evictions(&mut self, error: ErrorCode) {
        for eviction in std::mem::take(&mut self.evictions).into_values() {
            let Stage::Absent { joins, .. } = eviction.stage else { continue };
            for (request, caller, token) in joins {
                self.fx.reply(token, request.refuse(error, caller.api_version));
            }
        }
    }

    fn fence_one(&mut self, id: &Arc<str>, owners: &[Arc<str>], now: Now) {
        let Some(member) = self.fx.pick(owners) else { return self.end_eviction(id, now) };
        self.enter_stage(id, Stage::Fenced { member: member.clone(), has_noticed: false }, now);
        // The others join in the meantime, which saves a heartbeat interval.
        self.with_classic(id, |group, fx| group.force_rebalance(fx, now));
    }

    fn remove_fenced(&mut self, id: &Arc<str>, member: Arc<str>, now: Now) {
        self.enter_stage(id, Stage::Absent { member: member.clone(), joins: Vec::new() }, now);
        self.fire(Timer::Session { group: id.clone(), member }, now);
    }

    fn enter_stage(&mut self, id: &Arc<str>, stage: Stage, now: Now) {
        let repeats = self.evictions.get(id).is_some_and(|eviction| eviction.repeats);
        let eviction =
            Eviction { stage, deadline: now.mono + STAGE_TIMEOUT, readiness: Readiness::default(), repeats };
        self.evictions.insert(id.clone(), eviction);
        self.fx.timers.set(Timer::Eviction(id.clone()), now.mono + CHECK_INTERVAL);
    }
}

fn activity(request: &GroupRequest, is_classic_group: bool) -> Activity<'_> {
    let heartbeat = |member, epoch| match epoch {
        JOIN => Activity::Join,
        1.. => Activity::AsOwner(member, ErrorCode::FENCED_MEMBER_EPOCH),
        _ => Activity::Other,
    };
    match request {
        GroupRequest::Join(request) if request.member_id.is_empty() => Activity::Join,
        GroupRequest::Join(request) => Activity::Rejoin(&request.member_id),
        GroupRequest::Sync(request) => Activity::AsOwner(&request.member_id, ErrorCode::ILLEGAL_GENERATION),
        GroupRequest::Heartbeat(request) => {
            Activity::AsOwner(&request.member_id, ErrorCode::ILLEGAL_GENERATION)
        }
        GroupRequest::ConsumerHeartbeat(request) => {
            heartbeat(request.member_id.as_str(), request.member_epoch)
        }
        GroupRequest::StreamsHeartbeat(request) => {
            heartbeat(request.member_id.as_str(), request.member_epoch)
        }
        GroupRequest::OffsetCommit(request) | GroupRequest::TxnOffsetCommit(_, request) => {
            let error =
                if is_classic_group { ErrorCode::ILLEGAL_GENERATION } else { ErrorCode::UNKNOWN_MEMBER_ID };
            Activity::AsOwner(&request.member_id, error)
        }
        _ => Activity::Other,
    }
}
