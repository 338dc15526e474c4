//! Limit of open files. On Windows, it is the same for all processes.

/// Number of files for a client of a large cluster.
pub const FOR_CLIENTS: u64 = 10_240;

/// Returns the number of handles that a process can have.
pub fn raise_limit(_wanted: u64) -> u64 {
    1 << 24
}
