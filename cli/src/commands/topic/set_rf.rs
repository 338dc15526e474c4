//! `kr topic set-rf`: changes the replication factor. It plans which replicas are added and removed, shows the plan,
//! and reassigns the partitions (AlterPartitionReassignments).
//!
//! Lowering the factor works while brokers are down, and removes the replicas on these brokers first. New replicas are
//! copied after the command has ended; `kr reassign status` shows the progress. With `--throttle`, the command waits
//! for the end to remove the throttle, and elects the planned leaders.

use std::collections::BTreeSet;
use std::num::NonZeroU16;

use kr_ops::change::ReplicaMoves;
use kr_ops::reassign::execution::ExecutionOptions;
use kr_ops::reassign::plan::{Caveat, Move, PlanRequest, Strategy};
use kr_ops::reassign::plan_cluster;
use kr_ops::send::Target;
use kr_text::list::comma_separated;
use kr_text::size::{human_bytes, parse_bytes};
use kr_wire::ids::NodeId;

use crate::change::reassignment::{
    BalanceArg, add_elections, earlier_runs, end_earlier_throttles, make_plan,
};
use crate::commands::prelude::*;
use crate::inputs::selection::counted_topics::CountedTopics;
use crate::inputs::selection::exclusions::BrokerExclusionArgs;

declare!("topic set-rf", selects: Cluster, needs: []);

const EXAMPLES: &str = "\
Examples:
  kr topic set-rf orders 3 --dry-run
  kr topic set-rf orders payments 2 --yes
  kr topic set-rf crm. 3 --prefix
  kr topic list --where 'replication_factor < 3' -o name | kr topic set-rf - 3 --yes
  kr topic set-rf orders 3 --throttle 50MiB/s";

const OPERANDS: &str =
    "Topics, then the new number of replicas per partition; `-` reads topics from standard input";

/// Arguments of `kr topic set-rf`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
#[command(mut_arg("given", |given| given.value_name("TOPIC.. REPLICAS").help(OPERANDS)))]
pub struct SetRfArgs {
    #[command(flatten)]
    topics: CountedTopics,
    #[command(flatten)]
    exclusions: BrokerExclusionArgs,
    /// Balance the number of replicas per broker, or their bytes
    #[arg(long, value_enum, default_value_t)]
    by: BalanceArg,
    /// Limit replication to this rate per broker, such as 50MiB/s, and wait until it is done
    #[arg(long, value_name = "BYTES/S", value_parser = parse_bytes)]
    throttle: Option<u64>,
    #[command(flatten)]
    change: ChangeArgs,
}

impl SetRfArgs {
    /// Returns true if the command waits until all data is copied.
    pub(super) fn is_throttled(&self) -> bool {
        self.throttle.is_some()
    }
}

#[derive(Debug, Serialize, JsonSchema)]
struct ReplicationFactorRow {
    topic: String,
    partition: i32,
    from: Vec<i32>,
    to: Vec<i32>,
    /// Bytes each new replica copies; null when that is not known, or none is new.
    bytes: Option<u64>,
    #[serde(skip)]
    outcome: &'static str,
}

impl ReplicationFactorRow {
    fn of(change: &Move, outcome: &'static str) -> Self {
        let ids = |nodes: &[NodeId]| nodes.iter().map(|node| node.0).collect();
        Self {
            topic: change.partition.topic.to_string(),
            partition: change.partition.partition.0,
            from: ids(&change.from),
            to: ids(&change.to),
            bytes: change.adding().next().and(change.bytes),
            outcome,
        }
    }
}

impl Item for ReplicationFactorRow {
    const KIND: &'static str = "kr.topic.set-rf/v1";
    const IS_IN_REVIEW: bool = true;
    const COLUMNS: Columns<Self> = &[
        ("TOPIC", |row| Cell::text(&row.topic)),
        ("PARTITION", |row| Cell::number(row.partition)),
        ("FROM", |row| Cell::text(comma_separated(&row.from))),
        ("TO", |row| Cell::text(comma_separated(&row.to))),
        ("TO COPY", |row| Cell::maybe(row.bytes.map(human_bytes))),
        ("OUTCOME", |row| Cell::text(row.outcome)),
    ];
    const IF_EMPTY: &str = "nothing to change";
}

published!(ReplicationFactorRow, "topic set-rf");

/// Runs `kr topic set-rf`.
pub async fn run(args: &SetRfArgs, context: &mut Context) -> Result<Exit, CliError> {
    let is_dry_run = args.change.dry_run;
    let mut report = Report { applied: Some(!is_dry_run), ..Report::default() };
    let (selection, replicas) = args.topics.split::<NonZeroU16>("replication factor")?;
    let client = context.client_to_change().await?;
    let with_internal = false;
    let topics = selection.find_to_change(context, with_internal, &mut report.failures).await?;
    if topics.is_empty() {
        return context.show::<ReplicationFactorRow>(&report);
    }

    let plan_cluster = plan_cluster::describe_cluster(&client, context).await?;
    let names: BTreeSet<String> = topics.iter().map(|topic| topic.name.clone()).collect();
    let factor = usize::from(replicas.get());
    let request = PlanRequest {
        topics: Some(names.clone()),
        exclusions: (&args.exclusions).into(),
        measure: args.by.into(),
        ..Strategy::SetReplicationFactor(factor).into()
    };
    let (plan, caveats) = make_plan(&plan_cluster, &request)?;
    let mut planned = ReplicaMoves {
        moves: plan.moves,
        how: ExecutionOptions::with(args.throttle),
        ..ReplicaMoves::default()
    };
    if args.throttle.is_some() {
        earlier_runs(&client, context).add_running(&mut planned, &plan_cluster, |name, moving| {
            names.contains(&*name.topic) && moving.adding.len() != moving.removing.len()
        });
    }
    add_elections(&client, &mut planned, context).await;

    let moves = planned.moves.clone();
    if moves.is_empty() && args.throttle.is_some() && !is_dry_run {
        let topics = names.iter().map(String::as_str).collect();
        end_earlier_throttles(&planned, &topics, context).await?;
    }
    let changed_topics: BTreeSet<String> =
        moves.iter().map(|change| change.partition.topic.to_string()).collect();
    let intent = Intent {
        action: Some(format!("give {} {}", counted(moves.len(), "partition"), counted(factor, "replica"))),
        targets: Some(Vec::from_iter(changed_topics)),
        findings: caveats.iter().map(Caveat::finding).collect(),
        ..Change::MoveReplicas(planned).into()
    };
    let reviewed = ChangeRun::review(context, intent, args.change).await?;

    // Only with a throttle does the command wait for the end of the reassignments.
    let outcome = match args.throttle {
        _ if is_dry_run => "would be reassigned",
        None => "started",
        Some(_) => "done",
    };
    reviewed
        .send(context, &mut report, |report, sent| {
            let made = moves.iter().filter(|one| sent.is_made(&Target::Partition(one.partition.clone())));
            report.items = made.map(|one| ReplicationFactorRow::of(one, outcome)).collect();
        })
        .await?;

    let adds_replicas = report.items.iter().any(|row| row.to.len() > row.from.len());
    if !is_dry_run && args.throttle.is_none() && adds_replicas {
        context.status("new replicas are being copied; follow the progress with `kr reassign status`");
    }
    context.show(&report)
}
