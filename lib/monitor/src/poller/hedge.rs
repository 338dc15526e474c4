//! Hedged requests: if a broker takes much longer than usual, a second one is asked as well.
//!
//! The usual duration is learned for each kind of request. With a fixed limit, the metadata of a large cluster would
//! always be transferred twice.

use std::future::Future;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use kr_client::{Error, Route};
use kr_wire::ids::NodeId;
use tokio::time::{Instant, timeout};

/// Minimum time without a response after which a second broker is asked.
const DELAY_MIN: Duration = Duration::from_millis(700);

/// Maximum of that time.
const DELAY_MAX: Duration = Duration::from_secs(10);

/// Usual duration of one kind of request. Clones share it. The default expects quick responses.
#[derive(Clone, Debug, Default)]
pub struct Hedge(Arc<Mutex<Duration>>);

impl Hedge {
    /// Creates the hedge of a request whose first response may take this long.
    pub fn expecting(usual: Duration) -> Self {
        Self(Arc::new(Mutex::new(usual)))
    }

    fn usual(&self) -> MutexGuard<'_, Duration> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn delay(&self) -> Duration {
        (*self.usual() * 2).clamp(DELAY_MIN, DELAY_MAX)
    }

    /// Records the duration of a successful request. The estimate rises at once and falls gradually.
    fn record(&self, took: Duration) {
        let mut usual = self.usual();
        *usual = took.max((*usual + took) / 2);
    }

    /// Sends a request to the best broker, and also to the next one if the response is late. Returns the first
    /// response.
    pub async fn ask<'a, T, F>(&self, healthy: &[NodeId], ask: impl Fn(Route<'a>) -> F) -> Result<T, Error>
    where
        F: Future<Output = Result<T, Error>>,
    {
        // Only the request that succeeds is measured, so that a frozen broker does not raise the estimate.
        let ask_nth = |index: usize| {
            let request = ask(healthy.get(index).map_or(Route::Any, |id| Route::Broker(*id)));
            async move {
                let began = Instant::now();
                request.await.inspect(|_| self.record(began.elapsed()))
            }
        };

        let first = ask_nth(0);
        tokio::pin!(first);
        match timeout(self.delay(), &mut first).await {
            Ok(Ok(answer)) => return Ok(answer),
            // If a broker rejects the request, the others would reject it as well.
            Ok(Err(error)) if error.code().is_some() || matches!(error, Error::Unsupported { .. }) => {
                return Err(error);
            }
            Ok(Err(_)) => return ask_nth(1).await,
            Err(_elapsed) => {}
        }

        let second = ask_nth(1);
        tokio::pin!(second);
        tokio::select! {
            answer = &mut first => match answer {
                Ok(answer) => Ok(answer),
                Err(_) => second.await,
            },
            answer = &mut second => match answer {
                Ok(answer) => Ok(answer),
                Err(_) => first.await,
            },
        }
    }
}

/// Hedges of the polls that any broker can answer.
#[derive(Clone, Debug)]
pub(super) struct Hedges {
    pub(super) quorum: Hedge,
    pub(super) all_topics: Hedge,
    pub(super) shown_topics: Hedge,
}

impl Default for Hedges {
    fn default() -> Self {
        // The size of the cluster is unknown until the first response.
        let all_topics = Hedge::expecting(Duration::from_secs(1));
        Self { quorum: Hedge::default(), all_topics, shown_topics: Hedge::default() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn delay_follows_the_usual_duration_within_its_limits() {
        let hedge = Hedge::default();
        let after = |millis| {
            hedge.record(Duration::from_millis(millis));
            hedge.delay().as_millis()
        };
        assert_eq!([5, 900, 900, 100, 100, 60_000].map(after), [700, 1_800, 1_800, 1_000, 700, 10_000]);
    }

    #[tokio::test]
    async fn second_broker_answers_for_a_frozen_one() {
        let ask = |route| async move {
            match route {
                Route::Broker(NodeId(2)) => Ok(2),
                _ => std::future::pending().await,
            }
        };
        assert_eq!(Hedge::default().ask(&[NodeId(1), NodeId(2)], ask).await.unwrap(), 2);
    }
}
