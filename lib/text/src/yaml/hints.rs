//! Advice for the usual causes of syntax errors in YAML.

use crate::document::YamlError;

/// Advice for text that was copied from a web page or a chat.
pub const NO_BREAK_HINT: &str = "replace the non-breaking spaces (U+00A0) with plain ones";

/// Returns advice for an error in a text, if its cause is a usual one.
pub fn syntax_hint(text: &str, error: &YamlError) -> Option<&'static str> {
    let number = error.location().map_or(0, |location| location.line());
    let line = number.checked_sub(1).and_then(|index| text.lines().nth(index)).unwrap_or_default();
    let message = error.to_string();
    // The parser often notices a wrong key only in the next line.
    let mut nearby = text.lines().take(number).skip(number.saturating_sub(3));

    if line.trim_start_matches(' ').starts_with('\t') {
        Some("indent with spaces: YAML does not allow tabs there")
    } else if nearby.any(|line| line.contains('\u{a0}')) {
        Some(NO_BREAK_HINT)
    } else if line.starts_with("```") {
        Some("remove the lines with ```, which belong to Markdown")
    } else if line.contains("${") && message.contains("while parsing a flow") {
        Some("inside {...} and [...], put a value with a variable in quotes: \"${NAME}\"")
    } else if line.contains("{{") {
        Some("the file is a template; render it first")
    } else if line.contains('*') && (message.contains("alias") || message.contains("anchor")) {
        Some("put a value that begins with * in quotes: \"*\"")
    } else if text.lines().any(|line| line.starts_with("<<<<<<< ")) {
        Some("the file contains the markers of a merge conflict")
    } else {
        None
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn errors_in_compose_files_name_their_usual_causes() {
        for (text, hint) in [
            ("services:\n\tkafka: {}\n", "indent with spaces"),
            ("services:\n  kafka:\u{a0}x\n  zk: y\n", super::NO_BREAK_HINT),
            ("```yaml\nservices: {}\n```\n", "Markdown"),
        ] {
            let error = crate::yaml::tree::parse(text).unwrap_err();
            assert!(error.contains(hint), "{error}");
        }
    }
}
