//! Observations of a group that is watched continuously. Keeps the few that the rules compare. Pure.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use kr_client::admin::{GroupDescription, Positions};
use kr_maps::CollectMap;
use kr_wire::ids::NodeId;

use super::packed::{PackedList, PackedObservation};
use super::{
    COMMITTED_WITHIN_MS, GroupEvidence, GroupObservation, GroupTimes, Habits, PartitionTimes, is_rebalancing,
    needs_third_observation, rarely_committed_within_ms,
};

/// Time without observations after which earlier ones say nothing about the present. In a large cluster, the turns of a
/// group can be minutes apart.
const GAP_MS: i64 = 600_000;

/// Longest time between two commits that counts as a setting of the members, and not as a stall. Kafka
/// Connect commits once a minute.
const COMMIT_WAIT_MAX_MS: i64 = 75_000;

/// Time for which a group must have had members to count as a service.
const SERVICE_AFTER_MS: i64 = 15_000;

/// Start of the ids that Kafka's console consumer makes up. People stop it when they have seen enough.
const CONSOLE_CONSUMER: &str = "console-consumer-";

/// Number of earlier observations to keep. The newest may be too recent for a comparison, which needs two.
const CHECKPOINTS: usize = 3;

/// Recent observations of a group; cheap to clone.
#[derive(Clone, Debug, Default)]
pub struct GroupHistory {
    latest: Option<Arc<PackedObservation>>,
    /// Times of the latest observation. Those of its partitions are separate, in the order of the positions.
    times: GroupTimes,
    partition_times: Option<PackedList<PartitionTimes>>,
    /// Observations that are at least one commit apart, oldest first.
    checkpoints: VecDeque<Arc<PackedObservation>>,
    /// Time for which records waited for the last commit.
    commit_wait_ms: i64,
    /// Length of the last period without members, until the group has run for as long again.
    pause_ms: i64,
    /// Time for which the group has had members in its current run.
    run_ms: i64,
    commits_seen: u32,
    is_service: bool,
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

    /// Returns the observation that precedes one at this time, unless it is too old to continue from.
    fn before(&self, at_ms: i64) -> Option<GroupObservation> {
        let latest =
            self.latest.as_ref().filter(|latest| (0..GAP_MS).contains(&(at_ms - latest.at_ms)))?.unpack();
        let partitions =
            latest.positions.keys().cloned().zip(self.partition_times.as_ref()?.unpack()).collect_map();
        Some(GroupObservation { times: GroupTimes { partitions, ..self.times.clone() }, ..latest })
    }

    /// Returns an observation whose times continue those of the previous one. Pass it to [`Self::add`].
    pub fn observe(&mut self, at_ms: i64, group: GroupDescription, positions: Positions) -> GroupObservation {
        let previous = self.before(at_ms);
        let seen = GroupObservation::new(at_ms, group, positions, previous.as_ref());
        match previous {
            Some(previous) => self.learn_waits(&previous, &seen),
            None => *self = Self::default(),
        }
        seen
    }

    /// Adds the result of [`Self::observe`], and returns the evidence that ends with it.
    pub fn add(&mut self, mut seen: GroupObservation) -> GroupEvidence {
        let packed = Arc::new(PackedObservation::of(&seen, self.latest.as_deref()));
        let step_ms = self.step_ms(&seen.group);
        self.store_times(&mut seen.times);

        // Two observations are compared only if healthy members commit between them.
        let is_old_enough = |checkpoint: &Arc<PackedObservation>| packed.at_ms - checkpoint.at_ms >= step_ms;
        let comparable = self.checkpoints.iter().rev().filter(|checkpoint| is_old_enough(checkpoint));
        let evidence = compare(seen, comparable.map(|checkpoint| checkpoint.unpack()));

        if self.checkpoints.back().is_none_or(is_old_enough) {
            self.checkpoints.push_back(Arc::clone(&packed));
        }
        if self.checkpoints.len() > CHECKPOINTS {
            self.checkpoints.pop_front();
        }

        let habits = self.habits(&packed.group);
        self.latest = Some(packed);
        GroupEvidence { habits, ..evidence }
    }

    /// Stores a copy of the times. Those of the partitions are stored packed, so they are taken out while the others are
    /// cloned.
    fn store_times(&mut self, times: &mut GroupTimes) {
        let partitions = std::mem::take(&mut times.partitions);
        self.times = times.clone();
        self.partition_times = Some(PackedList::of(partitions.values()));
        times.partitions = partitions;
    }

    /// Returns the usual behaviour of the group. Its last pause counts only while it has no members.
    fn habits(&self, group: &GroupDescription) -> Habits {
        let pause_ms = if group.members.is_empty() { self.pause_ms } else { 0 };
        let usual_wait_ms = self.commit_wait_ms.max(pause_ms);
        Habits { usual_wait_ms, commits_seen: self.commits_seen, is_service: self.is_service }
    }

    fn learn_waits(&mut self, previous: &GroupObservation, now: &GroupObservation) {
        if let Some(wait_ms) = commit_wait_ms(previous, now) {
            self.commit_wait_ms = wait_ms;
            self.commits_seen = self.commits_seen.saturating_add(1);
        }
        if now.group.members.is_empty() {
            self.run_ms = 0;
            return;
        }

        if previous.group.members.is_empty() {
            self.pause_ms = pause_ms(previous, now);
        } else {
            self.run_ms += now.at_ms - previous.at_ms;
        }
        if self.run_ms > self.pause_ms {
            self.pause_ms = 0;
        }
        self.is_service |= self.run_ms >= SERVICE_AFTER_MS && !now.group.id.starts_with(CONSOLE_CONSUMER);
    }

    /// Returns the time between two compared observations, in which healthy members commit at least once.
    fn step_ms(&self, group: &GroupDescription) -> i64 {
        let usual = rarely_committed_within_ms(group).unwrap_or(COMMITTED_WITHIN_MS);
        // A short wait is the interval of the polls, not that of the commits.
        let is_rare = (2 * COMMITTED_WITHIN_MS..=COMMIT_WAIT_MAX_MS).contains(&self.commit_wait_ms);
        if is_rare { usual.max(self.commit_wait_ms + COMMITTED_WITHIN_MS) } else { usual }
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

/// Returns the length of the period without members that ends with `now`. If it began before the first observation, the
/// oldest unread record shows when.
fn pause_ms(previous: &GroupObservation, now: &GroupObservation) -> i64 {
    let start = previous.times.state;
    let seen_ms = now.at_ms - start.at_ms;
    if start.is_exact {
        return seen_ms;
    }
    previous
        .positions
        .keys()
        .filter_map(|partition| previous.unread_age_ms(partition))
        .fold(seen_ms, i64::max)
}

/// Returns the longest time for which records waited for a commit between two observations, or `None` without one.
fn commit_wait_ms(previous: &GroupObservation, now: &GroupObservation) -> Option<i64> {
    // Between distant observations, the commit may have come right after the first one.
    let committed_ms = now.at_ms.min(previous.at_ms + COMMITTED_WITHIN_MS);

    // A member that commits in one partition after another does not commit rarely.
    let mut last_commits: BTreeMap<Option<&str>, i64> = BTreeMap::new();
    for times in previous.times.partitions.values() {
        // A commit that was not observed may be much older than the first observation.
        let commit = times.committed;
        let at_ms = if commit.is_exact {
            commit.at_ms
        } else {
            commit.at_ms.min(committed_ms - Habits::RAREST_COMMITS_MS)
        };
        last_commits
            .entry(owner(times))
            .and_modify(|last_ms| *last_ms = at_ms.max(*last_ms))
            .or_insert(at_ms);
    }

    let waits = previous.times.partitions.iter().filter_map(|(partition, times)| {
        let since =
            times.unread.map_or(previous.at_ms, |unread| unread.at_ms.max(last_commits[&owner(times)]));
        (previous.committed(partition) != now.committed(partition)).then_some(committed_ms - since)
    });
    waits.max()
}

fn owner(times: &PartitionTimes) -> Option<&str> {
    times.owners.first().map(|owner| owner.member.as_str())
}
