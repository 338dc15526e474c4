//! Starts tasks that return free memory to the system. Only the allocator of glibc needs them.

use std::sync::Weak;

/// Releases free memory regularly, for commands that run for days and are never idle.
pub fn release_regularly() {
    #[cfg(all(target_os = "linux", target_env = "gnu"))]
    tokio::spawn(crate::unix::glibc_heap::trim_regularly());
}

/// Releases free memory whenever the process becomes idle, until `owner` is dropped.
pub fn release_when_idle<T: Send + Sync + 'static>(owner: Weak<T>) {
    #[cfg(all(target_os = "linux", target_env = "gnu"))]
    tokio::spawn(crate::unix::glibc_heap::trim_when_idle(owner));
    #[cfg(not(all(target_os = "linux", target_env = "gnu")))]
    drop(owner);
}
