//! Makes text from a cluster safe for a terminal.

use std::borrow::Cow;

/// Returns true if all characters are printable ASCII, so that each is one column wide. This is the usual case.
pub fn is_printable_ascii(text: &str) -> bool {
    text.bytes().all(|byte| matches!(byte, b' '..=b'~'))
}

/// Escapes control characters and invisible formatting characters, which could affect the terminal.
pub fn escaped(text: Cow<'_, str>) -> Cow<'_, str> {
    let is_harmful = |c: char| {
        c.is_control()
            || matches!(c, '\u{200b}'..='\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2060}'..='\u{2069}' | '\u{feff}')
    };
    if is_printable_ascii(&text) || !text.contains(is_harmful) {
        return text;
    }
    let written =
        text.chars().map(|c| if is_harmful(c) { c.escape_unicode().to_string() } else { c.to_string() });
    written.collect::<String>().into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn control_and_direction_characters_are_escaped() {
        assert_eq!(escaped("a\u{1b}[2J".into()), "a\\u{1b}[2J");
        assert_eq!(escaped("a\u{202e}b".into()), "a\\u{202e}b");
        assert_eq!(escaped("straße".into()), "straße");
    }
}
