//! The verdict on a cluster: the findings of all checks, and everything that could not be checked.
//!
//! Every command that judges a cluster gets its findings from [`Verdict::of`], so that no two commands disagree.

use std::fmt;

use kr_kafka::features::version_level;
use kr_kafka::finding::Severity;

use super::{Answer, Check, Facts, Finding, Input, all};
use crate::source::log_facts::LogFacts;
use crate::timeline::Step;

/// A check that could not run.
#[derive(Clone)]
pub struct Skipped {
    /// The check.
    pub check: &'static Check,
    /// Inputs that were not given.
    pub missing: Vec<Input>,
}

impl fmt::Debug for Skipped {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} needs {:?}", self.check.id, self.missing)
    }
}

/// Result of all checks.
#[derive(Clone, Debug, Default)]
pub struct Verdict {
    /// Findings in the order of the checks, including the waived ones.
    pub findings: Vec<Finding>,
    /// Checks whose input was not given.
    pub skipped: Vec<Skipped>,
    /// ZooKeeper nodes that the client had no permission to read.
    pub unread: Vec<String>,
}

impl Verdict {
    /// Runs all checks and applies the waivers.
    pub fn of(facts: &Facts<'_>) -> Self {
        Self::of_checks(facts, all())
    }

    /// Runs the given checks and applies the waivers.
    pub fn of_checks(facts: &Facts<'_>, checks: impl Iterator<Item = &'static Check>) -> Self {
        let unread = facts.zookeeper.iter().flat_map(|(tree, _)| tree.unreadable()).cloned().collect();
        let mut verdict = Self { unread, ..Self::default() };
        for check in checks {
            match check.rule.run(facts) {
                Answer::Missing(missing) => verdict.skipped.push(Skipped { check, missing }),
                Answer::Checked(symptoms) => verdict.findings.extend(symptoms.into_iter().map(|symptom| {
                    let waiver = facts.waivers.iter().find(|waiver| waiver.accepts(check.id, &symptom));
                    Finding { check, symptom, waived: waiver.map(|waiver| waiver.reason.clone()) }
                })),
            }
        }
        verdict
    }

    /// Returns the findings that no waiver accepts.
    pub fn open(&self) -> impl Iterator<Item = &Finding> {
        self.findings.iter().filter(|finding| finding.waived.is_none())
    }

    /// Returns the open findings with at least this severity that matter up to and including a step.
    pub fn at_least(&self, severity: Severity, last: Step) -> impl Iterator<Item = &Finding> {
        self.open().filter(move |finding| finding.severity() >= severity && finding.check.rule.step <= last)
    }

    /// Returns the open findings that block the migration up to and including a step.
    pub fn blockers(&self, last: Step) -> impl Iterator<Item = &Finding> {
        self.at_least(Severity::Blocker, last)
    }

    /// Returns true if a check was skipped because this input was not given.
    pub fn lacks(&self, input: Input) -> bool {
        self.skipped.iter().any(|skipped| skipped.missing.contains(&input))
    }

    /// Returns true if a check has findings, and waivers accept all of them.
    pub fn is_waived(&self, check: &str) -> bool {
        let mut of_check = self.findings.iter().filter(|finding| finding.check.id == check).peekable();
        of_check.peek().is_some() && of_check.all(|finding| finding.waived.is_some())
    }
}

/// Returns the `metadata.version` of a migration whose controllers exist: the protocol version of the brokers, or that
/// of the controllers if the brokers' is unknown. Returns `None` without a metadata log.
pub fn version_in_use(facts: &Facts<'_>) -> Option<i16> {
    const PROTOCOL: &str = "inter.broker.protocol.version";
    let log = facts.metadata_log?;
    let reported = facts.nodes.iter().filter_map(|node| node.settings.as_ref()?.get(PROTOCOL));
    let configured = facts.broker_files().filter_map(|file| file.get(PROTOCOL));
    let of_brokers = reported.map(String::as_str).chain(configured).find_map(version_level);
    of_brokers.or_else(|| LogFacts::of(log).metadata_version)
}
