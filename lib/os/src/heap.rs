//! Decides when free memory returns to the system. Only the allocator of glibc needs this.

use std::sync::Weak;

/// Keeps some free memory, for commands that allocate and free large buffers in turn.
pub fn keep_for_buffers() {
    #[cfg(all(target_os = "linux", target_env = "gnu"))]
    crate::unix::glibc_heap::keep_for_buffers();
}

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
