//! State of the cluster on which `kr broker can-stop` decides. A single broker may report an outdated state, so all of
//! them are asked, and a replica counts as in sync only if all agree.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use kr_client::admin::{Listing, QuorumStatus, TopicPartition};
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
        client.catch_up(&[]).await;
        let mut evidence = Self::default();
        evidence.add(client.list_topics().await?, stopped);
        evidence.gaps.extend(client.hidden(Listing::Topics).await.as_ref().map(hidden_failure));
        evidence.nodes.extend(client.describe_cluster().await?.brokers.iter().map(|broker| broker.id));

        let brokers: Vec<NodeId> = client.view().brokers().map(|broker| broker.id).collect();
        let wait = client.patience(NODE_WAIT);
        let (quorum, answers) =
            tokio::join!(confirmed_quorum(client, stopped), unconfirmed::versions(client, brokers, wait));
        evidence.set_quorum(quorum);

        let committed = evidence.quorum.as_ref().and_then(|quorum| quorum.status.high_watermark);
        // Only these brokers count as in sync: those to stop, and those that confirm their state.
        let mut counted = stopped.clone();
        for (id, answer) in answers {
            let topics = match answer {
                Ok(_) if !stopped.contains(&id) && !is_current(client, id, committed).await => {
                    Err("it lags behind the controllers, and may be cut off from them".to_owned())
                }
                Ok(_) => topics_of(client, id).await.map_err(|error| with_causes(&error)),
                Err(unanswered) => Err(unanswered.why),
            };

            match topics {
                Ok(topics) => {
                    counted.insert(id);
                    evidence.add(topics, stopped);
                }
                // Nothing depends on a broker that is about to stop.
                Err(_) if stopped.contains(&id) => {}
                Err(why) => {
                    let message = format!("broker {id} cannot confirm the state of its replicas: {why}");
                    evidence.gaps.push(no_answer(&format!("broker {id}"), message));
                }
            }
        }

        for partition in evidence.partitions.values_mut() {
            partition.isr.retain(|id| counted.contains(id));
        }
        evidence.read_min_isr(client).await;
        Ok(evidence)
    }

    /// Merges the metadata of one broker into the evidence. Keeps only the partitions with a replica to be `stopped`.
    fn add(&mut self, topics: Vec<Topic>, stopped: &BTreeSet<NodeId>) {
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
                let Some(known) = self.partitions.get_mut(&name) else {
                    self.partitions.insert(name, partition);
                    continue;
                };
                // In doubt, a replica to stop is in sync, and any other one is not.
                known.isr.retain(|id| stopped.contains(id) || partition.isr.contains(id));
                for id in partition.isr.iter().filter(|id| stopped.contains(id)) {
                    if !known.isr.contains(id) {
                        known.isr.push(*id);
                    }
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

fn no_answer(target: &str, message: String) -> Failure {
    let failure = Failure::new(ErrorClass::TimedOut.name(), target, message).hint("see `kr doctor`");
    Failure { kind: Kind::Unreachable, ..failure }
}

/// Returns false if a broker does not apply the committed metadata. The controller is about to fence such a broker.
async fn is_current(client: &Client, broker: NodeId, committed: Option<Offset>) -> bool {
    match committed {
        Some(committed) => client.has_applied(Route::Broker(broker), committed).await,
        None => true,
    }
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
        // Kafka reports the times of fetches since version 3.3.
        began_ms = began_ms.or(leader.and_then(|leader| leader.last_fetch_ms));
        let stops_voter = status.voters.iter().any(|voter| stopped.contains(&voter.id));
        // `None` requires no proof, because no time of a fetch is less than it.
        let proof_ms = if stops_voter { began_ms.map(|ms| ms.saturating_add(FETCH_WAIT_MS)) } else { None };

        let not_fetched =
            status.voters.iter().filter(|voter| voter.last_fetch_ms < proof_ms).map(|voter| voter.id);
        let needs_proof =
            |id: &NodeId| Some(*id) != status.leader && !stopped.contains(id) && !margin.lost.contains(id);
        let unconfirmed: Vec<NodeId> = not_fetched.filter(needs_proof).collect();

        if unconfirmed.is_empty() || Instant::now() >= end {
            margin.lost.extend(unconfirmed);
            return Some(Ok(ConfirmedQuorum { status, margin }));
        }
        sleep(VOTERS_POLL).await;
    }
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
