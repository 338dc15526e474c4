//! Tests of the patience with nodes that the cluster knows to work.

use std::collections::BTreeSet;
use std::time::Duration;

use kr_node::{Event, NodeConfig, Profile};
use kr_wire::ids::NodeId;

use super::bench::Bench;
use super::in_sync::{TOPIC, partition, produce};

const STALL: Duration = Duration::from_secs(40);

fn nodes(ids: impl IntoIterator<Item = i32>) -> BTreeSet<NodeId> {
    ids.into_iter().map(NodeId).collect()
}

fn start(configure: fn(&mut NodeConfig)) -> Bench {
    let mut bench = Bench::start_with(|config| {
        config.working_nodes = nodes(1..=3);
        configure(config);
    });
    bench.create_topic(1, TOPIC);
    bench
}

fn epoch(bench: &Bench, id: i32) -> i32 {
    bench.node(id).status().quorum.epoch.0
}

#[test]
fn starved_nodes_cause_no_election_and_stay_in_the_isr() {
    let mut bench = start(|_| {});
    let before = partition(&mut bench, 1);
    for starved in [&[1][..], &[2], &[3], &[2, 3], &[1, 2, 3]] {
        starved.iter().for_each(|id| bench.starve(*id));
        if !starved.contains(&before.leader_id.0) {
            assert!(produce(&mut bench, before.leader_id.0, 1).is_ok());
        }
        bench.run_for(STALL);
        starved.iter().for_each(|id| bench.resume(*id));
        bench.run_for(Duration::from_secs(1));
        assert_eq!(partition(&mut bench, 1), before, "{starved:?}");
        assert_eq!([1, 2, 3].map(|id| epoch(&bench, id)), [1; 3], "{starved:?}");
    }
}

#[test]
fn silent_node_is_replaced_as_soon_as_it_is_known_to_have_a_fault() {
    let mut bench = start(|_| {});
    bench.starve(1);
    bench.run_for(STALL);
    [2, 3].into_iter().for_each(|id| bench.pass(id, Event::WorkingNodes(nodes([2, 3]))));
    bench.run_for(Duration::from_secs(2));
    assert!(epoch(&bench, 2) > 1);
    assert!(!partition(&mut bench, 2).isr_nodes.iter().any(|id| id.0 == 1));
}

#[test]
fn explicit_timeouts_and_the_real_profile_count_all_silence() {
    let explicit: fn(&mut NodeConfig) = |config| {
        config.properties.insert("broker.session.timeout.ms".to_owned(), "5000".to_owned());
    };
    for configure in [explicit, |config| config.profile = Profile::Real] {
        let mut bench = start(configure);
        let controller =
            (1..=3).find(|id| bench.node(*id).status().active_controller).expect("one is active");
        let starved = controller % 3 + 1;
        bench.starve(starved);
        let mut is_in_sync_after = |seconds| {
            bench.run_for(Duration::from_secs(seconds));
            partition(&mut bench, controller).isr_nodes.iter().any(|id| id.0 == starved)
        };
        assert!(is_in_sync_after(4) && !is_in_sync_after(6));
    }
}
