//! Tests that commands stop waiting for a cluster after their timeout or an interrupt.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use kr_test_support::fake::Reply;
use rustix::process::Signal;

use super::consume_produce::{cluster, stdin, timed};
use super::process::Started;
use super::{FakeCluster, kr_on, kr_with};

/// The group coordinator is down or frozen.
#[test]
fn interrupted_member_does_not_wait_for_an_unresponsive_coordinator() {
    // OffsetCommit, FindCoordinator, Heartbeat, LeaveGroup.
    const GROUP_APIS: [i16; 4] = [8, 10, 12, 13];
    let silence = |cluster: &FakeCluster| {
        cluster.script(|seen, _| GROUP_APIS.contains(&seen.header.api_key).then_some(Reply::Silence));
    };
    let cluster = cluster();
    let mut follower = Started::new(&cluster, &["consume", "t", "-g", "g", "-F", "--commit"]);
    follower.read_lines(3);
    silence(&cluster);
    assert_eq!(follower.end(Signal::INT), Some(130));

    cluster.script(|_, _| None);
    let mut follower = Started::new(&cluster, &["consume", "t", "-g", "h", "-F", "--commit"]);
    follower.read_lines(3);
    silence(&cluster);
    assert!(
        follower.signal_until_exit(Signal::INT, Duration::from_secs(60)),
        "a second signal ends the process"
    );
}

#[test]
fn interrupted_member_leaves_its_group_under_both_names_of_the_command() {
    const LEAVE_GROUP: i16 = 13;
    for command in [&["consume"][..], &["topic", "consume"]] {
        let cluster = cluster();
        let has_left = Arc::new(AtomicBool::new(false));
        let seen_leave = Arc::clone(&has_left);
        cluster.script(move |seen, _| {
            seen_leave.fetch_or(seen.header.api_key == LEAVE_GROUP, Ordering::Relaxed);
            None
        });

        let mut follower = Started::new(&cluster, &[command, &["t", "-g", "g", "-F", "--commit"]].concat());
        follower.read_lines(3);
        assert_eq!(follower.end(Signal::INT), Some(130));
        assert!(has_left.load(Ordering::Relaxed), "{command:?}");
    }
}

#[test]
fn partition_without_a_leader_is_named_and_the_others_are_printed() {
    let cluster = timed();
    cluster.state().partition("t", 1).leader = -1;
    let args = ["--timeout", "900ms", "consume", "t", "-f", "%p:%v\\n"];
    let ran = kr_on(&cluster, &args);
    let mut printed: Vec<&str> = ran.stdout.lines().collect();
    printed.sort_unstable();
    assert_eq!((ran.code, printed), (1, vec!["0:a", "0:d", "2:c", "2:f"]));
    assert!(ran.stderr.contains("t-1") && ran.stderr.contains("LEADER_NOT_AVAILABLE"), "{}", ran.stderr);

    let ran = kr_on(&cluster, &[&args[..], &["--tail", "3"]].concat());
    assert_eq!((ran.code, ran.stdout.as_str()), (1, "2:c\n0:d\n2:f\n"), "{}", ran.stderr);
    assert!(ran.stderr.contains("t-1"), "{}", ran.stderr);
}

#[test]
fn records_for_a_partition_without_a_leader_fail_after_the_timeout() {
    let cluster = timed();
    cluster.state().partition("t", 1).leader = -1;
    let ran = kr_with(&cluster, stdin("a\nb\n"), &["--timeout", "300ms", "produce", "t", "-p", "1"]);
    assert_eq!(ran.code, 4, "{}", ran.stderr);
    assert!(
        ran.stderr.contains("safe to try again") && ran.stderr.contains("LEADER_NOT_AVAILABLE"),
        "{}",
        ran.stderr
    );
}
