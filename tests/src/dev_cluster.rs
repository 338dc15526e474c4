//! Cluster of three nodes in this process, in a temporary directory.

use std::time::Duration;

use kr_devcluster::{Action, Cluster, Partition, Spec, Target, Up, up};
use kr_wire::ids::NodeId;

use crate::traffic::faults::{FaultAction, InjectFault};

/// Maximum time to wait for any condition in tests with a cluster.
pub const TIMEOUT: Duration = Duration::from_secs(60);

/// Cluster for one test. Failures panic.
pub struct DevCluster {
    cluster: Cluster,
    _dir: tempfile::TempDir,
}

impl DevCluster {
    /// Starts three nodes on free ports and waits until they are ready.
    pub async fn start() -> Self {
        let dir = tempfile::tempdir().expect("a temporary directory");
        let spec = Spec { port: Some(0), ..Spec::named("test") };
        let cluster = match up(dir.path(), &spec).await.expect("the cluster starts") {
            Up::Started(cluster) => cluster,
            Up::Running(_) => panic!("a cluster is already running in a new directory"),
        };
        cluster.ready(TIMEOUT).await.expect("the cluster becomes ready");
        Self { cluster, _dir: dir }
    }

    /// Returns the addresses for clients.
    pub fn bootstrap(&self) -> String {
        self.cluster.bootstrap()
    }

    /// Kills the leader of the topic's first partition and waits until all partitions have new leaders.
    pub async fn kill_leader(&self, topic: &str) {
        let leader = Target::Leader(Partition { topic: topic.to_owned(), index: 0 });
        self.act_and_wait(Action::Kill, leader).await;
    }

    /// Starts the nodes that are down and waits until the cluster is ready.
    pub async fn heal(&self) {
        self.act_and_wait(Action::Start, Target::All).await;
    }

    /// Shuts the nodes down.
    pub async fn down(self) {
        self.cluster.down().await;
    }

    async fn act_and_wait(&self, action: Action, target: Target) {
        let reports = self.cluster.act(action, &[target]).await.expect("the target selects a node");
        assert!(reports.iter().any(|report| report.changed), "{action:?} changed nothing: {reports:?}");
        self.cluster.ready(TIMEOUT).await.expect("the cluster becomes ready again");
    }
}

impl InjectFault for DevCluster {
    async fn act(&self, fault: FaultAction, node: NodeId) -> Result<(), String> {
        let action = match fault {
            FaultAction::Kill => Action::Kill,
            FaultAction::Start => Action::Start,
            FaultAction::Pause => Action::Pause,
            FaultAction::Resume => Action::Resume,
        };
        let reports =
            self.cluster.act(action, &[Target::Node(node.0)]).await.map_err(|error| error.to_string())?;
        reports.into_iter().find_map(|report| report.error).map_or(Ok(()), Err)
    }
}
