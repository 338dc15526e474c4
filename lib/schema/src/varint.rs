//! Integers of variable length, as Avro and Protobuf write them.

/// Maps small negative numbers to small positive ones.
pub(crate) fn zigzag(number: i64) -> u64 {
    ((number << 1) ^ (number >> 63)) as u64
}

/// Reverses [`zigzag`].
pub(crate) fn unzigzag(number: u64) -> i64 {
    (number >> 1) as i64 ^ -((number & 1) as i64)
}

pub(crate) fn write(mut number: u64, out: &mut Vec<u8>) {
    while number >= 0x80 {
        out.push(number as u8 | 0x80);
        number >>= 7;
    }
    out.push(number as u8);
}

/// Appends one byte for a length or count that is not known yet, and returns its position for [`fill`].
pub(crate) fn reserve(out: &mut Vec<u8>) -> usize {
    out.push(0);
    out.len() - 1
}

/// Replaces a reserved byte. A number that needs more room moves the bytes after it.
pub(crate) fn fill(position: usize, number: u64, out: &mut Vec<u8>) {
    out[position] = number as u8;
    if number >= 0x80 {
        out[position] |= 0x80;
        let end = out.len();
        write(number >> 7, out);
        let added = out.len() - end;
        out[position + 1..].rotate_right(added);
    }
}
