//! Findings about a change. The type of a finding decides what happens, so no command decides that itself.
//!
//! | type | effect |
//! |---|---|
//! | note | printed; `--quiet` hides it |
//! | consequence | printed; needs a confirmation, or `--yes` in a script |
//! | mistake | refuses the change, also with `--yes`, unless `--unsafe` names it |
//! | incomplete | printed; the exit code is not 0 |
//!
//! [`crate::review`] derives most findings. A planner adds its own to [`crate::change::Intent::findings`], and a sender
//! reports those that arise later to the [`crate::observer::Observer`].

mod correction;
mod loss;
mod mistake;

use std::collections::BTreeMap;
use std::fmt::Display;

use kr_text::list::{first_few, remainder};
use kr_text::message::{Level, Message};

pub use self::correction::Correction;
pub use self::loss::Loss;
pub use self::mistake::{Mistake, Overrides};
use crate::subject::Subject;

/// Smallest number of objects with equal changes that share a line. Fewer names are worth their lines.
pub(crate) const FOLDED_MIN: usize = 4;

/// Maximum number of findings of one kind that are printed, unless they lose records.
const PRINTED_MAX: usize = 10;

/// Start of the keys of [`Finding::predicted`]. A saved plan that knows such keys also has this one.
const PREDICTED: &str = "predicted: ";

/// Start of the keys that name the target of a loss. A saved plan that knows such keys also has this one.
const OF_TARGET: &str = "predicted for: ";

/// Kinds of keys that the plans of earlier releases lack.
pub(crate) const KEY_KINDS: [&str; 2] = [PREDICTED, OF_TARGET];

/// Type of a finding.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FindingType {
    /// The finding is true and harmless.
    Note,
    /// The user has asked for the change, and it loses something.
    Consequence(Loss),
    /// There is evidence that the change does not do what its author wants.
    Mistake(Mistake),
    /// A part of the result is known to be missing.
    Incomplete,
}

impl FindingType {
    /// Returns the name of the type in JSON documents.
    pub fn name(self) -> &'static str {
        match self {
            Self::Note => "note",
            Self::Consequence(_) => "consequence",
            Self::Mistake(_) => "mistake",
            Self::Incomplete => "incomplete",
        }
    }

    /// Returns true if records are lost. No such finding is shortened or left out.
    pub fn loses_records(self) -> bool {
        matches!(
            self,
            Self::Consequence(Loss::Records | Loss::UnreadRecords) | Self::Mistake(Mistake::UnstatedLoss)
        )
    }

    /// Returns the id of a consequence or a mistake.
    pub fn id(self) -> Option<&'static str> {
        match self {
            Self::Consequence(loss) => Some(loss.id()),
            Self::Mistake(mistake) => Some(mistake.id()),
            Self::Note | Self::Incomplete => None,
        }
    }
}

/// Fact about a change that the user must learn. Texts are lower-case, without a full stop.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Finding {
    /// Type, which decides what happens.
    pub kind: FindingType,
    /// Description.
    pub text: String,
    /// Advice.
    pub hints: Vec<String>,
    /// Corrections of the command line that remove a mistake.
    pub corrections: Vec<Correction>,
    /// True if a row of the review has the same facts, so that a layout with the rows leaves the finding out.
    pub repeats_row: bool,
    /// Object that the text is about, and the statement about it. Findings with the same statement can share a line.
    pub(crate) subject: Option<(Subject, String)>,
    /// Identities of the harm in a saved plan, without the figures that change by themselves. Saved plans contain them,
    /// so a finding whose text changes must keep its key.
    pub(crate) keys: Vec<String>,
}

impl Finding {
    /// Creates a finding that is true and harmless.
    pub fn note(text: impl Into<String>) -> Self {
        Self::new(FindingType::Note, text.into()).unsaved()
    }

    /// Creates a finding about a loss that the user has asked for. Its text is its key in a saved plan.
    pub fn consequence(loss: Loss, text: impl Into<String>) -> Self {
        Self::new(FindingType::Consequence(loss), text.into())
    }

    /// Creates a finding that refuses the change. Its text is its key in a saved plan.
    pub fn mistake(mistake: Mistake, text: impl Into<String>) -> Self {
        let finding = Self::new(FindingType::Mistake(mistake), text.into());
        // A saved plan cannot acquire a wrong name or value later.
        if mistake.is_wrong_input() { finding.unsaved() } else { finding }
    }

    /// Creates a finding about a missing part of the result.
    pub fn incomplete(text: impl Into<String>) -> Self {
        Self::new(FindingType::Incomplete, text.into()).unsaved()
    }

    fn new(kind: FindingType, text: String) -> Self {
        Self {
            kind,
            keys: vec![text.clone()],
            text,
            hints: Vec::new(),
            corrections: Vec::new(),
            repeats_row: false,
            subject: None,
        }
    }

    /// Names the object that the text is about. `statement` has all that the text says about it.
    #[must_use]
    pub(crate) fn about(self, subject: Subject, statement: impl ToString) -> Self {
        Self { subject: Some((subject, statement.to_string())), ..self }
    }

    /// Adds advice. The advice to use `--unsafe` is added when a mistake is refused.
    #[must_use]
    pub fn hint(mut self, hint: impl Into<String>) -> Self {
        self.hints.push(hint.into());
        self
    }

    /// Adds the correction of a word. Its advice is the hint if the command line does not have that word.
    #[must_use]
    pub fn corrected(mut self, correction: Correction) -> Self {
        self.hints.push(correction.advice());
        self.corrections.push(correction);
        self
    }

    /// Marks harm that comes and goes by itself, so that a saved plan need not have it.
    #[must_use]
    pub fn unsaved(self) -> Self {
        Self { keys: Vec::new(), ..self }
    }

    /// Sets the key of a finding whose text has figures that change by themselves.
    #[must_use]
    pub(crate) fn keyed(self, key: String) -> Self {
        if self.kind == FindingType::Note { self } else { Self { keys: vec![key], ..self } }
    }

    /// Marks a finding that release 0.4.0 did not know, so that the plans which it saved need not have it.
    #[must_use]
    pub fn predicted(mut self) -> Self {
        self.keys.iter_mut().for_each(|key| key.insert_str(0, PREDICTED));
        self
    }

    /// Marks the same loss in several targets. A saved plan accepts it only for its own targets.
    #[must_use]
    pub(crate) fn for_targets(self, key: String, targets: &[impl Display]) -> Self {
        let mut keys: Vec<String> =
            targets.iter().map(|target| format!("{OF_TARGET}{target}: {key}")).collect();
        keys.push(key);
        Self { keys, ..self }
    }

    /// Returns the level at which the finding is printed if the change goes on.
    pub fn level(&self) -> Level {
        match self.kind {
            FindingType::Note => Level::Note,
            FindingType::Consequence(Loss::RequestedSkip) => Level::Statement,
            FindingType::Consequence(_) | FindingType::Mistake(_) => Level::Warning,
            FindingType::Incomplete => Level::Error,
        }
    }
}

/// Returns the lines for findings of one kind: the first findings, the number of the others, and each of their hints once.
pub fn messages(findings: &[Finding]) -> Vec<Message> {
    let mut printed = fold(findings);
    let beyond_limit = printed.len().min(PRINTED_MAX)..;
    let others = Vec::from_iter(printed.extract_if(beyond_limit, |finding| !finding.kind.loses_records()));

    let mut messages: Vec<Message> =
        printed.iter().map(|finding| finding.level().message(&finding.text)).collect();
    if let Some((first_other, more)) = others.first().zip(remainder(others.len())) {
        messages.push(first_other.level().message(format!("{more} of this kind")));
    }

    // The user has overridden a mistake that is printed, and needs no correction.
    for finding in printed.iter().filter(|finding| !matches!(finding.kind, FindingType::Mistake(_))) {
        let level = if finding.level().is_optional() { Level::Tip } else { Level::Hint };
        for hint in finding.hints.iter().map(|hint| level.message(hint)) {
            if !messages.contains(&hint) {
                messages.push(hint);
            }
        }
    }
    messages
}

/// Merges many findings that make the same statement about different objects.
fn fold(findings: &[Finding]) -> Vec<Finding> {
    let mut by_statement: BTreeMap<_, Vec<(usize, &str)>> = BTreeMap::new();
    for (index, finding) in findings.iter().enumerate() {
        if let Some((subject, statement)) = &finding.subject {
            let key = (subject.noun, statement, finding.kind.id(), &finding.hints);
            by_statement.entry(key).or_default().push((index, &subject.name));
        }
    }

    let mut kept = Vec::from_iter(findings.iter().cloned().map(Some));
    for equal in by_statement.values().filter(|equal| equal.len() >= FOLDED_MIN) {
        let others = &equal[1..];
        others.iter().for_each(|(index, _)| kept[*index] = None);
        if let Some(first) = &mut kept[equal[0].0] {
            let named_max = if first.kind.loses_records() { others.len() } else { FOLDED_MIN - 1 };
            first.text +=
                &format!("; the same for {}", first_few(others.iter().map(|(_, name)| name), named_max));
        }
    }
    kept.into_iter().flatten().collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equal_findings_about_many_objects_share_a_line() {
        let lines = |count: usize| {
            let finding = |name: String| {
                Finding::note(format!("topic {name}: is compacted"))
                    .about(Subject::topic(name), "is compacted")
            };
            let mut findings = Vec::from_iter((0..count).map(|number| finding(format!("t{number}"))));
            findings.push(Finding::note("t9: is empty"));
            Vec::from_iter(messages(&findings).iter().map(ToString::to_string))
        };

        assert_eq!(
            lines(6),
            ["note: topic t0: is compacted; the same for t1, t2, t3 and 2 more", "note: t9: is empty"]
        );
        assert_eq!(lines(3).len(), 4);
    }

    #[test]
    fn every_object_that_loses_records_is_named_whole() {
        let finding = |number: usize| {
            let group = format!("eu billing {number}.");
            // The first findings make the same statement, and the others differ.
            let statement = number.max(PRINTED_MAX);
            Finding::consequence(Loss::UnreadRecords, &group).about(Subject::new("group", group), statement)
        };
        let findings = Vec::from_iter((0..3 * PRINTED_MAX).map(finding));

        let printed: String = messages(&findings).iter().map(ToString::to_string).collect();

        assert!(findings.iter().all(|finding| printed.contains(&finding.text)), "{printed}");
    }

    #[test]
    fn findings_beyond_the_limit_are_counted_and_share_their_hint() {
        let finding = |number: usize| Finding::incomplete(number.to_string()).hint("try again");
        let findings: Vec<Finding> = (0..PRINTED_MAX + 3).map(finding).collect();

        let lines: Vec<String> = messages(&findings).iter().map(ToString::to_string).collect();

        assert_eq!(
            lines[PRINTED_MAX - 1..],
            ["error: 9", "error: and 3 more of this kind", "hint: try again"]
        );
    }

    #[test]
    fn quiet_hides_only_notes() {
        let mut findings = vec![Finding::incomplete("")];
        findings.extend(Loss::ALL.map(|loss| Finding::consequence(loss, "")));
        findings.extend(Mistake::ALL.map(|mistake| Finding::mistake(mistake, "")));

        assert!(findings.iter().all(|finding| !finding.level().is_optional()));
        assert!(Finding::note("").level().is_optional());
    }
}
