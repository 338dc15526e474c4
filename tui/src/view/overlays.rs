//! Overlays that cover a page: help, palette, filter, columns, log of requests and confirmation.

use kr_text::shell::option;
use ratatui::layout::Rect;

use crate::commands::{COMMANDS, CommandRisk};
use crate::export::format::ExportFormat;
use crate::model::{Model, Overlay, clock};
use crate::overlay;
use crate::theme::{Part, Tone};

use super::actions;
use super::painter::{Line, Painter};

/// Draws the current overlay, if any.
pub fn draw(painter: &mut Painter<'_>, model: &Model, screen: Rect) {
    match &model.overlay {
        None => {}
        Some(Overlay::Help { top }) => help(painter, model, screen, *top),
        Some(Overlay::Palette { input, cursor }) => palette(painter, model, screen, input, *cursor),
        Some(Overlay::Filter { input, error }) => filter(painter, screen, input, error.as_deref()),
        Some(Overlay::Sort { cursor }) => columns(painter, model, screen, *cursor, false),
        Some(Overlay::Columns { cursor }) => columns(painter, model, screen, *cursor, true),
        Some(Overlay::Calls { back }) => calls(painter, model, screen, *back),
        Some(Overlay::Export) => export(painter, screen),
        Some(Overlay::Recording) => recording(painter, model, screen),
        Some(Overlay::Actions { offers, cursor }) => actions::menu(painter, screen, offers, *cursor),
        Some(Overlay::IncompleteChange { draft, input, error }) => {
            actions::draft(painter, screen, draft, input, error.as_deref());
        }
        Some(Overlay::Change(dialog)) => actions::dialog(painter, model, screen, dialog),
    }
}

/// Draws an empty window in the middle of the screen, with a title and a hint about its keys. Returns its inner area.
pub fn window(
    painter: &mut Painter<'_>,
    screen: Rect,
    width: u16,
    height: u16,
    title: &str,
    close: &str,
) -> Rect {
    let (width, height) = (width.min(screen.width), height.min(screen.height));
    let area = Rect {
        x: screen.x + (screen.width - width) / 2,
        y: screen.y + (screen.height - height) / 2,
        width,
        height,
    };
    painter.clear(area);
    painter.title(area, title);
    let wall = painter.theme.wall();
    let style = painter.theme.part(Part::Rule);
    for row in 1..height.saturating_sub(1) {
        painter.text(area, row, wall, style);
        painter.right(area, row, wall, style);
    }
    let last = Rect { y: area.y + height.saturating_sub(1), height: height.min(1), ..area };
    painter.title(last, close);
    Rect {
        x: area.x + 2.min(width),
        y: area.y + 1,
        width: width.saturating_sub(4),
        height: height.saturating_sub(2),
    }
}

fn help(painter: &mut Painter<'_>, model: &Model, screen: Rect, top: usize) {
    let width = screen.width.saturating_sub(4).min(100);
    let mut lines = Vec::new();
    let mut group = "";
    for command in COMMANDS {
        if command.group != group {
            group = command.group;
            if !lines.is_empty() {
                lines.push(Line::default());
            }
            lines.push(Line::default().part(group, Part::Title));
        }
        let danger = match command.danger {
            CommandRisk::Looks => String::new(),
            danger => format!(" ({})", danger.words()),
        };
        let line = Line::default()
            .part(format!("{:<20}", command.keys.join(" ")), Part::Key)
            .and(format!("{}{danger}", command.title), Tone::Plain);
        lines.extend(line.wrapped(width.saturating_sub(4), 20));
    }
    lines.push(Line::default());
    lines.push(
        Line::default()
            .part(format!("Columns of {} (filter by these names)", model.screen().name()), Part::Title),
    );
    for column in model.screen().table().columns {
        let line = Line::default()
            .part(format!("{:<20}", column.id), Part::Key)
            .and(format!("{}: {}", column.title, column.about), Tone::Plain);
        lines.extend(line.wrapped(width.saturating_sub(4), 20));
    }
    let area =
        window(painter, screen, width, screen.height.saturating_sub(2), "Help", "up down scroll, esc closes");
    painter.lines(area, &lines, top);
}

fn palette(painter: &mut Painter<'_>, model: &Model, screen: Rect, input: &str, cursor: usize) {
    let close = "enter runs, esc closes; or type topic NAME, broker ID, group NAME, partition NAME-N";
    let area = window(painter, screen, 90, screen.height.min(18), "Commands", close);
    painter.line(area, 0, &Line::default().part(": ", Part::Key).and(format!("{input}_"), Tone::Plain));
    let room = usize::from(area.height.saturating_sub(1));
    let found = overlay::matching_commands(model, input);
    let top = (cursor + 1).saturating_sub(room);
    for (row, command) in found.iter().skip(top).take(room).enumerate() {
        let line = Line::default()
            .part(format!("{:<16} ", command.name), Part::Key)
            .and(format!("{:<12} ", command.keys.first().copied().unwrap_or_default()), Tone::Dim)
            .and(command.title, Tone::Plain);
        painter.line(area, row as u16 + 1, &line);
        if row + top == cursor {
            painter.shade(area, row as u16 + 1, Part::Cursor);
        }
    }
    if found.is_empty() {
        painter.text(area, 1, "no matching command", painter.theme.tone(Tone::Dim));
    }
}

/// Draws the filter input over the last two lines, so that the list remains visible.
fn filter(painter: &mut Painter<'_>, screen: Rect, input: &str, error: Option<&str>) {
    let area = Rect { y: screen.bottom().saturating_sub(2), height: 2.min(screen.height), ..screen };
    painter.clear(area);
    painter.line(area, 0, &Line::default().part(" / ", Part::Key).and(format!("{input}_"), Tone::Plain));
    match error {
        Some(error) => _ = painter.text(area, 1, &format!(" {error}"), painter.theme.tone(Tone::Warn)),
        None => {
            let text = " text, or field and value: isr<rf  topic~pay|orders  !offline   enter applies, esc clears, ? in the list shows fields";
            painter.text(area, 1, text, painter.theme.tone(Tone::Dim));
        }
    }
}

fn columns(painter: &mut Painter<'_>, model: &Model, screen: Rect, cursor: usize, is_choice: bool) {
    let columns = model.screen().table().columns;
    let (title, close) = if is_choice {
        ("Columns", "space shows or hides, esc closes")
    } else {
        ("Sort by", "enter sorts, again reverses, esc closes")
    };
    let area = window(painter, screen, 70, columns.len() as u16 + 2, title, close);
    let room = usize::from(area.height);
    let top = (cursor + 1).saturating_sub(room);
    let list = model.list();
    for (row, column) in columns.iter().skip(top).take(room).enumerate() {
        let sign = match (is_choice, list.hidden.contains(column.id), list.sort) {
            (true, true, _) => "[ ]",
            (true, false, _) => "[x]",
            (false, _, Some((id, largest_first))) if id == column.id => {
                if largest_first {
                    " v "
                } else {
                    " ^ "
                }
            }
            _ => "   ",
        };
        let line = Line::default()
            .part(format!("{sign} {:<12} ", column.title), Part::Key)
            .and(column.about, Tone::Plain);
        painter.line(area, row as u16, &line);
        if row + top == cursor {
            painter.shade(area, row as u16, Part::Cursor);
        }
    }
}

fn calls(painter: &mut Painter<'_>, model: &Model, screen: Rect, back: usize) {
    let cluster = &model.live;
    let width = screen.width.saturating_sub(4).min(120);
    let area = window(
        painter,
        screen,
        width,
        screen.height.saturating_sub(4),
        "Requests",
        "up down scroll, esc closes",
    );
    let failures = cluster.failures.values().map(|failure| {
        let node = failure.node.map_or(String::new(), |id| format!(" of node {id}"));
        let text = format!(
            "{} failed: {}{node}: {}",
            cluster.zone.clock(failure.at),
            failure.purpose,
            failure.error
        );
        Line::default().and(text, Tone::Warn)
    });
    let mut lines: Vec<Line> = failures.flat_map(|line| line.wrapped(area.width, 2)).collect();
    lines.extend(cluster.calls.iter().map(|call| {
        let node = call.node.map_or("any".to_owned(), |id| id.to_string());
        let text = format!(
            "{} {:<26} node {node:<4} {:>9} {:>7}",
            cluster.zone.clock(call.at),
            call.what,
            clock::bytes(call.bytes),
            clock::span(call.took)
        );
        match &call.error {
            Some(error) => Line::plain(text).and(format!("  {error}"), Tone::Warn),
            None => Line::plain(text),
        }
    }));
    if lines.is_empty() {
        lines.push(Line::dim("no requests yet"));
    }
    let last_top = lines.len().saturating_sub(usize::from(area.height));
    painter.lines(area, &lines, last_top.saturating_sub(back));
}

fn export(painter: &mut Painter<'_>, screen: Rect) {
    let close = "esc closes; files go to the working directory";
    let area = window(painter, screen, 64, ExportFormat::ALL.len() as u16 + 2, "Export", close);
    for (row, form) in ExportFormat::ALL.into_iter().enumerate() {
        let line = Line::default()
            .part(format!("{}  ", form.key()), Part::Key)
            .and(format!("{:<6}{}", form.ending(), form.about()), Tone::Plain);
        painter.line(area, row as u16, &line);
    }
}

fn recording(painter: &mut Painter<'_>, model: &Model, screen: Rect) {
    let recording = &model.playback.recording;
    let (lines, close) = match (&recording.path, model.playback.replay) {
        (_, Some(_)) => (vec![Line::plain("this is a recording")], "esc closes"),
        (Some(path), _) => {
            let bytes = clock::bytes(model.live.traffic.recorded.unwrap_or(0));
            let lines = vec![
                Line::plain(format!("this session is recorded to a private file, {bytes} so far")),
                Line::plain("replay it with"),
                Line::default().part(format!("$ kr tui {}", option("--replay", path)), Part::Key),
            ];
            (lines, "w stops the recording, esc closes")
        }
        (None, _) => (vec![Line::plain("this session is not recorded")], "w starts a recording, esc closes"),
    };
    let width = screen.width.saturating_sub(4).min(100);
    let lines: Vec<Line> =
        lines.into_iter().flat_map(|line| line.wrapped(width.saturating_sub(4), 2)).collect();
    let area = window(painter, screen, width, lines.len() as u16 + 2, "Recording", close);
    painter.lines(area, &lines, 0);
}
