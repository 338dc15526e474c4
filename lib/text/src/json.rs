//! JSON whose strings are harmless on a terminal: unsafe characters are written as `\u` escapes, which a parser reads
//! as the same text.

use std::fmt::Write as _;

use serde::Serialize;

use crate::escape::is_unsafe;

/// Writes a value in several indented lines.
pub fn pretty<T: Serialize>(value: &T) -> serde_json::Result<Vec<u8>> {
    serde_json::to_string_pretty(value).map(finish)
}

/// Writes a value as one line of JSON.
pub fn line<T: Serialize>(value: &T) -> serde_json::Result<Vec<u8>> {
    serde_json::to_string(value).map(finish)
}

fn finish(json: String) -> Vec<u8> {
    let mut json = json.into_bytes();
    escape_from(&mut json, 0);
    json.push(b'\n');
    json
}

/// Escapes the unsafe characters of the JSON that starts at a position. They may occur only in its strings, except for
/// line breaks, which are kept.
pub fn escape_from(json: &mut Vec<u8>, start: usize) {
    // Almost all text is printable ASCII. Without an early exit, the compiler tests many bytes at once.
    if json[start..].iter().fold(true, |is_plain, byte| is_plain & matches!(byte, b' '..=b'~' | b'\n')) {
        return;
    }
    let is_escaped = |c: char| c != '\n' && is_unsafe(c);
    let text = String::from_utf8_lossy(&json[start..]);
    if !text.contains(is_escaped) {
        return;
    }
    let mut safe = String::with_capacity(text.len() + 8);
    for c in text.chars() {
        if !is_escaped(c) {
            safe.push(c);
            continue;
        }
        for unit in c.encode_utf16(&mut [0; 2]) {
            // Writing to a string cannot fail.
            let _ = write!(safe, "\\u{unit:04x}");
        }
    }
    json.truncate(start);
    json.extend_from_slice(safe.as_bytes());
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn json_can_be_parsed_and_contains_no_unsafe_character(text in any::<String>()) {
            let bytes = line(&text).unwrap();
            let written = String::from_utf8(bytes).unwrap();
            prop_assert!(!written.trim_end_matches('\n').contains(is_unsafe));
            prop_assert_eq!(serde_json::from_str::<String>(&written).unwrap(), text);
        }
    }
}
