//! Implementation for Windows 10 and newer.

mod calls;
pub mod errors;
pub mod file;
pub mod habits;
mod job;
pub mod library;
pub mod local_socket;
pub(crate) mod lockable;
pub mod open_files;
mod owner;
pub mod path;
pub mod process;
pub mod process_tree;
pub mod signal;
pub mod tcp;
pub mod terminal;

/// Prepares this process for `kr`. Must be called before any other thread starts.
pub fn prepare_process() {
    process::keep_standard_handles();
    terminal::enable_escape_sequences();
}
