//! Time to save a snapshot with 100 topics and 100 MB, and from exec to a ready cluster that starts from it.

use std::sync::Arc;
use std::time::Instant;

use bytes::Bytes;
use kr_client::admin::NewTopic;
use kr_client::{Client, NewRecord, Producer, ProducerOptions};
use kr_wire::ids::PartitionId;

use crate::options::Options;
use crate::percentile::median;
use crate::system::{NAME, Running};
use crate::table::Figure;

const TOPICS: usize = 100;
const RECORDS_PER_TOPIC: usize = 1000;
const VALUE_BYTES: usize = 1000;
const RESTORES: usize = 5;

/// Fills topics with one partition and three replicas, saves the running cluster, and starts copies of it.
pub async fn measure(running: &Running, client: &Client, options: &Options) -> Result<Vec<Figure>, String> {
    fill(client, options.scaled(RECORDS_PER_TOPIC, RECORDS_PER_TOPIC / 10))
        .await
        .map_err(|error| error.to_string())?;
    let began = Instant::now();
    running.run(&["dev", "snapshot", "save", "-q", "filled", "--name", NAME]).await?;
    let saved = began.elapsed();
    let mut restores = Vec::new();
    for _ in 0..RESTORES {
        let began = Instant::now();
        running.run(&["dev", "up", "-dq", "--ephemeral", "--name", "copy", "--snapshot", "filled"]).await?;
        restores.push(began.elapsed());
        running.run(&["dev", "down", "--name", "copy"]).await?;
    }
    Ok(vec![
        Figure::millis("save a snapshot", saved),
        Figure::millis("exec to ready from a snapshot", median(&mut restores)).at_most(1500.0),
    ])
}

async fn fill(client: &Client, records: usize) -> Result<(), Box<dyn std::error::Error>> {
    let topic = |number| NewTopic {
        name: format!("snapshot-{number}"),
        partitions: Some(1),
        replication_factor: Some(3),
        ..NewTopic::default()
    };
    let topics: Vec<NewTopic> = (0..TOPICS).map(topic).collect();
    for (_, result) in client.create_topics(&topics, false).await? {
        result?;
    }
    let (producer, value) =
        (Producer::new(client, ProducerOptions::default()), Bytes::from(vec![b'x'; VALUE_BYTES]));
    for topic in topics {
        let (topic, mut deliveries): (Arc<str>, _) = (topic.name.into(), Vec::new());
        for _ in 0..records {
            let record = NewRecord {
                topic: Arc::clone(&topic),
                partition: Some(PartitionId(0)),
                value: Some(value.clone()),
                ..NewRecord::default()
            };
            deliveries.push(producer.send(record).await?);
        }
        for delivery in deliveries {
            delivery.await?;
        }
    }
    Ok(())
}
