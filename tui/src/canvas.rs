//! Converts frames into bytes for the terminal. Only cells that changed since the last frame are written, with as few
//! bytes as possible.

use std::io::{self, Write};

use ratatui::buffer::{Buffer, Cell};
use ratatui::layout::Rect;
use ratatui::style::{Color, Modifier};
use unicode_width::UnicodeWidthStr;

use crate::model::Model;
use crate::view;

/// Start of a synchronized update (DEC mode 2026): terminals that support it show everything up to [`END`] at once.
const BEGIN: &[u8] = b"\x1b[?2026h";
const END: &[u8] = b"\x1b[?2026l";
const CLEAR: &[u8] = b"\x1b[2J";

/// Maximum number of unchanged cells that are written again instead of moving the cursor, which takes at least four
/// bytes.
const GAP_MAX: u16 = 3;

/// Attributes and the SGR codes that turn them on.
const ATTRIBUTES: [(Modifier, u8); 4] =
    [(Modifier::BOLD, 1), (Modifier::DIM, 2), (Modifier::UNDERLINED, 4), (Modifier::REVERSED, 7)];

/// Content of the terminal, and the stream to it.
#[derive(Debug)]
pub struct Canvas<W: Write> {
    out: W,
    bytes: Vec<u8>,
    shown: Buffer,
    next: Buffer,
}

impl<W: Write> Canvas<W> {
    /// Creates a canvas for a terminal with unknown content. The first frame clears the screen.
    pub fn new(out: W) -> Self {
        Self { out, bytes: Vec::new(), shown: Buffer::default(), next: Buffer::default() }
    }

    /// Draws a frame with this number of columns and rows.
    ///
    /// Returns an error if writing to the terminal fails.
    pub fn draw(&mut self, model: &Model, (columns, rows): (u16, u16)) -> io::Result<()> {
        let area = Rect::new(0, 0, columns, rows);
        let is_other = self.shown.area != area;
        if is_other {
            self.shown = Buffer::empty(area);
            self.next = Buffer::empty(area);
        } else {
            self.next.reset();
        }
        view::draw(model, &mut self.next);
        let changes = add_cells_in_gaps(self.shown.diff(&self.next), &self.next);
        if !is_other && changes.is_empty() {
            return Ok(());
        }
        self.bytes.clear();
        self.bytes.extend_from_slice(BEGIN);
        if is_other {
            self.bytes.extend_from_slice(CLEAR);
        }
        cells(&mut self.bytes, &changes);
        self.bytes.extend_from_slice(END);
        self.out.write_all(&self.bytes)?;
        self.out.flush()?;
        std::mem::swap(&mut self.shown, &mut self.next);
        Ok(())
    }
}

impl<W: Write> Write for Canvas<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.out.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.out.flush()
    }
}

type Style = (Color, Color, Modifier);

fn style(cell: &Cell) -> Style {
    (cell.fg, cell.bg, cell.modifier)
}

/// Adds the unchanged cells between changes where writing them takes fewer bytes than moving the cursor.
fn add_cells_in_gaps<'a>(changes: Vec<(u16, u16, &'a Cell)>, next: &'a Buffer) -> Vec<(u16, u16, &'a Cell)> {
    let mut bridged: Vec<(u16, u16, &Cell)> = Vec::with_capacity(changes.len() + changes.len() / 4);
    for (x, y, cell) in changes {
        if let Some((last, row, before)) = bridged.last().copied()
            && row == y
            && (last + 2..=last + GAP_MAX + 1).contains(&x)
        {
            let between = (last + 1..x).map(|x| (x, y, &next[(x, y)]));
            // The cell before the gap must also be a single column wide.
            let is_plain = |cell: &Cell| cell.symbol().len() == 1 && style(cell) == style(before);
            if is_plain(before) && between.clone().all(|(_, _, cell)| is_plain(cell)) {
                bridged.extend(between);
            }
        }
        bridged.push((x, y, cell));
    }
    bridged
}

/// Writes cells at their positions, then resets colours and attributes.
fn cells(bytes: &mut Vec<u8>, changes: &[(u16, u16, &Cell)]) {
    const PLAIN: Style = (Color::Reset, Color::Reset, Modifier::empty());
    let (mut current_style, mut cursor) = (PLAIN, None);
    for (x, y, cell) in changes {
        match cursor {
            Some((column, row)) if (column, row) == (*x, *y) => {}
            Some((column, row)) if row == *y && column < *x => {
                write_text(bytes, format_args!("\x1b[{}C", x - column))
            }
            _ => write_text(bytes, format_args!("\x1b[{};{}H", y + 1, x + 1)),
        }
        if style(cell) != current_style {
            change(bytes, current_style, style(cell));
            current_style = style(cell);
        }
        bytes.extend_from_slice(cell.symbol().as_bytes());
        cursor = Some((x + cell.symbol().width().max(1) as u16, *y));
    }
    if current_style != PLAIN {
        bytes.extend_from_slice(b"\x1b[0m");
    }
}

fn write_text(bytes: &mut Vec<u8>, text: std::fmt::Arguments<'_>) {
    bytes.write_fmt(text).expect("writing to memory does not fail");
}

/// Writes the codes that change one style to another. Removing an attribute requires a reset of all.
fn change(bytes: &mut Vec<u8>, from: Style, to: Style) {
    let (mut fg, mut bg, mut modifier) = from;
    let mut codes: Vec<u8> = Vec::with_capacity(24);
    let mut add = |code: std::fmt::Arguments<'_>| {
        if !codes.is_empty() {
            codes.push(b';');
        }
        write_text(&mut codes, code);
    };
    if !to.2.contains(modifier) {
        add(format_args!("0"));
        (fg, bg, modifier) = (Color::Reset, Color::Reset, Modifier::empty());
    }
    for (attribute, code) in ATTRIBUTES {
        if to.2.contains(attribute) && !modifier.contains(attribute) {
            add(format_args!("{code}"));
        }
    }
    for (before, now, base) in [(fg, to.0, 30_u8), (bg, to.1, 40)] {
        if before == now {
            continue;
        }
        match (color_number(now), now) {
            (Some(index @ 0..8), _) => add(format_args!("{}", base + index)),
            (Some(index), _) => add(format_args!("{}", base + 52 + index)),
            (None, Color::Indexed(index)) => add(format_args!("{};5;{index}", base + 8)),
            (None, Color::Rgb(red, green, blue)) => add(format_args!("{};2;{red};{green};{blue}", base + 8)),
            _ => add(format_args!("{}", base + 9)),
        }
    }
    write_text(bytes, format_args!("\x1b["));
    bytes.extend_from_slice(&codes);
    bytes.push(b'm');
}

/// Returns the number of a colour if it is one of the first 16.
pub(crate) fn color_number(color: Color) -> Option<u8> {
    Some(match color {
        Color::Black => 0,
        Color::Red => 1,
        Color::Green => 2,
        Color::Yellow => 3,
        Color::Blue => 4,
        Color::Magenta => 5,
        Color::Cyan => 6,
        Color::Gray => 7,
        Color::DarkGray => 8,
        Color::LightRed => 9,
        Color::LightGreen => 10,
        Color::LightYellow => 11,
        Color::LightBlue => 12,
        Color::LightMagenta => 13,
        Color::LightCyan => 14,
        Color::White => 15,
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn written(from: Style, to: Style) -> String {
        let mut bytes = Vec::new();
        change(&mut bytes, from, to);
        String::from_utf8(bytes).unwrap().replace('\x1b', "ESC")
    }

    #[test]
    fn only_style_differences_are_written() {
        let none = Modifier::empty();
        let plain = (Color::Reset, Color::Reset, none);
        let warn = (Color::Yellow, Color::Reset, Modifier::BOLD);
        assert_eq!(written(plain, warn), "ESC[1;33m");
        assert_eq!(written(warn, plain), "ESC[0m");
        assert_eq!(written(warn, (Color::LightRed, Color::Reset, Modifier::BOLD)), "ESC[91m");
        assert_eq!(written(warn, (Color::Reset, Color::Blue, Modifier::BOLD)), "ESC[39;44m");
        assert_eq!(written(plain, (Color::Indexed(245), Color::White, none)), "ESC[38;5;245;107m");
        assert_eq!(written(warn, (Color::Yellow, Color::Reset, Modifier::REVERSED)), "ESC[0;7;33m");
    }

    #[test]
    fn short_gaps_are_rewritten_and_long_gaps_skipped() {
        let shown = Buffer::with_lines(["a b c     d", "e"]);
        let next = Buffer::with_lines(["A B C     D", "E"]);
        let mut bytes = Vec::new();
        cells(&mut bytes, &add_cells_in_gaps(shown.diff(&next), &next));
        let text = String::from_utf8(bytes).unwrap().replace('\x1b', "ESC");
        assert_eq!(text, "ESC[1;1HA B CESC[5CDESC[2;1HE");
    }
}
