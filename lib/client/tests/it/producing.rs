//! Tests that the idempotent producer writes each record once and in order, despite failures.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use kr_client::{Client, Error, ErrorCode, NewRecord, Options, Producer, ProducerOptions};
use kr_test_support::fake::{FakeCluster, Reply};
use kr_wire::compression::Codec;
use kr_wire::ids::PartitionId;

use super::{connect, options};

fn record(topic: &str, value: String) -> NewRecord {
    NewRecord {
        topic: topic.into(),
        partition: Some(PartitionId(0)),
        value: Some(Bytes::from(value)),
        ..NewRecord::default()
    }
}

/// Sends numbered records and returns their offsets.
async fn send(producer: &Producer, topic: &str, count: usize) -> Vec<Result<Option<i64>, Arc<Error>>> {
    let mut deliveries = Vec::new();
    for number in 0..count {
        deliveries.push(producer.send(record(topic, number.to_string())).await.unwrap());
    }
    let mut offsets = Vec::new();
    for delivery in deliveries {
        offsets.push(delivery.await.map(|ack| ack.offset.map(|offset| offset.0)));
    }
    offsets
}

fn numbers(count: usize) -> Vec<String> {
    (0..count).map(|number| number.to_string()).collect()
}

fn small_batches() -> ProducerOptions {
    ProducerOptions { batch_max_bytes: 300, ..ProducerOptions::default() }
}

#[tokio::test]
async fn records_are_written_with_every_codec_and_return_their_offsets() {
    for codec in Codec::ALL {
        let cluster = FakeCluster::start(1);
        cluster.state().add_topic("t", 1);
        let client = connect(&cluster).await;
        let producer = Producer::new(&client, ProducerOptions { codec, ..small_batches() });
        let offsets: Vec<i64> =
            send(&producer, "t", 50).await.into_iter().map(|offset| offset.unwrap().unwrap()).collect();
        assert_eq!(offsets, (0..50).collect::<Vec<i64>>());
        assert_eq!(cluster.state().values("t", 0), numbers(50));
    }
}

#[tokio::test]
async fn lost_responses_and_leader_changes_neither_lose_nor_duplicate_records() {
    let cluster = FakeCluster::start(3);
    cluster.state().add_topic("t", 1);
    let client = connect(&cluster).await;
    let mut produced = 0;
    cluster.script(move |seen, state| {
        if seen.header.api_key != 0 {
            return None;
        }
        produced += 1;
        match produced % 5 {
            // The batch is written, but the response is lost.
            1 => Some(Reply::ActAndClose),
            // Another broker leads from now on.
            3 => {
                let partition = state.partition("t", 0);
                partition.leader = partition.leader % 3 + 1;
                partition.epoch += 1;
                None
            }
            // The batch is not written.
            4 => Some(Reply::Close),
            _ => None,
        }
    });
    let producer = Producer::new(&client, small_batches());
    let offsets: Vec<i64> =
        send(&producer, "t", 300).await.into_iter().map(|offset| offset.unwrap().unwrap()).collect();
    assert_eq!(offsets, (0..300).collect::<Vec<i64>>());
    assert_eq!(cluster.state().values("t", 0), numbers(300));
}

#[tokio::test]
async fn leader_hint_in_an_error_avoids_a_metadata_request() {
    let cluster = FakeCluster::start(2);
    cluster.state().add_topic("t", 1);
    let client = connect(&cluster).await;
    let producer = Producer::new(&client, ProducerOptions::default());
    send(&producer, "t", 1).await;
    {
        let mut state = cluster.state();
        let partition = state.partition("t", 0);
        (partition.leader, partition.epoch) = (2, 4);
    }
    let before = cluster.count(3);
    assert!(send(&producer, "t", 1).await[0].is_ok());
    assert_eq!(cluster.count(3), before + 1, "only the new connection is asked for its cluster");
    assert_eq!(cluster.requests().last().unwrap().0, 2);
}

#[tokio::test]
async fn records_for_a_missing_topic_fail() {
    let cluster = FakeCluster::start(1);
    let client = connect(&cluster).await;
    let producer = Producer::new(&client, ProducerOptions::default());
    let outcome = send(&producer, "nowhere", 2).await;
    for error in outcome.iter().map(|outcome| outcome.as_ref().unwrap_err()) {
        assert_eq!(error.code(), Some(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION));
    }
    producer.flush().await.unwrap();
}

#[tokio::test]
async fn records_for_a_partition_without_a_leader_fail_at_the_delivery_timeout() {
    let cluster = FakeCluster::start(1);
    cluster.state().add_topic("t", 1);
    cluster.state().partition("t", 0).leader = -1;
    let client = connect(&cluster).await;
    let options =
        ProducerOptions { delivery_timeout: Duration::from_millis(200), ..ProducerOptions::default() };
    let producer = Producer::new(&client, options);
    let outcome = tokio::time::timeout(Duration::from_secs(10), send(&producer, "t", 3)).await.unwrap();
    for error in outcome.iter().map(|outcome| outcome.as_ref().unwrap_err()) {
        let Error::NotSent(source) = &**error else { panic!("{error}") };
        assert_eq!(source.code(), Some(ErrorCode::LEADER_NOT_AVAILABLE));
    }
    // Writes succeed once the partition has a leader again.
    cluster.state().partition("t", 0).leader = 1;
    assert_eq!(*send(&producer, "t", 1).await[0].as_ref().unwrap(), Some(0));
}

#[tokio::test]
async fn records_fail_at_the_delivery_timeout_when_the_leader_never_answers() {
    let cluster = FakeCluster::start(1);
    cluster.state().add_topic("t", 1);
    let client =
        Client::connect(Options { request_timeout: Duration::from_secs(60), ..options(&cluster) }).await;
    let options =
        ProducerOptions { delivery_timeout: Duration::from_millis(600), ..ProducerOptions::default() };
    let producer = Producer::new(&client.unwrap(), options);
    cluster.script(|seen, _| (seen.header.api_key == 0).then_some(Reply::Silence));
    let outcome = tokio::time::timeout(Duration::from_secs(10), send(&producer, "t", 2)).await.unwrap();
    assert!(outcome.iter().all(Result::is_err));
}

#[tokio::test]
async fn batch_without_a_response_fails_at_the_delivery_timeout() {
    let cluster = FakeCluster::start(1);
    cluster.state().add_topic("t", 1);
    let client = connect(&cluster).await;
    let options =
        ProducerOptions { delivery_timeout: Duration::from_millis(200), ..ProducerOptions::default() };
    let producer = Producer::new(&client, options);
    assert!(send(&producer, "t", 1).await[0].is_ok());
    cluster.script(|seen, _| (seen.header.api_key == 0).then_some(Reply::Close));
    let error = send(&producer, "t", 1).await.remove(0).unwrap_err();
    assert!(
        matches!(&*error, Error::Unconfirmed(source) if matches!(**source, Error::TimedOut { .. })),
        "{error}"
    );
    cluster.script(|_, _| None);
    assert!(send(&producer, "t", 1).await[0].is_ok());
}

/// A broker drops every batch with a known sequence number, whatever it contains.
#[tokio::test]
async fn record_after_an_unconfirmed_one_is_not_taken_for_a_duplicate() {
    let cluster = FakeCluster::start(1);
    cluster.state().add_topic("t", 1);
    let producer = Producer::new(&connect(&cluster).await, ProducerOptions::default());
    let mut replies = [Reply::ActAndClose, Reply::Raw(b"HTTP/1.1 400 Bad Request".to_vec())].into_iter();
    cluster.script(move |seen, _| if seen.header.api_key == 0 { replies.next() } else { None });
    let error = producer.send(record("t", "unknown".to_owned())).await.unwrap().await.unwrap_err();
    assert!(matches!(*error, Error::Unconfirmed(_)), "{error}");
    let ack = producer.send(record("t", "next".to_owned())).await.unwrap().await.unwrap();
    assert_eq!(ack.offset.map(|offset| offset.0), Some(1));
    assert_eq!(cluster.state().values("t", 0), ["unknown", "next"]);
}

#[tokio::test]
async fn throttled_producer_pauses_and_its_records_do_not_expire() {
    const THROTTLE: Duration = Duration::from_secs(3);
    let cluster = FakeCluster::start(1);
    cluster.state().add_topic("t", 1);
    let options = ProducerOptions { delivery_timeout: THROTTLE * 2 / 3, ..ProducerOptions::default() };
    let producer = Producer::new(&connect(&cluster).await, options);
    cluster.twist(|seen, mut frame| {
        if seen.header.api_key == 0 {
            // The throttle time is the last field before the empty list of tagged fields.
            let end = frame.len() - 1;
            frame[end - 4..end].copy_from_slice(&i32::try_from(THROTTLE.as_millis()).unwrap().to_be_bytes());
        }
        Reply::Raw(frame)
    });
    let began = tokio::time::Instant::now();
    for offset in 0..2 {
        assert_eq!(send(&producer, "t", 1).await.remove(0).unwrap(), Some(offset));
    }
    assert!(began.elapsed() >= THROTTLE, "{:?}", began.elapsed());
}

#[tokio::test]
async fn records_without_a_producer_id_are_reported_as_not_sent() {
    let cluster = FakeCluster::start(1);
    cluster.state().add_topic("t", 1);
    let options = Options { timeout: Duration::from_millis(300), ..options(&cluster) };
    let client = Client::connect(options).await.unwrap();
    cluster.script(|seen, _| (seen.header.api_key == 22).then_some(Reply::Silence));
    let error =
        send(&Producer::new(&client, ProducerOptions::default()), "t", 1).await.remove(0).unwrap_err();
    assert!(matches!(*error, Error::NotSent(_)) && error.code().is_none(), "{error}");
    assert_eq!(cluster.count(0), 0);
}

/// A leader responds in order, and a batch may wait a long time for unavailable replicas.
#[tokio::test]
async fn stuck_batch_does_not_block_other_partitions() {
    let cluster = FakeCluster::start(1);
    cluster.state().add_topic("t", 2);
    let client = connect(&cluster).await;
    let producer = Producer::new(&client, ProducerOptions::default());
    cluster.script(|seen, _| {
        let is_stuck = seen.header.api_key == 0 && seen.body.windows(5).any(|bytes| bytes == b"stuck");
        is_stuck.then_some(Reply::Silence)
    });
    let _stuck = producer.send(record("t", "stuck".to_owned())).await.unwrap();
    while cluster.count(0) < 2 {
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
    let free = NewRecord { partition: Some(PartitionId(1)), ..record("t", "free".to_owned()) };
    let delivery = producer.send(free).await.unwrap();
    let answered = tokio::time::timeout(client.options().request_timeout / 2, delivery).await;
    answered.expect("it does not wait").unwrap();
}

#[tokio::test]
async fn keys_are_partitioned_as_in_java_and_keyless_records_are_spread() {
    let cluster = FakeCluster::start(2);
    cluster.state().add_topic("t", 4);
    let client = Client::connect(options(&cluster)).await.unwrap();
    let producer = Producer::new(&client, ProducerOptions::default());
    let keyed = |key: &'static str| NewRecord {
        topic: "t".into(),
        key: Some(Bytes::from_static(key.as_bytes())),
        ..NewRecord::default()
    };
    let mut partitions = Vec::new();
    for key in ["foobar", "abc", "21"] {
        partitions.push(producer.send(keyed(key)).await.unwrap().await.unwrap().partition.0);
    }
    // murmur2 of each key with the sign bit cleared, modulo 4.
    let expected = [-790_332_482i32, 479_470_107, -973_932_308].map(|hash| (hash & i32::MAX) % 4);
    assert_eq!(partitions, expected);
    let mut seen = std::collections::BTreeSet::new();
    for _ in 0..8 {
        let record = NewRecord { topic: "t".into(), ..NewRecord::default() };
        seen.insert(producer.send(record).await.unwrap().await.unwrap().partition.0);
    }
    assert_eq!(seen.len(), 4);
}
