//! Observations of a migration from ZooKeeper to KRaft. This crate does not read ZooKeeper: the caller of the poller provides
//! the [`MigrationStatus`].

use std::sync::Arc;

use kr_wire::ids::{LeaderEpoch, NodeId};
use serde::{Deserialize, Serialize};

use super::{Known, Mode};

/// New information about a migration.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum MigrationObservation {
    /// A broker answered for the first time, or in another mode than before.
    Broker(NodeId, Mode),
    /// True while the metadata log is followed and shows that the controllers also write to ZooKeeper.
    DualWrite(bool),
    /// Status from ZooKeeper and the controllers.
    Status(Known<MigrationStatus>),
}

/// State of a migration according to ZooKeeper and the controllers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MigrationStatus {
    /// Letter and name of the phase, such as `E hybrid`.
    pub phase: Known<Arc<str>>,
    /// True if ZooKeeper is no longer used.
    pub is_final: bool,
    /// Controller that is registered in ZooKeeper, if there is one.
    pub registered: Known<Option<RegisteredController>>,
    /// Leader of the KRaft quorum with its epoch; `None` if no controller reports one.
    pub quorum_leader: Known<Option<(NodeId, LeaderEpoch)>>,
}

/// Content of `/controller` and `/controller_epoch` in ZooKeeper.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RegisteredController {
    /// Node id.
    pub id: NodeId,
    /// True for a KRaft controller, which stays registered after it has stopped.
    pub is_kraft: bool,
    /// Controller epoch of ZooKeeper, which differs from the epoch of the quorum.
    pub epoch: Option<i32>,
}

impl RegisteredController {
    /// Returns its kind and id, such as `broker 1`.
    pub fn name(self) -> String {
        format!("{} {}", if self.is_kraft { "KRaft controller" } else { "broker" }, self.id)
    }
}

impl MigrationStatus {
    /// Returns the controller in ZooKeeper, if it is known.
    pub fn registered_controller(&self) -> Option<RegisteredController> {
        *self.registered.as_ref().ok()?
    }

    /// Returns true if the KRaft quorum is known to have taken over. Before that, its leader only waits.
    pub fn is_taken_over(&self) -> bool {
        self.is_final || self.registered_controller().is_some_and(|controller| controller.is_kraft)
    }

    /// Returns the controller that manages the brokers, if it is known.
    pub fn active_controller(&self) -> Option<NodeId> {
        if self.is_taken_over() {
            self.quorum_leader.as_ref().ok()?.map(|(id, _)| id)
        } else {
            self.registered_controller().map(|controller| controller.id)
        }
    }
}
