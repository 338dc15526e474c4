//! Start times of what an observation shows: the state of the group, the owner of each partition, and the wait of the
//! oldest unread record. Kafka reports none of them, so each observation derives them from the previous one. Pure.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kr_maps::CollectMap;
use kr_wire::ids::{Offset, PartitionId};
use serde::{Deserialize, Serialize};

use super::activity::{Activity, CommitPace};
use super::arrivals::{Arrival, Arrivals};
use super::churn::Churn;
use super::membership::Membership;
use super::{GroupObservation, Restarts, Since, StuckRebalance, is_rebalancing};
use kr_client::admin::{GroupMember, Position, RecordTime, TopicPartition};

/// Time after which a denied read of records is tried again. Brokers log every denial.
const DENIED_FOR_MS: i64 = 300_000;

/// Wait that is too short to reach a usual limit.
const SHORT_WAIT_MS: i64 = 45_000;

impl From<Arrival> for Since {
    fn from(arrival: Arrival) -> Self {
        match arrival {
            Arrival::At(at_ms) => Self { at_ms, is_exact: true },
            Arrival::NotAfter(at_ms) => Self { at_ms, is_exact: false },
        }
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

/// Content of the log after the committed offset, as it was read while that offset was still in the log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum AfterCommit {
    /// The first record has this offset.
    Record(Offset),
    /// There is no record before this offset.
    MarkersUntil(Offset),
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
    /// Recent commits.
    pub pace: CommitPace,
    /// Time at which the oldest unread record arrived; `None` if no such record is known.
    pub unread: Option<Since>,
    /// First unread record; `None` if it was not read.
    pub next: Option<NextRecord>,
    /// Content after the committed offset; `None` if it was not read in an earlier observation.
    pub after_commit: Option<AfterCommit>,
    /// Arrivals of the unread records.
    pub arrivals: Arrivals,
    /// True if the fetch of the first unread record has failed in this observation, for another reason than a right.
    #[serde(skip)]
    pub has_failed_fetch: bool,
}

impl PartitionTimes {
    /// Returns true if the timestamp of the oldest unread record was read.
    pub(crate) fn has_timestamp(&self) -> bool {
        matches!(self.next, Some(NextRecord::Found(RecordTime { timestamp_ms: Some(_), .. })))
    }

    /// Returns true if the first unread record is worth reading. An estimate is enough only for a short wait after a commit:
    /// it can be a minute off, and it takes a marker for a record.
    pub fn needs_next_record(&self, now_ms: i64) -> bool {
        let is_stalled = self.committed.at_ms < now_ms;
        let is_short =
            self.unread.is_some_and(|since| since.is_exact && now_ms - since.at_ms < SHORT_WAIT_MS);
        self.next.is_none() && (is_stalled || !is_short)
    }

    /// Stores the first unread record. Its timestamp dates it, unless it was seen to arrive at another time.
    pub fn set_next(&mut self, next: NextRecord) {
        match &next {
            NextRecord::Found(record) => {
                let arrival = self.arrivals.arrival(record.offset, record.timestamp_ms);
                self.unread = arrival.map(Since::from).or(self.unread);
                self.arrivals.forget_before(record.offset);
            }
            NextRecord::Missing => {
                self.unread = None;
                self.arrivals = Arrivals::default();
            }
            NextRecord::Denied { .. } => {}
        }
        self.has_failed_fetch = false;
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
    /// Members over time.
    pub membership: Membership,
    /// Commits and departures.
    pub activity: Activity,
    /// Replacements of members.
    pub restarts: Restarts,
    /// Topics that no member read when the group was last stable.
    pub abandoned: BTreeSet<Arc<str>>,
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
        let added = now.added_partitions();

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
            let is_added = added.contains(partition);
            let is_expected = is_added || !owners_before.is_empty();
            let mut times = PartitionTimes { owners, ..progress(now.at_ms, position, earlier, is_expected) };
            if let Some(previous) = previous.filter(|_| is_added && earlier.is_none()) {
                times.arrivals = first_arrivals(previous, now, partition);
            }
            (partition.clone(), times)
        };

        let mut membership = previous.map(|previous| previous.times.membership).unwrap_or_default();
        if !members.is_empty() {
            membership.observe(now.at_ms, previous.map(|previous| previous.at_ms));
        }

        let mut restarts = Restarts::default();
        if let Some(previous) = previous {
            restarts.clone_from(&previous.times.restarts);
            restarts.observe(now.at_ms, &previous.member_ids(), &members);
        }

        Self {
            state: in_same_state.map_or(start, |previous| previous.times.state),
            churn: previous.map(|previous| Churn::of(previous, now)).unwrap_or_default(),
            membership,
            activity: previous.map(|previous| activity(previous, now)).unwrap_or_default(),
            restarts,
            abandoned: now
                .abandoned_topics()
                .or_else(|| Some(previous?.times.abandoned.clone()))
                .unwrap_or_default(),
            partitions: now.positions.iter().map(partition_times).collect_map(),
        }
    }
}

/// Adds the commits and the departure between two observations to the activity of the earlier one.
fn activity(previous: &GroupObservation, now: &GroupObservation) -> Activity {
    let mut activity = previous.times.activity.clone();
    let advances = now.positions.iter().filter_map(|(partition, position)| {
        let (before, after) = (previous.positions.get(partition)?.offset(), position.offset()?);
        (before != Some(after)).then(|| before.map_or(0, |before| after.0.saturating_sub(before.0).max(0)))
    });
    if let Some(records) = advances.reduce(i64::saturating_add) {
        activity.note_commit(now.at_ms, records);
    }

    if !now.group.members.is_empty() {
        activity.last.left_ms = None;
    } else if !previous.group.members.is_empty() {
        activity.last.left_ms = Some(now.at_ms);
    }
    activity
}

/// Returns the arrivals in a partition that the `previous` observation lacks. If that has its topic, all records are new.
fn first_arrivals(
    previous: &GroupObservation,
    now: &GroupObservation,
    partition: &TopicPartition,
) -> Arrivals {
    let mut arrivals = Arrivals::default();
    let first_of_topic = TopicPartition::new(Arc::clone(&partition.topic), PartitionId(0));
    let log = now.log(partition);
    if let (Some(start), Some(end)) = (log.start, log.end)
        && previous.log(&first_of_topic).end.is_some()
    {
        arrivals.observe(start, previous.at_ms);
        arrivals.observe(end, now.at_ms);
    }
    arrivals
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

    fn after_commit(self) -> Option<AfterCommit> {
        let is_in_log = self.position.offset() == self.position.next_offset();
        match &self.times.next {
            Some(NextRecord::Found(record)) if is_in_log => Some(AfterCommit::Record(record.offset)),
            Some(NextRecord::Missing) if is_in_log => self.position.log.end.map(AfterCommit::MarkersUntil),
            _ => self.times.after_commit,
        }
    }
}

/// Returns the times of the last commit and of the oldest unread record. Keeps the `earlier` result of reading that record
/// while it is valid. `is_expected` is true if the group should read the partition even without a committed offset.
fn progress(
    at_ms: i64,
    position: &Position,
    earlier: Option<Earlier<'_>>,
    is_expected: bool,
) -> PartitionTimes {
    let has_lag = position.lag() > Some(0);
    let mut times = PartitionTimes {
        committed: Since { at_ms, is_exact: false },
        ..follow_arrivals(at_ms, position, earlier, is_expected)
    };
    let Some(earlier) = earlier else { return times };

    times.pace = earlier.times.pace;
    if earlier.position.offset() == position.offset() {
        times.committed = earlier.times.committed;
        times.committed_after_ms = earlier.times.committed_after_ms;
        times.after_commit = earlier.after_commit();
    } else {
        times.committed.is_exact = true;
        times.pace.note(at_ms);
        times.committed_after_ms = Some(earlier.at_ms);
    }

    let is_same_record = has_lag && earlier.position.next_offset() == position.next_offset();
    if is_same_record && earlier.times.unread.is_some() {
        times.unread = earlier.times.unread;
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

/// Returns the arrivals of the unread records, and the time of the oldest. This needs no request and no right to read.
fn follow_arrivals(
    at_ms: i64,
    position: &Position,
    earlier: Option<Earlier<'_>>,
    is_expected: bool,
) -> PartitionTimes {
    if position.lag() == Some(0) {
        return PartitionTimes::default();
    }

    let mut arrivals = Arrivals::default();
    let mut first_unread = position.next_offset();
    // Without a committed offset, consumers may have started at the end. Only what is seen to arrive counts.
    if let Some(earlier) = earlier
        && (first_unread.is_some() || is_expected)
    {
        arrivals = earlier.times.arrivals.clone();
        if let (None, Some(end)) = (arrivals.first_offset(), earlier.position.log.end) {
            arrivals.observe(end, earlier.at_ms);
        }
        let had_only_markers =
            earlier.times.next == Some(NextRecord::Missing) && earlier.position.offset() == position.offset();
        if first_unread.is_none() || had_only_markers {
            first_unread = arrivals.first_offset();
        }
    }

    let mut unread = None;
    if let (Some(first_unread), Some(end)) = (first_unread, position.log.end) {
        arrivals.observe(end, at_ms);
        arrivals.forget_before(first_unread);
        unread = arrivals.arrival(first_unread, None).map(Since::from);
    }
    PartitionTimes { unread, arrivals, ..PartitionTimes::default() }
}
