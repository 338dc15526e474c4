//! Draws a table of the model. Values are computed only for visible rows and columns.

use kr_monitor::format::{self, words};
use kr_monitor::snapshot::unrecorded::known;
use kr_monitor::snapshot::{HiddenLists, UnknownReason};
use kr_monitor::state::health::{Counts, Health};
use kr_monitor::state::tally::Tally;
use kr_text::count::counted;
use ratatui::Frame;
use ratatui::layout::{Position, Rect};
use ratatui::text::{Line, Span};

use super::text::{changed, outdated, wrap};
use super::unrecorded;
use super::widgets::{DataTable, Heading, Pane, fitting_columns, paragraph};
use crate::layout::{self, Areas, PANE_MARGIN};
use crate::model::page_age::page_age;
use crate::model::{Model, Page, Screen, overview};
use crate::tables::measure::Measure;
use crate::tables::{Column, Field, RowId};
use crate::theme::{Part, Tone};

/// Formats a value. The text is not escaped.
pub fn format_value(field: Field<'_>) -> String {
    match field {
        Field::Text(text) => text.into_owned(),
        Field::Ranked(_, word) | Field::Missing(word) => word.to_owned(),
        Field::Number(number) => format::count(number),
        Field::AtLeast(number) => format!(">{}", format::count(number)),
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
    let is_missing = matches!(value, Field::Missing(_));
    let before = (column.before)(cluster, row);
    let is_new_leader = before.is_some() && tone == Tone::Leader;
    let label = (column.label)(cluster, row).unwrap_or_else(|| match value {
        Field::Number(id) if column.measure == Measure::NodeId => id.to_string(),
        _ => format_value(value),
    });
    let mut text = changed(model.theme, before, label);
    if is_missing {
        return model.theme.span(text, if tone == Tone::Plain { Tone::Dim } else { tone });
    }
    if (column.is_lower_bound)(cluster, row) {
        text.insert(0, '>');
    }
    match (column.age)(cluster, row) {
        Some(age) => model.theme.dim(format!("{text} ({} old)", format::seconds(age))),
        None if is_new_leader => model.theme.span(text, Part::Changed),
        None => model.theme.span(text, tone),
    }
}

/// Returns the heading of a column, with the arrow if the list is sorted by it.
pub fn heading(column: &Column, arrow: Option<&str>) -> Heading {
    let title = arrow.map_or_else(|| column.title.to_owned(), |arrow| format!("{} {arrow}", column.title));
    // The column by which the rows are sorted is dropped last.
    let rank = if arrow.is_some() { 0 } else { column.rank };
    let heading = if column.is_right { Heading::right(title) } else { Heading::left(title) }.rank(rank);
    let heading = if column.has_names { heading.names() } else { heading };
    let heading = if column.is_secondary { heading.secondary() } else { heading };
    let heading = if column.words.is_some() { heading.states() } else { heading };
    if column.grows { heading.growing() } else { heading }
}

/// Returns the arrow for a column if the list of the page is sorted by it.
pub fn sort_arrow(model: &Model, column: &Column) -> Option<&'static str> {
    let symbols = model.theme.symbols();
    let (_, is_descending) = model.sortable().1.sort.filter(|(id, _)| *id == column.id)?;
    Some(if is_descending { symbols.down } else { symbols.up })
}

/// Draws the list of the page in a pane.
pub fn draw(frame: &mut Frame<'_>, model: &Model, pane: Pane, area: Rect) {
    let list = model.list();
    let inner = table_area(model, area);
    let (table, _) = visible_table(model, inner);

    // On the overview, a broker or group may be selected instead of a row of the list.
    let has_selection = model.subject() == list.cursor.as_ref();
    let is_focused = has_selection && !model.in_detail && model.overlay.is_none();
    let hint = list.out_of_sight(usize::from(inner.height.saturating_sub(1)));
    pane.remark(internal_topics(model)).hint(hint).focused(is_focused).draw(frame, area);
    table.selected(has_selection.then_some(list.position)).focused(is_focused).draw(frame, inner);
}

/// Returns the column whose heading is at a position, if the page is a list that can be sorted.
pub fn column_at(model: &Model, layout: &Areas, position: Position) -> Option<&'static Column> {
    let inner = table_area(model, layout.main);
    let has_headings =
        matches!(model.page(), Page::List { screen, .. } if !matches!(screen, Screen::Pulse | Screen::Lab));
    if !has_headings || !inner.contains(position) || position.y != inner.y {
        return None;
    }

    let (table, columns) = visible_table(model, inner);
    let marks = usize::from(!model.list().marks.is_empty());
    columns.get(table.column_at(position.x - inner.x, inner.width)?.checked_sub(marks)?).copied()
}

fn table_area(model: &Model, pane: Rect) -> Rect {
    layout::below(pane.inner(PANE_MARGIN), layout::list_head_rows(model))
}

/// Returns the table of the visible rows, and its columns. Marks have a column before those as soon as there is one.
fn visible_table(model: &Model, area: Rect) -> (DataTable, Vec<&'static Column>) {
    let list = model.list();
    // The first row has the headings.
    let height = usize::from(area.height.saturating_sub(1));
    let top = list.top.min(list.rows.len().saturating_sub(1));

    let has_marks = !list.marks.is_empty();
    let (columns, mut headings) = visible_columns(model, area.width);
    if has_marks {
        headings.insert(0, Heading::left(" "));
    }
    let cells = |row: &RowId| {
        let mark = has_marks.then(|| mark_cell(model, *row));
        mark.into_iter().chain(columns.iter().map(|column| cell(model, column, *row))).collect()
    };

    let rows = list.rows.iter().skip(top).take(height).map(cells).collect();
    let table = DataTable::new(model.theme, headings, rows)
        .abbreviated(Health::UnderReplicated.label(), "URP !", area.width)
        .scrolled(top, list.rows.len());
    (table, columns)
}

/// Returns the columns that are not hidden and fit into the width, and their headings.
fn visible_columns(model: &Model, width: u16) -> (Vec<&'static Column>, Vec<Heading>) {
    // The text of an event says its kind as well, and needs the room on a narrow screen.
    let omits_kind = model.screen() == Screen::Events && model.size.0 < layout::TWO_PANES;
    let is_left_out =
        |column: &Column| model.list().hidden.contains(column.id) || (omits_kind && column.id == "kind");
    let columns: Vec<&Column> =
        model.screen().table().columns.iter().filter(|column| !is_left_out(column)).collect();
    let headings: Vec<Heading> = columns
        .iter()
        .map(|column| heading(column, sort_arrow(model, column)).min_width(column.width))
        .collect();

    let fitting = fitting_columns(&headings, width);
    fitting.into_iter().map(|index| (columns[index], headings[index].clone())).unzip()
}

/// Returns a bullet for a marked row, and an empty cell for others.
fn mark_cell(model: &Model, row: RowId) -> Span<'static> {
    let entity = (model.screen().table().entity)(model.cluster_state(), row);
    let is_marked = entity.is_some_and(|entity| model.list().marks.contains(&entity));
    model.theme.span(if is_marked { model.theme.symbols().bullet } else { "" }, Part::Key)
}

/// Returns the line that stands for the folded internal topics, with their worst state.
pub fn internal_topics(model: &Model) -> Line<'static> {
    let theme = model.theme;
    let cluster = model.cluster_state();
    let list = model.list();
    if !list.has_folded() {
        return Line::default();
    }

    let summaries: Vec<_> = list.folded_topics.iter().filter_map(|index| cluster.summary(*index)).collect();
    let counts: Counts = summaries.iter().map(|summary| summary.counts).sum();
    let worst = summaries.iter().map(|summary| summary.worst()).max().unwrap_or(Health::Well);
    // The verdict of the overview has the numbers of all partitions.
    let of_all = |count: usize| match model.shows_overview() {
        true => worst.label().to_owned(),
        false => format!("{count} of {} {}", counts.partitions, worst.label()),
    };
    let state = match worst {
        Health::Offline => theme.span(of_all(counts.offline), Tone::Bad),
        Health::UnderMin => theme.span(of_all(counts.under_min), Tone::Bad),
        Health::UnderReplicated => theme.span(of_all(counts.under_replicated), Tone::Warn),
        _ if !overview::are_states_certain(cluster) => theme.dim("state unknown"),
        _ => theme.dim("ok"),
    };
    theme.dim(format!("press i to show {}: ", counted(summaries.len(), "internal topic"))) + state
}

/// Returns the pane of the list, with a title such as `Partitions: 412 of 9,981   filter: isr<rf`.
pub fn pane(model: &Model) -> Pane {
    let theme = model.theme;
    let list = model.list();
    let name = model.screen().title();

    let mut pane = if list.total == 0 && unrecorded::why_unknown(model).is_some() {
        Pane::new(theme, name)
    } else if list.total == 0 && !is_complete(model) {
        Pane::new(theme, format!("{name}: {}", Tally::Unknown))
    } else if list.filter.is_empty() {
        Pane::new(theme, format!("{name}: {}", format::count(list.total_without_folded as i64)))
    } else {
        let total = format::count(list.total as i64);
        Pane::new(theme, format!("{name}: {} of {total}", format::count(list.rows.len() as i64)))
            .subtitle(theme.span(format!("  filter: {}", list.filter.text()), Tone::Note))
    };

    pane = pane.note(outdated(theme, page_age(model))).tip(keys_of_changes(model));
    if !list.marks.is_empty() {
        pane = pane.subtitle(theme.span(format!("  {} marked", list.marks.len()), Tone::Note));
    }
    gaps(model).into_iter().fold(pane, |pane, gap| pane.subtitle(theme.span(format!("  {gap}"), Tone::Warn)))
}

/// Returns true if the list was read completely, so that no rows mean no objects.
fn is_complete(model: &Model) -> bool {
    let cluster = model.cluster_state();
    match model.screen() {
        Screen::Quorum => cluster.known_quorum().is_some(),
        Screen::Brokers => cluster.cluster.is_some(),
        Screen::Pulse | Screen::Topics | Screen::Partitions => cluster.are_all_topics_listed(),
        Screen::Groups => cluster.is_group_list_complete() && cluster.diagnosis.hidden.groups.is_none(),
        Screen::Transactions => {
            known(&cluster.unrecorded.transactions).is_some_and(|list| list.gap.is_none())
        }
        Screen::Acls => known(&cluster.unrecorded.acls).is_some(),
        Screen::Events | Screen::Lab => true,
    }
}

/// Returns the keys for changes that the key hints have no room for.
fn keys_of_changes(model: &Model) -> &'static str {
    match model.screen() {
        _ if model.settings.is_read_only || model.frozen.is_some() => "",
        Screen::Topics => "press n to create a topic, or ! to change one",
        Screen::Transactions if model.list().total > 0 => "press ! to abort a transaction",
        _ => "",
    }
}

/// Returns the reasons why the list may be incomplete.
fn gaps(model: &Model) -> Vec<String> {
    let cluster = model.cluster_state();
    let screen = model.screen();

    let mut gaps = Vec::new();
    let missing = cluster.groups.as_ref().map_or(0, |seen| seen.value.1.len());
    if screen == Screen::Groups && missing > 0 {
        let brokers = format::counted(missing as i64, "broker");
        gaps.push(format!("{brokers} did not answer; groups may be missing"));
    }
    if screen == Screen::Groups {
        gaps.extend(cluster.group_gap());
    }

    let HiddenLists { topics, groups, .. } = &cluster.diagnosis.hidden;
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
            Some(Err(UnknownReason::Unsupported(_)))
                if cluster.is_migrating() || cluster.migration.status.is_some() =>
            {
                "the voters appear when the first broker runs in KRaft mode".to_owned()
            }
            Some(Err(gap)) => format!("unknown quorum state: {gap}"),
            _ => "loading the quorum".to_owned(),
        },
        Screen::Events => "no events since kr started".to_owned(),
        Screen::Groups if cluster.groups.is_some() => match cluster.diagnosis.hidden.groups {
            Some(_) => "no visible groups".to_owned(),
            None if !is_complete(model) => "no groups on the coordinators that answer".to_owned(),
            None => "no groups".to_owned(),
        },
        Screen::Topics | Screen::Partitions if model.list().has_folded() => "only internal topics".to_owned(),
        Screen::Topics | Screen::Partitions if cluster.topics_as_of.is_some() => {
            if cluster.diagnosis.hidden.topics.is_some() { "no visible topics" } else { "no topics" }
                .to_owned()
        }
        _ => "loading".to_owned(),
    };
    paragraph(frame, model.theme, area, wrap(model.theme.dim(text), area.width, 0), 0);
}
