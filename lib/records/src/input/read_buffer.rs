//! Buffer for input that arrives in pieces.
//!
//! Its free space is zeroed once and then reused, because a pipe may deliver only one line per read.

use std::io::{self, Read};
use std::ops::Deref;

/// Bytes that were read and not yet consumed.
#[derive(Default)]
pub(super) struct ReadBuffer {
    bytes: Vec<u8>,
    /// Length of the input at the start of `bytes`. The rest is free space.
    filled: usize,
}

impl ReadBuffer {
    /// Removes the first bytes.
    pub fn consume(&mut self, count: usize) {
        if count > 0 {
            self.bytes.copy_within(count..self.filled, 0);
            self.filled -= count;
        }
    }

    /// Reads once, and returns the number of added bytes.
    pub fn read_from(&mut self, reader: &mut dyn Read, max_bytes: usize) -> io::Result<usize> {
        let end = self.filled + max_bytes;
        self.bytes.resize(self.bytes.len().max(end), 0);
        let count = loop {
            match reader.read(&mut self.bytes[self.filled..end]) {
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                result => break result?,
            }
        };
        self.filled += count;
        Ok(count)
    }
}

impl Deref for ReadBuffer {
    type Target = [u8];

    fn deref(&self) -> &[u8] {
        &self.bytes[..self.filled]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn short_read_does_not_expose_consumed_bytes() {
        let mut buffer = ReadBuffer::default();
        buffer.read_from(&mut io::Cursor::new("abcdef"), 8).unwrap();
        buffer.consume(4);

        assert_eq!(buffer.read_from(&mut io::Cursor::new("g"), 8).unwrap(), 1);
        assert_eq!(&buffer[..], b"efg");
    }
}
