//! Leaves large values for the end of the process to free.
//!
//! Dropping the command tree, or the rows of 10,000 partitions, takes about as long as building them.

use std::sync::atomic::{AtomicUsize, Ordering};

/// Number of large values of one command: the tree of its noun, the whole tree, and its listing.
const LEAKED_MAX: usize = 3;

/// Leaks the first values of a process. Later ones are dropped, so that memory stays bounded with `--watch`.
pub(crate) fn discard<T>(value: T) {
    static DISCARDED: AtomicUsize = AtomicUsize::new(0);

    if DISCARDED.fetch_add(1, Ordering::Relaxed) < LEAKED_MAX {
        std::mem::forget(value);
    }
}
