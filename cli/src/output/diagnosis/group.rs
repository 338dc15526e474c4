//! Answer about one group.

use kr_health::{Cause, FindingId, GroupSummary, GroupVerdict};

use super::entry::{DiagnosisEntry, severity_label, shortened_blocks};
use super::verdict::unknown;
use crate::output::TextStyle;
use crate::output::answer::{Answer, sentence};

/// Returns the answer for a group and the `causes` that concern it. A detailed one has all evidence of each finding.
pub(crate) fn group_answer(group: &GroupSummary, causes: &[Cause], is_detailed: bool) -> Answer {
    let mut answer = verdict(group, causes);
    let listed_causes = causes.iter().filter(|cause| !(is_detailed && cause.kind.is_of_group()));
    let mut entries: Vec<DiagnosisEntry> = listed_causes.map(DiagnosisEntry::from_cause).collect();

    let is_blocked = causes.iter().any(|cause| cause.blocks(&group.id));
    for finding in &group.findings {
        if finding.id == FindingId::NeedsWatching {
            answer.remarks.push(format!("{} {}", sentence(&finding.what), sentence(&finding.advice)));
        } else if is_detailed || !finding.is_part_of_cause() {
            let mut entry = DiagnosisEntry::from_group_finding(finding);
            entry.evidence.extend(finding.reason.iter().map(|reason| format!("so {reason}")));
            // The advice would blame the members.
            if is_blocked {
                entry.steps.clear();
            }
            entries.push(entry);
        }
    }

    answer.blocks = if is_detailed {
        entries.iter().map(DiagnosisEntry::block).collect()
    } else {
        shortened_blocks(&entries, "-v")
    };
    answer
}

fn verdict(group: &GroupSummary, causes: &[Cause]) -> Answer {
    let headline = group.headline();
    let style = match (causes.iter().find(|cause| cause.is_alarm()), group.verdict) {
        (Some(worst), _) => severity_label(worst.severity).1,
        _ if headline.is_none() => TextStyle::Warning,
        (None, GroupVerdict::CaughtUp | GroupVerdict::Working | GroupVerdict::Measuring) => TextStyle::Good,
        (None, GroupVerdict::Dead | GroupVerdict::Empty) => TextStyle::Plain,
        (None, _) => TextStyle::Warning,
    };

    let mut line = headline.unwrap_or_else(|| unknown(&format!("group {}", group.id)));
    line[..1].make_ascii_uppercase();
    if let Some(in_cluster) = causes.iter().find(|cause| !cause.kind.is_of_group()) {
        line.extend(["; ", &in_cluster.title]);
    }
    Answer::new(style, line)
}
