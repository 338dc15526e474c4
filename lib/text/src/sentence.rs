//! Full sentences from messages, which are written in lower case and without a full stop.

/// Capitalizes a message. A first word that can be a name, such as a path or a setting, keeps its case.
pub fn capitalized(message: &str) -> String {
    let first_word = message.split([' ', ',', ':', ';']).next().unwrap_or_default();
    let mut text = message.to_owned();
    if !["", "kr"].contains(&first_word) && first_word.bytes().all(|byte| byte.is_ascii_lowercase()) {
        text[..1].make_ascii_uppercase();
    }
    text
}

/// Turns a message into a sentence.
pub fn sentence(message: &str) -> String {
    let mut text = capitalized(message);
    if !text.ends_with(['.', ':', '?']) {
        text.push('.');
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_ordinary_word_gets_a_capital_letter() {
        let sentences = ["stop it", "log.dirs is set.", "kr cannot tell"].map(sentence);
        assert_eq!(sentences, ["Stop it.", "log.dirs is set.", "kr cannot tell."]);
    }
}
