//! Quota of one client, as requests carry it until they are answered.

use std::time::Duration;

use kr_wire::message::ResponseKind;

use super::meter::Rate;

/// Resource that a quota limits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum QuotaKind {
    /// Bytes of Produce requests.
    Produce,
    /// Bytes of fetched records.
    Fetch,
    /// Time spent on requests, in hundredths of a second.
    RequestTime,
    /// Partitions that are created or deleted.
    Mutations,
}

impl QuotaKind {
    pub(super) fn key(self) -> &'static str {
        match self {
            Self::Produce => "producer_byte_rate",
            Self::Fetch => "consumer_byte_rate",
            Self::RequestTime => "request_percentage",
            Self::Mutations => "controller_mutation_rate",
        }
    }
}

/// Quota that the requests of an API are charged to, in addition to their time.
#[derive(Clone, Copy)]
pub(crate) enum Charge {
    /// Only the time is charged, or the handler charges the rest.
    Time,
    /// The size of the request counts as produced bytes.
    RequestBytes,
    /// The size of the records in the response counts as fetched bytes.
    ResponseBytes(RecordBytes),
    /// Created and deleted partitions count as mutations. The number is the first version of the API with the error
    /// THROTTLING_QUOTA_EXCEEDED.
    Mutations(i16),
}

/// Function that returns the size of the records in a response.
pub(crate) type RecordBytes = fn(&ResponseKind) -> usize;

/// Clients that share a meter. A name is `None` if the quota applies regardless of it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct MeterKey {
    pub(super) kind: QuotaKind,
    pub(super) user: Option<String>,
    pub(super) client_id: Option<String>,
}

/// Quota that applies to the sender of a request.
#[derive(Clone, Debug)]
pub(crate) struct ClientQuota {
    pub(super) key: MeterKey,
    pub(super) rate: Rate,
}

/// Quota state of an unanswered request.
#[derive(Clone, Debug, Default)]
pub(crate) struct RequestQuota {
    /// Throttle time from the charges on arrival.
    pub(crate) throttle_time: Duration,
    /// Quota for the records in the response, with the function that measures them.
    pub(crate) for_response: Option<Box<(ClientQuota, RecordBytes)>>,
}
