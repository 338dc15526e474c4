//! Text of several lines with a cursor, for small corrections. `$EDITOR` does the rest.

use kr_monitor::recording::input::{Key, KeyCode};

/// Number of lines that a page key moves by.
const PAGE_LINES: usize = 10;

/// Text and cursor.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TextArea {
    text: String,
    /// Byte before which text is inserted.
    cursor: usize,
    /// Text that was cleared, which the same key restores.
    cleared: String,
}

impl TextArea {
    /// Creates a text with the cursor after the value on a line, or on the last line if there are fewer.
    pub fn new(text: String, line: usize) -> Self {
        let cursor = text.match_indices('\n').nth(line).map_or(text.len(), |(end, _)| end);
        let mut area = Self { text, cursor, cleared: String::new() };
        area.cursor = area.value_end();
        area
    }

    /// Returns the text.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// Returns the index of the cursor's line, and the byte within that line.
    pub fn position(&self) -> (usize, usize) {
        (self.text[..self.cursor].matches('\n').count(), self.cursor - self.line_start())
    }

    fn line_start(&self) -> usize {
        self.text[..self.cursor].rfind('\n').map_or(0, |end| end + 1)
    }

    fn line_end(&self) -> usize {
        self.text[self.cursor..].find('\n').map_or(self.text.len(), |length| self.cursor + length)
    }

    /// Returns the end of the line, before the comma and the closing quote of indented JSON.
    fn value_end(&self) -> usize {
        let line = &self.text[self.line_start()..self.line_end()];
        if !line.starts_with([' ', '"']) {
            return self.line_end();
        }
        let line = line.strip_suffix(',').unwrap_or(line);
        self.line_start() + line.strip_suffix('"').unwrap_or(line).len()
    }

    /// Moves to the end of the value on the next or previous line. Returns false if there is no such line.
    pub fn step(&mut self, is_down: bool) -> bool {
        let beyond = if is_down { Some(self.line_end() + 1) } else { self.line_start().checked_sub(1) };
        let Some(cursor) = beyond.filter(|cursor| *cursor <= self.text.len()) else { return false };
        self.cursor = cursor;
        self.cursor = self.value_end();
        true
    }

    /// Inserts text before the cursor.
    pub fn insert(&mut self, text: &str) {
        self.text.insert_str(self.cursor, text);
        self.cursor += text.len();
    }

    fn delete_to(&mut self, other: usize) {
        self.text.drain(self.cursor.min(other)..self.cursor.max(other));
        self.cursor = self.cursor.min(other);
    }

    /// Handles a key that edits or moves within the text.
    pub fn edit(&mut self, key: Key) {
        let (before, after) = self.text.split_at(self.cursor);
        let left = self.cursor - before.chars().next_back().map_or(0, char::len_utf8);
        let right = self.cursor + after.chars().next().map_or(0, char::len_utf8);
        match (key.code, key.ctrl) {
            (KeyCode::Left, _) => self.cursor = left,
            (KeyCode::Right, _) => self.cursor = right,
            (KeyCode::Home, _) | (KeyCode::Char('a'), true) => self.cursor = self.line_start(),
            (KeyCode::End, _) => self.cursor = self.line_end(),
            (KeyCode::PageUp | KeyCode::PageDown, _) => {
                (0..PAGE_LINES).for_each(|_| _ = self.step(key.code == KeyCode::PageDown))
            }
            (KeyCode::Backspace, _) | (KeyCode::Char('h'), true) => self.delete_to(left),
            (KeyCode::Delete, _) => self.delete_to(right),
            (KeyCode::Char('w'), true) => {
                let word_start =
                    before.trim_end_matches(' ').rfind([' ', '"', '=', '\n']).map_or(0, |sign| sign + 1);
                self.delete_to(word_start.min(left));
            }
            (KeyCode::Char('u'), true) => self.delete_to(self.line_start()),
            (KeyCode::Char('k'), true) => self.delete_to(self.line_end().max(right)),
            (KeyCode::Char('x'), true) if self.text.is_empty() => {
                *self = Self::new(std::mem::take(&mut self.cleared), 0)
            }
            (KeyCode::Char('x'), true) => {
                *self = Self { cleared: std::mem::take(&mut self.text), ..Self::default() }
            }
            (KeyCode::Enter, _) | (KeyCode::Char('j'), true) => self.insert("\n"),
            (KeyCode::Char(character), false) if !key.alt => self.insert(character.encode_utf8(&mut [0; 4])),
            _ => {}
        }
    }
}
