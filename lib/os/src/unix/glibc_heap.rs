//! Returns free heap memory and unused pages of the program to the system.
//!
//! glibc keeps the memory of freed requests and batches, which is more than 100 MB after a load.
#![expect(unsafe_code, reason = "glibc has no safe interface for this")]

use std::ffi::{c_int, c_long, c_void};
use std::ops::Range;
use std::sync::Weak;
use std::time::Duration;

unsafe extern "C" {
    // SAFETY: these functions take no pointers, accept any value, and may be called from any thread.
    safe fn clock() -> c_long;
    safe fn malloc_trim(pad: usize) -> c_int;
    safe fn mallopt(parameter: c_int, value: c_int) -> c_int;
    fn madvise(address: *mut c_void, length: usize, advice: c_int) -> c_int;
}

/// Advice of `madvise`, from `sys/mman.h`.
const MADV_DONTNEED: c_int = 4;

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
/// Interval of [`trim_regularly`].
const REGULAR_INTERVAL: Duration = Duration::from_secs(20);
/// CPU time per interval, in microseconds, below which the process is idle. A busy one would need the memory again.
const IDLE_CPU_MICROS: c_long = 100_000;

/// Keeps freed buffers in the heap. glibc would return them to the system, and each page would then fault again.
pub(crate) fn keep_for_buffers() {
    mallopt(M_MMAP_THRESHOLD, MAPPED_BYTES);
    mallopt(M_TRIM_THRESHOLD, KEPT_BYTES);
}

/// Releases free memory whenever the process becomes idle, until `owner` is dropped.
pub(crate) async fn trim_when_idle<T>(owner: Weak<T>) {
    keep_for_buffers();
    let mut idle_intervals = 0_u64;
    while owner.strong_count() > 0 {
        let before = clock();
        tokio::time::sleep(INTERVAL).await;
        let is_idle = clock().wrapping_sub(before) < IDLE_CPU_MICROS;
        idle_intervals = if is_idle { idle_intervals + 1 } else { 0 };
        // Nodes free their caches some seconds after the load, so this is repeated at growing intervals.
        if idle_intervals.is_power_of_two() {
            malloc_trim(0);
        }
        if idle_intervals == 1 {
            unmap_program();
        }
    }
}

/// Releases free memory regularly, for a process that is never idle.
pub(crate) async fn trim_regularly() {
    mallopt(M_TRIM_THRESHOLD, KEPT_BYTES);
    tokio::time::sleep(REGULAR_INTERVAL).await;
    unmap_program();
    loop {
        malloc_trim(0);
        tokio::time::sleep(REGULAR_INTERVAL).await;
    }
}

/// Unmaps the pages of the program, most of which only the start has needed. They stay in the page cache until the
/// system needs the memory, and are mapped again when they are used.
fn unmap_program() {
    let (Ok(program), Ok(mappings)) = (std::env::current_exe(), std::fs::read_to_string("/proc/self/smaps"))
    else {
        return;
    };
    for range in unchanged_mappings(&mappings, &program.to_string_lossy()) {
        // SAFETY: the range is a read-only mapping of a file without changed pages, so its content stays the same.
        unsafe { madvise(range.start as *mut c_void, range.len(), MADV_DONTNEED) };
    }
}

/// Returns the read-only mappings of a file that neither the loader nor a debugger has changed.
fn unchanged_mappings(smaps: &str, file: &str) -> Vec<Range<usize>> {
    let mut found = Vec::new();
    let mut current = None;
    let address = |text| usize::from_str_radix(text, 16).ok();
    for line in smaps.lines() {
        match line.split_whitespace().collect::<Vec<_>>()[..] {
            [range, "r--p" | "r-xp", ..] if line.ends_with(&format!(" {file}")) => {
                current = range.split_once('-').and_then(|(start, end)| Some(address(start)?..address(end)?));
            }
            ["Anonymous:" | "Swap:", size, ..] if size != "0" => current = None,
            ["VmFlags:", ..] => found.extend(current.take()),
            _ => {}
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_unchanged_read_only_mappings_of_the_program_are_unmapped() {
        let mapping = |head: &str, anonymous, swap| {
            format!("{head}\nAnonymous:  {anonymous} kB\nSwap:  {swap} kB\nVmFlags: rd\n")
        };
        let smaps = [
            mapping("1000-2000 r--p 0 fe:00 7   /opt/k r", 0, 0),
            mapping("2000-3000 r-xp 0 fe:00 7   /opt/k r", 0, 0),
            mapping("3000-4000 r--p 0 fe:00 7   /opt/k r", 4, 0),
            mapping("4000-5000 r--p 0 fe:00 7   /opt/k r", 0, 4),
            mapping("5000-6000 rw-p 0 fe:00 7   /opt/k r", 0, 0),
            mapping("6000-7000 r-xp 0 fe:00 8   /lib/opt/k r", 0, 0),
        ];
        assert_eq!(unchanged_mappings(&smaps.concat(), "/opt/k r"), [0x1000..0x2000, 0x2000..0x3000]);
    }
}
