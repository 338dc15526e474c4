//! Computes the changes that make a cluster match a manifest. There is no stored state: the same cluster and files give
//! the same plan, so the plan after an interruption is the rest of the previous one.
//!
//! Declared objects are created and updated. Other objects, configs and quotas are removed only on request, and only inside
//! the scope. A part of the cluster that is unknown is left alone.

mod change;
mod exceptions;
mod saved_form;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use kr_kafka::acl::Acl;
use kr_kafka::configs::is_same_value;
use kr_kafka::quota::{QuotaEntity, QuotaValues};
use kr_maps::CollectMap;
use kr_text::list::first_few;

pub use self::change::{Action, Change, Difference, NewVersion, Stage};
use crate::acl::is_ineffective_grant;
use crate::finding::Finding;
use crate::manifest::config_value::is_throttle;
use crate::manifest::model::{Manifest, Object, Topic, User};

/// Kafka's default number of iterations for a SCRAM credential.
pub const DEFAULT_ITERATIONS: i32 = 4096;

/// Number of spared topics that a note names.
const SPARED_SHOWN: usize = 3;

/// Known state of a cluster.
#[derive(Clone, Debug, Default)]
pub struct ClusterState {
    /// Objects that were read. Topics have their assignments.
    pub content: Manifest,
    /// Declared topics that the user may not describe, so that it is unknown whether they exist.
    pub hidden_topics: BTreeSet<String>,
}

/// Changes that are made only on request.
#[derive(Clone, Copy, Debug, Default)]
pub struct PlanOptions<'a> {
    /// True to delete the objects in the scope that are not declared.
    pub prune: bool,
    /// True to find all configs that the files omit, even without pruning. That takes longer than reading the listed ones.
    pub finds_kept: bool,
    /// Users whose password is given. It cannot be compared, so it is set for each of their mechanisms.
    pub given_passwords: &'a [String],
}

/// Differences between a cluster and a manifest.
#[derive(Debug, Default)]
pub struct ChangePlan {
    /// Changes to make, in this order.
    pub changes: Vec<Change>,
    /// Deletions that were not requested.
    pub unpruned: Vec<Change>,
    /// Removals of what the manifest omits, which are neither made nor a difference.
    pub kept: Vec<Change>,
    /// True if something is pruned, or if the scope has objects that the manifest lacks.
    pub has_undeclared: bool,
    /// Changes that cannot be made.
    pub impossible: Vec<Impossible>,
    /// Findings about patterns of the scope that have no effect, or not the intended one.
    pub scope_findings: Vec<Finding>,
    /// Subjects that have their declared schema, but not as the latest version.
    pub older_versions: Vec<OlderVersion>,
}

/// Declared schema that later versions have superseded. It is no difference.
#[derive(Debug)]
pub struct OlderVersion {
    /// Name of the subject.
    pub subject: String,
    /// Version with the declared schema.
    pub version: i32,
    /// Latest version of the subject.
    pub latest: i32,
}

/// Change that cannot be made.
#[derive(Debug)]
pub struct Impossible {
    /// Change that the manifest asks for.
    pub change: Change,
    /// Cause, as a clause.
    pub reason: String,
    /// Advice for the user.
    pub hint: &'static str,
}

/// Returns the plan. Sections that only one side has are skipped.
pub fn plan(wanted: &Manifest, cluster: &ClusterState, options: PlanOptions<'_>) -> ChangePlan {
    let mut planner = Planner { plan: ChangePlan::default(), manifest: wanted, options };
    let actual = &cluster.content;

    if let (Some(wanted), Some(actual)) = (&wanted.topics, &actual.topics) {
        planner.topics(wanted, actual, &cluster.hidden_topics);
    }
    if let (Some(wanted), Some(actual)) = (&wanted.acls, &actual.acls) {
        planner.acls(wanted, actual);
    }
    if let (Some(wanted), Some(actual)) = (&wanted.quotas, &actual.quotas) {
        planner.quotas(wanted, actual);
    }
    if let (Some(wanted), Some(actual)) = (&wanted.users, &actual.users) {
        planner.users(wanted, actual);
    }

    exceptions::check(wanted, actual, &mut planner.plan);
    planner.plan.changes.sort_by_key(Change::rank);
    planner.plan
}

struct Planner<'a> {
    plan: ChangePlan,
    manifest: &'a Manifest,
    options: PlanOptions<'a>,
}

impl Planner<'_> {
    fn refuse(&mut self, change: Change, reason: impl Into<String>, hint: &'static str) {
        self.plan.impossible.push(Impossible { change, reason: reason.into(), hint });
    }

    /// Adds a deletion if its object is in the scope.
    fn prune(&mut self, change: Change) {
        if !self.manifest.scope.may_prune(&change.object()) {
            return;
        }
        self.plan.has_undeclared = true;
        match &change {
            _ if !self.options.prune => self.plan.unpruned.push(change),
            Change::DeleteTopic { topic: Topic { configs: None, .. }, .. } => {
                self.refuse(change, "its configs are unknown", "exclude it under scope.except");
            }
            _ => self.plan.changes.push(change),
        }
    }

    /// Adds the removal of a value that the manifest omits.
    fn omit(&mut self, change: Change, may_prune: bool) {
        if self.options.prune && may_prune && self.manifest.scope.manages(&change.object()) {
            self.plan.has_undeclared = true;
            self.plan.changes.push(change);
        } else {
            self.plan.kept.push(change);
        }
    }

    fn topics(
        &mut self,
        wanted: &BTreeMap<String, Topic>,
        actual: &BTreeMap<String, Topic>,
        hidden: &BTreeSet<String>,
    ) {
        let mut in_metrics: BTreeMap<String, &String> =
            actual.keys().map(|name| (name.replace('.', "_"), name)).collect_map();
        for (name, topic) in wanted.iter().filter(|(name, _)| !hidden.contains(*name)) {
            if let Some(existing) = actual.get(name) {
                self.replicas(name, topic, existing);
                self.configs(name, topic, existing);
                continue;
            }
            let change = Change::CreateTopic { name: name.clone(), topic: topic.clone() };
            match in_metrics.insert(name.replace('.', "_"), name) {
                Some(other) => {
                    let reason = format!("Kafka does not allow it beside \"{other}\"");
                    self.refuse(change, reason, "topic names must differ in more than '.' and '_'");
                }
                None => self.plan.changes.push(change),
            }
        }

        let undeclared = actual.iter().filter(|(name, _)| !wanted.contains_key(*name));
        for (name, topic) in undeclared.clone() {
            self.prune(Change::DeleteTopic { name: name.clone(), topic: topic.clone() });
        }
        if self.options.prune {
            self.note_spared(undeclared.map(|(name, _)| name));
        }
    }

    /// Notes the undeclared topics in the scope that only their names protect from pruning.
    fn note_spared<'n>(&mut self, undeclared: impl Iterator<Item = &'n String>) {
        let is_spared = |name: &&String| {
            let topic = Object::Topic((*name).clone());
            self.manifest.scope.manages(&topic) && self.manifest.scope.spares(&topic)
        };
        let names = first_few(undeclared.filter(is_spared), SPARED_SHOWN);
        if !names.is_empty() {
            let text = format!("topics that may hold the state of an application are not pruned: {names}");
            let hint = "to prune one, list its name under scope.topics";
            self.plan.scope_findings.push(Finding::note(text).hint(hint));
        }
    }

    fn replicas(&mut self, name: &str, wanted: &Topic, actual: &Topic) {
        if let (Some(after), Some(before)) = (wanted.partitions, actual.partitions)
            && after != before
        {
            let assignment = wanted.assignment.iter().skip(actual.assignment.len()).cloned().collect();
            let change = Change::SetPartitions { topic: name.to_owned(), before, after, assignment };
            if after < before {
                self.refuse(
                    change,
                    "Kafka cannot remove partitions",
                    "correct the file, or copy the records to a new topic",
                );
            } else {
                self.plan.changes.push(change);
            }
        }

        if !actual.has_replicas_of(wanted) {
            let before = actual.clone();
            let after = wanted.clone();
            self.plan.changes.push(Change::SetReplicas { topic: name.to_owned(), before, after });
        }
    }

    fn configs(&mut self, name: &str, wanted: &Topic, actual: &Topic) {
        let (Some(wanted), Some(actual)) = (&wanted.configs, &actual.configs) else { return };
        let change = |key: &String| Change::SetConfig {
            topic: name.to_owned(),
            key: key.clone(),
            before: actual.get(key).cloned(),
            after: wanted.get(key).cloned(),
        };

        for key in wanted.keys().chain(actual.keys()).collect::<BTreeSet<_>>() {
            match (actual.get(key), wanted.get(key)) {
                (Some(before), Some(after)) if is_same_value(before, after) => {}
                (_, Some(_)) => self.plan.changes.push(change(key)),
                // A throttle belongs to a reassignment that may still run.
                (_, None) if is_throttle(key) => {}
                (_, None) => self.omit(change(key), !self.manifest.topics_with_only_defaults.contains(name)),
            }
        }
    }

    fn acls(&mut self, wanted: &BTreeSet<Acl>, actual: &BTreeSet<Acl>) {
        self.plan.changes.extend(wanted.difference(actual).cloned().map(Change::AddAcl));
        for acl in actual.difference(wanted) {
            let change = Change::RemoveAcl(acl.clone());
            if self.options.prune || !is_ineffective_grant(acl) {
                self.prune(change);
            } else if self.manifest.scope.may_prune(&change.object()) {
                self.plan.kept.push(change);
            }
        }
    }

    fn quotas(
        &mut self,
        wanted: &BTreeMap<QuotaEntity, QuotaValues>,
        actual: &BTreeMap<QuotaEntity, QuotaValues>,
    ) {
        for entity in wanted.keys().chain(actual.keys()).collect::<BTreeSet<_>>() {
            let wanted = wanted.get(entity);
            let actual = actual.get(entity);
            for key in wanted.into_iter().chain(actual).flat_map(BTreeMap::keys).collect::<BTreeSet<_>>() {
                let value = |values: Option<&QuotaValues>| values?.get(key).copied();
                let before = value(actual);
                let after = value(wanted);
                let change = Change::SetQuota { entity: entity.clone(), key: key.clone(), before, after };
                if wanted.is_none() {
                    self.prune(change);
                } else if after.is_none() {
                    self.omit(change, true);
                } else if before != after {
                    self.plan.changes.push(change);
                }
            }
        }
    }

    /// Plans to set the SCRAM credentials of the declared users, and to prune the undeclared ones.
    fn users(&mut self, wanted: &BTreeMap<String, User>, actual: &BTreeMap<String, User>) {
        for (name, user) in wanted {
            self.credentials(name, user, actual.get(name).unwrap_or(&User::default()));
        }

        for (name, user) in actual {
            for (mechanism, count) in &user.credentials {
                if !wanted.get(name).is_some_and(|user| user.credentials.contains_key(mechanism)) {
                    let mechanism = *mechanism;
                    let iterations = count.unwrap_or(DEFAULT_ITERATIONS);
                    self.prune(Change::DeleteCredential { user: name.clone(), mechanism, iterations });
                }
            }
        }
    }

    /// Plans the credentials of a user. A given password is set for every mechanism that stays, so that no earlier one
    /// remains valid. Without it, only the credentials that are missing or have other iterations change.
    fn credentials(&mut self, name: &str, wanted: &User, actual: &User) {
        let is_given = self.options.given_passwords.iter().any(|user| user == name);
        let is_pruned = self.options.prune && self.manifest.scope.may_prune(&Object::User(name.to_owned()));
        let mut credentials = wanted.credentials.clone();
        if !is_pruned {
            for mechanism in actual.credentials.keys() {
                credentials.entry(*mechanism).or_default();
            }
        }

        for (mechanism, wanted_iterations) in credentials {
            let before = actual.credentials.get(&mechanism).copied().flatten();
            let iterations = wanted_iterations.or(before).unwrap_or(DEFAULT_ITERATIONS);
            let is_different = wanted.credentials.contains_key(&mechanism) && before != Some(iterations);
            if is_given || is_different {
                self.plan.changes.push(Change::SetCredential {
                    user: name.to_owned(),
                    mechanism,
                    before,
                    iterations,
                });
            }
        }
    }
}

impl ChangePlan {
    /// Adds changes at their places in the order.
    pub(crate) fn add(&mut self, changes: Vec<Change>) {
        self.changes.extend(changes);
        self.changes.sort_by_key(Change::rank);
    }

    /// Returns the objects that change, each once.
    pub fn objects(&self) -> BTreeSet<Object> {
        self.changes.iter().map(Change::object).collect()
    }
}
