//! First line of `kr doctor`, `kr explain` and `kr pulse`: the [`Verdict`], or the size of what was found healthy.

use kr_health::{Cause, Checked, Outcome, Verdict};
use kr_ops::facts::Reading;
use kr_text::count::counted;

use super::entry::DiagnosisEntry;
use crate::output::TextStyle;
use crate::output::answer::Answer;

/// Part of the cluster that a diagnosis has examined, with its size.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Examined {
    pub(crate) checked: Checked,
    brokers: usize,
    topics: usize,
    groups: usize,
    reassignments: usize,
}

impl Examined {
    /// Counts all that a command has read.
    pub(crate) fn from_reading(Reading { facts, excused, .. }: &Reading) -> Self {
        Self {
            checked: if excused.not_visible.is_empty() { Checked::Cluster } else { Checked::Visible },
            brokers: facts.in_service().count(),
            topics: facts.topics.len(),
            groups: facts.groups.len(),
            reassignments: facts.under_way.len(),
        }
    }

    fn describe(self) -> String {
        let topics = counted(self.topics, "topic");
        let groups = counted(self.groups, "group");
        let size = match self.checked {
            Checked::Visible => format!("the {topics} and {groups} that this user can see"),
            _ => format!("{}, {topics}, {groups}", counted(self.brokers, "broker")),
        };
        match self.reassignments {
            0 => size,
            count => format!("{size}; {} being reassigned", counted(count, "partition")),
        }
    }
}

/// Returns an answer with only its first line. `object` is that of the question, and `entries` are sorted by urgency.
pub(super) fn verdict(
    object: &str,
    examined: Examined,
    entries: &[DiagnosisEntry],
    causes: &[Cause],
) -> Answer {
    let others: Vec<_> = entries.iter().filter_map(DiagnosisEntry::as_other_problem).collect();
    let verdict = Verdict::new(causes, &others, examined.checked);

    let line = verdict.line();
    match verdict.outcome {
        Outcome::Healthy => Answer::new(TextStyle::Good, format!("{line}: {}", examined.describe())),
        Outcome::NoProblems => Answer::new(TextStyle::Plain, format!("{line} for {object}")),
        Outcome::Unknown if verdict.worst.is_none() => Answer::new(TextStyle::Warning, unknown(object)),
        Outcome::NotHealthy => Answer::new(TextStyle::Bad, line),
        _ => Answer::new(TextStyle::Warning, line),
    }
}

pub(super) fn unknown(object: &str) -> String {
    format!("{}: some data for {object} could not be read", Outcome::Unknown.words())
}
