//! The syntax of Java's property files (`java.util.Properties`).
//!
//! `#` and `!` begin comments, and a backslash at the end of a line continues it. Keys end at `=`, `:` or a blank.
//! Escapes such as `\uXXXX` are decoded. If a key is repeated, the last value applies.

use std::fmt::Write as _;

use encoding_rs::Encoding;

use crate::file::NotText;

/// Characters that Java treats as blanks.
const BLANKS: [char; 3] = [' ', '\t', '\x0c'];

/// A logical line: one line of the file, with those that continue it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Line<'a> {
    /// The text as it is written, line ends included.
    pub text: &'a str,
    /// Key and value; none for comments and blank lines.
    pub entry: Option<(String, String)>,
}

/// Reads keys and values in the order of the file. Blanks at the end of a value are dropped, as Kafka does.
pub fn parse(text: &str) -> Vec<(String, String)> {
    let entries = lines(text).filter_map(|line| line.entry);
    entries.map(|(key, value)| (key, value.trim_end().to_owned())).collect()
}

/// Splits a file into logical lines without losing any text.
pub fn lines(text: &str) -> impl Iterator<Item = Line<'_>> {
    let mut rest = text;
    std::iter::from_fn(move || {
        if rest.is_empty() {
            return None;
        }
        let (line, after) = logical(rest);
        rest = after;
        Some(Line { text: line, entry: entry(line) })
    })
}

/// Returns the file of a broker in ISO 8859-1, as Kafka reads it. Only a file with a byte-order mark is converted.
///
/// # Errors
/// The bytes are invalid in the encoding of their mark.
pub fn to_latin1(bytes: Vec<u8>) -> Result<Vec<u8>, NotText> {
    let Some((encoding, _)) = Encoding::for_bom(&bytes) else { return Ok(bytes) };
    let (text, has_errors) = encoding.decode_with_bom_removal(&bytes);
    if has_errors {
        let before = text.split(char::REPLACEMENT_CHARACTER).next().unwrap_or_default();
        return Err(NotText::Encoding { line: before.matches('\n').count() + 1, name: encoding.name() });
    }
    let mut latin1 = Vec::with_capacity(text.len());
    for c in text.chars() {
        match u8::try_from(c) {
            Ok(byte) => latin1.push(byte),
            Err(_) => latin1.extend_from_slice(escaped(c).as_bytes()),
        }
    }
    Ok(latin1)
}

/// Escapes a character as `\uXXXX`, or as two such escapes for a surrogate pair.
pub fn escaped(c: char) -> String {
    let mut text = String::new();
    for unit in c.encode_utf16(&mut [0; 2]) {
        let _ = write!(text, "\\u{unit:04X}");
    }
    text
}

/// Returns a warning if the value of a key for a path was written as `C:\certs`, which Java reads as `C:certs`.
pub fn lost_backslashes(key: &str, value: &str) -> Option<String> {
    let is_path = key.ends_with(".location");
    let lacks_root = matches!(value.as_bytes(), [drive, b':', next, ..] if drive.is_ascii_alphabetic() && !b"/\\".contains(next));
    (is_path && lacks_root).then(|| {
        format!("{key} has lost its backslashes, which are escapes in this format; write the path with /")
    })
}

/// Returns true if a logical line is a comment.
pub fn is_comment(line: &str) -> bool {
    line.trim_start_matches(BLANKS).starts_with(['#', '!'])
}

/// Returns true if a line is continued by the next one: it ends in an odd number of backslashes.
pub fn is_continued(line: &str) -> bool {
    let backslashes = line.trim_end_matches(['\n', '\r']).bytes().rev();
    backslashes.take_while(|byte| *byte == b'\\').count() % 2 == 1
}

/// Splits off the first logical line.
fn logical(text: &str) -> (&str, &str) {
    let is_comment = is_comment(text);
    let mut end = 0;
    loop {
        let line = physical(&text[end..]);
        end += line.len();
        if is_comment || !is_continued(line) || end == text.len() {
            return text.split_at(end);
        }
    }
}

/// The first line of the file with its line end: LF, CR LF, or CR alone.
fn physical(text: &str) -> &str {
    let Some(at) = text.find(['\n', '\r']) else { return text };
    let end = if text[at..].starts_with("\r\n") { at + 2 } else { at + 1 };
    &text[..end]
}

fn entry(line: &str) -> Option<(String, String)> {
    let mut joined = String::new();
    let mut rest = line;
    loop {
        let part = physical(rest);
        rest = &rest[part.len()..];
        let part = part.trim_end_matches(['\n', '\r']);
        joined.push_str(part.trim_start_matches(BLANKS));
        if !is_continued(part) {
            break;
        }
        joined.pop();
    }
    if joined.is_empty() || joined.starts_with(['#', '!']) {
        return None;
    }

    let mut is_escaped = false;
    let end = joined.find(|c: char| {
        let ends = !is_escaped && (BLANKS.contains(&c) || c == '=' || c == ':');
        is_escaped = c == '\\' && !is_escaped;
        ends
    });
    let (key, rest) = joined.split_at(end.unwrap_or(joined.len()));
    let rest = rest.trim_start_matches(BLANKS);
    let value = rest.strip_prefix(['=', ':']).unwrap_or(rest).trim_start_matches(BLANKS);
    Some((unescape(key), unescape(value)))
}

fn unescape(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    let mut chars = text.chars();
    while let Some(c) = chars.next() {
        if c != '\\' {
            out.push(c);
            continue;
        }
        match chars.next() {
            Some('t') => out.push('\t'),
            Some('n') => out.push('\n'),
            Some('r') => out.push('\r'),
            Some('f') => out.push('\x0c'),
            Some('u') => match unicode(chars.as_str()) {
                Some((c, length)) => {
                    out.push(c);
                    chars = chars.as_str()[length..].chars();
                }
                None => out.push('u'),
            },
            Some(c) => out.push(c),
            None => {}
        }
    }
    out
}

/// Decodes the character after `\u`, which may be a surrogate pair. Also returns the number of bytes consumed.
fn unicode(text: &str) -> Option<(char, usize)> {
    let unit = |text: &str| {
        let digits = text.get(..4).filter(|digits| digits.bytes().all(|byte| byte.is_ascii_hexdigit()))?;
        u16::from_str_radix(digits, 16).ok()
    };
    let first = unit(text)?;
    let second = text[4..].strip_prefix("\\u").and_then(unit);
    let c = char::decode_utf16(std::iter::once(first).chain(second)).next()?.ok()?;
    Some((c, if c.len_utf16() == 2 { 10 } else { 4 }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_and_values_are_read_as_java_reads_them() {
        let text = concat!(
            "# a comment \\\n",
            "! another\n",
            "\n",
            "  a = 1 \n",
            "b:2\n",
            "c 3\r\n",
            "d\n",
            "e=one,\\\n    two\n",
            "f\\=g=h\\u0041\\t.\n",
            "a=last\n",
            "path=C:\\\\x\n",
            "uni=\\u00e4\\uD83D\\uDE00\n",
            "end=C:\\\\\n",
        );
        let expected = [
            ("a", "1"),
            ("b", "2"),
            ("c", "3"),
            ("d", ""),
            ("e", "one,two"),
            ("f=g", "hA\t."),
            ("a", "last"),
            ("path", "C:\\x"),
            ("uni", "ä😀"),
            ("end", "C:\\"),
        ];
        let found = parse(text);
        assert_eq!(found.iter().map(|(key, value)| (&**key, &**value)).collect::<Vec<_>>(), expected);
    }

    #[test]
    fn lines_hold_the_whole_text() {
        for text in ["# x\r\na=1\\\r\n  2\r\n\n!b\nlast=\\", "a=1\r\r# x\rb=2\\\r 3\r"] {
            assert_eq!(lines(text).map(|line| line.text).collect::<String>(), text);
        }
    }

    #[test]
    fn every_line_end_that_java_knows_ends_a_line() {
        let text = "a=1\n# x\nb=2,\\\n  3\nc=4\n";
        for end in ["\n", "\r\n", "\r"] {
            assert_eq!(parse(&text.replace('\n', end)), parse(text), "{end:?}");
        }
    }

    #[test]
    fn marked_encodings_become_latin1_with_escapes() {
        let utf16: Vec<u8> = "\u{feff}a=ä€\r\n".encode_utf16().flat_map(u16::to_le_bytes).collect();
        for bytes in [utf16, "\u{feff}a=ä€\r\n".as_bytes().to_vec()] {
            assert_eq!(to_latin1(bytes).unwrap(), b"a=\xe4\\u20AC\r\n");
        }
        assert_eq!(to_latin1(b"a=\xe4".to_vec()).unwrap(), b"a=\xe4");
    }

    #[test]
    fn only_single_backslashes_in_a_path_cause_a_warning() {
        let warns = |line| parse(line).iter().any(|(key, value)| lost_backslashes(key, value).is_some());
        assert!(warns(r"ssl.ca.location=C:\temp\ca") && warns(r"ssl.keystore.location=d:\key"));
        assert_eq!(
            [r"ssl.ca.location=C:\\ca", "ssl.ca.location=C:/ca", "bootstrap.servers=a:1"].map(warns),
            [false; 3]
        );
    }
}
