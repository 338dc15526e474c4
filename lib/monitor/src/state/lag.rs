//! Lag of a group over time: its trend, and the time until the group has caught up.

use std::time::Duration;

use kr_health::{GroupVerdict, LagSample, Pace, Since};

use super::{GroupTrack, SAMPLE_INTERVAL};
use crate::snapshot::Time;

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
    const SAMPLES_MIN: usize = 3;

    let samples = samples(track);
    // There are no samples while the lag of a partition is unknown.
    let last = samples.last()?;
    let is_current = track.latest.as_of.since(Time(last.at_ms)) < SAMPLE_INTERVAL;
    if !is_current || samples.len() < SAMPLES_MIN {
        return None;
    }

    let pace = Pace::of(&samples)?;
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

#[cfg(test)]
mod tests {
    use kr_client::admin::TopicPartition;
    use kr_wire::ids::{Offset, PartitionId};

    use super::*;
    use crate::snapshot::{GroupDetail, GroupOffset, ObservedValue, Source};
    use crate::state::ClusterState;
    use crate::state::samples::Samples;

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
