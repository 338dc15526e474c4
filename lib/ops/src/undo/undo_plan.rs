//! Undo of each type of change: the current state, and the state after the undo.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::Client;
use kr_client::admin::{ConfigTarget, NewTopic, OffsetSpec, ReplicationFactor, TopicPartition};
use kr_client::undo::{ConfigsBefore, ReplicasBefore, TopicBefore, UndoData, WriterStart};
use kr_kafka::configs::is_same_value;
use kr_maps::CollectMap;
use kr_text::count::counted;
use kr_text::list::comma_separated;
use kr_wire::fetch::IsolationLevel;
use kr_wire::ids::{NodeId, PartitionId};

use super::offsets::{self, OffsetEdits, OffsetsByGroup};
use crate::change::Change;
use crate::config::edit;
use crate::config::key_change::{KeyChange, restoring, target};
use crate::error::{Kind, OpsError};
use crate::finding::Finding;
use crate::reassign::earlier_runs::has_same_brokers;
use crate::reassign::{nodes, partition_of};
use crate::resource::{acl, quota};
use crate::restored_value::RestoredValue;
use crate::send::Target;
use crate::topic::lookup::{existing_topics, is_unknown};
use crate::topic::measure;
use crate::{manifest, topic_creation};

/// Undo of a change.
#[derive(Debug, Default)]
pub struct UndoPlan {
    /// All restored values.
    pub steps: Vec<RestoredValue>,
    /// Changes of configs, if the undo restores any.
    pub configs: Vec<KeyChange>,
    /// Steps that restore ACLs or quotas.
    pub(super) edits: Vec<Change>,
    /// Changes of committed offsets, if the undo restores any.
    pub(super) offsets: OffsetEdits,
    /// Findings about values that cannot be restored exactly.
    pub findings: Vec<Finding>,
    /// Topics whose configs or replicas it leaves out, because they no longer exist.
    pub(super) missing_topics: BTreeSet<String>,
}

/// Returns the committed offsets that an undo restores; empty for other changes.
pub fn offsets_of(undo: &UndoData) -> OffsetsByGroup<'_> {
    match undo {
        UndoData::GroupOffsets { group, offsets } => [(group.as_str(), offsets.as_slice())].into(),
        UndoData::OffsetsOfGroups { groups } => {
            groups.iter().map(|(group, offsets)| (group.as_str(), offsets.as_slice())).collect_map()
        }
        _ => OffsetsByGroup::new(),
    }
}

impl UndoPlan {
    /// Reads the current state for a change without parts, or for one part.
    pub async fn read(client: &Client, undo: &UndoData) -> Result<Self, OpsError> {
        let mut plan = Self::default();
        match undo {
            UndoData::Configs { resources } => {
                plan.steps = configs(client, resources, &mut plan.configs, &mut plan.missing_topics).await?
            }
            UndoData::DeleteTopics { topics, written, writers, .. } => {
                plan.steps = created(client, topics, &own_records(client, written, writers).await).await?
            }
            UndoData::CreateTopics { topics } => plan.steps = deleted(client, topics).await?,
            UndoData::Assignment { partitions, .. } => {
                plan.steps = replicas(client, partitions, &mut plan.missing_topics).await?
            }
            UndoData::GroupOffsets { .. } | UndoData::OffsetsOfGroups { .. } => {
                plan.steps =
                    offsets::compare(client, &offsets_of(undo), &mut plan.offsets, &mut plan.findings).await?
            }
            UndoData::Acls { added, removed } => {
                (plan.edits, plan.steps) = acl::undo(&acl::read(client).await?, added, removed)
            }
            UndoData::Quotas { quotas } => {
                (plan.edits, plan.steps) = quota::undo(&quota::read(client).await?, quotas)
            }
            UndoData::DeleteCredentials { credentials } => {
                plan.steps = super::credentials::describe(credentials)
            }
            UndoData::Irreversible(_) => {}
            UndoData::Parts { .. } | UndoData::Registry { .. } | UndoData::Connectors { .. } => {
                return Err(nested_parts());
            }
        }
        Ok(plan)
    }
}

fn nested_parts() -> OpsError {
    OpsError::failed("the journal is damaged: a step of the change has nested steps")
}

/// Returns the restored configs, and adds their changes to the list.
async fn configs(
    client: &Client,
    resources: &[ConfigsBefore],
    changes: &mut Vec<KeyChange>,
    missing_topics: &mut BTreeSet<String>,
) -> Result<Vec<RestoredValue>, OpsError> {
    let targets: Vec<ConfigTarget> = resources.iter().map(target).collect();
    let mut steps = Vec::new();
    for (resource, (target, entries)) in resources.iter().zip(edit::describe(client, &targets).await?) {
        if let ConfigTarget::Topic(name) = &target
            && entries.as_ref().is_err_and(is_unknown)
        {
            missing_topics.insert(name.clone());
            continue;
        }
        let entries = entries?;
        let show = |value: &Option<String>| value.clone().unwrap_or_else(|| "not set".to_owned());
        for edit in restoring(&resource.before) {
            let change = KeyChange::of(&target, &edit, &entries);
            let name = format!("{} of {target}", change.key);
            let left = resource.after.get(&change.key).and_then(Option::as_ref);
            // After a reset, a logger reports the level of its parent as its own.
            let is_reset_logger = matches!(target, ConfigTarget::BrokerLogger(_)) && left.is_none();
            let is_same =
                change.own_before.as_ref().zip(left).is_some_and(|(now, left)| is_same_value(now, left));
            steps.push(RestoredValue {
                target: name,
                object: Target::Configs(target.clone()),
                now: show(&change.own_before),
                then: show(&change.own_after),
                is_as_left: change.own_before.as_ref() == left || is_same || is_reset_logger,
            });
            changes.push(change);
        }
    }
    Ok(steps)
}

/// Returns the number of records that a change has written to each topic. The sequence numbers of its producers also count
/// the records whose answer it has not got. If these cannot be read, only the `acknowledged` records count.
async fn own_records(
    client: &Client,
    acknowledged: &BTreeMap<String, i64>,
    writers: &[WriterStart],
) -> BTreeMap<String, i64> {
    let partition =
        |writer: &WriterStart| TopicPartition::new(writer.topic.as_str(), PartitionId(writer.partition));
    // A producer that has resumed is listed again, with a later start.
    let first_sequences =
        writers.iter().rev().map(|writer| ((partition(writer), writer.producer_id), writer.sequence));
    let first_sequences = first_sequences.collect_map();

    let mut counts = BTreeMap::<String, i64>::new();
    for (name, producers) in client.describe_producers(&writers.iter().map(partition).collect(), None).await {
        for producer in producers.unwrap_or_default() {
            let first = first_sequences.get(&(name.clone(), producer.id));
            if let Some((first, last)) = first.zip(producer.last_sequence) {
                // Sequence numbers start again at 0 after `i32::MAX`.
                *counts.entry(name.topic.to_string()).or_default() +=
                    i64::from(last.wrapping_sub(*first) & i32::MAX) + 1;
            }
        }
    }

    for (topic, count) in acknowledged {
        let own = counts.entry(topic.clone()).or_default();
        *own = (*own).max(*count);
    }
    counts
}

/// Describes the topics that a change has created and that the undo deletes. A topic is as the change left it if it has
/// the same id, and only the records that the change wrote. Fails if a topic is already deleted.
async fn created(
    client: &Client,
    ids_by_name: &BTreeMap<String, Option<String>>,
    written_by_change: &BTreeMap<String, i64>,
) -> Result<Vec<RestoredValue>, OpsError> {
    let names: Vec<&str> = ids_by_name.keys().map(String::as_str).collect();
    let mut existing = Vec::new();
    for (name, topic) in client.describe_topics(&names).await? {
        match topic {
            Err(error) if is_unknown(&error) => {
                return Err(OpsError::failed(format!("topic \"{name}\" is already deleted")));
            }
            topic => existing.push(topic?),
        }
    }

    // The leaders of new topics may not be ready yet, so the request is retried.
    let wanted: Vec<_> =
        measure::all_partitions(&existing).into_iter().map(|name| (name, OffsetSpec::Latest)).collect();
    let ends = client.offsets(&wanted, IsolationLevel::ReadUncommitted).await;

    let mut steps = Vec::new();
    for topic in &existing {
        let name = &topic.name;
        let id = topic.id.map(|id| id.to_string());
        let is_same = ids_by_name.get(name).is_some_and(|recorded| recorded.is_none() || *recorded == id);

        // New records in the topic would be lost.
        let partitions = measure::all_partitions([topic]);
        let written: Option<i64> =
            partitions.iter().map(|partition| Some(ends.get(partition)?.as_ref().ok()?.offset?.0)).sum();
        let records = match written {
            Some(0) => "no records written".to_owned(),
            Some(written) => format!("{} written", counted(written, "record")),
            None => "number of records unknown".to_owned(),
        };

        steps.push(RestoredValue {
            target: format!("topic \"{name}\""),
            object: Target::Topic(name.clone()),
            now: format!("{}, {records}", counted(topic.partitions.len(), "partition")),
            then: "deleted with all its records".to_owned(),
            is_as_left: is_same && written == Some(written_by_change.get(name).copied().unwrap_or(0)),
        });
    }
    Ok(steps)
}

async fn deleted(client: &Client, topics: &[TopicBefore]) -> Result<Vec<RestoredValue>, OpsError> {
    let names: Vec<&str> = topics.iter().map(|topic| topic.name.as_str()).collect();
    let now = existing_topics(client, &names).await?;
    let step = |topic: &TopicBefore| {
        let exists = now.contains_key(&topic.name);
        let partitions = counted(topic.replicas.len(), "partition");
        RestoredValue {
            target: format!("topic \"{}\"", topic.name),
            object: Target::Topic(topic.name.clone()),
            now: if exists { "exists" } else { "deleted" }.to_owned(),
            then: format!("created with {partitions}, without its records"),
            is_as_left: !exists,
        }
    };
    Ok(topics.iter().map(step).collect())
}

/// Returns the request that creates a deleted topic again.
pub fn new_topic(topic: &TopicBefore) -> NewTopic {
    let shape = match mixed_factor(topic) {
        Some(factor) => manifest::Topic {
            partitions: i32::try_from(topic.replicas.len()).ok(),
            replication_factor: i16::try_from(factor.highest).ok(),
            ..manifest::Topic::default()
        },
        None => manifest::Topic::assigned(topic.replicas.clone()),
    };
    topic_creation::new_topic(&topic.name, &manifest::Topic { configs: Some(topic.configs.clone()), ..shape })
}

/// Returns the factor of a topic whose partitions differ in their number of replicas. Kafka cannot create such a topic.
pub(super) fn mixed_factor(topic: &TopicBefore) -> Option<ReplicationFactor> {
    let factor = ReplicationFactor::from_counts(topic.replicas.iter().map(Vec::len));
    factor.is_mixed().then_some(factor)
}

async fn replicas(
    client: &Client,
    partitions: &[ReplicasBefore],
    missing_topics: &mut BTreeSet<String>,
) -> Result<Vec<RestoredValue>, OpsError> {
    let mut names: Vec<&str> = partitions.iter().map(|partition| partition.topic.as_str()).collect();
    names.sort_unstable();
    names.dedup();
    let topics = existing_topics(client, &names).await?;
    let under_way = client.list_reassignments(None).await?;
    let mut steps = Vec::new();
    for partition in partitions {
        let name = partition_of(partition);
        let Some(topic) = topics.get(&partition.topic) else {
            missing_topics.insert(partition.topic.clone());
            continue;
        };
        let Some(now) = topic.partition(name.partition) else {
            return Err(OpsError::new(Kind::Failed, format!("{name} no longer exists")));
        };
        let target = under_way.get(&name).map(kr_client::admin::Reassignment::target);
        let replicas = target.as_ref().unwrap_or(&now.replicas);
        steps.push(RestoredValue {
            is_as_left: is_as_moved(replicas, &nodes(&partition.before), &nodes(&partition.after)),
            now: comma_separated(replicas),
            then: comma_separated(&partition.before),
            target: name.to_string(),
            object: Target::Partition(name),
        });
    }
    Ok(steps)
}

/// Returns true if only a move explains these replicas: it was made, has not started, or was cancelled. A cancellation
/// leaves those first that the move would have kept, in their new order.
fn is_as_moved(now: &[NodeId], before: &[NodeId], after: &[NodeId]) -> bool {
    let kept: Vec<NodeId> = after.iter().copied().filter(|id| before.contains(id)).collect();
    now == after
        || now == before
        || has_same_brokers(now, before) && !kept.is_empty() && now.starts_with(&kept)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_states_of_a_move_are_as_it_left_them() {
        let is_as_left = |now: &[i32]| is_as_moved(&nodes(now), &nodes(&[3, 1, 4]), &nodes(&[1, 4, 2]));

        assert!(is_as_left(&[1, 4, 2]) && is_as_left(&[3, 1, 4]) && is_as_left(&[1, 4, 3]));
        assert!(!is_as_left(&[4, 1, 3]) && !is_as_left(&[2, 1, 4]) && !is_as_left(&[1, 4, 3, 5]));
    }
}
