//! Tests of `kr broker can-stop`: its answers, its exit codes, and data that it cannot read.

use kr_test_support::fake::{FakeCluster, FakeState, Reply, Seen};
use kr_wire::messages::describe_quorum_response::{PartitionData, ReplicaState, TopicData};
use kr_wire::messages::{BrokerId, DescribeQuorumResponse};

use super::acls::{cluster_with, request, respond};
use super::kr_on;
use super::partial_rights::{ALL, Rights, answer};

const API_VERSIONS: i16 = 18;
const DESCRIBE_QUORUM: i16 = 55;

/// Starts three brokers that are also voters, with an internal topic that needs two replicas.
fn cluster() -> FakeCluster {
    let cluster = FakeCluster::start(3);
    cluster.state().add_topic("__consumer_offsets", 2);
    cluster.state().config_defaults.insert("min.insync.replicas".to_owned(), "2".to_owned());
    script(&cluster, |_, _| None);
    cluster
}

/// Returns a quorum whose leader is voter 1, with the times of the last fetches.
fn quorum(seen: &Seen<'_>, fetches_ms: [i64; 3]) -> Reply {
    let voter = |(id, ms): (i32, i64)| {
        ReplicaState::default().with_replica_id(BrokerId(id)).with_last_fetch_timestamp(ms)
    };
    let voters = (1..).zip(fetches_ms).map(voter).collect();
    let partition = PartitionData::default().with_leader_id(BrokerId(1)).with_current_voters(voters);
    let topic = TopicData::default().with_partitions(vec![partition]);
    respond(seen, DescribeQuorumResponse::default().with_topics(vec![topic]).into())
}

/// Sets a script, and lets all voters fetch between two descriptions of the quorum.
fn script(cluster: &FakeCluster, other: fn(&Seen<'_>, &mut FakeState) -> Option<Reply>) {
    let mut now_ms = 0;
    cluster.script(move |seen, state| {
        if seen.header.api_key != DESCRIBE_QUORUM {
            return other(seen, state);
        }
        now_ms += 1000;
        Some(quorum(seen, [now_ms; 3]))
    });
}

/// Voter 3 has died a moment ago. The clock of the leader advances only when it receives a fetch.
#[test]
fn voter_counts_only_if_it_fetches_during_the_check() {
    let cluster = FakeCluster::start(3);
    let mut times_ms = [0, 0, 0].into_iter();
    cluster.script(move |seen, _| {
        let now_ms = (seen.header.api_key == DESCRIBE_QUORUM).then(|| times_ms.next().unwrap_or(1000))?;
        Some(quorum(seen, [now_ms, now_ms, 0]))
    });
    assert_eq!(
        kr_on(&cluster, &["broker", "can-stop", "2"]).page(),
        "[exit 3]\nno: controller 3 does not follow the quorum; without node 2, the quorum would have 1 healthy voter but needs 2\n"
    );
}

#[test]
fn partitions_and_quorum_that_would_suffer_are_named() {
    let cluster = cluster();
    cluster.state().partition("__consumer_offsets", 1).isr = vec![1, 2];
    let can_stop = |ids| kr_on(&cluster, &["broker", "can-stop", ids]).page();
    assert_eq!(can_stop("3"), "[exit 0]\nyes: node 3 can be stopped\n");
    insta::assert_snapshot!(can_stop("1,2"), @r"
    [exit 3]
    no: broker 3 is out of sync; without nodes 1,2, 1 partition would be offline; 1 partition would reject writes with acks=all; the quorum would have 1 healthy voter but needs 2

    TOPIC               PARTITION  REPLICAS  ISR AFTER  MIN ISR  EFFECT
    __consumer_offsets          0  1,2,3     3                2  under-min-isr
    __consumer_offsets          1  1,2,3                      2  offline
    ");
}

#[test]
fn broker_that_is_down_is_named_and_many_partitions_are_summed_up() {
    let cluster = cluster();
    cluster.state().add_topic("orders", 40);
    for index in 0..40 {
        let mut state = cluster.state();
        let partition = state.partition("orders", index);
        (partition.replicas, partition.isr, partition.leader) = (vec![1, 2, 4], vec![1, 2], 1);
    }

    insta::assert_snapshot!(kr_on(&cluster, &["broker", "can-stop", "1"]).page(), @r"
    [exit 3]
    no: broker 4 is already down; without node 1, 40 partitions would reject writes with acks=all

    TOPIC   PARTITIONS  MIN ISR  EFFECT
    orders          40        2  under-min-isr
    `-o wide` lists each partition
    ");
    let wide = kr_on(&cluster, &["broker", "can-stop", "1", "-o", "wide"]);
    assert_eq!(wide.stdout.matches("under-min-isr").count(), 40);
    assert_eq!(kr_on(&cluster, &["broker", "can-stop", "3"]).code, 0);
}

#[test]
fn replica_that_is_being_added_is_not_called_out_of_sync() {
    let cluster = cluster();
    cluster.state().partition("__consumer_offsets", 1).isr = vec![1, 2];
    cluster.state().adding.insert(("__consumer_offsets".to_owned(), 1), vec![3]);

    let ran = kr_on(&cluster, &["broker", "can-stop", "1"]);

    assert!(ran.stdout.starts_with("no: broker 3 is still copying for a reassignment; "), "{}", ran.page());
}

#[test]
fn wait_ends_when_the_replica_has_caught_up() {
    let cluster = cluster();
    cluster.state().partition("__consumer_offsets", 1).isr = vec![1, 2];
    // The configs are the last request of a check.
    script(&cluster, |seen, state| {
        if seen.header.api_key == 32 {
            state.partition("__consumer_offsets", 1).isr = vec![1, 2, 3];
        }
        None
    });
    let ran = kr_on(&cluster, &["broker", "can-stop", "1", "--wait", "2m"]);
    assert_eq!(ran.code, 0, "{}", ran.page());
    assert!(
        ran.stderr
            .starts_with("waiting; no: broker 3 is out of sync; without node 1, 1 partition would reject"),
        "{}",
        ran.stderr
    );
}

#[test]
fn partition_with_a_single_replica_ends_the_wait_unless_it_is_accepted() {
    let cluster = cluster();
    cluster.state().add_topic("scratch", 1);
    cluster.state().partition("scratch", 0).replicas = vec![1];
    cluster.state().partition("scratch", 0).isr = vec![1];
    let args = ["broker", "can-stop", "1", "--wait", "1h", "--allow-unavoidable"];
    let refused = kr_on(&cluster, &args[..5]);
    assert!(refused.code == 3 && refused.stderr.contains("--allow-unavoidable"), "{}", refused.page());
    let accepted = kr_on(&cluster, &args);
    assert!(accepted.code == 0 && accepted.stdout.contains("although 1 partition"), "{}", accepted.page());
}

#[test]
fn broker_that_does_not_answer_is_not_in_sync_but_may_be_stopped_itself() {
    let cluster = cluster();
    script(&cluster, |seen, _| {
        (seen.node == 3 && seen.header.api_key == API_VERSIONS).then_some(Reply::Close)
    });
    let can_stop = |id| kr_on(&cluster, &["broker", "can-stop", id]);
    assert_eq!((can_stop("1").code, can_stop("3").code), (3, 0));
    cluster.state().config_defaults.insert("min.insync.replicas".to_owned(), "1".to_owned());
    let ran = can_stop("1");
    assert_eq!((ran.code, ran.stdout.as_str()), (4, "unknown: cannot confirm that node 1 can be stopped\n"));
}

#[test]
fn answer_is_unknown_without_a_controller() {
    let cluster = cluster();
    cluster.script(|seen, _| (seen.header.api_key == DESCRIBE_QUORUM).then_some(Reply::Close));
    let ran = kr_on(&cluster, &["broker", "can-stop", "1", "-o", "jsonpath=$.items[0].can_stop"]);
    assert!(ran.code == 4 && ran.stderr.contains("no controller answers"), "{}", ran.page());
}

#[test]
fn answer_is_unknown_if_topics_or_their_configs_are_hidden() {
    for (rights, code) in [
        (ALL, 0),
        (Rights { describes_topic: |name| name == "orders", ..ALL }, 5),
        (Rights { describes_configs: false, ..ALL }, 5),
    ] {
        let cluster = cluster_with(&[29]);
        cluster.state().add_topic("orders", 1);
        cluster.state().config_defaults.insert("min.insync.replicas".to_owned(), "1".to_owned());
        cluster.script(move |seen, _| Some(respond(seen, answer(&request(seen), rights)?)));
        let ran = kr_on(&cluster, &["broker", "can-stop", "1", "--allow-unavoidable", "--wait", "2m"]);
        assert_eq!(ran.code, code, "{}", ran.page());
    }
}
