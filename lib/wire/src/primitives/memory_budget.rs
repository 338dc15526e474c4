//! Limit for the memory that a decoded message may use.

use super::{DecodeError, Decoded};

/// Remaining memory for the arrays of a message.
///
/// A decoded element can be larger than its encoding: an empty string takes one byte in the message and 32 in memory.
/// Realistic messages need less than ten times their size. A message may therefore use 16 times its size, plus a fixed
/// amount for short messages. The upper limit is sufficient for the metadata of a million partitions.
#[derive(Clone, Debug)]
pub struct MemoryBudget {
    left: usize,
    length: usize,
}

impl MemoryBudget {
    const FLOOR_BYTES: usize = 1024 * 1024;
    const RATIO: usize = 16;
    const CEILING_BYTES: usize = 256 * 1024 * 1024;

    /// Creates the budget for a message of `length` bytes.
    pub fn new(length: usize) -> Self {
        let left =
            length.saturating_mul(Self::RATIO).saturating_add(Self::FLOOR_BYTES).min(Self::CEILING_BYTES);
        Self { left, length }
    }

    /// Subtracts the memory of an array with `count` elements. `at` is the position of the array.
    pub fn spend(&mut self, at: usize, count: usize, element_bytes: usize) -> Decoded<()> {
        let left = count.checked_mul(element_bytes).and_then(|bytes| self.left.checked_sub(bytes));
        self.left = left.ok_or(DecodeError::Memory { at, count, length: self.length })?;
        Ok(())
    }
}
