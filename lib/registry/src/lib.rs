//! The client of a schema registry with Confluent's REST API, and the loader of schema files.
//!
//! - **Every call ends.** One deadline covers a call with its retries, all URLs and all references of a schema.
//!   Responses have a maximum size.
//! - **Each schema is requested once.** Failures are remembered for a while, so that a topic full of records with an
//!   unknown id does not flood the registry.
//! - **Changes cannot bypass the safety rules.** Every request that changes something is checked by the
//!   [`Guard`](kr_client::safety::Guard) of the client's options.
//! - **Connections have no tasks**, and each is kept only for its own runtime, so a [`Registry`] works on any runtime.
//!
//! Texts from a registry are not escaped here; the code that displays them must do this.

pub mod api;
mod apicurio;
mod cache;
mod check;
mod connections;
mod context;
mod error;
mod failure;
pub mod files;
mod import;
mod levels;
mod listing;
mod login;
mod probe;
mod registration;
mod registry;
mod subjects;
#[cfg(test)]
mod tests;
mod transport;

pub use api::{SchemaSource, SubjectVersion, Version, VersionName};
pub use check::SubjectCheck;
pub use context::in_context_of;
pub use error::{Error, ErrorKind};
pub use import::IMPORT_MODE;
pub use listing::Listing;
pub use probe::ServerProbe;
pub use registration::{GivenReferences, Registration, SchemaPart};
pub use registry::Registry;
pub use subjects::{Deleted, Verdict};
