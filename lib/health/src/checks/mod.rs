//! Numbered checks of `kr doctor`. Each one lists the objects with one symptom or one risky setting, for scripts.
//! [`crate::diagnose`] explains the symptoms.

mod activity;
pub(crate) mod brokers;
mod check;
mod groups;
mod partitions;
pub(crate) mod quorum;
pub(crate) mod settings;
#[cfg(test)]
pub(crate) mod tests;

pub use self::check::{Check, Finding};
use crate::facts::Facts;

/// Returns all checks in the order of the output.
pub fn checks() -> impl Iterator<Item = &'static Check> {
    [partitions::CHECKS, brokers::CHECKS, settings::CHECKS, quorum::CHECKS, activity::CHECKS, groups::CHECKS]
        .into_iter()
        .flatten()
}

/// Runs checks, and returns their findings, the most severe first.
pub fn run(facts: &Facts, checks: &[&'static Check]) -> Vec<Finding> {
    let mut findings = Vec::new();
    for check in checks {
        findings.extend((check.rule.judge)(facts).into_iter().map(|symptom| Finding {
            check,
            symptom,
            waived: None,
        }));
    }
    findings.sort_by_key(|finding| std::cmp::Reverse(finding.severity()));
    findings
}
