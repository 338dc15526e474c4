//! Splits an expression into tokens with their columns.

use std::fmt;

/// Syntax error in an expression.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SyntaxError {
    /// Column in characters, starting at 1.
    pub column: usize,
    /// Description of the error.
    pub reason: String,
}

impl fmt::Display for SyntaxError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "column {}: {}", self.column, self.reason)
    }
}

impl SyntaxError {
    /// Creates an error at a column.
    pub fn at(column: usize, reason: impl Into<String>) -> Self {
        Self { column, reason: reason.into() }
    }
}

/// Token of an expression.
#[derive(Clone, Debug, PartialEq)]
pub enum Lexeme {
    /// Name, or an operator that is a word.
    Word(String),
    /// Quoted text.
    Text(String),
    /// Number as written.
    Number(String),
    /// Digits with a unit, such as `7d`.
    Quantity(String),
    /// Operator or bracket.
    Sign(&'static str),
    /// End of the expression.
    End,
}

impl fmt::Display for Lexeme {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Word(word) => write!(f, "`{word}`"),
            Self::Text(text) => write!(f, "\"{text}\""),
            Self::Number(number) | Self::Quantity(number) => write!(f, "{number}"),
            Self::Sign(sign) => write!(f, "`{sign}`"),
            Self::End => f.write_str("the end"),
        }
    }
}

/// Operators and brackets, longest first.
const SIGNS: [&str; 19] =
    ["==", "!=", "<=", ">=", "=~", "!~", "&&", "||", "(", ")", "[", "]", ".", "<", ">", "=", "!", ",", "*"];

/// Splits an expression into tokens. The last one is [`Lexeme::End`].
pub fn lex(text: &str) -> Result<Vec<(usize, Lexeme)>, SyntaxError> {
    let mut lexemes = Vec::new();
    let mut rest = text;
    let mut column = 1;
    loop {
        let trimmed = rest.trim_start();
        column += rest[..rest.len() - trimmed.len()].chars().count();
        let Some(first) = trimmed.chars().next() else { break };

        let (lexeme, length) = match first {
            '"' | '\'' => quoted(trimmed, first, column)?,
            '0'..='9' => number(trimmed),
            '-' if trimmed[1..].starts_with(|c: char| c.is_ascii_digit()) => number(trimmed),
            c if c.is_alphabetic() || matches!(c, '_' | '@' | '$') => {
                let end =
                    trimmed.find(|c: char| !(c.is_alphanumeric() || matches!(c, '_' | '-' | '@' | '$')));
                let word = &trimmed[..end.unwrap_or(trimmed.len())];
                (Lexeme::Word(word.to_owned()), word.len())
            }
            other => match SIGNS.iter().find(|sign| trimmed.starts_with(**sign)) {
                Some(sign) => (Lexeme::Sign(sign), sign.len()),
                None => return Err(SyntaxError::at(column, format!("unexpected `{other}`"))),
            },
        };

        lexemes.push((column, lexeme));
        column += trimmed[..length].chars().count();
        rest = &trimmed[length..];
    }

    lexemes.push((column, Lexeme::End));
    Ok(lexemes)
}

/// Parses quoted text. A backslash escapes the quote and itself, and `\t` and `\n` are replaced, as is the code of
/// an invisible character, such as `\u{1b}`. Other backslashes are kept for regular expressions.
fn quoted(text: &str, quote: char, column: usize) -> Result<(Lexeme, usize), SyntaxError> {
    let mut inner = String::new();
    let mut chars = text.char_indices().skip(1);
    while let Some((at, c)) = chars.next() {
        if let Some(invisible) = invisible_character(&text[at..]) {
            inner.push(invisible);
            chars.find(|(_, c)| *c == '}');
            continue;
        }
        match c {
            c if c == quote => return Ok((Lexeme::Text(inner), at + c.len_utf8())),
            '\\' => match chars.next() {
                Some((_, 'n')) => inner.push('\n'),
                Some((_, 't')) => inner.push('\t'),
                Some((_, c)) if c == quote || c == '\\' => inner.push(c),
                Some((_, c)) => inner.extend(['\\', c]),
                None => break,
            },
            c => inner.push(c),
        }
    }
    Err(SyntaxError::at(column, "closing quote is missing"))
}

/// Returns the character whose code starts a text, if a terminal must not get it.
fn invisible_character(text: &str) -> Option<char> {
    let (code, _) = text.strip_prefix(r"\u{")?.split_once('}')?;
    char::from_u32(u32::from_str_radix(code, 16).ok()?)
        .filter(|character| kr_text::escape::is_unsafe(*character))
}

fn number(text: &str) -> (Lexeme, usize) {
    let is_part = |(at, c): (usize, char)| {
        c.is_ascii_alphanumeric()
            || c == '.'
            || (matches!(c, '+' | '-') && (at == 0 || text[..at].ends_with(['e', 'E'])))
    };
    let end = text.char_indices().find(|found| !is_part(*found)).map_or(text.len(), |(at, _)| at);
    let digits = text[..end].to_owned();
    (if digits.parse::<f64>().is_ok() { Lexeme::Number(digits) } else { Lexeme::Quantity(digits) }, end)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn expression_is_split_into_tokens_with_columns() {
        assert_eq!(
            lex(r#"käse.a >= -1.5e3 && 'x\'' "#),
            Ok(vec![
                (1, Lexeme::Word("käse".into())),
                (5, Lexeme::Sign(".")),
                (6, Lexeme::Word("a".into())),
                (8, Lexeme::Sign(">=")),
                (11, Lexeme::Number("-1.5e3".into())),
                (18, Lexeme::Sign("&&")),
                (21, Lexeme::Text("x'".into())),
                (27, Lexeme::End),
            ])
        );
    }

    #[test]
    fn errors_name_their_column() {
        for (text, message) in
            [("key == 'a", "column 8: closing quote is missing"), ("key ; 1", "column 5: unexpected `;`")]
        {
            assert_eq!(lex(text).unwrap_err().to_string(), message);
        }
    }
}
