//! The one layout of a change: in `kr diff`, in a dry run, in the question and in the result.
//!
//! ```text
//! Would create 1 topic, change 100 topics in context "prod"
//!
//! + shop.refunds                         6 partitions, 3 replicas
//! ~ 100 topics, logs.t001 ... logs.t100  retention.ms 7d (default) -> 3d
//!
//! warning: retention.ms of 100 topics: older records will be deleted
//! ```
//! It replaces the usual view of a report. All other formats get the items, with exact numbers.

use kr_ops::finding::{self, Finding};
use kr_ops::review::row::{self, ReviewLine, ReviewRow, Sign};
use kr_text::list::remainder;
use kr_text::message::{Level, Message};
use unicode_width::UnicodeWidthStr;

use super::{Page, TextStyle};

/// Maximum width to which names are padded. A longer name would push the changes of all lines out of sight.
const LABEL_WIDTH_MAX: usize = 48;

/// Description of a change for people. Its parts are written in the order of these fields.
#[derive(Clone, Debug, Default)]
pub(crate) struct ChangeSummary {
    /// First line; empty in the dialog of the TUI, which has its own.
    pub(crate) headline: String,
    /// Changes of single objects.
    pub(crate) rows: Vec<ReviewRow>,
    /// Further details, one line each.
    pub(crate) effects: Vec<String>,
    /// Findings, with one list for each kind.
    pub(crate) findings: Vec<Vec<Finding>>,
    /// Errors and other remarks after the findings.
    pub(crate) remarks: Vec<Message>,
    /// Next step, with its command in backticks.
    pub(crate) next: Option<String>,
    /// True to give each object its own line.
    pub(crate) lists_all: bool,
    /// Maximum number of lines with objects, besides those that lose records.
    pub(crate) lines_max: Option<usize>,
}

impl ChangeSummary {
    /// Writes the summary, with `table` before the rows.
    pub(crate) fn write(&self, page: &mut Page, table: Option<&dyn Fn(&mut Page)>) {
        if !self.headline.is_empty() {
            page.styled_line(&self.headline, TextStyle::Heading);
        }
        if let Some(table) = table {
            page.gap();
            table(page);
        }

        let lines = self.body();
        if !lines.is_empty() {
            page.gap();
        }
        lines.iter().for_each(|(line, style)| page.styled_line(line, *style));

        let messages = self.messages();
        if !messages.is_empty() {
            page.gap();
        }
        for message in messages {
            page.styled_line(&message.to_string(), style_of_level(message.level));
        }

        if let Some(next) = &self.next {
            page.gap();
            page.paragraph("Next: ", TextStyle::Heading, next);
        }
    }

    /// Returns the lines of the objects, and then those of the effects.
    pub(crate) fn body(&self) -> Vec<(String, TextStyle)> {
        let mut lines = self.lines();
        let beyond_limit = lines.len().min(self.lines_max.unwrap_or(usize::MAX))..;
        let omitted = lines.extract_if(beyond_limit, |line| !line.loses_records).count();

        let mut body = aligned(&lines);
        body.extend(remainder(omitted).map(|more| (format!("  {more}; -v lists all"), TextStyle::Plain)));
        // Without a gap, an effect would seem to belong to the last object.
        if lines.len() > 1 && !self.effects.is_empty() {
            body.push((String::new(), TextStyle::Plain));
        }
        body.extend(self.effects.iter().map(|effect| (format!("  {effect}"), TextStyle::Plain)));
        body
    }

    /// Returns the findings that the rows do not have, and the remarks.
    pub(crate) fn messages(&self) -> Vec<Message> {
        let new = |of_kind: &Vec<Finding>| {
            let mut findings = of_kind.clone();
            findings.retain(|finding| !finding.repeats_row);
            finding::messages(&findings)
        };
        self.findings.iter().flat_map(new).chain(self.remarks.iter().cloned()).collect()
    }

    /// Removes the findings and the remarks, and returns their messages.
    pub(crate) fn take_messages(&mut self) -> Vec<Message> {
        let messages = self.messages();
        self.findings.clear();
        self.remarks.clear();
        messages
    }

    /// Returns one line for each object, or for objects with equal changes.
    pub(super) fn lines(&self) -> Vec<ReviewLine<'_>> {
        if self.lists_all { row::by_object(&self.rows) } else { row::fold(&self.rows) }
    }
}

/// Formats lines with their changes in one column.
pub(super) fn aligned(lines: &[ReviewLine<'_>]) -> Vec<(String, TextStyle)> {
    let with_detail = lines.iter().filter(|line| !line.detail.is_empty());
    let widths = with_detail.map(|line| line.label().width());
    let width = widths.filter(|width| *width <= LABEL_WIDTH_MAX).max().unwrap_or(0);

    let format = |line: &ReviewLine<'_>| {
        let text = format!("{} {:width$}  {}", line.sign.symbol(), line.label(), line.detail);
        (text.trim_end().to_owned(), style_of_sign(line.sign))
    };
    lines.iter().map(format).collect()
}

fn style_of_sign(sign: Sign) -> TextStyle {
    match sign {
        Sign::Create => TextStyle::Good,
        Sign::Change | Sign::Keep => TextStyle::Plain,
        Sign::Delete => TextStyle::Bad,
    }
}

fn style_of_level(level: Level) -> TextStyle {
    match level {
        Level::Error => TextStyle::Bad,
        Level::Warning => TextStyle::Warning,
        Level::Status | Level::Note | Level::Tip | Level::Statement | Level::Hint => TextStyle::Plain,
    }
}
