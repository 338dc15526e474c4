//! The form in which a command answers a question about a cluster: the verdict, what to do, what was not checked, and one
//! next command.
//!
//! The whole answer goes to stdout. It replaces the usual view of a report; all other formats, and options such as
//! `--columns`, get the items of that report.

pub(crate) use kr_text::sentence::sentence;

use super::{Page, Table, TextStyle};

/// Columns for the name of a field in a block.
const FIELD_WIDTH: usize = 10;

/// Answer for people. Its parts are written in the order of these fields.
#[derive(Debug, Default)]
pub(crate) struct Answer {
    verdict: String,
    style: TextStyle,
    /// Measured times of the object of the question. Their labels do not indent the findings.
    pub(crate) times: Vec<(&'static str, String)>,
    /// Labelled facts about the object of the question.
    pub(crate) facts: Vec<(&'static str, String)>,
    /// Findings, worst first.
    pub(crate) blocks: Vec<Block>,
    /// Measurements behind the findings.
    pub(crate) tables: Vec<Table>,
    /// Sentences about what was left out or assumed.
    pub(crate) remarks: Vec<String>,
    /// Subjects that were not checked, each with the option that adds it.
    pub(crate) not_checked: Vec<String>,
    /// Next step, with its command in backticks.
    pub(crate) next: Option<String>,
}

/// One finding, or one step.
#[derive(Debug)]
pub(crate) struct Block {
    label: String,
    style: TextStyle,
    lines: Vec<BlockLine>,
}

#[derive(Debug)]
enum BlockLine {
    /// Text that a terminal wraps.
    Prose(String),
    /// Text to copy.
    Verbatim(String),
    /// Text that a terminal wraps beside its name.
    Field(&'static str, String),
    /// Command of a step, aligned with the fields.
    Command(String),
}

impl Answer {
    /// Creates an answer that has only its first line.
    pub(crate) fn new(style: TextStyle, verdict: impl Into<String>) -> Self {
        Self { verdict: verdict.into(), style, ..Self::default() }
    }

    /// Returns the number of lines before a terminal wraps them.
    pub(crate) fn line_count(&self) -> usize {
        let mut page = Page::new(false);
        self.write(&mut page);
        page.into_text().lines().count()
    }

    /// Writes the answer to a page.
    pub(crate) fn write(&self, page: &mut Page) {
        let labels = self.facts.iter().map(|(label, _)| label.len());
        let indent = labels.chain(self.blocks.iter().map(|block| block.label.len())).max().unwrap_or(0) + 2;
        page.styled_line(&self.verdict, self.style);

        if !self.times.is_empty() {
            page.gap();
            page.fields(self.times.clone());
        }
        if !self.facts.is_empty() {
            page.gap();
        }
        for (label, text) in &self.facts {
            page.paragraph(&format!("{label:indent$}"), TextStyle::Faint, text);
        }
        for block in &self.blocks {
            page.gap();
            block.write(&block.lines, indent, page);
        }
        for table in &self.tables {
            page.gap();
            page.table(table);
        }

        if !self.remarks.is_empty() || !self.not_checked.is_empty() || self.next.is_some() {
            page.gap();
        }
        for remark in &self.remarks {
            page.paragraph("", TextStyle::Plain, remark);
        }
        if !self.not_checked.is_empty() {
            page.paragraph("Not checked: ", TextStyle::Plain, &format!("{}.", self.not_checked.join("; ")));
        }
        if let Some(next) = &self.next {
            page.paragraph("Next: ", TextStyle::Heading, next);
        }
    }
}

impl Block {
    /// Creates a block whose first line states the problem. The id of its check ends that line.
    pub(crate) fn new(label: impl Into<String>, style: TextStyle, title: &str, check: Option<&str>) -> Self {
        let id = check.map(|id| format!("  [{id}]")).unwrap_or_default();
        Self { label: label.into(), style, lines: vec![BlockLine::Prose(format!("{title}{id}"))] }
    }

    /// Adds a line of text as it is. Use this for text that can start with a name.
    pub(crate) fn push_text(&mut self, text: impl Into<String>) {
        self.lines.push(BlockLine::Prose(text.into()));
    }

    /// Adds a message as a sentence.
    pub(crate) fn push_sentence(&mut self, message: &str) {
        self.push_text(sentence(message));
    }

    /// Adds a command or a line of a file, which is never wrapped.
    pub(crate) fn push_verbatim(&mut self, line: impl Into<String>) {
        self.lines.push(BlockLine::Verbatim(line.into()));
    }

    /// Adds a message as a sentence, after a name of up to eight characters.
    pub(crate) fn push_field(&mut self, name: &'static str, message: &str) {
        self.lines.push(BlockLine::Field(name, sentence(message)));
    }

    /// Adds the command of a step as a field that is never wrapped.
    pub(crate) fn push_command(&mut self, command: String) {
        self.lines.push(BlockLine::Command(command));
    }

    /// Writes the block outside an answer, after a blank line.
    pub(crate) fn write_alone(&self, page: &mut Page) {
        page.gap();
        self.write(&self.lines, self.label.len() + 2, page);
    }

    /// Writes only the first line.
    pub(crate) fn write_title(&self, page: &mut Page) {
        self.write(&self.lines[..1], self.label.len() + 2, page);
    }

    fn write(&self, lines: &[BlockLine], indent: usize, page: &mut Page) {
        for (index, line) in lines.iter().enumerate() {
            let (label, style) = if index == 0 { (&*self.label, self.style) } else { ("", TextStyle::Plain) };
            match line {
                BlockLine::Prose(text) => page.paragraph(&format!("{label:indent$}"), style, text),
                BlockLine::Field(name, text) => {
                    page.paragraph(&format!("{label:indent$}{name:FIELD_WIDTH$}"), TextStyle::Faint, text);
                }
                BlockLine::Command(text) => {
                    let line = format!("{label:indent$}{:FIELD_WIDTH$}{text}", "Run");
                    page.styled_line(&line, TextStyle::Heading);
                }
                BlockLine::Verbatim(text) => page.line(&format!("{label:indent$}  {text}")),
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn text(width: Option<u16>) -> String {
        let mut block = Block::new("Blocker", TextStyle::Bad, "A broker is too old.", Some("V01"));
        block.push_sentence("upgrade it, and run `kr wait --for isr-full`");
        let mut answer = Answer::new(TextStyle::Bad, "NOT READY");
        answer.blocks.push(block);
        answer.next = Some("`kr doctor`".to_owned());

        let mut page = Page { width, ..Page::new(false) };
        answer.write(&mut page);
        page.into_text()
    }

    #[test]
    fn terminal_wraps_a_block_below_its_label_and_keeps_commands_whole() {
        let lines = [
            "NOT READY",
            "",
            "Blocker  A broker is too old.  [V01]",
            "         Upgrade it, and run",
            "         `kr wait --for isr-full`.",
            "",
            "Next: `kr doctor`",
        ];
        assert_eq!(text(Some(40)).lines().collect::<Vec<_>>(), lines);
        assert!(text(None).contains("and run `kr wait"));
    }
}
