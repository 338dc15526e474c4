//! Finding about clients that repeat Metadata requests at a high rate.
//!
//! Only repetitions count. A client that asks for many different topics, or many instances that start at the same time,
//! make no mistake. The first request after an error does not count either, because a leader may have moved, and
//! neither do the first ones after the client has changed topics.

use std::collections::VecDeque;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::time::Duration;

use kr_text::duration::show_duration;
use kr_wire::time::Now;

use super::report::{ClientFinding, FindingKind};
use super::windows::{Burst, Threshold};

/// Repetitions that make a finding.
const REPETITIONS: Threshold = Threshold { count: 30, within: Duration::from_secs(10) };
/// Number of different requests to remember for a connection.
const REMEMBERED: usize = 16;
/// Repetitions that do not count on a new connection, because a client that starts waits for its topics.
const FREE_REPETITIONS: u8 = 3;

/// Recent Metadata requests of one connection.
#[derive(Debug, Default)]
pub(super) struct AskedMetadata {
    hashes: VecDeque<u64>,
    repetitions: u8,
    /// Number of changes of topics that the client had requested at the last Metadata request.
    topic_changes: u64,
}

/// Repeated Metadata requests of one client.
#[derive(Debug, Default)]
pub(super) struct MetadataRepetitions {
    burst: Burst,
    /// Number of failed requests of the client at its last Metadata request.
    failed_requests: u64,
    /// Number of requests that create, delete or extend topics.
    pub(super) topic_changes: u64,
}

impl MetadataRepetitions {
    /// Counts a request with this encoded body. `failed_requests` is the client's total so far.
    pub(super) fn add(&mut self, body: &[u8], asked: &mut AskedMetadata, failed_requests: u64, now: Now) {
        let follows_error = std::mem::replace(&mut self.failed_requests, failed_requests) < failed_requests;
        if asked.topic_changes != self.topic_changes {
            *asked = AskedMetadata { topic_changes: self.topic_changes, ..AskedMetadata::default() };
        }
        let hash = BuildHasherDefault::<DefaultHasher>::default().hash_one(body);
        if !asked.hashes.contains(&hash) {
            asked.hashes.truncate(REMEMBERED - 1);
            asked.hashes.push_front(hash);
        } else if asked.repetitions < FREE_REPETITIONS {
            asked.repetitions += 1;
        } else if !follows_error {
            self.burst.add(now, REPETITIONS);
        }
    }

    pub(super) fn finding(&self) -> Option<ClientFinding> {
        self.burst.peak().map(|peak| ClientFinding {
            id: FindingKind::MetadataFlood,
            evidence: format!(
                "repeated its Metadata requests {} times in {}",
                peak.count,
                show_duration(peak.span)
            ),
            advice: "many such clients overload the brokers; keep the results of topic lookups, \
                     and leave metadata.max.age.ms and retry.backoff.ms at their defaults"
                .to_owned(),
            last_seen_ms: peak.last.wall_ms,
        })
    }
}
