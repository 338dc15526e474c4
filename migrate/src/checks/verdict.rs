//! The verdict on a cluster: the findings of all checks, and everything that could not be checked.
//!
//! Every command that judges a cluster gets its findings from [`Verdict::of`], so that no two commands disagree.

use std::collections::BTreeSet;
use std::fmt;

use kr_kafka::features::version_level;
use kr_kafka::finding::{Severity, Symptom};

use super::drift::{self, DIFFERS_FROM_CLUSTER};
use super::software::LAST_LINE;
use super::software::Software;
use super::{Answer, Check, Facts, Finding, Input, all};
use crate::config::Stage;
use crate::folder::{PhaseFile, of_stages};
use crate::parallel;
use crate::source::log_facts::LogFacts;
use crate::timeline::Step;

/// Files that are in use together after the copy. While brokers change to KRaft mode, both of their files are.
const LATER_STAGES: [&[Stage]; 2] =
    [&[Stage::Controllers, Stage::Migrate, Stage::Kraft], &[Stage::Finalize, Stage::Kraft]];
/// The only check that applies to the files of a rollback: the brokers must start with them.
const STARTS: &str = "B30";

/// Checks that an upgrade of the brokers solves.
pub const ABOUT_RELEASE: [&str; 2] = ["V01", "V02"];
/// Checks whose blockers the steps of a route solve.
pub const SOLVED_BY_ROUTE: [&str; 4] = ["V01", "V02", "F08", "F10"];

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
    /// ZooKeeper nodes that the client had no permission to read, unless no check needs ZooKeeper.
    pub unread: Vec<String>,
    /// True if the files of all phases were judged.
    pub has_all_phases: bool,
}

/// Selection of the findings that make a command fail.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Threshold {
    /// Lowest severity.
    pub severity: Severity,
    /// Last step whose findings count.
    pub last_step: Step,
}

impl Threshold {
    /// Findings for which a cluster is NOT READY.
    pub const NOT_READY: Self = Self { severity: Severity::Error, last_step: Step::Finalize };
}

/// Identity of a finding that is the same in all phases.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Problem {
    check: &'static str,
    severity: Severity,
    subject: ProblemSubject,
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum ProblemSubject {
    /// A file, which has another name in each phase.
    Node { id: Option<i32>, evidence: String },
    /// Anything else, such as a setting. Its evidence lists the files of the phase, so that is not compared.
    Other(String),
}

impl Problem {
    fn of(finding: &Finding, files: &[PhaseFile]) -> Self {
        let Symptom { subject, evidence, .. } = &finding.symptom;
        let subject = match files.iter().find(|file| file.properties.name == *subject) {
            Some(file) => ProblemSubject::Node { id: file.properties.node_id(), evidence: evidence.clone() },
            None => ProblemSubject::Other(subject.clone()),
        };
        Self { check: finding.check.id, severity: finding.severity(), subject }
    }
}

impl Verdict {
    /// Runs all checks and applies the waivers.
    pub fn of(facts: &Facts<'_>) -> Self {
        Self::of_checks(facts, all())
    }

    /// Runs the given checks and applies the waivers.
    pub fn of_checks(facts: &Facts<'_>, checks: impl Iterator<Item = &'static Check>) -> Self {
        let checks = Vec::from_iter(checks);
        let mut verdict = Self { unread: unread_znodes(facts, &checks), ..Self::default() };
        let threads = facts.zookeeper.map_or(1, |(tree, _)| parallel::threads_for(tree));
        for (check, answer) in parallel::map(threads, &checks, |check| (*check, check.rule.run(facts))) {
            match answer {
                Answer::Missing(missing) => verdict.skipped.push(Skipped { check, missing }),
                Answer::Checked(symptoms) => verdict.findings.extend(symptoms.into_iter().map(|symptom| {
                    let waiver = facts.waivers.iter().find(|waiver| waiver.accepts(check.id, &symptom));
                    Finding { check, symptom, waived: waiver.map(|waiver| waiver.reason.clone()) }
                })),
            }
        }
        verdict
    }

    /// Runs checks on the files of all phases, in place of the files in the facts. A problem that a node has in
    /// several phases is reported for the first.
    pub fn of_phases(facts: &Facts<'_>, files: &[PhaseFile], checks: &[&'static Check]) -> Self {
        // Runs the selected checks on the files of some stages.
        let judge = |stages: &[Stage], is_wanted: fn(&Check) -> bool| {
            let facts = Facts { properties: &of_stages(files, stages), ..*facts };
            Self::of_checks(&facts, checks.iter().copied().filter(|check| is_wanted(check)))
        };

        // The files of a rollback are the original ones. If the brokers need an upgrade first, only they are judged.
        let originals = Facts { properties: &of_stages(files, &[Stage::Rollback]), ..*facts };
        if let Some(verdict) = Self::before_upgrade(&originals, checks) {
            return Self { has_all_phases: true, ..verdict };
        }

        let mut verdict = judge(&[Stage::Controllers, Stage::Migrate], |check| !compares_phases(check));
        verdict.unread = unread_znodes(facts, checks);
        verdict.add(judge(&Stage::ALL, compares_phases).findings.into_iter());

        let later_phases = LATER_STAGES
            .into_iter()
            .map(|stages| judge(stages, |check| needs_files(check) && !compares_phases(check)));
        let rollback = judge(&[Stage::Rollback], |check| check.id == STARTS);
        for phase in later_phases.chain([rollback]) {
            let identity = |finding: &Finding| Problem::of(finding, files);
            let known: BTreeSet<_> = verdict.findings.iter().map(identity).collect();
            verdict.add(phase.findings.into_iter().filter(|finding| !known.contains(&identity(finding))));
        }

        Self { has_all_phases: true, ..verdict }
            .without_consequences()
            .with_upgrade_for_generated_files()
            .with_release_as_cause(facts)
    }

    /// Reports an old release as the blocker, instead of the generated files that it rejects (B21) and its bugs (V05).
    fn with_upgrade_for_generated_files(mut self) -> Self {
        let rejects_files = self.blockers(Step::Finalize).any(|finding| finding.check.id == "B21");
        let is_old_release = |finding: &Finding| finding.check.id == "V01" && finding.waived.is_none();
        if !rejects_files || !self.findings.iter().any(is_old_release) {
            return self;
        }

        self.findings.retain(|finding| !["B21", "V05"].contains(&finding.check.id));
        for finding in self.findings.iter_mut().filter(|finding| is_old_release(finding)) {
            finding.symptom = finding.symptom.clone().at(Severity::Blocker);
        }
        self
    }

    /// Runs checks on the files in the facts, and on the files that `kr migrate config` derives from them. A check that
    /// finds as much in the given files is not reported again.
    pub fn with_derived(facts: &Facts<'_>, derived: &[PhaseFile], checks: &[&'static Check]) -> Self {
        if let Some(verdict) = Self::before_upgrade(facts, checks) {
            return verdict;
        }
        let mut verdict = Self::of_checks(facts, checks.iter().copied());
        let checks: Vec<&Check> = checks.iter().copied().filter(|check| needs_files(check)).collect();
        let other = Self::of_phases(facts, derived, &checks);
        let is_new = |new: &Finding| {
            let mut of_check = verdict.findings.iter().filter(|known| known.check.id == new.check.id);
            of_check.all(|known| known.severity() < new.severity())
        };
        let new: Vec<Finding> = other.findings.into_iter().filter(is_new).collect();
        let rejects_derived_files = new.iter().any(|finding| finding.check.id == "B21");
        verdict.add(new.into_iter());
        verdict.skipped.retain(|skipped| !needs_files(skipped.check));
        verdict.skipped.extend(other.skipped);
        if rejects_derived_files {
            verdict = verdict.with_upgrade_for_generated_files();
        }
        verdict.without_consequences().with_release_as_cause(facts)
    }

    /// Runs checks on a cluster that must be upgraded first, without the findings that apply only afterwards. Returns
    /// `None` unless an open blocker demands the upgrade, so that the shorter list never opens a gate.
    pub fn before_upgrade(facts: &Facts<'_>, checks: &[&'static Check]) -> Option<Self> {
        /// Line from which the controller assigns the missing topic ids.
        const TOPIC_IDS: (u16, u16) = (2, 8);
        let software = Some(Software::of(facts)).filter(Software::needs_upgrade)?;
        let mut verdict = Self::of_checks(facts, checks.iter().copied());
        verdict.blockers(Step::Prepare).find(|finding| ABOUT_RELEASE.contains(&finding.check.id))?;

        verdict.findings.retain(|finding| match finding.check.id {
            "T01" => software.protocol_line() >= Some(TOPIC_IDS),
            // Bugs of the migration, and problems that the generated files solve.
            "V05" | "B01" | "B07" | "B25" | "O14" | drift::NOT_COMPARED => false,
            _ => finding.check.rule.step < Step::Kraft,
        });
        Some(verdict.with_release_as_cause(facts))
    }

    /// Reports an old release instead of the protocol version that follows from it. A release that could migrate with an
    /// older protocol version becomes a blocker for that.
    fn with_release_as_cause(mut self, facts: &Facts<'_>) -> Self {
        if !self.demands_upgrade() {
            return self;
        }
        let is_old = Software::of(facts).line.is_some_and(|line| line < LAST_LINE);

        let mut is_cause = false;
        for finding in self.findings.iter_mut().filter(|finding| finding.check.id == "V01") {
            if finding.waived.is_none() && (is_old || finding.severity() == Severity::Blocker) {
                finding.symptom = finding.symptom.clone().at(Severity::Blocker);
                is_cause = true;
            }
        }
        if is_cause {
            self.findings.retain(|finding| finding.check.id != "V02");
        }
        self
    }

    fn add(&mut self, findings: impl Iterator<Item = Finding>) {
        self.findings.extend(findings);
        let order: Vec<&str> = all().map(|check| check.id).collect();
        self.findings.sort_by_key(|finding| order.iter().position(|id| *id == finding.check.id));
    }

    /// Returns the findings that no waiver accepts.
    pub fn open(&self) -> impl Iterator<Item = &Finding> {
        self.findings.iter().filter(|finding| finding.waived.is_none())
    }

    /// Returns the open findings with at least this severity that matter up to and including a step.
    pub fn at_least(&self, severity: Severity, last: Step) -> impl Iterator<Item = &Finding> {
        self.open().filter(move |finding| finding.severity() >= severity && finding.check.rule.step <= last)
    }

    /// Returns the open findings that reach a threshold.
    pub fn reaching(&self, threshold: Threshold) -> impl Iterator<Item = &Finding> {
        self.at_least(threshold.severity, threshold.last_step)
    }

    /// Returns the open findings that block the migration up to and including a step.
    pub fn blockers(&self, last: Step) -> impl Iterator<Item = &Finding> {
        self.at_least(Severity::Blocker, last)
    }

    /// Returns true if an open blocker is about the release or the protocol version of the brokers.
    pub fn demands_upgrade(&self) -> bool {
        self.blockers(Step::Finalize).any(|finding| ABOUT_RELEASE.contains(&finding.check.id))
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

/// Returns the nodes that the client may not read, if one of the checks needs ZooKeeper.
fn unread_znodes(facts: &Facts<'_>, checks: &[&'static Check]) -> Vec<String> {
    let is_needed = checks.iter().any(|check| check.rule.needs.contains(&Input::ZooKeeper));
    match facts.zookeeper {
        Some((tree, _)) if is_needed => tree.unreadable().iter().cloned().collect(),
        _ => Vec::new(),
    }
}

/// Returns true if a check needs the files of all phases at once.
fn compares_phases(check: &Check) -> bool {
    [drift::PHASES_DIFFER, DIFFERS_FROM_CLUSTER, drift::NOT_COMPARED].contains(&check.id)
}

/// Returns true if the files of the nodes are an input of a check.
fn needs_files(check: &Check) -> bool {
    use Input::{ControllerProperties, Properties, PropertiesOrControllers, ZooKeeperOrProperties};
    let inputs = [Properties, ControllerProperties, PropertiesOrControllers, ZooKeeperOrProperties];
    check.rule.needs.iter().any(|input| inputs.contains(input))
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
