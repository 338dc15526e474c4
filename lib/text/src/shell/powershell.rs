//! Words for PowerShell.

use crate::escape::is_unsafe;

/// Quotes an argument of a program if necessary, without characters that are unsafe for a terminal.
pub fn word(text: &str) -> String {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "._-/\\:=".contains(c);
    // PowerShell splits `-a.b`, and wants a value after `-K:`.
    let is_parameter = text.starts_with('-') && !text.starts_with("--") && text.contains(['.', ':']);
    if !text.is_empty() && !is_parameter && text.chars().all(is_plain) {
        return text.to_owned();
    }
    string(text, is_unsafe)
}

/// Returns a string in printable ASCII, because PowerShell reads the output of a program in the code page of the console.
pub(super) fn ascii_string(text: &str) -> String {
    string(text, |c| !matches!(c, ' '..='~'))
}

fn string(text: &str, needs_code: fn(char) -> bool) -> String {
    if !text.contains(needs_code) {
        // Typographic quotes also end a string. Each quote is escaped by doubling it.
        let count = |c: char| if matches!(c, '\'' | '\u{2018}'..='\u{201b}') { 2 } else { 1 };
        return format!(
            "'{}'",
            text.chars().flat_map(|c| std::iter::repeat_n(c, count(c))).collect::<String>()
        );
    }

    let escaped = |c: char| match c {
        _ if needs_code(c) => {
            c.encode_utf16(&mut [0; 2]).iter().map(|unit| format!("$([char]{unit})")).collect()
        }
        '"' | '$' | '`' | '\u{201c}'..='\u{201e}' => format!("`{c}"),
        _ => c.to_string(),
    };
    format!("\"{}\"", text.chars().map(escaped).collect::<String>())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_that_powershell_would_change_are_quoted() {
        for plain in ["orders", r"C:\data\plan.json", "--to=a.b", "-v"] {
            assert_eq!(word(plain), plain);
        }
        for special in ["", "@controller", "-K:", "-a.b", "a,b", "$(x)", "--%", "a;b"] {
            assert_eq!(word(special), format!("'{special}'"));
        }
        assert_eq!(word("it's ’"), "'it''s ’’'");
        assert_eq!(word("\x1b$(x)”"), "\"$([char]27)`$(x)`”\"");
    }

    #[test]
    fn values_of_variables_do_not_depend_on_a_code_page() {
        assert_eq!(ascii_string("9092"), "'9092'");
        assert_eq!(ascii_string(r"C:\Büro"), r#""C:\B$([char]252)ro""#);
    }
}
