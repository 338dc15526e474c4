//! Strings, numbers and bytes as JSON, without allocations. Characters that are unsafe for a terminal are written as
//! escapes.

use std::io::Write as _;
use std::str::Utf8Error;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use kr_text::escape::is_unsafe;
use serde::Serialize;

use crate::json_input::Json;

/// Returns a name as the key of a JSON object, with the colon.
pub(crate) fn key(name: &str) -> String {
    let mut out = Vec::new();
    write_chars(name.chars(), &mut out);
    out.push(b':');
    String::from_utf8_lossy(&out).into_owned()
}

/// Appends a string. After an error, nothing is appended.
pub(crate) fn write_string(bytes: &[u8], out: &mut Vec<u8>) -> Result<(), Utf8Error> {
    // Without an early exit, the compiler checks many bytes at once.
    let is_plain = |byte: &u8| (b' '..=b'~').contains(byte) & (*byte != b'"') & (*byte != b'\\');
    if bytes.iter().fold(true, |all, byte| all & is_plain(byte)) {
        out.push(b'"');
        out.extend_from_slice(bytes);
        out.push(b'"');
    } else {
        write_chars(std::str::from_utf8(bytes)?.chars(), out);
    }
    Ok(())
}

/// Appends characters as a string.
pub(crate) fn write_chars(chars: impl Iterator<Item = char>, out: &mut Vec<u8>) {
    out.push(b'"');
    for c in chars {
        match c {
            '"' | '\\' => out.extend_from_slice(&[b'\\', c as u8]),
            ' '..='~' => out.push(c as u8),
            '\n' => out.extend_from_slice(b"\\n"),
            '\r' => out.extend_from_slice(b"\\r"),
            '\t' => out.extend_from_slice(b"\\t"),
            _ if is_unsafe(c) => {
                for unit in c.encode_utf16(&mut [0; 2]) {
                    // Writing to a vector cannot fail.
                    _ = write!(out, "\\u{unit:04x}");
                }
            }
            _ => out.extend_from_slice(c.encode_utf8(&mut [0; 4]).as_bytes()),
        }
    }
    out.push(b'"');
}

/// Appends bytes as a string in base64.
pub(crate) fn write_base64(bytes: &[u8], out: &mut Vec<u8>) {
    let start = out.len() + 1;
    out.resize(start + bytes.len().div_ceil(3) * 4 + 1, b'"');
    STANDARD
        .encode_slice(bytes, &mut out[start..])
        .expect("there is room for four characters per three bytes");
}

pub(crate) fn write_integer(number: impl itoa::Integer, out: &mut Vec<u8>) {
    out.extend_from_slice(itoa::Buffer::new().format(number).as_bytes());
}

/// Appends the shortest number that means this float, or the name of a value that JSON has no number for.
pub(crate) fn write_float<F: Copy + Into<f64> + Serialize>(number: F, out: &mut Vec<u8>) {
    match number.into() {
        f64::INFINITY => out.extend_from_slice(b"\"Infinity\""),
        f64::NEG_INFINITY => out.extend_from_slice(b"\"-Infinity\""),
        wide if wide.is_nan() => out.extend_from_slice(b"\"NaN\""),
        // Writing to a vector cannot fail.
        _ => _ = serde_json::to_writer(out, &number),
    }
}

/// Appends a value without the white space between its tokens.
pub(crate) fn write_compact(value: Json<'_>, out: &mut Vec<u8>) {
    let mut in_string = false;
    let mut is_escaped = false;
    for byte in value.0.bytes() {
        if in_string || !byte.is_ascii_whitespace() {
            out.push(byte);
        }
        in_string ^= byte == b'"' && !is_escaped;
        is_escaped = byte == b'\\' && !is_escaped;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn compact_text_keeps_strings_and_numbers() {
        let mut out = Vec::new();
        write_compact(Json("{\r\n \"a \\\" b\\\\\" : [ 1.10 , 123456789012345678901 ] }"), &mut out);
        assert_eq!(str::from_utf8(&out).unwrap(), r#"{"a \" b\\":[1.10,123456789012345678901]}"#);
    }
}
