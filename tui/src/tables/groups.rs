//! Table of groups. A row is the index of the group in the order of ids.

use std::cmp::Reverse;
use std::time::Duration;

use kr_client::admin::TotalLag;
use kr_health::{Cause, CauseKind, GroupSummary, GroupVerdict, Since};
use kr_monitor::snapshot::{Group, Time};
use kr_monitor::state::age::DETAILS_CURRENT;
use kr_monitor::state::lag::{CatchUp, Trend, catch_up, time_lag, trend};
use kr_monitor::state::{ClusterState, GroupTrack};

use super::measure::Measure;
use super::{Column, Entity, Field, RowId, Table};
use crate::theme::Tone;

/// Table of groups.
pub static GROUPS: Table = Table {
    columns: COLUMNS,
    rows: |cluster_state| (0..all(cluster_state).len() as u64).map(RowId).collect(),
    entity: |cluster_state, row| group_of(cluster_state, row).map(|group| Entity::Group(group.id.clone())),
    row: |cluster_state, entity| match entity {
        Entity::Group(id) => all(cluster_state)
            .binary_search_by(|group| group.id.cmp(id))
            .ok()
            .map(|index| RowId(index as u64)),
        _ => None,
    },
    fold: None,
    topic: None,
    sort: None,
};

const COLUMNS: &[Column] = &[
    Column::text("group", "GROUP", 12, |cluster_state, row| {
        Field::maybe_text(group_of(cluster_state, row).map(|group| &*group.id), "-")
    })
    .growing()
    .named()
    .ordered(|row| row.0)
    .about("group id"),
    Column::text("type", "TYPE", 8, |cluster_state, row| {
        Field::maybe_text(group_of(cluster_state, row).and_then(|group| group.group_type.as_deref()), "?")
    })
    .ranked(4)
    .about("classic, consumer (KIP-848), share or streams"),
    Column::text("state", "STATE", 8, |cluster_state, row| Field::maybe_text(state(cluster_state, row), "?"))
        .toned(|cluster_state, row| state(cluster_state, row).map_or(Tone::Dim, state_tone))
        .aged(|cluster_state, row| {
            cluster_state.group_list_age().filter(|_| track(cluster_state, row).is_none())
        })
        .about("state reported by its coordinator"),
    Column::text("status", "STATUS", 9, |cluster_state, row| {
        let status = group_of(cluster_state, row).and_then(|group| status(cluster_state, &group.id));
        status.map_or(Field::Missing("-"), |status| Field::Ranked(status.rank, status.word))
    })
    .toned(|cluster_state, row| {
        let status = group_of(cluster_state, row).and_then(|group| status(cluster_state, &group.id));
        status.map_or(Tone::Plain, |status| status.tone)
    })
    .labelled(|cluster_state, row| Some(status(cluster_state, &group_of(cluster_state, row)?.id)?.label()))
    .with_synonyms(&[("stopped", "dead !"), ("stopped", "dead")])
    .about("an alarm such as late, or else caught up, working, slow, stuck, blocked, rebalancing or stopped"),
    Column::number("members", "MEMBERS", 7, |cluster_state, row| {
        let members = track(cluster_state, row).map(|track| track.latest.value.members.len());
        Field::maybe(
            members.or_else(|| Some(summary(cluster_state, row)?.members)).map(|count| count as i64),
            "-",
        )
    })
    .ranked(2)
    .about("number of members"),
    Column::number("epoch", "EPOCH", 6, |cluster_state, row| {
        Field::maybe(track(cluster_state, row).and_then(|track| track.latest.value.epoch).map(i64::from), "-")
    })
    .ranked(6)
    .about("group epoch (KIP-848) or generation"),
    Column::number("target", "TARGET", 6, |cluster_state, row| {
        Field::maybe(
            track(cluster_state, row).and_then(|track| track.latest.value.assignment_epoch).map(i64::from),
            "-",
        )
    })
    .ranked(8)
    .about("epoch of the target assignment (KIP-848)"),
    Column::number("lag", "LAG", 7, |cluster_state, row| {
        let total = last_total(cluster_state, row);
        let known = total.exact().or(total.at_least().filter(|lag| *lag > 0));
        Field::maybe(known, if total.at_least().is_some() { "unknown" } else { "-" })
    })
    .bounded(|cluster_state, row| last_total(cluster_state, row).exact().is_none())
    .aged(lag_age)
    .about(
        "records that it has not read; a lower bound while a partition has no committed offset or no leader",
    ),
    Column::number("behind", "BEHIND", 7, |cluster_state, row| {
        let behind = unread_since(cluster_state, row).and_then(|(since, at)| time_lag(since, at));
        behind.map_or(Field::Missing("-"), Field::Span)
    })
    .bounded(|cluster_state, row| unread_since(cluster_state, row).is_some_and(|(since, _)| !since.is_exact))
    .measured(Measure::Seconds)
    .ranked(1)
    .about("lag in time: the age of the oldest unread record"),
    Column::number("eta", "ETA", 8, |cluster_state, row| {
        track(cluster_state, row).map_or(Field::Missing("-"), |track| match catch_up(track) {
            CatchUp::Done => Field::Span(Duration::ZERO),
            CatchUp::In(span) => Field::Span(span),
            CatchUp::Never => Field::Missing("never"),
            CatchUp::Steady | CatchUp::Unknown => Field::Missing("-"),
        })
    })
    .measured(Measure::Seconds)
    .ranked(5)
    .about("time until it has caught up at the current rate"),
    Column::text("trend", "TREND", 8, |cluster_state, row| {
        Field::maybe_text(track(cluster_state, row).and_then(trend).map(Trend::word), "-")
    })
    .toned(|cluster_state, row| match track(cluster_state, row).and_then(trend) {
        Some(Trend::Rising) => Tone::Warn,
        Some(Trend::Falling) => Tone::Good,
        _ => Tone::Plain,
    })
    .ranked(3)
    .about("direction of the lag: rising, falling or steady"),
    Column::number("coordinator", "COORD", 6, |cluster_state, row| {
        Field::maybe(group_of(cluster_state, row).map(|group| group.coordinator.0.into()), "-")
    })
    .measured(Measure::NodeId)
    .ranked(7)
    .about("broker that coordinates it"),
];

/// Number of groups without problems whose lags are compared for the few rows of the overview.
const COMPARED_MAX: usize = 500;
/// Lag below which groups keep the order of their ids.
const SMALL_LAG: i64 = 100;

/// Sort key of a group, with the most important field first.
#[derive(Default, PartialEq, Eq, PartialOrd, Ord)]
struct Urgency {
    alarm_rank: Option<u8>,
    is_held_up: bool,
    is_lag_rising: bool,
    /// Order of magnitude, so that rows do not swap places with every poll.
    lag_magnitude: Option<u32>,
    is_rebalancing: bool,
}

/// Returns up to `room` groups, worst first. Similar groups are in the order of their ids.
pub fn worst_first(cluster_state: &ClusterState, room: usize) -> Vec<RowId> {
    let competes = |index: &usize| *index < room.max(COMPARED_MAX) || !cluster_state.is_group_calm(*index);
    let mut rows: Vec<RowId> =
        (0..all(cluster_state).len()).filter(competes).map(|index| RowId(index as u64)).collect();
    rows.sort_by_cached_key(|row| Reverse(urgency(cluster_state, *row)));
    rows.truncate(room);
    rows
}

fn urgency(cluster_state: &ClusterState, row: RowId) -> Urgency {
    let lag = last_total(cluster_state, row).at_least().unwrap_or(0);
    let lag_magnitude = (lag / SMALL_LAG).checked_ilog10();
    let Some(group) = group_of(cluster_state, row).filter(|_| !cluster_state.is_group_calm(row.0 as usize))
    else {
        return Urgency { lag_magnitude, ..Urgency::default() };
    };

    let verdict = verdict(cluster_state, &group.id).unwrap_or(GroupVerdict::Unknown);
    Urgency {
        alarm_rank: alarm_kind(cluster_state, &group.id).map(|kind| status_with_alarm(kind, verdict).rank),
        is_held_up: matches!(verdict, GroupVerdict::Stuck | GroupVerdict::Blocked | GroupVerdict::Slow),
        is_lag_rising: matches!(track(cluster_state, row).and_then(trend), Some(Trend::Rising)),
        lag_magnitude,
        is_rebalancing: state(cluster_state, row).is_some_and(|state| !matches!(state, "Stable" | "Empty")),
    }
}

/// Verdict about a group as the screen shows it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct GroupStatus {
    /// Word in exports and filters.
    pub word: &'static str,
    /// Word on the screen: the alarm, or else the verdict.
    name: &'static str,
    /// Severity.
    pub tone: Tone,
    /// Position in a sorted list; the worst status has the highest.
    pub rank: u8,
    is_alarm: bool,
}

impl GroupStatus {
    /// Returns the label on the screen. Alarms have a mark, so that colour is not needed.
    pub fn label(self) -> String {
        let mark = if self.is_alarm { " !" } else { "" };
        format!("{}{mark}", self.name)
    }
}

/// Returns the alarms that lie in a group.
pub fn alarms<'a>(cluster_state: &'a ClusterState, id: &'a str) -> impl Iterator<Item = &'a Cause> {
    cluster_state
        .alarms()
        .iter()
        .filter(move |cause| cause.kind.is_of_group() && cause.scope.groups.contains(id))
}

/// Returns the kind of a group's first alarm.
fn alarm_kind(cluster_state: &ClusterState, id: &str) -> Option<CauseKind> {
    // The summary saves a search through all alarms for each row.
    let Some(summary) = cluster_state.group_summary(id) else {
        return alarms(cluster_state, id).next().map(|cause| cause.kind);
    };
    summary.problems().find(|problem| problem.is_alarm).map(|problem| problem.kind)
}

fn verdict(cluster_state: &ClusterState, id: &str) -> Option<GroupVerdict> {
    Some(match (cluster_state.stuck_rebalance(id), cluster_state.group_summary(id)) {
        (Some(_), _) => GroupVerdict::Stuck,
        (None, Some(summary)) => summary.verdict,
        (None, None) => cluster_state.group_track(id)?.report()?.verdict,
    })
}

fn status_with_alarm(kind: CauseKind, verdict: GroupVerdict) -> GroupStatus {
    let name = match kind {
        CauseKind::LateGroup => "late",
        CauseKind::LostRecords => "lost",
        CauseKind::ExpiringRecords => "expiring",
        // Recordings of earlier releases have other alarms.
        _ => verdict.label(),
    };
    let (rank, word) = match verdict {
        GroupVerdict::Stuck => (10, "stuck !!"),
        GroupVerdict::Blocked => (9, "blocked !!"),
        GroupVerdict::Slow => (8, "slow !"),
        GroupVerdict::Dead => (7, "dead !"),
        _ => (6, verdict.name()),
    };
    GroupStatus { word, name, tone: Tone::Warn, rank, is_alarm: true }
}

/// Returns the status of a group, or `None` without an alarm or a current report.
pub fn status(cluster_state: &ClusterState, id: &str) -> Option<GroupStatus> {
    let verdict = verdict(cluster_state, id);
    if let Some(kind) = alarm_kind(cluster_state, id) {
        return Some(status_with_alarm(kind, verdict.unwrap_or(GroupVerdict::Unknown)));
    }

    let verdict = verdict?;
    let (rank, tone) = match verdict {
        GroupVerdict::Stuck | GroupVerdict::Blocked => (5, Tone::Warn),
        GroupVerdict::Slow | GroupVerdict::Dead | GroupVerdict::Rebalancing => (5, Tone::Note),
        GroupVerdict::Unknown => (4, Tone::Plain),
        GroupVerdict::Measuring => (3, Tone::Dim),
        GroupVerdict::Working => (2, Tone::Good),
        GroupVerdict::CaughtUp => (1, Tone::Good),
        GroupVerdict::Empty => (0, Tone::Dim),
    };
    Some(GroupStatus { word: verdict.name(), name: verdict.label(), tone, rank, is_alarm: false })
}

/// Returns the tone of a state that a coordinator reports. Only the status says whether a stable group is healthy.
pub fn state_tone(state: &str) -> Tone {
    match state {
        "Stable" => Tone::Plain,
        "Empty" => Tone::Dim,
        "Dead" => Tone::Bad,
        _ => Tone::Warn,
    }
}

fn state(cluster_state: &ClusterState, row: RowId) -> Option<&str> {
    cluster_state.group_state(&group_of(cluster_state, row)?.id)
}

/// Returns the last known lag, even if it is outdated.
fn last_total(cluster_state: &ClusterState, row: RowId) -> TotalLag {
    let track = group_of(cluster_state, row).and_then(|group| cluster_state.group_details.get(&group.id));
    summary(cluster_state, row)
        .map(GroupSummary::lag)
        .or_else(|| track.map(GroupTrack::total))
        .unwrap_or_default()
}

fn lag_age(cluster_state: &ClusterState, row: RowId) -> Option<Duration> {
    match summary(cluster_state, row) {
        Some(summary) => cluster_state.outdated(Time(summary.at_ms), DETAILS_CURRENT),
        None => cluster_state.group_age(&group_of(cluster_state, row)?.id),
    }
}

/// Returns the time of the oldest unread record, and that of its measurement.
fn unread_since(cluster_state: &ClusterState, row: RowId) -> Option<(Since, Time)> {
    match summary(cluster_state, row) {
        Some(summary) => Some((summary.unread_since()?, Time(summary.at_ms))),
        None => track(cluster_state, row).and_then(|track| Some((track.unread_since()?, track.latest.as_of))),
    }
}

fn summary(cluster_state: &ClusterState, row: RowId) -> Option<&GroupSummary> {
    Some(cluster_state.group_summary(&group_of(cluster_state, row)?.id)?)
}

fn all(cluster_state: &ClusterState) -> &[Group] {
    cluster_state.groups.as_ref().map_or(&[], |seen| &seen.value.0)
}

fn group_of(cluster_state: &ClusterState, row: RowId) -> Option<&Group> {
    all(cluster_state).get(row.0 as usize)
}

fn track(cluster_state: &ClusterState, row: RowId) -> Option<&GroupTrack> {
    cluster_state.group_track(&group_of(cluster_state, row)?.id)
}
