//! Summary of a planned change: its action, risk, effects and size.
//!
//! The command line confirms a change with this summary, checks it against the limits of the context, and records it in
//! the journal.

use kr_client::safety::Operation;

/// Risk of a change. It decides whether the user has to confirm.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Risk {
    /// Only adds something; never asks.
    Routine,
    /// Changes behaviour and can be undone; asks in a terminal.
    Careful,
    /// Loses data or affects resources in use; asks in a terminal, and requires `--yes` without one.
    Lossy,
}

/// Planned change.
#[derive(Debug)]
pub struct Plan<'a> {
    /// Verb and object: `delete 2 topics`.
    pub action: String,
    /// Operations of the requests that will be sent.
    pub operations: &'a [Operation],
    /// Risk, which determines whether the user must confirm.
    pub risk: Risk,
    /// Consequences for the user, one line each: objects, counts, affected clients.
    pub effects: Vec<String>,
    /// Names of the changed objects.
    pub targets: Vec<String>,
    /// Number of changed partitions, for commands that change them one by one. `max_blast` limits it like the targets.
    pub partitions: usize,
}
