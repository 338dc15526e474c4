//! Tests of `kr reassign run` and `cancel` with different responses of the brokers.

use kr_test_support::fake::{Reply, Seen};
use kr_wire::error_code::ErrorCode;
use kr_wire::message::RequestKind;
use kr_wire::messages::*;

use super::acls::{cluster_with, request, respond};
use super::{FakeCluster, kr_on};

/// Runs a plan that moves two partitions away from broker 7 in two waves. The brokers report the new replicas only
/// after this number of requests.
fn run_with_brokers_that_lag(looks: usize) -> super::Ran {
    let directory = tempfile::tempdir().unwrap();
    let plan = directory.path().join("plan.json");
    let moves = [0, 1].map(|index| format!(r#"{{"topic":"t","partition":{index},"replicas":[1]}}"#));
    std::fs::write(&plan, format!(r#"{{"version":1,"partitions":[{}]}}"#, moves.join(","))).unwrap();
    let cluster = cluster_with(&[45, 46]);
    cluster.state().add_topic("t", 2);
    for index in 0..2 {
        cluster.state().partition("t", index).replicas = vec![1, 7];
    }
    let mut left = None;
    cluster.script(move |seen, state| match seen.header.api_key {
        45 => {
            use alter_partition_reassignments_response::{
                ReassignablePartitionResponse, ReassignableTopicResponse,
            };
            let RequestKind::AlterPartitionReassignments(request) = request(seen) else { unreachable!() };
            let wave = &request.topics[0];
            let index = wave.partitions[0].partition_index;
            left = Some((looks, index));
            let started =
                ReassignablePartitionResponse::default().with_partition_index(index).with_error_message(None);
            let topic = ReassignableTopicResponse::default()
                .with_name(wave.name.clone())
                .with_partitions(vec![started]);
            let done = AlterPartitionReassignmentsResponse::default()
                .with_error_message(None)
                .with_responses(vec![topic]);
            Some(respond(seen, done.into()))
        }
        46 => {
            let none = ListPartitionReassignmentsResponse::default()
                .with_error_code(ErrorCode::NONE.0)
                .with_error_message(None);
            Some(respond(seen, none.into()))
        }
        3 => {
            match &mut left {
                Some((0, index)) => state.partition("t", *index).replicas = vec![1],
                Some((more, _)) => *more -= 1,
                None => {}
            }
            None
        }
        _ => None,
    });
    let plan = plan.to_str().unwrap();
    kr_on(&cluster, &["reassign", "run", plan, "--wave", "1", "--yes", "--interval", "10ms", "-o", "json"])
}

#[test]
fn reassignment_succeeds_if_brokers_report_it_late() {
    let ran = run_with_brokers_that_lag(5);
    assert_eq!(ran.code, 0, "{}{}", ran.stdout, ran.stderr);
    assert!(ran.stdout.contains("\"outcome\": \"done\""), "{}", ran.stdout);
}

#[test]
fn cancelled_reassignment_is_a_failure() {
    let ran = run_with_brokers_that_lag(usize::MAX);
    assert_eq!(ran.code, 1, "{}{}", ran.stdout, ran.stderr);
    assert!(ran.stdout.contains("NOT_REASSIGNED"), "{}", ran.stdout);
    // The remaining waves are not started either.
    assert!(ran.stdout.contains("did not start 1 more partition,"), "{}", ran.stdout);
}

/// Two reassignments are in progress. The second one completes before it can be cancelled.
#[test]
fn cancelling_a_completed_reassignment_is_not_a_failure() {
    let cluster = cluster_with(&[45, 46]);
    cluster.state().add_topic("t", 2);
    cluster.script(move |seen, _| match request(seen) {
        RequestKind::ListPartitionReassignments(_) => {
            use list_partition_reassignments_response::{
                OngoingPartitionReassignment, OngoingTopicReassignment,
            };
            let moving = |index| {
                OngoingPartitionReassignment::default()
                    .with_partition_index(index)
                    .with_replicas(vec![BrokerId(1), BrokerId(7)])
                    .with_adding_replicas(vec![BrokerId(7)])
            };
            let topic = OngoingTopicReassignment::default()
                .with_name(TopicName("t".into()))
                .with_partitions(vec![moving(0), moving(1)]);
            let listed = ListPartitionReassignmentsResponse::default()
                .with_error_message(None)
                .with_topics(vec![topic]);
            Some(respond(seen, listed.into()))
        }
        RequestKind::AlterPartitionReassignments(_) => {
            use alter_partition_reassignments_response::{
                ReassignablePartitionResponse, ReassignableTopicResponse,
            };
            let answer = |index, code: ErrorCode| {
                ReassignablePartitionResponse::default()
                    .with_partition_index(index)
                    .with_error_code(code.0)
                    .with_error_message(None)
            };
            let topic =
                ReassignableTopicResponse::default().with_name(TopicName("t".into())).with_partitions(vec![
                    answer(0, ErrorCode::NONE),
                    answer(1, ErrorCode::NO_REASSIGNMENT_IN_PROGRESS),
                ]);
            let done = AlterPartitionReassignmentsResponse::default()
                .with_error_message(None)
                .with_responses(vec![topic]);
            Some(respond(seen, done.into()))
        }
        _ => None,
    });
    let ran = kr_on(&cluster, &["reassign", "cancel", "--all", "--yes", "-o", "name"]);
    assert_eq!((ran.code, ran.stdout.as_str()), (0, "t-0\n"), "{}", ran.stderr);
    assert!(
        ran.stderr.contains("t-1: the reassignment finished before it could be cancelled"),
        "{}",
        ran.stderr
    );
}

/// Moves a partition from broker 1 and the dead broker 7 to brokers 2 and 3, with a throttle. `fault` may answer any request.
fn run_with_throttle(fault: fn(&Seen<'_>) -> Option<Reply>) -> (super::Ran, FakeCluster) {
    let directory = tempfile::tempdir().unwrap();
    let plan = directory.path().join("plan.json");
    std::fs::write(&plan, r#"{"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[2,3]}]}"#)
        .unwrap();
    let cluster = FakeCluster::start(3);
    for key in [45, 46] {
        let row = kr_wire::api::row(key).unwrap();
        cluster.state().apis.insert(key, (row.min, row.max));
    }
    cluster.state().add_topic("t", 1);
    cluster.state().partition("t", 0).replicas = vec![1, 7];
    cluster.script(move |seen, _| fault(seen));

    let plan = plan.to_str().unwrap();
    let ran = kr_on(&cluster, &["reassign", "run", plan, "--throttle", "1MiB/s", "--yes", "--timeout", "1s"]);
    assert!(cluster.state().broker_configs.values().all(|configs| configs.is_empty()), "{}", ran.page());
    (ran, cluster)
}

#[test]
fn dead_broker_is_drained_with_a_throttle() {
    let (ran, cluster) = run_with_throttle(|_| None);

    assert_eq!(ran.code, 0, "{}", ran.page());
    assert!(ran.stderr.contains("broker 7 does not answer, so it is not throttled"), "{}", ran.page());
    assert_eq!(cluster.state().partition("t", 0).replicas, [2, 3]);
}

#[test]
fn nothing_moves_if_a_broker_does_not_take_its_throttle() {
    let silent = |seen: &Seen<'_>| (seen.header.api_key == 32 && seen.node == 3).then_some(Reply::Silence);
    for fault in [
        silent,
        |seen: &Seen<'_>| answer_for_broker_3(seen, ErrorCode::POLICY_VIOLATION),
        |seen: &Seen<'_>| answer_for_broker_3(seen, ErrorCode::NONE),
    ] {
        let (ran, cluster) = run_with_throttle(fault);

        assert!(ran.code != 0 && ran.stderr.contains("started no move"), "{}", ran.page());
        assert_eq!(cluster.state().partition("t", 0).replicas, [1, 7]);
    }
}

/// Answers a change of the configs of broker 3 without making it.
fn answer_for_broker_3(seen: &Seen<'_>, code: ErrorCode) -> Option<Reply> {
    let RequestKind::IncrementalAlterConfigs(request) = request(seen) else { return None };
    let resource = request.resources.into_iter().find(|resource| &*resource.resource_name == "3")?;
    let result = incremental_alter_configs_response::AlterConfigsResourceResponse::default()
        .with_error_code(code.0)
        .with_resource_type(resource.resource_type)
        .with_resource_name(resource.resource_name);
    Some(respond(seen, IncrementalAlterConfigsResponse::default().with_responses(vec![result]).into()))
}
