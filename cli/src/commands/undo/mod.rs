//! `kr undo`: undoes a change in the journal.
//!
//! The current state is first compared with the result of the change. If someone has changed it since then, the undo is
//! rejected, because it would revert their change as well.

mod apply;
mod secrets;

pub use apply::{UndoArgs, run};
