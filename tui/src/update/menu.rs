//! Keys of a menu: the arrows move the cursor, and typed text moves it to the entry that matches best.

use kr_monitor::recording::input::{Key, KeyCode};

use super::text_input;
use crate::model::is_menu_word;

/// Result of a key in a menu.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MenuChoice {
    /// The menu stays open, with the cursor on this entry. Typed text that matches nothing selects none.
    At(Option<usize>),
    /// This entry was chosen.
    Taken(usize),
    /// The menu closes.
    Left,
}

/// Handles a key. `typed` is the text since the last move of the cursor.
pub fn key(typed: &mut String, key: Key, cursor: Option<usize>, entries: &[String]) -> MenuChoice {
    let last = entries.len().saturating_sub(1);
    let up = Some(cursor.map_or(last, |cursor| cursor.saturating_sub(1)));
    let down = Some(cursor.map_or(0, |cursor| (cursor + 1).min(last)));
    let before = std::mem::take(typed);
    let has_word = is_menu_word(&before);

    match key.code {
        KeyCode::Esc => MenuChoice::Left,
        KeyCode::Enter if has_word && best_match(&before, entries).is_none() => {
            *typed = before;
            MenuChoice::At(None)
        }
        KeyCode::Enter => cursor.map_or(MenuChoice::At(None), |cursor| MenuChoice::Taken(cursor.min(last))),
        KeyCode::Up => MenuChoice::At(up),
        KeyCode::Down => MenuChoice::At(down),
        KeyCode::Home => MenuChoice::At(Some(0)),
        KeyCode::End => MenuChoice::At(Some(last)),
        KeyCode::Char('G') if !has_word => MenuChoice::At(Some(last)),
        // These letters move the cursor, as in vi. They may still begin a word, such as "kill".
        KeyCode::Char(letter @ ('j' | 'k')) if !has_word => {
            typed.push(letter);
            MenuChoice::At(if letter == 'j' { down } else { up })
        }
        _ => {
            typed.clone_from(&before);
            if !text_input::edit(typed, key) {
                return MenuChoice::At(cursor);
            }
            if typed.is_empty() {
                return MenuChoice::At(None);
            }
            if !has_word && !before.is_empty() && best_match(typed, entries).is_none() {
                typed.remove(0);
            }
            MenuChoice::At(best_match(typed, entries))
        }
    }
}

/// Returns the first entry that starts with the text, or else the only one that has a word which does.
fn best_match(typed: &str, entries: &[String]) -> Option<usize> {
    let wanted = typed.to_lowercase();
    let entries: Vec<String> = entries.iter().map(|entry| entry.to_lowercase()).collect();
    if let Some(position) = entries.iter().position(|entry| entry.starts_with(&wanted)) {
        return Some(position);
    }

    let has_word =
        |entry: &String| [' ', '-'].iter().any(|before| entry.contains(&format!("{before}{wanted}")));
    entries.iter().position(has_word).filter(|first| entries.iter().rposition(has_word) == Some(*first))
}
