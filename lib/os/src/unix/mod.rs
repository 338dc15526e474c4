//! Implementation for Linux and macOS.

pub mod errors;
pub mod file;
#[cfg(all(target_os = "linux", target_env = "gnu"))]
pub(crate) mod glibc_heap;
#[cfg(all(target_env = "gnu", target_feature = "crt-static"))]
mod glibc_resolver;
pub mod habits;
pub mod library;
pub mod local_socket;
pub(crate) mod lockable;
pub mod open_files;
pub mod path;
pub mod process;
pub mod process_tree;
pub mod signal;
pub mod tcp;
pub mod terminal;

/// Prepares this process for `kr`. Must be called before any other thread starts.
pub fn prepare_process() {
    #[cfg(all(target_env = "gnu", target_feature = "crt-static"))]
    glibc_resolver::resolve_names_without_plugins();
    open_files::raise_limit(open_files::FOR_CLIENTS);
}
