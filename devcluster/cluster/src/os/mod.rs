//! Resources of the operating system: ports, open files, heap memory, and the session of a background process.

pub(crate) mod detach;
#[cfg(all(target_os = "linux", target_env = "gnu"))]
pub(crate) mod heap;
mod holder;
pub(crate) mod open_files;
pub(crate) mod ports;
pub(crate) mod unix_socket;

/// Starts a task that returns unused memory to the system, for commands that run for days.
pub fn release_unused_memory() {
    #[cfg(all(target_os = "linux", target_env = "gnu"))]
    tokio::spawn(heap::trim_regularly());
}
