//! Commands on a cluster that answers late, or whose brokers return while a command runs.

use std::io::{BufRead, BufReader};
use std::process::Stdio;
use std::time::Duration;

use super::{User, lasting_port, text, within, words};

/// Starts a cluster whose controller answers later than any command waits by default.
fn user_with_slow_controller() -> User {
    let user = User::new();
    user.done(&words("dev up -d --port 0 -n 1"));
    user.done(&words("dev fault add --api DescribeQuorum --from kr --delay 5s"));
    user
}

#[test]
fn long_timeout_waits_for_a_slow_controller() {
    let user = user_with_slow_controller();
    let file = user.home.path().join("cluster.yaml");
    std::fs::write(&file, "topics: [{name: orders, partitions: 1}]").unwrap();

    std::thread::scope(|scope| {
        scope.spawn(|| user.done(&["apply", file.to_str().unwrap(), "--timeout", "2m"]));
        scope.spawn(|| user.done(&words("doctor --timeout 2m")));
        scope.spawn(|| user.done(&words("cluster info --timeout 2m")));
    });
    assert_eq!(user.done(&words("topic list -o name")), "orders\n");
}

#[test]
fn slow_controller_is_called_slow() {
    let output = user_with_slow_controller().kr(&["doctor"]);
    let said = text(&output.stdout) + &text(&output.stderr);
    assert!(!output.status.success(), "{said}");
    assert!(said.contains("allow more time with --timeout"), "{said}");
    assert!(
        !said.contains("has no leader")
            && !said.contains("has no active controller")
            && !said.contains("is lost"),
        "{said}"
    );
}

#[test]
fn pulse_reports_a_slow_controller_as_a_gap() {
    let pulse = user_with_slow_controller().item(&["pulse"]);
    assert_eq!(pulse["alarms"].to_string(), "[]", "{pulse}");
    assert!(pulse["unchecked"].to_string().contains("the active controller works, but is slow"), "{pulse}");
}

#[test]
fn pulse_waits_for_the_log_that_tells_a_restart_from_a_crash() {
    for (fault, alarms) in [("stop", 0), ("kill", 1)] {
        let user = User::new();
        user.done(&words("dev up -d --port 0 --roles separate --topic orders:3"));
        user.done(&["dev", fault, "@leader:orders-0", "--wait"]);
        user.done(&words("dev fault add --api Fetch --from kr --delay 600ms"));

        let pulse = user.item(&words("pulse --timeout 2m"));
        assert_eq!(pulse["alarms"].as_array().unwrap().len(), alarms, "{fault}: {pulse}");
    }
}

#[test]
fn watch_finds_a_group_on_a_broker_that_has_returned() {
    let user = User::new();
    user.done(&words(&format!("dev up -d --port {} --topic orders:1", lasting_port())));
    user.done(&words("group create billing -t orders --to earliest"));
    let coordinator = || user.item(&words("group list"))["coordinator"].to_string();
    let first = coordinator();
    user.done(&["dev", "stop", &first, "--wait"]);

    let mut watch = user.command(&words("group lag --topic orders -w=1s"));
    let mut watch = watch.stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap();
    let mut lines = BufReader::new(watch.stdout.take().unwrap()).lines().map_while(Result::ok);
    // Each run prints at most four lines, so this gives up after some minutes.
    let mut shows = |row: &str| lines.by_ref().take(500).any(|line| words(&line).join(" ") == row);
    let was_shown = shows("billing orders 1 0");

    user.done(&["dev", "start", &first, "--wait"]);
    let has_moved_back = within(Duration::from_secs(60), || {
        user.kr(&words("partition leaders elect --preferred --all --yes"));
        coordinator() == first
    });
    user.produce("orders", 0..7);
    let is_shown = shows("billing orders 1 7");

    watch.kill().unwrap();
    watch.wait().unwrap();
    assert!(was_shown && has_moved_back && is_shown, "{was_shown} {has_moved_back} {is_shown}");
}
