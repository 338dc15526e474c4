//! Requests to the share coordinators, which create and delete the state of partitions, and the actions that follow.
//!
//! Heartbeats never wait for a share coordinator. If state cannot be created, the next heartbeat of a member tries
//! again.

use std::collections::BTreeMap;
use std::sync::Arc;

use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{Offset, PartitionId, TopicId};
use kr_wire::message::StrBytes;
use kr_wire::messages::{AlterShareGroupOffsetsResponse, DeleteShareGroupOffsetsResponse, GroupId};
use kr_wire::share_records::SharePartitionKey;
use kr_wire::time::{Mono, Now};

use super::{Share, ShareGroup};
use crate::group::any_group::Group;
use crate::group::appends::Completion;
use crate::group::changes::Deferred;
use crate::group::effects::Output;
use crate::group::request::{GroupRequest, GroupResponse};
use crate::group::shard::GroupShard;
use crate::shard::Token;
use crate::share::state::{ShareStateAction, ShareStateRequest};

/// Start offset of a new partition: `share.auto.offset.reset` determines where the group starts.
const BY_RESET_POLICY: Option<Offset> = None;
/// Start offset of a partition that was added to a subscribed topic, so that the group reads all its records.
const FROM_THE_START: Option<Offset> = Some(Offset::ZERO);

/// Id of a request to the share coordinators. A shard never reuses an id.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ShareCallId(pub u64);

/// Errors by partition, for a list of [`ShareStateRequest`].
pub type ShareStateResults = BTreeMap<(TopicId, PartitionId), ErrorCode>;

/// Request to the share coordinators, and the action that follows.
#[derive(Debug)]
pub(crate) struct ShareCall {
    pub(super) group: Arc<str>,
    pub(super) requests: Vec<ShareStateRequest>,
    pub(super) purpose: Purpose,
}

/// Reason for a request. Client requests include their response for the case that nothing fails.
#[derive(Debug)]
pub(super) enum Purpose {
    /// A member has subscribed to partitions without state.
    Subscription,
    AlterOffsets(Token, AlterShareGroupOffsetsResponse),
    DeleteOffsets(Token, DeleteShareGroupOffsetsResponse),
    DeleteGroup(Token),
}

impl ShareCall {
    /// Creates an error response for the client that waits, if there is one.
    pub(crate) fn refuse(self, error: ErrorCode) -> Option<(Token, GroupResponse)> {
        Some(match self.purpose {
            Purpose::Subscription => return None,
            Purpose::AlterOffsets(token, _) => {
                let response = AlterShareGroupOffsetsResponse::default().with_error_code(error.0);
                (token, GroupResponse::AlterShareOffsets(response))
            }
            Purpose::DeleteOffsets(token, _) => {
                let response = DeleteShareGroupOffsetsResponse::default().with_error_code(error.0);
                (token, GroupResponse::DeleteShareOffsets(response))
            }
            Purpose::DeleteGroup(token) => {
                let id = GroupId(StrBytes::from_string(self.group.to_string()));
                (token, GroupRequest::Delete(id).refuse(error, 0))
            }
        })
    }
}

/// Requests that are not answered yet.
#[derive(Debug, Default)]
pub(crate) struct ShareCalls {
    next: u64,
    open: BTreeMap<ShareCallId, (ShareCall, Mono)>,
}

impl ShareCalls {
    /// Removes and returns all open requests.
    pub(crate) fn abandon(&mut self) -> impl Iterator<Item = ShareCall> + use<> {
        std::mem::take(&mut self.open).into_values().map(|(call, _)| call)
    }

    /// Returns the time of the last open request about a group.
    fn asked_at(&self, group: &str) -> Option<Mono> {
        self.open.values().filter(|(call, _)| &*call.group == group).map(|(_, at)| *at).max()
    }
}

impl GroupShard {
    /// Sends a request to the share coordinators.
    pub(crate) fn ask_share_coordinators(&mut self, call: ShareCall, now: Now) {
        let id = ShareCallId(self.share_calls.next);
        self.share_calls.next += 1;
        self.fx.output(Output::ShareState { id, requests: call.requests.clone() });
        self.share_calls.open.insert(id, (call, now.mono));
    }

    /// Reports the results of [`Output::ShareState`]. Must be called once for each request, even if it failed.
    pub fn share_state_answered(&mut self, id: ShareCallId, results: ShareStateResults, now: Now) {
        let Some((call, _)) = self.share_calls.open.get(&id) else { return };
        if let Some(change) = self.changes.get_mut(&call.group) {
            return change.defer(Deferred::ShareState(id, results));
        }
        let Some((call, _)) = self.share_calls.open.remove(&id) else { return };
        let ShareCall { group, purpose, requests } = call;
        match purpose {
            // A newer request resets the state with a higher epoch. Until it is answered, no member may use the state.
            Purpose::Subscription if self.share_calls.asked_at(&group).is_some() => {}
            Purpose::Subscription => self.subscribed_partitions_initialized(&group, &results, now),
            Purpose::AlterOffsets(token, response) => {
                self.share_offsets_altered(&group, token, response, &results, now);
            }
            Purpose::DeleteOffsets(token, response) => {
                self.share_offsets_deleted(&group, token, response, &results, now);
            }
            Purpose::DeleteGroup(token) => {
                let failed = results.values().find(|code| !code.is_ok()).copied();
                let id = GroupId(StrBytes::from_string(group.to_string()));
                match failed {
                    None => self.delete_group_records(&id, token, now),
                    Some(error) => {
                        let call = ShareCall { group, requests, purpose: Purpose::DeleteGroup(token) };
                        if let Some((token, response)) = call.refuse(error) {
                            self.fx.reply(token, response);
                        }
                    }
                }
            }
        }
    }

    /// Asks the share coordinators to create the state of subscribed partitions, unless an earlier request is open.
    pub(crate) fn initialize_subscribed_partitions(&mut self, id: &Arc<str>, now: Now) {
        let Some(Group::Share(group)) = self.groups.get(id) else { return };
        let retry_interval = self.fx.config.share.initialize_retry_interval;
        let is_asked = self.share_calls.asked_at(id).is_some_and(|at| now.mono < at + retry_interval);
        if group.is_empty() || group.protocol_state.state.initializing.is_empty() || is_asked {
            return;
        }
        let requests = group.initialize_requests(id);
        let call = ShareCall { group: id.clone(), requests, purpose: Purpose::Subscription };
        self.ask_share_coordinators(call, now);
    }

    /// Marks the topics whose state was created. All partitions of a topic must succeed: if only some did, the next
    /// request would treat the others as added partitions and start them at offset 0.
    fn subscribed_partitions_initialized(&mut self, id: &Arc<str>, results: &ShareStateResults, now: Now) {
        let Some(mut draft) = self.draft::<Share>(id) else { return };
        draft.change_state(|state| {
            for (topic, outcome) in by_topic(results) {
                if outcome.values().all(|code| code.is_ok()) {
                    state.initialized(topic, &outcome.into_keys().collect());
                }
            }
        });
        // An empty draft would repeat the failed request at once, and endlessly if the error is permanent.
        if !draft.records.is_empty() {
            self.write_draft(draft, Completion::Nothing, now);
        }
    }
}

impl ShareGroup {
    fn initialize_requests(&self, id: &str) -> Vec<ShareStateRequest> {
        let mut requests = Vec::new();
        for (topic, known) in &self.protocol_state.state.initializing {
            let start_offset = match self.protocol_state.state.initialized.contains_key(topic) {
                true => FROM_THE_START,
                false => BY_RESET_POLICY,
            };
            let action = ShareStateAction::Initialize { state_epoch: self.epoch, start_offset };
            requests.extend(known.partitions.iter().map(|at| request(id, *topic, *at, action.clone())));
        }
        requests
    }
}

/// Creates the request for a partition of a group.
pub(super) fn request(
    group: &str,
    topic_id: TopicId,
    partition: PartitionId,
    action: ShareStateAction,
) -> ShareStateRequest {
    ShareStateRequest { key: SharePartitionKey { group_id: group.to_owned(), topic_id, partition }, action }
}

/// Groups results by topic.
pub(super) fn by_topic(results: &ShareStateResults) -> BTreeMap<TopicId, BTreeMap<PartitionId, ErrorCode>> {
    let mut topics = BTreeMap::<_, BTreeMap<_, _>>::new();
    for ((topic, partition), code) in results {
        topics.entry(*topic).or_default().insert(*partition, *code);
    }
    topics
}
