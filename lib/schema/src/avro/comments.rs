//! Comments in the JSON of a schema, which the parser of Avro's Java library allows.

/// Returns JSON with blanks in place of its `//` and `/* */` comments, so that errors keep their line and column.
pub fn without_comments(json: &str) -> String {
    let mut plain = String::with_capacity(json.len());
    let mut rest = json;
    let mut in_string = false;
    let mut is_escaped = false;
    while let Some(c) = rest.chars().next() {
        let comment = match rest.as_bytes() {
            _ if in_string => None,
            [b'/', b'/', ..] => Some(rest.find(['\n', '\r']).unwrap_or(rest.len())),
            // The parser reports a comment without an end at its start.
            [b'/', b'*', ..] => Some(rest[2..].find("*/").map_or(0, |end| end + 4)),
            _ => None,
        };
        match comment {
            Some(0) => return plain + rest,
            Some(length) => {
                plain.extend(rest[..length].bytes().map(|byte| if byte == b'\n' { '\n' } else { ' ' }))
            }
            None => plain.push(c),
        }

        in_string ^= c == '"' && !is_escaped;
        is_escaped = c == '\\' && !is_escaped;
        rest = &rest[comment.unwrap_or(c.len_utf8())..];
    }
    plain
}
