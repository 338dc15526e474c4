//! Tests that plans, copies and listings use the target replicas of a partition that is being reassigned.

use kr_wire::error_code::ErrorCode;
use kr_wire::message::RequestKind;
use kr_wire::messages::ListPartitionReassignmentsResponse;
use serde_json::{Value, json};

use super::acls::{request, respond};
use super::{FakeCluster, kr_on};

const LIST_REASSIGNMENTS: i16 = 46;

/// Starts four brokers with a topic whose only partition moves from brokers 1,2 to 1,3.
fn cluster() -> FakeCluster {
    let cluster = FakeCluster::start(4);
    let mut state = cluster.state();
    state.add_topic("big", 1);
    let partition = state.partition("big", 0);
    (partition.leader, partition.replicas, partition.isr) = (1, vec![1, 3, 2], vec![1, 2]);
    state.adding.insert(("big".to_owned(), 0), vec![3]);
    state.removing.insert(("big".to_owned(), 0), vec![2]);
    drop(state);
    cluster
}

fn document(cluster: &FakeCluster, args: &[&str]) -> Value {
    let ran = kr_on(cluster, &[args, &["-o", "json"]].concat());
    serde_json::from_str(&ran.stdout).unwrap_or_else(|_| panic!("{}", ran.page()))
}

#[test]
fn plans_start_from_the_target_replicas() {
    let cluster = cluster();
    let moves = |args: &[&str]| {
        let plan = document(&cluster, &[&["reassign", "plan"], args].concat());
        let moves = plan["items"][0]["moves"].as_array().unwrap().iter();
        Value::from_iter(moves.map(|change| json!([change["from"], change["to"]])))
    };
    assert_eq!(moves(&["drain", "1", "--to", "4"]), json!([[[1, 3], [4, 3]]]));
    assert_eq!(moves(&["drain", "2"]), json!([]));
    assert_eq!(moves(&["set-rf", "2", "-t", "big"]), json!([]));
    assert_eq!(moves(&["set-rf", "3", "-t", "big"]), json!([[[1, 3], [1, 3, 2]]]));
    let warning = "warning: 1 partition being reassigned: the plan starts from the target replicas";
    assert!(kr_on(&cluster, &["reassign", "plan", "rebalance"]).stderr.contains(warning));
}

#[test]
fn listings_show_the_reassignment_and_the_final_replication_factor() {
    let cluster = cluster();
    let topic = &document(&cluster, &["topic", "list"])["items"][0];
    assert_eq!([&topic["replication_factor"], &topic["reassigning"]], [2, 1]);
    assert!(kr_on(&cluster, &["topic", "list"]).stdout.contains("1 reassigning"));
    assert_eq!(document(&cluster, &["topic", "describe", "big"])["items"][0]["replication_factor"], 2);
    let partition = &document(&cluster, &["partition", "list"])["items"][0];
    assert_eq!([&partition["replicas"], &partition["target_replicas"]], [&json!([1, 3, 2]), &json!([1, 3])]);
    assert!(kr_on(&cluster, &["partition", "list"]).stdout.contains("REASSIGNING TO"));
    let balance = kr_on(&cluster, &["cluster", "balance", "-o", "template={{replicas}}"]);
    assert_eq!(balance.stdout, "1\n0\n1\n0\n");
}

#[test]
fn copies_get_the_final_replication_factor() {
    let (moving, settled) = (cluster(), FakeCluster::start(2));
    settled.state().add_topic("big", 1);
    let addresses = [&moving, &settled].map(|cluster| cluster.bootstrap().remove(0));
    let diff = kr_on(&moving, &["diff", &addresses[0], &addresses[1], "--section", "topics"]);
    assert!(diff.code == 0 && diff.page().ends_with(": no differences\n"), "{}", diff.page());
    let (sender, requested) = std::sync::mpsc::channel();
    moving.script(move |seen, _| {
        if let RequestKind::CreateTopics(create) = request(seen) {
            sender.send(create.topics[0].replication_factor).unwrap();
        }
        None
    });
    kr_on(&moving, &["topic", "create", "copy", "--like", "big"]);
    assert_eq!(requested.try_recv(), Ok(2));
}

#[test]
fn partitions_are_not_added_with_the_temporary_replicas() {
    let cluster = cluster();
    let ran = kr_on(&cluster, &["topic", "add-partitions", "big", "2", "--yes"]);
    assert!(ran.stderr.contains("new partitions would get 3 replicas instead of 2"), "{}", ran.page());
    assert_eq!((ran.code, cluster.writes()), (1, vec![]));
}

#[test]
fn unknown_reassignment_prevents_new_partitions_unless_another_partition_confirms_the_replica_count() {
    let cluster = cluster();
    cluster.state().apis.remove(&LIST_REASSIGNMENTS);
    let add = || kr_on(&cluster, &["topic", "add-partitions", "big", "3", "--yes"]);
    assert_eq!((add().code, cluster.writes()), (1, vec![]));

    cluster.state().grow_topic("big", 2);
    cluster.state().partition("big", 1).replicas = vec![1, 2, 4];
    cluster.state().partition("big", 1).isr = vec![1, 2, 4];
    assert_eq!(add().code, 0);
}

#[test]
fn reassignment_that_ends_before_it_is_listed_leaves_its_target_replicas() {
    let cluster = cluster();
    cluster.script(|seen, state| {
        if seen.header.api_key == LIST_REASSIGNMENTS {
            state.adding.clear();
            let partition = state.partition("big", 0);
            (partition.replicas, partition.isr) = (vec![1, 3], vec![1, 3]);
        }
        None
    });
    assert_eq!(document(&cluster, &["topic", "list"])["items"][0]["replication_factor"], 2);
}

#[test]
fn reassignments_that_cannot_be_listed_are_unknown() {
    let (denied, old) = (cluster(), cluster());
    denied.script(|seen, _| {
        let code = ErrorCode::CLUSTER_AUTHORIZATION_FAILED.0;
        let response = ListPartitionReassignmentsResponse::default().with_error_code(code);
        (seen.header.api_key == LIST_REASSIGNMENTS).then(|| respond(seen, response.into()))
    });
    old.state().apis.remove(&LIST_REASSIGNMENTS);
    for cluster in [denied, old] {
        let topics = document(&cluster, &["topic", "list"]);
        assert_eq!(topics["items"][0]["reassigning"], Value::Null);
        assert_eq!(topics["incomplete"][0]["subject"], "reassignments");
        let plan = kr_on(&cluster, &["reassign", "plan", "drain", "1"]);
        assert!(plan.code == 0 && plan.stderr.contains("may be in a reassignment"), "{}", plan.page());
    }
}
