//! Answer of `kr doctor` and `kr explain`: each cause once, and each check whose findings have no known cause.
//!
//! The commands decide the exit code and the next step.

mod entry;
mod group;
mod verdict;

use std::collections::BTreeSet;

use kr_health::{Cause, Checked, Data, Excused};
use kr_ops::facts::Gaps;

pub(crate) use self::entry::{DiagnosisEntry, describe_notes, shortened_blocks};
pub(crate) use self::group::group_answer;
pub(crate) use self::verdict::Examined;
use super::answer::{Answer, sentence};

/// Amount of detail in the answer.
#[derive(Clone, Copy)]
pub(crate) enum DiagnosisDetail {
    /// Notes are only counted. This option shows them.
    WithoutNotes(&'static str),
    /// Notes are shown, but long lists are shortened.
    WithNotes,
    /// Nothing is left out.
    Full,
}

/// Result of a diagnosis, for people.
pub(crate) struct DiagnosisAnswer<'a> {
    /// Object of the question, such as `topic orders`.
    pub(crate) object: String,
    /// Part of the cluster that was examined, if nothing is missing.
    pub(crate) examined: Examined,
    /// Causes that concern the object.
    pub(crate) causes: &'a [Cause],
    /// Entries, the most urgent first within each severity.
    pub(crate) entries: Vec<DiagnosisEntry>,
    /// Amount of detail.
    pub(crate) detail: DiagnosisDetail,
    /// Data that the diagnosis needs.
    pub(crate) needs: &'a BTreeSet<Data>,
    /// Failures to read data.
    pub(crate) gaps: &'a Gaps,
    /// Data that is missing without a failure.
    pub(crate) excused: &'a Excused,
    /// Message about the objects that the context ignores.
    pub(crate) ignored: Option<&'a str>,
}

impl DiagnosisAnswer<'_> {
    /// Returns true if the user has something to do.
    pub(crate) fn needs_attention(&self) -> bool {
        self.entries.iter().any(|entry| entry.needs_attention)
    }

    /// Sorts the entries, and returns an answer with only its first line.
    pub(crate) fn first_line(&mut self) -> Answer {
        let mut examined = self.examined;
        if !self.unread().is_empty() {
            examined.checked = Checked::Incomplete;
        } else if examined.checked == Checked::Cluster && !self.not_checked().is_empty() {
            examined.checked = Checked::Part;
        }

        DiagnosisEntry::sort(&mut self.entries);
        verdict::verdict(&self.object, examined, &self.entries, self.causes)
    }

    /// Returns the answer without its next step.
    pub(crate) fn into_answer(mut self) -> Answer {
        let mut answer = self.first_line();
        answer.not_checked = self.not_checked();

        let (shown, notes) = self.entries.split_at(DiagnosisEntry::shown_count(&self.entries));
        answer.blocks = match self.detail {
            DiagnosisDetail::WithoutNotes(_) => shortened_blocks(shown, "-v"),
            DiagnosisDetail::WithNotes => shortened_blocks(&self.entries, "-v"),
            DiagnosisDetail::Full => self.entries.iter().map(DiagnosisEntry::block).collect(),
        };

        let mut left_out = Vec::new();
        if let DiagnosisDetail::WithoutNotes(option) = self.detail {
            left_out.extend(describe_notes(notes, option));
        }
        left_out.extend(self.ignored.map(sentence));
        if !left_out.is_empty() {
            answer.remarks.push(left_out.join(" "));
        }
        answer
    }

    fn unread(&self) -> BTreeSet<Data> {
        let has_failure = |data: &Data| !self.gaps.failures(&[*data].into()).is_empty();
        self.needs.iter().copied().filter(has_failure).collect()
    }

    /// Returns the subjects that were not checked, with the reasons.
    pub(crate) fn not_checked(&self) -> Vec<String> {
        let reasons = [
            (&self.unread(), "could not be read, or only in part"),
            (&self.excused.not_offered, "not offered by this cluster"),
            (&self.excused.denied, "denied, as the context expects"),
            (&self.excused.not_visible, "wholly or partly hidden from this user"),
        ];

        let mut parts = Vec::new();
        for (data, reason) in reasons.into_iter().filter(|(data, _)| !data.is_empty()) {
            let subjects: Vec<&str> = data.iter().map(|data| data.name()).collect();
            parts.push(format!("{} ({reason})", subjects.join(", ")));
        }
        parts.extend(
            self.excused.unread_history.iter().map(|why| format!("recent failures and elections ({why})")),
        );
        parts
    }
}
