//! Clusters whose nodes can be killed and started again: `kr dev` in this process, or processes of Apache Kafka.

use kr_devcluster::{Action, Cluster, Target};
use kr_migrate::runbook::site::Site;
use kr_migrate::tree::Tree;
use kr_wire::ids::NodeId;
use tempfile::TempDir;

use super::{RecoveryArgs, System};
use crate::commands::dev::{READY_TIMEOUT, RolesArg, ShapeArgs, start_temporary, up_error};
use crate::commands::migrate::rehearse::site::{Stage, absolute, phase_files};
use crate::context::Context;
use crate::error::CliError;

/// Script that starts the cluster.
const START: &str = "start.sh";
/// Script that starts a node.
const START_NODE: &str = "start-node.sh";
/// Id of the KRaft cluster; any value is valid.
const CLUSTER_ID: &str = "a3ItcmVjb3ZlcnktdGVzdA";

/// A cluster with three brokers.
pub(super) enum TestCluster {
    /// `kr dev`.
    Dev(Cluster),
    /// Apache Kafka.
    Kafka(Box<Kafka>),
}

/// Processes of Apache Kafka. Dropping this kills them, then deletes their files.
pub(super) struct Kafka {
    stage: Stage,
    brokers: Vec<i32>,
    bootstrap: String,
    _directory: TempDir,
}

impl TestCluster {
    /// Prepares a cluster. Use [`TestCluster::ready`] to wait until it works.
    pub(super) async fn create(
        system: System,
        args: &RecoveryArgs,
        context: &Context,
    ) -> Result<Self, CliError> {
        let Some(kafka) = args.kafka.as_ref().filter(|_| system != System::KrDev) else {
            let shape = ShapeArgs { roles: Some(RolesArg::Separate), ..ShapeArgs::default() };
            return Ok(Self::Dev(start_temporary(&shape, context).await?));
        };
        let directory = tempfile::tempdir()
            .map_err(|error| CliError::failed("cannot create a temporary directory").caused_by(error))?;
        let site = Site {
            kafka: absolute(kafka)?,
            home: absolute(directory.path())?,
            first_port: args.port,
            chroot: "/".to_owned(),
            brokers: [(1, None), (2, None), (3, None)].into(),
            topic: None,
            password_secret: None,
        };
        let files = phase_files(&site, None)?;
        let start = match system {
            System::Kraft => site.start_kraft(&files, &format!("{}/migration", site.home), CLUSTER_ID),
            System::ZooKeeper | System::KrDev => site.start(),
        };
        let start_node = site.start_node();
        let (brokers, bootstrap) = (site.brokers.keys().copied().collect(), site.bootstrap());
        let stage = Stage::set(site, &Tree::default(), 1)?;
        stage.put_files(&files)?;
        for (name, script) in [(START, start), (START_NODE, start_node)] {
            let written = stage.put(name, script.as_bytes());
            written.map_err(|error| CliError::failed("cannot write the scripts").caused_by(error))?;
        }
        Ok(Self::Kafka(Box::new(Kafka { stage, brokers, bootstrap, _directory: directory })))
    }

    /// Waits until all nodes run.
    pub(super) async fn ready(&self) -> Result<(), CliError> {
        match self {
            Self::Dev(cluster) => cluster.ready(READY_TIMEOUT).await.map_err(up_error),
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
    pub(super) async fn kill(&self, node: NodeId) -> Result<(), CliError> {
        match self {
            Self::Dev(cluster) => act(cluster, Action::Kill, node).await,
            Self::Kafka(kafka) => {
                kafka.stage.kill(&kafka.name(node));
                Ok(())
            }
        }
    }

    /// Starts a node that was killed.
    pub(super) async fn start(&self, node: NodeId) -> Result<(), CliError> {
        match self {
            Self::Dev(cluster) => act(cluster, Action::Start, node).await,
            Self::Kafka(kafka) => kafka.run(START_NODE, &kafka.name(node)).await,
        }
    }

    /// Kills all nodes and deletes their data.
    pub(super) async fn end(self) {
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

    async fn run(&self, script: &str, step: &str) -> Result<(), CliError> {
        let ran = self.stage.run(script, step).await?;
        if ran.is_done {
            return Ok(());
        }
        Err(CliError::failed("cannot start the nodes of Kafka").hint(ran.output))
    }
}

async fn act(cluster: &Cluster, action: Action, node: NodeId) -> Result<(), CliError> {
    let reports = cluster.act(action, &[Target::Node(node.0)]).await;
    let reports = reports.map_err(|error| CliError::failed(error.to_string()))?;
    match reports.into_iter().find_map(|report| report.error) {
        Some(error) => Err(CliError::failed(format!("node {node}: {error}"))),
        None => Ok(()),
    }
}
