//! Displayed time and scale of the timeline. This module only stores which time is wanted; the recording provides the
//! state of the cluster at that time.

use std::collections::BTreeSet;
use std::time::Duration;

use kr_monitor::recording::playback::{PlaybackPosition, RecordingStatus};
use kr_monitor::snapshot::Time;

use super::Model;

/// Time spans of the timeline, in seconds.
const SPANS: [u64; 7] = [600, 1_800, 3_600, 21_600, 86_400, 604_800, 2_592_000];

/// Position in time.
#[derive(Clone, Debug, Default)]
pub struct Playback {
    /// Displayed or requested time; absent while the screen is live.
    pub moment: Option<PlaybackPosition>,
    /// Times marked by the user.
    pub bookmarks: BTreeSet<Time>,
    /// Replay speed as a multiple of the original; `None` for a live cluster. During a replay, the live state is the
    /// end of the recording.
    pub replay: Option<f64>,
    /// True if the recording is playing.
    pub is_playing: bool,
    /// State of the recording of this session.
    pub recording: RecordingStatus,
}

/// Time scale of the timeline. The newest column is at the right.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Scale {
    /// End of the last column.
    pub end: Time,
    /// Time span of all columns.
    pub span: Duration,
    /// Number of columns.
    pub columns: usize,
}

impl Scale {
    /// Returns the shortest scale that includes the displayed time and the newest event.
    pub fn of(model: &Model, columns: usize) -> Self {
        let cluster = &model.live;
        let newest = cluster.events.back().map_or(cluster.now, |event| event.when.latest());
        let shown = model.playback.moment.map_or(cluster.now, |moment| moment.at);
        let wanted = cluster.now.since(newest.min(shown)).as_secs();
        let seconds = SPANS.into_iter().find(|seconds| *seconds > wanted).unwrap_or(SPANS[0]);
        Self { end: cluster.now, span: Duration::from_secs(seconds), columns: columns.max(1) }
    }

    /// Returns the time span of a column in milliseconds.
    pub fn step_ms(&self) -> i64 {
        let span = i64::try_from(self.span.as_millis()).unwrap_or(i64::MAX);
        (span / i64::try_from(self.columns).unwrap_or(i64::MAX)).max(1)
    }

    /// Returns the column of a time, or `None` if it is before the first column.
    pub fn column(&self, at: Time) -> Option<usize> {
        let back = usize::try_from((self.end.0 - at.0).max(0) / self.step_ms()).ok()?;
        self.columns.checked_sub(back + 1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn columns_are_counted_back_from_the_end() {
        let scale = Scale { end: Time(600_000), span: Duration::from_secs(600), columns: 60 };
        assert_eq!(scale.step_ms(), 10_000);
        let column = |at| scale.column(Time(at));
        assert_eq!((column(600_000), column(590_001), column(590_000)), (Some(59), Some(59), Some(58)));
        assert_eq!((column(1), column(0), column(-1)), (Some(0), None, None));
    }
}
