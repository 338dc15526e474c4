//! Request of one poll with the data it needs. It runs in its own task.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use kr_client::{Client, Error};
use kr_collect::NodeRequest;
use kr_kafka::configs::MIN_ISR;
use kr_wire::ids::{LeaderEpoch, NodeId};

use super::groups::GroupRequest;
use super::hedge::Hedges;
use super::requests::{self, EndOffsetsRequest};
use super::throughput_scan::ThroughputRequest;
use super::{PollResult, convert, diagnosis, is_lasting, throughput, unrecorded};
use crate::clock::system_time;
use crate::poller::DataRequest;
use crate::poller::displayed::DisplayedContent;
use crate::poller::schedule::PollTask;
use crate::snapshot::unrecorded::UnrecordedObservation;
use crate::snapshot::{Broker, Observation, ObservedValue, Source, TopicColumns, TopicList};

/// Maximum time for a connection attempt that checks whether a broker can be reached.
const REACH_WAIT: Duration = Duration::from_secs(3);
/// Maximum time for a connection attempt on this machine, where there is no network delay.
const REACH_WAIT_HERE: Duration = Duration::from_secs(1);

/// Data for a request to the cluster.
pub(super) struct PollInput {
    pub(super) client: Client,
    pub(super) healthy: requests::HealthyBrokers,
    pub(super) focus: DisplayedContent,
    pub(super) known_brokers: Vec<Broker>,
    pub(super) ends: Vec<EndOffsetsRequest>,
    pub(super) silent: BTreeSet<NodeId>,
    pub(super) with_start: bool,
    pub(super) transaction_topics: Vec<Arc<TopicColumns>>,
    pub(super) throughput: ThroughputRequest,
    pub(super) hedges: Hedges,
    pub(super) groups: GroupRequest,
    pub(super) nodes: NodeRequest,
    pub(super) job: Option<DataRequest>,
    pub(super) epoch_leaders: BTreeMap<LeaderEpoch, Option<NodeId>>,
    pub(super) latest_epoch: Option<LeaderEpoch>,
    pub(super) topics: TopicList,
}

impl PollInput {
    /// Sends the request of a poll and returns the result.
    pub(super) async fn ask(self, poll_task: PollTask) -> Result<PollResult, Error> {
        let seen = |observation| Ok(PollResult::Observations(vec![observation]));
        match poll_task {
            PollTask::Quorum => {
                let quorum = requests::quorum(&self.client, &self.healthy, &self.hedges.quorum).await?;
                Ok(PollResult::Quorum(Box::new(quorum)))
            }
            PollTask::Pulse(id) => {
                let (pulse, mode) = requests::pulse(&self.client, id).await;
                Ok(PollResult::Pulse(system_time(), pulse, mode))
            }
            PollTask::Shape => {
                let cluster = requests::cluster(&self.client, &self.known_brokers).await?;
                seen(Observation::Cluster(ObservedValue::new(cluster, system_time(), Source::Cluster)))
            }
            PollTask::Full => self.topics(None).await,
            PollTask::FocusTopics => self.topics(Some(&self.focus.topics)).await,
            PollTask::Ends => {
                let ends = requests::ends(&self.client, &self.ends, &self.silent, self.with_start).await;
                seen(Observation::Ends(ObservedValue::new(ends, system_time(), Source::ListOffsets)))
            }
            PollTask::Elr => {
                let elr = requests::elr(&self.client, &self.focus.partitions).await?;
                seen(Observation::Elr(ObservedValue::new(elr, system_time(), Source::TopicPartitions)))
            }
            PollTask::Moves => seen(moves(&self.client).await?),
            PollTask::Configs => {
                let configs = requests::configs(&self.client, &self.focus.topics, None).await?;
                seen(Observation::Configs(ObservedValue::new(configs, system_time(), Source::Configs)))
            }
            PollTask::GroupList => {
                let groups = requests::groups(&self.client).await?;
                seen(Observation::Groups(ObservedValue::new(groups, system_time(), Source::Groups)))
            }
            PollTask::GroupDetails | PollTask::OtherGroups => {
                self.groups.send(&self.client).await.map(PollResult::Groups)
            }
            PollTask::Transactions => {
                seen(diagnosis::transactions(&self.client, &self.transaction_topics, &self.silent).await)
            }
            PollTask::Nodes => {
                // Later polls then avoid a broker that is cut off from the controllers.
                let select_broker = async { self.nodes.is_quorum_lost || self.client.catch_up(&[]).await };
                let (nodes, _) = tokio::join!(diagnosis::nodes(&self.client, &self.nodes), select_broker);
                seen(nodes)
            }
            PollTask::Hidden => seen(diagnosis::hidden(&self.client).await),
            PollTask::Disks(id) => {
                let disks = requests::disks(&self.client, id).await;
                seen(Observation::Disks(ObservedValue::new(vec![disks], system_time(), Source::LogDirs)))
            }
            PollTask::Once(_) => match self.job {
                Some(job) => {
                    run_job(&self.client, job, &self.known_brokers, self.latest_epoch, &self.epoch_leaders)
                        .await
                }
                None => Ok(PollResult::Observations(Vec::new())),
            },
            PollTask::Throughput
            | PollTask::EffectiveConfigs
            | PollTask::Readers
            | PollTask::TransactionList
            | PollTask::MoveSizes
            | PollTask::Acls => Ok(self.ask_unrecorded(poll_task).await),
        }
    }

    /// Runs a poll whose result recordings do not contain.
    async fn ask_unrecorded(self, poll_task: PollTask) -> PollResult {
        let Self { client, focus, known_brokers, silent, throughput: request, .. } = self;
        PollResult::Unrecorded(match (poll_task, focus.configured) {
            (PollTask::Throughput, _) => {
                let at = system_time();
                let logs = throughput::logs(&client, &request, &silent).await;
                return PollResult::Throughput(at, request, logs);
            }
            (PollTask::EffectiveConfigs, Some(topic)) => {
                UnrecordedObservation::Configs(unrecorded::configs(&client, topic).await)
            }
            (PollTask::Readers, _) => {
                UnrecordedObservation::Readers(unrecorded::readers(&client, &known_brokers, &silent).await)
            }
            (PollTask::TransactionList, _) => UnrecordedObservation::Transactions(
                unrecorded::transactions(&client, focus.transaction.as_deref()).await,
            ),
            (PollTask::MoveSizes, _) => {
                UnrecordedObservation::MoveSizes(unrecorded::move_sizes(&client).await)
            }
            (PollTask::Acls, _) => UnrecordedObservation::Acls(unrecorded::acls(&client).await),
            _ => return PollResult::Observations(Vec::new()),
        })
    }

    /// Requests the metadata of these topics, or of all.
    async fn topics(&self, names: Option<&[Arc<str>]>) -> Result<PollResult, Error> {
        let hedge = if names.is_some() { &self.hedges.shown_topics } else { &self.hedges.all_topics };
        let (topics, bytes) =
            requests::topics(&self.client, &self.healthy, hedge, names, self.topics.clone()).await?;
        Ok(PollResult::Topics(topics, bytes))
    }
}

async fn moves(client: &Client) -> Result<Observation, Error> {
    let moving = match requests::moves(client).await {
        Ok(moving) => Ok(moving),
        Err(error) if is_lasting(&error) => Err(convert::gap(&error)),
        Err(error) => return Err(error),
    };
    Ok(Observation::OngoingReassignment(ObservedValue::new(moving, system_time(), Source::Reassignments)))
}

/// Sends a request that is not repeated. `known_brokers` serve the connection test, and the two parameters about epochs
/// serve the epoch history of a partition.
async fn run_job(
    client: &Client,
    job: DataRequest,
    known_brokers: &[Broker],
    latest_epoch: Option<LeaderEpoch>,
    epoch_leaders: &BTreeMap<LeaderEpoch, Option<NodeId>>,
) -> Result<PollResult, Error> {
    let seen = |observation| Ok(PollResult::Observations(vec![observation]));
    match job {
        // This is not a request of its own: all polls become due.
        DataRequest::Everything => Ok(PollResult::Observations(Vec::new())),
        DataRequest::Epochs(partition) => {
            let history = requests::epochs(client, &partition, latest_epoch, epoch_leaders).await;
            seen(Observation::Epochs(ObservedValue::new(history, system_time(), Source::EpochProbe)))
        }
        DataRequest::Reach(id) => {
            // Brokers report only live brokers. The address of a lost one is known from earlier responses.
            let address = client.view().broker(id).map(|broker| broker.address.clone());
            let address = address.or_else(|| {
                known_brokers
                    .iter()
                    .find(|broker| broker.id == id)
                    .and_then(|broker| broker.address.parse().ok())
            });

            let reach = match address {
                Some(address) => {
                    let is_local = matches!(address.host.as_str(), "127.0.0.1" | "::1" | "localhost");
                    let wait = if is_local { REACH_WAIT_HERE } else { REACH_WAIT };
                    requests::test_connection(client, &address, client.patience(wait)).await
                }
                None => {
                    crate::snapshot::Reachability::Failed("the cluster does not report the address".into())
                }
            };
            seen(Observation::Reach(ObservedValue::new((id, reach), system_time(), Source::Probe)))
        }
        DataRequest::Config(topic) => {
            let configs = requests::configs(client, &[topic], None).await?;
            seen(Observation::Configs(ObservedValue::new(configs, system_time(), Source::Configs)))
        }
        DataRequest::Minimums(topics) => {
            let minimum = Some(&[MIN_ISR][..]);
            Ok(PollResult::Minimums(requests::configs(client, &topics, minimum).await?))
        }
    }
}
