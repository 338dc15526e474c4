//! Throttles of reassignments that fail, overlap, or lose their process.

use std::process::{Child, Stdio};
use std::time::Duration;

use super::way_back::elsewhere;
use super::{User, text, within, words};

const STANDING_RATE: &str = "broker config set 1 leader.replication.throttled.rate=70000000";

/// Starts two brokers with the topics `mine` and `theirs` on the first. The faults 1 and 2 keep them from being copied.
fn cluster() -> User {
    let user = User::new();
    user.done(&words("dev up -d --port 0 -n 2"));
    user.done(&words("topic create mine theirs --assign 1 -C min.insync.replicas=1"));
    for topic in ["mine", "theirs"] {
        user.produce(topic, 0..10);
        user.done(&words(&format!(
            "dev fault add --from node --api Fetch --topic {topic} --error KAFKA_STORAGE_ERROR"
        )));
    }
    user
}

fn plan(user: &User, topic: &str) -> String {
    let plan =
        format!(r#"{{"version":1,"partitions":[{{"topic":"{topic}","partition":0,"replicas":[1,2]}}]}}"#);
    user.file(&format!("{topic}.json"), &plan)
}

fn start_run(user: &User, topic: &str) -> Child {
    let mut command = user.command(&[
        "reassign",
        "run",
        &plan(user, topic),
        "--throttle",
        "1M",
        "--yes",
        "--interval",
        "100ms",
    ]);
    let run = command.stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();
    assert!(within(Duration::from_secs(120), || user.done(&words("reassign status")).contains(topic)));
    run
}

fn leave_running(user: &User, topic: &str) {
    let mut run = start_run(user, topic);
    run.kill().unwrap();
    run.wait().unwrap();
}

fn throttles(user: &User) -> String {
    user.done(&words("throttle list -o csv --columns name,config,value"))
}

#[test]
fn repeated_run_restores_the_throttles_of_a_killed_one() {
    let user = cluster();
    user.done(&words(STANDING_RATE));
    let before = throttles(&user);
    leave_running(&user, "mine");
    user.done(&words("dev fault remove 1"));
    user.done(&words("wait --for reassign=done"));
    assert_ne!(throttles(&user), before);

    user.done(&["reassign", "run", &plan(&user, "mine"), "--yes"]);

    assert_eq!(throttles(&user), before);
}

#[test]
fn cancel_and_clear_keep_the_throttles_from_before_the_run() {
    let user = cluster();
    user.done(&words(STANDING_RATE));
    user.done(&words("topic config set theirs leader.replication.throttled.replicas=*"));
    let before = throttles(&user);
    leave_running(&user, "mine");

    user.done(&words("reassign cancel --all --yes"));
    assert_eq!(throttles(&user), before);

    user.done(&words("broker config set 2 leader.replication.throttled.rate=5"));
    user.done(&words("throttle clear --stale --yes"));
    assert_eq!(throttles(&user), before);
}

#[test]
fn run_keeps_the_rates_for_a_move_whose_configs_it_cannot_read() {
    let user = cluster();
    let mut run = start_run(&user, "mine");
    leave_running(&user, "theirs");
    user.done(&words(
        "dev fault add --from kr --api DescribeConfigs --topic theirs --error TOPIC_AUTHORIZATION_FAILED",
    ));

    user.done(&words("dev fault remove 1"));
    assert!(run.wait().unwrap().success());

    user.done(&words("dev fault remove 3"));
    let left = throttles(&user);
    assert!(left.contains("2,follower.replication.throttled.rate") && !left.contains("mine"), "{left}");
}

#[test]
fn list_clear_and_doctor_agree_on_stale_throttles() {
    let user = cluster();
    let verdicts = || {
        let lines = ["throttle list --stale", "throttle clear --stale --dry-run", "doctor --only A02 -v"];
        lines.map(|line| text(&user.kr(&words(line)).stdout).contains("throttled.rate"))
    };
    user.done(&words(STANDING_RATE));
    assert_eq!(verdicts(), [true; 3], "no run has seen it yet");

    leave_running(&user, "mine");
    assert_eq!(verdicts(), [false; 3], "a move needs it");

    user.done(&words("reassign cancel --all --yes"));
    assert_eq!(verdicts(), [false; 3], "it is a standing one");
}

#[test]
fn clearing_does_not_bring_back_a_standing_throttle_that_was_removed() {
    let user = cluster();
    let before = throttles(&user);
    user.done(&words(STANDING_RATE));
    leave_running(&user, "mine");
    user.done(&words("reassign cancel --all --yes"));

    let leftover = "broker config set 1 leader.replication.throttled.rate=50000000";
    assert!(elsewhere(&user, &words(leftover)).status.success());
    user.done(&words("throttle clear --stale"));

    assert_eq!(throttles(&user), before);
}

#[test]
fn run_on_another_machine_removes_its_entries_and_names_the_rates() {
    let user = cluster();
    user.done(&words(STANDING_RATE));
    let before = throttles(&user);
    leave_running(&user, "mine");
    user.done(&words("dev fault remove 1"));
    user.done(&words("wait --for reassign=done"));

    let output = elsewhere(&user, &["reassign", "run", &plan(&user, "mine"), "--throttle", "1M", "--yes"]);

    let stderr = text(&output.stderr);
    assert!(output.status.success() && stderr.contains("broker 1 keeps 977 KiB/s"), "{stderr}");
    assert!(!throttles(&user).contains("mine"));
    user.done(&words("throttle clear --stale"));
    assert_eq!(throttles(&user), before);
}

#[test]
fn deleted_topic_leaves_no_throttle() {
    let user = cluster();
    let before = throttles(&user);
    let mut run = start_run(&user, "mine");

    user.done(&words("topic delete mine --yes"));

    assert_eq!(run.wait().unwrap().code(), Some(1));
    assert_eq!(throttles(&user), before);
}

#[test]
fn list_and_clear_name_a_broker_that_is_down() {
    let user = User::new();
    user.done(&words("dev up -d --port 0"));
    let warnings = || {
        ["throttle list", "throttle clear --all --yes"].map(|line| {
            let output = user.kr(&words(line));
            assert!(output.status.success(), "{output:?}");
            text(&output.stderr).contains("keeps its rates: broker 3")
        })
    };
    assert_eq!(warnings(), [false; 2]);

    user.done(&words("dev stop 3"));

    assert!(within(Duration::from_secs(120), || warnings() == [true; 2]));
}
