//! Tests that no command confirms a state from a broker that is cut off from the controllers, or from one broker that
//! answers at the addresses of others.

use kr_test_support::fake::{FakeState, Reply, Seen};
use kr_wire::error_code::ErrorCode;
use kr_wire::message::RequestKind;
use kr_wire::messages::describe_configs_response::DescribeConfigsResult;
use kr_wire::messages::{DescribeConfigsResponse, DescribeQuorumResponse};

use super::acls::{request, respond};
use super::{FakeCluster, Ran, kr_on};

const DESCRIBE_QUORUM: i16 = 55;

/// Starts three brokers, of which these have missed that `retention.ms` of a topic changed from -1 to 1000.
fn cluster_with_outdated(outdated: &'static [i32]) -> FakeCluster {
    let cluster = FakeCluster::start(3);
    cluster.state().add_topic("t", 1);
    let current = cluster.state().applied;
    cluster.script(move |seen, state| {
        let (applied, retention) = if outdated.contains(&seen.node) { (7, "-1") } else { (current, "1000") };
        state.applied = applied;
        state.topics.get_mut("t")?.configs.insert("retention.ms".to_owned(), retention.to_owned());
        None
    });
    cluster
}

/// Runs a command with the first broker as the only bootstrap server.
fn through_first(cluster: &FakeCluster, args: &[&str]) -> Ran {
    super::kr(&[&["-b", &cluster.bootstrap()[0]], args].concat())
}

fn diff(cluster: &FakeCluster) -> Ran {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("cluster.yaml");
    std::fs::write(&file, "topics: [{name: t, partitions: 1, configs: {retention.ms: -1}}]").unwrap();
    through_first(cluster, &["diff", file.to_str().unwrap()])
}

#[test]
fn state_is_read_from_a_broker_that_is_up_to_date() {
    let cluster = cluster_with_outdated(&[1]);
    let ran = diff(&cluster);
    assert!(ran.code == 3 && ran.stdout.contains("retention.ms") && ran.stderr.is_empty(), "{}", ran.page());
    let ran = through_first(&cluster, &["export", "--section", "topics"]);
    assert!(ran.stdout.contains("retention.ms: 1s"), "{}", ran.page());
}

#[test]
fn nothing_is_confirmed_if_no_broker_is_up_to_date() {
    const REASON: &str = "no broker confirms in time that it is up to date";
    let cluster = cluster_with_outdated(&[1, 2, 3]);
    let ran = diff(&cluster);
    assert!(
        ran.code == 4 && !ran.stdout.contains("no differences") && ran.stderr.contains(REASON),
        "{}",
        ran.page()
    );
    for (args, code) in [
        (&["export", "--section", "topics"][..], 0),
        (&["wait", "--for", "topic=t", "--timeout", "1s"], 3),
        (&["partition", "verify", "t-0"], 1),
    ] {
        let ran = through_first(&cluster, args);
        assert!(ran.code == code && ran.page().contains(REASON), "{args:?}: {}", ran.page());
    }
}

#[test]
fn broker_that_lags_behind_the_controllers_is_named() {
    let cluster = cluster_with_outdated(&[1]);
    cluster.state().config_defaults.insert("min.insync.replicas".to_owned(), "1".to_owned());
    let ran = through_first(&cluster, &["topic", "list"]);
    assert!(ran.stdout.contains("unconfirmed") && ran.stderr.contains("lags behind"), "{}", ran.page());
    let ran = through_first(&cluster, &["broker", "can-stop", "3"]);
    let reason = "broker 1 cannot confirm the state of its replicas: it lags behind";
    assert!(ran.code != 0 && ran.stderr.contains(reason), "{}", ran.page());
}

#[test]
fn zookeeper_mode_and_a_denied_quorum_cause_no_doubt() {
    let (denied, zookeeper) = (cluster_with_outdated(&[1]), cluster_with_outdated(&[1]));
    zookeeper.state().apis.remove(&DESCRIBE_QUORUM);
    denied.twist(|seen, answer| {
        let code = ErrorCode::CLUSTER_AUTHORIZATION_FAILED.0;
        match seen.header.api_key {
            DESCRIBE_QUORUM => respond(seen, DescribeQuorumResponse::default().with_error_code(code).into()),
            _ => Reply::Raw(answer),
        }
    });
    for cluster in [denied, zookeeper] {
        let ran = diff(&cluster);
        assert!(ran.code == 0 && ran.page().ends_with(": no differences\n"), "{}", ran.page());
    }
}

/// Refuses to describe the configs of another broker, as Kafka does.
fn refuse_other_broker(seen: &Seen<'_>, _: &mut FakeState) -> Option<Reply> {
    let RequestKind::DescribeConfigs(request) = request(seen) else { return None };
    let resource = &request.resources[0];
    let other = resource.resource_name.as_str().parse::<i32>().ok().filter(|id| *id != seen.node)?;
    let message =
        format!("Unexpected broker id, expected {} or empty string, but received {other}", seen.node);
    let result = DescribeConfigsResult::default()
        .with_error_code(ErrorCode::INVALID_REQUEST.0)
        .with_error_message(Some(message.into()));
    Some(respond(seen, DescribeConfigsResponse::default().with_results(vec![result]).into()))
}

const PER_BROKER: [&[&str]; 5] = [
    &["broker", "can-stop", "3"],
    &["logdir", "list"],
    &["partition", "verify", "t-0"],
    &["doctor"],
    &["wait", "--for", "isr-full", "--timeout", "1s"],
];

#[test]
fn broker_does_not_answer_for_another_one() {
    let cluster = FakeCluster::start(3);
    cluster.state().add_topic("t", 1);
    cluster.script(refuse_other_broker);
    // The addresses differ, so only the response shows that they lead to the same broker.
    let [first, second, _] = &cluster.bootstrap()[..] else { unreachable!() };
    let map = format!("{second}={}", first.replace("127.0.0.1", "localhost"));
    for args in PER_BROKER {
        let ran = through_first(&cluster, &[&["--address-map", &map], args].concat());
        assert!(ran.code != 0 && ran.page().contains("another broker answers"), "{args:?}: {}", ran.page());
    }
}

#[test]
fn brokers_with_the_same_address_are_unknown_unless_they_identify_themselves() {
    let cluster = FakeCluster::start(3);
    cluster.state().add_topic("t", 1);
    let map = format!("{}={}", cluster.bootstrap()[1], cluster.bootstrap()[0]);
    for args in PER_BROKER.into_iter().chain([&["group", "list"][..]]) {
        let ran = kr_on(&cluster, &[&["--address-map", &map], args].concat());
        assert!(ran.code != 0 && ran.page().contains("has the same address"), "{args:?}: {}", ran.page());
    }
    cluster.state().broker_configs.insert("1".to_owned(), [("node.id".to_owned(), "1".to_owned())].into());
    assert_eq!(kr_on(&cluster, &["--address-map", &map, "logdir", "list", "--broker", "1"]).code, 0);
}

#[test]
fn explain_reads_the_isr_from_a_broker_that_reaches_the_controllers() {
    let cluster = FakeCluster::start(2);
    cluster.state().add_topic("t", 1);
    cluster.script(|seen, state| {
        let partition = state.partition("t", 0);
        (partition.leader, partition.replicas) = (2, vec![1, 2]);
        partition.isr = if seen.node == 1 { vec![1, 2] } else { vec![2] };
        (seen.node == 1 && seen.header.api_key == DESCRIBE_QUORUM).then_some(Reply::Silence)
    });
    let ran = through_first(
        &cluster,
        &["explain", "--interval", "0", "-o", "jsonpath=$.summary.partitions[*].topic"],
    );
    assert_eq!(ran.stdout, "t\n", "{}", ran.page());
}
