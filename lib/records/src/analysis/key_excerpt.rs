//! Keeps the parts of a key that are most likely to tell it from others, in fixed memory.

use std::fmt;

use kr_text::escape::is_unsafe;

/// Number of bytes that are kept.
const KEPT_BYTES: usize = 96;

/// Number of these that come from the start of a longer key. The others come from its end.
const START_BYTES: usize = 72;

/// Short key, or the start and the end of a long one. It is displayed as text or hexadecimal digits, with three dots for each cut.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct KeyExcerpt {
    bytes: [u8; KEPT_BYTES],
    length: u8,
    lacks_schema: bool,
    lacks_middle: bool,
}

impl KeyExcerpt {
    pub(super) fn new(key: &[u8]) -> Self {
        let payload = if key.len() > KEPT_BYTES { after_connect_schema(key) } else { None };
        let key = payload.unwrap_or(key);

        let length = key.len().min(KEPT_BYTES);
        let start_length = length.min(START_BYTES);
        let end_length = length - start_length;
        let mut bytes = [0; KEPT_BYTES];
        bytes[..start_length].copy_from_slice(&key[..start_length]);
        bytes[start_length..length].copy_from_slice(&key[key.len() - end_length..]);

        Self {
            bytes,
            length: length as u8,
            lacks_schema: payload.is_some(),
            lacks_middle: key.len() > length,
        }
    }

    /// Returns the key, unless parts are missing.
    pub fn whole(&self) -> Option<&[u8]> {
        (!self.lacks_schema && !self.lacks_middle).then(|| self.bytes())
    }

    /// Returns the bytes that are kept.
    pub fn bytes(&self) -> &[u8] {
        &self.bytes[..usize::from(self.length)]
    }
}

impl fmt::Display for KeyExcerpt {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let bytes = self.bytes();
        let (start, end) = bytes.split_at(if self.lacks_middle { START_BYTES } else { bytes.len() });
        let schema = if self.lacks_schema { "..." } else { "" };
        let middle = if self.lacks_middle { "..." } else { "" };

        let start_text = String::from_utf8_lossy(start);
        let end_text = String::from_utf8_lossy(end);
        // The cut may have split characters.
        let is_split = |character: char| self.lacks_middle && character == char::REPLACEMENT_CHARACTER;
        let text =
            [start_text.strip_suffix(is_split).unwrap_or(&start_text), end_text.trim_start_matches(is_split)]
                .join(middle);

        if text.contains(is_unsafe) || text.contains(char::REPLACEMENT_CHARACTER) {
            write!(f, "{schema}0x{}{middle}{}", hex::encode(start), hex::encode(end))
        } else {
            write!(f, "{schema}{text}")
        }
    }
}

/// Returns a key of Connect's `JsonConverter` from its payload on. The schema before it is the same in all keys.
fn after_connect_schema(key: &[u8]) -> Option<&[u8]> {
    const PAYLOAD: &[u8] = br#""payload":"#;

    let rest = key.strip_prefix(br#"{"schema":"#)?;
    let position = rest.windows(PAYLOAD.len()).position(|window| window == PAYLOAD)?;
    Some(&rest[position..])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_key_keeps_the_parts_that_differ() {
        let show = |key: &str| KeyExcerpt::new(key.as_bytes()).to_string();
        let longest = "a".repeat(KEPT_BYTES);
        let of_connect = [r#"{"schema":{"name":""#, &longest, r#""},"payload":{"id":7}}"#].concat();

        assert_eq!(show(&longest), longest);
        assert_eq!(show(&of_connect), r#"..."payload":{"id":7}}"#);
        assert_eq!(
            show(&format!("a{}7", "é".repeat(99))),
            format!("a{}...{}7", "é".repeat(35), "é".repeat(11))
        );
        assert_eq!(KeyExcerpt::new(b"a\xff").to_string(), "0x61ff");
    }
}
