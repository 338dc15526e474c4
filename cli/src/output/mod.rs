//! Output of commands: tables for people, documents and lines for programs.
//!
//! A command builds a [`kr_ops::report::Report`] of [`Item`]s.
//! Apart from it, only the record streams of `produce` and `consume` write
//! data to stdout. Text is escaped here, so that no command can forget it.

pub(crate) mod answer;
mod arrange;
mod arranged_items;
pub(crate) mod change_summary;
mod columns;
pub(crate) mod condition;
pub(crate) mod delimited;
pub(crate) mod diagnosis;
mod fields;
pub(crate) mod hint;
mod incomplete;
pub(crate) mod items;
pub mod json;
pub(crate) mod markdown;
pub mod metrics;
pub mod options;
pub mod page;
pub mod progress;
pub(crate) mod render;
pub(crate) mod result_file;
pub mod rows;
pub mod schemas;
pub(crate) mod severity;
pub(crate) mod sort;
pub mod style;
pub mod table;
mod text_order;
pub mod watch_option;

use kr_ops::review::row::ReviewRow;
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::Serialize;

pub use kr_text::escape;

pub use columns::{Column, Columns};
pub use incomplete::Incomplete;
pub use options::{Format, ViewOptions};
pub use page::Page;
pub use style::TextStyle;
pub use table::{Cell, Table};

/// Field that costs a request. It is `None`, and absent in JSON, unless it was fetched. An unknown value is null.
pub type Fetched<T> = Option<Option<T>>;

/// Object that a command lists, describes or changes.
pub trait Item: Serialize + JsonSchema + Sized + 'static {
    /// Name and version of the JSON document's format: `kr.topic.list/v1`.
    const KIND: &'static str;

    /// True if there can be very many items, none contains advice, and each has all fields. They get their own, faster
    /// code for JSON and CSV.
    const IS_BULK: bool = false;

    /// True if only an option selects these items. A command that fails early prints the kind of its usual items.
    const NEEDS_OPTION: bool = false;

    /// True if the rows of the review say all that these items of a change say. People then get the rows instead.
    const IS_IN_REVIEW: bool = false;

    /// Columns of the table for people, which has one row per item.
    const COLUMNS: Columns<Self> = &[];

    /// Headings of the columns that are left out if no row has a value.
    const OPTIONAL_COLUMNS: &[&str] = &[];

    /// Text for people if there are no items. If it is empty, they see the column headings.
    const IF_EMPTY: &'static str = "";

    /// Returns the schema of the field `summary`, if the document has totals beside its items.
    fn summary_schema(_: &mut SchemaGenerator) -> Option<Schema> {
        None
    }

    /// Returns true if this item says other things than the rows of the review, so that a dry run shows both.
    fn exceeds_review(&self) -> bool {
        false
    }

    /// Returns the row of an item that a change has left as it is, if people should know about it.
    fn kept_row(&self) -> Option<ReviewRow> {
        None
    }

    /// Writes all items to a page for people. Output that is more than one table needs its own implementation.
    fn write(items: &[Self], page: &mut Page) {
        let table = Table::of_items(items, Self::COLUMNS).wide_if_empty(Self::OPTIONAL_COLUMNS);
        if Self::IF_EMPTY.is_empty() { page.table(&table) } else { page.table_or(&table, Self::IF_EMPTY) }
    }

    /// Returns the name that `-o name` prints, unless the item type defines another one: the cell of the first column, or
    /// `TOPIC-PARTITION` if these are the first two.
    fn name(&self) -> String {
        const { assert!(!Self::COLUMNS.is_empty(), "an item without columns must define its name") };
        match Self::COLUMNS {
            [("TOPIC", topic), ("PARTITION", partition), ..] => {
                format!("{}-{}", topic(self).into_text(), partition(self).into_text())
            }
            columns => columns[0].1(self).into_text(),
        }
    }
}
