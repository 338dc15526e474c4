//! Injects faults under load: kills or pauses the active controller and several partition leaders in turn, and restores
//! each of them.
//!
//! Measures the time without acknowledgements. [`super::readback`] compares the log afterwards. The cluster implements
//! the faults ([`InjectFault`]).

use std::fmt;
use std::future::Future;
use std::time::{Duration, Instant};

use kr_client::Client;
use kr_wire::ids::{NodeId, PartitionId};

use super::{Traffic, in_sync};

/// Action on a node: a fault, or its end.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FaultAction {
    /// Kills the process with SIGKILL or in an equivalent way.
    Kill,
    /// Starts a node that was killed.
    Start,
    /// Freezes the process. Its connections stay open.
    Pause,
    /// Resumes a frozen process.
    Resume,
}

impl FaultAction {
    /// Returns the name of the action, as in `kr dev`.
    pub fn verb(self) -> &'static str {
        match self {
            Self::Kill => "kill",
            Self::Start => "start",
            Self::Pause => "pause",
            Self::Resume => "resume",
        }
    }

    /// Returns the action that ends this fault.
    pub fn heal(self) -> Self {
        match self {
            Self::Kill | Self::Start => Self::Start,
            Self::Pause | Self::Resume => Self::Resume,
        }
    }
}

/// Cluster in which faults can be injected.
pub trait InjectFault {
    /// Performs the action and waits until it is complete. Fails with a description.
    fn act(&self, action: FaultAction, node: NodeId) -> impl Future<Output = Result<(), String>> + Send;
}

/// Target of a fault, resolved when it is injected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Victim {
    /// The active controller.
    Controller,
    /// The leader of this partition.
    Leader(PartitionId),
}

impl fmt::Display for Victim {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Controller => f.write_str("controller"),
            Self::Leader(partition) => write!(f, "leader of {partition}"),
        }
    }
}

/// Timing of the faults.
#[derive(Clone, Copy, Debug)]
pub struct Pace {
    /// Minimum duration of a fault; it lasts until every partition accepts writes again.
    pub hold: Duration,
    /// Duration of the load after each heal.
    pub settle: Duration,
    /// Time after which an operation counts as stuck.
    pub timeout: Duration,
}

/// Result of one fault. The times without acknowledgements are those of the partition with the longest one.
#[derive(Clone, Debug)]
pub struct Round {
    /// Injected action.
    pub action: FaultAction,
    /// Target of the action.
    pub victim: Victim,
    /// Id of the target node.
    pub node: NodeId,
    /// Longest time without an acknowledgement during the fault.
    pub silence: Duration,
    /// Partition with this longest time.
    pub partition: PartitionId,
    /// Longest time without an acknowledgement after the end of the fault.
    pub silence_of_heal: Duration,
    /// Time from the end of the fault until all replicas were in sync again.
    pub in_sync_after: Duration,
}

/// Returns all faults: kills, then pauses, the controller and the leaders of the first `leaders` partitions.
pub fn all_faults(leaders: i32) -> Vec<(FaultAction, Victim)> {
    let victims =
        || std::iter::once(Victim::Controller).chain((0..leaders).map(|id| Victim::Leader(PartitionId(id))));
    [FaultAction::Kill, FaultAction::Pause]
        .into_iter()
        .flat_map(|action| victims().map(move |victim| (action, victim)))
        .collect()
}

/// Injects a fault under load and ends it.
///
/// # Errors
/// Fails with a description if an operation takes too long. The fault may still be active then.
pub async fn round(
    cluster: &impl InjectFault,
    client: &Client,
    traffic: &Traffic,
    (action, victim): (FaultAction, Victim),
    pace: Pace,
) -> Result<Round, String> {
    let failed = |what: String| format!("{} {victim}: {what}", action.verb());
    let node = find(client, &traffic.shape().topic, victim, pace.timeout).await.map_err(failed)?;
    traffic.take_silence();
    let began = Instant::now();
    cluster.act(action, node).await.map_err(failed)?;
    traffic.caught_up(pace.timeout).await.map_err(failed)?;
    tokio::time::sleep(pace.hold.saturating_sub(began.elapsed())).await;
    let (silence, partition) = traffic.take_silence();
    let healed = Instant::now();
    cluster.act(action.heal(), node).await.map_err(failed)?;
    let Traffic { shape, .. } = traffic;
    in_sync(client, &shape.topic, shape.partitions, pace.timeout).await.map_err(failed)?;
    let in_sync_after = healed.elapsed();
    traffic.caught_up(pace.timeout).await.map_err(failed)?;
    tokio::time::sleep(pace.settle).await;
    let (silence_of_heal, _) = traffic.take_silence();
    Ok(Round { action, victim, node, silence, partition, silence_of_heal, in_sync_after })
}

/// Returns the id of the target node. Retries while the role is vacant.
async fn find(client: &Client, topic: &str, victim: Victim, timeout: Duration) -> Result<NodeId, String> {
    let began = Instant::now();
    loop {
        let found = match victim {
            Victim::Controller => client.describe_quorum().await.ok().and_then(|quorum| quorum.leader),
            Victim::Leader(partition) => client.describe_topics(&[topic]).await.ok().and_then(|topics| {
                let (_, topic) = topics.into_iter().next()?;
                topic.ok()?.partition(partition)?.leader
            }),
        };
        match found {
            Some(node) => return Ok(node),
            None if began.elapsed() >= timeout => return Err(format!("there is none for {timeout:?}")),
            None => tokio::time::sleep(Duration::from_millis(20)).await,
        }
    }
}
