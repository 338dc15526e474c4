//! Handler of OffsetFetch requests for committed offsets.

use std::collections::{BTreeMap, BTreeSet};

use kr_wire::error_code::ErrorCode;
use kr_wire::ids::PartitionId;
use kr_wire::messages::TopicName;
use kr_wire::messages::offset_fetch_request::{OffsetFetchRequestGroup, OffsetFetchRequestTopics};
use kr_wire::messages::offset_fetch_response::{
    OffsetFetchResponseGroup, OffsetFetchResponsePartitions, OffsetFetchResponseTopics,
};

use crate::group::any_group::Group;
use crate::group::offsets::fetch::fetched;
use crate::group::shard::GroupShard;

impl GroupShard {
    /// Returns the committed offsets of a group. Unknown groups and partitions have no offset, which is not an error.
    pub(crate) fn offset_fetch(
        &self,
        request: &OffsetFetchRequestGroup,
        require_stable: bool,
    ) -> OffsetFetchResponseGroup {
        let member = request.member_id.as_deref();
        let epoch = request.member_epoch;
        let checked = match self.groups.get(request.group_id.as_str()) {
            Some(Group::Consumer(group)) => group.check_fetch(member, epoch),
            Some(Group::Streams(group)) => group.check_fetch(member, epoch),
            _ => Ok(()),
        };
        if let Err(error) = checked {
            let refused = OffsetFetchResponseGroup::default().with_group_id(request.group_id.clone());
            return refused.with_error_code(error.0);
        }

        let topics = match &request.topics {
            Some(topics) => self.fetch_topics(&request.group_id, topics, require_stable),
            None => self.fetch_all(&request.group_id, require_stable),
        };
        OffsetFetchResponseGroup::default().with_group_id(request.group_id.clone()).with_topics(topics)
    }

    fn fetch_topics(
        &self,
        group: &str,
        topics: &[OffsetFetchRequestTopics],
        require_stable: bool,
    ) -> Vec<OffsetFetchResponseTopics> {
        let open = if require_stable { self.offsets.unstable(group) } else { BTreeSet::new() };
        let open: BTreeSet<(&str, PartitionId)> =
            open.into_iter().map(|key| (&*key.topic, key.partition)).collect();
        let answer = |topic: &OffsetFetchRequestTopics| {
            let name = topic.name.as_str();
            let partition = |at: &i32| {
                let at = PartitionId(*at);
                if open.contains(&(name, at)) {
                    return unstable(at);
                }
                fetched(at, self.offsets.committed(group, name, at))
            };
            OffsetFetchResponseTopics::default()
                .with_name(topic.name.clone())
                .with_topic_id(topic.topic_id)
                .with_partitions(topic.partition_indexes.iter().map(partition).collect())
        };
        topics.iter().map(answer).collect()
    }

    fn fetch_all(&self, group: &str, require_stable: bool) -> Vec<OffsetFetchResponseTopics> {
        let mut topics = BTreeMap::<&str, BTreeMap<PartitionId, OffsetFetchResponsePartitions>>::new();
        for (topic, at, committed) in self.offsets.of_group(group) {
            topics.entry(topic).or_default().insert(at, fetched(at, Some(committed)));
        }
        if require_stable {
            for key in self.offsets.unstable(group) {
                let at = key.partition;
                topics.entry(&key.topic).or_default().insert(at, unstable(at));
            }
        }
        let answer = |(name, partitions): (&str, BTreeMap<_, _>)| {
            OffsetFetchResponseTopics::default()
                .with_name(TopicName(name.to_owned().into()))
                .with_partitions(partitions.into_values().collect())
        };
        topics.into_iter().map(answer).collect()
    }
}

fn unstable(at: PartitionId) -> OffsetFetchResponsePartitions {
    fetched(at, None).with_error_code(ErrorCode::UNSTABLE_OFFSET_COMMIT.0)
}
