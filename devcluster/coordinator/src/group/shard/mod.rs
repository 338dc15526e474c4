//! Coordinator of the groups in one `__consumer_offsets` partition: public interface and dispatch of requests and
//! timers. The other files of this folder have the handlers, which find a group and apply the rules of its
//! protocol.

mod changes;
mod classic;
mod consumer;
mod eviction;
pub(crate) mod forced_rebalance;
mod inspect;
mod load;
mod modern;
mod offsets;
mod settle;
mod share;
mod share_topics;
mod streams;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use kr_wire::error_code::ErrorCode;
use kr_wire::ids::PartitionId;
use kr_wire::messages::HeartbeatResponse;
use kr_wire::time::{Mono, Now};

use crate::group::any_group::Group;
use crate::group::appends::Settled;
use crate::group::classic::{ClassicGroup, Waiter, describe_unknown};
use crate::group::cluster_metadata::ClusterMetadata;
use crate::group::config::GroupConfig;
use crate::group::effects::{Effects, Output};
use crate::group::offsets::Offsets;
use crate::group::request::{Caller, GroupRequest, GroupResponse};
use crate::group::shard::changes::Changes;
use crate::group::shard::eviction::Eviction;
use crate::group::shard::share_topics::ShareTopicIndex;
use crate::group::share::ShareCalls;
use crate::group::timer::Timer;
use crate::shard::{AppendId, Lifecycle, Token};

/// Partitions by topic name.
pub type TopicPartitions = BTreeMap<String, Vec<PartitionId>>;

/// Coordinator of the groups in one partition of `__consumer_offsets`.
///
/// The driver creates a shard when the broker becomes the leader of the partition. It replays the partition up to the
/// high watermark with [`replay`](Self::replay) and [`replay_end_transaction`](Self::replay_end_transaction), then
/// calls [`loaded`](Self::loaded). From then on:
///
/// - Each [`handle`](Self::handle) leads to exactly one [`Output::Reply`], immediately or later.
/// - Each [`Output::Append`] must be followed by one call of [`appended`](Self::appended).
/// - After each call, the driver performs all outputs of [`poll_output`](Self::poll_output) and calls
///   [`tick`](Self::tick) at [`next_deadline`](Self::next_deadline).
///
/// When the broker is no longer the leader, [`unload`](Self::unload) rejects all pending requests, and the driver drops
/// the shard.
///
/// Offsets are acknowledged and visible after they are replicated. The state of a classic group changes immediately,
/// but its assignment is sent to members only after it is replicated. Consumer and share groups change only after
/// their records are replicated.
#[derive(Debug)]
pub struct GroupShard {
    pub(crate) lifecycle: Lifecycle,
    pub(crate) groups: BTreeMap<Arc<str>, Group>,
    pub(crate) changes: Changes,
    pub(crate) cluster: Arc<ClusterMetadata>,
    pub(crate) offsets: Offsets,
    pub(crate) share_calls: ShareCalls,
    pub(crate) share_topics: ShareTopicIndex,
    evictions: BTreeMap<Arc<str>, Eviction>,
    pub(crate) fx: Effects,
}

impl GroupShard {
    /// Creates a shard in the loading state. Until [`loaded`](Self::loaded) is called, it rejects all requests with
    /// COORDINATOR_LOAD_IN_PROGRESS. The seed determines the member ids that it generates.
    pub fn new(config: GroupConfig, seed: u64) -> Self {
        Self {
            lifecycle: Lifecycle::Loading,
            groups: BTreeMap::new(),
            changes: Changes::new(),
            cluster: Arc::default(),
            offsets: Offsets::default(),
            share_calls: ShareCalls::default(),
            share_topics: ShareTopicIndex::default(),
            evictions: BTreeMap::new(),
            fx: Effects::new(config, seed),
        }
    }

    /// Handles a request.
    pub fn handle(&mut self, request: GroupRequest, caller: Caller, token: Token, now: Now) {
        let api_version = caller.api_version;
        let waiter = Waiter { token, api_version };
        if let Err(error) = self.check(&request) {
            return self.fx.reply(token, request.refuse(error, api_version));
        }

        let Some((request, caller)) = self.defer_request(request, caller, token, now) else { return };
        let Some((request, caller)) = self.apply_eviction(request, caller, token, now) else { return };

        // Handlers that may have to wait send their response themselves.
        let response = match request {
            GroupRequest::Join(request) => return self.join(&request, caller, waiter, now),
            GroupRequest::Sync(request) => return self.sync(&request, waiter, now),
            GroupRequest::Leave(request) => return self.leave(&request, waiter, now),
            GroupRequest::ConsumerHeartbeat(request) => {
                return self.consumer_heartbeat(&request, &caller, token, now);
            }
            GroupRequest::StreamsHeartbeat(request) => {
                return self.streams_heartbeat(&request, &caller, token, now);
            }
            GroupRequest::ShareHeartbeat(request) => {
                return self.share_heartbeat(&request, &caller, token, now);
            }
            GroupRequest::AlterShareOffsets(request) => {
                return self.alter_share_offsets(&request, token, now);
            }
            GroupRequest::DeleteShareOffsets(request) => {
                return self.delete_share_offsets(&request, token, now);
            }
            GroupRequest::OffsetCommit(request) => {
                return self.offset_commit(&request, None, api_version, token, now);
            }
            GroupRequest::TxnOffsetCommit(producer, request) => {
                return self.offset_commit(&request, Some(producer), api_version, token, now);
            }
            GroupRequest::OffsetDelete(request) => return self.offset_delete(&request, token, now),
            GroupRequest::Delete(id) => return self.delete_group(&id, token, now),
            GroupRequest::Heartbeat(request) => {
                let error = match self.groups.get_mut(request.group_id.as_str()) {
                    Some(Group::Classic(group)) => group.heartbeat(&request, &mut self.fx, now),
                    Some(Group::Consumer(_)) => self.classic_member_heartbeat(&request, now),
                    _ => ErrorCode::UNKNOWN_MEMBER_ID,
                };
                GroupResponse::Heartbeat(HeartbeatResponse::default().with_error_code(error.0))
            }
            GroupRequest::OffsetFetch { group, require_stable } => {
                GroupResponse::OffsetFetch(self.offset_fetch(&group, require_stable))
            }
            GroupRequest::List(request) => GroupResponse::List(Ok(self.list(&request))),
            GroupRequest::Describe(id) => GroupResponse::Describe(match self.groups.get(id.as_str()) {
                Some(Group::Classic(group)) => group.describe(),
                _ => describe_unknown(id, api_version),
            }),
            GroupRequest::ConsumerDescribe(id) => {
                GroupResponse::ConsumerDescribe(self.describe_consumer_group(&id))
            }
            GroupRequest::StreamsDescribe(id) => {
                GroupResponse::StreamsDescribe(Box::new(self.describe_streams_group(&id)))
            }
            GroupRequest::ShareDescribe(id) => GroupResponse::ShareDescribe(self.describe_share_group(&id)),
            GroupRequest::SharePartitions(id) => {
                GroupResponse::SharePartitions(Ok(self.share_partitions(&id)))
            }
        };
        self.fx.reply(token, response);
    }

    /// Returns the next effect to perform, oldest first.
    pub fn poll_output(&mut self) -> Option<Output> {
        self.fx.pop()
    }

    /// Reports the result of an append: `Ok` after the high watermark has passed its records, otherwise the error.
    /// Results take effect in the order of the appends.
    pub fn appended(&mut self, id: AppendId, result: Result<(), ErrorCode>, now: Now) {
        let result = match result {
            // The records are in the log, and a new coordinator would replay them. They must therefore take effect here
            // too.
            Err(ErrorCode::NOT_ENOUGH_REPLICAS_AFTER_APPEND) => Ok(()),
            result => result,
        };
        self.fx.appends.settle(id, result);
        while let Some(Settled { id, waiting, result }) = self.fx.appends.pop_settled() {
            self.fx.timers.cancel(&Timer::Append(id));
            self.offsets.settle(id, result.is_ok());
            let deferred = self.settle_change(id, result.is_ok(), now);
            if let Some(waiting) = waiting {
                self.complete(id, waiting, result, now);
            }
            self.resume(deferred, now);
        }
    }

    /// Handles all timers that expired up to `now`.
    pub fn tick(&mut self, now: Now) {
        while let Some(timer) = self.fx.timers.pop_due(now.mono) {
            self.timer_fired(timer, now);
        }
    }

    /// Handles an expired timer whose group has no pending change.
    pub(crate) fn fire(&mut self, timer: Timer, now: Now) {
        match timer {
            Timer::Append(id) => {
                if let Some(waiting) = self.fx.appends.stop_waiting(id) {
                    self.on_request_timeout(id, waiting, now);
                }
            }
            Timer::Session { group, member } => {
                // At most one of the two calls applies, depending on the type of the group.
                self.with_classic(&group, |group, fx| group.on_session_timeout(&member, fx, now));
                self.remove_expired_member(&group, &member, now);
            }
            Timer::Join(group) => {
                self.with_classic(&group, |group, fx| group.on_join_timeout(fx, now));
            }
            Timer::Sync(group) => {
                self.with_classic(&group, |group, fx| group.on_sync_timeout(fx, now));
            }
            Timer::Revocation { group, member }
            | Timer::Rejoin { group, member }
            | Timer::MemberSync { group, member } => {
                self.remove_expired_member(&group, &member, now);
            }
            Timer::FirstAssignment(group) => self.assign_first_tasks(&group, now),
            Timer::ForcedRebalance(group) => self.start_forced_rebalance(&group, now),
            Timer::Eviction(group) => self.check_eviction(&group, now),
            Timer::Deferred { group, token } => self.refuse_deferred(&group, token),
            Timer::Expiry => {
                self.expire(now);
                self.schedule_expiry(now);
            }
        }
    }

    /// Removes a member of a consumer, streams or share group whose timeout expired.
    fn remove_expired_member(&mut self, group: &Arc<str>, member: &Arc<str>, now: Now) {
        match self.groups.get(group) {
            Some(Group::Consumer(_)) => self.remove_expired_consumer(group, member, now),
            Some(Group::Streams(_)) => self.remove_expired_streams_member(group, member, now),
            Some(Group::Share(_)) => self.remove_expired_share_member(group, member, now),
            Some(Group::Classic(_)) | None => {}
        }
    }

    /// Returns the time at which [`tick`](Self::tick) must be called next.
    pub fn next_deadline(&self) -> Option<Mono> {
        self.fx.timers.next_deadline()
    }

    /// Deletes the committed offsets of deleted partitions.
    pub fn partitions_deleted(&mut self, topics: &TopicPartitions, now: Now) {
        if self.lifecycle == Lifecycle::Active {
            self.forget_partitions(topics, now);
            self.forget_share_topics(topics, now);
        }
    }

    /// Sets the topics and group configs. Consumer groups react to a change with the next heartbeats of their members.
    pub fn set_cluster_metadata(&mut self, cluster: Arc<ClusterMetadata>) {
        self.cluster = cluster;
    }

    /// Replaces the configs. Running timers do not change.
    pub fn set_config(&mut self, config: GroupConfig) {
        self.fx.config = config;
    }

    /// Checks that the shard is active and the group id and session timeout are valid.
    fn check(&self, request: &GroupRequest) -> Result<(), ErrorCode> {
        match self.lifecycle {
            Lifecycle::Loading => return Err(ErrorCode::COORDINATOR_LOAD_IN_PROGRESS),
            Lifecycle::Unloaded => return Err(ErrorCode::NOT_COORDINATOR),
            Lifecycle::Active => {}
        }
        match request {
            // Other requests accept an empty group id, because old clients committed offsets with it.
            GroupRequest::Join(_)
            | GroupRequest::Sync(_)
            | GroupRequest::Heartbeat(_)
            | GroupRequest::Leave(_)
                if request.group_id() == Some("") =>
            {
                return Err(ErrorCode::INVALID_GROUP_ID);
            }
            GroupRequest::Join(request) => {
                let config = &self.fx.config;
                let allowed = config.min_session_timeout..=config.max_session_timeout;
                let session = u64::try_from(request.session_timeout_ms).map(Duration::from_millis);
                if !session.is_ok_and(|session| allowed.contains(&session)) {
                    return Err(ErrorCode::INVALID_SESSION_TIMEOUT);
                }
            }
            _ => {}
        }
        Ok(())
    }

    /// Starts the timer for the next check for expired offsets.
    pub(crate) fn schedule_expiry(&mut self, now: Now) {
        let interval = self.fx.config.offsets_retention_check_interval;
        self.fx.timers.set(Timer::Expiry, now.mono + interval.max(MIN_EXPIRY_INTERVAL));
    }

    /// Applies a rule to a group if it exists and is a classic group.
    pub(crate) fn with_classic(&mut self, id: &str, rule: impl FnOnce(&mut ClassicGroup, &mut Effects)) {
        if let Some(Group::Classic(group)) = self.groups.get_mut(id) {
            rule(group, &mut self.fx);
        }
    }
}

/// Minimum interval between two checks for expired offsets.
const MIN_EXPIRY_INTERVAL: Duration = Duration::from_millis(100);
