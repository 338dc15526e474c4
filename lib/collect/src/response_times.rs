//! Measures how fast brokers answer, for a command that runs once.

use std::collections::BTreeSet;
use std::time::Duration;

use kr_client::Client;
use kr_health::ResponseTimes;
use kr_wire::ids::NodeId;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep_until, timeout};

/// Time between the starts of two rounds. Samples in a row could all fall between two stalls of a broker.
const SPACING: Duration = Duration::from_millis(250);

/// Times requests to all brokers in rounds, until it is clear which are slow. A broker that does not connect or answer
/// within `wait` is left out from then on.
pub async fn response_times(client: &Client, mut brokers: BTreeSet<NodeId>, wait: Duration) -> ResponseTimes {
    let mut times = ResponseTimes::default();
    for _ in 0..ResponseTimes::SAMPLES_MAX {
        let next_round = Instant::now() + SPACING;
        let mut requests = JoinSet::new();
        for id in brokers.iter().copied() {
            let client = client.clone();
            requests.spawn(async move { (id, response_time(&client, id, wait).await) });
        }
        for (id, took) in requests.join_all().await {
            match took {
                Some(took) => times.add(id, took),
                None => _ = brokers.remove(&id),
            }
        }

        if !brokers.iter().any(|id| times.is_undecided(*id)) {
            break;
        }
        // A broker without peers is never called slow.
        if brokers.len() > 1 {
            sleep_until(next_round).await;
        }
    }
    times
}

async fn response_time(client: &Client, broker: NodeId, wait: Duration) -> Option<Duration> {
    timeout(wait, client.prepare_timing(broker)).await.ok()?.ok()?;
    let (_, took) = timeout(wait, client.timed_versions(broker)).await.ok()?.ok()?;
    Some(took)
}
