//! Tests of `kr consume --share`: records are acquired, printed and acknowledged.

use kr_test_support::fake::{Reply, batch};
use kr_wire::compression::Codec;
use kr_wire::error_code::ErrorCode;
use kr_wire::message::RequestKind;
use kr_wire::messages::*;
use rustix::process::Signal;

use super::acls::{request, respond};
use super::consume_produce::Closed;
use super::{FakeCluster, Ran, Setting, kr_on, kr_with};
use crate::process::Started;

/// Starts a cluster with two partitions on different brokers. One has three records in two batches, the other one
/// record.
fn cluster() -> FakeCluster {
    let cluster = FakeCluster::start(2);
    let mut state = cluster.state();
    for key in [76, 78, 79] {
        let row = kr_wire::api::row(key).unwrap();
        state.apis.insert(key, (row.min, row.max));
    }
    state.add_topic("jobs", 2);
    state.partition("jobs", 0).append(&batch(&["one", "two"], Codec::Zstd)).unwrap();
    state.partition("jobs", 0).append(&batch(&["three"], Codec::None)).unwrap();
    state.partition("jobs", 1).append(&batch(&["four"], Codec::None)).unwrap();
    drop(state);
    cluster
}

fn consume(cluster: &FakeCluster, more: &[&str]) -> Ran {
    kr_on(cluster, &[&["consume", "jobs", "--share", "workers"], more].concat())
}

/// Returns the acknowledgements: partition, first and last offset, and type.
fn acknowledgements(cluster: &FakeCluster) -> Vec<(i32, i64, i64, i8)> {
    let mut state = cluster.state();
    let share = state.shares.get_mut("workers").unwrap();
    assert_eq!((share.member.as_ref(), share.sessions.len()), (None, 0), "the member has left");
    let mut acknowledgements: Vec<_> =
        share.acknowledged.iter().map(|(_, p, first, last, what)| (*p, *first, *last, *what)).collect();
    acknowledgements.sort_unstable();
    acknowledgements
}

fn lines(ran: &Ran) -> Vec<&str> {
    let mut lines: Vec<&str> = ran.stdout.lines().collect();
    lines.sort_unstable();
    lines
}

#[test]
fn printed_records_are_accepted_before_leaving_an_idle_group() {
    let cluster = cluster();
    let ran = consume(&cluster, &[]);
    assert_eq!((ran.code, lines(&ran)), (0, vec!["four", "one", "three", "two"]), "{}", ran.stderr);
    assert_eq!(acknowledgements(&cluster), [(0, 0, 2, 1), (1, 0, 0, 1)]);
}

/// A service manager stops its processes with SIGTERM.
#[test]
fn stopped_follower_leaves_its_group() {
    let cluster = cluster();
    let mut follower = Started::new(&cluster, &["consume", "jobs", "--share", "workers", "-F"]);
    follower.read_lines(4);
    assert_eq!(follower.end(Signal::TERM), Some(130));
    assert_eq!(acknowledgements(&cluster), [(0, 0, 2, 1), (1, 0, 0, 1)]);
}

#[test]
fn fetched_records_that_were_not_printed_are_released() {
    let cluster = cluster();
    cluster.state().topics.get_mut("jobs").unwrap().partitions.truncate(1);
    let ran = consume(&cluster, &["-n", "2", "--ack", "reject"]);
    assert_eq!((ran.code, ran.stdout.as_str()), (0, "one\ntwo\n"), "{}", ran.stderr);
    // The third record is not acknowledged; the end of the session releases it.
    assert_eq!(acknowledgements(&cluster), [(0, 0, 1, 3)]);
}

#[test]
fn limit_acquires_no_records_from_a_second_leader() {
    let cluster = cluster();
    let ran = consume(&cluster, &["-n", "3"]);
    assert_eq!((ran.code, ran.stdout.as_str()), (0, "one\ntwo\nthree\n"), "{}", ran.stderr);
    assert_eq!(cluster.count(78), 1);
    assert!(!ran.stderr.contains("warning"), "{}", ran.stderr);
}

#[test]
fn closed_pipe_releases_the_records_with_a_warning() {
    let cluster = cluster();
    let setting = Setting { stdout: Some(Box::new(Closed)), ..Setting::clean() };
    let ran = kr_with(&cluster, setting, &["consume", "jobs", "--share", "workers"]);
    assert!(ran.code == 0 && ran.stderr.contains("1 delivery attempt"), "{}", ran.stderr);
    assert_eq!(acknowledgements(&cluster), []);
}

#[test]
fn options_that_the_group_decides_are_not_ignored() {
    let cluster = cluster();
    let ran = consume(&cluster, &["--isolation-level", "read_committed"]);
    assert!(ran.code == 0 && ran.stderr.contains("share.isolation.level decides"), "{}", ran.stderr);
    assert_eq!(consume(&cluster, &["-X", "enable.auto.commit=false"]).code, 2);
    let ran = kr_on(&cluster, &["consume", "jobs", "-g", "g", "--commit", "--ack", "release"]);
    assert_eq!((ran.code, ran.stdout.as_str()), (2, ""), "{}", ran.stderr);
}

#[test]
fn released_records_are_acknowledged_once_at_the_end() {
    let cluster = cluster();
    let ran = consume(&cluster, &["--ack", "release", "-J"]);
    assert_eq!((ran.code, ran.stdout.lines().count()), (0, 4), "{}", ran.stderr);
    assert_eq!(acknowledgements(&cluster), [(0, 0, 2, 2), (1, 0, 0, 2)]);
    // They are acknowledged in the requests that end the sessions, not in fetches.
    assert_eq!(cluster.count(79), 2);
    assert!(ran.stderr.contains("used up to 1 delivery attempt"), "{}", ran.stderr);
    let ran = consume(&cluster, &["--ack", "release", "-F"]);
    assert_eq!((ran.code, ran.stdout.as_str()), (2, ""), "{}", ran.stderr);
}

#[test]
fn lost_session_is_started_again() {
    let cluster = cluster();
    let mut fetches = 0;
    cluster.script(move |seen, _| {
        fetches += i32::from(seen.header.api_key == 78);
        let code = ErrorCode::SHARE_SESSION_NOT_FOUND.0;
        let lost = ShareFetchResponse::default().with_error_code(code).with_error_message(None);
        (seen.header.api_key == 78 && fetches == 1).then(|| respond(seen, lost.into()))
    });
    let ran = consume(&cluster, &["-n", "4"]);
    assert_eq!((ran.code, lines(&ran)), (0, vec!["four", "one", "three", "two"]), "{}", ran.stderr);
}

/// The coordinator sends an assignment once, and repeats it only for a member that sends its subscription.
#[test]
fn assignment_in_a_lost_response_is_requested_again() {
    let cluster = cluster();
    let mut heartbeats = 0;
    cluster.script(move |seen, _| {
        if seen.header.api_key != 76 {
            return None;
        }
        let RequestKind::ShareGroupHeartbeat(request) = request(seen) else { panic!("not a heartbeat") };
        heartbeats += 1;
        let unchanged =
            ShareGroupHeartbeatResponse::default().with_member_epoch(1).with_heartbeat_interval_ms(300);
        match heartbeats {
            1 => Some(respond(seen, unchanged.with_assignment(Some(Default::default())).into())),
            2 => Some(Reply::ActAndClose),
            _ if request.subscribed_topic_names.is_none() && request.member_epoch > 0 => {
                Some(respond(seen, unchanged.into()))
            }
            _ => None,
        }
    });
    let ran = consume(&cluster, &["-n", "4", "--timeout", "5s"]);
    assert_eq!((ran.code, lines(&ran)), (0, vec!["four", "one", "three", "two"]), "{}", ran.stderr);
}

/// A new group starts at the end of the log, so the topic appears to be empty.
#[test]
fn missing_records_cause_a_hint_about_the_start_position() {
    let cluster = cluster();
    cluster.state().add_topic("idle", 1);
    let ran = kr_on(&cluster, &["consume", "idle", "--share", "workers"]);
    assert_eq!((ran.code, ran.stdout.as_str()), (0, ""), "{}", ran.stderr);
    assert!(ran.stderr.contains("share.auto.offset.reset=earliest"), "{}", ran.stderr);

    cluster.script(|seen, _| {
        use describe_configs_response::{DescribeConfigsResourceResult, DescribeConfigsResult};
        let config = DescribeConfigsResourceResult::default()
            .with_name("share.auto.offset.reset".into())
            .with_value(Some("earliest".into()));
        let group = DescribeConfigsResult::default()
            .with_resource_type(32)
            .with_resource_name("workers".into())
            .with_configs(vec![config]);
        (seen.header.api_key == 32)
            .then(|| respond(seen, DescribeConfigsResponse::default().with_results(vec![group]).into()))
    });
    let ran = kr_on(&cluster, &["consume", "idle", "--share", "workers"]);
    assert_eq!((ran.code, ran.stderr.contains("hint")), (0, false), "{}", ran.stderr);
}

#[test]
fn missing_support_for_share_groups_causes_a_hint() {
    let cluster = cluster();
    cluster.script(|seen, _| {
        let code = ErrorCode::UNSUPPORTED_VERSION.0;
        let refused = ShareGroupHeartbeatResponse::default().with_error_code(code).with_error_message(None);
        (seen.header.api_key == 76).then(|| respond(seen, refused.into()))
    });
    let ran = consume(&cluster, &[]);
    assert_eq!((ran.code, ran.stdout.as_str()), (1, ""));
    assert!(ran.stderr.contains("kr feature upgrade share.version=1"), "{}", ran.stderr);
}

#[test]
fn options_that_would_withhold_records_from_others_are_rejected() {
    let cluster = cluster();
    for more in [&["--where", "key == \"a\""][..], &["-o", "start"], &["-g", "other"], &["--key", "a"]] {
        let ran = consume(&cluster, more);
        assert_eq!((ran.code, cluster.count(76)), (2, 0), "{more:?}: {}", ran.stderr);
    }
}
