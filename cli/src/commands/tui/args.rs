//! Arguments of `kr tui`.

use std::path::PathBuf;

use clap::{ArgMatches, Args, Command, FromArgMatches, ValueEnum};
use kr_tui::theme::Palette;

use crate::declaration::Names;

const EXAMPLES: &str = "Examples:
  kr tui
  kr tui -c staging --read-only
  kr tui --migration migration
  kr tui --theme deuteranopia --ascii
  kr tui --replay dev-20261121-120431.krs --at 12:04:22 --speed 10
  kr tui --replay dev-20261121-120431.krs --at 12:04:22 --press '5 e' --size 120x40 --export why.svg";

/// Arguments of `kr tui`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct TuiArgs {
    #[command(flatten)]
    pub(super) command_line: CommandLine,
    /// Color theme [default: dark or light like the terminal's background, or mono without colors]
    #[arg(long, value_enum, value_name = "NAME")]
    pub(super) theme: Option<ThemeName>,
    /// Use ASCII characters only
    #[arg(long)]
    pub(super) ascii: bool,
    /// Disable mouse support
    #[arg(long)]
    pub(super) no_mouse: bool,
    /// Refuse all changes, even if the context allows them
    #[arg(long)]
    pub(super) read_only: bool,
    /// Do not record this session
    #[arg(long)]
    pub(super) no_record: bool,
    /// Show the cluster and the progress of a migration, from the folder of `kr migrate prepare`
    #[arg(long, value_name = "DIR", conflicts_with = "replay")]
    pub(super) migration: Option<PathBuf>,
    /// Replay a recording (.krs); press w in the TUI to see where they are stored
    #[arg(long, value_name = "FILE")]
    pub(super) replay: Option<PathBuf>,
    /// Start the replay at a time (12:04:22), after the beginning (+1m) or before the end (-10s)
    #[arg(long, value_name = "TIME", requires = "replay", allow_hyphen_values = true)]
    pub(super) at: Option<String>,
    /// Replay speed, as a multiple of the original
    #[arg(long, value_name = "N", requires = "replay", default_value = "1", value_parser = parse_speed)]
    pub(super) speed: f64,
    /// Export the page at that moment to a .svg, .html, .txt, .csv or .json file
    #[arg(long, value_name = "FILE", requires = "replay")]
    pub(super) export: Option<PathBuf>,
    /// Size of the exported page, such as 120x40 [default: as recorded]
    #[arg(long, value_name = "SIZE", requires = "export", value_parser = parse_size)]
    pub(super) size: Option<(u16, u16)>,
    /// Keys to press before the export, such as "5 down enter" [default: the recorded page]
    #[arg(long, value_name = "KEYS", requires = "export", add = Names::FreeText)]
    pub(super) press: Option<String>,
}

/// All options as they were typed, because they override those that the folder of a migration stores.
#[derive(Debug)]
pub(super) struct CommandLine(pub(super) ArgMatches);

impl Args for CommandLine {
    fn augment_args(command: Command) -> Command {
        command
    }

    fn augment_args_for_update(command: Command) -> Command {
        command
    }
}

impl FromArgMatches for CommandLine {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        Ok(Self(matches.clone()))
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        self.0.clone_from(matches);
        Ok(())
    }
}

/// Colour themes.
#[derive(Clone, Copy, Debug, ValueEnum)]
pub(super) enum ThemeName {
    /// For dark backgrounds
    Dark,
    /// For light backgrounds
    Light,
    /// Strong colors, nothing dim
    HighContrast,
    /// Blue against orange
    Deuteranopia,
    /// Red against cyan
    Tritanopia,
    /// No colors: bold, underline and reverse only
    Mono,
}

impl From<ThemeName> for Palette {
    fn from(name: ThemeName) -> Self {
        match name {
            ThemeName::Dark => Self::Dark,
            ThemeName::Light => Self::Light,
            ThemeName::HighContrast => Self::HighContrast,
            ThemeName::Deuteranopia => Self::Deuteranopia,
            ThemeName::Tritanopia => Self::Tritanopia,
            ThemeName::Mono => Self::Mono,
        }
    }
}

/// Parses columns and rows, such as `120x40`.
fn parse_size(text: &str) -> Result<(u16, u16), String> {
    let size =
        text.split_once('x').and_then(|(columns, rows)| Some((columns.parse().ok()?, rows.parse().ok()?)));
    size.filter(|(columns, rows)| (60..=500).contains(columns) && (15..=300).contains(rows))
        .ok_or_else(|| format!("`{text}` is not a size between 60x15 and 500x300"))
}

/// Parses the playback speed.
fn parse_speed(text: &str) -> Result<f64, String> {
    let speed = text.trim_end_matches('x').parse::<f64>().ok();
    speed
        .filter(|speed| (0.01..=10_000.0).contains(speed))
        .ok_or_else(|| format!("`{text}` is not a speed such as 0.5, 1 or 10"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_and_speeds_are_limited() {
        assert_eq!(parse_size("120x40"), Ok((120, 40)));
        assert!(parse_size("120").is_err() && parse_size("1x1").is_err());
        assert_eq!(parse_speed("10x"), Ok(10.0));
        assert!(parse_speed("0").is_err() && parse_speed("fast").is_err());
    }
}
