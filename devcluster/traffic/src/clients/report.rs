//! Clients and findings as `kr dev clients` prints them.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Clients of a cluster.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct ClientList {
    /// Clients in the order of their ids.
    pub clients: Vec<ClientReport>,
    /// Number of disconnected clients that were removed because the table was full.
    pub forgotten: u64,
}

/// All connections with the same client id, software, user and host.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct ClientReport {
    /// `client.id`. It ends in `*` for a series of short-lived producers with numbered ids.
    pub client_id: String,
    /// Name of the client library; null if the client did not send it.
    pub software_name: Option<String>,
    /// Version of the client library.
    pub software_version: Option<String>,
    /// Name of the user; null without a login.
    pub user: Option<String>,
    /// IP address of the client.
    pub host: String,
    /// Number of open connections; 0 if the client has disconnected.
    pub connections: u64,
    /// Time of the first request, in milliseconds since 1970.
    pub first_seen_ms: i64,
    /// Time of the last request or disconnection, in milliseconds since 1970.
    pub last_seen_ms: i64,
    /// Number of requests per API.
    pub requests: BTreeMap<String, u64>,
    /// Number of requests with an error, without those that are part of normal operation.
    pub failed_requests: u64,
    /// Number of records in its Produce requests, including retries.
    pub produced_records: u64,
    /// Requests per second. All rates cover the last 10 seconds in which the client was connected.
    pub requests_per_second: f64,
    /// Produced records per second.
    pub records_per_second: f64,
    /// Bytes of requests per second.
    pub bytes_in_per_second: f64,
    /// Bytes of responses per second.
    pub bytes_out_per_second: f64,
    /// Mistakes that the requests of the client show.
    pub findings: Vec<ClientFinding>,
}

/// Mistake of a client.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ClientFinding {
    /// Kind of mistake.
    pub id: FindingKind,
    /// Requests that show the mistake.
    pub evidence: String,
    /// Consequence of the mistake, and the change that corrects it.
    pub advice: String,
    /// Time of the last occurrence, in milliseconds since 1970.
    pub last_seen_ms: i64,
}

kr_text::named_enum! {
    /// Kind of mistake of a client.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
    #[serde(rename_all = "kebab-case")]
    pub enum FindingKind {
        /// A new producer is created for each record.
        ProducerPerRecord = "producer-per-record",
        /// Offsets are committed after each record.
        CommitPerRecord = "commit-per-record",
        /// Records are produced with `acks=0`.
        NoAcks = "no-acks",
        /// Records are produced without idempotence.
        NoIdempotence = "no-idempotence",
        /// A group rebalances again and again.
        RebalanceLoop = "rebalance-loop",
        /// The same Metadata request is repeated at a high rate.
        MetadataFlood = "metadata-flood",
        /// The client keeps receiving the same error.
        RepeatedError = "repeated-error",
    }

    /// Returns the id of the finding.
    pub fn name;
}
