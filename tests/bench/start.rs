//! Time from the start in an empty directory to a ready cluster, and to the first acknowledged record of a new topic.
//!
//! `kr dev` is started separately for each figure, because the retries of the client slow its start down. Apache Kafka
//! needs seconds, and is started once for both.

use std::time::{Duration, Instant};

use kr_client::admin::NewTopic;
use kr_client::{Client, NewRecord, Producer, ProducerOptions};

use crate::TIMEOUT;
use crate::options::{Options, Part, System};
use crate::percentile::median;
use crate::system::Running;
use crate::table::Figure;

/// Delay between the attempts of the client.
const RETRY_DELAY: Duration = Duration::from_millis(1);

/// Starts `kr dev` several times, or Apache Kafka once. Returns the last cluster, which still runs.
pub async fn measure(system: &System, options: &Options) -> Result<(Running, Vec<Figure>), String> {
    let is_kr = matches!(system, System::Kr { .. });
    let rounds = if is_kr && options.wants(Part::Start) { options.rounds.max(1) } else { 1 };
    let (mut ready, mut first) = (Vec::new(), Vec::new());
    for _ in 1..rounds {
        let mut running = Running::start(system, &options.dir).await?;
        ready.push(running.ready().await?);
        running.down().await;
        let running = Running::start(system, &options.dir).await?;
        first.push(first_record(&running).await?);
        running.down().await;
    }
    let mut running = Running::start(system, &options.dir).await?;
    if !is_kr && options.wants(Part::Start) {
        first.push(first_record(&running).await?);
    }
    ready.push(running.ready().await?);
    let mut figures = vec![Figure::millis("exec to ready", median(&mut ready)).at_most(300.0)];
    if !first.is_empty() {
        figures.push(Figure::millis("exec to first acks=all RF-3 record", median(&mut first)));
    }
    Ok((running, figures))
}

/// Retries until a record of a new topic with three replicas is acknowledged. Returns the time since the start.
async fn first_record(running: &Running) -> Result<Duration, String> {
    let trying = async {
        let client = connect(&running.bootstrap).await?;
        create(&client, "first").await;
        let record = NewRecord {
            topic: "first".into(),
            value: Some("the first record".into()),
            ..NewRecord::default()
        };
        let producer = Producer::new(&client, ProducerOptions::default());
        let delivery = producer.send(record).await.map_err(|error| error.to_string())?;
        delivery.await.map_err(|error| error.to_string())?;
        Ok(running.began.elapsed())
    };
    tokio::time::timeout(TIMEOUT, trying).await.unwrap_or_else(|_| Err("no record gets through".to_owned()))
}

async fn connect(bootstrap: &str) -> Result<Client, String> {
    let mut options = kr_client::Options {
        client_id: "kr-bench".to_owned(),
        retry_backoff: RETRY_DELAY,
        retry_backoff_max: 5 * RETRY_DELAY,
        ..kr_client::Options::unguarded()
    };
    options.set_bootstrap(&[bootstrap]).map_err(|error| error.to_string())?;
    loop {
        match Client::connect(options.clone()).await {
            Ok(client) => return Ok(client),
            Err(_) => tokio::time::sleep(RETRY_DELAY).await,
        }
    }
}

/// Creates a topic. Retries until three brokers are available.
async fn create(client: &Client, topic: &str) {
    let new = NewTopic {
        name: topic.to_owned(),
        partitions: Some(1),
        replication_factor: Some(3),
        ..NewTopic::default()
    };
    let began = Instant::now();
    while began.elapsed() < TIMEOUT {
        let created = client.create_topics(std::slice::from_ref(&new), false).await;
        let exists = |result: &Result<_, kr_client::Error>| match result {
            Ok(_) => true,
            Err(error) => error.code() == Some(kr_client::ErrorCode::TOPIC_ALREADY_EXISTS),
        };
        if created.is_ok_and(|results| results.iter().all(|(_, result)| exists(result))) {
            return;
        }
        tokio::time::sleep(RETRY_DELAY).await;
    }
}
