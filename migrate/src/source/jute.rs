//! Reads Jute, the encoding of ZooKeeper: big-endian numbers and length-prefixed buffers and lists. It also computes
//! the Adler-32 checksum of all bytes read.
//!
//! Lengths in the data are not trusted: memory is only allocated for bytes that were actually read.

use std::io::{self, Read};

use adler2::Adler32;

use crate::tree::Acl;

/// Maximum length of a buffer or string in bytes: 64 times ZooKeeper's default `jute.maxbuffer`.
const MAX_BUFFER_BYTES: u64 = 64 << 20;
/// Memory in bytes that is reserved for a buffer before it is read.
const RESERVED_BYTES: u64 = 64 << 10;
/// Number of bytes that are added to the checksum at once.
const UNSUMMED_BYTES: usize = 8 << 10;

/// Reason why data is not valid Jute.
#[derive(Debug, thiserror::Error)]
pub enum JuteError {
    /// Reading failed.
    #[error("cannot be read")]
    Io(#[from] io::Error),
    /// The data ends inside a value.
    #[error("ends inside a value at byte {at}")]
    Truncated {
        /// Start of the value, in bytes.
        at: u64,
    },
    /// A length is negative or too large.
    #[error("has a {what} of length {length} at byte {at}")]
    Length {
        /// Name of the value with this length.
        what: &'static str,
        /// Invalid length.
        length: i64,
        /// Position in bytes.
        at: u64,
    },
    /// A string is null or not UTF-8.
    #[error("has a string at byte {at} that is not UTF-8")]
    String {
        /// Position in bytes.
        at: u64,
    },
}

/// Reads consecutive Jute values.
pub(in crate::source) struct JuteReader<R> {
    inner: R,
    position: u64,
    sum: Adler32,
    /// Bytes that the checksum does not contain yet. It is slow for single numbers.
    unsummed: Vec<u8>,
}

impl<R: Read> JuteReader<R> {
    pub(in crate::source) fn new(inner: R) -> Self {
        Self { inner, position: 0, sum: Adler32::new(), unsummed: Vec::new() }
    }

    /// Returns the number of bytes read so far.
    pub(in crate::source) fn position(&self) -> u64 {
        self.position
    }

    /// Returns the Adler-32 checksum of all bytes read so far.
    pub(in crate::source) fn checksum(&self) -> i64 {
        let mut sum = self.sum;
        sum.write_slice(&self.unsummed);
        i64::from(sum.checksum())
    }

    fn count(&mut self, bytes: &[u8]) {
        self.position += bytes.len() as u64;
        if self.unsummed.len() + bytes.len() < UNSUMMED_BYTES {
            return self.unsummed.extend_from_slice(bytes);
        }
        self.sum.write_slice(&self.unsummed);
        self.sum.write_slice(bytes);
        self.unsummed.clear();
    }

    fn exact<const N: usize>(&mut self) -> Result<[u8; N], JuteError> {
        let mut bytes = [0; N];
        match self.inner.read_exact(&mut bytes) {
            Ok(()) => {}
            Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => {
                return Err(JuteError::Truncated { at: self.position });
            }
            Err(error) => return Err(error.into()),
        }
        self.count(&bytes);
        Ok(bytes)
    }

    pub(in crate::source) fn i32(&mut self) -> Result<i32, JuteError> {
        self.exact().map(i32::from_be_bytes)
    }

    pub(in crate::source) fn i64(&mut self) -> Result<i64, JuteError> {
        self.exact().map(i64::from_be_bytes)
    }

    pub(in crate::source) fn bool(&mut self) -> Result<bool, JuteError> {
        Ok(self.exact::<1>()?[0] != 0)
    }

    /// Reads a buffer. Returns `None` for null.
    pub(in crate::source) fn buffer(&mut self) -> Result<Option<Vec<u8>>, JuteError> {
        let at = self.position;
        let length = i64::from(self.i32()?);
        if length == -1 {
            return Ok(None);
        }
        let Some(wanted) = u64::try_from(length).ok().filter(|length| *length <= MAX_BUFFER_BYTES) else {
            return Err(JuteError::Length { what: "buffer", length, at });
        };
        let mut bytes =
            Vec::with_capacity(usize::try_from(wanted.min(RESERVED_BYTES)).expect("the value is small"));
        self.inner.by_ref().take(wanted).read_to_end(&mut bytes)?;
        if (bytes.len() as u64) < wanted {
            return Err(JuteError::Truncated { at });
        }
        self.count(&bytes);
        Ok(Some(bytes))
    }

    /// Reads a string. Null is an error.
    pub(in crate::source) fn string(&mut self) -> Result<String, JuteError> {
        let at = self.position;
        let bytes = self.buffer()?.ok_or(JuteError::String { at })?;
        String::from_utf8(bytes).map_err(|_| JuteError::String { at })
    }

    /// Reads a list. Null is returned as an empty list.
    pub(in crate::source) fn vector<T>(
        &mut self,
        mut item: impl FnMut(&mut Self) -> Result<T, JuteError>,
    ) -> Result<Vec<T>, JuteError> {
        let at = self.position;
        let length = self.i32()?;
        if length < -1 {
            return Err(JuteError::Length { what: "list", length: i64::from(length), at });
        }
        let mut items = Vec::new();
        for _ in 0..length {
            items.push(item(self)?);
        }
        Ok(items)
    }

    /// Reads an access control list.
    pub(in crate::source) fn acl(&mut self) -> Result<Vec<Acl>, JuteError> {
        self.vector(|reader| Ok(Acl { perms: reader.i32()?, scheme: reader.string()?, id: reader.string()? }))
    }

    /// Returns true if no data is left. This consumes a byte, so nothing can be read afterwards.
    pub(in crate::source) fn is_at_end(&mut self) -> Result<bool, JuteError> {
        let mut byte = [0];
        loop {
            match self.inner.read(&mut byte) {
                Ok(count) => return Ok(count == 0),
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(error) => return Err(error.into()),
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn null_and_empty_buffers_are_distinguished() {
        let bytes = [0xff, 0xff, 0xff, 0xff, 0, 0, 0, 0, 0, 0, 0, 1, 7];
        let mut reader = JuteReader::new(&bytes[..]);
        assert_eq!(reader.buffer().expect("null"), None);
        assert_eq!(reader.buffer().expect("empty"), Some(vec![]));
        assert_eq!(reader.buffer().expect("one byte"), Some(vec![7]));
        assert_eq!(reader.position(), 13);
        assert!(reader.is_at_end().expect("the data can be read"));
    }

    #[test]
    fn excessive_length_is_rejected() {
        let long = (60_i32 << 20).to_be_bytes();
        assert!(matches!(JuteReader::new(&long[..]).buffer(), Err(JuteError::Truncated { at: 0 })));
        let longer = i32::MAX.to_be_bytes();
        assert!(matches!(JuteReader::new(&longer[..]).buffer(), Err(JuteError::Length { .. })));
        let negative = (-2_i32).to_be_bytes();
        assert!(matches!(JuteReader::new(&negative[..]).buffer(), Err(JuteError::Length { .. })));
        assert!(matches!(JuteReader::new(&negative[..]).acl(), Err(JuteError::Length { .. })));
        let many = i32::MAX.to_be_bytes();
        assert!(matches!(JuteReader::new(&many[..]).acl(), Err(JuteError::Truncated { .. })));
    }

    #[test]
    fn string_must_be_utf8() {
        let bytes = [0, 0, 0, 1, 0xff];
        assert!(matches!(JuteReader::new(&bytes[..]).string(), Err(JuteError::String { at: 0 })));
    }
}
