//! Last two lines of the screen: the equivalent command and the key hints.
//!
//! ```text
//!  $ kr partition list --under-replicated
//!  enter open  e explain  space pause  / filter  s sort  ? help  q quit
//! ```

use kr_monitor::lab::scenario::StepState;
use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;

use crate::cli_equivalent;
use crate::commands::{COMMANDS, Command, CommandAction, CommandRisk, RecordAction, ScenarioAction};
use crate::model::scenario::ScenarioRun;
use crate::model::{Model, Overlay, Page, Screen};
use crate::tables::Entity;
use crate::theme::{Part, Tone};

use super::text::fit;

/// Draws the equivalent command, or the latest failure.
pub fn cli_equivalent(frame: &mut Frame<'_>, model: &Model, area: Rect) {
    let theme = model.theme;
    let failures = &model.cluster_state().failures;
    let worst = failures.values().max_by_key(|failure| (failure.is_total, failure.at));
    // A scenario causes failures on purpose, and the line has the command of its step.
    let worst = if model.shown_scenario().is_some() { None } else { worst };

    let line = match worst {
        Some(failure) => {
            let more = failures.len() - 1;
            let more = if more > 0 { format!("  ({more} more: press @)") } else { String::new() };
            let at = failure.node.map_or(String::new(), |id| format!(" of node {id}"));
            theme.line(format!(" ! {}{at}: {}{more}", failure.purpose, failure.error), Tone::Warn)
        }
        None => match cli_equivalent::of(model) {
            command if command.is_empty() => return,
            command => theme.span(" $ ", Part::Key) + theme.dim(command),
        },
    };
    frame.render_widget(fit(line, area.width, theme.symbols().cut), area);
}

/// Describes the key that pauses the display.
fn pause_hint(model: &Model) -> &'static str {
    match (model.playback.replay, model.playback.is_playing) {
        (Some(_), false) => "play",
        (None, _) if model.frozen.is_some() => "live",
        _ => "pause",
    }
}

/// Draws the key hints, or the latest notice.
pub fn key_hints(frame: &mut Frame<'_>, model: &Model, area: Rect) {
    let theme = model.theme;
    if let Some((_, text)) = &model.notice {
        let line = theme.line(format!(" {text}"), Part::Title);
        return frame.render_widget(fit(line, area.width, theme.symbols().cut), area);
    }

    let shown = match &model.overlay {
        // Keys are ignored for a moment after a dialog has closed.
        None if model.stray_text.is_some() => Vec::new(),
        None => page_hints(model, area),
        Some(Overlay::Sort { .. } | Overlay::Columns { .. }) => vec![("esc", "close"), ("q", "quit")],
        // The keys of a change depend on its progress, and its window names them.
        Some(Overlay::Change(_)) => Vec::new(),
        Some(_) => vec![("esc", "close")],
    };
    let spans = |(key, hint)| [theme.span(format!(" {key}"), Part::Key), theme.plain(format!(" {hint} "))];
    frame.render_widget(shown.into_iter().flat_map(spans).collect::<Line<'_>>(), area);
}

/// Returns false for hints that would displace more useful ones on this page.
fn deserves_room(model: &Model, command: &Command) -> bool {
    match command.what {
        // The line above the list has these.
        CommandAction::Browse(RecordAction::Older | RecordAction::Newer) => !model.lists_records(),
        CommandAction::Records => !model.shows_records(),
        CommandAction::Pause => !model.shows_records() || model.frozen.is_some(),
        CommandAction::WriteRecord => model.lists_records() && !model.settings.is_read_only,
        CommandAction::Scenario(ScenarioAction::NextStep) => {
            let step = model.shown_scenario().and_then(ScenarioRun::shown_step);
            step.is_some_and(|step| matches!(step.state, StepState::Done(_)))
        }
        CommandAction::EditRecord => !model.settings.is_read_only,
        _ => true,
    }
}

/// Returns the keys of the page with their hints, as far as they fit.
fn page_hints(model: &Model, area: Rect) -> Vec<(&'static str, &'static str)> {
    // In the Lab, only its own keys are shown, because there is little room.
    let has_lab_keys = (model.settings.has_lab && !model.settings.is_read_only) || model.is_temporary();
    let is_lab = matches!(model.page(), Page::List { screen: Screen::Lab, .. }) && has_lab_keys;
    let is_here = |command: &&Command| {
        !is_lab
            || command.danger == CommandRisk::Lab
            || command.is_of_scenario()
            || matches!(command.what, CommandAction::Help | CommandAction::Quit)
    };
    let hinted = COMMANDS.iter().filter(|command| (command.is_possible)(model)).filter(is_here);
    let mut shown: Vec<(&str, &str)> = hinted
        .filter_map(|command| {
            let hint = command.hint.filter(|_| deserves_room(model, command))?;
            let hint = match (command.what, model.page()) {
                (CommandAction::Pause, _) => pause_hint(model),
                (CommandAction::Open, Page::Detail(Entity::Broker(_))) => "replicas",
                _ => hint,
            };
            Some((command.keys_on(model).next()?, hint))
        })
        .collect();

    let width = |shown: &[(&str, &str)]| -> usize {
        shown.iter().map(|(key, hint)| key.len() + hint.len() + 3).sum()
    };
    // The last hints must remain, because they explain how to find anything, how to get help and how to quit.
    let mut kept = 2;
    if !is_lab {
        shown.insert(shown.len().saturating_sub(kept), (":", "go to"));
        kept += 1;
    }
    while width(&shown) > usize::from(area.width) && shown.len() > kept {
        shown.remove(shown.len() - kept - 1);
    }
    shown
}
