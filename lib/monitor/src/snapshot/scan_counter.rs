//! Counts the partitions that are read, in builds with debug assertions. With 100,000 partitions, this number
//! determines how long a key takes. A test can check it on any machine, unlike the time.

#[cfg(debug_assertions)]
thread_local! {
    static PARTITIONS: std::cell::Cell<u64> = const { std::cell::Cell::new(0) };
}

/// Counts one partition.
#[inline]
pub fn count() {
    #[cfg(debug_assertions)]
    PARTITIONS.set(PARTITIONS.get() + 1);
}

/// Returns the number of partitions that `work` reads on this thread.
#[cfg(debug_assertions)]
pub fn of(work: impl FnOnce()) -> u64 {
    let before = PARTITIONS.get();
    work();
    PARTITIONS.get() - before
}
