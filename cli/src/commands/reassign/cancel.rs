//! `kr reassign cancel`: cancels reassignments in progress. New replicas are deleted, old ones remain.

use std::collections::{BTreeMap, BTreeSet};

use clap::ArgGroup;
use kr_client::admin::{ConfigTarget, Reassignment, TopicPartition};
use kr_client::{Error, ErrorCode};
use kr_ops::observer::warn_each;
use kr_text::list::comma_separated;

use super::files;
use super::move_row::ids;
use crate::commands::prelude::*;
use crate::commands::throttle;
use crate::commands::topic::{measure, min_isr};

/// Arguments of `kr reassign cancel`.
#[derive(Debug, Args)]
#[command(group(ArgGroup::new("which").args(["file", "all"]).required(true)))]
pub struct CancelArgs {
    /// Cancel the reassignments of this plan; `-` reads it from standard input
    file: Option<String>,
    /// Cancel all running reassignments
    #[arg(long)]
    all: bool,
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
    const IF_EMPTY: &str = "no running reassignments";
}

published!(CancelledMoveRow, "reassign cancel");

/// Runs `kr reassign cancel`.
pub async fn run(args: &CancelArgs, context: &mut Context) -> Result<Exit, CliError> {
    let chosen = args.file.as_deref().map(|file| files::read_plan(file, context)).transpose()?;
    let client = context.client().await?;
    let mut under_way = client.list_reassignments(None).await?;
    if let Some(chosen) = &chosen {
        under_way.retain(|name, _| chosen.contains_key(name));
    }
    let row = |(name, moving): (&TopicPartition, &Reassignment)| CancelledMoveRow {
        topic: name.topic.to_string(),
        partition: name.partition.0,
        dropped: ids(&moving.adding),
        kept: ids(&moving.origin()),
    };
    let mut report = Report {
        items: under_way.iter().map(row).collect::<Vec<_>>(),
        failures: Vec::new(),
        applied: Some(!args.change.dry_run),
    };
    if under_way.is_empty() {
        return context.show(&report);
    }
    let in_sync = remaining_in_sync(&client, &under_way).await?;
    if in_sync.len() < under_way.len() {
        let unknown = counted(under_way.len() - in_sync.len(), "partition");
        context.warn(&format!(
            "warning: the in-sync replicas of {unknown} are unknown: this user needs Describe on their topics"
        ));
    }
    warn_of_min_isr(&client, &under_way, &in_sync, context).await;
    let refused = check_elections(&client, &in_sync, context).await;
    let plan = Plan {
        action: format!("cancel {}", counted(under_way.len(), "reassignment")),
        operations: &[Operation::REASSIGN],
        partitions: under_way.len(),
        risk: Risk::Lossy,
        effects: report
            .items
            .iter()
            .map(|row| format!("{}: drops {}", row.name(), comma_separated(&row.dropped)))
            .collect(),
        targets: report.items.iter().map(Item::name).collect(),
    };
    if args.change.dry_run {
        report.record(refused, Item::name);
    }
    change::carry_out(context, &plan, &args.change, &mut report, async |context, report| {
        let wanted: BTreeMap<_, _> = under_way.keys().map(|name| (name.clone(), None)).collect();
        let results = client.alter_reassignments(&wanted).await?.into_iter();
        let mut results: Vec<_> = results.map(|(name, result)| (name.to_string(), result)).collect();
        let is_finished = |error: &Error| error.code() == Some(ErrorCode::NO_REASSIGNMENT_IN_PROGRESS);
        let finished = results.extract_if(.., |(_, result)| result.as_ref().is_err_and(is_finished));
        let finished: BTreeSet<String> = finished.map(|(name, _)| name).collect();
        for name in &finished {
            context.note(&format!("{name}: the reassignment finished before it could be cancelled"));
        }
        report.items.retain(|row| !finished.contains(&row.name()));
        report.record(results, Item::name);
        Ok(None)
    })
    .await?;
    let is_throttled =
        async || throttle::find_throttles(&client).await.is_ok_and(|(found, _)| !found.is_empty());
    if !args.change.dry_run && is_throttled().await {
        context.note("replication is still throttled; see `kr throttle list`");
    }
    context.show(&report)
}

/// Returns the number of in-sync replicas that each partition keeps, as far as it is known.
async fn remaining_in_sync(
    client: &Client,
    under_way: &BTreeMap<TopicPartition, Reassignment>,
) -> Result<BTreeMap<TopicPartition, usize>, CliError> {
    let mut names: Vec<&str> = under_way.keys().map(|name| &*name.topic).collect();
    names.dedup();
    let topics: BTreeMap<_, _> = client.describe_topics(&names).await?.into_iter().collect();
    let in_sync = |(name, moving): (&TopicPartition, &Reassignment)| {
        let partition = topics.get(&*name.topic)?.as_ref().ok()?.partition(name.partition)?;
        Some((name.clone(), partition.isr.iter().filter(|id| !moving.adding.contains(id)).count()))
    };
    Ok(under_way.iter().filter_map(in_sync).collect())
}

/// Warns if the replicas that will be deleted are needed for writes with acks=all.
async fn warn_of_min_isr(
    client: &Client,
    under_way: &BTreeMap<TopicPartition, Reassignment>,
    in_sync: &BTreeMap<TopicPartition, usize>,
    context: &mut Context,
) {
    let names: BTreeSet<&str> = in_sync.keys().map(|name| &*name.topic).collect();
    let needed = measure::min_isr_by_name(client, names.into_iter()).await;
    let warning = |(name, left): (&TopicPartition, &usize)| {
        let replicas = under_way.get(name)?.origin().len();
        min_isr::rejected_writes(&name.to_string(), replicas, *left, *needed.get(&*name.topic)?)
    };
    warn_each(context, in_sync.iter().filter_map(warning));
}

/// Checks the partitions that keep no in-sync replica, and so need an unclean election. Warns of those whose topic
/// allows it, and returns the error of the controller for the others.
async fn check_elections(
    client: &Client,
    in_sync: &BTreeMap<TopicPartition, usize>,
    context: &mut Context,
) -> Vec<(String, Result<(), Error>)> {
    const UNCLEAN: &[&str] = &["unclean.leader.election.enable"];
    let orphans = || in_sync.iter().filter(|(_, left)| **left == 0).map(|(name, _)| name);
    let topics: BTreeSet<ConfigTarget> =
        orphans().map(|name| ConfigTarget::Topic(name.topic.to_string())).collect();
    let configs = measure::config_values(client, topics.into_iter(), UNCLEAN).await;
    let (refused, allowed): (Vec<_>, Vec<_>) = orphans().partition(|name| {
        configs
            .get(&*name.topic)
            .and_then(|values| values.get(UNCLEAN[0]))
            .is_some_and(|value| value == "false")
    });
    let loss = |name| format!("{name} is in sync only on its new replicas: acknowledged records may be lost");
    warn_each(context, allowed.into_iter().map(loss));
    let refusal = |name: &TopicPartition| {
        let reason = "only its new replicas are in sync, and the topic allows no unclean election";
        let error =
            Error::broker(format!("reassign {name}"), ErrorCode::INVALID_REPLICA_ASSIGNMENT, Some(reason));
        (name.to_string(), Err(error))
    };
    refused.into_iter().map(refusal).collect()
}
