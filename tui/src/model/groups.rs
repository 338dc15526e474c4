//! Table of groups. A row is the index of the group in the order of ids.

use std::time::Duration;

use kr_client::admin::TotalLag;
use kr_client::health::{GroupVerdict, LagSample, Pace, Since};

use crate::snapshot::{Group, Time};
use crate::theme::Tone;

use super::cluster_state::{ClusterState, GroupTrack, SAMPLE_INTERVAL};
use super::measure::Measure;
use super::table::{Column, Entity, Field, RowId, Table};

/// Lag in time from which a group without progress is an alarm.
const STALLED_AFTER: Duration = Duration::from_secs(120);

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
    .about("verdict of `kr group explain`: caught up, working, slow, stuck, blocked, rebalancing or dead"),
    Column::number("members", "MEMBERS", 7, |cluster_state, row| {
        Field::maybe(track(cluster_state, row).map(|track| track.latest.value.members.len() as i64), "-")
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
    .aged(|cluster_state, row| cluster_state.group_age(&group_of(cluster_state, row)?.id))
    .about(
        "records that it has not read; a lower bound while a partition has no committed offset or no leader",
    ),
    Column::number("behind", "BEHIND", 7, |cluster_state, row| {
        let behind = |track: &GroupTrack| time_lag(track.unread_since()?, track.latest.as_of);
        track(cluster_state, row).and_then(behind).map_or(Field::Missing("-"), Field::Span)
    })
    .bounded(|cluster_state, row| {
        track(cluster_state, row).and_then(GroupTrack::unread_since).is_some_and(|since| !since.is_exact)
    })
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
    .ranked(7)
    .about("broker that coordinates it"),
];

/// Verdict about a group as the screen shows it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct GroupStatus {
    /// Label. Problems have a mark, so that colour is not needed.
    pub word: &'static str,
    /// Severity.
    pub tone: Tone,
    /// Position in a sorted list; the worst status has the highest.
    pub rank: u8,
}

/// Returns the verdict about a group, or `None` without a current report.
pub fn status(cluster_state: &ClusterState, id: &str) -> Option<GroupStatus> {
    let verdict = match cluster_state.stuck_rebalance(id) {
        Some(_) => GroupVerdict::Stuck,
        None => cluster_state.group_track(id)?.report()?.verdict,
    };
    let (rank, word, tone) = match verdict {
        GroupVerdict::Stuck => (9, "stuck !!", Tone::Bad),
        GroupVerdict::Blocked => (8, "blocked !!", Tone::Bad),
        GroupVerdict::Slow => (7, "slow !", Tone::Warn),
        GroupVerdict::Dead => (6, "dead !", Tone::Warn),
        GroupVerdict::Rebalancing => (5, verdict.name(), Tone::Note),
        GroupVerdict::Unknown => (4, verdict.name(), Tone::Plain),
        GroupVerdict::Measuring => (3, verdict.name(), Tone::Dim),
        GroupVerdict::Working => (2, verdict.name(), Tone::Good),
        GroupVerdict::CaughtUp => (1, verdict.name(), Tone::Good),
        GroupVerdict::Empty => (0, verdict.name(), Tone::Dim),
    };
    Some(GroupStatus { word, tone, rank })
}

/// Returns the groups that have been stuck or blocked for so long that rare commits do not explain it. Stuck rebalances
/// have an alarm of their own.
pub fn stalled(cluster_state: &ClusterState) -> impl Iterator<Item = &str> {
    let is_stalled = |track: &GroupTrack| {
        matches!(verdict(track), Some(GroupVerdict::Stuck | GroupVerdict::Blocked))
            && track.unread_since().and_then(|since| time_lag(since, track.latest.as_of))
                >= Some(STALLED_AFTER)
    };
    let ids = cluster_state.group_details.keys().map(|id| &**id);
    ids.filter(move |id| cluster_state.group_track(id).is_some_and(is_stalled))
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

/// Returns the time since a start, in whole seconds. `None` for a lower bound of zero, which says nothing.
pub fn time_lag(since: Since, now: Time) -> Option<Duration> {
    let seconds = now.since(Time(since.at_ms)).as_secs();
    (since.is_exact || seconds > 0).then_some(Duration::from_secs(seconds))
}

kr_text::named_enum! {
    /// Direction in which the lag of a group changes.
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub enum Trend {
        /// The lag grows.
        Rising = "rising",
        /// The lag shrinks.
        Falling = "falling",
        /// The lag stays about the same, or varies with writes and commits.
        Steady = "steady",
    }

    /// Returns the word on the screen.
    pub fn word;
}

/// Estimate of when a group will have caught up.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CatchUp {
    /// The group has caught up.
    Done,
    /// The group catches up after this time if the trend continues.
    In(Duration),
    /// The group does not catch up, because its lag grows or it makes no progress.
    Never,
    /// The lag neither clearly grows nor shrinks, so there is no estimate.
    Steady,
    /// There are not enough samples.
    Unknown,
}

/// Estimates when a group will have caught up.
pub fn catch_up(track: &GroupTrack) -> CatchUp {
    match (track.total().exact(), trend(track), track.lag.rate()) {
        (Some(0), ..) => CatchUp::Done,
        // Other partitions may catch up, but not the one that makes no progress.
        _ if matches!(
            verdict(track),
            Some(GroupVerdict::Stuck | GroupVerdict::Blocked | GroupVerdict::Dead)
        ) =>
        {
            CatchUp::Never
        }
        (Some(lag), Some(Trend::Falling), Some(rate)) if rate < 0.0 => {
            Duration::try_from_secs_f64(lag as f64 / -rate).map_or(CatchUp::Steady, CatchUp::In)
        }
        (Some(_), Some(Trend::Rising), _) => CatchUp::Never,
        (Some(_), Some(_), _) => CatchUp::Steady,
        _ => CatchUp::Unknown,
    }
}

/// Default of `commit.interval.ms` in Kafka Streams, with some slack.
const STREAMS_COMMIT_INTERVAL: Duration = Duration::from_secs(35);

/// Number of samples from which even a small trend counts, because random changes rarely have the same direction for so
/// long.
const TREND_SAMPLES: usize = 6;

/// Returns the direction of the lag, or `None` with fewer than three samples.
///
/// The lag of a group that keeps up is steady, although it varies between two commits. Otherwise the lag rises if the
/// group clearly falls behind, or if many newer samples are above all older ones. It falls if they are all below.
pub fn trend(track: &GroupTrack) -> Option<Trend> {
    let samples = samples(track);
    // There are no samples while the lag of a partition is unknown.
    samples.last().filter(|last| track.latest.as_of.since(Time(last.at_ms)) < SAMPLE_INTERVAL)?;
    let pace = Pace::of(&samples).filter(|_| samples.len() >= 3)?;
    let (older, newer) = samples.split_at(samples.len() / 2);
    let range = |samples: &[LagSample]| {
        let lags = samples.iter().map(|sample| sample.lag);
        lags.clone().min().zip(lags.max())
    };
    let ((low, high), (new_low, new_high)) = range(older).zip(range(newer))?;
    let was_behind = Pace::of(&samples[..=older.len()]) != Some(Pace::KeepsUp);
    Some(match pace {
        _ if awaits_streams_commit(track) => Trend::Steady,
        _ if new_high < low && was_behind => Trend::Falling,
        Pace::FallsBehind => Trend::Rising,
        Pace::Behind if new_low > high && samples.len() >= TREND_SAMPLES => Trend::Rising,
        _ if verdict(track) == Some(GroupVerdict::Slow) && new_high > high => Trend::Rising,
        Pace::Behind | Pace::KeepsUp => Trend::Steady,
    })
}

/// Returns the newest samples of the lag, each with the log end offsets of its time.
fn samples(track: &GroupTrack) -> Vec<LagSample> {
    let sample = |(at, lag): (Time, i64)| {
        let (_, end) = track.ends.points.iter().rfind(|(time, _)| *time == at)?;
        Some(LagSample { at_ms: at.0, lag, end: *end })
    };
    track.lag.newest().filter_map(sample).collect()
}

/// Returns true if the lag of a Kafka Streams group is younger than the interval of its commits.
fn awaits_streams_commit(track: &GroupTrack) -> bool {
    let behind = track
        .unread_since()
        .filter(|since| since.is_exact)
        .and_then(|since| time_lag(since, track.latest.as_of));
    track.report().is_some_and(|report| &*report.group_type == "streams")
        && behind.is_some_and(|behind| behind < STREAMS_COMMIT_INTERVAL)
}

fn verdict(track: &GroupTrack) -> Option<GroupVerdict> {
    track.report().map(|report| report.verdict)
}

fn state(cluster_state: &ClusterState, row: RowId) -> Option<&str> {
    cluster_state.group_state(&group_of(cluster_state, row)?.id)
}

/// Returns the last known lag, even if it is outdated.
fn last_total(cluster_state: &ClusterState, row: RowId) -> TotalLag {
    let track = group_of(cluster_state, row).and_then(|group| cluster_state.group_details.get(&group.id));
    track.map(GroupTrack::total).unwrap_or_default()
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

#[cfg(test)]
mod tests {
    use kr_client::admin::TopicPartition;
    use kr_wire::ids::{Offset, PartitionId};

    use super::*;
    use crate::model::samples::Samples;
    use crate::snapshot::{GroupDetail, GroupOffset, ObservedValue, Source};

    /// Creates a group whose lag and log end offsets were measured every five seconds.
    fn track(lags: &[i64], written_per_second: i64) -> GroupTrack {
        let detail = GroupDetail {
            id: "billing".into(),
            state: "Stable".into(),
            assignor: None,
            epoch: None,
            assignment_epoch: None,
            members: Vec::new(),
            offsets: Ok(vec![GroupOffset {
                topic_partition: TopicPartition::new("orders", PartitionId(0)),
                committed: Some(Offset(1_000)),
                end: Ok(Offset(1_000 + lags[lags.len() - 1])),
            }]),
        };
        let (mut lag, mut ends) = (Samples::default(), Samples::default());
        for (second, value) in (0..).step_by(5).zip(lags) {
            lag.push(Time(second * 1_000), *value);
            ends.push(Time(second * 1_000), 1_000_000 + second * written_per_second);
        }
        let latest = ObservedValue::new(detail, Time((lags.len() as i64 - 1) * 5_000), Source::Groups);
        GroupTrack { latest, lag, ends, analysis: Default::default() }
    }

    #[test]
    fn small_constant_growth_is_rising_at_any_lag() {
        let growing = |from: i64, count: i64| (0..count).map(|look| from + look * 100).collect::<Vec<_>>();
        // At 20 records per second, a group that does not read. At 3,000, one that reads too slowly.
        assert_eq!(trend(&track(&growing(50_000, 3), 20)), Some(Trend::Rising));
        assert_eq!(trend(&track(&growing(50_000, 10), 3_000)), Some(Trend::Rising));
        assert_eq!(catch_up(&track(&growing(50_000, 10), 3_000)), CatchUp::Never);
    }

    #[test]
    fn lag_between_two_commits_is_steady() {
        let healthy = [0, 480, 120, 300, 20, 450, 90, 400, 10, 380];
        for count in 3..=healthy.len() {
            assert_eq!(trend(&track(&healthy[..count], 100)), Some(Trend::Steady), "{count}");
        }
        assert_eq!(catch_up(&track(&[50; 10], 100)), CatchUp::Steady);
        assert_eq!(trend(&track(&[7, 9], 100)), None);
    }

    /// Polls and commits have almost the same interval, so the lag drifts in one direction for a long time.
    #[test]
    fn drifting_lag_of_a_group_that_keeps_up_is_steady() {
        let drift: Vec<i64> = (1..=10).map(|look| look * 40).collect();
        assert_eq!(trend(&track(&drift, 100)), Some(Trend::Steady));
        assert_eq!(trend(&track(&drift.into_iter().rev().collect::<Vec<_>>(), 100)), Some(Trend::Steady));
    }

    #[test]
    fn lag_of_a_group_that_has_just_stopped_is_rising() {
        assert_eq!(trend(&track(&[30, 5, 38, 12, 39, 2, 20, 60, 100, 140], 8)), Some(Trend::Rising));
    }

    #[test]
    fn outdated_details_are_not_current() {
        let mut cluster_state = ClusterState::default();
        cluster_state.group_details.insert("billing".into(), track(&[7], 1));
        assert!(cluster_state.group_track("billing").is_some());
        cluster_state.tick(Time(200_000));
        assert_eq!(cluster_state.group_track("billing"), None);
    }

    #[test]
    fn trend_ends_when_the_lag_becomes_unknown() {
        let mut track = track(&[4_000, 3_000, 2_000], 10);
        assert_eq!(trend(&track), Some(Trend::Falling));
        track.latest.as_of.0 += 5_000;
        assert_eq!(trend(&track), None);
    }

    #[test]
    fn falling_lag_has_an_estimated_end() {
        assert_eq!(catch_up(&track(&[4_000, 3_000, 2_000], 10)), CatchUp::In(Duration::from_secs(10)));
        assert_eq!(catch_up(&track(&[4_000, 0], 10)), CatchUp::Done);
    }
}
