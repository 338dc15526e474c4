//! Checks and their findings.

use super::evidence::Evidence;
use super::gaps::Data;
use crate::commands::prelude::*;

/// Severity of a finding.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema, ValueEnum)]
#[serde(rename_all = "lowercase")]
pub enum Severity {
    /// Worth knowing, not a problem
    Info,
    /// Will become a problem with the next failure
    #[value(alias = "warn")]
    Warning,
    /// Causes harm now
    Error,
}

impl Severity {
    /// Returns the name in output.
    pub fn name(self) -> &'static str {
        match self {
            Self::Info => "info",
            Self::Warning => "warning",
            Self::Error => "error",
        }
    }
}

/// Check of a cluster.
pub struct Check {
    /// Id: a letter for the category and two digits.
    pub id: &'static str,
    /// Data without which it cannot rule the problem out.
    pub needs: &'static [Data],
    /// Severity of its findings.
    pub severity: Severity,
    /// Title of its findings.
    pub title: &'static str,
    /// Suggested fix.
    pub fix: &'static str,
    /// Returns the problems found in the data.
    pub judge: fn(&Evidence) -> Vec<Symptom>,
}

/// Observation of a check.
#[derive(Debug, PartialEq, Eq)]
pub struct Symptom {
    /// Affected object.
    pub target: String,
    /// Supporting values.
    pub evidence: String,
}

impl Symptom {
    /// Creates an observation.
    pub fn of(target: impl Into<String>, evidence: impl Into<String>) -> Self {
        Self { target: target.into(), evidence: evidence.into() }
    }

    /// Appends a consequence.
    pub fn add(&mut self, more: &str) {
        if !more.is_empty() {
            self.evidence.push_str("; ");
            self.evidence.push_str(more);
        }
    }
}

/// A finding.
#[derive(Debug, Serialize, JsonSchema)]
pub struct Finding {
    /// The check that found it.
    pub check: &'static str,
    pub severity: Severity,
    /// Title of the problem.
    pub title: &'static str,
    /// Affected object.
    pub target: String,
    /// Observed values.
    pub evidence: String,
    /// Suggested fix.
    pub fix: &'static str,
}

impl Finding {
    /// Creates a finding from the observation of a check.
    pub fn of(check: &Check, symptom: Symptom) -> Self {
        let Symptom { target, evidence } = symptom;
        let Check { id, severity, title, fix, .. } = *check;
        Self { check: id, severity, title, target, evidence, fix }
    }
}

impl Item for Finding {
    const KIND: &'static str = "kr.doctor/v1";

    fn write(items: &[Self], page: &mut Page) {
        let table = Table::of_items(
            items,
            &[
                ("CHECK", |row| Cell::text(row.check)),
                ("SEVERITY", |row| match row.severity {
                    Severity::Info => Cell::text("info"),
                    Severity::Warning => Cell::text("warning").styled(TextStyle::Warning),
                    Severity::Error => Cell::text("error").styled(TextStyle::Bad),
                }),
                ("WHAT", |row| Cell::text(row.title)),
                ("WHERE", |row| Cell::text(&row.target)),
                ("SEEN", |row| Cell::text(&row.evidence)),
            ],
        );
        page.table_or(&table, "no problems found");
        let mut fixes: Vec<(&str, &str)> = items.iter().map(|finding| (finding.check, finding.fix)).collect();
        fixes.dedup();
        if !fixes.is_empty() {
            page.heading("What to do");
        }
        for (check, fix) in fixes {
            page.line(&format!("{check}  {fix}"));
        }
    }

    fn name(&self) -> String {
        self.check.to_owned()
    }
}

published!(Finding, "doctor");

/// Entry in the list of checks.
#[derive(Debug, Serialize, JsonSchema)]
pub struct CheckRow {
    check: &'static str,
    severity: Severity,
    title: &'static str,
    fix: &'static str,
}

impl From<&Check> for CheckRow {
    fn from(check: &Check) -> Self {
        Self { check: check.id, severity: check.severity, title: check.title, fix: check.fix }
    }
}

impl Item for CheckRow {
    const KIND: &'static str = "kr.doctor.list/v1";
    const COLUMNS: Columns<Self> = &[
        ("CHECK", |row| Cell::text(row.check)),
        ("SEVERITY", |row| Cell::text(row.severity.name())),
        ("WHAT", |row| Cell::text(row.title)),
    ];
}

published!(CheckRow, "doctor");
