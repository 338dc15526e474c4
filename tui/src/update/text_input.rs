//! Editing of a line of text.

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
