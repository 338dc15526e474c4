//! State of the cluster on which `kr broker can-stop` decides. A single broker may report an outdated state, so all of
//! them are asked, and a replica counts as in sync only if all agree.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use kr_client::admin::{Listing, QuorumStatus, Reassignments, TopicPartition};
use kr_client::cluster_view::{Partition, Topic};
use kr_client::{Client, Error, ErrorClass, Route, Topics};
use kr_health::{FaultTolerance, MinIsr};
use kr_text::causes::with_causes;
use kr_wire::ids::{NodeId, Offset};
use tokio::time::{Instant, sleep, timeout};

use super::unconfirmed;
use crate::error::{Kind, OpsError};
use crate::report::{Failure, hidden_failure};
use crate::topic::health::unknown_min_isr;
use crate::topic::measure::min_isr_by_name;

/// Maximum time for the first response of a node.
const NODE_WAIT: Duration = Duration::from_secs(3);

/// Time after which a fetch proves that a voter was running. The leader holds a fetch for up to 500 ms, and may record
/// it again when it responds.
const FETCH_WAIT_MS: i64 = 600;

/// Maximum time to wait for such fetches.
const VOTERS_WAIT: Duration = Duration::from_secs(3);

/// Time between two descriptions of the quorum.
const VOTERS_POLL: Duration = Duration::from_millis(100);

/// State of the cluster.
#[derive(Default)]
pub struct Evidence {
    /// Ids of all brokers, replicas and controllers.
    pub nodes: BTreeSet<NodeId>,
    /// Partitions with a replica on a node to stop. Their ISR lacks the other brokers that do not answer.
    pub partitions: BTreeMap<TopicPartition, Partition>,
    /// Brokers that are not fenced, and have confirmed the state of their replicas.
    pub working: BTreeSet<NodeId>,
    /// Brokers that the cluster lists as in service.
    pub in_service: BTreeSet<NodeId>,
    /// Reassignments, if one of the working brokers is out of sync.
    pub reassignments: Reassignments,
    /// `min.insync.replicas` of their topics, if known.
    pub min_isr: BTreeMap<String, MinIsr>,
    /// State of the quorum; `None` with ZooKeeper or if it is unknown.
    pub quorum: Option<ConfirmedQuorum>,
    /// Data that could not be read.
    pub gaps: Vec<Failure>,
}

impl Evidence {
    /// Reads the state of the quorum, and of the partitions with a replica on the nodes to be `stopped`. Fails only if no broker
    /// describes the cluster.
    pub async fn gather(client: &Client, stopped: &BTreeSet<NodeId>) -> Result<Self, OpsError> {
        let mut evidence = Self::from_any_broker(client, stopped).await?;

        // The request for versions only finds the brokers that answer.
        let brokers: Vec<NodeId> = client.view().brokers().map(|broker| broker.id).collect();
        evidence.in_service.extend(&brokers);
        let wait = client.patience(NODE_WAIT);
        let (quorum, answers) =
            tokio::join!(confirmed_quorum(client, stopped), unconfirmed::versions(client, brokers, wait));
        evidence.set_quorum(quorum);

        let committed = evidence.quorum.as_ref().and_then(|quorum| quorum.status.high_watermark);
        for (id, answer) in answers {
            // Nothing depends on a broker that is about to stop, so it may lag or fail to answer.
            let keeps_running = !stopped.contains(&id);
            let required_offset = if keeps_running { committed } else { None };
            let topics = match answer {
                Ok(_) => current_topics_of(client, id, required_offset).await,
                Err(unanswered) => Err(unanswered.why),
            };

            match topics {
                Ok(topics) => {
                    evidence.working.insert(id);
                    evidence.add(topics, stopped);
                }
                Err(why) if keeps_running => {
                    let message = format!("broker {id} cannot confirm the state of its replicas: {why}");
                    evidence.gaps.push(no_answer(&format!("broker {id}"), message));
                }
                Err(_) => {}
            }
        }

        // A broker that keeps running counts as in sync only if it has confirmed its state.
        for partition in evidence.partitions.values_mut() {
            partition.isr.retain(|id| stopped.contains(id) || evidence.working.contains(id));
        }
        evidence.read_reassignments(client).await;
        evidence.read_min_isr(client).await;
        Ok(evidence)
    }

    /// Reads the nodes and the partitions as one broker reports them. Topics that this user may not describe are a gap.
    async fn from_any_broker(client: &Client, stopped: &BTreeSet<NodeId>) -> Result<Self, OpsError> {
        client.catch_up(&[]).await;
        let mut evidence = Self::default();
        evidence.add(client.list_topics().await?, stopped);
        if let Some(hidden) = client.hidden(Listing::Topics).await {
            evidence.gaps.push(hidden_failure(&hidden));
        }

        let brokers = client.describe_cluster().await?.brokers;
        evidence.nodes.extend(brokers.iter().map(|broker| broker.id));
        Ok(evidence)
    }

    /// Reads the reassignments if they can explain why a broker is out of sync. The answer does not depend on them.
    async fn read_reassignments(&mut self, client: &Client) {
        let lags = |partition: &Partition| {
            partition.replicas.iter().any(|id| self.working.contains(id) && !partition.isr.contains(id))
        };
        if self.gaps.is_empty() && self.partitions.values().any(lags) {
            let listing =
                timeout(client.patience(NODE_WAIT), client.without_gaps(client.list_reassignments(None)));
            self.reassignments.under_way = listing.await.ok().and_then(Result::ok).unwrap_or_default();
        }
    }

    /// Merges the metadata of one broker into the evidence. Keeps only the partitions with a replica to be `stopped`.
    fn add(&mut self, topics: Vec<Topic>, stopped: &BTreeSet<NodeId>) {
        // The gap is added only as the first one, so the metadata of further brokers does not repeat it.
        if self.gaps.is_empty()
            && topics.iter().flat_map(|topic| &topic.partitions).any(Partition::hides_replicas)
        {
            self.gaps.push(Failure::new(
                "INCOMPLETE",
                "replicas",
                "this cluster does not list the replicas of its partitions",
            ));
        }

        for topic in topics {
            for partition in topic.partitions {
                self.nodes.extend(&partition.replicas);
                if !partition.replicas.iter().any(|id| stopped.contains(id)) {
                    continue;
                }

                let name = TopicPartition::new(topic.name.as_str(), partition.id);
                if let Some(known) = self.partitions.get_mut(&name) {
                    merge_isr(&mut known.isr, &partition.isr, stopped);
                } else {
                    self.partitions.insert(name, partition);
                }
            }
        }
    }

    fn set_quorum(&mut self, answer: Option<Result<ConfirmedQuorum, Error>>) {
        match answer {
            Some(Ok(quorum)) if quorum.status.leader.is_some() => {
                let replicas = quorum.status.voters.iter().chain(&quorum.status.observers);
                self.nodes.extend(replicas.map(|replica| replica.id));
                self.quorum = Some(quorum);
            }
            Some(Err(Error::Unsupported { .. })) => {}
            Some(Err(error)) if error.class() == ErrorClass::Denied => {
                self.gaps.push(Failure::of("quorum", &error))
            }
            _ => {
                let message = "no controller answers in time: the quorum is unknown, and in-sync replicas may be outdated";
                self.gaps.push(no_answer("quorum", message.to_owned()));
            }
        }
    }

    async fn read_min_isr(&mut self, client: &Client) {
        let topics: BTreeSet<&str> = self.partitions.keys().map(|partition| &*partition.topic).collect();
        if topics.is_empty() {
            return;
        }
        self.min_isr = min_isr_by_name(client, topics.iter().copied()).await;
        let unknown: Vec<&str> =
            topics.into_iter().filter(|topic| !self.min_isr.contains_key(*topic)).collect();
        self.gaps.extend(unknown_min_isr(client, &unknown).await);
    }
}

/// Merges the ISR that another broker reports, and assumes the worst. A replica to be `stopped` is in sync if any broker
/// reports it so, and another replica only if all do.
fn merge_isr(isr: &mut Vec<NodeId>, reported: &[NodeId], stopped: &BTreeSet<NodeId>) {
    isr.retain(|id| stopped.contains(id) || reported.contains(id));
    for id in reported {
        if stopped.contains(id) && !isr.contains(id) {
            isr.push(*id);
        }
    }
}

fn no_answer(target: &str, message: String) -> Failure {
    let failure = Failure::new(ErrorClass::TimedOut.name(), target, message).hint("see `kr doctor`");
    Failure { kind: Kind::Unreachable, ..failure }
}

/// Returns the topics as one broker reports them, or the reason why it cannot. It must have applied the metadata up to
/// `required_offset`. The controller is about to fence a broker that does not apply the committed metadata.
async fn current_topics_of(
    client: &Client,
    broker: NodeId,
    required_offset: Option<Offset>,
) -> Result<Vec<Topic>, String> {
    if let Some(offset) = required_offset
        && !client.has_applied(Route::Broker(broker), offset).await
    {
        return Err("it lags behind the controllers, and may be cut off from them".to_owned());
    }
    topics_of(client, broker).await.map_err(|error| with_causes(&error))
}

async fn topics_of(client: &Client, broker: NodeId) -> Result<Vec<Topic>, Error> {
    let metadata = client.metadata_bytes(Route::Broker(broker), Topics::All).await?.decode()?;
    Ok(metadata.topics.into_iter().filter_map(Topic::of).collect())
}

/// Quorum with the voters that are known to be running.
pub struct ConfirmedQuorum {
    pub status: QuorumStatus,
    pub margin: FaultTolerance,
}

/// Describes the quorum; `None` without a response. A voter that has just died still looks healthy. So if a voter is to
/// be stopped, each of the others counts only if it fetches again.
async fn confirmed_quorum(
    client: &Client,
    stopped: &BTreeSet<NodeId>,
) -> Option<Result<ConfirmedQuorum, Error>> {
    let end = Instant::now() + client.patience(VOTERS_WAIT);
    let mut began_ms: Option<i64> = None;
    loop {
        let status = match timeout(client.patience(NODE_WAIT), client.describe_quorum()).await.ok()? {
            Ok(status) => status,
            Err(error) => return Some(Err(error)),
        };
        let mut margin = FaultTolerance::of(&status, None);

        let leader = status.voters.iter().find(|voter| Some(voter.id) == status.leader);
        // The start is the first fetch time that the leader reports for itself. Kafka reports these since version 3.3.
        began_ms = began_ms.or(leader.and_then(|leader| leader.last_fetch_ms));

        let stops_voter = status.voters.iter().any(|voter| stopped.contains(&voter.id));
        let mut unconfirmed = Vec::new();
        if stops_voter && let Some(began_ms) = began_ms {
            unconfirmed = followers_without_fetch(&status, began_ms.saturating_add(FETCH_WAIT_MS));
            unconfirmed.retain(|id| !stopped.contains(id) && !margin.lost.contains(id));
        }

        if unconfirmed.is_empty() || Instant::now() >= end {
            margin.lost.extend(unconfirmed);
            return Some(Ok(ConfirmedQuorum { status, margin }));
        }
        sleep(VOTERS_POLL).await;
    }
}

/// Returns the voters other than the leader that have not fetched since a time.
fn followers_without_fetch(status: &QuorumStatus, since_ms: i64) -> Vec<NodeId> {
    let followers = status.voters.iter().filter(|voter| Some(voter.id) != status.leader);
    followers
        .filter(|voter| voter.last_fetch_ms.is_none_or(|ms| ms < since_ms))
        .map(|voter| voter.id)
        .collect()
}

#[cfg(test)]
mod tests {
    use kr_wire::ids::PartitionId;

    use super::*;

    #[test]
    fn brokers_that_disagree_result_in_the_worst_case() {
        let nodes = |ids: &[i32]| ids.iter().copied().map(NodeId).collect::<Vec<_>>();
        let mut evidence = Evidence::default();
        for isr in [&[2, 3][..], &[1, 2], &[2, 3]] {
            let partition = Partition {
                id: PartitionId(0),
                leader: Some(NodeId(2)),
                leader_epoch: None,
                replicas: nodes(&[1, 2, 3]),
                isr: nodes(isr),
                offline: Vec::new(),
            };
            let topic =
                Topic { name: "t".to_owned(), id: None, is_internal: false, partitions: vec![partition] };
            evidence.add(vec![topic], &[NodeId(1)].into());
        }
        assert_eq!(evidence.partitions.into_values().next().unwrap().isr, nodes(&[2, 1]));
    }
}
