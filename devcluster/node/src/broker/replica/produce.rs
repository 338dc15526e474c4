//! Appends the batches of a Produce request, and answers it when they are replicated.

use std::time::Duration;

use bytes::Bytes;
use kr_kafka::acl::{AclOperation, ResourceType};
use kr_kafka::topic_name;
use kr_log::{AppendError, Origin};
use kr_metadata::image::Image;
use kr_wire::batch::BatchHeader;
use kr_wire::compression::Codec;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{LeaderEpoch, Offset};
use kr_wire::message::StrBytes;
use kr_wire::produce::{
    ProducePartition, ProducePartitionResponse, ProduceRequest, ProduceResponse, ProduceTopicResponse,
    RecordError,
};
use kr_wire::time::Mono;
use kr_wire::topic_ref::TopicRef;

use super::Replicas;
use super::partition::{NotWritable, Partition};
use super::verified::{FirstWrite, RefusedPartitions};
use super::waits::{Owner, ProduceWait};
use crate::access::Access;
use crate::fault_rules::effects::error_message;
use crate::fault_rules::errors::Timing;
use crate::network::advertised::leader_hint;
use crate::partition_key::PartitionKey;
use crate::quota::throttle_millis;
use crate::request::endpoint::LocalEndpoint;
use crate::request::{Answer, Context, Token};
use crate::view::ClusterView;

/// First version that allows zstd compression (KIP-110).
const FIRST_WITH_ZSTD: i16 = 7;
/// First version whose response contains the current leader (KIP-951).
const FIRST_WITH_LEADER: i16 = 10;
/// First version in which the broker adds partitions to the transaction (KIP-890).
pub(crate) const FIRST_IMPLICIT: i16 = 12;

/// Append that must be replicated before it is acknowledged.
struct Replicating {
    key: PartitionKey,
    end: Offset,
    epoch: LeaderEpoch,
    position: (usize, usize),
}

/// Appends the batches of a request, except those for partitions that the transaction coordinator rejected. With
/// `acks=all`, the response waits for their replication.
pub(crate) fn append(
    view: &ClusterView<'_>,
    replicas: &mut Replicas,
    ctx: &Context,
    request: &ProduceRequest,
    refused_writes: &RefusedPartitions,
) -> Answer {
    let access = view.access(ctx);
    let request_error = check_request(&access, request).err();
    let writing = Writing { ctx, acks: request.acks, refused_writes };

    let throttle_time_ms = throttle_millis(ctx.throttle_time);
    let mut response = ProduceResponse { throttle_time_ms, ..ProduceResponse::default() };
    let mut replicating = Vec::new();
    for topic in &request.topics {
        let topic_error = request_error
            .or_else(|| access.require_on_topic(AclOperation::Write, &topic.topic, view.image).err());
        let mut answers = Vec::with_capacity(topic.partitions.len());
        for partition in &topic.partitions {
            let injected =
                |timing| ctx.injected_error(&topic.topic, partition.index, timing).map(Failure::injected);
            let produced = if let Some(failure) = injected(Timing::Before) {
                Err(failure)
            } else if let Some(code) = topic_error {
                // Kafka verifies the transaction before it looks at `acks`.
                let key = replicas.find_partition(view.image, &topic.topic, partition.index).ok();
                let refusal = key.and_then(|key| refused_writes.get(&key));
                Err(refusal.map_or(Failure::code(code), |own| Failure::unconfirmed(*own, ctx.version)))
            } else {
                produce(view, replicas, &writing, &topic.topic, partition)
            };

            answers.push(match produced {
                Ok(Produced { answer, key, epoch, end }) => {
                    // The result of the replication goes to this position in the response.
                    let position = (response.topics.len(), answers.len());
                    replicating.push(Replicating { key, end, epoch, position });
                    // A fault rule may report an error although the batch was appended.
                    injected(Timing::After).map_or(answer, |failure| failure.answer(partition))
                }
                Err(failure) => failure.answer(partition),
            });
        }
        response.topics.push(ProduceTopicResponse { topic: topic.topic.clone(), partitions: answers });
    }
    add_leader_hints(view.image, ctx.version, &ctx.local, &mut response);

    if request.acks == 0 {
        return unanswered(&response);
    }
    if request.acks == 1 || replicating.is_empty() {
        return encode(&response, ctx.correlation_id, ctx.version);
    }
    let timeout = Duration::from_millis(u64::try_from(request.timeout_ms).unwrap_or(0));
    await_replication(replicas, ctx, view.now.mono + timeout, response, &replicating);
    Answer::Later
}

/// Checks the conditions that apply to all partitions of a request.
fn check_request(access: &Access<'_>, request: &ProduceRequest) -> Result<(), ErrorCode> {
    if !allows_transaction(access, request) {
        return Err(ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
    }
    if !(-1..=1).contains(&request.acks) {
        return Err(ErrorCode::INVALID_REQUIRED_ACKS);
    }
    Ok(())
}

fn encode(response: &ProduceResponse, correlation_id: i32, version: i16) -> Answer {
    let errors = response.topics.iter().flat_map(|topic| &topic.partitions).map(|partition| partition.error);
    Answer::encoded(response.encode(correlation_id, version)).with_errors(errors)
}

/// Request data that applies to all batches.
struct Writing<'a> {
    ctx: &'a Context,
    acks: i16,
    refused_writes: &'a RefusedPartitions,
}

/// Answer for an appended batch, with the data that is needed to wait for its replication.
struct Produced {
    answer: ProducePartitionResponse,
    key: PartitionKey,
    epoch: LeaderEpoch,
    /// Offset after the batch.
    end: Offset,
}

/// Checks the batch for one partition, appends it, and advances the high watermark if possible.
fn produce(
    view: &ClusterView<'_>,
    replicas: &mut Replicas,
    writing: &Writing<'_>,
    topic: &TopicRef,
    partition: &ProducePartition,
) -> Result<Produced, Failure> {
    let ctx = writing.ctx;
    let key = replicas.find_partition(view.image, topic, partition.index)?;
    if let Some(code) = writing.refused_writes.get(&key) {
        return Err(Failure::unconfirmed(*code, ctx.version));
    }
    let records = partition.records.as_ref().filter(|r| !r.is_empty());
    let records = records
        .ok_or_else(|| Failure::with_message(ErrorCode::INVALID_RECORD, "the request has no batch"))?;
    let header = check_batch(records, ctx.version)?;

    let now = view.now;
    let Some(replica) = replicas.touch(key) else {
        return Err(ErrorCode::NOT_LEADER_OR_FOLLOWER.into());
    };
    let first_write = first_write(&header, ctx.version);
    check_writable(replica, writing, first_write)?;

    let log_start = replica.log.start_offset();
    let epoch = replica.assignment.leader_epoch;
    let appended = match replica.log.append_as_leader(records, epoch, Origin::Client, now) {
        Ok(appended) => appended,
        Err(AppendError::Storage(error)) => {
            let what = format!("write the log of {}-{}", replica.topic, key.partition);
            replicas.storage_errors.push((error, what));
            return Err(ErrorCode::KAFKA_STORAGE_ERROR.into());
        }
        Err(error) => return Err(Failure::append(&error, log_start)),
    };
    if let Some(write) = first_write {
        replica.verified.transaction_began(write.producer);
    }
    replicas.advance_high_watermark(view, key);

    let answer = ProducePartitionResponse {
        index: partition.index,
        base_offset: Some(appended.base_offset),
        log_append_time_ms: appended.log_append_time_ms,
        log_start_offset: Some(appended.log_start),
        ..ProducePartitionResponse::default()
    };
    Ok(Produced { answer, key, epoch, end: appended.last_offset + 1 })
}

/// Checks that the sender may write to the topic, that this replica is a leader with enough replicas in sync, and that
/// the transaction of a transactional batch (`first_write`) is open or verified.
fn check_writable(
    replica: &Partition,
    writing: &Writing<'_>,
    first_write: Option<FirstWrite>,
) -> Result<(), Failure> {
    // As in Kafka, only this client id may write to internal topics.
    if topic_name::is_internal(&replica.topic) && writing.ctx.client_id != "__admin_client" {
        return Err(ErrorCode::INVALID_TOPIC_EXCEPTION.into());
    }

    let with_log_start =
        |code| Failure { log_start: Some(replica.log.start_offset()), ..Failure::code(code) };
    let needs_min_isr = writing.acks == -1;
    replica.writable(needs_min_isr).map_err(|why| match why {
        NotWritable::NotLeader => Failure::code(ErrorCode::NOT_LEADER_OR_FOLLOWER),
        NotWritable::NotEnoughReplicas => with_log_start(ErrorCode::NOT_ENOUGH_REPLICAS),
    })?;
    if let Some(write) = first_write {
        replica.check_first_write(write).map_err(with_log_start)?;
    }
    Ok(())
}

fn await_replication(
    replicas: &mut Replicas,
    ctx: &Context,
    deadline: Mono,
    response: ProduceResponse,
    replicating: &[Replicating],
) {
    let wait = ProduceWait {
        version: ctx.version,
        correlation_id: ctx.correlation_id,
        local: ctx.local.clone(),
        response,
        missing: replicating.len(),
    };
    replicas.produces.insert(ctx.token, wait);
    for Replicating { key, end, epoch, position: (topic, partition) } in replicating {
        let owner = Owner::Produce { token: ctx.token, topic: *topic, partition: *partition };
        replicas.appends.add(*key, *end, *epoch, owner, deadline);
    }
}

/// Stores the result of replicating one batch. Returns the response once all batches of the request have a result.
pub(crate) fn produce_decided(
    image: &Image,
    replicas: &mut Replicas,
    token: Token,
    (topic, partition): (usize, usize),
    code: ErrorCode,
) -> Answer {
    let Some(wait) = replicas.produces.get_mut(&token) else { return Answer::Later };
    if !code.is_ok() {
        let answer = &mut wait.response.topics[topic].partitions[partition];
        answer.error = code;
        answer.base_offset = None;
        answer.log_append_time_ms = None;
        answer.log_start_offset = None;
    }
    wait.missing -= 1;
    if wait.missing > 0 {
        return Answer::Later;
    }
    let Some(mut wait) = replicas.produces.remove(&token) else { return Answer::Later };
    add_leader_hints(image, wait.version, &wait.local, &mut wait.response);
    encode(&wait.response, wait.correlation_id, wait.version)
}

fn add_leader_hints(image: &Image, version: i16, local: &LocalEndpoint, response: &mut ProduceResponse) {
    if version < FIRST_WITH_LEADER {
        return;
    }
    let mut endpoints = Vec::new();
    for topic in &mut response.topics {
        for partition in &mut topic.partitions {
            if partition.error != ErrorCode::NOT_LEADER_OR_FOLLOWER {
                continue;
            }
            let (hint, endpoint) = leader_hint(image, &topic.topic, partition.index, local);
            partition.current_leader = hint;
            endpoints.extend(endpoint);
        }
    }
    endpoints.sort_by_key(|e| e.node);
    endpoints.dedup_by_key(|e| e.node);
    response.node_endpoints = endpoints;
}

/// Ends a request with acks=0. Errors can only be reported by closing the connection.
fn unanswered(response: &ProduceResponse) -> Answer {
    let failed = response.topics.iter().flat_map(|t| &t.partitions).find(|p| !p.error.is_ok());
    match failed {
        Some(partition) => Answer::HangUp(format!("a write with acks=0 failed with {}", partition.error)),
        None => Answer::Nothing,
    }
}

/// Reason why a batch was not appended.
struct Failure {
    code: ErrorCode,
    message: Option<String>,
    records: Vec<RecordError>,
    /// Log start offset, for errors of the log (Kafka: `ReplicaManager.appendRecordsToLeader`).
    log_start: Option<Offset>,
}

impl From<ErrorCode> for Failure {
    fn from(code: ErrorCode) -> Self {
        Self::code(code)
    }
}

impl Failure {
    fn code(code: ErrorCode) -> Self {
        Self { code, message: None, records: Vec::new(), log_start: None }
    }

    fn with_message(code: ErrorCode, message: &str) -> Self {
        Self { message: Some(message.to_owned()), ..Self::code(code) }
    }

    fn injected(code: ErrorCode) -> Self {
        Self::with_message(code, &error_message(code))
    }

    /// Builds the error for a partition that the transaction coordinator did not confirm.
    fn unconfirmed(code: ErrorCode, version: i16) -> Self {
        match code {
            ErrorCode::INVALID_TXN_STATE => {
                Self::with_message(code, "the partition was not added to the transaction")
            }
            // Older clients retry only errors that a partition leader usually returns.
            ErrorCode::CONCURRENT_TRANSACTIONS if version >= FIRST_IMPLICIT => code.into(),
            ErrorCode::CONCURRENT_TRANSACTIONS
            | ErrorCode::NETWORK_EXCEPTION
            | ErrorCode::COORDINATOR_LOAD_IN_PROGRESS
            | ErrorCode::COORDINATOR_NOT_AVAILABLE
            | ErrorCode::NOT_COORDINATOR => {
                let message = format!("the transaction coordinator could not confirm the partition: {code}");
                Self::with_message(ErrorCode::NOT_ENOUGH_REPLICAS, &message)
            }
            code => code.into(),
        }
    }

    fn append(error: &AppendError, log_start: Offset) -> Self {
        let (code, records) = match error {
            AppendError::Corrupt { .. } => (ErrorCode::CORRUPT_MESSAGE, None),
            AppendError::InvalidRecord { records, .. } => (ErrorCode::INVALID_RECORD, Some(records)),
            AppendError::InvalidTimestamp { records, .. } => (ErrorCode::INVALID_TIMESTAMP, Some(records)),
            AppendError::TooLarge { .. } => (ErrorCode::MESSAGE_TOO_LARGE, None),
            AppendError::LargerThanSegment { .. } => (ErrorCode::RECORD_LIST_TOO_LARGE, None),
            AppendError::OutOfOrderSequence { .. } => (ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER, None),
            AppendError::InvalidProducerEpoch { .. } => (ErrorCode::INVALID_PRODUCER_EPOCH, None),
            AppendError::InvalidTxnState { .. } => (ErrorCode::INVALID_TXN_STATE, None),
            AppendError::CoordinatorFenced { .. } => (ErrorCode::TRANSACTION_COORDINATOR_FENCED, None),
            AppendError::UnexpectedOffset { .. } => (ErrorCode::UNKNOWN_SERVER_ERROR, None),
            AppendError::Storage(_) => (ErrorCode::KAFKA_STORAGE_ERROR, None),
        };
        let records = records.into_iter().flatten().map(|r| RecordError {
            batch_index: i32::try_from(r.index).unwrap_or(i32::MAX),
            message: Some(StrBytes::from_string(r.message.clone())),
        });
        let is_about_batch = matches!(
            error,
            AppendError::Corrupt { .. }
                | AppendError::TooLarge { .. }
                | AppendError::LargerThanSegment { .. }
                | AppendError::Storage(_)
        );
        let log_start = (!is_about_batch).then_some(log_start);
        Self { code, message: Some(error.to_string()), records: records.collect(), log_start }
    }

    fn answer(self, partition: &ProducePartition) -> ProducePartitionResponse {
        ProducePartitionResponse {
            index: partition.index,
            error: self.code,
            record_errors: self.records,
            log_start_offset: self.log_start,
            error_message: self.message.map(StrBytes::from_string),
            ..ProducePartitionResponse::default()
        }
    }
}

/// Returns true unless a request has a transactional batch without a transactional id that the sender may use.
pub(crate) fn allows_transaction(access: &Access<'_>, request: &ProduceRequest) -> bool {
    let allows = |id: &StrBytes| access.allows(AclOperation::Write, ResourceType::TransactionalId, id);
    !has_transactional_batch(request) || request.transactional_id.as_ref().is_some_and(allows)
}

/// Returns true if a request contains a transactional batch.
fn has_transactional_batch(request: &ProduceRequest) -> bool {
    let batches =
        request.topics.iter().flat_map(|topic| &topic.partitions).filter_map(|p| p.records.as_ref());
    batches
        .filter_map(|records| BatchHeader::parse_unchecked(records).ok())
        .any(|h| h.attributes.is_transactional())
}

/// Returns the properties of a transactional batch that may start a transaction, or `None` for other batches.
fn first_write(header: &BatchHeader, version: i16) -> Option<FirstWrite> {
    if !header.attributes.is_transactional() {
        return None;
    }

    let producer = header.producer_id?;
    Some(FirstWrite {
        producer,
        epoch: header.producer_epoch,
        sequence: header.base_sequence.unwrap_or_default(),
        begins_at_zero: version >= FIRST_IMPLICIT,
    })
}

/// Checks the requirements of the request version. The log checks the rest.
fn check_batch(records: &Bytes, version: i16) -> Result<BatchHeader, Failure> {
    let header = BatchHeader::parse_unchecked(records)
        .map_err(|error| Failure::with_message(ErrorCode::CORRUPT_MESSAGE, &error.to_string()))?;
    if version < FIRST_WITH_ZSTD && matches!(header.attributes.codec(), Ok(Codec::Zstd)) {
        return Err(ErrorCode::UNSUPPORTED_COMPRESSION_TYPE.into());
    }
    Ok(header)
}
