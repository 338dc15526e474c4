//! Tests of `kr partition`.

use kr_test_support::fake::batch;
use kr_wire::compression::Codec;

use super::{FakeCluster, Ran, kr_on};

const ELECT_LEADERS: i16 = 43;

fn document(ran: &Ran) -> serde_json::Value {
    serde_json::from_str(&ran.stdout).unwrap_or_else(|error| panic!("{error}: {}", ran.page()))
}

fn cluster() -> FakeCluster {
    let cluster = FakeCluster::start(3);
    let mut state = cluster.state();
    state.add_topic("orders", 2);
    for _ in 0..3 {
        state.partition("orders", 0).append(&batch(&["a", "b"], Codec::None)).unwrap();
    }
    drop(state);
    cluster
}

#[test]
fn preferred_leaders_are_elected_if_necessary() {
    let cluster = cluster();
    cluster.state().partition("orders", 0).leader = 2;
    let elect = |more: &[&str]| {
        kr_on(&cluster, &[&["partition", "leaders", "elect", "--preferred", "--all"], more].concat())
    };
    insta::assert_snapshot!(elect(&["--dry-run"]).page(), @"
    [exit 0]
    Would elect preferred leaders of 2 partitions

    TOPIC   PARTITION  LEADER BEFORE  LEADER  OUTCOME
    orders          0              2       1  would be elected
    orders          1              2       1  would be elected
    ");
    assert_eq!(cluster.count(ELECT_LEADERS), 0);
    let ran = elect(&[]);
    assert_eq!(ran.code, 0, "{}", ran.page());
    assert_eq!(cluster.state().partition("orders", 1).leader, 1);
    assert_eq!(elect(&[]).stdout, "every partition already has the right leader\n");
}

#[test]
fn electing_a_preferred_leader_outside_the_isr_fails() {
    let cluster = cluster();
    let mut state = cluster.state();
    state.partition("orders", 0).leader = 2;
    state.partition("orders", 0).isr = vec![2, 3];
    drop(state);
    let ran = kr_on(&cluster, &["partition", "leaders", "elect", "--preferred", "orders-0", "-o", "json"]);
    assert_eq!(ran.code, 1, "{}", ran.page());
    assert_eq!(document(&ran)["errors"][0]["name"], "PREFERRED_LEADER_NOT_AVAILABLE");
    assert_eq!(cluster.count(ELECT_LEADERS), 0);
}

#[test]
fn unclean_election_requires_yes() {
    let cluster = cluster();
    cluster.state().partition("orders", 0).leader = -1;
    let elect = |more: &[&str]| {
        kr_on(&cluster, &[&["partition", "leaders", "elect", "--unclean", "orders-0"], more].concat())
    };
    assert_eq!(elect(&[]).code, 6);
    assert_eq!(cluster.count(ELECT_LEADERS), 0);
    let ran = elect(&["--yes", "-o", "json"]);
    assert_eq!((ran.code, document(&ran)["items"][0]["leader"].clone()), (0, 1.into()));
    assert_eq!(kr_on(&cluster, &["partition", "leaders", "elect", "--unclean", "orders-9", "--yes"]).code, 1);
}

#[test]
fn explain_names_the_lagging_broker() {
    let cluster = cluster();
    let mut state = cluster.state();
    let partition = state.partition("orders", 0);
    partition.isr = vec![1, 2];
    partition.ends.insert(3, 2);
    drop(state);
    let ran = kr_on(&cluster, &["explain", "--interval", "0", "-o", "json"]);
    let items = &serde_json::from_str::<serde_json::Value>(&ran.stdout).unwrap()["summary"]["partitions"];
    assert_eq!(items.as_array().unwrap().len(), 1, "{}", ran.page());
    assert_eq!(items[0]["state"], "under-replicated");
    assert_eq!(items[0]["replica_states"][2]["behind"], 4);
    assert!(items[0]["evidence"][0]["finding"].as_str().unwrap().contains('3'), "the cause comes first");
    assert_eq!(items[0]["evidence"][1]["confidence"], "certain");
    let finding = items[0]["evidence"][1]["finding"].as_str().unwrap();
    assert!(
        finding.starts_with("broker 3 is 4 records behind and does not fetch this partition"),
        "{finding}"
    );
    let ran = kr_on(&cluster, &["explain", "orders-0", "--interval", "0"]);
    assert!(
        ran.code == 3 && ran.stdout.contains(finding) && ran.stdout.contains("IN SYNC"),
        "{}",
        ran.page()
    );

    cluster.state().partition("orders", 0).isr = vec![1, 2, 3];
    cluster.state().partition("orders", 0).ends.clear();
    let ran = kr_on(&cluster, &["explain", "orders-0"]);
    assert!(ran.stdout.contains("all 3 replicas are in sync"), "{}", ran.page());
}

#[test]
fn verify_finds_the_replica_with_different_data() {
    let cluster = cluster();
    let ran = kr_on(&cluster, &["partition", "verify", "-t", "orders"]);
    insta::assert_snapshot!(ran.page(), @"
    [exit 0]
    PARTITION  REPLICAS  LEFT OUT  FROM  TO  BATCHES   SIZE  OUTCOME
    orders-0   1,2,3     -            0   6        3  231 B  same
    orders-1   2,1,3     -            0   0        0    0 B  same
    ");
    let mut state = cluster.state();
    let mut copy = state.partition("orders", 0).batches.clone();
    copy[1] = {
        let mut other = batch(&["a", "x"], Codec::None).to_vec();
        kr_wire::batch::set_base_offset(&mut other, kr_wire::ids::Offset(2)).unwrap();
        other.into()
    };
    state.partition("orders", 0).copies.insert(3, copy);
    drop(state);
    let ran = kr_on(&cluster, &["partition", "verify", "orders-0", "-o", "json"]);
    assert_eq!(ran.code, 3, "{}", ran.page());
    let item = &document(&ran)["items"][0];
    assert_eq!((&item["same"], &item["differences"][0]["broker"]), (&false.into(), &3.into()));
    assert_eq!(item["differences"][0]["offset"], 2);
}

#[test]
fn verify_compares_the_common_range_if_a_follower_starts_later() {
    let cluster = cluster();
    let verify = ["partition", "verify", "orders-0", "-o", "json"];
    for (start, batches) in [(6, 0), (3, 2), (2, 2)] {
        cluster.state().partition("orders", 0).starts.insert(3, start);
        let ran = kr_on(&cluster, &verify);
        assert_eq!(ran.code, 0, "{}", ran.page());
        let item = &document(&ran)["items"][0];
        assert_eq!(item["from_offset"], start);
        assert_eq!(item["to_offset"], 6);
        assert_eq!(item["batches"], batches);
    }

    let mut copy = cluster.state().partition("orders", 0).batches.clone();
    copy.remove(1);
    cluster.state().partition("orders", 0).copies.insert(2, copy);
    assert_eq!(kr_on(&cluster, &verify).code, 3, "a batch of the common range is missing");

    cluster.state().partition("orders", 0).starts.insert(3, 500);
    assert_eq!(kr_on(&cluster, &verify).code, 1, "the follower starts after the end of the leader");
}

#[test]
fn partitions_are_listed_and_described() {
    let cluster = cluster();
    let ran = kr_on(&cluster, &["partition", "list", "--leader", "1", "-o", "name"]);
    assert_eq!(ran.stdout, "orders-0\n");
    let ran = kr_on(&cluster, &["partition", "describe", "orders-0", "-o", "json"]);
    let item = &document(&ran)["items"][0];
    assert_eq!((&item["partition"], &item["end_offset"]), (&0.into(), &6.into()));
    assert_eq!(item["replica_states"][1]["directory"], "/data");
    assert_eq!(kr_on(&cluster, &["partition", "describe", "orders"]).code, 2);
}

#[test]
fn leader_election_accepts_the_file_format_of_apache_kafka() {
    let cluster = cluster();
    cluster.state().partition("orders", 1).leader = 2;
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("partitions.json");
    std::fs::write(&file, r#"{"partitions":[{"topic":"orders","partition":1,"replicas":[1]}]}"#).unwrap();
    let elect =
        |file: &str| kr_on(&cluster, &["partition", "leaders", "elect", "--preferred", "--file", file]);
    let ran = elect(file.to_str().unwrap());
    assert_eq!((ran.code, cluster.state().partition("orders", 1).leader), (0, 1), "{}", ran.page());
    std::fs::write(&file, r#"{"partitions":[]}"#).unwrap();
    assert_eq!(elect(file.to_str().unwrap()).code, 2);
}

/// All commands use the same rule for missing replicas.
#[test]
fn replicas_that_a_reassignment_adds_are_not_missing() {
    let cluster = cluster();
    cluster.state().partition("orders", 0).isr = vec![1, 2];
    let reports = || {
        [
            &["topic", "list", "--under-replicated", "-o", "name"][..],
            &["partition", "list", "--under-replicated", "-o", "name"],
            &["explain", "--interval", "1ms", "-o", "jsonpath=$.summary.partitions[*].state"],
            &["doctor", "--only", "P04", "-o", "name"],
        ]
        .map(|args| kr_on(&cluster, args).stdout.lines().count())
    };
    let is_full = |wait| kr_on(&cluster, &["wait", "--for", "isr-full", "--timeout", wait]).code;
    assert_eq!((reports(), is_full("2s")), ([1; 4], 3));
    cluster.state().adding.insert(("orders".to_owned(), 0), vec![3]);
    assert_eq!((reports(), is_full("2s")), ([0; 4], 3), "the minimum is unknown");

    for (min_isr, wait, code) in [("2", "30s", 0), ("3", "2s", 3)] {
        cluster.state().config_defaults.insert("min.insync.replicas".to_owned(), min_isr.to_owned());
        assert_eq!(is_full(wait), code, "min.insync.replicas={min_isr}");
    }
}
