//! Tells binary data from text, for keys and values that have no schema.

/// Returns true for data that is neither JSON nor other text. Only the start of JSON is examined, to save time.
pub(crate) fn is_binary(data: &[u8]) -> bool {
    !data.starts_with(b"{\"") && (data.iter().any(is_foreign_to_text) || str::from_utf8(data).is_err())
}

/// Like [`is_binary`], but only for the first bytes. They reveal most Protobuf and Avro, and cost plain reading nothing.
pub(crate) fn starts_like_binary(data: &[u8]) -> bool {
    data.iter().take(2).any(is_foreign_to_text)
}

/// Returns true if data can be printed as text. Control characters may separate its fields, as in FIX.
pub(crate) fn may_be_text(data: &[u8]) -> bool {
    !starts_like_binary(data) && !data.contains(&0) && str::from_utf8(data).is_ok()
}

/// Returns true for a control character other than white space and the start of a colour.
fn is_foreign_to_text(byte: &u8) -> bool {
    const ESCAPE: u8 = 0x1b;
    *byte < b' ' && *byte != ESCAPE && !byte.is_ascii_whitespace()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_may_have_white_space_and_colours() {
        for text in ["", "a\tb\r\n", "\x1b[31mERROR\x1b[0m", "{\"a\":1}", "grüß"] {
            assert!(!is_binary(text.as_bytes()) && may_be_text(text.as_bytes()), "{text:?}");
        }
        assert!(may_be_text(b"8=FIX.4.4\x019=5\x01"));
    }

    #[test]
    fn protobuf_with_only_a_string_is_binary_although_it_is_valid_utf_8() {
        assert!(is_binary(b"\n\x03abc") && !may_be_text(b"\n\x03abc"));
        assert!(is_binary(b"ab\xff") && !starts_like_binary(b"ab\xff"));
    }
}
