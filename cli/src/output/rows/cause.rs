//! Causes of problems, as `kr doctor`, `kr pulse` and `kr explain` print them.

use kr_health::{Cause, CauseKind, Effects, Severity};
use schemars::JsonSchema;
use serde::Serialize;

use crate::output::answer::sentence;
use crate::output::{Page, TextStyle};

/// Number of similar causes after which people see only their number or names.
pub(crate) const ALIKE_MAX: usize = 3;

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
    #[serde(skip)]
    level: Severity,
    /// Kind and id of a group that a shortened list must still name.
    #[serde(skip)]
    named_group: Option<(CauseKind, String)>,
}

impl From<&Cause> for CauseRow {
    fn from(cause: &Cause) -> Self {
        let group = if cause.kind.is_of_group() { cause.scope.groups.first() } else { None };
        Self {
            cause: cause.kind.name(),
            severity: cause.severity.short_name(),
            target: cause.target.clone(),
            title: cause.title.clone(),
            evidence: cause.evidence.clone(),
            effects: cause.effects,
            next: cause.next.clone(),
            explains: None,
            level: cause.severity,
            named_group: group.map(|id| (cause.kind, id.to_string())),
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

    /// Returns true if [`write_group_names`] names the cause.
    pub fn is_always_named(&self) -> bool {
        self.named_group.is_some()
    }

    /// Writes the severity and the title.
    pub fn write_title(&self, page: &mut Page) {
        write_headline(self.level, &sentence(&self.title), page);
    }

    /// Writes the cause as a paragraph.
    pub fn write_paragraph(&self, page: &mut Page) {
        page.gap();
        self.write_title(page);
        let steps = self.next.iter().map(|step| format!("-> {step}"));
        for line in self.effects.describe().into_iter().chain(self.evidence.iter().cloned()).chain(steps) {
            page.line(&format!("  {line}"));
        }
    }
}

/// Returns the word that people see for a severity, with its style. Notes have no colour.
pub(crate) fn severity_label(severity: Severity) -> (&'static str, TextStyle) {
    match severity {
        Severity::Information => ("Note", TextStyle::Plain),
        Severity::Warning => ("Warning", TextStyle::Warning),
        Severity::Error | Severity::Blocker => ("Error", TextStyle::Bad),
    }
}

/// Writes a severity and a title.
pub fn write_headline(severity: Severity, title: &str, page: &mut Page) {
    let (label, style) = severity_label(severity);
    page.styled_line(&format!("{label}  {title}"), style);
}

/// Returns the rows that people see: one for each cause.
pub fn for_people(causes: &[CauseRow]) -> Vec<&CauseRow> {
    causes.iter().filter(|cause| cause.explains.is_none()).collect()
}

/// Writes a paragraph for each cause.
pub fn write_all(causes: &[CauseRow], page: &mut Page) {
    for_people(causes).iter().for_each(|cause| cause.write_paragraph(page));
}

/// Like [`write_all`], but only the first few of each kind get a paragraph.
pub fn write_first(causes: &[CauseRow], page: &mut Page) {
    for alike in for_people(causes).chunk_by(|one, other| are_alike(one, other)) {
        let (first, rest) = alike.split_at(alike.len().min(ALIKE_MAX));
        first.iter().for_each(|cause| cause.write_paragraph(page));

        let Some(next) = rest.first() else { continue };
        page.gap();
        if next.is_always_named() {
            write_group_names(rest, page);
            page.line("  -> `kr explain -v` has the details");
        } else {
            page.line(&format!("and {} more like this; `kr explain -v` lists all", rest.len()));
        }
    }
}

/// Names all groups, in one line for each kind of cause. Even a note may be about a service that has died.
pub fn write_group_names(causes: &[&CauseRow], page: &mut Page) {
    for alike in causes.chunk_by(|one, other| are_alike(one, other)) {
        let first = alike[0];
        let Some((kind, first_id)) = &first.named_group else { continue };
        let ids: Vec<&str> =
            alike.iter().filter_map(|cause| Some(cause.named_group.as_ref()?.1.as_str())).collect();
        let names = ids.join(", ");

        let title = match kind {
            _ if alike.len() == 1 => first.title.clone(),
            CauseKind::LateGroup => format!("{} late groups: {names}", ids.len()),
            CauseKind::StoppedGroup => format!("{} groups without members: {names}", ids.len()),
            _ => format!("{} groups with the cause {}: {names}", ids.len(), kind.name()),
        };
        write_headline(first.level, &sentence(&title), page);

        // This advice has the command that declares a limit.
        if *kind == CauseKind::StoppedGroup {
            first.next.iter().for_each(|step| page.line(&format!("  -> {first_id}: {step}")));
        }
    }
}

fn are_alike(one: &CauseRow, other: &CauseRow) -> bool {
    one.cause == other.cause && one.level == other.level
}
