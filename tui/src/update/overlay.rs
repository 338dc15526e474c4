//! Handles keys while an overlay covers the page: help, palette, filter, column selection, log of requests and
//! confirmation.

use std::sync::Arc;

use kr_client::admin::TopicPartition;
use kr_monitor::event::scope::Scope;
use kr_monitor::recording::input::{Key, KeyCode};
use kr_monitor::recording::playback::PlaybackRequest;
use kr_wire::ids::{NodeId, PartitionId};

use crate::commands::{COMMANDS, Command, CommandAction};
use crate::model::export_format::ExportFormat;
use crate::model::msg::Cmd;
use crate::model::record_window::RecordWindow;
use crate::model::{Model, Overlay, Page, Screen};
use crate::tables::{Entity, RecordSource};
use crate::update::text_input::scrolled;
use crate::update::{
    self, change_dialog, context_switch, record_browser, record_editor, record_windows, stray_text,
    text_input,
};

/// Handles a key while an overlay is open.
///
/// Keys without a function are ignored, and only esc closes an overlay. Otherwise, text typed into an overlay that has
/// just closed would run as commands. Overlays without an input also close with the letter that opened them.
pub fn key(model: &mut Model, key: Key) -> Vec<Cmd> {
    if key.code == KeyCode::Char('/') && stray_text::takes_letters_as_keys(model.overlay.as_ref()) {
        stray_text::open(model, "this window has no filter or search");
        return Vec::new();
    }

    // The overlay closes unless it is put back below.
    let Some(overlay) = model.overlay.take() else { return Vec::new() };
    if key.ctrl && key.code == KeyCode::Char('c') {
        return record_editor::interrupt(model, overlay);
    }

    let is_letter = |letter| key.code == KeyCode::Char(letter) && !key.ctrl && !key.alt;
    let closes = |letter| key.code == KeyCode::Esc || is_letter(letter);
    match overlay {
        Overlay::Help { .. } if closes('?') => {}
        Overlay::Help { top } => model.overlay = Some(Overlay::Help { top: scrolled(key, top) }),
        Overlay::Alarms { .. } if closes('A') => {}
        Overlay::Alarms { top } => model.overlay = Some(Overlay::Alarms { top: scrolled(key, top) }),
        Overlay::Calls { .. } if closes('@') => {}
        Overlay::Calls { back } => {
            let back = match key.code {
                KeyCode::Up | KeyCode::Char('k') => back + 1,
                KeyCode::Down | KeyCode::Char('j') => back.saturating_sub(1),
                KeyCode::PageUp => back + 10,
                KeyCode::PageDown => back.saturating_sub(10),
                _ => back,
            };
            model.overlay = Some(Overlay::Calls { back });
        }
        Overlay::Palette { input, cursor } => return palette_key(model, key, input, cursor),
        Overlay::Filter { input, .. } => filter_key(model, key, input),
        Overlay::RecordInput { field, input, .. } => {
            return record_browser::input_key(model, key, field, input);
        }
        Overlay::Record(window) => return record_windows::key(model, key, window),
        Overlay::Contexts(picker) => return context_switch::key(model, key, picker),
        Overlay::Sort { .. } | Overlay::Columns { .. } if is_letter('q') => {
            model.overlay = Some(overlay);
            return update::run(model, CommandAction::Quit);
        }
        Overlay::Sort { cursor } => sort_key(model, key, cursor),
        Overlay::Columns { cursor } => columns_key(model, key, cursor),
        Overlay::Export => return export_key(model, key),
        // The key that opens the overlay also starts and stops the recording.
        Overlay::Recording if is_letter('w') && model.playback.replay.is_none() => {
            return vec![Cmd::Playback(PlaybackRequest::Record(model.playback.recording.path.is_none()))];
        }
        Overlay::Recording if key.code == KeyCode::Esc => {}
        Overlay::Recording => model.overlay = Some(Overlay::Recording),
        Overlay::Actions { offers, cursor } => return change_dialog::menu_key(model, key, offers, cursor),
        Overlay::Form(form) => return change_dialog::form_key(model, key, form),
        Overlay::Change(dialog) => return change_dialog::key(model, key, dialog),
    }
    Vec::new()
}

/// Inserts pasted text into the current input. Without an input, a notice says that it is ignored.
pub fn paste(model: &mut Model, text: &str) {
    if let Some(Overlay::Record(RecordWindow::Editor(editor))) = &mut model.overlay {
        return record_editor::paste(editor, text);
    }

    let text: String = text.chars().filter(|c| !c.is_control()).take(text_input::INPUT_MAX).collect();
    // Confirmations must be typed, because pasting is too easy.
    let input = match &mut model.overlay {
        Some(
            Overlay::Palette { input, .. }
            | Overlay::Filter { input, .. }
            | Overlay::RecordInput { input, .. },
        ) => input,
        Some(Overlay::Contexts(picker)) if picker.connecting.is_none() => {
            picker.cursor = 0;
            &mut picker.input
        }
        Some(Overlay::Record(RecordWindow::Fields(picker))) => {
            picker.cursor = 0;
            &mut picker.input
        }
        Some(Overlay::Form(form)) => form.input(),
        Some(Overlay::Change(_)) => {
            return model.show_notice("pasted text confirms nothing: please type it");
        }
        _ => return model.show_notice("pasted text is ignored: no input is open"),
    };
    input.push_str(&text);
    input.truncate(input.char_indices().nth(text_input::INPUT_MAX).map_or(input.len(), |(at, _)| at));
    if let Some(Overlay::Filter { input, .. }) = &model.overlay {
        let input = input.clone();
        let error = update::set_filter(model, &input).err();
        model.overlay = Some(Overlay::Filter { input, error });
    }
}

fn export_key(model: &mut Model, key: Key) -> Vec<Cmd> {
    let chosen = match key.code {
        KeyCode::Char(letter) if !key.ctrl && !key.alt => {
            ExportFormat::ALL.into_iter().find(|format| format.key() == letter)
        }
        KeyCode::Esc => return Vec::new(),
        _ => None,
    };
    match chosen {
        Some(format) if !model.can_export(format) => model.notify("this page has no list"),
        Some(format) => vec![Cmd::Export(format)],
        None => model.open(Overlay::Export),
    }
}

fn filter_key(model: &mut Model, key: Key, mut input: String) {
    match key.code {
        KeyCode::Esc => {
            // The filter applies while it is typed, so leaving the input removes it completely.
            update::set_filter(model, "").expect("an empty filter is valid");
            return;
        }
        KeyCode::Enter => match update::set_filter(model, &input) {
            Ok(()) => return,
            Err(error) => {
                model.overlay = Some(Overlay::Filter { input, error: Some(error) });
                return;
            }
        },
        _ => {}
    }
    text_input::edit(&mut input, key);
    let error = update::set_filter(model, &input).err();
    model.overlay = Some(Overlay::Filter { input, error });
}

fn sort_key(model: &mut Model, key: Key, cursor: usize) {
    let columns = model.sortable().0.columns;
    match menu_choice(key, cursor, columns.len()) {
        MenuChoice::At(cursor) => model.overlay = Some(Overlay::Sort { cursor }),
        MenuChoice::Taken => {
            let id = columns[cursor.min(columns.len() - 1)].id;
            let list = model.sortable_mut();
            let largest_first = match list.sort {
                Some((now, largest_first)) if now == id => !largest_first,
                _ => columns[cursor.min(columns.len() - 1)].is_right,
            };
            list.sort = Some((id, largest_first));
            model.rebuild();
        }
        MenuChoice::Left => {}
    }
}

fn columns_key(model: &mut Model, key: Key, cursor: usize) {
    let columns = model.screen().table().columns;
    let is_toggle = matches!(key.code, KeyCode::Char(' ') | KeyCode::Enter);
    if is_toggle {
        let id = columns[cursor.min(columns.len() - 1)].id;
        let list = model.list_mut();
        let is_last = list.hidden.len() + 1 == columns.len();
        if !list.hidden.remove(id) && !is_last {
            list.hidden.insert(id);
        }
        model.overlay = Some(Overlay::Columns { cursor });
        return;
    }
    if let MenuChoice::At(cursor) = menu_choice(key, cursor, columns.len()) {
        model.overlay = Some(Overlay::Columns { cursor });
    }
}

enum MenuChoice {
    At(usize),
    Taken,
    Left,
}

fn menu_choice(key: Key, cursor: usize, count: usize) -> MenuChoice {
    match key.code {
        KeyCode::Up | KeyCode::Char('k') => MenuChoice::At(cursor.saturating_sub(1)),
        KeyCode::Down | KeyCode::Char('j') => MenuChoice::At((cursor + 1).min(count.saturating_sub(1))),
        KeyCode::Home => MenuChoice::At(0),
        KeyCode::End => MenuChoice::At(count.saturating_sub(1)),
        KeyCode::Enter => MenuChoice::Taken,
        KeyCode::Esc => MenuChoice::Left,
        _ => MenuChoice::At(cursor),
    }
}

fn palette_key(model: &mut Model, key: Key, mut input: String, cursor: usize) -> Vec<Cmd> {
    let count = matching_commands(model, &input).len();
    let cursor = match key.code {
        KeyCode::Esc => return Vec::new(),
        KeyCode::Enter => return chosen(model, &input, cursor),
        KeyCode::Up => cursor.saturating_sub(1),
        KeyCode::Down => (cursor + 1).min(count.saturating_sub(1)),
        _ => {
            text_input::edit(&mut input, key);
            0
        }
    };
    model.open(Overlay::Palette { input, cursor })
}

fn chosen(model: &mut Model, input: &str, cursor: usize) -> Vec<Cmd> {
    if let Some(("ctx" | "context", name)) = input.trim().split_once(' ') {
        return context_switch::open(model, Some(name.trim()));
    }
    if let Some(page) = jump(input) {
        if let Some(missing) = missing(model, &page) {
            return not_found(model, input, missing);
        }
        let screen = match &page {
            Page::List { screen, .. } => *screen,
            Page::Detail(Entity::Broker(_) | Entity::Voter(_)) => Screen::Brokers,
            Page::Detail(Entity::Group(_)) => Screen::Groups,
            Page::Detail(Entity::Records(_)) => Screen::Topics,
            Page::Detail(_) => Screen::Partitions,
        };
        let parent = match &page {
            Page::List { .. } => Page::whole(Screen::Topics),
            Page::Detail(_) => Page::whole(screen),
        };
        update::open_pages(model, vec![parent, page]);
        return Vec::new();
    }
    match matching_commands(model, input).get(cursor) {
        Some(command) if (command.is_possible)(model) => update::run_command(model, command),
        Some(command) => not_found(model, input, format!("{} {}", command.name, requirement(command))),
        None => not_found(model, input, explain_no_match(input)),
    }
}

/// Describes an input of the palette that matches no command.
pub fn explain_no_match(input: &str) -> String {
    let input = input.trim();
    if jump(input).is_some() || matches!(input.split_once(' '), Some(("ctx" | "context", _))) {
        return format!("enter opens {input}");
    }
    format!("no command \"{input}\"")
}

/// Returns the advice for a command that is not available.
fn requirement(command: &Command) -> &'static str {
    match command.what {
        CommandAction::Records | CommandAction::Browse(_) | CommandAction::WriteRecord => {
            "needs a topic: type `records TOPIC`, or press r on a topic"
        }
        CommandAction::DescribeTopic | CommandAction::AddPartitions | CommandAction::EditConfig => {
            "needs a topic: select one on page 4"
        }
        CommandAction::Inspect(_) | CommandAction::EditRecord => {
            "needs an open record: press r on a topic, then enter"
        }
        CommandAction::Explain => "needs a partition or a group: select one on page 5 or 6",
        _ => "is not available on this page",
    }
}

/// Keeps the typed text, so that the user can correct it.
fn not_found(model: &mut Model, input: &str, why: String) -> Vec<Cmd> {
    model.show_notice(why);
    model.open(Overlay::Palette { input: input.to_owned(), cursor: 0 })
}

/// Returns the commands whose name or title contains the typed letters in order, best match first. Those that are not
/// available are listed if they contain the input, so that users can find them and no similar command runs instead.
pub fn matching_commands(model: &Model, input: &str) -> Vec<&'static Command> {
    let wanted = match input.trim() {
        // These quit in vi and k9s.
        "q" | "q!" => "quit".to_owned(),
        other => other.to_lowercase(),
    };
    let ranked = |command: &'static Command| {
        let distance = distance(command, &wanted)?;
        let is_possible = (command.is_possible)(model);
        let is_listed = is_possible || (!wanted.is_empty() && distance < SCATTERED);
        is_listed.then_some(((command.name != wanted, distance, !is_possible), command))
    };

    let mut found: Vec<_> = COMMANDS.iter().filter_map(ranked).collect();
    found.sort_by_key(|(rank, _)| *rank);
    found.into_iter().map(|(_, command)| command).collect()
}

/// Distance of a command whose name contains the typed letters with others in between.
const SCATTERED: usize = 3;

/// Edit distance between a command and the input; `None` if they are unrelated.
fn distance(command: &Command, wanted: &str) -> Option<usize> {
    if command.name.starts_with(wanted) {
        return Some(0);
    }
    if command.name.contains(wanted) {
        return Some(1);
    }
    if command.title.to_lowercase().contains(wanted) {
        return Some(2);
    }
    let mut letters = command.name.chars();
    wanted.chars().all(|letter| letters.any(|other| other == letter)).then_some(SCATTERED)
}

/// Returns the reason why the page does not exist, or `None` if it exists or that is still unknown.
fn missing(model: &Model, page: &Page) -> Option<String> {
    let state = model.cluster_state();
    let are_topics_loaded = state.topics_as_of.is_some();
    let hidden = &state.diagnosis.hidden;
    let not_found = |subject: String, may_be_hidden: bool| {
        if may_be_hidden {
            format!("no permission to see it, or no {subject}")
        } else {
            format!("no {subject}")
        }
    };

    match page {
        Page::List { scope: Some(Scope::Topic(name)), .. }
        | Page::Detail(Entity::Records(RecordSource { topic: name, .. })) => {
            let is_missing = are_topics_loaded && state.topic(name).is_none();
            let hint = similar_topics_hint(model, name);
            is_missing.then(|| not_found(format!("topic {name}{hint}"), hidden.topics.is_some()))
        }
        Page::Detail(Entity::Partition(partition)) => {
            let is_missing = are_topics_loaded && state.partition(partition).is_none();
            is_missing.then(|| not_found(format!("partition {partition}"), hidden.topics.is_some()))
        }
        Page::Detail(Entity::Group(id)) => {
            let (groups, _) = &state.groups.as_ref()?.value;
            let is_missing = groups.iter().all(|group| group.id != *id);
            is_missing.then(|| not_found(format!("group {id}"), hidden.groups.is_some()))
        }
        Page::Detail(Entity::Broker(id)) => {
            let is_missing = state.cluster.is_some() && state.broker(*id).is_none();
            is_missing.then(|| format!("no broker {id}"))
        }
        _ => None,
    }
}

/// Formats the first topics that contain a name as `; similar: a, b`. Empty if there are none.
fn similar_topics_hint(model: &Model, name: &str) -> String {
    let names = model.cluster_state().topics.iter().map(|topic| &*topic.columns.name);
    let similar: Vec<&str> = names.filter(|known| known.contains(name)).take(3).collect();
    if similar.is_empty() { String::new() } else { format!("; similar: {}", similar.join(", ")) }
}

/// Parses the name of an object, such as `topic orders`, `records orders`, `partition orders-7`, `broker 3` or `group billing`.
fn jump(input: &str) -> Option<Page> {
    let (kind, name) = input.trim().split_once(' ')?;
    let name = name.trim();
    Some(match kind {
        "topic" => Page::List { screen: Screen::Partitions, scope: Some(Scope::Topic(Arc::from(name))) },
        "records" => Page::Detail(Entity::Records(RecordSource::new(Arc::from(name), None))),
        "broker" => Page::Detail(Entity::Broker(NodeId(name.parse().ok()?))),
        "group" => Page::Detail(Entity::Group(Arc::from(name))),
        "partition" => {
            let (topic, number) = name.rsplit_once(['-', ' ', ':'])?;
            let number = PartitionId(number.parse().ok()?);
            Page::Detail(Entity::Partition(TopicPartition::new(topic, number)))
        }
        _ => return None,
    })
}
