//! Describes an undo as the steps of an [`Intent`], so that it gets the review of all changes.

use std::collections::BTreeSet;

use jiff::Timestamp;
use kr_client::Client;
use kr_client::admin::{ConfigTarget, GroupType};
use kr_client::journal::JournalEntry;
use kr_client::safety::Operation;
use kr_client::undo::{ReplicasBefore, TopicBefore, UndoData};
use kr_kafka::scram::ScramMechanism;
use kr_maps::CollectMap;
use kr_text::local_time::show_rfc3339;

use super::undo_plan::{UndoPlan, mixed_factor, new_topic};
use crate::change::{Change, GroupOffsets, Intent, OffsetEdit, ReplicaMoves, Source};
use crate::error::OpsError;
use crate::finding::{Finding, Loss};
use crate::observer::Observer;
use crate::reassign::execution::ExecutionOptions;
use crate::reassign::plan_cluster::describe_cluster;
use crate::reassign::planned_leaders::{needed_elections, not_elected};
use crate::reassign::requested::{self, remaining_moves};
use crate::reassign::{nodes, partition_of};
use crate::topic::connectors::Workers;
use crate::topic::lookup::existing_topics;
use crate::topic::usage::existing_with_usage;
use crate::topic::writes::unwritten_since;

/// Start of the action of an undo, by which the journal tells it from other changes.
pub(super) const ACTION_PREFIX: &str = "undo \"";

/// Returns the intent to undo a change with these steps.
pub(super) fn intent(entry: &JournalEntry, changes: Vec<Change>) -> Intent {
    let targets = (!changes.is_empty()).then(|| entry.begun.targets.clone());
    Intent {
        changes,
        source: Source::Computed,
        undoes: Some(entry.id.clone()),
        action: Some(format!("{ACTION_PREFIX}{}\" of {}", entry.begun.action, show_rfc3339(&entry.begun.at))),
        targets,
        ..Intent::default()
    }
}

/// Returns the intent to undo these parts of a change.
pub async fn of_parts(
    client: &Client,
    workers: &Workers,
    entry: &JournalEntry,
    parts: &[(UndoData, UndoPlan)],
    observer: &mut dyn Observer,
) -> Result<Intent, OpsError> {
    let mut changes = Vec::new();
    let mut findings = Vec::new();
    for (undo, plan) in parts {
        findings.extend_from_slice(&plan.findings);
        match undo {
            UndoData::Configs { .. } => {
                changes.push(Change::SetConfigs(plan.configs.clone(), ConfigTarget::to_string))
            }
            UndoData::DeleteTopics { topics, .. } => {
                let names: Vec<&str> = topics.keys().map(String::as_str).collect();
                changes.push(Change::DeleteTopics(existing_with_usage(client, workers, &names).await?));
            }
            UndoData::CreateTopics { topics } => {
                findings.extend(topics.iter().filter_map(evened_factor));
                changes.push(Change::CreateTopics(topics.iter().map(new_topic).collect()))
            }
            UndoData::Assignment { partitions, throttle } => {
                let mut existing = partitions.clone();
                existing.retain(|partition| !plan.missing_topics.contains(&partition.topic));
                changes.push(moves_back(client, &existing, *throttle, observer).await?)
            }
            UndoData::GroupOffsets { .. } | UndoData::OffsetsOfGroups { .. } => {
                changes.push(offsets(entry, plan))
            }
            UndoData::Acls { .. } | UndoData::Quotas { .. } => changes.extend_from_slice(&plan.edits),
            UndoData::DeleteCredentials { credentials } => {
                let named =
                    |(user, mechanism): &(String, i8)| (user.clone(), ScramMechanism::from_wire(*mechanism));
                changes.push(Change::DeleteCredentials(credentials.iter().map(named).collect()));
            }
            UndoData::Irreversible(_)
            | UndoData::Registry { .. }
            | UndoData::Connectors { .. }
            | UndoData::Parts { .. } => {}
        }
    }
    let unwritten_topics = unwritten_topics(client, entry, &changes).await?;
    Ok(Intent { findings, unwritten_topics, ..intent(entry, changes) })
}

/// Returns the topics whose `retention.ms` is restored, and which have got no record since the change.
async fn unwritten_topics(
    client: &Client,
    entry: &JournalEntry,
    changes: &[Change],
) -> Result<BTreeSet<String>, OpsError> {
    let restores_retention = |change: &&Change| matches!(change, Change::SetConfigs(edits, _) if edits.iter().any(|edit| edit.key == "retention.ms"));
    let of_configs = changes.iter().filter(restores_retention);
    let names = Vec::from_iter(of_configs.flat_map(Change::topics));
    let Some(begun) = entry.begun.at.parse::<Timestamp>().ok().filter(|_| !names.is_empty()) else {
        return Ok(BTreeSet::new());
    };

    let topics = existing_topics(client, &names).await?;
    Ok(client.without_gaps(unwritten_since(client, &Vec::from_iter(topics.values()), begun)).await)
}

fn evened_factor(topic: &TopicBefore) -> Option<Finding> {
    let factor = mixed_factor(topic)?;
    let text = format!(
        "the partitions of topic \"{}\" had {factor} replicas; Kafka cannot create that, so all get {}",
        topic.name, factor.highest
    );
    Some(Finding::consequence(Loss::Undo, text))
}

fn offsets(entry: &JournalEntry, plan: &UndoPlan) -> Change {
    let group = |(group, offsets): (String, Vec<OffsetEdit>)| GroupOffsets {
        group,
        state: None,
        group_type: GroupType::Classic,
        offsets,
    };
    let groups = plan.offsets.clone().into_iter().map(group).collect();

    let was_deleted = entry.begun.operations.iter().any(|name| name == Operation::GROUP_DELETE.name());
    if was_deleted && plan.steps.iter().all(|step| step.is_as_left) {
        Change::CreateGroups(groups)
    } else {
        Change::SetOffsets(groups)
    }
}

/// Returns the moves to the previous replicas, with the elections of the previous preferred leaders.
async fn moves_back(
    client: &Client,
    partitions: &[ReplicasBefore],
    throttle: Option<u64>,
    observer: &mut dyn Observer,
) -> Result<Change, OpsError> {
    let previous = |partition: &ReplicasBefore| (partition_of(partition), nodes(&partition.before).into());
    let wanted = partitions.iter().map(previous).collect_map();
    let plan_cluster = describe_cluster(client, observer).await?;
    requested::check(&wanted, &plan_cluster)?;
    let under_way = client.list_reassignments(None).await?;
    let moves = remaining_moves(&wanted, &plan_cluster, &under_way);
    let how = ExecutionOptions::with(throttle);
    let planned = moves.iter().map(|change| (&change.partition, &change.to));

    // Without a throttle, an undo does not wait for copies. So it can only elect the replicas that are in sync now.
    let needed = needed_elections(client, planned);
    let (elections, postponed): (BTreeSet<_>, BTreeSet<_>) = needed.into_iter().partition(|name| {
        let isr = &plan_cluster.partitions[name].isr;
        !how.only_starts || wanted[name].replicas.first().is_some_and(|first| isr.contains(first))
    });
    if !postponed.is_empty() {
        observer.note(not_elected(&postponed, "it is not in sync yet"));
    }
    Ok(Change::MoveReplicas(ReplicaMoves { moves, how, elections, ..ReplicaMoves::default() }))
}
