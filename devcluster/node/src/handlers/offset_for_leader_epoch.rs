//! OffsetForLeaderEpoch: end offset of a leader epoch.
//!
//! versions: 2-4
//! behaviours: the requested epoch, or the largest one below it, with its end offset; -1 for unknown epochs
//! kips: 101, 279, 320
//! left out: authorization

use kr_metadata::image::Image;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::LeaderEpoch;
use kr_wire::message::{ResponseKind, StrBytes};
use kr_wire::messages::offset_for_leader_epoch_request::OffsetForLeaderPartition;
use kr_wire::messages::offset_for_leader_epoch_response::{EpochEndOffset, OffsetForLeaderTopicResult};
use kr_wire::messages::{OffsetForLeaderEpochRequest, OffsetForLeaderEpochResponse};

use crate::replica::Replicas;
use crate::replica::lookup::AllowedReplicas;
use crate::request::Answer;

/// Handles OffsetForLeaderEpoch.
pub(crate) fn handle(image: &Image, replicas: &Replicas, request: &OffsetForLeaderEpochRequest) -> Answer {
    let topics = request.topics.iter().map(|topic| {
        let partitions = topic.partitions.iter().map(|asked| epoch_end(image, replicas, &topic.topic, asked));
        OffsetForLeaderTopicResult::default()
            .with_topic(topic.topic.clone())
            .with_partitions(partitions.collect())
    });
    let response = OffsetForLeaderEpochResponse::default().with_topics(topics.collect());
    Answer::now(ResponseKind::OffsetForLeaderEpoch(response))
}

fn epoch_end(
    image: &Image,
    replicas: &Replicas,
    topic: &StrBytes,
    asked: &OffsetForLeaderPartition,
) -> EpochEndOffset {
    let answer = EpochEndOffset::default().with_partition(asked.partition);
    match find_epoch_end(image, replicas, topic, asked) {
        Ok(Some(end)) => answer.with_leader_epoch(end.epoch.0).with_end_offset(end.end.0),
        Ok(None) => answer,
        Err(code) => answer.with_error_code(code.0),
    }
}

fn find_epoch_end(
    image: &Image,
    replicas: &Replicas,
    topic: &StrBytes,
    asked: &OffsetForLeaderPartition,
) -> Result<Option<kr_log::EpochEnd>, ErrorCode> {
    let epoch = asked.current_leader_epoch;
    let (_, partition) =
        replicas.answering_partition(image, topic, asked.partition, epoch, AllowedReplicas::Leader)?;
    let Some(epoch) = LeaderEpoch::from_wire(asked.leader_epoch) else { return Ok(None) };
    Ok(partition.log.epochs().end_offset_for(epoch, partition.log.end_offset()))
}
