//! Line at the top: the cluster, the state of the displayed data, alarms and the time.
//!
//! ```text
//!  kr  dev-3 [DEV] 4.1  * LIVE age 0.4s  controller 2, epoch 7  polled     2 alarms !  12:04:31
//! ```
//! The state is never left out. While an earlier moment is shown, the whole line has a colour of its own.

use std::time::Duration;

use kr_health::{Cause, Severity};
use kr_monitor::format;
use kr_monitor::snapshot::{Mode, Time};
use kr_monitor::state::ClusterState;
use kr_monitor::state::age::{DETAILS_CURRENT, OFFSETS_CURRENT};
use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::style::Style;
use ratatui::text::{Line, Span};

use super::text::{columns_of, shorten_middle};
use super::widgets::paragraph;
use super::{contexts, quorum};
use crate::layout::{MIN_COLUMNS, MIN_ROWS};
use crate::model::{Model, Page, Screen};
use crate::tables::Entity;
use crate::theme::{Part, Tone};

/// Maximum time for the data of a newly opened page.
const ANSWERED_AFTER_S: u64 = 3;
/// Width that the name of the cluster keeps on the narrowest screen.
const NAME_WIDTH_MIN: usize = 16;
/// Minimum width of the screen to show the age of current data.
const AGE_WIDTH_MIN: u16 = 100;
/// Name of the program.
const LOGO: &str = " kr ";

/// Columns of the line that are still free.
struct Room(usize);

impl Room {
    /// Returns the first text that fits, and reserves its columns and a gap.
    fn take(&mut self, texts: impl IntoIterator<Item = String>) -> Option<String> {
        let text = texts.into_iter().find(|text| columns_of(text) + 2 <= self.0)?;
        self.0 -= columns_of(&text) + 2;
        Some(text)
    }

    /// Replaces a text that has its place by a longer form, if that fits.
    fn lengthen(&mut self, text: &mut Option<String>, longer: String) {
        let Some(text) = text else { return };
        let more = columns_of(&longer).saturating_sub(columns_of(text));
        if more <= self.0 {
            self.0 -= more;
            *text = longer;
        }
    }

    /// Adds up to `wanted` columns to a text that already has its place. Returns their number.
    fn grow(&mut self, wanted: usize) -> usize {
        let granted = wanted.min(self.0);
        self.0 -= granted;
        granted
    }
}

/// Draws the line. Its parts get their room in the order of their importance, and a number is never cut off.
pub fn draw(frame: &mut Frame<'_>, model: &Model, area: Rect) {
    let theme = model.theme;
    let is_past = model.frozen.is_some();
    // Other colours are not readable on the colour of the past.
    let toned = |text: String, tone| if is_past { theme.plain(text) } else { theme.span(text, tone) };
    let alarms = current_alarms(model);
    let name = name(model);

    // The essential parts get room first: the start of the name, the short form of the alarm, and the state.
    let mut room = Room(usize::from(area.width) - logo(model).len() - 1);
    let mut name_width = room.grow(columns_of(&name).min(NAME_WIDTH_MIN));
    let mut alarm = room.take((!alarms.is_empty()).then(|| alarm_text(model, alarms, false)));
    let (state_forms, tone) = state(model);
    let state = room.take(state_forms).unwrap_or_default();

    // Then the rest of the name, the shortest clock, and the restrictions.
    name_width += room.grow(columns_of(&name) - name_width);
    let clock_forms = clock_texts(model);
    let mut clock = room.take(clock_forms.last().cloned());
    let mut facts: Vec<String> =
        restrictions(model).into_iter().map_while(|fact| room.take([fact])).collect();
    let restriction_count = facts.len();

    // What remains goes to the long forms and to further facts.
    room.lengthen(&mut alarm, alarm_text(model, alarms, true));
    room.lengthen(&mut clock, clock_forms[0].clone());
    facts.extend(room.take(quorum::short_forms(model)));
    facts.extend(sources(model).into_iter().map_while(|fact| room.take([fact])));

    let name = shorten_middle(&name, name_width as u16, theme.symbols().cut);
    let mut left = match (contexts::badge(model, &format!("{}{name} ", logo(model))), is_past) {
        (Some(badge), _) => badge.into(),
        (None, true) => theme.plain(format!("{LOGO} {name}")).into(),
        (None, false) => {
            theme.span(LOGO, Part::Title)
                + theme.plain(" ")
                + theme.plain(name).patch_style(Style::new().bold())
        }
    };
    left.extend([Span::raw("  "), toned(state, tone)]);
    for (index, fact) in facts.into_iter().enumerate() {
        left.push_span(toned(
            format!("  {fact}"),
            if index < restriction_count { Tone::Note } else { Tone::Dim },
        ));
    }

    let mut right = Line::default().right_aligned();
    right.extend(alarm.map(|text| theme.span(text, badge(alarms))));
    right.extend(clock.map(|clock| toned(format!(" {clock} "), Tone::Plain)));

    if is_past {
        frame.buffer_mut().set_style(area, theme.part(Part::Past));
    }
    frame.render_widget(left, area);
    frame.render_widget(right, area);
}

/// Returns the text before the name of the cluster.
fn logo(model: &Model) -> &'static str {
    if model.settings.is_protected { " PROTECTED " } else { LOGO }
}

/// Draws the mark of the past, a message and the worst alarm on a screen that is too small for panes.
pub fn draw_without_panes(frame: &mut Frame<'_>, model: &Model) {
    let theme = model.theme;
    let area = frame.area();

    let mut lines = Vec::new();
    if let Some(frozen) = &model.frozen {
        let mut texts = describe_playback(model, frozen);
        let shortest = texts.pop().unwrap_or_default();
        let fitting = texts.into_iter().find(|text| text.len() <= usize::from(area.width));
        lines.push(theme.line(fitting.unwrap_or(shortest), Part::Past));
    }
    // If there is only one line, the marks of the context and of the past share it.
    if let Some(badge) = contexts::badge(model, &format!("{}{} ", logo(model), model.settings.cluster)) {
        match lines.first_mut() {
            Some(past) if area.height == 1 => past.spans.insert(0, badge.content("  ")),
            _ => lines.push(badge.into()),
        }
    }

    let text = format!("terminal too small: {MIN_COLUMNS}x{MIN_ROWS} needed; ctrl-c quits");
    lines.push(theme.line(text, Tone::Plain));
    let alarms = current_alarms(model);
    lines.push(match alarms.first() {
        Some(worst) => theme.line(alarm_text(model, alarms, true).trim(), Tone::from(worst.severity)),
        None if model.live.topics_as_of.is_none() => theme.line("loading", Tone::Dim),
        None if !model.live.gaps().is_empty() => {
            theme.line("no alarms in what could be checked", Tone::Plain)
        }
        None => theme.line("no alarms", Tone::Good),
    });
    lines.extend(model.notice.iter().map(|(_, notice)| theme.line(notice, Tone::Plain)));
    paragraph(frame, theme, area, lines, 0);
}

/// Returns the alarms of the present, even if an earlier moment is shown. In a replay they are those of the recording.
fn current_alarms(model: &Model) -> &[Cause] {
    if model.playback.replay.is_some() { model.cluster_state().alarms() } else { model.live.alarms() }
}

fn badge(alarms: &[Cause]) -> Part {
    if alarms.first().is_some_and(|worst| worst.severity >= Severity::Error) {
        Part::Alarm
    } else {
        Part::Warning
    }
}

/// Formats alarms as `3 alarms !`, or with the worst one as `broker 2 is down ! +2 alarms`.
fn alarm_text(model: &Model, alarms: &[Cause], is_named: bool) -> String {
    let Some(worst) = alarms.first() else { return String::new() };
    let now = if model.frozen.is_some() && model.playback.replay.is_none() { "now: " } else { "" };
    match alarms.len() as i64 {
        1 if is_named => format!(" {now}{} ! ", worst.title),
        all if is_named => format!(" {now}{} ! +{} ", worst.title, format::counted(all - 1, "alarm")),
        all => format!(" {now}{} ! ", format::counted(all, "alarm")),
    }
}

/// Returns the forms of the time, longest first.
fn clock_texts(model: &Model) -> Vec<String> {
    let cluster = model.cluster_state();
    // A recording has its own clock.
    let recorded = |full: String| vec![format!("recorded {full}"), cluster.zone.clock(cluster.now)];
    match model.playback.replay {
        Some(_) if is_event(model) => recorded(cluster.zone.exact(cluster.now, Time::default())),
        Some(_) => recorded(cluster.zone.full(cluster.now)),
        None if model.frozen.is_some() => vec![format!("now {}", cluster.zone.clock(model.live.now))],
        None => vec![cluster.zone.clock(model.live.now)],
    }
}

/// Describes what limits this session.
fn restrictions(model: &Model) -> Vec<String> {
    let throttled = model.live.traffic.throttled;
    let throttled = (!throttled.is_zero()).then(|| format!("throttled for {}", format::span(throttled)));
    model.settings.is_read_only.then(|| "read-only".to_owned()).into_iter().chain(throttled).collect()
}

/// Describes where the data comes from, and whether it is recorded.
fn sources(model: &Model) -> Vec<String> {
    let traffic = &model.live.traffic;
    let source = match (traffic.is_exact, traffic.is_stretched) {
        (true, _) => "from the metadata log",
        (false, false) => "polled",
        (false, true) => "polled less often",
    };
    let recorded = traffic.recorded.map(|bytes| match bytes {
        // The file contains only its header.
        ..1000 => "recording".to_owned(),
        bytes => format!("recording {}", format::bytes(bytes)),
    });
    [source.to_owned()].into_iter().chain(recorded).collect()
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

/// Returns the forms of the state of the displayed data, longest first, and its tone.
fn state(model: &Model) -> (Vec<String>, Tone) {
    let cluster = model.cluster_state();
    if let Some(frozen) = &model.frozen {
        return (describe_playback(model, frozen), Tone::Plain);
    }

    let age = |since: Time| format::span(cluster.now.since(since));
    let lasting = |since: Time| format!(" for {}", age(since));
    let (word, detail, tone) = match (cluster.lost_since(), oldest(model)) {
        (Some(since), _) => ("NO ANSWER", lasting(since), Tone::Bad),
        _ if cluster.is_quorum_lost() => {
            ("NO QUORUM", cluster.quorum_lost_since().map(lasting).unwrap_or_default(), Tone::Bad)
        }
        (None, None) if cluster.cluster.is_some() => ("loading", String::new(), Tone::Dim),
        (None, None) if cluster.failures.is_empty() => ("connecting", String::new(), Tone::Dim),
        (None, None) => ("NO CONNECTION", String::new(), Tone::Bad),
        (None, Some(oldest)) => {
            let (word, tone) = if page_age(model).is_none() {
                ("LIVE", Tone::Good)
            } else if model.clock.since(model.arrived).as_secs() < ANSWERED_AFTER_S {
                // Data that is as old as the last visit of the page is being requested.
                ("LOADING", Tone::Note)
            } else {
                ("STALE", Tone::Warn)
            };
            // On a narrow screen, the controller is more important than the age of current data.
            let has_age = tone != Tone::Good || model.size.0 >= AGE_WIDTH_MIN;
            (word, if has_age { format!(" age {}", age(oldest)) } else { String::new() }, tone)
        }
    };

    let bullet = model.theme.symbols().bullet;
    (vec![format!("{bullet} {word}{detail}"), format!("{word}{detail}"), word.to_owned()], tone)
}

/// Formats the displayed moment as `PAUSED at 12:04:22 (-2m 09s), 37 newer events`, or the remaining time of a
/// recording. Returns shorter forms as well.
fn describe_playback(model: &Model, frozen: &ClusterState) -> Vec<String> {
    let live = &model.live;
    let left = format::span(live.now.since(frozen.now));
    if let Some(speed) = model.playback.replay {
        let state =
            if model.playback.is_playing { format!("REPLAY x{speed}") } else { "REPLAY PAUSED".to_owned() };
        return vec![format!("{state}, {left} left"), state, "REPLAY".to_owned()];
    }
    let rough = live.zone.moment(frozen.now, live.now);
    let at = if is_event(model) { live.zone.exact(frozen.now, live.now) } else { rough.clone() };
    let held = match live.events_seen.saturating_sub(frozen.events_seen) {
        0 => String::new(),
        held => format!(", {}", format::counted(held as i64, "newer event")),
    };
    vec![
        format!("PAUSED at {at} (-{left}){held}"),
        format!("PAUSED at {at} (-{left})"),
        format!("PAUSED at {rough}"),
        "PAUSED".to_owned(),
    ]
}

/// Returns the age of the page's main data if it is outdated. Values with polls of their own have their own ages.
pub fn page_age(model: &Model) -> Option<Duration> {
    let cluster = model.cluster_state();
    if cluster.is_before_start() {
        return None;
    }
    let is_polled_rarely = matches!(model.screen(), Screen::Groups | Screen::Transactions | Screen::Acls)
        || matches!(model.page(), Page::Detail(Entity::Group(_)));
    cluster.outdated(oldest(model)?, if is_polled_rarely { DETAILS_CURRENT } else { OFFSETS_CURRENT })
}

/// Returns the time of the oldest displayed data.
fn oldest(model: &Model) -> Option<Time> {
    let state = model.cluster_state();
    let cluster = state.cluster.as_ref().map(|seen| seen.as_of);
    // A quorum that is absent or hidden from the user is asked rarely, and has no data that could age.
    let quorum = state.quorum.as_ref().filter(|seen| seen.value.is_ok()).map(|seen| seen.as_of);
    // While the metadata log is followed, its data remains valid until the next record.
    let follows_log = state.follows_log();
    let topics = if follows_log { quorum.or(cluster) } else { state.topics_as_of };

    match (model.page(), model.screen()) {
        (Page::Detail(Entity::Partition(_) | Entity::Topic(_)), _) if follows_log => topics,
        (Page::List { .. }, Screen::Topics | Screen::Partitions) if follows_log => topics,
        (Page::Detail(Entity::Topic(name)), _) => state.topic(name).map(|topic| topic.as_of).or(topics),
        (Page::Detail(Entity::Partition(partition)), _) => {
            state.topic(&partition.topic).map(|topic| topic.as_of)
        }
        // Records are read only once and show their own time.
        (Page::Detail(Entity::Records(_) | Entity::Record(..)), _) => quorum.max(cluster),
        (Page::Detail(Entity::Group(id)), _) => state.group_details.get(id).map(|track| track.latest.as_of),
        (_, Screen::Pulse) => [cluster, quorum, topics].into_iter().flatten().min(),
        (_, Screen::Quorum) => quorum.or(cluster),
        (_, Screen::Brokers) => [cluster, topics].into_iter().flatten().min(),
        (_, Screen::Topics | Screen::Partitions) => {
            let shown = model.list().rows.iter().skip(model.list().top).take(usize::from(model.size.1));
            // The sort key of the topic column is the index of the topic.
            let topic_index = model.screen().table().column("topic").and_then(|column| column.order);
            let times = shown.filter_map(|row| Some(state.topics.get(topic_index?(*row) as usize)?.as_of));
            times.min().or(topics)
        }
        (_, Screen::Transactions) => state.unrecorded.transactions.as_ref().map(|(as_of, _)| *as_of),
        (_, Screen::Acls) => state.unrecorded.acls.as_ref().map(|(as_of, _)| *as_of),
        (_, Screen::Lab) => state.lab.as_of,
        (_, Screen::Groups) => state.groups.as_ref().map(|seen| seen.as_of),
        (_, Screen::Events) => quorum.or(topics).or(cluster),
    }
}
