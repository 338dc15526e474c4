//! Page of a group: its verdict and lag with their trend, the explanation, the owner of each partition, and the members.
//!
//! ```text
//!  +- summary ---------+- lag -----+- time lag -+     charts as far as there is room
//!  +- why? ------------+- partitions -----------+     one scrolling pane below 140 columns
//!  +- members ---------+                        |
//! ```

mod tables;

use kr_health::{GroupVerdict, Since};
use kr_monitor::format;
use kr_monitor::snapshot::{ReportedFinding, Time};
use kr_monitor::state::GroupTrack;
use kr_monitor::state::lag::{self, CatchUp, Trend};
use kr_monitor::state::samples::Samples;
use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Rect};
use ratatui::text::Line;

use super::causes;
use super::text::{TIE, outdated, section, shorten_middle, wrap};
use super::widgets::{Pane, paragraph, trend_chart};
use crate::layout::{PANE_MARGIN, below};
use crate::model::{Model, Page};
use crate::tables::groups;
use crate::theme::{Part, Theme, Tone};
use tables::{GroupTable, GroupTables};

/// Minimum width to show the partitions beside the explanation.
const TWO_COLUMNS: u16 = 140;
/// Minimum width to show a chart beside the summary.
const CHART_BESIDE: u16 = 76;
/// Minimum height for charts in panes of [`TALL_CHART`] rows.
const TALL: u16 = 28;
/// Height of a chart's pane on a tall screen.
const TALL_CHART: u16 = 10;

/// Draws a group, as a page or beside a list.
pub fn draw(frame: &mut Frame<'_>, model: &Model, id: &str, area: Rect) {
    let theme = model.theme;
    let cluster = model.cluster_state();
    let pane = Pane::new(theme, shorten_middle(id, area.width / 3, theme.symbols().cut));
    let Some(track) = cluster.group_details.get(id) else {
        let inner = pane.focused(has_focus(model)).draw(frame, area);
        let text = match (cluster.diagnosis.undescribed.get(id), cluster.stuck_rebalance(id)) {
            (Some(why), _) => format!("unknown: {why}"),
            (None, Some(stuck)) => format!("the rebalance is stuck: {}", stuck.describe()),
            (None, None) if model.frozen.is_some() => "not recorded for this moment".to_owned(),
            (None, None) => "loading".to_owned(),
        };
        return paragraph(frame, theme, inner, wrap(theme.dim(text), inner.width, 0), 0);
    };

    let page = GroupPage { model, theme, id, track };
    let rest = page.draw_head(frame, pane, area);
    if area.width >= TWO_COLUMNS && area.height >= 20 {
        page.draw_columns(frame, rest);
    } else {
        page.draw_stacked(frame, rest);
    }
}

fn has_focus(model: &Model) -> bool {
    (model.in_detail || matches!(model.page(), Page::Detail(_))) && model.overlay.is_none()
}

/// Formats the time since a start as `12s` or `at least 4m 10s`.
fn lasting(since: Since, now: Time) -> String {
    let span = format::seconds(now.since(Time(since.at_ms)));
    if since.is_exact { span } else { format!("at least {span}") }
}

/// Group with its last known details.
struct GroupPage<'a> {
    model: &'a Model,
    theme: Theme,
    id: &'a str,
    track: &'a GroupTrack,
}

impl GroupPage<'_> {
    /// Returns a pane that shows the age of the details if they are outdated.
    fn aged(&self, pane: Pane) -> Pane {
        pane.note(outdated(self.theme, self.model.cluster_state().group_age(self.id)))
    }

    /// Draws the summary and the charts. Returns the area below them.
    fn draw_head(&self, frame: &mut Frame<'_>, pane: Pane, area: Rect) -> Rect {
        let is_tall = area.height >= TALL;
        let widths: &[u16] = match area.width {
            TWO_COLUMNS.. => &[2, 2, 1],
            CHART_BESIDE.. if !is_tall => &[3, 2],
            _ => &[1],
        };
        let columns = Layout::horizontal(widths.iter().copied().map(Constraint::Fill)).split(area);
        let lines = self.summary(columns[0].inner(PANE_MARGIN).width);
        let least = match (columns.len(), is_tall) {
            (1, _) => 0,
            (_, true) => TALL_CHART,
            (_, false) => 7,
        };
        let height = (lines.len() as u16 + 2).max(least).min(area.height / 2 + 1).min(area.height);
        let row = |index: usize| columns.get(index).map(|column| Rect { height, ..*column });
        let inner = self.aged(pane).draw(frame, Rect { height, ..columns[0] });
        paragraph(frame, self.theme, inner, lines, 0);
        let mut rest = below(area, height);
        let under = (columns.len() == 1 && is_tall).then_some(Rect { height: TALL_CHART - 2, ..rest });
        if let Some(area) = row(1).or(under) {
            self.draw_chart(frame, area, "Lag in records", &self.track.lag, |lag| format::count(lag as i64));
            rest = below(rest, under.map_or(0, |under| under.height));
        }
        if let Some(area) = row(2) {
            let label = |millis: f64| format::seconds(std::time::Duration::from_millis(millis as u64));
            self.draw_chart(frame, area, "Lag in time", &self.track.analysis.behind, label);
        }
        rest
    }

    fn draw_chart(
        &self,
        frame: &mut Frame<'_>,
        area: Rect,
        title: &str,
        samples: &Samples,
        label: fn(f64) -> String,
    ) {
        let inner = Pane::new(self.theme, title).draw(frame, area);
        if samples.points.is_empty() {
            let text = wrap(self.theme.dim("no chart without exact values"), inner.width, 0);
            return paragraph(frame, self.theme, inner, text, 0);
        }
        let now = self.model.cluster_state().now;
        let point = |(at, value): &(Time, i64)| (-now.since(*at).as_secs_f64(), *value as f64);
        trend_chart(frame, self.theme, inner, &samples.points.iter().map(point).collect::<Vec<_>>(), label);
    }

    /// Returns the status, the lag, the state and the protocol.
    fn summary(&self, width: u16) -> Vec<Line<'static>> {
        let theme = self.theme;
        let cluster = self.model.cluster_state();
        let detail = &self.track.latest.value;
        let as_of = self.track.latest.as_of;
        let report = self.track.report();

        let mut state = Line::default();
        if let Some(status) = groups::status(cluster, self.id) {
            state += theme.span(format!("{} {}  ", theme.symbols().bullet, status.label()), status.tone);
        }
        state += theme.span(&*detail.state, groups::state_tone(&detail.state));
        if let Some(since) = report.map(|report| report.state_since)
            && lag::time_lag(since, as_of).is_some()
        {
            state += theme.dim(format!(" for {}", lasting(since, as_of)));
        }

        let listed = cluster.listed_group(self.id);
        let group_type =
            report.map(|report| &report.group_type).or(listed.and_then(|group| group.group_type.as_ref()));
        // The epoch of the assignment is shown only while it is behind that of the group.
        let stale_epoch = detail.assignment_epoch.filter(|epoch| Some(*epoch) < detail.epoch);
        let last = cluster.group_summary(self.id).map(|summary| summary.last).unwrap_or_default();
        let ago = |at_ms| format::seconds(as_of.since(Time(at_ms)));
        let facts = [
            group_type.map(ToString::to_string),
            Some(format::counted(detail.members.len() as i64, "member")),
            last.left_ms.map(|at_ms| format!("the last left {} ago", ago(at_ms))),
            last.commit_ms().map(|at_ms| format!("last commit {} ago", ago(at_ms))),
            detail.epoch.map(|epoch| format!("epoch {epoch}")),
            stale_epoch.map(|epoch| format!("assignment of epoch {epoch}")),
            detail.assignor.as_ref().map(|assignor| format!("assignor {assignor}")),
            listed.map(|group| format!("coordinator {}", group.coordinator)),
        ];
        // No-break spaces keep each fact on one line.
        let tied = facts.into_iter().flatten().map(|fact| fact.replace(' ', "\u{a0}"));
        let facts = theme.line(tied.collect::<Vec<_>>().join(", "), Tone::Dim);

        let lines = [Some(state), Some(self.lag()), self.outlook(), Some(facts)];
        lines.into_iter().flatten().flat_map(|line| wrap(line, width, 0)).collect()
    }

    fn lag(&self) -> Line<'static> {
        let theme = self.theme;
        let total = self.track.total();
        let as_of = self.track.latest.as_of;
        let records = match (total.exact(), total.at_least(), &self.track.latest.value.offsets) {
            (Some(lag), ..) => format::counted(lag, "record"),
            (None, Some(lag @ 1..), _) => format!("at least {}", format::counted(lag, "record")),
            (_, _, Ok(offsets)) if offsets.iter().all(|offset| offset.committed.is_none()) => {
                return theme.line("no committed offsets", Tone::Dim);
            }
            _ => "unknown".to_owned(),
        };

        let mut line = theme.dim("lag ") + theme.span(records, Part::Title);
        let since = self.track.unread_since().filter(|since| lag::time_lag(*since, as_of).is_some());
        if let Some(since) = since
            && total.at_least() > Some(0)
        {
            line = line
                + theme.dim(", ")
                + theme.span(lasting(since, as_of), Part::Title)
                + theme.dim(" behind");
        }
        line
    }

    /// Returns the trend of the lag and the time until the group has caught up, if the details are current.
    fn outlook(&self) -> Option<Line<'static>> {
        let track = self.model.cluster_state().group_track(self.id)?;
        let trend = lag::trend(track)?;

        let theme = self.theme;
        let symbols = theme.symbols();
        let rate =
            track.lag.rate().map(|rate| format!(", {} records/s", format::rate(rate))).unwrap_or_default();
        Some(match (trend, lag::catch_up(track)) {
            (_, CatchUp::Done) => return None,
            (Trend::Rising, _) => theme.line(format!("{} rising{rate}", symbols.up), Tone::Warn),
            (Trend::Falling, CatchUp::In(left)) => theme.line(
                format!("{} falling, caught up in {}", symbols.down, format::seconds(left)),
                Tone::Good,
            ),
            (Trend::Falling, _) => theme.line(format!("{} falling{rate}", symbols.down), Tone::Plain),
            (Trend::Steady, _) => theme.line("the lag is steady", Tone::Dim),
        })
    }

    /// Returns the findings, and the reasons why there may be more.
    fn explanation(&self, width: u16) -> Vec<Line<'static>> {
        let theme = self.theme;
        let cluster = self.model.cluster_state();
        let report = self.track.report();

        let mut lines = Vec::new();
        let mut add = |text: String, tone| lines.extend(wrap(theme.span(text, tone), width, 2));
        if let Some(age) = cluster.group_age(self.id) {
            let why = cluster.diagnosis.undescribed.get(self.id).map(|why| format!(": {why}"));
            add(
                format!("this is the state of {} ago{}", format::seconds(age), why.unwrap_or_default()),
                Tone::Warn,
            );
        }
        if let Some(expected) = cluster.external.expectations.describe_group(self.id) {
            add(expected, Tone::Dim);
        }

        // If the cluster blocks the group, the findings are left out, because they would blame the members.
        let alarms: Vec<_> = groups::alarms(cluster, self.id).collect();
        if let Some(cause) = cluster.causes().iter().find(|cause| cause.blocks(self.id)) {
            add("the cause is in the cluster, not in the members".to_owned(), Tone::from(cause.severity));
            lines.extend(causes::lines(self.model, cause, width));
            lines.extend(alarms.iter().flat_map(|alarm| wrap(causes::title(theme, alarm), width, 2)));
            return lines;
        }

        // The search through all groups may have watched a rebalance for longer, and find it stuck before the report does.
        let is_reported_stuck = report.is_some_and(|report| report.stuck.is_some());
        let stuck = if is_reported_stuck { None } else { cluster.stuck_rebalance(self.id) };
        let has_findings = stuck.is_some() || report.is_some_and(|report| !report.findings.is_empty());
        if let Some(stuck) = stuck {
            add(format!("note: the rebalance is stuck: {}", stuck.describe()), Tone::Note);
        }

        if let Some((reason, tone)) = self.why_no_verdict() {
            add(reason, tone);
        } else if !has_findings && alarms.is_empty() {
            let (verdict, tone) = self.verdict_without_findings();
            add(verdict.to_owned(), tone);
        }

        let findings = report.iter().flat_map(|report| &report.findings);
        // An alarm can last longer than its finding.
        if findings.clone().filter(|finding| finding.is_problem).count() < alarms.len() {
            lines.extend(alarms.iter().flat_map(|alarm| causes::lines(self.model, alarm, width)));
        }
        lines.extend(findings.flat_map(|finding| self.finding(finding, width)));

        let is_estimated = self.track.unread_since().is_some_and(|since| !since.is_exact);
        if is_estimated && let Some(gap) = report.and_then(|report| report.time_gap.as_ref()) {
            lines.extend(wrap(theme.dim(format!("the lag in time is a lower bound: {gap}")), width, 2));
        }
        lines
    }

    /// Returns the reason why the group has no verdict, or `None` if it has one.
    fn why_no_verdict(&self) -> Option<(String, Tone)> {
        let Some(report) = self.track.report() else {
            return Some(match &self.track.latest.value.offsets {
                Err(gap) => (format!("the offsets are unknown: {gap}"), Tone::Warn),
                Ok(_) => ("not recorded for this moment".to_owned(), Tone::Dim),
            });
        };
        let is_measuring = report.verdict == GroupVerdict::Measuring;
        is_measuring.then(|| ("measuring: a verdict needs the time of a few commits".to_owned(), Tone::Dim))
    }

    fn verdict_without_findings(&self) -> (&'static str, Tone) {
        let is_outdated = self.model.cluster_state().group_age(self.id).is_some();
        if is_outdated {
            ("no problems were found at that time", Tone::Dim)
        } else if self.track.report().is_some_and(|report| report.verdict == GroupVerdict::Unknown) {
            ("no problems in what could be read", Tone::Plain)
        } else {
            ("no problems found", Tone::Good)
        }
    }

    fn finding(&self, finding: &ReportedFinding, width: u16) -> Vec<Line<'static>> {
        let theme = self.theme;
        let has_alarm = groups::alarms(self.model.cluster_state(), self.id).next().is_some();
        let title = match finding.is_problem && has_alarm {
            true => theme.span(format!("{}{TIE}!", finding.what), Tone::Warn),
            false => theme.span(format!("note: {}", finding.what), Tone::Note),
        };
        let mut lines = wrap(title, width, 2);
        lines.extend(
            finding.evidence.iter().flat_map(|text| wrap(theme.plain(format!("  {text}")), width, 4)),
        );
        let arrow = theme.span(format!("  {} ", theme.symbols().arrow), Part::Key);
        lines.extend(wrap(
            arrow + theme.dim(crate::cli_equivalent::in_advice(self.model, &finding.advice)),
            width,
            4,
        ));
        lines
    }

    /// Draws the explanation, the partitions and the members in one scrolling pane.
    fn draw_stacked(&self, frame: &mut Frame<'_>, area: Rect) {
        let theme = self.theme;
        let tables = GroupTables::of(self.model, self.id, self.track);
        let inner = area.inner(PANE_MARGIN);
        let mut lines = [self.explanation(inner.width), tables.lag_by_topic(inner.width)].concat();
        let height = usize::from(inner.height);

        // Each table has a title and headings, unless it is empty.
        let length = |rows: usize| if rows == 0 { 0 } else { rows + 2 };
        let total =
            lines.len() + GroupTable::ALL.map(|table| length(tables.len(table))).iter().sum::<usize>();
        let top = self.model.detail_top.min(total.saturating_sub(height));

        let title = if top < lines.len() { "Why?" } else { "Partitions and members" };
        let first_row = lines.len() + 2;
        let remark = if first_row >= top + height { tables.describe_most_lag() } else { Line::default() };
        self.aged(Pane::new(theme, title)).remark(remark).focused(has_focus(self.model)).draw(frame, area);

        for table in GroupTable::ALL {
            let count = tables.len(table);
            if count == 0 && !tables.is_filtered(table) {
                continue;
            }
            lines.push(section(theme, tables.title(table), inner.width));

            // Only visible rows are formatted, and the headings stay above them.
            let first = top.saturating_sub(lines.len()).min(count);
            let end = lines.len() + 1 + count;
            lines.resize(lines.len() + first, Line::default());
            lines.extend(tables.rows(table, first..count.min(first + height)).into_lines(inner.width));
            lines.resize(end, Line::default());
        }
        paragraph(frame, theme, inner, lines, top);
    }

    /// Draws the explanation above the members, and the partitions beside both.
    fn draw_columns(&self, frame: &mut Frame<'_>, area: Rect) {
        let theme = self.theme;
        let tables = GroupTables::of(self.model, self.id, self.track);
        let [left, right] = Layout::horizontal([Constraint::Fill(2), Constraint::Fill(3)]).areas(area);

        let width = left.inner(PANE_MARGIN).width;
        let lines = [self.explanation(width), tables.lag_by_topic(width)].concat();
        let member_rows = tables.len(GroupTable::Members).min(usize::from(left.height / 3)) as u16;
        let members_height = (member_rows + 3).min(left.height);
        let height = (lines.len().min(1_000) as u16 + 2).min(left.height - members_height);
        let inner = self.aged(Pane::new(theme, "Why?")).draw(frame, Rect { height, ..left });
        paragraph(frame, theme, inner, lines, self.model.detail_top);

        for (table, area) in GroupTable::ALL.into_iter().zip([right, below(left, height)]) {
            let count = tables.len(table);
            let pane = Pane::new(theme, tables.title(table));
            let inner = self.aged(pane).focused(has_focus(self.model) && area == right).draw(frame, area);
            let rows = usize::from(inner.height.saturating_sub(1));
            let top = self.model.detail_top.min(count.saturating_sub(rows));
            tables.rows(table, top..count.min(top + rows)).scrolled(top, count).draw(frame, inner);
        }
    }
}
