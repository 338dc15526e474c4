//! Tests with two partitions that broker 1 leads, broker 2 follows, and broker 3 copies under a throttle of 1,000 B/s.

use kr_client::admin::Reassignment;
use kr_client::cluster_view::Partition;
use kr_wire::ids::PartitionId;

use super::*;
use crate::checks::tests::{healthy, nodes, orders, partition, settings};

/// Bytes that are written to each partition in one second, and bytes of each that broker 3 copies.
type Second = ([i64; 2], [i64; 2]);

const OVERLOADED: Second = ([2_000, 2_000], [0, 0]);
const GAINING: Second = ([100, 100], [300, 300]);

fn name(id: i32) -> TopicPartition {
    TopicPartition::new("orders", PartitionId(id))
}

fn throttled_move(rate: &str) -> Facts {
    let mut facts = healthy();
    orders(&mut facts).partitions =
        [0, 1].map(|id| Partition { isr: nodes(&[1, 2]), ..partition(id, &[1, 2, 3]) }).into();
    let moving = Reassignment { replicas: nodes(&[1, 2, 3]), adding: nodes(&[3]), removing: Vec::new() };
    *facts.under_way = [0, 1].map(|id| (name(id), moving.clone())).into();

    facts.nodes.throttled_leaders.insert("orders".to_owned(), "*".to_owned());
    facts.nodes.throttled.insert("orders".to_owned(), "0:3,1:3".to_owned());
    for configs in facts.nodes.configs.values_mut() {
        configs.extend(settings(&RATES.map(|key| (key, rate, true))));
    }
    facts
}

fn history(seconds: &[Second]) -> ThrottleHistory {
    let facts = throttled_move("1000");
    let mut history = ThrottleHistory::default();
    let mut sizes = ReplicaBytes::new();
    for (written, copied) in [([1_000_000; 2], [0; 2])].iter().chain(seconds) {
        for (broker, growths) in [(1, written), (2, written), (3, copied)] {
            for (id, growth) in (0..).zip(growths) {
                let size = sizes.entry((NodeId(broker), name(id))).or_default();
                *size = size.saturating_add_signed(*growth);
            }
        }
        history.observe(&facts, sizes.clone(), Duration::from_secs(1));
    }
    history
}

/// Returns the facts about a move that falls behind.
pub(crate) fn falling_behind() -> Facts {
    let mut facts = throttled_move("1000");
    facts.nodes.throttle_shortfall = history(&[OVERLOADED; 4]).shortfall();
    facts
}

#[test]
fn writes_above_the_throttle_get_a_rate_for_both_sides() {
    let shortfall = history(&[OVERLOADED; 4]).shortfall().unwrap();
    assert_eq!((shortfall.broker, shortfall.rate, shortfall.needed_rate), (NodeId(1), 1_000, 8_000));

    let [with_plan, without_plan] = shortfall.advice();
    assert!(with_plan.contains("--throttle 16KiB/s"), "{with_plan}");
    assert!(without_plan.contains("set 1 leader.replication.throttled.rate=16384"), "{without_plan}");
    assert!(without_plan.contains("set 3 follower.replication.throttled.rate=16384"), "{without_plan}");
}

#[test]
fn advised_rate_covers_writes_that_have_just_risen() {
    let seconds = [OVERLOADED, OVERLOADED, OVERLOADED, ([16_000; 2], [0; 2])];
    assert_eq!(history(&seconds).shortfall().unwrap().advised_rate, 128 * 1024);
}

#[test]
fn follower_in_sync_uses_up_the_rate_of_the_leader() {
    assert_eq!(history(&[([400, 400], [100, 100]); 4]).shortfall().unwrap().needed_rate, 1_600);
}

#[test]
fn move_that_the_throttle_lets_finish_has_no_shortfall() {
    for (case, second) in [
        ("gains slowly", ([240, 240], [260, 260])),
        ("one partition waits for its turn", ([100, 100], [800, 0])),
        ("the throttle is not enforced", ([2_000, 2_000], [9_000, 0])),
        ("stalls for another reason", ([100, 100], [0, 0])),
    ] {
        assert_eq!(history(&[second; 8]).shortfall(), None, "{case}");
    }
}

#[test]
fn large_fetches_are_a_shortfall_only_if_they_copy_less_than_is_written() {
    let with_fetch = |bytes| history(&[OVERLOADED, ([2_000; 2], [bytes; 2]), OVERLOADED, OVERLOADED]);
    assert_eq!(with_fetch(6_500).shortfall(), None);
    assert!(with_fetch(3_000).shortfall().is_some());
}

#[test]
fn burst_is_no_shortfall_at_any_time() {
    for before in 0..20 {
        let seconds = [vec![GAINING; before], vec![([90_000; 2], [0; 2]); 3], vec![GAINING; 20]].concat();
        for end in 0..seconds.len() {
            assert_eq!(history(&seconds[..end]).shortfall(), None, "{before}, {end}");
        }
    }
}

#[test]
fn shortfall_outlasts_the_deletion_of_a_segment() {
    let seconds = [vec![OVERLOADED; 10], vec![([-500_000; 2], [0; 2])]].concat();
    assert!(history(&seconds).shortfall().is_some());
}

#[test]
fn shortfall_ends_with_a_higher_throttle_or_an_unknown_size() {
    let after = |rate: &str, answering: i32| {
        let mut history = history(&[OVERLOADED; 16]);
        let mut sizes = history.sizes.clone().unwrap();
        sizes.retain(|(broker, _), _| broker.0 <= answering);
        history.observe(&throttled_move(rate), sizes, Duration::from_secs(1));
        history.shortfall()
    };

    assert!(after("1000", 3).is_some());
    assert_eq!(after("16384", 3), None);
    assert_eq!(after("1000", 2), None);
}

#[test]
fn only_an_overloaded_throttle_needs_more_observations() {
    assert!(history(&[]).is_undecided() && history(&[OVERLOADED; 3]).is_undecided());
    assert!(!history(&[GAINING]).is_undecided() && !history(&[OVERLOADED; 4]).is_undecided());
}
