//! The JSON document: `{"kind", "context", "applied"?, "journal_id"?, "items", "summary"?, "review"?, "errors", "incomplete"?}`.
//! Within a version, fields are only added.
//!
//! Numbers are not formatted, unknown values are null, and characters that could manipulate a terminal are written as
//! `\u` escapes: parsers see the same document, and it is safe to display.

use kr_ops::report::Failure;
use serde::Serialize;

use super::Incomplete;
use super::items::AnyReport;

pub use kr_text::json::{line, pretty};

/// Outer object of the document, which contains the items of a report.
#[derive(Serialize)]
struct Envelope<'a, T: Serialize> {
    kind: &'static str,
    context: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    applied: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    journal_id: Option<&'a str>,
    items: T,
    #[serde(skip_serializing_if = "Option::is_none")]
    summary: Option<&'a serde_json::Value>,
    #[serde(skip_serializing_if = "Option::is_none")]
    review: Option<&'a serde_json::Value>,
    errors: &'a [Failure],
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    incomplete: &'a [Incomplete],
}

/// Writes a report as one document that ends with a newline. `items` replaces the items of the report.
pub(super) fn document(
    report: &AnyReport<'_>,
    items: impl Serialize,
    context: Option<&str>,
) -> serde_json::Result<Vec<u8>> {
    pretty(&envelope(report, items, context))
}

/// Returns the same document as a JSON value.
pub(super) fn value(
    report: &AnyReport<'_>,
    items: impl Serialize,
    context: Option<&str>,
) -> serde_json::Result<serde_json::Value> {
    serde_json::to_value(envelope(report, items, context))
}

fn envelope<'a, T: Serialize>(report: &AnyReport<'a>, items: T, context: Option<&'a str>) -> Envelope<'a, T> {
    Envelope {
        kind: report.kind,
        context,
        applied: report.applied,
        journal_id: report.journal_id,
        items,
        summary: report.summary,
        review: report.review,
        errors: report.failures,
        incomplete: report.incomplete,
    }
}

/// Writes the document of a command that had nothing to do.
pub fn empty(kind: &'static str, context: Option<&str>) -> serde_json::Result<Vec<u8>> {
    pretty(&Envelope::<[(); 0]> {
        kind,
        context,
        applied: None,
        journal_id: None,
        items: [],
        summary: None,
        review: None,
        errors: &[],
        incomplete: &[],
    })
}

/// Writes the document of a command that failed completely.
pub fn failed(
    kind: &'static str,
    context: Option<&str>,
    failure: &Failure,
    incomplete: &[Incomplete],
    review: Option<&serde_json::Value>,
    journal_id: Option<&str>,
) -> serde_json::Result<Vec<u8>> {
    let errors = std::slice::from_ref(failure);
    pretty(&Envelope::<[(); 0]> {
        kind,
        context,
        applied: None,
        journal_id,
        items: [],
        summary: None,
        review,
        errors,
        incomplete,
    })
}

/// Returns a value as one line of JSON without a newline.
pub(super) fn text(value: &serde_json::Value) -> String {
    let bytes = line(value).unwrap_or_default();
    String::from_utf8_lossy(&bytes).trim_end().to_owned()
}
