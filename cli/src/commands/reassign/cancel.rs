//! `kr reassign cancel`: cancels reassignments in progress. New replicas are deleted, old ones remain.

use std::collections::BTreeMap;

use clap::ArgGroup;
use kr_client::ErrorCode;
use kr_client::admin::{Reassignment, TopicPartition};
use kr_client::cluster_view::Topic;
use kr_client::health::Replication;

use super::files;
use super::move_row::ids;
use crate::commands::prelude::*;
use crate::commands::throttle;
use crate::commands::topic::measure;
use crate::output::page::comma_separated;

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
    warn_of_min_isr(&client, &under_way, context).await?;
    let plan = Plan {
        action: format!("cancel {}", counted(under_way.len(), "reassignment")),
        operations: &[Operation::REASSIGN],
        risk: Risk::Lossy,
        effects: report
            .items
            .iter()
            .map(|row| format!("{}: drops {}", row.name(), comma_separated(&row.dropped)))
            .collect(),
        targets: report.items.iter().map(Item::name).collect(),
    };
    change::carry_out(context, &plan, &args.change, &mut report, async |context, report| {
        let wanted: BTreeMap<_, _> = under_way.keys().map(|name| (name.clone(), None)).collect();
        for (name, result) in client.alter_reassignments(&wanted).await? {
            let Err(error) = result else { continue };
            let name = name.to_string();
            if error.code() == Some(ErrorCode::NO_REASSIGNMENT_IN_PROGRESS) {
                context.note(&format!("{name}: the reassignment finished before it could be cancelled"));
                report.items.retain(|row| row.name() != name);
            } else {
                report.fail(&name, &error, |row| row.name() == name);
            }
        }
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

/// Warns if the replicas that will be deleted are needed for writes with acks=all.
async fn warn_of_min_isr(
    client: &Client,
    under_way: &BTreeMap<TopicPartition, Reassignment>,
    context: &mut Context,
) -> Result<(), CliError> {
    let mut names: Vec<&str> = under_way.keys().map(|name| &*name.topic).collect();
    names.dedup();
    let described = client.describe_topics(&names).await?;
    let topics: Vec<Topic> = described.into_iter().filter_map(|(_, topic)| topic.ok()).collect();
    let min_isr = measure::min_isr(client, &topics.iter().collect::<Vec<_>>()).await;
    for topic in &topics {
        let Some(min) = min_isr.get(&topic.name).copied() else { continue };
        for partition in &topic.partitions {
            let name = TopicPartition::new(topic.name.as_str(), partition.id);
            let Some(moving) = under_way.get(&name) else { continue };
            let replicas = moving.origin();
            let isr: Vec<_> = partition.isr.iter().copied().filter(|id| replicas.contains(id)).collect();
            let after = Replication { leader: partition.leader, replicas: &replicas, isr: &isr, adding: &[] };
            if after.is_under_min(Some(min)) == Some(true) {
                let (left, needed) = (isr.len(), min.of(replicas.len()));
                context.warn(&format!(
                    "warning: {name} keeps {left} replicas in sync and needs {needed}: writes with acks=all will be rejected"
                ));
            }
        }
    }
    Ok(())
}
