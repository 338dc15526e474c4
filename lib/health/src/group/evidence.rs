//! Observations of a group, and the data that is requested in addition to them.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kr_kafka::quota::{QuotaEntity, QuotaValues};
use kr_wire::ids::{NodeId, Offset};

use super::{CatchUp, GroupAlarms, GroupTimes, LagSample, NextRecord, Pace, Since, is_rebalancing};
use crate::expectations::Expectations;
use kr_client::admin::{
    ActiveProducer, GroupDescription, GroupMember, GroupType, LogRange, Position, Positions, TopicPartition,
    TotalLag,
};

/// Highest lag that is checked for consisting only of transaction markers.
pub const MARKERS_MAX: i64 = 100;

/// All quotas of a cluster.
pub type Quotas = BTreeMap<QuotaEntity, QuotaValues>;

/// Observation of a group.
#[derive(Clone, Debug)]
pub struct GroupObservation {
    /// Time in milliseconds since 1970.
    pub at_ms: i64,
    /// State and members.
    pub group: GroupDescription,
    /// Committed offsets and log bounds of all consumed partitions.
    pub positions: Positions,
    /// Start times of the state, the assignments and the lag.
    pub times: GroupTimes,
}

impl GroupObservation {
    /// Creates an observation that continues the times of the previous one.
    pub fn new(at_ms: i64, group: GroupDescription, positions: Positions, previous: Option<&Self>) -> Self {
        let seen = Self { at_ms, group, positions, times: GroupTimes::default() };
        Self { times: GroupTimes::of(&seen, previous), ..seen }
    }

    /// Returns the lag in a partition.
    pub fn lag(&self, partition: &TopicPartition) -> Option<i64> {
        self.positions.get(partition).and_then(Position::lag)
    }

    /// Returns the total lag of the group.
    pub fn total(&self) -> TotalLag {
        self.positions.values().collect()
    }

    /// Returns true if the group has read every record. Transaction markers and aborted records may remain as lag.
    pub(crate) fn is_caught_up(&self) -> bool {
        let mut lagging = self.positions.iter().filter(|(_, position)| position.unread() != Some(0));
        self.total().exact().is_some() && lagging.all(|(partition, _)| self.has_no_next_record(partition))
    }

    /// Returns true if a fetch has found no record after the committed offset of a partition.
    pub(crate) fn has_no_next_record(&self, partition: &TopicPartition) -> bool {
        self.times
            .partitions
            .get(partition)
            .is_some_and(|times| matches!(times.next, Some(NextRecord::Missing)))
    }

    /// Returns the committed offset of a partition.
    pub fn committed(&self, partition: &TopicPartition) -> Option<Offset> {
        self.positions.get(partition).and_then(Position::offset)
    }

    /// Returns the bounds of a partition's log.
    pub fn log(&self, partition: &TopicPartition) -> LogRange {
        self.positions.get(partition).map(|position| position.log).unwrap_or_default()
    }

    /// Returns the time at which the oldest unread record of a partition was written.
    pub fn unread_since(&self, partition: &TopicPartition) -> Option<Since> {
        self.times.partitions.get(partition)?.unread
    }

    /// Returns the time for which the oldest unread record of a partition has waited at least.
    pub fn unread_age_ms(&self, partition: &TopicPartition) -> Option<i64> {
        Some(self.at_ms - self.unread_since(partition)?.at_ms)
    }

    /// Returns the last time at which the oldest unread record of a partition was seen not to exist yet.
    pub fn arrived_after_ms(&self, partition: &TopicPartition) -> Option<i64> {
        let times = self.times.partitions.get(partition)?;
        let offset = match &times.next {
            Some(NextRecord::Found(record)) => record.offset,
            _ => self.positions.get(partition)?.next_offset().or(times.arrivals.first_offset())?,
        };
        times.arrivals.missing_at_ms(offset)
    }

    /// Returns true if the wait in a partition began before its observations, so that only a timestamp can show it.
    pub(crate) fn is_dated_by_timestamp(&self, partition: &TopicPartition) -> bool {
        self.times.partitions.get(partition).is_some_and(|times| {
            times.unread.is_some_and(|since| since.at_ms < times.arrivals.first_ms().unwrap_or(self.at_ms))
        })
    }

    /// Returns true if the group has members, or had some a moment ago. Consumers that crash come and go.
    pub fn has_recent_members(&self) -> bool {
        !self.group.members.is_empty() || self.times.membership.is_recent(self.at_ms)
    }

    /// Returns true if the group has committed in any partition.
    pub(crate) fn has_offsets(&self) -> bool {
        self.positions.values().any(|position| position.committed.is_some())
    }

    /// Returns the topics in which the group has committed offsets, but that no member reads. Only a stable group shows them.
    pub(super) fn abandoned_topics(&self) -> Option<BTreeSet<Arc<str>>> {
        let members = &self.group.members;
        if !self.is_settled()
            || members.is_empty()
            || members.iter().any(|member| member.assignment.is_none())
        {
            return None;
        }

        let mut topics: BTreeSet<Arc<str>> =
            self.positions.keys().map(|partition| Arc::clone(&partition.topic)).collect();
        let assigned = members.iter().flat_map(|member| member.assignment.iter().flatten());
        let subscribed = members.iter().flat_map(|member| member.topics.iter().flatten());
        for read in assigned.map(|partition| &*partition.topic).chain(subscribed.map(String::as_str)) {
            topics.remove(read);
        }
        Some(topics)
    }

    /// Returns the lag and the end of a partition, if both are known.
    pub fn sample(&self, partition: &TopicPartition) -> Option<LagSample> {
        Some(LagSample { at_ms: self.at_ms, lag: self.lag(partition)?, end: self.log(partition).end?.0 })
    }

    /// Returns the members that read each assigned partition. Only a share group has more than one.
    pub fn assigned(&self) -> BTreeMap<&TopicPartition, Vec<&GroupMember>> {
        let mut assigned: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for member in &self.group.members {
            for partition in member.assignment.iter().flatten() {
                assigned.entry(partition).or_default().push(member);
            }
        }
        assigned
    }

    /// Returns the partitions that have records, but neither a member nor a committed offset, with their first offsets.
    pub fn orphaned(&self) -> Vec<(&TopicPartition, Offset)> {
        let members = &self.group.members;
        if !self.is_settled() || members.iter().any(|member| member.assignment.is_none()) {
            return Vec::new();
        }

        let unread =
            self.positions.iter().filter(|(_, at)| at.committed.is_none() && at.log.start < at.log.end);
        let mut orphaned: Vec<_> =
            unread.filter_map(|(partition, at)| Some((partition, at.log.start?))).collect();
        if !orphaned.is_empty() {
            let assigned = self.assigned();
            let subscribed: BTreeSet<&str> = members
                .iter()
                .flat_map(|member| member.topics.iter().flatten())
                .map(String::as_str)
                .collect();
            orphaned.retain(|(partition, _)| {
                subscribed.contains(&*partition.topic) && !assigned.contains_key(partition)
            });
        }
        orphaned
    }

    /// Returns the partitions that were probably added after a group without members was set up: in each topic, those after
    /// the last one with a committed offset. A group that also skips an earlier partition reads only some on purpose.
    pub(crate) fn added_partitions(&self) -> BTreeSet<&TopicPartition> {
        let mut added = BTreeSet::new();
        if !self.group.members.is_empty() {
            return added;
        }

        let positions = Vec::from_iter(&self.positions);
        for topic in positions.chunk_by(|(one, _), (other, _)| one.topic == other.topic) {
            let Some(last) = topic.iter().rposition(|(_, position)| position.committed.is_some()) else {
                continue;
            };
            let (earlier, later) = topic.split_at(last + 1);
            let skips_records = earlier
                .iter()
                .any(|(_, position)| position.committed.is_none() && position.log.start < position.log.end);
            if !skips_records {
                added.extend(later.iter().map(|(partition, _)| *partition));
            }
        }
        added
    }

    /// Returns the ids of the members.
    pub fn member_ids(&self) -> BTreeSet<&str> {
        self.group.members.iter().map(|member| member.id.as_str()).collect()
    }

    /// Returns true if the group is stable.
    pub fn is_settled(&self) -> bool {
        self.group.state == "Stable"
    }

    /// Returns true if a second observation can show more. Consumers that assign partitions themselves commit without
    /// being members.
    pub fn may_change(&self) -> bool {
        !self.group.members.is_empty() || self.total().at_least() > Some(0)
    }
}

/// Data about a group from which the findings are derived.
#[derive(Clone, Debug)]
pub struct GroupEvidence {
    /// Observation before the first one, if two were not enough ([`needs_third_observation`]).
    pub earlier: Option<GroupObservation>,
    /// First observation.
    pub first: GroupObservation,
    /// Second observation; equal to the first one if waiting was unnecessary.
    pub second: GroupObservation,
    /// All partitions of the subscribed topics.
    pub subscribed: BTreeMap<String, Vec<TopicPartition>>,
    /// Producers with open transactions, by partition.
    pub open: BTreeMap<TopicPartition, Vec<ActiveProducer>>,
    /// Last write of the producer with the oldest of these transactions, by partition.
    pub writes: BTreeMap<TopicPartition, LastWrite>,
    /// Partitions whose end is unknown although they may be healthy, with the reason.
    pub unreadable: BTreeMap<TopicPartition, String>,
    /// Reason why topics of the group may be hidden from this user.
    pub hidden: Option<String>,
    /// `retention.ms` of the topics with old unread records, if they delete by age.
    pub retention_ms: BTreeMap<String, i64>,
    /// Transactional ids of the producers with open transactions, by producer id.
    pub transactional_ids: BTreeMap<i64, String>,
    /// Quotas of the cluster. They are read only for a group with members and old unread records.
    pub quotas: Option<Arc<Quotas>>,
    /// Leaders of the partitions, if there are quotas. Each broker enforces a quota on its own.
    pub leaders: BTreeMap<TopicPartition, NodeId>,
    /// Expectations of the context.
    pub expectations: Arc<Expectations>,
    /// Course of the backlog in each partition in which it can decide whether the group is late.
    pub catch_up: BTreeMap<TopicPartition, CatchUp>,
    /// Alarms after the previous observation of a running view.
    pub earlier_alarms: GroupAlarms,
    /// True if the group has not been observed long enough for the findings that need a comparison.
    pub is_provisional: bool,
}

/// Last record that the producer of the oldest open transaction has written to a partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LastWrite {
    pub(super) producer: i64,
    pub(super) sequence: i32,
    /// Time since which this is its last record; exact if the write was observed.
    pub(super) since: Since,
}

impl GroupEvidence {
    /// Creates the evidence from two observations alone.
    pub fn of(first: GroupObservation, second: GroupObservation) -> Self {
        Self {
            earlier: None,
            first,
            second,
            subscribed: BTreeMap::new(),
            open: BTreeMap::new(),
            writes: BTreeMap::new(),
            unreadable: BTreeMap::new(),
            hidden: None,
            retention_ms: BTreeMap::new(),
            transactional_ids: BTreeMap::new(),
            quotas: None,
            leaders: BTreeMap::new(),
            expectations: Arc::default(),
            catch_up: BTreeMap::new(),
            earlier_alarms: GroupAlarms::default(),
            is_provisional: false,
        }
    }

    /// Returns all observations in chronological order.
    pub fn observations(&self) -> impl Iterator<Item = &GroupObservation> {
        self.earlier.iter().chain([&self.first, &self.second])
    }

    /// Returns the oldest observation.
    pub fn oldest(&self) -> &GroupObservation {
        self.earlier.as_ref().unwrap_or(&self.first)
    }

    /// Returns the whole seconds from the oldest observation to the newest.
    pub fn seconds(&self) -> i64 {
        ((self.second.at_ms - self.oldest().at_ms) / 1000).max(0)
    }

    /// Returns true if the lag of a partition consisted only of transaction markers in the first observation.
    pub(crate) fn has_only_markers(&self, partition: &TopicPartition) -> bool {
        match self.second.times.partitions.get(partition).and_then(|times| times.next.as_ref()) {
            Some(NextRecord::Missing) => true,
            Some(NextRecord::Found(record)) => Some(record.offset) >= self.first.log(partition).end,
            Some(NextRecord::Denied { .. }) | None => false,
        }
    }

    /// Returns the evidence without the topics that the context ignores.
    pub(crate) fn without_ignored_topics(&self) -> Cow<'_, Self> {
        let counts = |topic: &str| !self.expectations.ignores_topic(topic);
        if self.second.positions.keys().all(|partition| counts(&partition.topic)) {
            return Cow::Borrowed(self);
        }

        let mut case = self.clone();
        for seen in case.earlier.iter_mut().chain([&mut case.first, &mut case.second]) {
            seen.positions.retain(|partition, _| counts(&partition.topic));
            seen.times.partitions.retain(|partition, _| counts(&partition.topic));
            seen.times.abandoned.retain(|topic| counts(topic));
        }
        case.subscribed.retain(|topic, _| counts(topic));
        case.unreadable.retain(|partition, _| counts(&partition.topic));
        Cow::Owned(case)
    }

    /// Returns the partitions that the group is expected to read.
    pub(crate) fn read_partitions(&self) -> impl Iterator<Item = &TopicPartition> {
        self.second.positions.keys().filter(|partition| self.should_read(&partition.topic))
    }

    /// Returns false for a topic that the members have dropped, unless the group has a declared limit.
    pub(crate) fn should_read(&self, topic: &str) -> bool {
        !self.second.times.abandoned.contains(topic)
            || self.expectations.max_lag_of(&self.second.group.id).is_some()
    }

    /// Returns the id of the group as an argument of a command.
    pub(crate) fn operand(&self) -> String {
        kr_text::shell::operand(&self.second.group.id)
    }

    /// Returns the id of the group with options, for a command.
    pub(crate) fn operand_with(&self, options: &str) -> String {
        kr_text::shell::operand_with(&self.second.group.id, options)
    }

    /// Returns the lag of a partition in each observation.
    pub(crate) fn samples(&self, partition: &TopicPartition) -> Vec<LagSample> {
        self.observations().filter_map(|seen| seen.sample(partition)).collect()
    }

    pub(crate) fn pace(&self, partition: &TopicPartition) -> Option<Pace> {
        Pace::of(&self.samples(partition))
    }

    /// Returns true if a classic group was rebalancing, which stops its healthy members as well.
    pub(crate) fn was_paused(&self) -> bool {
        self.observations()
            .any(|seen| seen.group.group_type == GroupType::Classic && is_rebalancing(&seen.group.state))
    }

    /// Returns true if a committed offset changed between the observations.
    pub fn has_committed(&self) -> bool {
        self.second.positions.keys().any(|partition| self.has_moved(partition))
    }

    /// Returns true if there is a sign that an application still uses the group.
    pub(crate) fn is_in_use(&self) -> bool {
        self.observations().any(|seen| !seen.group.members.is_empty())
            || self.second.times.churn.is_recent(self.second.at_ms)
            || self.has_committed()
            || self.restarts_without_commit()
    }

    /// Returns true if the committed offset of a partition changed.
    pub fn has_moved(&self, partition: &TopicPartition) -> bool {
        self.observations()
            .any(|observation| observation.committed(partition) != self.second.committed(partition))
    }
}

/// Returns true if the lag of a partition grew, or if a member received its first records but committed nothing. The
/// next commit may be due in a moment: only a third observation shows whether the group is slow or stuck. The same holds
/// for the next step of a rebalance.
pub fn needs_third_observation(first: &GroupObservation, second: &GroupObservation) -> bool {
    let owners = second.assigned();
    is_rebalancing(&second.group.state)
        || second.positions.keys().any(|partition| {
            let is_read =
                owners.contains_key(partition) || first.committed(partition) != second.committed(partition);
            let has_grown = match (first.lag(partition), second.lag(partition)) {
                (Some(before), Some(after)) => after > before,
                _ => {
                    second.committed(partition).is_none()
                        && first.log(partition).end < second.log(partition).end
                }
            };
            is_read && has_grown
        })
}
