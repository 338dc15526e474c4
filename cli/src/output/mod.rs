//! Output of commands: tables for people, documents and lines for programs.
//!
//! A command builds a [`Report`] of [`Item`]s. Apart from it, only the record streams of `produce` and `consume` write
//! data to stdout. Text is escaped here, so that no command can forget it.

mod arrange;
mod columns;
mod fields;
mod incomplete;
pub(crate) mod items;
pub mod json;
pub mod metrics;
pub mod options;
pub mod page;
pub(crate) mod render;
pub mod style;
pub mod table;

use kr_client::ErrorClass;
use kr_text::causes::with_causes;
use kr_wire::error_code::ErrorCode;
use schemars::JsonSchema;
use serde::Serialize;

use crate::error::{Exit, Kind};

pub use kr_text::escape;

pub use columns::{Column, Columns};
pub use incomplete::Incomplete;
pub use options::{Format, ViewOptions};
pub use page::Page;
pub use style::TextStyle;
pub use table::{Cell, Table};

/// Object that a command lists, describes or changes.
pub trait Item: Serialize + JsonSchema + Sized + 'static {
    /// Name and version of the JSON document's format: `kr.topic.list/v1`.
    const KIND: &'static str;

    /// Columns of the table for people, which has one row per item.
    const COLUMNS: Columns<Self> = &[];

    /// Text for people if there are no items. If it is empty, they see the column headings.
    const IF_EMPTY: &'static str = "";

    /// Writes all items to a page for people. Output that is more than one table needs its own implementation.
    fn write(items: &[Self], page: &mut Page) {
        let table = Table::of_items(items, Self::COLUMNS);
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

/// One target that failed while others may have succeeded.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct Failure {
    /// Number of Kafka's error; null when the failure is not one of Kafka's.
    pub code: Option<i16>,
    /// Name of Kafka's error, such as `TOPIC_ALREADY_EXISTS`.
    pub name: String,
    /// Description of the failure and its object.
    pub message: String,
    /// The name of the target.
    pub target: String,
    /// Advice on stderr; not part of the document.
    #[serde(skip)]
    pub hint: Option<String>,
    /// Determines the exit code if the report contains only failures of this kind.
    #[serde(skip)]
    pub kind: Kind,
    /// Topic or group that does not exist, for "did you mean" suggestions.
    #[serde(skip)]
    pub unknown: Option<Box<kr_client::ResourceName>>,
}

impl Failure {
    /// Creates a failure that is not one of Kafka's. `name` identifies it in JSON documents.
    pub fn new(name: &str, target: impl Into<String>, message: impl Into<String>) -> Self {
        Self {
            code: None,
            name: name.to_owned(),
            message: message.into(),
            target: target.into(),
            hint: None,
            kind: Kind::Failed,
            unknown: None,
        }
    }

    /// Adds advice for the user.
    #[must_use]
    pub fn hint(self, hint: impl Into<String>) -> Self {
        Self { hint: Some(hint.into()), ..self }
    }

    /// Creates the failure of a whole command.
    pub(crate) fn of_command(error: &crate::error::CliError) -> Self {
        let cause = error.source.as_ref().and_then(|cause| cause.downcast_ref::<kr_client::Error>());
        let code = cause.and_then(kr_client::Error::code);
        Self {
            code: code.map(|code| code.0),
            name: code.map_or(error.kind.name(), |code| code.name()).to_owned(),
            message: with_causes(error),
            target: String::new(),
            hint: error.hints.first().cloned(),
            kind: error.kind,
            unknown: cause.and_then(kr_client::Error::unknown_resource).cloned().map(Box::new),
        }
    }

    /// Returns true if the change may have been made despite the failure, because no response came in time.
    pub fn is_unknown_outcome(&self) -> bool {
        [ErrorClass::TimedOut.name(), ErrorCode::REQUEST_TIMED_OUT.name()].contains(&self.name.as_str())
    }

    /// Creates the failure of one target from an error of the schema registry.
    pub fn of_registry(target: impl Into<String>, error: &kr_registry::Error) -> Self {
        let failure = Self::new(error.class().name(), target, error.to_string());
        Self { hint: error.hint(), kind: error.class().into(), ..failure }
    }

    /// Creates the failure of one target from an error of the client.
    pub fn of(target: impl Into<String>, error: &kr_client::Error) -> Self {
        let code = error.code();
        let name = match (code, error) {
            (Some(code), _) => code.name(),
            // The client detected this before the broker could report it.
            (None, kr_client::Error::Unsupported { .. }) => ErrorCode::UNSUPPORTED_VERSION.name(),
            (None, _) => error.class().name(),
        };
        Self {
            code: code.map(|code| code.0),
            name: name.to_owned(),
            message: with_causes(error),
            target: target.into(),
            hint: error.hint().map(str::to_owned),
            kind: error.class().into(),
            unknown: error.unknown_resource().cloned().map(Box::new),
        }
    }
}

/// Returns the successful results with their targets. Failures of the others are added to the list.
pub fn successes<K: ToString, T>(
    results: impl IntoIterator<Item = (K, Result<T, kr_client::Error>)>,
    failures: &mut Vec<Failure>,
) -> Vec<(K, T)> {
    let success = |(target, result): (K, Result<T, kr_client::Error>)| match result {
        Ok(value) => Some((target, value)),
        Err(error) => {
            failures.push(Failure::of(target.to_string(), &error));
            None
        }
    };
    results.into_iter().filter_map(success).collect()
}

/// Returns the failures among the results.
pub fn failures<K: ToString, T>(
    results: impl IntoIterator<Item = (K, Result<T, kr_client::Error>)>,
) -> Vec<Failure> {
    let failed = results.into_iter().filter_map(|(target, result)| Some((target, result.err()?)));
    failed.map(|(target, error)| Failure::of(target.to_string(), &error)).collect()
}

/// Result of a command.
#[derive(Debug)]
pub struct Report<T> {
    /// Items that the command found or changed.
    pub items: Vec<T>,
    /// Targets for which the command failed.
    pub failures: Vec<Failure>,
    /// For a change: true if it was made, false for a dry run (`--dry-run`). `None` for other commands.
    pub applied: Option<bool>,
}

impl<T> Report<T> {
    /// Returns the exit code: 1 if some items failed. If all failed for the same kind of reason, the code of that kind.
    pub fn exit(&self) -> Exit {
        let Some(first) = self.failures.first() else { return Exit::DONE };
        let is_all = self.items.is_empty() && self.failures.iter().all(|failure| failure.kind == first.kind);
        if is_all { first.kind.exit() } else { Exit::FAILED }
    }

    /// Records that a target failed and removes its item from the report.
    pub fn fail(&mut self, target: impl Into<String>, error: &kr_client::Error, is_its: impl Fn(&T) -> bool) {
        self.items.retain(|item| !is_its(item));
        self.failures.push(Failure::of(target, error));
    }

    /// Creates a report of items that were found.
    pub fn of(items: Vec<T>) -> Self {
        Self { items, failures: Vec::new(), applied: None }
    }
}

impl<T> Default for Report<T> {
    fn default() -> Self {
        Self::of(Vec::new())
    }
}
