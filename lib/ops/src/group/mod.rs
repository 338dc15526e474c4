//! Consumer groups: resets of committed offsets, and the checks before a group is changed.

pub mod changeable;
pub(crate) mod drained;
pub mod excerpt;
pub mod hidden_offsets;
pub mod internal_topics;
pub mod record_times;
pub mod reset;
pub mod topics;
