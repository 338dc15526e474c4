//! Tests of the poller: its observations, events, failures and requests.

use std::sync::Arc;
use std::time::Duration;

use kr_client::admin::TopicPartition;
use kr_client::{Client, ErrorCode, Options};
use kr_monitor::cluster_update::ClusterUpdate;
use kr_monitor::event::{Change, Event, EventTime};
use kr_monitor::poller::displayed::DisplayedContent;
use kr_monitor::poller::{self, DataRequest, PollOptions, PollerCommand, requests};
use kr_monitor::snapshot::unrecorded::UnrecordedObservation;
use kr_monitor::snapshot::{Mode, Observation, PartitionEnds, Time, UnknownReason};
use kr_test_support::fake::{FakeCluster, Reply, Seen, batch};
use kr_test_support::machine::CLOSED_ADDRESS;
use kr_wire::compression::Codec;
use kr_wire::ids::{LeaderEpoch, NodeId, Offset, PartitionId};
use kr_wire::message::{self, RequestKind, ResponseKind};
use kr_wire::messages::offset_for_leader_epoch_response::{EpochEndOffset, OffsetForLeaderTopicResult};
use kr_wire::messages::*;
use tokio::sync::mpsc;
use tokio::time::timeout;

/// Deadline for operations that are normally fast.
const LEADER_TIMEOUT: Duration = Duration::from_secs(30);

const OFFSET_FOR_LEADER_EPOCH: i16 = 23;
const DESCRIBE_ACLS: i16 = 29;

struct Polled {
    receiver: mpsc::Receiver<ClusterUpdate>,
    wants: mpsc::UnboundedSender<PollerCommand>,
}

fn poll(bootstrap: &[String]) -> Polled {
    let mut client = Options { connect_timeout: Duration::from_secs(60), ..Options::unguarded() };
    client.set_bootstrap(bootstrap).unwrap();
    let (sender, receiver) = mpsc::channel(64);
    let (wants, intents) = mpsc::unbounded_channel();
    kr_test_support::clock::start();
    tokio::spawn(poller::run(PollOptions::new(client), intents, sender));
    Polled { receiver, wants }
}

impl Polled {
    /// Waits for a matching message.
    async fn wait<T>(&mut self, what: &str, mut find: impl FnMut(ClusterUpdate) -> Option<T>) -> T {
        let mut seen = Vec::new();
        let found = timeout(LEADER_TIMEOUT, async {
            loop {
                let update = self.receiver.recv().await.expect("the poller is running");
                seen.push(format!("{update:?}").chars().take(200).collect::<String>());
                if let Some(found) = find(update) {
                    return found;
                }
            }
        });
        match found.await {
            Ok(found) => found,
            Err(_) => panic!("{what} was not received, only: {seen:#?}"),
        }
    }

    async fn observed<T>(&mut self, what: &str, mut find: impl FnMut(Observation) -> Option<T>) -> T {
        let find = |update| match update {
            ClusterUpdate::Observed(seen) => find(seen),
            _ => None,
        };
        self.wait(what, find).await
    }

    async fn event(&mut self, what: &str, is_it: impl Fn(&Change) -> bool) -> Event {
        let find = |update| match update {
            ClusterUpdate::Events(events) => events.into_iter().find(|event| is_it(&event.change)),
            _ => None,
        };
        self.wait(what, find).await
    }
}

pub fn respond(seen: &Seen<'_>, response: ResponseKind) -> Reply {
    let header = seen.header;
    let frame =
        message::encode_response(header.correlation_id, header.api_key, header.api_version, &response);
    Reply::Raw(frame.unwrap().concat())
}

#[tokio::test]
async fn leader_change_is_an_event_with_an_interval() {
    let cluster = FakeCluster::start(2);
    cluster.state().add_topic("t", 2);
    let mut polled = poll(&cluster.bootstrap());
    let topics = polled
        .observed("all topics", |seen| match seen {
            Observation::Topics(seen) => Some(seen.value),
            _ => None,
        })
        .await;
    assert!(topics.is_complete);
    assert_eq!(topics.topics[0].len(), 2);
    {
        let mut state = cluster.state();
        let partition = state.partition("t", 1);
        (partition.leader, partition.epoch) = (1, 4);
        partition.isr = vec![1];
    }
    let event = polled.event("the leader", |change| matches!(change, Change::Leader { .. })).await;
    let EventTime::Between(from, to) = event.when else { panic!("{event:?}") };
    assert!(from <= to && to.since(from) < Duration::from_secs(20));
    let Change::Leader { topic_partition, from, to, .. } = event.change else { unreachable!() };
    assert_eq!((topic_partition.partition, from, to), (PartitionId(1), Some(NodeId(2)), Some(NodeId(1))));
}

#[tokio::test]
async fn unreachable_cluster_is_reported_and_found_when_it_returns() {
    let address = CLOSED_ADDRESS.to_string();
    let mut polled = poll(&[address]);
    for _ in 0..2 {
        let failure = polled
            .wait("the failure", |update| match update {
                ClusterUpdate::Failed(failure) => Some(failure),
                _ => None,
            })
            .await;
        assert!(failure.is_total);
        assert!(failure.error.contains("cannot reach a broker"), "{}", failure.error);
    }
}

#[tokio::test]
async fn denied_access_to_the_quorum_does_not_affect_other_polls() {
    let cluster = FakeCluster::start(1);
    cluster.state().add_topic("t", 1);
    cluster.script(|seen, _| {
        let refused =
            DescribeQuorumResponse::default().with_error_code(ErrorCode::CLUSTER_AUTHORIZATION_FAILED.0);
        (seen.header.api_key == 55).then(|| respond(seen, refused.into()))
    });
    let mut polled = poll(&cluster.bootstrap());
    let (mut gap, mut has_topics) = (None, false);
    polled
        .observed("the quorum and topics", |seen| {
            match seen {
                Observation::Quorum(seen) => gap = seen.value.err(),
                Observation::Topics(_) => has_topics = true,
                _ => {}
            }
            (gap.is_some() && has_topics).then_some(())
        })
        .await;
    assert!(matches!(gap, Some(UnknownReason::Denied(_))), "{gap:?}");
}

#[tokio::test]
async fn zookeeper_cluster_has_no_quorum_with_a_reason() {
    let cluster = FakeCluster::start(1);
    cluster.state().use_zookeeper();
    let mut polled = poll(&cluster.bootstrap());
    let (mut gap, mut known) = (None, None);
    polled
        .observed("the quorum and the cluster", |seen| {
            match seen {
                Observation::Quorum(seen) => gap = seen.value.err(),
                Observation::Cluster(seen) => known = Some(seen.value),
                _ => {}
            }
            (gap.is_some() && known.is_some()).then_some(())
        })
        .await;
    let Some(UnknownReason::Unsupported(reason)) = gap else { panic!("{gap:?}") };
    assert!(reason.contains("ZooKeeper"), "{reason}");
    let known = known.unwrap();
    assert_eq!((known.mode, known.zookeeper_controller), (Some(Mode::ZooKeeper), Some(NodeId(1))));
}

#[tokio::test]
async fn controller_id_of_a_broker_in_migration_mode_is_ignored() {
    for (is_migrating, mode, controller) in
        [(true, Mode::Migration, None), (false, Mode::ZooKeeper, Some(NodeId(1)))]
    {
        let cluster = FakeCluster::start(2);
        cluster.state().use_zookeeper();
        cluster.state().is_migration_ready = is_migrating;

        let mut state = kr_monitor::state::ClusterState::default();
        poll(&cluster.bootstrap())
            .observed("the mode of a broker", |seen| {
                state.observe(seen);
                (state.broker_mode(state.brokers().first()?) == Some(mode)).then_some(())
            })
            .await;

        assert_eq!(state.is_migrating(), is_migrating);
        assert_eq!(state.controller(), controller);
    }
}

#[tokio::test]
async fn new_zookeeper_controller_is_found_with_the_next_poll_of_topics() {
    let cluster = FakeCluster::start(2);
    cluster.state().use_zookeeper();
    let mut polled = poll(&cluster.bootstrap());
    let mut looks = 0;
    polled
        .observed("another controller", |seen| {
            match seen {
                Observation::Topics(_) => looks += 1,
                Observation::Cluster(seen) if seen.value.zookeeper_controller == Some(NodeId(2)) => {
                    return Some(());
                }
                Observation::Cluster(_) => {
                    cluster.state().controller = 2;
                    looks = 0;
                }
                _ => {}
            }
            None
        })
        .await;
    // One poll may have been running. Without the controller in Metadata responses, the brokers would be polled only
    // after five polls of topics.
    assert!(looks <= 3, "{looks} polls of topics");
}

#[tokio::test]
async fn each_replica_is_asked_for_its_log_end_offset() {
    let cluster = FakeCluster::start(2);
    cluster.state().add_topic("t", 1);
    {
        let mut state = cluster.state();
        let partition = state.partition("t", 0);
        partition.append(&batch(&["a", "b", "c"], Codec::None)).unwrap();
        partition.ends.insert(2, 1);
    }
    let mut polled = poll(&cluster.bootstrap());
    let topic_partition = TopicPartition::new("t", PartitionId(0));
    let focus = DisplayedContent { partitions: vec![topic_partition.clone()], ..DisplayedContent::default() };
    polled.wants.send(PollerCommand::Focus(focus)).unwrap();
    let ends: PartitionEnds = polled
        .observed("ends", |seen| match seen {
            Observation::Ends(seen) => seen.value.into_iter().find(|ends| ends.start.is_ok()),
            _ => None,
        })
        .await;
    assert_eq!(ends.topic_partition, topic_partition);
    assert_eq!(ends.high_watermark, Ok(Offset(3)));
    assert_eq!(ends.ends, [(NodeId(1), Ok(Offset(3))), (NodeId(2), Ok(Offset(1)))]);
}

#[tokio::test]
async fn writes_of_the_displayed_topic_are_measured_at_its_leaders() {
    let cluster = FakeCluster::start(2);
    for topic in ["t", "other"] {
        cluster.state().add_topic(topic, 2);
    }
    let mut polled = poll(&cluster.bootstrap());
    let focus = DisplayedContent { measured: vec!["t".into()], ..DisplayedContent::default() };
    polled.wants.send(PollerCommand::Focus(focus)).unwrap();
    let written = batch(&["a", "b", "c"], Codec::None);
    let writes = polled
        .wait("the writes", |update| {
            let ClusterUpdate::Unrecorded(_, UnrecordedObservation::Throughput(mut found)) = update else {
                return None;
            };
            let found = found.pop().inspect(|last| assert_eq!((&*last.topic, found.len()), ("t", 0)))?;
            let mut state = cluster.state();
            for index in 0..2 {
                state.partition("t", index).append(&written).unwrap();
            }
            found.writes.ok().filter(|writes| writes.records > 0)
        })
        .await;
    assert_eq!(writes.bytes, Ok(writes.records / 3 * written.len() as u64));
}

#[tokio::test]
async fn missing_authorizer_and_missing_right_are_reasons_instead_of_an_empty_list_of_acls() {
    for (code, reason) in [
        (ErrorCode::SECURITY_DISABLED, "the cluster has no authorizer"),
        (ErrorCode::CLUSTER_AUTHORIZATION_FAILED, "this user needs Describe on the cluster"),
    ] {
        let cluster = FakeCluster::start(1);
        cluster.state().apis.insert(DESCRIBE_ACLS, (1, 3));
        cluster.script(move |seen, _| {
            let refusal = DescribeAclsResponse::default().with_error_code(code.0);
            (seen.header.api_key == DESCRIBE_ACLS).then(|| respond(seen, refusal.into()))
        });
        let mut polled = poll(&cluster.bootstrap());
        let focus = DisplayedContent { acls: true, ..DisplayedContent::default() };
        polled.wants.send(PollerCommand::Focus(focus)).unwrap();
        let acls = polled
            .wait("the ACLs", |update| match update {
                ClusterUpdate::Unrecorded(_, UnrecordedObservation::Acls(acls)) => Some(acls),
                _ => None,
            })
            .await;
        let said = acls.unwrap_err().to_string();
        assert!(said.contains(reason), "{said}");
    }
}

#[tokio::test]
async fn unresponsive_broker_is_reported_and_others_are_still_polled() {
    let cluster = FakeCluster::start(3);
    cluster.state().add_topic("t", 1);
    let mut polled = poll(&cluster.bootstrap());
    polled.observed("a pulse", |seen| matches!(seen, Observation::Pulses(_)).then_some(())).await;
    cluster.script(|seen, _| (seen.node == 1).then_some(Reply::Silence));
    polled
        .observed("the silent broker", |seen| match seen {
            Observation::Pulses(seen) => seen
                .value
                .iter()
                .any(|pulse| pulse.id == NodeId(1) && pulse.round_trip.is_err())
                .then_some(()),
            _ => None,
        })
        .await;
    cluster.state().add_topic("new", 1);
    let created = |change: &Change| matches!(change, Change::TopicCreated { topic, .. } if **topic == *"new");
    polled.event("the new topic", created).await;
}

#[tokio::test]
async fn single_request_is_answered_and_requests_are_counted() {
    let cluster = FakeCluster::start(1);
    cluster.state().add_topic("t", 1);
    let mut polled = poll(&cluster.bootstrap());
    polled.wants.send(PollerCommand::Ask(DataRequest::Config(Arc::from("t")))).unwrap();
    polled.wants.send(PollerCommand::Ask(DataRequest::Reach(NodeId(1)))).unwrap();
    let (mut config, mut reach, mut calls) = (None, None, 0);
    polled
        .wait("configs, reach and traffic", |update| {
            match update {
                ClusterUpdate::Observed(Observation::Configs(seen)) => config = Some(seen.value),
                ClusterUpdate::Observed(Observation::Reach(seen)) => reach = Some(seen.value),
                ClusterUpdate::Traffic(traffic) => calls += traffic.calls.len(),
                _ => {}
            }
            (config.is_some() && reach.is_some() && calls > 3).then_some(())
        })
        .await;
    assert_eq!(&*config.unwrap()[0].topic, "t");
    assert!(matches!(reach.unwrap(), (NodeId(1), kr_monitor::snapshot::Reachability::Answers(_))));
}

/// A leader is elected before it writes its first batch. Only the log contains the time of that batch.
#[tokio::test]
async fn epochs_start_with_their_first_batch_if_there_is_one() {
    let cluster = FakeCluster::start(1);
    cluster.state().add_topic("t", 1);
    cluster.state().partition("t", 0).append(&batch(&["a", "b", "c"], Codec::None)).unwrap();
    let row = kr_wire::api::row(OFFSET_FOR_LEADER_EPOCH).unwrap();
    cluster.state().apis.insert(OFFSET_FOR_LEADER_EPOCH, (row.min, row.max));
    // All records belong to epoch 2. Epoch 7 starts at the log end offset.
    cluster.script(|seen, _| {
        if seen.header.api_key != OFFSET_FOR_LEADER_EPOCH {
            return None;
        }
        let version = seen.header.api_version;
        let request = message::decode_request(OFFSET_FOR_LEADER_EPOCH, version, seen.body.clone()).unwrap();
        let RequestKind::OffsetForLeaderEpoch(request) = request else { unreachable!() };
        let (epoch, end) = match request.topics[0].partitions[0].leader_epoch {
            7 => (7, 3),
            asked @ 2.. => (asked.min(2), 3),
            asked => (asked, 0),
        };
        let end = EpochEndOffset::default().with_leader_epoch(epoch).with_end_offset(end);
        let topic = OffsetForLeaderTopicResult::default()
            .with_topic(request.topics[0].topic.clone())
            .with_partitions(vec![end]);
        Some(respond(seen, OffsetForLeaderEpochResponse::default().with_topics(vec![topic]).into()))
    });
    let mut options = Options::unguarded();
    options.set_bootstrap(&cluster.bootstrap()).unwrap();
    let client = Client::connect(options).await.unwrap();
    let partition = TopicPartition::new("t", PartitionId(0));
    let led = [2, 7].map(|epoch| (LeaderEpoch(epoch), Some(NodeId(1)))).into();
    let history = requests::epochs(&client, &partition, Some(LeaderEpoch(7)), &led).await;
    let epochs = history.epochs.unwrap().into_iter().map(|epoch| (epoch.epoch.0, epoch.start, epoch.at));
    let written = Some(Time(1_700_000_000_000));
    assert_eq!(epochs.collect::<Vec<_>>(), [(7, Ok(Offset(3)), None), (2, Ok(Offset(0)), written)]);
}

/// Snapshots of an idle cluster share their topics, so that they are neither compared nor stored again.
#[tokio::test]
async fn poll_without_changes_keeps_the_known_topics() {
    let cluster = FakeCluster::start(1);
    cluster.state().add_topic("quiet", 3);
    cluster.state().add_topic("busy", 3);
    let mut polled = poll(&cluster.bootstrap());
    let all = |seen: Observation| match seen {
        Observation::Topics(seen) if seen.value.is_complete => Some(seen.value.topics),
        _ => None,
    };
    let first = polled.observed("all topics", all).await;
    cluster.state().partition("busy", 1).epoch = 9;
    let second = polled
        .observed("the change", |seen| all(seen).filter(|topics| !Arc::ptr_eq(&topics[0], &first[0])))
        .await;
    assert_eq!((&*second[0].name, &*second[1].name), ("busy", "quiet"));
    assert!(Arc::ptr_eq(&first[1], &second[1]));
}

#[tokio::test]
async fn list_of_groups_is_complete_without_a_broker_that_has_left() {
    const LIST_GROUPS: i16 = 16;
    for (leaves, error) in [(true, ErrorCode::NETWORK_EXCEPTION), (false, ErrorCode::UNKNOWN_SERVER_ERROR)] {
        let cluster = FakeCluster::start(2);
        cluster.script(move |seen, state| {
            if seen.header.api_key != LIST_GROUPS || seen.node != 2 {
                return None;
            }
            if leaves {
                state.brokers.remove(&2);
            }
            Some(respond(seen, ListGroupsResponse::default().with_error_code(error.0).into()))
        });
        let mut options = Options::unguarded();
        options.set_bootstrap(&cluster.bootstrap()[..1]).unwrap();
        let client = Client::connect(options).await.unwrap();

        let (_, gaps) = requests::groups(&client).await.unwrap();

        assert_eq!(gaps.is_empty(), leaves, "{gaps:?}");
    }
}
