//! Finds what an undo cannot restore, so that it does not report success.

use std::collections::BTreeMap;

use kr_client::Client;
use kr_client::journal::JournalEntry;
use kr_client::safety::Operation;
use kr_client::undo::{Irreversible, TopicBefore, UndoData};
use kr_kafka::configs::is_same_value;
use kr_text::count::counted;

use super::undo_plan::{mixed_factor, offsets_of};
use crate::error::OpsError;
use crate::finding::{Finding, Loss};
use crate::manifest::config_value::is_throttle;
use crate::report::Failure;
use crate::topic::deletion::definitions;
use crate::topic::lookup::existing_topics;

/// Parts of a change that remain after its undo.
#[derive(Debug, Default)]
pub struct Leftovers {
    /// Parts that Kafka can never revert.
    pub permanent: Vec<Failure>,
    /// Deleted topics that exist again with other settings. A later undo can restore them.
    pub replaced_topics: Vec<Failure>,
    /// Parts that may remain. The journal does not show whether they were made.
    pub findings: Vec<Finding>,
}

pub(super) fn not_restored(target: &str, message: String) -> Failure {
    Failure::new("NOT_RESTORED", target, format!("cannot restore {message}"))
}

/// Compares the cluster with the parts of a change that the undo does not send.
pub async fn read(client: &Client, entry: &JournalEntry, undo: &UndoData) -> Result<Leftovers, OpsError> {
    let mut leftovers = Leftovers::default();
    if has_appended(entry, undo) {
        let text = "the records that the copy added to existing topics stay";
        leftovers.findings.push(Finding::consequence(Loss::Undo, text));
    }
    if has_moved_directories(entry, undo) {
        let message = "the log directories of the replicas: the journal does not have the earlier ones";
        let failure = not_restored("log directories", message.to_owned());
        leftovers
            .permanent
            .push(failure.hint("see `kr logdir describe`, and move them with `kr logdir move`"));
    }
    let UndoData::Parts { parts } = undo else { return Ok(leftovers) };
    // Entries of earlier releases have no `Irreversible` parts, even if the change had such steps.
    if !parts.iter().any(|part| matches!(part, UndoData::Irreversible(_))) {
        leftovers.findings.extend(unrecorded(entry, parts));
    }

    for part in parts {
        match part {
            UndoData::CreateTopics { topics } => {
                leftovers.replaced_topics.extend(replaced_topics(client, topics, &entry.id).await?);
            }
            UndoData::Irreversible(Irreversible {
                partitions: counts_before,
                share_groups,
                secrets,
                topics,
            }) => {
                leftovers.permanent.extend(topics.iter().map(|name| {
                    not_restored(
                        name,
                        format!("topic \"{name}\": its configs could not be read before the deletion"),
                    )
                }));
                let secret =
                    |what: &String| not_restored(what, format!("{what}: Kafka does not reveal secrets"));
                leftovers.permanent.extend(secrets.iter().map(secret));
                leftovers.permanent.extend(share_groups.iter().map(|group| {
                    let reason = "Kafka does not reveal which records it had acknowledged";
                    not_restored(group, format!("share group \"{group}\": {reason}"))
                }));

                let names: Vec<&str> = counts_before.keys().map(String::as_str).collect();
                let topics =
                    if names.is_empty() { BTreeMap::new() } else { existing_topics(client, &names).await? };
                let grown =
                    topics.into_iter().filter(|(name, topic)| topic.partitions.len() > counts_before[name]);
                for (name, topic) in grown {
                    let before = counted(counts_before[&name], "partition");
                    let now = topic.partitions.len();
                    let message = format!(
                        "the {before} of topic \"{name}\": it keeps {now}, because Kafka cannot remove any"
                    );
                    leftovers.permanent.push(not_restored(&name, message));
                }
            }
            _ => {}
        }
    }
    Ok(leftovers)
}

/// Returns true if a change has written to a topic that its undo does not delete.
fn has_appended(entry: &JournalEntry, undo: &UndoData) -> bool {
    let is_reverted = |target: &String| {
        undo.parts().iter().any(|part| match part {
            UndoData::DeleteTopics { topics, .. } => topics.contains_key(target),
            _ => offsets_of(part).contains_key(target.as_str()),
        })
    };
    let has_written = entry.begun.operations.iter().any(|name| name == Operation::PRODUCE.name());
    has_written && !entry.begun.targets.iter().all(is_reverted)
}

/// Returns true if a plan has named log directories, and its undo keeps a replica that may have moved into one.
fn has_moved_directories(entry: &JournalEntry, undo: &UndoData) -> bool {
    let UndoData::Assignment { partitions, .. } = undo else { return false };
    let keeps_replica = partitions.iter().any(|one| one.after.iter().any(|id| one.before.contains(id)));
    keeps_replica && entry.begun.operations.iter().any(|name| name == Operation::LOGDIR_MOVE.name())
}

/// Returns what may remain. Earlier releases recorded only the operations of such parts, and not whether they were sent.
fn unrecorded(entry: &JournalEntry, parts: &[UndoData]) -> Vec<Finding> {
    let has = |operation: Operation| entry.begun.operations.iter().any(|name| name == operation.name());
    let mut texts = Vec::new();
    if has(Operation::TOPIC_ADD_PARTITIONS) {
        texts.push("the partitions that the change added stay, because Kafka cannot remove them");
    }
    if has(Operation::USER_SET)
        && !parts.iter().any(|part| matches!(part, UndoData::DeleteCredentials { .. }))
    {
        texts.push("credentials that the change replaced or deleted are not restored");
    }
    texts.into_iter().map(|text| Finding::consequence(Loss::Undo, text)).collect()
}

async fn replaced_topics(
    client: &Client,
    deleted: &[TopicBefore],
    id: &str,
) -> Result<Vec<Failure>, OpsError> {
    let names: Vec<&str> = deleted.iter().map(|topic| topic.name.as_str()).collect();
    let existing = existing_topics(client, &names).await?;
    let now = definitions(client, &Vec::from_iter(existing.values().cloned())).await;
    let failure = |then: &TopicBefore| {
        let difference = match now.get(&then.name)? {
            Ok(now) => difference(then, now)?,
            Err(_) => "configs that cannot be read".to_owned(),
        };
        let failure =
            not_restored(&then.name, format!("topic \"{}\": it exists again, with {difference}", then.name));
        Some(failure.hint(format!(
            "stop the clients that recreate the topic, delete the topic, and run `kr undo {id}` again"
        )))
    };
    Ok(deleted.iter().filter_map(failure).collect())
}

/// Describes how a topic differs from its earlier definition. The brokers of its replicas do not count.
fn difference(then: &TopicBefore, now: &TopicBefore) -> Option<String> {
    let mut parts = Vec::new();
    if now.replicas.len() != then.replicas.len() {
        parts.push(format!(
            "{} instead of {}",
            counted(now.replicas.len(), "partition"),
            then.replicas.len()
        ));
    }
    let [now_replicas, then_replicas] =
        [now, then].map(|topic| topic.replicas.iter().map(Vec::len).min().unwrap_or(0));
    let is_evened = mixed_factor(then).is_some_and(|factor| factor.highest == now_replicas);
    if now_replicas != then_replicas && !is_evened {
        parts.push(format!("{} instead of {then_replicas}", counted(now_replicas, "replica")));
    }
    let added = now.configs.keys().filter(|key| !then.configs.contains_key(*key));
    for key in then.configs.keys().chain(added).filter(|key| !is_throttle(key)) {
        match (now.configs.get(key), then.configs.get(key)) {
            (Some(now), Some(then)) if is_same_value(now, then) => {}
            (now, then) => {
                let [now, then] = [now, then].map(|value| value.map_or("the default", String::as_str));
                parts.push(format!("{key} {now} instead of {then}"));
            }
        }
    }
    (!parts.is_empty()).then(|| parts.join(", "))
}
