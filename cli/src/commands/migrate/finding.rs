//! Output of a verdict: its findings, the skipped checks, and the list of all checks.

use std::collections::{BTreeMap, BTreeSet};

use kr_kafka::finding::Severity;
use kr_migrate::checks::{self, Check, Input, Verdict};
use kr_migrate::phase::{ProgressCheck, ProgressRule};
use kr_migrate::timeline::Step;
use kr_text::list::{first_few, first_lines};

use crate::commands::prelude::*;
use crate::output::severity::severity_cell;

/// Maximum number of findings per check in a table. JSON output contains all of them.
const SHOWN: usize = 5;

const NO_PROBLEMS: &str = "no problems found";

/// Phase up to which checks matter.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum Until {
    /// Software, health and backup
    Zookeeper,
    /// The controllers are set up
    Controllers,
    /// The brokers restart in migration mode, and the metadata is copied
    Brokers,
    /// The brokers restart in KRaft mode
    DualWrite,
    /// The controllers leave migration mode: no way back after this phase
    Final,
    /// After the migration
    Later,
}

impl From<Until> for Step {
    fn from(until: Until) -> Self {
        match until {
            Until::Zookeeper => Self::Prepare,
            Until::Controllers => Self::Controllers,
            Until::Brokers => Self::Migrate,
            Until::DualWrite => Self::Kraft,
            Until::Final => Self::Finalize,
            Until::Later => Self::Later,
        }
    }
}

/// A finding.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct Finding {
    /// The check that found it.
    pub(super) check: &'static str,
    pub(super) severity: Severity,
    /// Phase before which the finding must be fixed; `later` if it only applies after the migration.
    pub(super) phase: Step,
    /// Title of the problem.
    pub(super) title: &'static str,
    /// Affected object.
    pub(super) subject: String,
    /// Observed values, without secrets.
    pub(super) evidence: String,
    /// Suggested fix.
    pub(super) fix: &'static str,
    /// Reference: an issue, a KIP or a class of Kafka.
    pub(super) reference: &'static str,
    /// Reason given in the waiver, if there is one.
    pub(super) waived: Option<String>,
}

impl From<&checks::Finding> for Finding {
    fn from(finding: &checks::Finding) -> Self {
        let checks::Finding { check, symptom, waived } = finding;
        Self {
            check: check.id,
            severity: finding.severity(),
            phase: check.rule.step,
            title: check.title,
            subject: symptom.subject.clone(),
            evidence: symptom.evidence.clone(),
            fix: finding.fix(),
            reference: check.rule.reference,
            waived: waived.clone(),
        }
    }
}

impl Finding {
    /// Converts findings, and sorts them by severity.
    pub(super) fn worst_first<'a>(findings: impl Iterator<Item = &'a checks::Finding>) -> Vec<Self> {
        let mut rows: Vec<Self> = findings.map(Self::from).collect();
        rows.sort_by_key(|finding| std::cmp::Reverse(finding.severity));
        rows
    }
}

/// Findings that differ only in their subject.
struct FindingRow<'a> {
    first: &'a Finding,
    other_subjects: Vec<&'a str>,
}

impl<'a> FindingRow<'a> {
    fn merge(findings: impl Iterator<Item = &'a Finding>) -> Vec<Self> {
        let mut rows: Vec<Self> = Vec::new();
        let mut positions = BTreeMap::new();
        for finding in findings {
            let at = *positions
                .entry((finding.check, finding.severity, &finding.evidence, finding.fix))
                .or_insert(rows.len());
            match rows.get_mut(at) {
                Some(row) => row.other_subjects.push(&finding.subject),
                None => rows.push(Self { first: finding, other_subjects: Vec::new() }),
            }
        }
        rows
    }

    /// Lists the first few subjects. The directory that all of them share is shown once.
    fn subjects(&self) -> String {
        const NAMED_MAX: usize = 3;
        let first = self.first.subject.as_str();
        let mut directories = first.rmatch_indices('/').map(|(at, _)| &first[..=at]);
        let shared = directories
            .find(|directory| self.other_subjects.iter().all(|other| other.starts_with(directory)));
        let others = self.other_subjects.iter().map(|other| &other[shared.map_or(0, str::len)..]);
        first_few(std::iter::once(first).chain(others), NAMED_MAX)
    }
}

impl Item for Finding {
    const KIND: &'static str = "kr.migrate.check/v2";

    fn write(items: &[Self], page: &mut Page) {
        let rows = FindingRow::merge(items.iter().filter(|finding| finding.waived.is_none()));
        let mut rows_per_check: BTreeMap<&str, usize> = BTreeMap::new();
        let mut shown = Vec::new();
        for row in &rows {
            let count = rows_per_check.entry(row.first.check).or_default();
            *count += 1;
            if *count <= SHOWN {
                shown.push(row);
            }
        }

        let table = Table::of_items(
            shown.iter().copied(),
            &[
                ("CHECK", |row| Cell::text(row.first.check)),
                ("SEVERITY", |row| severity_cell(row.first.severity, Severity::name)),
                ("BEFORE", |row| Cell::text(row.first.phase.phase())),
                ("WHERE", |row| Cell::text(row.subjects())),
                ("SEEN", |row| Cell::text(&row.first.evidence)),
            ],
        );
        page.table_or(&table, NO_PROBLEMS);

        let waived = items.iter().filter(|finding| finding.waived.is_some()).count();
        if waived > 0 {
            page.line(&format!("{waived} more are accepted by waivers; show them with -o json"));
        }
        for (check, count) in rows_per_check.iter().filter(|(_, count)| **count > SHOWN) {
            page.line(&format!("{check}: {} more; show them with -o json", count - SHOWN));
        }
    }

    fn name(&self) -> String {
        self.check.to_owned()
    }
}

published!(Finding, "migrate check");

/// Writes findings with their remedies under a heading. Writes nothing if there are none.
pub(super) fn write_findings<'a>(
    heading: &str,
    findings: impl Iterator<Item = &'a Finding>,
    page: &mut Page,
) {
    let findings = FindingRow::merge(findings);
    if !findings.is_empty() {
        page.heading(heading);
    }
    for same_fix in findings
        .chunk_by(|one, other| (one.first.check, one.first.fix) == (other.first.check, other.first.fix))
    {
        let (shown, more) = first_lines(same_fix, SHOWN);
        for row in shown {
            page.line(&format!("{}  {}: {}", row.first.check, row.subjects(), row.first.evidence));
        }
        if let Some(more) = more {
            page.line(&format!("     {more}; show them with -o json"));
        }
        page.line(&format!("     {}", same_fix[0].first.fix));
    }
}

/// Checks that could not run without an input.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct SkippedChecks {
    /// The missing input.
    input: &'static str,
    /// Options that provide it.
    options: &'static str,
    /// Numbers of the checks.
    checks: Vec<&'static str>,
    /// The most common way to provide the input.
    #[serde(skip)]
    usual_option: &'static str,
    /// True if a folder does without this input, so that only JSON and `-v` name the checks.
    #[serde(skip)]
    is_optional: bool,
}

impl SkippedChecks {
    /// Returns the skipped checks that matter up to a step, by missing input.
    pub(super) fn of(verdict: &Verdict, last: Step) -> Vec<Self> {
        let mut by_input: BTreeMap<Input, Vec<&str>> = BTreeMap::new();
        for skipped in verdict.skipped.iter().filter(|skipped| skipped.check.rule.step <= last) {
            skipped
                .missing
                .iter()
                .for_each(|input| by_input.entry(*input).or_default().push(skipped.check.id));
        }
        let row = |(input, checks): (Input, _)| Self {
            input: input.name(),
            options: input.options(),
            usual_option: usual_option(input),
            is_optional: verdict.has_all_phases && input != Input::ZooKeeper,
            checks,
        };
        by_input.into_iter().map(row).collect()
    }

    /// Writes one line per option that would let more checks run. Writes nothing if all checks ran.
    pub(super) fn write(all: &[Self], page: &mut Page) {
        let mut by_option: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
        for Self { usual_option, checks, .. } in all.iter().filter(|skipped| !skipped.is_optional) {
            by_option.entry(usual_option).or_default().extend(checks);
        }
        if !by_option.is_empty() {
            page.heading("Skipped checks");
        }
        for (option, checks) in by_option {
            page.line(&format!("without {option}: {}", Vec::from_iter(checks).join(", ")));
        }
    }
}

fn usual_option(input: Input) -> &'static str {
    match input {
        Input::ControllerProperties | Input::PropertiesOrControllers => "--properties of the controllers",
        _ => input.options().split([',', ' ']).next().unwrap_or_default(),
    }
}

/// Names the skipped checks and their missing inputs on standard error.
pub(super) fn note_skipped(verdict: &Verdict, context: &mut Context) {
    for SkippedChecks { input, options, checks, is_optional, .. } in SkippedChecks::of(verdict, Step::Later) {
        if !is_optional || context.global.verbose > 0 {
            context.status(format!("skipped without {input} ({options}): {}", checks.join(", ")));
        }
    }
}

/// Row in the list of checks.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct MigrationCheckRow {
    check: &'static str,
    severity: Severity,
    /// Phase before which its findings must be fixed.
    phase: Step,
    title: &'static str,
    /// Input that the check needs.
    needs: Vec<&'static str>,
    fix: &'static str,
    reference: &'static str,
}

impl From<&Check> for MigrationCheckRow {
    fn from(check: &Check) -> Self {
        Self {
            check: check.id,
            severity: check.severity,
            phase: check.rule.step,
            title: check.title,
            needs: check.rule.needs.iter().map(|input| input.name()).collect(),
            fix: check.fix,
            reference: check.rule.reference,
        }
    }
}

impl From<&ProgressCheck> for MigrationCheckRow {
    fn from(check: &ProgressCheck) -> Self {
        let ProgressCheck { id, severity, title, fix, rule: ProgressRule { step } } = *check;
        let needs = vec!["a running migration: `kr migrate status` or `kr migrate gate`"];
        Self { check: id, severity, phase: step, title, needs, fix, reference: "KIP-866" }
    }
}

impl Item for MigrationCheckRow {
    const KIND: &'static str = "kr.migrate.checks/v2";
    const COLUMNS: Columns<Self> = &[
        ("CHECK", |row| Cell::text(row.check)),
        ("SEVERITY", |row| severity_cell(row.severity, Severity::name)),
        ("BEFORE", |row| Cell::text(row.phase.phase())),
        ("WHAT|TITLE", |row| Cell::text(row.title)),
    ];
}

published!(MigrationCheckRow, "migrate check");
