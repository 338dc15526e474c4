//! Tests of the faults of links, disks and groups, of their time limits, and of `kr dev run --chaos`.

use std::process::Stdio;
use std::time::{Duration, Instant};

use serde_json::{Value, json};

use super::{User, text, within};

const TIMEOUT: Duration = Duration::from_secs(60);

fn with_cluster(options: &[&str]) -> User {
    let user = User::new();
    user.done(&[&["dev", "up", "-d", "--port", "0"], options].concat());
    user
}

fn status(user: &User) -> Value {
    user.item(&["dev", "status"])
}

/// Returns one field of all objects in a list.
fn column(list: &Value, field: &str) -> Value {
    list.as_array().expect("a list").iter().map(|item| item[field].clone()).collect()
}

#[test]
fn cluster_ends_each_fault_at_its_own_time() {
    let user = with_cluster(&[]);
    user.done(&["dev", "kill", "1", "--for", "1h"]);
    let shorter = user.item(&["dev", "kill", "1", "--for", "1ms"]);
    assert!(shorter["ends_in_ms"].as_u64() > Some(3_000_000), "{shorter}");
    for fault in [["pause", "2"], ["partition", "3"], ["slow", "all"], ["fill-disk", "3"], ["stop", "3"]] {
        user.done(&[&["dev"], &fault[..], &["--for", "50ms"]].concat());
        let is_over = |status: Value| {
            column(&status["faults"], "fault") == json!(["kill"])
                && column(&status["nodes"], "state") == json!(["killed", "running", "running"])
        };
        assert!(within(TIMEOUT, || is_over(status(&user))), "{fault:?}: {}", status(&user));
    }

    user.done(&["dev", "fault", "add", "--api", "Produce", "--delay", "1s"]);
    assert_eq!(column(&status(&user)["faults"], "fault"), json!(["kill", "rule"]));
    let healed = user.kr(&["dev", "heal", "--wait"]);
    assert!(
        healed.status.success() && text(&healed.stderr).contains("rule 1, which never fired"),
        "{healed:?}"
    );
    assert_eq!(status(&user)["faults"], json!([]));
    assert_eq!(user.fails(&["dev", "start", "1", "--for", "1s"]).0, 2);
}

#[test]
fn power_loss_drops_the_records_that_were_not_flushed() {
    let user = with_cluster(&["-n", "1", "--topic", "cached:1"]);
    user.done(&["topic", "create", "flushed", "-p", "1", "-C", "flush.messages=1"]);
    user.produce("cached", 0..5);
    user.done(&["dev", "stop", "1"]);
    user.done(&["dev", "start", "1", "--wait"]);
    user.produce("cached", 5..10);
    user.produce("flushed", 0..5);
    user.done(&["dev", "kill", "1"]);
    user.done(&["dev", "start", "1", "--wait"]);
    assert_eq!(user.consume("cached").len(), 10, "a kill leaves the page cache");

    user.produce("cached", 10..15);
    assert!(user.item(&["dev", "power-off", "1"])["lost_bytes"].as_u64() > Some(0));
    user.done(&["dev", "heal", "--wait"]);
    let left = user.consume("cached");
    assert!(left.starts_with(&[0, 1, 2, 3, 4]) && left.len() <= 10, "{left:?}");
    assert_eq!(user.consume("flushed").len(), 5);
}

#[test]
fn node_with_a_full_disk_ends_and_returns_with_all_records() {
    let user = with_cluster(&[]);
    user.done(&["topic", "create", "orders", "--assign", "1:2:3"]);
    assert_eq!(user.item(&["dev", "fill-disk", "@follower:orders-0"])["node"], 2);
    user.produce("orders", 0..10);
    assert!(within(TIMEOUT, || status(&user)["nodes"][1]["state"] == "failed"));
    user.done(&["dev", "start", "1", "--wait"]);

    user.done(&["dev", "heal", "--wait"]);
    let isr = || user.item(&["topic", "describe", "orders"])["partitions"][0]["isr"].as_array().map(Vec::len);
    assert!(within(TIMEOUT, || isr() == Some(3)));
    assert_eq!(user.consume("orders").len(), 10);
}

#[test]
fn failed_log_directory_is_offline_until_the_fault_ends() {
    let user = with_cluster(&["-n", "1", "--log-dirs", "2", "--topic", "orders:2"]);
    user.produce_with(&["orders", "-p", "0"], 0..1);
    user.produce_with(&["orders", "-p", "1"], 1..2);
    let (_, message) = user.fails(&["dev", "fail-disk", "1", "--log-dir", "3"]);
    assert!(message.contains("node 1 has no log directory 3, only 2"), "{message}");

    user.done(&["dev", "fail-disk", "1", "--log-dir", "2"]);
    assert!(within(TIMEOUT, || status(&user)["offline_partitions"] == 1));
    assert_eq!(status(&user)["nodes"][0]["state"], "running");
    user.done(&["dev", "heal", "--wait"]);
    assert_eq!(user.consume("orders"), [0, 1]);
}

#[test]
fn slow_link_delays_the_acknowledgement_of_a_write() {
    let user = with_cluster(&["-n", "2", "--profile", "real"]);
    user.done(&["topic", "create", "orders", "--assign", "1:2"]);
    user.produce("orders", 0..1);
    user.done(&["dev", "slow", "@leader:orders-0", "--to", "2", "--delay", "400ms"]);
    let began = Instant::now();
    user.produce("orders", 1..2);
    assert!(
        began.elapsed() >= Duration::from_millis(800),
        "the record and the next fetch each cross the link"
    );
}

#[test]
fn forced_rebalance_reaches_the_coordinator_of_a_group() {
    let user = with_cluster(&["--topic", "orders:2"]);
    let (_, message) = user.fails(&["dev", "rebalance", "billing"]);
    assert!(message.contains("there is no group \"billing\""), "{message}");

    let mut consumer = user.command(&["consume", "orders", "--group", "billing", "-F"]);
    let mut consumer = consumer.stdout(Stdio::null()).stderr(Stdio::null()).spawn().expect("kr runs");
    let has_joined = within(TIMEOUT, || user.kr(&["dev", "rebalance", "billing"]).status.success());
    let forced = has_joined.then(|| user.item(&["dev", "rebalance", "--all"]));
    let eviction = user.kr(&["dev", "rebalance", "billing", "--evict"]);
    consumer.kill().and_then(|()| consumer.wait()).expect("the consumer ends");
    assert!(!eviction.status.success() && text(&eviction.stderr).contains("only one member"), "{eviction:?}");
    let forced = forced.expect("the consumer has joined");
    assert_eq!((&forced["group"], &forced["members"]), (&json!("billing"), &json!(1)));
    assert_eq!(user.item(&["dev", "kill", "@coordinator:billing"])["node"], forced["coordinator"]);
}

#[test]
fn chaos_prints_the_schedule_of_its_seed_and_leaves_stdout_to_the_command() {
    let user = User::new();
    let run = |seed: &str| {
        let output = user.kr(&[
            "dev",
            "run",
            "-n",
            "1",
            "--chaos",
            "--seed",
            seed,
            "--",
            "sh",
            "-c",
            "echo out; exit 7",
        ]);
        assert_eq!((output.status.code(), text(&output.stdout).as_str()), (Some(7), "out\n"));
        text(&output.stderr)
    };
    let printed = run("5");
    assert!(
        printed.contains("0.0s  outage") && printed.contains("repeat the schedule with --seed 5"),
        "{printed}"
    );
    assert!(printed.contains("no fault was injected"), "{printed}");
    assert_eq!(printed, run("5"));
    assert_ne!(printed.lines().nth(1), run("6").lines().nth(1));
    for option in [["--seed", "5"], ["--faults", "node"], ["--restarts", "1"]] {
        let (code, message) = user.fails(&[&["dev", "run"], &option[..], &["--", "true"]].concat());
        assert!(code == 2 && message.contains("--chaos"), "{message}");
    }
}

#[test]
fn chaos_hits_the_first_write_of_the_command() {
    let user = User::new();
    let script = "echo order | \"$0\" produce orders && \"$0\" consume orders";
    let options = ["dev", "run", "-n", "1", "--topic", "orders:1", "--chaos", "--faults", "lost-ack", "--"];
    let output = user.kr(&[&options[..], &["sh", "-c", script, env!("CARGO_BIN_EXE_kr")]].concat());
    assert_eq!(text(&output.stdout), "order\n", "the producer is idempotent: {output:?}");
    assert!(text(&output.stderr).contains(": lost-ack "), "{output:?}");
}

#[test]
fn chaos_kills_all_processes_of_the_command_and_returns_the_exit_code_of_its_last_start() {
    let user = User::new();
    // The first start leaves one process without the variable of the run, and one without its parent. The test ends only
    // when both have closed their output.
    let script = r#"
        orders=$("$0" consume orders)
        [ -n "$orders" ] && echo "$orders" && exit 7
        env -i sleep 600 &
        (sleep 600 &)
        echo order | "$0" produce orders
        wait
        echo survived"#;
    let options = ["dev", "run", "-n", "1", "--topic", "orders:1", "--chaos", "--faults", "none"];
    let command = ["--restarts", "1", "--", "sh", "-c", script, env!("CARGO_BIN_EXE_kr")];
    let output = user.kr(&[&options[..], &command].concat());
    assert_eq!((output.status.code(), text(&output.stdout).as_str()), (Some(7), "order\n"), "{output:?}");
    assert!(text(&output.stderr).contains(": restart 1"), "{output:?}");
}

#[test]
fn restart_brings_back_the_nodes_that_it_stopped() {
    let user = User::new();
    user.done(&["dev", "up", "-d", "--port", "0", "--topic", "orders:1:3"]);
    user.produce("orders", 0..10);
    let leader = user.item(&["partition", "list", "orders"])["leader"].clone();
    let restarted = user.item(&["dev", "restart", "@leader:orders-0", "--wait"]);
    assert_eq!((&restarted["node"], &restarted["changed"]), (&leader, &true.into()));
    assert_eq!(user.done(&["dev", "restart", "--wait"]).matches("running").count(), 3);
    assert_eq!(user.consume("orders"), Vec::from_iter(0..10));
    user.done(&["dev", "pause", "1"]);
    assert!(user.fails(&["dev", "restart", "1"]).1.contains("paused"));
}
