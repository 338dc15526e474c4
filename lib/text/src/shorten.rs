//! Shortens text from clients, registries and records before a message quotes it.

/// Returns the first `max_chars` characters, followed by `...` if the text is longer.
pub fn shorten(text: &str, max_chars: usize) -> String {
    match text.char_indices().nth(max_chars) {
        Some((end, _)) => format!("{}...", &text[..end]),
        None => text.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_longer_text_is_cut_between_characters() {
        assert_eq!([shorten("größe", 5), shorten("größe", 3)], ["größe", "grö..."]);
    }
}
