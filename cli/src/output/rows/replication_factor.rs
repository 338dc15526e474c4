//! Replication factor in the tables of topics.

use kr_client::admin::ReplicationFactor;

use crate::output::Cell;

/// Returns the cell with a replication factor. People see a mixed one as a range, and programs get its lowest number.
pub fn factor_cell(lowest: usize, highest_if_mixed: Option<usize>) -> Cell {
    match highest_if_mixed {
        Some(highest) => Cell::number(ReplicationFactor { lowest, highest }).exported_as(&lowest.to_string()),
        None => Cell::number(lowest),
    }
}
