//! Retries for partitions that cannot be read, with increasing pauses. The caller is informed if the problem lasts
//! longer than a leader election. The partition is given up after a time limit. Does no I/O.

use std::time::Duration;

use tokio::time::Instant;

use crate::options::Options;
use crate::retry;

/// Time after which the caller is informed. Leader elections are usually faster.
const REPORT_AFTER: Duration = Duration::from_secs(2);

/// Consecutive failures of a partition.
#[derive(Debug, Default)]
pub(super) struct RetryDelay {
    /// Time of the next attempt.
    pub retry_at: Option<Instant>,
    /// Number of failed attempts.
    pub attempt: u32,
    since: Option<Instant>,
    is_reported: bool,
}

/// Result of a failure for the caller.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum FailureOutcome {
    /// Nothing yet. Another attempt follows.
    Again,
    /// Another attempt follows, but the caller should be informed. Returned only once per series of failures.
    Delayed,
    /// The time limit has passed after this duration.
    Over(Duration),
}

impl RetryDelay {
    /// Creates the state of a partition that has been unavailable since then.
    pub fn since(since: Instant) -> Self {
        Self { since: Some(since), ..Self::default() }
    }

    /// Records an attempt without progress that needs no pause. Returns the time since the first one.
    pub fn stalled(&mut self, now: Instant) -> Duration {
        now - *self.since.get_or_insert(now)
    }

    /// Handles a failure and schedules the next attempt. `most` is the time limit, if any.
    pub fn failed(&mut self, options: &Options, most: Option<Duration>, now: Instant) -> FailureOutcome {
        let since = *self.since.get_or_insert(now);
        self.retry_at = Some(now + retry::pause(options, self.attempt, rand::random()));
        self.attempt = self.attempt.saturating_add(1);
        let lasts = now - since;
        match most.filter(|most| lasts >= *most) {
            Some(most) => FailureOutcome::Over(most),
            None if lasts >= REPORT_AFTER && !std::mem::replace(&mut self.is_reported, true) => {
                FailureOutcome::Delayed
            }
            None => FailureOutcome::Again,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the results of a thousand consecutive failures.
    fn outcomes(most: Option<Duration>) -> Vec<FailureOutcome> {
        let (options, mut delay, mut now) = (Options::default(), RetryDelay::default(), Instant::now());
        let mut outcomes = Vec::new();
        for _ in 0..1000 {
            match delay.failed(&options, most, now) {
                FailureOutcome::Again => {}
                outcome => outcomes.push(outcome),
            }
            if matches!(outcomes.last(), Some(FailureOutcome::Over(_))) {
                break;
            }
            now = delay.retry_at.unwrap();
        }
        outcomes
    }

    #[test]
    fn delay_is_reported_once_and_then_the_time_limit() {
        let most = Duration::from_secs(10);
        assert_eq!(outcomes(Some(most)), [FailureOutcome::Delayed, FailureOutcome::Over(most)]);
    }

    #[test]
    fn without_a_limit_retries_never_end() {
        assert_eq!(outcomes(None), [FailureOutcome::Delayed]);
    }
}
