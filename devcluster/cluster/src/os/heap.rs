//! Returns free heap memory to the system while the cluster is idle.
//!
//! glibc keeps the memory of freed requests and batches, which is more than 100 MB after a load. Other allocators are
//! left alone.
#![expect(unsafe_code, reason = "glibc has no safe interface for this")]

use std::ffi::{c_int, c_long};
use std::sync::Weak;
use std::time::Duration;

unsafe extern "C" {
    // SAFETY: these functions take no pointers, accept any value, and may be called from any thread.
    safe fn clock() -> c_long;
    safe fn malloc_trim(pad: usize) -> c_int;
    safe fn mallopt(parameter: c_int, value: c_int) -> c_int;
}

/// Parameters of `mallopt`, from `malloc.h`.
const M_TRIM_THRESHOLD: c_int = -1;
const M_MMAP_THRESHOLD: c_int = -3;

/// Free bytes that glibc may keep at the end of the heap of each thread, where `malloc_trim` does not release them. By
/// default, this limit grows to 64 MB.
const KEPT_BYTES: c_int = 4 << 20;
/// Size from which an allocation gets its own mapping, which is slow. This is the largest value that glibc would select
/// by itself. It stops selecting one when [`KEPT_BYTES`] is set.
const MAPPED_BYTES: c_int = 32 << 20;

/// Interval between two checks of the CPU time.
const INTERVAL: Duration = Duration::from_secs(1);
/// CPU time per interval, in microseconds, below which the process is idle. A busy one would need the memory again.
const IDLE_CPU_MICROS: c_long = 100_000;

/// Releases free memory whenever the process becomes idle, until the cluster is dropped.
pub(crate) async fn trim_when_idle<T>(cluster: Weak<T>) {
    mallopt(M_MMAP_THRESHOLD, MAPPED_BYTES);
    mallopt(M_TRIM_THRESHOLD, KEPT_BYTES);
    let mut idle_intervals = 0_u64;
    while cluster.strong_count() > 0 {
        let before = clock();
        tokio::time::sleep(INTERVAL).await;
        let is_idle = clock().wrapping_sub(before) < IDLE_CPU_MICROS;
        idle_intervals = if is_idle { idle_intervals + 1 } else { 0 };
        // Nodes free their caches some seconds after the load, so this is repeated at growing intervals.
        if idle_intervals.is_power_of_two() {
            malloc_trim(0);
        }
    }
}
