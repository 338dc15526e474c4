//! Overview page with health, quorum, brokers, worst partitions, events and timeline.

use ratatui::layout::Rect;

use crate::layout;
use crate::model::alarms::alarms;
use crate::model::cluster_state::{ClusterState, GroupTrack};
use crate::model::{Model, Screen, brokers, clock, groups, quorum};
use crate::snapshot::{Broker, HiddenLists};
use crate::theme::{Part, Tone};

use super::painter::{Line, Painter, TIED};
use super::{list, newest_events, timeline};

/// Draws the page.
pub fn draw(painter: &mut Painter<'_>, model: &Model, area: Rect) {
    let panes = layout::pulse(area);
    let cluster = model.cluster_state();
    // If the cluster does not respond, each pane shows the age of its data.
    let lost = cluster.lost_since().map(|since| (since, "no broker answers"));
    let lost =
        lost.or_else(|| cluster.quorum_lost_since().map(|since| (since, "the quorum does not answer")));
    let age = lost.map_or(String::new(), |(since, why)| {
        format!(" {} ago: {why}", clock::span(cluster.now.since(since)))
    });
    let extent = if cluster.diagnosis.gaps().is_empty() { "" } else { " (incomplete)" };
    painter.title(panes.health, &format!("Health{extent}{age}"));
    let below = layout::below(panes.health, 1);
    for (row, line) in health(cluster, below).iter().enumerate() {
        painter.line(below, row as u16, line);
    }
    painter.title(panes.brokers, &format!("Brokers{age}"));
    broker_lines(painter, cluster, panes.brokers);
    painter.title(panes.quorum, &format!("Quorum{age}"));
    quorum_lines(painter, cluster, panes.quorum);
    painter.wall(panes.quorum);
    if let Some(area) = panes.groups {
        let is_complete = cluster.diagnosis.hidden == HiddenLists::default()
            && cluster.groups.as_ref().is_none_or(|seen| seen.value.1.is_empty());
        painter.title(area, if is_complete { "Groups" } else { "Groups (incomplete)" });
        group_lines(painter, cluster, area);
        painter.wall(area);
    }
    draw_worst_partitions(painter, model, panes.worst);
    newest_events(painter, model, panes.events, "Events (press 7 for all)");
    timeline::draw(painter, model, panes.timeline);
}

/// Returns the alarms that no other pane shows, and the number of partitions by state. Without enough room, less
/// important counts are omitted.
fn health(state: &ClusterState, area: Rect) -> Vec<Line> {
    if state.topics_as_of.is_none() {
        let is_away = state.cluster.is_none() && state.failures.values().any(|failure| failure.is_total);
        return match is_away {
            true => vec![
                Line::dim(" no broker answers"),
                Line::dim(" start a cluster with `kr dev up`, or use -b HOST:PORT"),
            ],
            false => vec![Line::dim(" loading topics")],
        };
    }
    let mut lines: Vec<Line> = alarms(state)
        .into_iter()
        .filter(|alarm| !alarm.is_on_pulse)
        .flat_map(|alarm| {
            Line::default().and(format!(" {} !", alarm.text), alarm.tone).wrapped(area.width, 3)
        })
        .collect();
    let stranded = state.led_by_silent();
    if stranded > 0 {
        let text = format!(" {} led by silent brokers !!!", clock::counted(stranded, "partition"));
        lines.push(Line::default().and(text, Tone::Bad));
    }
    let room = usize::from(area.height).saturating_sub(lines.len());
    let mut counts = counts(state);
    while !counts.is_empty() {
        let line = counts.iter().fold(Line::plain(" "), |line, (text, tone)| line.and(text, *tone));
        let wrapped = line.wrapped(area.width, 1);
        if wrapped.len() <= room {
            lines.extend(wrapped);
            break;
        }
        counts.pop();
    }
    lines
}

/// Returns the number of partitions by state, most important first. Each text remains on one line.
fn counts(cluster: &ClusterState) -> Vec<(String, Tone)> {
    let counts = cluster.counts;
    let number = |count: usize| clock::count(count as i64);
    // An unknown number must not be shown as zero.
    let unknown = match counts.unknown_min {
        0 => String::new(),
        unknown => format!(" ({} unknown)", number(unknown)),
    };
    let moving = cluster.moving.as_ref().and_then(|seen| seen.value.as_ref().ok()).map(Vec::len);
    let marked = |count: usize, marks: &str| match count {
        0 => number(count),
        _ => format!("{} {marks}", number(count)),
    };
    let tone = |is_so: bool, tone: Tone| if is_so { tone } else { Tone::Dim };
    let pieces = [
        (format!("offline: {}", marked(counts.offline, "!!!")), tone(counts.offline > 0, Tone::Bad)),
        (
            format!("under-replicated: {}", marked(counts.under_replicated, "!")),
            tone(counts.under_replicated > 0, Tone::Warn),
        ),
        (
            format!("below min ISR: {}{unknown}", marked(counts.under_min, "!!")),
            if counts.under_min > 0 { Tone::Bad } else { tone(counts.unknown_min > 0, Tone::Warn) },
        ),
        (
            format!("being reassigned: {}", moving.map_or("?".to_owned(), number)),
            tone(moving.is_some_and(|count| count > 0), Tone::Note),
        ),
        (
            format!("not on preferred leader: {}", number(counts.not_preferred)),
            tone(counts.not_preferred > 0, Tone::Note),
        ),
        (format!("partitions: {}", number(counts.partitions)), Tone::Dim),
    ];
    pieces.into_iter().map(|(text, tone)| (text.replace(' ', TIED) + TIED + " ", tone)).collect()
}

fn broker_lines(painter: &mut Painter<'_>, cluster: &ClusterState, area: Rect) {
    if area.height < 2 {
        return;
    }
    // If there is little room, only the most important columns are shown.
    let is_narrow = area.width < 52;
    let width = if is_narrow { 5 } else { 6 };
    let head = match is_narrow {
        true => format!(" {:>4} {:<8} {:>5} {:>5}", "id", "state", "leads", "URP"),
        false => {
            let (leads, lag) = ("leads", "metadata lag");
            format!(" {:>4} {:<8} {leads:>6} {:>8} {:>6} {lag:>12}", "id", "state", "replicas", "URP")
        }
    };
    painter.text(area, 1, &head, painter.theme.part(Part::Head));
    let room = usize::from(area.height) - 2;
    let mut all: Vec<_> = cluster.brokers().iter().collect();
    // If not all brokers fit, those with problems come first.
    let load = |id| cluster.loads.get(&id).copied().unwrap_or_default();
    if all.len() > room {
        let is_well = |broker: &Broker| brokers::state(cluster, broker).1 == Tone::Good;
        all.sort_by_key(|broker| (is_well(broker), -load(broker.id).lagging, broker.id));
    }
    let shown = if all.len() > room { room.saturating_sub(1) } else { room };
    for (row, broker) in all.iter().take(shown).enumerate() {
        let (state, tone) = brokers::state(cluster, broker);
        let load = load(broker.id);
        let lag = brokers::metadata_lag(cluster, broker.id).map_or("?".to_owned(), clock::count);
        let lagging = if load.lagging > 0 { Tone::Warn } else { Tone::Dim };
        let line = Line::plain(format!(" {:>4} ", broker.id))
            .and(format!("{:<8} ", state.text().unwrap_or_default()), tone)
            .and(format!("{:>width$} ", clock::count(load.leads)), Tone::Plain);
        let urp = format!("{:>width$}", clock::count(load.lagging));
        let line = match is_narrow {
            true => line.and(urp, lagging),
            false => line
                .and(format!("{:>8} ", clock::count(load.replicas)), Tone::Plain)
                .and(urp, lagging)
                .and(format!(" {lag:>12}"), Tone::Plain),
        };
        painter.line(area, row as u16 + 2, &line);
    }
    if all.len() > shown {
        let more = format!(" {} more (3)", all.len() - shown);
        painter.text(area, shown as u16 + 2, &more, painter.theme.tone(Tone::Dim));
    }
}

fn quorum_lines(painter: &mut Painter<'_>, cluster: &ClusterState, area: Rect) {
    let mut lines: Vec<Line> =
        super::quorum::short(cluster).into_iter().flat_map(|line| line.wrapped(area.width, 1)).collect();
    let table = &quorum::QUORUM;
    let field = |id: &str, row| {
        let column = table.column(id).expect("the quorum's table has this column");
        ((column.tone)(cluster, row), list::format_value(&(column.value)(cluster, row)))
    };
    for row in (table.rows)(cluster) {
        let (role, state) = (field("role", row), field("state", row));
        let text = format!(
            " {:>3} lag {:>4} fetch {:>5} ",
            field("id", row).1,
            field("lag", row).1,
            field("fetch", row).1
        );
        let initial: String = role.1.chars().take(1).collect::<String>().to_uppercase();
        lines.push(Line::plain(" ").and(initial, role.0).and(text, Tone::Plain).and(state.1, state.0));
    }
    // This line is the least important one, so it is omitted first.
    lines.extend(super::quorum::high_watermark(cluster));
    let body = layout::below(area, 1);
    let room = usize::from(body.height);
    if lines.len() > room && room > 0 {
        let hidden = lines.len() - room + 1;
        lines.truncate(room - 1);
        lines.push(Line::dim(format!(" {hidden} more (2)")));
    }
    painter.lines(body, &lines, 0);
}

fn group_lines(painter: &mut Painter<'_>, cluster: &ClusterState, area: Rect) {
    let Some(seen) = &cluster.groups else {
        painter.text(area, 1, " loading", painter.theme.tone(Tone::Dim));
        return;
    };
    let room = usize::from(area.height.saturating_sub(1));
    let all = &seen.value.0;
    let shown = if all.len() > room { room.saturating_sub(1) } else { room };
    for (row, group) in all.iter().take(shown).enumerate() {
        let track = cluster.group_track(&group.id);
        let total = track.map(GroupTrack::total).unwrap_or_default();
        let lag = total.exact().map_or_else(|| total.to_string(), clock::count);
        let trend = track.and_then(groups::trend).map_or("-", groups::Trend::word);
        let state = group.state.as_deref().unwrap_or("?");
        let name = super::painter::shortened(&group.id, 22, painter.theme.cut());
        let line = Line::plain(format!(" {name:<22} {state:<10} {lag:>10}  {trend}"));
        painter.line(area, row as u16 + 1, &line);
    }
    if all.len() > shown {
        let more = format!(" {} more (6)", all.len() - shown);
        painter.text(area, shown as u16 + 1, &more, painter.theme.tone(Tone::Dim));
    }
    if all.is_empty() {
        painter.text(area, 1, " none", painter.theme.tone(Tone::Dim));
    }
}

fn draw_worst_partitions(painter: &mut Painter<'_>, model: &Model, area: Rect) {
    if area.height == 0 {
        return;
    }
    let list = model.list();
    let count = clock::count(list.rows.len() as i64);
    let body = Rect { y: area.y + 1, height: area.height - 1, ..area };
    let hidden = match list.out_of_sight(usize::from(body.height.saturating_sub(1))) {
        hidden if hidden.is_empty() => hidden,
        hidden => format!(", {hidden}"),
    };
    painter.title(area, &format!("Worst partitions: {count}{hidden} (enter opens, e explains)"));
    if list.rows.is_empty() {
        let cluster = model.cluster_state();
        let is_silent = |broker: &Broker| !broker.is_fenced && cluster.is_silent(broker.id);
        let (text, tone) = match cluster.topics_as_of {
            // Without a controller, no replica is removed from an ISR.
            Some(_) if cluster.is_quorum_lost() => (" none when the quorum last answered", Tone::Warn),
            Some(_) if cluster.brokers().iter().any(is_silent) => {
                (" none reported, but a broker does not answer", Tone::Warn)
            }
            Some(_) if cluster.diagnosis.hidden.topics.is_some() => {
                (" none in the visible topics", Tone::Warn)
            }
            Some(_) => (" none: all partitions are online and in sync", Tone::Good),
            None => (" loading topics", Tone::Dim),
        };
        let mut lines = vec![Line::default().and(text, tone)];
        let gaps = cluster.diagnosis.gaps();
        lines.extend(gaps.iter().flat_map(|gap| Line::dim(format!(" {gap}")).wrapped(body.width, 3)));
        for (row, line) in lines.iter().take(usize::from(body.height)).enumerate() {
            painter.line(body, row as u16, line);
        }
        return;
    }
    list::draw(painter, model, list, Screen::Pulse.table(), body);
}
