//! Answer of `kr doctor` and `kr explain`: each cause once, and each check whose findings have no known cause.
//!
//! People see one scale: error, warning and note. The commands decide the exit code and the next step.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use kr_health::checks::Finding;
use kr_health::{Cause, CauseKind, Data, Excused, Severity};
use kr_ops::facts::Gaps;
use kr_text::count::counted;

use super::TextStyle;
use super::answer::{Answer, Block, sentence};
use super::rows::cause::{ALIKE_MAX, severity_label};

/// Lines that two blocks can share in an answer of 24 lines. A single block gets all of them.
const BLOCK_LINES: usize = 16;

/// Cause, or all findings of one check.
pub(crate) struct DiagnosisEntry {
    /// Id of the cause or the check.
    id: &'static str,
    severity: Severity,
    title: String,
    /// Group in which the cause lies.
    group: Option<String>,
    /// Observations. Each can start with a name, so they keep their case.
    pub(crate) evidence: Vec<String>,
    steps: Vec<String>,
    /// False for a note that a healthy verdict may hide.
    pub(crate) needs_attention: bool,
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
        Self {
            id: first.check.id.name(),
            severity: first.severity(),
            title: first.check.title.to_owned(),
            group: None,
            evidence: symptoms.map(|symptom| format!("{}: {}", symptom.subject, symptom.evidence)).collect(),
            steps: fixes.into_iter().map(str::to_owned).collect(),
            needs_attention: first.severity() != Severity::Information,
        }
    }

    /// Returns the block. Only its evidence is shortened to fit.
    fn block(&self, lines_max: usize) -> Block {
        let (label, style) = severity_label(self.severity);
        let mut block = Block::new(label, style, &sentence(&self.title), Some(self.id));

        let room = lines_max.saturating_sub(1 + self.steps.len()).max(2);
        let shown_count = if self.evidence.len() > room { room - 1 } else { self.evidence.len() };
        let (shown, rest) = self.evidence.split_at(shown_count);
        shown.iter().for_each(|line| block.push_text(format!("- {line}")));
        if !rest.is_empty() {
            block.push_text(format!("- and {} more; show them with -v", rest.len()));
        }

        self.steps.iter().for_each(|step| block.push_sentence(step));
        block
    }
}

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
    /// True if the user has named a group.
    pub(crate) is_about_group: bool,
    /// Size of the cluster; `None` if too little was checked to call it healthy.
    pub(crate) cluster_size: Option<String>,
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

    /// Returns the answer without its next step.
    pub(crate) fn to_answer(&self) -> Answer {
        let mut entries: Vec<&DiagnosisEntry> = self.entries.iter().collect();
        entries.sort_by_key(|entry| (Reverse(entry.severity), !entry.needs_attention));
        let (urgent, notes) = entries.split_at(entries.partition_point(|entry| entry.needs_attention));

        let mut answer = self.verdict(urgent);
        answer.not_checked = self.not_checked();
        answer.blocks = match self.detail {
            DiagnosisDetail::WithoutNotes(_) => shortened_blocks(urgent),
            DiagnosisDetail::WithNotes => shortened_blocks(&entries),
            DiagnosisDetail::Full => entries.iter().map(|entry| entry.block(usize::MAX)).collect(),
        };

        let unclear_waits = &self.excused.unclear_waits;
        if matches!(self.detail, DiagnosisDetail::Full) {
            answer.remarks.extend(unclear_waits.describe_each().map(|line| sentence(&line)));
        } else {
            answer.remarks.extend(unclear_waits.describe().as_deref().map(sentence));
        }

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

    fn verdict(&self, urgent: &[&DiagnosisEntry]) -> Answer {
        let object = &self.object;
        if let Some(worst) = urgent.first() {
            let (style, state) = match worst.severity {
                Severity::Error | Severity::Blocker => (TextStyle::Bad, "Not healthy"),
                Severity::Warning | Severity::Information => (TextStyle::Warning, "Needs attention"),
            };
            let counts: Vec<String> = urgent
                .chunk_by(|one, other| one.severity == other.severity)
                .map(|alike| counted(alike.len(), &severity_label(alike[0].severity).0.to_lowercase()))
                .collect();
            return Answer::new(style, format!("{state}: {} for {object}", counts.join(" and ")));
        }

        if !self.unread().is_empty() {
            return Answer::new(
                TextStyle::Warning,
                format!("Health unknown: some data for {object} could not be read"),
            );
        }
        let unclear = self.excused.unclear_waits.subject();
        if self.is_about_group
            && let Some(group) = &unclear
        {
            return Answer::new(TextStyle::Warning, format!("Health unknown: {group} may be late"));
        }

        let exception = unclear.map(|groups| format!(", except possibly {groups}")).unwrap_or_default();
        if !self.excused.not_visible.is_empty() {
            return Answer::new(
                TextStyle::Plain,
                format!("No problems in the visible data for {object}{exception}"),
            );
        }
        match &self.cluster_size {
            Some(size) if self.not_checked().is_empty() && exception.is_empty() => {
                Answer::new(TextStyle::Good, format!("Healthy: {size}"))
            }
            _ => Answer::new(TextStyle::Plain, format!("No errors or warnings for {object}{exception}")),
        }
    }

    fn unread(&self) -> BTreeSet<Data> {
        let has_failure = |data: &Data| !self.gaps.failures(&[*data].into()).is_empty();
        self.needs.iter().copied().filter(has_failure).collect()
    }

    fn not_checked(&self) -> Vec<String> {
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

/// Returns a block for the first few entries of each kind, and one for the rest, which still names every group.
fn shortened_blocks(entries: &[&DiagnosisEntry]) -> Vec<Block> {
    let lines_max = BLOCK_LINES / entries.len().clamp(1, 2);
    let mut blocks = Vec::new();
    for alike in entries.chunk_by(|one, other| one.id == other.id && one.severity == other.severity) {
        let (first, rest) = alike.split_at(alike.len().min(ALIKE_MAX));
        blocks.extend(first.iter().map(|entry| entry.block(lines_max)));

        let Some(next) = rest.first() else { continue };
        let groups: Vec<&str> = rest.iter().filter_map(|entry| entry.group.as_deref()).collect();
        let names = if groups.is_empty() { String::new() } else { format!(": {}", groups.join(", ")) };
        let title = format!("{} more like this{names}. Show all with -v.", rest.len());
        let (label, style) = severity_label(next.severity);
        blocks.push(Block::new(label, style, &title, Some(next.id)));
    }
    blocks
}

/// Counts the notes, and quotes the most urgent one.
fn describe_notes(notes: &[&DiagnosisEntry], option: &str) -> Option<String> {
    let title = &notes.first()?.title;
    Some(match notes.len() {
        1 => format!("1 note: {title}. Show it with {option}."),
        count => format!("{count} notes, such as \"{title}\". Show them with {option}."),
    })
}
