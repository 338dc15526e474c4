//! Draws a table of the model. Values are computed only for visible rows and columns.

use kr_monitor::format::{self, words};
use kr_monitor::snapshot::HiddenLists;
use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Span;

use super::header::page_age;
use super::text::{outdated, wrap};
use super::unrecorded;
use super::widgets::{DataTable, Heading, Pane, fitting_columns, paragraph};
use crate::layout::{self, PANE_MARGIN};
use crate::model::{Model, Screen};
use crate::tables::{Column, Field, RowId};
use crate::theme::{Part, Tone};

/// Formats a value. The text is not escaped.
pub fn format_value(field: Field<'_>) -> String {
    match field {
        Field::Text(text) => text.into_owned(),
        Field::Ranked(_, word) | Field::Missing(word) => word.to_owned(),
        Field::Number(number) => format::count(number),
        Field::Rate(rate) => format::per_second(rate),
        Field::Bytes(bytes) => format::bytes(bytes),
        Field::Span(span) if span.subsec_nanos() == 0 => format::seconds(span),
        Field::Span(span) => format::span(span),
        Field::Nodes(nodes) => words::ids(nodes),
    }
}

/// Returns the value of a column in a row, in its tone. An outdated value has its age.
pub fn cell(model: &Model, column: &Column, row: RowId) -> Span<'static> {
    let cluster = model.cluster_state();
    let value = (column.value)(cluster, row);
    let tone = (column.tone)(cluster, row);
    if matches!(value, Field::Missing(_)) {
        return model.theme.span(format_value(value), if tone == Tone::Plain { Tone::Dim } else { tone });
    }
    let mut text = format_value(value);
    if (column.is_lower_bound)(cluster, row) {
        text.insert(0, '>');
    }
    match (column.age)(cluster, row) {
        Some(age) => model.theme.dim(format!("{text} ({} old)", format::seconds(age))),
        None => model.theme.span(text, tone),
    }
}

/// Returns the heading of a column, with the arrow if the list is sorted by it.
pub fn heading(column: &Column, arrow: Option<&str>) -> Heading {
    let title = arrow.map_or_else(|| column.title.to_owned(), |arrow| format!("{} {arrow}", column.title));
    let heading =
        if column.is_right { Heading::right(title) } else { Heading::left(title) }.rank(column.rank);
    let heading = if column.has_names { heading.names() } else { heading };
    if column.grows { heading.growing() } else { heading }
}

/// Returns the arrow for a column if the list of the page is sorted by it.
pub fn sort_arrow(model: &Model, column: &Column) -> Option<&'static str> {
    let symbols = model.theme.symbols();
    let (_, is_descending) = model.list().sort.filter(|(id, _)| *id == column.id)?;
    Some(if is_descending { symbols.down } else { symbols.up })
}

/// Draws the list of the page in a pane.
pub fn draw(frame: &mut Frame<'_>, model: &Model, pane: Pane, area: Rect) {
    let (theme, list, table) = (model.theme, model.list(), model.screen().table());
    let inner = layout::below(area.inner(PANE_MARGIN), layout::list_head_rows(model));
    let height = usize::from(inner.height.saturating_sub(1));
    let wanted: Vec<&Column> =
        table.columns.iter().filter(|column| !list.hidden.contains(column.id)).collect();
    let all: Vec<Heading> = wanted
        .iter()
        .map(|column| heading(column, sort_arrow(model, column)).min_width(column.width))
        .collect();
    let chosen = fitting_columns(&all, inner.width);
    // Marks have a column of their own as soon as there is one.
    let marks = (!list.marks.is_empty()).then(|| Heading::left(" "));
    let mark_columns = usize::from(marks.is_some());
    let headings = marks.into_iter().chain(chosen.iter().map(|index| all[*index].clone())).collect();
    let cells = |row: &RowId| {
        let mark = (mark_columns > 0).then(|| {
            let entity = (table.entity)(model.cluster_state(), *row);
            let is_marked = entity.is_some_and(|entity| list.marks.contains(&entity));
            theme.span(if is_marked { theme.symbols().bullet } else { "" }, Part::Key)
        });
        mark.into_iter().chain(chosen.iter().map(|index| cell(model, wanted[*index], *row))).collect()
    };
    let top = list.top.min(list.rows.len().saturating_sub(1));
    let is_focused = !model.in_detail && model.overlay.is_none();
    let rows = DataTable::new(theme, headings, list.rows.iter().skip(top).take(height).map(cells).collect())
        .scrolled(top, list.rows.len())
        .selected(Some(list.position))
        .focused(is_focused);
    let left_out = wanted.len() + mark_columns - rows.columns_within(inner.width);
    pane.hint(hidden_parts(model, inner, left_out)).focused(is_focused).draw(frame, area);
    rows.draw(frame, inner);
}

/// Describes the rows and the columns that do not fit, as far as there is room for that.
fn hidden_parts(model: &Model, table: Rect, columns: usize) -> String {
    let rows = model.list().out_of_sight(usize::from(table.height.saturating_sub(1)));
    if columns == 0 || model.list().rows.is_empty() {
        return rows;
    }
    let separator =
        if rows.is_empty() { String::new() } else { format!(" {} ", model.theme.symbols().separator) };
    let both = format!("{rows}{separator}no room for {}", format::counted(columns as i64, "column"));
    let can_zoom = layout::Areas::of(model).is_some_and(|areas| areas.detail.is_some());
    let advice = format!("{both}; {}", if can_zoom { "z zooms" } else { "c hides others" });
    [advice, both].into_iter().find(|text| text.len() + 2 <= usize::from(table.width)).unwrap_or(rows)
}

/// Returns the pane of the list, with a title such as `Partitions: 412 of 9,981   filter: isr<rf`.
pub fn pane(model: &Model) -> Pane {
    let (theme, list, name) = (model.theme, model.list(), model.screen().name());
    let total = format::count(list.total as i64);
    let mut pane = match list.filter.is_empty() {
        _ if list.total == 0 && unrecorded::why_unknown(model).is_some() => Pane::new(theme, name),
        true => Pane::new(theme, format!("{name}: {total}")),
        false => Pane::new(theme, format!("{name}: {} of {total}", format::count(list.rows.len() as i64)))
            .subtitle(theme.span(format!("  filter: {}", list.filter.text()), Tone::Note)),
    };
    pane = pane.note(outdated(theme, page_age(model))).tip(keys_of_changes(model));
    if !list.marks.is_empty() {
        pane = pane.subtitle(theme.span(format!("  {} marked", list.marks.len()), Tone::Note));
    }
    gaps(model).into_iter().fold(pane, |pane, gap| pane.subtitle(theme.span(format!("  {gap}"), Tone::Warn)))
}

/// Returns the keys for changes that the key hints have no room for.
fn keys_of_changes(model: &Model) -> &'static str {
    match model.screen() {
        _ if model.settings.is_read_only || model.frozen.is_some() => "",
        Screen::Topics => "n new topic, a add partitions, = config",
        Screen::Transactions if model.list().total > 0 => "! aborts",
        _ => "",
    }
}

/// Returns the reasons why the list may be incomplete.
fn gaps(model: &Model) -> Vec<String> {
    let (cluster, screen) = (model.cluster_state(), model.screen());
    let mut gaps = Vec::new();
    let missing = cluster.groups.as_ref().map_or(0, |seen| seen.value.1.len());
    if screen == Screen::Groups && missing > 0 {
        let brokers = format::counted(missing as i64, "broker");
        gaps.push(format!("{brokers} did not answer; groups may be missing"));
    }
    if screen == Screen::Groups {
        gaps.extend(cluster.group_gap());
    }
    let HiddenLists { topics, groups } = &cluster.diagnosis.hidden;
    match (screen, topics, groups) {
        (Screen::Topics | Screen::Partitions, Some(hidden), _) | (Screen::Groups, None, Some(hidden)) => {
            gaps.push(hidden.to_string());
        }
        (Screen::Groups, Some(_), None) => gaps.push("lag of visible topics only".to_owned()),
        (Screen::Groups, Some(_), Some(hidden)) => gaps.push(format!("lag of visible topics only; {hidden}")),
        _ => {}
    }
    gaps.extend(unrecorded::gap(model));
    gaps
}

/// Draws the reason why the list has no rows.
pub fn draw_why_empty(frame: &mut Frame<'_>, model: &Model, area: Rect) {
    let cluster = model.cluster_state();
    let screen = model.screen();
    let is_past = model.frozen.is_some() && cluster.topics_as_of.is_none() && cluster.groups.is_none();
    let text = match screen {
        _ if is_past && screen != Screen::Events => "not recorded for this moment".to_owned(),
        Screen::Transactions | Screen::Acls if model.list().total == 0 => unrecorded::why_empty(model),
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
    paragraph(frame, model.theme, area, wrap(model.theme.dim(text), area.width, 0), 0);
}
