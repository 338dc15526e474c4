//! Sessions of brokers, with the metadata offsets that they have applied.
//!
//! Only the active controller has this state. It is not recorded, and restarts with each activation.

use std::collections::BTreeMap;
use std::time::Duration;

use kr_maps::CollectMap;
use kr_wire::ids::{BrokerEpoch, NodeId, Offset};
use kr_wire::time::Mono;

use crate::image::{Broker, Image};

/// Session of a broker.
#[derive(Clone, Copy, Debug)]
struct Session {
    epoch: BrokerEpoch,
    ends: Mono,
    /// Highest metadata offset that the broker has reported. -1 before its first heartbeat.
    metadata_offset: i64,
    /// Offset of the last record that moved leaderships away from a broker in controlled shutdown.
    shutdown_offset: Option<Offset>,
}

/// Sessions of all brokers.
#[derive(Debug, Default)]
pub(super) struct Liveness {
    sessions: BTreeMap<NodeId, Session>,
    registered_at: BTreeMap<NodeId, Offset>,
}

impl Liveness {
    /// Starts a new session for every registered broker.
    pub fn restart(&mut self, image: &Image, ends: impl Fn(&Broker) -> Mono) {
        let session = |b: &Broker| {
            (b.id, Session { epoch: b.epoch, ends: ends(b), metadata_offset: -1, shutdown_offset: None })
        };
        self.sessions = image.brokers().map(session).collect_map();
    }

    /// Removes all sessions.
    pub fn clear(&mut self) {
        *self = Self::default();
    }

    /// Renews the session of a broker after a heartbeat.
    pub fn renew(&mut self, id: NodeId, epoch: BrokerEpoch, ends: Mono, metadata_offset: i64) {
        let kept = self.sessions.get(&id).filter(|s| s.epoch == epoch);
        let shutdown_offset = kept.and_then(|s| s.shutdown_offset);
        // Heartbeats on two connections may arrive out of order.
        let metadata_offset = kept.map_or(metadata_offset, |s| s.metadata_offset.max(metadata_offset));
        self.sessions.insert(id, Session { epoch, ends, metadata_offset, shutdown_offset });
    }

    /// Returns true if the broker has reported a higher metadata offset than this one in its current session.
    pub fn has_passed(&self, id: NodeId, metadata_offset: i64) -> bool {
        self.sessions.get(&id).is_some_and(|s| s.metadata_offset > metadata_offset)
    }

    /// Removes the session of a broker.
    pub fn remove(&mut self, id: NodeId) {
        self.sessions.remove(&id);
    }

    /// Shortens the session of a broker, so that it ends at this time at the latest.
    pub fn shorten(&mut self, id: NodeId, ends: Mono) {
        if let Some(session) = self.sessions.get_mut(&id) {
            session.ends = session.ends.min(ends);
        }
    }

    /// Extends the session of a broker, so that it ends at this time at the earliest.
    pub fn extend(&mut self, id: NodeId, epoch: BrokerEpoch, ends: Mono) {
        if let Some(session) = self.sessions.get_mut(&id).filter(|s| s.epoch == epoch) {
            session.ends = session.ends.max(ends);
        }
    }

    /// Returns true if the session of this broker epoch has not expired.
    pub fn is_alive(&self, id: NodeId, epoch: BrokerEpoch, now: Mono) -> bool {
        self.sessions.get(&id).is_some_and(|s| s.epoch == epoch && now < s.ends)
    }

    /// Returns true if this broker epoch has not sent a heartbeat to this controller yet.
    pub fn awaits_first_heartbeat(&self, id: NodeId, epoch: BrokerEpoch) -> bool {
        self.sessions.get(&id).is_some_and(|s| s.epoch == epoch && s.metadata_offset < 0)
    }

    /// Returns the unfenced broker whose session ends first, with that time.
    pub fn next_end(&self, image: &Image, patience: &BTreeMap<NodeId, Duration>) -> Option<(Mono, NodeId)> {
        let end = |broker: &Broker| {
            let session = self.sessions.get(&broker.id).filter(|s| s.epoch == broker.epoch)?;
            Some((session.ends + patience.get(&broker.id).copied().unwrap_or_default(), broker.id))
        };
        image.brokers().filter(|b| !b.fenced).filter_map(end).min()
    }

    /// Returns the end of each broker's session.
    pub fn ends(&self) -> BTreeMap<NodeId, Mono> {
        self.sessions.iter().map(|(id, session)| (*id, session.ends)).collect_map()
    }

    /// Stores the offset of a broker's registration record.
    pub fn set_registered_at(&mut self, id: NodeId, offset: Offset) {
        self.registered_at.insert(id, offset);
    }

    /// Returns the offset that a broker must have applied to know its own registration.
    pub fn registered_at(&self, broker: &Broker) -> Offset {
        // After loading a snapshot, the exact offset is unknown. The broker epoch is the start offset of the batch with
        // the registration.
        let floor = Offset(broker.epoch.0);
        self.registered_at.get(&broker.id).copied().filter(|at| *at >= floor).unwrap_or(floor)
    }

    /// Stores the offset of the last record that moved leaderships away from a broker in controlled shutdown.
    pub fn set_shutdown_offset(&mut self, id: NodeId, offset: Offset) {
        if let Some(session) = self.sessions.get_mut(&id) {
            session.shutdown_offset.get_or_insert(offset);
        }
    }

    /// Returns true if all active brokers know that this broker has no leaderships left.
    pub fn can_shut_down(&self, id: NodeId, image: &Image) -> bool {
        let Some(offset) = self.sessions.get(&id).and_then(|s| s.shutdown_offset) else {
            return false;
        };
        image
            .brokers()
            .filter(|b| b.is_active())
            .all(|b| self.sessions.get(&b.id).is_some_and(|s| s.metadata_offset >= offset.0))
    }
}
