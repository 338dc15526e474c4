//! Text of any length, decoded as it is read: a byte-order mark is dropped, and UTF-16 becomes UTF-8.
//!
//! The encoding is detected once, from the first bytes: UTF-16 has a mark, or a line end in the first read. Other input
//! is passed through without validation, so it may contain arbitrary bytes. Line ends are not converted.

use std::io::{self, Read};

use crate::file::{ByteOrder, MixedTextCheck, NotText, Opening, SAMPLE_BYTES};

/// Bytes of UTF-16 that are read at once.
const READ_BYTES: usize = 64 * 1024;

/// The length of the longest byte-order mark.
const MARK_BYTES: usize = 3;

/// A reader of text in UTF-8.
#[derive(Debug)]
pub struct TextStream<R> {
    inner: R,
    state: State,
}

#[derive(Debug)]
enum State {
    /// Nothing was read yet.
    Start,
    /// Passes bytes through, starting with those that were read to detect the encoding.
    Plain { opening: Vec<u8> },
    /// UTF-16: bytes that were read and not yet decoded, and text that was not yet taken.
    Utf16 { order: ByteOrder, check: MixedTextCheck, undecoded: Vec<u8>, decoded: Vec<u8> },
}

impl<R: Read> TextStream<R> {
    /// Reads text from `inner`.
    pub fn new(inner: R) -> Self {
        Self { inner, state: State::Start }
    }

    /// Detects the encoding. It waits for more than one read only to complete a mark, because a user may be typing.
    fn open(&mut self) -> io::Result<State> {
        let mut opening = vec![0; SAMPLE_BYTES];
        let mut length = 0;
        while length < MARK_BYTES {
            let count = read(&mut self.inner, &mut opening[length..])?;
            length += count;
            let may_be_marked = matches!(opening[..length], [0xef | 0xfe | 0xff, ..]);
            if count == 0 || !may_be_marked {
                break;
            }
        }
        opening.truncate(length);
        let (order, mut undecoded) = match Opening::of_any(&opening) {
            Opening::Plain => return Ok(State::Plain { opening }),
            Opening::Utf8Mark => return Ok(State::Plain { opening: opening.split_off(3) }),
            Opening::Utf16Mark(order) => (order, opening.split_off(2)),
            Opening::Utf16(order) => (order, opening),
        };
        let mut decoded = Vec::new();
        let mut check = MixedTextCheck::default();
        decode(order, &mut check, &mut undecoded, &mut decoded, false)?;
        Ok(State::Utf16 { order, check, undecoded, decoded })
    }
}

impl<R: Read> Read for TextStream<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if buffer.is_empty() {
            return Ok(0);
        }
        if matches!(self.state, State::Start) {
            self.state = self.open()?;
        }
        match &mut self.state {
            State::Start => Ok(0),
            State::Plain { opening } if opening.is_empty() => self.inner.read(buffer),
            State::Plain { opening } => Ok(take(opening, buffer)),
            State::Utf16 { order, check, undecoded, decoded } => {
                while decoded.is_empty() {
                    let filled = undecoded.len();
                    undecoded.resize(filled + READ_BYTES, 0);
                    let count = read(&mut self.inner, &mut undecoded[filled..])?;
                    undecoded.truncate(filled + count);
                    decode(*order, check, undecoded, decoded, count == 0)?;
                    if count == 0 {
                        break;
                    }
                }
                Ok(take(decoded, buffer))
            }
        }
    }
}

/// Decodes all complete characters. At the end of the text, nothing may be left.
fn decode(
    order: ByteOrder,
    check: &mut MixedTextCheck,
    undecoded: &mut Vec<u8>,
    decoded: &mut Vec<u8>,
    is_end: bool,
) -> io::Result<()> {
    let mut units: Vec<u16> = undecoded.as_chunks::<2>().0.iter().map(|unit| order.unit(*unit)).collect();
    // Keep a high surrogate until the low one arrives.
    if !is_end && units.last().is_some_and(|unit| (0xd800..0xdc00).contains(unit)) {
        units.pop();
    }
    undecoded.drain(..units.len() * 2);
    if is_end && !undecoded.is_empty() {
        return Err(NotText::Utf16.into());
    }
    check.check(&units, order)?;
    for c in char::decode_utf16(units) {
        let c = c.map_err(|_| NotText::Utf16)?;
        decoded.extend_from_slice(c.encode_utf8(&mut [0; 4]).as_bytes());
    }
    Ok(())
}

fn read(inner: &mut impl Read, buffer: &mut [u8]) -> io::Result<usize> {
    loop {
        match inner.read(buffer) {
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            result => return result,
        }
    }
}

fn take(from: &mut Vec<u8>, buffer: &mut [u8]) -> usize {
    let count = from.len().min(buffer.len());
    buffer[..count].copy_from_slice(&from[..count]);
    from.drain(..count);
    count
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    /// Reader that returns a few bytes at a time.
    struct Slow<'a>(&'a [u8], usize);

    impl Read for Slow<'_> {
        fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
            let count = self.1.min(self.0.len()).min(buffer.len());
            buffer[..count].copy_from_slice(&self.0[..count]);
            self.0 = &self.0[count..];
            Ok(count)
        }
    }

    fn read_slowly(bytes: &[u8], step: usize) -> io::Result<Vec<u8>> {
        let mut read = Vec::new();
        TextStream::new(Slow(bytes, step)).read_to_end(&mut read)?;
        Ok(read)
    }

    proptest! {
        #[test]
        fn encoded_text_becomes_utf8_however_it_arrives(text in "[a-zäß€😀\r\n]{0,40}", step in 1usize..9) {
            let marked = format!("\u{feff}{text}");
            let little: Vec<u8> = marked.encode_utf16().flat_map(u16::to_le_bytes).collect();
            let big: Vec<u8> = marked.encode_utf16().flat_map(u16::to_be_bytes).collect();
            for bytes in [text.as_bytes(), marked.as_bytes(), &little, &big] {
                prop_assert_eq!(read_slowly(bytes, step).unwrap(), text.as_bytes());
            }
        }

        #[test]
        fn bytes_without_a_mark_pass_unchanged(bytes: Vec<u8>, step in 1usize..9) {
            prop_assume!(Opening::of_any(&bytes[..bytes.len().min(3)]) == Opening::Plain && !bytes.iter().take(10).any(|byte| *byte == 0));
            prop_assert_eq!(read_slowly(&bytes, step).unwrap(), bytes);
        }
    }

    #[test]
    fn utf16_that_ends_within_a_character_is_an_error() {
        assert_eq!(read_slowly(b"\xff\xfea\0b", 3).unwrap_err().kind(), io::ErrorKind::InvalidData);
    }

    #[test]
    fn utf8_line_after_utf16_is_an_error_however_it_arrives() {
        for step in 1..20 {
            let error = read_slowly(b"\xff\xfea\0\n\0id=12\n", step).unwrap_err();
            assert_eq!(error.to_string(), NotText::Mixed.to_string());
        }
    }

    #[test]
    fn a_typed_line_is_passed_on_before_more_is_read() {
        let mut stream = TextStream::new(Slow(b"a\nb\n", 2));
        let mut buffer = [0; 64];
        assert_eq!(stream.read(&mut buffer).unwrap(), 2);
    }

    #[test]
    fn utf16_without_a_mark_is_decoded_but_nul_separators_stay() {
        assert_eq!(read_slowly(b"o\0n\0e\0\n\0t\0w\0o\0", 100).unwrap(), b"one\ntwo");
        assert_eq!(read_slowly(b"\0a\0\r\0\n\0\xe4", 100).unwrap(), "a\r\nä".as_bytes());
        for bytes in [&b"a\0b\0c\0d\0"[..], b"ab\n\0cd\n\0", b"k\0v\nk\0w\n", b"\0\0\0\0\x01a\n\0"] {
            assert_eq!(read_slowly(bytes, 100).unwrap(), bytes);
        }
    }
}
