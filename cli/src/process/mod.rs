//! The process and its terminal: streams, questions, variables and signals. Tests replace all but the signals.

pub mod ask;
pub(crate) mod discard;
pub mod environment;
pub mod io;
pub(crate) mod signals;
