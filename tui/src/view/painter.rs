//! The only code that writes text to the screen. Text is escaped, and shortened with a mark if it does not fit into its
//! area.

use std::borrow::Cow;

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Style;
use unicode_width::{UnicodeWidthChar, UnicodeWidthStr};

use crate::theme::{Part, Theme, Tone};

/// Line of text with different styles.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Line {
    /// Texts with their styles from left to right.
    pub spans: Vec<(String, TextStyle)>,
}

/// Style of a piece of text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TextStyle {
    /// Data.
    Tone(Tone),
    /// Text that is not data.
    Part(Part),
}

impl Line {
    /// Creates a line of plain text.
    pub fn plain(text: impl Into<String>) -> Self {
        Self::default().and(text, Tone::Plain)
    }

    /// Creates a line of dim text.
    pub fn dim(text: impl Into<String>) -> Self {
        Self::default().and(text, Tone::Dim)
    }

    /// Appends text.
    pub fn and(mut self, text: impl Into<String>, tone: Tone) -> Self {
        self.spans.push((text.into(), TextStyle::Tone(tone)));
        self
    }

    /// Appends text that is not data.
    pub fn part(mut self, text: impl Into<String>, part: Part) -> Self {
        self.spans.push((text.into(), TextStyle::Part(part)));
        self
    }

    /// Wraps the line at spaces to fit the width. Continuation lines are indented. The line is never broken at a
    /// [`TIE`].
    pub fn wrapped(mut self, width: u16, indent: usize) -> Vec<Self> {
        let width = usize::from(width).max(indent + 8);
        let total: usize = self.spans.iter().map(|(text, _)| columns_of(&escaped(text))).sum();
        if total <= width {
            self.untie();
            return vec![self];
        }
        let pieces: Vec<(&str, TextStyle)> = self
            .spans
            .iter()
            .flat_map(|(text, text_style)| text.split_inclusive(' ').map(|piece| (piece, *text_style)))
            .collect();
        let mut rows = Rows { lines: Vec::new(), line: Self::default(), used: 0, width, indent };
        // A word may consist of several texts with different styles. It ends with a space.
        for word in pieces.split_inclusive(|(piece, _)| piece.ends_with(' ')) {
            let columns: usize =
                word.iter().map(|(piece, _)| columns_of(&escaped(piece.trim_end_matches(' ')))).sum();
            if rows.used > indent && rows.used + columns > width {
                rows.next();
            }
            let is_too_long = columns > width - indent;
            word.iter().for_each(|(piece, text_style)| rows.put(piece, *text_style, is_too_long));
        }
        rows.next();
        rows.lines.iter_mut().for_each(Self::untie);
        rows.lines
    }

    fn untie(&mut self) {
        for (text, _) in &mut self.spans {
            if text.contains(TIE) {
                *text = text.replace(TIE, " ");
            }
        }
    }
}

/// Rows of a wrapped line.
struct Rows {
    lines: Vec<Line>,
    line: Line,
    used: usize,
    width: usize,
    indent: usize,
}

impl Rows {
    /// Ends the row. Trailing blanks are removed, because text that is cut off would be marked.
    fn next(&mut self) {
        while let Some((last, _)) = self.line.spans.last_mut() {
            last.truncate(last.trim_end_matches(' ').len());
            if !last.is_empty() {
                break;
            }
            self.line.spans.pop();
        }
        self.lines.push(std::mem::take(&mut self.line));
        self.line.spans.push((" ".repeat(self.indent), TextStyle::Tone(Tone::Plain)));
        self.used = self.indent;
    }

    /// Appends text. If it is longer than a row, it continues in the next one.
    fn put(&mut self, text: &str, text_style: TextStyle, is_too_long: bool) {
        if !is_too_long {
            self.used += columns_of(&escaped(text));
            return self.add(text, text_style);
        }
        for character in text.chars() {
            let mut bytes = [0; 4];
            let character = character.encode_utf8(&mut bytes);
            let columns = columns_of(&escaped(character));
            if self.used + columns > self.width && character != " " {
                self.next();
            }
            self.used += columns;
            self.add(character, text_style);
        }
    }

    fn add(&mut self, text: &str, text_style: TextStyle) {
        match self.line.spans.last_mut().filter(|(_, last)| *last == text_style) {
            Some((last, _)) => last.push_str(text),
            None => self.line.spans.push((text.to_owned(), text_style)),
        }
    }
}

/// Non-breaking space.
pub const TIE: char = '\u{a0}';
/// [`TIE`] as text.
pub const TIED: &str = "\u{a0}";

/// Draws into a buffer with a theme.
pub struct Painter<'a> {
    buffer: &'a mut Buffer,
    /// Colours and symbols.
    pub theme: Theme,
}

impl<'a> Painter<'a> {
    /// Creates a painter for a buffer.
    pub fn new(buffer: &'a mut Buffer, theme: Theme) -> Self {
        Self { buffer, theme }
    }

    /// Returns the style of a text.
    pub fn style(&self, text_style: TextStyle) -> Style {
        match text_style {
            TextStyle::Tone(tone) => self.theme.tone(tone),
            TextStyle::Part(part) => self.theme.part(part),
        }
    }

    /// Writes left-aligned text in a row of the area, shortened if necessary. Returns the used width.
    pub fn text(&mut self, area: Rect, row: u16, text: &str, style: Style) -> u16 {
        let area = area.intersection(self.buffer.area);
        if row >= area.height || area.width == 0 {
            return 0;
        }
        let text = shorten(text, area.width, self.theme.cut());
        if is_simple(&text) {
            let start = self.buffer.index_of(area.x, area.y + row);
            for (cell, byte) in self.buffer.content[start..].iter_mut().zip(text.bytes()) {
                cell.set_char(char::from(byte)).set_style(style);
            }
            return text.len() as u16;
        }
        let (end, _) = self.buffer.set_stringn(area.x, area.y + row, &text, usize::from(area.width), style);
        end - area.x
    }

    /// Writes right-aligned text in a row of the area.
    pub fn right(&mut self, area: Rect, row: u16, text: &str, style: Style) {
        let text = shorten(text, area.width, self.theme.cut());
        let used = u16::try_from(columns_of(&text)).unwrap_or(area.width).min(area.width);
        let area = Rect { x: area.x + area.width - used, width: used, ..area };
        self.text(area, row, &text, style);
    }

    /// Writes a line. Returns the used width.
    pub fn line(&mut self, area: Rect, row: u16, line: &Line) -> u16 {
        let mut used = 0;
        for (index, (text, text_style)) in line.spans.iter().enumerate() {
            let room = Rect { x: area.x + used, width: area.width - used, ..area };
            if room.width == 0 {
                break;
            }
            let is_last = index + 1 == line.spans.len();
            let width = u16::try_from(columns_of(&escaped(text))).unwrap_or(u16::MAX);
            if width > room.width || (!is_last && width == room.width && has_text(&line.spans[index + 1..])) {
                // Add blanks, so that the mark replaces the last visible character of this text.
                let mut cut = text.clone();
                cut.push_str("  ");
                self.text(room, row, &cut, self.style(*text_style));
                return area.width;
            }
            used += self.text(room, row, text, self.style(*text_style));
        }
        used
    }

    /// Writes lines starting at index `from`, or the last ones if there are fewer. A mark in the last row shows that
    /// there are more.
    pub fn lines(&mut self, area: Rect, lines: &[Line], from: usize) {
        let height = usize::from(area.height);
        let from = from.min(lines.len().saturating_sub(height));
        for (row, line) in lines.iter().skip(from).take(height).enumerate() {
            self.line(area, row as u16, line);
        }
        let below = lines.len().saturating_sub(from + height);
        if below > 0 && height > 0 {
            let text = format!(" {below} more line{} ", if below == 1 { "" } else { "s" });
            let style = self.theme.part(Part::Key);
            self.right(area, area.height - 1, &text, style);
        }
    }

    /// Draws a horizontal line with a title in the first row of the area.
    pub fn title(&mut self, area: Rect, title: &str) {
        if area.height == 0 || area.width == 0 {
            return;
        }
        self.rule(Rect { height: 1, ..area }, self.theme.rule());
        let inner = Rect { x: area.x + 2.min(area.width), width: area.width.saturating_sub(4), ..area };
        self.text(inner, 0, &format!(" {title} "), self.theme.part(Part::Title));
    }

    /// Draws a vertical line to the left of the area.
    pub fn wall(&mut self, area: Rect) {
        let Some(column) = area.x.checked_sub(1) else { return };
        self.rule(Rect { x: column, width: 1, ..area }, self.theme.wall());
    }

    /// Fills an area with the symbol of a line, which is one column wide.
    fn rule(&mut self, area: Rect, symbol: &str) {
        let style = self.theme.part(Part::Rule);
        for position in area.intersection(self.buffer.area).positions() {
            self.buffer[position].set_symbol(symbol).set_style(style);
        }
    }

    /// Applies the style of the selected row.
    pub fn shade(&mut self, area: Rect, row: u16, part: Part) {
        let style = self.theme.part(part);
        let area = Rect { y: area.y + row, height: 1, ..area }.intersection(self.buffer.area);
        self.buffer.set_style(area, style);
    }

    /// Clears an area.
    pub fn clear(&mut self, area: Rect) {
        for row in 0..area.height {
            self.text(area, row, &" ".repeat(usize::from(area.width)), Style::reset());
        }
    }
}

fn has_text(spans: &[(String, TextStyle)]) -> bool {
    spans.iter().any(|(text, _)| !text.trim().is_empty())
}

/// Returns true if all characters are printable ASCII, so that each is one column wide. This is the usual case.
fn is_simple(text: &str) -> bool {
    text.bytes().all(|byte| matches!(byte, b' '..=b'~'))
}

/// Returns the width of a text in columns.
pub fn columns_of(text: &str) -> usize {
    if is_simple(text) { text.len() } else { text.width() }
}

/// Escapes control characters and invisible formatting characters, which could affect the terminal.
pub fn escaped(text: &str) -> Cow<'_, str> {
    let is_harmful = |c: char| {
        c.is_control()
            || matches!(c, '\u{200b}'..='\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2060}'..='\u{2069}' | '\u{feff}')
    };
    if is_simple(text) || !text.contains(is_harmful) {
        return text.into();
    }
    let written =
        text.chars().map(|c| if is_harmful(c) { c.escape_unicode().to_string() } else { c.to_string() });
    written.collect::<String>().into()
}

/// Shortens text to a width. The last column then contains the mark.
pub fn shorten<'a>(text: &'a str, room: u16, mark: &str) -> Cow<'a, str> {
    let room = usize::from(room);
    if text.len() <= room && is_simple(text) {
        return text.into();
    }
    let text = escaped(text);
    if columns_of(&text) <= room {
        return text;
    }
    let mut fitted = String::new();
    let mut used = 0;
    for character in text.chars() {
        let columns = character.width().unwrap_or(0);
        if used + columns + 1 > room {
            break;
        }
        fitted.push(character);
        used += columns;
    }
    if room > 0 {
        fitted.push_str(mark);
    }
    fitted.into()
}

/// Shortens a name in the middle to fit a width, because related names often start alike and differ at the end.
pub fn shortened<'a>(name: &'a str, room: u16, mark: &str) -> Cow<'a, str> {
    let name = escaped(name);
    let room = usize::from(room);
    if columns_of(&name) <= room || room < 5 {
        return Cow::Owned(shorten(&name, u16::try_from(room).unwrap_or(u16::MAX), mark).into_owned());
    }
    let tail_room = (room - 1) / 2;
    let (mut start, mut used) = (name.len(), 0);
    for (at, character) in name.char_indices().rev() {
        used += character.width().unwrap_or(0);
        if used > tail_room {
            break;
        }
        start = at;
    }
    let (head, tail) = name.split_at(start);
    let room = u16::try_from(room - columns_of(tail)).unwrap_or(u16::MAX);
    (shorten(head, room, mark) + tail).into_owned().into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_text_is_shortened_with_a_mark() {
        assert_eq!(shorten("orders", 6, "~"), "orders");
        assert_eq!(shorten("orders", 4, "~"), "ord~");
        assert_eq!(shorten("日本語", 4, "~"), "日~");
        assert_eq!(shorten("orders", 0, "~"), "");
    }

    #[test]
    fn name_is_shortened_in_the_middle() {
        assert_eq!(shortened("orders", 6, "~"), "orders");
        assert_eq!(shortened("acme.events.customer.v2-17", 15, "~"), "acme.ev~r.v2-17");
        assert_eq!(shortened("日本語日本語", 9, "~"), "日本~本語");
        assert_eq!(shortened("orders", 4, "~"), "ord~");
        assert_eq!(shortened("orders", 0, "~"), "");
    }

    #[test]
    fn control_and_direction_characters_are_escaped() {
        assert_eq!(escaped("a\u{1b}[2J"), "a\\u{1b}[2J");
        assert_eq!(escaped("a\u{202e}b"), "a\\u{202e}b");
        assert_eq!(escaped("straße"), "straße");
    }

    #[test]
    fn long_line_is_wrapped_at_spaces_and_indented() {
        let lines = Line::plain("2 the same batch took b2 out of 1,000 ISRs").wrapped(24, 2);
        let texts: Vec<String> =
            lines.iter().map(|line| line.spans.iter().map(|(text, _)| text.as_str()).collect()).collect();
        assert_eq!(texts, ["2 the same batch took b2", "  out of 1,000 ISRs"]);
    }

    #[test]
    fn line_is_not_wrapped_at_a_tie() {
        let line =
            Line::plain("ISR 1,2  min 2  ").and(format!("HW{TIE}"), Tone::Dim).and("9,412", Tone::Plain);
        let lines = line.wrapped(20, 1);
        let texts: Vec<String> =
            lines.iter().map(|line| line.spans.iter().map(|(text, _)| text.as_str()).collect()).collect();
        assert_eq!(texts, ["ISR 1,2  min 2", " HW 9,412"]);
        // One column is missing, because the tie has a width as well.
        let line = Line::plain("ISR 1,2  min 2  ").and(format!("HW{TIE}"), Tone::Dim).and("9", Tone::Plain);
        assert_eq!(line.wrapped(19, 1).len(), 2);
    }
}
