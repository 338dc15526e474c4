//! Tests of DescribeTransactions and ListTransactions.

use kr_wire::error_code::ErrorCode;
use kr_wire::messages::ListTransactionsRequest;

use super::*;

fn list(rig: &mut Rig, request: ListTransactionsRequest) -> Result<Vec<String>, ErrorCode> {
    let token = rig.send(TxnRequest::List(request));
    match rig.answer(token) {
        TxnResponse::List(ids) => {
            ids.map(|ids| ids.iter().map(|id| id.transactional_id.to_string()).collect())
        }
        other => panic!("another answer: {other:?}"),
    }
}

#[test]
fn open_transaction_is_described_with_its_partitions() {
    let mut rig = Rig::new();
    let producer = rig.init();
    rig.add(producer, 2, &[1, 0]).unwrap();
    let state = rig.describe();
    assert_eq!((state.transaction_state.as_str(), state.transaction_timeout_ms), ("Ongoing", TIMEOUT_MS));
    assert_eq!(state.transaction_start_time_ms, rig.now.wall_ms);
    assert_eq!((state.topics[0].topic.as_str(), &state.topics[0].partitions[..]), ("orders", &[0, 1][..]));
}

#[test]
fn filters_are_combined() {
    let mut rig = Rig::new();
    let producer = rig.init();
    rig.add(producer, 2, &[0]).unwrap();
    rig.advance(Duration::from_millis(500));
    let request = ListTransactionsRequest::default;
    let found = Ok(vec![ID.to_owned()]);
    let none = Ok(Vec::new());
    for (request, expected) in [
        (request().with_duration_filter(-1), &found),
        (request().with_duration_filter(499), &found),
        (request().with_duration_filter(500), &none),
        (request().with_state_filters(vec!["Ongoing".into()]), &found),
        (request().with_state_filters(vec!["Empty".into()]), &none),
        (request().with_producer_id_filters(vec![producer.id.0.into()]), &found),
        (request().with_producer_id_filters(vec![1.into()]), &none),
        (request().with_transactional_id_pattern(Some("pay.*".into())), &found),
        (request().with_transactional_id_pattern(Some("pay".into())), &none),
        (request().with_transactional_id_pattern(Some(r"\Qpay\E.*".into())), &found),
        (
            request().with_transactional_id_pattern(Some("(?x)pay .*".into())),
            &Err(ErrorCode::INVALID_REGULAR_EXPRESSION),
        ),
        (
            request().with_transactional_id_pattern(Some("(".into())),
            &Err(ErrorCode::INVALID_REGULAR_EXPRESSION),
        ),
    ] {
        assert_eq!(&list(&mut rig, request.clone()), expected, "{request:?}");
    }
}
