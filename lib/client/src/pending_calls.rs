//! Calls of a client that are in progress, so that a caller can notice a stall without sending a request.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::time::Instant;

use crate::mutex::locked;

/// Start of a call, and a number that tells calls with the same start apart.
type CallKey = (Instant, u64);

/// Calls in progress, oldest first.
#[derive(Debug, Default)]
pub(crate) struct PendingCalls {
    calls: Arc<Mutex<BTreeSet<CallKey>>>,
    next_number: AtomicU64,
}

/// Call that is in progress until this value is dropped.
#[derive(Debug)]
pub(crate) struct PendingCall {
    calls: Arc<Mutex<BTreeSet<CallKey>>>,
    key: CallKey,
}

impl PendingCalls {
    /// Registers a call that starts now.
    pub(crate) fn begin(&self) -> PendingCall {
        let key = (Instant::now(), self.next_number.fetch_add(1, Ordering::Relaxed));
        locked(&self.calls).insert(key);
        PendingCall { calls: Arc::clone(&self.calls), key }
    }

    /// Returns the age of the oldest call; zero if there is none.
    pub(crate) fn longest_wait(&self) -> Duration {
        locked(&self.calls).first().map_or(Duration::ZERO, |(began, _)| began.elapsed())
    }
}

impl Drop for PendingCall {
    fn drop(&mut self) {
        locked(&self.calls).remove(&self.key);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn only_calls_in_progress_count() {
        let calls = PendingCalls::default();
        let first = calls.begin();
        let simultaneous = calls.begin();
        tokio::time::advance(Duration::from_secs(3)).await;
        let later = calls.begin();
        tokio::time::advance(Duration::from_secs(1)).await;

        let waits = [first, simultaneous, later].map(|_call| calls.longest_wait().as_secs());
        assert_eq!(waits, [4, 4, 1]);
        assert_eq!(calls.longest_wait(), Duration::ZERO);
    }
}
