//! AlterShareGroupOffsets: resets the start offsets of a group. Kafka: `GroupMetadataManager.alterShareGroupOffsets`.

use std::collections::BTreeSet;
use std::sync::Arc;

use kr_metadata::image::Topic;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{Offset, PartitionId, TopicId};
use kr_wire::message::StrBytes;
use kr_wire::messages::alter_share_group_offsets_request::{
    AlterShareGroupOffsetsRequestPartition, AlterShareGroupOffsetsRequestTopic,
};
use kr_wire::messages::alter_share_group_offsets_response::{
    AlterShareGroupOffsetsResponsePartition, AlterShareGroupOffsetsResponseTopic,
};
use kr_wire::messages::{AlterShareGroupOffsetsRequest, AlterShareGroupOffsetsResponse};
use kr_wire::time::Now;

use crate::group::appends::Completion;
use crate::group::cluster_metadata::partition_count;
use crate::group::modern::Refusal;
use crate::group::request::GroupResponse;
use crate::group::shard::GroupShard;
use crate::group::share::calls::{Purpose, ShareCall, ShareStateResults, by_topic, request};
use crate::group::share::{Share, ShareDraft};
use crate::shard::Token;
use crate::share::state::{ShareStateAction, ShareStateRequest};

impl GroupShard {
    /// Resets the start offsets of an empty group. Creates the group if it does not exist. The change is recorded first, then
    /// the share coordinators reset the state, and then the request is answered.
    pub(crate) fn alter_share_offsets(
        &mut self,
        request: &AlterShareGroupOffsetsRequest,
        token: Token,
        now: Now,
    ) {
        let id: Arc<str> = request.group_id.as_str().into();
        let may_create = true;
        let mut draft = match self.open_empty_share_group(&id, may_create) {
            Ok(draft) => draft,
            Err(refusal) => {
                let response = AlterShareGroupOffsetsResponse::default()
                    .with_error_code(refusal.code.0)
                    .with_error_message(Some(StrBytes::from_string(refusal.message)));
                return self.fx.reply(token, GroupResponse::AlterShareOffsets(response));
            }
        };

        let cluster = Arc::clone(&self.cluster);
        let mut responses = Vec::new();
        let mut requests = Vec::new();
        let mut reset = Vec::new();
        for topic in &request.topics {
            let known = cluster.topic(&topic.topic_name);
            responses.push(response(topic, known));
            if let Some(known) = known {
                requests.extend(initialize(topic, known, &id, draft.group.epoch));
                let existing = topic.partitions.iter().filter(|at| exists(at, known));
                reset.push((known, existing.map(|at| PartitionId(at.partition_index)).collect()));
            }
        }

        let response = AlterShareGroupOffsetsResponse::default().with_responses(responses);
        if requests.is_empty() {
            return self.fx.reply(token, GroupResponse::AlterShareOffsets(response));
        }

        draft.change_state(|state| {
            for (topic, partitions) in reset {
                state.initialize(topic.id, &topic.name, partitions);
            }
        });
        let call = ShareCall { group: id, requests, purpose: Purpose::AlterOffsets(token, response) };
        self.write_draft(draft, Completion::ShareState(Box::new(call)), now);
    }

    /// Returns a draft of a share group without members. Creates the group if `may_create` is set.
    pub(super) fn open_empty_share_group(
        &mut self,
        id: &Arc<str>,
        may_create: bool,
    ) -> Result<ShareDraft, Refusal> {
        if id.is_empty() {
            return Err(Refusal::new(ErrorCode::INVALID_GROUP_ID, "the group id is empty"));
        }
        let draft = self.open_group::<Share>(id, may_create)?;
        match draft.group.is_empty() {
            true => Ok(draft),
            false => Err(Refusal::new(ErrorCode::NON_EMPTY_GROUP, format!("group {id} has members"))),
        }
    }

    /// Completes the request with the results of the share coordinators.
    pub(super) fn share_offsets_altered(
        &mut self,
        id: &Arc<str>,
        token: Token,
        mut response: AlterShareGroupOffsetsResponse,
        results: &ShareStateResults,
        now: Now,
    ) {
        for topic in &mut response.responses {
            for partition in &mut topic.partitions {
                let at = (TopicId(topic.topic_id), PartitionId(partition.partition_index));
                if let Some(code) = results.get(&at).filter(|code| !code.is_ok()) {
                    refuse(partition, *code);
                }
            }
        }
        let reply = Completion::reply(token, GroupResponse::AlterShareOffsets(response));
        let Some(mut draft) = self.draft::<Share>(id) else { return self.complete_now(reply, now) };
        draft.change_state(|state| {
            for (topic, outcome) in by_topic(results) {
                let with = |succeeded: bool| -> BTreeSet<PartitionId> {
                    let matching = outcome.iter().filter(|(_, code)| code.is_ok() == succeeded);
                    matching.map(|(at, _)| *at).collect()
                };
                state.initialized(topic, &with(true));
                state.no_longer_initializing(topic, &with(false));
            }
        });
        self.write_draft(draft, reply, now);
    }
}

/// Creates the requests that reset the existing partitions of a topic.
fn initialize<'a>(
    topic: &'a AlterShareGroupOffsetsRequestTopic,
    known: &'a Topic,
    group: &'a str,
    state_epoch: i32,
) -> impl Iterator<Item = ShareStateRequest> + 'a {
    topic.partitions.iter().filter(|at| exists(at, known)).map(move |at| {
        let start_offset = Offset::from_wire(at.start_offset);
        let action = ShareStateAction::Initialize { state_epoch, start_offset };
        request(group, known.id, PartitionId(at.partition_index), action)
    })
}

fn exists(partition: &AlterShareGroupOffsetsRequestPartition, topic: &Topic) -> bool {
    (0..partition_count(topic)).contains(&partition.partition_index)
}

/// Builds the response for a topic, assuming that the share coordinators succeed.
fn response(
    topic: &AlterShareGroupOffsetsRequestTopic,
    known: Option<&Topic>,
) -> AlterShareGroupOffsetsResponseTopic {
    let partitions = topic.partitions.iter().map(|at| {
        let mut partition =
            AlterShareGroupOffsetsResponsePartition::default().with_partition_index(at.partition_index);
        if !known.is_some_and(|known| exists(at, known)) {
            refuse(&mut partition, ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
        }
        partition
    });
    AlterShareGroupOffsetsResponseTopic::default()
        .with_topic_name(topic.topic_name.clone())
        .with_topic_id(known.map(|known| known.id.0).unwrap_or_default())
        .with_partitions(partitions.collect())
}

fn refuse(partition: &mut AlterShareGroupOffsetsResponsePartition, code: ErrorCode) {
    partition.error_code = code.0;
    partition.error_message = Some(StrBytes::from_string(code.to_string()));
}
