//! Tests of InitProducerId: new producers fence earlier ones.

use kr_wire::error_code::ErrorCode;
use kr_wire::ids::ProducerId;

use super::*;

#[test]
fn new_producer_fences_the_previous_one() {
    let mut rig = Rig::new();
    let old = rig.init();
    assert_eq!(old, Producer { id: ProducerId(4000), epoch: 0 });
    let new = rig.init();
    assert_eq!(new, Producer { id: ProducerId(4000), epoch: 1 });
    assert_eq!(rig.add(old, 0, &[0]), Err(ErrorCode::PRODUCER_FENCED));
    assert_eq!(rig.end(old, 0, Ending::Commit), Err(ErrorCode::PRODUCER_FENCED));
    assert_eq!(rig.add(new, 0, &[0]), Ok(()));
}

#[test]
fn open_transaction_is_aborted_before_a_new_producer_is_initialized() {
    for version in [0, 2] {
        let mut rig = Rig::with(TxnConfig { transaction_version: version, ..TxnConfig::default() });
        let old = rig.init();
        rig.add(old, version, &[0]).unwrap();
        assert_eq!(rig.init_as(None), Err(ErrorCode::CONCURRENT_TRANSACTIONS));
        assert_eq!(rig.state(), "PrepareAbort");
        assert_eq!(rig.init_as(None), Err(ErrorCode::CONCURRENT_TRANSACTIONS));
        let markers = rig.markers.front().expect("markers");
        assert_eq!((markers.producer.epoch, markers.ending), (1, Ending::Abort));
        rig.write_markers();
        assert_eq!(rig.init().epoch, 2, "version {version}");
    }
}

#[test]
fn producer_recovers_from_an_error_with_a_new_epoch() {
    let mut rig = Rig::new();
    let first = rig.init();
    let second = rig.init_as(Some(first)).unwrap();
    assert_eq!(second, Producer { epoch: 1, ..first });
    assert_eq!(rig.init_as(Some(first)), Ok(second), "the answer was lost");
    let third = rig.init();
    assert_eq!(rig.init_as(Some(second)), Err(ErrorCode::PRODUCER_FENCED));
    assert_eq!(rig.init_as(Some(third)).map(|p| p.epoch), Ok(3));
    let stranger = Producer { id: ProducerId(1), epoch: 3 };
    assert_eq!(rig.init_as(Some(stranger)), Err(ErrorCode::PRODUCER_FENCED));
}

#[test]
fn exhausted_epochs_lead_to_a_new_producer_id() {
    let mut rig = Rig::new();
    let mut producer = rig.init();
    while producer.epoch < i16::MAX - 1 {
        producer = rig.init();
    }
    assert_eq!(producer.id, ProducerId(4000));
    let next = rig.init_as(Some(producer)).unwrap();
    assert_eq!(next, Producer { id: ProducerId(5000), epoch: 0 });
    assert_eq!(rig.init_as(Some(producer)), Ok(next), "the answer was lost");
}

#[test]
fn init_must_be_retried_if_no_producer_id_is_available() {
    let mut rig = Rig::new();
    let request = InitProducer { transactional_id: ID.to_owned(), timeout_ms: TIMEOUT_MS, expected: None };
    rig.shard.handle(TxnRequest::Init(request), Token(0), &mut None, rig.now);
    rig.drain();
    let refused = TxnResponse::Init(Err(ErrorCode::COORDINATOR_LOAD_IN_PROGRESS));
    assert_eq!(rig.answer(Token(0)), refused);
    assert_eq!(rig.describe().error_code, ErrorCode::TRANSACTIONAL_ID_NOT_FOUND.0);
}

#[test]
fn timeout_and_transactional_id_are_checked() {
    let mut rig = Rig::new();
    for (id, timeout_ms, error) in [
        ("", TIMEOUT_MS, ErrorCode::INVALID_REQUEST),
        (ID, 0, ErrorCode::INVALID_TRANSACTION_TIMEOUT),
        (ID, -1, ErrorCode::INVALID_TRANSACTION_TIMEOUT),
        (ID, 900_001, ErrorCode::INVALID_TRANSACTION_TIMEOUT),
    ] {
        let request = InitProducer { transactional_id: id.to_owned(), timeout_ms, expected: None };
        let token = rig.send(TxnRequest::Init(request));
        assert_eq!(rig.answer(token), TxnResponse::Init(Err(error)));
    }
}

#[test]
fn transactional_id_accepts_one_change_at_a_time() {
    let mut rig = Rig::new();
    let producer = rig.init();
    let first = rig.send(TxnRequest::Add(addition(producer, 0, &[0])));
    let second = rig.send(TxnRequest::Add(addition(producer, 0, &[1])));
    assert_eq!(rig.answer(second), TxnResponse::Add(Err(ErrorCode::CONCURRENT_TRANSACTIONS)));
    assert!(!rig.answers.contains_key(&first), "not replicated yet");
    rig.replicate();
    assert_eq!(rig.answer(first), TxnResponse::Add(Ok(())));
}

#[test]
fn failed_append_keeps_the_previous_state() {
    let mut rig = Rig::new();
    let producer = rig.init();
    let token = rig.send(TxnRequest::Add(addition(producer, 0, &[0])));
    rig.fail_append(ErrorCode::NOT_ENOUGH_REPLICAS);
    assert_eq!(rig.answer(token), TxnResponse::Add(Err(ErrorCode::COORDINATOR_NOT_AVAILABLE)));
    assert_eq!(rig.state(), "Empty");
    assert_eq!(rig.add(producer, 0, &[0]), Ok(()));
}

#[test]
fn unwritten_first_record_leaves_no_transactional_id() {
    let mut rig = Rig::new();
    let request = InitProducer { transactional_id: ID.to_owned(), timeout_ms: TIMEOUT_MS, expected: None };
    let token = rig.send(TxnRequest::Init(request));
    assert_eq!(rig.describe().error_code, ErrorCode::TRANSACTIONAL_ID_NOT_FOUND.0);
    rig.fail_append(ErrorCode::NOT_ENOUGH_REPLICAS);
    assert_eq!(rig.answer(token), TxnResponse::Init(Err(ErrorCode::COORDINATOR_NOT_AVAILABLE)));
    assert!(rig.shard.entries.is_empty());
}
