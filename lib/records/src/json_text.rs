//! Changes the spelling of JSON without parsing it, so that numbers and the order of fields stay as they are.

use std::borrow::Cow;
use std::ops::Range;

use serde::de::IgnoredAny;

/// Returns true if the text starts like an object, an array or a string.
pub fn may_be_json(text: &[u8]) -> bool {
    matches!(text.trim_ascii_start(), [b'{' | b'[' | b'"', ..])
}

/// Returns true for a valid object, array or string.
pub fn is_json(text: &[u8]) -> bool {
    may_be_json(text) && serde_json::from_slice::<IgnoredAny>(text).is_ok()
}

/// Returns the position of each valid escape sequence, with its character.
pub fn escapes(json: &[u8]) -> impl Iterator<Item = (Range<usize>, char)> {
    let mut from = 0;
    std::iter::from_fn(move || {
        loop {
            let start = from + memchr::memchr(b'\\', &json[from..])?;
            from = start + 1;
            if let Some((length, character)) = escape_at(&json[start..]) {
                from = start + length;
                return Some((start..from, character));
            }
        }
    })
}

/// Returns the length and the character of the escape sequence with which a text starts.
fn escape_at(text: &[u8]) -> Option<(usize, char)> {
    const UNIT_BYTES: usize = r"\u0000".len();
    let character = match text.get(1)? {
        b'u' => {
            let unit = |text: &[u8; UNIT_BYTES]| {
                u16::from_str_radix(str::from_utf8(text.strip_prefix(br"\u")?).ok()?, 16).ok()
            };
            let character = char::decode_utf16(text.as_chunks().0.iter().map_while(unit)).next()?.ok()?;
            return Some((UNIT_BYTES * character.len_utf16(), character));
        }
        b'b' => '\u{8}',
        b'f' => '\u{c}',
        b'n' => '\n',
        b'r' => '\r',
        b't' => '\t',
        byte @ (b'"' | b'\\' | b'/') => char::from(*byte),
        _ => return None,
    };
    Some((2, character))
}

/// Replaces all escape sequences by their characters. The result may no longer be JSON.
pub fn unescaped(json: &[u8]) -> Vec<u8> {
    replace_escapes(json, |_| true)
}

/// Replaces the escape sequences that neither JSON nor a terminal needs.
pub fn readable(json: &[u8]) -> Vec<u8> {
    replace_escapes(json, |character| {
        !matches!(character, '"' | '\\') && !character.is_control() && !kr_text::escape::is_unsafe(character)
    })
}

fn replace_escapes(json: &[u8], is_replaced: impl Fn(char) -> bool) -> Vec<u8> {
    let mut text = Vec::with_capacity(json.len());
    let mut copied = 0;
    for (place, character) in escapes(json).filter(|(_, character)| is_replaced(*character)) {
        text.extend_from_slice(&json[copied..place.start]);
        text.extend_from_slice(character.encode_utf8(&mut [0; 4]).as_bytes());
        copied = place.end;
    }
    text.extend_from_slice(&json[copied..]);
    text
}

/// Returns a token as people see and edit it: with characters instead of escapes, unless they are unsafe on a terminal.
pub fn displayed(token: &str) -> Cow<'_, str> {
    // Without an early exit, the compiler tests many bytes at once.
    if token.bytes().fold(true, |is_plain, byte| is_plain & matches!(byte, b' '..=b'~') & (byte != b'\\')) {
        return token.into();
    }
    let mut text = readable(token.as_bytes());
    kr_text::json::escape_from(&mut text, 0);
    String::from_utf8_lossy(&text).into_owned().into()
}

/// Returns a string without its quotes and escapes, and any other value as it is.
pub fn unquoted(json: &str) -> Cow<'_, str> {
    match json.strip_prefix('"').and_then(|rest| rest.strip_suffix('"')) {
        Some(inner) if inner.contains('\\') => {
            String::from_utf8_lossy(&unescaped(inner.as_bytes())).into_owned().into()
        }
        inner => inner.unwrap_or(json).into(),
    }
}

/// Returns the positions of the tokens in JSON, or in the start of it.
pub fn tokens(json: &str) -> impl Iterator<Item = Range<usize>> {
    let mut end = 0;
    std::iter::from_fn(move || {
        let rest = json.as_bytes()[end..].trim_ascii_start();
        let start = json.len() - rest.len();
        end = start + token_length(rest)?;
        Some(start..end)
    })
}

fn token_length(json: &[u8]) -> Option<usize> {
    if *json.first()? != b'"' {
        let is_end =
            |byte: &u8| byte.is_ascii_whitespace() || matches!(byte, b'{' | b'}' | b'[' | b']' | b',' | b':');
        return Some(json.iter().position(is_end).unwrap_or(json.len()).max(1));
    }
    let is_unescaped =
        |quote: &usize| json[..*quote].iter().rev().take_while(|byte| **byte == b'\\').count() % 2 == 0;
    Some(memchr::memchr_iter(b'"', json).skip(1).find(is_unescaped).map_or(json.len(), |quote| quote + 1))
}

/// Removes the blanks between tokens.
pub fn compact(json: &[u8]) -> Vec<u8> {
    one_line(json, None)
}

/// Leaves one blank after each colon and comma between tokens, and no others.
pub fn spaced(json: &[u8]) -> Vec<u8> {
    one_line(json, Some(b' '))
}

fn one_line(json: &[u8], after_separator: Option<u8>) -> Vec<u8> {
    let mut line = Vec::with_capacity(json.len());
    let mut is_in_string = false;
    let mut is_escaped = false;
    for &byte in json {
        is_in_string ^= byte == b'"' && !is_escaped;
        is_escaped = byte == b'\\' && !is_escaped;
        if is_in_string || !byte.is_ascii_whitespace() {
            line.push(byte);
        }
        if !is_in_string && matches!(byte, b':' | b',') {
            line.extend(after_separator);
        }
    }
    line
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use serde_json::{Value, json};

    use super::*;

    proptest! {
        #[test]
        fn spellings_agree_with_a_parser(text in r#"[a-c "\\/:,\n\tü😀]{0,8}"#) {
            let units: Vec<String> = text.encode_utf16().map(|unit| format!("\\u{unit:04X}")).collect();
            for quoted in [format!("\"{}\"", units.concat()), json!(text).to_string()] {
                prop_assert_eq!(unescaped(quoted.as_bytes()), format!("\"{text}\"").into_bytes());
                prop_assert_eq!(serde_json::from_slice::<Value>(&readable(quoted.as_bytes()))?, json!(text));
            }

            let document = json!({ "a": [text, 1], "b": {} });
            prop_assert_eq!(compact(format!("{document:#}").as_bytes()), document.to_string().into_bytes());
        }
    }
}
