//! Compose files of a migration: an override for each phase, and the final file without ZooKeeper.
//!
//! They are made from the operator's file ([`crate::deployment`]) and the settings of the phases ([`crate::config`]).

mod environment;
mod excerpts;
mod file_editor;
mod final_file;
mod overrides;
mod project;
pub(crate) mod service_change;
mod yaml_edit;

pub use final_file::{FINAL_FILE, FinalFile, READ_FILE, SECRETS_ENDING};
pub use overrides::override_path;
pub use project::{ComposeNode, ComposeProject};

#[cfg(test)]
mod file_tests;
#[cfg(test)]
pub(crate) mod tests;
