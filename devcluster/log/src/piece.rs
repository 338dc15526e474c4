//! Data read from a log, either in memory or still in a segment file.
//!
//! The kernel sends data in a file directly from the page cache to the client, as in Kafka. If the file is truncated
//! before that, the client receives fewer bytes or zeros. Only batches below the high watermark may therefore be sent
//! this way, because they are never truncated. A piece does not keep the file open.

use std::io;
use std::sync::Arc;

use bytes::{Buf, Bytes};

use crate::disk::{BorrowedSocket, DiskFile};

/// Part of the data to send.
#[derive(Clone, Debug)]
pub enum Piece {
    /// Data in memory.
    Memory(Bytes),
    /// Data in a file.
    File(FileRange),
}

/// Range of a file that contains whole batches.
#[derive(Clone, Debug)]
pub struct FileRange {
    file: Arc<dyn DiskFile>,
    at: u64,
    len: usize,
}

impl Piece {
    /// Returns the number of bytes.
    pub fn len(&self) -> usize {
        match self {
            Self::Memory(bytes) => bytes.len(),
            Self::File(range) => range.len,
        }
    }

    /// Returns true if there are no bytes.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Removes bytes from the start.
    ///
    /// # Panics
    /// If there are fewer bytes than `count`.
    pub fn advance(&mut self, count: usize) {
        match self {
            Self::Memory(bytes) => bytes.advance(count),
            Self::File(range) => {
                range.len = range.len.checked_sub(count).expect("no more is sent than there is");
                range.at += count as u64;
            }
        }
    }

    /// Fills a buffer with the first bytes.
    ///
    /// # Errors
    /// The file cannot be read or has been truncated.
    ///
    /// # Panics
    /// If the buffer is longer than the piece.
    pub fn copy_start(&self, buffer: &mut [u8]) -> io::Result<()> {
        assert!(buffer.len() <= self.len(), "no more is copied than there is");
        match self {
            Self::Memory(bytes) => buffer.copy_from_slice(&bytes[..buffer.len()]),
            Self::File(range) => range.read_into(buffer)?,
        }
        Ok(())
    }

    /// Returns the bytes. Reads them from the file if necessary.
    ///
    /// # Errors
    /// The file cannot be read or has been truncated.
    pub fn into_bytes(self) -> io::Result<Bytes> {
        match self {
            Self::Memory(bytes) => Ok(bytes),
            Self::File(range) => range.read(),
        }
    }
}

impl Default for Piece {
    fn default() -> Self {
        Self::Memory(Bytes::new())
    }
}

impl From<Bytes> for Piece {
    fn from(bytes: Bytes) -> Self {
        Self::Memory(bytes)
    }
}

impl kr_wire::frame::Piece for Piece {
    fn size(&self) -> usize {
        self.len()
    }

    fn in_memory(&self) -> Option<&[u8]> {
        match self {
            Self::Memory(bytes) => Some(bytes),
            Self::File(_) => None,
        }
    }
}

impl FileRange {
    /// Creates a range that starts at a position.
    pub fn new(file: Arc<dyn DiskFile>, at: u64, len: usize) -> Self {
        Self { file, at, len }
    }

    /// Sends as many bytes as the socket accepts at once. Returns their number, or 0 if the file has been truncated.
    ///
    /// # Errors
    /// Errors of the socket, including `WouldBlock`, and of the file.
    pub fn send(&self, socket: BorrowedSocket<'_>) -> io::Result<usize> {
        self.file.send_to(socket, self.at, self.len)
    }

    fn read(&self) -> io::Result<Bytes> {
        let mut bytes = vec![0; self.len];
        self.read_into(&mut bytes)?;
        Ok(bytes.into())
    }

    fn read_into(&self, buffer: &mut [u8]) -> io::Result<()> {
        if self.file.read_at(buffer, self.at)? < buffer.len() {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;
    use crate::disk::Disk;
    use crate::testing::MemDisk;

    fn range() -> FileRange {
        let file = MemDisk::new(0).open(Path::new("/0.log"), true).unwrap();
        file.write_at(b"0123456789", 0).unwrap();
        FileRange::new(file, 2, 6)
    }

    #[test]
    fn advanced_file_range_is_read_from_its_new_position() {
        let mut piece = Piece::File(range());
        piece.advance(2);
        assert_eq!(piece.len(), 4);
        assert_eq!(piece.into_bytes().unwrap(), "4567");
    }

    #[test]
    fn read_of_a_truncated_file_range_fails() {
        let range = range();
        range.file.set_len(5).unwrap();
        let error = Piece::File(range).into_bytes().unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::UnexpectedEof);
    }
}
