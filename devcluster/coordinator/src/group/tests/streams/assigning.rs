//! Tasks that move between members.

use std::collections::BTreeSet;

use kr_wire::error_code::ErrorCode;
use kr_wire::messages::offset_commit_request::{OffsetCommitRequestPartition, OffsetCommitRequestTopic};
use kr_wire::messages::{OffsetCommitRequest, StreamsGroupHeartbeatRequest};

use super::{Heartbeat, TOPICS, immediately_with, name, tasks};
use crate::group::tests::Rig;
use crate::{GroupRequest, GroupResponse};

#[test]
fn task_moves_after_its_owner_has_revoked_it() {
    let mut rig = Rig::with_word_count();
    let (all, _) = rig.streams_heartbeat_ok(Heartbeat::join("a")).tasks.unwrap();
    let outcome = rig.streams_heartbeat_ok(Heartbeat::join("b"));
    assert_eq!((outcome.epoch, outcome.tasks), (3, Some(Default::default())), "all tasks are in use");

    let outcome = rig.streams_heartbeat_ok(Heartbeat::quiet("a", 2).owning(&all, &[]));
    let (kept, _) = outcome.tasks.unwrap();
    assert_eq!((outcome.epoch, kept.len()), (2, 4));
    assert_eq!(rig.streams_heartbeat_ok(Heartbeat::quiet("b", 3)).tasks, None, "the owner has not confirmed");
    assert_eq!(rig.streams_heartbeat_ok(Heartbeat::quiet("a", 2).owning(&kept, &[])).epoch, 3);

    let (moved, _) = rig.streams_heartbeat_ok(Heartbeat::quiet("b", 3)).tasks.unwrap();
    let both: BTreeSet<&String> = kept.iter().chain(&moved).collect();
    assert_eq!((moved.len(), both.len()), (4, 8));
    assert_eq!(&*rig.describe_streams().group_state, "Stable");
}

#[test]
fn standby_tasks_run_in_other_processes() {
    let configs = immediately_with("streams.num.standby.replicas", "1");
    let mut rig = Rig::for_streams(&TOPICS.map(|topic| (topic, 2)), configs);
    let (active, standby) = rig.streams_heartbeat_ok(Heartbeat::join("a").process("one")).tasks.unwrap();
    assert_eq!((active.len(), standby.len()), (4, 0), "there is no second process");
    rig.streams_heartbeat_ok(Heartbeat::join("b").process("two"));
    // The members confirm their tasks until the assignment is stable.
    let mut members = [("a", 2, active, standby), ("b", 3, Vec::new(), Vec::new())];
    for _ in 0..4 {
        for (member, epoch, active, standby) in &mut members {
            let outcome = rig.streams_heartbeat_ok(Heartbeat::quiet(member, *epoch).owning(active, standby));
            *epoch = outcome.epoch;
            if let Some(tasks) = outcome.tasks {
                (*active, *standby) = tasks;
            }
        }
    }
    let [a, b] = members;
    // Only the second subtopology has state.
    let stateful = |tasks: &[String]| -> Vec<String> {
        tasks.iter().filter(|task| task.starts_with("1_")).cloned().collect()
    };
    assert_eq!((a.2.len(), b.2.len()), (2, 2));
    assert_eq!((stateful(&a.2), stateful(&b.2)), (b.3, a.3));
}

#[test]
fn restarted_member_gets_the_tasks_whose_state_it_has_on_disk() {
    let mut rig = Rig::with_word_count();
    let offsets = |partition| {
        kr_wire::messages::streams_group_heartbeat_request::TaskOffset::default()
            .with_subtopology_id("1".into())
            .with_partition(partition)
            .with_offset(100)
    };
    // Both members join in the same assignment.
    let delay = immediately_with("streams.initial.rebalance.delay.ms", "1000");
    rig.set_streams_topics(2, &TOPICS.map(|topic| (topic, 4)), delay);
    for (member, partitions) in [("a", [1, 2]), ("b", [0, 3])] {
        let mut heartbeat = Heartbeat::join(member);
        let request: &mut StreamsGroupHeartbeatRequest = &mut heartbeat.0;
        request.task_offsets = Some(partitions.map(offsets).into());
        rig.streams_heartbeat_ok(heartbeat);
    }
    rig.advance(1000);
    rig.replicate();
    for (member, expected) in [("a", ["1_1", "1_2"]), ("b", ["1_0", "1_3"])] {
        let (active, _) =
            rig.streams_heartbeat_ok(Heartbeat::quiet(member, 1).owning(&[], &[])).tasks.unwrap();
        assert!(tasks(&expected).iter().all(|task| active.contains(task)), "{member} has {active:?}");
    }
}

#[test]
fn endpoints_are_sent_with_their_partitions() {
    let mut rig = Rig::with_word_count();
    let (response, _) = rig.call_streams_heartbeat(Heartbeat::join("a").endpoint("one.example"));
    let endpoints = response.partitions_by_user_endpoint.unwrap();
    let active = &endpoints[0].active_partitions;
    assert_eq!((&*endpoints[0].user_endpoint.host, active.len()), ("one.example", 2));
    assert_eq!((active[0].topic.as_str(), &active[0].partitions), ("lines", &vec![0, 1, 2, 3]));
    let mut heartbeat = Heartbeat::quiet("a", response.member_epoch);
    heartbeat.0.endpoint_information_epoch = response.endpoint_information_epoch;
    assert_eq!(rig.call_streams_heartbeat(heartbeat).0.partitions_by_user_endpoint, None);
}

#[test]
fn commit_for_a_task_that_has_moved_is_rejected() {
    let mut rig = Rig::with_word_count();
    let (all, _) = rig.streams_heartbeat_ok(Heartbeat::join("a")).tasks.unwrap();
    rig.streams_heartbeat_ok(Heartbeat::join("b"));
    let (kept, _) = rig.streams_heartbeat_ok(Heartbeat::quiet("a", 2).owning(&all, &[])).tasks.unwrap();
    rig.streams_heartbeat_ok(Heartbeat::quiet("a", 2).owning(&kept, &[]));
    let mut commit = |task: &str, epoch| {
        let partition = OffsetCommitRequestPartition::default()
            .with_partition_index(task[2..].parse().unwrap())
            .with_committed_offset(5);
        let topic = if task.starts_with('0') { TOPICS[0] } else { TOPICS[1] };
        let topic =
            OffsetCommitRequestTopic::default().with_name(name(topic)).with_partitions(vec![partition]);
        let request = OffsetCommitRequest::default()
            .with_group_id(super::group_id("wc"))
            .with_member_id("a".into())
            .with_generation_id_or_member_epoch(epoch)
            .with_topics(vec![topic]);
        let token = rig.send_as(GroupRequest::OffsetCommit(request), 9);
        rig.replicate();
        match rig.answers.remove(&token) {
            Some(GroupResponse::OffsetCommit(response)) => {
                ErrorCode(response.topics[0].partitions[0].error_code)
            }
            other => panic!("{other:?}"),
        }
    };
    let moved = all.iter().find(|task| !kept.contains(task)).unwrap();
    assert_eq!(commit(&kept[0], 3), ErrorCode::NONE);
    assert_eq!(commit(&kept[0], 2), ErrorCode::NONE, "the member has had the task since epoch 2");
    assert_eq!(commit(moved, 2), ErrorCode::STALE_MEMBER_EPOCH);
    assert_eq!(commit(&kept[0], 4), ErrorCode::STALE_MEMBER_EPOCH);
}
