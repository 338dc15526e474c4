//! Splits requests to share coordinators by share partition, and joins the results.

use std::collections::BTreeMap;

use kr_coordinator::{ShareStateAction, ShareStateRequest, ShareStateResponse, ShareStateResult};
use kr_wire::ids::{Offset, TopicId, Uuid};
use kr_wire::message::{RequestKind, ResponseKind, StrBytes};
use kr_wire::messages::{
    self as m, delete_share_group_state_request as delete_request,
    delete_share_group_state_response as delete_response,
    initialize_share_group_state_request as initialize_request,
    initialize_share_group_state_response as initialize_response,
    read_share_group_state_request as read_request, read_share_group_state_response as read_response,
    read_share_group_state_summary_request as summary_request,
    read_share_group_state_summary_response as summary_response,
    write_share_group_state_request as write_request, write_share_group_state_response as write_response,
};
use kr_wire::share_records::{SharePartitionKey, StateBatch};

use crate::request::Token;

/// A request of which not all share partitions have a result.
#[derive(Debug)]
pub(crate) struct ShareStateWait {
    pub(crate) api: ShareStateApi,
    pub(crate) parts: Vec<(SharePartitionKey, Option<ShareStateResult>)>,
    /// Number of parts without a result.
    pub(crate) missing: usize,
}

/// Requests whose results are not complete.
pub(crate) type ShareStateWaits = BTreeMap<Token, ShareStateWait>;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ShareStateApi {
    Initialize,
    Read,
    Write,
    Delete,
    ReadSummary,
}

/// Splits a request by share partition; `None` for requests of other APIs. A request without a group id, or with a topic
/// without partitions, has no parts.
pub(crate) fn split(request: RequestKind) -> Option<(ShareStateApi, Vec<ShareStateRequest>)> {
    /// Splits the topics of a request, with a function from the data of a partition to what is to be done.
    macro_rules! split {
        ($request:ident, $action:expr) => {{
            let group = $request.group_id.to_string();
            let lacks_partitions = $request.topics.iter().any(|topic| topic.partitions.is_empty());
            let is_incomplete = group.is_empty() || lacks_partitions;

            let mut requests = Vec::new();
            if !is_incomplete {
                for topic in $request.topics {
                    let topic_id = TopicId(topic.topic_id);
                    for data in topic.partitions {
                        let group_id = group.clone();
                        let key = SharePartitionKey { group_id, topic_id, partition: data.partition.into() };
                        requests.push(ShareStateRequest { key, action: $action(data) });
                    }
                }
            }
            requests
        }};
    }

    Some(match request {
        RequestKind::InitializeShareGroupState(r) => {
            let action = |data: initialize_request::PartitionData| ShareStateAction::Initialize {
                state_epoch: data.state_epoch,
                start_offset: Offset::from_wire(data.start_offset),
            };
            (ShareStateApi::Initialize, split!(r, action))
        }
        RequestKind::ReadShareGroupState(r) => {
            let action = |data: read_request::PartitionData| ShareStateAction::Read {
                leader_epoch: data.leader_epoch,
            };
            (ShareStateApi::Read, split!(r, action))
        }
        RequestKind::WriteShareGroupState(r) => (ShareStateApi::Write, split!(r, write_action)),
        RequestKind::DeleteShareGroupState(r) => {
            (ShareStateApi::Delete, split!(r, |_: delete_request::PartitionData| ShareStateAction::Delete))
        }
        RequestKind::ReadShareGroupStateSummary(r) => (
            ShareStateApi::ReadSummary,
            split!(r, |_: summary_request::PartitionData| ShareStateAction::ReadSummary),
        ),
        _ => return None,
    })
}

fn write_action(data: write_request::PartitionData) -> ShareStateAction {
    let batch = |batch: write_request::StateBatch| StateBatch {
        first_offset: Offset(batch.first_offset),
        last_offset: Offset(batch.last_offset),
        delivery_state: batch.delivery_state,
        delivery_count: batch.delivery_count,
    };
    ShareStateAction::Write {
        state_epoch: data.state_epoch,
        leader_epoch: data.leader_epoch,
        start_offset: Offset::from_wire(data.start_offset),
        delivery_complete_count: data.delivery_complete_count,
        batches: data.state_batches.into_iter().map(batch).collect(),
    }
}

/// Joins the results of share partitions.
pub(crate) fn join(api: ShareStateApi, parts: Vec<(SharePartitionKey, ShareStateResult)>) -> ResponseKind {
    /// The response of an API: its results by topic, each with its partition and error.
    macro_rules! response {
        ($response:ident, $module:ident::$topic:ident, $fill:expr) => {{
            let mut topics = Vec::<(Uuid, Vec<$module::PartitionResult>)>::new();
            for (key, result) in parts {
                let partition = $module::PartitionResult::default().with_partition(key.partition.0);
                let partition = match result {
                    Ok(response) => $fill(partition, response),
                    Err(code) => partition
                        .with_error_code(code.0)
                        .with_error_message(Some(StrBytes::from_static_str(code.message()))),
                };
                match topics.last_mut().filter(|(id, _)| *id == key.topic_id.0) {
                    Some((_, partitions)) => partitions.push(partition),
                    None => topics.push((key.topic_id.0, vec![partition])),
                }
            }

            let topic =
                |(id, partitions)| $module::$topic::default().with_topic_id(id).with_partitions(partitions);
            let results = topics.into_iter().map(topic).collect();
            m::$response::default().with_results(results).into()
        }};
    }

    match api {
        ShareStateApi::Initialize => response!(
            InitializeShareGroupStateResponse,
            initialize_response::InitializeStateResult,
            unchanged
        ),
        ShareStateApi::Read => {
            response!(ReadShareGroupStateResponse, read_response::ReadStateResult, with_state)
        }
        ShareStateApi::Write => {
            response!(WriteShareGroupStateResponse, write_response::WriteStateResult, unchanged)
        }
        ShareStateApi::Delete => {
            response!(DeleteShareGroupStateResponse, delete_response::DeleteStateResult, unchanged)
        }
        ShareStateApi::ReadSummary => response!(
            ReadShareGroupStateSummaryResponse,
            summary_response::ReadStateSummaryResult,
            with_summary
        ),
    }
}

/// Leaves the result of a partition as it is, because the response has no data.
fn unchanged<P>(partition: P, _: ShareStateResponse) -> P {
    partition
}

fn with_state(
    partition: read_response::PartitionResult,
    response: ShareStateResponse,
) -> read_response::PartitionResult {
    let ShareStateResponse::State(state) = response else { return partition };
    let batch = |batch: StateBatch| {
        read_response::StateBatch::default()
            .with_first_offset(batch.first_offset.0)
            .with_last_offset(batch.last_offset.0)
            .with_delivery_state(batch.delivery_state)
            .with_delivery_count(batch.delivery_count)
    };
    partition
        .with_state_epoch(state.state_epoch)
        .with_start_offset(Offset::to_wire(state.start_offset))
        .with_state_batches(state.batches.into_iter().map(batch).collect())
}

fn with_summary(
    partition: summary_response::PartitionResult,
    response: ShareStateResponse,
) -> summary_response::PartitionResult {
    let ShareStateResponse::Summary(summary) = response else { return partition };
    partition
        .with_state_epoch(summary.state_epoch)
        .with_leader_epoch(summary.leader_epoch)
        .with_start_offset(Offset::to_wire(summary.start_offset))
        .with_delivery_complete_count(summary.delivery_complete_count)
}

#[cfg(test)]
mod tests {
    use kr_coordinator::{ShareState, ShareStateSummary};
    use kr_wire::error_code::ErrorCode;

    use super::*;
    use crate::broker::share::state_messages;

    fn batch() -> StateBatch {
        StateBatch { first_offset: Offset(7), last_offset: Offset(9), delivery_state: 2, delivery_count: 3 }
    }

    fn key() -> SharePartitionKey {
        SharePartitionKey {
            group_id: "g".to_owned(),
            topic_id: TopicId(Uuid::from_u128(8)),
            partition: 4.into(),
        }
    }

    #[test]
    fn request_to_another_broker_arrives_unchanged() {
        let write = ShareStateAction::Write {
            state_epoch: 1,
            leader_epoch: 2,
            start_offset: None,
            delivery_complete_count: 5,
            batches: vec![batch()],
        };
        for (api, action) in [
            (
                ShareStateApi::Initialize,
                ShareStateAction::Initialize { state_epoch: 3, start_offset: Some(Offset(6)) },
            ),
            (ShareStateApi::Read, ShareStateAction::Read { leader_epoch: 2 }),
            (ShareStateApi::Write, write),
            (ShareStateApi::Delete, ShareStateAction::Delete),
            (ShareStateApi::ReadSummary, ShareStateAction::ReadSummary),
        ] {
            let request = ShareStateRequest { key: key(), action };
            let message = state_messages::request(request.clone());
            assert_eq!(split(message), Some((api, vec![request])));
        }
    }

    #[test]
    fn result_of_another_broker_arrives_unchanged() {
        let state = ShareState { state_epoch: 1, start_offset: Some(Offset(7)), batches: vec![batch()] };
        let summary = ShareStateSummary {
            state_epoch: 1,
            leader_epoch: 2,
            start_offset: None,
            delivery_complete_count: 4,
        };
        for (api, response) in [
            (ShareStateApi::Initialize, ShareStateResponse::Done),
            (ShareStateApi::Read, ShareStateResponse::State(state)),
            (ShareStateApi::Write, ShareStateResponse::Done),
            (ShareStateApi::Delete, ShareStateResponse::Done),
            (ShareStateApi::ReadSummary, ShareStateResponse::Summary(summary)),
        ] {
            for result in [Ok(response), Err(ErrorCode::FENCED_STATE_EPOCH)] {
                let message = join(api, vec![(key(), result.clone())]);
                assert_eq!(state_messages::result(message), result, "{api:?}");
            }
        }
    }

    #[test]
    fn incomplete_request_gets_an_empty_response() {
        let topic = |partitions| write_request::WriteStateData::default().with_partitions(partitions);
        let full = topic(vec![write_request::PartitionData::default()]);
        for (group, topics) in
            [("", vec![full.clone()]), ("g", Vec::new()), ("g", vec![full, topic(Vec::new())])]
        {
            let group = StrBytes::from_static_str(group);
            let request = m::WriteShareGroupStateRequest::default().with_group_id(group).with_topics(topics);
            let split = split(RequestKind::WriteShareGroupState(request));
            assert_eq!(split, Some((ShareStateApi::Write, Vec::new())));
        }
    }
}
