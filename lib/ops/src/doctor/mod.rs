//! Checks a cluster for problems.
//!
//! The data is read once, and each check is a pure function of [`Evidence`] that returns its observations. A check whose data
//! could not be read counts as skipped, not as passed.

mod activity;
mod brokers;
pub mod check;
pub mod evidence;
pub mod gaps;
mod partitions;
mod quorum;
mod settings;

use std::collections::BTreeSet;

use kr_client::Client;
use kr_collections::OrderBy as _;

use self::check::{Check, Finding};
use self::evidence::Evidence;
use crate::error::OpsError;
use crate::report::Failure;

/// Result of the checks.
#[derive(Debug)]
pub struct Diagnosis {
    /// Problems, the most severe first.
    pub findings: Vec<Finding>,
    /// Ids of the checks that lack data.
    pub skipped: BTreeSet<&'static str>,
    /// Data that could not be read, each with the checks that it affects.
    pub failures: Vec<Failure>,
    /// Number of brokers that were examined.
    pub brokers: usize,
    /// Number of topics that were examined.
    pub topics: usize,
}

/// Returns all checks in the order of the output.
pub fn checks() -> impl Iterator<Item = &'static Check> {
    [partitions::CHECKS, brokers::CHECKS, settings::CHECKS, quorum::CHECKS, activity::CHECKS]
        .into_iter()
        .flatten()
}

/// Returns the checks with these ids, ignoring case, or all checks without ids.
pub fn select(ids: &[String]) -> Result<Vec<&'static Check>, OpsError> {
    if let Some(unknown) = ids.iter().find(|id| !checks().any(|check| check.id.eq_ignore_ascii_case(id))) {
        return Err(OpsError::usage(format!("unknown check {unknown}"))
            .hint("list the checks with `kr doctor --list`"));
    }
    Ok(checks()
        .filter(|check| ids.is_empty() || ids.iter().any(|id| check.id.eq_ignore_ascii_case(id)))
        .collect())
}

/// Reads the data that the checks need, and runs them. Fails only if the list of brokers or topics is unavailable.
pub async fn examine(client: &Client, checks: &[&'static Check]) -> Result<Diagnosis, OpsError> {
    let needs = checks.iter().flat_map(|check| check.rule.needs).copied().collect();
    let evidence = Evidence::gather(client, &needs).await?;
    let mut findings = Vec::new();
    for check in checks {
        let symptoms = (check.rule.judge)(&evidence).into_iter();
        findings.extend(symptoms.map(|symptom| Finding { check, symptom, waived: None }));
    }
    findings.order_by_key(|finding| std::cmp::Reverse(finding.severity()));
    let (skipped, failures) = evidence.gaps.skipped(checks);
    Ok(Diagnosis {
        findings,
        skipped,
        failures,
        brokers: evidence.brokers.len(),
        topics: evidence.topics.len(),
    })
}

#[cfg(test)]
mod tests;
