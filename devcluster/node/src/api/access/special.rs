//! Access rules of single APIs.

use kr_coordinator::topics_of;
use kr_kafka::acl::AclOperation::{Alter, ClusterAction, Delete, Describe, IdempotentWrite, Write};
use kr_kafka::acl::ResourceType;
use kr_kafka::topic_name;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{PartitionId, TopicId};
use kr_wire::message::{RequestKind, ResponseKind, StrBytes};
use kr_wire::messages::TopicName;
use kr_wire::topic_ref::TopicRef;

use super::{Denial, FIRST_WITH_GROUPS, FIRST_WITH_KEYS, Review, Rule, filters};
use crate::api::items::{Item, coordinator_key};
use crate::broker::txn::responses::FIRST_BATCHED;
use crate::event::Listener;
use crate::request::item_refusals::refuse_items;

type Decision = Result<(), Denial>;

/// Key type of FindCoordinator for share partitions, and the first version that has it.
const SHARE_KEY: i8 = 2;
const FIRST_WITH_SHARE_KEYS: i16 = 6;

/// OffsetForLeaderEpoch: ClusterAction, or Describe on each topic.
pub(in crate::api) fn leader_epochs(review: &mut Review<'_>, request: &mut RequestKind) -> Decision {
    if review.access.has_wider_right(ClusterAction) {
        Ok(())
    } else {
        review.apply(Rule::OnEach(Describe), request)
    }
}

/// FindCoordinator: Describe on each group or transactional id. Only brokers look for share coordinators.
pub(in crate::api) fn coordinators(review: &mut Review<'_>, request: &mut RequestKind) -> Decision {
    match request {
        RequestKind::FindCoordinator(r)
            if r.key_type == SHARE_KEY && review.version >= FIRST_WITH_SHARE_KEYS =>
        {
            Ok(review.access.require_broker()?)
        }
        RequestKind::FindCoordinator(r) if review.version < FIRST_WITH_KEYS => {
            Ok(review.require(Describe, coordinator_key(r.key_type, &r.key))?)
        }
        _ => review.apply(Rule::OnEach(Describe), request),
    }
}

/// DescribeCluster: Alter on the cluster for the list of controllers.
pub(in crate::api) fn controllers(review: &mut Review<'_>, request: &mut RequestKind) -> Decision {
    if review.listener == Listener::Controller {
        review.apply(Rule::OnCluster(Alter), request)
    } else {
        Ok(())
    }
}

/// OffsetFetch: Describe on each group and on each topic.
pub(in crate::api) fn committed_offsets(review: &mut Review<'_>, request: &mut RequestKind) -> Decision {
    if review.version < FIRST_WITH_GROUPS {
        review.apply(Rule::OnGroup(Describe), request)?;
    }
    review.apply(Rule::OnEach(Describe), request)
}

/// Heartbeats of groups: Describe on all topics that the member subscribes to by name.
pub(in crate::api) fn subscription(review: &mut Review<'_>, request: &mut RequestKind) -> Decision {
    let topics: Vec<&str> = match &*request {
        _ if !review.access.is_restricted() => return Ok(()),
        RequestKind::ConsumerGroupHeartbeat(r) => {
            r.subscribed_topic_names.iter().flatten().map(|t| t.as_str()).collect()
        }
        RequestKind::ShareGroupHeartbeat(r) => {
            r.subscribed_topic_names.iter().flatten().map(|t| t.as_str()).collect()
        }
        RequestKind::StreamsGroupHeartbeat(r) => r.topology.iter().flat_map(topics_of).collect(),
        _ => Vec::new(),
    };
    // All topics are checked, so that the log names every missing ACL.
    let denied = topics.iter().filter(|topic| !review.access.allows(Describe, ResourceType::Topic, topic));
    if denied.count() == 0 { Ok(()) } else { Err(ErrorCode::TOPIC_AUTHORIZATION_FAILED.into()) }
}

/// Descriptions of groups: the allowed operations are added on request, even if there is no authorizer (KIP-430).
pub(in crate::api) fn group_operations(review: &mut Review<'_>, request: &mut RequestKind) -> Decision {
    let is_requested = match request {
        RequestKind::DescribeGroups(r) => r.include_authorized_operations,
        RequestKind::ConsumerGroupDescribe(r) => r.include_authorized_operations,
        RequestKind::ShareGroupDescribe(r) => r.include_authorized_operations,
        RequestKind::StreamsGroupDescribe(r) => r.include_authorized_operations,
        _ => false,
    };
    if is_requested {
        review.filters.push(filters::add_group_operations);
    }
    Ok(())
}

/// InitProducerId: Write on the transactional id. Without one, Write on any topic or IdempotentWrite on the cluster.
pub(in crate::api) fn producer_id(review: &mut Review<'_>, request: &mut RequestKind) -> Decision {
    let RequestKind::InitProducerId(request) = request else { return Ok(()) };
    match &request.transactional_id {
        Some(id) => Ok(review.require(Write, Item::TransactionalId(id.as_str()))?),
        None if review.access.allows_on_some_topic(Write) => Ok(()),
        None => Ok(review.access.require_on_cluster(IdempotentWrite)?),
    }
}

/// AddPartitionsToTxn: Write on the transactional id and on all topics. Only brokers send the batched versions.
pub(in crate::api) fn added_partitions(review: &mut Review<'_>, request: &mut RequestKind) -> Decision {
    let RequestKind::AddPartitionsToTxn(added) = &*request else { return Ok(()) };
    if review.version >= FIRST_BATCHED {
        return Ok(review.access.require_broker()?);
    }
    if !review.access.is_restricted() {
        return Ok(());
    }
    review.require(Write, Item::TransactionalId(added.v3_and_below_transactional_id.as_str()))?;
    let is_denied = |name: &TopicName| {
        topic_name::is_internal(name) || !review.access.allows(Write, ResourceType::Topic, name)
    };
    let denied: Vec<bool> = added.v3_and_below_topics.iter().map(|topic| is_denied(&topic.name)).collect();
    if !denied.contains(&true) {
        return Ok(());
    }
    let refused = refuse_items(request, ErrorCode::OPERATION_NOT_ATTEMPTED, "");
    let Some(ResponseKind::AddPartitionsToTxn(mut response)) = refused else { unreachable!("it has items") };
    for (topic, is_denied) in response.results_by_topic_v3_and_below.iter_mut().zip(denied) {
        for result in &mut topic.results_by_partition {
            if is_denied {
                result.partition_error_code = ErrorCode::TOPIC_AUTHORIZATION_FAILED.0;
            } else if review
                .image
                .partition_by_name(&topic.name, PartitionId(result.partition_index))
                .is_none()
            {
                result.partition_error_code = ErrorCode::UNKNOWN_TOPIC_OR_PARTITION.0;
            }
        }
    }
    Err(Denial::Response(Box::new(response.into())))
}

/// WriteTxnMarkers: ClusterAction, or Alter on the cluster for administrators who abort a transaction.
pub(in crate::api) fn markers(review: &mut Review<'_>, request: &mut RequestKind) -> Decision {
    if review.access.has_wider_right(ClusterAction) {
        Ok(())
    } else {
        review.apply(Rule::OnCluster(Alter), request)
    }
}

/// CreateTopics: Create on the cluster or on each topic.
pub(in crate::api) fn new_topics(review: &mut Review<'_>, request: &mut RequestKind) -> Decision {
    review.rejected = review.split(request, &|item| match item {
        Item::Topic(TopicRef::Name(name)) if !review.access.allows_creating(&name) => {
            Err(ErrorCode::TOPIC_AUTHORIZATION_FAILED.into())
        }
        _ => Ok(()),
    });
    Ok(())
}

/// DeleteTopics: Delete on the cluster or on each topic. Only a sender with Describe learns whether a name exists, and
/// the name of an id.
pub(in crate::api) fn deleted_topics(review: &mut Review<'_>, request: &mut RequestKind) -> Decision {
    let (access, image) = (&review.access, review.image);
    if access.has_wider_right(Delete) {
        return Ok(());
    }
    let mut rejected = review.split(request, &|item| {
        if let Item::Topic(TopicRef::Name(name)) = &item {
            access.require(Delete, ResourceType::Topic, name).map_err(|denied| {
                let is_unknown =
                    access.lists(ResourceType::Topic, name) && image.topic_by_name(name).is_none();
                if is_unknown { ErrorCode::UNKNOWN_TOPIC_OR_PARTITION } else { denied }
            })?;
            return Ok(access.require(Describe, ResourceType::Topic, name)?);
        }
        Ok(review.require(Delete, item)?)
    });
    for item in &mut rejected {
        if let ResponseKind::DeleteTopics(response) = &mut item.response
            && let Some(result) = response.responses.first_mut()
            && let Some(topic) = image.topic(TopicId(result.topic_id))
            && access.lists(ResourceType::Topic, &topic.name)
        {
            result.name = Some(TopicName(StrBytes::from_string(topic.name.to_string())));
        }
    }
    review.rejected = rejected;
    Ok(())
}

/// FetchSnapshot: ClusterAction. Only nodes may name a replica id.
pub(in crate::api) fn snapshot(review: &mut Review<'_>, request: &mut RequestKind) -> Decision {
    match request {
        RequestKind::FetchSnapshot(r) if r.replica_id.0 < 0 => {
            Ok(review.access.require_on_cluster(ClusterAction)?)
        }
        _ => Ok(review.access.require_node()?),
    }
}
