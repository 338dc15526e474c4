//! The client of Kafka Connect's REST API, and the loader of connector files.
//!
//! Workers return passwords in clear text. A [`Config`] shows only masked values, and everything else that this crate returns
//! has the secrets of its connector masked. Texts from a worker are not escaped here; the code that displays them must do this.

mod config;
mod connect;
mod connector;
pub mod file;
mod plugins;
mod remedy;
mod rest;
mod trace;
mod waiting;

pub use config::{Config, Difference};
pub use connect::{Connect, Worker};
pub use connector::{Connector, Instance, State, Summary};
pub use kr_client::undo::TargetState;
pub use kr_http::{Error, ErrorKind, ServerProbe};
pub use plugins::Plugin;
pub use waiting::Arrival;
