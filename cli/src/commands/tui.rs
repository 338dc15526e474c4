//! `kr tui`: prepares the options and starts the terminal UI in `kr-tui`.
//!
//! It starts before a broker responds, so that it can also show a cluster that is down.

mod args;
mod contexts;
mod replay;

use std::path::{Path, PathBuf};
use std::sync::Arc;

use clap::ArgMatches;
use kr_monitor::format::Zone;
use kr_monitor::recording::RecordingStore;
use kr_tui::app::command_runner::MigrationFeed;
use kr_tui::app::{self, AppError, AppOptions, ScreenSource};
use kr_tui::theme::{Glyphs, Palette, Theme};

use crate::commands::prelude::*;
use crate::process::environment::Environment;
pub use args::TuiArgs;
use contexts::ConfiguredContexts;
use kr_text::zone;

declare!("tui", selects: Cluster, needs: []);

/// Runs `kr tui` on a cluster or a recording. With `--export`, converts the recording instead, and needs no terminal.
///
/// `follow_migration` selects the cluster of a folder, and starts to read the status of its migration.
pub async fn run(
    args: &TuiArgs,
    follow_migration: fn(&Path, &ArgMatches, &mut Context) -> Result<MigrationFeed, CliError>,
    context: &mut Context,
) -> Result<Exit, CliError> {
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

    kr_os::heap::release_regularly();
    let source = match recording {
        Some(recording) => recording.show(args.speed)?,
        None => {
            let migration = match &args.migration {
                Some(folder) => Some(follow_migration(folder, &args.command_line.0, context)?),
                None => None,
            };
            let contexts = ConfiguredContexts::new(context, args.read_only, migration)?;
            let directory = context.environment.state_dir().map(|state| state.join("recordings"));
            let store =
                if args.no_record { None } else { directory.map(|directory| RecordingStore { directory }) };
            ScreenSource::Live {
                access: Box::new(contexts.first.clone()),
                contexts: Arc::new(contexts),
                store,
            }
        }
    };

    let environment = &context.environment;
    let editor = ["VISUAL", "EDITOR"]
        .into_iter()
        .find_map(|name| environment.var(name).filter(|line| !line.is_empty()));
    let theme = theme(args, context.is_coloured(), environment);
    let options = AppOptions {
        theme,
        detects_background: args.theme.is_none() && theme.palette == Palette::Dark,
        zone: Zone(zone::current()),
        with_mouse: !args.no_mouse,
        is_remote: environment.var("SSH_CONNECTION").is_some(),
        directory: environment.current_dir().map_or_else(|| PathBuf::from("."), PathBuf::from),
        columns_file: environment.state_dir().map(|state| state.join("columns.json")),
        editor: editor.unwrap_or(kr_os::habits::EDITOR).to_owned(),
        show: source,
    };

    // The terminal UI handles signals itself.
    crate::process::signals::stop_handling();
    match app::run(options).await {
        Ok(()) => Ok(Exit::DONE),
        Err(AppError::Terminal(error)) => Err(CliError::usage(format!("cannot use the terminal: {error}"))),
        Err(AppError::Scenario(message)) => Err(CliError::failed(message)),
    }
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
    // The consoles of Windows have Unicode and all colours, and set none of these variables.
    let is_console = cfg!(windows);
    let has_unicode = is_console || locale.contains("utf-8") || locale.contains("utf8");
    Theme {
        palette: if has_colours { chosen } else { Palette::Mono },
        glyphs: if has_unicode && !args.ascii { Glyphs::Unicode } else { Glyphs::Ascii },
        has_256: is_console || term.contains("256") || environment.var("COLORTERM").is_some(),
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
