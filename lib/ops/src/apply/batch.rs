//! Divides the changes of a plan into those that are sent together, and orders them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kr_client::Client;
use kr_client::admin::{ConfigEdit, ConfigTarget};

use crate::config::edit;
use crate::config::key_change::KeyChange;
use crate::error::OpsError;
use crate::manifest::Object;
use crate::manifest::plan::{Change, Stage};
use crate::report::Failure;
use crate::review::wait::raised_min_isr;
use crate::send::{Sent, Target};

/// Maximum number of ACLs, quotas or credentials in a request. A controller writes at most 10,000 records for one. The
/// client divides requests about topics itself.
const CHANGES_PER_REQUEST: usize = 5_000;

/// Changes of one stage.
pub struct Batch {
    /// Stage of all changes.
    pub stage: Stage,
    /// Changes in the order of the plan.
    pub changes: Vec<Change>,
    /// Effects of the changes of the stage [`Stage::Configs`].
    pub configs: Vec<KeyChange>,
    /// True if the changes are possible only after replicas have moved.
    pub(super) follows_moves: bool,
}

/// Divides the changes of a plan into batches, in the order in which they are sent.
///
/// If the replicas of a topic move, two of its changes follow the moves: a higher `min.insync.replicas`, which would stop
/// the writes until the new replicas are in sync, and new partitions, which need the number of replicas that the others
/// have. New partitions without named brokers precede the moves of the plan, and move too.
pub async fn batches(client: &Client, changes: &[Change]) -> Result<Vec<Batch>, OpsError> {
    let configs = key_changes(client, changes).await?;
    let moved_by_plan: BTreeSet<Object> =
        changes.iter().filter(|change| change.stage() == Stage::Replicas).map(Change::object).collect();
    let already_moving = moving_topics(client, changes).await?;

    let config_of = |change: &Change| match change {
        Change::SetConfig { topic, key, .. } => configs.get(&(topic.clone(), key.clone())),
        _ => None,
    };
    let follows_moves = |change: &Change| match change {
        Change::SetPartitions { topic, assignment, .. } => {
            let names_brokers = !assignment.is_empty();
            already_moving.contains(topic.as_str())
                || (names_brokers && moved_by_plan.contains(&change.object()))
        }
        _ => {
            let raises_min_isr = config_of(change).and_then(raised_min_isr).is_some();
            raises_min_isr && moved_by_plan.contains(&change.object())
        }
    };

    let mut by_position: BTreeMap<SendPosition, Vec<&Change>> = BTreeMap::new();
    for change in changes {
        by_position.entry(SendPosition::of(change.stage(), follows_moves(change))).or_default().push(change);
    }

    let mut batches = Vec::new();
    for (SendPosition { stage, follows_moves, .. }, changes) in by_position {
        // The configs of a topic change atomically only within one request. Moves are planned together, and schemas refer
        // to earlier ones.
        let is_indivisible = matches!(stage, Stage::Configs | Stage::Replicas | Stage::Schemas);
        let size = if is_indivisible { changes.len() } else { CHANGES_PER_REQUEST };
        batches.extend(changes.chunks(size).map(|chunk| Batch {
            stage,
            changes: chunk.iter().copied().cloned().collect(),
            configs: chunk.iter().copied().filter_map(config_of).cloned().collect(),
            follows_moves,
        }));
    }
    Ok(batches)
}

/// Position of a change in the order of sending. The fields are compared from the first to the last.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct SendPosition {
    /// Stage in which the change is sent, or directly after which it is sent if it follows the moves.
    sent_with: Stage,
    follows_moves: bool,
    /// Stage of the change itself.
    stage: Stage,
}

impl SendPosition {
    fn of(stage: Stage, follows_moves: bool) -> Self {
        let sent_with = if follows_moves { Stage::Replicas } else { stage };
        Self { sent_with, follows_moves, stage }
    }
}

/// Returns topics with a reassignment in progress. The result is complete only for those that get new partitions.
async fn moving_topics(client: &Client, changes: &[Change]) -> Result<BTreeSet<Arc<str>>, OpsError> {
    let growing = changes.iter().filter_map(|change| match change {
        Change::SetPartitions { topic, .. } => Some(topic.as_str()),
        _ => None,
    });
    let growing: Vec<&str> = growing.collect();
    if growing.is_empty() {
        return Ok(BTreeSet::new());
    }

    let (topics, _) = client.visible_topics_among(&growing).await?;
    let under_way = client.reassignments_of(&topics).await.under_way;
    Ok(under_way.into_keys().map(|name| name.topic).collect())
}

/// Returns the effects of the changes of configs, by topic and config.
async fn key_changes(
    client: &Client,
    changes: &[Change],
) -> Result<BTreeMap<(String, String), KeyChange>, OpsError> {
    let edits = changes.iter().filter_map(|change| {
        let Change::SetConfig { topic, key, after, .. } = change else { return None };
        Some((
            ConfigTarget::Topic(topic.clone()),
            after.as_ref().map_or(ConfigEdit::unset(key), |value| ConfigEdit::set(key, value)),
        ))
    });
    let edits = edit::by_target(edits);
    let mut found = BTreeMap::new();
    if edits.is_empty() {
        return Ok(found);
    }

    for ((target, edits), (_, configs)) in edits.iter().zip(edit::describe_edited(client, &edits).await?) {
        let configs = configs?;
        for edit in edits {
            found.insert((target.resource().1, edit.name.clone()), KeyChange::of(target, edit, &configs));
        }
    }
    Ok(found)
}

/// Returns the changes that were made, and the failures with their objects. Each batch was one step.
pub fn results<'a>(batches: &'a [Batch], sent: &mut Sent) -> (Vec<&'a Change>, Vec<(Object, Failure)>) {
    let with_object = |(target, failure): (Target, Failure)| {
        let object = match target {
            Target::Acl(acl) => Object::Acl(acl),
            Target::User(name) => Object::User(name),
            Target::Named(subject) => Object::Subject(subject),
            Target::Quota(entity) => Object::Quota(entity),
            Target::Configs(target) => Object::Topic(target.resource().1),
            Target::Partition(partition) => Object::Topic(partition.topic.to_string()),
            _ => Object::Topic(failure.target.clone()),
        };
        (object.clone(), Failure { target: object.name(), ..failure })
    };
    let failures: Vec<_> = sent.failures.drain(..).map(with_object).collect();
    let failed: BTreeSet<&Object> = failures.iter().map(|(object, _)| object).collect();
    let all = (1..=sent.steps)
        .zip(batches)
        .flat_map(|(step, batch)| batch.changes.iter().map(move |change| (step, change)));
    let made = all.filter(|(step, change)| *step < sent.steps || !failed.contains(&change.object()));
    (made.map(|(_, change)| change).filter(|change| !is_made_by_others(change, sent)).collect(), failures)
}

fn is_made_by_others(change: &Change, sent: &Sent) -> bool {
    let target = match change.stage() {
        Stage::CreateTopics | Stage::Partitions | Stage::DeleteTopics => {
            Target::Topic(change.object().name())
        }
        Stage::DeleteCredentials => Target::User(change.object().name()),
        _ => return false,
    };
    sent.made_by_others.contains(&target)
}
