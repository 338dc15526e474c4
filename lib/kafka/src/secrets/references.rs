//! References to config providers, such as `${file:/secrets:password}`, anywhere in a value.

/// Replacement of each byte of a reference.
const BLANK: char = '\0';

/// Words that may accompany references in a secret: the schemes of HTTP logins.
const SCHEMES: [&str; 3] = ["bearer", "basic", "token"];

/// Returns a text of the same length whose references are blanked, so that their content is not taken for a secret.
pub(super) fn blank_references(text: &str) -> String {
    let mut blanked = String::with_capacity(text.len());
    for part in text.split_inclusive('}') {
        let start = part.rfind("${").filter(|start| is_reference(&part[*start..])).unwrap_or(part.len());
        blanked.push_str(&part[..start]);
        blanked.extend(std::iter::repeat_n(BLANK, part.len() - start));
    }
    blanked
}

fn is_reference(variable: &str) -> bool {
    // The shell's `${NAME:-DEFAULT}` contains a value.
    variable.ends_with('}') && variable.contains(':') && !variable.contains(":-")
}

/// Returns true if a blanked text has a reference.
pub(super) fn has_reference(blanked: &str) -> bool {
    blanked.contains(BLANK)
}

/// Returns true if a blanked text has references, and nothing else that could be secret.
pub(super) fn is_only_references(blanked: &str) -> bool {
    let is_harmless =
        |word: &str| word.is_empty() || SCHEMES.iter().any(|scheme| word.eq_ignore_ascii_case(scheme));
    has_reference(blanked) && blanked.split([BLANK, ':', ' ', ',', '/']).all(is_harmless)
}

/// Returns true if the password of a blanked `USER:PASSWORD` is a reference.
pub(super) fn is_referenced_login(blanked: &str) -> bool {
    is_only_references(blanked.split_once(':').map_or(blanked, |(_user, password)| password))
}
