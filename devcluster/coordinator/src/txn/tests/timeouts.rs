//! Tests of timed-out transactions and expired transactional ids.

use kr_wire::error_code::ErrorCode;

use super::*;

#[test]
fn transaction_that_takes_too_long_is_aborted_and_its_producer_fenced() {
    for version in [0, 2] {
        let mut rig = Rig::with(TxnConfig { transaction_version: version, ..TxnConfig::default() });
        let producer = rig.init();
        rig.add(producer, version, &[0]).unwrap();
        rig.advance(Duration::from_secs(50));
        rig.replicate();
        assert_eq!(rig.state(), "Ongoing");
        rig.advance(Duration::from_secs(20));
        rig.write_markers();
        assert_eq!(rig.state(), "CompleteAbort");
        assert_eq!(rig.describe().producer_epoch, 1);
        let ended = rig.end(producer, version, Ending::Commit);
        let refused = if version == 0 { ErrorCode::PRODUCER_FENCED } else { ErrorCode::INVALID_TXN_STATE };
        assert_eq!(ended, Err(refused));
        rig.advance(Duration::from_secs(10));
        let expiry = Mono(1_000_000) + TxnConfig::default().id_expiration_check_interval;
        assert_eq!(rig.shard.next_deadline(), Some(expiry), "nothing is open any more");
    }
}

#[test]
fn abort_of_a_timed_out_transaction_is_retried_until_it_is_written() {
    let mut rig = Rig::new();
    let producer = rig.init();
    rig.add(producer, 2, &[0]).unwrap();
    rig.advance(Duration::from_secs(70));
    rig.fail_append(ErrorCode::NOT_ENOUGH_REPLICAS);
    assert_eq!(rig.state(), "Ongoing");
    rig.advance(Duration::from_secs(10));
    rig.write_markers();
    assert_eq!((rig.state().as_str(), rig.describe().producer_epoch), ("CompleteAbort", 1));
}

#[test]
fn wall_clock_that_goes_back_does_not_prolong_a_transaction() {
    let mut rig = Rig::new();
    let producer = rig.init();
    rig.add(producer, 2, &[0]).unwrap();
    rig.now.wall_ms -= 86_400_000;
    let mut rig = rig.reloaded();
    rig.advance(Duration::from_secs(70));
    rig.write_markers();
    assert_eq!(rig.state(), "CompleteAbort");
}

#[test]
fn unused_transactional_id_expires() {
    let mut rig = Rig::new();
    let producer = rig.init();
    rig.add(producer, 0, &[0]).unwrap();
    rig.end(producer, 0, Ending::Commit).unwrap();
    rig.write_markers();
    rig.advance(Duration::from_secs(6 * 86_400));
    rig.replicate();
    assert_eq!(rig.state(), "CompleteCommit");
    rig.advance(Duration::from_secs(2 * 86_400));
    rig.replicate();
    assert_eq!(rig.describe().error_code, ErrorCode::TRANSACTIONAL_ID_NOT_FOUND.0);
    assert_eq!(rig.log.last().map(|(_, value)| value.is_none()), Some(true), "a tombstone");
    let mut rig = rig.reloaded();
    assert_eq!(rig.describe().error_code, ErrorCode::TRANSACTIONAL_ID_NOT_FOUND.0);
}
