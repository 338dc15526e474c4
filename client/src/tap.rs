//! Reports every request with its receiver, sizes, duration and throttle time to a listener, for example for request
//! budgets or a log of requests.
//!
//! Opening a connection (TLS, SASL) is not reported.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use kr_wire::api::ApiKey;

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

/// Returns the throttle time of a response, for APIs that have it at the start of the response.
pub(crate) fn throttle(key: i16, version: i16, body: &[u8]) -> Option<Duration> {
    let first_version = match ApiKey::try_from(key).ok()? {
        ApiKey::ListOffsets | ApiKey::OffsetForLeaderEpoch => 2,
        ApiKey::Metadata | ApiKey::OffsetFetch => 3,
        ApiKey::Fetch
        | ApiKey::FindCoordinator
        | ApiKey::DescribeGroups
        | ApiKey::ListGroups
        | ApiKey::DescribeLogDirs => 1,
        ApiKey::DescribeConfigs
        | ApiKey::DescribeCluster
        | ApiKey::DescribeTopicPartitions
        | ApiKey::ConsumerGroupDescribe
        | ApiKey::ShareGroupDescribe
        | ApiKey::ListPartitionReassignments
        | ApiKey::FetchSnapshot => 0,
        _ => return None,
    };
    if version < first_version {
        return None;
    }
    let first = i32::from_be_bytes(*body.first_chunk()?);
    u64::try_from(first).ok().filter(|ms| *ms > 0).map(Duration::from_millis)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn throttle_time_is_read_only_if_the_response_starts_with_it() {
        let body = 250_i32.to_be_bytes();
        let metadata = ApiKey::Metadata as i16;
        assert_eq!(throttle(metadata, 9, &body), Some(Duration::from_millis(250)));
        assert_eq!(throttle(metadata, 2, &body), None);
        assert_eq!(throttle(ApiKey::DescribeQuorum as i16, 2, &body), None);
        assert_eq!(throttle(metadata, 9, &0_i32.to_be_bytes()), None);
        assert_eq!(throttle(metadata, 9, &[1]), None);
    }
}
