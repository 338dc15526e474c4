//! Tests with metadata logs that cannot be followed. A frozen controller keeps its connections open without responding.
//! The poller must find its successor by asking the brokers, without waiting for a request timeout.

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use kr_client::{Client, ErrorCode, Options};
use kr_monitor::cluster_update::ClusterUpdate;
use kr_monitor::event::{Change, Event};
use kr_monitor::poller::observer::{self, LogMessage};
use kr_monitor::poller::{self, PollOptions, PollerCommand};
use kr_monitor::snapshot::{Observation, Source, UnknownReason};
use kr_test_support::fake::{FakeCluster, Reply, Seen};
use kr_wire::batch::BatchBuilder;
use kr_wire::control::{self, ControlRecord, LeaderChange};
use kr_wire::fetch::{FetchPartitionResponse, FetchRequest, FetchResponse, FetchTopicResponse};
use kr_wire::ids::{BrokerEpoch, LeaderEpoch, NodeId, Offset, TopicId};
use kr_wire::leader_hint::CurrentLeader;
use kr_wire::message::StrBytes;
use kr_wire::messages::describe_quorum_response::{Listener, Node, PartitionData, TopicData};
use kr_wire::messages::{BrokerId, DescribeQuorumResponse, TopicName};
use kr_wire::metadata_records::{
    BrokerRegistrationChangeRecord, FencedChange, MetadataRecord, RegisterBrokerRecord,
};
use kr_wire::topic_ref::TopicRef;
use tokio::sync::mpsc;
use tokio::time::timeout;

use super::polling::respond;

const LEADER_TIMEOUT: Duration = Duration::from_secs(30);
const FETCH: i16 = 1;
const DESCRIBE_QUORUM: i16 = 55;
const METADATA_VERSION: i16 = 27;
/// Log end offset of controller 1, and first offset written by controller 2.
const STOPPED_AT: Offset = Offset(3);

/// Response of a broker about the leader of the quorum.
fn quorum(leader: i32, epoch: i32, addresses: &[SocketAddr]) -> DescribeQuorumResponse {
    let partition = PartitionData::default()
        .with_leader_id(BrokerId(leader))
        .with_leader_epoch(epoch)
        .with_high_watermark(STOPPED_AT.0);
    let topic = TopicData::default()
        .with_topic_name(TopicName(StrBytes::from_static_str("__cluster_metadata")))
        .with_partitions(vec![partition]);
    let node = |(id, address): (i32, &SocketAddr)| {
        let listener = Listener::default()
            .with_name(StrBytes::from_static_str("CONTROLLER"))
            .with_host(StrBytes::from_string(address.ip().to_string()))
            .with_port(address.port());
        Node::default().with_node_id(BrokerId(id)).with_listeners(vec![listener])
    };
    DescribeQuorumResponse::default()
        .with_topics(vec![topic])
        .with_nodes((1..).zip(addresses).map(node).collect())
}

/// Returns the broker registrations written by controller 1.
fn registrations() -> bytes::Bytes {
    let mut builder = BatchBuilder::new(Offset(0)).leader_epoch(LeaderEpoch(4));
    for id in 1..=3 {
        let broker = RegisterBrokerRecord {
            broker_id: NodeId(id),
            broker_epoch: BrokerEpoch(7),
            ..Default::default()
        };
        let record = MetadataRecord::from(broker);
        builder.push(1000, None, Some(&record.encode(record.version_for(METADATA_VERSION))), &[]);
    }
    builder.build()
}

/// Returns a registration with an unsupported version.
fn later_registration() -> bytes::Bytes {
    let record = MetadataRecord::from(RegisterBrokerRecord::default());
    let mut builder = BatchBuilder::new(Offset(0)).leader_epoch(LeaderEpoch(4));
    for _ in 0..STOPPED_AT.0 {
        builder.push(1000, None, Some(&record.encode(record.last_version() + 1)), &[]);
    }
    builder.build()
}

/// Returns a record that unfences broker 2, which is fenced when it registers.
fn unfencing() -> bytes::Bytes {
    let change = BrokerRegistrationChangeRecord {
        broker_id: NodeId(2),
        broker_epoch: BrokerEpoch(7),
        fenced: FencedChange::Unfence,
        ..Default::default()
    };
    let record = MetadataRecord::from(change);
    let mut builder = BatchBuilder::new(STOPPED_AT).leader_epoch(LeaderEpoch(4));
    builder.push(2000, None, Some(&record.encode(record.version_for(METADATA_VERSION))), &[]);
    builder.build()
}

/// Returns the first record of controller 2.
fn election() -> bytes::Bytes {
    let leader =
        ControlRecord::LeaderChange(LeaderChange { leader_id: NodeId(2), ..LeaderChange::default() });
    control::control_batch(STOPPED_AT, LeaderEpoch(5), 2000, &[leader])
}

/// Returns the records of the log from an offset on, or no response at the end of the log.
fn fetched(seen: &Seen<'_>, log: fn() -> bytes::Bytes) -> Reply {
    let request = FetchRequest::decode(seen.header.api_version, seen.body).unwrap();
    let from = request.topics[0].partitions[0].fetch_offset;
    let (records, end, epoch) = match (seen.node, from) {
        (1, Offset(0)) => (log(), STOPPED_AT, 4),
        (2, STOPPED_AT) => (election(), STOPPED_AT + 1, 5),
        _ => return Reply::Silence,
    };
    part(seen, records, end, epoch)
}

/// Returns records of the log with the responding node as leader.
fn part(seen: &Seen<'_>, records: bytes::Bytes, end: Offset, epoch: i32) -> Reply {
    let leader = CurrentLeader { leader: Some(NodeId(seen.node)), epoch: Some(LeaderEpoch(epoch)) };
    let partition = FetchPartitionResponse {
        error: ErrorCode::NONE,
        high_watermark: Some(end),
        log_start_offset: Some(Offset(0)),
        current_leader: leader,
        records: Some(records),
        ..FetchPartitionResponse::default()
    };
    let topics =
        vec![FetchTopicResponse { topic: TopicRef::Id(TopicId::METADATA), partitions: vec![partition] }];
    let response = FetchResponse { topics, ..FetchResponse::default() };
    Reply::Raw(response.encode(seen.header.correlation_id, seen.header.api_version).unwrap().concat())
}

/// Starts three nodes. Controller 1 is the leader until it is frozen, then controller 2. With `tells_where` false,
/// brokers do not report the controller's address.
fn start(log: fn() -> bytes::Bytes, tells_where: bool) -> (FakeCluster, Arc<AtomicBool>) {
    let cluster = FakeCluster::start(3);
    let addresses: Vec<SocketAddr> =
        cluster.bootstrap().iter().map(|address| address.parse().unwrap()).collect();
    let is_frozen = Arc::new(AtomicBool::new(false));
    let frozen = Arc::clone(&is_frozen);
    cluster.script(move |seen, _| {
        let is_frozen = frozen.load(Ordering::Relaxed);
        match seen.header.api_key {
            _ if is_frozen && seen.node == 1 => Some(Reply::Silence),
            DESCRIBE_QUORUM if !is_frozen => Some(respond(seen, quorum(1, 4, &addresses).into())),
            DESCRIBE_QUORUM => {
                let known = if tells_where { &addresses[..] } else { &[] };
                Some(respond(seen, quorum(2, 5, known).into()))
            }
            FETCH => Some(fetched(seen, log)),
            _ => None,
        }
    });
    (cluster, is_frozen)
}

/// Starts a poller for a cluster and returns its messages.
fn polled(cluster: &FakeCluster) -> (mpsc::Receiver<ClusterUpdate>, mpsc::UnboundedSender<PollerCommand>) {
    let mut options = Options::unguarded();
    options.set_bootstrap(&cluster.bootstrap()).unwrap();
    let (sender, receiver) = mpsc::channel(64);
    let (wants, intents) = mpsc::unbounded_channel();
    kr_test_support::clock::start();
    tokio::spawn(poller::run(PollOptions::new(options), intents, sender));
    (receiver, wants)
}

/// Returns the first controller change among the events, and its source.
fn controller(events: &[Event]) -> Option<(Option<NodeId>, Option<LeaderEpoch>, Source)> {
    events.iter().find_map(|event| match &event.change {
        Change::Controller { to, to_epoch, .. } => Some((*to, *to_epoch, event.source)),
        _ => None,
    })
}

#[tokio::test]
async fn successor_of_a_frozen_controller_is_found_before_any_timeout() {
    let (cluster, is_frozen) = start(registrations, true);
    // The timeouts are longer than this test waits.
    let hour = Duration::from_secs(3600);
    let mut options = Options { request_timeout: hour, timeout: hour, ..Options::unguarded() };
    options.set_bootstrap(&cluster.bootstrap()).unwrap();
    let (sender, mut receiver) = mpsc::channel(64);
    kr_test_support::clock::start();
    tokio::spawn(observer::run(Client::connect(options).await.unwrap(), sender));
    let listening = timeout(LEADER_TIMEOUT, async {
        loop {
            match receiver.recv().await.expect("the observer is running") {
                LogMessage::Caught { .. } => is_frozen.store(true, Ordering::Relaxed),
                LogMessage::Events(events) | LogMessage::Changed { events, .. } => {
                    if let Some(found) = controller(&events) {
                        return found;
                    }
                }
                _ => {}
            }
        }
    });
    let found = listening.await.expect("the next controller is found");
    assert_eq!(found, (Some(NodeId(2)), Some(LeaderEpoch(5)), Source::MetadataLog));
    assert!(is_frozen.load(Ordering::Relaxed), "controller 1 was followed first");
}

/// When the user goes back to an event, the recording must already contain the state after it.
#[tokio::test]
async fn changed_state_is_reported_before_its_event() {
    let (cluster, _) = start(registrations, true);
    let addresses: Vec<SocketAddr> =
        cluster.bootstrap().iter().map(|address| address.parse().unwrap()).collect();
    let is_known = Arc::new(AtomicBool::new(false));
    let may_change = Arc::clone(&is_known);
    cluster.script(move |seen, _| match seen.header.api_key {
        DESCRIBE_QUORUM => Some(respond(seen, quorum(1, 4, &addresses).into())),
        FETCH => {
            let request = FetchRequest::decode(seen.header.api_version, seen.body).unwrap();
            Some(match request.topics[0].partitions[0].fetch_offset {
                STOPPED_AT if may_change.load(Ordering::Relaxed) => {
                    part(seen, unfencing(), STOPPED_AT + 1, 4)
                }
                STOPPED_AT => part(seen, bytes::Bytes::new(), STOPPED_AT, 4),
                _ => fetched(seen, registrations),
            })
        }
        _ => None,
    });
    let (mut receiver, _wants) = polled(&cluster);
    let listening = timeout(LEADER_TIMEOUT, async {
        let mut in_service = Vec::new();
        loop {
            match receiver.recv().await.expect("the poller is running") {
                ClusterUpdate::Observed(Observation::Cluster(seen)) => {
                    let brokers = seen.value.brokers.iter().filter(|broker| !broker.is_fenced);
                    in_service = brokers.map(|broker| broker.id).collect();
                    is_known.store(true, Ordering::Relaxed);
                }
                ClusterUpdate::Events(events)
                    if events.iter().any(|e| matches!(e.change, Change::Unfence(_))) =>
                {
                    return in_service;
                }
                _ => {}
            }
        }
    });
    assert_eq!(listening.await.expect("the event is reported"), [NodeId(2)]);
}

/// Otherwise the changes of these records would be missing. The brokers are polled instead.
#[tokio::test]
async fn log_with_records_of_a_later_kafka_is_not_followed() {
    let (cluster, _) = start(later_registration, true);
    let mut options = Options::unguarded();
    options.set_bootstrap(&cluster.bootstrap()).unwrap();
    let (sender, mut receiver) = mpsc::channel(64);
    kr_test_support::clock::start();
    tokio::spawn(observer::run(Client::connect(options).await.unwrap(), sender));
    let first = timeout(LEADER_TIMEOUT, receiver.recv())
        .await
        .expect("the loss is reported")
        .expect("the observer is running");
    assert!(matches!(first, LogMessage::Lost(UnknownReason::Unsupported(_))), "{first:?}");
}

/// While the log is unavailable, the state of the quorum is used.
#[tokio::test]
async fn controller_change_is_reported_without_the_log() {
    let (cluster, is_frozen) = start(registrations, false);
    let (mut receiver, _wants) = polled(&cluster);
    let listening = timeout(LEADER_TIMEOUT, async {
        let (mut has_quorum, mut has_log) = (false, false);
        loop {
            match receiver.recv().await.expect("the poller is running") {
                ClusterUpdate::Observed(Observation::Quorum(_)) => has_quorum = true,
                ClusterUpdate::Observed(Observation::Topics(seen)) => {
                    has_log |= seen.source == Source::MetadataLog
                }
                ClusterUpdate::Events(events) => {
                    if let Some(found) = controller(&events) {
                        return found;
                    }
                }
                _ => {}
            }
            is_frozen.fetch_or(has_quorum && has_log, Ordering::Relaxed);
        }
    });
    let found = listening.await.expect("the next controller is reported");
    assert_eq!(found, (Some(NodeId(2)), Some(LeaderEpoch(5)), Source::Quorum));
}
