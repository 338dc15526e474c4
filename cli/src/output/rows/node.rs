//! Words for the state and the role of a node in tables. Programs get Kafka's words.

use crate::output::{Cell, TextStyle};

/// State of a fenced broker. Only the diagnosis finds out whether its process still runs, so the evidence is named too.
pub const FENCED: &str = "down (fenced)";

/// Returns the cell with the state of a fenced broker.
pub fn fenced_cell() -> Cell {
    Cell::text(FENCED).exported_as("fenced").styled(TextStyle::Bad)
}

/// Returns the cell with a role in the quorum. Its leader is the active controller.
pub fn quorum_role_cell(role: Option<&str>) -> Cell {
    match role {
        Some("leader") => Cell::text("active").exported_as("leader").styled(TextStyle::Good),
        role => Cell::text_or_dash(role),
    }
}
