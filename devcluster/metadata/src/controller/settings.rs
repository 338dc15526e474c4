//! Configuration of the controller, read at startup.

use std::collections::BTreeMap;
use std::time::Duration;

use kr_wire::ids::NodeId;

use crate::image::Broker;

/// Kafka's default of `broker.session.timeout.ms`.
const DEFAULT_SESSION_TIMEOUT: Duration = Duration::from_secs(9);

/// Configuration of a [`Controller`](super::Controller).
#[derive(Clone, Debug)]
pub struct ControllerConfig {
    /// `node.id` of this controller.
    pub node_id: NodeId,
    /// Cluster id, which registrations must contain.
    pub cluster_id: String,
    /// Time without a heartbeat after which a broker is fenced (`broker.session.timeout.ms`).
    pub session_timeout: Duration,
    /// Time without a heartbeat after which a broker is fenced if its connection was closed. `None` ignores closed
    /// connections.
    pub lost_grace: Option<Duration>,
    /// True to compare the logs of a partition without ISR and ELR. Kafka only waits for its last known leader.
    pub compares_logs: bool,
    /// Time that is added to the sessions of brokers that are known to work.
    pub patience: BTreeMap<NodeId, Duration>,
    /// Interval between NoOp records (`metadata.max.idle.interval.ms`). `None` disables them.
    pub max_idle: Option<Duration>,
    /// Ids of all voters. Features can only be changed if all of them are registered.
    pub quorum: Vec<NodeId>,
    /// True if the file system would give `Orders` and `orders` the same directories.
    pub file_names_ignore_case: bool,
    /// Static configs of the node.
    pub static_config: BTreeMap<String, String>,
    /// Planted bugs, which tests must detect.
    #[cfg(feature = "mutants")]
    pub mutants: Mutants,
}

impl ControllerConfig {
    /// Returns the session timeout of a broker. The short sessions that go with `lost_grace` would end between two
    /// heartbeats of Apache Kafka, so its brokers get at least their default.
    pub(super) fn session_of(&self, broker: &Broker) -> Duration {
        if self.lost_grace.is_some() && broker.is_apache_kafka() {
            self.session_timeout.max(DEFAULT_SESSION_TIMEOUT)
        } else {
            self.session_timeout
        }
    }
}

impl Default for ControllerConfig {
    fn default() -> Self {
        Self {
            node_id: NodeId(0),
            cluster_id: String::new(),
            session_timeout: DEFAULT_SESSION_TIMEOUT,
            lost_grace: None,
            compares_logs: true,
            patience: BTreeMap::new(),
            max_idle: Some(Duration::from_millis(500)),
            quorum: Vec::new(),
            file_names_ignore_case: false,
            static_config: BTreeMap::new(),
            #[cfg(feature = "mutants")]
            mutants: Mutants::default(),
        }
    }
}

/// Planted bugs. They prove that the tests detect violations.
#[cfg(feature = "mutants")]
#[derive(Clone, Copy, Debug, Default)]
pub struct Mutants {
    /// AlterPartition accepts requests with wrong leader or partition epochs.
    pub alter_partition_ignores_epochs: bool,
}
