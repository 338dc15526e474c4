//! Observations of a group that is watched continuously. Keeps the few that the rules compare. Pure.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use kr_client::admin::{GroupDescription, Positions, TopicPartition};
use kr_maps::CollectMap;
use kr_wire::ids::NodeId;

use super::packed::{PackedList, PackedObservation};
use super::{
    COMMITTED_WITHIN_MS, CatchUp, GroupAlarms, GroupEvidence, GroupObservation, GroupSummary, GroupTimes,
    LastWrite, PartitionTimes, is_rebalancing, needs_third_observation, rarely_committed_within_ms,
};
use crate::expectations::Expectations;

/// Time without observations after which earlier ones say nothing about the members. In a large cluster, the turns of a
/// group can be minutes apart.
const GAP_MS: i64 = 600_000;

/// Number of earlier observations to keep. The newest may be too recent for a comparison, which needs two.
const CHECKPOINTS: usize = 3;

/// Recent observations of a group; cheap to clone.
#[derive(Clone, Debug, Default)]
pub struct GroupHistory {
    /// Time from which the past of the group may be read again, in milliseconds since 1970.
    pub past_due_ms: i64,
    latest: Option<Arc<PackedObservation>>,
    /// Times of the latest observation. Those of its partitions are separate, in the order of the positions.
    times: GroupTimes,
    partition_times: Option<PackedList<PartitionTimes>>,
    /// Observations that are at least one commit apart, oldest first.
    checkpoints: VecDeque<Arc<PackedObservation>>,
    catch_up: BTreeMap<TopicPartition, CatchUp>,
    writes: BTreeMap<TopicPartition, LastWrite>,
    alarms: GroupAlarms,
}

impl GroupHistory {
    /// Returns the coordinator in the newest observation.
    pub fn coordinator(&self) -> Option<NodeId> {
        self.latest.as_ref()?.group.coordinator
    }

    /// Returns the number of consumed partitions.
    pub fn partitions(&self) -> Option<usize> {
        self.latest.as_ref().map(|latest| latest.partitions)
    }

    /// Returns true if the group is rebalancing or has just done so.
    pub fn is_unsettled(&self) -> bool {
        self.latest.as_ref().is_some_and(|latest| {
            is_rebalancing(&latest.group.state) || self.times.churn.is_recent(latest.at_ms)
        })
    }

    /// Returns true if forgetting the group would end or prevent an alarm.
    pub fn must_be_kept(&self) -> bool {
        !self.alarms.is_empty() || self.times.membership.has_run_long()
    }

    /// Returns the observation that precedes one at this time, unless the clock was set back.
    fn before(&self, at_ms: i64) -> Option<GroupObservation> {
        let latest = self.latest.as_ref().filter(|latest| latest.at_ms <= at_ms)?.unpack();
        let partitions =
            latest.positions.keys().cloned().zip(self.partition_times.as_ref()?.unpack()).collect_map();
        Some(GroupObservation { times: GroupTimes { partitions, ..self.times.clone() }, ..latest })
    }

    /// Returns an observation whose times continue those of the previous one. Pass it to [`Self::add`].
    pub fn observe(&mut self, at_ms: i64, group: GroupDescription, positions: Positions) -> GroupObservation {
        let previous = self.before(at_ms);
        let recent = previous.as_ref().filter(|previous| at_ms - previous.at_ms < GAP_MS);
        let mut seen = GroupObservation::new(at_ms, group, positions, recent);
        if recent.is_some() {
            return seen;
        }

        seen.times.membership.resume(self.times.membership);
        match previous {
            // Records keep waiting during a gap, so their arrivals and the course of the backlog still count.
            Some(previous) => {
                let continued = GroupTimes::of(&seen, Some(&previous)).partitions.into_values();
                for (times, continued) in seen.times.partitions.values_mut().zip(continued) {
                    times.arrivals = continued.arrivals;
                    times.unread = continued.unread;
                }
                self.checkpoints.clear();
            }
            None => *self = Self { alarms: std::mem::take(&mut self.alarms), ..Self::default() },
        }
        seen
    }

    /// Adds the result of [`Self::observe`], and returns the evidence that ends with it.
    pub fn add(&mut self, seen: GroupObservation, expectations: &Arc<Expectations>) -> GroupEvidence {
        let packed = Arc::new(PackedObservation::of(&seen, self.latest.as_deref()));
        let step_ms = rarely_committed_within_ms(&seen.group).unwrap_or(COMMITTED_WITHIN_MS);

        // Two observations are compared only if healthy members commit between them.
        let is_old_enough = |checkpoint: &Arc<PackedObservation>| packed.at_ms - checkpoint.at_ms >= step_ms;
        let comparable = self.checkpoints.iter().rev().filter(|checkpoint| is_old_enough(checkpoint));
        let mut evidence = GroupEvidence {
            expectations: Arc::clone(expectations),
            catch_up: std::mem::take(&mut self.catch_up),
            writes: std::mem::take(&mut self.writes),
            earlier_alarms: self.alarms.clone(),
            ..compare(seen, comparable.map(|checkpoint| checkpoint.unpack()))
        };
        evidence.follow_backlog(|_| self.latest.as_ref().unwrap_or(&packed).unpack());
        self.catch_up.clone_from(&evidence.catch_up);
        self.store_times(&mut evidence.second.times);

        if self.checkpoints.back().is_none_or(is_old_enough) {
            self.checkpoints.push_back(Arc::clone(&packed));
        }
        if self.checkpoints.len() > CHECKPOINTS {
            self.checkpoints.pop_front();
        }

        self.latest = Some(packed);
        evidence
    }

    /// Judges the result of [`Self::add`], and remembers its alarms.
    pub fn summarize(&mut self, case: &GroupEvidence) -> Arc<GroupSummary> {
        let (summary, alarms) = case.summary_and_alarms();
        self.alarms = alarms;
        self.writes.clone_from(&case.writes);
        Arc::new(GroupSummary { findings: Vec::new(), ..summary })
    }

    /// Stores a copy of the times. Call it again after adding to those of the newest observation. Those of the partitions are stored packed, so they are taken out while the others are
    /// cloned.
    pub fn store_times(&mut self, times: &mut GroupTimes) {
        let partitions = std::mem::take(&mut times.partitions);
        self.times = times.clone();
        self.partition_times = Some(PackedList::of(partitions.values()));
        times.partitions = partitions;
    }
}

/// Compares an observation with the first two of the `checkpoints`, which begin with the newest.
fn compare(seen: GroupObservation, mut checkpoints: impl Iterator<Item = GroupObservation>) -> GroupEvidence {
    if let Some(first) = checkpoints.next() {
        let earlier = checkpoints.next();
        if earlier.is_some() || !needs_third_observation(&first, &seen) {
            return GroupEvidence { earlier, ..GroupEvidence::of(first, seen) };
        }
    }

    // Without enough checkpoints, the observation is compared with itself.
    GroupEvidence { is_provisional: seen.may_change(), ..GroupEvidence::of(seen.clone(), seen) }
}
