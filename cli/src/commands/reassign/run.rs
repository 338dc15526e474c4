//! `kr reassign run FILE`: runs a plan in waves with a throttle, and waits until it is complete.
//!
//! An interrupted run can be repeated. It skips completed moves and waits for those in progress. [`super::execution`]
//! contains the implementation.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use kr_client::admin::{Reassignment, TopicPartition};
use kr_client::health::{AddedReplicas, Replication};
use kr_client::undo::{ReplicasBefore, UndoData};

use super::execution::{ExecutionOptions, PlanExecution};
use super::move_row::{CostRow, ids};
use super::{files, plan_cluster};
use crate::commands::prelude::*;
use crate::output::page::comma_separated;
use crate::plan::{Move, PlanCluster, PlanPartition, RequestedReplicas, cost};
use crate::sizes::{human_bytes, parse_bytes};
use crate::spans::parse_duration;

const EXAMPLES: &str = "Examples:
  kr reassign run plan.json --dry-run
  kr reassign run plan.json --throttle 50MiB/s --wave 20 --yes
  kr reassign plan drain 3 --out - | kr reassign run - --yes";

/// Arguments of `kr reassign run`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct RunArgs {
    /// Plan of `kr reassign plan` or `kafka-reassign-partitions`; `-` reads standard input
    file: String,
    /// Limit replication to this rate per broker, such as 50MiB/s
    #[arg(long, value_name = "BYTES/S", value_parser = parse_bytes)]
    throttle: Option<u64>,
    /// Limit copies between log directories to this rate per broker
    #[arg(long, alias = "replica-alter-log-dirs-throttle", value_name = "BYTES/S", value_parser = parse_bytes)]
    directory_throttle: Option<u64>,
    /// Number of partitions to move at the same time [default: all]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    wave: Option<u32>,
    /// Pause between waves while other partitions are under-replicated
    #[arg(long)]
    pause_on_urp: bool,
    /// Exit once the reassignment has started; not possible with throttles or --wave
    #[arg(long, conflicts_with_all = ["throttle", "directory_throttle", "wave"])]
    no_wait: bool,
    /// Time between two checks
    #[arg(long, value_name = "DURATION", default_value = "1s", value_parser = parse_duration)]
    interval: Duration,
    #[command(flatten)]
    change: ChangeArgs,
}

impl RunArgs {
    fn execution_options(&self) -> ExecutionOptions {
        ExecutionOptions {
            throttle: self.throttle,
            directory_throttle: self.directory_throttle,
            wave: self.wave,
            pauses_on_urp: self.pause_on_urp,
            only_starts: self.no_wait,
            interval: self.interval,
        }
    }
}

/// Result of the reassignment of one partition.
#[derive(Debug, Serialize, JsonSchema)]
pub struct ReassignmentRow {
    topic: String,
    partition: i32,
    from: Vec<i32>,
    to: Vec<i32>,
    /// `done`, `started`, `was done` or `would be moved`.
    outcome: &'static str,
}

impl Item for ReassignmentRow {
    const KIND: &'static str = "kr.reassign.run/v1";
    const COLUMNS: Columns<Self> = &[
        ("TOPIC", |row| Cell::text(&row.topic)),
        ("PARTITION", |row| Cell::number(row.partition)),
        ("FROM", |row| Cell::text(comma_separated(&row.from))),
        ("TO", |row| Cell::text(comma_separated(&row.to))),
        ("OUTCOME", |row| Cell::text(row.outcome)),
    ];
    const IF_EMPTY: &str = "nothing to move";
}

published!(ReassignmentRow, "reassign run");

impl ReassignmentRow {
    /// Creates the result row of a move.
    pub fn of(change: &Move, outcome: &'static str) -> Self {
        Self {
            topic: change.partition.topic.to_string(),
            partition: change.partition.partition.0,
            from: ids(&change.from),
            to: ids(&change.to),
            outcome,
        }
    }
}

/// Runs `kr reassign run`.
pub async fn run(args: &RunArgs, context: &mut Context) -> Result<Exit, CliError> {
    let wanted = files::read_plan(&args.file, context)?;
    let client = context.client_to_change().await?;
    let plan_cluster = plan_cluster::describe_cluster(&client, context).await?;
    check(&wanted, &plan_cluster)?;
    let under_way = client.list_reassignments(None).await?;
    let moves = remaining_moves(&wanted, &plan_cluster, &under_way);
    let mut report = Report { applied: Some(!args.change.dry_run), ..Report::default() };
    report
        .items
        .extend(done_before(&wanted, &moves).map(|change| ReassignmentRow::of(&change, "was already done")));
    if moves.is_empty() {
        return context.show(&report);
    }
    let sick = under_replicated(&plan_cluster, &AddedReplicas::from(&under_way));
    let plan = describe(args, &moves, sick);
    let is_made = change::carry_out(context, &plan, &args.change, &mut report, async |context, report| {
        let work = PlanExecution {
            how: args.execution_options(),
            client: &client,
            moves: &moves,
            plan_cluster: &plan_cluster,
        };
        work.carry_out(&wanted, report, context).await?;
        Ok(None)
    })
    .await?;
    if !is_made {
        report.items.extend(moves.iter().map(|change| ReassignmentRow::of(change, "would be moved")));
    }
    context.show(&report)
}

/// Returns an error for missing partitions and brokers before anything is changed.
fn check(
    wanted: &BTreeMap<TopicPartition, RequestedReplicas>,
    plan_cluster: &PlanCluster,
) -> Result<(), CliError> {
    let refused = |message: String| CliError::new(Kind::Failed, message);
    for (name, wanted) in wanted {
        if !plan_cluster.partitions.contains_key(name) {
            return Err(refused(format!("the plan moves {name}, which does not exist"))
                .hint("create a new plan, or remove the topic from it"));
        }
        for node in &wanted.replicas {
            match plan_cluster.brokers.get(node) {
                None => {
                    return Err(refused(format!(
                        "the plan puts {name} on broker {node}, which does not exist"
                    ))
                    .hint("list the brokers with `kr cluster nodes`"));
                }
                Some(broker)
                    if !broker.is_usable && !plan_cluster.partitions[name].replicas.contains(node) =>
                {
                    return Err(refused(format!("the plan puts {name} on broker {node}, which is down"))
                        .hint("start it, or create a plan without it"));
                }
                Some(_) => {}
            }
        }
    }
    Ok(())
}

/// Returns the remaining moves. While a partition is being reassigned, it has the replicas of both assignments.
fn remaining_moves(
    wanted: &BTreeMap<TopicPartition, RequestedReplicas>,
    plan_cluster: &PlanCluster,
    under_way: &BTreeMap<TopicPartition, Reassignment>,
) -> Vec<Move> {
    let change = |(name, wanted): (&TopicPartition, &RequestedReplicas)| {
        let now = &plan_cluster.partitions[name];
        let started = under_way.get(name).filter(|moving| moving.target() == wanted.replicas);
        Move {
            partition: name.clone(),
            from: started.map_or_else(|| now.replicas.clone(), Reassignment::origin),
            to: wanted.replicas.clone(),
            bytes: now.bytes,
        }
    };
    let moves = wanted.iter().map(change);
    moves
        .filter(|change| change.from != change.to || !wanted[&change.partition].directories.is_empty())
        .collect()
}

fn done_before<'a>(
    wanted: &'a BTreeMap<TopicPartition, RequestedReplicas>,
    moves: &'a [Move],
) -> impl Iterator<Item = Move> + 'a {
    let is_due: BTreeSet<&TopicPartition> = moves.iter().map(|change| &change.partition).collect();
    wanted.iter().filter(move |(name, _)| !is_due.contains(name)).map(|(name, wanted)| Move {
        partition: name.clone(),
        from: wanted.replicas.clone(),
        to: wanted.replicas.clone(),
        bytes: None,
    })
}

/// Describes the change for the confirmation and the journal.
fn describe(args: &RunArgs, moves: &[Move], sick: usize) -> Plan<'static> {
    let costs = CostRow::from(&cost(moves));
    let mut effects = vec![costs.line()];
    effects.extend(costs.lines());
    let leaders = moves.iter().filter(|change| change.from.first() != change.to.first()).count();
    if leaders > 0 {
        effects.push(format!("different preferred leader for {}", counted(leaders, "partition")));
    }
    for (count, how) in [
        (moves.iter().filter(|change| change.to.len() > change.from.len()).count(), "more"),
        (moves.iter().filter(|change| change.to.len() < change.from.len()).count(), "fewer"),
    ] {
        if count > 0 {
            effects.push(format!("{how} replicas for {}", counted(count, "partition")));
        }
    }
    if sick > 0 {
        effects.push(format!("under-replicated now: {}", counted(sick, "partition")));
    }
    match args.throttle {
        Some(rate) => {
            effects.push(format!("throttled to {}/s per broker", human_bytes(rate)));
            effects.extend(
                costs.seconds_at(rate).map(|seconds| format!("takes at least {seconds} s at that rate")),
            );
        }
        None if costs.is_large() => {
            effects.push("not throttled, which can slow down clients; see --throttle".to_owned());
        }
        None => {}
    }
    let mut operations: &'static [Operation] = &[Operation::REASSIGN];
    if args.throttle.or(args.directory_throttle).is_some() {
        operations =
            &[Operation::REASSIGN, Operation::LOGDIR_MOVE, Operation::BROKER_CONFIG, Operation::TOPIC_CONFIG];
    } else if moves.iter().any(|change| change.from == change.to) {
        operations = &[Operation::REASSIGN, Operation::LOGDIR_MOVE];
    }
    Plan {
        action: format!("reassign {}", counted(moves.len(), "partition")),
        operations,
        risk: Risk::Lossy,
        effects,
        targets: moves.iter().map(|change| change.partition.to_string()).collect(),
    }
}

/// Counts partitions with replicas that are missing from the ISR.
fn under_replicated(plan_cluster: &PlanCluster, added: &AddedReplicas) -> usize {
    let is_sick = |(name, partition): &(&TopicPartition, &PlanPartition)| {
        let adding = added.of(&name.topic, name.partition);
        let (replicas, isr) = (&partition.replicas, &partition.isr);
        Replication { leader: None, replicas, isr, adding }.is_under_replicated()
    };
    plan_cluster.partitions.iter().filter(is_sick).count()
}

/// Returns the data to restore the previous replicas.
pub fn undo_data<'a>(moves: impl IntoIterator<Item = &'a Move>) -> UndoData {
    let partition = |change: &Move| ReplicasBefore {
        topic: change.partition.topic.to_string(),
        partition: change.partition.partition.0,
        before: ids(&change.from),
        after: ids(&change.to),
    };
    UndoData::Assignment { partitions: moves.into_iter().map(partition).collect() }
}

#[cfg(test)]
mod tests {
    use kr_wire::ids::{NodeId, PartitionId};

    use super::*;

    #[test]
    fn current_reassignment_keeps_its_original_replicas() {
        let nodes = |ids: &[i32]| ids.iter().copied().map(NodeId).collect::<Vec<_>>();
        let place = TopicPartition::new("orders", PartitionId(0));
        let now = PlanPartition { replicas: nodes(&[3, 4, 1, 2]), isr: nodes(&[1, 2]), bytes: None };
        let plan_cluster =
            PlanCluster { partitions: [(place.clone(), now)].into(), ..PlanCluster::default() };
        let moving =
            Reassignment { replicas: nodes(&[3, 4, 1, 2]), adding: nodes(&[3, 4]), removing: nodes(&[1, 2]) };
        let under_way = BTreeMap::from([(place.clone(), moving)]);
        let from = |to: &[i32]| {
            let wanted = RequestedReplicas { replicas: nodes(to), directories: BTreeMap::new() };
            remaining_moves(&[(place.clone(), wanted)].into(), &plan_cluster, &under_way).remove(0).from
        };
        assert_eq!(from(&[3, 4]), nodes(&[1, 2]));
        assert_eq!(from(&[3, 5]), nodes(&[3, 4, 1, 2]));
    }
}
