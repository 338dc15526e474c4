//! Reads the state of the quorum, and tells a slow controller from a lost quorum.

use std::time::Duration;

use kr_client::admin::QuorumStatus;
use kr_client::{Client, Error, ErrorClass, Route};
use kr_wire::ids::NodeId;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

/// Time between two looks at a broker. An idle controller commits a record every 500 ms (`metadata.max.idle.interval.ms`).
const LOOK_INTERVAL: Duration = Duration::from_millis(750);
/// Number of intervals into which a short wait is divided.
const INTERVALS_MIN: u32 = 4;
/// Maximum number of brokers that are watched. One that works is enough.
const WATCHED_MAX: usize = 5;

/// Reason why the state of the quorum is unknown.
#[derive(Debug)]
pub enum QuorumError {
    /// There was no response in time, but the quorum has committed records meanwhile. So it has a leader and a majority.
    Slow,
    /// There was no response in time, and no commit was seen.
    Silent,
    /// The request has failed.
    Failed(Error),
}

/// Waits at most `wait` for a request that describes the quorum. While the response is late, watches the brokers for commits.
pub async fn quorum(
    client: &Client,
    wait: Duration,
    request: impl Future<Output = Result<QuorumStatus, Error>>,
) -> Result<QuorumStatus, QuorumError> {
    let interval = LOOK_INTERVAL.min(wait / INTERVALS_MIN);
    // The tasks end when this set is dropped.
    let mut commits = JoinSet::new();
    for broker in watched_brokers(client) {
        commits.spawn(next_commit(client.clone(), broker, interval));
    }

    let answer = timeout(wait, request).await;
    let has_committed =
        std::iter::from_fn(|| commits.try_join_next()).any(|ended| matches!(ended, Ok(Some(_))));
    match answer {
        Ok(Ok(status)) => Ok(status),
        Ok(Err(error)) if has_committed && is_unanswered(&error) => Err(QuorumError::Slow),
        Ok(Err(error)) => Err(QuorumError::Failed(error)),
        Err(_) if has_committed => Err(QuorumError::Slow),
        Err(_) => Err(QuorumError::Silent),
    }
}

/// A late response also ends the other requests on its connection, which then fail with a lost connection.
fn is_unanswered(error: &Error) -> bool {
    matches!(error.class(), ErrorClass::TimedOut | ErrorClass::Unreachable | ErrorClass::Temporary)
}

fn watched_brokers(client: &Client) -> Vec<NodeId> {
    if client.options().controllers {
        return Vec::new();
    }
    client.view().brokers().map(|broker| broker.id).take(WATCHED_MAX).collect()
}

/// Waits until a broker applies a new metadata record, and returns its offset. Returns `None` if the broker reports none.
async fn next_commit(client: Client, broker: NodeId, interval: Duration) -> Option<i64> {
    let mut first = None;
    loop {
        // The first pause saves all requests if the quorum answers quickly, and lets earlier commits reach the broker.
        sleep(interval).await;
        let applied = client.node_versions_now(Route::Broker(broker)).await.ok()?.applied_offset()?;
        if applied > *first.get_or_insert(applied) {
            return Some(applied);
        }
    }
}
