//! Causes and findings as blocks of text. Every command that prints a cause does so from here.
//!
//! People see one scale: error, warning and note.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use kr_health::checks::Finding;
use kr_health::{Cause, CauseKind, GroupFinding, OtherProblem, Severity, Target};
use kr_text::count::counted;
use kr_text::list::{and_more, first_few, first_lines};

use crate::output::TextStyle;
use crate::output::answer::{Block, sentence};

/// Number of similar causes after which people see only their number or names.
const ALIKE_MAX: usize = 3;

/// Lines that two blocks can share in an answer of 24 lines. A single block gets all of them.
const BLOCK_LINES: usize = 16;

/// Cause, or all findings of one check.
#[derive(Debug)]
pub(crate) struct DiagnosisEntry {
    /// Id of the cause or the check.
    id: &'static str,
    pub(super) severity: Severity,
    title: String,
    /// Group in which the cause lies.
    group: Option<String>,
    is_stopped_group: bool,
    /// Last sign of life of a group without members.
    last_seen: Option<String>,
    /// Observations. Each can start with a name, so they keep their case.
    pub(crate) evidence: Vec<String>,
    pub(super) steps: Vec<String>,
    /// False for a note that a healthy verdict may hide.
    pub(crate) needs_attention: bool,
    /// Words for the first line; `None` for a cause that the verdict names itself. The note of such a cause is never hidden.
    in_verdict: Option<String>,
}

impl DiagnosisEntry {
    /// Describes a cause. A broker that is probably restarting is only a note, but is never hidden.
    pub(crate) fn from_cause(cause: &Cause) -> Self {
        let group = if cause.kind.is_of_group() { cause.scope.groups.first() } else { None };
        let effects = cause.effects.describe().join(", ");
        Self {
            id: cause.kind.name(),
            severity: cause.severity,
            title: if effects.is_empty() {
                cause.title.clone()
            } else {
                format!("{} ({effects})", cause.title)
            },
            group: group.map(ToString::to_string),
            is_stopped_group: cause.kind == CauseKind::StoppedGroup,
            last_seen: cause.last_seen.clone(),
            in_verdict: (!cause.is_notable()).then(|| cause.title.clone()),
            evidence: cause.evidence.clone(),
            steps: cause.next.clone(),
            needs_attention: cause.is_alarm() || cause.kind == CauseKind::BrokerDown,
        }
    }

    /// Describes one or more findings with the same check and severity.
    pub(crate) fn from_findings(alike: &[&Finding]) -> Self {
        let first = alike[0];
        let symptoms = alike.iter().map(|finding| &finding.symptom);
        let fixes: BTreeSet<&str> = alike.iter().map(|finding| finding.fix()).collect();
        let subjects: BTreeSet<String> =
            symptoms.clone().map(|symptom| symptom.subject.to_string()).collect();
        let in_verdict = match &first.symptom.subject {
            Target::Cluster => first.check.title.to_owned(),
            subject => {
                format!("{} ({})", first.check.title, and_more(&subject.to_string(), subjects.len() - 1))
            }
        };

        Self {
            id: first.check.id.name(),
            severity: first.severity(),
            title: first.check.title.to_owned(),
            group: None,
            is_stopped_group: false,
            last_seen: None,
            in_verdict: Some(in_verdict),
            evidence: symptoms.map(|symptom| format!("{}: {}", symptom.subject, symptom.evidence)).collect(),
            steps: fixes.into_iter().map(str::to_owned).collect(),
            needs_attention: first.severity() != Severity::Information,
        }
    }

    /// Describes a finding about a group.
    pub(super) fn from_group_finding(finding: &GroupFinding) -> Self {
        Self {
            id: finding.id.name(),
            severity: if finding.is_alarm { Severity::Warning } else { Severity::Information },
            title: finding.what.clone(),
            group: None,
            is_stopped_group: false,
            last_seen: None,
            in_verdict: Some(finding.what.clone()),
            evidence: finding.evidence.clone(),
            steps: vec![finding.advice.clone()],
            needs_attention: finding.is_alarm,
        }
    }

    /// Sorts entries, the most urgent first.
    pub(super) fn sort(entries: &mut [Self]) {
        entries.sort_by_key(|entry| {
            (Reverse(entry.severity), !entry.needs_attention, entry.in_verdict.is_some())
        });
    }

    /// Returns the number of sorted entries that are always shown.
    pub(crate) fn shown_count(entries: &[Self]) -> usize {
        entries.partition_point(|entry| entry.needs_attention || entry.in_verdict.is_none())
    }

    /// Returns the entry for the verdict, if it needs attention and the verdict does not know it as a cause.
    pub(crate) fn as_other_problem(&self) -> Option<OtherProblem<'_>> {
        let title = self.in_verdict.as_deref().filter(|_| self.needs_attention)?;
        Some(OtherProblem { severity: self.severity, title })
    }

    /// Returns the block with all its evidence.
    pub(crate) fn block(&self) -> Block {
        self.shortened_block(usize::MAX, "")
    }

    /// Returns the block. Only its evidence is shortened to fit.
    fn shortened_block(&self, lines_max: usize, way_to_all: &str) -> Block {
        let (label, style) = severity_label(self.severity);
        let mut block = Block::new(label, style, &sentence(&self.title), Some(self.id));

        let room = lines_max.saturating_sub(1 + self.steps.len()).max(2);
        let shown_count = if self.evidence.len() > room { room - 1 } else { self.evidence.len() };
        let (shown, rest) = first_lines(&self.evidence, shown_count);
        shown.iter().for_each(|line| block.push_text(format!("- {line}")));
        if let Some(rest) = rest {
            block.push_text(format!("- {rest}; show them with {way_to_all}"));
        }

        self.steps.iter().for_each(|step| block.push_sentence(step));
        block
    }
}

/// Returns the word that people see for a severity, with its style. Notes have no colour.
pub(super) fn severity_label(severity: Severity) -> (&'static str, TextStyle) {
    match severity {
        Severity::Information => ("Note", TextStyle::Plain),
        Severity::Warning => ("Warning", TextStyle::Warning),
        Severity::Error | Severity::Blocker => ("Error", TextStyle::Bad),
    }
}

/// Returns a block for the first few entries of each kind, and one for the rest, which still names every group. `way_to_all`
/// is the option or command that leaves nothing out.
pub(crate) fn shortened_blocks(entries: &[DiagnosisEntry], way_to_all: &str) -> Vec<Block> {
    let lines_max = BLOCK_LINES / entries.len().clamp(1, 2);
    let mut blocks = Vec::new();
    for alike in entries.chunk_by(|one, other| one.id == other.id && one.severity == other.severity) {
        let (first, rest) = alike.split_at(alike.len().min(ALIKE_MAX));
        blocks.extend(first.iter().map(|entry| entry.shortened_block(lines_max, way_to_all)));

        let Some(next) = rest.first() else { continue };
        let groups: Vec<&str> = rest.iter().filter_map(|entry| entry.group.as_deref()).collect();
        let names = if groups.is_empty() { String::new() } else { format!(": {}", groups.join(", ")) };
        let title = format!("{} more like this{names}. Show all with {way_to_all}.", rest.len());
        let (label, style) = severity_label(next.severity);
        blocks.push(Block::new(label, style, &title, Some(next.id)));
    }
    blocks
}

/// Sums up the notes that are not shown. Names the groups without members, or else quotes the most urgent note.
pub(crate) fn describe_notes(notes: &[DiagnosisEntry], way_to_all: &str) -> Option<String> {
    let title = &notes.first()?.title;
    let stopped = notes.iter().filter(|note| note.is_stopped_group);
    let stopped =
        Vec::from_iter(stopped.filter_map(|note| Some((note.group.as_deref()?, note.last_seen.as_deref()))));
    let with_last_seen = |text: &str, last_seen: Option<&str>| match last_seen {
        Some(last_seen) => format!("{text} ({last_seen})"),
        None => text.to_owned(),
    };
    let summary = match (&stopped[..], notes.len()) {
        ([], 1) => return Some(format!("1 note: {title}. Show it with {way_to_all}.")),
        ([], count) => {
            return Some(format!("{count} notes, such as \"{title}\". Show them with {way_to_all}."));
        }
        ([(group, last_seen)], _) => {
            with_last_seen(&format!("Group {group} has unread records and no members"), *last_seen)
        }
        (groups, _) => format!(
            "{} groups have unread records and no members: {}",
            groups.len(),
            first_few(groups.iter().map(|(group, last_seen)| with_last_seen(group, *last_seen)), ALIKE_MAX)
        ),
    };
    Some(format!("{summary}. Show {} with {way_to_all}.", counted(notes.len(), "note")))
}
