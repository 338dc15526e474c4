//! Counts of the Produce and Fetch requests of a connection.
//!
//! A report for each of them would slow down the hot path. Without a trace, a node therefore reports them one by one only
//! until one has succeeded, which shows the settings of the client. It then counts them until one fails.

use kr_wire::api::ApiKey;
use kr_wire::error_code::ErrorCode;

/// Requests of a connection that were only counted.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RequestCounts {
    /// Number of Produce requests.
    pub produces: u64,
    /// Number of Fetch requests.
    pub fetches: u64,
    /// Number of records in the Produce requests.
    pub records: u64,
    /// Size of the requests.
    pub request_bytes: u64,
    /// Size of the responses.
    pub response_bytes: u64,
    /// API key and error codes of each request that has failed.
    pub failures: Vec<(i16, Vec<ErrorCode>)>,
}

/// Counting on one connection.
#[derive(Debug, Default)]
pub(crate) struct Counter {
    /// True if the requests of the API are counted.
    counts_produces: bool,
    counts_fetches: bool,
    /// True if a request was ever counted.
    pub(crate) is_used: bool,
    /// Counts since the last report.
    pub(crate) counts: Option<RequestCounts>,
}

const PRODUCE: i16 = ApiKey::Produce as i16;
const FETCH: i16 = ApiKey::Fetch as i16;

impl Counter {
    /// Returns true if requests of an API are only counted.
    pub(crate) fn covers(&self, api_key: i16) -> bool {
        api_key == PRODUCE && self.counts_produces || api_key == FETCH && self.counts_fetches
    }

    /// Notes the result of a request, which decides if the next one of its API is only counted.
    pub(crate) fn ended(&mut self, api_key: i16, is_success: bool) {
        match api_key {
            PRODUCE => self.counts_produces = is_success,
            FETCH => self.counts_fetches = is_success,
            _ => {}
        }
    }
}
