//! Reports every request with its receiver, sizes, duration and throttle time to a listener, for example for request
//! budgets or a log of requests.
//!
//! Opening a connection (TLS, SASL) is not reported.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use crate::options::Address;

/// Request with its result.
#[derive(Clone, Debug)]
pub struct Exchange {
    /// Address of the broker.
    pub address: Address,
    /// API key.
    pub api: i16,
    /// Name of the API.
    pub name: &'static str,
    /// Version of the API.
    pub version: i16,
    /// Size of the request in bytes, including its length field.
    pub sent_bytes: usize,
    /// Size of the response in bytes without its header; 0 if there was none.
    pub received_bytes: usize,
    /// Time until the response or the failure.
    pub took: Duration,
    /// Throttle time because of a quota (KIP-219); `None` if there was none or the API does not report it.
    pub throttle: Option<Duration>,
    /// Reason why there is no response. `None` if there is one, even if it contains an error code.
    pub failure: Option<String>,
}

type Listener = dyn Fn(Exchange) + Send + Sync;

/// Listener for all requests. Clones share the listener, which must return immediately.
#[derive(Clone)]
pub struct Tap(Arc<Listener>);

impl Tap {
    /// Creates a tap that calls a function for each request.
    pub fn new(listener: impl Fn(Exchange) + Send + Sync + 'static) -> Self {
        Self(Arc::new(listener))
    }

    pub(crate) fn notify(&self, exchange: Exchange) {
        (self.0)(exchange);
    }
}

impl fmt::Debug for Tap {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Tap")
    }
}
