//! Access rules of CreateTopics and DeleteTopics. The controller in `kr_metadata` handles the requests.

use kr_kafka::acl::AclOperation::{Delete, Describe, DescribeConfigs};
use kr_kafka::acl::ResourceType::Topic;
use kr_wire::error_code::ErrorCode;
use kr_wire::items::{Rejection, Resource, TopicKey};
use kr_wire::message::StrBytes;
use kr_wire::messages::CreateTopicsResponse;
use kr_wire::topic_ref::TopicRef;

use crate::access::Access;
use crate::api::access::Review;

/// Requires Create on the cluster or on the new topic.
pub(in crate::api) fn may_create(review: &Review<'_>, resource: &Resource) -> Result<(), Rejection> {
    match resource {
        Resource::Topic(TopicKey { name: Some(name), .. }) if review.access.allows_creating(name) => Ok(()),
        _ => Err(ErrorCode::TOPIC_AUTHORIZATION_FAILED.into()),
    }
}

/// Removes the settings of new topics for a sender without DescribeConfigs.
pub(crate) fn hide_configs(access: &Access<'_>, response: &mut CreateTopicsResponse) {
    for topic in response.topics.iter_mut().filter(|topic| topic.error_code == 0) {
        if !access.allows_optional(DescribeConfigs, Topic, &topic.name) {
            topic.topic_config_error_code = ErrorCode::TOPIC_AUTHORIZATION_FAILED.0;
            (topic.num_partitions, topic.replication_factor, topic.configs) = (-1, -1, Some(Vec::new()));
        }
    }
}

/// Requires Delete on the topic. Only a sender with Describe learns whether a name exists, and the name of an id.
pub(in crate::api) fn may_delete(review: &Review<'_>, resource: &Resource) -> Result<(), Rejection> {
    let Review { access, image, .. } = review;
    let Resource::Topic(topic) = resource else { return Ok(review.require(Delete, resource)?) };
    match topic.to_ref() {
        TopicRef::Name(name) => {
            access.require(Delete, Topic, &name).map_err(|denied| {
                let is_unknown = access.lists(Topic, &name) && image.topic_by_name(&name).is_none();
                if is_unknown { ErrorCode::UNKNOWN_TOPIC_OR_PARTITION } else { denied }
            })?;
            Ok(access.require(Describe, Topic, &name)?)
        }
        TopicRef::Id(id) => review.require(Delete, resource).map_err(|denied| {
            let visible = image.topic(id).filter(|topic| access.lists(Topic, &topic.name));
            let topic_name = visible.map(|topic| StrBytes::from_string(topic.name.to_string()));
            Rejection { topic_name, ..denied.into() }
        }),
    }
}
