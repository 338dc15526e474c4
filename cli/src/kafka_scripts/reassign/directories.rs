//! The `log_dirs` of a reassignment file: the current directories of replicas, and the state of the moves between them.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use kr_client::Client;
use kr_client::admin::{LogDir, TopicPartition};
use kr_ops::change::{Change, DirectoryMove};
use kr_ops::reassign::plan::PlanCluster;
use kr_ops::reassign::requested::directories;
use kr_text::list::comma_separated;
use kr_wire::ids::NodeId;
use tokio::time::Instant;

use super::{Assignment, brokers_of, check_failures, plural, review, send, topics_of};
use crate::error::CliError;
use crate::kafka_scripts::call::{Call, ScriptError, pause};

/// Default of `--timeout` in Kafka's tool.
const START_TIMEOUT: Duration = Duration::from_secs(10);

/// Log directories that hold one replica.
#[derive(Default)]
struct ReplicaLocation {
    current: Option<String>,
    /// Directory that the replica is being copied to.
    future: Option<String>,
}

/// Replica for which a plan names a directory.
pub(super) struct PlannedReplica {
    partition: TopicPartition,
    broker: NodeId,
    target: String,
    location: ReplicaLocation,
}

impl PlannedReplica {
    fn name(&self) -> String {
        format!("{}-{}", self.partition, self.broker)
    }

    /// Returns true if the replica exists, and is not being copied to another directory.
    pub(super) fn is_settled(&self) -> bool {
        self.location.current.is_some() && self.location.future.is_none()
    }

    fn has_started(&self) -> bool {
        self.location.future.as_ref().or(self.location.current.as_ref()) == Some(&self.target)
    }

    /// Returns its line in the output of `--verify`.
    pub(super) fn status(&self) -> String {
        let Self { partition, broker, target, location } = self;
        match (&location.current, &location.future) {
            (None, _) => format!(
                "Partition {partition} is not found in any live log dir on broker {broker}. \
                There is likely an offline log directory on the broker."
            ),
            (_, Some(_)) if self.has_started() => {
                format!("Reassignment of replica {} is still in progress.", self.name())
            }
            (_, None) if self.has_started() => {
                format!("Reassignment of replica {} completed successfully.", self.name())
            }
            (_, Some(future)) => {
                format!(
                    "Partition {partition} on broker {broker} is being moved to log dir {future} instead of {target}."
                )
            }
            (Some(current), None) => {
                format!(
                    "Partition {partition} on broker {broker} is not being moved from log dir {current} to {target}."
                )
            }
        }
    }
}

fn locations(dirs: Vec<LogDir>) -> BTreeMap<TopicPartition, ReplicaLocation> {
    let mut found: BTreeMap<_, ReplicaLocation> = BTreeMap::new();
    for dir in dirs {
        for replica in dir.replicas {
            let location = found.entry(replica.partition).or_default();
            let path = if replica.is_future { &mut location.future } else { &mut location.current };
            *path = Some(dir.path.clone());
        }
    }
    found
}

/// Returns the replicas and directories that the partitions of a plan have now. The partitions must exist.
pub(super) async fn current_assignment(
    client: &Client,
    cluster: &PlanCluster,
    plan: &Assignment,
) -> Assignment {
    let mut current = Assignment::new();
    for name in plan.keys() {
        let moving = cluster.reassignments.under_way.get(name);
        let replicas = moving.map_or(&cluster.partitions[name].replicas, |moving| &moving.replicas);
        current.insert(name.clone(), replicas.clone().into());
    }

    let mut brokers = Vec::from_iter(brokers_of(&current));
    brokers.retain(|id| cluster.brokers.get(id).is_some_and(|broker| broker.is_usable));
    for (broker, dirs) in client.describe_log_dirs(&brokers, Some(&Vec::from_iter(topics_of(plan)))).await {
        // An unknown directory is written as `any`, which is still a valid plan.
        for (name, location) in locations(dirs.unwrap_or_default()) {
            if let Some(entry) = current.get_mut(&name) {
                entry.directories.extend(location.current.map(|path| (broker, path)));
            }
        }
    }
    current
}

/// Locates the replicas for which a plan names a directory. They are sorted by broker, and then by partition.
pub(super) async fn planned_replicas(
    client: &Client,
    plan: &Assignment,
) -> Result<Vec<PlannedReplica>, CliError> {
    let brokers: BTreeSet<NodeId> = directories(plan).map(|(broker, _)| broker).collect();
    let topics = Vec::from_iter(topics_of(plan));

    let mut replicas = Vec::new();
    for (broker, dirs) in client.describe_log_dirs(&Vec::from_iter(brokers), Some(&topics)).await {
        let mut found = locations(dirs?);
        for (name, wanted) in plan {
            let Some(target) = wanted.directories.get(&broker).cloned() else { continue };
            let location = found.remove(name).unwrap_or_default();
            replicas.push(PlannedReplica { partition: name.clone(), broker, target, location });
        }
    }
    Ok(replicas)
}

/// Takes `--timeout`, the time within which moves between directories must start.
pub(super) fn start_timeout(call: &mut Call) -> Result<Duration, CliError> {
    Ok(call.options.millis("timeout")?.unwrap_or(START_TIMEOUT))
}

/// Waits until each replica is in its planned directory or is being copied there, and prints a line for it.
pub(super) async fn wait_for_start(
    call: &mut Call,
    plan: &Assignment,
    timeout: Duration,
) -> Result<(), ScriptError> {
    if call.consent.is_dry_run {
        return Ok(());
    }

    let client = call.context.client().await?;
    let began = Instant::now();
    let mut replicas = planned_replicas(&client, plan).await?;
    while !replicas.iter().all(PlannedReplica::has_started) && began.elapsed() < timeout {
        pause().await?;
        replicas = planned_replicas(&client, plan).await?;
    }

    let (started, pending): (Vec<_>, Vec<_>) = replicas.into_iter().partition(PlannedReplica::has_started);
    for PlannedReplica { partition, broker, target, .. } in started {
        call.print_escaped(&format!(
            "Successfully started moving log directory to {target} for replica {partition} with broker {broker} "
        ))?;
    }
    if pending.is_empty() {
        return Ok(());
    }

    let names = comma_separated(pending.iter().map(PlannedReplica::name));
    let message =
        format!("Timed out before log directory move{} could be started for: {names}", plural(pending.len()));
    call.print_escaped(&message)?;
    Err(ScriptError::Reported(message))
}

/// Cancels the plan's moves between directories, by moving each replica to the directory that it is still in.
pub(super) async fn cancel(call: &mut Call, plan: &Assignment, timeout: Duration) -> Result<(), ScriptError> {
    let mut moves = Vec::new();
    let mut restored = Assignment::new();
    for replica in planned_replicas(&call.context.client().await?, plan).await? {
        let name = replica.name();
        let PlannedReplica { partition, broker, location, .. } = replica;
        let ReplicaLocation { current: Some(to), future: Some(from) } = location else { continue };
        restored.entry(partition.clone()).or_default().directories.insert(broker, to.clone());
        moves.push(DirectoryMove { name, partition, broker, to, from, bytes: 0 });
    }
    if moves.is_empty() {
        // Kafka's tool does not end this line.
        return Ok(call.context.io.print_result("None of the specified partition moves are active.")?);
    }

    let reviewed = review(call, Change::MoveDirectories(moves)).await?;
    let failures = send(call, &reviewed).await?;
    check_failures(call, "Error: cannot cancel the moves between log directories:", &failures)?;
    wait_for_start(call, &restored, timeout).await
}
