//! Requests for the nodes and topics of a cluster: Metadata for brokers, and DescribeCluster for controllers.

use kafka_protocol::messages::metadata_request::MetadataRequestTopic;
use kafka_protocol::messages::{DescribeClusterRequest, MetadataRequest, TopicName};
use kr_wire::api::ApiKey;
use kr_wire::error_code::ErrorCode;
use kr_wire::message::StrBytes;
use kr_wire::messages::describe_cluster_response::DescribeClusterBroker;
use kr_wire::messages::metadata_response::MetadataResponseBroker;
use kr_wire::messages::{DescribeClusterResponse, MetadataResponse};

use crate::error::Error;

/// `DescribeClusterRequest.EndpointType` of controllers (KIP-919).
pub(crate) const CONTROLLERS: i8 = 2;

/// Topics in a Metadata request.
#[derive(Clone, Copy, Debug)]
pub enum Topics<'a> {
    /// All topics.
    All,
    /// These topics, possibly none.
    Named(&'a [&'a str]),
}

/// Creates a Metadata request that never creates topics.
pub(crate) fn metadata_request(topics: Topics<'_>) -> MetadataRequest {
    let topics = match topics {
        Topics::All => None,
        Topics::Named(names) => {
            let named = |name: &&str| {
                let name = TopicName(StrBytes::from_string((*name).to_owned()));
                MetadataRequestTopic::default().with_name(Some(name))
            };
            Some(names.iter().map(named).collect())
        }
    };
    MetadataRequest::default().with_topics(topics).with_allow_auto_topic_creation(false)
}

/// Creates the equivalent of a Metadata request for controllers (KIP-919).
pub(crate) fn controllers_request() -> DescribeClusterRequest {
    DescribeClusterRequest::default().with_endpoint_type(CONTROLLERS)
}

/// Converts the list of controllers to Metadata, so that requests are sent to them like to brokers.
pub(crate) fn of_controllers(response: DescribeClusterResponse) -> Result<MetadataResponse, Error> {
    let message = response.error_message.as_ref().map(|text| text.as_str());
    ErrorCode(response.error_code).ok().map_err(|code| {
        Error::from_response(ApiKey::DescribeCluster, "list the controllers", code, message)
    })?;
    let node = |node: &DescribeClusterBroker| {
        MetadataResponseBroker::default()
            .with_node_id(node.broker_id)
            .with_host(node.host.clone())
            .with_port(node.port)
    };
    Ok(MetadataResponse::default()
        .with_cluster_id(Some(response.cluster_id.clone()))
        .with_controller_id(response.controller_id)
        .with_brokers(response.brokers.iter().map(node).collect()))
}
