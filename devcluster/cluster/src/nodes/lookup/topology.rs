//! Requests for changes of the nodes: the replicas of all partitions, registrations, and preferred leaders.

use std::time::Duration;

use kr_wire::error_code::ErrorCode;
use kr_wire::message::ResponseKind;
use kr_wire::messages::elect_leaders_request::TopicPartitions;
use kr_wire::messages::{
    BrokerId, ElectLeadersRequest, MetadataRequest, MetadataResponse, TopicName, UnregisterBrokerRequest,
    UnregisterControllerRequest,
};

use super::{Brokers, METADATA_VERSION};
use crate::nodes::membership::Assignment;
use crate::state_file::NodeState;

const ELECT_LEADERS_VERSION: i16 = 2;
/// Number of elections in one request. The controller refuses more than 10,000.
const ELECTIONS_PER_REQUEST: usize = 5_000;

/// Errors that leave nothing to unregister. Before `metadata.version` 4.4-IV2, a controller always stays registered.
const NOTHING_TO_UNREGISTER: [ErrorCode; 3] = [
    ErrorCode::BROKER_ID_NOT_REGISTERED,
    ErrorCode::CONTROLLER_ID_NOT_REGISTERED,
    ErrorCode::UNSUPPORTED_VERSION,
];

impl Brokers<'_> {
    async fn all_topics(&self, timeout: Duration) -> Result<MetadataResponse, String> {
        let request = MetadataRequest::default().with_topics(None).with_allow_auto_topic_creation(false);
        match self.ask(&request.into(), METADATA_VERSION, timeout).await? {
            ResponseKind::Metadata(metadata) => Ok(metadata),
            _ => unreachable!("the response is decoded with the key of the request"),
        }
    }

    /// Returns the replicas of all partitions, including those of internal topics.
    pub(crate) async fn assignments(&self, timeout: Duration) -> Result<Vec<Assignment>, String> {
        let metadata = self.all_topics(timeout).await?;
        let ids = |ids: &[BrokerId]| ids.iter().map(|id| id.0).collect();
        let mut all = Vec::new();
        for topic in &metadata.topics {
            ErrorCode(topic.error_code).ok().map_err(|code| code.message().to_owned())?;
            let name = topic.name.as_ref().map(|name| name.0.to_string()).unwrap_or_default();
            all.extend(topic.partitions.iter().map(|partition| Assignment {
                name: format!("{name}-{}", partition.partition_index),
                replicas: ids(&partition.replica_nodes),
                isr: ids(&partition.isr_nodes),
            }));
        }
        Ok(all)
    }

    /// Removes the registrations of a node as a broker and as a controller.
    pub(crate) async fn unregister(&self, node: &NodeState, timeout: Duration) -> Result<(), String> {
        let broker = UnregisterBrokerRequest::default().with_broker_id(BrokerId(node.id));
        let controller = UnregisterControllerRequest::default().with_controller_id(node.id);
        let requests =
            [(node.roles.is_broker(), broker.into()), (node.roles.is_controller(), controller.into())];
        for (_, request) in requests.iter().filter(|(has_role, _)| *has_role) {
            let code = match self.ask(request, 0, timeout).await? {
                ResponseKind::UnregisterBroker(response) => ErrorCode(response.error_code),
                ResponseKind::UnregisterController(response) => ErrorCode(response.error_code),
                _ => unreachable!("the response is decoded with the key of the request"),
            };
            if !NOTHING_TO_UNREGISTER.contains(&code) {
                code.ok().map_err(|code| code.message().to_owned())?;
            }
        }
        Ok(())
    }

    /// Elects the preferred leader of every partition where it is in sync.
    pub(crate) async fn elect_preferred_leaders(&self, timeout: Duration) -> Result<(), String> {
        let metadata = self.all_topics(timeout).await?;
        let mut displaced = Vec::new();
        for topic in &metadata.topics {
            let Some(name) = &topic.name else { continue };
            let partitions = topic.partitions.iter();
            let partitions =
                partitions.filter(|partition| partition.replica_nodes.first() != Some(&partition.leader_id));
            displaced.extend(partitions.map(|partition| (name, partition.partition_index)));
        }

        for partitions in displaced.chunks(ELECTIONS_PER_REQUEST) {
            self.elect(partitions, timeout).await?;
        }
        Ok(())
    }

    async fn elect(&self, partitions: &[(&TopicName, i32)], timeout: Duration) -> Result<(), String> {
        let topics = partitions.chunk_by(|(one, _), (other, _)| one == other).map(|of_topic| {
            let indexes = of_topic.iter().map(|(_, index)| *index).collect();
            TopicPartitions::default().with_topic(of_topic[0].0.clone()).with_partitions(indexes)
        });
        let timeout_ms = i32::try_from(timeout.as_millis()).unwrap_or(i32::MAX);
        let request = ElectLeadersRequest::default()
            .with_topic_partitions(Some(topics.collect()))
            .with_timeout_ms(timeout_ms);
        let ResponseKind::ElectLeaders(response) =
            self.ask(&request.into(), ELECT_LEADERS_VERSION, timeout).await?
        else {
            unreachable!("the response is decoded with the key of the request")
        };
        ErrorCode(response.error_code).ok().map_err(|code| code.message().to_owned())
    }
}
