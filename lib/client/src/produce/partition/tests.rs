//! Tests of the queue of a partition: sequence numbers, retries, sizes and timeouts.

use std::collections::BTreeMap;

use kr_wire::batch::BatchHeader;
use kr_wire::error_code::ErrorCode;

use super::super::Delivery;
use super::recovery::SEQUENCE_RETRIES;
use super::*;

/// Steps of the sender, for one request at a time.
impl PartitionQueue {
    fn send(&mut self, rules: &BatchRules) -> Option<Bytes> {
        self.prepare(rules).map(|_| self.take(0))
    }

    fn answer(&mut self, result: Result<Option<Offset>, FailedAttempt>, now: Instant) {
        if !self.is_in_flight() {
            self.take(0);
        }
        self.land(0, result);
        self.settle(PartitionId(0), now);
    }

    fn acknowledge(&mut self, offset: Option<Offset>, now: Instant) {
        self.answer(Ok(offset), now);
    }

    fn note_failure(&mut self, failed: &FailedAttempt) {
        self.answer(Err(failed.clone()), Instant::now());
    }

    fn rejected(&mut self) -> &mut Self {
        self.note_failure(&failure(ErrorCode::INVALID_RECORD));
        self
    }
}

fn failure(code: ErrorCode) -> FailedAttempt {
    FailedAttempt::of_request(Error::broker("write", code, None))
}

fn pending(value: &'static str) -> (PendingRecords, Delivery) {
    let record = NewRecord { value: Some(Bytes::from_static(value.as_bytes())), ..NewRecord::default() };
    let (pending, receipt) = PendingRecords::new(vec![record], None);
    (pending, receipt.delivery(0))
}

fn rules(identity: Option<Identity>) -> BatchRules {
    BatchRules {
        codec: Codec::None,
        max_bytes: 200,
        identity,
        wall_ms: 5,
        fitting_bytes: usize::MAX,
        is_transactional: false,
    }
}

const TIMEOUT: Duration = Duration::from_secs(1);

fn sequence(bytes: &[u8]) -> Option<i32> {
    BatchHeader::parse(bytes).unwrap().base_sequence
}

#[test]
fn sequence_numbers_are_consecutive_and_a_retry_keeps_its_own() {
    let identity = Some(Identity { id: ProducerId(7), epoch: 0 });
    let now = Instant::now();
    let mut queue = PartitionQueue::default();
    let mut answers = Vec::new();
    for value in ["a", "b"] {
        let (pending, answer) = pending(value);
        queue.push(pending, now);
        answers.push(answer);
    }
    let first = queue.send(&rules(identity)).unwrap();
    assert_eq!(queue.ready_at(Duration::ZERO, 1, Instant::now()), None);
    queue.rejected().repeat(now);
    assert_eq!(queue.send(&rules(identity)).unwrap(), first);
    queue.acknowledge(Some(Offset(40)), Instant::now());
    assert_eq!(answers[1].try_result().unwrap().unwrap().offset, Some(Offset(41)));
    let (next, _answer) = pending("c");
    queue.push(next, now);
    assert_eq!(sequence(&queue.send(&rules(identity)).unwrap()), Some(2));
}

#[test]
fn the_next_batch_reuses_the_sequence_number_of_a_rejected_one() {
    let identity = Some(Identity { id: ProducerId(7), epoch: 0 });
    let mut queue = PartitionQueue::default();
    let (refused, mut answer) = pending("a");
    queue.push(refused, Instant::now());
    queue.send(&rules(identity)).unwrap();
    queue.fail(&Arc::new(Error::Closed("x")));
    assert!(answer.try_result().unwrap().is_err());
    let (next, _answer) = pending("b");
    queue.push(next, Instant::now());
    assert_eq!(sequence(&queue.send(&rules(identity)).unwrap()), Some(0));
}

#[test]
fn batch_that_may_be_written_is_unconfirmed_and_ends_its_epoch() {
    let identity = Some(Identity { id: ProducerId(7), epoch: 0 });
    let refusal = |code| FailedAttempt::of_request(Error::broker("write", code, None));
    for first in [ErrorCode::REQUEST_TIMED_OUT, ErrorCode::NOT_LEADER_OR_FOLLOWER] {
        let (mut queue, now) = (PartitionQueue::default(), Instant::now());
        let ((a, mut answer), (b, _answer)) = (pending("a"), pending("b"));
        queue.push(a, now);
        queue.push(b, now);
        queue.send(&rules(identity)).unwrap();
        queue.note_failure(&refusal(first));
        let last = refusal(ErrorCode::MESSAGE_TOO_LARGE);
        queue.note_failure(&last);
        assert!(!queue.rejected().fail_invalid_records(&BTreeMap::from([(0, Arc::clone(&last.error))])));
        queue.fail(&last.error);
        assert!(matches!(*answer.try_result().unwrap().unwrap_err(), Error::Unconfirmed(_)));
        queue.push(pending("c").0, now);
        let header = BatchHeader::parse(&queue.send(&rules(identity)).unwrap()).unwrap();
        assert_eq!((header.producer_epoch, header.base_sequence), (1, Some(0)));
    }
}

#[test]
fn last_epoch_requires_a_new_producer_id() {
    let identity = Some(Identity { id: ProducerId(7), epoch: i16::MAX - 1 });
    let mut queue = PartitionQueue::default();
    queue.push(pending("a").0, Instant::now());
    queue.send(&rules(identity)).unwrap();
    assert!(!queue.has_exhausted(identity));
    let failed = FailedAttempt::of_request(Error::broker("write", ErrorCode::REQUEST_TIMED_OUT, None));
    queue.note_failure(&failed);
    queue.fail(&failed.error);
    assert!(queue.has_exhausted(identity));
    assert!(!queue.has_exhausted(Some(Identity { id: ProducerId(8), epoch: 0 })));
}

#[test]
fn throttle_time_does_not_count_towards_the_delivery_timeout() {
    let mut queue = PartitionQueue::default();
    let (record, _answer) = pending("a");
    let now = record.since;
    queue.push(record, now);
    queue.send(&rules(None)).unwrap();
    queue.rejected().repeat(now);
    for _ in 0..2 {
        queue.await_throttle(now, now + 5 * TIMEOUT);
        assert_eq!(queue.expires_at(TIMEOUT), Some(now + 6 * TIMEOUT));
    }
    queue.acknowledge(None, now);
    queue.push(pending("b").0, now);
    assert_eq!(queue.expires_at(TIMEOUT), Some(now + 6 * TIMEOUT));
}

#[test]
fn a_new_producer_id_starts_at_sequence_0() {
    let mut queue = PartitionQueue::default();
    for epoch in [0, 1] {
        let (record, _answer) = pending("a");
        queue.push(record, Instant::now());
        let bytes = queue.send(&rules(Some(Identity { id: ProducerId(7), epoch }))).unwrap();
        assert_eq!((sequence(&bytes), BatchHeader::parse(&bytes).unwrap().producer_epoch), (Some(0), epoch));
        queue.acknowledge(None, Instant::now());
    }
}

#[test]
fn a_batch_that_is_too_large_is_split_down_to_single_records() {
    let identity = Some(Identity { id: ProducerId(7), epoch: 0 });
    let mut queue = PartitionQueue::default();
    let mut answers = Vec::new();
    for value in ["first record", "second record", "third record"] {
        let (record, answer) = pending(value);
        queue.push(record, Instant::now());
        answers.push(answer);
    }
    let mut counts = Vec::new();
    loop {
        let bytes = queue.send(&rules(identity)).unwrap();
        let header = BatchHeader::parse(&bytes).unwrap();
        assert_eq!(header.base_sequence, Some(0), "nothing was written");
        counts.push(header.count);
        if !queue.rejected().split() {
            break;
        }
    }
    assert_eq!((counts[0], counts[counts.len() - 1]), (3, 1));
    queue.fail(&Arc::new(Error::Closed("x")));
    assert!(answers[0].try_result().unwrap().is_err());
    queue.send(&rules(identity)).unwrap();
    queue.acknowledge(Some(Offset(5)), Instant::now());
    assert_eq!(answers[1].try_result().unwrap().unwrap().offset, Some(Offset(5)));
}

const IDENTITY: Option<Identity> = Some(Identity { id: ProducerId(7), epoch: 0 });

/// Returns a queue whose second batch, with `count` short records, has been sent and has failed with these errors.
fn failed_with(rules: &BatchRules, count: usize, codes: &[ErrorCode]) -> (PartitionQueue, Vec<Delivery>) {
    let (mut queue, now) = (PartitionQueue::default(), Instant::now());
    queue.push(pending("first").0, now);
    queue.send(rules).unwrap();
    queue.acknowledge(None, now);
    let (records, answers): (Vec<_>, _) = (0..count).map(|_| pending("a")).unzip();
    records.into_iter().for_each(|record| queue.push(record, now));
    queue.send(rules).unwrap();
    for code in codes {
        queue.note_failure(&FailedAttempt::of_request(Error::broker("write", *code, None)));
    }
    (queue, answers)
}

/// Returns the epoch, the base sequence and the number of records of the next batch.
fn next_batch(queue: &mut PartitionQueue, rules: &BatchRules) -> (i16, Option<i32>, i32) {
    let header = BatchHeader::parse(&queue.send(rules).unwrap()).unwrap();
    (header.producer_epoch, header.base_sequence, header.count)
}

#[test]
fn batches_of_short_records_become_smaller_with_each_split() {
    let rules = BatchRules { max_bytes: 100_000, ..rules(IDENTITY) };
    let (mut queue, _answers) = failed_with(&rules, 1000, &[]);
    assert!(queue.rejected().split());
    assert_eq!(next_batch(&mut queue, &rules), (0, Some(1), 500));
    assert!(queue.rejected().split());
    assert_eq!(next_batch(&mut queue, &rules), (0, Some(1), 250));
    queue.acknowledge(None, Instant::now());
    let (_, sequence, count) = next_batch(&mut queue, &rules);
    assert!(sequence == Some(251) && (200..=250).contains(&count), "{sequence:?} {count}");
}

#[test]
fn halves_of_a_batch_that_may_be_written_share_the_doubt_until_the_first_is_accepted() {
    let rules = rules(IDENTITY);
    let halved = || {
        let (mut queue, answers) = failed_with(&rules, 2, &[ErrorCode::NOT_LEADER_OR_FOLLOWER]);
        assert!(queue.rejected().split());
        assert_eq!(next_batch(&mut queue, &rules), (0, Some(1), 1));
        (queue, answers)
    };
    let (mut queue, _answers) = halved();
    queue.acknowledge(None, Instant::now());
    assert_eq!(next_batch(&mut queue, &rules), (0, Some(2), 1));

    // A broker that has the whole batch rejects the sequence number of its half.
    let (mut queue, answers) = halved();
    while queue.rejected().recover_sequence(ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER) {
        assert_eq!(next_batch(&mut queue, &rules), (0, Some(1), 1));
    }
    queue.fail(&Arc::new(Error::Closed("x")));
    for mut answer in answers {
        assert!(matches!(*answer.try_result().unwrap().unwrap_err(), Error::Unconfirmed(_)));
    }

    let (mut queue, _answers) = failed_with(&self::rules(None), 2, &[ErrorCode::REQUEST_TIMED_OUT]);
    assert!(!queue.rejected().split(), "without idempotence, nothing prevents duplicates");
}

#[test]
fn batch_starts_a_new_epoch_after_a_sequence_error_unless_that_could_duplicate_it() {
    let (out_of_order, unknown_id) =
        (ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER, ErrorCode::UNKNOWN_PRODUCER_ID);
    let doubt = &[ErrorCode::REQUEST_TIMED_OUT][..];
    for (is_transactional, before, code, unchanged, starts_epoch) in [
        (false, &[][..], out_of_order, 0, true),
        (false, &[], unknown_id, 0, true),
        (false, doubt, out_of_order, SEQUENCE_RETRIES, true),
        (false, doubt, unknown_id, SEQUENCE_RETRIES, false),
        (true, &[], unknown_id, SEQUENCE_RETRIES, false),
    ] {
        let rules = BatchRules { is_transactional, ..rules(IDENTITY) };
        let (mut queue, _answers) = failed_with(&rules, 2, before);
        for _ in 0..unchanged {
            assert!(queue.rejected().recover_sequence(code));
            assert_eq!(next_batch(&mut queue, &rules), (0, Some(1), 2));
        }
        assert_eq!(queue.rejected().recover_sequence(code), starts_epoch, "{before:?} {code}");
        if starts_epoch {
            assert_eq!(next_batch(&mut queue, &rules), (1, Some(0), 2));
            queue.acknowledge(None, Instant::now());
            queue.push(pending("b").0, Instant::now());
            assert_eq!(next_batch(&mut queue, &rules), (1, Some(2), 1));
        }
    }
}

/// KIP-467.
#[test]
fn invalid_records_fail_and_the_others_are_sent_again() {
    let identity = Some(Identity { id: ProducerId(7), epoch: 0 });
    let mut queue = PartitionQueue::default();
    let mut answers = Vec::new();
    for value in ["a", "b", "c"] {
        let (record, answer) = pending(value);
        queue.push(record, Instant::now());
        answers.push(answer);
    }
    queue.send(&rules(identity)).unwrap();
    let blamed = |at: usize| BTreeMap::from([(at, Arc::new(Error::Closed("x")))]);
    assert!(!queue.rejected().fail_invalid_records(&blamed(3)), "the batch has only three records");
    assert!(queue.rejected().fail_invalid_records(&blamed(1)));
    assert!(answers[1].try_result().unwrap().is_err());
    let again = queue.send(&rules(identity)).unwrap();
    let header = BatchHeader::parse(&again).unwrap();
    assert_eq!((header.count, header.base_sequence), (2, Some(0)));
    queue.acknowledge(Some(Offset(5)), Instant::now());
    let offsets = [0, 2].map(|at: usize| answers[at].try_result().unwrap().unwrap().offset);
    assert_eq!(offsets, [Some(Offset(5)), Some(Offset(6))]);
    assert!(queue.is_idle());
}

#[test]
fn nothing_is_left_of_a_batch_with_only_invalid_records() {
    let mut queue = PartitionQueue::default();
    let (record, mut answer) = pending("a");
    queue.push(record, Instant::now());
    queue.send(&rules(None)).unwrap();
    assert!(queue.rejected().fail_invalid_records(&BTreeMap::from([(0, Arc::new(Error::Closed("x")))])));
    assert!(answer.try_result().unwrap().is_err());
    assert!(queue.is_idle() && queue.ready_at(Duration::ZERO, 1, Instant::now()).is_none());
}

#[test]
fn delivery_timeout_starts_when_a_record_is_passed_to_the_producer() {
    let mut queue = PartitionQueue::default();
    let (first, mut answer) = pending("a");
    let since = first.since;
    queue.push(first, since);
    assert_eq!(queue.expires_at(TIMEOUT), Some(since + TIMEOUT));
    // A batch that is built late does not get more time.
    queue.send(&rules(None)).unwrap();
    assert_eq!(queue.expires_at(TIMEOUT), None, "the batch is pending");
    queue.rejected().repeat(since + TIMEOUT / 2);
    assert_eq!(queue.expires_at(TIMEOUT), Some(since + TIMEOUT));
    queue.acknowledge(None, since);
    assert!(answer.try_result().unwrap().is_ok());

    let (second, mut answer) = pending("b");
    let since = second.since;
    queue.push(second, since);
    let error = Arc::new(Error::Closed("x"));
    queue.fail_expired(TIMEOUT, since + TIMEOUT / 2, &error);
    assert!(answer.try_result().is_none(), "there is time left");
    queue.fail_expired(TIMEOUT, since + TIMEOUT, &error);
    assert!(answer.try_result().unwrap().is_err());
    assert!(queue.is_idle() && queue.expires_at(TIMEOUT).is_none());
}

#[test]
fn delivery_timeout_restarts_with_acknowledged_batches_and_busy_leaders() {
    let mut queue = PartitionQueue::default();
    let mut answers = Vec::new();
    for _ in 0..20 {
        let (record, answer) = pending("twenty bytes of text");
        queue.push(record, Instant::now());
        answers.push(answer);
    }
    queue.send(&rules(None)).unwrap();
    let later = Instant::now() + 5 * TIMEOUT;
    queue.acknowledge(None, later);
    assert_eq!(queue.expires_at(TIMEOUT), Some(later + TIMEOUT));
    queue.await_turn(later + TIMEOUT);
    assert_eq!(queue.expires_at(TIMEOUT), Some(later + 2 * TIMEOUT));
}

#[test]
fn a_batch_is_closed_before_it_exceeds_its_size() {
    let mut queue = PartitionQueue::default();
    let mut answers = Vec::new();
    for _ in 0..10 {
        let (record, answer) = pending("twenty bytes of text");
        queue.push(record, Instant::now());
        answers.push(answer);
    }
    let bytes = queue.send(&rules(None)).unwrap();
    assert!(bytes.len() <= 200, "{}", bytes.len());
    assert!(BatchHeader::parse(&bytes).unwrap().count >= 2);
    assert!(!queue.is_idle());
}

/// Returns a queue with one record per batch, which has sent as many as it may after its first acknowledgement.
fn pipelined(rules: &BatchRules) -> (PartitionQueue, Vec<Delivery>, u64) {
    let (mut queue, now) = (PartitionQueue::default(), Instant::now());
    let (records, mut answers): (Vec<_>, Vec<_>) = (0..8).map(|_| pending("a")).unzip();
    records.into_iter().for_each(|record| queue.push(record, now));
    queue.send(rules);
    assert_eq!(queue.ready_at(Duration::ZERO, 1, now), None, "the broker does not know the producer yet");
    queue.acknowledge(None, now);
    let mut requests = 0;
    while queue.ready_at(Duration::ZERO, 1, now).is_some() {
        requests += 1;
        queue.prepare(rules);
        queue.take(requests);
    }
    (queue, answers.split_off(1), requests)
}

#[test]
fn five_batches_are_in_flight_only_with_idempotence() {
    let requests = |identity| pipelined(&BatchRules { max_bytes: 1, ..rules(identity) }).2;
    assert_eq!([IDENTITY, None].map(requests), [5, 1]);
}

#[test]
fn batches_after_a_failed_one_get_a_new_sequence_unless_they_may_be_written() {
    let rules = BatchRules { max_bytes: 1, ..rules(IDENTITY) };
    for (code, unconfirmed, next) in [
        (ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER, 0, (0, Some(1), 1)),
        (ErrorCode::REQUEST_TIMED_OUT, 5, (1, Some(0), 1)),
    ] {
        let (mut queue, mut answers, requests) = pipelined(&rules);
        for request in 1..=requests {
            queue.land(request, Err(failure(code)));
            assert_eq!(queue.settle(PartitionId(0), Instant::now()).is_some(), request == requests);
        }
        queue.fail(&failure(code).error);
        let errors = answers.iter_mut().filter_map(|answer| answer.try_result()?.err());
        assert_eq!(errors.filter(|error| matches!(**error, Error::Unconfirmed(_))).count(), unconfirmed);
        assert_eq!(next_batch(&mut queue, &rules), next);
    }
}

#[test]
fn batch_is_split_with_every_codec() {
    for codec in Codec::ALL {
        let rules = BatchRules { codec, max_bytes: 100_000, ..rules(IDENTITY) };
        let (mut queue, _answers) = failed_with(&rules, 2, &[ErrorCode::MESSAGE_TOO_LARGE]);
        assert!(queue.split(), "{codec:?}");
        assert_eq!(next_batch(&mut queue, &rules), (0, Some(1), 1));
    }
}

#[test]
fn records_that_were_passed_together_get_their_own_offsets_in_split_batches() {
    let record =
        NewRecord { value: Some(Bytes::from_static(b"twenty bytes of text")), ..NewRecord::default() };
    let (mut queue, now) = (PartitionQueue::default(), Instant::now());
    let receipts = [7, 6].map(|count| {
        let (pending, receipt) = PendingRecords::new(vec![record.clone(); count], None);
        queue.push(pending, now);
        (receipt, count)
    });
    queue.send(&rules(None)).unwrap();
    assert!(queue.rejected().split());

    let mut next = Offset::ZERO;
    while let Some(batch) = queue.send(&rules(None)) {
        queue.acknowledge(Some(next), now);
        next += i64::from(BatchHeader::parse(&batch).unwrap().count);
    }
    let deliveries = receipts.iter().flat_map(|(receipt, count)| (0..*count).map(|at| receipt.delivery(at)));
    let offsets = deliveries.map(|mut delivery| delivery.try_result().unwrap().unwrap().offset.unwrap().0);
    assert_eq!(Vec::from_iter(offsets), Vec::from_iter(0..13));
}
