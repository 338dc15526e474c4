//! `kr tui`: prepares the options and starts the terminal UI in `kr-tui`.
//!
//! It starts before a broker responds, so that it can also show a cluster that is down.

mod contexts;
mod replay;

use std::path::PathBuf;
use std::sync::Arc;

use kr_tui::app::{self, AppOptions, ScreenSource};
use kr_tui::model::clock::Zone;
use kr_tui::recording::RecordingStore;
use kr_tui::theme::{Glyphs, Palette, Theme};

use crate::commands::prelude::*;
use crate::environment::Environment;
use contexts::ConfiguredContexts;
use kr_text::zone;

const EXAMPLES: &str = "Examples:
  kr tui
  kr tui -c staging --read-only
  kr tui --theme deuteranopia --ascii
  kr tui --replay dev-20261121-120431.krs --at 12:04:22 --speed 10
  kr tui --replay dev-20261121-120431.krs --at 12:04:22 --press '5 e' --size 120x40 --export why.svg";

/// Arguments of `kr tui`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct TuiArgs {
    /// Color theme [default: dark, or mono on terminals without colors]
    #[arg(long, value_enum, value_name = "NAME")]
    theme: Option<ThemeName>,
    /// Use ASCII characters only
    #[arg(long)]
    ascii: bool,
    /// Disable mouse support
    #[arg(long)]
    no_mouse: bool,
    /// Refuse all changes, even if the context allows them
    #[arg(long)]
    read_only: bool,
    /// Do not record this session
    #[arg(long)]
    no_record: bool,
    /// Replay a recording (.krs); press w on the screen to see where they are stored
    #[arg(long, value_name = "FILE")]
    replay: Option<PathBuf>,
    /// Start the replay at a time (12:04:22), after the beginning (+1m) or before the end (-10s)
    #[arg(long, value_name = "TIME", requires = "replay", allow_hyphen_values = true)]
    at: Option<String>,
    /// Replay speed, as a multiple of the original
    #[arg(long, value_name = "N", requires = "replay", default_value = "1", value_parser = replay::parse_speed)]
    speed: f64,
    /// Export the page at that moment to a .svg, .html, .txt, .csv or .json file
    #[arg(long, value_name = "FILE", requires = "replay")]
    export: Option<PathBuf>,
    /// Size of the exported page, such as 120x40 [default: as recorded]
    #[arg(long, value_name = "SIZE", requires = "export", value_parser = replay::parse_size)]
    size: Option<(u16, u16)>,
    /// Keys to press before the export, such as "5 down enter" [default: the recorded page]
    #[arg(long, value_name = "KEYS", requires = "export")]
    press: Option<String>,
}

/// Colour themes.
#[derive(Clone, Copy, Debug, ValueEnum)]
enum ThemeName {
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

/// Runs `kr tui`.
pub async fn run(args: &TuiArgs, context: &mut Context) -> Result<Exit, CliError> {
    let recording = match &args.replay {
        Some(file) => Some(replay::open_recording(file, args, context)?),
        None => None,
    };
    let recording = match (recording, &args.export) {
        // Exported files use the selected colours, regardless of the terminal.
        (Some(recording), Some(to)) => {
            let glyphs = if args.ascii { Glyphs::Ascii } else { Glyphs::Unicode };
            let palette = args.theme.map_or(Palette::Dark, Palette::from);
            return recording.export(to, args, Theme { palette, glyphs, has_256: true });
        }
        (recording, _) => recording,
    };
    if !context.io.stdin_is_terminal || !context.io.stdout_is_terminal {
        return Err(CliError::usage("`kr tui` needs a terminal for input and output")
            .hint("without a terminal, use `kr watch` for events and `kr doctor` for problems"));
    }
    let show = match recording {
        Some(recording) => recording.show(args.speed)?,
        None => {
            let contexts = ConfiguredContexts::new(context, args.read_only)?;
            let directory = context.environment.state_dir().map(|state| state.join("recordings"));
            let store = directory.filter(|_| !args.no_record).map(|directory| RecordingStore { directory });
            ScreenSource::Live {
                access: Box::new(contexts.first.clone()),
                contexts: Arc::new(contexts),
                store,
            }
        }
    };
    let environment = &context.environment;
    let options = AppOptions {
        theme: theme(args, context.is_coloured(), environment),
        zone: Zone(zone::current()),
        with_mouse: !args.no_mouse,
        is_remote: environment.var("SSH_CONNECTION").is_some(),
        directory: environment.current_dir().map_or_else(|| PathBuf::from("."), PathBuf::from),
        show,
    };
    crate::signals::stop_handling();
    app::run(options).await.map_err(|error| CliError::usage(format!("cannot use the terminal: {error}")))?;
    Ok(Exit::DONE)
}

/// Returns the colours and symbols that the terminal supports.
fn theme(args: &TuiArgs, is_coloured: bool, environment: &Environment) -> Theme {
    let term = environment.var("TERM").unwrap_or_default();
    let has_colours = is_coloured && term != "dumb";
    let chosen = args.theme.map_or(Palette::Dark, Palette::from);
    let locale = ["LC_ALL", "LC_CTYPE", "LANG"]
        .into_iter()
        .find_map(|name| environment.var(name).filter(|value| !value.is_empty()))
        .unwrap_or_default()
        .to_lowercase();
    let has_unicode = locale.contains("utf-8") || locale.contains("utf8");
    Theme {
        palette: if has_colours { chosen } else { Palette::Mono },
        glyphs: if has_unicode && !args.ascii { Glyphs::Unicode } else { Glyphs::Ascii },
        has_256: term.contains("256") || environment.var("COLORTERM").is_some(),
    }
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[derive(Debug, Parser)]
    struct Only {
        #[command(flatten)]
        args: TuiArgs,
    }

    fn theme_in(variables: &[(&str, &str)], is_coloured: bool) -> Theme {
        let args = Only::parse_from(["tui"]).args;
        let variables = variables.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned()));
        theme(&args, is_coloured, &Environment::of(variables))
    }

    #[test]
    fn dumb_terminals_and_no_color_get_no_colours() {
        assert_eq!(theme_in(&[("TERM", "dumb")], true).palette, Palette::Mono);
        assert_eq!(theme_in(&[("TERM", "xterm")], false).palette, Palette::Mono);
        assert_eq!(theme_in(&[("TERM", "xterm")], true).palette, Palette::Dark);
    }

    #[test]
    fn first_locale_variable_determines_unicode_support() {
        let glyphs = |variables| theme_in(variables, true).glyphs;
        assert_eq!(glyphs(&[("LANG", "en_US.UTF-8")]), Glyphs::Unicode);
        assert_eq!(glyphs(&[("LC_ALL", "C"), ("LANG", "en_US.UTF-8")]), Glyphs::Ascii);
        assert_eq!(glyphs(&[]), Glyphs::Ascii);
    }
}
