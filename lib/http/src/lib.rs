//! Requests to the REST services beside a cluster: the schema registry and Kafka Connect. An [`Api`] has their differences.
//!
//! - **Every call ends.** One deadline covers a call with its retries and all URLs. Responses have a maximum size.
//! - **Changes cannot bypass the safety rules.** Every request that changes something is checked by the
//!   [`Guard`](kr_client::safety::Guard) of the client's options.
//! - **Connections have no tasks**, and each is kept only for its own runtime, so a [`Transport`] works on any runtime.
//!
//! Texts from a server are not escaped here; the code that displays them must do this.

mod api;
mod call;
mod connections;
mod error;
mod failure;
mod login;
mod transport;

pub use api::{Api, ErrorBody};
pub use call::{Call, segment};
pub use error::{Error, ErrorKind, NOT_FOUND, UNKNOWN_PATH};
pub use hyper::{Method, StatusCode};
pub use transport::{ServerProbe, TimeLimit, Transport};
