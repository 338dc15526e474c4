//! Value that an undo restores, with its current state.

use crate::target::Target;

/// Restored value.
#[derive(Clone, Debug)]
pub struct RestoredValue {
    /// Object to restore.
    pub target: String,
    /// Object of the request that restores it.
    pub object: Target,
    /// Current value.
    pub now: String,
    /// Value after the undo.
    pub then: String,
    /// True if the value has not changed since then.
    pub is_as_left: bool,
}
