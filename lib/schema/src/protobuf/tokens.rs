//! Splits the text of a `.proto` file into tokens. It never fails: the compiler reports what is invalid.

/// Word, number, string or single other character.
#[derive(Clone, Copy, Debug)]
pub(super) struct Token<'a> {
    pub text: &'a str,
    /// Position of its first byte in the file.
    pub start: usize,
}

impl Token<'_> {
    pub(super) fn end(self) -> usize {
        self.start + self.text.len()
    }

    /// Returns true for a word or a number.
    pub(super) fn is_word(self) -> bool {
        self.text.starts_with(is_letter)
    }

    pub(super) fn is_string(self) -> bool {
        self.text.starts_with(['"', '\''])
    }
}

fn is_letter(c: char) -> bool {
    c.is_ascii_alphanumeric() || c == '_'
}

/// Returns the tokens of a text, without blanks and comments.
pub(super) fn split(text: &str) -> Vec<Token<'_>> {
    iter(text).collect()
}

/// Like [`split`], without keeping the tokens.
pub(super) fn iter(text: &str) -> impl Iterator<Item = Token<'_>> {
    let mut rest = text.trim_start();
    let with_comments = std::iter::from_fn(move || {
        let length = match rest.chars().next()? {
            _ if rest.starts_with("//") => rest.find('\n'),
            _ if rest.starts_with("/*") => rest[2..].find("*/").map(|end| end + 4),
            '"' | '\'' => string_length(rest),
            '0'..='9' => rest.find(|c| !is_letter(c) && c != '.'),
            first if is_letter(first) => rest.find(|c| !is_letter(c)),
            first => Some(first.len_utf8()),
        };
        let start = text.len() - rest.len();
        let (token, after) = rest.split_at(length.unwrap_or(rest.len()));
        rest = after.trim_start();
        Some(Token { text: token, start })
    });
    with_comments.filter(|token| !token.text.starts_with("//") && !token.text.starts_with("/*"))
}

/// Returns `None` for a string that does not end in its line.
fn string_length(text: &str) -> Option<usize> {
    let bytes = text.as_bytes();
    let mut position = 1;
    loop {
        match *bytes.get(position).filter(|byte| **byte != b'\n')? {
            b'\\' if bytes.get(position + 1) != Some(&b'\n') => position += 2,
            quote if quote == bytes[0] => return Some(position + 1),
            _ => position += 1,
        }
    }
}
