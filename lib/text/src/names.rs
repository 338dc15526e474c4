//! Lists of names with one name per line, as `-o name` writes them and as commands read them.
//!
//! Blank lines, blanks around a name and lines that start with `#` are ignored. A character that would be lost this way,
//! or that is unsafe for a terminal, is written as its code: `\x23` is `#`. A `#` after a name is part of the name.

use crate::escape::{is_unsafe, push_code};

/// Returns the line for a name, without the line break. [`from_line`] restores every name exactly.
pub fn to_line(name: &str) -> String {
    let mut line = String::with_capacity(name.len());
    for (at, c) in name.char_indices() {
        let is_outermost = at == 0 || at + c.len_utf8() == name.len();
        let is_ignored = (c == '#' && at == 0) || (c.is_whitespace() && is_outermost);
        if is_unsafe(c) || is_ignored || leading_code(&name[at..]).is_some() {
            push_code(&mut line, c);
        } else {
            line.push(c);
        }
    }
    line
}

/// Replaces the codes in a name by their characters. Other backslashes are kept.
pub fn from_line(line: &str) -> String {
    let mut name = String::with_capacity(line.len());
    let mut rest = line;
    while let Some(first) = rest.chars().next() {
        let (c, after) = leading_code(rest).unwrap_or((first, &rest[first.len_utf8()..]));
        name.push(c);
        rest = after;
    }
    name
}

/// Returns the names of a list.
pub fn parse(list: &str) -> impl Iterator<Item = String> {
    list.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with('#')).map(from_line)
}

/// Parses a code that [`to_line`] may have written. Returns its character and the text after it.
fn leading_code(text: &str) -> Option<(char, &str)> {
    /// Maximum length of the digits of a character and the closing brace.
    const BRACED_MAX: usize = 7;
    let (digits, rest) = match text.strip_prefix("\\x") {
        Some(rest) => rest.split_at_checked(2)?,
        None => {
            let rest = text.strip_prefix("\\u{")?;
            let end = rest.bytes().take(BRACED_MAX).position(|byte| byte == b'}')?;
            (&rest[..end], &rest[end + 1..])
        }
    };
    let c = char::from_u32(u32::from_str_radix(digits, 16).ok()?)?;
    (is_unsafe(c) || c.is_whitespace() || c == '#' || c == '\\').then_some((c, rest))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn only_characters_that_would_be_lost_are_written_as_codes() {
        for (name, line) in [
            ("my group, #2*", "my group, #2*"),
            (r"DOMAIN\xavier", r"DOMAIN\xavier"),
            ("#1", r"\x231"),
            (" a ", r"\x20a\x20"),
            ("a\nb\u{202e}", r"a\x0ab\u{202e}"),
            (r"a\x0ab", r"a\x5cx0ab"),
        ] {
            assert_eq!((to_line(name).as_str(), from_line(line).as_str()), (line, name));
        }
    }

    #[test]
    fn comments_and_blank_lines_are_skipped() {
        assert_eq!(parse("# groups\r\n a \r\n\r\n  # old\nb #2\n").collect::<Vec<_>>(), ["a", "b #2"]);
    }

    proptest! {
        #[test]
        fn every_name_is_read_as_it_was_written(name in r"([ #a\n\\\u{3000}\u{202e}]|\\x0a|x5c|\\u\{202e\}){1,6}") {
            prop_assert_eq!(parse(&to_line(&name)).collect::<Vec<_>>(), [name]);
        }
    }
}
