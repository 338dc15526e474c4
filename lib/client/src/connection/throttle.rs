//! Throttle times of a connection (KIP-219).
//!
//! If a client exceeds a quota, the broker responds at once, names a throttle time, and reads nothing from the
//! connection until that time is over. The client therefore pauses, and does not count the time as silence.

use std::future::Future;
use std::pin::pin;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use kr_wire::api::ApiKey;
use tokio::time::{Instant, sleep, timeout};

use crate::options::Deadline;

/// Longest throttle time of Produce and Fetch that is honoured, as a multiple of the timeout of a call: an hour by
/// default. Byte rates have no upper bound for it. For all other APIs, the limit is the timeout of a call.
const RECORDS_FACTOR: u32 = 120;

/// Longest throttle time that the protocol can express.
const LONGEST: Duration = Duration::from_millis(i32::MAX as u64);

/// End of the throttle time of a connection.
#[derive(Debug)]
pub(super) struct Throttle {
    /// Timeout of a call. Limits the effect of a wrong throttle time.
    call_timeout: Duration,
    until: Mutex<Option<Instant>>,
}

impl Throttle {
    /// Creates the state of a connection that is not throttled.
    pub fn new(call_timeout: Duration) -> Self {
        Self { call_timeout: call_timeout.min(LONGEST), until: Mutex::default() }
    }

    /// Starts the throttle time of a response. Returns the part of it that is honoured.
    pub fn start(&self, key: i16, time: Duration) -> Duration {
        let has_records =
            matches!(ApiKey::try_from(key), Ok(ApiKey::Produce | ApiKey::Fetch | ApiKey::ShareFetch));
        let time = time.min(self.call_timeout * if has_records { RECORDS_FACTOR } else { 1 });
        let mut until = self.until.lock().unwrap_or_else(PoisonError::into_inner);
        *until = (*until).max(Some(Instant::now() + time));
        time
    }

    fn until(&self) -> Option<Instant> {
        *self.until.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Waits for the end of the throttle time, at most for the timeout of a call. A request that is sent earlier waits
    /// in the socket, where the end of the connection is noticed.
    pub async fn pause(&self, deadline: &Deadline) {
        let left = self.until().and_then(|until| until.checked_duration_since(Instant::now()));
        if let Some(left) = left {
            sleep(deadline.limit(left.min(self.call_timeout))).await;
        }
    }

    /// Returns the result of a future, or `None` if it is not complete `wait` after the call and after the end of the
    /// throttle time, or at the deadline.
    pub async fn timeout<T>(
        &self,
        wait: Duration,
        deadline: &Deadline,
        future: impl Future<Output = T>,
    ) -> Option<T> {
        let mut future = pin!(future);
        let mut left = wait;
        loop {
            if let Ok(output) = timeout(deadline.limit(left), &mut future).await {
                return Some(output);
            }
            left = self.until()?.checked_add(wait)?.checked_duration_since(Instant::now())?;
            if deadline.left() == Some(Duration::ZERO) {
                return None;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const WAIT: Duration = Duration::from_millis(1);

    #[tokio::test]
    async fn response_may_take_as_long_as_the_throttle_time() {
        let (throttle, deadline) = (Throttle::new(Duration::from_secs(30)), Deadline::default());
        assert_eq!(throttle.timeout(WAIT, &deadline, std::future::pending::<()>()).await, None);
        throttle.start(ApiKey::Fetch as i16, Duration::from_secs(600));
        assert_eq!(throttle.timeout(WAIT, &deadline, sleep(WAIT * 20)).await, Some(()));
        let passed = Deadline::after(Duration::ZERO);
        assert_eq!(throttle.timeout(WAIT, &passed, std::future::pending::<()>()).await, None);
    }

    #[test]
    fn only_records_may_be_throttled_for_longer_than_a_call() {
        let throttle = Throttle::new(Duration::from_secs(30));
        let honoured = |key: ApiKey| throttle.start(key as i16, LONGEST).as_secs();
        assert_eq!([honoured(ApiKey::Metadata), honoured(ApiKey::Produce)], [30, 3600]);
    }
}
