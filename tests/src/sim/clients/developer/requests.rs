//! Requests for the steps of the developer, and the error codes of their responses.

use std::collections::BTreeMap;

use kr_wire::batch::BatchBuilder;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{Offset, ProducerId, TopicId};
use kr_wire::message::{RequestKind, ResponseKind, StrBytes};
use kr_wire::messages::alter_replica_log_dirs_request::{AlterReplicaLogDir, AlterReplicaLogDirTopic};
use kr_wire::messages::create_partitions_request::CreatePartitionsTopic;
use kr_wire::messages::delete_topics_request::DeleteTopicState;
use kr_wire::messages::offset_delete_request::{OffsetDeleteRequestPartition, OffsetDeleteRequestTopic};
use kr_wire::messages::{
    AlterReplicaLogDirsRequest, CreatePartitionsRequest, DeleteGroupsRequest, DeleteTopicsRequest,
    ElectLeadersRequest, EndTxnRequest, GroupId, InitProducerIdRequest, OffsetDeleteRequest, TopicName,
    TransactionalId,
};
use kr_wire::produce::{ProducePartition, ProduceRequest, ProduceTopic};
use kr_wire::topic_ref::TopicRef;

use super::Attempt;
use super::steps::Step;
use crate::sim::clients::calls::{Body, Reply};
use crate::sim::clients::{Context, admin, coordination};
use crate::sim::groups::{NO_GENERATION, Tag};
use crate::sim::machine::LOG_DIRS;
use crate::sim::plan::SCRATCH;

/// Timeout of requests and transactions.
const TIMEOUT_MS: i32 = 1000;

/// Returns the version and the body of a request, or `None` if the step needs none.
pub(super) fn build(
    attempt: &Attempt,
    producer: (ProducerId, i16),
    ctx: &mut Context<'_>,
) -> Option<(i16, Body)> {
    let (topic, partition) = attempt.partition;
    let (version, request) = match attempt.step {
        Step::Cause(_) => return None,
        Step::Produce | Step::ProduceInTransaction => {
            return Some((13, Body::Produce(produce(attempt, producer, ctx))));
        }
        Step::CreateTopic => (7, create_topic(ctx)),
        Step::DeleteTopic => (6, delete_topic(topic)),
        Step::AddPartition => (3, grow_topic(ctx.chance.between(2, 3) as i32)),
        Step::Trim => (2, RequestKind::DeleteRecords(admin::trim(SCRATCH, partition, attempt.offset.0))),
        Step::Reassign => {
            let request = admin::reassign(SCRATCH, partition, &admin::some_brokers(ctx));
            (0, RequestKind::AlterPartitionReassignments(request))
        }
        Step::MoveToLogDir => (2, move_to_log_dir(partition, ctx.chance.pick(&LOG_DIRS)?)),
        Step::ElectPreferredLeaders => {
            (2, RequestKind::ElectLeaders(ElectLeadersRequest::default().with_topic_partitions(None)))
        }
        Step::CommitOffset => (8, commit_offset(attempt.offset)),
        Step::DeleteOffset => (0, delete_offset()),
        Step::DeleteGroup => {
            let request = DeleteGroupsRequest::default().with_groups_names(vec![GroupId(name())]);
            (2, RequestKind::DeleteGroups(request))
        }
        Step::InitProducer => (5, init_producer()),
        Step::EndTransaction => (5, end_transaction(producer, ctx.chance.percent(70))),
    };
    Some((version, Body::Message(Box::new(request))))
}

/// Returns the error code of a response, or `None` if the developer ignores it.
pub(super) fn error_code(reply: &Reply) -> Option<ErrorCode> {
    match reply {
        Reply::Produce(response) => Some(response.topics.first()?.partitions.first()?.error),
        Reply::Message(reply) => Some(ErrorCode(match &**reply {
            ResponseKind::DeleteRecords(response) => response.topics.first()?.partitions.first()?.error_code,
            ResponseKind::OffsetCommit(response) => response.topics.first()?.partitions.first()?.error_code,
            ResponseKind::InitProducerId(response) => response.error_code,
            ResponseKind::EndTxn(response) => response.error_code,
            _ => return None,
        })),
        Reply::Fetch(_) => None,
    }
}

fn name() -> StrBytes {
    StrBytes::from_static_str(SCRATCH)
}

fn create_topic(ctx: &mut Context<'_>) -> RequestKind {
    let mut request = admin::create(SCRATCH, ctx.chance.between(1, 2) as i32, &[]);
    request.topics[0].replication_factor = ctx.chance.between(ctx.plan.min_replicas(), 3) as i16;
    RequestKind::CreateTopics(request)
}

/// Deletes by id, so that a late duplicate cannot delete the next topic.
fn delete_topic(id: TopicId) -> RequestKind {
    let topic = DeleteTopicState::default().with_name(None).with_topic_id(id.0);
    RequestKind::DeleteTopics(
        DeleteTopicsRequest::default().with_topics(vec![topic]).with_timeout_ms(TIMEOUT_MS),
    )
}

fn grow_topic(count: i32) -> RequestKind {
    let topic = CreatePartitionsTopic::default()
        .with_name(TopicName(name()))
        .with_count(count)
        .with_assignments(None);
    let request = CreatePartitionsRequest::default().with_topics(vec![topic]).with_timeout_ms(TIMEOUT_MS);
    RequestKind::CreatePartitions(request)
}

fn produce(attempt: &Attempt, (id, epoch): (ProducerId, i16), ctx: &mut Context<'_>) -> ProduceRequest {
    let is_transactional = attempt.step == Step::ProduceInTransaction;
    let mut batch = BatchBuilder::new(Offset::ZERO);
    if is_transactional {
        batch = batch.producer(id, epoch, Some(0)).transactional();
    }
    for _ in 0..ctx.chance.between(1, 20) {
        batch.push(1_700_000_000_000, None, Some(&ctx.chance.any().to_be_bytes()), &[]);
    }

    let (topic, index) = attempt.partition;
    let partition = ProducePartition { index: index.into(), records: Some(batch.build()) };
    ProduceRequest {
        transactional_id: is_transactional.then(name),
        acks: -1,
        timeout_ms: TIMEOUT_MS,
        topics: vec![ProduceTopic { topic: TopicRef::Id(topic), partitions: vec![partition] }],
    }
}

fn move_to_log_dir(partition: i32, path: &'static str) -> RequestKind {
    let topic =
        AlterReplicaLogDirTopic::default().with_name(TopicName(name())).with_partitions(vec![partition]);
    let dir =
        AlterReplicaLogDir::default().with_path(StrBytes::from_static_str(path)).with_topics(vec![topic]);
    RequestKind::AlterReplicaLogDirs(AlterReplicaLogDirsRequest::default().with_dirs(vec![dir]))
}

fn commit_offset(offset: Offset) -> RequestKind {
    let tag = Tag { member: String::new(), generation: NO_GENERATION, offset: offset.0 };
    let tags = BTreeMap::from([((SCRATCH.to_owned(), 0), tag)]);
    RequestKind::OffsetCommit(coordination::commit(SCRATCH, None, &tags))
}

fn delete_offset() -> RequestKind {
    let partition = OffsetDeleteRequestPartition::default().with_partition_index(0);
    let topic =
        OffsetDeleteRequestTopic::default().with_name(TopicName(name())).with_partitions(vec![partition]);
    RequestKind::OffsetDelete(
        OffsetDeleteRequest::default().with_group_id(GroupId(name())).with_topics(vec![topic]),
    )
}

fn init_producer() -> RequestKind {
    let request = InitProducerIdRequest::default()
        .with_transactional_id(Some(TransactionalId(name())))
        .with_transaction_timeout_ms(TIMEOUT_MS);
    RequestKind::InitProducerId(request)
}

fn end_transaction((id, epoch): (ProducerId, i16), commit: bool) -> RequestKind {
    let request = EndTxnRequest::default()
        .with_transactional_id(TransactionalId(name()))
        .with_producer_id(id.0.into())
        .with_producer_epoch(epoch)
        .with_committed(commit);
    RequestKind::EndTxn(request)
}
