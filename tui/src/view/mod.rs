//! Draws the model. Pure: the same model and size always result in the same frame.

mod actions;
mod detail;
pub mod frame;
mod group;
mod lab;
mod list;
mod overlays;
pub mod painter;
mod pulse;
mod quorum;
mod records;
mod replicas;
mod timeline;

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use crate::layout::{self, Layout, MIN_COLUMNS, MIN_ROWS};
use crate::model::{Model, Page, Screen, alarms, clock, events};
use crate::snapshot::HiddenLists;
use crate::theme::Tone;

use painter::{Line, Painter};

/// Draws a frame.
pub fn draw(model: &Model, buffer: &mut Buffer) {
    let screen = buffer.area;
    let mut painter = Painter::new(buffer, model.theme);
    let Some(layout) = Layout::of(model) else {
        too_small(&mut painter, model, screen);
        return;
    };
    frame::header(&mut painter, model, layout.header);
    frame::tabs(&mut painter, model, layout.tabs);
    match model.page() {
        Page::List { screen: Screen::Pulse, .. } => pulse::draw(&mut painter, model, layout.main),
        Page::List { screen: Screen::Lab, .. } => lab::draw(&mut painter, model, layout.main),
        Page::List { .. } => {
            main_list(&mut painter, model, layout.main);
            if let Some(area) = layout.detail {
                side(&mut painter, model, area);
            }
        }
        Page::Detail(entity) => {
            let (title, lines) = detail::of(model, entity, layout.main.width);
            page(&mut painter, model, layout.main, &title, &lines);
        }
    }
    if let Some(area) = layout.events {
        newest_events(&mut painter, model, area, "Events (press 7 for all)");
    }
    if let Some(area) = layout.timeline {
        timeline::draw(&mut painter, model, area);
        if layout.events.is_some() {
            painter.wall(area);
        }
    }
    frame::cli_equivalent(&mut painter, model, layout.cli_equivalent);
    frame::footer(&mut painter, model, layout.footer);
    overlays::draw(&mut painter, model, screen);
}

/// Draws a message and the worst alarm if the terminal is too small.
fn too_small(painter: &mut Painter<'_>, model: &Model, screen: Rect) {
    let text = format!("terminal too small: {MIN_COLUMNS}x{MIN_ROWS} needed; ctrl-c quits");
    painter.text(screen, 0, &text, painter.theme.tone(Tone::Plain));
    let alarms = alarms::alarms(model.cluster_state());
    let (text, tone) = match alarms.first() {
        Some(worst) => (frame::alarm_text(&alarms, true), worst.tone),
        None if model.cluster_state().topics_as_of.is_none() => ("loading".to_owned(), Tone::Dim),
        None => ("no alarms".to_owned(), Tone::Good),
    };
    painter.text(screen, 1, text.trim(), painter.theme.tone(tone));
    if let Some((_, notice)) = &model.notice {
        painter.text(screen, 2, notice, painter.theme.tone(Tone::Plain));
    }
}

fn main_list(painter: &mut Painter<'_>, model: &Model, area: Rect) {
    if area.width == 0 {
        return;
    }
    let screen = model.screen();
    let list = model.list();
    painter.title(area, &list_title(model));
    let above = 1 + layout::list_head_rows(model).min(area.height.saturating_sub(1));
    let head = Rect { y: area.y + 1, height: above - 1, ..area };
    if screen == Screen::Quorum {
        quorum::head(painter, model, head);
    }
    let rest = layout::below(area, above);
    list::draw(painter, model, list, screen.table(), rest);
    if list.rows.is_empty() {
        empty(painter, model, rest);
    }
}

/// Draws the reason why a list is empty.
fn empty(painter: &mut Painter<'_>, model: &Model, area: Rect) {
    let cluster = model.cluster_state();
    let screen = model.screen();
    let is_past = model.frozen.is_some() && cluster.topics_as_of.is_none() && cluster.groups.is_none();
    let text = match screen {
        _ if is_past && screen != Screen::Events => "not recorded for this moment".to_owned(),
        _ if !model.list().filter.is_empty() => "no match (esc clears the filter)".to_owned(),
        Screen::Quorum => match cluster.quorum.as_ref().map(|seen| &seen.value) {
            Some(Err(gap)) => format!("unknown quorum state: {gap}"),
            _ => "loading the quorum".to_owned(),
        },
        Screen::Events => "no events since kr started".to_owned(),
        Screen::Groups if cluster.groups.is_some() => match cluster.diagnosis.hidden.groups {
            Some(_) => "no visible groups".to_owned(),
            None => "no groups".to_owned(),
        },
        Screen::Topics | Screen::Partitions if cluster.topics_as_of.is_some() => {
            if cluster.diagnosis.hidden.topics.is_some() { "no visible topics" } else { "no topics" }
                .to_owned()
        }
        _ => "loading".to_owned(),
    };
    let below = layout::below(area, 1);
    for (row, line) in Line::dim(format!("   {text}")).wrapped(area.width, 3).iter().enumerate() {
        painter.line(below, row as u16, line);
    }
}

/// Formats the title as `Partitions: 412 of 9,981   filter: isr<rf   12 above, 340 below`.
fn list_title(model: &Model) -> String {
    let list = model.list();
    let total = clock::count(list.total as i64);
    let screen = model.screen();
    let mut title = match list.filter.is_empty() {
        true => format!("{}: {total}", screen.name()),
        false => format!("{}: {} of {total}", screen.name(), clock::count(list.rows.len() as i64)),
    };
    if !list.filter.is_empty() {
        title.push_str(&format!("   filter: {}", list.filter.text()));
    }
    if !list.marks.is_empty() {
        title.push_str(&format!("   {} marked", list.marks.len()));
    }
    if screen == Screen::Groups {
        let missing = model.cluster_state().groups.as_ref().map_or(0, |seen| seen.value.1.len());
        if missing > 0 {
            let brokers = clock::counted(missing as i64, "broker");
            title.push_str(&format!("   {brokers} did not answer; groups may be missing"));
        }
    }
    let HiddenLists { topics, groups } = &model.cluster_state().diagnosis.hidden;
    match (screen, topics, groups) {
        (Screen::Topics | Screen::Partitions, Some(hidden), _) | (Screen::Groups, None, Some(hidden)) => {
            title.push_str(&format!("   {hidden}"));
        }
        (Screen::Groups, Some(_), groups) => {
            title.push_str("   lag of visible topics only");
            title.extend(groups.iter().map(|hidden| format!("; {hidden}")));
        }
        _ => {}
    }
    let height = Layout::of(model).map_or(0, |layout| layout.list(model).height);
    let hidden = list.out_of_sight(usize::from(height));
    if !hidden.is_empty() {
        title.push_str(&format!("   {hidden}"));
    }
    title
}

/// Draws the details of the selected row beside the list.
fn side(painter: &mut Painter<'_>, model: &Model, area: Rect) {
    painter.wall(area);
    match &model.list().cursor {
        Some(entity) => {
            let (title, lines) = detail::of(model, entity, area.width);
            page(painter, model, area, &title, &lines);
        }
        None => painter.title(area, "nothing here"),
    }
}

/// Draws a title and lines, starting at the scroll position.
fn page(painter: &mut Painter<'_>, model: &Model, area: Rect, title: &str, lines: &[Line]) {
    let room = area.width.saturating_sub(6);
    painter.title(area, &painter::shortened(title, room, painter.theme.cut()));
    let body = layout::below(area, 1);
    painter.lines(body, lines, model.detail_top);
}

/// Draws the newest events with short texts.
fn newest_events(painter: &mut Painter<'_>, model: &Model, area: Rect, title: &str) {
    if area.height == 0 {
        return;
    }
    painter.title(area, title);
    let cluster = model.cluster_state();
    let rows = crate::model::events::newest(&cluster.event_groups, usize::from(area.height) - 1);
    let column = |id| events::EVENTS.column(id).expect("the table of events has this column");
    let names = (area.width / 5).clamp(16, 32);
    for (index, row) in rows.iter().enumerate() {
        let text = |id| list::format_value(&(column(id).value)(cluster, *row));
        let tone = (column("kind").tone)(cluster, *row);
        let what = text("what").replace(events::EXPANDS, "");
        let subject = text("subject");
        let subject = painter::shortened(&subject, names, painter.theme.cut());
        let line = Line::default()
            .and(format!(" {:<15} ", text("time")), Tone::Dim)
            .and(format!("{:<8} ", text("kind")), tone)
            .and(format!("{subject:<width$} ", width = usize::from(names)), Tone::Plain)
            .and(what, Tone::Plain);
        painter.line(area, index as u16 + 1, &line);
    }
    if rows.is_empty() {
        painter.text(area, 1, " no events since kr started", painter.theme.tone(Tone::Dim));
    }
}
