//! Line at the top: the cluster, the state of the displayed data, alarms and the time.
//!
//! ```text
//!  kr  dev-3 [DEV] 4.1  * LIVE                    broker 2 is down !  12:04:31
//! ```
//! The state is never left out. While an earlier moment is shown, the whole line has a colour of its own.

use kr_health::{Cause, Severity};
use kr_monitor::format;
use kr_monitor::snapshot::{Mode, Time};
use kr_monitor::state::ClusterState;
use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::style::Style;
use ratatui::text::{Line, Span};

use super::contexts;
use super::text::{columns_of, shorten_middle};
use super::widgets::paragraph;
use crate::layout::{MIN_COLUMNS, MIN_ROWS};
use crate::model::Model;
use crate::model::contexts::ReplacedService;
use crate::model::page_age::{oldest_data_time, page_age};
use crate::model::scenario::TEMPORARY_CLUSTER;
use crate::theme::{Part, Tone};

/// Maximum time for the data of a newly opened page.
const ANSWERED_AFTER_S: u64 = 3;
/// Width that the name of the cluster keeps on the narrowest screen.
const NAME_WIDTH_MIN: usize = 16;
/// Width up to which the name has priority over the clock. A list of addresses is longer.
const NAME_WIDTH_BEFORE_CLOCK: usize = 40;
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

    /// Returns the texts before the first one that does not fit, and reserves their columns.
    fn take_while_fitting(&mut self, texts: Vec<String>) -> Vec<String> {
        texts.into_iter().map_while(|text| self.take([text])).collect()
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

/// Texts of the line, each in the longest form that fits.
struct HeaderTexts {
    name: String,
    state: String,
    state_tone: Tone,
    restrictions: Vec<String>,
    alarm: Option<String>,
    clock: Option<String>,
}

impl HeaderTexts {
    /// Gives the texts their room in the order of their importance. A number is never cut off.
    fn fit(model: &Model, width: u16) -> Self {
        let alarms = model.current_alarms();
        let full_name = name(model);
        let mut room = Room(usize::from(width) - logo(model).len() - 1);

        // The essential parts get room first: the start of the name, the short form of the alarm, and the state.
        let name_width_min = if model.is_temporary() { TEMPORARY_CLUSTER.len() } else { NAME_WIDTH_MIN };
        let mut name_width = room.grow(columns_of(&full_name).min(name_width_min));
        let (state_forms, state_tone) = state(model);
        let kept_for_state = room.grow(state_forms.last().map_or(0, |shortest| columns_of(shortest) + 2));
        let mut alarm = room.take((!alarms.is_empty()).then(|| alarm_text(model, alarms, false)));
        room.0 += kept_for_state;
        let state = room.take(state_forms).unwrap_or_default();

        // Then more of the name, the shortest clock, and the restrictions.
        name_width +=
            room.grow(columns_of(&full_name).min(NAME_WIDTH_BEFORE_CLOCK).saturating_sub(name_width));
        let clock_forms = clock_texts(model);
        let mut clock = room.take(clock_forms.last().cloned());
        let mut restrictions = room.take_while_fitting(restrictions(model));
        restrictions.extend(
            model.settings.replaced_services.iter().filter_map(|service| room.take(service_texts(service))),
        );

        // What remains goes to the long forms.
        name_width += room.grow(columns_of(&full_name) - name_width);
        let verdict_names_alarm = model.shows_overview() && model.frozen.is_none();
        room.lengthen(&mut alarm, alarm_text(model, alarms, !verdict_names_alarm));
        room.lengthen(&mut clock, clock_forms[0].clone());

        let name = shorten_middle(&full_name, name_width as u16, model.theme.symbols().cut).into_owned();
        Self { name, state, state_tone, restrictions, alarm, clock }
    }
}

/// Draws the line: the cluster and the state of its data on the left, alarms and the time on the right.
pub fn draw(frame: &mut Frame<'_>, model: &Model, area: Rect) {
    let theme = model.theme;
    let texts = HeaderTexts::fit(model, area.width);
    let is_past = model.frozen.is_some();
    // Other colours are not readable on the colour of the past.
    let toned = |text: String, tone| if is_past { theme.plain(text) } else { theme.span(text, tone) };

    let mut left = logo_and_name(model, texts.name);
    left.extend([Span::raw("  "), toned(texts.state, texts.state_tone)]);
    left.extend(texts.restrictions.iter().map(|text| toned(format!("  {text}"), Tone::Note)));

    let mut right = Line::default().right_aligned();
    right.extend(texts.alarm.map(|text| theme.span(text, badge(model.current_alarms()))));
    right.extend(texts.clock.map(|clock| toned(format!(" {clock} "), Tone::Plain)));

    if is_past {
        frame.buffer_mut().set_style(area, theme.part(Part::Past));
    }
    frame.render_widget(left, area);
    frame.render_widget(right, area);
}

/// Returns the logo and the name of the cluster, in the colour of the context if it has one.
fn logo_and_name(model: &Model, name: String) -> Line<'static> {
    let theme = model.theme;
    if let Some(badge) = contexts::badge(model, &format!("{}{name} ", logo(model))) {
        badge.into()
    } else if model.frozen.is_some() {
        theme.plain(format!("{LOGO} {name}")).into()
    } else {
        theme.span(LOGO, Part::Title) + theme.plain(" ") + theme.plain(name).patch_style(Style::new().bold())
    }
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

    if model.is_temporary() {
        lines.push(theme.line(TEMPORARY_CLUSTER, Part::Title));
    }

    let text = format!("terminal too small: {MIN_COLUMNS}x{MIN_ROWS} needed; ctrl-c quits");
    lines.push(theme.line(text, Tone::Plain));
    let alarms = model.current_alarms();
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

/// Returns the forms of the note about a replaced service, longest first.
fn service_texts(ReplacedService { noun, address, source }: &ReplacedService) -> [String; 3] {
    [format!("{noun} {address} (from {source})"), format!("{noun} {address}"), format!("other {noun}")]
}

/// Describes what limits this session.
fn restrictions(model: &Model) -> Vec<String> {
    let throttled = model.live.traffic.throttled;
    let throttled = (!throttled.is_zero()).then(|| format!("throttled for {}", format::span(throttled)));
    let is_read_only = model.settings.is_read_only && !model.is_temporary();
    is_read_only.then(|| "read-only".to_owned()).into_iter().chain(throttled).collect()
}

/// Returns true if the moment of an event is shown, which requires milliseconds.
fn is_event(model: &Model) -> bool {
    model.playback.moment.is_some_and(|moment| moment.event.is_some())
}

fn name(model: &Model) -> String {
    let mut name = model.settings.cluster.clone();
    if model.is_temporary() {
        return name;
    }

    if let Some(source) = &model.settings.cluster_source {
        name.push_str(&format!(" (from {source})"));
    }
    if model.settings.is_dev {
        name.push_str(" [DEV]");
    }
    let cluster = model.cluster_state().cluster.as_ref().map(|seen| &seen.value);
    if let Some(release) = cluster.and_then(|cluster| cluster.release.as_ref()) {
        name.push(' ');
        name.push_str(release);
    }
    if model.cluster_state().is_migrating() {
        name.push_str(" migrating");
    } else if cluster.is_some_and(|cluster| cluster.mode == Some(Mode::ZooKeeper)) {
        name.push_str(" ZooKeeper");
    }
    name
}

/// Returns the forms of the state of the displayed data, longest first, and its tone.
fn state(model: &Model) -> (Vec<String>, Tone) {
    if let Some(frozen) = &model.frozen {
        return (describe_playback(model, frozen), Tone::Plain);
    }

    let cluster = model.cluster_state();
    let age = |since: Time| format::span(cluster.now.since(since));
    let lasting = |since: Time| format!(" for {}", age(since));
    let (word, detail, tone) = if let Some(since) = cluster.lost_since() {
        ("NO ANSWER", lasting(since), Tone::Bad)
    } else if cluster.is_quorum_lost() {
        ("NO QUORUM", cluster.quorum_lost_since().map(lasting).unwrap_or_default(), Tone::Bad)
    } else if let Some(as_of) = oldest_data_time(model) {
        let (word, tone) = freshness(model);
        let shows_age = tone != Tone::Good;
        (word, if shows_age { format!(" age {}", age(as_of)) } else { String::new() }, tone)
    } else {
        let (word, tone) = state_without_data(cluster);
        (word, String::new(), tone)
    };

    let bullet = model.theme.symbols().bullet;
    (vec![format!("{bullet} {word}{detail}"), format!("{word}{detail}"), word.to_owned()], tone)
}

/// Returns the state of a page that has data.
fn freshness(model: &Model) -> (&'static str, Tone) {
    let is_outdated = page_age(model).is_some();
    let is_newly_opened = model.clock.since(model.arrived).as_secs() < ANSWERED_AFTER_S;
    match (is_outdated, is_newly_opened) {
        (false, _) => ("LIVE", Tone::Good),
        // Data that is as old as the last visit of the page is being requested.
        (true, true) => ("LOADING", Tone::Note),
        (true, false) => ("STALE", Tone::Warn),
    }
}

/// Returns the state of a page whose data has not arrived.
fn state_without_data(cluster: &ClusterState) -> (&'static str, Tone) {
    let has_connected = cluster.cluster.is_some();
    if has_connected {
        ("loading", Tone::Dim)
    } else if cluster.failures.is_empty() {
        ("connecting", Tone::Dim)
    } else {
        ("NO CONNECTION", Tone::Bad)
    }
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
