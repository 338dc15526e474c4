//! Colours and symbols. A theme maps meanings ([`Tone`], [`Part`]) to styles. No other code uses colours.
//!
//! Colours never carry information alone: states are words with marks. The mono theme uses only bold, dim, underlined
//! and reversed text, so that nothing is lost without colours, with `NO_COLOR` or with a screen reader.

use ratatui::style::{Color, Modifier, Style};

kr_text::named_enum! {
    /// Colour palettes, in the order in which they are switched.
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub enum Palette {
        /// The 16 colours of the terminal, for dark backgrounds.
        Dark = "dark",
        /// The 16 colours of the terminal, for light backgrounds.
        Light = "light",
        /// Strong colours without dim text.
        HighContrast = "high-contrast",
        /// Blue against orange, for red-green blindness.
        Deuteranopia = "deuteranopia",
        /// Red against cyan, for blue-yellow blindness.
        Tritanopia = "tritanopia",
        /// No colours.
        Mono = "mono",
    }

    /// Returns the name.
    pub fn name;
}

impl Palette {
    /// Returns the palette with this name.
    pub fn of(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|palette| palette.name() == name)
    }

    /// Returns the next palette.
    pub fn next(self) -> Self {
        let at = Self::ALL.iter().position(|palette| *palette == self).unwrap_or(0);
        Self::ALL[(at + 1) % Self::ALL.len()]
    }
}

/// Character set for lines and marks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Glyphs {
    /// Pure ASCII.
    Ascii,
    /// Unicode lines and dots, each one column wide.
    Unicode,
}

/// Element of the screen that is not data.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Part {
    /// Line at the top.
    Header,
    /// Name of the current screen in the line of screens.
    Tab,
    /// Title of a pane.
    Title,
    /// Border between panes.
    Rule,
    /// Column headings.
    Head,
    /// Selected row.
    Cursor,
    /// Selected row while another pane has the focus.
    CursorAway,
    /// Key in the key hints.
    Key,
    /// Important warning.
    Alarm,
}

/// Palette and character set.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Theme {
    /// Colours.
    pub palette: Palette,
    /// Character set.
    pub glyphs: Glyphs,
    /// True if the terminal supports 256 colours.
    pub has_256: bool,
}

/// Colours of a palette.
struct Colours {
    good: Color,
    note: Color,
    warn: Color,
    bad: Color,
    leader: Color,
    dim: Option<Color>,
    title: Color,
    /// Text and background of the header and the selected row.
    bar: (Color, Color),
}

impl Theme {
    /// Returns the style of data.
    pub fn tone(&self, tone: Tone) -> Style {
        let style = Style::new();
        let Some(colours) = self.colours() else {
            return match tone {
                Tone::Plain | Tone::Good => style,
                Tone::Dim => style.add_modifier(Modifier::DIM),
                Tone::Note => style.add_modifier(Modifier::UNDERLINED),
                Tone::Warn | Tone::Leader => style.add_modifier(Modifier::BOLD),
                Tone::Bad => style.add_modifier(Modifier::BOLD | Modifier::REVERSED),
            };
        };
        match tone {
            Tone::Plain => style,
            Tone::Dim => colours.dim.map_or(style, |dim| style.fg(dim)),
            Tone::Good => style.fg(colours.good),
            Tone::Note => style.fg(colours.note),
            Tone::Warn => style.fg(colours.warn).add_modifier(Modifier::BOLD),
            Tone::Bad => style.fg(colours.bad).add_modifier(Modifier::BOLD),
            Tone::Leader => style.fg(colours.leader).add_modifier(Modifier::BOLD),
        }
    }

    /// Returns the style of an element.
    pub fn part(&self, part: Part) -> Style {
        let style = Style::new();
        let Some(colours) = self.colours() else {
            return match part {
                Part::Header | Part::Cursor => style.add_modifier(Modifier::REVERSED),
                Part::Tab | Part::Title | Part::Key | Part::Alarm => style.add_modifier(Modifier::BOLD),
                Part::Head | Part::CursorAway => style.add_modifier(Modifier::UNDERLINED),
                Part::Rule => style,
            };
        };
        let (back, text) = colours.bar;
        match part {
            Part::Header | Part::Cursor => style.bg(back).fg(text),
            Part::Tab => style.fg(colours.title).add_modifier(Modifier::BOLD | Modifier::UNDERLINED),
            Part::Title => style.fg(colours.title).add_modifier(Modifier::BOLD),
            Part::Rule => colours.dim.map_or(style, |dim| style.fg(dim)),
            Part::Head => colours.dim.map_or(style, |dim| style.fg(dim)).add_modifier(Modifier::UNDERLINED),
            Part::CursorAway => style.add_modifier(Modifier::UNDERLINED),
            Part::Key => style.fg(colours.title).add_modifier(Modifier::BOLD),
            Part::Alarm => style.fg(colours.bad).add_modifier(Modifier::BOLD | Modifier::REVERSED),
        }
    }

    /// Returns the mark at the end of text that was cut off.
    pub fn cut(&self) -> &'static str {
        if self.glyphs == Glyphs::Ascii { "~" } else { "…" }
    }

    /// Returns the character of horizontal lines.
    pub fn rule(&self) -> &'static str {
        if self.glyphs == Glyphs::Ascii { "-" } else { "─" }
    }

    /// Returns the character of vertical lines.
    pub fn wall(&self) -> &'static str {
        if self.glyphs == Glyphs::Ascii { "|" } else { "│" }
    }

    fn colours(&self) -> Option<Colours> {
        let rich = |rich: u8, plain: Color| if self.has_256 { Color::Indexed(rich) } else { plain };
        Some(match self.palette {
            Palette::Mono => return None,
            Palette::Dark => Colours {
                good: Color::Green,
                note: Color::Cyan,
                warn: Color::Yellow,
                bad: Color::LightRed,
                leader: Color::LightCyan,
                dim: Some(rich(245, Color::DarkGray)),
                title: Color::LightBlue,
                bar: (rich(24, Color::Blue), Color::White),
            },
            Palette::Light => Colours {
                good: rich(22, Color::Green),
                note: rich(25, Color::Blue),
                warn: rich(94, Color::Magenta),
                bad: rich(124, Color::Red),
                leader: rich(25, Color::Blue),
                dim: Some(rich(240, Color::DarkGray)),
                title: rich(18, Color::Blue),
                bar: (rich(153, Color::Cyan), Color::Black),
            },
            Palette::HighContrast => Colours {
                good: rich(46, Color::LightGreen),
                note: rich(51, Color::LightCyan),
                warn: rich(226, Color::LightYellow),
                bad: rich(203, Color::LightRed),
                leader: rich(51, Color::LightCyan),
                dim: None,
                title: rich(231, Color::White),
                bar: (rich(231, Color::White), Color::Black),
            },
            Palette::Deuteranopia => Colours {
                good: rich(75, Color::LightBlue),
                note: rich(117, Color::Cyan),
                warn: rich(222, Color::Yellow),
                bad: rich(208, Color::LightYellow),
                leader: rich(117, Color::LightCyan),
                dim: Some(rich(245, Color::DarkGray)),
                title: rich(75, Color::LightBlue),
                bar: (rich(25, Color::Blue), Color::White),
            },
            Palette::Tritanopia => Colours {
                good: rich(51, Color::LightCyan),
                note: rich(87, Color::Cyan),
                warn: rich(217, Color::LightMagenta),
                bad: rich(196, Color::LightRed),
                leader: rich(87, Color::LightCyan),
                dim: Some(rich(245, Color::DarkGray)),
                title: rich(51, Color::LightCyan),
                bar: (rich(30, Color::Cyan), Color::White),
            },
        })
    }
}

/// Meaning of a value. It determines the colour, which is never the only sign.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Tone {
    /// Neutral.
    Plain,
    /// Less important.
    Dim,
    /// Healthy.
    Good,
    /// Worth attention.
    Note,
    /// Warning.
    Warn,
    /// Problem that requires action.
    Bad,
    /// Leader.
    Leader,
}

#[cfg(test)]
mod tests {
    use super::*;

    const TONES: [Tone; 7] =
        [Tone::Plain, Tone::Dim, Tone::Good, Tone::Note, Tone::Warn, Tone::Bad, Tone::Leader];

    #[test]
    fn mono_sets_no_colour_anywhere() {
        let theme = Theme { palette: Palette::Mono, glyphs: Glyphs::Ascii, has_256: true };
        for tone in TONES {
            let style = theme.tone(tone);
            assert_eq!((style.fg, style.bg), (None, None), "{tone:?}");
        }
        for part in [Part::Header, Part::Tab, Part::Cursor, Part::Head, Part::Alarm, Part::Key, Part::Rule] {
            let style = theme.part(part);
            assert_eq!((style.fg, style.bg), (None, None), "{part:?}");
        }
    }

    #[test]
    fn good_and_bad_look_different_in_every_palette() {
        for palette in Palette::ALL {
            for has_256 in [false, true] {
                let theme = Theme { palette, glyphs: Glyphs::Ascii, has_256 };
                assert_ne!(theme.tone(Tone::Good), theme.tone(Tone::Bad), "{}", palette.name());
                assert_ne!(theme.tone(Tone::Warn), theme.tone(Tone::Bad), "{}", palette.name());
            }
        }
    }
}
