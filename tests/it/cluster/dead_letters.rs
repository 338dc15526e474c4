//! Dead-letter topic of a share group, led by another broker. Each broker copies the records of its own partitions.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use kr_client::admin::{ConfigEdit, ConfigTarget, NewTopic, TopicPartition};
use kr_client::{
    AcknowledgeType, Client, Consumer, ConsumerOptions, NewRecord, Producer, ProducerOptions, ShareConsumer,
    ShareEvent, ShareOptions, StartAt,
};
use kr_tests::dev_cluster::{DevCluster, TIMEOUT};
use kr_wire::fetch::IsolationLevel;
use kr_wire::ids::{NodeId, PartitionId};

use crate::faults::connect;

const TOPIC: &str = "orders";
const DEAD_LETTERS: &str = "dlq.workers";
const PARTITIONS: i32 = 3;

/// Creates topics whose partitions are led by the given brokers.
async fn create_topics(client: &Client) {
    let new = |name: &str, leaders: &[i32], configs: &[(&str, &str)]| NewTopic {
        name: name.to_owned(),
        assignments: leaders.iter().map(|leader| vec![NodeId(*leader)]).collect(),
        configs: configs.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect(),
        ..NewTopic::default()
    };
    let allows_groups = [("errors.deadletterqueue.group.enable", "true"), ("min.insync.replicas", "1")];
    let topics =
        [new(TOPIC, &[1, 2, 3], &[("min.insync.replicas", "1")]), new(DEAD_LETTERS, &[1], &allows_groups)];
    for (_, created) in client.create_topics(&topics, false).await.expect("an answer") {
        created.expect("a new topic");
    }
}

async fn produce_to_each_partition(client: &Client) {
    let producer = Producer::new(client, ProducerOptions::default());
    for partition in 0..PARTITIONS {
        let record = NewRecord {
            topic: Arc::from(TOPIC),
            partition: Some(PartitionId(partition)),
            key: None,
            value: Some("value".into()),
            headers: Vec::new(),
            timestamp_ms: None,
        };
        producer.send(record).await.expect("a producer").await.expect("an acknowledgement");
    }
}

async fn reject_all(client: &Client) {
    let mut member = ShareConsumer::new(client, ShareOptions::new("workers", vec![Arc::from(TOPIC)]));
    let mut rejected = 0;
    while rejected < PARTITIONS {
        if let ShareEvent::Records(chunk) = member.next().await.expect("records") {
            let last = chunk.acquired.last().expect("acquired records").last;
            member.acknowledge(&chunk, last, AcknowledgeType::Reject);
            rejected += 1;
        }
    }
    member.close().await.expect("the acknowledgements are saved");
}

/// Returns the partitions that the dead letters come from, with their number.
async fn origins(client: &Client) -> BTreeMap<String, usize> {
    let start = [(TopicPartition::new(DEAD_LETTERS, PartitionId(0)), StartAt::Earliest)];
    let spans = client.spans(&start, true, IsolationLevel::ReadUncommitted).await.expect("offsets");
    let mut consumer = Consumer::new(client, ConsumerOptions::default());
    consumer.assign(spans);
    let mut origins = BTreeMap::new();
    while let Some(chunk) = consumer.next().await.expect("records") {
        for batch in &chunk.batches {
            for record in batch.open().expect("a batch").records() {
                let mut headers = record.expect("a record").headers;
                let partition = headers.find(|(key, _)| *key == b"__dlq.errors.partition");
                let partition = partition.and_then(|(_, value)| value).expect("a partition");
                *origins.entry(String::from_utf8_lossy(partition).into_owned()).or_default() += 1;
            }
        }
    }
    origins
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn rejected_records_reach_a_dead_letter_topic_of_another_broker() {
    let cluster = DevCluster::start().await;
    let client = connect(&cluster.bootstrap()).await;
    create_topics(&client).await;
    let configs = vec![
        ConfigEdit::set("share.auto.offset.reset", "earliest"),
        ConfigEdit::set("errors.deadletterqueue.topic.name", DEAD_LETTERS),
    ];
    let group = ConfigTarget::Group("workers".to_owned());
    for (_, altered) in client.alter_configs(&[(group, configs)], false).await.expect("an answer") {
        altered.expect("configs of the group");
    }
    produce_to_each_partition(&client).await;
    reject_all(&client).await;

    let expected: BTreeMap<String, usize> = (0..PARTITIONS).map(|from| (from.to_string(), 1)).collect();
    let copied = async {
        while origins(&client).await != expected {
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    };
    tokio::time::timeout(TIMEOUT, copied).await.expect("all records are copied once");
    cluster.down().await;
}
