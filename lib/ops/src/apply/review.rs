//! Checks a plan before anything is sent, and determines its preview, warnings and risk. They are those of the commands
//! that make the same changes one by one.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::Client;
use kr_client::admin::{Acl, ConfigTarget};
use kr_client::safety::Operation;

use super::batch::{batches, config_edits, operation};
use super::send::failures_of;
use super::{count_objects, replicas};
use crate::acl::authorizer::knows_subnets;
use crate::change::{Plan, Risk};
use crate::config::edit;
use crate::config::key_change::KeyChange;
use crate::error::OpsError;
use crate::manifest::Object;
use crate::manifest::plan::{Action, Change, ChangePlan, Impossible, Stage};
use crate::observer::{Observer, warn_each};
use crate::reassign::plan_cluster::describe_cluster;
use crate::report::Failure;
use crate::review::acls::warn_of_mistakes;
use crate::review::configs;
use crate::review::min_isr::{PlannedReplication, warn_of_too_few_replicas};
use crate::review::moves::PlannedMoves;
use crate::review::topics::describe_deleted_topics;

/// Returns the failures of the changes that cannot be made.
pub fn impossible(plan: &ChangePlan) -> Vec<(Object, Failure)> {
    let failure = |Impossible { change, reason, hint }: &Impossible| {
        let message = format!("cannot {change}: {reason}");
        (change.object(), Failure::new("IMPOSSIBLE_CHANGE", change.object().name(), message).hint(*hint))
    };
    plan.impossible.iter().map(failure).collect()
}

/// Returns the changes that the cluster would reject.
pub async fn validate(client: &Client, changes: &[Change]) -> Result<Vec<(Object, Failure)>, OpsError> {
    let mut failures = Vec::new();
    for mut batch in batches(changes) {
        failures.extend(failures_of(batch.validate(client).await?));
    }
    Ok(failures)
}

/// Returns the operations that the changes need, each once.
pub fn operations(changes: &[Change]) -> Vec<Operation> {
    Vec::from_iter(changes.iter().map(|change| operation(change.stage())).collect::<BTreeSet<_>>())
}

/// Reports the warnings of the changes and returns their plan. `password_sources` has, by user, the references that run a
/// program or ask, so that the preview names them.
pub async fn review<'a>(
    client: &Client,
    planned: &ChangePlan,
    operations: &'a [Operation],
    password_sources: &BTreeMap<&str, &str>,
    observer: &mut dyn Observer,
) -> Result<Plan<'a>, OpsError> {
    let (changes, objects) = (&planned.changes, planned.objects());
    let mut plan = Plan {
        action: format!("change {}", count_objects(&objects)),
        operations,
        risk: Risk::Careful,
        effects: Vec::new(),
        targets: objects.iter().map(Object::name).collect(),
        partitions: 0,
    };
    let mut added: Vec<Acl> = Vec::new();
    for change in changes {
        match change {
            Change::AddAcl(acl) => added.push(acl.clone()),
            Change::SetPartitions { before, after, .. } => {
                plan.partitions += after.abs_diff(*before) as usize
            }
            _ => {}
        }
        plan.effects.push(match change {
            Change::SetCredential { user, .. } if password_sources.contains_key(user.as_str()) => {
                format!("{change}, from {}", password_sources[user.as_str()])
            }
            _ => change.to_string(),
        });
    }
    let stages: BTreeSet<Stage> = changes.iter().map(Change::stage).collect();
    if stages.contains(&Stage::ReplaceCredentials)
        || changes.iter().any(|change| change.difference().action == Action::Delete)
    {
        plan.risk = Risk::Lossy;
    }
    warn_each(observer, stages.iter().filter_map(|stage| warning(*stage)).map(str::to_owned));
    warn_each(observer, changes.iter().filter_map(unlikely_name).collect::<BTreeSet<_>>());
    if !added.is_empty() {
        warn_of_mistakes(&added, knows_subnets(client).await?, observer);
    }
    warn_of_too_few_replicas(observer, changes.iter().filter_map(new_replication));
    plan.risk = plan.risk.max(review_configs(client, changes, observer).await?);
    if stages.contains(&Stage::Replicas) {
        let plan_cluster = describe_cluster(client, observer).await?;
        let moves = replicas::moves(changes, &plan_cluster)?;
        let planned = PlannedMoves {
            moves: &moves,
            plan_cluster: &plan_cluster,
            under_way: &BTreeMap::new(),
            throttle: None,
        };
        let reviewed = planned.review(client, observer).await?;
        (plan.risk, plan.partitions) = (plan.risk.max(reviewed.risk), plan.partitions + reviewed.partitions);
        plan.effects.extend(reviewed.effects);
    }
    Ok(plan)
}

/// Describes the records, groups and producers of the topics that the changes delete.
pub async fn deleted_topics(client: &Client, changes: &[Change]) -> Result<Vec<String>, OpsError> {
    let names = changes.iter().filter_map(|change| match change {
        Change::DeleteTopic { name, .. } => Some(name.as_str()),
        _ => None,
    });
    let names: Vec<&str> = names.collect();
    if names.is_empty() { Ok(Vec::new()) } else { describe_deleted_topics(client, &names).await }
}

fn warning(stage: Stage) -> Option<&'static str> {
    match stage {
        Stage::Partitions => Some("added partitions cannot be removed, and existing keys may move to them"),
        Stage::Replicas => Some("replicas are copied without a throttle; `kr topic set-rf` has --throttle"),
        Stage::DeleteTopics => Some("an undo creates deleted topics again, but without their records"),
        Stage::ReplaceCredentials => {
            Some("clients with a replaced password will be rejected; it cannot be restored")
        }
        Stage::DeleteCredentials => Some("deleted credentials cannot be restored"),
        _ => None,
    }
}

/// Returns a warning for a new object whose name Kafka accepts, but which was probably meant differently.
fn unlikely_name(change: &Change) -> Option<String> {
    let object = Some(change.object()).filter(|_| change.difference().action == Action::Create)?;
    let user = match &object {
        Object::User(name) => Some(name.as_str()),
        Object::Quota(entity) => entity.0.get("user").and_then(Option::as_deref),
        Object::Topic(_) | Object::Acl(_) => None,
    };
    let advice = match user {
        Some("<default>") => "the default for all users is `user_default: true`",
        Some(name) if name.starts_with("User:") => "only principals in ACLs begin with User:",
        _ if object.name().contains(['“', '”', '‘', '’']) => {
            "typographic quotes are part of the name"
        }
        _ => return None,
    };
    Some(format!("{object}: {advice}"))
}

fn new_replication(change: &Change) -> Option<PlannedReplication> {
    let Change::CreateTopic { name, topic } = change else { return None };
    Some(PlannedReplication {
        topic: name.clone(),
        replicas: topic.replication_factor?.unsigned_abs().into(),
        min_isr: topic.configs.as_ref()?.get("min.insync.replicas")?.parse().ok()?,
    })
}

async fn review_configs(
    client: &Client,
    changes: &[Change],
    observer: &mut dyn Observer,
) -> Result<Risk, OpsError> {
    let edits = config_edits(changes);
    if edits.is_empty() {
        return Ok(Risk::Routine);
    }
    let targets: Vec<ConfigTarget> = edits.iter().map(|(target, _)| target.clone()).collect();
    let mut key_changes = Vec::new();
    for ((target, edits), (_, configs)) in edits.iter().zip(edit::describe(client, &targets).await?) {
        let configs = configs?;
        key_changes.extend(edits.iter().map(|edit| KeyChange::of(target, edit, &configs)));
    }
    Ok(configs::review(client, &key_changes, observer).await)
}
