//! DeleteShareGroupOffsets and DeleteGroups: the share coordinators delete the state of an empty group. Kafka:
//! `GroupCoordinatorShard.initiateDeleteShareGroupOffsets` and `sharePartitionDeleteRequests`.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kr_metadata::image::Topic;
use kr_wire::error_code::ErrorCode;
use kr_wire::message::StrBytes;
use kr_wire::messages::delete_share_group_offsets_response::DeleteShareGroupOffsetsResponseTopic;
use kr_wire::messages::{DeleteShareGroupOffsetsRequest, DeleteShareGroupOffsetsResponse, TopicName};
use kr_wire::time::Now;

use crate::group::appends::Completion;
use crate::group::consumer::Partitions;
use crate::group::request::GroupResponse;
use crate::group::shard::GroupShard;
use crate::group::share::Share;
use crate::group::share::calls::{Purpose, ShareCall, ShareStateResults, by_topic, request};
use crate::shard::Token;
use crate::share::state::{ShareStateAction, ShareStateRequest};

impl GroupShard {
    /// Deletes the offsets of an empty group for some topics. The deletion is recorded first, then the share coordinators
    /// delete the state, and then the request is answered.
    pub(crate) fn delete_share_offsets(
        &mut self,
        request: &DeleteShareGroupOffsetsRequest,
        token: Token,
        now: Now,
    ) {
        let id: Arc<str> = request.group_id.as_str().into();
        let may_create = false;
        let mut draft = match self.open_empty_share_group(&id, may_create) {
            Ok(draft) => draft,
            Err(refusal) => {
                let response = DeleteShareGroupOffsetsResponse::default()
                    .with_error_code(refusal.code.0)
                    .with_error_message(Some(StrBytes::from_string(refusal.message)));
                return self.fx.reply(token, GroupResponse::DeleteShareOffsets(response));
            }
        };

        let cluster = Arc::clone(&self.cluster);
        let mut responses = Vec::new();
        let mut to_delete = Partitions::new();
        for topic in &request.topics {
            let known = cluster.topic(&topic.topic_name);
            let with_state = known.and_then(|known| draft.group.state_of(known));
            responses.push(response(&topic.topic_name, known, with_state.is_some()));
            if let (Some(known), Some(partitions)) = (known, with_state) {
                to_delete.insert(known.id, partitions);
            }
        }

        let response = DeleteShareGroupOffsetsResponse::default().with_responses(responses);
        if to_delete.is_empty() {
            return self.fx.reply(token, GroupResponse::DeleteShareOffsets(response));
        }

        draft.change_state(|state| to_delete.keys().for_each(|topic| state.delete(*topic)));
        let requests = delete_requests(&id, &to_delete);
        let call = ShareCall { group: id, requests, purpose: Purpose::DeleteOffsets(token, response) };
        self.write_draft(draft, Completion::ShareState(Box::new(call)), now);
    }

    /// Starts to delete the state of an empty share group, before the group itself is deleted. Returns false if there
    /// is no state to delete.
    pub(crate) fn delete_share_state(&mut self, id: &str, token: Token, now: Now) -> bool {
        let id: Arc<str> = id.into();
        let Ok(mut draft) = self.open_empty_share_group(&id, false) else { return false };
        let to_delete = draft.group.all_state(&self.cluster);
        if to_delete.is_empty() {
            return false;
        }
        draft.change_state(|state| to_delete.keys().for_each(|topic| state.delete(*topic)));
        let requests = delete_requests(&id, &to_delete);
        let call = ShareCall { group: id, requests, purpose: Purpose::DeleteGroup(token) };
        self.write_draft(draft, Completion::ShareState(Box::new(call)), now);
        true
    }

    /// Completes the request with the results of the share coordinators.
    pub(super) fn share_offsets_deleted(
        &mut self,
        id: &Arc<str>,
        token: Token,
        mut response: DeleteShareGroupOffsetsResponse,
        results: &ShareStateResults,
        now: Now,
    ) {
        let mut deleted = BTreeSet::new();
        let mut failed = BTreeMap::new();
        for (topic, outcome) in by_topic(results) {
            if let Some(code) = outcome.values().find(|code| !code.is_ok()) {
                failed.insert(topic.0, *code);
            } else {
                deleted.insert(topic);
            }
        }
        for answer in &mut response.responses {
            if let Some(code) = failed.get(&answer.topic_id) {
                refuse(answer, *code, code.to_string());
            }
        }

        let reply = Completion::reply(token, GroupResponse::DeleteShareOffsets(response));
        let Some(mut draft) = self.draft::<Share>(id) else { return self.complete_now(reply, now) };
        draft.change_state(|state| state.deleting.retain(|topic, _| !deleted.contains(topic)));
        self.write_draft(draft, reply, now);
    }
}

fn delete_requests(id: &str, to_delete: &Partitions) -> Vec<ShareStateRequest> {
    let all = to_delete.iter().flat_map(|(topic, partitions)| partitions.iter().map(move |at| (*topic, *at)));
    all.map(|(topic, at)| request(id, topic, at, ShareStateAction::Delete)).collect()
}

/// Builds the response for a topic, assuming that the share coordinators succeed.
fn response(
    name: &TopicName,
    known: Option<&Topic>,
    has_state: bool,
) -> DeleteShareGroupOffsetsResponseTopic {
    let mut topic = DeleteShareGroupOffsetsResponseTopic::default().with_topic_name(name.clone());
    if has_state && let Some(known) = known {
        topic.topic_id = known.id.0;
    }

    let unknown = ErrorCode::UNKNOWN_TOPIC_OR_PARTITION;
    match (known, has_state) {
        (_, true) => {}
        (None, _) => refuse(&mut topic, unknown, unknown.to_string()),
        (Some(_), false) => refuse(&mut topic, unknown, "the group has no offsets of the topic".to_owned()),
    }
    topic
}

fn refuse(topic: &mut DeleteShareGroupOffsetsResponseTopic, code: ErrorCode, message: String) {
    topic.error_code = code.0;
    topic.error_message = Some(StrBytes::from_string(message));
}
