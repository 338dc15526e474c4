//! Measures the requests of the last second and collects them for the log of requests.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use kr_client::tap::{Exchange, Tap};

/// Maximum number of requests that wait to be shown; more than any budget allows per second.
const WAITING: usize = 4096;

/// Finished requests. The tap of the client adds them, and the poller removes them.
#[derive(Clone, Debug, Default)]
pub struct RequestMeter {
    waiting: Arc<Mutex<Vec<Exchange>>>,
}

impl RequestMeter {
    /// Returns the tap that records the requests of a client.
    pub fn tap(&self) -> Tap {
        let waiting = Arc::clone(&self.waiting);
        Tap::new(move |exchange| {
            let mut waiting = waiting.lock().unwrap_or_else(PoisonError::into_inner);
            if waiting.len() < WAITING {
                waiting.push(exchange);
            }
        })
    }

    /// Returns the requests that ended since the last call.
    pub fn take(&self) -> Vec<Exchange> {
        std::mem::take(&mut *self.waiting.lock().unwrap_or_else(PoisonError::into_inner))
    }
}

/// Totals of some requests.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct RequestTotals {
    /// Number of requests.
    pub requests: u32,
    /// Bytes sent and received.
    pub bytes: u64,
    /// Longest throttle time that a broker requested.
    pub throttled: Duration,
}

impl RequestTotals {
    /// Adds a request to the totals.
    pub fn add(&mut self, exchange: &Exchange) {
        self.requests += 1;
        self.bytes += (exchange.sent_bytes + exchange.received_bytes) as u64;
        self.throttled = self.throttled.max(exchange.throttle.unwrap_or_default());
    }
}
