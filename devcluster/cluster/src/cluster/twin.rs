//! Acts as a second broker with the id of a running one, for the Lab. Controllers take a registration only from a node.

use std::time::Duration;

use kr_wire::error_code::ErrorCode;
use kr_wire::ids::Uuid;
use kr_wire::message::{ResponseKind, StrBytes};
use kr_wire::messages::{BrokerId, BrokerRegistrationRequest};

use crate::cluster::{Cluster, ask_all};
use crate::nodes::lookup::ask_node;
use crate::readiness;

const REGISTRATION_VERSION: i16 = 4;
/// Incarnation id of the second process. Those of real nodes are random.
const INCARNATION: Uuid = Uuid::from_u128(2);
const TIMEOUT: Duration = Duration::from_secs(30);

impl Cluster {
    /// Sends the active controller the registration of a new process with this `node.id`, and returns its error code. The
    /// request names no directory or feature, so it cannot succeed even if the id is free.
    ///
    /// # Errors
    /// Fails if no controller is active, or if it does not answer.
    pub async fn register_twin(&self, broker: i32) -> Result<ErrorCode, String> {
        let state = self.state();
        let active = readiness::controller(&ask_all(&self.snapshots().await).await);
        let controller = active.and_then(|id| state.node(id)).ok_or("no controller is active")?;
        let request = BrokerRegistrationRequest::default()
            .with_broker_id(BrokerId(broker))
            .with_cluster_id(StrBytes::from_string(state.cluster_id.clone()))
            .with_incarnation_id(INCARNATION)
            .into();

        let asking = ask_node(
            controller.controller_port,
            Some(&self.inner.node_secret),
            &request,
            REGISTRATION_VERSION,
        );
        match tokio::time::timeout(TIMEOUT, asking).await {
            Ok(Ok(ResponseKind::BrokerRegistration(response))) => Ok(ErrorCode(response.error_code)),
            Ok(Ok(_)) => unreachable!("the response is decoded with the key of the request"),
            Ok(Err(error)) => Err(format!("controller {} failed to answer: {error}", controller.id)),
            Err(_) => Err(format!("controller {} did not answer in time", controller.id)),
        }
    }
}
