//! Positions of groups: the partitions that they consume, their committed offsets there, and the bounds of the logs.
//!
//! A group consumes all partitions of the topics for which it has committed offsets or to which its members subscribe.
//! This includes partitions without a committed offset, for example those added after the last commit.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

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
            listed.iter().map(|group| (group.id.clone(), without_members(group))).collect();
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
        let types: BTreeMap<_, _> = groups.iter().map(|(id, group)| (id.clone(), group.group_type)).collect();
        let rights = async {
            if only.is_none() && !groups.is_empty() {
                self.check_rights_to(Listing::CommittedOffsets).await;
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
        let assumed: BTreeMap<_, _> = ids.iter().map(|id| (id.clone(), GroupType::Classic)).collect();
        let (described, mut offsets, _) = tokio::join!(
            self.describe_groups(ids),
            self.visible_offsets(&assumed),
            self.check_rights_to(Listing::CommittedOffsets)
        );
        let existing = || described.values().flatten();
        let groups: BTreeMap<_, _> =
            existing().map(|group| (group.id.clone(), Subscription::from(group))).collect();
        let sharing = existing().filter(|group| group.group_type == GroupType::Share);
        let sharing: BTreeMap<_, _> = sharing.map(|group| (group.id.clone(), group.group_type)).collect();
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
        let mut topics_by_group: BTreeMap<String, BTreeSet<Arc<str>>> = BTreeMap::new();
        for (id, offsets) in offsets {
            let offsets = match offsets {
                Ok(offsets) => offsets,
                Err(error) => {
                    consumed.insert(id, Err(error));
                    continue;
                }
            };
            let subscription = groups.get(&id);

            let committed =
                offsets.into_iter().map(|(topic_partition, committed)| (topic_partition, Some(committed)));
            let mut found: ConsumedPartitions = committed.collect();
            for topic_partition in subscription.into_iter().flat_map(|group| &group.assigned) {
                found.entry(topic_partition.clone()).or_default();
            }
            found.retain(|topic_partition, _| is_wanted(&topic_partition.topic));

            let subscribed = subscription.into_iter().flat_map(|group| group.topics.iter().cloned());
            let names =
                found.keys().map(|topic_partition| Arc::clone(&topic_partition.topic)).chain(subscribed);
            topics_by_group.insert(id.clone(), names.filter(|topic| is_wanted(topic)).collect());
            consumed.insert(id, Ok(found));
        }

        let names: BTreeSet<&str> = topics_by_group.values().flatten().map(|topic| &**topic).collect();
        // A short command has only just read the topics that it knows.
        let is_metadata_current =
            |name: &&str| self.options().needs.brokers && self.view().topic(name).is_some();
        if !names.iter().all(is_metadata_current) {
            let names: Vec<&str> = names.into_iter().collect();
            self.refresh(Topics::Named(&names), self.options().request_timeout).await?;
        }

        // No offset is hidden in a topic whose metadata is known.
        let is_known = |topic: &&str| self.view().topic(topic).is_some();
        if only.as_ref().is_some_and(|only| only.iter().all(is_known)) {
            self.note_denials(OFFSETS_SUBJECT, consumed.values());
        } else {
            self.note_hidden_offsets(&consumed).await;
        }

        // The other partitions of these topics count as consumed, without a committed offset.
        let view = self.view();
        for (id, found) in &mut consumed {
            let Ok(found) = found else { continue };
            for name in topics_by_group.get(id).into_iter().flatten() {
                let partitions = view.topic(name).into_iter().flat_map(|topic| &topic.partitions);
                for partition in partitions {
                    found.entry(TopicPartition::new(Arc::clone(name), partition.id)).or_default();
                }
            }
        }
        Ok(consumed)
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
        let is_at_once = wanted == Bounds::All || self.options().needs.brokers;
        let none = BTreeSet::new();
        let (ends, mut other_bounds) = tokio::join!(
            biased;
            self.bounds(&partitions, OffsetSpec::Latest, IsolationLevel::ReadUncommitted),
            self.other_bounds(if is_at_once { &partitions } else { &none }, wanted)
        );
        let mut logs: BTreeMap<TopicPartition, LogRange> = ends
            .into_iter()
            .map(|(partition, end)| (partition, LogRange { end, ..LogRange::default() }))
            .collect();

        let needs_more = |(partition, committed): (&TopicPartition, &Option<CommittedOffset>)| {
            let log = logs.get(partition).copied().unwrap_or_default();
            let committed = committed.as_ref().map(|committed| committed.offset);
            (wanted == Bounds::All || log.needs_start(committed)).then(|| partition.clone())
        };
        let incomplete: BTreeSet<TopicPartition> =
            consumed.values().flatten().filter_map(needs_more).collect();
        if !is_at_once {
            other_bounds = self.other_bounds(&incomplete, wanted).await;
        }
        let [starts, stable_ends] = other_bounds;
        for partition in incomplete {
            let start = starts.get(&partition).copied().flatten();
            let stable_end = stable_ends.get(&partition).copied().flatten();
            let log = logs.entry(partition).or_default();
            log.start = start;
            log.stable_end = stable_end;
        }

        let position = |(partition, committed): (TopicPartition, Option<CommittedOffset>)| {
            let log = logs.get(&partition).copied().unwrap_or_default();
            (partition, Position { committed, log })
        };
        consumed.into_iter().map(|(id, found)| (id, found.into_iter().map(position).collect())).collect()
    }

    /// Returns the positions of a described group with all bounds of the logs.
    pub async fn positions_of(&self, group: &GroupDescription) -> Result<Positions, Error> {
        let groups = BTreeMap::from([(group.id.clone(), Subscription::from(group))]);
        let consumed = self.consumed_partitions(&groups, None).await?.remove(&group.id).transpose()?;
        let consumed = BTreeMap::from([(group.id.clone(), consumed.unwrap_or_default())]);
        Ok(self.positions(consumed, Bounds::All).await.remove(&group.id).unwrap_or_default())
    }

    /// Returns the log start offsets, and the last stable offsets if they are wanted.
    async fn other_bounds(
        &self,
        partitions: &BTreeSet<TopicPartition>,
        wanted: Bounds,
    ) -> [BTreeMap<TopicPartition, Option<Offset>>; 2] {
        let none = BTreeSet::new();
        let with_stable_end = if wanted == Bounds::OfLag { &none } else { partitions };
        tokio::join!(
            self.bounds(partitions, OffsetSpec::Earliest, IsolationLevel::ReadUncommitted),
            self.bounds(with_stable_end, OffsetSpec::Latest, IsolationLevel::ReadCommitted),
        )
        .into()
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
        found
            .into_iter()
            .map(|(partition, found)| (partition, found.ok().and_then(|found| found.offset)))
            .collect()
    }
}
