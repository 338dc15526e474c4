//! Names of keys, as the table of commands, the help and `--press` write them: `x`, `enter`, `ctrl-d`.

use kr_monitor::recording::input::{Key, KeyCode};

/// Keys that are not written as their character.
const NAMES: [(&str, KeyCode); 15] = [
    ("enter", KeyCode::Enter),
    ("esc", KeyCode::Esc),
    ("tab", KeyCode::Tab),
    ("backtab", KeyCode::BackTab),
    ("backspace", KeyCode::Backspace),
    ("delete", KeyCode::Delete),
    ("up", KeyCode::Up),
    ("down", KeyCode::Down),
    ("left", KeyCode::Left),
    ("right", KeyCode::Right),
    ("home", KeyCode::Home),
    ("end", KeyCode::End),
    ("pageup", KeyCode::PageUp),
    ("pagedown", KeyCode::PageDown),
    ("space", KeyCode::Char(' ')),
];

/// Parses the name of a key.
pub fn parse_key(text: &str) -> Option<Key> {
    let (ctrl, name) = text.strip_prefix("ctrl-").map_or((false, text), |rest| (true, rest));
    let code = match name.parse() {
        Ok(character) => KeyCode::Char(character),
        Err(_) => NAMES.iter().find(|(known, _)| *known == name)?.1,
    };
    Some(Key { code, ctrl, alt: false })
}

/// Returns the name of a key.
pub fn key_name(key: Key) -> String {
    let named = NAMES.iter().find(|(_, code)| *code == key.code);
    let name = match (named, key.code) {
        (None, KeyCode::Char(character)) => character.to_string(),
        _ => named.map_or("", |(name, _)| name).to_owned(),
    };
    format!("{}{}{name}", if key.ctrl { "ctrl-" } else { "" }, if key.alt { "alt-" } else { "" })
}
