//! Measures the memory of this process. Works only on Linux; elsewhere nothing is measured.

use std::cell::Cell;
use std::fs;

/// Growth that is always allowed: memory for the nodes' own work, and free memory that the allocator keeps.
const ALLOWANCE_BYTES: u64 = 48 << 20;
/// Maximum memory that a node may use per byte of the largest frame.
const TIMES: u64 = 8;
/// Number of nodes in the process. The allocator does not reuse the memory of one node for the next one.
const NODES: u64 = 3;
/// Maximum growth of the address space in the whole run. Allocating memory for a wrong 31-bit count would exceed it,
/// even if the memory is never used.
const RESERVED_MAX_BYTES: u64 = 2 << 30;

/// Measures how much the memory of this process grows.
#[derive(Debug)]
pub(crate) struct Meter {
    reserved: u64,
    before: Cell<u64>,
}

impl Meter {
    pub(crate) fn new() -> Self {
        Self { reserved: process_status("VmPeak").unwrap_or(0), before: Cell::new(0) }
    }

    /// Stores the current memory usage before an attack.
    pub(crate) fn begin(&self) {
        // Writing 5 resets the peak value. Without permission, the peak of the whole run is compared, which is
        // stricter.
        let _ = fs::write("/proc/self/clear_refs", "5");
        self.before.set(process_status("VmRSS").unwrap_or(0));
    }

    /// Checks that the growth since [`Meter::begin`] is acceptable for the size of the largest frame.
    pub(crate) fn check(&self, name: &str, largest: usize) {
        let Some(peak) = process_status("VmHWM") else { return };
        let grown = peak.saturating_sub(self.before.get());
        let allowed = ALLOWANCE_BYTES + NODES * TIMES * largest as u64;
        assert!(grown <= allowed, "{name}: took {grown} bytes more for frames of at most {largest} bytes");
    }

    /// Checks that no memory was allocated based on a claimed length, in the whole run.
    pub(crate) fn check_reserved(&self) {
        let Some(reserved) = process_status("VmPeak") else { return };
        let grown = reserved.saturating_sub(self.reserved);
        assert!(grown <= RESERVED_MAX_BYTES, "{grown} bytes of address space were added");
    }
}

/// Returns a value of the process status in bytes.
fn process_status(field: &str) -> Option<u64> {
    let status = fs::read_to_string("/proc/self/status").ok()?;
    let line = status.lines().find_map(|line| line.strip_prefix(field)?.strip_prefix(':'))?;
    let kib: u64 = line.trim().trim_end_matches(" kB").parse().ok()?;
    Some(kib << 10)
}
