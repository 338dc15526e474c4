//! Clusters whose nodes can be killed and started again: `kr dev` in this process, or processes of Apache Kafka.

use std::time::Duration;

use kr_devcluster::{Action, Cluster, Target};
use kr_migrate::tree::Tree;
use kr_wire::ids::NodeId;
use tempfile::TempDir;

use crate::error::Error;
use crate::layout::Layout;
use crate::processes::{Distribution, Processes, absolute, phase_files, temporary_directory};

/// Maximum time until the nodes of `kr dev` are ready.
const READY_TIMEOUT: Duration = Duration::from_secs(60);
/// Script that starts the cluster.
const START: &str = "start.sh";
/// Script that starts a node.
const START_NODE: &str = "start-node.sh";
/// Id of the KRaft cluster; any value is valid.
const CLUSTER_ID: &str = "a3ItcmVjb3ZlcnktdGVzdA";

/// A cluster with three brokers.
pub enum TestCluster {
    /// `kr dev`.
    Dev(Cluster),
    /// Apache Kafka.
    Kafka(Box<Kafka>),
}

/// Processes of Apache Kafka. Dropping this kills them, then deletes their files.
pub struct Kafka {
    processes: Processes,
    brokers: Vec<i32>,
    bootstrap: String,
    _directory: TempDir,
}

impl TestCluster {
    /// Writes the files for Apache Kafka, with KRaft or with ZooKeeper.
    ///
    /// # Errors
    /// A port is in use, or the files cannot be written.
    pub fn kafka(kafka: &Distribution, is_kraft: bool, first_port: u16) -> Result<Self, Error> {
        let directory = temporary_directory()?;
        let layout = Layout {
            kafka: kafka.0.clone(),
            home: absolute(directory.path())?,
            first_port,
            chroot: "/".to_owned(),
            brokers: [(1, None), (2, None), (3, None)].into(),
            topic: None,
            password_secret: None,
        };
        let files = phase_files(&layout, None)?;
        let start = if is_kraft {
            layout.start_kraft(&files, &format!("{}/migration", layout.home), CLUSTER_ID)
        } else {
            layout.start()
        };
        let start_node = layout.start_node();
        let (brokers, bootstrap) = (layout.brokers.keys().copied().collect(), layout.bootstrap());
        let processes = Processes::prepare(layout, &Tree::default(), 1)?;
        processes.write_phase_files(&files)?;
        for (name, script) in [(START, start), (START_NODE, start_node)] {
            processes.write(name, &script)?;
        }
        Ok(Self::Kafka(Box::new(Kafka { processes, brokers, bootstrap, _directory: directory })))
    }

    /// Waits until all nodes run.
    pub(super) async fn ready(&self) -> Result<(), Error> {
        match self {
            Self::Dev(cluster) => Ok(cluster.ready(READY_TIMEOUT).await?),
            Self::Kafka(kafka) => kafka.run(START, "").await,
        }
    }

    /// Returns the addresses of the brokers, separated by commas.
    pub(super) fn bootstrap(&self) -> String {
        match self {
            Self::Dev(cluster) => cluster.bootstrap(),
            Self::Kafka(kafka) => kafka.bootstrap.clone(),
        }
    }

    /// Kills a node without a shutdown.
    pub(super) async fn kill(&self, node: NodeId) -> Result<(), Error> {
        match self {
            Self::Dev(cluster) => act(cluster, Action::Kill, node).await,
            Self::Kafka(kafka) => {
                kafka.processes.kill(&kafka.name(node));
                Ok(())
            }
        }
    }

    /// Starts a node that was killed.
    pub(super) async fn start(&self, node: NodeId) -> Result<(), Error> {
        match self {
            Self::Dev(cluster) => act(cluster, Action::Start, node).await,
            Self::Kafka(kafka) => kafka.run(START_NODE, &kafka.name(node)).await,
        }
    }

    /// Kills all nodes and deletes their data.
    pub async fn end(self) {
        if let Self::Dev(cluster) = self {
            cluster.crash().await;
        }
    }
}

impl Kafka {
    /// Name of a node in the scripts.
    fn name(&self, node: NodeId) -> String {
        let role = if self.brokers.contains(&node.0) { "broker" } else { "controller" };
        format!("{role}-{node}")
    }

    async fn run(&self, script: &str, step: &str) -> Result<(), Error> {
        let ran = self.processes.run(script, step).await?;
        if ran.is_done {
            return Ok(());
        }
        Err(Error::NotStarted(ran.output))
    }
}

async fn act(cluster: &Cluster, action: Action, node: NodeId) -> Result<(), Error> {
    let reports = cluster.act(action, &[Target::Node(node.0)]).await;
    let reports = reports.map_err(Error::failed("cannot find the node"))?;
    match reports.into_iter().find_map(|report| report.error) {
        Some(error) => Err(Error::failed(format!("node {node}"))(error)),
        None => Ok(()),
    }
}
