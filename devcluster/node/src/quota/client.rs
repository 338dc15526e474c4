//! Quota of one client, as requests carry it until they are answered.

use std::time::Duration;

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
    /// Quota for the records in the response to ShareFetch.
    pub(crate) share_fetch: Option<Box<ClientQuota>>,
}
