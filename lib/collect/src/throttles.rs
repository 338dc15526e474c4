//! Reads the sizes of throttled replicas again and again for a [`ThrottleHistory`]. Sends nothing without a throttle.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use kr_client::{Client, Error};
use kr_health::nodes::NodeFacts;
use kr_health::{Fact, Facts, ReplicaBytes, ThrottleHistory, ThrottleShortfall};
use tokio::time::{Instant, sleep, timeout};

/// Maximum time for the requests of one observation.
const READ_WAIT: Duration = Duration::from_secs(3);
/// Time for which a verdict stays while the sizes cannot be read.
const CURRENT_FOR: Duration = Duration::from_secs(60);

/// Measurements of the throttled reassignments. Clones share them.
#[derive(Clone, Debug, Default)]
pub struct ThrottleWatch(Arc<Mutex<Measurements>>);

#[derive(Debug, Default)]
struct Measurements {
    history: ThrottleHistory,
    last_read: Option<Instant>,
}

impl ThrottleWatch {
    /// Minimum time between two observations.
    pub const INTERVAL: Duration = Duration::from_secs(5);

    /// Returns true while there is a throttled reassignment to observe.
    pub fn is_active(&self) -> bool {
        self.measurements().last_read.is_some()
    }

    /// Observes until there is a verdict: for one interval if the throttles in `nodes` are enough, and otherwise up to four.
    pub async fn measure(client: &Client, nodes: &NodeFacts) -> Result<Option<ThrottleShortfall>, Error> {
        let watch = Self::default();
        loop {
            watch.observe(client, nodes).await?;
            if !watch.measurements().history.is_undecided() {
                return Ok(watch.measurements().history.shortfall());
            }

            client.options().deadline.extend(Self::INTERVAL);
            sleep(Self::INTERVAL).await;
        }
    }

    /// Adds an observation if one is due, and returns the current verdict.
    pub(crate) async fn poll(&self, client: &Client, nodes: &NodeFacts) -> Option<ThrottleShortfall> {
        let age = self.measurements().last_read.map(|time| time.elapsed());
        if age.is_none_or(|age| age >= Self::INTERVAL) {
            let observed = timeout(client.patience(READ_WAIT), self.observe(client, nodes)).await;
            if !matches!(observed, Ok(Ok(()))) && age > Some(CURRENT_FOR) {
                *self.measurements() = Measurements::default();
            }
        }
        self.measurements().history.shortfall()
    }

    async fn observe(&self, client: &Client, nodes: &NodeFacts) -> Result<(), Error> {
        let Some(facts) = throttled_moves(client, nodes).await? else {
            *self.measurements() = Measurements::default();
            return Ok(());
        };
        let sizes = replica_bytes(client, &facts).await;

        let mut measurements = self.measurements();
        let previous = measurements.last_read.replace(Instant::now());
        measurements.history.observe(&facts, sizes, previous.map_or(Duration::ZERO, |time| time.elapsed()));
        Ok(())
    }

    fn measurements(&self) -> MutexGuard<'_, Measurements> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Returns the facts about the throttled topics, if any of them is being reassigned.
async fn throttled_moves(client: &Client, nodes: &NodeFacts) -> Result<Option<Facts>, Error> {
    let names = throttled_topics(nodes);
    if names.is_empty() {
        return Ok(None);
    }
    let under_way = match client.list_reassignments(None).await {
        Err(Error::Unsupported { .. }) => return Ok(None),
        listed => listed?,
    };
    if !under_way.keys().any(|name| names.contains(&*name.topic)) {
        return Ok(None);
    }

    let described = client.describe_topics(&Vec::from_iter(names)).await?;
    let topics = described.into_iter().filter_map(|(_, topic)| topic.ok()).collect();
    Ok(Some(Facts {
        topics: Fact::selection(topics),
        under_way: Fact::complete(under_way),
        nodes: Fact::complete(nodes.clone()),
        ..Facts::unread()
    }))
}

fn throttled_topics(nodes: &NodeFacts) -> BTreeSet<&str> {
    let lists = nodes.throttled.iter().chain(&nodes.throttled_leaders);
    lists.filter(|(_, replicas)| !replicas.is_empty()).map(|(topic, _)| topic.as_str()).collect()
}

/// Returns the sizes of the replicas. Asks only the brokers that have answered the request for their configs.
async fn replica_bytes(client: &Client, facts: &Facts) -> ReplicaBytes {
    let brokers: Vec<_> = facts.nodes.configs.keys().copied().collect();
    let topics: Vec<String> = facts.topics.iter().map(|topic| topic.name.clone()).collect();

    let mut sizes = ReplicaBytes::new();
    for (broker, dirs) in client.describe_log_dirs(&brokers, Some(&topics)).await {
        let replicas = dirs.into_iter().flatten().flat_map(|dir| dir.replicas);
        for replica in replicas.filter(|replica| !replica.is_future) {
            if let Ok(bytes) = u64::try_from(replica.bytes) {
                sizes.insert((broker, replica.partition), bytes);
            }
        }
    }
    sizes
}
