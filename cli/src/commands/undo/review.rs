//! Preview, warnings, risk and size of an undo. They are those of the command that has the same effect.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use kr_client::cluster_view::Topic;
use kr_client::journal::JournalEntry;
use kr_client::undo::{ReplicasBefore, UndoData};
use kr_text::local_time::show_rfc3339;

use super::offsets::topic_partition;
use super::undo_plan::{UndoPlan, existing_topics, name, nodes, offsets_of};
use crate::commands::config::warnings;
use crate::commands::prelude::*;
use crate::commands::reassign::plan_cluster::describe_cluster;
use crate::commands::reassign::review::{self, PlannedMoves};
use crate::commands::topic::usage::usage_of_topics;
use crate::plan::RequestedReplicas;

/// Returns the plan of an undo without its effects.
pub fn empty_plan<'a>(entry: &JournalEntry, operations: &'a [Operation]) -> Plan<'a> {
    Plan {
        action: format!("undo \"{}\" of {}", entry.begun.action, show_rfc3339(&entry.begun.at)),
        operations,
        risk: Risk::Careful,
        effects: Vec::new(),
        targets: entry.begun.targets.clone(),
        partitions: 0,
    }
}

/// Prints the warnings of an undo and returns its plan, which has these operations.
pub async fn plan<'a>(
    entry: &JournalEntry,
    parts: &[(UndoData, UndoPlan)],
    operations: &'a [Operation],
    context: &mut Context,
) -> Result<Plan<'a>, CliError> {
    let mut plan = empty_plan(entry, operations);
    if entry.begun.operations.iter().any(|name| name == Operation::TOPIC_ADD_PARTITIONS.name()) {
        context.warn("warning: the partitions that the change added stay, because Kafka cannot remove them");
    }
    let is_deletion = |(undo, _): &(UndoData, UndoPlan)| matches!(undo, UndoData::DeleteCredentials { .. });
    if entry.begun.operations.iter().any(|name| name == Operation::USER_SET.name())
        && !parts.iter().any(is_deletion)
    {
        context.warn("warning: credentials that the change replaced or deleted are not restored");
    }
    for (undo, undo_plan) in parts {
        let part = plan_of_part(entry, undo, undo_plan, context).await?;
        (plan.risk, plan.partitions) = (plan.risk.max(part.risk), plan.partitions + part.partitions);
        plan.effects.extend(part.effects);
    }
    Ok(plan)
}

/// Returns the risk, effects and partitions of one part.
async fn plan_of_part<'a>(
    entry: &JournalEntry,
    undo: &UndoData,
    undo_plan: &'a UndoPlan,
    context: &mut Context,
) -> Result<Plan<'a>, CliError> {
    let client = context.client().await?;
    let steps = undo_plan.steps.iter().map(|step| format!("{}: {} -> {}", step.target, step.now, step.then));
    let mut plan = Plan {
        action: String::new(),
        operations: &undo_plan.operations,
        risk: if undo.is_lossy() { Risk::Lossy } else { Risk::Careful },
        effects: steps.collect(),
        targets: Vec::new(),
        partitions: 0,
    };
    match undo {
        UndoData::Configs { .. } => plan.risk = warnings::review(&client, &undo_plan.configs, context).await,
        UndoData::DeleteTopics { topics } => {
            let names: Vec<&str> = topics.keys().map(String::as_str).collect();
            plan.effects = describe_deleted_topics(&client, &names).await?;
        }
        UndoData::Assignment { partitions } => {
            let moves = reassignment(&client, partitions, context).await?;
            (plan.risk, plan.partitions) = (moves.risk, moves.partitions);
            plan.effects.extend(moves.effects);
        }
        // Restoring deleted groups counts groups and only adds something.
        _ if entry.begun.operations.iter().any(|name| name == Operation::GROUP_DELETE.name())
            && undo_plan.steps.iter().all(|step| step.is_as_left) => {}
        UndoData::GroupOffsets { .. } | UndoData::OffsetsOfGroups { .. } => {
            let groups = offsets_of(undo);
            let topic_partitions: BTreeSet<_> =
                groups.values().copied().flatten().map(topic_partition).collect();
            (plan.risk, plan.partitions) = (Risk::Lossy, topic_partitions.len());
        }
        UndoData::Acls { added, .. } if !added.is_empty() => plan.risk = Risk::Lossy,
        UndoData::DeleteCredentials { .. } => plan.risk = Risk::Lossy,
        UndoData::Acls { .. }
        | UndoData::CreateTopics { .. }
        | UndoData::Quotas { .. }
        | UndoData::Registry { .. }
        | UndoData::Parts { .. } => {}
    }
    Ok(plan)
}

/// Describes the records, groups and producers of topics, like `kr topic delete`.
pub async fn describe_deleted_topics(client: &Client, names: &[&str]) -> Result<Vec<String>, CliError> {
    let topics = existing_topics(client, names).await?;
    let topics: Vec<&Topic> = topics.values().collect();
    let (usage, now) = (usage_of_topics(client, &topics).await, Timestamp::now());
    let line = |topic: &&Topic| Some(format!("deletes {}", usage.get(&topic.name)?.line(topic, now)));
    Ok(topics.iter().filter_map(line).collect())
}

/// Reviews the moves back to the previous replicas, like `kr reassign run`.
async fn reassignment(
    client: &Client,
    partitions: &[ReplicasBefore],
    context: &mut Context,
) -> Result<Plan<'static>, CliError> {
    let previous = |partition: &ReplicasBefore| {
        (
            name(partition),
            RequestedReplicas { replicas: nodes(&partition.before), directories: BTreeMap::new() },
        )
    };
    let wanted = partitions.iter().map(previous).collect();
    let plan_cluster = describe_cluster(client, context).await?;
    review::check(&wanted, &plan_cluster)?;
    let under_way = client.list_reassignments(None).await?;
    let moves = review::remaining_moves(&wanted, &plan_cluster, &under_way);
    let planned =
        PlannedMoves { moves: &moves, plan_cluster: &plan_cluster, under_way: &under_way, throttle: None };
    review::warn_of_ongoing(planned.replaced(), context);
    planned.review(client, context).await
}
