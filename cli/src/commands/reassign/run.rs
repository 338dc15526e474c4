//! `kr reassign run FILE`: runs a plan in waves with a throttle, waits until it is complete, and elects its leaders.
//!
//! An interrupted run can be repeated. It skips completed moves and waits for those in progress.
//! [`kr_ops::reassign::execution`] contains the implementation.

use std::time::Duration;

use kr_client::admin::Listing;
use kr_ops::change::ReplicaMoves;
use kr_ops::reassign::execution::ExecutionOptions;
use kr_ops::reassign::plan::Move;
use kr_ops::reassign::planned_leaders::not_elected;
use kr_ops::reassign::requested::{check, check_directories, done_before, left_behind, remaining_moves};
use kr_ops::reassign::{ids, plan_cluster};
use kr_ops::send::Target;
use kr_text::count::counted;
use kr_text::duration::parse_duration;
use kr_text::list::comma_separated;
use kr_text::shell::{operand, word};
use kr_text::size::parse_bytes;

use super::files;
use crate::commands::prelude::*;

declare!("reassign run", selects: Cluster, needs: []);

const EXAMPLES: &str = "Examples:
  kr reassign run plan.json --dry-run
  kr reassign run plan.json --throttle 50MiB/s --wave 20 --yes
  kr reassign run orders-0=2,3,1 orders-1=3,1,2
  kr reassign plan drain 3 --out - | kr reassign run - --yes";

/// Arguments of `kr reassign run`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct RunArgs {
    /// Plan of `kr reassign plan` or `kafka-reassign-partitions`, or assignments such as orders-0=2,3,1; `-` reads standard input
    #[arg(required = true, add = Names::Paths, add = Dash::AsTyped)]
    file: Vec<String>,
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
    /// Exit once the reassignment has started, and elect no leaders; not possible with throttles or --wave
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
    if !args.change.dry_run {
        // An earlier run may have started moves.
        let file = match &args.file[..] {
            [dash] if dash == "-" => "FILE".to_owned(),
            [one] => operand(one),
            assignments => {
                assignments.iter().map(|assignment| word(assignment)).collect::<Vec<_>>().join(" ")
            }
        };
        context.change.interruption_hints = change::reassignment::interruption_hints(&format!(
            "run the same command again to finish, or stop the moves with `kr reassign cancel {file}`"
        ));
    }
    let client = context.client_to_change().await?;

    let plan_cluster = plan_cluster::describe_cluster(&client, context).await?;
    plan_cluster::refuse_hidden(&client, &plan_cluster, wanted.keys().map(|name| &*name.topic)).await?;
    if args.pause_on_urp
        && let Some(hidden) = client.hidden(Listing::Topics).await
    {
        let message = format!("cannot watch for under-replicated partitions: {hidden}");
        return Err(CliError::new(Kind::Refused, message).hint("run the plan without --pause-on-urp"));
    }
    check(&wanted, &plan_cluster)?;
    check_directories(&client, &wanted, args.directory_throttle).await?;

    let under_way = client.list_reassignments(None).await?;
    let moves = remaining_moves(&wanted, &plan_cluster, &under_way);
    for (broker, left) in left_behind(&moves, &wanted, &plan_cluster) {
        context.note(format!(
            "broker {broker} still hosts {} outside this plan, such as {}; to empty it, use `kr reassign plan drain {broker}` afterwards",
            counted(left.len(), "replica"),
            left[0]
        ));
    }

    let mut report = args.change.empty_report();
    let already_done = done_before(&wanted, &moves);
    report.items.extend(already_done.map(|change| ReassignmentRow::of(&change, "was already done")));

    let mut step =
        ReplicaMoves { moves, how: args.execution_options(), requested: wanted, ..ReplicaMoves::default() };
    change::reassignment::earlier_runs(&client, context).resume(&mut step, &under_way);
    let moves = step.moves.clone();
    change::reassignment::add_elections(&client, &mut step, context).await;
    if moves.is_empty() {
        finish_earlier_run(&mut step, &args.change, context).await?;
    }
    let reviewed = ChangeRun::review(context, Intent::from(Change::MoveReplicas(step)), args.change).await?;

    let outcome = if args.change.dry_run {
        "would be moved"
    } else if args.no_wait {
        "started"
    } else {
        "done"
    };
    reviewed
        .send(context, &mut report, |report, sent| {
            let made = moves.iter().filter(|one| sent.is_made(&Target::Partition(one.partition.clone())));
            report.items.extend(made.map(|one| ReassignmentRow::of(one, outcome)));
        })
        .await?;
    context.show(&report)
}

/// Completes a plan whose replicas are all in place: ends its throttle, and keeps its elections only if the user can agree.
async fn finish_earlier_run(
    step: &mut ReplicaMoves,
    args: &ChangeArgs,
    context: &mut Context,
) -> Result<(), CliError> {
    // Someone may have moved the leaders on purpose since the plan ended.
    let can_agree = args.confirm.yes || args.dry_run || context.io.is_interactive();
    if !can_agree && !step.elections.is_empty() {
        context.note(not_elected(&step.elections, "a finished plan elects only with --yes"));
        step.elections.clear();
    }

    // Otherwise the throttle ends after the elections.
    if step.elections.is_empty() && !args.dry_run {
        let topics = step.requested.keys().map(|name| &*name.topic).collect();
        change::reassignment::end_earlier_throttles(step, &topics, context).await?;
    }
    Ok(())
}
