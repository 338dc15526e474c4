//! Growth of the heap while groups, topics, connections and transactions come and go.
//!
//! The rounds stand for a light load of twenty per minute, and run about a hundred times as fast.

use std::path::Path;
use std::time::Duration;

use crate::options::{Options, System};
use crate::peer;
use crate::system::{NAME, Running};
use crate::table::Figure;

/// Number of rounds that stand for twenty minutes.
const PERIOD_ROUNDS: usize = 400;

/// The default of a minute, accelerated like the rounds.
const DELETE_DELAY: &str = "log.segment.delete.delay.ms=600";

/// Time in which the cluster drops its cached batches, and returns free memory to the system.
const IDLE_TIME: Duration = Duration::from_secs(6);

/// Measures the heap of a new cluster after the rounds of twenty minutes, and of two hours.
pub async fn measure(system: &System, client: &Path, options: &Options) -> Result<Vec<Figure>, String> {
    let mut running = Running::start(system, &options.dir).await?;
    let figures = async {
        running.ready().await?;
        running.run(&["broker", "config", "set", "--default", DELETE_DELAY, "-c", NAME, "--yes"]).await?;

        let early = heap_after(&running, client, 1).await?;
        let late = heap_after(&running, client, 5).await?;
        // The heap may grow by a fifth. The limit is shown with one decimal.
        Ok(vec![
            Figure::megabytes("heap after twenty minutes of churn", early),
            Figure::megabytes("heap after two hours of churn", late).at_most((12.0 * early).round() / 10.0),
        ])
    };
    let figures = figures.await;
    running.down().await;
    figures
}

async fn heap_after(running: &Running, client: &Path, periods: usize) -> Result<f64, String> {
    for _ in 0..periods {
        peer::churn(running, client, PERIOD_ROUNDS).await?;
    }
    tokio::time::sleep(IDLE_TIME).await;
    running.heap()
}
