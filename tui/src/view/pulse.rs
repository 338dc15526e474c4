//! Overview page with health, quorum, brokers, groups and the worst partitions.

use kr_health::Cause;
use kr_health::Data;
use kr_monitor::format;
use kr_monitor::snapshot::throughput::WriteUnit;
use kr_monitor::snapshot::{HiddenLists, Time};
use kr_monitor::state::ClusterState;
use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Rect};
use ratatui::text::{Line, Span};

use super::text::{self, TIE, wrap};
use super::widgets::{DataTable, Pane, paragraph};
use super::{causes, list, quorum};
use crate::layout::{self, PANE_MARGIN, below};
use crate::model::overview::{self, WriteRate};
use crate::model::{Model, Screen};
use crate::tables::{Column, Entity, RowId};
use crate::theme::{Theme, Tone};

/// Columns of the small tables, each with the order in which it is dropped.
type Columns = &'static [(&'static str, u8)];
const BROKER_COLUMNS: Columns = &[
    ("id", 0),
    ("state", 0),
    ("role", 4),
    ("address", 6),
    ("rack", 5),
    ("leads", 0),
    ("replicas", 2),
    ("urp", 1),
    ("meta-lag", 3),
];
const QUORUM_COLUMNS: Columns = &[("id", 0), ("role", 0), ("end", 3), ("lag", 1), ("fetch", 2), ("state", 0)];
const GROUP_COLUMNS: Columns = &[
    ("group", 0),
    ("type", 5),
    ("state", 1),
    ("status", 0),
    ("members", 4),
    ("lag", 0),
    ("behind", 2),
    ("trend", 3),
];
/// Width of the list of partition counts.
const COUNTS_WIDTH: u16 = 38;

/// Draws the page.
pub fn draw(frame: &mut Frame<'_>, model: &Model, area: Rect) {
    let panes = layout::pulse(model, area);
    draw_health(frame, model, panes.health);
    draw_quorum(frame, model, panes.quorum);
    if !panes.brokers.is_empty() {
        draw_brokers(frame, model, panes.brokers);
        draw_groups(frame, model, panes.groups);
    }
    if !panes.worst.is_empty() {
        draw_worst_partitions(frame, model, panes.worst);
    }
}

/// Returns the age of a pane's data if it is outdated, or if the cluster does not answer.
fn age(model: &Model, as_of: Option<Time>) -> Span<'static> {
    let cluster = model.cluster_state();
    if let Some(since) = cluster.lost_since().or_else(|| cluster.quorum_lost_since()) {
        return text::age_after(model.theme, cluster.now, since, std::time::Duration::ZERO);
    }
    match as_of {
        Some(as_of) if !cluster.is_before_start() => text::age(model.theme, cluster.now, as_of),
        _ => text::outdated(model.theme, super::header::page_age(model)),
    }
}

/// Draws the alarms and the partition counts, side by side if they fit, otherwise the counts below the alarms.
fn draw_health(frame: &mut Frame<'_>, model: &Model, area: Rect) {
    let theme = model.theme;
    let cluster = model.cluster_state();
    let extent = if cluster.gaps().is_empty() { "" } else { " (incomplete)" };
    let pane = Pane::new(theme, format!("Health{extent}")).note(age(model, None));
    let inner = area.inner(PANE_MARGIN);

    if cluster.topics_as_of.is_none() {
        let is_disconnected =
            cluster.cluster.is_none() && cluster.failures.values().any(|failure| failure.is_total);
        let reason = if is_disconnected { "unknown without a connection" } else { "loading topics" };
        pane.draw(frame, area);
        let lines = wrap(theme.dim(reason), inner.width, 0);
        return paragraph(frame, theme, inner, lines, 0);
    }

    let counts = counts(cluster);
    let fit_side_by_side = inner.width >= 2 * COUNTS_WIDTH - 4 && usize::from(inner.height) >= counts.len();
    if fit_side_by_side {
        draw_counts_beside_alarms(frame, model, pane, area, &counts);
    } else {
        draw_counts_below_alarms(frame, model, pane, area, counts);
    }
}

fn draw_counts_beside_alarms(
    frame: &mut Frame<'_>,
    model: &Model,
    pane: Pane,
    area: Rect,
    counts: &[PartitionCount],
) {
    let theme = model.theme;
    let alarms = &model.causes();
    let inner = area.inner(PANE_MARGIN);
    let room = usize::from(inner.height);
    let [left, right] =
        Layout::horizontal([Constraint::Length(COUNTS_WIDTH), Constraint::Fill(1)]).areas(inner);

    let mut left_lines = count_rows(theme, counts);
    if left_lines.len() < room {
        left_lines.push(health_bar(model, COUNTS_WIDTH - 4));
    }
    let (mut right_lines, left_out) = alarm_lines(theme, alarms, right.width, room);
    if alarms.is_empty() {
        right_lines.push(causes::verdict(model));
    }

    pane.hint(more_alarms(alarms, left_out)).draw(frame, area);
    paragraph(frame, theme, left, left_lines, 0);
    paragraph(frame, theme, right, right_lines, 0);
}

fn draw_counts_below_alarms(
    frame: &mut Frame<'_>,
    model: &Model,
    pane: Pane,
    area: Rect,
    counts: Vec<PartitionCount>,
) {
    let theme = model.theme;
    let alarms = &model.causes();
    let inner = area.inner(PANE_MARGIN);
    let room = usize::from(inner.height);

    let mut lines = Vec::new();
    if alarms.is_empty() {
        lines.push(causes::verdict(model));
    }
    // If a count shows a problem, the alarms leave one line for the counts.
    let has_problems = counts.iter().any(|count| count.tone >= Tone::Warn);
    let (listed, left_out) =
        alarm_lines(theme, alarms, inner.width, room.saturating_sub(usize::from(has_problems)));
    lines.extend(listed);
    lines.extend(count_lines(theme, counts, inner.width, room.saturating_sub(lines.len())));
    if lines.len() < room {
        lines.push(health_bar(model, inner.width));
    }

    pane.hint(more_alarms(alarms, left_out)).draw(frame, area);
    paragraph(frame, theme, inner, lines, 0);
}

/// Returns a bar that shows the shares of failing, under-replicated and healthy partitions. The worse, the higher.
fn health_bar(model: &Model, width: u16) -> Line<'static> {
    let theme = model.theme;
    let cluster = model.cluster_state();
    let counts = cluster.counts;
    let width = usize::from(width);
    if counts.partitions == 0 {
        return Line::default();
    }

    // Rounding up keeps a single partition among thousands visible.
    let share = |count: usize| (count * width).div_ceil(counts.partitions).min(width);
    let failing = share(counts.under_min.max(counts.offline));
    let unhealthy = share(counts.under_replicated).max(failing);
    let others = if overview::doubt(cluster).is_some() { Tone::Dim } else { Tone::Good };
    let symbols = theme.symbols();
    theme.span(symbols.bars.full.repeat(failing), Tone::Bad)
        + theme.span(symbols.bars.half.repeat(unhealthy - failing), Tone::Warn)
        + theme.span(symbols.bars.one_quarter.repeat(width - unhealthy), others)
}

fn more_alarms(alarms: &[Cause], left_out: usize) -> String {
    match left_out {
        _ if alarms.is_empty() => String::new(),
        0 => "A explains".to_owned(),
        count => format!("{} more; A lists all", format::count(count as i64)),
    }
}

/// Returns the lines of the first alarms that fit as a whole, and the number of the others. The worst one is always
/// shown.
fn alarm_lines(theme: Theme, alarms: &[Cause], width: u16, room: usize) -> (Vec<Line<'static>>, usize) {
    let mut lines = Vec::new();
    for (index, alarm) in alarms.iter().enumerate() {
        let wrapped = wrap(causes::title(theme, alarm), width, 2);
        if index > 0 && lines.len() + wrapped.len() > room {
            return (lines, alarms.len() - index);
        }
        lines.extend(wrapped);
    }
    (lines, 0)
}

/// Number of partitions in a state.
struct PartitionCount {
    number: String,
    state: String,
    tone: Tone,
}

/// Returns a line per count, with the numbers in a column.
fn count_rows(theme: Theme, counts: &[PartitionCount]) -> Vec<Line<'static>> {
    let width = counts.iter().map(|count| count.number.len()).max().unwrap_or(0);
    let row =
        |count: &PartitionCount| theme.line(format!("{:>width$} {}", count.number, count.state), count.tone);
    counts.iter().map(row).collect()
}

/// Returns the counts in a column if they fit, or else as running text without the least important ones.
fn count_lines(theme: Theme, mut counts: Vec<PartitionCount>, width: u16, room: usize) -> Vec<Line<'static>> {
    if counts.len() <= room {
        return count_rows(theme, &counts);
    }
    counts.sort_by_key(|count| count.tone == Tone::Dim);
    // The total is less important than any problem.
    counts.sort_by_key(|count| count.tone < Tone::Warn);
    while !counts.is_empty() {
        let piece = |count: &PartitionCount| {
            let text = format!("{} {}", count.number, count.state).replace(' ', TIE.encode_utf8(&mut [0; 2]));
            theme.span(text + "  ", count.tone)
        };
        let lines = wrap(counts.iter().map(piece).collect::<Line<'static>>(), width, 0);
        if lines.len() <= room {
            return lines;
        }
        counts.pop();
    }
    Vec::new()
}

/// Returns the number of all partitions, and then their numbers by state, most important first.
fn counts(cluster: &ClusterState) -> Vec<PartitionCount> {
    let counts = cluster.counts;
    let count = |number: usize, state: &str, marks: &str, tone| match number {
        0 => PartitionCount { number: "0".to_owned(), state: state.to_owned(), tone: Tone::Dim },
        _ => PartitionCount { number: format::count(number as i64), state: format!("{state}{marks}"), tone },
    };

    let mut under_min = count(counts.under_min, "below min ISR", " !", Tone::Bad);
    // An unknown number must not be shown as zero.
    if counts.unknown_min > 0 {
        under_min.state += &format!(" ({} unknown)", format::count(counts.unknown_min as i64));
        under_min.tone = under_min.tone.max(Tone::Warn);
    }

    let moving = cluster.moving.as_ref().and_then(|seen| seen.value.as_ref().ok()).map(Vec::len);
    let mut reassigned = count(moving.unwrap_or(0), "being reassigned", "", Tone::Note);
    if moving.is_none() {
        "?".clone_into(&mut reassigned.number);
    }

    let led_by_silent = usize::try_from(cluster.led_by_silent()).unwrap_or(0);
    let noun = if counts.partitions == 1 { "partition" } else { "partitions" };
    let mut all = vec![
        count(counts.partitions, noun, "", Tone::Plain),
        count(counts.offline, "offline", " !", Tone::Bad),
    ];
    if led_by_silent > 0 {
        all.push(count(led_by_silent, "whose leader does not answer", " !", Tone::Bad));
    }
    all.extend([
        under_min,
        count(counts.under_replicated, "under-replicated", " !", Tone::Warn),
        reassigned,
        count(counts.not_preferred, "not on preferred leader", "", Tone::Note),
    ]);
    all
}

/// Returns some columns of a screen's table, and a hint if not all rows fit. In that case, those with problems are
/// shown.
fn excerpt(model: &Model, screen: Screen, columns: Columns, area: Rect) -> (DataTable, String) {
    let cluster = model.cluster_state();
    let table = screen.table();
    let columns: Vec<_> = columns.iter().filter_map(|(id, rank)| Some((table.column(id)?, *rank))).collect();
    let rows = overview::excerpt(cluster, screen, usize::from(area.height.saturating_sub(1)));
    let hint = match (table.rows)(cluster).len() - rows.len() {
        0 => String::new(),
        more => format!("{} more on page {}", format::count(more as i64), screen as usize + 1),
    };

    let is_picked = |row: &RowId| model.picked.is_some() && (table.entity)(cluster, *row) == model.picked;
    // With enough room, columns keep their place when values change.
    let heading = |(column, rank): &(&Column, u8)| {
        let heading = list::heading(column, None).rank(*rank);
        if area.width >= 70 && !column.grows { heading.min_width(column.width) } else { heading }
    };
    let headings = columns.iter().map(heading).collect();
    let cells = |row: &RowId| columns.iter().map(|(column, _)| list::cell(model, column, *row)).collect();
    let data = DataTable::new(model.theme, headings, rows.iter().map(cells).collect());
    (data.selected(rows.iter().position(is_picked)), hint)
}

fn draw_quorum(frame: &mut Frame<'_>, model: &Model, area: Rect) {
    let theme = model.theme;
    let cluster = model.cluster_state();
    let pane = Pane::new(theme, "Quorum")
        .note(age(model, cluster.quorum.as_ref().filter(|seen| seen.value.is_ok()).map(|seen| seen.as_of)));
    let inner = area.inner(PANE_MARGIN);
    let mut lines = quorum::summary(model, inner.width);

    let rest = below(inner, lines.len() as u16);
    if rest.height >= 3 && cluster.known_quorum().is_some() {
        let (table, hint) = excerpt(model, Screen::Quorum, QUORUM_COLUMNS, rest);
        pane.hint(hint).draw(frame, area);
        table.draw(frame, rest);
    } else {
        lines.extend(quorum::members(model));
        pane.draw(frame, area);
    }

    lines.truncate(usize::from(inner.height));
    paragraph(frame, theme, inner, lines, 0);
}

fn draw_brokers(frame: &mut Frame<'_>, model: &Model, area: Rect) {
    let seen = model.cluster_state().cluster.as_ref();
    let (table, hint) = excerpt(model, Screen::Brokers, BROKER_COLUMNS, area.inner(PANE_MARGIN));
    let title = match seen {
        Some(_) => format!("Brokers: {}", model.cluster_state().brokers().len()),
        None => "Brokers".to_owned(),
    };
    let room = usize::from(area.width).saturating_sub(title.len() + 6);
    let pane = Pane::new(model.theme, title)
        .subtitle(model.theme.plain(traffic(model.cluster_state(), room)))
        .note(age(model, None))
        .hint(if hint.is_empty() { "tab selects".to_owned() } else { hint })
        .focused(matches!(model.picked, Some(Entity::Broker(_))));
    let inner = pane.draw(frame, area);
    table.draw(frame, inner);
}

/// Formats the writes of producers as `  1,200 records/s, 600 KiB/s`, as far as there is room.
fn traffic(cluster: &ClusterState, room: usize) -> String {
    let bound = |rate: WriteRate| if rate.is_complete { "" } else { ">" };
    let Some(records) = overview::write_rate(cluster, WriteUnit::Records) else { return String::new() };
    let short = format!("  {}{} records/s", bound(records), format::per_second(records.per_second));
    let long = overview::write_rate(cluster, WriteUnit::Bytes)
        .map(|bytes| format!("{short}, {}{}/s", bound(bytes), format::bytes(bytes.per_second as u64)));
    long.into_iter().chain([short]).find(|text| text.len() <= room).unwrap_or_default()
}

fn draw_groups(frame: &mut Frame<'_>, model: &Model, area: Rect) {
    let theme = model.theme;
    let cluster = model.cluster_state();
    let Some(seen) = &cluster.groups else {
        let inner = Pane::new(theme, "Groups").draw(frame, area);
        let text = if model.frozen.is_some() { "not recorded for this moment" } else { "loading" };
        return frame.render_widget(theme.dim(text), inner);
    };

    let (groups, silent) = &seen.value;
    let is_complete = cluster.diagnosis.hidden == HiddenLists::default() && silent.is_empty();
    let extent = if is_complete { "" } else { " (incomplete)" };
    let (table, hint) = excerpt(model, Screen::Groups, GROUP_COLUMNS, area.inner(PANE_MARGIN));
    let inner = Pane::new(theme, format!("Groups: {}{extent}", format::count(groups.len() as i64)))
        .note(text::outdated(theme, cluster.group_list_age()))
        .hint(hint)
        .focused(matches!(model.picked, Some(Entity::Group(_))))
        .draw(frame, area);

    if groups.is_empty() {
        frame.render_widget(theme.dim(if is_complete { "no groups" } else { "no visible groups" }), inner);
    } else {
        table.draw(frame, inner);
    }
}

fn draw_worst_partitions(frame: &mut Frame<'_>, model: &Model, area: Rect) {
    let theme = model.theme;
    let cluster = model.cluster_state();
    let list = model.list();
    if !list.rows.is_empty() {
        let title = format!("Worst partitions: {}", format::count(list.rows.len() as i64));
        return list::draw(frame, model, Pane::new(theme, title).note(age(model, None)), area);
    }

    let inner = Pane::new(theme, "Worst partitions").remark(list::internal_topics(model)).draw(frame, area);
    let excused = cluster.excused();
    let mut lines = vec![match overview::doubt(cluster) {
        Some(doubt) => theme.line(doubt, if cluster.topics_as_of.is_some() { Tone::Warn } else { Tone::Dim }),
        None if list.has_folded() => theme.line("only in internal topics", Tone::Plain),
        None if excused.contains(Data::Replicas) => theme.line("none: all partitions are online", Tone::Good),
        None => theme.line("none: all partitions are online and in sync", Tone::Good),
    }];
    for gap in cluster.gaps().into_iter().chain(excused.describe()) {
        lines.extend(wrap(theme.dim(gap), inner.width, 2));
    }
    paragraph(frame, theme, inner, lines, 0);
}
