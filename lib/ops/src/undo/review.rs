//! Preview, warnings, risk and size of an undo. They are those of the command that has the same effect.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::Client;
use kr_client::journal::JournalEntry;
use kr_client::safety::Operation;
use kr_client::undo::{ReplicasBefore, UndoData};
use kr_collections::CollectMap as _;
use kr_text::local_time::show_rfc3339;

use super::offsets::topic_partition;
use super::undo_plan::{UndoPlan, name, nodes, offsets_of};
use super::value::RestoredValue;
use crate::change::{Plan, Risk};
use crate::error::OpsError;
use crate::observer::Observer;
use crate::reassign::plan::RequestedReplicas;
use crate::reassign::plan_cluster::describe_cluster;
use crate::reassign::requested::{self, remaining_moves};
use crate::review::configs;
use crate::review::moves::{PlannedMoves, warn_of_ongoing};
use crate::review::topics::describe_deleted_topics;

/// Returns the plan of an undo in a schema registry, which restores these values.
pub fn registry_plan<'a>(
    entry: &JournalEntry,
    values: &[RestoredValue],
    operations: &'a [Operation],
) -> Plan<'a> {
    Plan {
        risk: if operations.contains(&Operation::SCHEMA_DELETE) { Risk::Lossy } else { Risk::Careful },
        effects: values.iter().map(effect).collect(),
        ..empty_plan(entry, operations)
    }
}

fn effect(value: &RestoredValue) -> String {
    format!("{}: {} -> {}", value.target, value.now, value.then)
}

/// Returns the plan of an undo without its effects.
fn empty_plan<'a>(entry: &JournalEntry, operations: &'a [Operation]) -> Plan<'a> {
    Plan {
        action: format!("undo \"{}\" of {}", entry.begun.action, show_rfc3339(&entry.begun.at)),
        operations,
        risk: Risk::Careful,
        effects: Vec::new(),
        targets: entry.begun.targets.clone(),
        partitions: 0,
    }
}

/// Reports the warnings of an undo and returns its plan, which has these operations.
pub async fn plan<'a>(
    client: &Client,
    entry: &JournalEntry,
    parts: &[(UndoData, UndoPlan)],
    operations: &'a [Operation],
    observer: &mut dyn Observer,
) -> Result<Plan<'a>, OpsError> {
    let mut plan = empty_plan(entry, operations);
    if entry.begun.operations.iter().any(|name| name == Operation::TOPIC_ADD_PARTITIONS.name()) {
        observer
            .warn("the partitions that the change added stay, because Kafka cannot remove them".to_owned());
    }
    let is_deletion = |(undo, _): &(UndoData, UndoPlan)| matches!(undo, UndoData::DeleteCredentials { .. });
    if entry.begun.operations.iter().any(|name| name == Operation::USER_SET.name())
        && !parts.iter().any(is_deletion)
    {
        observer.warn("credentials that the change replaced or deleted are not restored".to_owned());
    }
    for (undo, undo_plan) in parts {
        let part = plan_of_part(client, entry, undo, undo_plan, observer).await?;
        (plan.risk, plan.partitions) = (plan.risk.max(part.risk), plan.partitions + part.partitions);
        plan.effects.extend(part.effects);
    }
    Ok(plan)
}

/// Returns the risk, effects and partitions of one part.
async fn plan_of_part<'a>(
    client: &Client,
    entry: &JournalEntry,
    undo: &UndoData,
    undo_plan: &'a UndoPlan,
    observer: &mut dyn Observer,
) -> Result<Plan<'a>, OpsError> {
    let steps = undo_plan.steps.iter().map(effect);
    let mut plan = Plan {
        action: String::new(),
        operations: &undo_plan.operations,
        risk: if undo.is_lossy() { Risk::Lossy } else { Risk::Careful },
        effects: steps.collect(),
        targets: Vec::new(),
        partitions: 0,
    };
    match undo {
        UndoData::Configs { .. } => plan.risk = configs::review(client, &undo_plan.configs, observer).await,
        UndoData::DeleteTopics { topics } => {
            let names: Vec<&str> = topics.keys().map(String::as_str).collect();
            plan.effects = describe_deleted_topics(client, &names).await?;
        }
        UndoData::Assignment { partitions } => {
            let moves = reassignment(client, partitions, observer).await?;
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

/// Reviews the moves back to the previous replicas, like `kr reassign run`.
async fn reassignment(
    client: &Client,
    partitions: &[ReplicasBefore],
    observer: &mut dyn Observer,
) -> Result<Plan<'static>, OpsError> {
    let previous = |partition: &ReplicasBefore| {
        (
            name(partition),
            RequestedReplicas { replicas: nodes(&partition.before), directories: BTreeMap::new() },
        )
    };
    let wanted = partitions.iter().map(previous).collect_map();
    let plan_cluster = describe_cluster(client, observer).await?;
    requested::check(&wanted, &plan_cluster)?;
    let under_way = client.list_reassignments(None).await?;
    let moves = remaining_moves(&wanted, &plan_cluster, &under_way);
    let planned =
        PlannedMoves { moves: &moves, plan_cluster: &plan_cluster, under_way: &under_way, throttle: None };
    warn_of_ongoing(planned.replaced(), observer);
    planned.review(client, observer).await
}
