//! A check, its observations, their severity, and the waivers that accept them.

use clap::ValueEnum;
use glob::Pattern;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{Facts, Input};

/// Severity of a finding.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema, ValueEnum,
)]
#[serde(rename_all = "lowercase")]
pub enum Severity {
    /// Worth knowing, not a problem
    #[value(alias = "i")]
    Information,
    /// May cause problems
    #[value(alias = "w")]
    Warning,
    /// Very likely causes problems
    #[value(alias = "e")]
    Error,
    /// Makes the migration fail or loses metadata
    #[value(alias = "b")]
    Blocker,
}

impl Severity {
    /// Name of the severity.
    pub fn name(self) -> &'static str {
        match self {
            Self::Information => "information",
            Self::Warning => "warning",
            Self::Error => "error",
            Self::Blocker => "blocker",
        }
    }
}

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

/// A check.
pub struct Check {
    /// Letter of its group and number.
    pub id: &'static str,
    /// Default severity.
    pub severity: Severity,
    /// Title of its findings.
    pub title: &'static str,
    /// The step before which the check must pass.
    pub step: Step,
    /// Required input.
    pub needs: &'static [Input],
    /// Suggested fix.
    pub fix: &'static str,
    /// Reference: an issue, a KIP or a class of Kafka.
    pub reference: &'static str,
    pub(super) judge: fn(&Facts<'_>) -> Vec<Symptom>,
}

/// Observation of a check.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Symptom {
    /// Path, topic, broker or key.
    pub subject: String,
    /// The value that was read. Never a secret.
    pub evidence: String,
    /// Severity, if it differs from the default.
    pub severity: Option<Severity>,
    /// Remedy, if this cause needs another one than the default.
    pub fix: Option<&'static str>,
}

impl Symptom {
    pub(super) fn of(subject: impl Into<String>, evidence: impl Into<String>) -> Self {
        Self { subject: subject.into(), evidence: evidence.into(), severity: None, fix: None }
    }

    pub(super) fn at(self, severity: Severity) -> Self {
        Self { severity: Some(severity), ..self }
    }

    pub(super) fn with_fix(self, fix: &'static str) -> Self {
        Self { fix: Some(fix), ..self }
    }
}

/// Result of a check.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Answer {
    /// The check ran. An empty list means that it passed.
    Checked(Vec<Symptom>),
    /// These inputs were not given.
    Missing(Vec<Input>),
}

impl Check {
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
