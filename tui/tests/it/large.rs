//! Test data: a cluster with 100,000 partitions in 10,000 topics, and 30 brokers, of which one has been fenced for
//! three hours.

use std::sync::Arc;

use kr_client::admin::TopicPartition;
use kr_monitor::cluster_update::ClusterUpdate;
use kr_monitor::event::{BrokerChange, Change, Event, EventTime, IsrChange};
use kr_monitor::requests::TrafficSummary;
use kr_monitor::snapshot::{
    Broker, Cluster, Mode, Observation, ObservedValue, Partition, Quorum, QuorumReplica, Source, Time,
    TopicColumns, Topics,
};
use kr_monitor::state::ClusterState;
use kr_tui::model::msg::Msg;
use kr_tui::model::{Model, Settings};
use kr_tui::theme::{Glyphs, Palette, Theme};
use kr_tui::update::update;
use kr_wire::ids::{LeaderEpoch, NodeId, Offset, PartitionId};
use kr_wire::message::StrBytes;
use kr_wire::messages::metadata_response::{MetadataResponsePartition, MetadataResponseTopic};
use kr_wire::messages::{BrokerId, MetadataResponse, TopicName};

/// 2026-11-21 12:04:31 UTC.
pub const NOW: Time = Time(1_795_262_671_000);

const BROKERS: i32 = 30;
const FENCED: NodeId = NodeId(17);

fn replicas(topic: i32, partition: i32) -> Vec<NodeId> {
    let first = topic * 7 + partition;
    (0..3).map(|index| NodeId((first + index * (1 + topic % 9)) % BROKERS + 1)).collect()
}

/// Returns a topic with ten partitions in the given leader epoch.
pub fn topic(number: i32, epoch: i32) -> Arc<TopicColumns> {
    let mut columns =
        TopicColumns::new(format!("events.region-{}.stream-{number:05}", number % 7), None, false);
    for partition in 0..10 {
        let replicas = replicas(number, partition);
        let isr: Vec<NodeId> = replicas.iter().copied().filter(|id| *id != FENCED).collect();
        columns.push(Partition {
            leader: isr.first().copied(),
            epoch: Some(LeaderEpoch(epoch + partition)),
            replicas: &replicas,
            isr: &isr,
            offline: &[],
        });
    }
    Arc::new(columns)
}

/// Returns all topics.
pub fn topics(at: Time) -> ObservedValue<Topics> {
    let mut topics: Vec<_> = (0..10_000).map(|number| topic(number, 3)).collect();
    topics.sort_by(|a, b| a.name.cmp(&b.name));
    ObservedValue::new(Topics { is_complete: true, topics, gone: Vec::new() }, at, Source::Metadata)
}

/// Returns a Metadata response with these topics. The topic at index `moved` has a different leader epoch.
pub fn answer(topics: impl Iterator<Item = TopicColumns>, moved: usize) -> MetadataResponse {
    let ids = |nodes: &[NodeId]| nodes.iter().map(|id| BrokerId(id.0)).collect::<Vec<_>>();
    let topic = |(index, topic): (usize, TopicColumns)| {
        let partition = |(number, row): (PartitionId, Partition<'_>)| {
            MetadataResponsePartition::default()
                .with_partition_index(number.0)
                .with_leader_id(BrokerId(NodeId::to_wire(row.leader)))
                .with_leader_epoch(LeaderEpoch::to_wire(row.epoch) + i32::from(index == moved))
                .with_replica_nodes(ids(row.replicas))
                .with_isr_nodes(ids(row.isr))
        };
        MetadataResponseTopic::default()
            .with_name(Some(TopicName(StrBytes::from_string(topic.name.to_string()))))
            .with_partitions(topic.partitions().map(partition).collect())
    };
    MetadataResponse::default().with_topics(topics.enumerate().map(topic).collect())
}

/// Response of the quorum at a time.
pub fn quorum(at: Time) -> Msg {
    let replica = |id: i32| QuorumReplica {
        id: NodeId(id),
        directory: None,
        end: Some(Offset(at.0 / 500)),
        last_fetch: Some(Time(at.0 - 9)),
        last_caught_up: Some(Time(at.0 - 9)),
        address: None,
    };
    let quorum = Quorum {
        leader: Some(NodeId(103)),
        epoch: Some(LeaderEpoch(42)),
        high_watermark: Some(Offset(at.0 / 500)),
        voters: (101..=103).map(replica).collect(),
        observers: (1..=BROKERS).map(replica).collect(),
    };
    Msg::Cluster(ClusterUpdate::Observed(Observation::Quorum(ObservedValue::new(
        Ok(quorum),
        at,
        Source::Quorum,
    ))))
}

fn cluster(at: Time) -> Msg {
    let broker = |id: i32| Broker {
        id: NodeId(id),
        address: format!("10.0.0.{id}:9092").into(),
        rack: Some(format!("r{}", id % 3).into()),
        is_fenced: NodeId(id) == FENCED,
        epoch: None,
    };
    let cluster = Cluster {
        id: Some("5L6g3nShT-eMCtK--X86sw".into()),
        mode: Some(Mode::KRaft),
        release: Some("4.1".into()),
        metadata_version: Some(27),
        zookeeper_controller: None,
        brokers: (1..=BROKERS).map(broker).collect(),
    };
    Msg::Cluster(ClusterUpdate::Observed(Observation::Cluster(ObservedValue::new(
        cluster,
        at,
        Source::Cluster,
    ))))
}

/// Returns the events of the fenced broker and the 10,000 ISRs that shrank with it.
fn events(at: Time) -> Msg {
    let event = |change| Event {
        when: EventTime::At(Time(at.0 - 10_800_000)),
        source: Source::MetadataLog,
        offset: Some(Offset(9)),
        batch: 9,
        change,
    };
    let mut events = vec![event(Change::Fence(BrokerChange { broker: FENCED, epoch: None }))];
    for (number, partition) in
        (0..10_000).flat_map(|number| (0..10).map(move |partition| (number, partition)))
    {
        let from = replicas(number, partition);
        if !from.contains(&FENCED) {
            continue;
        }
        let to = from.iter().copied().filter(|id| *id != FENCED).collect();
        let name = format!("events.region-{}.stream-{number:05}", number % 7);
        let topic_partition = TopicPartition::new(name, PartitionId(partition));
        events.push(event(Change::IsrShrink(IsrChange {
            topic_partition,
            from,
            to,
            epoch: Some(LeaderEpoch(4)),
        })));
    }
    Msg::Cluster(ClusterUpdate::Events(events))
}

/// Returns a core that has received this data.
pub fn model(columns: u16, rows: u16) -> Model {
    let settings = Settings { cluster: "prod-eu".to_owned(), ..Settings::default() };
    let theme = Theme { palette: Palette::Dark, glyphs: Glyphs::Unicode, has_256: true };
    let mut model = Model::new(settings, theme, ClusterState::default());
    let traffic =
        TrafficSummary { requests: 8, bytes: 90_000, budget: 1_000_000, ..TrafficSummary::default() };
    let script = [
        Msg::Resize { columns, rows },
        Msg::Tick(NOW),
        cluster(NOW),
        quorum(Time(NOW.0 - 1000)),
        quorum(NOW),
        Msg::Cluster(ClusterUpdate::Observed(Observation::Topics(topics(NOW)))),
        events(NOW),
        Msg::Cluster(ClusterUpdate::Traffic(traffic)),
    ];
    for msg in script {
        update(&mut model, msg);
    }
    model
}
