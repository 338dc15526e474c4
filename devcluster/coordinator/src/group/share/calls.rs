//! Requests to the share coordinators, each with its purpose, and the table of those that are not answered yet.

use std::collections::BTreeMap;
use std::sync::Arc;

use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{Offset, PartitionId, TopicId};
use kr_wire::message::StrBytes;
use kr_wire::messages::{AlterShareGroupOffsetsResponse, DeleteShareGroupOffsetsResponse, GroupId};
use kr_wire::share_records::SharePartitionKey;
use kr_wire::time::Mono;

use super::ShareGroup;
use crate::group::request::{GroupRequest, GroupResponse};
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
    pub(crate) group: Arc<str>,
    pub(crate) requests: Vec<ShareStateRequest>,
    pub(crate) purpose: Purpose,
}

/// Reason for a request. Client requests include their response for the case that nothing fails.
#[derive(Debug)]
pub(crate) enum Purpose {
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
    pub(crate) next: u64,
    pub(crate) open: BTreeMap<ShareCallId, (ShareCall, Mono)>,
}

impl ShareCalls {
    /// Removes and returns all open requests.
    pub(crate) fn abandon(&mut self) -> impl Iterator<Item = ShareCall> + use<> {
        std::mem::take(&mut self.open).into_values().map(|(call, _)| call)
    }

    /// Returns the time of the last open request about a group.
    pub(crate) fn asked_at(&self, group: &str) -> Option<Mono> {
        self.open.values().filter(|(call, _)| &*call.group == group).map(|(_, at)| *at).max()
    }
}

impl ShareGroup {
    pub(crate) fn initialize_requests(&self, id: &str) -> Vec<ShareStateRequest> {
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
pub(crate) fn request(
    group: &str,
    topic_id: TopicId,
    partition: PartitionId,
    action: ShareStateAction,
) -> ShareStateRequest {
    ShareStateRequest { key: SharePartitionKey { group_id: group.to_owned(), topic_id, partition }, action }
}

/// Groups results by topic.
pub(crate) fn by_topic(results: &ShareStateResults) -> BTreeMap<TopicId, BTreeMap<PartitionId, ErrorCode>> {
    let mut topics = BTreeMap::<_, BTreeMap<_, _>>::new();
    for ((topic, partition), code) in results {
        topics.entry(*topic).or_default().insert(*partition, *code);
    }
    topics
}
