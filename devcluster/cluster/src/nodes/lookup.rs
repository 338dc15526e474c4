//! Requests of the supervisor to its own brokers: it looks up replicas and coordinators, and creates topics.
//!
//! The supervisor logs in as a node. It therefore needs no user, certificate or ACL, whatever the listeners are.

mod topology;

use std::io;
use std::net::Ipv4Addr;
use std::time::Duration;

use kr_node::NodeSecret;
use kr_wire::error_code::ErrorCode;
use kr_wire::frame::FrameReader;
use kr_wire::header::{RequestHeader, decode_response_header};
use kr_wire::message::{self, RequestKind, ResponseKind, StrBytes};
use kr_wire::messages::create_topics_request::{CreatableTopic, CreatableTopicConfig};
use kr_wire::messages::metadata_request::MetadataRequestTopic;
use kr_wire::messages::{
    ApiVersionsRequest, CreateTopicsRequest, FindCoordinatorRequest, MetadataRequest, MetadataResponse,
    TopicName,
};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use crate::error::UpError;
use crate::faults::targets::Partition;
use crate::nodes::dispatcher::NodeSnapshot;
use crate::spec::TopicSpec;

/// Maximum time for one broker to answer a lookup.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(4);
const RESPONSE_MAX_BYTES: usize = 100 << 20;
const METADATA_VERSION: i16 = 12;
const CREATE_TOPICS_VERSION: i16 = 7;
/// Last version that asks for a single key.
const FIND_COORDINATOR_VERSION: i16 = 3;

/// Replicas of a partition that has a leader.
pub(crate) struct Replicas {
    pub(crate) leader: i32,
    /// The other replicas, in the order of the assignment.
    pub(crate) followers: Vec<i32>,
    pub(crate) isr: Vec<i32>,
}

/// Running brokers of a cluster, in the order in which they are asked.
pub(crate) struct Brokers<'a> {
    ports: Vec<u16>,
    /// Secret for the login, if the cluster is secured.
    secret: Option<&'a NodeSecret>,
}

impl<'a> Brokers<'a> {
    /// Prefers the brokers with the newest metadata: the active controller, and then those that can reach it.
    pub(crate) fn new(
        nodes: &[NodeSnapshot],
        controller: Option<i32>,
        secret: Option<&'a NodeSecret>,
    ) -> Self {
        let mut brokers: Vec<_> =
            nodes.iter().filter(|node| node.state == "running" && node.node.roles.is_broker()).collect();
        brokers.sort_by_key(|broker| {
            (controller != Some(broker.node.id), controller.is_some_and(|id| broker.cut_off.contains(&id)))
        });
        Self { ports: brokers.iter().map(|broker| broker.node.broker_port).collect(), secret }
    }

    /// Returns the replicas of a partition, or the reason why it has no leader.
    pub(crate) async fn replicas(&self, partition: &Partition) -> Result<Replicas, String> {
        let topic = MetadataRequestTopic::default().with_name(Some(topic_name(&partition.topic)));
        let request =
            MetadataRequest::default().with_topics(Some(vec![topic])).with_allow_auto_topic_creation(false);
        match self.ask(&request.into(), METADATA_VERSION, LOOKUP_TIMEOUT).await? {
            ResponseKind::Metadata(metadata) => replicas(&metadata, partition),
            _ => unreachable!("the response is decoded with the key of the request"),
        }
    }

    /// Returns the coordinator of a group, which need not exist, or the reason why there is none.
    pub(crate) async fn coordinator(&self, group: &str) -> Result<i32, String> {
        let request = FindCoordinatorRequest::default().with_key(StrBytes::from_string(group.to_owned()));
        match self.ask(&request.into(), FIND_COORDINATOR_VERSION, LOOKUP_TIMEOUT).await? {
            ResponseKind::FindCoordinator(found) => match ErrorCode(found.error_code).ok() {
                Ok(()) => Ok(found.node_id.0),
                Err(_) => Err("its partition of __consumer_offsets has no leader".to_owned()),
            },
            _ => unreachable!("the response is decoded with the key of the request"),
        }
    }

    /// Creates topics. Existing topics are left unchanged.
    pub(crate) async fn create_topics(&self, topics: &[TopicSpec], timeout: Duration) -> Result<(), UpError> {
        // In CreateTopics, -1 selects the default of the broker.
        const BROKER_DEFAULT: i16 = -1;

        let policy = |policy: &String| {
            CreatableTopicConfig::default()
                .with_name("cleanup.policy".into())
                .with_value(Some(policy.clone().into()))
        };
        // Brokers refuse a topic that a request names twice.
        let distinct = topics.iter().enumerate().filter(|(at, topic)| !topics[..*at].contains(topic));
        let creatable = |topic: &TopicSpec| {
            CreatableTopic::default()
                .with_name(topic_name(&topic.name))
                .with_num_partitions(topic.partitions.unwrap_or(BROKER_DEFAULT.into()))
                .with_replication_factor(topic.replication_factor.unwrap_or(BROKER_DEFAULT))
                .with_configs(topic.cleanup_policy.iter().map(policy).collect())
        };
        let request = CreateTopicsRequest::default()
            .with_topics(distinct.map(|(_, topic)| creatable(topic)).collect())
            .with_timeout_ms(i32::try_from(timeout.as_millis()).unwrap_or(i32::MAX));

        // A failure of the whole request is reported for the first topic.
        let first = topics.first().map_or_else(String::new, |topic| topic.name.clone());
        let response = self.ask(&request.into(), CREATE_TOPICS_VERSION, timeout).await;
        let response = response.map_err(|reason| UpError::Topic { topic: first, reason })?;
        let ResponseKind::CreateTopics(response) = response else {
            unreachable!("the response is decoded with the key of the request")
        };

        for result in response.topics {
            let code = ErrorCode(result.error_code);
            if code != ErrorCode::TOPIC_ALREADY_EXISTS && code.ok().is_err() {
                let reason =
                    result.error_message.map_or_else(|| code.message().to_owned(), |text| text.to_string());
                return Err(UpError::Topic { topic: result.name.0.to_string(), reason });
            }
        }
        Ok(())
    }

    /// Returns the response of the first broker that answers in time.
    async fn ask(
        &self,
        request: &RequestKind,
        version: i16,
        timeout: Duration,
    ) -> Result<ResponseKind, String> {
        let mut failure = "no broker is running".to_owned();
        for port in &self.ports {
            failure =
                match tokio::time::timeout(timeout, ask_node(*port, self.secret, request, version)).await {
                    Ok(Ok(response)) => return Ok(response),
                    Ok(Err(error)) => format!("the broker on port {port} failed to answer: {error}"),
                    Err(_) => format!("the broker on port {port} did not answer in time"),
                };
        }
        Err(failure)
    }
}

/// Connects to a node, logs in with the secret if there is one, and returns the response to a request.
pub(crate) async fn ask_node(
    port: u16,
    secret: Option<&NodeSecret>,
    request: &RequestKind,
    version: i16,
) -> io::Result<ResponseKind> {
    let mut stream = kr_os::tcp::connect((Ipv4Addr::LOCALHOST, port).into()).await?;
    stream.set_nodelay(true)?;
    if let Some(secret) = secret {
        stream.write_all(&secret.frame().concat()).await?;
        // The login has no response, and only small frames are accepted until it is complete.
        exchange(&mut stream, &ApiVersionsRequest::default().into(), 0).await?;
    }
    exchange(&mut stream, request, version).await
}

/// Sends a request and reads its response.
async fn exchange(stream: &mut TcpStream, request: &RequestKind, version: i16) -> io::Result<ResponseKind> {
    let api_key = message::request_key(request);
    let client_id = Some("kr-dev".to_owned());
    let header = RequestHeader { api_key, api_version: version, correlation_id: 0, client_id };
    stream.write_all(&message::encode_request(&header, request).map_err(io::Error::other)?.concat()).await?;

    let mut frames = FrameReader::new(RESPONSE_MAX_BYTES);
    loop {
        if let Some(frame) = frames.next_frame().map_err(io::Error::other)? {
            let (_, length) = decode_response_header(api_key, version, &frame).map_err(io::Error::other)?;
            return message::decode_response(api_key, version, frame.slice(length..))
                .map_err(io::Error::other);
        }
        if stream.read_buf(frames.buffer()).await? == 0 {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
    }
}

fn topic_name(name: &str) -> TopicName {
    TopicName(StrBytes::from_string(name.to_owned()))
}

fn replicas(metadata: &MetadataResponse, partition: &Partition) -> Result<Replicas, String> {
    let name = topic_name(&partition.topic);
    let topic = metadata.topics.iter().find(|topic| topic.name.as_ref() == Some(&name));
    let topic = topic.ok_or_else(|| "the topic does not exist".to_owned())?;
    ErrorCode(topic.error_code).ok().map_err(|code| code.message().to_owned())?;
    let found = topic.partitions.iter().find(|found| found.partition_index == partition.index);
    let found = found.ok_or_else(|| format!("the topic has {} partitions", topic.partitions.len()))?;
    let leader = found.leader_id.0;
    if leader < 0 {
        return Err("no replica can become leader".to_owned());
    }
    let followers = found.replica_nodes.iter().map(|id| id.0).filter(|id| *id != leader).collect();
    Ok(Replicas { leader, followers, isr: found.isr_nodes.iter().map(|id| id.0).collect() })
}
