//! First line of `kr doctor`, `kr explain` and `kr pulse`. It states what was seen; "unknown" is for a read that failed.

use kr_health::{Cause, Severity, describe_delayed_groups};
use kr_ops::facts::Reading;
use kr_text::count::counted;

use super::entry::{DiagnosisEntry, severity_label};
use crate::output::TextStyle;
use crate::output::answer::Answer;

/// Part of the cluster that a diagnosis has checked.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Checked {
    /// The whole cluster.
    Cluster { brokers: usize, topics: usize, groups: usize },
    /// All that a user with rights on some topics and groups can see.
    Visible { topics: usize, groups: usize },
    /// Less than that, but no read has failed.
    Part,
    /// A read has failed.
    Incomplete,
}

impl Checked {
    /// Counts all that a command has read.
    pub(crate) fn from_reading(Reading { facts, excused, .. }: &Reading) -> Self {
        let topics = facts.topics.len();
        let groups = facts.groups.len();
        if excused.not_visible.is_empty() {
            Self::Cluster { brokers: facts.in_service().count(), topics, groups }
        } else {
            Self::Visible { topics, groups }
        }
    }
}

/// Returns an answer with only its first line. `object` is that of the question, and `entries` are sorted by urgency.
pub(crate) fn verdict(
    object: &str,
    checked: Checked,
    entries: &[DiagnosisEntry],
    causes: &[Cause],
) -> Answer {
    let urgent = &entries[..entries.partition_point(|entry| entry.needs_attention)];
    let delayed = describe_delayed_groups(causes);
    let (style, state) = match (urgent.first(), checked, &delayed) {
        (Some(worst), ..) => {
            let (style, state) = match worst.severity {
                Severity::Error | Severity::Blocker => (TextStyle::Bad, "Not healthy"),
                Severity::Warning | Severity::Information => (TextStyle::Warning, "Needs attention"),
            };
            (style, format!("{state}: {} for {object}", count_by_severity(urgent)))
        }
        (None, Checked::Incomplete, _) => (TextStyle::Warning, unknown(object)),
        (None, Checked::Cluster { .. }, Some(_)) => (TextStyle::Warning, "Brokers healthy".to_owned()),
        (None, _, Some(_)) => (TextStyle::Warning, "No alarm yet".to_owned()),
        (None, Checked::Cluster { brokers, topics, groups }, None) => {
            let counts = [counted(brokers, "broker"), counted(topics, "topic"), counted(groups, "group")];
            (TextStyle::Good, format!("Healthy: {}", counts.join(", ")))
        }
        (None, Checked::Visible { topics, groups }, None) => {
            let counts = [counted(topics, "topic"), counted(groups, "group")];
            (TextStyle::Good, format!("Healthy: the {} that this user can see", counts.join(" and ")))
        }
        (None, Checked::Part, None) => (TextStyle::Plain, format!("No errors or warnings for {object}")),
    };
    Answer::new(style, delayed.map_or_else(|| state.clone(), |groups| format!("{state}; {groups}")))
}

pub(super) fn unknown(object: &str) -> String {
    format!("Health unknown: some data for {object} could not be read")
}

fn count_by_severity(entries: &[DiagnosisEntry]) -> String {
    let counts: Vec<String> = entries
        .chunk_by(|one, other| one.severity == other.severity)
        .map(|alike| counted(alike.len(), &severity_label(alike[0].severity).0.to_lowercase()))
        .collect();
    counts.join(" and ")
}
