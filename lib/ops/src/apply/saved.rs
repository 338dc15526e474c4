//! A reviewed plan in a file (`kr.plan/v1`), and the check that it still fits the cluster.
//!
//! Each change has the value that it found. A change is due if the cluster still has that value, and done if it has the new
//! one, as after an interruption. Any other value makes the plan outdated. Objects that the plan does not touch may change.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::Client;
use kr_kafka::configs::is_same_value;
use kr_kafka::quota::QuotaValues;
use kr_maps::CollectMap;
use kr_registry::Registry;
use kr_text::list::first_few;
use serde::{Deserialize, Serialize};

use super::subjects;
use crate::cluster_state::read_declared;
use crate::error::{Kind, OpsError};
use crate::manifest::plan::Change;
use crate::manifest::{Manifest, Object, Topic, User};
use crate::passwords::PasswordSource;
use crate::report::Failure;
use crate::topic::lookup::existing_topics;

/// Maximum number of outdated changes that an error names.
const OUTDATED_NAMED: usize = 5;

const SAVE_AGAIN: &str = "save a new plan with `kr apply FILE --plan-out PLAN`, and review it";

/// Content of a plan file.
#[derive(Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SavedPlan {
    kind: String,
    /// Cluster for which the plan was made.
    pub cluster_id: Option<String>,
    /// URLs of the registry for which the plan was made, if it has schemas.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub registry_urls: Vec<String>,
    /// Changes in the order of the plan.
    pub changes: Vec<Change>,
    /// Ids of the existing topics that change, if the cluster has ids.
    topic_ids: BTreeMap<String, String>,
    /// References to the passwords that the changes set, by user. The passwords themselves are never saved.
    pub passwords: BTreeMap<String, PasswordSource>,
    /// Throttle of the moves in bytes per second.
    pub throttle: Option<u64>,
    /// Consequences that the review has found.
    pub consequences: BTreeSet<String>,
}

/// Relation of a change to the state of a cluster.
#[derive(Debug, PartialEq, Eq)]
enum Status {
    Due,
    Done,
    Outdated,
}

impl SavedPlan {
    /// Name and version of the format.
    pub const KIND: &str = "kr.plan/v1";

    /// Creates a plan with these changes, and notes the identities of their topics.
    pub async fn of(
        client: &Client,
        cluster_id: Option<String>,
        changes: Vec<Change>,
    ) -> Result<Self, OpsError> {
        Ok(Self {
            kind: Self::KIND.to_owned(),
            cluster_id,
            registry_urls: Vec::new(),
            topic_ids: topic_ids(client, &changes).await?,
            changes,
            passwords: BTreeMap::new(),
            throttle: None,
            consequences: BTreeSet::new(),
        })
    }

    /// Parses the text of a file with this name.
    pub fn parse(text: &str, name: &str) -> Result<Self, OpsError> {
        let invalid =
            |why: String| OpsError::usage(format!("{name} is not a saved plan: {why}")).hint(SAVE_AGAIN);
        #[derive(Deserialize)]
        struct Header {
            kind: Option<String>,
        }
        let Header { kind } = kr_text::document::json(text).map_err(|error| invalid(error.to_string()))?;
        if kind.as_deref() != Some(Self::KIND) {
            return Err(invalid(format!(
                "its kind is {}, and not \"{}\"",
                serde_json::json!(kind),
                Self::KIND
            )));
        }
        serde_json::from_str(text).map_err(|error| invalid(error.to_string()))
    }

    /// Returns true if the plan changes the schema registry.
    pub fn has_schemas(&self) -> bool {
        self.changes.iter().any(|change| matches!(change.object(), Object::Subject(_)))
    }

    /// Returns the text of the file.
    pub fn to_json(&self) -> String {
        serde_json::to_string_pretty(self).expect("all keys are strings") + "\n"
    }

    /// Reads the objects that the plan touches, and returns them with the failures. Fails with exit code 6 in another cluster.
    pub(super) async fn read(
        &self,
        client: &Client,
        cluster_id: Option<&str>,
    ) -> Result<(Manifest, Vec<Failure>), OpsError> {
        if let Some(planned) = self.cluster_id.as_deref().filter(|planned| Some(*planned) != cluster_id) {
            let why =
                format!("it was made for cluster {planned}, but this is {}", cluster_id.unwrap_or("unknown"));
            return Err(refused(why).hint("select the cluster for which it was made"));
        }

        let (cluster, failures) = read_declared(client, &touched(&self.changes)).await;
        Ok((cluster.content, failures))
    }

    /// Returns the changes that are still due. Fails with exit code 6 if something that the plan touches has changed.
    pub(super) async fn due(
        &self,
        client: &Client,
        registry: Option<&Registry>,
        cluster: &Manifest,
    ) -> Result<Vec<Change>, OpsError> {
        let urls = registry.map(Registry::urls).unwrap_or_default();
        if self.has_schemas() && !urls.iter().any(|url| self.registry_urls.contains(url)) {
            let why = format!(
                "it was made for the registry {}, but this is {}",
                self.registry_urls.join(","),
                urls.join(",")
            );
            return Err(refused(why).hint("select the registry for which it was made"));
        }

        let ids = topic_ids(client, &self.changes).await?;
        let (mut due, mut outdated) = match registry {
            Some(registry) => Box::pin(subjects::due(registry, &self.changes)).await?,
            None => Default::default(),
        };
        for change in &self.changes {
            let object = change.object();
            if matches!(object, Object::Subject(_)) {
                continue;
            }

            // A topic with another id was deleted and created again since the plan was saved.
            let is_recreated = matches!(&object, Object::Topic(name)
                if self.topic_ids.get(name).zip(ids.get(name)).is_some_and(|(then, now)| then != now));
            let status = if is_recreated { Status::Outdated } else { status(change, cluster) };
            match status {
                Status::Due => due.push(change.clone()),
                Status::Done => {}
                Status::Outdated => outdated.push(change),
            }
        }

        if outdated.is_empty() {
            return Ok(due);
        }

        let named = first_few(outdated.into_iter().map(Change::label), OUTDATED_NAMED);
        Err(refused(format!("changed since it was saved: {named}")).hint(SAVE_AGAIN))
    }
}

fn refused(why: String) -> OpsError {
    OpsError::new(Kind::Refused, format!("did not apply the plan: {why}"))
}

async fn topic_ids(client: &Client, changes: &[Change]) -> Result<BTreeMap<String, String>, OpsError> {
    let wanted = touched(changes).topics.unwrap_or_default();
    let names: Vec<&str> = wanted.keys().map(String::as_str).collect();
    let topics = if names.is_empty() { BTreeMap::new() } else { existing_topics(client, &names).await? };
    Ok(topics.into_iter().filter_map(|(name, topic)| Some((name, topic.id?.to_string()))).collect_map())
}

/// Returns a manifest that lists the objects of the changes, so that exactly these are read.
fn touched(changes: &[Change]) -> Manifest {
    let mut manifest = Manifest::default();
    for change in changes {
        match change.object() {
            Object::Topic(name) => {
                let topic: &mut Topic = manifest.topics.get_or_insert_default().entry(name).or_default();
                if !matches!(change, Change::SetPartitions { .. } | Change::SetReplicas { .. }) {
                    topic.configs = Some(BTreeMap::new());
                }
            }
            Object::Acl(acl) => manifest.acls.get_or_insert_default().extend([acl]),
            Object::Quota(entity) => {
                manifest.quotas.get_or_insert_default().extend([(entity, QuotaValues::new())])
            }
            Object::User(name) => manifest.users.get_or_insert_default().extend([(name, User::default())]),
            Object::Subject(_) => {}
        }
    }
    manifest
}

/// Compares a change with the cluster: it is due if the cluster has its old value, done if it has the new one, and
/// otherwise outdated.
fn status(change: &Change, cluster: &Manifest) -> Status {
    let due_or_done = |is_due: bool, is_done: bool| match (is_due, is_done) {
        (true, _) => Status::Due,
        (false, true) => Status::Done,
        (false, false) => Status::Outdated,
    };

    let topic = |name: &str| cluster.topics.as_ref()?.get(name);
    let has_acl = |acl| cluster.acls.as_ref().is_some_and(|acls| acls.contains(acl));
    let iterations =
        |user: &str, mechanism| *cluster.users.as_ref()?.get(user)?.credentials.get(mechanism)?;

    match change {
        // Only a registry can tell.
        Change::RegisterSchema(_) | Change::SetCompatibility { .. } => Status::Outdated,
        Change::AddAcl(acl) => due_or_done(!has_acl(acl), has_acl(acl)),
        Change::RemoveAcl(acl) => due_or_done(has_acl(acl), !has_acl(acl)),
        Change::CreateTopic { name, topic: wanted } => due_or_done(
            topic(name).is_none(),
            topic(name).is_some_and(|now| has_shape(now, wanted) && has_configs(now, wanted)),
        ),
        Change::DeleteTopic { name, topic: then } => due_or_done(
            topic(name).is_some_and(|now| now.partitions == then.partitions && has_configs(now, then)),
            topic(name).is_none(),
        ),
        Change::SetConfig { topic: name, key, before, after } => {
            let Some(configs) = topic(name).and_then(|topic| topic.configs.as_ref()) else {
                return Status::Outdated;
            };
            due_or_done(is_same(configs.get(key), before.as_ref()), is_same(configs.get(key), after.as_ref()))
        }
        Change::SetPartitions { topic: name, before, after, .. } => {
            let now = topic(name).and_then(|topic| topic.partitions);
            due_or_done(now == Some(*before), now == Some(*after))
        }
        Change::SetReplicas { topic: name, before, after } => {
            let Some(now) = topic(name) else { return Status::Outdated };
            let is_done = now.has_replicas_of(after);
            due_or_done(!is_done && now.assignment.starts_with(&before.assignment), is_done)
        }
        Change::SetQuota { entity, key, before, after } => {
            let now = cluster.quotas.as_ref().and_then(|quotas| quotas.get(entity)?.get(key).copied());
            due_or_done(now == *before, now == *after)
        }
        // A password cannot be compared, so a new one with the same number of iterations is always due.
        Change::SetCredential { user, mechanism, before, iterations: after } => {
            let now = iterations(user, mechanism);
            due_or_done(now == *before, now == Some(*after))
        }
        Change::DeleteCredential { user, mechanism, iterations: before } => {
            let now = iterations(user, mechanism);
            due_or_done(now == Some(*before), now.is_none())
        }
    }
}

fn is_same(one: Option<&String>, other: Option<&String>) -> bool {
    one == other || one.zip(other).is_some_and(|(one, other)| is_same_value(one, other))
}

fn has_shape(now: &Topic, wanted: &Topic) -> bool {
    wanted.partitions.is_none_or(|count| now.partitions == Some(count)) && now.has_replicas_of(wanted)
}

fn has_configs(now: &Topic, wanted: &Topic) -> bool {
    let (Some(now), Some(wanted)) = (&now.configs, &wanted.configs) else { return wanted.configs.is_none() };
    now.keys().chain(wanted.keys()).all(|key| is_same(now.get(key), wanted.get(key)))
}
