//! Tests of the events that are derived from polls.

use proptest::prelude::*;

use super::*;
use crate::snapshot::{Broker, ObservedValue, QuorumReplica, Topics};

fn nodes(ids: &[i32]) -> Vec<NodeId> {
    ids.iter().copied().map(NodeId).collect()
}

/// Leader, leader epoch and ISR of a partition.
type Part = (Option<i32>, i32, Vec<i32>);

fn topic(name: &str, parts: &[Part]) -> Arc<TopicColumns> {
    let mut columns = TopicColumns::new(name, None, false);
    for (leader, epoch, isr) in parts {
        columns.push(Partition {
            leader: leader.map(NodeId),
            epoch: Some(LeaderEpoch(*epoch)),
            replicas: &nodes(&[1, 2, 3]),
            isr: &nodes(isr),
            offline: &[],
        });
    }
    Arc::new(columns)
}

fn all(at: i64, topics: Vec<Arc<TopicColumns>>) -> Observation {
    let topics = Topics { is_complete: true, topics, gone: Vec::new() };
    Observation::Topics(ObservedValue::new(topics, Time(at), Source::Metadata))
}

fn quorum(at: i64, leader: Option<i32>, epoch: i32) -> Observation {
    let voter = |id| QuorumReplica {
        id: NodeId(id),
        directory: None,
        end: None,
        last_fetch: None,
        last_caught_up: None,
        address: None,
    };
    let quorum = Quorum {
        leader: leader.map(NodeId),
        epoch: Some(LeaderEpoch(epoch)),
        high_watermark: None,
        voters: (1..=3).map(voter).collect(),
        observers: Vec::new(),
    };
    Observation::Quorum(ObservedValue::new(Ok(quorum), Time(at), Source::Quorum))
}

fn cluster(at: i64, brokers: &[(i32, bool)]) -> Observation {
    let broker = |(id, is_fenced): &(i32, bool)| Broker {
        id: NodeId(*id),
        address: "".into(),
        rack: None,
        is_fenced: *is_fenced,
        epoch: None,
    };
    let cluster = Cluster {
        id: None,
        mode: None,
        release: None,
        metadata_version: None,
        zookeeper_controller: None,
        brokers: brokers.iter().map(broker).collect(),
    };
    Observation::Cluster(ObservedValue::new(cluster, Time(at), Source::Cluster))
}

#[test]
fn first_poll_has_no_events() {
    let mut infer = EventDetector::default();
    assert_eq!(infer.observe(&all(1, vec![topic("t", &[(Some(1), 3, vec![1, 2])])])), []);
    assert_eq!(infer.observe(&quorum(1, Some(1), 5)), []);
    assert_eq!(infer.observe(&cluster(1, &[(1, false)])), []);
}

#[test]
fn an_epoch_jump_is_one_event_with_both_ends() {
    let mut infer = EventDetector::default();
    infer.observe(&all(1000, vec![topic("t", &[(Some(1), 3, vec![1, 2, 3])])]));
    let events = infer.observe(&all(2000, vec![topic("t", &[(Some(2), 6, vec![2, 3])])]));
    assert_eq!(events.len(), 2);
    assert!(
        events
            .iter()
            .all(|e| e.when == EventTime::Between(Time(1000), Time(2000)) && e.batch == events[0].batch)
    );
    let Change::Leader { from_epoch, to_epoch, is_unclean, .. } = &events[0].change else { panic!() };
    assert_eq!((from_epoch.unwrap().0, to_epoch.unwrap().0), (3, 6));
    assert_eq!(*is_unclean, None, "unknown for several elections");
    let Change::IsrShrink(change) = &events[1].change else { panic!() };
    assert_eq!((&change.from, &change.to), (&nodes(&[1, 2, 3]), &nodes(&[2, 3])));
}

#[test]
fn one_step_within_the_isr_is_clean() {
    let mut infer = EventDetector::default();
    infer.observe(&all(1, vec![topic("t", &[(Some(1), 3, vec![1, 2])])]));
    let events = infer.observe(&all(2, vec![topic("t", &[(Some(2), 4, vec![1, 2])])]));
    assert!(matches!(events[..], [Event { change: Change::Leader { is_unclean: Some(false), .. }, .. }]));
}

fn partition_on(replicas: &[i32], leader: Option<i32>, epoch: i32, isr: &[i32]) -> Arc<TopicColumns> {
    let mut columns = TopicColumns::new("t", None, false);
    columns.push(Partition {
        leader: leader.map(NodeId),
        epoch: Some(LeaderEpoch(epoch)),
        replicas: &nodes(replicas),
        isr: &nodes(isr),
        offline: &[],
    });
    Arc::new(columns)
}

/// Polls a partition twice and returns whether the election in between was unclean.
fn election(before: Arc<TopicColumns>, now: Arc<TopicColumns>) -> Option<bool> {
    let mut infer = EventDetector::default();
    infer.observe(&all(1, vec![before]));
    let events = infer.observe(&all(2, vec![now]));
    let unclean = events.iter().find_map(|event| match event.change {
        Change::Leader { is_unclean, .. } => Some(is_unclean),
        _ => None,
    });
    unclean.expect("a leader change was found")
}

#[test]
fn election_is_unclean_only_if_two_polls_prove_it() {
    let on = partition_on;
    let replicas = &[1, 2, 3];
    let offline = || on(replicas, None, 4, &[1]);
    assert_eq!(election(offline(), on(replicas, Some(2), 5, &[2])), Some(true));
    assert_eq!(election(offline(), on(replicas, Some(1), 5, &[1])), Some(false));
    // There may have been several elections.
    assert_eq!(election(offline(), on(replicas, Some(2), 6, &[2])), None);
    // The ISR may have grown before the leader changed.
    assert_eq!(election(on(replicas, Some(1), 4, &[1]), on(replicas, Some(2), 5, &[2])), None);
    // Eligible replicas may lead.
    assert_eq!(election(on(replicas, None, 4, &[]), on(replicas, Some(2), 5, &[2])), None);
    // End of a reassignment.
    assert_eq!(election(on(&[4, 1], Some(1), 4, &[1]), on(&[4], Some(4), 5, &[4])), None);
}

#[test]
fn isr_is_never_empty_while_replicas_are_replaced() {
    let mut infer = EventDetector::default();
    infer.observe(&all(1, vec![partition_on(&[1, 2], Some(1), 4, &[1, 2])]));
    let events = infer.observe(&all(2, vec![partition_on(&[3, 4], Some(3), 5, &[3, 4])]));
    let isrs: Vec<_> = events
        .iter()
        .filter_map(|event| match &event.change {
            Change::IsrExpand(isr) | Change::IsrShrink(isr) => Some((isr.from.clone(), isr.to.clone())),
            _ => None,
        })
        .collect();
    let all = nodes(&[1, 2, 3, 4]);
    assert_eq!(isrs, [(nodes(&[1, 2]), all.clone()), (all, nodes(&[3, 4]))]);
}

#[test]
fn outdated_response_causes_no_event() {
    let mut infer = EventDetector::default();
    infer.observe(&all(1, vec![topic("t", &[(Some(2), 4, vec![2])])]));
    assert_eq!(infer.observe(&all(2, vec![topic("t", &[(Some(1), 3, vec![1, 2])])])), []);
    assert_eq!(
        infer.known_state().topics.get("t").unwrap().partition(PartitionId(0)).unwrap().leader,
        Some(NodeId(2))
    );
    infer.observe(&quorum(1, Some(1), 9));
    assert_eq!(infer.observe(&quorum(2, Some(3), 8)), []);
    assert_eq!(infer.known_state().quorum.as_ref().unwrap().leader, Some(NodeId(1)));
}

#[test]
fn interval_starts_at_the_last_poll_of_the_topic() {
    let mut infer = EventDetector::default();
    infer.observe(&all(
        1000,
        vec![topic("a", &[(Some(1), 1, vec![1])]), topic("b", &[(Some(1), 1, vec![1])])],
    ));
    let one =
        Topics { is_complete: false, topics: vec![topic("a", &[(Some(1), 1, vec![1])])], gone: Vec::new() };
    infer.observe(&Observation::Topics(ObservedValue::new(one, Time(4000), Source::Metadata)));
    let events = infer.observe(&all(
        5000,
        vec![topic("a", &[(Some(2), 2, vec![1])]), topic("b", &[(Some(2), 2, vec![1])])],
    ));
    let whens: Vec<EventTime> = events.iter().map(|event| event.when).collect();
    assert_eq!(
        whens,
        [EventTime::Between(Time(4000), Time(5000)), EventTime::Between(Time(1000), Time(5000))]
    );
}

#[test]
fn controller_change_includes_time_without_controller() {
    let mut infer = EventDetector::default();
    infer.observe(&quorum(1000, Some(1), 41));
    infer.observe(&quorum(2000, None, 41));
    infer.observe(&quorum(3000, None, 41));
    let events = infer.observe(&quorum(4100, Some(3), 42));
    let [Event { change: Change::Controller { to, without, .. }, .. }] = &events[..] else {
        panic!("{events:?}")
    };
    assert_eq!((*to, *without), (Some(NodeId(3)), Some(Duration::from_millis(3100))));
}

#[test]
fn fenced_broker_returns() {
    let mut infer = EventDetector::default();
    infer.observe(&cluster(1, &[(1, false), (2, false)]));
    let fenced = infer.observe(&cluster(2, &[(1, false), (2, true), (3, false)]));
    let kinds: Vec<&str> = fenced.iter().map(|event| event.change.kind().word()).collect();
    assert_eq!(kinds, ["FENCE", "BROKER"]);
    let back = infer.observe(&cluster(3, &[(1, false), (2, false), (3, false)]));
    assert!(matches!(back[..], [Event { change: Change::Unfence(_), .. }]));
}

#[test]
fn controller_of_a_cluster_with_zookeeper_has_no_epoch() {
    let looked = |at, controller: i32| {
        let Observation::Cluster(mut seen) = cluster(at, &[(1, false), (2, false)]) else { unreachable!() };
        seen.value.mode = Some(Mode::ZooKeeper);
        seen.value.zookeeper_controller = Some(NodeId(controller));
        Observation::Cluster(seen)
    };
    let mut infer = EventDetector::default();
    assert_eq!(infer.observe(&looked(1, 1)), []);
    let events = infer.observe(&looked(2, 2));
    let [Event { change: Change::Controller { from, to, to_epoch, .. }, .. }] = &events[..] else {
        panic!("{events:?}")
    };
    assert_eq!((*from, *to, *to_epoch), (Some(NodeId(1)), Some(NodeId(2)), None));
}

#[test]
fn following_the_log_suppresses_events_but_updates_the_snapshot() {
    let mut infer = EventDetector::default();
    infer.observe(&all(1, vec![topic("t", &[(Some(1), 3, vec![1])])]));
    infer.set_exact(true);
    assert_eq!(infer.observe(&all(2, vec![topic("t", &[(Some(2), 4, vec![1])])])), []);
    infer.set_exact(false);
    assert_eq!(infer.observe(&all(3, vec![topic("t", &[(Some(2), 4, vec![1])])])), []);
}

#[test]
fn groups_of_an_unreachable_coordinator_are_not_deleted() {
    let group = |id: &str, state: &str| Group {
        id: id.into(),
        group_type: None,
        state: Some(state.into()),
        coordinator: NodeId(1),
    };
    let seen = |at, groups: Vec<Group>, gaps: Vec<UnknownReason>| {
        Observation::Groups(ObservedValue::new((groups, gaps), Time(at), Source::Groups))
    };
    let mut infer = EventDetector::default();
    infer.observe(&seen(1, vec![group("a", "Stable"), group("b", "Stable")], vec![]));
    assert_eq!(infer.observe(&seen(2, vec![group("a", "Stable")], vec![UnknownReason::NotAsked])), []);
    // A group that appears when its coordinator responds again is not new either.
    let events = infer.observe(&seen(3, vec![group("a", "Empty"), group("c", "Stable")], vec![]));
    let told: Vec<&str> = events
        .iter()
        .map(|event| match &event.change {
            Change::Group { id, .. } => &**id,
            _ => "?",
        })
        .collect();
    assert_eq!(told, ["a", "b"]);
}

#[test]
fn time_without_observations_is_an_event() {
    let mut infer = EventDetector::default();
    infer.observe(&quorum(1000, Some(1), 5));
    infer.lost(&Arc::from("no broker responds"));
    infer.lost(&Arc::from("another reason"));
    let events = infer.observe(&quorum(9000, Some(1), 5));
    assert_eq!(events.len(), 1);
    assert_eq!(events[0].when, EventTime::Between(Time(1000), Time(9000)));
    assert_eq!(events[0].change, Change::Blind { reason: "no broker responds".into() });
    assert_eq!(infer.observe(&quorum(9500, Some(1), 5)), []);
}

/// Part of a snapshot that events can reproduce: ISRs as sets, without offline replicas.
type Leaderships = BTreeMap<Arc<str>, Vec<(Option<NodeId>, Option<LeaderEpoch>, Vec<NodeId>)>>;

fn leaderships(picture: &KnownState) -> Leaderships {
    let row = |(_, row): (PartitionId, Partition<'_>)| {
        let mut isr = row.isr.to_vec();
        isr.sort_unstable();
        (row.leader, row.epoch, isr)
    };
    let topic = |topic: &Arc<TopicColumns>| (Arc::clone(&topic.name), topic.partitions().map(row).collect());
    picture.topics.iter().map(topic).collect()
}

fn part() -> impl Strategy<Value = Part> {
    let isr = proptest::sample::subsequence(vec![1, 2, 3], 0..=3).prop_shuffle();
    (proptest::option::of(1..4), 0..6, isr)
}

fn shape() -> impl Strategy<Value = BTreeMap<u8, Vec<Part>>> {
    proptest::collection::btree_map(0u8..4, proptest::collection::vec(part(), 2), 0..4)
}

proptest! {
    /// Applying the events of all polls to the first snapshot results in the last one.
    #[test]
    fn applying_events_to_the_first_snapshot_gives_the_last(looks in proptest::collection::vec(shape(), 1..8)) {
        let mut infer = EventDetector::default();
        let mut applied: Option<KnownState> = None;
        for (at, look) in (0..).zip(looks) {
            let topics = look.iter().map(|(name, parts)| topic(&format!("t{name}"), parts)).collect();
            let known: Vec<Arc<str>> = infer.known_state().topics.iter().map(|topic| Arc::clone(&topic.name)).collect();
            let events = infer.observe(&all(at, topics));
            // All events of a poll have the same interval and number, because their order is unknown.
            for pair in events.windows(2) {
                prop_assert_eq!(pair[0].when, pair[1].when);
                prop_assert_eq!(pair[0].batch, pair[1].batch);
            }
            // Epochs never go down.
            for event in &events {
                if let Change::Leader { from_epoch, to_epoch, .. } = &event.change {
                    prop_assert!(to_epoch >= from_epoch);
                }
            }
            let applied = applied.get_or_insert_with(|| infer.known_state().clone());
            for event in &events {
                applied.apply(&event.change);
            }
            // The event for a new topic contains only its number of partitions.
            let (mut left, mut right) = (leaderships(applied), leaderships(infer.known_state()));
            prop_assert_eq!(left.keys().collect::<Vec<_>>(), right.keys().collect::<Vec<_>>());
            left.retain(|name, _| known.contains(name));
            right.retain(|name, _| known.contains(name));
            prop_assert_eq!(left, right);
            *applied = infer.known_state().clone();
        }
    }
}
