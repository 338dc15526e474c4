//! Report of the rehearsal with real Kafka: replacements, steps, errors in Kafka's logs, findings and differences.

use std::collections::BTreeMap;

use kr_maps::CollectMap;
use kr_migrate::checks::Verdict;
use kr_migrate::timeline;
use kr_rehearsal::Isolation;
use kr_rehearsal::migration::{self, StepReport};
use kr_text::list::{first_few, first_lines};

use crate::commands::migrate::finding::{Finding, SkippedChecks, write_findings};
use crate::commands::prelude::*;

/// Maximum number of logged errors per step in the table. JSON documents contain all.
const SHOWN: usize = 8;
/// Maximum number of sources that the table names for a replacement.
const SHOWN_SOURCES: usize = 3;
/// Indentation of the details of a step.
const INDENT: &str = "                   ";

/// A step of the rehearsal.
#[derive(Debug, Serialize, JsonSchema)]
struct Step {
    /// Script that was run: `start.sh`, `plan.sh` or `rollback.sh`.
    script: &'static str,
    /// Its step; empty for the start of the cluster.
    step: &'static str,
    /// Duration in seconds.
    seconds: f64,
    /// True if all its commands succeeded.
    is_done: bool,
    /// Nodes that have ended, or the last output of a failed step; null if it succeeded.
    error: Option<String>,
    /// Logged error that most likely caused the failure; null if the step succeeded or Kafka logged none.
    cause: Option<String>,
    /// Errors that are not harmless, with the most likely cause first.
    #[serde(skip)]
    real_errors: Vec<String>,
    /// Errors that Kafka logged during the step, with their number. Messages that differ only in numbers are merged.
    #[serde(rename = "complaints")]
    log_errors: BTreeMap<String, usize>,
    /// The errors that a healthy migration logs too, with an explanation.
    harmless: BTreeMap<String, &'static str>,
}

/// A difference between the cluster and its stand-ins.
#[derive(Debug, Serialize, JsonSchema)]
struct Replacement {
    /// Setting, broker or ZooKeeper path.
    subject: String,
    /// Description of the change and its reason.
    change: String,
    /// Files and ZooKeeper nodes in which it was made.
    sources: Vec<String>,
}

/// Result of the rehearsal.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct Rehearsal {
    /// True if every step succeeded and nothing differs.
    is_done: bool,
    steps: Vec<Step>,
    /// Metadata that is different after the migration; null if the rehearsal did not finish.
    differences: Option<Vec<String>>,
    /// True if the nodes had their own network namespace.
    has_network_namespace: bool,
    /// Description of the protection of the original cluster.
    protection: String,
    replacements: Vec<Replacement>,
    /// Findings that explain a failed step.
    causes: Vec<Finding>,
    /// Findings that block the real migration.
    blockers: Vec<Finding>,
    /// Checks that could not run.
    skipped: Vec<SkippedChecks>,
}

impl From<StepReport> for Step {
    fn from(StepReport { script, step, duration, failure, log_errors }: StepReport) -> Self {
        let real = log_errors.iter().filter(|error| error.harmless.is_none());
        let real_errors: Vec<String> = real.map(|error| error.message.clone()).collect();
        Self {
            cause: if failure.is_some() { real_errors.first().cloned() } else { None },
            real_errors,
            script,
            step,
            seconds: duration.as_secs_f64(),
            is_done: failure.is_none(),
            error: failure,
            harmless: log_errors
                .iter()
                .filter_map(|error| Some((error.message.clone(), error.harmless?)))
                .collect_map(),
            log_errors: log_errors.into_iter().map(|error| (error.message, error.count)).collect_map(),
        }
    }
}

impl Step {
    fn name(&self) -> String {
        format!("{} {}", self.script, if self.step.is_empty() { "start of the cluster" } else { self.step })
    }

    fn write(&self, page: &mut Page) {
        let result = if self.is_done { "done" } else { "FAILED" };
        page.line(&format!("{result:<7} {:>6.1} s  {}", self.seconds, self.name()));
        let (shown, more) = first_lines(&self.real_errors, SHOWN);
        for message in shown {
            page.line(&format!("{INDENT}Kafka, {}: {message}", counted(self.log_errors[message], "time")));
        }
        if let Some(more) = more {
            page.line(&format!("{INDENT}{more}; show them with -o json"));
        }
        let error = self.error.iter().flat_map(|error| error.lines());
        error.for_each(|line| page.line(&format!("{INDENT}{line}")));
    }
}

impl Rehearsal {
    /// Combines the result with the verdict on the cluster.
    pub(super) fn new(
        result: migration::Report<'_>,
        replacements: &[kr_rehearsal::Replacement],
        isolation: &Isolation,
        verdict: &Verdict,
    ) -> Self {
        let row =
            |kr_rehearsal::Replacement { subject, change, sources }| Replacement { subject, change, sources };
        Self {
            is_done: result.is_done(),
            steps: result.steps.into_iter().map(Step::from).collect(),
            differences: result.differences,
            has_network_namespace: isolation.is_namespace(),
            protection: isolation.describe(),
            replacements: replacements.iter().cloned().map(row).collect(),
            causes: result.causes.into_iter().map(Finding::from).collect(),
            blockers: verdict.blockers(timeline::Step::Kraft).map(Finding::from).collect(),
            skipped: SkippedChecks::of(verdict, timeline::Step::Kraft),
        }
    }

    fn write_cause(&self, page: &mut Page) {
        let Some(step) = self.steps.iter().find(|step| !step.is_done) else { return };
        page.heading(&format!("Cause of the failure in {}", step.name()));
        let cause = step.cause.as_ref().or(step.error.as_ref());
        cause.iter().flat_map(|cause| cause.lines()).for_each(|line| page.line(line));
        write_findings("Findings behind the failure", self.causes.iter(), page);
    }

    fn write_replacements(&self, page: &mut Page) {
        if !self.replacements.is_empty() {
            page.heading("Different from your cluster");
        }
        for Replacement { subject, change, sources } in &self.replacements {
            let named_max = if sources.len() > SHOWN_SOURCES { 1 } else { SHOWN_SOURCES };
            let sources = first_few(sources, named_max);
            page.line(&format!("{subject}: {change} ({sources})"));
        }
    }

    fn write_harmless_errors(&self, page: &mut Page) {
        let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
        for step in &self.steps {
            for (message, explanation) in &step.harmless {
                *counts.entry(explanation).or_default() += step.log_errors[message];
            }
        }
        if !counts.is_empty() {
            page.heading("Harmless log lines");
        }
        counts.iter().for_each(|(explanation, count)| {
            page.line(&format!("{}: {explanation}", counted(*count, "line")))
        });
    }

    fn write_result(&self, page: &mut Page) {
        let is_cause = |blocker: &Finding| {
            self.causes.iter().any(|cause| (cause.check, &cause.subject) == (blocker.check, &blocker.subject))
        };
        write_findings(
            "Blockers of the real migration",
            self.blockers.iter().filter(|blocker| !is_cause(blocker)),
            page,
        );
        if let Some(differences) = self.differences.as_ref().filter(|differences| !differences.is_empty()) {
            page.heading("Different after the migration");
            return differences.iter().for_each(|line| page.line(line));
        }
        page.gap();
        page.line(match (self.is_done, self.causes.is_empty(), self.blockers.is_empty()) {
            (true, _, true) => "all metadata is the same after the migration",
            (true, _, false) => "the stand-ins migrated, but the blockers above remain for the real cluster",
            (false, false, _) => "the rehearsal did not finish",
            (false, true, _) => {
                "the rehearsal did not finish, and no finding explains it; keep the logs with --keep DIR"
            }
        });
    }
}

impl Item for Rehearsal {
    const KIND: &'static str = "kr.migrate.rehearsal/v1";

    fn write(items: &[Self], page: &mut Page) {
        for item in items {
            page.line(&format!("protection: {}", item.protection));
            item.write_cause(page);
            item.write_replacements(page);
            SkippedChecks::write(&item.skipped, page);
            page.heading("Steps");
            item.steps.iter().for_each(|step| step.write(page));
            item.write_harmless_errors(page);
            item.write_result(page);
        }
    }

    fn name(&self) -> String {
        if self.is_done { "done" } else { "failed" }.to_owned()
    }
}

published!(Rehearsal, "migrate rehearse");
