//! Analysis of the requests that the nodes of a dev cluster have served, for `kr dev trace` and `kr dev clients`.
//!
//! A node reports each request with its response as a [`kr_node::ServedRequest`]. [`TraceLine`] describes one of them
//! without credentials. [`ClientTable`] counts all of them and detects common mistakes of clients. This crate has no
//! clock, threads or sockets: the supervisor of the cluster passes the requests in.

mod clients;
mod refusal_tally;
mod refusals;
#[cfg(test)]
mod samples;
mod trace;

pub use clients::ClientTable;
pub use clients::report::{ClientFinding, ClientList, ClientReport, FindingKind};
pub use refusal_tally::{RefusalCount, RefusalTally};
pub use refusals::Refusals;
pub use trace::{RequestError, TraceFault, TraceLine};
