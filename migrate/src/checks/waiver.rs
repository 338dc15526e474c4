//! Waivers, with which an operator accepts the findings of a check.

use glob::Pattern;
use kr_kafka::finding::Symptom;

/// Acceptance of the findings of one check.
#[derive(Clone, Debug)]
pub struct Waiver {
    /// Number of the check.
    pub check: &'static str,
    /// Pattern of the subjects; `None` for all.
    pub subject: Option<Pattern>,
    /// Reason for accepting the findings.
    pub reason: String,
}

impl Waiver {
    pub(super) fn accepts(&self, check: &str, symptom: &Symptom) -> bool {
        self.check == check && self.subject.as_ref().is_none_or(|pattern| pattern.matches(&symptom.subject))
    }
}
