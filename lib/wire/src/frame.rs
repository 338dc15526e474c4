//! Frames of the protocol: a length of four bytes, followed by a header and a body.
//!
//! [`FrameReader`] splits the byte stream of a connection into frames. It limits their size, and never buffers more
//! than one frame and one read. It does not access sockets itself.

use std::collections::VecDeque;

use bytes::{Buf, Bytes, BytesMut};

use crate::primitives::{Decoded, Reader, Writer};

/// Frame to send. The first four bytes of the first piece are the length. Pieces can share memory with their owner, for
/// example a log, so that record batches are sent without copying.
pub type Frame<P = Bytes> = Vec<P>;

/// Part of a frame: bytes, or a reference to bytes that are read when the frame is sent.
pub trait Piece: Clone + From<Bytes> {
    /// Returns the number of bytes.
    fn size(&self) -> usize;
    /// Returns the bytes if they are in memory.
    fn in_memory(&self) -> Option<&[u8]>;
}

impl Piece for Bytes {
    fn size(&self) -> usize {
        self.len()
    }

    fn in_memory(&self) -> Option<&[u8]> {
        Some(self)
    }
}

/// Size of the length field in front of a frame.
pub const LENGTH_BYTES: usize = 4;

/// Error for a frame whose length is negative or above the limit. The connection cannot be used any further.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("frame of {claimed} bytes is outside 0 to {limit}")]
pub struct FrameError {
    /// Length field of the frame.
    pub claimed: i32,
    /// Maximum length.
    pub limit: usize,
}

/// Splits a stream of bytes into frames.
#[derive(Debug)]
pub struct FrameReader {
    buffer: BytesMut,
    limit: usize,
}

impl FrameReader {
    /// Creates an empty reader. `limit` is the maximum size of a frame without its length field.
    pub fn new(limit: usize) -> Self {
        Self { buffer: BytesMut::new(), limit }
    }

    /// Returns the buffer to read into. Appended bytes become part of the stream.
    pub fn buffer(&mut self) -> &mut BytesMut {
        &mut self.buffer
    }

    /// Appends received bytes.
    pub fn push(&mut self, bytes: &[u8]) {
        self.buffer.extend_from_slice(bytes);
    }

    /// Returns the next complete frame without its length field, or `None` if it is not complete.
    pub fn next_frame(&mut self) -> Result<Option<Bytes>, FrameError> {
        let Some(length) = self.announced()? else { return Ok(None) };
        if self.buffer.len() < LENGTH_BYTES + length {
            return Ok(None);
        }
        self.buffer.advance(LENGTH_BYTES);
        Ok(Some(self.buffer.split_to(length).freeze()))
    }

    /// Returns the number of bytes until the current frame is complete: at least 1, at most the limit plus the length
    /// field.
    ///
    /// The caller must not reserve so much memory at once, because the peer may never send that much.
    pub fn missing(&self) -> Result<usize, FrameError> {
        let whole = self.announced()?.map_or(LENGTH_BYTES, |length| LENGTH_BYTES + length);
        Ok(whole.saturating_sub(self.buffer.len()).max(1))
    }

    fn announced(&self) -> Result<Option<usize>, FrameError> {
        let Some(prefix) = self.buffer.first_chunk::<LENGTH_BYTES>() else { return Ok(None) };
        let claimed = i32::from_be_bytes(*prefix);
        match usize::try_from(claimed) {
            Ok(length) if length <= self.limit => Ok(Some(length)),
            _ => Err(FrameError { claimed, limit: self.limit }),
        }
    }
}

/// Size up to which a piece is copied. Copying it is faster than adding a piece to a vectored write.
const COPIED_BYTES: usize = 512;

/// Builder for a frame that contains shared pieces.
#[derive(Debug)]
pub(crate) struct FrameBuilder<P = Bytes> {
    /// All bytes that are not shared, beginning with the length field.
    pub(crate) head: Writer,
    /// Shared pieces, each with its position in `head`.
    shared: Vec<(usize, P)>,
}

impl<P: Piece> FrameBuilder<P> {
    /// Starts a frame. `capacity` is the expected number of bytes without shared pieces.
    pub(crate) fn new(capacity: usize) -> Self {
        let mut head = Writer::with_capacity(LENGTH_BYTES + capacity, false);
        head.raw(&[0; LENGTH_BYTES]);
        Self { head, shared: Vec::new() }
    }

    /// Writes nullable bytes. Large pieces are shared, small ones are copied.
    pub(crate) fn nullable_bytes(&mut self, piece: Option<&P>) {
        self.head.long_len(piece.map(P::size));
        let Some(piece) = piece else { return };
        match piece.in_memory() {
            Some(bytes) if bytes.len() <= COPIED_BYTES => self.head.raw(bytes),
            _ => self.shared.push((self.head.len(), piece.clone())),
        }
    }

    /// Sets the length field and splits `head` at the shared pieces.
    pub(crate) fn finish(self) -> Frame<P> {
        let mut head = self.head.into_vec();
        seal(&mut head, self.shared.iter().map(|(_, piece)| piece.size()).sum());
        let mut head = Bytes::from(head);
        let mut frame = Vec::with_capacity(2 * self.shared.len() + 1);
        let mut cut = 0;
        for (position, piece) in self.shared {
            frame.extend([head.split_to(position - cut).into(), piece]);
            cut = position;
        }
        if !head.is_empty() {
            frame.push(head.into());
        }
        frame
    }
}

/// Returns the bytes of several pieces in one. A single piece is not copied.
pub fn join(pieces: &[Bytes]) -> Bytes {
    match pieces {
        [whole] => whole.clone(),
        _ => pieces.concat().into(),
    }
}

/// Pieces that a [`FrameBuilder`] has shared and that are not decoded yet, each with its position in the other bytes.
#[derive(Debug, Default)]
pub(crate) struct SharedPieces(VecDeque<(usize, Bytes)>);

impl SharedPieces {
    /// Reverses [`FrameBuilder::finish`], after which every second piece is a shared one. Also returns the other bytes.
    pub(crate) fn separate(pieces: &[Bytes]) -> (Bytes, Self) {
        let mut head = Vec::new();
        let mut shared = VecDeque::new();
        for pair in pieces.chunks(2) {
            head.extend_from_slice(&pair[0]);
            shared.extend(pair.get(1).map(|piece| (head.len(), piece.clone())));
        }
        (head.into(), Self(shared))
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Reads nullable bytes, which are either the next shared piece or a part of `head`. `reader` must read from `head`.
    pub(crate) fn nullable_bytes(&mut self, head: &Bytes, reader: &mut Reader<'_>) -> Decoded<Option<Bytes>> {
        if let Some((position, piece)) = self.0.front() {
            let mut after_length = reader.clone();
            let length = usize::try_from(after_length.unchecked_long_len()?);
            if after_length.position() == *position && length == Ok(piece.len()) {
                *reader = after_length;
                return Ok(self.0.pop_front().map(|(_, piece)| piece));
            }
        }
        Ok(reader.nullable_bytes()?.map(|bytes| head.slice_ref(bytes)))
    }
}

/// Sets the length field of a frame, for which the first piece begins with four reserved bytes.
///
/// # Panics
/// Panics if the frame is larger than 2 GiB. Responses have much lower limits.
pub(crate) fn seal(first: &mut [u8], rest_bytes: usize) {
    let length = first.len() - LENGTH_BYTES + rest_bytes;
    let length = i32::try_from(length).expect("frames are limited to far less than 2 GiB");
    first[..LENGTH_BYTES].copy_from_slice(&length.to_be_bytes());
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn frames_are_assembled_from_chunks_of_any_size() {
        let stream = [0, 0, 0, 3, b'a', b'b', b'c', 0, 0, 0, 0, 0, 0, 0, 1, b'd'];
        for chunk in 1..=stream.len() {
            let mut reader = FrameReader::new(3);
            let mut frames = Vec::new();
            for piece in stream.chunks(chunk) {
                reader.push(piece);
                while let Some(frame) = reader.next_frame().expect("lengths are within the limit") {
                    frames.push(frame);
                }
            }
            assert_eq!(frames, [&b"abc"[..], b"", b"d"], "pieces of {chunk}");
        }
    }

    #[test]
    fn frame_above_the_limit_is_rejected_before_it_arrives() {
        for claimed in [4, i32::MAX, -1, i32::MIN] {
            let mut reader = FrameReader::new(3);
            reader.push(&claimed.to_be_bytes());
            assert_eq!(reader.next_frame(), Err(FrameError { claimed, limit: 3 }));
            assert_eq!(reader.missing(), Err(FrameError { claimed, limit: 3 }));
        }
    }

    #[test]
    fn large_pieces_are_shared_and_small_ones_copied() {
        let large = Bytes::from(vec![7; COPIED_BYTES + 1]);
        let mut builder = FrameBuilder::new(16);
        builder.nullable_bytes(Some(&large));
        builder.nullable_bytes(Some(&Bytes::from_static(b"small")));
        builder.nullable_bytes(None);
        builder.nullable_bytes(Some(&large));
        let frame = builder.finish();
        assert_eq!(frame.len(), 4, "the second large piece ends the frame");
        assert_eq!((frame[1].as_ptr(), frame[3].as_ptr()), (large.as_ptr(), large.as_ptr()));
        let bytes = frame.concat();
        assert_eq!(bytes[..4], i32::try_from(bytes.len() - 4).expect("a small frame").to_be_bytes());
        assert_eq!(&frame[2][..], [&[0, 0, 0, 5][..], b"small", &[255; 4], &[0, 0, 2, 1]].concat());
    }

    #[test]
    fn missing_counts_down_to_the_end_of_the_frame() {
        let mut reader = FrameReader::new(100);
        let counts: Vec<_> = [0, 0, 0, 2, 1]
            .iter()
            .map(|byte| {
                let missing = reader.missing().expect("the length is within the limit");
                reader.push(&[*byte]);
                missing
            })
            .collect();
        assert_eq!(counts, [4, 3, 2, 1, 2]);
        assert_eq!(reader.missing(), Ok(1));
    }

    #[test]
    fn small_piece_that_is_not_in_memory_is_not_copied() {
        #[derive(Clone, Debug, PartialEq)]
        enum Either {
            Here(Bytes),
            There(usize),
        }
        impl From<Bytes> for Either {
            fn from(bytes: Bytes) -> Self {
                Self::Here(bytes)
            }
        }
        impl Piece for Either {
            fn size(&self) -> usize {
                match self {
                    Self::Here(bytes) => bytes.len(),
                    Self::There(size) => *size,
                }
            }
            fn in_memory(&self) -> Option<&[u8]> {
                match self {
                    Self::Here(bytes) => Some(bytes),
                    Self::There(_) => None,
                }
            }
        }
        let mut builder = FrameBuilder::new(16);
        builder.nullable_bytes(Some(&Either::There(2)));
        builder.nullable_bytes(Some(&Either::Here(Bytes::from_static(b"x"))));
        let head = Bytes::from_static(&[0, 0, 0, 11, 0, 0, 0, 2]);
        let tail = Bytes::from_static(&[0, 0, 0, 1, b'x']);
        assert_eq!(builder.finish(), [Either::Here(head), Either::There(2), Either::Here(tail)]);
    }
}
