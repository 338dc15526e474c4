//! Tests of `kr watch`: each event is a line of text or a JSON object.

use kr_test_support::fake::FakeCluster;
use kr_test_support::machine::CLOSED_ADDRESS;
use serde_json::Value;

use super::{kr, kr_on};

/// Starts a cluster in which partition 0 of each topic gets a new leader after the first poll.
fn moving(epochs: i32) -> FakeCluster {
    let cluster = FakeCluster::start(2);
    cluster.state().add_topic("orders", 1);
    cluster.state().add_topic("pay", 1);
    let mut asked = 0;
    cluster.script(move |seen, state| {
        if seen.header.api_key == 3 {
            asked += 1;
            // The earlier requests belong to the start of the client and the first poll.
            if asked == 6 {
                for topic in ["orders", "pay"] {
                    let partition = state.partition(topic, 0);
                    partition.leader = 2;
                    partition.epoch += epochs;
                }
            }
        }
        None
    });
    cluster
}

#[test]
fn change_is_printed_as_one_line_with_its_interval() {
    let cluster = moving(1);
    let ran = kr_on(&cluster, &["watch", "--poll", "--topic", "pay", "--kind", "leader", "-n", "1"]);
    assert_eq!((ran.code, ran.stderr.as_str()), (0, ""));
    let line = ran.stdout.strip_suffix('\n').expect("the output ends with a newline");
    let (_, words) = line.split_once("LEADER    ").unwrap_or_else(|| panic!("{line}"));
    assert!(words.starts_with("pay-0: leader 1 -> 2, epoch 3 -> 4  (within "), "{line}");
}

#[test]
fn json_lines_contain_one_event_each_with_unknown_values() {
    let cluster = moving(3);
    let ran = kr_on(&cluster, &["watch", "--poll", "--kind", "leader", "-n", "2", "-o", "jsonl"]);
    assert_eq!(ran.code, 0, "{}", ran.stderr);
    let events: Vec<Value> = ran.stdout.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    let topics: Vec<&Value> = events.iter().map(|event| &event["topic"]).collect();
    assert_eq!(topics, ["orders", "pay"]);
    for event in &events {
        assert_eq!(event["event"], "leader");
        assert_eq!(event["is_exact"], false);
        assert!(event["after"].is_string() && event["offset"].is_null());
        assert_eq!(event["detail"]["hidden_steps"], 2);
        assert!(event["detail"]["is_unclean"].is_null());
    }
    assert_eq!(events[0]["batch"], events[1]["batch"]);
}

#[test]
fn unreachable_cluster_is_reported_without_ending_the_command() {
    let address = CLOSED_ADDRESS.to_string();
    let ran = kr(&["watch", "-b", &address, "--for", "1s"]);
    assert_eq!((ran.code, ran.stdout.as_str()), (0, ""));
    assert!(ran.stderr.contains("no answer from the cluster"), "{}", ran.stderr);
}
