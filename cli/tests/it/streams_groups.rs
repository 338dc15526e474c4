//! Tests of Kafka Streams groups (KIP-1071) and of controller registrations with scripted responses.

use kr_test_support::fake::FakeCluster;
use kr_wire::message::{RequestKind, StrBytes};
use kr_wire::messages::streams_group_describe_response as answer;
use kr_wire::messages::{ApiKey, StreamsGroupDescribeResponse, TopicName, UnregisterControllerResponse};
use serde_json::Value;

use super::acls::{request, respond};
use super::kr_on;

const STREAMS_GROUP_DESCRIBE: i16 = ApiKey::StreamsGroupDescribe as i16;
const UNREGISTER_CONTROLLER: i16 = ApiKey::UnregisterController as i16;

fn topic(name: &'static str) -> TopicName {
    TopicName(StrBytes::from_static_str(name))
}

fn group(members: Vec<answer::Member>) -> answer::DescribedGroup {
    let part = answer::Subtopology {
        subtopology_id: "0".into(),
        source_topics: vec![topic("words"), topic("app-input-changelog")],
        // With topology optimization, the source topic of a table is also its changelog.
        state_changelog_topics: ["app-counts-changelog", "words", "app-input-changelog"]
            .map(|name| answer::TopicInfo::default().with_name(topic(name)))
            .into(),
        ..Default::default()
    };
    answer::DescribedGroup {
        group_id: StrBytes::from_static_str("app").into(),
        group_state: if members.is_empty() { "Empty" } else { "Stable" }.into(),
        group_epoch: 5,
        assignment_epoch: 5,
        topology: Some(answer::Topology { epoch: 1, subtopologies: Some(vec![part]) }),
        members,
        ..Default::default()
    }
}

fn member() -> answer::Member {
    let tasks = answer::TaskIds { subtopology_id: "0".into(), partitions: vec![0, 1] };
    answer::Member {
        member_id: "m1".into(),
        client_id: "app-thread-1".into(),
        client_host: "/10.0.0.1".into(),
        process_id: "p1".into(),
        assignment: answer::Assignment { active_tasks: vec![tasks], ..Default::default() },
        ..Default::default()
    }
}

/// Starts a cluster whose only group is "app".
pub fn cluster(members: Vec<answer::Member>) -> FakeCluster {
    let cluster = FakeCluster::start(1);
    {
        let mut state = cluster.state();
        state.apis.insert(STREAMS_GROUP_DESCRIBE, (0, 0));
        state.add_topic("words", 2);
        state.add_topic("app-counts-changelog", 2);
        state.add_topic("app-input-changelog", 2);
        state.add_topic("app-orders", 1);
    }
    cluster.script(move |seen, _| {
        if seen.header.api_key != STREAMS_GROUP_DESCRIBE {
            return None;
        }
        let RequestKind::StreamsGroupDescribe(request) = request(seen) else { return None };
        let groups = request.group_ids.into_iter().map(|id| match id.as_str() {
            "app" => group(members.clone()),
            _ => answer::DescribedGroup::default().with_group_id(id).with_error_code(69),
        });
        let response = StreamsGroupDescribeResponse::default().with_groups(groups.collect());
        Some(respond(seen, response.into()))
    });
    cluster
}

#[test]
fn streams_group_is_described_with_tasks_and_topics() {
    let cluster = cluster(vec![member()]);
    let ran = kr_on(&cluster, &["group", "describe", "app", "-o", "json"]);
    assert_eq!((ran.code, ran.stderr.as_str()), (0, ""));
    let group = serde_json::from_str::<Value>(&ran.stdout).unwrap()["items"][0].clone();
    assert_eq!((&group["type"], &group["epoch"]), (&"Streams".into(), &5.into()));
    let member = &group["members"][0];
    assert_eq!(
        member["partitions"],
        serde_json::json!(["app-input-changelog-0", "app-input-changelog-1", "words-0", "words-1"])
    );
    assert_eq!(member["tasks"]["current"]["active"], serde_json::json!(["0_0", "0_1"]));
    let page = kr_on(&cluster, &["group", "describe", "app", "--section", "assignment"]).stdout;
    assert!(page.contains("0_0,0_1"), "{page}");
    let page = kr_on(&cluster, &["group", "topology", "app"]).stdout;
    assert!(page.contains("app-counts-changelog"), "{page}");
}

#[test]
fn unknown_group_is_also_searched_among_streams_groups() {
    let cluster = cluster(Vec::new());
    let ran = kr_on(&cluster, &["group", "describe", "nobody"]);
    assert_eq!(ran.code, 1, "{}", ran.stderr);
    assert_eq!(cluster.count(STREAMS_GROUP_DESCRIBE), 1);
}

#[test]
fn internal_topics_are_deleted_only_if_the_group_is_empty() {
    let active = cluster(vec![member()]);
    let ran = kr_on(&active, &["group", "internal-topics", "delete", "app", "--yes"]);
    assert_eq!(ran.code, 6, "{}", ran.stderr);
    assert!(active.state().topics.contains_key("app-counts-changelog"));

    let empty = cluster(Vec::new());
    let ran = kr_on(&empty, &["group", "internal-topics", "delete", "app", "-t", "app-orders", "--yes"]);
    assert_eq!(ran.code, 6, "{}", ran.stderr);
    let ran = kr_on(&empty, &["group", "internal-topics", "delete", "app", "--dry-run", "-o", "name"]);
    assert_eq!((ran.code, ran.stdout.as_str()), (0, "app-counts-changelog\n"));
    assert_eq!(empty.count(20), 0, "a dry run deletes nothing");
    let ran = kr_on(&empty, &["group", "internal-topics", "delete", "app", "--yes"]);
    assert_eq!(ran.code, 0, "{}", ran.stderr);
    let left: Vec<String> = empty.state().topics.keys().cloned().collect();
    assert_eq!(left, ["app-input-changelog", "app-orders", "words"]);
}

#[test]
fn unregistering_a_controller_requires_support_and_confirmation() {
    let cluster = FakeCluster::start(1);
    let ran = kr_on(&cluster, &["controller", "unregister", "3003", "--yes"]);
    assert_eq!(ran.code, 1, "{}", ran.stderr);
    assert!(ran.stderr.contains("does not support UnregisterController"), "{}", ran.stderr);
    assert!(ran.stderr.contains("Kafka 4.4"), "{}", ran.stderr);

    cluster.state().apis.insert(UNREGISTER_CONTROLLER, (0, 0));
    cluster.script(|seen, _| {
        (seen.header.api_key == UNREGISTER_CONTROLLER).then(|| {
            let RequestKind::UnregisterController(request) = request(seen) else {
                panic!("unexpected request")
            };
            assert_eq!(request.controller_id, 3003);
            respond(seen, UnregisterControllerResponse::default().into())
        })
    });
    let ran = kr_on(&cluster, &["controller", "unregister", "3003", "--dry-run"]);
    assert_eq!((ran.code, cluster.count(UNREGISTER_CONTROLLER)), (0, 0), "{}", ran.stderr);
    let ran = kr_on(&cluster, &["controller", "unregister", "3003"]);
    assert_eq!((ran.code, cluster.count(UNREGISTER_CONTROLLER)), (6, 0), "{}", ran.stderr);
    let ran = kr_on(&cluster, &["controller", "unregister", "3003", "--yes", "-o", "name"]);
    assert_eq!((ran.code, ran.stdout.as_str()), (0, "3003\n"), "{}", ran.stderr);
    let ran = kr_on(&cluster, &["controller", "unregister", "1", "--yes"]);
    assert_eq!(ran.code, 6, "a member of the quorum cannot be unregistered: {}", ran.stderr);
}
