//! Tests of the diagnosis of failed nodes. The interop suite `diagnosis` has more incidents.

use std::process::{Child, Stdio};
use std::time::Duration;

use kr_test_support::sample::sample;

use super::{User, text, within, words};

/// Repeats a command until its output has a text, and returns that output.
pub(super) fn until_printed(user: &User, line: &str, wanted: &str) -> String {
    until(wanted, || {
        let output = user.kr(&words(line));
        text(&output.stdout) + &text(&output.stderr)
    })
}

pub(super) fn until(wanted: &str, read: impl Fn() -> String) -> String {
    let mut seen = String::new();
    let has_it = within(Duration::from_secs(180), || {
        std::thread::sleep(Duration::from_millis(200));
        seen = read();
        seen.contains(wanted)
    });
    assert!(has_it, "no {wanted:?} in {seen}");
    seen
}

#[test]
fn healthy_cluster_with_many_topics_and_idle_groups_takes_at_most_five_lines() {
    for brokers in sample("healthy brokers", 1, [1, 3]) {
        let user = User::new();
        user.done(&words(&format!("dev up -d --port 0 -n {brokers}")));
        let topics: String = (0..200).map(|number| format!(" t{number}")).collect();
        user.done(&words(&format!("topic create --timeout 2m -p 1{topics}")));
        for number in 0..30 {
            user.done(&words(&format!("group create idle-{number} --topic t0 --to earliest")));
        }

        let printed = until_printed(&user, "doctor", "Healthy: ");
        assert!(printed.starts_with("Healthy: ") && printed.contains("30 groups"), "{printed}");

        user.produce_with(&["t0", "-T", "-1h"], 0..10);
        user.produce("t0", 10..20);
        // On a busy machine, the metadata log can take longer than usual, and its absence would add a line.
        let printed = until_printed(
            &user,
            "doctor --timeout 10m",
            "30 groups have unread records and no members: idle-",
        );
        assert!(printed.starts_with("Healthy: "), "{printed}");
        assert!(printed.lines().map(|line| line.len().div_ceil(80).max(1)).sum::<usize>() <= 5, "{printed}");
        assert_eq!(user.done(&words("doctor --all")).matches("[stopped-group]").count(), 30);
        until_printed(&user, "pulse", "Healthy: ");
    }
}

#[test]
fn stopped_group_is_read_only_once_while_its_records_arrive() {
    let user = User::new();
    user.done(&words("dev up -d --port 0 -n 1 --topic orders:1"));
    user.done(&words("group create billing --topic orders --to earliest"));
    let requests = |line: &str| text(&user.kr(&words(line)).stderr).matches("OffsetFetch").count();
    let lines = ["doctor -vv", "explain -vv"];
    let without_lag = lines.map(requests);

    user.produce("orders", 0..1);

    assert!(!without_lag.contains(&0));
    assert_eq!(lines.map(requests), without_lag);
}

#[test]
fn group_whose_members_stand_still_is_in_the_first_line_of_every_command() {
    let user = User::new();
    user.done(&words("dev up -d --port 0 -n 1 --topic orders:1"));
    user.produce_with(&["orders", "-T", "-3m"], 0..10);
    user.done(&words("group create billing --topic orders --to earliest"));
    let _member = Background(
        user.command(&words("consume orders -F -g billing")).stdout(Stdio::null()).spawn().unwrap(),
    );
    until_printed(&user, "group describe billing", "Stable");

    // Each command observes the group for seconds, so they run at once.
    let commands =
        ["doctor", "pulse", "explain", "explain orders", "explain billing", "explain --group billing"];
    for child in commands
        .map(|line| user.command(&words(line)).stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap())
    {
        let printed = text(&child.wait_with_output().unwrap().stdout);
        let first = printed.lines().next().unwrap();
        let parts = ["billing is stuck", "(alarm at 12m)", "or commits rarely"];
        assert!(parts.iter().all(|part| first.contains(part)), "{printed}");
    }
}

#[test]
fn crash_loop_is_in_the_first_line_between_its_starts_and_a_job_that_commits_is_not() {
    let user = User::new();
    user.done(&words("dev up -d --port 0 -n 1 --topic orders:1"));
    user.produce_with(&["orders", "-T", "-3m"], 0..10);
    for group in ["job", "shipper"] {
        user.done(&words(&format!("group create {group} --topic orders --to earliest")));
    }
    for _ in 0..3 {
        user.done(&words("consume orders -n 1 -g job --commit"));
    }
    for _ in 0..3 {
        user.done(&words("consume orders -n 1 -g shipper"));
    }

    for command in ["doctor", "pulse"] {
        let printed = text(&user.kr(&[command]).stdout);
        let first = printed.lines().next().unwrap();
        assert!(first.starts_with("Brokers healthy: group shipper keeps restarting"), "{printed}");
        assert!(!first.contains("more"), "{printed}");
    }
}

#[test]
fn first_verbose_option_shows_the_notes_and_the_second_logs_requests() {
    let user = User::new();
    user.done(&words("dev up -d --port 0 -n 1"));

    for (line, has_note, has_log) in [
        ("doctor", false, false),
        ("doctor --fail-on info", true, false),
        ("doctor -v", true, false),
        ("doctor -vv", true, true),
        ("doctor -v -o json", false, true),
        ("topic list -v", false, true),
    ] {
        let output = user.kr(&words(line));
        assert_eq!(text(&output.stdout).contains("[S02]"), has_note, "{line}: {output:?}");
        assert_eq!(text(&output.stderr).contains("DEBUG"), has_log, "{line}: {output:?}");
    }
}

#[test]
fn dead_broker_is_one_entry_that_fits_a_small_terminal() {
    let user = User::new();
    user.done(&words("dev up -d --port 0"));
    let topics: String = (0..30).map(|number| format!(" t{number}")).collect();
    user.done(&words(&format!("topic create -p 1 -r 3{topics}")));
    user.done(&words("dev kill 3 --wait"));
    let printed = until_printed(&user, "doctor", "Error  Broker 3 is down (30 partitions under-replicated).");
    let lines = printed.lines().chain([""]);
    assert!(lines.map(|line| line.len().div_ceil(80).max(1)).sum::<usize>() <= 24, "{printed}");
    assert_eq!(
        until_printed(&user, "doctor --all", "t29").matches("under-replicated partition ").count(),
        30
    );
    for command in ["doctor", "pulse", "explain"] {
        let printed = text(&user.kr(&[command]).stdout);
        assert!(
            printed.starts_with("Not healthy: broker 3 is down (30 partitions under-replicated)\n"),
            "{printed}"
        );
    }
    for name in ["3", "t7", "t7-0"] {
        until_printed(&user, &format!("explain {name}"), "Broker 3 is down");
    }
}

#[test]
fn surviving_controller_names_the_voters_that_are_down() {
    let user = User::new();
    user.done(&words("dev up -d --port 0 -n 1 --roles separate --controller-ids 701,702,703"));
    let first = user.item(&words("controller list"));
    let survivor = format!("--bootstrap-controller {}", first["address"].as_str().expect("an address"));
    until_printed(&user, &format!("doctor {survivor}"), "No errors or warnings for the quorum");
    user.done(&words("dev kill 702 703"));
    for line in [format!("doctor {survivor}"), format!("quorum status --timeout 4s {survivor}")] {
        until_printed(&user, &line, "quorum is lost: controllers 702,703 do not answer");
    }
}

#[test]
fn two_quorums_with_one_cluster_id_fail_the_checks() {
    let user = User::new();
    let servers = [1, 2].map(|id| {
        let line = format!("dev up -d --port 0 -n 1 --name n{id} --node-ids {id} --quorum dynamic --cluster-id MkU3OEVBNTcwNTJENDM2Qg");
        user.item(&words(&line))["bootstrap_servers"].as_str().expect("an address").to_owned()
    });
    until_printed(
        &user,
        &format!("doctor -b {}", servers.join(",")),
        "The bootstrap servers follow different quorums",
    );
}

/// Process that ends with the test.
pub(super) struct Background(pub(super) Child);

impl Drop for Background {
    fn drop(&mut self) {
        let _ = (self.0.kill(), self.0.wait());
    }
}
