//! Keys and mouse events as recordings store them. They are plain data, independent of any terminal library, and only
//! the screen gives them a meaning.

use serde::{Deserialize, Serialize};
use serde_with::As;

use crate::stored_as::CodePoint;

/// Pressed key with its modifiers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Key {
    /// Key without modifiers, except that characters include shift.
    pub code: KeyCode,
    /// True if the control key was pressed.
    pub ctrl: bool,
    /// True if the alt key was pressed.
    pub alt: bool,
}

/// Keys that the program uses. Recordings contain their positions, so new ones belong at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum KeyCode {
    /// Character.
    Char(#[serde(with = "As::<CodePoint>")] char),
    /// Enter.
    Enter,
    /// Escape.
    Esc,
    /// Tab.
    Tab,
    /// Tab with shift.
    BackTab,
    /// Backspace.
    Backspace,
    /// Delete.
    Delete,
    /// Up arrow.
    Up,
    /// Down arrow.
    Down,
    /// Left arrow.
    Left,
    /// Right arrow.
    Right,
    /// Home.
    Home,
    /// End.
    End,
    /// Page up.
    PageUp,
    /// Page down.
    PageDown,
}

/// Mouse event. Positions are columns and rows from 0 and may be outside the screen.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Mouse {
    /// Kind of mouse event.
    pub what: MouseAction,
    /// Column.
    pub column: u16,
    /// Row.
    pub row: u16,
}

/// Presses and wheel movements. The terminal handles moves and drags.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum MouseAction {
    /// Press of the left button.
    Press,
    /// Wheel turned away from the user.
    WheelUp,
    /// Wheel turned towards the user.
    WheelDown,
}
