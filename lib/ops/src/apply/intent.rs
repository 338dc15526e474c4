//! Describes the batches of a plan as the steps of an [`Intent`], so that they get the review of all changes.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::Client;
use kr_client::admin::{AclOperation, ConfigTarget};
use kr_maps::CollectMap;

use super::batch::Batch;
use super::replicas;
use crate::acl::right::Right;
use crate::change::{
    self, CompatibilityLevel, Intent, NewCredential, PartitionIncrease, Password, ReplicaMoves, Source,
};
use crate::edit::edits;
use crate::error::OpsError;
use crate::manifest::plan::{Change, Stage};
use crate::manifest::{Manifest, Object};
use crate::observer::Observer;
use crate::reassign::earlier_runs::EarlierRuns;
use crate::reassign::execution::ExecutionOptions;
use crate::reassign::plan_cluster::describe_cluster;
use crate::resource::{acl, quota};
use crate::topic::connectors::Workers;
use crate::topic::usage::existing_with_usage;
use crate::topic_creation::{new_topic, nodes};

/// Inputs that some steps need besides the planned changes.
pub struct StepInputs<'a> {
    /// Limit for moves of replicas, in bytes per second.
    pub throttle: Option<u64>,
    /// Moves in the journal, if the step must also finish those that are running.
    pub earlier_runs: Option<&'a EarlierRuns>,
    /// Source of the password of a user.
    pub password: &'a dyn Fn(&str) -> Password,
    /// Workers whose connectors may use the topics to delete.
    pub workers: &'a Workers,
    /// True if the changes are only shown, so that the user needs no permission to make them.
    pub only_compares: bool,
}

/// Returns the intent of the batches, with one step for each. Reads the cluster to plan moves and to find the usage of the
/// topics to delete.
pub async fn of(
    client: &Client,
    batches: &[Batch],
    cluster: &Manifest,
    schema_diffs: &BTreeMap<String, String>,
    &StepInputs { throttle, earlier_runs, password, workers, .. }: &StepInputs<'_>,
    observer: &mut dyn Observer,
) -> Result<Intent, OpsError> {
    let objects: BTreeSet<Object> =
        batches.iter().flat_map(|batch| &batch.changes).map(Change::object).collect();
    let mut changes = Vec::new();
    for batch in batches {
        changes.push(match batch.stage {
            Stage::Replicas => {
                let brokers = describe_cluster(client, observer).await?;
                let mut step = ReplicaMoves {
                    moves: replicas::moves(&batch.changes, &brokers)?,
                    how: ExecutionOptions::with(throttle),
                    grown: grown(batches),
                    ..ReplicaMoves::default()
                };
                if let Some(earlier_runs) = earlier_runs {
                    let wanted = replicas::wanted_by(&batch.changes);
                    earlier_runs.add_running(&mut step, &brokers, |name, moving| {
                        replicas::leads_to(&wanted, name, moving)
                    });
                }
                change::Change::MoveReplicas(step)
            }
            Stage::DeleteTopics => {
                let names: Vec<String> = batch.changes.iter().map(|change| change.object().name()).collect();
                let names: Vec<&str> = names.iter().map(String::as_str).collect();
                change::Change::DeleteTopics(existing_with_usage(client, workers, &names).await?)
            }
            Stage::Schemas => new_versions(batch, schema_diffs),
            Stage::Compatibility | Stage::FirstCompatibility => new_levels(batch),
            _ => step(batch, cluster, password),
        });
    }
    Ok(Intent {
        changes,
        source: Source::Computed,
        wants_state: true,
        targets: Some(objects.iter().map(Object::name).collect()),
        ..Intent::default()
    })
}

/// Returns the topics that get partitions before they get another replication factor ([`ReplicaMoves::grown`]).
fn grown(batches: &[Batch]) -> BTreeMap<String, (i32, usize)> {
    let early = || batches.iter().filter(|batch| !batch.follows_moves).flat_map(|batch| &batch.changes);
    let factors: BTreeMap<String, usize> = early().filter_map(replicas::factor).collect_map();
    let grown = early().filter_map(|change| match change {
        Change::SetPartitions { topic, before, .. } => Some((topic.clone(), (*before, *factors.get(topic)?))),
        _ => None,
    });
    grown.collect_map()
}

fn new_versions(batch: &Batch, diffs: &BTreeMap<String, String>) -> change::Change {
    let version = |change: &Change| {
        let Change::RegisterSchema(new) = change else { return None };
        Some((new.clone(), diffs.get(&new.subject).cloned()))
    };
    change::Change::AddVersions(batch.changes.iter().filter_map(version).collect())
}

fn new_levels(batch: &Batch) -> change::Change {
    let level = |change| {
        let Change::SetCompatibility { subject, before, after, .. } = change else { return None };
        Some(CompatibilityLevel {
            subject: Some(subject.clone()),
            target: subject,
            before,
            after: Some(after),
        })
    };
    change::Change::SetCompatibility(batch.changes.iter().cloned().filter_map(level).collect())
}

/// Returns the step of a batch whose changes contain all that the review needs.
fn step(batch: &Batch, cluster: &Manifest, password: &dyn Fn(&str) -> Password) -> change::Change {
    let mut acls = Vec::new();
    let mut topics = Vec::new();
    let mut increases = Vec::new();
    let mut quotas = Vec::new();
    let mut new_credentials = Vec::new();
    let mut deleted_credentials = Vec::new();

    // All changes of a batch have the same stage, so at most one of these lists is filled.
    for change in batch.changes.iter().cloned() {
        let may_be_unchanged = change.may_change_nothing();
        match change {
            Change::AddAcl(acl) | Change::RemoveAcl(acl) => acls.push(acl),
            Change::CreateTopic { name, topic } => topics.push(new_topic(&name, &topic)),
            Change::SetPartitions { topic, before, after, assignment } => increases.push(PartitionIncrease {
                topic,
                before: before.unsigned_abs() as usize,
                after: after.unsigned_abs() as usize,
                follows_moves: batch.follows_moves,
                assignments: nodes(&assignment),
            }),
            Change::SetQuota { entity, key, after, .. } => quotas.push(((entity, key), after)),
            Change::SetCredential { user, mechanism, before, iterations } => {
                new_credentials.push(NewCredential {
                    password: password(&user),
                    user,
                    mechanism,
                    replaces: before.is_some(),
                    may_be_unchanged,
                    iterations: iterations.unsigned_abs(),
                });
            }
            Change::DeleteCredential { user, mechanism, .. } => deleted_credentials.push((user, mechanism)),
            Change::SetConfig { .. } | Change::SetReplicas { .. } | Change::DeleteTopic { .. } => {}
            Change::RegisterSchema(_) | Change::SetCompatibility { .. } => {}
        }
    }

    let known_acls = || cluster.acls.iter().flatten().map(|acl| (acl.clone(), ())).collect();
    match batch.stage {
        Stage::CreateCredentials | Stage::ReplaceCredentials => {
            change::Change::SetCredentials(new_credentials)
        }
        Stage::DeleteCredentials => change::Change::DeleteCredentials(deleted_credentials),
        Stage::AddAcls => acl::add(&known_acls(), acls),
        Stage::RemoveAcls => acl::remove(&known_acls(), acls),
        Stage::CreateTopics => change::Change::CreateTopics(topics),
        Stage::Quotas => {
            let known = cluster.quotas.as_ref().map(quota::from_entities).unwrap_or_default();
            change::Change::SetQuotas(edits(&known, quotas))
        }
        Stage::Partitions => change::Change::AddPartitions(increases),
        Stage::Configs => change::Change::SetConfigs(batch.configs.clone(), ConfigTarget::to_string),
        Stage::Replicas
        | Stage::DeleteTopics
        | Stage::Schemas
        | Stage::Compatibility
        | Stage::FirstCompatibility => {
            unreachable!("these stages have steps of their own")
        }
    }
}

/// Returns the rights to read everything that a manifest declares. Without them, it cannot be applied again.
pub fn rights_to_read(wanted: &Manifest) -> Vec<Right> {
    let mut rights =
        Vec::from_iter(wanted.quotas.is_some().then(|| Right::on_cluster(AclOperation::DescribeConfigs)));
    for (name, topic) in wanted.topics.iter().flatten() {
        rights.push(Right::on_topic(AclOperation::Describe, name));
        rights.extend(topic.configs.is_some().then(|| Right::on_topic(AclOperation::DescribeConfigs, name)));
    }
    rights
}
