//! Decodes fields in order.

use std::mem::size_of;

use uuid::Uuid;

use super::{DecodeError, Decoded, MemoryBudget};

/// Decodes fields from borrowed bytes, in order.
#[derive(Clone, Debug)]
pub struct Reader<'a> {
    bytes: &'a [u8],
    at: usize,
    flexible: bool,
    budget: MemoryBudget,
}

impl<'a> Reader<'a> {
    /// Creates a reader at the first byte. `flexible` selects the compact encoding with tagged fields.
    pub fn new(bytes: &'a [u8], flexible: bool) -> Self {
        Self { bytes, at: 0, flexible, budget: MemoryBudget::new(bytes.len()) }
    }

    /// Changes the encoding for the following fields. Internal records need this, because their version selects the
    /// encoding.
    pub fn set_flexible(&mut self, flexible: bool) {
        self.flexible = flexible;
    }

    /// Returns true for the compact encoding with tagged fields.
    pub fn is_flexible(&self) -> bool {
        self.flexible
    }

    /// Returns the number of bytes read so far.
    pub fn position(&self) -> usize {
        self.at
    }

    /// Returns the number of remaining bytes.
    pub fn remaining(&self) -> usize {
        self.bytes.len() - self.at
    }

    /// Returns the next `count` bytes unchanged.
    #[inline]
    pub fn take(&mut self, count: usize) -> Decoded<&'a [u8]> {
        let remaining = self.remaining();
        if count > remaining {
            return Err(DecodeError::Truncated { at: self.at, needed: count, remaining });
        }
        let taken = &self.bytes[self.at..self.at + count];
        self.at += count;
        Ok(taken)
    }

    /// Returns all remaining bytes.
    pub fn rest(&mut self) -> &'a [u8] {
        let rest = &self.bytes[self.at..];
        self.at = self.bytes.len();
        rest
    }

    /// Checks that no bytes remain after the end of a message.
    pub fn finish(self) -> Decoded<()> {
        match self.remaining() {
            0 => Ok(()),
            count => Err(DecodeError::Trailing { at: self.at, count }),
        }
    }

    /// Subtracts the memory of an array with `count` elements from the budget of the message. Call it before the
    /// allocation.
    pub fn spend(&mut self, count: usize, element_bytes: usize) -> Decoded<()> {
        self.budget.spend(self.at, count, element_bytes)
    }

    fn array_of<const N: usize>(&mut self) -> Decoded<[u8; N]> {
        let mut value = [0; N];
        value.copy_from_slice(self.take(N)?);
        Ok(value)
    }

    /// Reads a byte as a boolean. As in Kafka, every value except zero is true.
    pub fn bool(&mut self) -> Decoded<bool> {
        Ok(self.i8()? != 0)
    }

    /// Reads one signed byte.
    pub fn i8(&mut self) -> Decoded<i8> {
        Ok(i8::from_be_bytes(self.array_of()?))
    }

    /// Reads one unsigned byte.
    pub fn u8(&mut self) -> Decoded<u8> {
        Ok(u8::from_be_bytes(self.array_of()?))
    }

    /// Reads two bytes.
    pub fn i16(&mut self) -> Decoded<i16> {
        Ok(i16::from_be_bytes(self.array_of()?))
    }

    /// Reads two bytes, unsigned (ports).
    pub fn u16(&mut self) -> Decoded<u16> {
        Ok(u16::from_be_bytes(self.array_of()?))
    }

    /// Reads four bytes.
    pub fn i32(&mut self) -> Decoded<i32> {
        Ok(i32::from_be_bytes(self.array_of()?))
    }

    /// Reads four bytes, unsigned (checksums).
    pub fn u32(&mut self) -> Decoded<u32> {
        Ok(u32::from_be_bytes(self.array_of()?))
    }

    /// Reads eight bytes.
    pub fn i64(&mut self) -> Decoded<i64> {
        Ok(i64::from_be_bytes(self.array_of()?))
    }

    /// Reads a double of eight bytes.
    pub fn f64(&mut self) -> Decoded<f64> {
        Ok(f64::from_be_bytes(self.array_of()?))
    }

    /// Reads a uuid of sixteen bytes. The nil uuid has no special meaning here.
    pub fn uuid(&mut self) -> Decoded<Uuid> {
        Ok(Uuid::from_bytes(self.array_of()?))
    }

    /// Reads an unsigned varint of at most five bytes.
    #[inline]
    pub fn uvarint(&mut self) -> Decoded<u32> {
        let at = self.at;
        u32::try_from(self.base128(5)?).map_err(|_| DecodeError::Varint { at })
    }

    /// Reads a zigzag varint of at most five bytes.
    #[inline]
    pub fn varint(&mut self) -> Decoded<i32> {
        let zigzag = self.uvarint()?;
        Ok((zigzag >> 1) as i32 ^ -((zigzag & 1) as i32))
    }

    /// Reads a zigzag varint of at most ten bytes.
    #[inline]
    pub fn varlong(&mut self) -> Decoded<i64> {
        let zigzag = self.base128(10)?;
        Ok((zigzag >> 1) as i64 ^ -((zigzag & 1) as i64))
    }

    /// Reads the bits of a varint. Every record contains about six varints, so this function must be fast.
    #[inline]
    fn base128(&mut self, longest: usize) -> Decoded<u64> {
        let rest = &self.bytes[self.at..];
        let mut value = 0u64;
        for (digit, byte) in rest.iter().take(longest).enumerate() {
            // The tenth byte can contain only one more bit: 9 * 7 + 1 = 64.
            if digit == 9 && *byte > 1 {
                return Err(DecodeError::Varint { at: self.at });
            }
            value |= u64::from(byte & 0x7f) << (7 * digit);
            if *byte < 0x80 {
                self.at += digit + 1;
                return Ok(value);
            }
        }
        Err(match rest.len() < longest {
            true => DecodeError::Truncated { at: self.bytes.len(), needed: 1, remaining: 0 },
            false => DecodeError::Varint { at: self.at },
        })
    }

    /// Checks a length against the remaining bytes. -1 means null.
    fn checked_length(&self, claimed: i64) -> Decoded<Option<usize>> {
        match usize::try_from(claimed) {
            Ok(length) if length <= self.remaining() => Ok(Some(length)),
            Err(_) if claimed == -1 => Ok(None),
            _ => Err(DecodeError::Length { at: self.at, claimed, remaining: self.remaining() }),
        }
    }

    /// Reads the length of a string: 2 bytes, or a varint plus one. `None` means null.
    ///
    /// The maximum is 32,767 bytes in both encodings, so a string can always be converted from one to the other.
    pub fn string_len(&mut self) -> Decoded<Option<usize>> {
        let claimed = if self.flexible { i64::from(self.uvarint()?) - 1 } else { i64::from(self.i16()?) };
        if claimed > i64::from(i16::MAX) {
            return Err(DecodeError::Length { at: self.at, claimed, remaining: self.remaining() });
        }
        self.checked_length(claimed)
    }

    /// Reads the length of a byte array or the count of an array: 4 bytes, or a varint plus one. `None` means null.
    ///
    /// The result never exceeds the number of remaining bytes, because every element takes at least one byte.
    pub fn long_len(&mut self) -> Decoded<Option<usize>> {
        let claimed = self.unchecked_long_len()?;
        self.checked_length(claimed)
    }

    /// Like [`Reader::long_len`], for bytes that are stored elsewhere. -1 means null.
    pub(crate) fn unchecked_long_len(&mut self) -> Decoded<i64> {
        Ok(if self.flexible { i64::from(self.uvarint()?) - 1 } else { i64::from(self.i32()?) })
    }

    fn required<T>(&self, value: Option<T>) -> Decoded<T> {
        value.ok_or(DecodeError::Null { at: self.at })
    }

    fn text(&mut self, length: usize) -> Decoded<&'a str> {
        let at = self.at;
        std::str::from_utf8(self.take(length)?).map_err(|_| DecodeError::Utf8 { at })
    }

    /// Reads a required string.
    pub fn string(&mut self) -> Decoded<&'a str> {
        let value = self.nullable_string()?;
        self.required(value)
    }

    /// Reads a nullable string.
    pub fn nullable_string(&mut self) -> Decoded<Option<&'a str>> {
        match self.string_len()? {
            Some(length) => self.text(length).map(Some),
            None => Ok(None),
        }
    }

    /// Reads a nullable string whose length always has two bytes, such as the client id in a header.
    pub fn plain_nullable_string(&mut self) -> Decoded<Option<&'a str>> {
        let claimed = i64::from(self.i16()?);
        match self.checked_length(claimed)? {
            Some(length) => self.text(length).map(Some),
            None => Ok(None),
        }
    }

    /// Reads a required byte array.
    pub fn bytes(&mut self) -> Decoded<&'a [u8]> {
        let value = self.nullable_bytes()?;
        self.required(value)
    }

    /// Reads a nullable byte array.
    pub fn nullable_bytes(&mut self) -> Decoded<Option<&'a [u8]>> {
        match self.long_len()? {
            Some(length) => self.take(length).map(Some),
            None => Ok(None),
        }
    }

    /// Reads a required array, element by element.
    pub fn array<T>(&mut self, element: impl FnMut(&mut Self) -> Decoded<T>) -> Decoded<Vec<T>> {
        let value = self.nullable_array(element)?;
        self.required(value)
    }

    /// Reads a nullable array, element by element.
    pub fn nullable_array<T>(
        &mut self,
        mut element: impl FnMut(&mut Self) -> Decoded<T>,
    ) -> Decoded<Option<Vec<T>>> {
        let Some(count) = self.long_len()? else { return Ok(None) };
        self.spend(count, size_of::<T>())?;
        let mut values = Vec::with_capacity(count);
        for _ in 0..count {
            values.push(element(self)?);
        }
        Ok(Some(values))
    }

    /// Reads a nullable struct: a byte that is negative for null, then the struct.
    pub fn nullable_struct<T>(&mut self, body: impl FnOnce(&mut Self) -> Decoded<T>) -> Decoded<Option<T>> {
        if self.i8()? < 0 { Ok(None) } else { body(self).map(Some) }
    }

    /// Reads the tagged fields at the end of a struct. Does nothing in the plain encoding.
    ///
    /// `known` receives each tag with a reader for exactly the bytes of this field, and returns true if it knows the
    /// tag. It must read a known field completely. Unknown fields are skipped.
    pub fn tags(&mut self, mut known: impl FnMut(u32, &mut Reader<'a>) -> Decoded<bool>) -> Decoded<()> {
        if !self.flexible {
            return Ok(());
        }
        for _ in 0..self.uvarint()? {
            let tag = self.uvarint()?;
            let length = self.uvarint()? as usize;
            let start = self.at;
            self.take(length)?;
            let mut field = Reader { bytes: &self.bytes[..self.at], at: start, ..self.clone() };
            let is_known = known(tag, &mut field)?;
            self.budget = field.budget.clone();
            if is_known {
                field.finish()?;
            }
        }
        Ok(())
    }

    /// Skips the tagged fields at the end of a struct.
    pub fn skip_tags(&mut self) -> Decoded<()> {
        self.tags(|_, _| Ok(false))
    }
}
