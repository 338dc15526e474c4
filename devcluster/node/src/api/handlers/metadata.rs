//! Metadata: brokers, topics and partition leaders.
//!
//! versions: 0-13
//! behaviours: all topics, or topics by name or id; brokers have the address that the client connected to, unless the
//! cluster advertises another; fenced brokers are omitted; unknown topics are created if broker and client allow it;
//! the reported controller is a broker that forwards requests
//! kips: 4, 36, 112 (offline replicas), 430, 516, 526, 590, 700, 899
//! left out: nothing

use std::collections::BTreeSet;

use kr_kafka::acl::{AclOperation, ResourceType};
use kr_kafka::topic_name;
use kr_metadata::image::{Image, Partition, Topic};
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{NodeId, PartitionId, TopicId};
use kr_wire::items::TopicKey;
use kr_wire::message::{ResponseKind, StrBytes};
use kr_wire::messages::metadata_request::MetadataRequestTopic;
use kr_wire::messages::metadata_response::{
    MetadataResponseBroker, MetadataResponsePartition, MetadataResponseTopic,
};
use kr_wire::messages::{BrokerId, MetadataRequest, MetadataResponse, TopicName};

use crate::access::Access;
use crate::broker::auto_create::AutoCreate;
use crate::fault_rules::effects::ItemErrors;
use crate::network::advertised;
use crate::request::{Answer, Context};
use crate::view::ClusterView;

/// First version in which null means all topics, and an empty list means none.
const FIRST_WITH_NULL_TOPICS: i16 = 1;
/// First version with the error LISTENER_NOT_FOUND.
const FIRST_WITH_LISTENER_ERRORS: i16 = 6;
/// First version that can request topics by id.
const FIRST_BY_ID: i16 = 12;

/// Handles Metadata. May also start the automatic creation of unknown topics.
pub(crate) fn handle(
    view: &ClusterView<'_>,
    auto_create: &mut AutoCreate,
    ctx: &Context,
    request: &MetadataRequest,
) -> Answer {
    let asked = match asked(request.topics.as_deref(), ctx.version) {
        Ok(asked) => asked,
        Err(code) => return Answer::now(refused(request, ctx.version, code)),
    };

    let access = view.access(ctx);
    let mut topics: Vec<_> = match asked {
        Asked::All => {
            let listed =
                view.image.topics_by_name().filter(|topic| access.lists(ResourceType::Topic, &topic.name));
            listed.map(|topic| describe_topic(view.image, topic, ctx)).collect()
        }
        Asked::Ids(ids) => ids.into_iter().map(|id| topic_by_id(view, &access, id, ctx)).collect(),
        Asked::Names(names) => {
            let mut auto_create = request.allow_auto_topic_creation.then_some(auto_create);
            let named = |name: String| match view.image.topic_by_name(&name) {
                _ if !access.allows(AclOperation::Describe, ResourceType::Topic, &name) => {
                    failed(ErrorCode::TOPIC_AUTHORIZATION_FAILED).with_name(Some(TopicName(name.into())))
                }
                Some(topic) => describe_topic(view.image, topic, ctx),
                None => unknown_topic(view, &access, auto_create.as_deref_mut(), &name),
            };
            names.into_iter().map(named).collect()
        }
    };

    if request.include_topic_authorized_operations {
        for topic in topics.iter_mut().filter(|t| t.error_code != ErrorCode::TOPIC_AUTHORIZATION_FAILED.0) {
            if let Some(name) = &topic.name {
                topic.topic_authorized_operations = access.operations(ResourceType::Topic, name);
            }
        }
    }

    let mut response = MetadataResponse::default()
        .with_brokers(alive_brokers(view.image, ctx))
        .with_cluster_id(Some(StrBytes::from_string(view.config.cluster_id.clone())))
        .with_controller_id(BrokerId(NodeId::to_wire(advertised::controller_for_clients(view))))
        .with_topics(topics);
    if request.include_cluster_authorized_operations {
        response.cluster_authorized_operations = access.cluster_operations();
    }
    Answer::now(ResponseKind::Metadata(response))
}

/// Requested topics.
#[derive(Debug, PartialEq, Eq)]
enum Asked {
    All,
    Names(Vec<String>),
    Ids(Vec<TopicId>),
}

/// Returns the requested topics in their original order, without duplicates.
fn asked(topics: Option<&[MetadataRequestTopic]>, version: i16) -> Result<Asked, ErrorCode> {
    let Some(topics) = topics else { return Ok(Asked::All) };
    if topics.is_empty() && version < FIRST_WITH_NULL_TOPICS {
        return Ok(Asked::All);
    }
    let by_id = topics.iter().any(|t| !t.topic_id.is_nil());
    if version < FIRST_BY_ID && (by_id || topics.iter().any(|t| t.name.is_none())) {
        return Err(ErrorCode::INVALID_REQUEST);
    }
    if by_id {
        let mut seen = BTreeSet::new();
        let ids = topics.iter().map(|t| TopicId(t.topic_id)).filter(|id| !id.is_zero() && seen.insert(*id));
        return Ok(Asked::Ids(ids.collect()));
    }
    let mut seen = BTreeSet::new();
    let mut names = Vec::with_capacity(topics.len());
    for topic in topics {
        let name = topic.name.as_ref().ok_or(ErrorCode::INVALID_REQUEST)?;
        if seen.insert(name.as_str()) {
            names.push(name.as_str().to_owned());
        }
    }
    Ok(Asked::Names(names))
}

/// Rejects the whole request. Before version 13, each topic contains the error.
fn refused(request: &MetadataRequest, version: i16, code: ErrorCode) -> ResponseKind {
    let topics = request.topics.iter().flatten().map(|topic| {
        // Names can be null only since version 12.
        let name = topic.name.clone().or_else(|| (version < FIRST_BY_ID).then(TopicName::default));
        failed(code).with_name(name).with_topic_id(topic.topic_id)
    });
    ResponseKind::Metadata(MetadataResponse::default().with_topics(topics.collect()))
}

fn failed(code: ErrorCode) -> MetadataResponseTopic {
    MetadataResponseTopic::default().with_error_code(code.0)
}

fn alive_brokers(image: &Image, ctx: &Context) -> Vec<MetadataResponseBroker> {
    let brokers = image.brokers().filter(|b| !b.fenced);
    brokers
        .filter_map(|b| advertised::broker(b, &ctx.local))
        .map(|b| {
            MetadataResponseBroker::default()
                .with_node_id(BrokerId(b.id.0))
                .with_host(b.host)
                .with_port(b.port)
                .with_rack(b.rack)
        })
        .collect()
}

fn describe_topic(image: &Image, topic: &Topic, ctx: &Context) -> MetadataResponseTopic {
    let partitions =
        topic.partitions.iter().map(|(index, p)| partition(image, *index, p, ctx.version)).collect();
    MetadataResponseTopic::default()
        .with_name(Some(topic_name_of(topic)))
        .with_topic_id(topic.id.0)
        .with_is_internal(topic_name::is_internal(&topic.name))
        .with_partitions(partitions)
}

/// Describes a topic that is requested by id. Its name is hidden from a sender who may not describe it.
fn topic_by_id(
    view: &ClusterView<'_>,
    access: &Access<'_>,
    id: TopicId,
    ctx: &Context,
) -> MetadataResponseTopic {
    let code = match view.image.topic(id) {
        Some(topic) if access.allows(AclOperation::Describe, ResourceType::Topic, &topic.name) => {
            return describe_topic(view.image, topic, ctx);
        }
        Some(_) => ErrorCode::TOPIC_AUTHORIZATION_FAILED,
        None => ErrorCode::UNKNOWN_TOPIC_ID,
    };
    failed(code).with_topic_id(id.0).with_name(None)
}

/// Builds the result for an unknown topic. Starts to create it if the client has asked for that with `auto_create`.
fn unknown_topic(
    view: &ClusterView<'_>,
    access: &Access<'_>,
    auto_create: Option<&mut AutoCreate>,
    name: &str,
) -> MetadataResponseTopic {
    let auto_create = if view.settings.auto_create_topics { auto_create } else { None };
    let code = match auto_create {
        Some(_) if !access.allows_creating(name) => ErrorCode::TOPIC_AUTHORIZATION_FAILED,
        _ if topic_name::check(name).is_err() => ErrorCode::INVALID_TOPIC_EXCEPTION,
        Some(auto_create) => {
            auto_create.want(name, view.now.mono);
            // KafkaJS retries only the error of ZooKeeper mode.
            if view.settings.is_zookeeper_compatible {
                ErrorCode::LEADER_NOT_AVAILABLE
            } else {
                ErrorCode::UNKNOWN_TOPIC_OR_PARTITION
            }
        }
        None => ErrorCode::UNKNOWN_TOPIC_OR_PARTITION,
    };
    failed(code)
        .with_name(Some(TopicName(StrBytes::from_string(name.to_owned()))))
        .with_is_internal(topic_name::is_internal(name))
}

/// Converts the name of a topic for a response.
pub(crate) fn topic_name_of(topic: &Topic) -> TopicName {
    TopicName(StrBytes::from_string(topic.name.to_string()))
}

/// Converts node ids for a response.
pub(crate) fn broker_ids(ids: &[NodeId]) -> Vec<BrokerId> {
    ids.iter().map(|id| BrokerId(id.0)).collect()
}

/// Returns the offline replicas: their broker is fenced or unknown, or their log directory has failed.
pub(crate) fn offline_replicas(image: &Image, partition: &Partition) -> Vec<BrokerId> {
    let offline = partition.replicas.iter().enumerate().filter(|(position, id)| {
        let Some(broker) = image.broker(**id) else { return true };
        let directory = partition.directories.get(*position);
        broker.fenced
            || advertised::node_endpoint(broker).is_none()
            || directory.is_some_and(|d| !broker.has_online_directory(*d))
    });
    offline.map(|(_, id)| BrokerId(id.0)).collect()
}

/// Returns the leader if clients can reach it, otherwise an error.
pub(crate) fn reachable_leader(image: &Image, partition: &Partition) -> Result<NodeId, ErrorCode> {
    let leader = partition.leader.ok_or(ErrorCode::LEADER_NOT_AVAILABLE)?;
    let broker = image.broker(leader).ok_or(ErrorCode::LEADER_NOT_AVAILABLE)?;
    if broker.fenced || advertised::node_endpoint(broker).is_none() {
        return Err(ErrorCode::LISTENER_NOT_FOUND);
    }
    Ok(leader)
}

/// Describes a partition in the form that this version of Metadata has.
fn partition(
    image: &Image,
    index: PartitionId,
    partition: &Partition,
    version: i16,
) -> MetadataResponsePartition {
    let offline = offline_replicas(image, partition);
    let reachable = |ids: &[NodeId]| -> Vec<BrokerId> {
        // Version 0 has no field for offline replicas, so they are omitted.
        let ids = broker_ids(ids).into_iter();
        if version == 0 { ids.filter(|id| !offline.contains(id)).collect() } else { ids.collect() }
    };
    let replicas = reachable(&partition.replicas);
    let isr = reachable(&partition.isr);

    let omits_replicas = replicas.len() < partition.replicas.len() || isr.len() < partition.isr.len();
    let (leader, error) = match reachable_leader(image, partition) {
        Ok(leader) if omits_replicas => (Some(leader), ErrorCode::REPLICA_NOT_AVAILABLE),
        Ok(leader) => (Some(leader), ErrorCode::NONE),
        Err(ErrorCode::LISTENER_NOT_FOUND) if version < FIRST_WITH_LISTENER_ERRORS => {
            (None, ErrorCode::LEADER_NOT_AVAILABLE)
        }
        Err(error) => (None, error),
    };

    MetadataResponsePartition::default()
        .with_error_code(error.0)
        .with_partition_index(index.0)
        .with_leader_id(BrokerId(NodeId::to_wire(leader)))
        .with_leader_epoch(partition.leader_epoch.0)
        .with_replica_nodes(replicas)
        .with_isr_nodes(isr)
        .with_offline_replicas(offline)
}

/// Returns true if a request asks for all topics.
pub(crate) fn lists_all(request: &MetadataRequest, version: i16) -> bool {
    request.topics.as_ref().is_none_or(|topics| topics.is_empty() && version == 0)
}

/// Puts injected errors into the topics of Metadata or DescribeTopicPartitions, whose types differ. They also replace
/// other errors.
macro_rules! inject_into_topics {
    ($errors:ident, $topics:expr) => {
        for topic in &mut $topics {
            let key = TopicKey { name: topic.name.clone().map(|name| name.0), id: topic.topic_id };
            if let Some(code) = $errors.of_result(&key, None) {
                (topic.error_code, topic.topic_id) = (code.0, Default::default());
                topic.partitions.clear();
            }
            for partition in &mut topic.partitions {
                let Some(code) = $errors.of_result(&key, Some(partition.partition_index)) else { continue };
                partition.error_code = code.0;
                if code != ErrorCode::REPLICA_NOT_AVAILABLE {
                    partition.leader_id = BrokerId(-1);
                }
            }
        }
    };
}
pub(super) use inject_into_topics;

/// Puts the errors of fault rules into a response.
pub(crate) fn inject_errors(errors: &ItemErrors, response: &mut MetadataResponse) {
    inject_into_topics!(errors, response.topics);
}

#[cfg(test)]
mod tests {
    use kr_wire::ids::Uuid;

    use super::*;

    fn named(name: &'static str) -> MetadataRequestTopic {
        MetadataRequestTopic::default().with_name(Some(TopicName(StrBytes::from_static_str(name))))
    }

    fn by_id(id: u128) -> MetadataRequestTopic {
        MetadataRequestTopic::default().with_name(None).with_topic_id(Uuid::from_u128(id))
    }

    #[test]
    fn version_0_asks_for_all_topics_with_an_empty_list() {
        assert_eq!(asked(Some(&[]), 0), Ok(Asked::All));
        assert_eq!(asked(Some(&[]), 1), Ok(Asked::Names(Vec::new())));
        assert_eq!(asked(None, 1), Ok(Asked::All));
    }

    #[test]
    fn a_name_asked_for_twice_is_answered_once() {
        let topics = [named("b"), named("a"), named("b")];
        assert_eq!(asked(Some(&topics), 9), Ok(Asked::Names(vec!["b".to_owned(), "a".to_owned()])));
    }

    #[test]
    fn ids_are_refused_before_version_12() {
        for version in [10, 11] {
            assert_eq!(asked(Some(&[by_id(7)]), version), Err(ErrorCode::INVALID_REQUEST));
            assert_eq!(asked(Some(&[by_id(0)]), version), Err(ErrorCode::INVALID_REQUEST));
        }
        assert_eq!(asked(Some(&[by_id(7)]), 12), Ok(Asked::Ids(vec![TopicId(Uuid::from_u128(7))])));
    }

    #[test]
    fn one_id_makes_the_lookup_go_by_ids_only() {
        let topics = [named("a"), by_id(7)];
        assert_eq!(asked(Some(&topics), 12), Ok(Asked::Ids(vec![TopicId(Uuid::from_u128(7))])));
    }

    #[test]
    fn neither_name_nor_id_is_an_invalid_request() {
        assert_eq!(asked(Some(&[by_id(0)]), 12), Err(ErrorCode::INVALID_REQUEST));
    }
}
