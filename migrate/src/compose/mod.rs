//! Compose files of a migration: the operator's file for each phase, and its final version without ZooKeeper.
//!
//! They are made from the operator's file ([`crate::deployment`]) and the settings of the phases ([`crate::config`]).

mod environment;
mod excerpts;
mod file_editor;
mod final_file;
mod new_services;
mod original;
mod phase_file;
mod project;
pub(crate) mod service_change;
mod yaml_edit;

pub use final_file::{FINAL_FILE, READ_FILE};
pub use original::{EditConflict, lacks_phase, original_text};
pub use phase_file::{EditedFile, SECRETS_ENDING, phase_file_path};
pub use project::{ComposeNode, ComposeProject};

#[cfg(test)]
mod file_tests;
#[cfg(test)]
pub(crate) mod tests;
