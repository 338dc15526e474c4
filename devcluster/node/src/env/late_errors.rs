//! Replaces the results of items in a response with the errors that fault rules inject after the work.

use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{TopicId, Uuid};
use kr_wire::message::ResponseKind;
use kr_wire::messages::{BrokerId, TopicName};
use kr_wire::topic_ref::TopicRef;

use crate::fault_rules::effects::{ItemErrors, error_message};
use crate::fault_rules::errors::Timing;

/// Applies the errors to a response. Items that have failed anyway keep their own error, except in listings of topics.
pub(super) fn apply(errors: &ItemErrors, response: &mut ResponseKind) {
    let find = |name: Option<&TopicName>, id: Uuid, partition: Option<i32>| {
        let by_name = name.map(|name| TopicRef::Name(name.0.clone()));
        let mut topics = by_name.into_iter().chain([TopicRef::Id(TopicId(id))]);
        topics.find_map(|topic| errors.of_topic(&topic, partition, Timing::After))
    };
    macro_rules! topics {
        ($list:expr, $topic:ident => $name:expr, $id:expr) => {
            for $topic in $list.iter_mut().filter(|topic| topic.error_code == 0) {
                if let Some(code) = find($name, $id, None) {
                    ($topic.error_code, $topic.error_message) = (code.0, Some(error_message(code).into()));
                }
            }
        };
    }
    macro_rules! partitions {
        ($list:expr, $topic:ident => $id:expr) => {
            for $topic in &mut $list {
                for partition in $topic.partitions.iter_mut().filter(|partition| partition.error_code == 0) {
                    let code = find(Some(&$topic.name), $id, Some(partition.partition_index));
                    partition.error_code = code.unwrap_or_default().0;
                }
            }
        };
    }
    macro_rules! listing {
        ($list:expr) => {
            for topic in &mut $list {
                if let Some(code) = find(topic.name.as_ref(), topic.topic_id, None) {
                    (topic.error_code, topic.topic_id) = (code.0, Uuid::nil());
                    topic.partitions.clear();
                }
                for partition in &mut topic.partitions {
                    let index = Some(partition.partition_index);
                    let Some(code) = find(topic.name.as_ref(), topic.topic_id, index) else { continue };
                    partition.error_code = code.0;
                    if code != ErrorCode::REPLICA_NOT_AVAILABLE {
                        partition.leader_id = BrokerId(-1);
                    }
                }
            }
        };
    }
    match response {
        ResponseKind::CreatePartitions(r) => topics!(r.results, topic => Some(&topic.name), Uuid::nil()),
        ResponseKind::CreateTopics(r) => topics!(r.topics, topic => Some(&topic.name), Uuid::nil()),
        ResponseKind::DeleteTopics(r) => topics!(r.responses, topic => topic.name.as_ref(), topic.topic_id),
        ResponseKind::DeleteRecords(r) => partitions!(r.topics, topic => Uuid::nil()),
        ResponseKind::OffsetCommit(r) => partitions!(r.topics, topic => topic.topic_id),
        ResponseKind::TxnOffsetCommit(r) => partitions!(r.topics, topic => topic.topic_id),
        ResponseKind::DescribeTopicPartitions(r) => listing!(r.topics),
        ResponseKind::Metadata(r) => listing!(r.topics),
        _ => {}
    }
}
