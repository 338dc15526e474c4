//! Client requests of the supervisor to its own cluster: it looks up partition leaders and creates topics.

use std::collections::BTreeMap;
use std::time::Duration;

use kafka_protocol::messages::create_topics_request::CreatableTopic;
use kafka_protocol::messages::metadata_request::MetadataRequestTopic;
use kafka_protocol::messages::{CreateTopicsRequest, MetadataRequest, TopicName};
use kr_client::{Client, Error, ErrorCode, Options, Route};
use kr_wire::message::StrBytes;
use kr_wire::messages::MetadataResponse;

use crate::error::UpError;
use crate::spec::TopicSpec;
use crate::targets::Partition;

/// Maximum time for one lookup.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(2);

async fn connect(options: Options, timeout: Duration) -> Result<Client, Error> {
    Client::connect(Options { timeout, ..options }).await
}

fn topic_name(name: &str) -> TopicName {
    TopicName(StrBytes::from_string(name.to_owned()))
}

/// Returns the leader of each partition, or the reason why there is none.
pub(crate) async fn leaders(
    options: Result<Options, UpError>,
    partitions: &[Partition],
) -> BTreeMap<Partition, Result<i32, String>> {
    let metadata = match options {
        Ok(options) => metadata(options, partitions).await.map_err(|error| error.to_string()),
        Err(error) => Err(error.to_string()),
    };
    let leader = |partition: &Partition| match &metadata {
        Ok(metadata) => leader(metadata, partition),
        Err(reason) => Err(reason.clone()),
    };
    partitions.iter().map(|partition| (partition.clone(), leader(partition))).collect()
}

/// Returns the metadata of the partitions' topics.
async fn metadata(options: Options, partitions: &[Partition]) -> Result<MetadataResponse, Error> {
    let client = connect(options, LOOKUP_TIMEOUT).await?;
    let request = |_| {
        let named = |partition: &Partition| {
            MetadataRequestTopic::default().with_name(Some(topic_name(&partition.topic)))
        };
        MetadataRequest::default()
            .with_topics(Some(partitions.iter().map(named).collect()))
            .with_allow_auto_topic_creation(false)
    };
    let answer = client.request(Route::Any, "find the leaders", request, |_| Ok(())).await?;
    Ok(answer.response)
}

fn leader(metadata: &MetadataResponse, partition: &Partition) -> Result<i32, String> {
    let name = topic_name(&partition.topic);
    let topic = metadata.topics.iter().find(|topic| topic.name.as_ref() == Some(&name));
    let topic = topic.ok_or_else(|| "the topic does not exist".to_owned())?;
    ErrorCode(topic.error_code).ok().map_err(|code| code.message().to_owned())?;
    let found = topic.partitions.iter().find(|found| found.partition_index == partition.index);
    let found = found.ok_or_else(|| format!("the topic has {} partitions", topic.partitions.len()))?;
    match found.leader_id.0 {
        leader if leader >= 0 => Ok(leader),
        _ => Err("no replica can become leader".to_owned()),
    }
}

/// Creates topics. Existing topics are left unchanged.
pub(crate) async fn create_topics(
    options: Options,
    topics: &[TopicSpec],
    timeout: Duration,
) -> Result<(), UpError> {
    let first = topics.first().map_or_else(String::new, |topic| topic.name.clone());
    let failed = |error: Error| UpError::Topic { topic: first.clone(), reason: error.to_string() };
    let client = connect(options, timeout).await.map_err(failed)?;
    let request = |_| {
        let creatable = |topic: &TopicSpec| {
            CreatableTopic::default()
                .with_name(topic_name(&topic.name))
                .with_num_partitions(topic.partitions.unwrap_or(-1))
                .with_replication_factor(topic.replication_factor.unwrap_or(-1))
        };
        let timeout_ms = i32::try_from(timeout.as_millis()).unwrap_or(i32::MAX);
        CreateTopicsRequest::default()
            .with_topics(topics.iter().map(creatable).collect())
            .with_timeout_ms(timeout_ms)
    };
    let answer = client.request(Route::Controller, "create topics", request, |_| Ok(())).await;
    for result in answer.map_err(failed)?.response.topics {
        let code = ErrorCode(result.error_code);
        if code != ErrorCode::TOPIC_ALREADY_EXISTS && code.ok().is_err() {
            let reason =
                result.error_message.map_or_else(|| code.message().to_owned(), |text| text.to_string());
            return Err(UpError::Topic { topic: result.name.0.to_string(), reason });
        }
    }
    Ok(())
}
