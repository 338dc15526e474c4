//! Colours and symbols. A theme maps meanings ([`Tone`], [`Part`]) to styles. No other code uses colours.
//!
//! Colours never carry information alone: states are words with marks. The mono theme uses only bold, dim, underlined
//! and reversed text, so that nothing is lost without colours, with `NO_COLOR` or with a screen reader.

pub mod escape;
mod symbols;

use kr_health::Severity;
use kr_wire::ids::LeaderEpoch;
use ratatui::style::{Color, Modifier, Style};
use ratatui::text::{Line, Span};

use escape::escaped;

pub use symbols::Symbols;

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

kr_text::named_enum! {
    /// Element of the screen that is not data.
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub enum Part {
        /// Name of the current screen among the tabs.
        Tab = "tab",
        /// Title of a pane.
        Title = "title",
        /// Border of a pane.
        Rule = "rule",
        /// Border of the pane that has the focus.
        Focus = "focus",
        /// Column headings, and the name of the cluster.
        Head = "head",
        /// Selected row.
        Cursor = "cursor",
        /// Selected row while another pane has the focus.
        CursorAway = "cursor away",
        /// Key in the key hints.
        Key = "key",
        /// Badge for a problem that requires action.
        Alarm = "alarm",
        /// Badge for a warning.
        Warning = "warning",
        /// Leader that has just been elected.
        Changed = "changed",
        /// Line at the top while an earlier moment is shown.
        Past = "past",
    }

    /// Returns the name.
    pub fn name;
}

/// Meaning of a piece of text, which determines its style.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// Data.
    Tone(Tone),
    /// Text that is not data.
    Part(Part),
}

impl From<Tone> for Role {
    fn from(tone: Tone) -> Self {
        Self::Tone(tone)
    }
}

impl From<Part> for Role {
    fn from(part: Part) -> Self {
        Self::Part(part)
    }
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
    /// Records of successive epochs. They must not look like a warning or a problem.
    epochs: [Color; 3],
    /// Background and text of the selected row, as numbers of the 256 colours.
    cursor: (u8, u8),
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

    /// Returns the style of the records of an epoch. It does not depend on the other epochs of a log.
    pub fn epoch(&self, epoch: LeaderEpoch) -> Style {
        let index = epoch.0.unsigned_abs() as usize;
        let colour = self.colours().map(|colours| colours.epochs[index % colours.epochs.len()]);
        colour.map_or(Style::new(), |colour| Style::new().fg(colour))
    }

    /// Returns the style of a bar that shows an ordinary quantity.
    pub fn bar(&self) -> Style {
        self.epoch(LeaderEpoch(0))
    }

    /// Returns the style of an element.
    pub fn part(&self, part: Part) -> Style {
        let plain = Style::new();
        let bold = Style::new().bold();

        // The mono palette has no colours.
        let Some(colours) = self.colours() else {
            return match part {
                Part::Cursor => plain.reversed().not_dim(),
                Part::Tab | Part::Alarm | Part::Warning | Part::Changed | Part::Past => bold.reversed(),
                Part::Title | Part::Key | Part::Focus => bold,
                Part::Head | Part::CursorAway => plain.underlined(),
                Part::Rule => plain,
            };
        };

        // Numbers are indexes into the 256 colours of a terminal. A pair is a background and its text.
        let is_light = self.palette == Palette::Light;
        match part {
            Part::Tab => self.filled(colours.cursor, colours.title).bold(),
            Part::Cursor => self.filled(colours.cursor, colours.title),
            Part::CursorAway if !self.has_256 => plain.underlined(),
            Part::CursorAway => self.filled(if is_light { (254, 16) } else { (237, 231) }, colours.title),
            Part::Title | Part::Key => bold.fg(colours.title),
            Part::Focus => plain.fg(colours.title),
            Part::Rule => match colours.dim {
                Some(_) if self.has_256 => plain.fg(Color::Indexed(if is_light { 245 } else { 242 })),
                dim => dim.map_or(plain, |dim| plain.fg(dim)),
            },
            Part::Head => bold,
            Part::Alarm if self.palette == Palette::Deuteranopia => {
                self.filled((208, 16), colours.bad).bold()
            }
            Part::Alarm => self.filled((160, 231), colours.bad).bold(),
            Part::Warning => self.filled((221, 16), colours.warn).bold(),
            Part::Changed => bold.fg(colours.leader).reversed(),
            Part::Past => self.filled((183, 16), Color::Magenta).bold(),
        }
    }

    /// Returns a style with a coloured background. A terminal without 256 colours gets `fallback` in reverse.
    fn filled(&self, (background, text): (u8, u8), fallback: Color) -> Style {
        if self.has_256 {
            Style::new().bg(Color::Indexed(background)).fg(Color::Indexed(text))
        } else {
            // The first 16 colours differ between terminals. Reversing one keeps the contrast that it has as text.
            Style::new().fg(fallback).reversed()
        }
    }

    /// Returns the style of a cell in the selected row. Problems and changes keep their colour; others take that of the row.
    pub fn in_selected_row(&self, style: Style) -> Style {
        match style {
            _ if style == self.tone(Tone::Bad) => self.part(Part::Alarm),
            _ if style == self.tone(Tone::Warn) => self.part(Part::Warning),
            _ if style == self.part(Part::Changed) => self.part(Part::Changed).bg(Color::Reset),
            _ => Style::new(),
        }
    }

    /// Returns escaped text with the style of a tone or a part. All text from a cluster must pass through here.
    pub fn span(&self, text: impl Into<String>, role: impl Into<Role>) -> Span<'static> {
        let style = match role.into() {
            Role::Tone(tone) => self.tone(tone),
            Role::Part(part) => self.part(part),
        };
        Span::styled(escaped(text.into().into()), style)
    }

    /// Returns escaped text without a style.
    pub fn plain(&self, text: impl Into<String>) -> Span<'static> {
        self.span(text, Tone::Plain)
    }

    /// Returns escaped text of less importance.
    pub fn dim(&self, text: impl Into<String>) -> Span<'static> {
        self.span(text, Tone::Dim)
    }

    /// Returns a line of escaped text in one style.
    pub fn line(&self, text: impl Into<String>, role: impl Into<Role>) -> Line<'static> {
        self.span(text, role).into()
    }

    /// Returns the characters for lines and marks.
    pub fn symbols(&self) -> &'static Symbols {
        match self.glyphs {
            Glyphs::Ascii => &symbols::ASCII,
            Glyphs::Unicode => &symbols::UNICODE,
        }
    }

    /// Returns the colours of the palette, or `None` for mono. Numbers are indexes into the 256 colours of a terminal.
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
                dim: Some(rich(246, Color::DarkGray)),
                title: Color::LightBlue,
                epochs: [rich(68, Color::Blue), rich(72, Color::Green), rich(140, Color::Magenta)],
                cursor: (24, 231),
            },
            Palette::Light => Colours {
                good: rich(22, Color::Green),
                note: rich(25, Color::Blue),
                warn: rich(94, Color::Magenta),
                bad: rich(124, Color::Red),
                leader: rich(25, Color::Blue),
                dim: Some(rich(240, Color::DarkGray)),
                title: rich(18, Color::Blue),
                epochs: [rich(25, Color::Blue), rich(29, Color::Green), rich(97, Color::Cyan)],
                cursor: (153, 16),
            },
            Palette::HighContrast => Colours {
                good: rich(46, Color::LightGreen),
                note: rich(51, Color::LightCyan),
                warn: rich(226, Color::LightYellow),
                bad: rich(203, Color::LightRed),
                leader: rich(51, Color::LightCyan),
                dim: None,
                title: rich(231, Color::White),
                epochs: [rich(75, Color::LightBlue), rich(46, Color::LightGreen), rich(231, Color::White)],
                cursor: (231, 16),
            },
            Palette::Deuteranopia => Colours {
                good: rich(75, Color::LightBlue),
                note: rich(117, Color::Cyan),
                warn: rich(222, Color::Yellow),
                bad: rich(208, Color::LightYellow),
                leader: rich(117, Color::LightCyan),
                dim: Some(rich(246, Color::DarkGray)),
                title: rich(75, Color::LightBlue),
                epochs: [rich(33, Color::LightBlue), rich(252, Color::White), rich(117, Color::Cyan)],
                cursor: (25, 231),
            },
            Palette::Tritanopia => Colours {
                good: rich(51, Color::LightCyan),
                note: rich(87, Color::Cyan),
                warn: rich(217, Color::LightMagenta),
                bad: rich(203, Color::LightRed),
                leader: rich(87, Color::LightCyan),
                dim: Some(rich(246, Color::DarkGray)),
                title: rich(51, Color::LightCyan),
                epochs: [rich(37, Color::Cyan), rich(252, Color::White), rich(123, Color::LightCyan)],
                cursor: (23, 231),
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

impl From<Severity> for Tone {
    fn from(severity: Severity) -> Self {
        match severity {
            Severity::Information => Self::Note,
            Severity::Warning => Self::Warn,
            Severity::Error | Severity::Blocker => Self::Bad,
        }
    }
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
        for part in Part::ALL {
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
