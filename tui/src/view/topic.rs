//! Details of a topic, as a page or beside the list: its state, its write rates over time, the groups that read it,
//! and its configs.
//!
//! ```text
//!  +- orders ---------------------------------+
//!  +- Records/s ------+  +- Bytes/s ----------+     if there is room
//!  +- Groups ---------+  +- Configs ----------+     one pane on a narrow screen
//! ```

use std::sync::Arc;
use std::time::Duration;

use kr_client::admin::{ConfigSource, TotalLag};
use kr_monitor::event::scope::Scope;
use kr_monitor::format;
use kr_monitor::format::words::text_or;
use kr_monitor::snapshot::throughput::WriteUnit;
use kr_monitor::snapshot::unrecorded::EffectiveConfig;
use kr_monitor::snapshot::{GroupOffset, UnknownReason};
use kr_monitor::state::health::Health;
use kr_monitor::state::topic_summary::TopicEntry;
use kr_ops::manifest::config_value::show_value;
use kr_text::list::remainder;
use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Rect};
use ratatui::text::{Line, Span};

use super::detail::add_newest_events;
use super::list;
use super::text::{TIE, age, age_after, outdated, section, shorten_middle, wrap};
use super::unrecorded::absent;
use super::widgets::{DataTable, Heading, Pane, paragraph, sparkline, trend_chart};
use crate::layout::PANE_MARGIN;
use crate::model::{Model, Page};
use crate::tables::topics::READERS_MAX;
use crate::tables::{RowId, groups, partitions};
use crate::theme::{Theme, Tone};

/// Minimum width of a page with the configs in a pane of their own.
const TWO_COLUMNS: u16 = 130;
/// Maximum number of listed partitions. The list of partitions has all.
const PARTITIONS_MAX: usize = 200;
/// Age from which configs are outdated.
const CONFIGS_CURRENT: Duration = Duration::from_secs(30);
/// Age from which the list of groups is outdated. Large clusters poll it once a minute.
const READERS_CURRENT: Duration = Duration::from_secs(90);

/// Draws the details of a topic in three bands: its facts, two charts of write rates, and a scrolling pane with groups,
/// configs, partitions and events. On a wide page, the configs get a pane of their own.
pub fn draw(frame: &mut Frame<'_>, model: &Model, name: &Arc<str>, area: Rect) {
    let theme = model.theme;
    let cluster = model.cluster_state();
    let head = Pane::new(theme, shorten_middle(name, area.width.saturating_sub(6), theme.symbols().cut));
    let Some(topic) = cluster.topic(name) else {
        let inner = head.draw(frame, area);
        let lines = vec![theme.line("does not exist, or is not loaded yet", Tone::Dim)];
        return paragraph(frame, theme, inner, lines, 0);
    };

    let measured = cluster.unrecorded.throughput(name, cluster.now);
    let head = head.note(measured.map(|found| age(theme, cluster.now, found.as_of)).unwrap_or_default());
    let facts = wrap(facts(model, topic), area.inner(PANE_MARGIN).width, 0);
    let chart_rows = match area.height {
        ..15 => 3,
        15..28 => 5,
        _ => 10,
    };
    let rows =
        [Constraint::Length(facts.len() as u16 + 2), Constraint::Length(chart_rows), Constraint::Fill(1)];
    let [top, middle, bottom] = Layout::vertical(rows).areas(area);
    let inner = head.draw(frame, top);
    paragraph(frame, theme, inner, facts, 0);

    let [left, right] = halves(middle);
    rate_pane(frame, model, name, WriteUnit::Records, left);
    rate_pane(frame, model, name, WriteUnit::Bytes, right);

    draw_scrolling_band(frame, model, topic, bottom);
}

fn halves(area: Rect) -> [Rect; 2] {
    Layout::horizontal([Constraint::Fill(1); 2]).areas(area)
}

/// Draws the groups that read a topic, its configs, its partitions and its events. A wide page has the configs in a pane
/// of their own, and a narrow page leaves out the partitions. Inherited configs are left out beside a list.
fn draw_scrolling_band(frame: &mut Frame<'_>, model: &Model, topic: &TopicEntry, area: Rect) {
    let theme = model.theme;
    let cluster = model.cluster_state();
    let name = &topic.columns.name;
    let is_page = matches!(model.page(), Page::Detail(_));
    let has_focus = (is_page || model.in_detail) && model.overlay.is_none();
    let keys = if model.settings.is_read_only { "" } else { "press = to edit a config" };

    let has_config_pane = is_page && area.width >= TWO_COLUMNS;
    let [main_area, config_area] = if has_config_pane { halves(area) } else { [area, Rect::ZERO] };
    let width = main_area.inner(PANE_MARGIN).width;
    let with_inherited = is_page;

    let mut lines = readers(model, name, width);
    let reader_lines = lines.len();
    if has_config_pane {
        let pane = Pane::new(theme, "Configs set on this topic").hint(keys).focused(has_focus);
        let inner = pane.draw(frame, config_area);
        paragraph(frame, theme, inner, configs(model, name, inner.width, with_inherited), model.detail_top);
    } else {
        lines.push(section(theme, "Configs set on this topic", width));
        lines.extend(configs(model, name, width, with_inherited));
    }

    let is_narrow_page = is_page && !has_config_pane;
    if !is_narrow_page {
        lines.push(section(theme, "Partitions", width));
        lines.extend(partition_table(model, topic, width));
    }
    lines.push(section(theme, "Events of this topic", width));
    add_newest_events(model, &Scope::Topic(Arc::clone(name)), width, &mut lines);

    let polled = cluster.unrecorded.readers.as_ref();
    let readers_age = polled.map(|(as_of, _)| age_after(theme, cluster.now, *as_of, READERS_CURRENT));
    let top =
        model.detail_top.min(lines.len().saturating_sub(usize::from(main_area.inner(PANE_MARGIN).height)));
    let title = if top < reader_lines { "Groups that read it" } else { "Details" };
    let pane = Pane::new(theme, title).note(readers_age.unwrap_or_default());
    let inner = pane.hint(if has_config_pane { "" } else { keys }).focused(has_focus).draw(frame, main_area);
    paragraph(frame, theme, inner, lines, model.detail_top);
}

/// Returns the summary line of a topic: health, partitions, replicas, retention, records, size, last write, and on a wide screen its id.
fn facts(model: &Model, topic: &TopicEntry) -> Line<'static> {
    let theme = model.theme;
    let cluster = model.cluster_state();
    let name = &topic.columns.name;

    let summary = cluster.topic_summary(name);
    let health = summary.as_ref().map_or(Health::Well, |summary| summary.worst());
    let replicas = summary.as_ref().map(|summary| summary.replication_factor());
    let measured = cluster.unrecorded.throughput(name, cluster.now);
    let records = match measured.map(|found| &found.latest.records) {
        Some(Ok(records)) => format::count(*records),
        Some(Err(_)) => "unknown".to_owned(),
        None => absent(model).to_owned(),
    };

    let id = if model.size.0 >= TWO_COLUMNS { topic.columns.id } else { None };
    let facts = [
        ("partitions", Some(format::count(topic.columns.len() as i64))),
        ("replicas", replicas.map(|factor| factor.to_string())),
        ("min.isr", Some(text_or(summary.and_then(|summary| summary.min_isr()), "?"))),
        ("retention", retention(model, name)),
        ("records", Some(records)),
        ("leader size", measured.and_then(|found| found.latest.size).map(format::bytes)),
        ("last write", cluster.unrecorded.last_write_of(name)),
        ("id", id.map(|id| id.to_string())),
    ];

    let mut line = Line::from(theme.span(health.label(), partitions::tone(health)));
    for (label, value) in facts.into_iter().filter_map(|(label, value)| Some((label, value?))) {
        line.extend([
            theme.dim(format!("  {}{TIE}", label.replace(' ', &TIE.to_string()))),
            theme.plain(value.replace(' ', &TIE.to_string())),
        ]);
    }
    line
}

/// Describes how long a topic keeps its records, as in `7d`, `7d, 1GiB` or `compacted`, if all its configs are known.
fn retention(model: &Model, topic: &str) -> Option<String> {
    let configs = model.cluster_state().unrecorded.configs_of(topic)?.1.as_ref().ok()?;
    let value = |name: &str| configs.iter().find(|config| &*config.name == name)?.value.as_deref();
    let is_limit = |value: &&str| value.parse().is_ok_and(|number: i64| (0..i64::MAX).contains(&number));
    let limit = |name| value(name).filter(is_limit).map(|value| show_value(name, value));

    let policy = value("cleanup.policy")?;
    let mut rules = Vec::new();
    if policy.contains("compact") {
        rules.push("compacted".into());
    }
    if policy.contains("delete") {
        rules.extend(["retention.ms", "retention.bytes"].into_iter().filter_map(limit));
    }
    Some(if rules.is_empty() { "unlimited".to_owned() } else { rules.join(", ") })
}

/// Draws the current rate and its history, or the reason why they are unknown.
fn rate_pane(frame: &mut Frame<'_>, model: &Model, topic: &str, unit: WriteUnit, area: Rect) {
    let theme = model.theme;
    let cluster = model.cluster_state();
    let (title, format): (&str, fn(f64) -> String) = match unit {
        WriteUnit::Records => ("Records/s", format::per_second),
        WriteUnit::Bytes => ("Bytes/s", |rate| format::bytes(rate as u64)),
    };
    let pane = Pane::new(theme, title);

    let measured = cluster.unrecorded.throughput(topic, cluster.now).map(|found| (found, found.rate(unit)));
    let why = match measured {
        Some((found, Ok(rate))) => {
            let bound = if found.is_lower_bound() { ">" } else { "" };
            let inner = pane
                .subtitle(theme.span(format!(" {bound}{}", format(rate)), Tone::Leader))
                .draw(frame, area);
            let points = found.rates(unit, cluster.now);
            if inner.height >= 5 {
                return trend_chart(frame, theme, inner, &points, format);
            }
            // Tenths keep a slow topic visible.
            let values: Vec<u64> = points.iter().map(|(_, rate)| (rate * 10.0) as u64).collect();
            return sparkline(frame, theme, inner, &values, Tone::Note);
        }
        Some((_, Err(UnknownReason::NotAsked))) => theme.dim("measuring"),
        Some((_, Err(reason))) => theme.span(reason.to_string(), Tone::Warn),
        None => theme.dim(absent(model)),
    };

    let inner = pane.draw(frame, area);
    paragraph(frame, theme, inner, wrap(why, inner.width, 0), 0);
}

/// Returns a table of the first groups that read a topic, and a warning if groups may be missing.
fn readers(model: &Model, topic: &str, width: u16) -> Vec<Line<'static>> {
    let theme = model.theme;
    let cluster = model.cluster_state();
    let Some((_, readers)) = &cluster.unrecorded.readers else {
        return vec![theme.line(absent(model), Tone::Dim)];
    };

    let all = cluster.unrecorded.readers_of(topic);
    let gap = readers.gap.as_ref().map(|gap| format!("groups may be missing: {gap}"));
    let gap = gap.or_else(|| cluster.diagnosis.hidden.groups.as_deref().map(str::to_owned));

    let mut lines = Vec::new();
    if !all.is_empty() {
        let headings = vec![
            Heading::left("GROUP").names().growing(),
            Heading::left("STATE"),
            Heading::right("MEMBERS").rank(1),
            Heading::right("LAG IN TOPIC"),
        ];
        let rows = all.iter().take(READERS_MAX).map(|id| group_row(model, topic, id));
        lines = DataTable::new(theme, headings, rows.collect()).into_lines(width);
    } else if gap.is_none() {
        lines.push(theme.line("none", Tone::Dim));
    }

    if let Some(more) = remainder(all.len().saturating_sub(READERS_MAX)) {
        let advice = format!("see `kr topic groups {}`", kr_text::shell::operand(topic));
        let advice = crate::cli_equivalent::in_advice(model, &advice);
        lines.push(theme.line(format!("{more}: {advice}"), Tone::Dim));
    }
    lines.extend(gap.into_iter().flat_map(|gap| wrap(theme.span(gap, Tone::Warn), width, 0)));
    lines
}

fn group_row(model: &Model, topic: &str, id: &str) -> Vec<Span<'static>> {
    let theme = model.theme;
    let Some(track) = model.cluster_state().group_track(id) else {
        return vec![theme.plain(id), theme.dim("?"), theme.dim("?"), theme.dim("?")];
    };
    let detail = &track.latest.value;
    let tone = groups::state_tone(&detail.state);
    let in_topic = detail.offsets.iter().flatten().filter(|offset| *offset.topic_partition.topic == *topic);
    let total: TotalLag = in_topic.map(GroupOffset::unread).collect();
    let lag = match (total.exact(), total.at_least()) {
        (Some(lag), _) => format::count(lag),
        (None, Some(known)) if known > 0 => format!("at least {}", format::count(known)),
        // Partitions without records and without a committed offset are not listed.
        (None, None) if detail.offsets.is_ok() => "0".to_owned(),
        _ => "unknown".to_owned(),
    };
    vec![
        theme.plain(id),
        theme.span(&*detail.state, tone),
        theme.plain(detail.members.len().to_string()),
        theme.plain(lag),
    ]
}

/// Configs of a topic, divided by their source.
struct ConfigsBySource {
    on_topic: Vec<EffectiveConfig>,
    /// `None` if only the configs that are set on the topic are known.
    inherited: Option<Vec<EffectiveConfig>>,
    /// Age of the configs, if they are outdated.
    outdated_age: Option<Duration>,
}

/// Returns the configs of a topic or the reason why they are unknown, or `None` if they were not requested yet.
fn configs_by_source<'a>(
    model: &'a Model,
    topic: &str,
) -> Option<Result<ConfigsBySource, &'a UnknownReason>> {
    let cluster = model.cluster_state();
    if let Some((as_of, polled)) = cluster.unrecorded.configs_of(topic) {
        let all = match polled {
            Ok(all) => all,
            Err(reason) => return Some(Err(reason)),
        };
        let (on_topic, inherited) =
            all.iter().cloned().partition(|config| config.source == ConfigSource::Topic);
        let age = cluster.now.since(as_of);
        let outdated_age = (age >= CONFIGS_CURRENT).then_some(age);
        return Some(Ok(ConfigsBySource { on_topic, inherited: Some(inherited), outdated_age }));
    }

    // Recordings contain only the configs that are set. If reading them failed, `min_isr` has the reason.
    let recorded = &cluster.configs.get(topic)?.value;
    if recorded.overrides.is_empty()
        && let Err(reason) = &recorded.min_isr
    {
        return Some(Err(reason));
    }
    let config = |(name, value)| EffectiveConfig { name, value, source: ConfigSource::Topic };
    let on_topic = recorded.overrides.iter().cloned().map(config).collect();
    Some(Ok(ConfigsBySource { on_topic, inherited: None, outdated_age: cluster.config_age(topic) }))
}

/// Returns the configs that are set on a topic, and optionally the inherited ones.
fn configs(model: &Model, topic: &str, width: u16, with_inherited: bool) -> Vec<Line<'static>> {
    let theme = model.theme;
    let configs = match configs_by_source(model, topic) {
        Some(Ok(configs)) => configs,
        Some(Err(reason)) => return wrap(theme.span(reason.to_string(), Tone::Warn), width, 0),
        None => return vec![theme.line(absent(model), Tone::Dim)],
    };
    let table = |configs: &[EffectiveConfig]| {
        if configs.is_empty() {
            vec![theme.line("none", Tone::Dim)]
        } else {
            config_table(theme, configs.iter()).into_lines(width)
        }
    };

    let mut lines = Vec::new();
    if configs.outdated_age.is_some() {
        lines.push(Line::from(outdated(theme, configs.outdated_age)));
    }
    lines.extend(table(&configs.on_topic));

    if with_inherited {
        lines.push(section(theme, "Inherited configs", width));
        match &configs.inherited {
            Some(inherited) => lines.extend(table(inherited)),
            None => lines.push(theme.line(absent(model), Tone::Dim)),
        }
    }
    lines
}

/// Returns a table of configs with their values and sources.
pub fn config_table<'a>(theme: Theme, configs: impl Iterator<Item = &'a EffectiveConfig>) -> DataTable {
    let headings = vec![
        Heading::left("CONFIG").names(),
        Heading::left("VALUE").growing(),
        Heading::left("SOURCE").rank(1),
    ];
    let row = |config: &EffectiveConfig| {
        let tone = if config.source == ConfigSource::Topic { Tone::Note } else { Tone::Plain };
        vec![
            theme.plain(&*config.name),
            theme.span(config_value(config), tone),
            theme.dim(config.source.name()),
        ]
    };
    DataTable::new(theme, headings, configs.map(row).collect())
}

/// Formats the value of a config, with its unit.
pub fn config_value(config: &EffectiveConfig) -> String {
    config
        .value
        .as_deref()
        .map_or("(hidden or not set)".into(), |value| show_value(&config.name, value))
        .into_owned()
}

fn partition_table(model: &Model, topic: &TopicEntry, width: u16) -> Vec<Line<'static>> {
    let theme = model.theme;
    let headings = vec![
        Heading::right("PART"),
        Heading::right("LEADER"),
        Heading::right("EPOCH").rank(1),
        Heading::left("ISR").states(),
        Heading::left("REPLICAS").rank(2),
        Heading::left("STATE"),
    ];
    let columns = ["part", "leader", "epoch", "isr", "replicas", "state"]
        .map(|id| partitions::PARTITIONS.column(id).expect("it is a column"));

    let cluster = model.cluster_state();
    let mut rows = partitions::rows_in(cluster, &topic.columns.name);
    rows.sort_by_cached_key(|row| partitions::former_leader(cluster, *row).is_none());
    let cells = |row: &RowId| Vec::from(columns.map(|column| list::cell(model, column, *row)));
    let rows = rows.iter().take(PARTITIONS_MAX).map(cells);

    let mut lines = DataTable::new(theme, headings, rows.collect()).into_lines(width);
    if let Some(more) = remainder(topic.columns.len().saturating_sub(PARTITIONS_MAX)) {
        lines.push(theme.line(format!("{more}: enter lists all"), Tone::Dim));
    }
    lines
}
