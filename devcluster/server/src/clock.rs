//! Clocks of the operating system, converted to the `Now` that the deterministic crates use.
//!
//! All nodes of a process share one monotonic clock, so that their times can be compared. While a [`StallWatch`] asks
//! for it, that clock leaves out the time in which the process did not run.

use std::sync::{LazyLock, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant, SystemTime};

use kr_wire::time::{Mono, Now};

/// Longest time between two readings of a watched clock in a process that runs. The rest of a longer one is a stall.
const LONGEST_GAP: Duration = Duration::from_millis(200);

static TIMELINE: LazyLock<Mutex<Timeline>> = LazyLock::new(|| Mutex::new(Timeline::new(Instant::now())));

/// State of the monotonic clock.
#[derive(Debug)]
struct Timeline {
    /// Time of the operating system at which the clock showed zero. A stall that is left out moves it.
    origin: Instant,
    last_reading: Instant,
    /// Total time of all stalls.
    stalled: Duration,
    /// Number of watches that leave stalls out.
    skippers: usize,
}

impl Timeline {
    fn new(now: Instant) -> Self {
        Self { origin: now, last_reading: now, stalled: Duration::ZERO, skippers: 0 }
    }

    fn read(&mut self, now: Instant) -> Mono {
        let stall = now.saturating_duration_since(self.last_reading).saturating_sub(LONGEST_GAP);
        self.last_reading = now;
        self.stalled += stall;
        if self.skippers > 0 {
            self.origin += stall;
        }
        Mono::default() + now.saturating_duration_since(self.origin)
    }
}

fn timeline() -> MutexGuard<'static, Timeline> {
    // The values are valid even after another thread has panicked.
    TIMELINE.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Reads the monotonic and the wall clock.
#[derive(Clone, Copy, Debug)]
pub struct Clock;

impl Clock {
    /// Returns the current time.
    pub fn now() -> Now {
        let wall = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
        // The time is taken under the lock, so that the readings are in order.
        let mono = timeline().read(Instant::now());
        Now { mono, wall_ms: wall.as_millis() as i64 }
    }

    /// Converts a deadline to the time of the operating system.
    pub(crate) fn instant(deadline: Mono) -> Instant {
        // If the platform cannot represent the deadline, use one day from now. The loop then checks again.
        const DAY: Duration = Duration::from_secs(86_400);
        let after = deadline - Mono::default();
        timeline().origin.checked_add(after).unwrap_or_else(|| Instant::now() + DAY)
    }
}

/// Detects the time in which the process does not run. Its owner must poll it at every [`StallWatch::INTERVAL`].
#[derive(Debug)]
pub struct StallWatch {
    skips: bool,
    reported: Duration,
}

impl StallWatch {
    /// Maximum interval between two polls.
    pub const INTERVAL: Duration = Duration::from_millis(100);

    /// Starts to watch. With `skips`, [`Clock`] leaves stalls out until this value is dropped.
    pub fn new(skips: bool) -> Self {
        let mut timeline = timeline();
        timeline.read(Instant::now());
        timeline.skippers += usize::from(skips);
        Self { skips, reported: timeline.stalled }
    }

    /// Returns the time for which the process has stalled since the last poll, if it has.
    pub fn poll(&mut self) -> Option<Duration> {
        let mut timeline = timeline();
        timeline.read(Instant::now());
        let stalled = timeline.stalled - std::mem::replace(&mut self.reported, timeline.stalled);
        (!stalled.is_zero()).then(|| stalled + Self::INTERVAL)
    }
}

impl Drop for StallWatch {
    fn drop(&mut self) {
        timeline().skippers -= usize::from(self.skips);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stall_is_left_out_only_on_request() {
        for (skippers, expected_ms) in [(0, [100, 3100, 3250]), (1, [100, 300, 450])] {
            let start = Instant::now();
            let mut timeline = Timeline { skippers, ..Timeline::new(start) };
            let shown = [100, 3100, 3250].map(|ms| timeline.read(start + Duration::from_millis(ms)).0 / 1000);
            assert_eq!((shown, timeline.stalled), (expected_ms, Duration::from_millis(2800)));
        }
    }
}
