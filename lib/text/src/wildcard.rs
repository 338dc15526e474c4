//! Patterns for names, in which `*` stands for any text.

/// Returns a key that sorts the patterns for a name: the name itself is the greatest, and then that with most fixed characters.
pub fn specificity(pattern: &str) -> (bool, usize) {
    (!pattern.contains('*'), pattern.replace('*', "").len())
}

/// Returns true if the whole text matches the pattern.
pub fn matches(pattern: &str, text: &str) -> bool {
    let Some((start, rest)) = pattern.split_once('*') else { return pattern == text };
    let (middle, end) = rest.rsplit_once('*').unwrap_or(("", rest));
    let between = text.strip_prefix(start).and_then(|text| text.strip_suffix(end));
    between
        .and_then(|text| middle.split('*').try_fold(text, |text, part| Some(text.split_once(part)?.1)))
        .is_some()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn star_stands_for_any_text() {
        for (pattern, text, wanted) in [
            ("billing.*", "billing.in", true),
            ("billing.*", "billing-in", false),
            ("*-changelog", "app-store-changelog", true),
            ("a*b*c", "a-c-b", false),
            ("a*b*c", "abc", true),
            ("ab*ba", "aba", false),
            ("orders", "orders-2", false),
            ("*", "", true),
        ] {
            assert_eq!(matches(pattern, text), wanted, "{pattern} {text}");
        }
    }
}
