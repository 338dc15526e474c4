//! `kr reassign cancel`: cancels reassignments in progress. New replicas are deleted, old ones remain in their order.

use std::collections::{BTreeMap, BTreeSet};

use clap::ArgGroup;
use kr_client::ErrorCode;
use kr_client::admin::{Reassignment, TopicPartition};
use kr_ops::change::ReplicaMoves;
use kr_ops::reassign::ids;
use kr_ops::send::Target;
use kr_text::list::comma_separated;

use super::files;
use crate::commands::prelude::*;

declare!("reassign cancel", selects: Cluster, needs: []);

/// Arguments of `kr reassign cancel`.
#[derive(Debug, Args)]
#[command(group(ArgGroup::new("which").args(["file", "all", "stalled"]).required(true)))]
pub struct CancelArgs {
    /// Cancel the reassignments of this plan, given as for `kr reassign run`; `-` reads it from standard input
    #[arg(add = Names::Paths, add = Dash::AsTyped)]
    file: Vec<String>,
    /// Cancel all running reassignments
    #[arg(long)]
    all: bool,
    /// Cancel those that wait for a broker that is down
    #[arg(long)]
    stalled: bool,
    #[command(flatten)]
    change: ChangeArgs,
}

#[derive(Debug, Serialize, JsonSchema)]
struct CancelledMoveRow {
    topic: String,
    partition: i32,
    /// Replicas that the cancelled reassignment was adding.
    dropped: Vec<i32>,
    /// Replicas that stay.
    kept: Vec<i32>,
}

impl Item for CancelledMoveRow {
    const KIND: &'static str = "kr.reassign.cancel/v1";
    const COLUMNS: Columns<Self> = &[
        ("TOPIC", |row| Cell::text(&row.topic)),
        ("PARTITION", |row| Cell::number(row.partition)),
        ("KEPT", |row| Cell::text(comma_separated(&row.kept))),
        ("DROPPED", |row| Cell::text(comma_separated(&row.dropped))),
    ];
    const IF_EMPTY: &str = "no running reassignments to cancel";
}

published!(CancelledMoveRow, "reassign cancel");

/// Runs `kr reassign cancel`.
pub async fn run(args: &CancelArgs, context: &mut Context) -> Result<Exit, CliError> {
    let chosen = (!args.file.is_empty()).then(|| files::read_plan(&args.file, context)).transpose()?;
    let client = context.client().await?;
    let mut under_way = client.list_reassignments(None).await?;
    if let Some(chosen) = &chosen {
        under_way.retain(|name, _| chosen.contains_key(name));
    }
    if args.stalled {
        keep_stalled(&mut under_way, &client, context).await;
    }

    let plan = chosen.unwrap_or_default();
    let earlier_runs = change::reassignment::earlier_runs(&client, context);
    let origins = earlier_runs.origins(&under_way, &plan);
    let row = |(name, moving): (&TopicPartition, &Reassignment)| CancelledMoveRow {
        topic: name.topic.to_string(),
        partition: name.partition.0,
        dropped: ids(&moving.adding),
        kept: ids(origins.get(name).unwrap_or(&moving.origin())),
    };
    let reviewed = ChangeRun::review(
        context,
        Change::CancelMoves(under_way.clone(), origins.clone()).into(),
        args.change,
    )
    .await?;
    let mut report = Report::default();
    let mut finished = BTreeSet::new();
    reviewed
        .send(context, &mut report, |report, sent| {
            // This error means that the reassignment has finished in the meantime, which is no failure.
            finished = sent.accept(ErrorCode::NO_REASSIGNMENT_IN_PROGRESS);
            report.items = under_way
                .iter()
                .filter(|(name, _)| sent.is_made(&Target::Partition((*name).clone())))
                .map(row)
                .collect();
        })
        .await?;

    for name in under_way.keys().filter(|name| finished.contains(&Target::Partition((*name).clone()))) {
        context.status(format!("{name}: the reassignment finished before it could be cancelled"));
    }
    if !args.stalled {
        let cancelled =
            under_way.keys().filter(|name| !finished.contains(&Target::Partition((*name).clone())));
        let runs = change::reassignment::live_runs(&client, context);
        let selected =
            runs.iter().filter(|(_, planned)| args.all || plan.keys().any(|name| planned.contains(name)));
        let unstopped = selected.filter(|(_, planned)| !cancelled.clone().any(|name| planned.contains(name)));
        report.failures.extend(unstopped.map(|(id, _)| not_stopped(id)));
    }
    if args.change.dry_run {
        return context.show(&report);
    }

    if under_way.is_empty() {
        let topics = plan.keys().map(|name| &*name.topic).collect();
        change::reassignment::end_earlier_throttles(&ReplicaMoves::default(), &topics, context).await?;
    } else if change::throttles::has_stale(context, &client).await {
        context.status("replication is still throttled; see `kr throttle list`, and remove the throttle with `kr throttle clear --stale`");
    }
    let exit = context.show(&report)?;
    if let Some(id) = earlier_runs.larger_run(&under_way) {
        context.status(format!(
            "other reassignments of the same command are not reverted; if some have started, revert all with `kr undo {id}`"
        ));
    }
    Ok(exit)
}

/// Keeps the reassignments that wait for a replica on a broker that is down, and counts the others in a note.
async fn keep_stalled(
    under_way: &mut BTreeMap<TopicPartition, Reassignment>,
    client: &Client,
    context: &mut Context,
) {
    let profile = client.profile().await;
    let live: BTreeSet<_> = client.view().brokers().map(|broker| broker.id).collect();
    let running = under_way.len();
    under_way.retain(|_, moving| moving.awaited(profile).iter().any(|id| !live.contains(id)));
    if running > under_way.len() {
        let others = counted(running - under_way.len(), "reassignment");
        context.status(format!(
            "leaving {others} whose new replicas are on live brokers; see `kr reassign status`"
        ));
    }
}

/// Returns the failure for a run that notices no cancellation, because none of its moves is cancelled.
fn not_stopped(id: &str) -> Failure {
    let message = format!("the command that began change {id} is still running, and may start its next wave");
    Failure::new("NOT_CANCELLED", id, message).hint("interrupt that command, and then cancel again")
}
