//! Tables and errors in the layout of `kafka-consumer-groups`.

use crate::kafka_scripts::call::{Call, ScriptError};

/// Title of a column with its minimum width. The last column is not padded if that is 0.
pub(super) type Column = (&'static str, usize);

pub(super) const GROUP: Column = ("GROUP", 15);
pub(super) const TOPIC: Column = ("TOPIC", 15);
pub(super) const PARTITION: Column = ("PARTITION", 10);
pub(super) const MEMBER: Column = ("CONSUMER-ID", 15);
pub(super) const STATE: Column = ("STATE", 20);
pub(super) const HOST: Column = ("HOST", 15);

/// Formats a value that may be missing.
pub(super) fn cell(value: Option<impl ToString>) -> String {
    value.map_or_else(|| "-".to_owned(), |value| value.to_string())
}

/// Table in the layout of Kafka's tool.
pub(super) struct ScriptTable {
    columns: Vec<Column>,
    rows: Vec<Vec<String>>,
}

impl ScriptTable {
    pub(super) fn new<const N: usize>(
        columns: [Column; N],
        rows: impl IntoIterator<Item = [String; N]>,
    ) -> Self {
        Self { columns: columns.into(), rows: rows.into_iter().map(Vec::from).collect() }
    }

    /// Inserts columns after another one. `cells` has an element for each row.
    pub(super) fn insert_after<const N: usize>(
        &mut self,
        previous: Column,
        columns: [Column; N],
        cells: impl IntoIterator<Item = [String; N]>,
    ) {
        let index = self.columns.iter().position(|column| *column == previous).map_or(0, |index| index + 1);
        self.columns.splice(index..index, columns);
        for (row, cells) in self.rows.iter_mut().zip(cells) {
            row.splice(index..index, cells);
        }
    }

    pub(super) fn print(self, call: &mut Call) -> Result<(), ScriptError> {
        let Self { columns, mut rows } = self;
        let width = |index: usize| match columns[index].1 {
            0 => 0,
            least => rows.iter().map(|row| row[index].chars().count()).fold(least, usize::max),
        };
        let widths: Vec<usize> = (0..columns.len()).map(width).collect();

        rows.insert(0, columns.iter().map(|(title, _)| (*title).to_owned()).collect());
        call.print_all_escaped(rows.iter().map(|row| {
            let cells: Vec<String> =
                row.iter().zip(&widths).map(|(text, &width)| format!("{text:width$}")).collect();
            cells.join(" ")
        }))
    }
}

/// Prints an error to standard output, where scripts search for it.
pub(super) fn print_error(call: &mut Call, text: &str) -> Result<(), ScriptError> {
    call.print("")?;
    call.print_escaped(&format!("Error: {text}"))
}

/// Prints Kafka's line for a failure that ends the call. Standard error already has the failure.
pub(super) fn aborted(call: &mut Call, message: String) -> ScriptError {
    let printed = print_error(call, &format!("Executing consumer group command failed due to {message}"));
    printed.err().unwrap_or(ScriptError::Reported(message))
}
