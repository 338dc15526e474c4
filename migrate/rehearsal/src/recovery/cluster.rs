//! Clusters whose nodes can be killed and started again: `kr dev` in this process, or processes of Apache Kafka.

use std::time::Duration;

use kr_devcluster::{Action, Cluster, Target};
use kr_wire::ids::NodeId;

use crate::error::Error;
use crate::isolation::Isolation;
use crate::layout::{Layout, start_node, start_with_kraft, start_with_zookeeper};
use crate::processes::{Directory, Distribution, Processes, check_ports};
use crate::stand_ins::StandIns;

/// Ids of the brokers.
pub(super) const BROKERS: [i32; 3] = [1, 2, 3];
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
    bootstrap: String,
}

impl TestCluster {
    /// Writes the files for Apache Kafka, with KRaft or with ZooKeeper.
    ///
    /// # Errors
    /// A port is in use, or the files cannot be written.
    pub fn kafka(kafka: &Distribution, is_kraft: bool, first_port: u16) -> Result<Self, Error> {
        let directory = Directory::new(None)?;
        let mut layout = Layout::new(kafka.0.clone(), directory.path().to_owned(), "/", first_port);
        let nodes = StandIns::of_new_cluster(&BROKERS, &mut layout)?;
        let isolation = Isolation::Shared("this process connects to the nodes".to_owned());
        check_ports(&layout, &isolation)?;
        nodes.write(&directory, &layout, 1)?;
        let start = match is_kraft {
            true => start_with_kraft(&nodes.phase_files, CLUSTER_ID),
            false => start_with_zookeeper(&BROKERS, "--for isr-full"),
        };
        directory.write(START, start)?;
        directory.write(START_NODE, start_node())?;
        directory.write("functions.sh", layout.functions(&BROKERS, &nodes.client_options()))?;
        let processes = Processes::start(directory, &isolation)?;
        Ok(Self::Kafka(Box::new(Kafka { processes, bootstrap: nodes.bootstrap.join(",") })))
    }

    /// Waits until all nodes run.
    pub(super) async fn ready(&mut self) -> Result<(), Error> {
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
            Self::Kafka(kafka) => kafka.processes.kill(&node_name(node)),
        }
    }

    /// Starts a node that was killed.
    pub(super) async fn start(&mut self, node: NodeId) -> Result<(), Error> {
        match self {
            Self::Dev(cluster) => act(cluster, Action::Start, node).await,
            Self::Kafka(kafka) => kafka.run(START_NODE, &node_name(node)).await,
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
    async fn run(&mut self, script: &str, argument: &str) -> Result<(), Error> {
        self.processes
            .run(script, argument)
            .await?
            .failure
            .map_or(Ok(()), |output| Err(Error::NotStarted(output)))
    }
}

/// Returns the name of a node in the scripts.
fn node_name(node: NodeId) -> String {
    let role = if BROKERS.contains(&node.0) { "broker" } else { "controller" };
    format!("{role}-{node}")
}

async fn act(cluster: &Cluster, action: Action, node: NodeId) -> Result<(), Error> {
    let reports = cluster.act(action, &[Target::Node(node.0)]).await;
    let reports = reports.map_err(Error::failed("cannot find the node"))?;
    match reports.into_iter().find_map(|report| report.error) {
        Some(error) => Err(Error::failed(format!("node {node}"))(error)),
        None => Ok(()),
    }
}
