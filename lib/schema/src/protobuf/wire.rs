//! Protobuf's binary format: a message is a sequence of fields, each with a number and a wire type.

use crate::error::DataError;
use crate::varint;

/// Form of the value of a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum WireType {
    Varint = 0,
    Fixed64 = 1,
    /// Bytes after their length.
    Sized = 2,
    /// Fields up to a [`WireType::GroupEnd`].
    Group = 3,
    GroupEnd = 4,
    Fixed32 = 5,
}

/// Value of a field, without its meaning. The part that the wire type does not use is zero or empty.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct WireValue<'a> {
    pub bits: u64,
    pub bytes: &'a [u8],
}

#[cold]
fn truncated() -> DataError {
    DataError::new("the data ends too early")
}

#[inline]
pub(super) fn read_varint(rest: &mut &[u8]) -> Result<u64, DataError> {
    let mut number = 0;
    for (index, byte) in rest.iter().enumerate() {
        if index == 9 && *byte > 1 {
            return Err(DataError::new("a number has more than 64 bits"));
        }
        number |= u64::from(byte & 0x7f) << (7 * index);
        if *byte < 0x80 {
            *rest = &rest[index + 1..];
            return Ok(number);
        }
    }
    Err(truncated())
}

/// Reads the number and the wire type of a field.
#[inline]
pub(super) fn read_tag(rest: &mut &[u8]) -> Result<(u32, WireType), DataError> {
    let tag = read_varint(rest)?;
    let wire_type = match tag & 7 {
        _ if tag < 8 || tag > u32::MAX.into() => None,
        0 => Some(WireType::Varint),
        1 => Some(WireType::Fixed64),
        2 => Some(WireType::Sized),
        3 => Some(WireType::Group),
        4 => Some(WireType::GroupEnd),
        5 => Some(WireType::Fixed32),
        _ => None,
    };
    Ok((
        (tag >> 3) as u32,
        wire_type.ok_or_else(|| DataError::new(format!("{tag} is not the tag of a field")))?,
    ))
}

/// Reads the value after a tag.
#[inline]
pub(super) fn read_value<'a>(
    rest: &mut &'a [u8],
    number: u32,
    wire_type: WireType,
) -> Result<WireValue<'a>, DataError> {
    let take = |rest: &mut &'a [u8], length: u64| {
        usize::try_from(length).ok().and_then(|length| rest.split_off(..length)).ok_or_else(truncated)
    };
    let little_endian =
        |bytes: &[u8]| bytes.iter().rev().fold(0, |bits, byte| (bits << 8) | u64::from(*byte));
    let (bits, bytes) = match wire_type {
        WireType::Varint => (read_varint(rest)?, &[][..]),
        WireType::Fixed64 => (little_endian(take(rest, 8)?), &[][..]),
        WireType::Fixed32 => (little_endian(take(rest, 4)?), &[][..]),
        WireType::Sized => (0, read_varint(rest).and_then(|length| take(rest, length))?),
        WireType::Group => (0, read_group(rest, number)?),
        WireType::GroupEnd => return Err(stray_end(number)),
    };
    Ok(WireValue { bits, bytes })
}

fn stray_end(number: u32) -> DataError {
    DataError::new(format!("group {number} ends, but has not started"))
}

/// Returns the fields of a group, and skips its end.
fn read_group<'a>(rest: &mut &'a [u8], number: u32) -> Result<&'a [u8], DataError> {
    let start = *rest;
    let mut open = vec![number];
    loop {
        let length = start.len() - rest.len();
        match read_tag(rest)? {
            (inner, WireType::Group) => open.push(inner),
            (inner, WireType::GroupEnd) if open.last() != Some(&inner) => return Err(stray_end(inner)),
            (_, WireType::GroupEnd) if open.len() == 1 => return Ok(&start[..length]),
            (_, WireType::GroupEnd) => _ = open.pop(),
            (inner, wire_type) => _ = read_value(rest, inner, wire_type)?,
        }
    }
}

pub(super) fn write_tag(number: u32, wire_type: WireType, out: &mut Vec<u8>) {
    varint::write((u64::from(number) << 3) | wire_type as u64, out);
}

/// Appends a number in a wire type for numbers.
pub(super) fn write_bits(bits: u64, wire_type: WireType, out: &mut Vec<u8>) {
    match wire_type {
        WireType::Fixed64 => out.extend_from_slice(&bits.to_le_bytes()),
        WireType::Fixed32 => out.extend_from_slice(&(bits as u32).to_le_bytes()),
        _ => varint::write(bits, out),
    }
}

/// Appends a field with a varint, unless that is zero.
pub(super) fn write_nonzero(number: u32, value: i64, out: &mut Vec<u8>) {
    if value != 0 {
        write_tag(number, WireType::Varint, out);
        varint::write(value as u64, out);
    }
}

/// Appends a field with bytes.
pub(super) fn write_sized(number: u32, bytes: &[u8], out: &mut Vec<u8>) {
    write_tag(number, WireType::Sized, out);
    varint::write(bytes.len() as u64, out);
    out.extend_from_slice(bytes);
}
