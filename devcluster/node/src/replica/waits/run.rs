//! Passes the results of replication to the requests and coordinators that wait for them.

use kr_wire::error_code::ErrorCode;
use kr_wire::message::ResponseKind;

use super::{MarkerPlace, Owner, WrittenMarker};
use crate::conns::Token;
use crate::handlers::produce::produce_decided;
use crate::node::Node;

impl Node {
    /// Passes the result of an append to the component or request that waits for it.
    pub(crate) fn append_decided(&mut self, owner: Owner, code: ErrorCode) {
        match owner {
            Owner::Produce { token, topic, partition } => {
                let Some(broker) = &mut self.broker else { return };
                let answer = produce_decided(
                    self.quorum.image(),
                    &mut broker.replicas,
                    token,
                    (topic, partition),
                    code,
                );
                self.answer(token, answer);
            }
            Owner::Coordinator(append) => self.shard_append_decided(append, code),
            Owner::Marker { token, place, marker } => self.marker_decided(token, place, marker, code),
        }
    }

    /// Handles the result of replicating a marker.
    fn marker_decided(&mut self, token: Token, place: MarkerPlace, marker: WrittenMarker, code: ErrorCode) {
        let is_written = code.is_ok() || code == ErrorCode::NOT_ENOUGH_REPLICAS_AFTER_APPEND;
        if is_written && marker.ends_offsets {
            self.group_transaction_ended(marker.key, marker.producer, marker.commit);
        }
        let Some(broker) = &mut self.broker else { return };
        let Some(wait) = broker.replicas.markers.get_mut(&token) else { return };
        if !is_written {
            let topic = &mut wait.response.markers[place.marker].topics[place.topic];
            topic.partitions[place.partition].error_code = code.0;
        }
        wait.missing -= 1;
        if wait.missing > 0 {
            return;
        }
        if let Some(wait) = broker.replicas.markers.remove(&token) {
            self.respond(token, ResponseKind::WriteTxnMarkers(wait.response));
        }
    }
}
