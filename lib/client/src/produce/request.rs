//! The two requests of a producer, without retries: for a producer id, and with the batches for one leader.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use kafka_protocol::messages::{InitProducerIdRequest, TransactionalId};
use kr_maps::CollectMap;
use kr_wire::error_code::ErrorCode;
use kr_wire::header::RequestHeader;
use kr_wire::ids::{NodeId, ProducerId};
use kr_wire::produce::{
    ProducePartition, ProducePartitionResponse, ProduceRequest, ProduceResponse, ProduceTopic,
};
use kr_wire::topic_ref::TopicRef;
use tokio::time::{Instant, timeout_at};

use super::Acks;
use super::partition::Identity;
use crate::Client;
use crate::admin::{TopicPartition, wire_text};
use crate::cluster_view::Broker;
use crate::connection::Connection;
use crate::error::Error;
use crate::pool::ConnectionUse;
use crate::routing::Route;
use crate::topic_naming::TopicNaming;

/// API key of Produce.
const PRODUCE: i16 = 0;

/// Last version in which the producer itself adds partitions to its transaction (KIP-890).
const TRANSACTIONAL_LAST: i16 = 11;

/// Leader with the purpose of the connection.
pub(super) type LeaderConnection = (NodeId, ConnectionUse);

/// Results by partition; empty with acks=0.
#[derive(Default)]
pub(super) struct ProduceResults {
    pub partitions: BTreeMap<TopicPartition, ProducePartitionResponse>,
    pub endpoints: Vec<Broker>,
    /// Time for which the leader must get no further batches because of a quota.
    pub throttle: Option<Duration>,
}

/// Batches for one leader.
pub(super) struct ProduceAttempt<'a> {
    pub batches: &'a [(TopicPartition, Bytes)],
    pub acks: Acks,
    pub transactional_id: Option<&'a str>,
    /// Time at which the attempt ends without a response. Throttle times postpone it.
    pub until: Instant,
}

/// Failed attempt to write a batch.
#[derive(Clone, Debug)]
pub(super) struct FailedAttempt {
    pub error: Arc<Error>,
    /// True if the broker may have written the batch despite the error.
    pub may_be_written: bool,
    /// Response for the partition, if there was one.
    pub response: Option<Box<ProducePartitionResponse>>,
}

impl FailedAttempt {
    /// Describes a failure before the request was sent.
    pub fn before_sending(error: Error) -> Self {
        Self { error: Arc::new(error), may_be_written: false, response: None }
    }

    /// Describes a failure of the request, or an error code in its response.
    pub fn of_request(error: Error) -> Self {
        let may_be_written = match &error {
            Error::Refused(_) | Error::OtherCluster(_) | Error::Unsupported { .. } | Error::Encode { .. } => {
                false
            }
            // A leader can also return these after the append, while it waits for the other replicas.
            Error::Broker { code, .. } => matches!(
                *code,
                ErrorCode::REQUEST_TIMED_OUT
                    | ErrorCode::NOT_ENOUGH_REPLICAS_AFTER_APPEND
                    | ErrorCode::NOT_LEADER_OR_FOLLOWER
                    | ErrorCode::KAFKA_STORAGE_ERROR
                    | ErrorCode::NETWORK_EXCEPTION
                    | ErrorCode::UNKNOWN_SERVER_ERROR
            ),
            _ => true,
        };
        Self { error: Arc::new(error), may_be_written, response: None }
    }
}

/// Requests a producer id, for a transactional id with its timeout if there is one.
pub(super) async fn identify(
    client: &Client,
    what: &str,
    transaction: Option<(&str, Duration)>,
) -> Result<Identity, Error> {
    let timeout_ms = transaction.and_then(|(_, timeout)| i32::try_from(timeout.as_millis()).ok());
    let id = transaction.map(|(id, _)| id);
    let build = |_| {
        InitProducerIdRequest::default()
            .with_transactional_id(id.map(|id| TransactionalId(wire_text(id))))
            .with_transaction_timeout_ms(timeout_ms.unwrap_or(i32::MAX))
            .with_producer_id(kr_wire::messages::ProducerId(-1))
            .with_producer_epoch(-1)
    };
    let response = client.ask(id.map_or(Route::Any, Route::Transaction), what, build).await?.response;
    Ok(Identity { id: ProducerId(response.producer_id.0), epoch: response.producer_epoch })
}

/// Sends batches to a leader, without retries.
pub(super) async fn produce(
    client: &Client,
    (leader, usage): LeaderConnection,
    attempt: &ProduceAttempt<'_>,
) -> Result<ProduceResults, FailedAttempt> {
    let reached = timeout_at(attempt.until, client.reach(Route::Broker(leader), usage)).await;
    let over = |_| Err(Error::broker(format!("reach broker {leader}"), ErrorCode::REQUEST_TIMED_OUT, None));
    let connection = reached.unwrap_or_else(over).map_err(FailedAttempt::before_sending)?;
    send(client, &connection, attempt).await.map_err(FailedAttempt::of_request)
}

/// Sends one Produce request and returns the results of its partitions. With `acks=0`, there are none.
async fn send(
    client: &Client,
    connection: &Connection,
    attempt: &ProduceAttempt<'_>,
) -> Result<ProduceResults, Error> {
    let ProduceAttempt { batches, acks, transactional_id, until } = *attempt;
    let mut max_version = connection.choose(PRODUCE, "Produce")?;
    if transactional_id.is_some() {
        max_version = max_version.min(TRANSACTIONAL_LAST);
    }
    let naming = TopicNaming::choose(&client.view(), max_version, batches.iter().map(|(key, _)| &key.topic));
    let version = naming.version;

    let mut topics: BTreeMap<&Arc<str>, Vec<ProducePartition>> = BTreeMap::new();
    for (key, bytes) in batches {
        let partition = ProducePartition { index: key.partition, records: Some(bytes.clone()) };
        topics.entry(&key.topic).or_default().push(partition);
    }
    // The response may contain only the ids.
    let names: BTreeMap<TopicRef, Arc<str>> =
        topics.keys().map(|topic| (naming.reference(topic), Arc::clone(topic))).collect_map();

    let wait = client.options().request_timeout;
    let request = ProduceRequest {
        transactional_id: transactional_id.map(wire_text),
        acks: acks.to_wire(),
        timeout_ms: i32::try_from(wait.as_millis()).unwrap_or(i32::MAX),
        topics: topics
            .into_iter()
            .map(|(topic, partitions)| ProduceTopic { topic: naming.reference(topic), partitions })
            .collect(),
    };

    // If a request waits for replicas, the broker responds at the deadline, so the client must wait a little longer.
    let wait = (wait + wait / 2).min(until.saturating_duration_since(Instant::now()));
    if acks == Acks::None {
        connection.send_only(PRODUCE, version, wait, &|header| request.encode(header)).await?;
        return Ok(ProduceResults::default());
    }

    let address = connection.address().clone();
    let encode = |header: &RequestHeader| request.encode(header);
    let answer = connection.exchange_with_throttle(PRODUCE, version, wait, &encode);
    let answer =
        client.while_listed(&address, answer).await.inspect_err(|_| client.note_failure(&address))?;
    let response = ProduceResponse::decode(version, &answer.body).map_err(|source| Error::Malformed {
        address,
        api: "Produce",
        source,
    })?;
    Ok(ProduceResults { throttle: answer.throttle, ..by_partition(response, &names) })
}

fn by_partition(response: ProduceResponse, names: &BTreeMap<TopicRef, Arc<str>>) -> ProduceResults {
    let mut partitions = BTreeMap::new();
    for topic in response.topics {
        let Some(name) = names.get(&topic.topic) else { continue };
        for partition in topic.partitions {
            partitions.insert(TopicPartition::new(Arc::clone(name), partition.index), partition);
        }
    }
    let endpoints = response.node_endpoints.iter().filter_map(Broker::of_endpoint).collect();
    ProduceResults { partitions, endpoints, throttle: None }
}
