//! Limits a reset of groups that were selected by a pattern to the topics that each of them reads. Offsets in another topic
//! would give a group a lag that never shrinks.
//!
//! A group reads a topic if it has an offset in any of its partitions, or if a member subscribes to it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kr_client::admin::{GroupDescription, GroupMember, GroupType, Subscription};
use kr_client::{Client, Error, ErrorCode};
use kr_maps::CollectMap;

use super::changes::RequestedPositions;
use super::positions::Source;
use crate::report::{Failure, successes};

/// Groups by their relation to the topics of a reset.
#[derive(Debug, Default)]
pub struct TopicReaders {
    /// Topics of the reset that each reader reads.
    pub topics_by_group: BTreeMap<String, BTreeSet<Arc<str>>>,
    /// Groups that read none of the topics.
    pub others: Vec<String>,
    /// Groups without offsets in the topics whose subscriptions are not reported, as during a classic rebalance.
    pub unknown: Vec<String>,
    /// Groups whose members or offsets cannot be read.
    pub failures: Vec<Failure>,
}

impl TopicReaders {
    /// Finds the readers of the topics among the groups.
    pub async fn find(
        client: &Client,
        groups: &[String],
        topics: &[&str],
        source: &Source,
    ) -> Result<Self, Error> {
        let mut found = Self::default();
        let mut described = client.describe_groups(groups).await;
        // A group may have expired since it was listed.
        described.retain(|_, group| {
            !group.as_ref().is_err_and(|error| error.code() == Some(ErrorCode::GROUP_ID_NOT_FOUND))
        });
        let described = successes(described, &mut found.failures).into_iter().collect_map();

        let mut subscriptions: BTreeMap<String, Subscription> =
            described.iter().map(|(id, group)| (id.clone(), Subscription::from(group))).collect_map();
        // A share group has no offset in a partition that it has never read, so no relative position applies there.
        // Failures are reported with its offsets.
        let is_relative = matches!(source, Source::Position(target) if target.is_relative());
        let sharing =
            described.iter().filter(|(_, group)| !is_relative && group.group_type == GroupType::Share);
        let sharing: Vec<String> = sharing.map(|(id, _)| id.clone()).collect();
        for (id, partitions) in client.share_partitions_of(&sharing).await {
            if let (Some(subscription), Ok(partitions)) = (subscriptions.get_mut(&id), partitions) {
                subscription.assigned.extend(partitions.into_keys());
            }
        }
        let consumed = client.consumed_partitions(&subscriptions, Some(topics)).await?;
        for (id, partitions) in successes(consumed, &mut found.failures) {
            if !partitions.is_empty() {
                let topics = partitions.into_keys().map(|partition| partition.topic).collect();
                found.topics_by_group.insert(id, topics);
            } else if described.get(&id).is_some_and(has_unknown_subscription) {
                found.unknown.push(id);
            } else {
                found.others.push(id);
            }
        }
        Ok(found)
    }

    /// Returns true if a group is known to read the topic.
    pub fn has_reader(&self, topic: &str) -> bool {
        self.topics_by_group.values().any(|topics| topics.contains(topic))
    }

    /// Removes the positions in topics that their group does not read.
    pub fn limit(&self, wanted: &mut BTreeMap<String, RequestedPositions>) {
        for (group, wanted) in wanted {
            let topics = self.topics_by_group.get(group);
            wanted
                .positions
                .retain(|partition, _| topics.is_some_and(|read| read.contains(&partition.topic)));
        }
    }
}

/// Returns true if it is unknown what a member reads. Members of other protocols, such as Connect workers, read nothing.
fn has_unknown_subscription(group: &GroupDescription) -> bool {
    let has_consumers = matches!(group.protocol_type.as_deref(), None | Some("consumer"));
    let is_unknown =
        |member: &GroupMember| member.topics.is_none() && member.assignment.iter().all(Vec::is_empty);
    has_consumers && group.members.iter().any(is_unknown)
}
