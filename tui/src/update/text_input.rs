//! Keys that edit a line of text, or scroll a window.

use kr_monitor::recording::input::{Key, KeyCode};

/// Maximum number of characters in an input.
pub const INPUT_MAX: usize = 500;

/// Edits a line of text. Returns false if the key is not an editing key.
pub fn edit(input: &mut String, key: Key) -> bool {
    match (key.code, key.ctrl) {
        (KeyCode::Char('u'), true) => input.clear(),
        (KeyCode::Char('w'), true) => {
            let end = input.trim_end().rfind(' ').map_or(0, |at| at + 1);
            input.truncate(end);
        }
        (KeyCode::Char(character), false) if !key.alt => {
            if input.len() < INPUT_MAX {
                input.push(character);
            }
        }
        (KeyCode::Backspace, _) => {
            input.pop();
        }
        _ => return false,
    }
    true
}

/// Returns the first visible line after a key.
pub fn scrolled(key: Key, top: usize) -> usize {
    match key.code {
        KeyCode::Up | KeyCode::Char('k') => top.saturating_sub(1),
        KeyCode::Down | KeyCode::Char('j') => top + 1,
        KeyCode::PageUp => top.saturating_sub(10),
        KeyCode::PageDown | KeyCode::Char(' ') => top + 10,
        KeyCode::Home | KeyCode::Char('g') => 0,
        _ => top,
    }
}
