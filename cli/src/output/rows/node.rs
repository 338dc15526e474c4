//! Words for the state and the role of a node in tables.

use kr_health::BrokerState;

use crate::output::{Cell, TextStyle};

/// Returns the words for the state of a broker.
pub fn broker_state_text(state: &BrokerState) -> &'static str {
    match state {
        BrokerState::Up => "up",
        BrokerState::Unknown => "unknown",
        BrokerState::Silent(_) => "no answer",
        // Only the diagnosis finds out whether its process still runs, so the evidence is named too.
        BrokerState::Fenced | BrokerState::ShutDown => "down (fenced)",
        BrokerState::Missing => "down",
    }
}

/// Returns the cell with the state of a broker. Programs get it without the evidence.
pub fn broker_state_cell(state: &BrokerState) -> Cell {
    let (word, style) = match state {
        BrokerState::Up => ("up", TextStyle::Good),
        BrokerState::Unknown => ("unknown", TextStyle::Warning),
        BrokerState::Silent(_) => ("no answer", TextStyle::Bad),
        BrokerState::Fenced | BrokerState::ShutDown | BrokerState::Missing => ("down", TextStyle::Bad),
    };
    Cell::text(broker_state_text(state)).exported_as(word).styled(style)
}

/// Returns the cell with a role in the quorum. Its leader is the active controller.
pub fn quorum_role_cell(role: Option<&str>) -> Cell {
    match role {
        Some("leader") => Cell::text("active").exported_as("leader").styled(TextStyle::Good),
        role => Cell::text_or_dash(role),
    }
}
