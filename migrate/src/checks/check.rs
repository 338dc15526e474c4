//! The rule of a check: its step, its input and its evaluation.

use kr_kafka::finding::{self, Symptom};

use super::{Facts, Input};
use crate::timeline::Step;

/// Check for an obstacle to the migration.
pub type Check = finding::Check<Rule>;

/// Obstacle to the migration.
pub type Finding = finding::Finding<Rule>;

/// Input and evaluation of a check.
#[derive(Clone)]
pub struct Rule {
    /// The step before which the check must pass.
    pub step: Step,
    /// Required input.
    pub needs: &'static [Input],
    /// Reference: an issue, a KIP or a class of Kafka.
    pub reference: &'static str,
    pub(super) judge: fn(&Facts<'_>) -> Vec<Symptom>,
    /// Problem and its consequence in full sentences, true for every symptom of the check.
    pub(super) problem: &'static str,
    /// Template for symptoms without their own sentence. `description.rs` lists the placeholders.
    pub(super) sentence: &'static str,
}

/// Result of a check.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Answer {
    /// The check ran. An empty list means that it passed.
    Checked(Vec<Symptom>),
    /// These inputs were not given.
    Missing(Vec<Input>),
}

impl Rule {
    /// Returns true if the check matters only until the migration is final: it is about ZooKeeper, its data, or the
    /// releases that can migrate.
    pub fn ends_with_migration(&self) -> bool {
        let inputs = [
            Input::ZooKeeper,
            Input::ZooKeeperOrProperties,
            Input::ZkServers,
            Input::Release,
            Input::PatchRelease,
        ];
        self.step < Step::Later && self.needs.iter().any(|input| inputs.contains(input))
    }

    /// Runs the check.
    pub fn run(&self, facts: &Facts<'_>) -> Answer {
        let missing: Vec<Input> = self.needs.iter().copied().filter(|input| !facts.has(*input)).collect();
        if missing.is_empty() { Answer::Checked((self.judge)(facts)) } else { Answer::Missing(missing) }
    }
}
