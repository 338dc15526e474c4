//! Table of the clients of a cluster, connected or not, with their rates and findings.
//!
//! The table is always on, so counting a request must be cheap: it decodes only the APIs that a finding
//! needs. Each finding has its own file with its thresholds. All memory is bounded.

mod client;
mod commits;
pub(crate) mod error_kinds;
mod errors;
mod metadata;
mod producing;
mod rebalances;
pub(crate) mod report;
#[cfg(test)]
mod tests;
mod windows;

use std::collections::BTreeMap;
use std::time::Duration;

use kr_node::{ConnId, RequestCounts, ServedRequest};
use kr_wire::api::ApiKey;
use kr_wire::ids::NodeId;
use kr_wire::message::RequestKind;
use kr_wire::time::{Mono, Now};

use self::client::{ClientIdentity, ClientStats};
use self::commits::CommitRun;
use self::metadata::AskedMetadata;
use self::producing::{ConnWrites, SINGLE_USE_PRODUCERS};
use self::rebalances::{MemberEvent, Membership, Rebalances};
use self::report::ClientList;
use self::windows::Amounts;

/// Number of clients from which disconnected ones are removed. The limits of the nodes bound the connected ones.
const MAX_CLIENTS: usize = 1000;
/// Number of clients to remove at once, so that a flood of new clients does not sort the table each time.
const CLIENTS_TO_FORGET: usize = 100;
/// Maximum number of characters to keep of a text from a client.
const MAX_TEXT_CHARS: usize = 256;

/// Connection with its node.
type ConnKey = (NodeId, ConnId);

/// Key of a client in the table.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct ClientNumber(u64);

/// Open connection.
#[derive(Debug, Default)]
struct ClientConn {
    opened: Mono,
    /// `None` until the library and the user are known.
    client: Option<ClientNumber>,
    /// API keys of the requests until then.
    early_requests: Vec<i16>,
    software: Option<(String, String)>,
    written: ConnWrites,
    commits: CommitRun,
    metadata: AskedMetadata,
    /// Group for which the connection carries heartbeats.
    group: Option<String>,
}

/// Maximum number of requests before a connection is assigned to a client. A login needs five.
const MAX_EARLY_REQUESTS: usize = 8;

/// Clients of all nodes of a cluster.
#[derive(Debug, Default)]
pub struct ClientTable {
    conns: BTreeMap<ConnKey, ClientConn>,
    /// Boxed, because ascending keys leave the nodes of a map half empty.
    clients: BTreeMap<ClientNumber, Box<ClientStats>>,
    numbers: BTreeMap<ClientIdentity, ClientNumber>,
    next_number: u64,
    rebalances: Rebalances,
    forgotten: u64,
}

impl ClientTable {
    /// Counts a request that has ended at `now`, and passes it to the findings that concern its API.
    pub fn add(&mut self, node: NodeId, served: &ServedRequest, now: Now) {
        let key = (node, served.conn);
        let Some(number) = self.client_of(key, served) else { return };
        let (Some(conn), Some(client)) = (self.conns.get_mut(&key), self.clients.get_mut(&number)) else {
            return;
        };

        let mut amounts = Amounts {
            requests: 1,
            records: 0,
            bytes_in: served.request_bytes as u64,
            bytes_out: served.response_bytes() as u64,
        };
        let mut member_event = None;
        match ApiKey::try_from(served.header.api_key) {
            Ok(ApiKey::Produce) => amounts.records = client.producing.add(served, &mut conn.written, now),
            Ok(ApiKey::Metadata) => {
                client.metadata.add(&served.request, &mut conn.metadata, client.errors.failed_requests, now);
            }
            Ok(ApiKey::CreateTopics | ApiKey::DeleteTopics | ApiKey::CreatePartitions)
                if !served.has_failed() =>
            {
                client.metadata.topic_changes += 1;
            }
            Ok(
                ApiKey::OffsetCommit
                | ApiKey::JoinGroup
                | ApiKey::SyncGroup
                | ApiKey::Heartbeat
                | ApiKey::LeaveGroup
                | ApiKey::ConsumerGroupHeartbeat
                | ApiKey::StreamsGroupHeartbeat,
            ) => match served.decoded_request() {
                Some(RequestKind::OffsetCommit(commit)) if !served.has_failed() => {
                    client.commits.add(&commit, &mut conn.commits, now);
                }
                // A failed commit can show that its member was removed from the group.
                request => member_event = request.and_then(|request| MemberEvent::of(&request, served)),
            },
            _ => {}
        }

        client.last_seen = now;
        client.rates.add(now.mono, amounts);
        client.errors.add(served, now);
        *client.requests.entry(served.header.api_key).or_default() += 1;
        if let Some(event) = member_event {
            conn.group = (event.membership == Membership::Alive).then(|| event.group.clone());
            self.member_event(key, number, event, now);
        }
    }

    /// Adds Produce and Fetch requests that a node has only counted.
    pub fn add_counts(&mut self, node: NodeId, conn: ConnId, counts: &RequestCounts, now: Now) {
        let Some(conn) = self.conns.get_mut(&(node, conn)) else { return };
        let Some(client) = conn.client.and_then(|number| self.clients.get_mut(&number)) else { return };
        let RequestCounts { produces, fetches, records, request_bytes, response_bytes, .. } = *counts;
        for (api, count) in [(ApiKey::Produce, produces), (ApiKey::Fetch, fetches)] {
            if count > 0 {
                *client.requests.entry(api as i16).or_default() += count;
            }
            let failures = counts.failures.iter().filter(|(api_key, _)| *api_key == api as i16);
            if count > failures.count() as u64 {
                client.errors.add_counted_success(api as i16);
            }
        }
        client.last_seen = now;
        let requests = produces + fetches;
        client
            .rates
            .add(now.mono, Amounts { requests, records, bytes_in: request_bytes, bytes_out: response_bytes });
        client.producing.add_records(records, &mut conn.written, now);
        for (api_key, codes) in &counts.failures {
            client.errors.add_codes(*api_key, codes, now);
        }
    }

    /// Removes a connection. `is_by_client` is false if the node has closed it.
    pub fn disconnected(&mut self, node: NodeId, conn: ConnId, is_by_client: bool, now: Now) {
        let key = (node, conn);
        let Some(ClientConn { client: Some(number), opened, written, group, .. }) = self.conns.remove(&key)
        else {
            return;
        };
        let Some(client) = self.clients.get_mut(&number) else { return };
        client.connections -= 1;
        client.last_seen = now;
        if is_by_client {
            client.producing.closed(written, opened, now);
            if let Some(group) = group {
                self.member_event(
                    key,
                    number,
                    MemberEvent { group, membership: Membership::Left, reason: None, subscription: None },
                    now,
                );
            }
        }
        self.merge_series(number, now);
    }

    /// Records that a group is made to rebalance, so that its members are not blamed.
    pub fn rebalance_forced(&mut self, group: &str, now: Now) {
        self.rebalances.forced(&shortened(group), now.mono);
    }

    /// Returns the clients that are connected or were so within `since`, with their findings in that time.
    pub fn list(&self, since: Duration, now: Now) -> ClientList {
        let since_ms = now.wall_ms.saturating_sub(i64::try_from(since.as_millis()).unwrap_or(i64::MAX));
        let clients = self.numbers.values().filter_map(|number| self.clients.get(number));
        let recent = clients.filter(|client| client.connections > 0 || client.last_seen.wall_ms >= since_ms);
        ClientList {
            clients: recent.map(|client| client.report(since_ms, now)).collect(),
            forgotten: self.forgotten,
        }
    }

    /// Removes the disconnected clients, and the counters and findings of the others.
    pub fn reset(&mut self, now: Now) {
        self.clients.retain(|_, client| client.connections > 0);
        self.numbers.retain(|_, number| self.clients.contains_key(number));
        for client in self.clients.values_mut() {
            **client = ClientStats {
                connections: client.connections,
                ..ClientStats::new(client.identity.clone(), now)
            };
        }
        self.conns.values_mut().for_each(|conn| conn.commits = CommitRun::default());
        (self.rebalances, self.forgotten) = (Rebalances::default(), 0);
    }

    /// Returns the client of a request. Returns `None` while its connection negotiates versions and logs in, because its
    /// identity is not complete yet. These early requests are counted when the connection is assigned to a client.
    fn client_of(&mut self, key: ConnKey, served: &ServedRequest) -> Option<ClientNumber> {
        let conn = self
            .conns
            .entry(key)
            .or_insert_with(|| ClientConn { opened: served.received.mono, ..ClientConn::default() });
        if conn.client.is_some() {
            return conn.client;
        }

        let api = ApiKey::try_from(served.header.api_key);
        if api == Ok(ApiKey::ApiVersions)
            && let Some(RequestKind::ApiVersions(request)) = served.decoded_request()
            && !request.client_software_name.is_empty()
        {
            conn.software =
                Some((shortened(&request.client_software_name), shortened(&request.client_software_version)));
        }

        let is_early =
            matches!(api, Ok(ApiKey::ApiVersions | ApiKey::SaslHandshake | ApiKey::SaslAuthenticate));
        if is_early && !errors::has_problem(served) && conn.early_requests.len() < MAX_EARLY_REQUESTS {
            conn.early_requests.push(served.header.api_key);
            return None;
        }

        let identity = ClientIdentity {
            client_id: shortened(served.header.client_id.as_deref().unwrap_or_default()),
            software: conn.software.take(),
            user: served.user.as_deref().map(shortened),
            host: served.address.ip().to_canonical(),
        };
        let early_requests = std::mem::take(&mut conn.early_requests);
        let number = self.number_of(identity, served.received);
        self.conns.get_mut(&key)?.client = Some(number);

        let client = self.clients.get_mut(&number)?;
        client.connections += 1;
        client.rates.add(
            served.received.mono,
            Amounts { requests: early_requests.len() as u64, ..Amounts::default() },
        );
        for api_key in early_requests {
            *client.requests.entry(api_key).or_default() += 1;
        }
        Some(number)
    }

    /// Finds or adds a client.
    fn number_of(&mut self, identity: ClientIdentity, now: Now) -> ClientNumber {
        if let Some(number) = self.numbers.get(&identity) {
            return *number;
        }
        if self.clients.len() >= MAX_CLIENTS {
            self.forget_oldest();
        }
        let number = ClientNumber(self.next_number);
        self.next_number += 1;
        self.numbers.insert(identity.clone(), number);
        self.clients.insert(number, Box::new(ClientStats::new(identity, now)));
        number
    }

    /// Removes the oldest disconnected clients. Those with findings stay longest.
    fn forget_oldest(&mut self) {
        let gone = self.clients.iter().filter(|(_, client)| client.connections == 0);
        let mut gone: Vec<_> = gone
            .map(|(number, client)| (client.findings().next().is_some(), client.last_seen.mono, *number))
            .collect();
        gone.sort_unstable();
        for (.., number) in gone.into_iter().take(CLIENTS_TO_FORGET) {
            self.remove(number);
            self.forgotten += 1;
        }
    }

    fn remove(&mut self, number: ClientNumber) -> Option<ClientStats> {
        let client = self.clients.remove(&number)?;
        self.numbers.remove(&client.identity);
        Some(*client)
    }

    fn member_event(&mut self, key: ConnKey, number: ClientNumber, event: MemberEvent, now: Now) {
        let group = event.group.clone();
        let is_own = |other| self.conns.get(&other).is_some_and(|conn| conn.client == Some(number));
        let Some(finding) = self.rebalances.add(event, key, is_own, now) else { return };
        // If each new member has another client id, only the last one keeps the finding.
        let previous =
            self.rebalances.blame(&group, number).and_then(|previous| self.clients.get_mut(&previous));
        if let Some(previous) = previous.filter(|previous| previous.connections == 0) {
            previous.rebalance_loop = None;
        }
        if let Some(client) = self.clients.get_mut(&number) {
            client.rebalance_loop = Some(finding);
        }
    }

    /// Merges a series of producers with numbered ids, such as Java's `producer-1`, if the application creates one for
    /// each record. Only the series of the client `number` is examined. The merged client has an id such as `producer-*`.
    fn merge_series(&mut self, number: ClientNumber, now: Now) {
        let Some(client) = self.clients.get(&number) else { return };
        let Some(topic) = client.producing.last_single_use_topic() else { return };

        // A single use is a producer that connects, sends one record to the topic and disconnects.
        let recent_uses = |client: &ClientStats| client.producing.recent_single_uses(topic, now.mono);
        let is_single_use = |client: &ClientStats| client.connections == 0 && recent_uses(client) > 0;
        if !is_single_use(client) {
            return;
        }
        let Some(series) = client.identity.series() else { return };

        let mut members = Vec::new();
        let mut total_uses = 0;
        for (number, client) in self.clients.iter().filter(|(_, client)| is_single_use(client)) {
            if client.identity == series {
                // This is the result of an earlier merge, which stays in the table.
                total_uses += recent_uses(client);
            } else if client.identity.series().as_ref() == Some(&series) {
                total_uses += recent_uses(client);
                members.push(*number);
            }
        }
        if total_uses < SINGLE_USE_PRODUCERS.count {
            return;
        }

        let members: Vec<ClientStats> =
            members.into_iter().filter_map(|number| self.remove(number)).collect();
        let number = self.number_of(series, now);
        if let Some(merged) = self.clients.get_mut(&number) {
            for member in &members {
                merged.absorb(member, now);
            }
        }
    }
}

/// Returns the start of a text from a client.
fn shortened(text: &str) -> String {
    text.chars().take(MAX_TEXT_CHARS).collect()
}
