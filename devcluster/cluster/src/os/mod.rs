//! Resources of the operating system: ports, open files, heap memory, and the session of a background process.

pub(crate) mod detach;
#[cfg(all(target_os = "linux", target_env = "gnu"))]
pub(crate) mod heap;
mod holder;
pub(crate) mod open_files;
pub(crate) mod ports;
