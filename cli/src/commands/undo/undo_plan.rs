//! Undo of each type of change: current state, state after the undo, and the requests.

use std::collections::BTreeMap;

use kr_client::admin::{ConfigTarget, NewTopic, TopicPartition};
use kr_client::cluster_view::Topic;
use kr_client::undo::{ConfigsBefore, OffsetBefore, ReplicasBefore, TopicBefore, UndoData};
use kr_wire::ids::{NodeId, PartitionId};

use crate::commands::config::edit;
use crate::commands::config::key_change::{KeyChange, restoring, target};
use crate::commands::prelude::*;
use crate::commands::topic::measure::{self, Ends};
use crate::output::page::comma_separated;

/// Restored value.
#[derive(Debug)]
pub struct RestoredValue {
    /// Object to restore.
    pub target: String,
    /// Current value.
    pub now: String,
    /// Value after the undo.
    pub then: String,
    /// True if the value has not changed since then.
    pub is_as_left: bool,
}

/// Undo of a change.
#[derive(Debug)]
pub struct UndoPlan {
    /// Operations of the required requests.
    pub operations: &'static [Operation],
    /// All restored values.
    pub steps: Vec<RestoredValue>,
    /// Data that the undo loses, one line each.
    pub losses: Vec<String>,
}

impl UndoPlan {
    /// Reads the current state.
    pub async fn read(client: &Client, undo: &UndoData) -> Result<Self, CliError> {
        let mut losses = Vec::new();
        let (operations, steps): (&'static [Operation], Vec<RestoredValue>) = match undo {
            UndoData::Configs { resources } => {
                const ALL: &[Operation] = &[
                    Operation::TOPIC_CONFIG,
                    Operation::BROKER_CONFIG,
                    Operation::BROKER_LOGGER,
                    Operation::GROUP_CONFIG,
                    Operation::CLIENT_METRICS,
                ];
                let (steps, lost) = configs(client, resources).await?;
                losses = lost;
                (ALL, steps)
            }
            UndoData::DeleteTopics { topics } => (&[Operation::TOPIC_DELETE], created(client, topics).await?),
            UndoData::CreateTopics { topics } => (&[Operation::TOPIC_CREATE], deleted(client, topics).await?),
            UndoData::Assignment { partitions } => {
                (&[Operation::REASSIGN], replicas(client, partitions).await?)
            }
            UndoData::GroupOffsets { group, offsets } => (
                &[Operation::GROUP_OFFSETS_SET, Operation::GROUP_OFFSETS_DELETE],
                super::offsets::compare_offsets(client, group, offsets).await?,
            ),
            UndoData::OffsetsOfGroups { groups } => (
                &[Operation::GROUP_OFFSETS_SET, Operation::GROUP_OFFSETS_DELETE],
                super::offsets::compare_all_offsets(client, groups).await?,
            ),
            UndoData::Acls { added, removed } => (
                &[Operation::ACL_ADD, Operation::ACL_REMOVE],
                super::acls::compare_acls(client, added, removed).await?,
            ),
            UndoData::Quotas { quotas } => {
                (&[Operation::QUOTA_SET], super::quotas::compare_quotas(client, quotas).await?)
            }
        };
        Ok(Self { operations, steps, losses })
    }

    /// Sends the requests. Returns the failures.
    pub async fn apply(&self, client: &Client, undo: &UndoData) -> Result<Vec<Failure>, CliError> {
        match undo {
            UndoData::Configs { resources } => {
                let changes: Vec<_> = resources
                    .iter()
                    .map(|resource| (target(resource), restoring(&resource.before)))
                    .collect();
                let results = client.alter_configs(&changes, false).await?;
                Ok(failures(results))
            }
            UndoData::DeleteTopics { topics } => {
                let names: Vec<&str> = topics.keys().map(String::as_str).collect();
                let results = client.delete_topics(&names).await?;
                Ok(failures(results.into_iter().map(|(name, result)| (format!("topic \"{name}\""), result))))
            }
            UndoData::CreateTopics { topics } => {
                let topics: Vec<NewTopic> = topics.iter().map(new_topic).collect();
                let results = client.create_topics(&topics, false).await?;
                Ok(failures(results.into_iter().map(|(name, result)| (format!("topic \"{name}\""), result))))
            }
            UndoData::Assignment { partitions } => {
                let wanted = partitions.iter().map(|partition| {
                    (name(partition), Some(partition.before.iter().copied().map(NodeId).collect()))
                });
                let results = client.alter_reassignments(&wanted.collect()).await?;
                Ok(failures(results))
            }
            UndoData::GroupOffsets { group, offsets } => super::offsets::apply(client, group, offsets).await,
            UndoData::OffsetsOfGroups { groups } => super::offsets::apply_to_all(client, groups).await,
            UndoData::Acls { added, removed } => super::acls::apply(client, added, removed).await,
            UndoData::Quotas { quotas } => super::quotas::apply(client, quotas).await,
        }
    }

    /// Returns the data to revert the undo, if possible.
    pub fn reverse(&self, undo: &UndoData) -> Option<UndoData> {
        let mut undo = undo.clone();
        match &mut undo {
            UndoData::Configs { resources } => {
                resources.iter_mut().for_each(|r| std::mem::swap(&mut r.before, &mut r.after));
            }
            UndoData::Assignment { partitions } => {
                partitions.iter_mut().for_each(|p| std::mem::swap(&mut p.before, &mut p.after));
            }
            UndoData::GroupOffsets { offsets, .. } => offsets.iter_mut().for_each(swap_offsets),
            UndoData::OffsetsOfGroups { groups } => groups.values_mut().flatten().for_each(swap_offsets),
            UndoData::Acls { added, removed } => std::mem::swap(added, removed),
            UndoData::Quotas { quotas } => {
                quotas.iter_mut().for_each(|q| std::mem::swap(&mut q.before, &mut q.after));
            }
            UndoData::DeleteTopics { .. } | UndoData::CreateTopics { .. } => return None,
        }
        Some(undo)
    }
}

/// Swaps the previous and the new offset.
fn swap_offsets(offset: &mut OffsetBefore) {
    std::mem::swap(&mut offset.before, &mut offset.after);
    // Epoch and metadata belong to the previous offset.
    (offset.leader_epoch, offset.metadata) = (None, None);
}

/// Returns the restored configs, and the data that this loses.
async fn configs(
    client: &Client,
    resources: &[ConfigsBefore],
) -> Result<(Vec<RestoredValue>, Vec<String>), CliError> {
    let targets: Vec<ConfigTarget> = resources.iter().map(target).collect();
    let (mut steps, mut losses) = (Vec::new(), Vec::new());
    for (resource, (target, entries)) in resources.iter().zip(edit::describe(client, &targets).await?) {
        let entries = entries?;
        let show = |value: &Option<String>| value.clone().unwrap_or_else(|| "not set".to_owned());
        for edit in restoring(&resource.before) {
            let change = KeyChange::of(&target, &edit, &entries);
            let name = format!("{} of {target}", change.key);
            losses.extend(change.loses_data().map(|loss| format!("{name}: {loss}")));
            let left = resource.after.get(&change.key).and_then(Option::as_ref);
            // After a reset, a logger reports the level of its parent as its own.
            let is_reset_logger = matches!(target, ConfigTarget::BrokerLogger(_)) && left.is_none();
            steps.push(RestoredValue {
                target: name,
                now: show(&change.own_before),
                then: show(&change.own_after),
                is_as_left: change.own_before.as_ref() == left || is_reset_logger,
            });
        }
    }
    Ok((steps, losses))
}

async fn created(
    client: &Client,
    topics: &BTreeMap<String, Option<String>>,
) -> Result<Vec<RestoredValue>, CliError> {
    let names: Vec<&str> = topics.keys().map(String::as_str).collect();
    let mut steps = Vec::new();
    for (name, topic) in client.describe_topics(&names).await? {
        let Ok(topic) = topic else {
            return Err(CliError::failed(format!("topic \"{name}\" is already deleted")));
        };
        let id = topic.id.map(|id| id.to_string());
        let is_same = topics.get(&name).is_some_and(|made| made.is_none() || *made == id);
        // New records in the topic would be lost.
        let written = written(client, &topic).await;
        let records = match written {
            Some(0) => "no records written".to_owned(),
            Some(written) => format!("{} written", counted(written, "record")),
            None => "number of records unknown".to_owned(),
        };
        steps.push(RestoredValue {
            target: format!("topic \"{name}\""),
            now: format!("{}, {records}", counted(topic.partitions.len(), "partition")),
            then: "deleted with all its records".to_owned(),
            is_as_left: is_same && written == Some(0),
        });
    }
    Ok(steps)
}

/// Returns the number of offsets assigned in a topic, or `None` if a partition does not respond.
async fn written(client: &Client, topic: &Topic) -> Option<i64> {
    let places = measure::all_partitions([topic]);
    let ends = Ends::of(client, &places).await;
    places.iter().map(|place| ends.ends.get(place).map(|end| end.0)).sum()
}

async fn deleted(client: &Client, topics: &[TopicBefore]) -> Result<Vec<RestoredValue>, CliError> {
    let names: Vec<&str> = topics.iter().map(|topic| topic.name.as_str()).collect();
    let now: BTreeMap<_, _> = client.describe_topics(&names).await?.into_iter().collect();
    let step = |topic: &TopicBefore| {
        let exists = now.get(&topic.name).is_some_and(Result::is_ok);
        let partitions = counted(topic.replicas.len(), "partition");
        RestoredValue {
            target: format!("topic \"{}\"", topic.name),
            now: if exists { "exists" } else { "deleted" }.to_owned(),
            then: format!("created with {partitions}, without its records"),
            is_as_left: !exists,
        }
    };
    Ok(topics.iter().map(step).collect())
}

fn new_topic(topic: &TopicBefore) -> NewTopic {
    NewTopic {
        name: topic.name.clone(),
        assignments: topic.replicas.iter().map(|nodes| nodes.iter().copied().map(NodeId).collect()).collect(),
        configs: topic.configs.clone(),
        ..NewTopic::default()
    }
}

fn name(partition: &ReplicasBefore) -> TopicPartition {
    TopicPartition::new(partition.topic.as_str(), PartitionId(partition.partition))
}

async fn replicas(client: &Client, partitions: &[ReplicasBefore]) -> Result<Vec<RestoredValue>, CliError> {
    let mut names: Vec<&str> = partitions.iter().map(|partition| partition.topic.as_str()).collect();
    names.sort_unstable();
    names.dedup();
    let topics: BTreeMap<_, _> = client.describe_topics(&names).await?.into_iter().collect();
    let under_way = client.list_reassignments(None).await?;
    let mut steps = Vec::new();
    for partition in partitions {
        let name = name(partition);
        let topic = topics.get(&partition.topic).and_then(|topic| topic.as_ref().ok());
        let Some(now) = topic.and_then(|topic| topic.partition(name.partition)) else {
            return Err(CliError::new(Kind::Failed, format!("{name} no longer exists")));
        };
        let target = under_way.get(&name).map(kr_client::admin::Reassignment::target);
        let replicas: Vec<i32> = target.as_ref().unwrap_or(&now.replicas).iter().map(|node| node.0).collect();
        steps.push(RestoredValue {
            is_as_left: replicas == partition.after,
            now: comma_separated(&replicas),
            then: comma_separated(&partition.before),
            target: name.to_string(),
        });
    }
    Ok(steps)
}
