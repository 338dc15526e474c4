//! Compares the texts of schemas for people. Layout and comments do not count.

use std::time::Duration;

use kr_schema::{Format, Schema};
use serde_json::Value;
use similar::TextDiff;

/// Time after which the search for the shortest diff ends with a longer one.
const SEARCH_LIMIT: Duration = Duration::from_secs(2);

/// Returns the text of a schema in lines. Registries store JSON in a single one.
pub fn laid_out(format: Format, text: &str) -> String {
    let is_compact = format != Format::Protobuf && !text.trim().contains('\n');
    if is_compact && let Ok(json) = serde_json::from_str::<Value>(text) {
        return format!("{json:#}");
    }
    text.trim_end().to_owned()
}

/// Returns the lines of a schema that a diff compares.
pub fn comparable_text(schema: &Schema) -> String {
    laid_out(schema.format(), &schema.normalized_text()) + "\n"
}

/// Returns the hunks of a unified diff.
pub fn unified(before: &str, after: &str) -> String {
    TextDiff::configure().timeout(SEARCH_LIMIT).diff_lines(before, after).unified_diff().to_string()
}
