//! Hint of the list commands for a name or pattern that matches nothing. An empty list is not an error.

use super::Context;
use crate::output::options::Format;

/// Meaning of the name that a list command was given.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Matching {
    Exact,
    Prefix,
    Regex,
    /// `*` stands for any text.
    Wildcard,
}

impl Matching {
    /// Returns the meaning that `--regex` and `--prefix` select.
    pub(crate) fn from_options(regex: bool, prefix: bool) -> Self {
        match (regex, prefix) {
            (true, _) => Self::Regex,
            (false, true) => Self::Prefix,
            (false, false) => Self::Exact,
        }
    }
}

/// Returns the hint for a literal name that contains `*`.
pub(crate) fn wildcard_hint(noun: &str) -> String {
    format!("* is not a wildcard; to select several {noun}s, use --prefix or --regex")
}

impl Context {
    /// Says that a name matched nothing in the list that was just shown, and how to match more.
    pub(crate) fn note_unmatched(&mut self, noun: &str, name: &str, matching: Matching) {
        // Programs read the other formats, in which an empty list needs no explanation.
        if !matches!(self.view.format, Format::Table | Format::Wide | Format::Name) {
            return;
        }

        let (verb, advice) = match matching {
            Matching::Exact => ("is named", "for a pattern, use --prefix or --regex"),
            Matching::Prefix => ("starts with", "for other patterns, use --regex"),
            Matching::Regex => ("matches", "--regex must match the whole name, and .* stands for any text"),
            Matching::Wildcard => {
                ("matches", "a pattern must match the whole name, and * stands for any text")
            }
        };
        let visible = if self.ui.incomplete.is_empty() { "" } else { "visible " };
        self.tip(format!("no {visible}{noun} {verb} \"{name}\"; {advice}"));
    }
}
