//! Positions of groups: the partitions that they consume, their committed offsets there, and the bounds of the logs.
//!
//! A group consumes all partitions of the topics for which it has committed offsets or to which its members subscribe.
//! This includes partitions without a committed offset, for example those added after the last commit.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kr_maps::CollectMap;
use kr_wire::error_code::ErrorCode;
use kr_wire::fetch::IsolationLevel;
use kr_wire::ids::Offset;

use super::committed::OFFSETS_SUBJECT;
use super::coordinators::PerGroup;
use super::{
    CommittedOffset, GroupDescription, GroupListing, GroupType, LogRange, Offsets, Position, Positions,
};
use crate::Client;
use crate::admin::Listing;
use crate::admin::OffsetSpec;
use crate::cluster_view::ClusterView;
use crate::error::Error;
use crate::metadata_request::Topics;
use crate::topic_partition::TopicPartition;

/// Topics and partitions that the members of a group read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Subscription {
    /// Type of the group, which decides how its offsets are requested.
    pub group_type: GroupType,
    /// Topics that members subscribe to by name.
    pub topics: BTreeSet<Arc<str>>,
    /// Partitions that members read.
    pub assigned: BTreeSet<TopicPartition>,
}

impl Subscription {
    /// Returns the subscription of a group without members.
    pub fn none(group_type: GroupType) -> Self {
        Self { group_type, topics: BTreeSet::new(), assigned: BTreeSet::new() }
    }
}

impl From<&GroupDescription> for Subscription {
    fn from(group: &GroupDescription) -> Self {
        let topics = group.members.iter().flat_map(|member| member.topics.iter().flatten());
        let assigned = group.members.iter().flat_map(|member| member.assignment.iter().flatten());
        Self {
            group_type: group.group_type,
            topics: topics.map(|topic| topic.as_str().into()).collect(),
            assigned: assigned.cloned().collect(),
        }
    }
}

/// Bounds of logs to look up, besides the high watermarks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Bounds {
    /// The log start offsets that the lag depends on.
    OfLag,
    /// All bounds of the logs in which a group has something to read.
    OfUnread,
    /// All bounds of all logs.
    All,
}

/// Consumed partitions with their committed offsets.
pub type ConsumedPartitions = BTreeMap<TopicPartition, Option<CommittedOffset>>;

/// Bounds of logs besides the high watermarks.
struct OtherBounds {
    log_starts: BTreeMap<TopicPartition, Option<Offset>>,
    last_stable_offsets: BTreeMap<TopicPartition, Option<Offset>>,
}

impl Client {
    /// Returns the committed offsets of groups with known types. Empty for a group that does not exist.
    pub async fn offsets_of_groups(&self, groups: &BTreeMap<String, GroupType>) -> PerGroup<Offsets> {
        let offsets = self.visible_offsets(groups).await;
        self.note_hidden_offsets(&offsets).await;
        offsets
    }

    async fn visible_offsets(&self, groups: &BTreeMap<String, GroupType>) -> PerGroup<Offsets> {
        let of_type = |is_share: bool| -> Vec<String> {
            let wanted = groups.iter().filter(|(_, group)| (**group == GroupType::Share) == is_share);
            wanted.map(|(id, _)| id.clone()).collect()
        };
        let share = of_type(true);
        let others = of_type(false);
        let (mut offsets, of_share) =
            tokio::join!(self.fetch_offsets(&others, false), self.share_offsets_of(&share));
        offsets.extend(of_share);

        for outcome in offsets.values_mut() {
            if outcome.as_ref().is_err_and(|error| error.code() == Some(ErrorCode::GROUP_ID_NOT_FOUND)) {
                *outcome = Ok(Offsets::new());
            }
        }
        offsets
    }

    /// Returns the subscriptions of listed groups. Only groups that may have members are described. A group that cannot
    /// be described counts as one without members.
    pub async fn subscriptions(&self, listed: &[GroupListing]) -> BTreeMap<String, Subscription> {
        let without_members = |group: &GroupListing| {
            let is_share = group.group_type.as_deref().is_some_and(|t| t.eq_ignore_ascii_case("share"));
            Subscription::none(if is_share { GroupType::Share } else { GroupType::Classic })
        };
        let mut found: BTreeMap<String, Subscription> =
            listed.iter().map(|group| (group.id.clone(), without_members(group))).collect_map();
        let with_members = listed.iter().filter(|group| group.state.as_deref() != Some("Empty"));
        let with_members: Vec<String> = with_members.map(|group| group.id.clone()).collect();
        for (id, described) in self.describe_groups(&with_members).await {
            if let Ok(group) = described {
                found.insert(id, Subscription::from(&group));
            }
        }
        found
    }

    /// Returns the partitions that groups consume, for all topics or only for `topics`. The result contains every
    /// group.
    pub async fn consumed_partitions(
        &self,
        groups: &BTreeMap<String, Subscription>,
        only: Option<&[&str]>,
    ) -> Result<PerGroup<ConsumedPartitions>, Error> {
        let types = groups.iter().map(|(id, group)| (id.clone(), group.group_type)).collect_map();
        let rights = async {
            if only.is_none() && !groups.is_empty() {
                self.check_rights_to_offsets().await;
            }
        };
        self.consumed_with(groups, only, tokio::join!(self.visible_offsets(&types), rights).0).await
    }

    /// Describes groups, and returns the partitions that those which exist consume. Both are requested at once.
    pub async fn describe_consumers(
        &self,
        ids: &[String],
    ) -> Result<(PerGroup<GroupDescription>, PerGroup<ConsumedPartitions>), Error> {
        // All types but share groups use the same request for their offsets.
        let assumed = ids.iter().map(|id| (id.clone(), GroupType::Classic)).collect_map();
        let (described, mut offsets, _) = tokio::join!(
            self.describe_groups(ids),
            self.visible_offsets(&assumed),
            self.check_rights_to_offsets()
        );
        let existing = || described.values().flatten();
        let groups = existing().map(|group| (group.id.clone(), Subscription::from(group))).collect_map();
        let sharing = existing().filter(|group| group.group_type == GroupType::Share);
        let sharing = sharing.map(|group| (group.id.clone(), group.group_type)).collect_map();
        offsets.extend(self.visible_offsets(&sharing).await);
        offsets.retain(|id, _| groups.contains_key(id));
        let consumed = self.consumed_with(&groups, None, offsets).await?;
        Ok((described, consumed))
    }

    /// Extends the committed `offsets` of each group to all partitions that it consumes, in all topics or `only` in
    /// these. Also updates the metadata of the topics, and records whether missing rights may hide offsets.
    async fn consumed_with(
        &self,
        groups: &BTreeMap<String, Subscription>,
        only: Option<&[&str]>,
        offsets: PerGroup<Offsets>,
    ) -> Result<PerGroup<ConsumedPartitions>, Error> {
        let only: Option<BTreeSet<&str>> = only.map(|only| only.iter().copied().collect());
        let is_wanted = |topic: &str| only.as_ref().is_none_or(|only| only.contains(topic));

        let mut consumed = PerGroup::new();
        let mut topics_by_group = BTreeMap::new();
        for (id, offsets) in offsets {
            let subscription = groups.get(&id);
            let mut partitions = offsets.map(|offsets| committed_or_assigned(offsets, subscription));
            if let Ok(partitions) = &mut partitions {
                partitions.retain(|topic_partition, _| is_wanted(&topic_partition.topic));
                let mut topics = consumed_topics(partitions, subscription);
                topics.retain(|topic| is_wanted(topic));
                topics_by_group.insert(id.clone(), topics);
            }
            consumed.insert(id, partitions);
        }

        self.learn_consumed_topics(&topics_by_group).await?;
        // Kafka soon deletes a group without members and offsets, so such a group suggests hidden offsets.
        if only.is_none() && topics_by_group.values().any(BTreeSet::is_empty) {
            self.hidden(Listing::CommittedOffsets).await;
        }

        // No offset is hidden in a topic whose metadata is known.
        let is_known = |topic: &&str| self.view().topic(topic).is_some();
        if only.as_ref().is_some_and(|only| only.iter().all(is_known)) {
            self.note_denials(OFFSETS_SUBJECT, consumed.values());
        } else {
            self.note_hidden_offsets(&consumed).await;
        }

        let view = self.view();
        for (id, topics) in &topics_by_group {
            if let Some(Ok(partitions)) = consumed.get_mut(id) {
                add_remaining_partitions(partitions, topics, &view);
            }
        }
        Ok(consumed)
    }

    /// Records a gap if the members of these groups read a topic that is hidden from this user.
    pub async fn check_subscriptions(&self, described: &PerGroup<GroupDescription>) -> Result<(), Error> {
        let mut topics_by_group = BTreeMap::new();
        for group in described.values().flatten() {
            let Subscription { mut topics, assigned, .. } = Subscription::from(group);
            topics.extend(assigned.into_iter().map(|partition| partition.topic));
            topics_by_group.insert(group.id.clone(), topics);
        }
        self.learn_consumed_topics(&topics_by_group).await
    }

    /// Updates the metadata of the topics of groups, and records those that are hidden. A short command that knows all of them
    /// needs no request: it has only just read them.
    async fn learn_consumed_topics(
        &self,
        topics_by_group: &BTreeMap<String, BTreeSet<Arc<str>>>,
    ) -> Result<(), Error> {
        let names: BTreeSet<&str> = topics_by_group.values().flatten().map(|topic| &**topic).collect();
        let is_short_command = self.options().needs.brokers;
        let is_current = |name: &&str| is_short_command && self.view().topic(name).is_some();
        let mut denied = Vec::new();
        if !names.iter().all(is_current) {
            let names: Vec<&str> = names.into_iter().collect();
            denied = self.refresh(Topics::Named(&names), self.options().request_timeout).await?;
            denied.retain(|(_, code)| *code == ErrorCode::TOPIC_AUTHORIZATION_FAILED);
        }

        for (group, topics) in topics_by_group {
            let hidden = denied.iter().map(|(name, _)| name.as_str()).find(|name| topics.contains(*name));
            self.set_hidden_topic(group, hidden);
        }
        Ok(())
    }

    /// Returns the positions of groups: their committed offsets with the high watermarks and the `wanted` bounds of the
    /// logs.
    pub async fn positions(
        &self,
        consumed: BTreeMap<String, ConsumedPartitions>,
        wanted: Bounds,
    ) -> BTreeMap<String, Positions> {
        let partitions: BTreeSet<TopicPartition> =
            consumed.values().flat_map(|found| found.keys().cloned()).collect();
        self.learn_topics(partitions.iter()).await;

        // Most groups have read to the end and need no other bounds. A client that polls waits for the high watermarks
        // and saves requests. A short command requests everything at once and saves a round trip.
        let is_short_command = self.options().needs.brokers;
        let asks_at_once = wanted == Bounds::All || is_short_command;
        let none = BTreeSet::new();
        let (high_watermarks, early_bounds) = tokio::join!(
            biased;
            self.bounds(&partitions, OffsetSpec::Latest, IsolationLevel::ReadUncommitted),
            self.other_bounds(if asks_at_once { &partitions } else { &none }, wanted)
        );
        let mut logs: BTreeMap<TopicPartition, LogRange> = high_watermarks
            .into_iter()
            .map(|(partition, end)| (partition, LogRange { end, ..LogRange::default() }))
            .collect_map();

        let incomplete = needing_other_bounds(&consumed, &logs, wanted);
        let bounds = if asks_at_once { early_bounds } else { self.other_bounds(&incomplete, wanted).await };
        for partition in incomplete {
            let start = bounds.log_starts.get(&partition).copied().flatten();
            let stable_end = bounds.last_stable_offsets.get(&partition).copied().flatten();
            let log = logs.entry(partition).or_default();
            log.start = start;
            log.stable_end = stable_end;
        }

        let position = |(partition, committed): (TopicPartition, Option<CommittedOffset>)| {
            let log = logs.get(&partition).copied().unwrap_or_default();
            (partition, Position { committed, log })
        };
        consumed
            .into_iter()
            .map(|(id, found)| (id, found.into_iter().map(position).collect_map()))
            .collect_map()
    }

    /// Returns the positions of a described group with all bounds of the logs.
    pub async fn positions_of(&self, group: &GroupDescription) -> Result<Positions, Error> {
        let groups = BTreeMap::from([(group.id.clone(), Subscription::from(group))]);
        let consumed = self.consumed_partitions(&groups, None).await?.remove(&group.id).transpose()?;
        let consumed = BTreeMap::from([(group.id.clone(), consumed.unwrap_or_default())]);
        Ok(self.positions(consumed, Bounds::All).await.remove(&group.id).unwrap_or_default())
    }

    /// Returns the log start offsets, and the last stable offsets if they are wanted.
    async fn other_bounds(&self, partitions: &BTreeSet<TopicPartition>, wanted: Bounds) -> OtherBounds {
        let none = BTreeSet::new();
        let with_stable_end = if wanted == Bounds::OfLag { &none } else { partitions };
        let (log_starts, last_stable_offsets) = tokio::join!(
            self.bounds(partitions, OffsetSpec::Earliest, IsolationLevel::ReadUncommitted),
            self.bounds(with_stable_end, OffsetSpec::Latest, IsolationLevel::ReadCommitted),
        );
        OtherBounds { log_starts, last_stable_offsets }
    }

    /// Returns one end of each log; `None` if the partition has no leader.
    async fn bounds(
        &self,
        partitions: &BTreeSet<TopicPartition>,
        at: OffsetSpec,
        isolation: IsolationLevel,
    ) -> BTreeMap<TopicPartition, Option<Offset>> {
        if partitions.is_empty() {
            return BTreeMap::new();
        }
        let wanted: Vec<(TopicPartition, OffsetSpec)> =
            partitions.iter().map(|partition| (partition.clone(), at)).collect();
        let found = self.offsets_now(&wanted, isolation).await;
        self.note_failures("start and end offsets", found.values());
        found
            .into_iter()
            .map(|(partition, found)| (partition, found.ok().and_then(|found| found.offset)))
            .collect_map()
    }
}

/// Returns the partitions that have a committed offset or are assigned to a member.
fn committed_or_assigned(offsets: Offsets, subscription: Option<&Subscription>) -> ConsumedPartitions {
    let mut partitions: ConsumedPartitions = offsets
        .into_iter()
        .map(|(topic_partition, committed)| (topic_partition, Some(committed)))
        .collect_map();
    if let Some(subscription) = subscription {
        for topic_partition in &subscription.assigned {
            partitions.entry(topic_partition.clone()).or_default();
        }
    }
    partitions
}

/// Returns the topics of these partitions, and those that members subscribe to.
fn consumed_topics(
    partitions: &ConsumedPartitions,
    subscription: Option<&Subscription>,
) -> BTreeSet<Arc<str>> {
    let mut topics: BTreeSet<_> = partitions.keys().map(|partition| Arc::clone(&partition.topic)).collect();
    if let Some(subscription) = subscription {
        topics.extend(subscription.topics.iter().cloned());
    }
    topics
}

/// Adds the partitions of `topics` that are still missing, without a committed offset.
fn add_remaining_partitions(
    consumed: &mut ConsumedPartitions,
    topics: &BTreeSet<Arc<str>>,
    view: &ClusterView,
) {
    for name in topics {
        let Some(topic) = view.topic(name) else { continue };
        for partition in &topic.partitions {
            consumed.entry(TopicPartition::new(Arc::clone(name), partition.id)).or_default();
        }
    }
}

/// Returns the partitions for which the high watermark in `logs` is not enough for some group.
fn needing_other_bounds(
    consumed: &BTreeMap<String, ConsumedPartitions>,
    logs: &BTreeMap<TopicPartition, LogRange>,
    wanted: Bounds,
) -> BTreeSet<TopicPartition> {
    let mut partitions = BTreeSet::new();
    for (partition, committed) in consumed.values().flatten() {
        let log = logs.get(partition).copied().unwrap_or_default();
        let committed = committed.as_ref().map(|committed| committed.offset);
        if wanted == Bounds::All || log.needs_start(committed) {
            partitions.insert(partition.clone());
        }
    }
    partitions
}
