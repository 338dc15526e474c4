//! JSON as text, whose numbers stay exact because they are never converted.

use serde_json::value::RawValue;

use crate::error::DataError;
use crate::limits::MAX_DEPTH;

/// Checks the syntax and the depth of one JSON value.
pub(crate) fn parse(json: &[u8]) -> Result<&RawValue, DataError> {
    let value: &RawValue =
        serde_json::from_slice(json).map_err(|error| DataError::new(format!("invalid JSON: {error}")))?;
    if kr_text::nesting::depth(value.get(), "[{", "]}") > MAX_DEPTH {
        return Err(DataError::too_deep());
    }
    Ok(value)
}

/// Appends a value without the white space between its tokens.
pub(crate) fn write_compact(value: &RawValue, out: &mut Vec<u8>) {
    let (mut in_string, mut is_escaped) = (false, false);
    for byte in value.get().bytes() {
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
        write_compact(
            parse(b" {\r\n \"a \\\" b\\\\\" : [ 1.10 , 123456789012345678901 ] }").unwrap(),
            &mut out,
        );
        assert_eq!(str::from_utf8(&out).unwrap(), r#"{"a \" b\\":[1.10,123456789012345678901]}"#);
        assert_eq!(
            parse(["[".repeat(101), "]".repeat(101)].concat().as_bytes()).unwrap_err(),
            DataError::too_deep()
        );
    }
}
