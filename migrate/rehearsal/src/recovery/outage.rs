//! Measures the outage after a node is killed, from the last operation that succeeded before to the first one after.

use std::sync::Arc;
use std::time::{Duration, Instant};

use kr_client::admin::{Election, NewTopic};
use kr_client::cluster_view::Topic;
use kr_client::{Client, ErrorCode, NewRecord, Options, Producer, ProducerOptions};
use kr_wire::ids::{NodeId, PartitionId};
use schemars::JsonSchema;
use serde::Serialize;

use super::cluster::{BROKERS, TestCluster};
use crate::error::Error;

/// Topic with the partitions whose leaders are killed.
const TOPIC: &str = "recovery";
/// Maximum time for a recovery, or until a restarted node is in sync.
const RECOVERY_TIMEOUT: Duration = Duration::from_secs(180);
/// Pause between two checks of the cluster.
const POLL: Duration = Duration::from_millis(100);

/// Role of the killed node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Killed {
    /// The active controller.
    Controller,
    /// The leader of a partition, on a broker that is not the active controller.
    Leader,
}

impl Killed {
    /// Returns the name of the role in reports.
    pub fn name(self) -> &'static str {
        match self {
            Self::Controller => "controller",
            Self::Leader => "leader",
        }
    }
}

/// Node to kill, with the operation that needs it.
#[derive(Clone, Copy, Debug)]
pub(super) struct Outage {
    pub(super) node: NodeId,
    /// Partition to write to; `None` to ask the controller for a new topic.
    partition: Option<PartitionId>,
}

/// Client of a cluster under test.
pub(super) struct Probe {
    client: Client,
    producer: Producer,
    /// Number of topics that were requested from the controller.
    requested: usize,
}

impl Probe {
    /// Connects to a cluster and creates the partitions, whose leaders are spread over all brokers.
    pub(super) async fn start(bootstrap: &str, partitions: usize) -> Result<Self, Error> {
        // Short pauses between retries, so that the client notices a recovery at once.
        let mut options = Options {
            client_id: "kr-migrate-recovery".to_owned(),
            timeout: RECOVERY_TIMEOUT,
            request_timeout: Duration::from_secs(1),
            connect_timeout: Duration::from_secs(1),
            retry_backoff: Duration::from_millis(5),
            retry_backoff_max: Duration::from_millis(50),
            ..Options::unguarded()
        };
        options
            .set_bootstrap(&[bootstrap])
            .map_err(Error::failed("cannot use the addresses of the brokers"))?;
        let client = Client::connect(options).await?;
        let producer = Producer::new(
            &client,
            ProducerOptions { delivery_timeout: RECOVERY_TIMEOUT, ..Default::default() },
        );
        let probe = Self { client, producer, requested: 0 };
        let replicas =
            |first| BROKERS.map(NodeId).into_iter().cycle().skip(first % BROKERS.len()).take(BROKERS.len());
        let assignments = (0..partitions).map(|first| replicas(first).collect()).collect();
        let topic = NewTopic { name: TOPIC.to_owned(), assignments, ..NewTopic::default() };
        match probe.create(topic).await {
            // A busy cluster may answer the first attempt too late.
            Err(error) if error.code() != Some(ErrorCode::TOPIC_ALREADY_EXISTS) => Err(error.into()),
            _ => Ok(probe),
        }
    }

    /// Waits until all nodes are back: controllers follow, replicas are in sync, and preferred replicas lead.
    pub(super) async fn settle(&self) -> Result<(), Error> {
        let began = Instant::now();
        loop {
            let missing = match self.missing().await {
                Ok(None) => return Ok(()),
                Ok(Some(missing)) => missing,
                Err(error) => error.to_string(),
            };
            if began.elapsed() >= RECOVERY_TIMEOUT {
                let message = format!(
                    "the cluster has not recovered after {} s: {missing}",
                    RECOVERY_TIMEOUT.as_secs()
                );
                return Err(Error::Unhealthy(message));
            }
            tokio::time::sleep(POLL).await;
        }
    }

    async fn missing(&self) -> Result<Option<String>, Error> {
        if let (false, seen) = kr_collect::is_isr_full(&self.client, Some(TOPIC)).await? {
            return Ok(Some(seen));
        }
        if self.has_quorum().await?
            && let (false, seen) = kr_collect::is_quorum_full(&self.client).await?
        {
            return Ok(Some(seen));
        }
        let topic = self.topic(TOPIC).await?;
        if topic.partitions.iter().all(|partition| partition.leader == partition.replicas.first().copied()) {
            return Ok(None);
        }
        self.client.elect_leaders(Election::Preferred, None).await?;
        Ok(Some("preferred replicas do not lead".to_owned()))
    }

    /// Finds the node to kill.
    pub(super) async fn find(&self, killed: Killed) -> Result<Outage, Error> {
        let controller = if self.has_quorum().await? {
            self.client.describe_quorum().await?.leader
        } else {
            self.client.describe_cluster().await?.controller
        };
        let controller =
            controller.ok_or_else(|| Error::Unhealthy("the cluster has no controller".to_owned()))?;
        if killed == Killed::Controller {
            return Ok(Outage { node: controller, partition: None });
        }
        let topic = self.topic(TOPIC).await?;
        let leaders = topic.partitions.iter().filter_map(|partition| Some((partition.leader?, partition.id)));
        let (node, partition) = leaders
            .into_iter()
            .find(|(leader, _)| *leader != controller)
            .ok_or_else(|| Error::Unhealthy("no broker leads a partition".to_owned()))?;
        Ok(Outage { node, partition: Some(partition) })
    }

    /// Kills the node and returns the time until its successor works.
    pub(super) async fn outage(&mut self, outage: Outage, cluster: &TestCluster) -> Result<Duration, Error> {
        self.operate(outage).await?;
        let last = Instant::now();
        cluster.kill(outage.node).await?;
        self.operate(outage).await?;
        Ok(last.elapsed())
    }

    /// Performs an operation that needs the node or its successor, and retries it until it succeeds.
    async fn operate(&mut self, outage: Outage) -> Result<(), Error> {
        let Some(partition) = outage.partition else { return self.request_topic(outage.node).await };
        let value = Some("recovery".into());
        let record =
            NewRecord { topic: Arc::from(TOPIC), partition: Some(partition), value, ..NewRecord::default() };
        let delivery = self.producer.send(record).await?;
        delivery.await.map(drop).map_err(Error::failed("cannot write a record"))
    }

    /// Creates a topic whose only replica is not on the killed node. The request succeeds when it has a leader.
    async fn request_topic(&mut self, killed: NodeId) -> Result<(), Error> {
        let replica = BROKERS
            .map(NodeId)
            .into_iter()
            .find(|broker| *broker != killed)
            .expect("there are three brokers");
        let began = Instant::now();
        loop {
            // The controller may have created a topic without an answer, so each attempt has its own.
            self.requested += 1;
            let name = format!("{TOPIC}-{}", self.requested);
            let topic =
                NewTopic { name: name.clone(), assignments: vec![vec![replica]], ..NewTopic::default() };
            match self.create(topic).await {
                Ok(()) => return Ok(()),
                // A slow controller answers only the repeated request.
                Err(error)
                    if error.code() == Some(ErrorCode::TOPIC_ALREADY_EXISTS)
                        && self.has_leader(&name).await =>
                {
                    return Ok(());
                }
                Err(error) if began.elapsed() >= RECOVERY_TIMEOUT => return Err(error.into()),
                Err(_) => tokio::time::sleep(Duration::from_millis(5)).await,
            }
        }
    }

    async fn has_leader(&self, name: &str) -> bool {
        self.topic(name)
            .await
            .is_ok_and(|topic| topic.partitions.iter().any(|partition| partition.leader.is_some()))
    }

    async fn create(&self, topic: NewTopic) -> Result<(), kr_client::Error> {
        let results = self.client.create_topics(&[topic], false).await?;
        results.into_iter().try_for_each(|(_, result)| result.map(drop))
    }

    /// Returns true if the controllers are a quorum, false if the cluster uses ZooKeeper.
    async fn has_quorum(&self) -> Result<bool, Error> {
        match self.client.describe_quorum().await {
            Ok(_) => Ok(true),
            Err(kr_client::Error::Unsupported { .. }) => Ok(false),
            Err(error) => Err(error.into()),
        }
    }

    async fn topic(&self, name: &str) -> Result<Topic, Error> {
        let topic = self.client.describe_topics(&[name]).await?.pop();
        let (_, topic) = topic.ok_or_else(|| Error::Unhealthy("the response has no topic".to_owned()))?;
        Ok(topic?)
    }
}
