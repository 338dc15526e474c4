//! Elements around every page: header, line of screens or path to the page, `$` line and key hints.
//!
//! ```text
//!  kr dev-3 [DEV] 4.1  LIVE age 0.4s  polled  RW  6 rq/s 11.2 KB/s  2 alarms !!  12:04:31
//!  1Pulse 2Quorum 3Brokers ...                              ?help  :palette
//!  $ kr partition list --under-replicated
//!  enter open  e explain  space pause  / filter  s sort  ? help  q quit
//! ```

use ratatui::layout::Rect;
use unicode_width::UnicodeWidthStr;

use crate::commands::{COMMANDS, Command, CommandAction, CommandRisk};
use crate::model::alarms::{self, Alarm};
use crate::model::cluster_state::ClusterState;
use crate::model::scope::Scope;
use crate::model::table::Entity;
use crate::model::{Model, Page, Screen, clock};
use crate::snapshot::{Mode, Time};
use crate::theme::{Part, Tone};
use crate::{cli_equivalent, layout};

use super::painter::{self, Line, Painter};

/// Age in seconds from which the displayed data is marked as stale.
const STALE_AFTER_S: u64 = 10;

/// Maximum time for the data of a newly opened page.
const ANSWERED_AFTER_S: u64 = 3;

/// Draws the line at the top: cluster on the left, alarms and time on the right.
pub fn header(painter: &mut Painter<'_>, model: &Model, area: Rect) {
    let style = painter.theme.part(Part::Header);
    painter.text(area, 0, &" ".repeat(usize::from(area.width)), style);
    let right = Rect { width: area.width.saturating_sub(1), ..area };
    let clock = clock_text(model);
    painter.right(right, 0, &clock, style);
    let mut room = right.width.saturating_sub(columns(&clock) + 2);
    // The alarms are always the current ones, even if an earlier moment is shown. In a replay they are those of the
    // recording.
    let alarms =
        alarms::alarms(if model.playback.replay.is_some() { model.cluster_state() } else { &model.live });
    if !alarms.is_empty() {
        let text = alarm_text(&alarms, room >= WITH_ALARM);
        painter.right(Rect { width: room, ..area }, 0, &text, painter.theme.part(Part::Alarm));
        room = room.saturating_sub(columns(&text) + 2);
    }
    let state = state(model);
    let name = format!(" kr {}", name(model));
    // The state of the data is more important than the end of a long name.
    let most = room.saturating_sub(columns(&state) + 2).max(12);
    let mut pieces = vec![painter::shortened(&name, most, painter.theme.cut()).into_owned(), state];
    pieces.extend(facts(model));
    // Omit elements that do not fit completely, because a truncated number is misleading.
    let mut text = String::new();
    for piece in pieces {
        let gap = if text.is_empty() { "" } else { "  " };
        if text.width() + gap.len() + piece.width() > usize::from(room) && !text.is_empty() {
            break;
        }
        text.push_str(gap);
        text.push_str(&piece);
    }
    painter.text(Rect { width: room, ..area }, 0, &text, style);
}

/// Minimum width beside the clock to show the text of the worst alarm in addition to the number of alarms.
const WITH_ALARM: u16 = 100;

fn columns(text: &str) -> u16 {
    u16::try_from(text.width()).unwrap_or(u16::MAX)
}

/// Formats alarms as `3 alarms !!`, or with the worst one as `1 partition offline !! +2 alarms`.
pub fn alarm_text(alarms: &[Alarm], is_named: bool) -> String {
    let Some(worst) = alarms.first() else { return String::new() };
    let marks = if worst.tone == Tone::Bad { "!!" } else { "!" };
    match alarms.len() as i64 {
        1 if is_named => format!(" {} {marks} ", worst.text),
        more if is_named => format!(" {} {marks} +{} ", worst.text, clock::counted(more - 1, "alarm")),
        count => format!(" {} {marks} ", clock::counted(count, "alarm")),
    }
}

fn clock_text(model: &Model) -> String {
    let cluster = model.cluster_state();
    // A recording has its own clock.
    match model.playback.replay {
        Some(_) if is_event(model) => {
            format!("recorded {}", cluster.zone.exact(cluster.now, Time::default()))
        }
        Some(_) => format!("recorded {}", cluster.zone.full(cluster.now)),
        None => cluster.zone.clock(model.live.now),
    }
}

/// Describes the data source and its cost.
fn facts(model: &Model) -> Vec<String> {
    let traffic = &model.live.traffic;
    let source = match (traffic.is_exact, traffic.is_stretched) {
        (true, _) => "live log",
        (false, false) => "polled",
        (false, true) => "polled, less often",
    };
    let mut facts = vec![source.to_owned(), if model.settings.is_read_only { "RO" } else { "RW" }.to_owned()];
    facts.push(format!("{} rq/s {}/s", traffic.requests, clock::bytes(traffic.bytes)));
    if !traffic.throttled.is_zero() {
        facts.push(format!("THROTTLED {}", clock::span(traffic.throttled)));
    }
    match traffic.recorded {
        None => {}
        // The file contains only its header.
        Some(..1000) => facts.push("rec".to_owned()),
        Some(bytes) => facts.push(format!("rec {}", clock::bytes(bytes))),
    }
    facts
}

/// Returns true if the moment of an event is shown, which requires milliseconds.
fn is_event(model: &Model) -> bool {
    model.playback.moment.is_some_and(|moment| moment.event.is_some())
}

fn name(model: &Model) -> String {
    let mut name = model.settings.cluster.clone();
    if model.settings.is_dev {
        name.push_str(" [DEV]");
    }
    let cluster = model.cluster_state().cluster.as_ref().map(|seen| &seen.value);
    if let Some(release) = cluster.and_then(|cluster| cluster.release.as_ref()) {
        name.push(' ');
        name.push_str(release);
    }
    if cluster.is_some_and(|cluster| cluster.mode == Some(Mode::ZooKeeper)) {
        name.push_str(" ZooKeeper");
    }
    name
}

fn state(model: &Model) -> String {
    let cluster_state = model.cluster_state();
    if let Some(frozen) = &model.frozen {
        return describe_playback(model, frozen);
    }
    let lost = |what, since: Time| format!("{what} for {}", clock::span(cluster_state.now.since(since)));
    if let Some(since) = cluster_state.lost_since() {
        return lost("NO ANSWER", since);
    }
    if cluster_state.is_quorum_lost() {
        return cluster_state
            .quorum_lost_since()
            .map_or("NO QUORUM".to_owned(), |since| lost("NO QUORUM", since));
    }
    let Some(oldest) = oldest(model) else {
        return match (cluster_state.cluster.is_some(), cluster_state.failures.is_empty()) {
            (true, _) => "loading",
            (false, true) => "connecting",
            (false, false) => "NO CONNECTION",
        }
        .to_owned();
    };
    let age = cluster_state.now.since(oldest);
    let word = match age.as_secs() {
        0..STALE_AFTER_S => "LIVE",
        // Data that is as old as the last visit of the page is being requested.
        _ if model.clock.since(model.arrived).as_secs() < ANSWERED_AFTER_S => "LOADING",
        _ => "STALE",
    };
    format!("{word} age {}", clock::span(age))
}

/// Formats the displayed moment as `PAUSED at 12:04:22 (-2m 09s), 37 newer events`, or the remaining time of a
/// recording.
fn describe_playback(model: &Model, frozen: &ClusterState) -> String {
    let live = &model.live;
    let left = clock::span(live.now.since(frozen.now));
    if let Some(speed) = model.playback.replay {
        return match model.playback.is_playing {
            true => format!("REPLAY x{speed}, {left} left"),
            false => format!("REPLAY PAUSED, {left} left"),
        };
    }
    let at = match is_event(model) {
        true => live.zone.exact(frozen.now, live.now),
        false => live.zone.moment(frozen.now, live.now),
    };
    let held = match live.events_seen.saturating_sub(frozen.events_seen) {
        0 => String::new(),
        1 => ", 1 newer event".to_owned(),
        held => format!(", {} newer events", clock::count(held as i64)),
    };
    format!("PAUSED at {at} (-{left}){held}")
}

/// Returns the time of the oldest displayed data.
pub fn oldest(model: &Model) -> Option<Time> {
    let state = model.cluster_state();
    let cluster = state.cluster.as_ref().map(|seen| seen.as_of);
    let quorum = state.quorum.as_ref().map(|seen| seen.as_of);
    // While the metadata log is followed, its data remains valid until the next record.
    let is_exact = model.live.traffic.is_exact;
    let topics = if is_exact { quorum } else { state.topics_as_of };
    match (model.page(), model.screen()) {
        (Page::Detail(Entity::Partition(_)) | Page::List { .. }, Screen::Topics | Screen::Partitions)
            if is_exact =>
        {
            topics
        }
        (Page::Detail(Entity::Partition(partition)), _) => {
            state.topic(&partition.topic).map(|topic| topic.as_of)
        }
        // Records are read only once and show their own time.
        (Page::Detail(Entity::Records(_)), _) => quorum.or(cluster),
        (Page::Detail(Entity::Group(id)), _) => state.group_details.get(id).map(|track| track.latest.as_of),
        (_, Screen::Pulse) => [cluster, quorum, topics].into_iter().flatten().min(),
        (_, Screen::Quorum) => quorum.or(cluster),
        (_, Screen::Brokers) => [cluster, topics].into_iter().flatten().min(),
        (_, Screen::Topics | Screen::Partitions) => {
            let shown = model.list().rows.iter().skip(model.list().top).take(usize::from(model.size.1));
            // The sort key of the topic column is the index of the topic.
            let partition = model.screen().table().column("topic").and_then(|column| column.order);
            let ages = shown.filter_map(|row| Some(state.topics.get(partition?(*row) as usize)?.as_of));
            ages.min().or(topics)
        }
        (_, Screen::Lab) => state.lab.as_of,
        (_, Screen::Groups) => state.groups.as_ref().map(|seen| seen.as_of),
        (_, Screen::Events) => quorum.or(topics).or(cluster),
    }
}

/// Draws the names of all screens, or the path to the page.
pub fn tabs(painter: &mut Painter<'_>, model: &Model, area: Rect) {
    let mut line = Line::default();
    if model.path.len() > 1 {
        let room = usize::from(area.width.saturating_sub(19));
        line = line.part(format!(" {}", crumbs(model, room, painter.theme.cut())), Part::Title);
        painter.line(Rect { width: area.width.saturating_sub(18), ..area }, 0, &line);
        painter.right(area, 0, "esc back  ? help ", painter.theme.tone(Tone::Dim));
        return;
    }
    for (text, screen) in layout::tab_texts(model, area.width) {
        let part = if screen == model.screen() { Part::Tab } else { Part::Rule };
        line = line.and(" ", Tone::Plain).part(text, part);
    }
    let used = painter.line(area, 0, &line);
    let rest = Rect { x: area.x + used, width: area.width - used, ..area };
    if rest.width >= 20 {
        painter.right(rest, 0, "? help  : palette ", painter.theme.tone(Tone::Dim));
    }
}

/// Formats the path as `Topics > orders > 7`. If there is little room, long names are shortened.
fn crumbs(model: &Model, room: usize, mark: &str) -> String {
    let mut words: Vec<String> = Vec::new();
    for page in &model.path {
        let word = match page {
            Page::List { screen, scope: None } => screen.name().to_owned(),
            Page::List { screen, scope: Some(scope) } => {
                let of = match scope {
                    Scope::Topic(name) => name.to_string(),
                    Scope::Broker(id) => format!("broker {id}"),
                    Scope::Partition(topic_partition) => topic_partition.to_string(),
                };
                if *screen == Screen::Partitions { of } else { format!("{} of {of}", screen.name()) }
            }
            Page::Detail(Entity::Broker(id)) => format!("broker {id}"),
            Page::Detail(Entity::Voter(id)) => format!("node {id}"),
            Page::Detail(Entity::Topic(name) | Entity::Group(name)) => name.to_string(),
            Page::Detail(Entity::Partition(topic_partition)) => match model.path.iter().rev().nth(1) {
                Some(Page::List { scope: Some(Scope::Topic(_)), .. }) => {
                    topic_partition.partition.to_string()
                }
                _ => topic_partition.to_string(),
            },
            Page::Detail(Entity::Event(number)) => format!("event {number}"),
            Page::Detail(Entity::Records(topic_partition)) => match model.path.iter().rev().nth(1) {
                Some(Page::Detail(Entity::Partition(_))) => "records".to_owned(),
                _ => format!("records of {topic_partition}"),
            },
        };
        words.push(word);
    }
    let gaps = 3 * (words.len() - 1);
    let needed: usize = words.iter().map(|word| word.width()).sum();
    if needed + gaps > room {
        let most = u16::try_from(room.saturating_sub(gaps) / words.len()).unwrap_or(u16::MAX).max(8);
        words.iter_mut().for_each(|word| *word = painter::shortened(word, most, mark).into_owned());
    }
    words.join(" > ")
}

/// Draws the equivalent command, or the latest failure.
pub fn cli_equivalent(painter: &mut Painter<'_>, model: &Model, area: Rect) {
    let failures = &model.cluster_state().failures;
    let failure = failures.values().max_by_key(|failure| (failure.is_total, failure.at));
    if let Some(failure) = failure {
        let more = failures.len() - 1;
        let more = if more > 0 { format!("  ({more} more, @ shows calls)") } else { String::new() };
        let at = failure.node.map_or(String::new(), |id| format!(" of node {id}"));
        let text = format!(" ! {}{at}: {}{more}", failure.purpose, failure.error);
        painter.text(area, 0, &text, painter.theme.tone(Tone::Warn));
        return;
    }
    let line = Line::default().part(" $ ", Part::Key).and(cli_equivalent::of(model), Tone::Dim);
    painter.line(area, 0, &line);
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
pub fn footer(painter: &mut Painter<'_>, model: &Model, area: Rect) {
    if let Some((_, text)) = &model.notice {
        painter.text(area, 0, &format!(" {text}"), painter.theme.part(Part::Title));
        return;
    }
    // In the Lab, only its own keys are shown, because there is little room.
    let is_lab =
        matches!(model.page(), Page::List { screen: Screen::Lab, .. }) && !model.settings.is_read_only;
    let is_here = |command: &&Command| {
        !is_lab
            || command.danger == CommandRisk::Lab
            || matches!(command.what, CommandAction::Help | CommandAction::Quit)
    };
    let hinted = COMMANDS.iter().filter(|command| (command.is_possible)(model)).filter(is_here);
    let mut shown: Vec<(&str, &str)> = hinted
        .filter_map(|command| {
            let hint = command.hint?;
            Some((
                command.keys[0],
                if command.what == CommandAction::Pause { pause_hint(model) } else { hint },
            ))
        })
        .collect();
    let width = |shown: &[(&str, &str)]| -> usize {
        shown.iter().map(|(key, hint)| key.len() + hint.len() + 3).sum()
    };
    // The last two hints must remain, because they explain how to get help and how to quit.
    while width(&shown) > usize::from(area.width) && shown.len() > 2 {
        shown.remove(shown.len() - 3);
    }
    let mut line = Line::default();
    for (key, hint) in shown {
        line = line.and(" ", Tone::Plain).part(key, Part::Key).and(format!(" {hint} "), Tone::Plain);
    }
    painter.line(area, 0, &line);
}
