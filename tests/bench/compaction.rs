//! Measures the time to compact a topic, and the latency of single records before and during compaction.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::{Duration, Instant};

use bytes::Bytes;
use kr_client::admin::{ConfigEdit, ConfigTarget, NewTopic};
use kr_client::{Client, NewRecord, Producer, ProducerOptions};
use kr_wire::ids::{NodeId, PartitionId};

use crate::TIMEOUT;
use crate::latency;
use crate::options::Options;
use crate::percentile::percentile;
use crate::table::Figure;

const TOPIC: &str = "compaction";
const KEYS: u64 = 100_000;
const VALUE_BYTES: usize = 50;
/// Maximum number of pending records.
const WINDOW: usize = 20_000;
/// Time between two requests for the size of the log, which delay the measured records.
const SIZE_INTERVAL: Duration = Duration::from_millis(100);

/// Writes a log while nothing is compacted, then lets the cleaner begin.
pub async fn measure(client: &Client, options: &Options) -> Result<Vec<Figure>, String> {
    let configs = [
        ("cleanup.policy", "compact"),
        // The dirty ratio never exceeds this value, so the cleaner does not start yet.
        ("min.cleanable.dirty.ratio", "1.0"),
        ("segment.bytes", "67108864"),
    ];
    let new = NewTopic {
        name: TOPIC.to_owned(),
        partitions: Some(1),
        replication_factor: Some(1),
        configs: configs.map(|(name, value)| (name.to_owned(), value.to_owned())).into(),
        ..NewTopic::default()
    };
    for (_, result) in client.create_topics(&[new], false).await.map_err(|e| e.to_string())? {
        result.map_err(|error| error.to_string())?;
    }
    write(client, options.scaled(10_000_000, 1_000_000)).await?;
    let quiet = latency::times(client, "latency-quiet", options).await?;
    set(client, ConfigTarget::BrokerDefault, "log.cleaner.backoff.ms", "100").await?;
    let before = size(client).await?;
    let began = Instant::now();
    set(client, ConfigTarget::Topic(TOPIC.to_owned()), "min.cleanable.dirty.ratio", "0.01").await?;
    let (busy, took) =
        tokio::join!(latency::times(client, "latency-busy", options), shrinks(client, began, before));
    let (took, after) = took?;
    let p99 = |times: &[Duration]| percentile(times, 0.99).unwrap_or_default();
    Ok(vec![
        Figure::millis("compaction", took),
        Figure::megabytes("log before compaction", before as f64 / 1e6),
        Figure::megabytes("log after compaction", after as f64 / 1e6),
        Figure::millis("one record, p99 before compaction", p99(&quiet)),
        Figure::millis("one record, p99 during compaction", p99(&busy?)),
    ])
}

async fn write(client: &Client, count: u64) -> Result<(), String> {
    let producer = Producer::new(client, ProducerOptions { in_flight_max: 5, ..ProducerOptions::default() });
    let (topic, value): (Arc<str>, _) = (TOPIC.into(), Bytes::from(vec![b'x'; VALUE_BYTES]));
    let mut flying = VecDeque::new();
    for number in 0..count {
        let record = NewRecord {
            topic: Arc::clone(&topic),
            partition: Some(PartitionId(0)),
            key: Some(Bytes::copy_from_slice(&(number % KEYS).to_be_bytes())),
            value: Some(value.clone()),
            ..NewRecord::default()
        };
        flying.push_back(producer.send(record).await.map_err(|error| error.to_string())?);
        if flying.len() >= WINDOW
            && let Some(delivery) = flying.pop_front()
        {
            delivery.await.map_err(|error| error.to_string())?;
        }
    }
    for delivery in flying {
        delivery.await.map_err(|error| error.to_string())?;
    }
    Ok(())
}

async fn set(client: &Client, target: ConfigTarget, name: &str, value: &str) -> Result<(), String> {
    let changes = [(target, vec![ConfigEdit::set(name, value)])];
    for (_, result) in client.alter_configs(&changes, false).await.map_err(|error| error.to_string())? {
        result.map_err(|error| error.to_string())?;
    }
    Ok(())
}

/// Waits until the log has less than a fifth of its size and stays as it is; returns how long it took to get there. The
/// active segment, up to a tenth of the log, is not compacted.
async fn shrinks(client: &Client, began: Instant, whole: i64) -> Result<(Duration, i64), String> {
    let (mut last, mut since) = (whole, began);
    loop {
        let now = size(client).await?;
        if now != last {
            (last, since) = (now, Instant::now());
        }
        if last < whole / 5 && since.elapsed() > Duration::from_secs(1) {
            return Ok((since - began, last));
        }
        if began.elapsed() > TIMEOUT {
            return Err(format!("after {TIMEOUT:?} the log still has {now} of {whole} bytes"));
        }
        tokio::time::sleep(SIZE_INTERVAL).await;
    }
}

/// Bytes of the topic on all brokers.
async fn size(client: &Client) -> Result<i64, String> {
    let brokers: Vec<NodeId> = (1..=3).map(NodeId).collect();
    let found = client.describe_log_dirs(&brokers, Some(&[TOPIC.to_owned()])).await;
    let mut bytes = 0;
    for dirs in found.into_values() {
        let dirs = dirs.map_err(|error| error.to_string())?;
        bytes += dirs.iter().flat_map(|dir| &dir.replicas).map(|replica| replica.bytes).sum::<i64>();
    }
    Ok(bytes)
}
