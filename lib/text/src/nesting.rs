//! Depth of brackets, for parsers of libraries that do not limit it themselves.

/// Returns the highest number of brackets that are open at the same time. Brackets between quotes in one line do not
/// count.
pub fn depth(text: &str, opening: &str, closing: &str) -> usize {
    let mut depth = 0usize;
    let mut deepest = 0;
    let mut quote = None;
    let mut chars = text.chars();
    while let Some(c) = chars.next() {
        match (quote, c) {
            (Some(_), '\\') => _ = chars.next(),
            (Some(open), _) if c == open || c == '\n' => quote = None,
            (Some(_), _) => {}
            (None, '"' | '\'') => quote = Some(c),
            (None, _) if opening.contains(c) => depth += 1,
            (None, _) if closing.contains(c) => depth = depth.saturating_sub(1),
            (None, _) => {}
        }
        deepest = deepest.max(depth);
    }
    deepest
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_open_brackets_outside_quotes_count() {
        for (text, wanted) in
            [("", 0), ("][][(", 2), ("[(a)(b)]", 2), (r#"['[[\'[']["]"["#, 2), ("it's\n[[", 2)]
        {
            assert_eq!(depth(text, "[(", "])"), wanted, "{text}");
        }
    }
}
