//! Quoting of texts, so that parsers of YAML 1.1 and 1.2 read them back and a terminal shows them as they are.

use std::fmt::Write as _;

use crate::escape::is_unsafe;

/// Words that YAML 1.1 or 1.2 does not read as text, in any case.
const KEYWORDS: [&str; 14] =
    ["true", "false", "null", "yes", "no", "on", "off", "y", "n", "inf", "nan", "~", "=", "<<"];

/// Characters with a meaning at the start of a scalar.
const INDICATORS: &str = "?:,[]{}#&*!|>'\"%@` ";

/// Returns a text with quotes only if it needs them, and with double quotes only if it needs escapes.
pub(super) fn quoted_if_needed(text: &str) -> String {
    if text.contains(needs_escape) {
        double_quoted(text)
    } else if has_syntax(text) || has_other_type(text) {
        format!("'{}'", text.replace('\'', "''"))
    } else {
        text.to_owned()
    }
}

/// Returns a text in double quotes, unless it is a single word that begins with a letter.
pub(super) fn quoted_unless_word(text: &str, is_in_brackets: bool) -> String {
    let signs = if is_in_brackets { "._-/*" } else { "._-/*:,=@" };
    let is_word = text.starts_with(|c: char| c.is_ascii_alphabetic() || c == '_')
        && text.chars().all(|c| c.is_ascii_alphanumeric() || signs.contains(c));
    if is_word && !has_syntax(text) && !has_other_type(text) { text.to_owned() } else { double_quoted(text) }
}

/// Returns true for digits followed by letters, such as `7d` and `512MiB`, if every parser reads them as text.
pub(super) fn is_amount_with_unit(text: &str) -> bool {
    let unit = text.trim_start_matches(|c: char| c.is_ascii_digit());
    let has_both = !unit.is_empty() && unit.len() < text.len();
    has_both && unit.chars().all(|c| c.is_ascii_alphabetic()) && !has_other_type(text)
}

/// Returns a text of several lines as a literal block, unless it needs escapes or has blank space at an edge.
pub(super) fn literal_block(text: &str, indent: usize) -> Option<String> {
    let (header, lines) = text.strip_suffix('\n').map_or(("|-", text), |lines| ("|", lines));
    let fits = text.contains('\n')
        && !text.contains(|c| c != '\n' && needs_escape(c))
        && !text.starts_with([' ', '\n'])
        && !lines.ends_with([' ', '\n']);
    let indented = |line: &str| format!("\n{}{line}", " ".repeat(if line.is_empty() { 0 } else { indent }));
    fits.then(|| header.to_owned() + &lines.split('\n').map(indented).collect::<String>())
}

/// Returns the text as a double-quoted scalar, with escapes for the characters that could manipulate a terminal.
fn double_quoted(text: &str) -> String {
    let mut quoted = String::from("\"");
    for c in text.chars() {
        // Writing to a string cannot fail.
        let _ = match c {
            '"' | '\\' => write!(quoted, "\\{c}"),
            '\n' => write!(quoted, "\\n"),
            c if needs_escape(c) => match u32::from(c) {
                code @ 0..=0xff => write!(quoted, "\\x{code:02x}"),
                code @ 0..=0xffff => write!(quoted, "\\u{code:04x}"),
                code => write!(quoted, "\\U{code:08x}"),
            },
            c => write!(quoted, "{c}"),
        };
    }
    quoted.push('"');
    quoted
}

fn needs_escape(c: char) -> bool {
    is_unsafe(c) || matches!(c, '\u{fffe}' | '\u{ffff}')
}

/// Returns true if a parser would take a part of the unquoted text for syntax, or would drop it.
fn has_syntax(text: &str) -> bool {
    matches!(text, "" | "-")
        || text.starts_with(|c| INDICATORS.contains(c))
        || ["- ", "---", "..."].iter().any(|start| text.starts_with(start))
        || text.ends_with([':', ' '])
        || text.contains(": ")
        || text.contains(" #")
}

/// Returns true if a parser may read the unquoted text as null, a boolean, a number or a date.
fn has_other_type(text: &str) -> bool {
    KEYWORDS.iter().any(|word| text.eq_ignore_ascii_case(word)) || is_number(text) || is_date(text)
}

/// Returns true for the numbers of any parser: `1_000`, `1,000`, `0x1f`, `1e3`, `.inf`, and `12:30` in base 60.
fn is_number(text: &str) -> bool {
    let unsigned = text.strip_prefix(['-', '+']).unwrap_or(text).to_ascii_lowercase();
    if let Some(digits) = ["0x", "0o", "0b"].iter().find_map(|prefix| unsigned.strip_prefix(prefix)) {
        return digits.chars().all(|c| c.is_ascii_hexdigit() || "_,".contains(c));
    }
    let (mantissa, exponent) = unsigned.split_once('e').unwrap_or((&unsigned, "0"));
    let exponent = exponent.strip_prefix(['-', '+']).unwrap_or(exponent);
    let consists_of = |part: &str, signs: &str| {
        !part.is_empty() && part.chars().all(|c| c.is_ascii_digit() || signs.contains(c))
    };
    matches!(unsigned.as_str(), ".inf" | ".nan")
        || (consists_of(mantissa, "_,:.") && mantissa.matches('.').count() <= 1 && consists_of(exponent, "_"))
}

/// Returns true for `2026-01-31`, with or without a time after it.
fn is_date(text: &str) -> bool {
    let date = text.split(['T', 't', ' ']).next().unwrap_or(text);
    let lengths: Vec<usize> = date.split('-').map(str::len).collect();
    matches!(lengths[..], [4, 1..=2, 1..=2]) && date.chars().all(|c| c.is_ascii_digit() || c == '-')
}
