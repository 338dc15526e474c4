//! The items of a report, independent of their type.
//!
//! All code that formats items works with the trait [`AnyItems`]. Only its few methods are compiled for each item type,
//! which keeps the program small and reduces build time.

use std::any::Any;

use kr_ops::report::{Failure, Report};
use kr_ops::review::row::ReviewRow;
use schemars::Schema;
use schemars::generate::SchemaSettings;
use serde_json::Value;

use super::answer::Answer;
use super::change_summary::ChangeSummary;
use super::delimited::field_lines;
use super::page::PagePart;
use super::{Incomplete, Item, Page};
use crate::output::hint::Target;

/// List of items of any type.
pub(crate) trait AnyItems {
    /// Returns the number of items.
    fn count(&self) -> usize;
    /// Writes all items to a page for people.
    fn write(&self, page: &mut Page);
    /// Returns the name of an item, as `-o name` prints it.
    fn name(&self, index: usize) -> String;
    /// Returns the rows of the items that a change has left as they are.
    fn kept_rows(&self) -> Vec<ReviewRow>;
    /// Returns an item as a JSON value.
    fn value(&self, index: usize) -> serde_json::Result<Value>;
    /// Returns the JSON document of a report with these items, if they are [`Item::IS_BULK`].
    fn bulk_document(
        &self,
        report: &AnyReport<'_>,
        context: Option<&str>,
    ) -> Option<serde_json::Result<Vec<u8>>>;
    /// Returns the [`field_lines`] of the items, if they are [`Item::IS_BULK`].
    fn bulk_fields(&self) -> Option<serde_json::Result<Vec<u8>>>;
    /// Returns the JSON schema of an item.
    fn schema(&self) -> Schema;
    /// Returns the `Vec` of the items.
    fn as_any(&self) -> &dyn Any;
}

impl<T: Item> AnyItems for Vec<T> {
    fn count(&self) -> usize {
        self.len()
    }

    fn write(&self, page: &mut Page) {
        T::write(self, page);
    }

    fn name(&self, index: usize) -> String {
        self[index].name()
    }

    fn kept_rows(&self) -> Vec<ReviewRow> {
        self.iter().filter_map(T::kept_row).collect()
    }

    fn value(&self, index: usize) -> serde_json::Result<Value> {
        serde_json::to_value(&self[index])
    }

    fn bulk_document(
        &self,
        report: &AnyReport<'_>,
        context: Option<&str>,
    ) -> Option<serde_json::Result<Vec<u8>>> {
        if T::IS_BULK { Some(super::json::document(report, self, context)) } else { None }
    }

    fn bulk_fields(&self) -> Option<serde_json::Result<Vec<u8>>> {
        if T::IS_BULK { Some(field_lines(self)) } else { None }
    }

    fn schema(&self) -> Schema {
        SchemaSettings::draft2020_12().for_serialize().into_generator().into_root_schema_for::<T>()
    }

    fn as_any(&self) -> &dyn Any {
        self
    }
}

/// Items whose suggested commands act on a target, in all formats.
pub(crate) struct TargetedItems<'a> {
    /// Report with the items, and with the text that people get in their place.
    pub(crate) report: AnyReport<'a>,
    pub(crate) target: &'a Target,
}

impl AnyItems for TargetedItems<'_> {
    fn count(&self) -> usize {
        self.report.items.count()
    }

    fn write(&self, page: &mut Page) {
        let AnyReport { items, answer, change, is_in_review, .. } = self.report;
        let write_items = |page: &mut Page| items.write(page);
        match (answer, change) {
            (Some(answer), _) => answer.write(page),
            (None, Some(change)) if is_in_review || items.count() == 0 => change.write(page, None),
            (None, Some(change)) => change.write(page, Some(&write_items)),
            (None, None) => write_items(page),
        }
        for part in &mut page.parts {
            match part {
                PagePart::Text(text) | PagePart::Paragraph { text, .. } => *text = self.target.in_text(text),
                PagePart::Table(table) => table.add_target(self.target),
                PagePart::Heading(_) | PagePart::Gap => {}
            }
        }
        let rows = page.csv.iter_mut().flat_map(|rows| rows.values.iter_mut().flatten());
        rows.for_each(|row| self.target.in_item(row));
    }

    fn name(&self, index: usize) -> String {
        self.report.items.name(index)
    }

    fn kept_rows(&self) -> Vec<ReviewRow> {
        self.report.items.kept_rows()
    }

    fn value(&self, index: usize) -> serde_json::Result<Value> {
        let mut value = self.report.items.value(index)?;
        self.target.in_item(&mut value);
        Ok(value)
    }

    fn bulk_document(
        &self,
        report: &AnyReport<'_>,
        context: Option<&str>,
    ) -> Option<serde_json::Result<Vec<u8>>> {
        self.report.items.bulk_document(report, context)
    }

    fn bulk_fields(&self) -> Option<serde_json::Result<Vec<u8>>> {
        self.report.items.bulk_fields()
    }

    fn schema(&self) -> Schema {
        self.report.items.schema()
    }

    fn as_any(&self) -> &dyn Any {
        self.report.items.as_any()
    }
}

/// A report, independent of the type of its items.
#[derive(Clone, Copy)]
pub(crate) struct AnyReport<'a> {
    /// Name and version of the JSON document's format.
    pub(crate) kind: &'static str,
    /// Items that the command found or changed.
    pub(crate) items: &'a dyn AnyItems,
    /// Targets for which the command failed.
    pub(crate) failures: &'a [Failure],
    /// For a change: true if it was made, false for a dry run (`--dry-run`). `None` for other commands.
    pub(crate) applied: Option<bool>,
    pub(crate) review: Option<&'a serde_json::Value>,
    /// Id of the change in the journal.
    pub(crate) journal_id: Option<&'a str>,
    /// Data that may be missing in the items.
    pub(crate) incomplete: &'a [Incomplete],
    /// Totals, as [`Item::summary_schema`] describes them.
    pub(crate) summary: Option<&'a Value>,
    /// Text that people get in place of the items.
    pub(crate) answer: Option<&'a Answer>,
    /// Summary of a change, which people get in place of the items or around them.
    pub(crate) change: Option<&'a ChangeSummary>,
    /// True if the rows of the change say all that the items say.
    pub(crate) is_in_review: bool,
    /// True if an item has [`Item::exceeds_review`].
    pub(crate) exceeds_review: bool,
}

impl<'a> AnyReport<'a> {
    /// Returns a report independent of the type of its items.
    pub(crate) fn of<T: Item>(report: &'a Report<T>) -> Self {
        let exceeds_review = report.items.iter().any(T::exceeds_review);
        Self {
            kind: T::KIND,
            items: &report.items,
            failures: &report.failures,
            applied: report.applied,
            review: None,
            journal_id: None,
            incomplete: &[],
            summary: None,
            answer: None,
            change: None,
            is_in_review: T::IS_IN_REVIEW && !exceeds_review,
            exceeds_review,
        }
    }
}
