//! DeleteRecords: advances the log start offset of partitions on all replicas.
//!
//! versions: 0-2
//! behaviours: -1 is the high watermark; compacted and internal topics are rejected; the response is sent when the low
//! watermark reaches the requested offset, or with REQUEST_TIMED_OUT
//! kips: 107
//! left out: nothing

use std::time::Duration;

use kr_kafka::topic_name;
use kr_metadata::image::Image;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::Offset;
use kr_wire::message::StrBytes;
use kr_wire::messages::delete_records_request::DeleteRecordsPartition;
use kr_wire::messages::delete_records_response::{DeleteRecordsPartitionResult, DeleteRecordsTopicResult};
use kr_wire::messages::{DeleteRecordsRequest, DeleteRecordsResponse};

use crate::broker::replica::Replicas;
use crate::broker::replica::delete_waits::{DeleteRecordsWait, PendingDeletion, complete_delete_records};
use crate::broker::replica::lookup::AllowedReplicas;
use crate::partition_key::PartitionKey;
use crate::request::{Answer, Context};
use crate::view::ClusterView;

/// Handles DeleteRecords.
pub(crate) fn handle(
    view: &ClusterView<'_>,
    replicas: &mut Replicas,
    ctx: &Context,
    request: &DeleteRecordsRequest,
) -> Answer {
    let mut pending = Vec::new();
    let mut topics = Vec::with_capacity(request.topics.len());
    for topic in &request.topics {
        let mut partitions = Vec::with_capacity(topic.partitions.len());
        for asked in &topic.partitions {
            // The result at this position of the response is completed when the replicas have deleted the records.
            let position = (topics.len(), partitions.len());
            let answer = DeleteRecordsPartitionResult::default()
                .with_partition_index(asked.partition_index)
                .with_low_watermark(-1);
            partitions.push(match delete_records(view.image, replicas, &topic.name, asked) {
                Ok((key, offset)) => {
                    pending.push(PendingDeletion { key, offset, position });
                    answer
                }
                Err(code) => answer.with_error_code(code.0),
            });
        }
        topics.push(
            DeleteRecordsTopicResult::default().with_name(topic.name.clone()).with_partitions(partitions),
        );
    }

    let timeout = Duration::from_millis(u64::try_from(request.timeout_ms).unwrap_or(0));
    let response = DeleteRecordsResponse::default().with_topics(topics);
    let wait = DeleteRecordsWait { deadline: view.now.mono + timeout, response, pending };
    let give_up = timeout.is_zero();
    complete_delete_records(view.image, replicas, ctx.token, wait, give_up)
}

/// Returns the offset up to which records are deleted, or an error if it is invalid.
fn target(asked: i64, high_watermark: Offset) -> Result<Offset, ErrorCode> {
    match asked {
        -1 => Ok(high_watermark),
        0.. if Offset(asked) <= high_watermark => Ok(Offset(asked)),
        _ => Err(ErrorCode::OFFSET_OUT_OF_RANGE),
    }
}

/// Advances the log start offset of a partition that this broker leads. Returns the offset that its low watermark
/// must reach.
fn delete_records(
    image: &Image,
    replicas: &mut Replicas,
    topic: &StrBytes,
    asked: &DeleteRecordsPartition,
) -> Result<(PartitionKey, Offset), ErrorCode> {
    if topic_name::is_internal(topic) {
        return Err(ErrorCode::INVALID_TOPIC_EXCEPTION);
    }
    let (key, partition) = replicas.answering_partition(
        image.topic_by_name(topic),
        asked.partition_index,
        -1,
        AllowedReplicas::Leader,
    )?;
    if !partition.log.config().cleanup.delete {
        return Err(ErrorCode::POLICY_VIOLATION);
    }
    let offset = target(asked.offset, partition.high_watermark())?;
    let partition = replicas.touch(key).ok_or(ErrorCode::NOT_LEADER_OR_FOLLOWER)?;
    if let Err(error) = partition.log.advance_start(offset) {
        let what = format!("delete records of {topic}-{}", asked.partition_index);
        replicas.storage_errors.push((error, what));
        return Err(ErrorCode::KAFKA_STORAGE_ERROR);
    }
    Ok((key, offset))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn records_are_deleted_up_to_the_high_watermark_at_most() {
        let high_watermark = Offset(10);
        assert_eq!(target(-1, high_watermark), Ok(Offset(10)));
        assert_eq!(target(0, high_watermark), Ok(Offset(0)));
        assert_eq!(target(10, high_watermark), Ok(Offset(10)));
        assert_eq!(target(11, high_watermark), Err(ErrorCode::OFFSET_OUT_OF_RANGE));
        assert_eq!(target(-2, high_watermark), Err(ErrorCode::OFFSET_OUT_OF_RANGE));
    }
}
