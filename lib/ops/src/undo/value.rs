//! Value that an undo restores, with its current state.

/// Restored value.
#[derive(Clone, Debug)]
pub struct RestoredValue {
    /// Object to restore.
    pub target: String,
    /// Resource, group or quota entity that the value belongs to. If its request fails, so does the value.
    pub owner: Option<String>,
    /// Current value.
    pub now: String,
    /// Value after the undo.
    pub then: String,
    /// True if the value has not changed since then.
    pub is_as_left: bool,
}
