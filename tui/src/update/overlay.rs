//! Handles keys while an overlay covers the page: help, palette, filter, column selection, log of requests and
//! confirmation.

use kr_monitor::event::scope::Scope;
use kr_monitor::recording::input::{Key, KeyCode};
use kr_monitor::recording::playback::PlaybackRequest;

use crate::commands::palette::{self, PaletteEntry};
use crate::commands::{Command, CommandAction};
use crate::model::export_format::ExportFormat;
use crate::model::msg::Cmd;
use crate::model::record_window::RecordWindow;
use crate::model::{Model, Overlay, Page, Screen};
use crate::tables::{Column, Entity, RecordSource};
use crate::update::menu::{self, MenuChoice};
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
        Overlay::Sort { .. } | Overlay::Columns { .. } if is_letter('q') && model.menu_text.is_empty() => {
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
    match column_choice(model, key, cursor, columns) {
        MenuChoice::At(chosen) => model.overlay = Some(Overlay::Sort { cursor: chosen.unwrap_or(cursor) }),
        MenuChoice::Taken(index) => sort_by(model, &columns[index]),
        MenuChoice::Left => {}
    }
}

/// Sorts the list of the page by a column, or reverses that order. Numbers begin with the largest.
pub fn sort_by(model: &mut Model, column: &Column) {
    let list = model.sortable_mut();
    let largest_first = match list.sort {
        Some((now, largest_first)) if now == column.id => !largest_first,
        _ => column.is_right,
    };
    list.sort = Some((column.id, largest_first));
    model.rebuild();
}

fn columns_key(model: &mut Model, key: Key, cursor: usize) {
    let columns = model.screen().table().columns;
    let key = if key.code == KeyCode::Char(' ') { Key { code: KeyCode::Enter, ..key } } else { key };
    let cursor = match column_choice(model, key, cursor, columns) {
        MenuChoice::At(chosen) => chosen.unwrap_or(cursor),
        MenuChoice::Taken(index) => {
            let list = model.list_mut();
            let is_last = list.hidden.len() + 1 == columns.len();
            if !list.hidden.remove(columns[index].id) && !is_last {
                list.hidden.insert(columns[index].id);
            }
            index
        }
        MenuChoice::Left => return,
    };
    model.overlay = Some(Overlay::Columns { cursor });
}

fn column_choice(model: &mut Model, key: Key, cursor: usize, columns: &[Column]) -> MenuChoice {
    let entries = columns.iter().map(|column| format!("{} {} {}", column.title, column.id, column.about));
    menu::key(&mut model.menu_text, key, Some(cursor), &Vec::from_iter(entries))
}

fn palette_key(model: &mut Model, key: Key, mut input: String, cursor: usize) -> Vec<Cmd> {
    let count = palette::entries(model, &input).len();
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

    let entry = palette::entries(model, input).into_iter().nth(cursor);
    let is_fault = entry.as_ref().is_some_and(PaletteEntry::is_fault);
    match entry {
        // A search for a name must not inject a fault whose name is similar.
        Some(PaletteEntry::Command(command)) if is_fault && input.trim() != command.name => {
            not_found(model, input, format!("to inject this fault, type its whole name: {}", command.name))
        }
        Some(PaletteEntry::Object { page, .. }) => open_object(model, page),
        Some(PaletteEntry::Command(command)) if (command.is_possible)(model) => {
            update::run_command(model, command)
        }
        Some(PaletteEntry::Command(command)) => {
            not_found(model, input, format!("{} {}", command.name, requirement(command)))
        }
        // The list of such objects may not be loaded yet.
        None => match palette::jump(input).map(|page| (missing(model, &page), page)) {
            Some((None, page)) => open_object(model, page),
            Some((Some(why), _)) => not_found(model, input, why),
            None => not_found(model, input, palette::explain_no_match(input)),
        },
    }
}

/// Opens the page of an object below the list of its kind.
fn open_object(model: &mut Model, page: Page) -> Vec<Cmd> {
    let screen = match &page {
        Page::List { .. } | Page::Detail(Entity::Records(_)) => Screen::Topics,
        Page::Detail(Entity::Broker(_) | Entity::Voter(_)) => Screen::Brokers,
        Page::Detail(Entity::Group(_)) => Screen::Groups,
        Page::Detail(_) => Screen::Partitions,
    };
    update::open_below(model, vec![Page::whole(screen)], page)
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
            is_missing.then(|| not_found(format!("topic {name}"), hidden.topics.is_some()))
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
