//! Colours and text runs of a frame for pictures. Converts the 256 colours of a terminal to RGB.

use ratatui::buffer::{Buffer, Cell};
use ratatui::style::{Color, Modifier};
use unicode_width::UnicodeWidthStr;

/// Colour as red, green and blue.
pub type Rgb = [u8; 3];

/// First 16 colours in the order of their numbers.
const NAMED: [Color; 16] = [
    Color::Black,
    Color::Red,
    Color::Green,
    Color::Yellow,
    Color::Blue,
    Color::Magenta,
    Color::Cyan,
    Color::Gray,
    Color::DarkGray,
    Color::LightRed,
    Color::LightGreen,
    Color::LightYellow,
    Color::LightBlue,
    Color::LightMagenta,
    Color::LightCyan,
    Color::White,
];

/// First 16 colours on a dark background.
const DARK: [Rgb; 16] = [
    [0x16, 0x1b, 0x22],
    [0xe0, 0x6c, 0x75],
    [0x7e, 0xc6, 0x99],
    [0xe5, 0xc0, 0x7b],
    [0x4f, 0x8f, 0xd6],
    [0xc6, 0x78, 0xdd],
    [0x56, 0xb6, 0xc2],
    [0xc9, 0xd1, 0xd9],
    [0x8b, 0x94, 0x9e],
    [0xff, 0x7b, 0x72],
    [0x98, 0xe0, 0x9e],
    [0xf2, 0xd2, 0x7a],
    [0x79, 0xc0, 0xff],
    [0xd2, 0xa8, 0xff],
    [0x7d, 0xdf, 0xe8],
    [0xf0, 0xf6, 0xfc],
];

/// First 16 colours on a light background.
const LIGHT: [Rgb; 16] = [
    [0x24, 0x29, 0x2f],
    [0xb3, 0x1d, 0x28],
    [0x11, 0x63, 0x29],
    [0x95, 0x38, 0x00],
    [0x05, 0x50, 0xae],
    [0x82, 0x50, 0xdf],
    [0x1b, 0x7c, 0x83],
    [0x6e, 0x77, 0x81],
    [0x57, 0x60, 0x6a],
    [0xcf, 0x22, 0x2e],
    [0x1a, 0x7f, 0x37],
    [0x9a, 0x67, 0x00],
    [0x09, 0x69, 0xda],
    [0x82, 0x50, 0xdf],
    [0x31, 0x92, 0xaa],
    [0x24, 0x29, 0x2f],
];

/// Returns the default colours of background and text.
pub fn page(is_light: bool) -> (Rgb, Rgb) {
    if is_light { ([0xff, 0xff, 0xff], LIGHT[0]) } else { ([0x0d, 0x11, 0x17], DARK[7]) }
}

fn rgb(color: Color, is_light: bool) -> Option<Rgb> {
    let plain = |index: usize| Some(if is_light { LIGHT[index] } else { DARK[index] });
    match color {
        Color::Rgb(red, green, blue) => Some([red, green, blue]),
        Color::Indexed(index @ 0..16) => plain(usize::from(index)),
        // Colour cube with 6 steps per component, then 24 greys, as in xterm.
        Color::Indexed(index @ 16..232) => {
            let step = |step: u8| if step == 0 { 0 } else { 55 + 40 * step };
            let cube = index - 16;
            Some([step(cube / 36), step(cube / 6 % 6), step(cube % 6)])
        }
        Color::Indexed(index) => Some([8 + 10 * (index - 232); 3]),
        named => plain(NAMED.iter().position(|color| *color == named)?),
    }
}

/// Adjacent cells with the same style.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StyledRun {
    /// First column.
    pub column: usize,
    /// Width in columns.
    pub width: usize,
    /// Text.
    pub text: String,
    /// Text colour.
    pub foreground: Rgb,
    /// Background colour; `None` for that of the page.
    pub background: Option<Rgb>,
    /// True if the text is bold.
    pub is_bold: bool,
    /// True if the text is underlined.
    pub is_underlined: bool,
}

impl StyledRun {
    fn of(cell: &Cell, column: usize, is_light: bool) -> Self {
        let (page_background, text) = page(is_light);
        let mut foreground = rgb(cell.fg, is_light).unwrap_or(text);
        let mut background = rgb(cell.bg, is_light);
        if cell.modifier.contains(Modifier::REVERSED) {
            (foreground, background) = (background.unwrap_or(page_background), Some(foreground));
        }
        if cell.modifier.contains(Modifier::DIM) {
            let half = |foreground: u8, page_background: u8| {
                ((u16::from(foreground) * 3 + u16::from(page_background) * 2) / 5) as u8
            };
            foreground = [
                half(foreground[0], page_background[0]),
                half(foreground[1], page_background[1]),
                half(foreground[2], page_background[2]),
            ];
        }
        Self {
            column,
            width: cell.symbol().width().max(1),
            text: cell.symbol().to_owned(),
            foreground,
            background,
            is_bold: cell.modifier.contains(Modifier::BOLD),
            is_underlined: cell.modifier.contains(Modifier::UNDERLINED),
        }
    }

    fn continues(&self, next: &Self) -> bool {
        let looks = |run: &Self| (run.foreground, run.background, run.is_bold, run.is_underlined);
        looks(self) == looks(next)
    }
}

/// Returns the runs of each row. Blank runs without a background colour are omitted.
pub fn rows(frame: &Buffer, is_light: bool) -> Vec<Vec<StyledRun>> {
    let row = |cells: &[Cell]| {
        let mut runs: Vec<StyledRun> = Vec::new();
        let mut column = 0;
        while column < cells.len() {
            let next = StyledRun::of(&cells[column], column, is_light);
            // A wide character also occupies the next cell.
            column += next.width;
            match runs.last_mut() {
                Some(run) if run.continues(&next) => {
                    run.width += next.width;
                    run.text.push_str(&next.text);
                }
                _ => runs.push(next),
            }
        }
        runs.retain(|run| run.background.is_some() || run.is_underlined || !run.text.trim().is_empty());
        runs
    };
    frame.content.chunks(usize::from(frame.area.width.max(1))).map(row).collect()
}

/// Formats a colour as `#0d1117`.
pub fn hex([red, green, blue]: Rgb) -> String {
    format!("#{red:02x}{green:02x}{blue:02x}")
}

/// Escapes text for XML and HTML.
pub fn escaped(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('"', "&quot;")
}

#[cfg(test)]
mod tests {
    use ratatui::style::Style;

    use super::*;
    use crate::theme::{Glyphs, Palette, Part, Theme, Tone};

    /// Returns the contrast ratio of a style as WCAG 2 defines it.
    fn contrast(style: Style, is_light: bool) -> f64 {
        let luminance = |colour: Rgb| {
            let [red, green, blue] = colour.map(|value| match f64::from(value) / 255.0 {
                value if value <= 0.04045 => value / 12.92,
                value => ((value + 0.055) / 1.055).powf(2.4),
            });
            0.2126 * red + 0.7152 * green + 0.0722 * blue + 0.05
        };
        let run = StyledRun::of(Cell::new("x").set_style(style), 0, is_light);
        let ratio = luminance(run.foreground) / luminance(run.background.unwrap_or(page(is_light).0));
        ratio.max(1.0 / ratio)
    }

    #[test]
    fn every_theme_has_the_contrast_of_wcag_level_aa() {
        let tones = [Tone::Plain, Tone::Dim, Tone::Good, Tone::Note, Tone::Warn, Tone::Bad, Tone::Leader];
        for (palette, has_256) in Palette::ALL.into_iter().flat_map(|one| [(one, true), (one, false)]) {
            let theme = Theme { palette, glyphs: Glyphs::Unicode, has_256 };
            let check = |name: &str, style: Style, least: f64| {
                let found = contrast(style, palette == Palette::Light);
                assert!(found >= least, "{theme:?}: {name} has a contrast of {found:.1}");
            };
            for tone in tones {
                check(&format!("{tone:?}"), theme.tone(tone), 4.5);
                check("selected row", theme.tone(tone).patch(theme.part(Part::Cursor)), 4.5);
            }
            for part in Part::ALL {
                // Lines need less contrast than text.
                check(part.name(), theme.part(part), if part == Part::Rule { 3.0 } else { 4.5 });
            }
            for badge in [Part::Alarm, Part::Warning] {
                check(badge.name(), theme.part(Part::Past).patch(theme.part(badge)), 4.5);
            }
        }
    }
}
