//! Reads partitions for a fetch, and records the progress of followers.

use std::time::Duration;

use kr_log::{LogError, Piece, Span};
use kr_wire::error_code::ErrorCode;
use kr_wire::fetch::{
    AbortedTransaction, EpochEndOffset, FetchPartition, FetchPartitionResponse, FetchReplica, FetchResponse,
    FetchTopicResponse, IsolationLevel,
};
use kr_wire::ids::Offset;

use super::Replicas;
use super::fetch_waits::{FetchWait, Target};
use super::lookup::check_epoch;
use super::nearest::nearest_follower;
use super::partition::Partition;
use crate::network::advertised::leader_hint;
use crate::quota::throttle_millis;
use crate::request::{Answer, Token};
use crate::view::ClusterView;

/// First version in which a consumer may read from a follower (KIP-392).
const FIRST_FROM_FOLLOWER: i16 = 11;
/// First version with the diverging epoch (KIP-595).
const FIRST_WITH_DIVERGING_EPOCH: i16 = 12;
/// First version whose response contains the current leader (KIP-951).
const FIRST_WITH_LEADER: i16 = 16;

/// Minimum size from which records on disk are sent to consumers directly from the file, without a copy in memory.
const SENT_FROM_FILE_BYTES: usize = 64 * 1024;

fn encode(response: &FetchResponse<Piece>, correlation_id: i32, version: i16) -> Answer {
    let errors = response.topics.iter().flat_map(|topic| &topic.partitions).map(|partition| partition.error);
    Answer::encoded(response.encode(correlation_id, version)).with_errors(errors)
}

/// Records the progress of a follower, which can advance high watermarks and expand ISRs.
pub(crate) fn follower_progress(
    view: &ClusterView<'_>,
    replicas: &mut Replicas,
    replica: FetchReplica,
    targets: &[Target],
) {
    // A late fetch from before a restart says nothing about the log that the follower has now.
    let registered = view.image.broker(replica.id).map(|broker| broker.epoch);
    if replica.epoch.is_some() && replica.epoch < registered {
        return;
    }

    let now = view.now;
    for target in targets {
        let Ok(key) = target.found else { continue };
        let Some(partition) = replicas.get(key) else { continue };
        if !is_valid_position(partition, target, replica) {
            continue;
        }

        let Some(progress) = partition.leader().and_then(|l| l.followers.get(replica.id)) else {
            continue;
        };
        let has_moved = progress.log_end != Some(target.asked.fetch_offset)
            || progress.log_start != target.asked.log_start_offset
            || progress.broker_epoch != replica.epoch;
        let is_outside_isr = !partition.assignment.isr.contains(&replica.id);

        // `touch` has the waiting requests checked again. That is needless if only the time of the fetch is updated.
        let partition = if has_moved { replicas.touch(key) } else { replicas.untouched(key) };
        let Some(partition) = partition else { continue };
        let asked = &target.asked;
        partition.follower_fetched(
            replica.id,
            asked.fetch_offset,
            asked.log_start_offset,
            replica.epoch,
            now,
        );

        if has_moved {
            replicas.advance_high_watermark(view, key);
        }
        if is_outside_isr {
            replicas.try_expand_isr(view, key, replica.id);
        }
    }
}

/// Returns true if a follower fetches from this leader at an offset within the log, and its log has not diverged. Only
/// such a fetch counts as progress.
fn is_valid_position(partition: &Partition, target: &Target, follower: FetchReplica) -> bool {
    // The version matters only for consumers.
    check(partition, target, Some(follower), FIRST_WITH_LEADER).is_ok()
        && diverging(partition, &target.asked).is_none()
        && (partition.log.start_offset()..=partition.log.end_offset()).contains(&target.asked.fetch_offset)
}

/// Reads the partitions of a fetch, and answers it if it has enough data, an error or a redirection, or if `give_up`
/// is set. Otherwise it waits, and is read again later. The bytes of an answer are charged to the fetch quota.
pub(crate) fn complete_fetch(
    view: &ClusterView<'_>,
    replicas: &mut Replicas,
    token: Token,
    wait: FetchWait,
    give_up: bool,
) -> Answer {
    let mut left = wait.max_bytes;
    let mut bytes = 0;
    let mut must_answer = give_up;
    let mut answers = Vec::with_capacity(wait.targets.len());
    if wait.replica.is_some() {
        replicas.leader_throttle.refresh(view);
    }

    for target in &wait.targets {
        let at_least_one = bytes == 0;
        let answer = fetch_within_throttle(view, replicas, &wait, target, left, at_least_one);
        let size = record_bytes(&answer);
        bytes += size;
        left = left.saturating_sub(size);
        must_answer |= ends_wait(&answer);
        answers.push(answer);
    }

    if !must_answer && bytes < wait.min_bytes {
        replicas.fetches.add(token, wait, answers.iter().map(record_bytes));
        return Answer::Later;
    }

    if bytes > 0
        && let Some(quota) = &wait.quota
        && let Err(time) = view.quotas.meter(quota, view.now.mono, |meter| meter.try_record(bytes as f64))
    {
        return throttled(replicas, &wait, time);
    }

    let response = fetch_response(view, replicas, &wait, answers);
    encode(&response, wait.correlation_id, wait.version)
}

/// Returns the size of the records that one partition has for a fetch, or `None` if the fetch must be answered now.
pub(super) fn available_bytes(
    view: &ClusterView<'_>,
    replicas: &Replicas,
    wait: &FetchWait,
    target: &Target,
) -> Option<usize> {
    let answer = fetch_partition(view, replicas, wait, target, wait.max_bytes, true);
    (!ends_wait(&answer)).then(|| record_bytes(&answer))
}

fn ends_wait(answer: &FetchPartitionResponse<Piece>) -> bool {
    !answer.error.is_ok() || answer.diverging_epoch.is_some() || answer.preferred_read_replica.is_some()
}

fn record_bytes(answer: &FetchPartitionResponse<Piece>) -> usize {
    answer.records.as_ref().map_or(0, Piece::len)
}

/// Answers a fetch that exceeds its quota. As in Kafka, the response has no partitions and opens no session.
fn throttled(replicas: &mut Replicas, wait: &FetchWait, time: Duration) -> Answer {
    let throttle_time_ms = throttle_millis(time).max(wait.throttle_time_ms);
    let mut response = FetchResponse { throttle_time_ms, ..FetchResponse::default() };
    if wait.incremental {
        response.session_id = wait.session_id;
    } else {
        replicas.fetch_sessions.remove(wait.session_id);
    }
    Answer::Throttled(time, Box::new(encode(&response, wait.correlation_id, wait.version)))
}

/// Reads a partition. A follower gets only as much as the leader's replication throttle allows.
fn fetch_within_throttle(
    view: &ClusterView<'_>,
    replicas: &mut Replicas,
    wait: &FetchWait,
    target: &Target,
    left: usize,
    first: bool,
) -> FetchPartitionResponse<Piece> {
    let follower = if replicas.leader_throttle.has_rate() { wait.replica } else { None };
    let found =
        follower.and_then(|follower| Some((follower.id, replicas.partitions.get(&target.found.ok()?)?)));
    let Some((follower, partition)) = found else {
        return fetch_partition(view, replicas, wait, target, left, first);
    };

    let allowed = replicas.leader_throttle.allowance(view, partition, follower).unwrap_or(usize::MAX);
    let answer = fetch_partition(view, replicas, wait, target, left.min(allowed), first && allowed > 0);
    replicas.leader_throttle.record(view, partition, follower, record_bytes(&answer));
    answer
}

/// Reads up to `bytes_left` from one partition. With `at_least_one`, the first batch is returned even if it is larger.
///
/// Instead of records, the result may have an error, the point where the fetcher's log diverges, or a nearer replica.
fn fetch_partition(
    view: &ClusterView<'_>,
    replicas: &Replicas,
    wait: &FetchWait,
    target: &Target,
    bytes_left: usize,
    at_least_one: bool,
) -> FetchPartitionResponse<Piece> {
    let failed = |error| FetchPartitionResponse {
        index: target.asked.index,
        error,
        records: Some(Piece::default()),
        ..FetchPartitionResponse::default()
    };
    let key = match target.found {
        Ok(key) => key,
        Err(error) => return failed(error),
    };
    let Some(partition) = replicas.get(key) else {
        return failed(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
    };
    if let Err(error) = check(partition, target, wait.replica, wait.version) {
        return failed(error);
    }

    let mut answer = FetchPartitionResponse {
        index: target.asked.index,
        high_watermark: Some(partition.high_watermark()),
        last_stable_offset: Some(partition.last_stable_offset()),
        log_start_offset: Some(partition.log.start_offset()),
        records: Some(Piece::default()),
        ..FetchPartitionResponse::default()
    };

    if wait.version >= FIRST_WITH_DIVERGING_EPOCH
        && let Some(diverging) = diverging(partition, &target.asked)
    {
        answer.diverging_epoch = Some(diverging);
        return answer;
    }

    let is_consumer = wait.replica.is_none();
    let from = target.asked.fetch_offset;
    if from < partition.log.start_offset() || from > partition.log.end_offset() {
        // Only a follower learns the range of the log.
        answer.error = ErrorCode::OFFSET_OUT_OF_RANGE;
        return if is_consumer { failed(answer.error) } else { answer };
    }
    if is_consumer && let Some(follower) = nearest_follower(view, partition, &wait.rack, from) {
        answer.preferred_read_replica = Some(follower);
        return answer;
    }

    let visible_end = wait.bound(partition);
    if from < visible_end {
        let max_bytes = usize::try_from(target.asked.max_bytes).unwrap_or(0).min(bytes_left);
        let span = Span { from, below: visible_end, max_bytes, at_least_one };
        // Records requested by a follower may be truncated while they are being sent, so they are not sent from the
        // file.
        let min_bytes_from_file = if is_consumer { SENT_FROM_FILE_BYTES } else { usize::MAX };
        match partition.log.slice(span, min_bytes_from_file) {
            // Kafka sends no list of aborted transactions if the first batch exceeds a limit.
            Ok(records) if records.is_empty() && max_bytes > 0 => return answer,
            Ok(records) => answer.records = Some(records),
            Err(_) => return failed(ErrorCode::KAFKA_STORAGE_ERROR),
        }
    }

    if is_consumer && wait.isolation == IsolationLevel::ReadCommitted {
        match aborted(partition, from, answer.records.as_ref(), visible_end) {
            Ok(aborted) => answer.aborted_transactions = Some(aborted),
            Err(_) => return failed(ErrorCode::KAFKA_STORAGE_ERROR),
        }
    }

    answer
}

/// Returns true if a partition has no more news for a follower until the partition changes.
fn is_settled(
    replicas: &Replicas,
    follower: FetchReplica,
    target: &Target,
    answer: &FetchPartitionResponse<Piece>,
) -> bool {
    let partition = target.found.ok().and_then(|key| replicas.get(key));
    let Some(partition) = partition else { return false };
    let progress = partition.leader().and_then(|leader| leader.followers.get(follower.id));
    answer.error.is_ok()
        && answer.diverging_epoch.is_none()
        && partition.is_caught_up_at(target.asked.fetch_offset)
        // A late fetch from an old connection can overwrite the recorded offset. The next fetch must correct it.
        && progress.is_some_and(|progress| progress.log_end == Some(target.asked.fetch_offset))
        // Otherwise the next fetch is another attempt to join the ISR.
        && partition.maximal_isr_contains(follower.id)
}

/// Builds the response from one answer for each target, with hints about new leaders. Stores the answers in the fetch
/// session. An incremental response omits the partitions that have not changed.
fn fetch_response(
    view: &ClusterView<'_>,
    replicas: &mut Replicas,
    wait: &FetchWait,
    answers: Vec<FetchPartitionResponse<Piece>>,
) -> FetchResponse<Piece> {
    let FetchWait { session_id, throttle_time_ms, .. } = *wait;
    let mut response = FetchResponse { session_id, throttle_time_ms, ..FetchResponse::default() };
    for (target, mut answer) in wait.targets.iter().zip(answers) {
        if wait.version >= FIRST_WITH_LEADER && needs_leader_hint(answer.error) {
            let (hint, endpoint) = leader_hint(view.image, &target.topic, target.asked.index, &wait.local);
            answer.current_leader = hint;
            if let Some(endpoint) = endpoint
                && !response.node_endpoints.iter().any(|e| e.node == endpoint.node)
            {
                response.node_endpoints.push(endpoint);
            }
        }

        // A settled partition has no news for the follower, so its session skips it until it changes.
        let is_settled = wait.replica.is_some_and(|follower| is_settled(replicas, follower, target, &answer));
        let has_session = wait.session_id != 0;
        if has_session {
            if is_settled {
                replicas.fetch_sessions.settled(wait.session_id, &target.topic, target.asked.index);
            }
            let must_be_sent =
                replicas.fetch_sessions.remember(wait.session_id, wait.incremental, &target.topic, &answer);
            if !must_be_sent {
                continue;
            }
        }

        match response.topics.last_mut() {
            Some(topic) if topic.topic == target.topic => topic.partitions.push(answer),
            _ => {
                let topic = target.topic.clone();
                response.topics.push(FetchTopicResponse { topic, partitions: vec![answer] });
            }
        }
    }

    response
}

/// Returns true if the client should send its request to another broker.
fn needs_leader_hint(error: ErrorCode) -> bool {
    error == ErrorCode::NOT_LEADER_OR_FOLLOWER || error == ErrorCode::FENCED_LEADER_EPOCH
}

/// Checks that this replica may answer the request.
fn check(
    partition: &Partition,
    target: &Target,
    replica: Option<FetchReplica>,
    version: i16,
) -> Result<(), ErrorCode> {
    let assignment = &partition.assignment;
    check_epoch(target.asked.current_leader_epoch, assignment.leader_epoch)?;
    if (replica.is_some() || version < FIRST_FROM_FOLLOWER) && !partition.is_leader() {
        return Err(ErrorCode::NOT_LEADER_OR_FOLLOWER);
    }
    match replica {
        Some(FetchReplica { id, .. }) if !assignment.replicas.contains(&id) => {
            Err(ErrorCode::UNKNOWN_LEADER_EPOCH)
        }
        _ => Ok(()),
    }
}

/// Returns the point at which the client's log diverges from this one, if it does.
fn diverging(partition: &Partition, asked: &FetchPartition) -> Option<EpochEndOffset> {
    let epoch = asked.last_fetched_epoch?;
    let found = partition.log.epochs().end_offset_for(epoch, partition.log.end_offset());
    match found {
        Some(end) if end.epoch < epoch || end.end < asked.fetch_offset => {
            Some(EpochEndOffset { epoch: end.epoch, end_offset: end.end })
        }
        _ => None,
    }
}

fn aborted(
    partition: &Partition,
    from: Offset,
    records: Option<&Piece>,
    bound: Offset,
) -> Result<Vec<AbortedTransaction>, LogError> {
    let end = match records {
        Some(Piece::Memory(bytes)) => {
            let last = kr_wire::batch::Batches::new(bytes).filter_map(Result::ok).last();
            last.map_or(from, |batch| batch.header.next_offset()).min(bound)
        }
        // The end of these records is unknown. The result may include transactions that end later, which consumers
        // ignore.
        Some(Piece::File(_)) => bound,
        None => from,
    };
    let aborted = partition.log.aborted_transactions(from, end)?.into_iter();
    Ok(aborted
        .map(|t| AbortedTransaction { producer_id: t.producer, first_offset: t.first_offset })
        .collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_errors_of_leadership_send_a_client_elsewhere() {
        assert!(needs_leader_hint(ErrorCode::NOT_LEADER_OR_FOLLOWER));
        assert!(needs_leader_hint(ErrorCode::FENCED_LEADER_EPOCH));
        assert!(!needs_leader_hint(ErrorCode::OFFSET_OUT_OF_RANGE));
        assert!(!needs_leader_hint(ErrorCode::NONE));
    }
}
