//! Tests of the election after all in-sync replicas crashed.

use std::time::Duration;

use kr_wire::ids::NodeId;
use kr_wire::messages::OffsetForLeaderEpochResponse;
use kr_wire::messages::offset_for_leader_epoch_response::{EpochEndOffset, OffsetForLeaderTopicResult};
use kr_wire::metadata_records::ClearElrRecord;

use super::{SESSION, TestCluster, name};

/// Leader epochs of a log, each with its end offset.
type Epochs = &'static [(i32, i64)];

/// Creates `t-0` on three brokers that all crash and register again. Broker 3 is the last known leader.
fn crashed() -> TestCluster {
    let mut cluster = TestCluster::with_elr();
    cluster.start_brokers(&[1, 2, 3]);
    cluster.create_topic("t", &[&[1, 2, 3]]);
    cluster.advance(SESSION);
    for broker in 1..=3 {
        let request = cluster.registration(broker, 0x2000 + broker as u128);
        assert_eq!(cluster.register(&request).error_code, 0);
    }
    let partition = cluster.partition("t", 0);
    assert_eq!((partition.leader, &*partition.last_known_elr), (None, &[NodeId(3)][..]));
    cluster
}

/// Lets these brokers send heartbeats and answer queries for some time. Returns the leader.
fn run(cluster: &mut TestCluster, logs: &[(i32, Epochs)], time: Duration) -> Option<i32> {
    let end = cluster.now.mono + time;
    while cluster.now.mono < end {
        for (broker, _) in logs {
            let heartbeat = cluster.heartbeat_of(*broker);
            cluster.send_heartbeat(&heartbeat);
        }
        cluster.tick();
        for (broker, request) in cluster.controller.take_log_queries() {
            let asked = request.topics[0].partitions[0].leader_epoch;
            let response = logs.iter().find(|(id, _)| *id == broker.0).map(|(_, epochs)| {
                let (epoch, end) =
                    epochs.iter().copied().rfind(|(epoch, _)| *epoch <= asked).unwrap_or((-1, 0));
                let answer = EpochEndOffset::default().with_leader_epoch(epoch).with_end_offset(end);
                let topic =
                    OffsetForLeaderTopicResult::default().with_topic(name("t")).with_partitions(vec![answer]);
                OffsetForLeaderEpochResponse::default().with_topics(vec![topic])
            });
            cluster.controller.log_ends_received(broker, response.as_ref(), cluster.now.mono);
        }
        cluster.advance(Duration::from_millis(100));
    }
    cluster.partition("t", 0).leader.map(|leader| leader.0)
}

const MOMENT: Duration = Duration::from_secs(1);

#[test]
fn replica_with_the_most_complete_log_leads() {
    let cases: [(&str, [Epochs; 3], i32); 6] = [
        ("equal logs", [&[(0, 50)], &[(0, 50)], &[(0, 50)]], 3),
        ("the last leader lost its tail", [&[(0, 50)], &[(0, 45)], &[(0, 40)]], 1),
        ("the last leader lost everything", [&[(0, 10)], &[(0, 50)], &[]], 2),
        ("the last leader lost an epoch", [&[(0, 45)], &[(0, 30), (1, 40)], &[(0, 20)]], 2),
        ("a longer log lacks the last epoch", [&[(0, 90)], &[(0, 30)], &[(0, 30), (1, 40)]], 3),
        ("a later epoch replaced committed records", [&[(0, 30), (1, 90)], &[(0, 30)], &[(0, 40)]], 3),
    ];
    for (case, [first, second, third], leader) in cases {
        let logs = [(1, first), (2, second), (3, third)];
        assert_eq!(run(&mut crashed(), &logs, MOMENT), Some(leader), "{case}");
    }
}

#[test]
fn election_waits_one_session_for_a_replica_that_does_not_return() {
    let mut cluster = crashed();
    let logs: [(i32, Epochs); 2] = [(2, &[(0, 50)]), (3, &[(0, 40)])];
    assert_eq!(run(&mut cluster, &logs, SESSION - MOMENT), None);
    assert_eq!(run(&mut cluster, &logs, 2 * MOMENT), Some(2));
}

#[test]
fn replica_that_may_be_outdated_does_not_lead_without_the_last_known_leader() {
    let mut cluster = crashed();
    let logs: [(i32, Epochs); 3] = [(1, &[(0, 10)]), (2, &[(0, 10)]), (3, &[(0, 50)])];
    assert_eq!(run(&mut cluster, &logs[..2], 10 * SESSION), None);
    assert!(!cluster.image().expects_recovery(&cluster.partition("t", 0)));
    assert_eq!(run(&mut cluster, &logs, MOMENT), Some(3));
}

#[test]
fn all_replicas_are_compared_if_the_last_known_leader_was_cleared() {
    let mut cluster = crashed();
    cluster.append(vec![ClearElrRecord { topic_name: "t".to_owned() }.into()]);
    let logs: [(i32, Epochs); 3] = [(1, &[(0, 10)]), (3, &[(0, 20)]), (2, &[(0, 50)])];
    assert_eq!(run(&mut cluster, &logs[..2], 10 * SESSION), None);
    assert_eq!(run(&mut cluster, &logs, MOMENT), Some(2));
}

#[test]
fn kafkas_rule_elects_only_the_last_known_leader() {
    for (is_cleared, leader) in [(false, Some(3)), (true, None)] {
        let mut cluster = crashed();
        cluster.controller.config.compares_logs = false;
        if is_cleared {
            cluster.append(vec![ClearElrRecord { topic_name: "t".to_owned() }.into()]);
        }
        let logs: [(i32, Epochs); 3] = [(1, &[(0, 50)]), (2, &[(0, 50)]), (3, &[(0, 10)])];
        assert_eq!(run(&mut cluster, &logs, 2 * SESSION), leader);
    }
}
