//! Requests to another broker's share coordinator as messages, and the results in its responses.
//!
//! The messages name one share partition each. The opposite direction is in `state_parts`.

use kr_coordinator::{
    ShareState, ShareStateAction, ShareStateRequest, ShareStateResponse, ShareStateResult, ShareStateSummary,
};
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::Offset;
use kr_wire::message::{RequestKind, ResponseKind, StrBytes};
use kr_wire::messages::{
    self as m, delete_share_group_state_request as delete_request,
    initialize_share_group_state_request as initialize_request,
    read_share_group_state_request as read_request, read_share_group_state_response as read_response,
    read_share_group_state_summary_request as summary_request,
    write_share_group_state_request as write_request,
};
use kr_wire::share_records::StateBatch;

/// The message that asks another broker about one share partition.
pub(crate) fn request(request: ShareStateRequest) -> RequestKind {
    let ShareStateRequest { key, action } = request;

    /// A request with one partition in one topic.
    macro_rules! request {
        ($request:ident, $module:ident::$topic:ident, $data:expr) => {{
            let data = $data.with_partition(key.partition.0);
            let topic = $module::$topic::default().with_topic_id(key.topic_id.0).with_partitions(vec![data]);
            let group = StrBytes::from_string(key.group_id);
            m::$request::default().with_group_id(group).with_topics(vec![topic]).into()
        }};
    }

    match action {
        ShareStateAction::Initialize { state_epoch, start_offset } => request!(
            InitializeShareGroupStateRequest,
            initialize_request::InitializeStateData,
            initialize_request::PartitionData::default()
                .with_state_epoch(state_epoch)
                .with_start_offset(Offset::to_wire(start_offset))
        ),
        ShareStateAction::Read { leader_epoch } => request!(
            ReadShareGroupStateRequest,
            read_request::ReadStateData,
            read_request::PartitionData::default().with_leader_epoch(leader_epoch)
        ),
        ShareStateAction::Write {
            state_epoch,
            leader_epoch,
            start_offset,
            delivery_complete_count,
            batches,
        } => {
            request!(
                WriteShareGroupStateRequest,
                write_request::WriteStateData,
                write_request::PartitionData::default()
                    .with_state_epoch(state_epoch)
                    .with_leader_epoch(leader_epoch)
                    .with_start_offset(Offset::to_wire(start_offset))
                    .with_delivery_complete_count(delivery_complete_count)
                    .with_state_batches(batches.into_iter().map(written_batch).collect())
            )
        }
        ShareStateAction::Delete => request!(
            DeleteShareGroupStateRequest,
            delete_request::DeleteStateData,
            delete_request::PartitionData::default()
        ),
        ShareStateAction::ReadSummary => request!(
            ReadShareGroupStateSummaryRequest,
            summary_request::ReadStateSummaryData,
            summary_request::PartitionData::default().with_leader_epoch(-1)
        ),
    }
}

fn written_batch(batch: StateBatch) -> write_request::StateBatch {
    write_request::StateBatch::default()
        .with_first_offset(batch.first_offset.0)
        .with_last_offset(batch.last_offset.0)
        .with_delivery_state(batch.delivery_state)
        .with_delivery_count(batch.delivery_count)
}

/// The result in another broker's answer to [`request`].
pub(crate) fn result(response: ResponseKind) -> ShareStateResult {
    /// The only partition of a response.
    macro_rules! partition {
        ($response:ident) => {{
            let topic = $response.results.into_iter().next();
            let partition = topic.and_then(|topic| topic.partitions.into_iter().next());
            let partition = partition.ok_or(ErrorCode::UNKNOWN_SERVER_ERROR)?;
            ErrorCode(partition.error_code).ok()?;
            partition
        }};
    }

    /// The result of a response that has nothing but the error of its partition.
    macro_rules! done {
        ($response:ident) => {{
            partition!($response);
            ShareStateResponse::Done
        }};
    }

    Ok(match response {
        ResponseKind::InitializeShareGroupState(response) => done!(response),
        ResponseKind::WriteShareGroupState(response) => done!(response),
        ResponseKind::DeleteShareGroupState(response) => done!(response),
        ResponseKind::ReadShareGroupState(response) => {
            let partition = partition!(response);
            let batch = |batch: read_response::StateBatch| StateBatch {
                first_offset: Offset(batch.first_offset),
                last_offset: Offset(batch.last_offset),
                delivery_state: batch.delivery_state,
                delivery_count: batch.delivery_count,
            };
            ShareStateResponse::State(ShareState {
                state_epoch: partition.state_epoch,
                start_offset: Offset::from_wire(partition.start_offset),
                batches: partition.state_batches.into_iter().map(batch).collect(),
            })
        }
        ResponseKind::ReadShareGroupStateSummary(response) => {
            let partition = partition!(response);
            ShareStateResponse::Summary(ShareStateSummary {
                state_epoch: partition.state_epoch,
                leader_epoch: partition.leader_epoch,
                start_offset: Offset::from_wire(partition.start_offset),
                delivery_complete_count: partition.delivery_complete_count,
            })
        }
        _ => return Err(ErrorCode::UNKNOWN_SERVER_ERROR),
    })
}
