//! Text output for people, built from headings, labelled values and tables. All text is escaped.
//!
//! The parts are kept until the end because `--columns`, `--sort-by` and the width of the terminal affect the tables
//! ([`super::arrange`]).

use schemars::generate::SchemaSettings;
use schemars::{JsonSchema, Schema};
use serde::Serialize;
use serde_json::Value;
use unicode_width::UnicodeWidthStr;

use super::escape::escape;
use super::{Table, TextStyle};

/// Output of a command for people.
#[derive(Debug)]
pub struct Page {
    pub(super) parts: Vec<PagePart>,
    pub(super) coloured: bool,
    /// Width of the terminal in columns. If `None`, tables are not fitted to a width.
    pub(super) width: Option<u16>,
    pub(super) no_headers: bool,
    /// True if the page is only written to get [`Self::csv`].
    pub(super) is_for_csv: bool,
    /// True if parts of the result are unknown.
    pub(super) is_incomplete: bool,
    /// True if the user has asked for the usual view, which may leave parts out.
    pub(super) is_plain: bool,
    /// Rows that CSV and TSV show instead of the items.
    pub(super) csv: Option<CsvRows>,
}

/// Rows as JSON objects, with the schema that names their fields.
#[derive(Debug)]
pub(super) struct CsvRows {
    pub(super) schema: Schema,
    pub(super) values: serde_json::Result<Vec<Value>>,
}

/// A part of a page.
#[derive(Debug)]
pub(super) enum PagePart {
    /// Formatted lines.
    Text(String),
    /// Text after a label, which a terminal wraps at the indentation of its first word.
    Paragraph {
        label: String,
        indent: usize,
        text: String,
    },
    /// A title.
    Heading(String),
    /// A blank line between two parts.
    Gap,
    Table(Table),
}

impl Page {
    /// Creates an empty page.
    pub fn new(coloured: bool) -> Self {
        Self {
            parts: Vec::new(),
            coloured,
            width: None,
            no_headers: false,
            is_for_csv: false,
            is_incomplete: false,
            is_plain: false,
            csv: None,
        }
    }

    /// Returns true if a warning says that parts of the result are unknown.
    pub fn is_incomplete(&self) -> bool {
        self.is_incomplete
    }

    /// Adds a title on its own line, with a blank line before it unless it is the first part.
    pub fn heading(&mut self, title: &str) {
        self.gap();
        self.parts
            .push(PagePart::Heading(TextStyle::Heading.paint(&escape(title), self.coloured).into_owned()));
    }

    /// Adds a line of text.
    pub fn line(&mut self, line: &str) {
        self.parts.push(PagePart::Text(format!("{}\n", escape(line))));
    }

    /// Adds a line of text in a style.
    pub fn styled_line(&mut self, line: &str, style: TextStyle) {
        self.parts.push(PagePart::Text(format!("{}\n", style.paint(&escape(line), self.coloured))));
    }

    /// Adds text after a label. In a terminal, the text wraps beside the label.
    pub fn paragraph(&mut self, label: &str, style: TextStyle, text: &str) {
        let indent = label.width();
        let label = style.paint(&escape(label), self.coloured).into_owned();
        self.parts.push(PagePart::Paragraph { label, indent, text: escape(text).into_owned() });
    }

    /// Adds a blank line, unless the page is empty.
    pub fn gap(&mut self) {
        if !self.parts.is_empty() {
            self.parts.push(PagePart::Gap);
        }
    }

    /// Adds labelled values, one per line and aligned.
    pub fn fields(&mut self, fields: impl AsRef<[(&'static str, String)]>) {
        let fields = fields.as_ref();
        let width = fields.iter().map(|(label, _)| label.width()).max().unwrap_or(0);
        let mut text = String::new();
        for (label, value) in fields {
            let blanks = " ".repeat(width - label.width() + 2);
            let label = TextStyle::Faint.paint(label, self.coloured);
            let line = format!("{label}{blanks}{}", escape(value));
            text.push_str(line.trim_end());
            text.push('\n');
        }
        self.parts.push(PagePart::Text(text));
    }

    /// Adds a table.
    pub fn table(&mut self, table: &Table) {
        self.parts.push(PagePart::Table(table.clone()));
    }

    /// Adds a table, or the text `nothing` if the table is empty.
    pub fn table_or(&mut self, table: &Table, nothing: &str) {
        if table.is_empty() { self.line(nothing) } else { self.table(table) }
    }

    /// Sets the rows of CSV and TSV. Commands whose table has several rows per item call this, so that both have the same
    /// rows.
    pub fn csv_rows<T: Serialize + JsonSchema>(&mut self, rows: impl IntoIterator<Item = T>) {
        if self.is_for_csv {
            let schemas = SchemaSettings::draft2020_12().for_serialize().into_generator();
            let values = rows.into_iter().map(serde_json::to_value).collect();
            self.csv = Some(CsvRows { schema: schemas.into_root_schema_for::<T>(), values });
        }
    }

    /// Returns the number of columns that tables may fill, or `None` if the output is not a terminal.
    pub fn terminal_width(&self) -> Option<usize> {
        self.width.map(usize::from)
    }

    /// Returns true if nothing should be left out to save room.
    pub fn shows_all(&self) -> bool {
        !self.is_plain
    }

    /// Adds what `write` writes, unless the page would then exceed a screen of this size. Returns true if it fits.
    pub fn write_within(&mut self, lines: usize, columns: usize, write: impl FnOnce(&mut Self)) -> bool {
        let before = self.parts.len();
        write(self);

        let height = |part: &PagePart| match part {
            PagePart::Text(text) => text.lines().map(|line| line.width().div_ceil(columns).max(1)).sum(),
            PagePart::Paragraph { indent, text, .. } => wrap(text, columns.saturating_sub(*indent)).len(),
            PagePart::Heading(_) | PagePart::Gap => 1,
            PagePart::Table(table) => table.lay_out(false, None, true).lines().count(),
        };
        let fits = self.parts.iter().map(height).sum::<usize>() <= lines;
        if !fits {
            self.parts.truncate(before);
        }
        fits
    }

    /// Returns the text of the whole page.
    pub fn into_text(self) -> String {
        let mut text = String::new();
        for part in self.parts {
            match part {
                PagePart::Text(lines) => text.push_str(&lines),
                PagePart::Paragraph { label, indent, text: words } => {
                    let room = self.width.map_or(usize::MAX, usize::from).saturating_sub(indent);
                    let lines = wrap(&words, room).join(&format!("\n{:indent$}", ""));
                    text.extend([&label, &lines, "\n"]);
                }
                PagePart::Heading(title) => text.extend([title.as_str(), "\n"]),
                PagePart::Gap => text.push('\n'),
                PagePart::Table(table) => {
                    let lines = table.lay_out(self.coloured, self.width, !self.no_headers);
                    // A long list is usually the first part, and then needs no copy.
                    if text.is_empty() {
                        text = lines;
                    } else {
                        text.push_str(&lines);
                    }
                }
            }
        }
        text
    }
}

/// Breaks a text at blanks. A command in backticks stays on one line, so that it can be copied.
fn wrap(text: &str, width: usize) -> Vec<String> {
    let mut is_command = false;
    let words = text.split(|c| {
        is_command ^= c == '`';
        c == ' ' && !is_command
    });

    let mut lines: Vec<String> = Vec::new();
    for word in words {
        match lines.last_mut() {
            Some(line) if word.is_empty() || line.width() + word.width() < width => line.extend([" ", word]),
            _ => lines.push(word.to_owned()),
        }
    }
    lines
}
