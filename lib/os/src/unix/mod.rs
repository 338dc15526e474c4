//! Implementation for Linux and macOS.

pub mod errors;
pub mod file;
#[cfg(all(target_os = "linux", target_env = "gnu"))]
mod glibc_heap;
#[cfg(all(target_env = "gnu", target_feature = "crt-static"))]
pub(crate) mod glibc_resolver;
pub mod heap;
pub mod local_socket;
pub mod open_files;
pub mod port_holder;
pub mod process;
pub mod process_tree;
pub mod signal;
pub mod terminal;
