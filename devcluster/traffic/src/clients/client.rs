//! Identity and counters of one client.

use std::collections::BTreeMap;
use std::net::IpAddr;

use kr_wire::time::Now;

use super::commits::Commits;
use super::errors::Errors;
use super::metadata::MetadataRepetitions;
use super::producing::Producing;
use super::report::{ClientFinding, ClientReport};
use super::windows::Rates;
use crate::trace::api_name;

/// Properties that all connections of a client share.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct ClientIdentity {
    pub(super) client_id: String,
    /// Name and version of the library.
    pub(super) software: Option<(String, String)>,
    pub(super) user: Option<String>,
    pub(super) host: IpAddr,
}

impl ClientIdentity {
    /// Returns the identity with `*` in place of the number or UUID at the end of its id, if it has one.
    pub(super) fn series(&self) -> Option<Self> {
        let id = &self.client_id;
        let word_end = id.trim_end_matches(|c: char| c.is_ascii_hexdigit() || c == '-').len();
        let start = word_end + id[word_end..].find(|c: char| c.is_ascii_digit() || c == '-')?;
        let start = start + usize::from(id[start..].starts_with('-'));
        let is_numbered = id[start..].contains(|c: char| c.is_ascii_digit());
        is_numbered.then(|| Self { client_id: format!("{}*", &id[..start]), ..self.clone() })
    }
}

/// Counters of a client.
#[derive(Debug)]
pub(super) struct ClientStats {
    pub(super) identity: ClientIdentity,
    pub(super) connections: u64,
    pub(super) first_seen: Now,
    pub(super) last_seen: Now,
    /// Number of requests by API key.
    pub(super) requests: BTreeMap<i16, u64>,
    pub(super) rates: Rates,
    pub(super) producing: Producing,
    pub(super) commits: Commits,
    pub(super) metadata: MetadataRepetitions,
    pub(super) errors: Errors,
    pub(super) rebalance_loop: Option<ClientFinding>,
}

impl ClientStats {
    pub(super) fn new(identity: ClientIdentity, now: Now) -> Self {
        Self {
            identity,
            connections: 0,
            first_seen: now,
            last_seen: now,
            requests: BTreeMap::new(),
            rates: Rates::default(),
            producing: Producing::default(),
            commits: Commits::default(),
            metadata: MetadataRepetitions::default(),
            errors: Errors::default(),
            rebalance_loop: None,
        }
    }

    /// Adds the counters of a producer that has disconnected.
    pub(super) fn absorb(&mut self, other: &Self, now: Now) {
        if other.first_seen.mono < self.first_seen.mono {
            self.first_seen = other.first_seen;
        }
        self.last_seen = now;
        for (api_key, count) in &other.requests {
            *self.requests.entry(*api_key).or_default() += count;
        }
        self.rates.absorb(&other.rates);
        self.producing.absorb(&other.producing, now);
        self.errors.failed_requests += other.errors.failed_requests;
    }

    pub(super) fn findings(&self) -> impl Iterator<Item = ClientFinding> {
        let others = [self.commits.finding(), self.rebalance_loop.clone(), self.metadata.finding()];
        self.producing.findings().chain(others.into_iter().flatten()).chain(self.errors.findings())
    }

    /// Returns the client with its findings since `since_ms`.
    pub(super) fn report(&self, since_ms: i64, now: Now) -> ClientReport {
        let end = if self.connections > 0 { now } else { self.last_seen };
        let (amounts, seconds) = self.rates.sum(self.first_seen.mono, end.mono);
        let rate = |amount: u64| (amount as f64 / seconds * 10.0).round() / 10.0;
        let ClientIdentity { client_id, software, user, host } = self.identity.clone();
        let (software_name, software_version) = software.unzip();
        let requests =
            self.requests.iter().filter_map(|(key, count)| Some((api_name(*key)?.to_owned(), *count)));
        ClientReport {
            client_id,
            software_name,
            software_version,
            user,
            host: host.to_string(),
            connections: self.connections,
            first_seen_ms: self.first_seen.wall_ms,
            last_seen_ms: self.last_seen.wall_ms,
            requests: requests.collect(),
            failed_requests: self.errors.failed_requests,
            produced_records: self.producing.records,
            requests_per_second: rate(amounts.requests),
            records_per_second: rate(amounts.records),
            bytes_in_per_second: rate(amounts.bytes_in),
            bytes_out_per_second: rate(amounts.bytes_out),
            findings: self.findings().filter(|finding| finding.last_seen_ms >= since_ms).collect(),
        }
    }
}
