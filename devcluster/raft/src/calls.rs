//! Pending requests to other nodes: at most one per peer, with a timeout, and a backoff after a failure.
//!
//! Source: Kafka's `RequestManager`. This file decides nothing: `calling` chooses the requests.

use std::collections::BTreeMap;
use std::time::Duration;

use kr_wire::ids::{LeaderEpoch, NodeId, Offset};
use kr_wire::time::Mono;

use crate::config::Patience;
use crate::event::CallId;
use crate::log_view::SnapshotId;

/// Request data that is needed to interpret the response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PendingRequest {
    /// A vote or a pre-vote.
    Vote { pre_vote: bool },
    /// Announcement of this node as the new leader.
    BeginQuorumEpoch,
    /// Announcement that this node resigned as leader.
    EndQuorumEpoch,
    /// Records after this position of the local log.
    Fetch { offset: Offset, last_epoch: LeaderEpoch },
    /// Bytes of a snapshot.
    FetchSnapshot { snapshot: SnapshotId },
    /// New addresses of this voter.
    UpdateVoter,
}

#[derive(Clone, Copy, Debug)]
enum Link {
    Busy { call: CallId, pending: PendingRequest, deadline: Mono },
    Pausing { until: Mono },
}

/// State of all peers that have a pending request or are in backoff. Peers without an entry in `links` are ready.
#[derive(Clone, Debug, Default)]
pub(crate) struct Calls {
    next: u64,
    links: BTreeMap<NodeId, Link>,
    failures: BTreeMap<NodeId, u32>,
    /// Incremented by every [`Calls::reset`].
    generation: u64,
}

impl Calls {
    /// Forgets all pending requests and backoffs, because they belong to the previous state.
    pub(crate) fn reset(&mut self) {
        self.links.clear();
        self.failures.clear();
        self.generation += 1;
    }

    /// Returns a number that changes with every [`Calls::reset`].
    pub(crate) fn generation(&self) -> u64 {
        self.generation
    }

    /// Returns true if a request may be sent to the peer now.
    pub(crate) fn is_ready(&self, peer: NodeId) -> bool {
        !self.links.contains_key(&peer)
    }

    /// Returns true if the peer's last request failed and its backoff has not ended.
    pub(crate) fn is_pausing(&self, peer: NodeId) -> bool {
        matches!(self.links.get(&peer), Some(Link::Pausing { .. }))
    }

    /// Returns true if the last request to the peer that has ended has failed.
    pub(crate) fn has_failed(&self, peer: NodeId) -> bool {
        self.failures.contains_key(&peer)
    }

    /// Returns true if a fetch is pending to any peer except `except`.
    pub(crate) fn is_fetching_elsewhere(&self, except: Option<NodeId>) -> bool {
        self.links.iter().any(|(peer, link)| {
            Some(*peer) != except && matches!(link, Link::Busy { pending: PendingRequest::Fetch { .. }, .. })
        })
    }

    /// Registers a request to a ready peer and returns its new id.
    pub(crate) fn start(&mut self, peer: NodeId, pending: PendingRequest, deadline: Mono) -> CallId {
        self.next += 1;
        let call = CallId(self.next);
        self.links.insert(peer, Link::Busy { call, pending, deadline });
        call
    }

    /// Removes a request that was answered or failed. Returns `None` if it was forgotten before.
    pub(crate) fn finish(&mut self, call: CallId) -> Option<(NodeId, PendingRequest)> {
        let found = self.links.iter().find_map(|(peer, link)| match link {
            Link::Busy { call: busy, pending, .. } if *busy == call => Some((*peer, *pending)),
            _ => None,
        })?;
        self.links.remove(&found.0);
        Some(found)
    }

    /// Forgets the peer's pending request, if there is one.
    pub(crate) fn abandon(&mut self, peer: NodeId) -> Option<PendingRequest> {
        match self.links.get(&peer) {
            Some(Link::Busy { pending, .. }) => {
                let pending = *pending;
                self.links.remove(&peer);
                Some(pending)
            }
            _ => None,
        }
    }

    /// Starts the backoff of a peer. It doubles from `first` to `longest` while requests keep failing.
    pub(crate) fn pause(&mut self, peer: NodeId, first: Duration, longest: Duration, now: Mono) {
        let failures = self.failures.entry(peer).or_default();
        let span = first.saturating_mul(1 << (*failures).min(16)).min(longest.max(first));
        *failures += 1;
        self.links.insert(peer, Link::Pausing { until: now + span });
    }

    /// Resets the backoff of a peer after a useful response.
    pub(crate) fn succeeded(&mut self, peer: NodeId) {
        self.failures.remove(&peer);
    }

    /// Ends the backoffs that are over, and removes and returns one request that timed out.
    pub(crate) fn expire(&mut self, now: Mono, patience: &Patience) -> Option<(NodeId, PendingRequest)> {
        self.links.retain(|_, link| !matches!(link, Link::Pausing { until } if *until <= now));
        let (peer, pending) = self.links.iter().find_map(|(peer, link)| match link {
            Link::Busy { pending, deadline, .. } if *deadline + patience.with_request(*peer) <= now => {
                Some((*peer, *pending))
            }
            _ => None,
        })?;
        self.links.remove(&peer);
        Some((peer, pending))
    }

    /// Returns the time of the next call to [`Calls::expire`].
    pub(crate) fn next_deadline(&self, patience: &Patience) -> Option<Mono> {
        self.links
            .iter()
            .map(|(peer, link)| match link {
                Link::Busy { deadline, .. } => *deadline + patience.with_request(*peer),
                Link::Pausing { until } => *until,
            })
            .min()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PEER: NodeId = NodeId(2);

    #[test]
    fn response_after_reset_is_ignored() {
        let mut calls = Calls::default();
        let call = calls.start(PEER, PendingRequest::BeginQuorumEpoch, Mono(10));
        calls.reset();
        assert_eq!(calls.finish(call), None);
        assert!(calls.is_ready(PEER));
    }

    #[test]
    fn request_times_out_at_its_deadline() {
        let mut calls = Calls::default();
        calls.start(PEER, PendingRequest::BeginQuorumEpoch, Mono(10));
        assert_eq!(calls.expire(Mono(9), &Patience::default()), None);
        assert_eq!(
            calls.expire(Mono(10), &Patience::default()),
            Some((PEER, PendingRequest::BeginQuorumEpoch))
        );
    }

    #[test]
    fn backoff_doubles_up_to_its_limit_until_success() {
        let mut calls = Calls::default();
        let pause = |calls: &mut Calls| {
            calls.pause(PEER, Duration::from_micros(10), Duration::from_micros(30), Mono(0));
            calls.next_deadline(&Patience::default())
        };
        assert_eq!(pause(&mut calls), Some(Mono(10)));
        assert_eq!(pause(&mut calls), Some(Mono(20)));
        assert_eq!(pause(&mut calls), Some(Mono(30)));
        calls.succeeded(PEER);
        assert_eq!(pause(&mut calls), Some(Mono(10)));
    }
}
