//! Tests of `kr perf` on a dev cluster.

use std::process::Stdio;
use std::time::Duration;

use serde_json::Value;

use super::{User, signal, text, within, words};

fn start(options: &str) -> User {
    let user = User::new();
    user.done(&words(&format!("dev up -d --ephemeral --port 0 {options}")));
    user
}

fn rows(output: &str) -> Vec<Value> {
    serde_json::from_str::<Value>(output).unwrap()["items"].as_array().unwrap().clone()
}

fn topics(user: &User) -> String {
    user.done(&words("topic list -o name"))
}

fn has_records(user: &User) -> bool {
    let listed = rows(&user.done(&words("topic list --count -o json")));
    listed.iter().any(|topic| topic["records_at_most"].as_i64() > Some(0))
}

#[test]
fn all_records_are_measured_and_the_temporary_topic_is_removed() {
    let user = start("-n 1");
    let measured = rows(&user.done(&words("perf -n 3000 --size 100 -p 3 -z lz4 -o json")));

    let counts: Vec<String> = measured
        .iter()
        .map(|row| format!("{} {}", row["measure"].as_str().unwrap(), row["records"]))
        .collect();
    assert_eq!(counts, ["write 3000", "end-to-end 3000", "read 3000"]);
    assert_eq!([0, 2].map(|row| measured[row]["throughput"]["bytes"].as_u64()), [Some(300_000); 2]);
    assert!(within(Duration::from_secs(60), || topics(&user).is_empty()));
}

#[test]
fn interrupt_reports_the_figures_so_far_and_removes_the_topic() {
    let user = start("-n 1");
    let run = user
        .command(&words("perf --rate 50 --duration 10m"))
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    assert!(within(Duration::from_secs(60), || has_records(&user)));

    signal("-INT", run.id().into());
    let output = run.wait_with_output().unwrap();
    assert!(output.status.code() == Some(130) && text(&output.stdout).contains("write"), "{output:?}");
    assert!(within(Duration::from_secs(60), || topics(&user).is_empty()));
}

#[test]
fn paused_broker_is_reported_as_a_stall_that_delays_all_planned_records() {
    let user = start("-n 1 --topic load:1");
    // The small buffer blocks the producer, so most records of the pause are passed to it only afterwards.
    let line = "perf -t load --only write --rate 100 --duration 10m -X buffer.memory=4000 -o json";
    let run = user.command(&words(line)).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    assert!(within(Duration::from_secs(60), || has_records(&user)));

    let count = || user.item(&words("topic list --count"))["records_at_most"].as_i64().unwrap();
    user.done(&words("dev pause 1 --for 2s"));
    let after_pause = count();
    assert!(within(Duration::from_secs(60), || count() > after_pause + 250));
    signal("-INT", run.id().into());

    let output = run.wait_with_output().unwrap();
    let write = rows(&text(&output.stdout)).remove(0);
    assert!(
        write["longest_stall"]["seconds"].as_f64() > Some(1.5)
            && write["latency_ms"]["p95"].as_f64() > Some(500.0),
        "{write}"
    );
    assert!(text(&output.stderr).contains("partition 0 stalled"), "{output:?}");
}

#[test]
fn named_topic_keeps_its_records_and_needs_consent_if_a_group_reads_it() {
    let user = start("-n 1 --topic orders:2");
    let fill = "perf -t orders --only write -n 3 --key k --value {{counter}}";
    user.done(&words(&format!("{fill} --dry-run")));
    user.done(&words(fill));
    assert_eq!(user.consume_text("orders"), "0\n1\n2\n");
    assert_eq!(user.item(&words("perf -t orders --only read"))["records"], 3);

    user.done(&words("group create billing -t orders --to latest"));
    let (code, error) = user.fails(&words(fill));
    assert!(code == 6 && error.contains("will process the generated records: billing"), "{error}");
    assert_eq!(user.fails(&words("perf -t missing")).0, 1);
    assert_eq!(topics(&user), "orders\n");
}

#[test]
fn keys_in_a_compacted_topic_need_consent_and_follow_the_stored_partitioner() {
    let user = start("-n 1");
    user.done(&words("topic create prices --partitions 3 -C cleanup.policy=compact"));
    user.done(&words("context edit dev --topic prices --partitioner consistent"));
    let fill = "perf -t prices --only write -n 1 --key u1";
    let (code, error) = user.fails(&words(fill));
    assert!(code == 6 && error.contains("deletes the real records"), "{error}");

    user.done(&words(&format!("{fill} --yes")));
    assert_eq!(user.done(&words("consume prices -f %p")), "2");
}

#[test]
fn rules_of_the_context_apply() {
    let user = start("-n 1");
    let bootstrap = user.item(&words("dev status"))["bootstrap"].as_str().unwrap().to_owned();
    for (name, rule) in [("locked", "--read-only"), ("guarded", "--protect topic.delete")] {
        user.done(&words(&format!("context add {name} -b {bootstrap} {rule}")));
        assert_eq!(user.fails(&words(&format!("perf -c {name} -n 1 --yes"))).0, 6, "{rule}");
    }
    assert_eq!(topics(&user), "");
}

#[test]
fn topic_that_the_cluster_refuses_is_not_reported_as_left_over() {
    let user = start("-n 1");
    user.done(&words("dev fault add --api DeleteTopics --client-id kr --error TOPIC_AUTHORIZATION_FAILED"));
    let (_, refused) = user.fails(&words("perf -n 1 -r 2"));
    assert!(refused.contains("cannot create") && !refused.contains("may remain"), "{refused}");
    assert!(user.fails(&words("perf -n 1")).1.contains("remove it with `kr topic delete kr-perf-"));
}
