//! Throughput of idempotent producers with acks=all, and of a consumer.

use std::time::{Duration, Instant};

use kr_client::Client;
use kr_tests::traffic::{self, Shape, Traffic, readback};

use crate::TIMEOUT;
use crate::options::Options;
use crate::table::Figure;

/// Number of passes. The fastest one counts: a pass takes half a second, during which the disk may still be busy with
/// earlier writes.
const PASSES: usize = 5;

/// Writes small and large records, without compression.
///
/// A quick run writes little enough to reuse the page cache that the previous run has freed. In a virtual machine, the
/// first access to other memory is so slow that it hides the differences between brokers.
pub async fn measure(client: &Client, options: &Options) -> Result<Vec<Figure>, String> {
    let warm_up = options.scaled(Duration::from_secs(2), Duration::from_millis(200));
    let duration = options.scaled(Duration::from_secs(6), Duration::from_millis(800));
    let mut figures = Vec::new();
    for value_bytes in [200, 1000] {
        let topic = format!("throughput-{value_bytes}");
        let shape = Shape { topic, partitions: 6, producers: 2, window: 10_000, value_bytes };
        traffic::create_topic(client, &shape.topic, shape.partitions, TIMEOUT).await?;
        let traffic = Traffic::start(client, shape.clone());
        tokio::time::sleep(warm_up).await;
        let (began, before) = (Instant::now(), traffic.acknowledged());
        tokio::time::sleep(duration).await;
        let written = traffic.acknowledged() - before;
        let took = began.elapsed();
        let ledgers = traffic.stop().await;
        let megabytes = |records: u64| records as f64 * value_bytes as f64 / 1e6;
        let rate = megabytes(written) / took.as_secs_f64();
        figures.push(Figure::rate(format!("produce {value_bytes}-byte records"), rate));
        let (mut rates, mut wrong) = (Vec::new(), 0);
        for _ in 0..PASSES {
            let found = readback::compare(client, &shape.topic, &ledgers).await?;
            if !found.is_clean() || found.failed > 0 {
                eprintln!("{found}");
            }
            rates.push(megabytes(found.read) / found.took.as_secs_f64());
            wrong = wrong.max(found.wrong());
        }
        let fastest = rates.into_iter().fold(0.0, f64::max);
        figures.push(Figure::rate(format!("consume {value_bytes}-byte records"), fastest));
        figures.push(Figure::errors(format!("errors in {value_bytes}-byte records"), wrong));
    }
    Ok(figures)
}
