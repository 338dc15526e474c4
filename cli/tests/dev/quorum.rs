//! Tests of what commands say about dead voters, elections and a lost quorum.

use std::io::Write;
use std::process::Stdio;
use std::time::Duration;

use kr_test_support::machine::CLOSED_ADDRESS;
use serde_json::{Value, json};

use super::{User, text, within, words};

const TIMEOUT: Duration = Duration::from_secs(60);

fn with_cluster(options: &str) -> User {
    let user = User::new();
    user.done(&words(&format!("dev up -d --port 0 --topic orders:3 {options}")));
    user
}

fn script_field(user: &User, label: &str) -> i64 {
    let printed = user.done(&words("kafka-metadata-quorum describe --status"));
    printed.lines().find_map(|line| line.strip_prefix(label)).expect(label).trim().parse().unwrap()
}

#[test]
fn dead_voter_has_an_unknown_lag_and_its_successor_is_in_the_log() {
    let user = with_cluster("");
    let status = || user.item(&["quorum", "status"]);
    assert!(within(TIMEOUT, || status()["max_voter_lag"] == 0 && script_field(&user, "MaxFollowerLag:") == 0));
    let dead = status()["leader"].clone();

    user.done(&words("dev kill @controller --wait"));

    let after = status();
    assert_eq!((&after["max_voter_lag"], &after["unknown_lag_voters"]), (&Value::Null, &json!([dead])));
    assert!(user.done(&["quorum", "status"]).contains(&format!("unknown: voter {dead} has not fetched")));
    assert!(script_field(&user, "MaxFollowerLag:") > after["high_watermark"].as_i64().unwrap());
    assert_eq!(script_field(&user, "MaxFollowerLagTimeMs:"), -1);

    let election =
        format!("LeaderChange    leader_id={} leader_epoch={} ", after["leader"], after["leader_epoch"]);
    let directory = user.item(&["dev", "status"])["data_dir"].as_str().unwrap().to_owned();
    for source in [
        "__cluster_metadata".to_owned(),
        format!("{directory}/node-{}/__cluster_metadata-0", after["leader"]),
    ] {
        let log = || user.done(&["decode", &source]);
        assert!(log().contains(&election), "{}", log());
        assert!(within(TIMEOUT, || log().trim_end().ends_with(')')), "no run of no-op records: {}", log());

        let offset = |line: &str| serde_json::from_str::<Value>(line).unwrap()["offset"].as_i64().unwrap();
        let offsets: Vec<i64> = user.done(&["decode", &source, "-J"]).lines().map(offset).collect();
        assert!(offsets.iter().copied().eq(0..offsets.len() as i64), "{offsets:?}");
    }
    assert!(user.fails(&["consume", "__cluster_metadata"]).1.contains("`kr decode __cluster_metadata`"));
}

#[test]
fn voter_that_has_just_stopped_does_not_count_for_a_removal() {
    let user = with_cluster("--roles separate --controllers 3 --quorum dynamic");
    let following = |line: &str| user.item(&words(line))["following"] == 2;
    assert!(within(TIMEOUT, || user.item(&["quorum", "status"])["max_voter_lag"] == 0));
    let leader = user.item(&["quorum", "status"])["leader"].clone();
    let followers: Vec<i64> = (101..=103).filter(|id| leader != *id).collect();
    let remove = format!("quorum remove {} --yes", followers[0]);

    // The client need not reach the controllers.
    let status = user.item(&["dev", "status"]);
    let ports =
        status["nodes"].as_array().unwrap().iter().filter_map(|node| node["controller_port"].as_u64());
    let rules: Vec<String> = ports.map(|port| format!("127.0.0.1:{port}={CLOSED_ADDRESS}")).collect();
    assert!(following(&format!("{remove} --dry-run --address-map {}", rules.join(","))));

    user.done(&words(&format!("dev kill {}", followers[1])));
    let (code, said) = user.fails(&words(&remove));
    assert!(code == 6 && said.contains("only 1 of the remaining 2 voters"), "{said}");
    assert!(following(&format!("quorum remove {} --yes", followers[1])));
}

#[test]
fn changes_name_a_lost_quorum() {
    const CHANGES: [&str; 5] = [
        "topic create more",
        "topic delete orders --yes",
        "topic config set orders retention.ms=1h --yes",
        "acl add --allow User:a --topic orders --operation read --yes",
        "produce orders",
    ];

    for (options, dead) in [("", "1,2"), ("--roles separate", "101,102")] {
        let user = with_cluster(options);
        user.done(&["dev", "kill", dead]);

        let start = |change: &str| {
            let mut command = user.command(&words(&format!("{change} --timeout 8s")));
            let mut child =
                command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
            // Only `kr produce` reads it.
            let _ = child.stdin.take().unwrap().write_all(b"a\n");
            child
        };
        for (change, child) in CHANGES.into_iter().zip(CHANGES.map(start)) {
            let output = child.wait_with_output().unwrap();
            let said = text(&output.stderr);
            // A broker may still have producer ids, and its partitions their leaders.
            if change.starts_with("produce") && output.status.success() {
                continue;
            }

            assert_eq!(output.status.code(), Some(4), "{change}: {said}");
            assert!(
                said.contains(&format!("hint: the quorum is lost: controllers {dead} do not answer")),
                "{change}: {said}"
            );
            // The leaders on separate brokers still run.
            assert!(options.is_empty() || !said.contains("reach the leader"), "{change}: {said}");
            assert!(!said.contains("--address-map") && !said.contains("only slow"), "{change}: {said}");
        }
    }
}

#[test]
fn change_warns_of_a_lost_quorum_and_succeeds_when_it_returns() {
    let user = with_cluster("--roles separate");
    user.done(&words("dev pause 101,102"));

    let mut child = user.command(&words("topic config set orders retention.ms=30d --yes --timeout 2m"));
    let mut child = child.stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
    let mut lines = std::io::BufRead::lines(std::io::BufReader::new(child.stderr.take().unwrap()));
    assert!(lines.any(|line| line.unwrap().starts_with("warning: the quorum is lost: controllers 101,102")));

    user.done(&words("dev heal"));
    assert!(lines.all(|line| !line.unwrap().contains("quorum is lost")));
    assert!(child.wait().unwrap().success());
}

#[test]
fn slow_broker_and_forwarded_port_are_not_blamed_on_the_quorum() {
    let user = with_cluster("");
    user.done(&words("dev fault add --api CreateTopics --from kr --delay 30s"));
    let (_, slow) = user.fails(&words("topic create more --timeout 4s"));
    assert!(slow.contains("only slow") && !slow.contains("quorum"), "{slow}");

    // Only the first broker can be reached, and none of the controllers.
    let status = user.item(&["dev", "status"]);
    let nodes = status["nodes"].as_array().unwrap();
    let ports = nodes[1..]
        .iter()
        .map(|node| &node["broker_port"])
        .chain(nodes.iter().map(|node| &node["controller_port"]));
    let rules: Vec<String> = ports.map(|port| format!("127.0.0.1:{port}={CLOSED_ADDRESS}")).collect();
    let (_, forwarded) = user.fails(&words(&format!(
        "broker config set 2 log.cleaner.threads=2 --yes --timeout 4s --address-map {}",
        rules.join(",")
    )));
    assert!(forwarded.contains("--address-map") && !forwarded.contains("quorum"), "{forwarded}");
}
