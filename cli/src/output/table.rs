//! Table of aligned columns: a line of headings, one line per row, two blanks between columns, no frame.
//!
//! ```text
//! NAME    PARTITIONS  REPLICAS
//! orders           6         3
//! ```
//! Every cell is escaped when it is created, so its width is the width on the screen. comfy-table draws the tables for a
//! terminal. If one is too wide, cells are wrapped, and the text after a few lines is replaced by `…`. Tables for a pipe
//! and very long tables that fit are written line by line, which is faster and cuts nothing.

use std::borrow::Cow;
use std::cmp::Ordering;
use std::fmt::{Display, Write as _};
use std::sync::Arc;

use comfy_table::{CellAlignment, ColumnConstraint, ContentArrangement, Row, Width, presets};
use compact_str::{CompactString, format_compact};
use kr_ops::manifest::config_value::show_value;
use kr_text::local_time::show_time;
use serde_json::{Map, Value};
use unicode_width::UnicodeWidthStr;

use super::TextStyle;
use super::escape::escape;
use super::options::normal;
use super::text_order::compare_texts;
use crate::output::hint::{Target, is_advice};

/// Maximum number of lines of a row on a terminal.
const ROW_MAX_LINES: usize = 4;

/// Maximum number of rows that comfy-table draws if the table fits the terminal.
const DRAWN_ROWS_MAX: usize = 1000;

/// Number of blanks between two columns.
const GAP: usize = 2;

/// Table cell: escaped text with its style and alignment.
#[derive(Clone, Debug)]
pub struct Cell {
    /// Most cells of a large table have a few digits, which this type stores without an allocation.
    text: CompactString,
    /// Text for programs, if it differs: the text before it was escaped, or the word of its JSON field.
    original: Option<Box<str>>,
    style: TextStyle,
    to_the_right: bool,
    /// True if the text says what was done: `deleted`.
    is_done: bool,
    /// True for a date with its time, which never wraps.
    is_time: bool,
}

impl Cell {
    /// Creates a left-aligned cell with text.
    pub fn text(text: impl AsRef<str>) -> Self {
        Self::from_unescaped(CompactString::new(text.as_ref()))
    }

    fn from_unescaped(text: CompactString) -> Self {
        match escape(&text) {
            Cow::Borrowed(_) => Self::escaped(text),
            Cow::Owned(escaped) => {
                Self { original: Some(text.as_str().into()), ..Self::escaped(escaped.into()) }
            }
        }
    }

    fn escaped(text: CompactString) -> Self {
        Self {
            text,
            original: None,
            style: TextStyle::Plain,
            to_the_right: false,
            is_done: false,
            is_time: false,
        }
    }

    /// Creates a cell that says what a command did, such as `deleted`. In a dry run it becomes `would be deleted`.
    pub fn done(verb: &str) -> Self {
        Self { is_done: true, ..Self::text(verb) }
    }

    /// Creates a right-aligned cell with a number.
    pub fn number(number: impl Display) -> Self {
        Self { to_the_right: true, ..Self::escaped(format_compact!("{number}")) }
    }

    /// Creates a cell with a number, or with `-` if it is unknown.
    pub fn maybe(number: Option<impl Display>) -> Self {
        number.map_or_else(|| Self { to_the_right: true, ..Self::text("-") }, Self::number)
    }

    /// Creates a left-aligned cell with text, or with `-` if there is none.
    pub fn text_or_dash(text: Option<impl AsRef<str>>) -> Self {
        text.map_or_else(|| Self::text("-"), Self::text)
    }

    /// Creates a cell with a time in milliseconds since 1970, or with `-` if there is none.
    pub fn time(ms: impl Into<Option<i64>>) -> Self {
        ms.into().map_or_else(|| Self::text("-"), |ms| Self { is_time: true, ..Self::from(show_time(ms)) })
    }

    /// Creates a cell with the value of a config or a quota in the unit that people read, or with `-` if there is none.
    pub fn config(key: &str, value: Option<&str>) -> Self {
        match value {
            Some(value) => Self::text(show_value(key, value)).exported_as(value),
            None => Self::text("-"),
        }
    }

    /// Creates a cell with `yes` or `no`.
    pub fn yes_or_no(is_true: bool) -> Self {
        Self::text(if is_true { "yes" } else { "no" })
    }

    /// Creates a left-aligned cell with the items separated by commas, or with `-` if there are none.
    pub fn list<T: Display>(items: impl IntoIterator<Item = T>) -> Self {
        let mut text = CompactString::new("");
        for (index, item) in items.into_iter().enumerate() {
            if index > 0 {
                text.push(',');
            }
            // Writing to a string cannot fail.
            let _ = write!(text, "{item}");
        }
        if text.is_empty() { Self::text("-") } else { Self::from_unescaped(text) }
    }

    /// Returns the cell with another word for programs, such as the value of its JSON field.
    #[must_use]
    pub fn exported_as(self, word: &str) -> Self {
        Self { original: Some(word.into()), ..self }
    }

    /// Returns the cell with another style.
    #[must_use]
    pub fn styled(self, style: TextStyle) -> Self {
        Self { style, ..self }
    }

    /// Returns the cell with another style if the condition holds.
    #[must_use]
    pub fn styled_if(self, holds: bool, style: TextStyle) -> Self {
        if holds { self.styled(style) } else { self }
    }

    /// Returns the text as it was before it was escaped.
    pub fn into_text(self) -> String {
        self.original.as_deref().unwrap_or(self.text.as_str()).to_owned()
    }

    /// Returns the width on the terminal.
    fn width(&self) -> usize {
        width(&self.text)
    }

    /// Returns the content as JSON: null for `-`, a number if the cell contains nothing else, and otherwise the text.
    fn value(&self) -> Value {
        match self.text.parse() {
            _ if self.text == "-" => Value::Null,
            Ok(number) if self.to_the_right => Value::Number(number),
            _ => Value::String(self.clone().into_text()),
        }
    }
}

impl From<&str> for Cell {
    fn from(text: &str) -> Self {
        Self::text(text)
    }
}

impl From<String> for Cell {
    fn from(text: String) -> Self {
        Self::from_unescaped(text.into())
    }
}

/// Column headings and rows with the same number of cells.
#[derive(Clone, Debug)]
pub struct Table {
    head: Vec<String>,
    /// Rows. They are shared because the page keeps a copy of the table that the command created.
    rows: Arc<Vec<Vec<Cell>>>,
    /// Number of columns that are shown without `-o wide`.
    shown: usize,
    /// Further columns that are only shown with `-o wide`, by their headings.
    wide: Vec<&'static str>,
    /// Names of the fields that columns show, each with the heading of its column.
    fields: Vec<(String, String)>,
}

impl Table {
    /// Creates an empty table with these column headings.
    pub fn new<const N: usize>(head: [&'static str; N]) -> Self {
        Self::with_fields(head.into_iter())
    }

    /// Creates an empty table whose column headings are only known at run time.
    pub fn of(head: Vec<String>) -> Self {
        let shown = head.len();
        let head = head.iter().map(|name| escape(name).into_owned()).collect();
        Self { head, rows: Arc::default(), shown, wide: Vec::new(), fields: Vec::new() }
    }

    /// Creates an empty table. A heading may be followed by `|` and the name of the field that it shows.
    pub(super) fn with_fields<'a>(headings: impl Iterator<Item = &'a str>) -> Self {
        let mut head = Vec::new();
        let mut fields = Vec::new();
        for heading in headings {
            let current = without_field(heading);
            head.push(current.to_owned());
            fields.extend(heading.split('|').skip(1).map(|field| (field.to_owned(), current.to_owned())));
        }
        Self { fields, ..Self::of(head) }
    }

    /// Shows these columns only with `-o wide` or `--columns`.
    #[must_use]
    pub fn wide_only(mut self, headings: &[&'static str]) -> Self {
        self.wide.extend(headings);
        self
    }

    /// Like [`Table::wide_only`], for those of the columns in which no row has a value.
    #[must_use]
    pub fn wide_if_empty(self, headings: &[&'static str]) -> Self {
        let is_empty = |heading: &&'static str| {
            let cells = self
                .column(heading)
                .into_iter()
                .flat_map(|at| self.rows.iter().filter_map(move |row| row.get(at)));
            cells.map(|cell| cell.text.as_str()).all(|text| text.is_empty() || text == "-")
        };
        let empty: Vec<&'static str> = headings.iter().copied().filter(is_empty).collect();
        self.wide_only(&empty)
    }

    /// Shows the columns after the first `shown` only with `-o wide` or `--columns`.
    #[must_use]
    pub fn wide_after(self, shown: usize) -> Self {
        Self { shown: shown.min(self.head.len()), ..self }
    }

    /// Adds a row. If it has fewer cells than there are columns, the last columns stay empty.
    pub fn row<const N: usize>(&mut self, cells: [Cell; N]) {
        self.push(Vec::from(cells));
    }

    /// Adds a row whose number of cells is only known at run time.
    pub fn push(&mut self, mut cells: Vec<Cell>) {
        cells.truncate(self.head.len());
        Arc::make_mut(&mut self.rows).push(cells);
    }

    /// Changes what was done to what would be done.
    pub(super) fn show_as_dry_run(&mut self) {
        for cell in Arc::make_mut(&mut self.rows).iter_mut().flatten().filter(|cell| cell.is_done) {
            cell.text.insert_str(0, "would be ");
        }
    }

    /// Makes the commands in the columns with advice act on a target.
    pub(super) fn add_target(&mut self, target: &Target) {
        for (column, _) in self.head.iter().enumerate().filter(|(_, heading)| is_advice(heading)) {
            for cell in Arc::make_mut(&mut self.rows).iter_mut().filter_map(|row| row.get_mut(column)) {
                cell.text = target.in_text(&cell.text).into();
            }
        }
    }

    /// Returns true if there are no rows.
    pub fn is_empty(&self) -> bool {
        self.rows.is_empty()
    }

    /// Returns the number of rows.
    pub(super) fn len(&self) -> usize {
        self.rows.len()
    }

    /// Returns the column headings.
    pub(super) fn head(&self) -> &[String] {
        &self.head
    }

    /// Returns true if some columns are only shown with `-o wide`.
    pub(super) fn has_wide_columns(&self) -> bool {
        self.shown < self.head.len()
    }

    /// Returns the index of the column with this heading, or that shows this field.
    pub(super) fn column(&self, name: &str) -> Option<usize> {
        let name = normal(name);
        let renamed = self.fields.iter().find(|(field, _)| normal(field) == name);
        let name = renamed.map_or(name, |(_, current)| normal(current));
        self.head.iter().position(|head| normal(head) == name)
    }

    /// Gives columns the names of their fields, if the user has selected them by those.
    pub(super) fn name_as_selected(&mut self, names: &[String]) {
        let is_named = |heading: &str| names.iter().any(|name| normal(name) == normal(heading));
        for (field, current) in &self.fields {
            if is_named(field) && !is_named(current) {
                self.head.iter_mut().filter(|head| *head == current).for_each(|head| head.clone_from(field));
            }
        }
    }

    /// Returns each row as a JSON object. The keys are the normalised headings, and the names of their fields.
    pub(super) fn objects(&self) -> impl Iterator<Item = Map<String, Value>> {
        let headings = self.head.iter().map(|head| normal(head)).zip(0..);
        let fields = self.fields.iter().filter_map(|(field, _)| Some((normal(field), self.column(field)?)));
        let keys: Vec<(String, usize)> = headings.chain(fields).collect();
        self.rows.iter().map(move |row| {
            keys.iter().filter_map(|(key, column)| Some((key.clone(), row.get(*column)?.value()))).collect()
        })
    }

    /// Removes the columns that are only shown with `-o wide`.
    pub(super) fn narrow(&mut self) {
        let kept: Vec<usize> =
            (0..self.shown).filter(|at| !self.wide.contains(&self.head[*at].as_str())).collect();
        if kept.len() < self.head.len() {
            self.select(&kept);
        }
    }

    /// Shows all columns, including those for `-o wide`.
    pub(super) fn widen(&mut self) {
        self.shown = self.head.len();
    }

    /// Keeps only these columns, in this order.
    pub(super) fn select(&mut self, columns: &[usize]) {
        let empty = || Cell::text("");
        self.head = columns.iter().map(|column| self.head[*column].clone()).collect();
        for row in Arc::make_mut(&mut self.rows) {
            *row = columns.iter().map(|column| row.get(*column).cloned().unwrap_or_else(empty)).collect();
        }
        self.shown = self.head.len();
    }

    /// Adds a column on the right with one cell per row.
    pub fn add_column(&mut self, heading: &str, cells: Vec<Cell>) {
        self.insert_column(self.head.len(), heading, cells);
    }

    /// Inserts a column before the column with index `at`, with one cell per row. It is shown without `-o wide`, unless
    /// it follows a column that is not.
    pub fn insert_column(&mut self, at: usize, heading: &str, cells: Vec<Cell>) {
        let width = self.head.len();
        self.head.insert(at, escape(heading).into_owned());
        if at <= self.shown {
            self.shown += 1;
        }
        for (row, cell) in Arc::make_mut(&mut self.rows).iter_mut().zip(cells) {
            row.resize_with(width, || Cell::text(""));
            row.insert(at, cell);
        }
    }

    /// Sorts the rows by the cells of a column.
    pub(super) fn sort_by_column(&mut self, column: usize, is_descending: bool) {
        Arc::make_mut(&mut self.rows).sort_by(|a, b| match (a.get(column), b.get(column)) {
            (Some(a), Some(b)) => compare_texts(&a.text, &b.text, is_descending),
            _ => Ordering::Equal,
        });
    }

    /// Reorders the rows. `order` contains their current indexes.
    pub(super) fn reorder(&mut self, order: &[usize]) {
        self.rows = Arc::new(order.iter().filter_map(|index| self.rows.get(*index).cloned()).collect());
    }

    /// Formats the table without a width limit, one line per row.
    pub fn render(&self, coloured: bool) -> String {
        self.lay_out(coloured, None, true)
    }

    /// Returns true if no line is wider than `width`.
    pub fn fits(&self, width: usize) -> bool {
        line_width(&self.widths(true)) <= width
    }

    /// Formats the table so that it fits into `width` columns of the terminal.
    pub(super) fn lay_out(&self, coloured: bool, width: Option<u16>, with_head: bool) -> String {
        let widths = self.widths(with_head);
        let whole = line_width(&widths);
        match width {
            Some(width) if whole > usize::from(width) => self.wrapped(coloured, width, with_head),
            Some(_) if (1..=DRAWN_ROWS_MAX).contains(&self.rows.len()) => {
                drawn_lines(&self.drawing(with_head.then_some(str::to_owned)), coloured)
            }
            _ => self.in_lines(coloured, &widths, with_head),
        }
    }

    /// Returns the width of each column.
    fn widths(&self, with_head: bool) -> Vec<usize> {
        let of_head = |head: &String| if with_head { width(head) } else { 0 };
        let mut widths: Vec<usize> = self.head.iter().map(of_head).collect();
        for row in self.rows.iter() {
            for (known, cell) in widths.iter_mut().zip(row) {
                *known = (*known).max(cell.width());
            }
        }
        widths
    }

    /// Formats each row as one line without trailing blanks.
    fn in_lines(&self, coloured: bool, widths: &[usize], with_head: bool) -> String {
        let mut text = String::new();
        let padding = " ".repeat(widths.iter().map(|width| width + GAP).sum());
        let mut line = |cells: &mut dyn Iterator<Item = (&str, TextStyle, bool)>| {
            let mut blanks = 0;
            for ((content, style, to_the_right), whole) in cells.zip(widths) {
                let rest = whole.saturating_sub(width(content));
                let (before, after) = if to_the_right { (rest, 0) } else { (0, rest) };
                if content.is_empty() {
                    blanks += rest + GAP;
                    continue;
                }
                text.push_str(&padding[..blanks + before]);
                text.push_str(&style.paint(content, coloured));
                blanks = after + GAP;
            }
            text.push('\n');
        };
        if with_head {
            line(&mut self.heads().map(|(head, to_the_right)| (head, TextStyle::Heading, to_the_right)));
        }
        for row in self.rows.iter() {
            line(&mut row.iter().map(|cell| (&*cell.text, cell.style, cell.to_the_right)));
        }
        text
    }

    /// Returns each column heading with true if it is right-aligned, as above numbers.
    fn heads(&self) -> impl Iterator<Item = (&str, bool)> {
        self.head.iter().enumerate().map(|(column, head)| {
            let first = self.rows.first().and_then(|row| row.get(column));
            (&**head, first.is_some_and(|cell| cell.to_the_right))
        })
    }

    /// Returns the minimum width of each column. Numbers and times never wrap, names wrap only if they are long, other text and
    /// headings wrap between words. A word may be broken after `word_max` characters.
    fn least(&self, with_head: bool, word_max: usize) -> Vec<usize> {
        /// At least this many characters of a name are on one line.
        const NAME: usize = 24;
        let column = |(index, head): (usize, &String)| {
            let of_cell = |cell: &Cell| match (cell.to_the_right || cell.is_time, index) {
                (true, _) => cell.width(),
                (false, 0) => cell.width().min(NAME),
                (false, _) => cell.text.split(' ').map(width).max().unwrap_or(0).min(word_max),
            };
            let cells = self.rows.iter().filter_map(|row| row.get(index)).map(of_cell).max().unwrap_or(0);
            let words = if with_head { split_head(head).split(' ').map(width).max().unwrap_or(0) } else { 0 };
            cells.max(words)
        };
        self.head.iter().enumerate().map(column).collect()
    }

    /// Returns the length up to which words stay whole: the greatest that leaves room for every column with values.
    fn word_max(&self, width: u16, with_head: bool) -> usize {
        /// Shorter pieces of a word are unreadable.
        const PIECE: usize = 12;
        /// Lengths of the id of a change, and of a local address or a list of roles.
        const WHOLE: [usize; 2] = [20, 17];

        let fits = |word_max: &usize| {
            let columns = self.least(with_head, *word_max).into_iter().enumerate();
            let with_values = columns.filter(|(index, _)| !self.has_no_values(*index));
            with_values.map(|(_, least)| least + GAP).sum::<usize>() <= usize::from(width) + GAP
        };
        WHOLE.into_iter().find(fits).unwrap_or(PIECE)
    }

    /// Wraps the table to the width of the terminal. Columns that do not fit at all are omitted and listed below the
    /// table, because a column that is one letter wide is unreadable. The first column (the name) and the last one
    /// (usually the state) are always shown.
    fn wrapped(&self, coloured: bool, width: u16, with_head: bool) -> String {
        let least = self.least(with_head, self.word_max(width, with_head));
        let needed = |indexes: &[usize]| {
            indexes.iter().map(|index| least[*index]).sum::<usize>() + GAP * indexes.len().saturating_sub(1)
        };
        let last = self.head.len().saturating_sub(1);
        let mut indexes: Vec<usize> = if last == 0 { vec![0] } else { vec![0, last] };

        // Columns without values are omitted first. Times are next, because each takes the space of several other columns.
        let mut optional: Vec<usize> = (1..last).collect();
        optional.sort_by_key(|index| (self.has_no_values(*index), self.has_time(*index)));
        for index in optional {
            indexes.push(index);
            if needed(&indexes) > usize::from(width) {
                indexes.pop();
            }
        }
        indexes.sort_unstable();

        if indexes.len() == self.head.len() {
            return self.wrapped_whole(coloured, width, with_head, &least);
        }
        let mut fewer = self.clone();
        fewer.select(&indexes);
        let left_out: Vec<&str> = (0..self.head.len())
            .filter(|index| !indexes.contains(index))
            .map(|index| &*self.head[index])
            .collect();
        let mut text = fewer.lay_out(coloured, Some(width), with_head);
        if with_head {
            let note = format!("(hidden for lack of space: {}; see --columns)", left_out.join(", "));
            text.push_str(&TextStyle::Faint.paint(&note, coloured));
            text.push('\n');
        }
        text
    }

    fn has_no_values(&self, column: usize) -> bool {
        self.rows.iter().filter_map(|row| row.get(column)).all(|cell| cell.text == "-")
    }

    fn has_time(&self, column: usize) -> bool {
        self.rows.iter().filter_map(|row| row.get(column)).any(|cell| cell.is_time)
    }

    fn wrapped_whole(&self, coloured: bool, width: u16, with_head: bool, least: &[usize]) -> String {
        let mut table = self.drawing(with_head.then_some(split_head));
        table.set_content_arrangement(ContentArrangement::Dynamic).set_width(width);
        for (index, column) in table.column_iter_mut().enumerate() {
            let is_number = |row: &Vec<Cell>| row.get(index).is_none_or(|cell| cell.to_the_right);
            let least = u16::try_from(least[index]).unwrap_or(u16::MAX);
            let least = Width::Fixed(least.saturating_add(column.padding_width()));
            column.set_constraint(match !self.rows.is_empty() && self.rows.iter().all(is_number) {
                true => ColumnConstraint::Absolute(least),
                false => ColumnConstraint::LowerBoundary(least),
            });
        }
        drawn_lines(&table, coloured)
    }

    /// Passes the cells to comfy-table. `heading` formats each heading; without it, the table has none.
    fn drawing(&self, heading: Option<fn(&str) -> String>) -> comfy_table::Table {
        let mut table = comfy_table::Table::new();
        table.load_style(presets::NOTHING).set_truncation_indicator("…");
        if let Some(heading) = heading {
            let heads = self.heads().map(|(head, to_the_right)| {
                comfy_cell(&Cell { to_the_right, ..Cell::text(heading(head)).styled(TextStyle::Heading) })
            });
            table.set_header(heads.collect::<Vec<_>>());
        }
        for row in self.rows.iter() {
            let mut line = Row::from(row.iter().map(comfy_cell).collect::<Vec<_>>());
            line.max_height(ROW_MAX_LINES);
            table.add_row(line);
        }
        let last = self.head.len().saturating_sub(1);
        for (index, column) in table.column_iter_mut().enumerate() {
            column.set_padding((0, if index == last { 0 } else { GAP as u16 }));
        }
        table
    }
}

/// Returns a heading without the name of its field.
fn without_field(heading: &str) -> &str {
    heading.split('|').next().unwrap_or(heading)
}

/// Returns the lines that comfy-table draws, with colours and without trailing blanks.
fn drawn_lines(table: &comfy_table::Table, coloured: bool) -> String {
    table.lines().map(|line| marks::paint(line.trim_end(), coloured) + "\n").collect()
}

/// Returns the width of a text on the terminal. Nearly all text is escaped ASCII, where each character takes one
/// column.
fn width(text: &str) -> usize {
    if text.is_ascii() { text.len() } else { text.width() }
}

/// Makes a column heading breakable at its hyphens.
fn split_head(head: &str) -> String {
    head.replace('-', "- ")
}

fn comfy_cell(cell: &Cell) -> comfy_table::Cell {
    let alignment = if cell.to_the_right { CellAlignment::Right } else { CellAlignment::Left };
    comfy_table::Cell::new_owned(marks::mark(&cell.text, cell.style)).set_alignment(alignment)
}

/// Represents styles as characters without width, which comfy-table keeps in the text and which are replaced by colours
/// afterwards.
///
/// [`escape`] removes these characters from all text, so they cannot occur in a cell.
mod marks {
    use super::TextStyle;

    const END: char = '\u{2060}';
    const BEGINS: [(char, TextStyle); 5] = [
        ('\u{2061}', TextStyle::Heading),
        ('\u{2062}', TextStyle::Good),
        ('\u{2063}', TextStyle::Warning),
        ('\u{2064}', TextStyle::Bad),
        ('\u{2066}', TextStyle::Faint),
    ];

    /// Surrounds a text with the marks of a style.
    pub(super) fn mark(text: &str, style: TextStyle) -> String {
        match BEGINS.iter().find(|(_, begun)| *begun == style) {
            Some((begin, _)) if !text.is_empty() => format!("{begin}{text}{END}"),
            _ => text.to_owned(),
        }
    }

    /// Replaces the marks in one line by colours. Wrapped text is only coloured on its first line, up to the end of its
    /// column.
    pub(super) fn paint(line: &str, coloured: bool) -> String {
        let mut painted = String::with_capacity(line.len());
        let mut rest = line;
        let style_of = |c: char| BEGINS.iter().find(|(begin, _)| *begin == c).map(|(_, style)| *style);
        while let Some((at, style)) = rest.char_indices().find_map(|(at, c)| Some((at, style_of(c)?))) {
            painted.extend(rest[..at].chars().filter(|c| *c != END));
            let begun = &rest[at + BEGINS[0].0.len_utf8()..];
            // The end mark of wrapped text is in a later line.
            let next = begun.find(|c| c == END || style_of(c).is_some()).unwrap_or(begun.len());
            let is_whole = begun[next..].starts_with(END);
            let length = if is_whole { next } else { begun[..next].find("  ").unwrap_or(next) };
            painted.push_str(&style.paint(&begun[..length], coloured));
            rest = &begun[length..];
        }
        painted.extend(rest.chars().filter(|c| *c != END));
        painted
    }
}

/// Returns the width of a line whose columns have these widths.
fn line_width(widths: &[usize]) -> usize {
    widths.iter().sum::<usize>() + GAP * widths.len().saturating_sub(1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn columns_are_aligned_by_display_width() {
        let mut table = Table::new(["NAME", "PARTITIONS", "NOTE"]);
        table.row([Cell::text("漢字"), Cell::number(6), Cell::text("wide")]);
        table.row([Cell::text("o\u{1b}[31m"), Cell::number(12), Cell::text("")]);
        table.row([Cell::text("x"), Cell::maybe(None::<i32>), Cell::text("none")]);
        assert_eq!(
            table.render(false),
            "NAME       PARTITIONS  NOTE\n\
             漢字                6  wide\n\
             o\\x1b[31m          12\n\
             x                   -  none\n"
        );
    }

    #[test]
    fn colour_does_not_change_the_alignment() {
        let mut table = Table::new(["A", "B"]);
        table.row([Cell::text("ok").styled(TextStyle::Good), Cell::text("x")]);
        assert_eq!(
            table.render(true),
            "\u{1b}[1mA\u{1b}[0m   \u{1b}[1mB\u{1b}[0m\n\u{1b}[32mok\u{1b}[0m  x\n"
        );
    }

    #[test]
    fn table_that_fits_looks_the_same_on_a_terminal_and_in_a_pipe() {
        let mut table = Table::new(["NAME", "UNDER-REPLICATED", "NOTE"]);
        table.row([Cell::text("漢字"), Cell::number(6), Cell::text("two  blanks").styled(TextStyle::Bad)]);
        table.row([Cell::text("o\u{1b}"), Cell::number(12).styled(TextStyle::Warning), Cell::text("")]);
        table.row([Cell::text("short row")]);
        for (coloured, with_head) in [(false, true), (true, true), (true, false)] {
            assert_eq!(
                table.lay_out(coloured, Some(80), with_head),
                table.lay_out(coloured, None, with_head)
            );
        }
    }

    #[test]
    fn narrow_terminal_wraps_text_but_not_numbers() {
        let mut table = Table::new(["NAME", "COUNT", "NOTE"]);
        table.row([
            Cell::text("orders").styled(TextStyle::Bad),
            Cell::number(1_234_567),
            Cell::text("a note of several words that takes more than a line and more than four of them"),
        ]);
        let text = table.lay_out(false, Some(32), true);
        insta::assert_snapshot!(text, @"
        NAME      COUNT  NOTE
        orders  1234567  a note of
                         several words
                         that takes more
                         than a line an…
        ");
        assert!(text.lines().all(|line| line.chars().count() <= 32), "{text}");
        assert!(table.render(false).lines().any(|line| line.ends_with("four of them")));
    }

    #[test]
    fn columns_that_do_not_fit_are_omitted_and_names_are_not_cut() {
        let mut table = Table::new(["NAME", "UNDER-REPLICATED", "RECORDS", "LEADER BYTES", "HEALTH"]);
        table.row([
            Cell::text("payments-of-yesterday"),
            Cell::number(0),
            Cell::number(1_234_567),
            Cell::number(123_456_789),
            Cell::text("ok"),
        ]);
        insta::assert_snapshot!(table.lay_out(false, Some(64), true), @"
        NAME                       UNDER-  RECORDS     LEADER  HEALTH
                               REPLICATED               BYTES
        payments-of-yesterday           0  1234567  123456789  ok
        ");
        insta::assert_snapshot!(table.lay_out(false, Some(40), true), @"
        NAME                   RECORDS  HEALTH
        payments-of-yesterday  1234567  ok
        (hidden for lack of space: UNDER-REPLICATED, LEADER BYTES; see --columns)
        ");
    }

    #[test]
    fn empty_column_makes_room_for_a_whole_address() {
        let mut table = Table::new(["ID", "RACK", "ADDRESS", "STATE"]);
        table.row(["1".into(), Cell::text("-"), "127.0.0.1:43585".into(), "up".into()]);

        let text = table.lay_out(false, Some(30), true);
        assert!(text.contains("127.0.0.1:43585") && text.contains("lack of space: RACK;"), "{text}");

        let narrower = table.lay_out(false, Some(24), true);
        assert!(narrower.contains("127.0.0.1:"), "a wrapped value is better than none: {narrower}");
    }

    #[test]
    fn time_is_on_one_line_or_omitted_at_every_width() {
        let mut table = Table::new(["NAME", "TIME", "ACTION", "STATE"]);
        table.row([
            "orders".into(),
            Cell::time(0),
            "a text of many words that needs a second line".into(),
            "ok".into(),
        ]);
        for width in 30..100 {
            let text = table.lay_out(false, Some(width), true);
            let wanted = if width < 48 { "lack of space: TIME;".to_owned() } else { show_time(0) };
            assert!(text.contains(&wanted), "{width}\n{text}");
        }
    }

    /// The end mark of a wrapped heading is on a later line than its start mark, after the start of the next heading.
    #[test]
    fn wrapped_heading_leaves_no_style_marks_in_the_text() {
        let mut table = Table::new(["LONG HEADING", "OTHER HEADING"]);
        table.row([Cell::text("x"), Cell::text("y")]);
        let text = table.lay_out(false, Some(16), true);
        assert!(text.lines().count() > 2, "{text}");
        assert!(text.is_ascii(), "{text:?}");
        let coloured = table.lay_out(true, Some(16), true);
        assert!(coloured.is_ascii(), "{coloured:?}");
    }

    #[test]
    fn rows_are_sorted_by_number_with_unknown_values_last() {
        let mut table = Table::new(["AGE"]);
        for text in ["10 ms ago", "-", "9 ms ago", "never"] {
            table.row([Cell::text(text)]);
        }
        table.sort_by_column(0, false);
        assert_eq!(table.render(false), "AGE\n9 ms ago\n10 ms ago\nnever\n-\n");
    }

    #[test]
    fn name_of_a_field_selects_its_column() {
        let mut table = Table::new(["TOPIC|NAME", "OUTCOME|NOTE"]);
        table.row([Cell::text("orders"), Cell::text("set")]);
        assert_eq!(table.head(), ["TOPIC", "OUTCOME"]);
        assert_eq!(["note", "OUTCOME", "name"].map(|name| table.column(name)), [Some(1), Some(1), Some(0)]);
    }

    #[test]
    fn optional_column_is_left_out_only_if_it_is_empty() {
        let mut table = Table::new(["A", "B", "C"]);
        table.row([Cell::text("-"), Cell::text("-"), Cell::text("-")]);
        table.row([Cell::text("-"), Cell::text("-"), Cell::text("1")]);
        let mut table = table.wide_if_empty(&["B", "C"]);
        table.narrow();
        assert_eq!(table.head(), ["A", "C"]);
    }
}
