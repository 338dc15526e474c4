//! Result of a review, and its parts. Texts are lower-case, without a full stop.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::{NewTopic, TopicPartition};
use kr_client::cluster_view::{Partition, Topic};
use kr_client::safety::Operation;
use kr_health::Facts;
use kr_kafka::topic_name;
use kr_text::count::counted;
use serde::Serialize;

use super::row::ReviewRow;
use crate::error::{Kind, OpsError};
use crate::finding::{Finding, FindingType, KEY_KINDS, Loss, Mistake, Overrides};
use crate::reassign::ids;

/// Maximum number of new consequences that the refusal of a saved plan names.
const CONSEQUENCES_NAMED: usize = 3;

/// Risk of a change. It decides whether the user has to confirm.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Risk {
    /// Only adds something; never asks.
    #[default]
    Routine,
    /// Changes behaviour and can be undone; asks in a terminal.
    Careful,
    /// Has a consequence; asks in a terminal, and requires `--yes` without one.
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
    /// Risk, which follows from the findings.
    pub risk: Risk,
    /// Changes of single objects.
    pub rows: Vec<ReviewRow>,
    /// Further details, one line each: totals, costs, affected clients.
    pub effects: Vec<String>,
    /// Topics to create, by name.
    pub(crate) new_topics: BTreeMap<String, NewTopic>,
    /// Findings that do not stop the change, with one list for each kind. They include the overridden mistakes.
    pub findings: Vec<Vec<Finding>>,
    /// Findings that only say what the change was asked to delete or reset. The rows show that, so these are not printed.
    pub requested: Vec<Finding>,
    /// Mistakes that stop the change.
    pub refusals: Vec<Finding>,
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

/// Description of one step.
#[derive(Debug, Default)]
pub(super) struct Step {
    pub action: String,
    pub operations: Vec<Operation>,
    /// True if it leaves all that exists as it is, so that a terminal need not ask.
    pub only_adds: bool,
    pub rows: Vec<ReviewRow>,
    pub effects: Vec<String>,
    pub targets: Vec<String>,
    pub partitions: usize,
}

impl Step {
    pub fn new(action: String, operation: Operation) -> Self {
        Self { action, operations: vec![operation], ..Self::default() }
    }

    pub fn adding(action: String, operation: Operation) -> Self {
        Self { only_adds: true, ..Self::new(action, operation) }
    }

    /// Reports that the step deletes, resets or replaces what it names.
    pub fn requested(self, review: &mut Review) -> Self {
        review
            .requested
            .extend((!self.is_empty()).then(|| Finding::consequence(Loss::Requested, &self.action)));
        self
    }

    /// Returns true if the step changes nothing.
    pub fn is_empty(&self) -> bool {
        self.targets.is_empty() && self.rows.is_empty() && self.effects.is_empty()
    }
}

impl Review {
    /// Creates the review of a stream of records, which has findings but no steps.
    pub fn from_findings(action: String, findings: Vec<Finding>, overrides: &Overrides) -> Self {
        let mut review = Self { action, ..Self::default() };
        findings.into_iter().for_each(|finding| review.report([finding]));
        review.refuse_mistakes(|mistake| overrides.contains(mistake));
        review
    }

    /// Returns an error with exit code 6 for the first refusal. Its hints have the other kinds and losses, and the
    /// override of all.
    pub fn check(&self) -> Result<(), OpsError> {
        let Some(first) = self.refusals.first() else { return Ok(()) };
        let mut error = self.refused(&first.text);

        let mut mistakes = Vec::new();
        for refusal in &self.refusals {
            let FindingType::Mistake(mistake) = refusal.kind else { continue };
            let is_repeated = mistakes.contains(&mistake);
            if is_repeated && !refusal.kind.loses_records() {
                continue;
            }
            if !mistakes.is_empty() {
                error.hints.push(format!("also, {}", refusal.text));
            }
            error.hints.extend(refusal.hints.iter().cloned());
            mistakes.extend((!is_repeated).then_some(mistake));
        }
        Err(error.hint(override_hint(&mistakes)))
    }

    /// Returns an error with exit code 6 if the change has consequences besides the accepted ones.
    pub fn check_accepted(&self, accepted: &BTreeSet<String>) -> Result<(), OpsError> {
        let is_compared =
            |key: &&String| KEY_KINDS.iter().all(|kind| accepted.contains(*kind) || !key.starts_with(*kind));
        let is_new =
            |finding: &&Finding| finding.keys.iter().filter(is_compared).any(|key| !accepted.contains(key));
        let new = self.all_findings().filter(is_new).take(CONSEQUENCES_NAMED);
        let new: Vec<&str> = new.map(|finding| finding.text.as_str()).collect();
        if new.is_empty() {
            return Ok(());
        }
        Err(self
            .refused(&format!("the consequences have changed since the plan was saved: {}", new.join("; ")))
            .hint("save a new plan with --plan-out, and review it"))
    }

    /// Returns the identities of all harmful consequences, for a saved plan.
    pub fn consequences(&self) -> BTreeSet<String> {
        let keys = self.all_findings().flat_map(|finding| &finding.keys);
        keys.cloned().chain(KEY_KINDS.map(str::to_owned)).collect()
    }

    /// Returns true if there is nothing to send.
    pub fn changes_nothing(&self) -> bool {
        self.targets.is_empty() && self.rows.is_empty() && self.effects.is_empty()
    }

    /// Returns true if the changes have no findings besides notes.
    pub fn is_harmless(&self) -> bool {
        self.refusals.is_empty() && self.all_findings().all(|finding| finding.kind == FindingType::Note)
    }

    /// Names each object that may lose records, with its change.
    pub fn record_losses(&self) -> Vec<String> {
        let rows = self.rows.iter().filter(|row| row.loses_records);
        rows.map(|row| format!("records of {} ({})", row.subject, row.detail)).collect()
    }

    /// Returns the findings that do not stop the change.
    pub fn all_findings(&self) -> impl Iterator<Item = &Finding> {
        self.findings.iter().flatten()
    }

    fn refused(&self, reason: &str) -> OpsError {
        // A mistake can leave a command without any step.
        let action = if self.action.is_empty() { "change anything" } else { &self.action };
        OpsError::new(Kind::Refused, format!("did not {action}: {reason}"))
    }

    /// Adds the step with this index, and returns its action.
    pub(super) fn add(&mut self, index: usize, step: Step) -> String {
        for operation in step.operations {
            if !self.operations.contains(&operation) {
                self.operations.push(operation);
            }
        }

        self.rows.extend(step.rows.into_iter().map(|row| ReviewRow { step: index, ..row }));
        self.effects.extend(step.effects);
        self.targets.extend(step.targets);
        self.targets.dedup();
        self.partitions += step.partitions;
        step.action
    }

    /// Adds findings of one kind, unless an earlier step had the same ones.
    pub(super) fn report(&mut self, findings: impl IntoIterator<Item = Finding>) {
        let findings: Vec<Finding> = findings.into_iter().collect();
        if !findings.is_empty() && !self.findings.contains(&findings) {
            self.findings.push(findings);
        }
    }

    /// Adds findings about partitions, with one line for each topic and type, and Kafka's own topics last.
    pub(super) fn report_by_topic(&mut self, mut findings: Vec<(TopicPartition, Finding)>) {
        findings.sort_by_key(|(name, finding)| {
            (topic_name::is_internal(&name.topic), name.topic.clone(), finding.kind.name(), name.partition)
        });
        let groups = findings.chunk_by(|(name, finding), (other_name, other)| {
            name.topic == other_name.topic && finding.kind == other.kind
        });
        self.report(groups.map(|all| {
            let mut first = all[0].1.clone();
            first.keys = all.iter().flat_map(|(_, finding)| finding.keys.clone()).collect();
            if all.len() > 1 {
                first.text += &format!(" (and {} of this topic)", counted(all.len() - 1, "more partition"));
                first
                    .subject
                    .iter_mut()
                    .for_each(|(_, statement)| *statement += &format!(" in {}", all.len()));
            }
            first
        }));
    }

    /// Moves the mistakes to the refusals, except those that are overridden.
    pub(super) fn refuse_mistakes(&mut self, is_overridden: impl Fn(Mistake) -> bool) {
        let stops = |finding: &mut Finding| matches!(finding.kind, FindingType::Mistake(mistake) if !is_overridden(mistake));
        for findings in &mut self.findings {
            self.refusals.extend(findings.extract_if(.., stops));
        }
        self.findings.retain(|findings| !findings.is_empty());
    }
}

/// Returns the last hint of a refusal.
pub fn override_hint(mistakes: &[Mistake]) -> String {
    let option = Overrides::Named(mistakes.to_vec()).option().unwrap_or_default();
    format!("if this is intended, add {option}")
}
