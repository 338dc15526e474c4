//! Changes of the voter set (KIP-853; Kafka 3.9 and newer with kraft.version 1).

use kafka_protocol::messages::add_raft_voter_request::Listener;
use kafka_protocol::messages::{AddRaftVoterRequest, RemoveRaftVoterRequest};
use kr_wire::ids::{DirectoryId, NodeId};

use super::wire_text;
use crate::Client;
use crate::error::Error;
use crate::options::Address;
use crate::routing::Route;

impl Client {
    /// Adds a voter, which must be running and caught up as an observer.
    pub async fn add_voter(
        &self,
        id: NodeId,
        directory: DirectoryId,
        listeners: &[(String, Address)],
    ) -> Result<(), Error> {
        let what = format!("add voter {id}");
        let timeout_ms = i32::try_from(self.options().timeout.as_millis()).unwrap_or(i32::MAX);
        let listener = |(name, address): &(String, Address)| {
            Listener::default()
                .with_name(wire_text(name))
                .with_host(wire_text(&address.host))
                .with_port(address.port)
        };
        let cluster_id = self.view().cluster_id.clone();
        let build = |_| {
            AddRaftVoterRequest::default()
                .with_cluster_id(cluster_id.as_deref().map(wire_text))
                .with_timeout_ms(timeout_ms)
                .with_voter_id(id.0)
                .with_voter_directory_id(directory.0)
                .with_listeners(listeners.iter().map(listener).collect())
        };
        self.ask(Route::Controller, &what, build).await.map(|_| ())
    }

    /// Removes a voter.
    pub async fn remove_voter(&self, id: NodeId, directory: DirectoryId) -> Result<(), Error> {
        let what = format!("remove voter {id}");
        let cluster_id = self.view().cluster_id.clone();
        let build = |_| {
            RemoveRaftVoterRequest::default()
                .with_cluster_id(cluster_id.as_deref().map(wire_text))
                .with_voter_id(id.0)
                .with_voter_directory_id(directory.0)
        };
        self.ask(Route::Controller, &what, build).await.map(|_| ())
    }
}
