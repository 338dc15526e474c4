//! Splits the byte stream of a socket into frames.
//!
//! Each frame gets its own buffer, so that a record cached by a log does not keep other frames in memory. For a frame
//! that needs several reads, the buffer doubles as data arrives. The announced length is reserved at once only if the
//! peer has already sent a frame of at least half that size.

use bytes::buf::Limit;
use bytes::{BufMut as _, Bytes, BytesMut};

const LENGTH_BYTES: usize = 4;
/// Size from which a part of a frame is worth a read of its own.
const LARGE_BYTES: usize = 32 * 1024;

/// Length prefix outside the valid range.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("frame of {length} bytes; 1 to {max} are accepted")]
pub(crate) struct BadLength {
    length: i32,
    max: usize,
}

impl BadLength {
    /// Returns true if the bytes are the start of a TLS handshake.
    pub(crate) fn is_tls(self) -> bool {
        self.length.to_be_bytes().starts_with(&[0x16, 0x03])
    }
}

/// Assembler for the frames of one connection.
#[derive(Debug)]
pub(crate) struct Assembler {
    max: usize,
    /// Received part of the length prefix.
    prefix: [u8; LENGTH_BYTES],
    prefix_len: usize,
    /// Length of the current frame. Valid once the prefix is complete.
    length: usize,
    /// Received part of the current frame.
    body: BytesMut,
    /// Length of the largest complete frame that needed several reads.
    largest: usize,
}

impl Assembler {
    pub(crate) fn new(max: usize) -> Self {
        Self { max, prefix: [0; LENGTH_BYTES], prefix_len: 0, length: 0, body: BytesMut::new(), largest: 0 }
    }

    /// Changes the maximum size of the following frames.
    pub(crate) fn set_max(&mut self, max: usize) {
        self.max = max;
    }

    /// Processes data from the socket. Calls `whole` for each complete frame, without its length prefix.
    pub(crate) fn feed(&mut self, mut bytes: &[u8], mut whole: impl FnMut(Bytes)) -> Result<(), BadLength> {
        while !bytes.is_empty() {
            if self.prefix_len < LENGTH_BYTES {
                let take = bytes.len().min(LENGTH_BYTES - self.prefix_len);
                self.prefix[self.prefix_len..self.prefix_len + take].copy_from_slice(&bytes[..take]);
                self.prefix_len += take;
                bytes = &bytes[take..];
                if self.prefix_len == LENGTH_BYTES {
                    self.length = self.checked_length()?;
                }
                continue;
            }
            let missing = self.length - self.body.len();
            let take = bytes.len().min(missing);
            if take == missing && self.body.is_empty() {
                whole(Bytes::copy_from_slice(&bytes[..take]));
                self.prefix_len = 0;
            } else {
                self.grow(take);
                self.body.extend_from_slice(&bytes[..take]);
                self.take_whole().into_iter().for_each(&mut whole);
            }
            bytes = &bytes[take..];
        }
        Ok(())
    }

    /// Returns room for the next bytes of a large frame. Reading into it saves a copy. [`Assembler::take_whole`] must follow.
    pub(crate) fn room(&mut self) -> Option<Limit<&mut BytesMut>> {
        let missing = self.length.saturating_sub(self.body.len());
        if self.prefix_len < LENGTH_BYTES || missing.min(self.body.len()) < LARGE_BYTES {
            return None;
        }

        // Each doubling copies the buffer and needs another read.
        let is_usual_length = self.length / 2 <= self.largest;
        self.grow(if is_usual_length { missing } else { LARGE_BYTES });
        Some((&mut self.body).limit(missing))
    }

    /// Returns the current frame if it is complete.
    pub(crate) fn take_whole(&mut self) -> Option<Bytes> {
        (self.prefix_len == LENGTH_BYTES && self.body.len() == self.length).then(|| {
            self.prefix_len = 0;
            self.largest = self.largest.max(self.length);
            std::mem::take(&mut self.body).freeze()
        })
    }

    /// Returns the number of bytes received of an incomplete frame, or `None` between frames.
    pub(crate) fn partial(&self) -> Option<usize> {
        (self.prefix_len > 0).then_some(self.prefix_len + self.body.len())
    }

    fn checked_length(&self) -> Result<usize, BadLength> {
        let length = i32::from_be_bytes(self.prefix);
        match usize::try_from(length) {
            Ok(size) if size > 0 && size <= self.max => Ok(size),
            _ => Err(BadLength { length, max: self.max }),
        }
    }

    /// Reserves room for `more` bytes: as much as has arrived so far, but at most what the frame still needs.
    fn grow(&mut self, more: usize) {
        if self.body.capacity() - self.body.len() < more {
            let missing = self.length - self.body.len();
            self.body.reserve(missing.min(more.max(self.body.len())));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn framed(bodies: &[&[u8]]) -> Vec<u8> {
        bodies.iter().flat_map(|body| [&(body.len() as i32).to_be_bytes(), *body].concat()).collect()
    }

    #[test]
    fn frames_are_assembled_from_chunks_of_any_size() {
        let long = vec![7u8; 3000];
        let bodies: [&[u8]; 4] = [b"a", b"bcd", &long, b"e"];
        let bytes = framed(&bodies);
        for step in [1, 2, 3, 5, 64, 1000, bytes.len()] {
            let mut assembler = Assembler::new(4096);
            let mut got = Vec::new();
            for chunk in bytes.chunks(step) {
                assembler.feed(chunk, |frame| got.push(frame)).expect("lengths are valid");
            }
            assert_eq!(got, bodies, "cut every {step} bytes");
            assert_eq!(assembler.partial(), None);
        }
    }

    #[test]
    fn room_for_a_large_frame_ends_with_the_frame() {
        let body: Vec<u8> = (0..300_000_u32).map(|number| (number % 251) as u8).collect();
        let bytes = framed(&[&body, b"next"]);
        let (mut assembler, mut got, mut rest, mut direct) =
            (Assembler::new(1 << 20), Vec::new(), &bytes[..], 0);
        while !rest.is_empty() {
            let count = match assembler.room() {
                Some(mut room) => {
                    let count = room.chunk_mut().len();
                    room.put_slice(&rest[..count]);
                    got.extend(assembler.take_whole());
                    direct += count;
                    count
                }
                None => {
                    let count = rest.len().min(50_000);
                    assembler.feed(&rest[..count], |frame| got.push(frame)).expect("lengths are valid");
                    count
                }
            };
            rest = &rest[count..];
        }
        assert!(got == [&body[..], b"next"] && direct > 200_000, "{direct}");
    }

    #[test]
    fn whole_frame_is_reserved_only_after_one_of_half_its_size() {
        let length = 1_000_000;
        let received = 50_000;
        let frame = framed(&[&vec![0; length]]);

        for (earlier, expected) in [(length / 2, length - received), (length / 2 - 1, received)] {
            let mut assembler = Assembler::new(length);
            for chunk in framed(&[&vec![0; earlier], &vec![0; received]]).chunks(received) {
                assembler.feed(chunk, drop).expect("lengths are valid");
            }

            assembler.feed(&frame[..LENGTH_BYTES + received], drop).expect("the length is valid");

            let mut room = assembler.room().expect("the frame is large");
            assert_eq!(room.chunk_mut().len(), expected, "after a frame of {earlier} bytes");
        }
    }

    #[test]
    fn invalid_lengths_are_rejected() {
        for length in [0, -1, i32::MIN, 101, i32::MAX] {
            let mut assembler = Assembler::new(100);
            let result = assembler.feed(&length.to_be_bytes(), |_| panic!("no frame"));
            assert_eq!(result, Err(BadLength { length, max: 100 }));
        }
    }

    #[test]
    fn memory_depends_on_received_bytes_not_on_the_announced_length() {
        let mut assembler = Assembler::new(100 << 20);
        let claimed = 100i32 << 20;
        assembler.feed(&claimed.to_be_bytes(), |_| panic!("no frame")).expect("within the maximum");
        for received in 1..=200usize {
            assembler.feed(&[0; 1000], |_| panic!("no frame")).expect("within the frame");
            assert!(assembler.body.capacity() <= 2 * received * 1000 + 64, "{}", assembler.body.capacity());
        }
        assert_eq!(assembler.partial(), Some(200_004));
    }
}
