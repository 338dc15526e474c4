//! Deletion of offsets: OffsetDelete, DeleteGroups and deleted topics.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kr_wire::error_code::ErrorCode;
use kr_wire::ids::TopicId;
use kr_wire::messages::delete_groups_response::DeletableGroupResult;
use kr_wire::messages::offset_delete_response::{OffsetDeleteResponsePartition, OffsetDeleteResponseTopic};
use kr_wire::messages::{GroupId, OffsetDeleteRequest, OffsetDeleteResponse};
use kr_wire::time::Now;

use crate::group::any_group::Group;
use crate::group::appends::Completion;
use crate::group::offsets::{OffsetKey, Offsets};
use crate::group::request::GroupResponse;
use crate::group::shard::{GroupShard, TopicPartitions};
use crate::shard::{Lifecycle, Token};

impl GroupShard {
    /// Deletes offsets of topics that the group does not subscribe to (KIP-496).
    pub(crate) fn offset_delete(&mut self, request: &OffsetDeleteRequest, token: Token, now: Now) {
        if request.group_id.is_empty() {
            let response = refused(ErrorCode::INVALID_GROUP_ID);
            return self.fx.reply(token, GroupResponse::OffsetDelete(response));
        }
        let (response, to_delete) = match self.groups.get(request.group_id.as_str()) {
            // The offsets of a share group are deleted with DeleteShareGroupOffsets.
            None | Some(Group::Share(_)) => (refused(ErrorCode::GROUP_ID_NOT_FOUND), Vec::new()),
            Some(group) if !group.is_empty() && !group.members_are_consumers() => {
                (refused(ErrorCode::NON_EMPTY_GROUP), Vec::new())
            }
            Some(group) => choose(request, group, &self.offsets),
        };
        if to_delete.is_empty() {
            return self.fx.reply(token, GroupResponse::OffsetDelete(response));
        }
        self.delete_offsets(to_delete, Completion::OffsetDelete(token, response), now);
    }

    /// Deletes an empty group and its offsets. The share coordinators delete the state of a share group first.
    pub(crate) fn delete_group(&mut self, id: &GroupId, token: Token, now: Now) {
        if !self.delete_share_state(id, token, now) {
            self.delete_group_records(id, token, now);
        }
    }

    /// Writes the tombstones of an empty group and its offsets.
    pub(crate) fn delete_group_records(&mut self, id: &GroupId, token: Token, now: Now) {
        let error = match self.groups.get(id.as_str()) {
            None => ErrorCode::GROUP_ID_NOT_FOUND,
            Some(group) if !group.is_empty() => ErrorCode::NON_EMPTY_GROUP,
            Some(_) => ErrorCode::NONE,
        };
        let entry = match error {
            ErrorCode::NONE => self.groups.remove_entry(id.as_str()),
            _ => None,
        };
        let Some((key, group)) = entry else {
            let response = DeletableGroupResult::default().with_group_id(id.clone()).with_error_code(error.0);
            return self.fx.reply(token, GroupResponse::Delete(response));
        };
        self.share_topics.remove(&key, Some(&group));

        let to_delete = self.offsets.keys_of_group(&key);
        let mut records: Vec<_> = to_delete.iter().map(|key| key.record(None)).collect();
        records.extend(group.tombstones(&key));
        let waiting = Completion::Delete(token, id.clone(), Box::new(group));
        let append = self.fx.append(records, waiting, now);
        self.offsets.stage(append, to_delete.into_iter().map(|key| (key, None)).collect());
    }

    /// Deletes the offsets of deleted partitions.
    pub(crate) fn forget_partitions(&mut self, topics: &TopicPartitions, now: Now) {
        let mut by_group = BTreeMap::<Arc<str>, Vec<OffsetKey>>::new();
        for (topic, partitions) in topics {
            for group in self.offsets.groups_of_topic(topic) {
                let keys = self.offsets.keys_of_topic(group, topic).into_iter();
                for key in keys.filter(|key| partitions.contains(&key.partition)) {
                    by_group.entry(Arc::clone(group)).or_default().push(key);
                }
            }
        }

        for to_delete in by_group.into_values() {
            self.delete_offsets(to_delete, Completion::Nothing, now);
        }
    }

    /// Deletes the offsets of topics that were deleted while the shard could not write, so that a new topic with the same
    /// name does not inherit them. Offsets without a topic id stay.
    pub fn forget_deleted_topics(&mut self, is_deleted: impl Fn(TopicId) -> bool, now: Now) {
        if self.lifecycle != Lifecycle::Active {
            return;
        }

        let groups: Vec<Arc<str>> = self.offsets.groups().into_iter().cloned().collect();
        for group in groups {
            // A tombstone would also discard the offset of an open transaction, which may be for the new topic.
            let unstable = self.offsets.unstable(&group);
            let mut to_delete = self.offsets.keys_of_group(&group);
            to_delete.retain(|key| {
                let topic_id = self.offsets.latest(key).and_then(|value| value.topic_id);
                topic_id.is_some_and(&is_deleted) && !unstable.contains(key)
            });

            if !to_delete.is_empty() {
                self.delete_offsets(to_delete, Completion::Nothing, now);
            }
        }
    }

    fn delete_offsets(&mut self, to_delete: Vec<OffsetKey>, waiting: Completion, now: Now) {
        let records = to_delete.iter().map(|key| key.record(None)).collect();
        let append = self.fx.append(records, waiting, now);
        self.offsets.stage(append, to_delete.into_iter().map(|key| (key, None)).collect());
    }
}

fn refused(error: ErrorCode) -> OffsetDeleteResponse {
    OffsetDeleteResponse::default().with_error_code(error.0)
}

/// Returns the response, and the offsets that are deleted.
fn choose(
    request: &OffsetDeleteRequest,
    group: &Group,
    offsets: &Offsets,
) -> (OffsetDeleteResponse, Vec<OffsetKey>) {
    let mut to_delete = BTreeSet::new();
    for topic in request.topics.iter().filter(|topic| !group.is_subscribed_to(&topic.name)) {
        let named: BTreeSet<i32> =
            topic.partitions.iter().map(|partition| partition.partition_index).collect();
        let known = offsets.keys_of_topic(&request.group_id, &topic.name);
        to_delete.extend(known.into_iter().filter(|key| named.contains(&key.partition.0)));
    }

    let topics = request.topics.iter().map(|topic| {
        let error = match group.is_subscribed_to(&topic.name) {
            true => ErrorCode::GROUP_SUBSCRIBED_TO_TOPIC,
            false => ErrorCode::NONE,
        };
        let partitions = topic.partitions.iter().map(|partition| {
            OffsetDeleteResponsePartition::default()
                .with_partition_index(partition.partition_index)
                .with_error_code(error.0)
        });
        OffsetDeleteResponseTopic::default()
            .with_name(topic.name.clone())
            .with_partitions(partitions.collect())
    });
    (OffsetDeleteResponse::default().with_topics(topics.collect()), to_delete.into_iter().collect())
}
