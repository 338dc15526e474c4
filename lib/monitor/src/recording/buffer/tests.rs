//! Tests of the buffer: recorded messages are restored at any time, and an idle cluster needs little memory.

use std::time::Duration;

use kr_client::admin::TopicPartition;
use kr_health::nodes::{Certificate, NodeFacts};
use kr_wire::ids::{LeaderEpoch, NodeId, Offset, PartitionId};
use proptest::prelude::*;

use super::*;
use crate::cluster_update::ClusterUpdate;
use crate::event::{Change, Event, EventTime};
use crate::recording::playback::PlaybackPosition;
use crate::requests::TrafficSummary;
use crate::snapshot::external::ExternalObservation;
use crate::snapshot::unrecorded::{Readers, UnrecordedObservation};
use crate::snapshot::{
    Broker, BrokerPulse, Cluster, HiddenLists, Observation, ObservedValue, Partition, PartitionEnds, Quorum,
    QuorumReplica, Source, TopicColumns, Topics, UnknownReason,
};

fn topic(name: &str, leader: i32, epoch: i32) -> Arc<TopicColumns> {
    let mut columns = TopicColumns::new(name, None, false);
    let nodes: Vec<NodeId> = (1..=3).map(NodeId).collect();
    for _ in 0..3 {
        columns.push(Partition {
            leader: Some(NodeId(leader)),
            epoch: Some(LeaderEpoch(epoch)),
            replicas: &nodes,
            isr: &nodes,
            offline: &[],
        });
    }
    Arc::new(columns)
}

fn topics(at: i64, topics: Vec<Arc<TopicColumns>>) -> RecordedMessage {
    let topics = Topics { is_complete: true, topics, gone: Vec::new() };
    RecordedMessage::Cluster(ClusterUpdate::Observed(Observation::Topics(ObservedValue::new(
        topics,
        Time(at),
        Source::Metadata,
    ))))
}

fn ends(at: i64, end: i64) -> RecordedMessage {
    let ends = PartitionEnds {
        topic_partition: TopicPartition::new("t", PartitionId(0)),
        high_watermark: Ok(Offset(end)),
        start: Err(UnknownReason::NotAsked),
        ends: vec![
            (NodeId(1), Ok(Offset(end))),
            (NodeId(2), Err(UnknownReason::Unreachable("broker 2".into()))),
        ],
    };
    RecordedMessage::Cluster(ClusterUpdate::Observed(Observation::Ends(ObservedValue::new(
        vec![ends],
        Time(at),
        Source::ListOffsets,
    ))))
}

fn cluster(at: i64, is_fenced: bool) -> RecordedMessage {
    let broker = |id| Broker { id: NodeId(id), address: "h:1".into(), rack: None, is_fenced, epoch: None };
    let cluster = Cluster {
        id: Some("c".into()),
        mode: None,
        release: None,
        metadata_version: Some(27),
        zookeeper_controller: None,
        brokers: vec![broker(1), broker(2), broker(3)],
    };
    RecordedMessage::Cluster(ClusterUpdate::Observed(Observation::Cluster(ObservedValue::new(
        cluster,
        Time(at),
        Source::Cluster,
    ))))
}

fn quorum(at: i64) -> RecordedMessage {
    let replica = |id: i32| QuorumReplica {
        id: NodeId(id),
        directory: Some("5L6g3nShT-eMCtK--X86sw".into()),
        end: Some(Offset(at / 500)),
        last_fetch: Some(Time(at - 7 * i64::from(id))),
        last_caught_up: Some(Time(at - 7 * i64::from(id))),
        address: Some(format!("127.0.0.1:1909{id}").into()),
    };
    let quorum = Quorum {
        leader: Some(NodeId(1)),
        epoch: Some(LeaderEpoch(4)),
        high_watermark: Some(Offset(at / 500)),
        voters: (1..=3).map(replica).collect(),
        observers: Vec::new(),
    };
    RecordedMessage::Cluster(ClusterUpdate::Observed(Observation::Quorum(ObservedValue::new(
        Ok(quorum),
        Time(at),
        Source::Quorum,
    ))))
}

fn event(at: i64, batch: u64) -> RecordedMessage {
    let change = Change::TopicDeleted { topic: "gone".into() };
    let when = EventTime::Between(Time(at - 1), Time(at));
    RecordedMessage::Cluster(ClusterUpdate::Events(vec![Event {
        when,
        source: Source::Metadata,
        offset: None,
        batch,
        change,
    }]))
}

fn hidden(at: i64, value: i32) -> RecordedMessage {
    let hidden =
        HiddenLists { topics: Some(value.to_string().into()), groups: None, sees_only_own_topics: false };
    RecordedMessage::Cluster(ClusterUpdate::Observed(Observation::Hidden(ObservedValue::new(
        hidden,
        Time(at),
        Source::Metadata,
    ))))
}

fn new() -> RecordingBuffer {
    RecordingBuffer::new(usize::MAX, RecordedState::default())
}

fn messages(buffer: &RecordingBuffer) -> Vec<(Time, RecordedMessage)> {
    let mut head = buffer.head();
    std::iter::from_fn(|| head.read(buffer).unwrap()).collect()
}

#[test]
fn recorded_messages_are_restored() {
    let mut buffer = new();
    let told = [
        RecordedMessage::Tick(Time(999)),
        cluster(1000, false),
        topics(1001, vec![topic("a", 1, 1), topic("b", 1, 1)]),
        ends(1002, 5),
        topics(1003, vec![topic("a", 2, 2), topic("c", 1, 1)]),
        event(1004, 7),
        RecordedMessage::Paste("isr<rf".to_owned()),
        topics(1005, vec![topic("a", 2, 2), topic("c", 1, 1)]),
    ];
    for (at, msg) in (1000..).map(Time).zip(&told) {
        buffer.record(at, msg);
    }
    buffer.close();
    let expected: Vec<_> = (1000..).map(Time).zip(told).collect();
    assert_eq!(messages(&buffer), expected);
    assert_eq!(buffer.span(), Some((Time(1000), Time(1007))));
}

#[test]
fn diagnosis_is_restored_from_a_later_base() {
    let mut state = RecordedState::default();
    state.fold(hidden(1, 7));
    let mut buffer = RecordingBuffer::new(usize::MAX, state);
    buffer.record(Time(5), &RecordedMessage::Tick(Time(5)));
    let shown = buffer.state_at(PlaybackPosition::at(Time(5))).unwrap();
    assert_eq!(shown.cluster_state.diagnosis.hidden.topics.as_deref(), Some("7"));
}

#[test]
fn migration_is_restored_from_a_later_base() {
    let mut state = RecordedState::default();
    state.cluster_state.migration.is_dual_write = true;
    let mut buffer = RecordingBuffer::new(usize::MAX, state);
    buffer.record(Time(5), &RecordedMessage::Tick(Time(5)));
    assert!(buffer.state_at(PlaybackPosition::at(Time(5))).unwrap().cluster_state.is_migrating());
}

#[test]
fn unrecorded_update_does_not_shift_the_times_of_later_messages() {
    let mut buffer = new();
    buffer.record(Time(1000), &RecordedMessage::Tick(Time(1000)));
    let readers = UnrecordedObservation::Readers(Readers::default());
    buffer.record(Time(1500), &RecordedMessage::Cluster(ClusterUpdate::Unrecorded(Time(1500), readers)));
    buffer.record(Time(2000), &RecordedMessage::Tick(Time(2000)));
    buffer.close();
    assert_eq!(messages(&buffer), [1000, 2000].map(|at| (Time(at), RecordedMessage::Tick(Time(at)))));
}

#[test]
fn event_can_be_shown_without_later_ones_of_the_same_time() {
    let mut buffer = new();
    buffer.record(Time(1000), &event(1000, 1));
    buffer.record(Time(1000), &event(1000, 2));
    buffer.record(Time(1000), &cluster(1000, true));
    let shown = buffer.state_at(PlaybackPosition { at: Time(1000), event: Some(0) }).unwrap();
    assert_eq!((shown.cluster_state.events_seen, shown.cluster_state.cluster.is_some()), (1, false));
    assert!(buffer.state_at(PlaybackPosition::at(Time(1000))).unwrap().cluster_state.cluster.is_some());
}

/// Records an hour of an idle cluster with three nodes, while a list is displayed.
#[test]
fn idle_hour_needs_less_than_a_megabyte() {
    let mut buffer = new();
    let many: Vec<_> = (0..100).map(|index| topic(&format!("topic-{index}"), 1, 1)).collect();
    for second in 0..3600_i64 {
        let at = second * 1000;
        let noise = second * 7919 % 1009;
        buffer.record(Time(at), &RecordedMessage::Tick(Time(at)));
        buffer.record(Time(at + 3), &quorum(at + 3));
        buffer.record(Time(at + 5), &topics(at + 5, many.clone()));
        buffer.record(Time(at + 6), &ends(at + 6, 5));
        if second % 2 == 0 {
            for id in 1..=3 {
                let round_trip = Ok(Duration::from_micros(200 + (noise * i64::from(id)).unsigned_abs()));
                let pulse = BrokerPulse { id: NodeId(id), applied: Ok(Offset(at / 500)), round_trip };
                let seen = ObservedValue::new(vec![pulse], Time(at + 7), Source::ApiVersions);
                buffer.record(
                    Time(at + 7),
                    &RecordedMessage::Cluster(ClusterUpdate::Observed(Observation::Pulses(seen))),
                );
            }
        }
        if second % 5 == 0 {
            buffer.record(Time(at + 8), &cluster(at + 8, false));
        }
        let bytes = 4000 + noise.unsigned_abs();
        let traffic = TrafficSummary { requests: 5, bytes, budget: 1_000_000, ..TrafficSummary::default() };
        buffer.record(Time(at + 9), &RecordedMessage::Cluster(ClusterUpdate::Traffic(traffic)));
    }
    buffer.close();
    assert!(buffer.len() < 1_000_000, "{} bytes", buffer.len());
}

#[test]
fn full_buffer_drops_its_beginning() {
    let mut buffer = RecordingBuffer::new(300_000, RecordedState::default());
    for index in 0..40_000_i64 {
        buffer.record(Time(index * 1000), &ends(index * 1000, index * 7919 % 104_729));
    }
    buffer.close();
    assert!(buffer.len() <= 300_000, "{}", buffer.len());
    let (first, last) = buffer.span().unwrap();
    assert!(first > Time(0) && last == Time(39_999_000));
    // An earlier time shows the beginning, and both ends can be shown.
    assert!(buffer.state_at(PlaybackPosition::at(Time(5))).unwrap().cluster_state.ends.len() == 1);
    assert!(buffer.state_at(PlaybackPosition::at(last)).unwrap().cluster_state.ends.len() == 1);
}

#[test]
fn damaged_bytes_are_an_error_without_panic() {
    let mut buffer = new();
    buffer.record(Time(0), &topics(0, vec![topic("t", 1, 1)]));
    buffer.record(Time(1), &event(1, 1));
    buffer.close();
    let frame = buffer.frames[0].clone();
    for index in 0..frame.bytes.len() {
        for flip in [0x01, 0x80, 0xff] {
            let mut damaged = frame.clone();
            damaged.bytes[index] ^= flip;
            let buffer = RecordingBuffer::of_frames(vec![damaged]);
            let mut head = buffer.head();
            // Some damage only changes values. None may cause a panic or use much memory.
            while let Ok(Some(_)) = head.read(&buffer) {}
        }
    }
}

#[test]
fn frames_are_unchanged_after_serialization() {
    let mut buffer = new();
    buffer.record(Time(5), &cluster(5, true));
    buffer.close();
    for frame in &buffer.frames {
        assert_eq!(Frame::of_bytes(&frame.to_bytes()).as_ref(), Ok(frame));
    }
    assert_eq!(Frame::of_bytes(&[0, 1, 2]), Err(RecordingError::Bytes));
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    /// Showing a moment gives the same state as processing all messages up to it.
    #[test]
    fn state_at_a_moment_equals_replay(
        steps in proptest::collection::vec((0u8..6, 0i32..4, 1i64..900_000), 1..60),
        moment in 0.0f64..1.0,
    ) {
        let mut buffer = new();
        let mut all: Vec<(Time, RecordedMessage)> = Vec::new();
        let (mut at, mut shape) = (0, std::collections::BTreeMap::from([("a", 1), ("b", 1)]));
        for (index, (kind, value, pause)) in (0..).zip(steps) {
            at += pause;
            let msg = match kind {
                0 => {
                    if value == 0 { shape.remove("b"); } else { shape.insert("b", value); }
                    topics(at, shape.iter().map(|(name, leader)| topic(name, *leader, index)).collect())
                }
                1 => cluster(at, value > 1),
                2 => ends(at, i64::from(index)),
                3 => quorum(at),
                4 => hidden(at, value),
                _ => event(at, 0),
            };
            buffer.record(Time(at), &msg);
            all.push((Time(at), msg));
        }
        #[expect(clippy::cast_possible_truncation, clippy::cast_precision_loss, reason = "any moment is suitable")]
        let moment = Time((at as f64 * moment) as i64);
        let shown = buffer.state_at(PlaybackPosition::at(moment)).unwrap();
        let mut state = RecordedState::default();
        // Moments before the first message show its base.
        let first = all[0].0;
        for (_, msg) in all.into_iter().filter(|(time, _)| *time <= moment) {
            state.fold(msg);
        }
        state.cluster_state.now = moment;
        state.cluster_state.settle();
        prop_assert!(*shown.cluster_state == state.cluster_state || moment < first && shown.cluster_state.cluster.is_none());
    }
}

#[test]
fn replay_has_the_alarms_of_the_context_the_workers_and_the_nodes() {
    let mut state = RecordedState::default();
    let expectations = Arc::make_mut(&mut state.cluster_state.external.expectations);
    expectations.max_lag.insert("billing".to_owned(), Duration::from_secs(60));
    let expired = Certificate { subject: "CN=kafka".to_owned(), from_ms: 0, until_ms: 1 };
    let nodes = NodeFacts { certificates: [(NodeId(1), expired)].into(), ..NodeFacts::default() };
    let updates = [
        ClusterUpdate::External(ExternalObservation::Connectors(Err(UnknownReason::Unreachable(
            "refused".into(),
        )))),
        ClusterUpdate::Observed(Observation::Nodes(Box::new(ObservedValue::new(
            (nodes, None),
            Time(10),
            Source::Probe,
        )))),
    ];
    let mut buffer = RecordingBuffer::new(usize::MAX, state);
    for update in updates {
        buffer.record(Time(10), &RecordedMessage::Cluster(update));
    }
    // The second moment is restored from a new base.
    buffer.keep_fresh(true);
    buffer.record(Time(20), &RecordedMessage::Tick(Time(20)));

    for at in [10, 20] {
        let replayed = buffer.state_at(PlaybackPosition::at(Time(at))).unwrap().cluster_state;
        let kinds: Vec<_> = replayed.alarms().iter().map(|alarm| alarm.kind.name()).collect();
        assert_eq!(kinds, ["connect-down", "expiring-certificate"]);
        assert_eq!(replayed.external, buffer.state().cluster_state.external);
    }
}

#[test]
fn recording_without_external_inputs_says_what_it_lacks() {
    let mut entries = Vec::new();
    stored::write_entry(0, RecordedEntry::Base(Box::default()), &mut entries);
    let bytes = zstd::encode_all(&entries[..], LEVEL).unwrap();
    let frame = Frame { kind: FrameKind::Base, first: Time(0), last: Time(0), events: 0, bytes };

    let replayed = RecordingBuffer::of_frames(vec![frame]).state_at(PlaybackPosition::at(Time(0))).unwrap();

    assert!(replayed.cluster_state.verdict_gaps().concat().contains("lacks connectors, declared groups"));
}

#[test]
fn base_with_an_impossible_count_of_events_is_damage() {
    for (events_seen, is_valid) in [(7, true), (u64::MAX, false)] {
        let mut state = RecordedState::default();
        state.cluster_state.events_seen = events_seen;
        let mut buffer = RecordingBuffer::new(1 << 20, state);
        buffer.record(Time(1), &RecordedMessage::Tick(Time(1)));
        buffer.close();
        assert_eq!(buffer.head().read(&buffer).is_ok(), is_valid, "{events_seen}");
    }
}
