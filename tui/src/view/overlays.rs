//! Overlays that cover a page: help, palette, filter, columns, log of requests and confirmation.

use kr_monitor::format::{self, words};
use kr_text::shell::option;
use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;
use ratatui::widgets::Clear;

use super::text::{columns_of, section, shorten_middle, wrap};
use super::widgets::{DataTable, Heading, input_line, menu, paragraph, window};
use super::{actions, causes, contexts, list, records};
use crate::commands::palette::{self, PaletteEntry};
use crate::commands::{COMMANDS, Command, CommandRisk};
use crate::layout::below;
use crate::model::export_format::ExportFormat;
use crate::model::{Model, Overlay};
use crate::tables::Column;
use crate::theme::{Part, Theme, Tone};

/// Draws the current overlay, if any.
pub fn draw(frame: &mut Frame<'_>, model: &Model) {
    let theme = model.theme;
    match &model.overlay {
        None => {}
        Some(Overlay::Help { top }) => help(frame, model, *top),
        Some(Overlay::Palette { input, cursor }) => palette(frame, model, input, *cursor),
        Some(Overlay::Filter { input, error }) => filter(frame, theme, input, error.as_deref()),
        Some(Overlay::RecordInput { field, input, error }) => {
            records::draw_input(frame, theme, *field, input, error.as_deref());
        }
        Some(Overlay::Record(window)) => super::record_windows::draw(frame, model, window),
        Some(Overlay::Contexts(picker)) => contexts::draw(frame, model, picker),
        Some(Overlay::Sort { cursor }) => columns(frame, model, *cursor, false),
        Some(Overlay::Columns { cursor }) => columns(frame, model, *cursor, true),
        Some(Overlay::Alarms { top }) => causes::draw(frame, model, *top),
        Some(Overlay::Calls { back }) => calls(frame, model, *back),
        Some(Overlay::Export) => export(frame, model),
        Some(Overlay::Recording) => recording(frame, model),
        Some(Overlay::Actions { offers, cursor }) => actions::menu(frame, model, offers, *cursor),
        Some(Overlay::Form(form)) => super::form::draw(frame, model, form),
        Some(Overlay::Change(dialog)) => actions::dialog(frame, model, dialog),
    }
}

/// Draws the help from line `top`: the keys of this page, the other keys by group, and the columns of the table.
fn help(frame: &mut Frame<'_>, model: &Model, top: usize) {
    let theme = model.theme;
    let screen = frame.area();
    let size = (screen.width.min(100), screen.height - 2);
    let area = window(frame, theme, size, "Help", "up and down scroll, esc closes");
    let entry = |keys: &str, text: String| {
        wrap(theme.span(format!("{keys:<19} "), Part::Key) + theme.plain(text), area.width, 20)
    };

    let (own, others): (Vec<&Command>, Vec<&Command>) =
        COMMANDS.iter().partition(|command| command.is_of_page(model));
    let groups = others.chunk_by(|one, other| one.group == other.group);
    let sections = groups.map(|commands| (commands[0].group, commands));
    let mut lines = Vec::new();
    for (title, commands) in std::iter::once(("This page", &own[..])).chain(sections) {
        lines.push(section(theme, title, area.width));
        for command in commands {
            let danger = match command.danger {
                CommandRisk::Looks => String::new(),
                danger => format!(" ({})", danger.words()),
            };
            lines.extend(entry(&keys(model, command), format!("{}{danger}", command.title)));
        }
        lines.push(Line::default());
    }

    let title = format!("Columns of {} (filter by these names)", model.screen().title());
    lines.push(section(theme, title, area.width));
    for column in model.screen().table().columns {
        lines.extend(entry(column.id, format!("{}: {}", column.title, column.about)));
    }
    paragraph(frame, theme, area, lines, top);
}

/// Returns the keys of a command, or its name in the palette if it has none.
fn keys(model: &Model, command: &Command) -> String {
    let keys: Vec<_> = command.keys_on(model).collect();
    if keys.is_empty() { format!(":{}", command.name) } else { keys.join(" ") }
}

fn palette(frame: &mut Frame<'_>, model: &Model, input: &str, cursor: usize) {
    let theme = model.theme;
    let area = window(frame, theme, (96, 21), "Go to", "enter opens or runs, esc closes");
    let mut line = input_line(theme, ": ", input, area.width);
    if input.is_empty() {
        line.push_span(theme.dim("a topic, partition, group, broker or command; records|ctx NAME"));
    }
    paragraph(frame, theme, Rect { height: 1, ..area }, vec![line], 0);

    let found = palette::entries(model, input);
    let name_width = |entry: &PaletteEntry| match entry {
        PaletteEntry::Object { name, .. } => columns_of(name),
        PaletteEntry::Command(_) => 0,
    };
    let width = found.iter().map(name_width).fold(16, usize::max).min(usize::from(area.width * 2 / 3));
    let line = |entry: &PaletteEntry| match entry {
        PaletteEntry::Object { name, about, .. } => {
            let name = shorten_middle(name, width as u16, theme.symbols().cut);
            theme.span(format!("{name:width$} "), Part::Head) + theme.plain(about)
        }
        PaletteEntry::Command(command) if !(command.is_possible)(model) => {
            theme.line(format!("{:width$} {:<9} {}", command.name, "not here", command.title), Tone::Dim)
        }
        PaletteEntry::Command(command) => {
            theme.span(format!("{:width$} ", command.name), Part::Key)
                + theme.dim(format!("{:<9} ", command.keys_on(model).next().unwrap_or_default()))
                + theme.plain(command.title)
        }
    };
    menu(frame, theme, below(area, 1), found.iter().map(line).collect(), cursor);
    if found.is_empty() {
        frame.render_widget(theme.dim(palette::explain_no_match(input)), below(area, 1));
    }
}

/// Draws the filter input over the last two lines, so that the list remains visible.
fn filter(frame: &mut Frame<'_>, theme: Theme, input: &str, error: Option<&str>) {
    let area = below(frame.area(), frame.area().height - 2);
    let hint = match error {
        Some(error) => theme.line(format!(" {error}"), Tone::Warn),
        None => {
            let text =
                " enter applies, esc clears; text, or fields (see ?): isr<rf  topic~pay|orders  !offline";
            theme.line(text, Tone::Dim)
        }
    };
    frame.render_widget(Clear, area);
    paragraph(frame, theme, area, vec![input_line(theme, " / ", input, area.width), hint], 0);
}

fn columns(frame: &mut Frame<'_>, model: &Model, cursor: usize, is_choice: bool) {
    let theme = model.theme;
    let columns = model.sortable().0.columns;
    let (title, close) = if is_choice {
        ("Columns", "type a name; space shows or hides, esc closes")
    } else {
        ("Sort by", "type a name; enter sorts or reverses, esc closes")
    };
    let area =
        window(frame, theme, (84, columns.len() as u16 + 2), &actions::menu_title(model, title), close);

    let line = |column: &Column| {
        let sign = match (is_choice, model.list().hidden.contains(column.id)) {
            (true, true) => "[ ]",
            (true, false) => "[x]",
            (false, _) => list::sort_arrow(model, column).unwrap_or(" "),
        };
        theme.span(format!("{sign} {:<13} ", column.title), Part::Key) + theme.plain(column.about)
    };
    menu(frame, theme, area, columns.iter().map(line).collect(), cursor);
}

/// Draws the log of requests below the current failures. `back` is the number of rows scrolled up from the newest.
fn calls(frame: &mut Frame<'_>, model: &Model, back: usize) {
    let theme = model.theme;
    let cluster = &model.live;
    let screen = frame.area();
    let size = (screen.width.min(120), screen.height - 4);
    let cost = &cluster.traffic;
    let source = match (cost.is_exact, cost.is_stretched) {
        (true, _) => "from the metadata log",
        (false, false) => "polled",
        (false, true) => "polled less often",
    };
    let title = format!(
        "Requests of the TUI: {}/s, {}/s; changes are {source}",
        cost.requests,
        format::bytes(cost.bytes)
    );
    let area = window(frame, theme, size, &title, "up and down scroll, esc closes");

    let failures = cluster.failures.values().flat_map(|failure| {
        let node = failure.node.map_or(String::new(), |id| format!(" of node {id}"));
        let at = cluster.zone.clock(failure.at);
        let text = format!("{at} failed: {}{node}: {}", failure.purpose, failure.error);
        wrap(theme.span(text, Tone::Warn), area.width, 2)
    });
    let failures: Vec<Line<'static>> = failures.take(usize::from(area.height / 2)).collect();
    let rest = below(area, failures.len() as u16);
    paragraph(frame, theme, area, failures, 0);
    if cluster.calls.is_empty() {
        return frame.render_widget(theme.dim("no requests yet"), rest);
    }

    let headings = vec![
        Heading::left("TIME"),
        Heading::left("REQUEST").min_width(24),
        Heading::right("NODE"),
        Heading::right("BYTES").min_width(8).rank(1),
        Heading::right("TOOK").min_width(6),
        Heading::left("ERROR").growing(),
    ];
    let room = usize::from(rest.height.saturating_sub(1));
    let top = cluster.calls.len().saturating_sub(room).saturating_sub(back);
    let rows = cluster.calls.iter().skip(top).take(room).map(|call| {
        vec![
            theme.dim(cluster.zone.clock(call.at)),
            theme.plain(call.what.to_string()),
            theme.plain(words::text_or(call.node, "any")),
            theme.plain(format::bytes(call.bytes)),
            theme.plain(format::span(call.took)),
            theme.span(words::text_or(call.error.as_ref(), ""), Tone::Warn),
        ]
    });
    DataTable::new(theme, headings, rows.collect()).scrolled(top, cluster.calls.len()).draw(frame, rest);
}

fn export(frame: &mut Frame<'_>, model: &Model) {
    let theme = model.theme;
    let formats: Vec<ExportFormat> =
        ExportFormat::ALL.into_iter().filter(|format| model.can_export(*format)).collect();
    let close = "esc closes; files go to the working directory";
    let area = window(frame, theme, (64, formats.len() as u16 + 2), "Export", close);
    let lines = formats.into_iter().map(|form| {
        theme.span(format!("{}  ", form.key()), Part::Key)
            + theme.plain(format!("{:<6}{}", form.ending(), form.about()))
    });
    paragraph(frame, theme, area, lines.collect(), 0);
}

fn recording(frame: &mut Frame<'_>, model: &Model) {
    let theme = model.theme;
    let (texts, close) = match (&model.playback.recording.path, model.playback.replay) {
        (_, Some(_)) => (vec![theme.plain("this is a recording")], "esc closes"),
        (Some(path), _) => {
            let size = model
                .live
                .traffic
                .recorded
                .map_or(String::new(), |bytes| format!(", {} so far", format::bytes(bytes)));
            let texts = vec![
                theme.plain(format!("this session is recorded to a private file{size}")),
                theme.plain("replay it with"),
                theme.span(format!("$ kr tui {}", option("--replay", path)), Part::Key),
            ];
            (texts, "w stops the recording, esc closes")
        }
        (None, _) => (vec![theme.plain("this session is not recorded")], "w starts a recording, esc closes"),
    };
    let width = frame.area().width.saturating_sub(4).min(100);
    let lines: Vec<Line<'static>> = texts.into_iter().flat_map(|text| wrap(text, width - 4, 2)).collect();
    let area = window(frame, theme, (width, lines.len() as u16 + 2), "Recording", close);
    paragraph(frame, theme, area, lines, 0);
}
