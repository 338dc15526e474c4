//! Start times of what an observation shows: the state of the group, the owner of each partition, and the wait of the
//! oldest unread record. Kafka reports none of them, so each observation derives them from the previous one. Pure.

use std::collections::{BTreeMap, BTreeSet};

use kr_maps::CollectMap;
use kr_wire::ids::Offset;
use serde::{Deserialize, Serialize};

use super::churn::Churn;
use super::{GroupObservation, StuckRebalance, is_rebalancing};
use kr_client::admin::{GroupMember, Position, RecordTime, TopicPartition};

/// Time after which a denied read of records is tried again. Brokers log every denial.
const DENIED_FOR_MS: i64 = 300_000;

/// Longest interval in which records are assumed to have been written at a constant rate.
const INTERPOLATED_MAX_MS: i64 = 60_000;

/// Start of a condition. Recordings of the screen store it, so its fields must not change.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Since {
    /// Time in milliseconds since 1970.
    pub at_ms: i64,
    /// True if the start is known, to within the time between two observations. Otherwise the condition may be older.
    pub is_exact: bool,
}

impl Since {
    /// Formats the time until `now_ms` as `12 s` or `at least 5 min`.
    pub fn describe(self, now_ms: i64) -> String {
        let span = match (now_ms - self.at_ms).max(0) / 1000 {
            seconds @ ..120 => format!("{seconds} s"),
            seconds @ ..7_200 => format!("{} min", seconds / 60),
            seconds @ ..172_800 => format!("{} h", seconds / 3_600),
            seconds => format!("{} days", seconds / 86_400),
        };
        if self.is_exact { span } else { format!("at least {span}") }
    }

    /// Returns the earliest of several starts. It is exact only if all of them are.
    pub fn earliest(all: impl IntoIterator<Item = Self>) -> Option<Self> {
        all.into_iter().reduce(|one, other| Self {
            at_ms: one.at_ms.min(other.at_ms),
            is_exact: one.is_exact && other.is_exact,
        })
    }
}

/// Member to which a partition is assigned.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PartitionOwner {
    /// Member id.
    pub member: String,
    /// Start of the assignment.
    pub since: Since,
    /// True if the member had the partition before the current rebalance, and Kafka reports no owner now.
    pub is_former: bool,
}

/// Result of reading the first record that a group has not read.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum NextRecord {
    /// The record exists.
    Found(RecordTime),
    /// Only transaction markers follow the committed offset.
    Missing,
    /// The user may not read the topic.
    Denied {
        /// Time of the attempt in milliseconds since 1970.
        at_ms: i64,
        /// Error with the missing right.
        reason: String,
    },
}

/// Start times in one partition.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PartitionTimes {
    /// Owners. Only a share group has more than one.
    pub owners: Vec<PartitionOwner>,
    /// Time since which the committed offset has stayed the same.
    pub committed: Since,
    /// Time of the last observation before the newest commit; `None` if no commit was observed.
    pub committed_after_ms: Option<i64>,
    /// Time at which the oldest unread record was written; `None` without a known lag.
    pub unread: Option<Since>,
    /// First unread record; `None` if it was not read.
    pub next: Option<NextRecord>,
}

impl PartitionTimes {
    /// Returns true if the time of the oldest unread record is its timestamp, and not an estimate.
    pub(crate) fn has_timestamp(&self) -> bool {
        matches!(self.next, Some(NextRecord::Found(RecordTime { timestamp_ms: Some(_), .. })))
    }

    /// Stores the first unread record, whose timestamp replaces the estimate from observations.
    pub fn set_next(&mut self, next: NextRecord) {
        match &next {
            NextRecord::Found(RecordTime { timestamp_ms: Some(at_ms), .. }) => {
                self.unread = Some(Since { at_ms: *at_ms, is_exact: true });
            }
            NextRecord::Missing => self.unread = None,
            NextRecord::Found(_) | NextRecord::Denied { .. } => {}
        }
        self.next = Some(next);
    }
}

/// Start times in a group.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct GroupTimes {
    /// Start of the state. During a rebalance, this is the start of the current step.
    pub state: Since,
    /// Recent rebalances.
    pub churn: Churn,
    /// Latest time at which records are known to have arrived in the consumed partitions.
    pub written_ms: Option<i64>,
    /// Latest time at which a committed offset was seen before the start of its log.
    pub lost_ms: Option<i64>,
    /// Times of each consumed partition.
    pub partitions: BTreeMap<TopicPartition, PartitionTimes>,
}

impl GroupTimes {
    /// Derives the times of an observation from those of the previous one.
    pub(crate) fn of(now: &GroupObservation, previous: Option<&GroupObservation>) -> Self {
        // Start of everything that is new in this observation. In the first one, it may be older.
        let start = Since { at_ms: now.at_ms, is_exact: previous.is_some() };
        let in_same_state = previous.filter(|previous| is_same_state(previous, now));
        let assigned = now.assigned();
        let members = now.member_ids();

        let partition_times = |(partition, position): (&TopicPartition, &Position)| {
            let times_before = previous.and_then(|previous| previous.times.partitions.get(partition));
            let owners_before = times_before.map_or(&[][..], |times| &times.owners);
            let owners = match assigned.get(partition) {
                Some(assignees) => current_owners(assignees, owners_before, start),
                // Kafka may report no owner during a rebalance.
                None if is_rebalancing(&now.group.state) => former_owners(owners_before, &members),
                None => Vec::new(),
            };

            let earlier = previous.and_then(|previous| Earlier::of(previous, partition));
            (partition.clone(), PartitionTimes { owners, ..progress(now.at_ms, position, earlier) })
        };

        Self {
            state: in_same_state.map_or(start, |previous| previous.times.state),
            churn: previous.map(|previous| Churn::of(previous, now)).unwrap_or_default(),
            written_ms: previous.and_then(|previous| written_ms(previous, now)),
            lost_ms: previous.and_then(lost_ms),
            partitions: now.positions.iter().map(partition_times).collect_map(),
        }
    }
}

/// Returns the members to which a partition is assigned. Those that did not have it before own it since `start`.
fn current_owners(
    assignees: &[&GroupMember],
    owners_before: &[PartitionOwner],
    start: Since,
) -> Vec<PartitionOwner> {
    let as_owner = |member: &&GroupMember| {
        let before = owners_before.iter().find(|owner| owner.member == member.id);
        let since = before.map_or(start, |owner| owner.since);
        PartitionOwner { member: member.id.clone(), since, is_former: false }
    };
    assignees.iter().map(as_owner).collect()
}

/// Returns the earlier owners of a partition that are still members, marked as former ones.
fn former_owners(owners_before: &[PartitionOwner], members: &BTreeSet<&str>) -> Vec<PartitionOwner> {
    let remaining = owners_before.iter().filter(|owner| members.contains(owner.member.as_str()));
    remaining.map(|owner| PartitionOwner { is_former: true, ..owner.clone() }).collect()
}

fn written_ms(previous: &GroupObservation, now: &GroupObservation) -> Option<i64> {
    let has_grown = |(partition, position): (&TopicPartition, &Position)| {
        previous.log(partition).end.is_some_and(|end| Some(end) < position.log.end)
    };
    if now.positions.iter().any(has_grown) { Some(now.at_ms) } else { previous.times.written_ms }
}

fn lost_ms(previous: &GroupObservation) -> Option<i64> {
    let is_overtaken = |position: &Position| {
        position.offset().zip(position.log.start).is_some_and(|(committed, start)| committed < start)
    };
    if previous.positions.values().any(is_overtaken) { Some(previous.at_ms) } else { previous.times.lost_ms }
}

/// Returns false if the state changed, or if a whole rebalance happened between the observations.
fn is_same_state(previous: &GroupObservation, now: &GroupObservation) -> bool {
    match is_rebalancing(&now.group.state) {
        true => StuckRebalance::between(&previous.group, &now.group).is_some(),
        false => {
            (&previous.group.state, previous.group.epoch) == (&now.group.state, now.group.epoch)
                && previous.member_ids() == now.member_ids()
        }
    }
}

/// Partition in the previous observation.
#[derive(Clone, Copy)]
struct Earlier<'a> {
    at_ms: i64,
    position: &'a Position,
    times: &'a PartitionTimes,
}

impl<'a> Earlier<'a> {
    fn of(previous: &'a GroupObservation, partition: &TopicPartition) -> Option<Self> {
        let times = previous.times.partitions.get(partition)?;
        let position = previous.positions.get(partition)?;
        Some(Self { at_ms: previous.at_ms, position, times })
    }
}

/// Returns the times of the last commit and of the oldest unread record. Keeps the `earlier` result of reading that record
/// while it is valid.
fn progress(at_ms: i64, position: &Position, earlier: Option<Earlier<'_>>) -> PartitionTimes {
    let has_lag = position.lag() > Some(0);
    let now_or_earlier = Since { at_ms, is_exact: false };
    let mut times = PartitionTimes {
        committed: now_or_earlier,
        unread: has_lag.then_some(now_or_earlier),
        ..PartitionTimes::default()
    };
    let Some(earlier) = earlier else { return times };

    if earlier.position.offset() == position.offset() {
        times.committed = earlier.times.committed;
        times.committed_after_ms = earlier.times.committed_after_ms;
    } else {
        times.committed.is_exact = true;
        times.committed_after_ms = Some(earlier.at_ms);
    }

    let is_same_record = has_lag && earlier.position.next_offset() == position.next_offset();
    if is_same_record && earlier.times.unread.is_some() {
        times.unread = earlier.times.unread;
    } else if has_lag {
        times.unread = written(at_ms, position, earlier).or(times.unread);
    }

    if let Some(next) = &earlier.times.next {
        let is_still_valid = match next {
            NextRecord::Found(record) => {
                is_same_record && !may_be_aborted(record, earlier.position, position)
            }
            NextRecord::Missing => is_same_record && earlier.position.log.end == position.log.end,
            NextRecord::Denied { at_ms: denied_ms, .. } => at_ms - denied_ms < DENIED_FOR_MS,
        };
        if is_still_valid {
            times.set_next(next.clone());
        }
    }
    times
}

/// Returns true if the last stable offset has passed a record between two observations, so that its transaction has ended.
fn may_be_aborted(record: &RecordTime, before: &Position, now: &Position) -> bool {
    let was_open = before.log.stable_end.is_some_and(|stable| stable <= record.offset);
    let has_ended = now.log.stable_end.is_some_and(|stable| record.offset < stable);
    was_open && has_ended
}

/// Estimates when the first unread record was written, from two nearby offsets whose times are known. This needs no
/// request and no right to read.
fn written(at_ms: i64, position: &Position, earlier: Earlier<'_>) -> Option<Since> {
    let next = position.next_offset()?;
    let earlier_end = earlier.position.log.end?;
    let between = |(from, from_ms): (Offset, i64), (to, to_ms): (Offset, i64)| {
        let share = (next - from) as f64 / (to - from) as f64;
        let is_near = from <= next && to_ms - from_ms <= INTERPOLATED_MAX_MS;
        is_near.then(|| Since { at_ms: from_ms + ((to_ms - from_ms) as f64 * share) as i64, is_exact: true })
    };

    if next >= earlier_end {
        // A single record may have arrived at any time, so the first one is assumed after an even share of the interval.
        let end = position.log.end.filter(|end| *end > next)?;
        let start_ms = earlier.at_ms + (at_ms - earlier.at_ms) / (end - earlier_end).saturating_add(1);
        return between((earlier_end, start_ms), (end, at_ms));
    }

    let known = earlier.position.next_offset().zip(earlier.times.unread.filter(|unread| unread.is_exact));
    let estimate =
        known.and_then(|(from, unread)| between((from, unread.at_ms), (earlier_end, earlier.at_ms)));
    estimate.or(Some(Since { at_ms: earlier.at_ms, is_exact: false }))
}
