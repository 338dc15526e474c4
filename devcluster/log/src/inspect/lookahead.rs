//! Buffered file whose next bytes can be examined before they are consumed.

use std::io::{self, Read};

use kr_wire::batch::LENGTH_END;

/// Minimum size of a read.
const READ_BYTES: usize = 256 << 10;

/// Number of consumed bytes from which the buffer drops them, even if it must move a larger rest.
const CONSUMED_MAX: usize = 16 << 20;

static ZEROS: [u8; 4096] = [0; 4096];

pub(super) struct Lookahead {
    file: Box<dyn Read>,
    buffer: Vec<u8>,
    /// Number of bytes of the buffer that precede the position.
    consumed: usize,
    position: u64,
    has_read_all: bool,
}

impl Lookahead {
    pub(super) fn new(file: Box<dyn Read>) -> Self {
        Self { file, buffer: Vec::new(), consumed: 0, position: 0, has_read_all: false }
    }

    pub(super) fn position(&self) -> u64 {
        self.position
    }

    /// Returns the next `length` bytes, or fewer at the end of the file.
    pub(super) fn peek(&mut self, length: usize) -> io::Result<&[u8]> {
        let available = self.buffer.len() - self.consumed;
        if available < length && !self.has_read_all {
            if self.consumed >= available.min(CONSUMED_MAX) {
                self.buffer.drain(..self.consumed);
                self.consumed = 0;
            }

            let wanted = (length - available).max(READ_BYTES);
            let read = self.file.by_ref().take(wanted as u64).read_to_end(&mut self.buffer)?;
            self.has_read_all = read < wanted;
        }

        let rest = &self.buffer[self.consumed..];
        Ok(&rest[..length.min(rest.len())])
    }

    /// Consumes bytes that [`Self::peek`] has returned.
    pub(super) fn consume(&mut self, length: usize) {
        self.consumed += length;
        self.position += length as u64;
    }

    /// Consumes whole blocks of zeros, and returns true if the file has nothing else left.
    pub(super) fn skip_zeros(&mut self) -> io::Result<bool> {
        loop {
            let block = self.peek(ZEROS.len())?;
            let length = block.len();
            if !ZEROS.starts_with(block) {
                return Ok(false);
            }
            if length < ZEROS.len() {
                self.consume(length);
                return Ok(true);
            }

            // The last zeros may belong to the offset and the length of a batch.
            self.consume(length - LENGTH_END);
        }
    }
}
