//! Common deadline for all calls of a client.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use tokio::time::Instant;

/// Minimum time for a response. Without any time, even a response that has already arrived would be ignored.
const MIN_WAIT: Duration = Duration::from_millis(1);

/// Deadline for all calls together, shared by all clones. Without it, each call has only its own timeout.
#[derive(Clone, Debug, Default)]
pub struct Deadline(Arc<Mutex<Option<Instant>>>);

impl Deadline {
    /// Creates a deadline after this time. If it is too far away to be represented, there is none.
    pub fn after(wait: Duration) -> Self {
        Self(Arc::new(Mutex::new(Instant::now().checked_add(wait))))
    }

    /// Returns the time until the deadline; zero if it has passed.
    pub fn left(&self) -> Option<Duration> {
        let end = *self.0.lock().unwrap_or_else(PoisonError::into_inner);
        end.map(|end| end.saturating_duration_since(Instant::now()))
    }

    /// Limits a duration to the remaining time.
    pub fn limit(&self, wait: Duration) -> Duration {
        self.left().map_or(wait, |left| wait.min(left.max(MIN_WAIT)))
    }

    /// Limits a duration to half of the remaining time.
    pub fn limit_to_half(&self, wait: Duration) -> Duration {
        self.left().map_or(wait, |left| wait.min(left / 2))
    }

    /// Postpones the deadline by time that was not spent waiting for the cluster.
    pub fn extend(&self, by: Duration) {
        let mut end = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        *end = end.and_then(|end| end.checked_add(by));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_are_limited_to_the_remaining_time() {
        let (none, passed) = (Deadline::default(), Deadline::after(Duration::ZERO));
        let minute = Duration::from_secs(60);
        assert_eq!((none.limit(minute), none.left()), (minute, None));
        assert_eq!((passed.limit(minute), passed.left()), (MIN_WAIT, Some(Duration::ZERO)));
        passed.clone().extend(minute * 2);
        assert_eq!(passed.limit(minute), minute);
    }
}
