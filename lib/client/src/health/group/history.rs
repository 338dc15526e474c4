//! Observations of a group that is watched continuously. Keeps the few that the rules compare. Pure.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use super::{
    COMMITTED_WITHIN_MS, GroupEvidence, GroupObservation, PartitionTimes, needs_third_observation,
    rarely_committed_within_ms,
};

/// Time without observations after which earlier ones say nothing about the present.
const GAP_MS: i64 = 60_000;

/// Longest time between two commits that counts as a setting of the members, and not as a stall. Kafka
/// Connect commits once a minute.
const COMMIT_WAIT_MAX_MS: i64 = 75_000;

/// Number of earlier observations to keep. The newest may be too recent for a comparison, which needs two.
const CHECKPOINTS: usize = 3;

/// Recent observations of a group; cheap to clone.
#[derive(Clone, Debug, Default)]
pub struct GroupHistory {
    latest: Option<Arc<GroupObservation>>,
    /// Observations that are at least one commit apart, oldest first.
    checkpoints: VecDeque<Arc<GroupObservation>>,
    /// Time for which records waited for the last commit.
    commit_wait_ms: i64,
}

impl GroupHistory {
    /// Returns the newest observation.
    pub fn latest(&self) -> Option<&GroupObservation> {
        self.latest.as_deref()
    }

    /// Returns the observation that precedes one at this time, unless it is too old to continue from.
    pub fn before(&self, at_ms: i64) -> Option<&GroupObservation> {
        self.latest().filter(|latest| (0..GAP_MS).contains(&(at_ms - latest.at_ms)))
    }

    /// Adds an observation, and returns the evidence that ends with it.
    pub fn add(&mut self, seen: GroupObservation) -> GroupEvidence {
        match self.before(seen.at_ms).map(|previous| commit_wait_ms(previous, &seen)) {
            Some(wait_ms) => self.commit_wait_ms = wait_ms.unwrap_or(self.commit_wait_ms),
            None => *self = Self::default(),
        }
        let (seen, step_ms) = (Arc::new(seen), self.step_ms());
        let is_due = |checkpoint: &Arc<GroupObservation>| seen.at_ms - checkpoint.at_ms >= step_ms;
        let mut due = self.checkpoints.iter().rev().filter(|checkpoint| is_due(checkpoint));
        let second = GroupObservation::clone(&seen);
        let evidence = match (due.next(), due.next()) {
            (Some(first), earlier) if earlier.is_some() || !needs_third_observation(first, &seen) => {
                let earlier = earlier.map(|earlier| GroupObservation::clone(earlier));
                GroupEvidence { earlier, ..GroupEvidence::of(GroupObservation::clone(first), second) }
            }
            _ => GroupEvidence {
                is_provisional: seen.may_change(),
                ..GroupEvidence::of(second.clone(), second)
            },
        };
        if self.checkpoints.back().is_none_or(is_due) {
            self.checkpoints.push_back(Arc::clone(&seen));
        }
        if self.checkpoints.len() > CHECKPOINTS {
            self.checkpoints.pop_front();
        }
        self.latest = Some(seen);
        evidence
    }

    /// Returns the time between two compared observations, in which healthy members commit at least once.
    fn step_ms(&self) -> i64 {
        let usual = self
            .latest()
            .and_then(|latest| rarely_committed_within_ms(&latest.group))
            .unwrap_or(COMMITTED_WITHIN_MS);
        // A short wait is the interval of the polls, not that of the commits.
        let is_rare = (2 * COMMITTED_WITHIN_MS..=COMMIT_WAIT_MAX_MS).contains(&self.commit_wait_ms);
        if is_rare { usual.max(self.commit_wait_ms + COMMITTED_WITHIN_MS) } else { usual }
    }
}

/// Returns the longest time for which records waited for a commit between two observations, or `None` without one.
fn commit_wait_ms(previous: &GroupObservation, now: &GroupObservation) -> Option<i64> {
    // A member that commits in one partition after another does not commit rarely.
    let mut last_commits: BTreeMap<Option<&str>, i64> = BTreeMap::new();
    for times in previous.times.partitions.values() {
        let last_ms = last_commits.entry(owner(times)).or_insert(times.committed.at_ms);
        *last_ms = times.committed.at_ms.max(*last_ms);
    }
    let waits = previous.times.partitions.iter().filter_map(|(partition, times)| {
        let since =
            times.unread.map_or(previous.at_ms, |unread| unread.at_ms.max(last_commits[&owner(times)]));
        (previous.committed(partition) != now.committed(partition)).then_some(now.at_ms - since)
    });
    waits.max()
}

fn owner(times: &PartitionTimes) -> Option<&str> {
    times.owners.first().map(|owner| owner.member.as_str())
}
