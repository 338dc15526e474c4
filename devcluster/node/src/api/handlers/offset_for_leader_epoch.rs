//! OffsetForLeaderEpoch: end offset of a leader epoch.
//!
//! versions: 2-4
//! behaviours: the requested epoch, or the largest one below it, with its end offset; -1 for unknown epochs; while a
//! partition has no leader, every replica answers requests of nodes, so that the controller can compare the logs
//! kips: 101, 279, 320, 966
//! left out: nothing

use kr_log::Log;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::LeaderEpoch;
use kr_wire::message::ResponseKind;
use kr_wire::messages::offset_for_leader_epoch_response::{EpochEndOffset, OffsetForLeaderTopicResult};
use kr_wire::messages::{OffsetForLeaderEpochRequest, OffsetForLeaderEpochResponse};

use crate::broker::replica::Replicas;
use crate::broker::replica::lookup::AllowedReplicas;
use crate::request::{Answer, Context};
use crate::view::ClusterView;

/// Handles OffsetForLeaderEpoch.
pub(crate) fn handle(
    view: &ClusterView<'_>,
    replicas: &mut Replicas,
    _: &Context,
    request: &OffsetForLeaderEpochRequest,
) -> Answer {
    let is_from_node = request.replica_id.0 >= 0;
    let topics = request.topics.iter().map(|topic| {
        let partitions = topic.partitions.iter().map(|asked| {
            let found = replicas.answering_partition(
                view.image.topic_by_name(&topic.topic),
                asked.partition,
                asked.current_leader_epoch,
                AllowedReplicas::Any,
            );

            let answer = EpochEndOffset::default().with_partition(asked.partition);
            let wanted = LeaderEpoch::from_wire(asked.leader_epoch);
            match found {
                Ok((_, partition)) if partition.is_leader() => with_epoch_end(answer, &partition.log, wanted),
                // Without a leader, every replica answers, so that the controller can compare the logs.
                Ok((_, partition)) if is_from_node && partition.assignment.leader.is_none() => {
                    with_records_end(answer, &partition.log, wanted)
                }
                Ok(_) => answer.with_error_code(ErrorCode::NOT_LEADER_OR_FOLLOWER.0),
                Err(code) => answer.with_error_code(code.0),
            }
        });
        OffsetForLeaderTopicResult::default()
            .with_topic(topic.topic.clone())
            .with_partitions(partitions.collect())
    });

    let response = OffsetForLeaderEpochResponse::default().with_topics(topics.collect());
    Answer::now(ResponseKind::OffsetForLeaderEpoch(response))
}

/// Adds the end of an epoch, if the log knows it.
fn with_epoch_end(answer: EpochEndOffset, log: &Log, epoch: Option<LeaderEpoch>) -> EpochEndOffset {
    match epoch.and_then(|epoch| log.epochs().end_offset_for(epoch, log.end_offset())) {
        Some(end) => answer.with_leader_epoch(end.epoch.0).with_end_offset(end.end.0),
        None => answer,
    }
}

/// Adds the end of the records up to an epoch. Epochs after the last record do not count. A log without records has an
/// end offset but no epoch.
fn with_records_end(answer: EpochEndOffset, log: &Log, epoch: Option<LeaderEpoch>) -> EpochEndOffset {
    let last = log.epochs().epoch_of(log.end_offset() - 1);
    with_epoch_end(answer.with_end_offset(log.end_offset().0), log, epoch.min(last))
}
