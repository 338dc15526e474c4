//! Facts that a command declares in its own file, for hints, warnings, early requests, completion and pipes.
//!
//! ```text
//! declare!("topic create", selects: Cluster, needs: [Brokers], covers: Named);
//!
//! #[arg(value_name = "TOPIC", add = Names::TOPICS, add = Dash::PipedNames)]
//! topic: String,
//! ```
//!
//! `cli/tests/it/declarations.rs` reports each command and argument that lacks its declaration.

mod argument;
mod command;
pub mod rights;

pub use argument::{Dash, EverydayOptions, Listing, Names, OwnProperties};
pub(crate) use command::declare;
pub use command::{Coverage, Declaration, Need, Selects};
