//! Fields of the listed records as columns: which are shown, how wide they are, and their cells.
//!
//! A record is parsed once, when its row first becomes visible. Frames only read the result.

use std::collections::BTreeMap;
use std::sync::Arc;

use kr_ops::resend::cause::short_reason;
use kr_records::columns::{self, TextFinder};
use kr_records::display::FoundRecord;
use kr_records::filter::RecordPath;
use kr_records::schemas::RecordField;
use kr_records::search::PAGE_RECORDS;
use kr_text::escape::escape;
use kr_wire::ids::{Offset, PartitionId};
use unicode_width::UnicodeWidthStr;

/// Blanks between columns.
pub const GAP: usize = 2;

/// Width that a column needs at most in order to be shown. It gets more if there is room.
const USUAL_WIDTH: usize = 24;

/// Width to which wanted columns shrink before one is left out.
const NARROWEST: usize = 8;

/// Choices of the user, by topic.
pub type ColumnChoices = BTreeMap<Arc<str>, ColumnChoice>;

/// Choice of the user for a topic.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ColumnChoice {
    /// Fields in their order; `None` lets `kr` choose.
    pub fields: Option<Vec<RecordPath>>,
    /// Order of the rows; `None` for that of the log.
    pub sort: Option<RowOrder>,
}

/// Order of the rows of a page.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RowOrder {
    /// Field to sort by.
    pub field: RecordPath,
    /// True if the largest value comes first.
    pub is_descending: bool,
}

/// Column of a field, or of the match of a text search.
#[derive(Clone, Debug)]
pub struct FieldColumn {
    /// Field; `None` for the match.
    pub path: Option<RecordPath>,
    /// Heading.
    pub title: String,
    /// True if the user or the search has asked for it. Others are shown only if they fit.
    pub is_wanted: bool,
    /// True for the message of a dead letter. That of the innermost exception replaces it, because frameworks add their own.
    pub is_reason: bool,
    /// True while all its cells are numbers.
    pub has_numbers: bool,
    /// Width of the heading and of the widest cell so far.
    width: usize,
}

impl FieldColumn {
    /// Creates a column without cells.
    pub fn new(path: Option<RecordPath>, title: String, is_wanted: bool) -> Self {
        Self {
            width: escape(&title).width(),
            has_numbers: path.is_some(),
            path,
            title,
            is_wanted,
            is_reason: false,
        }
    }

    /// Returns true for a field of the value.
    pub fn is_of_value(&self) -> bool {
        matches!(self.path, Some(RecordPath::Json(RecordField::Value, _)))
    }
}

/// Columns with the cells of the records that were visible.
#[derive(Clone, Debug, Default)]
pub struct RecordColumns {
    /// Columns, most important first. That of the match precedes the fields.
    pub all: Vec<FieldColumn>,
    /// Number of records from which they were chosen.
    pub sample_size: usize,
    finder: Option<TextFinder>,
    cells: BTreeMap<(PartitionId, Offset), Arc<[Option<String>]>>,
}

impl RecordColumns {
    /// Creates columns for these fields, and one for the match of a text.
    pub fn new(mut all: Vec<FieldColumn>, text: Option<&str>, sample_size: usize) -> Self {
        let finder = text.and_then(TextFinder::new);
        if finder.is_some() {
            all.insert(0, FieldColumn::new(None, "MATCH".to_owned(), true));
        }
        Self { all, sample_size, finder, cells: BTreeMap::new() }
    }

    /// Returns the cells of a record that was [read](RecordColumns::read), one for each column.
    pub fn cells(&self, record: &FoundRecord) -> Option<&[Option<String>]> {
        self.cells.get(&(record.partition, record.offset)).map(|cells| &**cells)
    }

    /// Makes sure that these records have their cells. `cut` is the mark for omitted text.
    pub fn read(self: &mut Arc<Self>, records: &[Arc<FoundRecord>], cut: &str) {
        if self.all.is_empty() || records.iter().all(|record| self.cells(record).is_some()) {
            return;
        }
        let Self { all, finder, cells, .. } = Arc::make_mut(self);
        // A list that follows a topic would otherwise collect cells forever.
        if cells.len() > 2 * PAGE_RECORDS {
            cells.clear();
        }

        let paths: Vec<_> = all.iter().filter_map(|column| column.path.clone()).collect();
        for record in records {
            cells.entry((record.partition, record.offset)).or_insert_with(|| {
                let found = finder.iter().map(|finder| finder.excerpt(record, cut));
                let mut row: Vec<_> = found.chain(columns::cells(record, &paths)).collect();
                for (column, cell) in all.iter_mut().zip(&mut row) {
                    if column.is_reason {
                        *cell = short_reason(&record.headers, &record.topic).or(cell.take());
                    }
                    let Some(cell) = cell else { continue };
                    column.width = column.width.max(escape(cell).width());
                    column.has_numbers &= cell == "null" || columns::is_number(cell);
                }
                row.into()
            });
        }
    }

    /// Returns the indexes and widths of the columns that fit.
    pub fn fit(&self, room: usize) -> Vec<(usize, usize)> {
        // Values without fields keep a third of the room.
        let mut spare = if self.all.iter().any(FieldColumn::is_of_value) { room + GAP } else { room * 2 / 3 };
        let mut shown = Vec::new();
        for (index, column) in self.all.iter().enumerate() {
            let is_needed = column.is_wanted || index == 0;
            if !is_needed {
                self.widen(&mut shown, &mut spare, USUAL_WIDTH);
            }
            let width =
                column.width.min(if is_needed && !column.has_numbers { NARROWEST } else { USUAL_WIDTH });
            if let Some(rest) = spare.checked_sub(width + GAP) {
                shown.push((index, width));
                spare = rest;
            }
        }
        self.widen(&mut shown, &mut spare, usize::MAX);
        shown
    }

    /// Gives spare room to the narrowest columns that are cut off.
    fn widen(&self, shown: &mut [(usize, usize)], spare: &mut usize, limit: usize) {
        while *spare > 0 {
            let cut_off =
                shown.iter_mut().filter(|(index, width)| *width < self.all[*index].width.min(limit));
            let Some((_, width)) = cut_off.min_by_key(|(_, width)| *width) else { return };
            *width += 1;
            *spare -= 1;
        }
    }
}

/// Columns that fit on the screen.
#[derive(Clone, Debug, Default)]
pub struct ColumnLayout {
    /// Index and width of each visible field.
    pub fields: Vec<(usize, usize)>,
    /// True if partition and offset give way to fields. The pane of the record has them too.
    pub hides_position: bool,
    /// Width of the keys beside fields; 0 if no record has a key.
    pub key_width: usize,
}
