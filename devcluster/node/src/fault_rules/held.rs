//! Lasting effects of fault rules on the connections of a node: responses that are delayed, and connections whose
//! requests are dropped.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use kr_log::Piece;
use kr_wire::frame::Frame;
use kr_wire::time::Mono;

use super::effects::Hit;
use super::rule::FaultAction;
use super::rule_set::FaultRules;
use crate::event::ConnId;

/// Response that a rule delays.
#[derive(Debug)]
pub(crate) struct DelayedResponse {
    pub(crate) conn: ConnId,
    /// Index of the request on its connection.
    pub(crate) position: u64,
    pub(crate) frame: Frame<Piece>,
    /// Time at which the response was ready.
    pub(crate) ready_at: Mono,
    /// Ids of the rules that delay it, with their delays.
    pub(crate) delays: Vec<(u64, Duration)>,
}

/// Responses and connections that fault rules hold. The driver limits the number of both.
#[derive(Debug, Default)]
pub(crate) struct Held {
    delayed: BTreeMap<(Mono, ConnId, u64), DelayedResponse>,
    /// Connections that are silenced or about to be closed, with the cause.
    dropping: BTreeMap<ConnId, Hit>,
    /// Times at which silenced connections are closed.
    silence_ends: BTreeSet<(Mono, ConnId)>,
}

impl Held {
    pub(crate) fn next_deadline(&self) -> Option<Mono> {
        let delayed = self.delayed.keys().next().map(|(at, ..)| *at);
        delayed.into_iter().chain(self.silence_ends.first().map(|(at, _)| *at)).min()
    }

    pub(crate) fn delay(&mut self, response: DelayedResponse) {
        let at = response.delays.iter().fold(response.ready_at, |at, (_, delay)| at + *delay);
        self.delayed.insert((at, response.conn, response.position), response);
    }

    /// Drops all further requests of a connection. Kafka also reads no request while it owes a response.
    pub(crate) fn drop_requests(&mut self, conn: ConnId, hit: Hit) {
        self.dropping.insert(conn, hit);
        if matches!(hit.action, FaultAction::Silence)
            && let Some(until) = hit.until
        {
            self.silence_ends.insert((until, conn));
        }
    }

    pub(crate) fn drops_requests(&self, conn: ConnId) -> bool {
        self.dropping.contains_key(&conn)
    }

    /// Removes and returns a response whose delay has passed.
    pub(crate) fn next_due(&mut self, now: Mono) -> Option<DelayedResponse> {
        self.delayed.first_entry().filter(|first| first.key().0 <= now).map(|first| first.remove())
    }

    /// Removes and returns a connection whose silence has ended.
    pub(crate) fn next_to_close(&mut self, now: Mono) -> Option<ConnId> {
        self.silence_ends.first().filter(|(at, _)| *at <= now)?;
        self.silence_ends.pop_first().map(|(_, conn)| conn)
    }

    /// Ends the delays and silences of the rules that no longer exist.
    pub(crate) fn release(&mut self, rules: &FaultRules, now: Mono) {
        for mut response in std::mem::take(&mut self.delayed).into_values() {
            response.delays.retain(|(rule, _)| rules.contains(*rule));
            self.delay(response);
        }
        let silenced = self.dropping.iter().filter(|(_, hit)| hit.action == FaultAction::Silence);
        let ended = silenced.filter(|(_, hit)| !rules.contains(hit.rule));
        self.silence_ends.extend(ended.map(|(conn, _)| (now, *conn)));
    }

    /// Forgets a connection that was closed.
    pub(crate) fn closed(&mut self, conn: ConnId) {
        self.delayed.retain(|_, response| response.conn != conn);
        if self.dropping.remove(&conn).is_some() {
            self.silence_ends.retain(|(_, other)| *other != conn);
        }
    }
}
