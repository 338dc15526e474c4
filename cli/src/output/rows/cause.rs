//! Causes of problems, as `kr doctor`, `kr pulse` and `kr explain` print them.

use kr_health::{Cause, CauseKind, Effects, Severity};
use schemars::JsonSchema;
use serde::Serialize;

use crate::output::{Page, TextStyle};

/// Number of similar causes after which people see only their number.
const ALIKE_MAX: usize = 3;

/// Reason for one or many symptoms.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "Cause")]
pub struct CauseRow {
    /// Stable identifier of the kind of cause. The examples list all; later releases can add more.
    #[schemars(extend("examples" = CauseKind::ALL.map(CauseKind::name).to_vec()))]
    pub cause: &'static str,
    /// `error`, `warning`, or `info` if a healthy cluster can show the same.
    pub severity: &'static str,
    /// Object in which the cause lies, such as `broker 3`.
    pub target: String,
    /// Short statement.
    title: String,
    /// Observations, and other explanations that fit them.
    evidence: Vec<String>,
    effects: Effects,
    /// Recommended steps.
    next: Vec<String>,
    #[serde(skip)]
    style: TextStyle,
}

impl From<&Cause> for CauseRow {
    fn from(cause: &Cause) -> Self {
        Self {
            cause: cause.kind.name(),
            severity: cause.severity.short_name(),
            target: cause.target.clone(),
            title: cause.title.clone(),
            evidence: cause.evidence.clone(),
            effects: cause.effects,
            next: cause.next.clone(),
            style: if cause.severity >= Severity::Error { TextStyle::Bad } else { TextStyle::Warning },
        }
    }
}

impl CauseRow {
    /// Writes the severity and the title.
    pub fn write_title(&self, page: &mut Page) {
        page.styled_line(&format!("{}  {}", self.severity.to_uppercase(), self.title), self.style);
    }
}

/// Writes a paragraph for each cause.
pub fn write_all(causes: &[CauseRow], page: &mut Page) {
    for cause in causes {
        page.gap();
        cause.write_title(page);
        let steps = cause.next.iter().map(|step| format!("-> {step}"));
        for line in cause.effects.describe().into_iter().chain(cause.evidence.iter().cloned()).chain(steps) {
            page.line(&format!("  {line}"));
        }
    }
}

/// Like [`write_all`], but only the first few of each kind.
pub fn write_first(causes: &[CauseRow], page: &mut Page) {
    for alike in causes.chunk_by(|one, other| (one.cause, one.severity) == (other.cause, other.severity)) {
        write_all(&alike[..alike.len().min(ALIKE_MAX)], page);
        if alike.len() > ALIKE_MAX {
            page.gap();
            page.line(&format!("and {} more like this; `kr explain` lists all", alike.len() - ALIKE_MAX));
        }
    }
}
