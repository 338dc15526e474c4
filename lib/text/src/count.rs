//! Numbers with their nouns.

use std::fmt::Display;

/// Formats a number with its noun: `1 topic`, `3 topics`.
pub fn counted<N: Display + PartialEq + From<u8>>(number: N, noun: &str) -> String {
    let plural = if number == N::from(1) { "" } else { "s" };
    format!("{number} {noun}{plural}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nouns_are_plural_unless_there_is_one() {
        assert_eq!([0, 1, 2].map(|number| counted(number, "topic")), ["0 topics", "1 topic", "2 topics"]);
    }
}
