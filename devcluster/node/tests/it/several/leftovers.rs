//! Tests of deletions that a follower misses or must remember.

use std::path::Path;
use std::time::Duration;

use kr_log::Disk;
use kr_node::Event;
use kr_wire::error_code::ErrorCode;

use super::bench::{Bench, Delivery};
use super::following::fetch;
use super::in_sync::{TOPIC, batch_request, partition, produce};
use crate::answers::recreated_topics::{delete_request, trim_request};

const SECOND: Duration = Duration::from_secs(1);

/// Creates the topic with some records, and returns its leader.
fn fill(bench: &mut Bench, records: usize) -> i32 {
    bench.create_topic(1, TOPIC);
    let leader = partition(bench, 1).leader_id.0;
    (0..records).for_each(|_| assert_eq!(produce(bench, leader, -1), ErrorCode::NONE));
    leader
}

/// Kills and starts all nodes. Returns the start and end offset of each replica.
fn offsets_after_crash(bench: &mut Bench) -> Vec<(i64, i64)> {
    (1..=3).for_each(|id| bench.kill(id));
    bench.run_for(SECOND);
    (1..=3).for_each(|id| bench.start_node(id));
    bench.run_until("all brokers are unfenced", |bench| (1..=3).all(|id| bench.is_unfenced(id)));

    let mut offsets = Vec::new();
    for id in 1..=3 {
        let node = bench.node(id).inspect();
        offsets.extend(
            node.replicas().map(|replica| (replica.log().start_offset().0, replica.log().end_offset().0)),
        );
    }
    offsets
}

#[test]
fn acknowledged_trim_survives_a_crash_on_every_replica() {
    let mut bench = Bench::start();
    let leader = fill(&mut bench, 5);
    bench.ask(leader, 2, &trim_request(TOPIC, 4));

    assert_eq!(offsets_after_crash(&mut bench), [(4, 5); 3]);
}

/// Trims the log inside its only batch, and lets a follower restart its empty log there. Returns that follower.
fn start_empty_follower_inside_a_batch(bench: &mut Bench, start: i64) -> i32 {
    let leader = fill(bench, 0);
    let follower = leader % 3 + 1;
    bench.kill(follower);
    bench.run_for(10 * SECOND);
    bench.ask(leader, 9, &batch_request(5, -1, SECOND));
    bench.ask(leader, 2, &trim_request(TOPIC, start));

    bench.intercept(move |asked| {
        let topics = fetch(asked).into_iter().flat_map(|fetch| fetch.topics);
        let wants_batch =
            topics.flat_map(|topic| topic.partitions).any(|wanted| wanted.fetch_offset.0 == start);
        if wants_batch { Delivery::Lost } else { Delivery::Arrives }
    });
    bench.start_node(follower);
    bench.run_for(SECOND);
    follower
}

#[test]
fn trim_inside_a_batch_survives_crashes_before_and_after_a_follower_copies_it() {
    for is_checkpoint_lost in [false, true] {
        let mut bench = Bench::start();
        let follower = start_empty_follower_inside_a_batch(&mut bench, 3);
        bench.kill(follower);
        if is_checkpoint_lost {
            bench.shorten_file(follower, "/data/log-start-offset-checkpoint", 3);
        }

        bench.intercept(|_| Delivery::Arrives);
        bench.start_node(follower);
        bench.run_for(10 * SECOND);

        assert_eq!(offsets_after_crash(&mut bench), [(3, 5); 3], "checkpoint lost: {is_checkpoint_lost}");
    }
}

#[test]
fn node_that_missed_a_deletion_drops_the_log_and_its_checkpoints() {
    let mut bench = Bench::start();
    let leader = fill(&mut bench, 5);
    bench.ask(leader, 2, &trim_request(TOPIC, 4));
    bench.pass(3, Event::Checkpoint);
    bench.run_for(SECOND);

    bench.kill(3);
    bench.run_for(SECOND);
    bench.ask(1, 5, &delete_request(TOPIC));
    bench.start_node(3);
    bench.run_until("the broker is unfenced", |bench| bench.is_unfenced(3));
    bench.run_for(SECOND);
    assert!(!bench.disk(3).exists(Path::new("/data/orders-0")));

    fill(&mut bench, 7);
    assert_eq!(offsets_after_crash(&mut bench), [(0, 7); 3]);
}

#[test]
fn replica_that_missed_a_trim_saves_it_before_it_rejoins_the_isr() {
    let mut bench = Bench::start();
    let leader = fill(&mut bench, 5);
    let follower = leader % 3 + 1;
    bench.kill(follower);
    bench.run_for(10 * SECOND);
    bench.ask(leader, 2, &trim_request(TOPIC, 4));

    // The leader gets only the fetch from before the follower has learned of the trim.
    let mut fetches = 0;
    bench.intercept(move |asked| {
        let is_fetch = asked.from == follower && fetch(asked).is_some();
        fetches += usize::from(is_fetch);
        if is_fetch && fetches > 1 { Delivery::Lost } else { Delivery::Arrives }
    });
    bench.start_node(follower);
    bench.run_for(SECOND);
    assert_eq!(partition(&mut bench, leader).isr_nodes.len(), 2);

    bench.intercept(|_| Delivery::Arrives);
    bench.run_for(10 * SECOND);
    assert_eq!(partition(&mut bench, leader).isr_nodes.len(), 3);
}
