//! Cluster files: topics, ACLs, quotas, users and schemas as YAML, for `kr export`, `kr diff`, `kr apply` and `kr dev up --file`.
//!
//! A [`Manifest`] holds the content of files or of a cluster. [`read()`] parses files, [`write`] prints them, and
//! [`plan`] computes the changes that make a cluster match. Nothing here sends a request or resolves a secret.

pub mod check;
pub mod config_value;
mod lines;
pub mod local_copy;
mod model;
mod origin;
pub mod plan;
mod read;
pub mod schemas;
mod scope;
pub mod write;

pub use model::{
    DeclaredSchema, GroupOffset, KIND, Manifest, Object, OffsetPosition, RecordFile, SchemaContent,
    SchemaReference, Section, Topic, User, password_variable,
};
pub use origin::{FileError, Origin, Source};
pub use read::{DevSection, Folder, Loaded, TEXT_BYTES_MAX, parse_assignment, read, read_with_variables};
pub use scope::{Scope, Selector};

/// JSON schema of the format.
pub const SCHEMA: &str = include_str!("schema.json");
