//! Removal of broker and controller registrations (KRaft).

use kafka_protocol::messages::{BrokerId, UnregisterBrokerRequest};
use kr_wire::ids::NodeId;
use kr_wire::messages::UnregisterControllerRequest;

use crate::Client;
use crate::error::Error;
use crate::routing::Route;

impl Client {
    /// Removes the registration of a broker. It registers again if it comes back. Fails with [`Error::Unsupported`] on
    /// clusters with ZooKeeper.
    pub async fn unregister_broker(&self, id: NodeId) -> Result<(), Error> {
        let build = |_| UnregisterBrokerRequest::default().with_broker_id(BrokerId(id.0));
        self.ask(Route::Controller, &format!("unregister broker {id}"), build).await.map(|_| ())
    }

    /// Removes the registration of a controller. It registers again if it comes back. Fails with [`Error::Unsupported`]
    /// before Kafka 4.4.
    pub async fn unregister_controller(&self, id: NodeId) -> Result<(), Error> {
        let build = |_| UnregisterControllerRequest::default().with_controller_id(id.0);
        self.ask(Route::Controller, &format!("unregister controller {id}"), build).await.map(|_| ())
    }
}
