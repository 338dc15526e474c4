//! Metadata quorum: its leader, voters and observers, and their progress (KIP-595, KIP-836, KIP-853).

use kafka_protocol::messages::describe_quorum_request::{PartitionData, TopicData};
use kafka_protocol::messages::{DescribeQuorumRequest, TopicName};
use kr_wire::api::ApiKey;
use kr_wire::ids::{DirectoryId, LeaderEpoch, NodeId, Offset};
use kr_wire::messages::DescribeQuorumResponse;
use kr_wire::messages::describe_quorum_response::{self, ReplicaState};

use super::metadata_log::METADATA_TOPIC;
use super::{check_code, empty, wire_text};
use crate::Client;
use crate::calls::Call;
use crate::error::Error;
use crate::options::Address;
use crate::pool::ConnectionUse;
use crate::routing::{ResponseWithOrigin, RetryLoop, Route};

/// Status of the quorum as reported by its leader.
#[derive(Clone, Debug)]
pub struct QuorumStatus {
    /// Id of the leader, if there is one.
    pub leader: Option<NodeId>,
    /// Epoch of the leader.
    pub leader_epoch: Option<LeaderEpoch>,
    /// Offset below which the metadata is committed.
    pub high_watermark: Option<Offset>,
    /// Voters, ascending by id.
    pub voters: Vec<QuorumReplica>,
    /// Observers, ascending by id.
    pub observers: Vec<QuorumReplica>,
    /// Addresses of the voters; empty before Kafka 3.9.
    pub nodes: Vec<QuorumNode>,
}

impl QuorumStatus {
    /// Returns true if a node is listed only as an observer that has stopped fetching. The leader lists it for five minutes.
    pub fn is_stopped_observer(&self, id: NodeId) -> bool {
        /// Several times the default of `controller.quorum.fetch.timeout.ms`.
        const SILENCE_MS: i64 = 10_000;
        let now = self.voters.iter().filter_map(|voter| voter.last_fetch_ms).max();
        let last = self.observers.iter().filter(|it| it.id == id).filter_map(|it| it.last_fetch_ms).max();
        self.voters.iter().all(|voter| voter.id != id)
            && now.zip(last).is_some_and(|(now, last)| now - last > SILENCE_MS)
    }
}

/// Replica of the metadata log.
#[derive(Clone, Debug)]
pub struct QuorumReplica {
    /// Id of the node.
    pub id: NodeId,
    /// Id of its metadata directory; absent before Kafka 3.9 and with static voters.
    pub directory: Option<DirectoryId>,
    /// Log end offset, as last reported to the leader.
    pub log_end_offset: Option<Offset>,
    /// Time of its last fetch in milliseconds since 1970, according to the leader's clock.
    pub last_fetch_ms: Option<i64>,
    /// Last time when it had all records of the leader, in milliseconds since 1970, according to the leader's clock.
    pub last_caught_up_ms: Option<i64>,
}

/// Address of a voter.
#[derive(Clone, Debug)]
pub struct QuorumNode {
    /// Id of the node.
    pub id: NodeId,
    /// Name of the listener and its address.
    pub listeners: Vec<(String, Address)>,
}

impl Client {
    /// Describes the metadata quorum. Fails with [`Error::Unsupported`] on clusters with ZooKeeper.
    ///
    /// Brokers forward the request to the active controller. Other controllers reject it, so if the client was given
    /// the addresses of controllers ([`crate::Options::controllers`]), it looks for the active one.
    pub async fn describe_quorum(&self) -> Result<QuorumStatus, Error> {
        let route = if self.options().controllers { Route::Controller } else { Route::Any };
        let mut tries = RetryLoop::new(self, WHAT);
        loop {
            match self.describe_quorum_now(route).await {
                Ok(status) => return Ok(status),
                Err(error) => tries.again(error, route).await?,
            }
        }
    }

    /// Like [`Client::describe_quorum`], but asks one node without retries, on a connection without other pending
    /// requests: if the quorum has no leader, the response takes long.
    pub async fn describe_quorum_now(&self, route: Route<'_>) -> Result<QuorumStatus, Error> {
        let wait = self.options().request_timeout.min(self.options().timeout);
        let answer = self.once(route, ConnectionUse::Forwarded, wait, |_| request()).await?;
        check(&answer.response)?;
        status(answer)
    }
}

/// Description of the request for error messages.
const WHAT: &str = "describe the metadata quorum";

fn request() -> DescribeQuorumRequest {
    let topic = TopicData::default()
        .with_topic_name(TopicName(wire_text(METADATA_TOPIC)))
        .with_partitions(vec![PartitionData::default()]);
    DescribeQuorumRequest::default().with_topics(vec![topic])
}

fn check(response: &DescribeQuorumResponse) -> Result<(), Error> {
    check_code(ApiKey::DescribeQuorum, WHAT, response.error_code, response.error_message.as_ref())?;
    let mut partitions = response.topics.iter().flat_map(|topic| &topic.partitions);
    partitions
        .try_for_each(|p| check_code(ApiKey::DescribeQuorum, WHAT, p.error_code, p.error_message.as_ref()))
}

fn status(answer: ResponseWithOrigin<DescribeQuorumResponse>) -> Result<QuorumStatus, Error> {
    let response = answer.response;
    let partition = response.topics.iter().flat_map(|topic| &topic.partitions).next();
    let partition = partition.ok_or_else(|| empty(&answer.address, DescribeQuorumRequest::NAME))?;
    Ok(QuorumStatus {
        leader: NodeId::from_wire(partition.leader_id.0),
        leader_epoch: LeaderEpoch::from_wire(partition.leader_epoch),
        high_watermark: Offset::from_wire(partition.high_watermark),
        voters: replicas(&partition.current_voters),
        observers: replicas(&partition.observers),
        nodes: response.nodes.iter().map(node).collect(),
    })
}

fn replicas(states: &[ReplicaState]) -> Vec<QuorumReplica> {
    let replica = |state: &ReplicaState| QuorumReplica {
        id: NodeId(state.replica_id.0),
        directory: Some(DirectoryId(state.replica_directory_id)).filter(|id| !id.is_reserved()),
        log_end_offset: Offset::from_wire(state.log_end_offset),
        last_fetch_ms: Some(state.last_fetch_timestamp).filter(|ms| *ms >= 0),
        last_caught_up_ms: Some(state.last_caught_up_timestamp).filter(|ms| *ms >= 0),
    };
    let mut replicas: Vec<QuorumReplica> = states.iter().map(replica).collect();
    replicas.sort_by_key(|replica| replica.id);
    replicas
}

fn node(node: &describe_quorum_response::Node) -> QuorumNode {
    let listener = |listener: &describe_quorum_response::Listener| {
        let address = Address { host: listener.host.as_str().to_owned(), port: listener.port };
        (listener.name.as_str().to_owned(), address)
    };
    QuorumNode { id: NodeId(node.node_id.0), listeners: node.listeners.iter().map(listener).collect() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_silent_observer_has_stopped() {
        let fetched = |(id, ms): (i32, i64)| {
            ReplicaState::default().with_replica_id(id.into()).with_last_fetch_timestamp(ms)
        };
        let [voters, observers] =
            [[(1, 60_000), (2, 0)], [(3, 59_000), (4, 30_000)]].map(|all| replicas(&all.map(fetched)));
        let quorum = QuorumStatus {
            leader: None,
            leader_epoch: None,
            high_watermark: None,
            voters,
            observers,
            nodes: Vec::new(),
        };
        assert_eq!(
            [2, 3, 4, 5].map(|id| quorum.is_stopped_observer(NodeId(id))),
            [false, false, true, false]
        );
    }
}
