//! Causes of problems, in the documents of `kr doctor`, `kr pulse` and `kr explain`.

use kr_health::{Cause, CauseKind, Effects};
use schemars::JsonSchema;
use serde::Serialize;

use crate::output::diagnosis::DiagnosisEntry;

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
    /// `late-group` if this entry only repeats that alarm under the identifier of its explanation; otherwise null. Skip
    /// such entries when you count alarms.
    pub explains: Option<&'static str>,
    /// The same cause for people.
    #[serde(skip)]
    pub(crate) entry: DiagnosisEntry,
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
            explains: None,
            entry: DiagnosisEntry::from_cause(cause),
        }
    }
}

impl CauseRow {
    /// Returns a row for each cause, and one more for its explanation, on which scripts and alert rules may depend.
    pub fn from_causes(causes: &[Cause]) -> Vec<Self> {
        let mut rows = Vec::new();
        for cause in causes {
            rows.push(Self::from(cause));
            if let Some(explanation) = cause.explanation {
                rows.push(Self {
                    cause: explanation.name(),
                    explains: Some(cause.kind.name()),
                    ..Self::from(cause)
                });
            }
        }
        rows
    }
}
