//! Cached metadata of the cluster: brokers, topics, partitions and their leaders. Does no I/O.
//!
//! Brokers learn about changes at different times, so a response can be older than the cache. A partition is replaced
//! only by one with the same or a higher leader epoch, unless the topic was deleted and created again with another id
//! (KIP-516). Kafka's own client does the same (`Metadata#updateLatestMetadata`).

use std::collections::BTreeMap;
use std::sync::Arc;

use kr_kafka::topic_name::REMOTE_LOG_METADATA;
use kr_maps::CollectMap;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{LeaderEpoch, NodeId, PartitionId, TopicId};
use kr_wire::leader_hint::NodeEndpoint;
use kr_wire::messages::MetadataResponse;
use kr_wire::messages::metadata_response::{MetadataResponsePartition, MetadataResponseTopic};

use crate::options::Address;

/// Broker in the Metadata response.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Broker {
    /// Its id.
    pub id: NodeId,
    /// Listener address.
    pub address: Address,
    /// Its rack.
    pub rack: Option<String>,
}

impl Broker {
    /// Converts the address of a broker in an error response (KIP-951).
    pub(crate) fn of_endpoint(endpoint: &NodeEndpoint) -> Option<Self> {
        let port = u16::try_from(endpoint.port).ok()?;
        Some(Self {
            id: endpoint.node,
            address: Address { host: endpoint.host.as_str().to_owned(), port },
            rack: endpoint.rack.as_ref().map(|rack| rack.as_str().to_owned()),
        })
    }
}

/// A topic.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Topic {
    /// Its name.
    pub name: String,
    /// Id; absent before Kafka 2.8.
    pub id: Option<TopicId>,
    /// True for the topics in which the brokers keep their own state.
    pub is_internal: bool,
    /// Partitions in ascending order. There may be gaps until the metadata is complete.
    pub partitions: Vec<Partition>,
}

/// A partition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Partition {
    /// Its index.
    pub id: PartitionId,
    /// Id of the leader, if there is one.
    pub leader: Option<NodeId>,
    /// Leader epoch; absent before Kafka 2.1.
    pub leader_epoch: Option<LeaderEpoch>,
    /// All replicas, with the preferred leader first.
    pub replicas: Vec<NodeId>,
    /// In-sync replicas.
    pub isr: Vec<NodeId>,
    /// Offline replicas.
    pub offline: Vec<NodeId>,
}

impl Topic {
    /// Finds a partition.
    pub fn partition(&self, id: PartitionId) -> Option<&Partition> {
        // Unless there are gaps, the number is the index.
        let at_index = usize::try_from(id.0).ok().and_then(|index| self.partitions.get(index));
        at_index.into_iter().chain(&self.partitions).find(|partition| partition.id == id)
    }

    /// Converts a topic of a Metadata response. Returns `None` if it has no name.
    pub fn of(topic: MetadataResponseTopic) -> Option<Self> {
        let name = topic.name.as_ref()?.as_str().to_owned();
        let mut partitions: Vec<Partition> = topic.partitions.into_iter().map(Partition::of).collect();
        partitions.sort_by_key(|partition| partition.id);
        partitions.dedup_by_key(|partition| partition.id);
        let id = Some(TopicId(topic.topic_id)).filter(|id| !id.is_zero());
        let is_internal = topic.is_internal || name == REMOTE_LOG_METADATA;
        Some(Self { name, id, is_internal, partitions })
    }
}

impl Partition {
    /// Returns true if the cluster names a leader but no replicas, as Azure Event Hubs does.
    pub fn hides_replicas(&self) -> bool {
        self.leader.is_some() && self.replicas.is_empty()
    }

    fn of(partition: MetadataResponsePartition) -> Self {
        let nodes = |ids: Vec<kr_wire::messages::BrokerId>| ids.into_iter().map(|id| NodeId(id.0)).collect();
        Self {
            id: PartitionId(partition.partition_index),
            leader: NodeId::from_wire(partition.leader_id.0),
            leader_epoch: LeaderEpoch::from_wire(partition.leader_epoch),
            replicas: nodes(partition.replica_nodes),
            isr: nodes(partition.isr_nodes),
            offline: nodes(partition.offline_replicas),
        }
    }
}

/// Cached metadata of the cluster.
#[derive(Clone, Debug, Default)]
pub struct ClusterView {
    /// Id of the cluster.
    pub cluster_id: Option<String>,
    /// Broker that accepts changes. With KRaft, this is any broker, which forwards them.
    pub controller: Option<NodeId>,
    /// Broker that provided the metadata.
    pub(crate) told_by: Option<Address>,
    brokers: BTreeMap<NodeId, Broker>,
    topics: BTreeMap<String, Arc<Topic>>,
}

impl ClusterView {
    /// Adds the metadata of a response. `is_complete` is true if all topics were requested.
    ///
    /// Returns the topics with an error.
    pub fn update(&mut self, response: MetadataResponse, is_complete: bool) -> Vec<(String, ErrorCode)> {
        if let Some(id) = &response.cluster_id {
            self.cluster_id = Some(id.as_str().to_owned());
        }
        self.controller = NodeId::from_wire(response.controller_id.0);
        if !response.brokers.is_empty() {
            self.brokers = brokers(&response);
        }
        let mut earlier = if is_complete { std::mem::take(&mut self.topics) } else { BTreeMap::new() };
        let mut failed = Vec::new();
        for topic in response.topics {
            let code = ErrorCode(topic.error_code);
            let Some(fresh) = Topic::of(topic) else { continue };
            let known = earlier.remove(&fresh.name).or_else(|| self.topics.remove(&fresh.name));
            // With errors such as LEADER_NOT_AVAILABLE, the response still contains the partitions.
            if !code.is_ok() {
                failed.push((fresh.name.clone(), code));
                if fresh.partitions.is_empty() {
                    continue;
                }
            }
            let merged = match known {
                Some(old) => newer(&old, fresh),
                None => fresh,
            };
            self.topics.insert(merged.name.clone(), Arc::new(merged));
        }
        failed
    }

    /// Adds the leader of a partition from an error response (KIP-951), unless it is older than the cached one.
    pub fn learn_leader(&mut self, topic: &str, partition: PartitionId, leader: NodeId, epoch: LeaderEpoch) {
        let topic = self.topics.get_mut(topic).map(Arc::make_mut);
        let Some(known) = topic.and_then(|t| t.partitions.iter_mut().find(|p| p.id == partition)) else {
            return;
        };
        if known.leader_epoch.is_none_or(|known| known < epoch) && self.brokers.contains_key(&leader) {
            known.leader = Some(leader);
            known.leader_epoch = Some(epoch);
        }
    }

    /// Adds or replaces a broker.
    pub fn learn_broker(&mut self, broker: Broker) {
        self.brokers.insert(broker.id, broker);
    }

    /// Returns all brokers, ascending by id.
    pub fn brokers(&self) -> impl Iterator<Item = &Broker> {
        self.brokers.values()
    }

    /// Finds a broker.
    pub fn broker(&self, id: NodeId) -> Option<&Broker> {
        self.brokers.get(&id)
    }

    /// Returns all topics, ascending by name.
    pub fn topics(&self) -> impl Iterator<Item = &Topic> {
        self.topics.values().map(Arc::as_ref)
    }

    /// Returns all topics, ascending by name, without copying them. Later updates do not change the result.
    pub(crate) fn shared_topics(&self) -> Vec<Arc<Topic>> {
        self.topics.values().cloned().collect()
    }

    /// Finds a topic.
    pub fn topic(&self, name: &str) -> Option<&Topic> {
        self.topics.get(name).map(Arc::as_ref)
    }

    /// Returns the leader of a partition and its epoch, if there is one.
    pub fn leader(&self, topic: &str, partition: PartitionId) -> Option<(NodeId, Option<LeaderEpoch>)> {
        let partition = self.topics.get(topic)?.partition(partition)?;
        Some((partition.leader?, partition.leader_epoch))
    }
}

fn brokers(response: &MetadataResponse) -> BTreeMap<NodeId, Broker> {
    let broker = |broker: &kr_wire::messages::metadata_response::MetadataResponseBroker| {
        let id = NodeId::from_wire(broker.node_id.0)?;
        let port = u16::try_from(broker.port).ok().filter(|port| *port != 0)?;
        let address = Address { host: broker.host.as_str().to_owned(), port };
        let rack = broker.rack.as_ref().map(|rack| rack.as_str().to_owned());
        Some((id, Broker { id, address, rack }))
    };
    response.brokers.iter().filter_map(broker).collect_map()
}

/// Combines two versions of a topic. Each partition is taken from the version with the higher leader epoch.
fn newer(old: &Topic, fresh: Topic) -> Topic {
    if old.id != fresh.id {
        return fresh;
    }
    let partitions = fresh.partitions.into_iter().map(|partition| match old.partition(partition.id) {
        Some(known) if known.leader_epoch > partition.leader_epoch => known.clone(),
        _ => partition,
    });
    Topic { partitions: partitions.collect(), ..fresh }
}

#[cfg(test)]
mod tests {
    use kr_wire::ids::Uuid;
    use kr_wire::message::StrBytes;
    use kr_wire::messages::metadata_response::MetadataResponseBroker;
    use kr_wire::messages::{BrokerId, TopicName};

    use super::*;

    fn metadata(id: u128, leader: i32, epoch: i32) -> MetadataResponse {
        let partition = MetadataResponsePartition::default()
            .with_leader_id(BrokerId(leader))
            .with_leader_epoch(epoch)
            .with_replica_nodes(vec![BrokerId(1), BrokerId(2)]);
        let topic = MetadataResponseTopic::default()
            .with_name(Some(TopicName(StrBytes::from_static_str("t"))))
            .with_topic_id(Uuid::from_u128(id))
            .with_partitions(vec![partition]);
        let broker = |id| {
            MetadataResponseBroker::default()
                .with_node_id(BrokerId(id))
                .with_host(StrBytes::from_static_str("h"))
                .with_port(9092)
        };
        MetadataResponse::default()
            .with_controller_id(BrokerId(1))
            .with_brokers(vec![broker(1), broker(2)])
            .with_topics(vec![topic])
    }

    fn leader(view: &ClusterView) -> Option<(i32, i32)> {
        view.leader("t", PartitionId(0)).map(|(node, epoch)| (node.0, LeaderEpoch::to_wire(epoch)))
    }

    #[test]
    fn metadata_with_an_older_leader_epoch_is_ignored() {
        let mut view = ClusterView::default();
        view.update(metadata(7, 2, 5), false);
        view.update(metadata(7, 1, 4), false);
        assert_eq!(leader(&view), Some((2, 5)));
        view.update(metadata(7, 1, 6), false);
        assert_eq!(leader(&view), Some((1, 6)));
    }

    #[test]
    fn a_recreated_topic_may_have_any_epoch() {
        let mut view = ClusterView::default();
        view.update(metadata(7, 2, 5), false);
        view.update(metadata(8, 1, 0), false);
        assert_eq!(leader(&view), Some((1, 0)));
    }

    #[test]
    fn a_leader_in_an_error_response_is_used_only_if_newer_and_known() {
        let mut view = ClusterView::default();
        view.update(metadata(7, 2, 5), false);
        view.learn_leader("t", PartitionId(0), NodeId(1), LeaderEpoch(5));
        view.learn_leader("t", PartitionId(0), NodeId(9), LeaderEpoch(9));
        assert_eq!(leader(&view), Some((2, 5)));
        view.learn_leader("t", PartitionId(0), NodeId(1), LeaderEpoch(6));
        assert_eq!(leader(&view), Some((1, 6)));
    }

    #[test]
    fn a_deleted_topic_is_removed() {
        let mut view = ClusterView::default();
        view.update(metadata(7, 2, 5), false);
        let mut gone = metadata(7, 2, 5);
        gone.topics[0].error_code = ErrorCode::UNKNOWN_TOPIC_OR_PARTITION.0;
        gone.topics[0].partitions.clear();
        let failed = view.update(gone, false);
        assert_eq!(failed, [("t".to_owned(), ErrorCode::UNKNOWN_TOPIC_OR_PARTITION)]);
        assert!(view.topic("t").is_none());
        view.update(metadata(7, 2, 5), false);
        view.update(MetadataResponse::default(), false);
        assert!(view.topic("t").is_some());
        view.update(MetadataResponse::default(), true);
        assert!(view.topic("t").is_none());
    }
}
