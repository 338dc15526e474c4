//! Result of a review, and its parts. Texts are lower-case, without a full stop.

use std::collections::BTreeSet;
use std::fmt::Display;

use kr_client::admin::TopicPartition;
use kr_client::cluster_view::{Partition, Topic};
use kr_client::safety::Operation;
use kr_health::Facts;
use kr_kafka::topic_name;
use kr_text::count::counted;
use serde::Serialize;

use crate::error::{Kind, OpsError};
use crate::reassign::ids;

/// Maximum number of new consequences that the refusal of a saved plan names.
const CONSEQUENCES_NAMED: usize = 3;

/// Start of the keys of [`Warning::predicted`]. A saved plan that knows such keys also has this one.
const PREDICTED: &str = "predicted: ";

/// Start of the keys that name the target of a loss. A saved plan that knows such keys also has this one.
const OF_TARGET: &str = "predicted for: ";

/// Kinds of keys that the plans of earlier releases lack.
const KEY_KINDS: [&str; 2] = [PREDICTED, OF_TARGET];

/// Risk of a change. It decides whether the user has to confirm.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Risk {
    /// Only adds something; never asks.
    #[default]
    Routine,
    /// Changes behaviour and can be undone; asks in a terminal.
    Careful,
    /// Loses data or affects resources in use; asks in a terminal, and requires `--yes` without one.
    Lossy,
}

impl Risk {
    /// Returns true if the user should be told afterwards how to undo the change.
    pub fn deserves_undo_hint(self) -> bool {
        self == Self::Lossy
    }
}

/// Verdict about a list of changes.
#[derive(Debug, Default)]
pub struct Review {
    /// Verb and object: `delete 2 topics`.
    pub action: String,
    /// Operations of the requests that will be sent, each once.
    pub operations: Vec<Operation>,
    /// Highest risk of the steps.
    pub risk: Risk,
    /// True if records that exist now may be lost, at once or through a config.
    pub deletes_records: bool,
    /// Details for the confirmation, one line each: objects, counts, affected clients.
    pub effects: Vec<String>,
    /// Indexes of the effects on single objects. The dialog of `kr tui` shows the command's table in their place.
    pub row_effects: BTreeSet<usize>,
    /// Warnings, with one list for each kind.
    pub warnings: Vec<Vec<Warning>>,
    /// Reasons not to make the change.
    pub refusals: Vec<Refusal>,
    /// Names of the changed objects.
    pub targets: Vec<String>,
    /// Number of partitions that are changed one by one. `max_blast` limits it like the targets.
    pub partitions: usize,
    /// Partitions that change, as they will be in the end.
    pub predicted: Vec<PredictedPartition>,
}

/// Partition after a change, once its reassignment has run as far as it can.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct PredictedPartition {
    topic: String,
    partition: i32,
    leader: Option<i32>,
    replicas: Vec<i32>,
    isr: BTreeSet<i32>,
    min_insync_replicas: Option<i32>,
    /// True if its reassignment cannot finish.
    reassigning: bool,
}

impl PredictedPartition {
    pub(super) fn of(facts: &Facts, topic: &Topic, partition: &Partition) -> Self {
        Self {
            topic: topic.name.clone(),
            partition: partition.id.0,
            leader: partition.leader.map(|id| id.0),
            replicas: ids(&partition.replicas),
            isr: ids(&partition.isr).into_iter().collect(),
            min_insync_replicas: facts.min_isr(topic).map(|min| min.configured),
            reassigning: facts.reassignment(topic, partition).is_some(),
        }
    }
}

/// Consequence that the user must see, also in a dry run and with `--yes`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Warning {
    /// Description.
    pub text: String,
    /// Identities of the consequences for a saved plan, without the figures that change by themselves.
    pub keys: Vec<String>,
    /// True if it describes no harm.
    pub is_advice: bool,
}

impl Warning {
    /// Creates a warning that is only advice, so that a saved plan need not have it.
    pub(super) fn advice(text: String) -> Self {
        Self { text, keys: Vec::new(), is_advice: true }
    }

    /// Creates a warning of harm that comes and goes by itself, so that a saved plan need not have it.
    pub(super) fn unsaved(text: String) -> Self {
        Self { text, keys: Vec::new(), is_advice: false }
    }

    /// Creates a warning that release 0.4.0 did not know, so that the plans which it saved need not have it.
    pub(super) fn predicted(text: String) -> Self {
        Self::predicted_as(&text.clone(), text)
    }

    /// Like [`Warning::predicted`], for a text with figures that change by themselves.
    pub(super) fn predicted_as(key: &str, text: String) -> Self {
        Self::keyed(text, format!("{PREDICTED}{key}"))
    }

    /// Creates a warning of the same loss in several targets. A saved plan accepts it only for its own targets.
    pub(super) fn of_targets(text: String, key: String, targets: &[impl Display]) -> Self {
        let mut keys: Vec<String> =
            targets.iter().map(|target| format!("{OF_TARGET}{target}: {key}")).collect();
        keys.push(key);
        Self { text, keys, is_advice: false }
    }

    pub(super) fn keyed(text: String, key: String) -> Self {
        Self { text, keys: vec![key], is_advice: false }
    }
}

impl From<String> for Warning {
    fn from(text: String) -> Self {
        Self::keyed(text.clone(), text)
    }
}

/// Reason not to make a change. `--unsafe` overrides it.
#[derive(Debug)]
pub struct Refusal {
    /// Harm, as a clause.
    pub reason: String,
    /// Advice for the user.
    pub hints: Vec<&'static str>,
    /// Warning that replaces it with `--unsafe`.
    pub(super) if_overridden: Warning,
}

/// Description of one step.
#[derive(Debug, Default)]
pub(super) struct Step {
    pub action: String,
    pub operations: Vec<Operation>,
    pub risk: Risk,
    /// Effects on single objects. They come before the other effects.
    pub rows: Vec<String>,
    pub effects: Vec<String>,
    pub targets: Vec<String>,
    pub partitions: usize,
}

impl Step {
    pub fn new(action: String, operation: Operation, risk: Risk) -> Self {
        Self { action, operations: vec![operation], risk, ..Self::default() }
    }

    /// Returns true if the step changes nothing.
    pub fn is_empty(&self) -> bool {
        self.targets.is_empty() && self.rows.is_empty() && self.effects.is_empty()
    }
}

impl Review {
    /// Returns the first refusal as an error with exit code 6.
    pub fn check(&self) -> Result<(), OpsError> {
        let Some(Refusal { reason, hints, .. }) = self.refusals.first() else { return Ok(()) };
        Err(hints.iter().fold(self.refused(reason), |error, hint| error.hint(*hint)))
    }

    /// Returns an error with exit code 6 if the change has consequences besides the accepted ones.
    pub fn check_accepted(&self, accepted: &BTreeSet<String>) -> Result<(), OpsError> {
        let is_compared =
            |key: &&String| KEY_KINDS.iter().all(|kind| accepted.contains(*kind) || !key.starts_with(*kind));
        let is_new =
            |warning: &&Warning| warning.keys.iter().filter(is_compared).any(|key| !accepted.contains(key));
        let new = self.all_warnings().filter(is_new).take(CONSEQUENCES_NAMED);
        let new: Vec<&str> = new.map(|warning| warning.text.as_str()).collect();
        if new.is_empty() {
            return Ok(());
        }
        Err(self
            .refused(&format!("the consequences have changed since the plan was saved: {}", new.join("; ")))
            .hint("save a new plan with --plan-out, and review it"))
    }

    /// Returns the identities of all harmful consequences, for a saved plan.
    pub fn consequences(&self) -> BTreeSet<String> {
        self.all_warnings()
            .flat_map(|warning| warning.keys.clone())
            .chain(KEY_KINDS.map(str::to_owned))
            .collect()
    }

    /// Returns true if the changes are not refused, and have no harmful consequence.
    pub fn is_harmless(&self) -> bool {
        self.refusals.is_empty() && self.all_warnings().all(|warning| warning.is_advice)
    }

    fn all_warnings(&self) -> impl Iterator<Item = &Warning> {
        self.warnings.iter().flatten()
    }

    fn refused(&self, reason: &str) -> OpsError {
        OpsError::new(Kind::Refused, format!("did not {}: {reason}", self.action))
    }

    /// Adds a step, and returns its action.
    pub(super) fn add(&mut self, step: Step) -> String {
        self.raise(step.risk);
        for operation in step.operations {
            if !self.operations.contains(&operation) {
                self.operations.push(operation);
            }
        }

        self.row_effects.extend(self.effects.len()..self.effects.len() + step.rows.len());
        self.effects.extend(step.rows);
        self.effects.extend(step.effects);
        self.targets.extend(step.targets);
        self.targets.dedup();
        self.partitions += step.partitions;
        step.action
    }

    pub(super) fn raise(&mut self, risk: Risk) {
        self.risk = self.risk.max(risk);
    }

    /// Adds warnings of one kind, unless an earlier step had the same ones.
    pub(super) fn warn(&mut self, warnings: impl IntoIterator<Item = impl Into<Warning>>) {
        let warnings: Vec<Warning> = warnings.into_iter().map(Into::into).collect();
        if !warnings.is_empty() && !self.warnings.contains(&warnings) {
            self.warnings.push(warnings);
        }
    }

    /// Adds warnings about partitions, with one line for each topic, and Kafka's own topics last.
    pub(super) fn warn_by_topic(&mut self, mut warnings: Vec<(TopicPartition, Warning)>) {
        warnings.sort_by_key(|(name, _)| (topic_name::is_internal(&name.topic), name.clone()));
        self.warn(warnings.chunk_by(|one, other| one.0.topic == other.0.topic).map(|all| {
            let mut first = Warning {
                keys: all.iter().flat_map(|(_, warning)| warning.keys.clone()).collect(),
                ..all[0].1.clone()
            };
            first.text.extend(
                (all.len() > 1)
                    .then(|| format!(" (and {} of this topic)", counted(all.len() - 1, "more partition"))),
            );
            first
        }));
    }

    pub(super) fn refuse(&mut self, reason: String, hints: &[&'static str]) {
        self.refuse_as(reason.into(), hints);
    }

    /// Refuses with the text of a warning.
    pub(super) fn refuse_as(&mut self, if_overridden: Warning, hints: &[&'static str]) {
        let reason = if_overridden.text.clone();
        if self.refusals.iter().all(|known| known.reason != reason) {
            self.refusals.push(Refusal { reason, hints: hints.to_vec(), if_overridden });
        }
    }
}
