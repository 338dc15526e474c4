//! Finds the topics and credentials that have the names of changed ones, but are other objects.
//!
//! Equal values do not show that: a new topic has no committed offsets, just like that of a deleted group. Topic ids decide
//! if the journal and the cluster have them. Otherwise the later entries of the journal are the only evidence.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::Client;
use kr_client::admin::ConfigTarget;
use kr_client::journal::JournalEntry;
use kr_client::safety::Operation;
use kr_client::undo::{RequestedTopic, TopicBefore, UndoData};
use kr_kafka::configs::is_same_value;
use kr_kafka::scram::ScramMechanism;

use super::entry::has_no_effect;
use super::intent::ACTION_PREFIX;
use super::undo_plan::UndoPlan;
use crate::config::key_change::target;
use crate::error::OpsError;
use crate::send::Target;
use crate::send::undo::password;
use crate::topic::deletion::definitions;
use crate::topic::lookup::existing_topics;

/// Marks the values of replaced objects as changed since `entry`, and returns the reasons.
pub async fn mark(
    client: &Client,
    entry: &JournalEntry,
    journal: &[JournalEntry],
    parts: &mut [(UndoData, UndoPlan)],
) -> Result<BTreeSet<String>, OpsError> {
    let later = later_changes(entry, journal);
    let same_ids = compare_ids(client, entry, parts).await?;

    let foreign = foreign_topics(client, parts).await?;

    let mut reasons = BTreeSet::new();
    for (part, plan) in parts {
        for value in &mut plan.steps {
            let reason = if let Some(topic) = topic_of(part, &value.object) {
                let is_same = same_ids.get(topic).copied();
                let is_same =
                    is_same.unwrap_or_else(|| !later.iter().any(|other| replaces_topic(other, topic)));
                if matches!(part, UndoData::DeleteTopics { .. }) && foreign.contains(topic) {
                    Some(format!(
                        "topic \"{topic}\" has other partitions or configs than the change asked for"
                    ))
                } else {
                    let is_creation = matches!(part, UndoData::DeleteTopics { .. });
                    let event = if is_creation { "created again" } else { "deleted" };
                    (!is_same).then(|| format!("topic \"{topic}\" was {event} after the change"))
                }
            } else if let Target::User(user) = &value.object {
                let is_same = !later.iter().any(|other| replaces_credential(other, user, part));
                (!is_same)
                    .then(|| format!("credentials of user \"{user}\" were set or deleted after the change"))
            } else {
                None
            };
            let reason = reason.or_else(|| edited_since_creation(part, &value.object, &later));
            value.is_as_left &= reason.is_none();
            reasons.extend(reason);
        }
    }
    Ok(reasons)
}

/// Returns the topics whose creation got no answer, and that differ from the request.
async fn foreign_topics(
    client: &Client,
    parts: &[(UndoData, UndoPlan)],
) -> Result<BTreeSet<String>, OpsError> {
    let mut foreign = BTreeSet::new();
    for (part, _) in parts {
        let UndoData::DeleteTopics { unconfirmed, .. } = part else { continue };
        if unconfirmed.is_empty() {
            continue;
        }

        let existing =
            existing_topics(client, &Vec::from_iter(unconfirmed.keys().map(String::as_str))).await?;
        for (name, now) in definitions(client, &Vec::from_iter(existing.into_values())).await {
            if !now.is_ok_and(|now| is_as_requested(&now, &unconfirmed[&name])) {
                foreign.insert(name);
            }
        }
    }
    Ok(foreign)
}

fn is_as_requested(topic: &TopicBefore, requested: &RequestedTopic) -> bool {
    let has_config = |(key, wanted): (&String, &String)| {
        topic.configs.get(key).is_some_and(|value| is_same_value(value, wanted))
    };
    requested.partitions.is_none_or(|count| count == topic.replicas.len())
        && topic.configs.len() == requested.configs.len()
        && requested.configs.iter().all(has_config)
}

/// Returns the topic that an object belongs to, unless the plan of its part has already compared the identity.
fn topic_of<'a>(part: &UndoData, object: &'a Target) -> Option<&'a str> {
    match (object, part) {
        (Target::Offset(_, partition) | Target::Partition(partition), _) => Some(&partition.topic),
        (Target::Configs(ConfigTarget::Topic(name)), _) => Some(name),
        (Target::Topic(name), UndoData::DeleteTopics { topics, .. }) if topics.get(name) == Some(&None) => {
            Some(name)
        }
        _ => None,
    }
}

/// Returns true for each topic that still has its recorded id. Topics without two ids to compare are missing.
async fn compare_ids(
    client: &Client,
    entry: &JournalEntry,
    parts: &[(UndoData, UndoPlan)],
) -> Result<BTreeMap<String, bool>, OpsError> {
    let recorded = &entry.begun.topic_ids;
    let mut names = BTreeSet::new();
    for (part, plan) in parts {
        names.extend(plan.steps.iter().filter_map(|value| topic_of(part, &value.object)));
    }
    names.retain(|name| recorded.contains_key(*name));
    if names.is_empty() {
        return Ok(BTreeMap::new());
    }

    let mut same_ids = BTreeMap::new();
    for (name, topic) in existing_topics(client, &Vec::from_iter(names)).await? {
        if let Some(id) = topic.id {
            let is_same = recorded.get(&name) == Some(&id.to_string());
            same_ids.insert(name, is_same);
        }
    }
    Ok(same_ids)
}

/// Returns the later entries that may have changed the same cluster.
fn later_changes<'a>(entry: &JournalEntry, journal: &'a [JournalEntry]) -> Vec<&'a JournalEntry> {
    let is_same_cluster = |other: &&JournalEntry| match (&entry.begun.cluster_id, &other.begun.cluster_id) {
        (Some(own), Some(other)) => own == other,
        _ => entry.begun.bootstrap.iter().any(|server| other.begun.bootstrap.contains(server)),
    };

    let later = journal.iter().skip_while(|other| other.id != entry.id).skip(1);
    later.filter(is_same_cluster).filter(|other| !has_no_effect(other)).collect()
}

fn parts_of(entry: &JournalEntry) -> &[UndoData] {
    entry.ended.as_ref().and_then(|end| end.undo.as_ref()).map_or(&[], UndoData::parts)
}

fn has_target(entry: &JournalEntry, operation: Operation, name: &str) -> bool {
    entry.begun.operations.iter().any(|own| own == operation.name())
        && entry.begun.targets.iter().any(|target| target == name)
}

/// Returns true if a change has deleted or created a topic of this name.
fn replaces_topic(entry: &JournalEntry, name: &str) -> bool {
    let parts = parts_of(entry);
    // The undo data is exact. The targets also have those that failed, and those of other steps.
    if parts.is_empty() {
        return has_target(entry, Operation::TOPIC_DELETE, name);
    }
    parts.iter().any(|part| match part {
        UndoData::CreateTopics { topics } => topics.iter().any(|topic| topic.name == name),
        UndoData::DeleteTopics { topics, .. } => topics.contains_key(name),
        _ => false,
    })
}

/// Returns a reason if a part deletes a topic that has got configs or partitions from a change that is not undone.
fn edited_since_creation(part: &UndoData, object: &Target, later: &[&JournalEntry]) -> Option<String> {
    let (UndoData::DeleteTopics { .. }, Target::Topic(name)) = (part, object) else { return None };
    let topic = ConfigTarget::Topic(name.clone());
    let has_configs = |part: &UndoData| matches!(part, UndoData::Configs { resources } if resources.iter().any(|it| target(it) == topic));
    let is_edit = |entry: &&JournalEntry| {
        is_in_effect(entry, later)
            && !entry.begun.action.starts_with(ACTION_PREFIX)
            && (has_target(entry, Operation::TOPIC_ADD_PARTITIONS, name)
                || parts_of(entry).iter().any(has_configs))
    };
    later.iter().any(is_edit).then(|| format!("topic \"{name}\" got configs or partitions after the change"))
}

/// Returns true if a change is not undone, or if its undo was undone in turn.
fn is_in_effect(entry: &JournalEntry, later: &[&JournalEntry]) -> bool {
    let mut is_in_effect = true;
    let mut undone_by = entry.undone_by.as_ref();
    for other in later {
        if undone_by == Some(&other.id) {
            is_in_effect = !is_in_effect;
            undone_by = other.undone_by.as_ref();
        }
    }
    // An undo that had nothing to change is not among the later changes.
    is_in_effect == undone_by.is_none()
}

/// Returns the mechanisms of the credentials of a user that a part has created.
fn created_mechanisms(part: &UndoData, user: &str) -> Vec<i8> {
    let UndoData::DeleteCredentials { credentials } = part else { return Vec::new() };
    credentials.iter().filter(|(name, _)| name == user).map(|(_, mechanism)| *mechanism).collect()
}

/// Returns true if a change may have set or deleted a credential of a user that `earlier` has created.
fn replaces_credential(entry: &JournalEntry, user: &str, earlier: &UndoData) -> bool {
    let created: Vec<i8> = parts_of(entry).iter().flat_map(|part| created_mechanisms(part, user)).collect();
    let passwords =
        [ScramMechanism::Sha256, ScramMechanism::Sha512].map(|mechanism| password(user, mechanism));
    let replaces = |part: &UndoData| matches!(part, UndoData::Irreversible(part) if part.secrets.iter().any(|lost| passwords.contains(lost)));
    if !created.is_empty() && !parts_of(entry).iter().any(replaces) {
        return created_mechanisms(earlier, user).iter().any(|mechanism| created.contains(mechanism));
    }

    // An undo deletes only credentials whose creation has its own entry.
    has_target(entry, Operation::USER_SET, user) && !entry.begun.action.starts_with(ACTION_PREFIX)
}
