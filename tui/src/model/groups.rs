//! Table of groups. A row is the index of the group in the order of ids.

use std::time::Duration;

use kr_client::health::{LagSample, Pace};

use crate::snapshot::{Group, Time};
use crate::theme::Tone;

use super::cluster_state::{ClusterState, GroupTrack};
use super::measure::Measure;
use super::table::{Column, Entity, Field, RowId, Table};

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
    Column::text("group", "GROUP", 18, |cluster_state, row| {
        Field::maybe_text(group_of(cluster_state, row).map(|group| &*group.id), "-")
    })
    .growing()
    .named()
    .ordered(|row| row.0)
    .about("group id"),
    Column::text("type", "TYPE", 8, |cluster_state, row| {
        Field::maybe_text(group_of(cluster_state, row).and_then(|group| group.group_type.as_deref()), "?")
    })
    .ranked(3)
    .about("classic, consumer (KIP-848), share or streams"),
    Column::text("state", "STATE", 8, |cluster_state, row| {
        let told = track(cluster_state, row).map(|track| &*track.latest.value.state);
        Field::maybe_text(told.or_else(|| group_of(cluster_state, row)?.state.as_deref()), "?")
    })
    .toned(|cluster_state, row| match group_of(cluster_state, row).and_then(|group| group.state.as_deref()) {
        Some("Stable") => Tone::Good,
        Some("Empty") => Tone::Dim,
        Some("Dead") => Tone::Bad,
        _ => Tone::Warn,
    })
    .about("state reported by its coordinator"),
    Column::number("members", "MEMBERS", 7, |cluster_state, row| {
        Field::maybe(track(cluster_state, row).map(|track| track.latest.value.members.len() as i64), "-")
    })
    .about("number of members"),
    Column::number("epoch", "EPOCH", 6, |cluster_state, row| {
        Field::maybe(track(cluster_state, row).and_then(|track| track.latest.value.epoch).map(i64::from), "-")
    })
    .ranked(2)
    .about("group epoch (KIP-848) or generation"),
    Column::number("target", "TARGET", 6, |cluster_state, row| {
        Field::maybe(
            track(cluster_state, row).and_then(|track| track.latest.value.assignment_epoch).map(i64::from),
            "-",
        )
    })
    .ranked(4)
    .about("epoch of the target assignment (KIP-848)"),
    Column::number("lag", "LAG", 7, |cluster_state, row| {
        let total = track(cluster_state, row).map(GroupTrack::total).unwrap_or_default();
        Field::maybe(total.exact(), if total.at_least().is_some() { "unknown" } else { "-" })
    })
    .about("records that it has not read; unknown while a partition has no committed offset or no leader"),
    Column::number("eta", "ETA", 8, |cluster_state, row| {
        track(cluster_state, row).map_or(Field::Missing("-"), |track| match catch_up(track) {
            CatchUp::Done => Field::Span(Duration::ZERO),
            CatchUp::In(span) => Field::Span(span),
            CatchUp::Never => Field::Missing("never"),
            CatchUp::Steady | CatchUp::Unknown => Field::Missing("-"),
        })
    })
    .measured(Measure::Seconds)
    .ranked(1)
    .about("time until it has caught up at the current rate"),
    Column::text("trend", "TREND", 8, |cluster_state, row| {
        Field::maybe_text(track(cluster_state, row).and_then(trend).map(Trend::word), "-")
    })
    .toned(|cluster_state, row| match track(cluster_state, row).and_then(trend) {
        Some(Trend::Rising) => Tone::Warn,
        Some(Trend::Falling) => Tone::Good,
        _ => Tone::Plain,
    })
    .ranked(1)
    .about("direction of the lag: rising, falling or steady"),
    Column::number("coordinator", "COORD", 6, |cluster_state, row| {
        Field::maybe(group_of(cluster_state, row).map(|group| group.coordinator.0.into()), "-")
    })
    .ranked(5)
    .about("broker that coordinates it"),
];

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
    /// The group does not catch up, because its lag grows.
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
        (Some(lag), Some(Trend::Falling), Some(rate)) if rate < 0.0 => {
            Duration::try_from_secs_f64(lag as f64 / -rate).map_or(CatchUp::Steady, CatchUp::In)
        }
        (Some(_), Some(Trend::Rising), _) => CatchUp::Never,
        (Some(_), Some(_), _) => CatchUp::Steady,
        _ => CatchUp::Unknown,
    }
}

/// Number of samples from which even a small trend counts, because random changes rarely have the same direction for so
/// long.
const TREND_SAMPLES: usize = 6;

/// Returns the direction of the lag, or `None` with fewer than three samples.
///
/// The lag of a group that keeps up is steady, although it varies between two commits. Otherwise the lag rises if the
/// group clearly falls behind, or if many newer samples are above all older ones. It falls if they are all below.
pub fn trend(track: &GroupTrack) -> Option<Trend> {
    let samples = samples(track);
    let pace = Pace::of(&samples).filter(|_| samples.len() >= 3)?;
    let (older, newer) = samples.split_at(samples.len() / 2);
    let range = |samples: &[LagSample]| {
        let lags = samples.iter().map(|sample| sample.lag);
        lags.clone().min().zip(lags.max())
    };
    let ((low, high), (new_low, new_high)) = range(older).zip(range(newer))?;
    let was_behind = Pace::of(&samples[..=older.len()]) != Some(Pace::KeepsUp);
    Some(match pace {
        _ if new_high < low && was_behind => Trend::Falling,
        Pace::FallsBehind => Trend::Rising,
        Pace::Behind if new_low > high && samples.len() >= TREND_SAMPLES => Trend::Rising,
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
        GroupTrack { latest: ObservedValue::new(detail, Time(0), Source::Groups), lag, ends }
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
    fn outdated_lag_is_not_shown() {
        let mut cluster_state = ClusterState::default();
        cluster_state.group_details.insert("billing".into(), track(&[7], 1));
        assert!(cluster_state.group_track("billing").is_some());
        cluster_state.tick(Time(200_000));
        assert_eq!(cluster_state.group_track("billing"), None);
    }

    #[test]
    fn falling_lag_has_an_estimated_end() {
        assert_eq!(catch_up(&track(&[4_000, 3_000, 2_000], 10)), CatchUp::In(Duration::from_secs(10)));
        assert_eq!(catch_up(&track(&[4_000, 0], 10)), CatchUp::Done);
    }
}
