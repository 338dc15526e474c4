//! Numbered checks of a cluster and their findings, for `kr doctor` and `kr migrate`.
//!
//! Each of the two has its own tables of checks, its own input, and its own fields in JSON output.

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Severity of a finding.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum Severity {
    /// Worth knowing, not a problem
    Information,
    /// May cause problems
    Warning,
    /// Very likely causes problems
    Error,
    /// Makes the migration fail or loses metadata
    Blocker,
}

impl Severity {
    /// All severities in ascending order.
    pub const ALL: [Self; 4] = [Self::Information, Self::Warning, Self::Error, Self::Blocker];

    /// Returns the name in the output of `kr migrate`, which is also the serialized form.
    pub fn name(self) -> &'static str {
        match self {
            Self::Information => "information",
            other => other.short_name(),
        }
    }

    /// Returns the name in help and in the output of `kr doctor`.
    pub fn short_name(self) -> &'static str {
        match self {
            Self::Information => "info",
            Self::Warning => "warning",
            Self::Error => "error",
            Self::Blocker => "blocker",
        }
    }

    /// Returns the severity with this short name.
    pub fn parse(text: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|severity| severity.short_name() == text)
    }
}

/// Numbered check. `Rule` is the part that depends on the input, such as the function that evaluates the check.
#[derive(Debug)]
pub struct Check<Rule, Id = &'static str> {
    /// Letter of the category and two digits. An id never changes its meaning.
    pub id: Id,
    /// Default severity of its findings.
    pub severity: Severity,
    /// Title of its findings.
    pub title: &'static str,
    /// Default fix for its findings.
    pub fix: &'static str,
    /// Required input and evaluation.
    pub rule: Rule,
}

/// Observation of a check.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Symptom<Subject = String> {
    /// Affected object: a topic, a broker, a path or a key.
    pub subject: Subject,
    /// Observed values. Never a secret.
    pub evidence: String,
    /// Severity, if it differs from the default of the check.
    pub severity: Option<Severity>,
    /// Fix, if it differs from the default of the check.
    pub fix: Option<&'static str>,
    /// Template of the sentence that people read, if it differs from the default of the check.
    pub sentence: Option<&'static str>,
    /// Template of the fix that people read, which can name the affected object.
    pub advice: Option<&'static str>,
    /// Placeholders of the two templates, with their values. Never a secret.
    pub values: Vec<(&'static str, String)>,
}

impl Symptom {
    /// Creates an observation whose object is only displayed.
    pub fn of(subject: impl Into<String>, evidence: impl Into<String>) -> Self {
        Self::about(subject.into(), evidence)
    }
}

impl<Subject> Symptom<Subject> {
    /// Creates an observation with the severity and the fix of its check.
    pub fn about(subject: Subject, evidence: impl Into<String>) -> Self {
        Self {
            subject,
            evidence: evidence.into(),
            severity: None,
            fix: None,
            sentence: None,
            advice: None,
            values: Vec::new(),
        }
    }

    /// Overrides the severity of the check.
    pub fn at(self, severity: Severity) -> Self {
        Self { severity: Some(severity), ..self }
    }

    /// Overrides the fix of the check.
    pub fn with_fix(self, fix: &'static str) -> Self {
        Self { fix: Some(fix), ..self }
    }

    /// Overrides the sentence of the check.
    pub fn with_sentence(self, template: &'static str) -> Self {
        Self { sentence: Some(template), ..self }
    }

    /// Overrides the fix in the text that people read. Reports keep the fix.
    pub fn with_advice(self, template: &'static str) -> Self {
        Self { advice: Some(template), ..self }
    }

    /// Sets the text that replaces `{placeholder}` in the sentence and the advice.
    pub fn with_value(mut self, placeholder: &'static str, value: impl fmt::Display) -> Self {
        self.values.push((placeholder, value.to_string()));
        self
    }

    /// Appends a clause to the evidence, unless it is empty.
    pub fn add(&mut self, more: &str) {
        if !more.is_empty() {
            self.evidence.push_str("; ");
            self.evidence.push_str(more);
        }
    }
}

/// Problem that a check found.
#[derive(Clone)]
pub struct Finding<Rule: 'static, Id: 'static = &'static str, Subject = String> {
    /// Check that found the problem.
    pub check: &'static Check<Rule, Id>,
    /// Observation of the check.
    pub symptom: Symptom<Subject>,
    /// Reason of the waiver that accepts the finding, if there is one.
    pub waived: Option<String>,
}

impl<Rule, Id, Subject> Finding<Rule, Id, Subject> {
    /// Returns the severity of the observation, or else that of the check.
    pub fn severity(&self) -> Severity {
        self.symptom.severity.unwrap_or(self.check.severity)
    }

    /// Returns the fix of the observation, or else that of the check.
    pub fn fix(&self) -> &'static str {
        self.symptom.fix.unwrap_or(self.check.fix)
    }
}

impl<Rule, Id: fmt::Display, Subject: fmt::Display> fmt::Debug for Finding<Rule, Id, Subject> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{self}")
    }
}

impl<Rule, Id: fmt::Display, Subject: fmt::Display> fmt::Display for Finding<Rule, Id, Subject> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { check, symptom, .. } = self;
        write!(f, "{} {}: {}: {}", check.id, check.title, symptom.subject, symptom.evidence)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn symptom_overrides_the_severity_and_the_fix_of_its_check() {
        const CHECK: Check<()> =
            Check { id: "T01", severity: Severity::Warning, title: "offline", fix: "wait", rule: () };
        let judged = |symptom| {
            let finding = Finding { check: &CHECK, symptom, waived: None };
            (finding.severity(), finding.fix())
        };
        let symptom = Symptom::of("orders-0", "no leader");
        assert_eq!(judged(symptom.clone()), (Severity::Warning, "wait"));
        assert_eq!(judged(symptom.at(Severity::Error).with_fix("elect")), (Severity::Error, "elect"));
    }
}
