//! Tests of read-only inspection: epoch history, raw metadata, the metadata log and the request tap.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use kr_client::admin::{MetadataLogRequest, MetadataLogResponse, OffsetSpec, TopicPartition};
use kr_client::tap::{Exchange, Tap};
use kr_client::{Address, Client, ErrorCode, Route, Topics};
use kr_test_support::fake::{FakeCluster, Reply, Seen};
use kr_wire::batch::BatchBuilder;
use kr_wire::fetch::{FetchPartitionResponse, FetchRequest, FetchResponse, FetchTopicResponse, SnapshotId};
use kr_wire::ids::{LeaderEpoch, NodeId, Offset, PartitionId, TopicId};
use kr_wire::leader_hint::{CurrentLeader, NodeEndpoint};
use kr_wire::message::{self, RequestKind, StrBytes};
use kr_wire::messages::*;
use kr_wire::topic_ref::TopicRef;

use super::{connect, options};

fn serve(cluster: &FakeCluster, keys: &[i16]) {
    for key in keys {
        let row = kr_wire::api::row(*key).unwrap();
        cluster.state().apis.insert(*key, (row.min, row.max));
    }
}

fn respond(seen: &Seen<'_>, response: message::ResponseKind) -> Reply {
    let header = seen.header;
    let frame =
        message::encode_response(header.correlation_id, header.api_key, header.api_version, &response);
    Reply::Raw(frame.unwrap().concat())
}

#[tokio::test]
async fn epoch_history_is_read_backwards_from_the_leader() {
    let cluster = FakeCluster::start(2);
    cluster.state().add_topic("t", 2);
    serve(&cluster, &[23]);
    // The current epoch 3 starts at offset 20. Epoch 1 wrote the earlier records, and epoch 2 wrote none.
    cluster.script(|seen, _| {
        if seen.header.api_key != 23 {
            return None;
        }
        assert_eq!(seen.node, 2);
        let request = message::decode_request(23, seen.header.api_version, seen.body.clone()).unwrap();
        let RequestKind::OffsetForLeaderEpoch(request) = request else { unreachable!() };
        assert_eq!(request.replica_id, BrokerId(-2));
        let asked = request.topics[0].partitions[0].leader_epoch;
        let (epoch, end) = match asked {
            3 => (3, 30),
            1 | 2 => (1, 20),
            _ => (asked, 0),
        };
        let end = offset_for_leader_epoch_response::EpochEndOffset::default()
            .with_partition(1)
            .with_leader_epoch(epoch)
            .with_end_offset(end);
        let topic = offset_for_leader_epoch_response::OffsetForLeaderTopicResult::default()
            .with_topic(request.topics[0].topic.clone())
            .with_partitions(vec![end]);
        Some(respond(seen, OffsetForLeaderEpochResponse::default().with_topics(vec![topic]).into()))
    });
    let client = connect(&cluster).await;
    let partition = TopicPartition::new("t", PartitionId(1));
    let history = client.epoch_history(&partition, LeaderEpoch(3), Offset(0), 50).await.unwrap();
    let steps: Vec<(i32, Option<i64>, i64)> = history
        .steps
        .iter()
        .map(|step| (step.epoch.0, step.start.map(|start| start.0), step.end.0))
        .collect();
    assert_eq!(steps, [(3, Some(20), 30), (1, Some(0), 20)]);
    assert!(history.is_complete);
    assert_eq!(cluster.count(23), 3);
}

#[tokio::test]
async fn raw_metadata_does_not_add_topics_to_the_cache() {
    let cluster = FakeCluster::start(2);
    cluster.state().add_topic("t", 3);
    let client = connect(&cluster).await;
    let bytes = client.metadata_bytes(Route::Any, Topics::All).await.unwrap();
    assert!(bytes.len() > 50 && bytes.version() >= 9);
    let metadata = bytes.decode().unwrap();
    client.learn_brokers(&metadata);
    assert_eq!(metadata.topics[0].partitions.len(), 3);
    let view = client.view();
    assert_eq!((view.brokers().count(), view.topics().count()), (2, 0));
}

#[tokio::test]
async fn replicas_report_log_end_offsets_and_the_leader_reports_the_high_watermark() {
    let cluster = FakeCluster::start(2);
    cluster.state().add_topic("t", 1);
    {
        let mut state = cluster.state();
        let partition = state.partition("t", 0);
        partition
            .append(&kr_test_support::fake::batch(&["a", "b"], kr_wire::compression::Codec::None))
            .unwrap();
        partition.ends.insert(2, 1);
    }
    let client = connect(&cluster).await;
    let topic_partition = [(TopicPartition::new("t", PartitionId(0)), OffsetSpec::Latest)];
    for (broker, end) in [(1, 2), (2, 1)] {
        let found = client.offsets_of_replica(NodeId(broker), &topic_partition).await;
        assert_eq!(
            found[&topic_partition[0].0].as_ref().unwrap().offset,
            Some(Offset(end)),
            "broker {broker}"
        );
    }
    let found = client.offsets_at_leader(NodeId(1), &topic_partition).await;
    assert_eq!(found[&topic_partition[0].0].as_ref().unwrap().offset, Some(Offset(2)));
    let found = client.offsets_at_leader(NodeId(2), &topic_partition).await;
    let error = found[&topic_partition[0].0].as_ref().unwrap_err();
    assert_eq!(error.code(), Some(ErrorCode::NOT_LEADER_OR_FOLLOWER));
}

#[tokio::test]
async fn applied_metadata_offset_is_not_cached() {
    let cluster = FakeCluster::start(1);
    let client = connect(&cluster).await;
    let mut epoch = 100;
    cluster.script(move |seen, _| {
        epoch += 5;
        let response = ApiVersionsResponse::default().with_finalized_features_epoch(epoch);
        (seen.header.api_key == 18).then(|| respond(seen, response.into()))
    });
    let mut seen = Vec::new();
    for _ in 0..3 {
        seen.push(client.node_versions_now(Route::Broker(NodeId(1))).await.unwrap().finalized_epoch);
    }
    assert_eq!(seen, [Some(105), Some(110), Some(115)]);
}

#[tokio::test]
async fn client_waits_until_a_lagging_broker_has_all_committed_metadata() {
    let cluster = FakeCluster::start(1);
    let client = connect(&cluster).await;
    cluster.state().applied = 90;
    cluster.script(|seen, state| {
        state.applied += i64::from(seen.header.api_key == 18);
        None
    });
    assert!(client.catch_up(&[Route::Any]).await);
    assert_eq!(cluster.state().applied, 97);
    cluster.state().apis.remove(&55);
    assert!(
        !connect(&cluster).await.catch_up(&[Route::Any]).await,
        "only the quorum knows what is committed"
    );
}

#[tokio::test]
async fn a_tap_sees_requests_answers_and_failures() {
    let cluster = FakeCluster::start(1);
    let seen: Arc<Mutex<Vec<Exchange>>> = Arc::default();
    let sink = Arc::clone(&seen);
    let mut options = options(&cluster);
    options.tap = Some(Tap::new(move |exchange| sink.lock().unwrap().push(exchange)));
    let client = Client::connect(options).await.unwrap();
    let mut asked = 0;
    cluster.script(move |seen, _| {
        if seen.header.api_key != 3 {
            return None;
        }
        asked += 1;
        let response = MetadataResponse::default().with_throttle_time_ms(250);
        Some(if asked == 1 { respond(seen, response.into()) } else { Reply::Close })
    });
    client.metadata_bytes(Route::Any, Topics::All).await.unwrap();
    client.metadata_bytes(Route::Any, Topics::All).await.unwrap_err();
    let seen = seen.lock().unwrap();
    let [.., answered, failed] = &seen[..] else { panic!("{seen:?}") };
    assert_eq!((answered.name, answered.throttle), ("Metadata", Some(Duration::from_millis(250))));
    assert!(answered.sent_bytes > 10 && answered.received_bytes > 10 && answered.failure.is_none());
    assert_eq!((failed.name, failed.received_bytes), ("Metadata", 0));
    assert!(failed.failure.is_some());
}

/// Starts a controller with log start offset 50 and leader epoch 4.
fn controller(seen: &Seen<'_>) -> Option<Reply> {
    if seen.header.api_key != 1 {
        return None;
    }
    let version = seen.header.api_version;
    let request = FetchRequest::decode(version, seen.body).unwrap();
    assert!(request.replica.is_none());
    let wanted = request.topics[0].partitions[0];
    let epoch = wanted.current_leader_epoch.unwrap();
    let mut partition = FetchPartitionResponse {
        high_watermark: Some(Offset(61)),
        log_start_offset: Some(Offset(50)),
        current_leader: CurrentLeader { leader: Some(NodeId(3)), epoch: Some(LeaderEpoch(4)) },
        ..FetchPartitionResponse::default()
    };
    let mut endpoints = Vec::new();
    if epoch < LeaderEpoch(4) {
        partition.error = ErrorCode::FENCED_LEADER_EPOCH;
        let host = StrBytes::from_static_str("c3");
        endpoints.push(NodeEndpoint { node: NodeId(3), host, port: 9093, rack: None });
    } else if wanted.fetch_offset < Offset(50) {
        partition.snapshot_id = Some(SnapshotId { end_offset: Offset(50), epoch: LeaderEpoch(2) });
    } else {
        let mut builder = BatchBuilder::new(Offset(60)).leader_epoch(LeaderEpoch(4));
        builder.push(7, None, Some(b"x"), &[]);
        partition.records = Some(builder.build());
    }
    let topics =
        vec![FetchTopicResponse { topic: TopicRef::Id(TopicId::METADATA), partitions: vec![partition] }];
    let response = FetchResponse { topics, node_endpoints: endpoints, ..FetchResponse::default() };
    Some(Reply::Raw(response.encode(seen.header.correlation_id, version).unwrap().concat()))
}

#[tokio::test]
async fn metadata_log_is_fetched_without_a_replica_id() {
    let cluster = FakeCluster::start(1);
    cluster.script(|seen, _| controller(seen));
    let client = connect(&cluster).await;
    let address: Address = cluster.bootstrap()[0].parse().unwrap();
    let wanted = |epoch, from| MetadataLogRequest {
        epoch: LeaderEpoch(epoch),
        from: Offset(from),
        last_epoch: LeaderEpoch(0),
        high_watermark: None,
        max_wait: Duration::ZERO,
        max_bytes: 1000,
    };
    let answer = client.read_metadata_log(&address, &wanted(1, 0)).await.unwrap();
    let MetadataLogResponse::Moved { leader, epoch, address: at, .. } = answer else { panic!("{answer:?}") };
    assert_eq!((leader, epoch), (Some(NodeId(3)), Some(LeaderEpoch(4))));
    assert_eq!(at.unwrap().to_string(), "c3:9093");
    let answer = client.read_metadata_log(&address, &wanted(4, 0)).await.unwrap();
    let MetadataLogResponse::Snapshot { id, log_start } = answer else { panic!("{answer:?}") };
    assert_eq!((id.end_offset, log_start), (Offset(50), Offset(50)));
    let answer = client.read_metadata_log(&address, &wanted(4, 60)).await.unwrap();
    let MetadataLogResponse::Part { batches, high_watermark, .. } = answer else { panic!("{answer:?}") };
    assert!(!batches.is_empty());
    assert_eq!(high_watermark, Some(Offset(61)));
}

#[tokio::test]
async fn a_snapshot_of_the_metadata_is_read_in_parts() {
    let cluster = FakeCluster::start(1);
    serve(&cluster, &[59]);
    cluster.script(|seen, _| {
        if seen.header.api_key != 59 {
            return None;
        }
        let request = message::decode_request(59, seen.header.api_version, seen.body.clone()).unwrap();
        let RequestKind::FetchSnapshot(request) = request else { unreachable!() };
        let asked = &request.topics[0].partitions[0];
        assert_eq!((request.replica_id, asked.snapshot_id.end_offset), (BrokerId(-1), 50));
        let all = b"0123456789";
        let from = usize::try_from(asked.position).unwrap();
        let part = all[from..(from + 4).min(all.len())].to_vec();
        let partition = fetch_snapshot_response::PartitionSnapshot::default()
            .with_size(10)
            .with_position(asked.position)
            .with_unaligned_records(part.into());
        let topic = fetch_snapshot_response::TopicSnapshot::default().with_partitions(vec![partition]);
        Some(respond(seen, FetchSnapshotResponse::default().with_topics(vec![topic]).into()))
    });
    let client = connect(&cluster).await;
    let address: Address = cluster.bootstrap()[0].parse().unwrap();
    let id = SnapshotId { end_offset: Offset(50), epoch: LeaderEpoch(2) };
    let mut read = Vec::new();
    loop {
        let position = i64::try_from(read.len()).unwrap();
        let part = client.read_metadata_snapshot(&address, id, LeaderEpoch(4), position, 4).await.unwrap();
        read.extend_from_slice(&part.bytes);
        if i64::try_from(read.len()).unwrap() >= part.size {
            break;
        }
    }
    assert_eq!(read, b"0123456789");
}
