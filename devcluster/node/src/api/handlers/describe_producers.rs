//! DescribeProducers: active producers of a partition, as its leader or a follower knows them.
//!
//! versions: 0
//! behaviours: epoch, last sequence and last timestamp of each producer, and the start offset of its open transaction
//! kips: 664
//! left out: nothing

use kr_kafka::topic_name;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::Offset;
use kr_wire::message::ResponseKind;
use kr_wire::messages::describe_producers_response::{PartitionResponse, ProducerState, TopicResponse};
use kr_wire::messages::{DescribeProducersRequest, DescribeProducersResponse};

use crate::broker::replica::Replicas;
use crate::broker::replica::lookup::AllowedReplicas;
use crate::request::{Answer, Context};
use crate::view::ClusterView;

/// Leader epoch if the client does not send one.
const NO_EPOCH: i32 = -1;

/// Handles DescribeProducers.
pub(crate) fn handle(
    view: &ClusterView<'_>,
    replicas: &mut Replicas,
    _: &Context,
    request: &DescribeProducersRequest,
) -> Answer {
    let topics = request.topics.iter().map(|topic| {
        let partitions = topic.partition_indexes.iter().map(|index| {
            let answer = PartitionResponse::default().with_partition_index(*index).with_error_message(None);
            match replicas.answering_partition(
                view.image.topic_by_name(&topic.name),
                *index,
                NO_EPOCH,
                AllowedReplicas::Any,
            ) {
                Ok((_, partition)) => {
                    let producers = partition.log.producers();
                    answer.with_active_producers(producers.iter().map(state).collect())
                }
                Err(_) if topic_name::check(&topic.name).is_err() => {
                    answer.with_error_code(ErrorCode::INVALID_TOPIC_EXCEPTION.0)
                }
                Err(code) => answer.with_error_code(code.0),
            }
        });
        TopicResponse::default().with_name(topic.name.clone()).with_partitions(partitions.collect())
    });

    let response = DescribeProducersResponse::default().with_topics(topics.collect());
    Answer::now(ResponseKind::DescribeProducers(response))
}

fn state(producer: &kr_log::ProducerView) -> ProducerState {
    ProducerState::default()
        .with_producer_id(producer.producer.0.into())
        .with_producer_epoch(producer.epoch.into())
        .with_last_sequence(producer.last_sequence)
        .with_last_timestamp(producer.last_timestamp_ms)
        .with_coordinator_epoch(producer.coordinator_epoch)
        .with_current_txn_start_offset(Offset::to_wire(producer.transaction_start))
}
