//! Shows the words of a translation as a shell reads them, without their secrets.

use kr_client::options::properties::{is_command, is_secret};
use kr_kafka::secrets::{has_secret_url, redact, redact_argument, redact_command};
use kr_text::shell;

/// Option whose value is a shell command.
const PROXY_COMMAND: &str = "--proxy-command";

/// Returns a command line as a shell reads it, without its secrets.
pub(crate) fn shown_line(words: &[String]) -> String {
    let mut line = "kr".to_owned();
    let mut previous = "";
    for word in words {
        let shown =
            if previous == PROXY_COMMAND { shell::word(&redact_command(word)) } else { shown_word(word) };
        line = format!("{line} {shown}");
        previous = word;
    }
    line
}

/// Like [`shown_line`], for a line to paste. Returns `None` if it has a secret, because the placeholder would be used as one.
pub(crate) fn runnable_line(words: &[String]) -> Option<String> {
    let line = shown_line(words);
    let quoted: String = words.iter().map(|word| format!(" {}", shell::word(word))).collect();
    (line == format!("kr{quoted}")).then_some(line)
}

/// Quotes a word, and hides the secrets of a property, a command or a URL.
fn shown_word(word: &str) -> String {
    let pair = word.strip_prefix("--property=").or_else(|| word.strip_prefix("-X")).unwrap_or(word);
    let before = |value: &str| word[..word.len() - value.len()].to_owned();
    // A name without a dot may be that of a topic, as in `secrets:3`.
    let is_mistyped = pair
        .split_once([':', ' '])
        .is_some_and(|(key, _)| key.contains('.') && !key.contains('=') && is_secret(key));

    match pair.split_once('=') {
        _ if is_mistyped => shell::word(&redact_argument(word)),
        Some((key, value)) if is_command(key) || key == PROXY_COMMAND => {
            shell::word(&format!("{}{}", before(value), redact_command(value)))
        }
        Some((key, value)) if is_secret(key) || redact(value) != value => {
            shell::word(&before(value)) + "SECRET"
        }
        _ if has_secret_url(word) => shell::word(&redact(word)),
        _ => shell::word(word),
    }
}
