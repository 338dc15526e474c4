//! The rule of a check, the step that it belongs to, and the waivers that accept its findings.

use glob::Pattern;
use kr_kafka::finding::{self, Symptom};
use schemars::JsonSchema;
use serde::Serialize;

use super::{Facts, Input};

/// Check for an obstacle to the migration.
pub type Check = finding::Check<Rule>;

/// Obstacle to the migration.
pub type Finding = finding::Finding<Rule>;

/// Step of a migration that a check belongs to, with the name of release 0.1.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Step {
    /// Software, health and backup
    Prepare,
    /// Set up the controllers
    Controllers,
    /// Restart the brokers in migration mode; the metadata is copied
    Migrate,
    /// Restart the brokers in KRaft mode
    Kraft,
    /// End the migration mode of the controllers; no way back after this step
    Finalize,
    /// Clean up after the migration
    Later,
}

impl Step {
    /// The phase before which a finding must be solved.
    pub fn phase(self) -> &'static str {
        match self {
            Self::Prepare => "zookeeper",
            Self::Controllers => "controllers",
            Self::Migrate => "brokers",
            Self::Kraft => "dual-write",
            Self::Finalize => "final",
            Self::Later => "later",
        }
    }
}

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
    /// Runs the check.
    pub fn run(&self, facts: &Facts<'_>) -> Answer {
        let missing: Vec<Input> = self.needs.iter().copied().filter(|input| !facts.has(*input)).collect();
        if missing.is_empty() { Answer::Checked((self.judge)(facts)) } else { Answer::Missing(missing) }
    }
}

/// Acceptance of the findings of one check.
#[derive(Clone, Debug)]
pub struct Waiver {
    /// Number of the check.
    pub check: &'static str,
    /// Pattern of the subjects; `None` for all.
    pub subject: Option<Pattern>,
    /// Reason for accepting the findings.
    pub reason: String,
}

impl Waiver {
    pub(super) fn accepts(&self, check: &Check, symptom: &Symptom) -> bool {
        self.check == check.id
            && self.subject.as_ref().is_none_or(|pattern| pattern.matches(&symptom.subject))
    }
}
