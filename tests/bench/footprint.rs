//! Resident memory of an idle cluster after it has handled many records, and with many partitions.
//!
//! Each figure has its own new cluster, so that memory left by other parts does not count.

use std::time::{Duration, Instant};

use kr_client::Client;
use kr_tests::traffic::{self, Shape, Traffic, readback};

use crate::options::{Options, System};
use crate::system::Running;
use crate::table::Figure;
use crate::{TIMEOUT, connect, partitions};

/// Idle time between the load and the measurement.
const IDLE_TIME: Duration = Duration::from_secs(5);

/// Interval between two checks of the amount that was written.
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// Size of a record, and number of partitions of each empty topic.
const VALUE_BYTES: usize = 1_000;
const PARTITIONS_PER_TOPIC: i32 = 10;

/// Measures both figures. A quick run has a tenth of the load.
pub async fn measure(system: &System, options: &Options) -> Result<Vec<Figure>, String> {
    let (amount, records) = options.scaled(("1 GB", 1_000_000), ("100 MB", 100_000));
    let after_load =
        memory_after(system, options, async |client| write_and_read(client, records).await).await?;
    let (count, rounds) = options.scaled(("100,000", 10), ("10,000", 1));
    let with_partitions =
        memory_after(system, options, async |client| create_topics(client, rounds).await).await?;
    Ok(vec![
        Figure::megabytes(format!("memory, idle after {amount}"), after_load).at_most(60.0),
        Figure::megabytes(format!("memory, {count} empty partitions"), with_partitions).at_most(400.0),
    ])
}

/// Runs a load on a new cluster and returns its memory in megabytes after [`IDLE_TIME`].
async fn memory_after(
    system: &System,
    options: &Options,
    load: impl AsyncFnOnce(&Client) -> Result<(), String>,
) -> Result<f64, String> {
    let mut running = Running::start(system, &options.dir).await?;
    let memory = async {
        running.ready().await?;
        load(&connect(&running.bootstrap, TIMEOUT).await?).await?;
        tokio::time::sleep(IDLE_TIME).await;
        running.memory()
    };
    let memory = memory.await;
    running.down().await;
    memory
}

/// Writes at least a number of records with three replicas, and reads all of them.
async fn write_and_read(client: &Client, records: u64) -> Result<(), String> {
    let topic = "footprint";
    let shape = Shape {
        topic: topic.to_owned(),
        partitions: 12,
        producers: 2,
        window: 2_000,
        value_bytes: VALUE_BYTES,
    };
    traffic::create_topic(client, topic, shape.partitions, TIMEOUT).await?;
    let (traffic, began) = (Traffic::start(client, shape), Instant::now());
    while traffic.acknowledged() < records {
        if began.elapsed() >= TIMEOUT {
            return Err(format!("only {} of {records} records were written", traffic.acknowledged()));
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    let found = readback::compare(client, topic, &traffic.stop().await).await?;
    if found.is_clean() { Ok(()) } else { Err(found.to_string()) }
}

/// Creates 10,000 partitions in each round, and waits until every broker has them.
async fn create_topics(client: &Client, rounds: usize) -> Result<(), String> {
    for round in 0..rounds {
        let prefix = format!("empty-{round}-");
        partitions::create(client, &prefix, PARTITIONS_PER_TOPIC, partitions::TOPICS / 10).await?;
        partitions::everywhere(client, &prefix, PARTITIONS_PER_TOPIC).await?;
    }
    Ok(())
}
