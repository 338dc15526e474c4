//! Items of each API that can be rejected separately, so that a step of the request path can check them one by one.
//!
//! Produce, Fetch, ShareFetch and the requests that list topics are not split; their handlers check the topics.

use kr_metadata::image::ResourceType as ConfigResource;
use kr_wire::ids::{TopicId, Uuid};
use kr_wire::message::{RequestKind, StrBytes};
use kr_wire::messages::{DescribeShareGroupOffsetsRequest, OffsetFetchRequest, TopicName};
use kr_wire::topic_ref::TopicRef;

use crate::request::rejected_items::{RejectedItem, Rejection, split, split_partitions};

/// Key types of FindCoordinator.
const GROUP_KEY: i8 = 0;
const TRANSACTION_KEY: i8 = 1;

/// Resource that an item of a request names.
pub(super) enum Item<'a> {
    Topic(TopicRef),
    Group(&'a str),
    TransactionalId(&'a str),
    /// Configs of brokers, loggers or client metrics.
    Cluster,
    /// Anything else, which is left to the handler.
    Other,
}

/// Function that accepts or rejects an item.
pub(super) type Check<'a> = &'a dyn Fn(Item<'_>) -> Result<(), Rejection>;

/// Check of one partition. It gets the group only for OffsetFetch, which can have several.
type PartitionCheck<'a> = &'a dyn Fn(Option<&str>, TopicRef, i32) -> Result<(), Rejection>;

/// Removes and returns the items that `check` rejects.
pub(super) fn take_rejected(request: &mut RequestKind, check: Check<'_>) -> Vec<RejectedItem> {
    macro_rules! lists {
        ($($api:ident.$list:ident: $item:ident => $resource:expr,)*) => {
            match request {
                $(RequestKind::$api(r) => split(r, |r| &mut r.$list, |$item| check($resource)),)*
                _ => take_from_several_lists(request, check),
            }
        };
    }
    lists! {
        AlterConfigs.resources: r => config_resource(r.resource_type, &r.resource_name),
        AlterShareGroupOffsets.topics: topic => named(&topic.topic_name),
        ConsumerGroupDescribe.group_ids: id => Item::Group(id.as_str()),
        CreatePartitions.topics: topic => named(&topic.name),
        CreateTopics.topics: topic => named(&topic.name),
        DeleteGroups.groups_names: id => Item::Group(id.as_str()),
        DeleteRecords.topics: topic => named(&topic.name),
        DeleteShareGroupOffsets.topics: topic => named(&topic.topic_name),
        DescribeConfigs.resources: r => config_resource(r.resource_type, &r.resource_name),
        DescribeGroups.groups: id => Item::Group(id.as_str()),
        DescribeProducers.topics: topic => named(&topic.name),
        DescribeTransactions.transactional_ids: id => Item::TransactionalId(id.as_str()),
        IncrementalAlterConfigs.resources: r => config_resource(r.resource_type, &r.resource_name),
        ListOffsets.topics: topic => named(&topic.name),
        OffsetCommit.topics: topic => name_or_id(&topic.name, topic.topic_id),
        OffsetDelete.topics: topic => named(&topic.name),
        OffsetForLeaderEpoch.topics: topic => named(&topic.topic),
        ShareAcknowledge.topics: topic => Item::Topic(TopicRef::Id(TopicId(topic.topic_id))),
        ShareGroupDescribe.group_ids: id => Item::Group(id.as_str()),
        StreamsGroupDescribe.group_ids: id => Item::Group(id.as_str()),
        TxnOffsetCommit.topics: topic => name_or_id(&topic.name, topic.topic_id),
    }
}

/// Handles the APIs whose items depend on the version or are nested.
fn take_from_several_lists(request: &mut RequestKind, check: Check<'_>) -> Vec<RejectedItem> {
    /// Rejects groups, and topics of the other groups. A group without a list of topics is refused as a whole.
    macro_rules! groups_with_topics {
        ($request:ident: $type:ident, $topic:ident => $resource:expr) => {{
            let mut rejected = Vec::new();
            for (position, mut group) in std::mem::take(&mut $request.groups).into_iter().enumerate() {
                let mut topics = group.topics.take();
                let mut reject = |topics, rejection: Rejection| {
                    let alone = $type::default().with_groups(vec![group.clone().with_topics(topics)]);
                    rejected.push(RejectedItem::new(position, &alone.into(), &rejection));
                };
                if let Err(rejection) = check(Item::Group(group.group_id.as_str())) {
                    reject(None, rejection);
                    continue;
                }
                if let Some(topics) = &mut topics {
                    topics.retain(|$topic| {
                        check($resource).map_err(|why| reject(Some(vec![$topic.clone()]), why)).is_ok()
                    });
                }
                $request.groups.push(group.with_topics(topics));
            }
            rejected
        }};
    }
    match request {
        RequestKind::FindCoordinator(r) => {
            let key_type = r.key_type;
            split(r, |r| &mut r.coordinator_keys, |key| check(coordinator_key(key_type, key)))
        }
        RequestKind::DeleteTopics(r) if r.topics.is_empty() => {
            split(r, |r| &mut r.topic_names, |name| check(named(name)))
        }
        RequestKind::DeleteTopics(r) => split(
            r,
            |r| &mut r.topics,
            |topic| {
                check(match (&topic.name, topic.topic_id.is_nil()) {
                    (Some(name), true) => named(name),
                    (None, false) => Item::Topic(TopicRef::Id(TopicId(topic.topic_id))),
                    _ => Item::Other,
                })
            },
        ),
        RequestKind::OffsetFetch(r) if r.groups.is_empty() && r.topics.is_some() => {
            split(r, |r| r.topics.get_or_insert_default(), |topic| check(named(&topic.name)))
        }
        RequestKind::OffsetFetch(r) => {
            groups_with_topics!(r: OffsetFetchRequest, topic => name_or_id(&topic.name, topic.topic_id))
        }
        RequestKind::DescribeShareGroupOffsets(r) => {
            groups_with_topics!(r: DescribeShareGroupOffsetsRequest, topic => named(&topic.topic_name))
        }
        _ => Vec::new(),
    }
}

/// Removes and returns the partitions that `check` rejects.
pub(super) fn take_rejected_partitions(
    request: &mut RequestKind,
    check: PartitionCheck<'_>,
) -> Vec<RejectedItem> {
    let by_name = |name: &TopicName| TopicRef::Name(name.0.clone());
    macro_rules! lists {
        ($($api:ident: $t:ident => $topic:expr, $list:ident $(.$index:ident)?;)*) => {
            match request {
                $(RequestKind::$api(r) => {
                    let mut topics = std::mem::take(&mut r.topics);
                    let rejected = split_partitions(
                        &mut topics,
                        |topic| &mut topic.$list,
                        |$t, p| check(None, $topic, (*p)$(.$index)?),
                        |topic| r.clone().with_topics(vec![topic]).into(),
                    );
                    r.topics = topics;
                    rejected
                })*
                RequestKind::OffsetFetch(r) => take_rejected_offsets(r, check),
                _ => Vec::new(),
            }
        };
    }
    lists! {
        DeleteRecords: t => by_name(&t.name), partitions.partition_index;
        DescribeProducers: t => by_name(&t.name), partition_indexes;
        ListOffsets: t => by_name(&t.name), partitions.partition_index;
        OffsetCommit: t => topic_ref(&t.name, t.topic_id), partitions.partition_index;
        OffsetDelete: t => by_name(&t.name), partitions.partition_index;
        OffsetForLeaderEpoch: t => by_name(&t.topic), partitions.partition;
        ShareAcknowledge: t => TopicRef::Id(TopicId(t.topic_id)), partitions.partition_index;
        TxnOffsetCommit: t => topic_ref(&t.name, t.topic_id), partitions.partition_index;
    }
}

fn take_rejected_offsets(request: &mut OffsetFetchRequest, check: PartitionCheck<'_>) -> Vec<RejectedItem> {
    let mut rejected = Vec::new();
    if let Some(topics) = &mut request.topics {
        rejected = split_partitions(
            topics,
            |topic| &mut topic.partition_indexes,
            |topic, index| {
                check(Some(request.group_id.as_str()), TopicRef::Name(topic.name.0.clone()), *index)
            },
            |topic| OffsetFetchRequest::default().with_topics(Some(vec![topic])).into(),
        );
    }
    for group in &mut request.groups {
        let Some(mut topics) = group.topics.take() else { continue };
        rejected.extend(split_partitions(
            &mut topics,
            |topic| &mut topic.partition_indexes,
            |topic, index| {
                check(Some(group.group_id.as_str()), topic_ref(&topic.name, topic.topic_id), *index)
            },
            |topic| {
                OffsetFetchRequest::default()
                    .with_groups(vec![group.clone().with_topics(Some(vec![topic]))])
                    .into()
            },
        ));
        group.topics = Some(topics);
    }
    rejected
}

/// Returns the resource of a key in FindCoordinator.
pub(super) fn coordinator_key(key_type: i8, key: &str) -> Item<'_> {
    match key_type {
        GROUP_KEY => Item::Group(key),
        TRANSACTION_KEY => Item::TransactionalId(key),
        _ => Item::Other,
    }
}

fn named(name: &TopicName) -> Item<'static> {
    Item::Topic(TopicRef::Name(name.0.clone()))
}

fn name_or_id(name: &TopicName, id: Uuid) -> Item<'static> {
    Item::Topic(topic_ref(name, id))
}

/// Returns the topic of an item that has a name or an id, depending on the version.
pub(super) fn topic_ref(name: &TopicName, id: Uuid) -> TopicRef {
    if id.is_nil() { TopicRef::Name(name.0.clone()) } else { TopicRef::Id(TopicId(id)) }
}

/// Returns the resource whose configs an item reads or changes.
pub(super) fn config_resource(resource_type: i8, name: &StrBytes) -> Item<'_> {
    match ConfigResource::from_wire(resource_type) {
        Some(ConfigResource::Topic) => Item::Topic(TopicRef::Name(name.clone())),
        Some(ConfigResource::Group) => Item::Group(name),
        Some(_) => Item::Cluster,
        None => Item::Other,
    }
}
