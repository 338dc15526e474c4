//! `--where EXPR`: filters records.
//!
//! ```text
//! expr    = and ("||" and)*              and = not ("&&" not)*           not = "!" not | test
//! test    = operand (op operand)?        op  = == != < <= > >= =~ !~ contains starts_with ends_with
//! operand = key | value | topic | partition | offset | timestamp | size
//!         | key.a.b | value.a[0]["b c"]  (a path into JSON)
//!         | value.items[*].id            (true if any element matches)
//!         | header("name")               (true if any header with this name matches)
//!         | headers                      (true if the name or value of any header matches)
//!         | "text" | 12.5 | true | false | null | ( expr )
//! ```
//! `and`, `or`, `not` and a single `=` are accepted as well. A missing value is null. Values that cannot be compared do
//! not match. Text with a number is compared to numbers by its exact value.
//!
//! Lists use the same language with other names: see [`FieldFilter`].
//!
//! [`parse`] creates a syntax tree, and [`eval`] evaluates it for records. Cheap conditions are tested first,
//! regardless of their order, so that JSON is parsed only for records that meet the others.

mod eval;
mod fields;
mod lex;
mod matches;
mod missing_paths;
pub(crate) mod number;
mod parse;
pub(crate) mod path;
mod query;
mod record_path;
mod text;
mod typed_json;

pub use eval::{Filter, Undecided};
pub use fields::{Field, FieldFilter, Unit};
pub use matches::{FilterMatch, MatchPlace};
pub use missing_paths::MissingPaths;
pub use parse::Step;
pub use query::Query;
pub use record_path::RecordPath;
