//! Converts the part of the log before the start into observations, so that any time since the beginning of the log can
//! be shown.

use kr_wire::ids::Offset;

use super::LogState;
use crate::cluster_update::PastState;
use crate::event::Event;
use crate::snapshot::{
    Cluster, Mode, Observation, ObservedValue, Quorum, QuorumReplica, Source, Time, Topics,
};

impl LogState {
    /// Returns the changes of a batch that ends at `end`, with its events; `None` if nothing changed. The first call
    /// returns the whole state.
    pub fn past(&mut self, end: Offset, events: &[Event], is_first: bool) -> Option<PastState> {
        let at = self.last_at?;
        let mut seen = Vec::new();
        let topics = if is_first { Some(self.all_topics()) } else { self.changed_topics() };
        let has_brokers = self.take_brokers_changed() || is_first;
        let observation =
            |topics: Topics| Observation::Topics(ObservedValue::new(topics, at, Source::MetadataLog));
        seen.extend(topics.map(observation));
        if self.reassignments.take_changed() || is_first {
            seen.push(Observation::OngoingReassignment(ObservedValue::new(
                Ok(self.moving()),
                at,
                Source::MetadataLog,
            )));
        }
        if has_brokers {
            seen.push(Observation::Cluster(ObservedValue::new(self.cluster(), at, Source::MetadataLog)));
        }
        if seen.is_empty() && events.is_empty() {
            return None;
        }
        seen.push(Observation::Quorum(ObservedValue::new(Ok(self.quorum(end, at)), at, Source::MetadataLog)));
        Some(PastState { at, seen, events: events.to_vec() })
    }

    fn cluster(&self) -> Cluster {
        Cluster {
            id: None,
            mode: Some(Mode::KRaft),
            release: None,
            metadata_version: self.metadata_version(),
            zookeeper_controller: None,
            brokers: self.brokers(),
        }
    }

    /// Returns the leader and voters of the quorum. The log does not contain the progress of the other replicas.
    fn quorum(&self, end: Offset, at: Time) -> Quorum {
        let (leader, epoch) = self.controller.unzip();
        let replica = |id| QuorumReplica {
            id,
            directory: None,
            end: (Some(id) == leader).then_some(end),
            last_fetch: (Some(id) == leader).then_some(at),
            last_caught_up: (Some(id) == leader).then_some(at),
            address: None,
        };
        let voters = self.voters.iter().copied().map(replica).collect();
        Quorum { leader, epoch, high_watermark: Some(end), voters, observers: Vec::new() }
    }
}
