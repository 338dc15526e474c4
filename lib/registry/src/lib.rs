//! The client of a schema registry with Confluent's REST API, and the loader of schema files.
//!
//! [`kr_http`] sends the requests. One deadline covers a call with all references of a schema. Each schema is requested once.
//! Failures are remembered for a while, so that a topic full of records with an unknown id does not flood the registry.
//!
//! Texts from a registry are not escaped here; the code that displays them must do this.

pub mod api;
mod apicurio;
mod cache;
mod check;
mod context;
mod envelope;
pub mod files;
mod import;
mod levels;
mod listing;
mod registration;
mod registry;
mod rest;
mod subjects;
#[cfg(test)]
mod tests;

pub use api::{SchemaSource, SubjectVersion, Version, VersionName};
pub use check::SubjectCheck;
pub use context::in_context_of;
pub use import::IMPORT_MODE;
pub use kr_http::{Error, ErrorKind};
pub use listing::Listing;
pub use registration::{GivenReferences, Registration, SchemaPart, ordered_imports};
pub use registry::Registry;
pub use subjects::{Deleted, Verdict};
