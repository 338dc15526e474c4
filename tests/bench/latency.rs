//! Latency of single records with acks=all.

use std::time::{Duration, Instant};

use bytes::Bytes;
use kr_client::{Client, NewRecord, Producer, ProducerOptions};
use kr_tests::traffic;
use kr_wire::ids::PartitionId;

use crate::TIMEOUT;
use crate::options::Options;
use crate::percentile::percentile;
use crate::table::Figure;

/// Number of records that are sent before the measurement starts.
const WARM_UP: usize = 500;

/// Bytes of a record's value.
const VALUE_BYTES: usize = 1024;

/// Measures records of 1 KB that are sent one by one.
pub async fn measure(client: &Client, options: &Options) -> Result<Vec<Figure>, String> {
    let times = times(client, "latency", options).await?;
    let figure = |name, share| Figure::millis(name, percentile(&times, share).unwrap_or_default());
    Ok(vec![
        figure("one 1 KB record, acks=all, p50", 0.5),
        figure("one 1 KB record, acks=all, p99", 0.99),
        figure("one 1 KB record, acks=all, p99.9", 0.999),
    ])
}

/// Sends records one by one to a new topic; returns the time that each took, the shortest first.
pub async fn times(client: &Client, topic: &str, options: &Options) -> Result<Vec<Duration>, String> {
    traffic::create_topic(client, topic, 1, TIMEOUT).await?;
    let producer = Producer::new(client, ProducerOptions::default());
    let value = Bytes::from(vec![b'x'; VALUE_BYTES]);
    let count = options.scaled(10_000, 2_000);
    let mut times = Vec::with_capacity(count);
    for number in 0..WARM_UP + count {
        let record = NewRecord {
            topic: topic.into(),
            partition: Some(PartitionId(0)),
            value: Some(value.clone()),
            ..NewRecord::default()
        };
        let began = Instant::now();
        let delivery = producer.send(record).await.map_err(|error| error.to_string())?;
        delivery.await.map_err(|error| error.to_string())?;
        if number >= WARM_UP {
            times.push(began.elapsed());
        }
    }
    times.sort();
    Ok(times)
}
