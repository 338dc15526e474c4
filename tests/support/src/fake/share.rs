//! Share groups of the fake brokers. Every member gets all partitions, and every record is delivered once.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::Uuid;
use kr_wire::messages::*;

use super::state::FakeState;

/// State of a share group.
#[derive(Default)]
pub struct FakeShare {
    /// Current member, if any.
    pub member: Option<String>,
    /// Subscribed topics.
    pub topics: Vec<String>,
    /// Next epoch of the session with each broker, and the partitions in it.
    pub sessions: BTreeMap<i32, (i32, BTreeSet<(Uuid, i32)>)>,
    /// First undelivered offset by topic and partition.
    pub given: BTreeMap<(String, i32), i64>,
    /// Acknowledgements in order: topic, partition, first and last offset, and type.
    pub acknowledged: Vec<(String, i32, i64, i64, i8)>,
}

/// Heartbeat interval, short enough for a test to see several heartbeats.
const HEARTBEAT_MS: i32 = 300;

pub fn heartbeat(state: &mut FakeState, request: &ShareGroupHeartbeatRequest) -> ShareGroupHeartbeatResponse {
    use share_group_heartbeat_response::{Assignment, TopicPartitions};
    let share = state.shares.entry(request.group_id.as_str().to_owned()).or_default();
    let answer = ShareGroupHeartbeatResponse::default().with_error_message(None).with_member_id(None);
    let member = request.member_id.as_str().to_owned();
    if request.member_epoch == 0 {
        share.member = Some(member);
        let topics = request.subscribed_topic_names.iter().flatten();
        share.topics = topics.map(|name| name.as_str().to_owned()).collect();
    } else if share.member.as_ref() != Some(&member) {
        return answer.with_error_code(ErrorCode::UNKNOWN_MEMBER_ID.0);
    }
    if request.member_epoch < 0 {
        share.member = None;
        return answer.with_member_epoch(-1);
    }
    let part = |name: &String| {
        let topic = state.topics.get(name)?;
        let partitions = (0..topic.partitions.len() as i32).collect();
        Some(TopicPartitions::default().with_topic_id(topic.id).with_partitions(partitions))
    };
    let parts = share.topics.iter().filter_map(part).collect();
    answer
        .with_member_epoch(1)
        .with_heartbeat_interval_ms(HEARTBEAT_MS)
        .with_assignment(Some(Assignment::default().with_topic_partitions(parts)))
}

pub fn fetch(state: &mut FakeState, node: i32, request: &ShareFetchRequest) -> ShareFetchResponse {
    use share_fetch_response::{AcquiredRecords, PartitionData, ShareFetchableTopicResponse};
    let names: BTreeMap<Uuid, String> =
        state.topics.iter().map(|(name, topic)| (topic.id, name.clone())).collect();
    let share = state.shares.entry(request.group_id.as_ref().unwrap().as_str().to_owned()).or_default();
    let answer = ShareFetchResponse::default().with_error_message(None);
    if request.share_session_epoch == 0 {
        share.sessions.insert(node, (0, BTreeSet::new()));
    }
    let session = share.sessions.get_mut(&node).filter(|(epoch, _)| *epoch == request.share_session_epoch);
    let Some((epoch, known)) = session else {
        return answer.with_error_code(ErrorCode::INVALID_SHARE_SESSION_EPOCH.0);
    };
    *epoch += 1;
    for topic in &request.topics {
        for partition in &topic.partitions {
            known.insert((topic.topic_id, partition.partition_index));
            for batch in &partition.acknowledgement_batches {
                let (first, last) = (batch.first_offset, batch.last_offset);
                let name = names[&topic.topic_id].clone();
                let what = batch.acknowledge_types[0];
                share.acknowledged.push((name, partition.partition_index, first, last, what));
            }
        }
    }
    for topic in &request.forgotten_topics_data {
        known.retain(|(id, index)| *id != topic.topic_id || !topic.partitions.contains(index));
    }
    let mut responses = Vec::new();
    for (id, index) in known.iter() {
        let partition = &state.topics[&names[id]].partitions[*index as usize];
        let from = share.given.entry((names[id].clone(), *index)).or_insert(partition.start);
        let end = partition.end();
        if partition.leader != node || *from >= end {
            continue;
        }
        let acquired = AcquiredRecords::default()
            .with_first_offset(*from)
            .with_last_offset(end - 1)
            .with_delivery_count(1);
        *from = end;
        let data = PartitionData::default()
            .with_partition_index(*index)
            .with_error_message(None)
            .with_acknowledge_error_message(None)
            .with_records(Some(Bytes::from(partition.batches.concat())))
            .with_acquired_records(vec![acquired]);
        let topic = ShareFetchableTopicResponse::default().with_topic_id(*id).with_partitions(vec![data]);
        responses.push(topic);
    }
    answer.with_responses(responses)
}

pub fn acknowledge(
    state: &mut FakeState,
    node: i32,
    request: &ShareAcknowledgeRequest,
) -> ShareAcknowledgeResponse {
    let names: BTreeMap<Uuid, String> =
        state.topics.iter().map(|(name, topic)| (topic.id, name.clone())).collect();
    let share = state.shares.entry(request.group_id.as_ref().unwrap().as_str().to_owned()).or_default();
    for topic in &request.topics {
        for partition in &topic.partitions {
            for batch in &partition.acknowledgement_batches {
                share.acknowledged.push((
                    names[&topic.topic_id].clone(),
                    partition.partition_index,
                    batch.first_offset,
                    batch.last_offset,
                    batch.acknowledge_types[0],
                ));
            }
        }
    }
    if request.share_session_epoch < 0 {
        share.sessions.remove(&node);
    }
    ShareAcknowledgeResponse::default().with_error_message(None)
}
