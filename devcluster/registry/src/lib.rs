//! The schema registry of a dev cluster: Confluent's REST API, with its state in the topic `_schemas`.
//!
//! ```text
//! http ─▶ login ─▶ api::decide(state, request) ─▶ answer
//!                        ▲            │ records
//!                        └── replay ◄─┴─ topic
//! ```
//!
//! `api` and `state` are a replicated machine without I/O: a request yields records and an answer, and only replaying
//! records changes the state. `service` runs it on threads of its own, so that no schema can delay a broker.

mod api;
mod error;
pub mod http;
mod login;
mod memory;
mod middleware;
mod record;
mod service;
mod state;
mod topic;

pub use login::Login;
pub use memory::MemoryRegistry;
pub use middleware::{Exchange, Middleware, error_response};
pub use service::{ClusterAccess, Registry, TlsLoader};
pub use topic::{CLIENT_ID, TOPIC};
