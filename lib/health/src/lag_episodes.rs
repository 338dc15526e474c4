//! Combines the changes of many ISRs into episodes in which a broker was out of sync.
//!
//! Memory and the work for one change do not depend on the number of partitions. [`History`] decides which episodes count.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use kr_client::admin::TopicPartition;
use kr_wire::ids::NodeId;

use crate::history::{History, PastEvent};

/// Time in which one slow moment can reach further partitions: twice the default of `replica.lag.time.max.ms`.
const SPREADS_FOR: Duration = Duration::from_secs(60);

/// Shortest time between the starts of two episodes, even in the same partition.
const INTERVAL_MIN: Duration = Duration::from_secs(10);

/// Change of an ISR that is not part of a reassignment.
#[derive(Clone, Copy, Debug)]
pub struct IsrUpdate<'a> {
    /// Partition.
    pub partition: &'a TopicPartition,
    /// Leader, as far as it is known.
    pub leader: Option<NodeId>,
    /// Previous ISR.
    pub from: &'a [NodeId],
    /// New ISR.
    pub to: &'a [NodeId],
    /// Time in milliseconds since 1970.
    pub time_ms: i64,
}

/// Recent episodes of each follower, oldest first.
#[derive(Clone, Debug, Default)]
pub struct LagEpisodes(BTreeMap<NodeId, Vec<Episode>>);

#[derive(Clone, Debug)]
struct Episode {
    start_ms: i64,
    first_partition: TopicPartition,
    leaders: BTreeSet<NodeId>,
    has_rejoined: bool,
}

impl Episode {
    fn age(&self, now_ms: i64) -> Duration {
        Duration::from_millis(u64::try_from(now_ms.saturating_sub(self.start_ms)).unwrap_or(0))
    }

    fn includes(&self, shrink: &IsrUpdate<'_>) -> bool {
        let length = if self.first_partition == *shrink.partition { INTERVAL_MIN } else { SPREADS_FOR };
        !self.has_rejoined || self.age(shrink.time_ms) < length
    }
}

impl LagEpisodes {
    /// Adds the newest change.
    pub fn add(&mut self, update: &IsrUpdate<'_>) {
        for joined in update.to.iter().filter(|id| !update.from.contains(id)) {
            if let Some(episode) = self.0.get_mut(joined).and_then(|episodes| episodes.last_mut()) {
                episode.has_rejoined = true;
            }
        }

        // The leader may be known only for another time. It is always in the ISR, and usually comes first.
        let leader = update.leader.filter(|id| update.to.contains(id)).or(update.to.first().copied());
        for &follower in update.from.iter().filter(|id| !update.to.contains(id)) {
            let episodes = self.0.entry(follower).or_default();
            episodes.retain(|episode| episode.age(update.time_ms) < History::WINDOW);
            match episodes.last_mut() {
                Some(episode) if episode.includes(update) => episode.leaders.extend(leader),
                _ => episodes.push(Episode {
                    start_ms: update.time_ms,
                    first_partition: update.partition.clone(),
                    leaders: leader.into_iter().collect(),
                    has_rejoined: false,
                }),
            }
        }
    }

    /// Returns an event for the start of each episode, with its age.
    pub fn events(&self, now_ms: i64) -> impl Iterator<Item = (Duration, PastEvent)> {
        self.0.iter().flat_map(move |(&follower, episodes)| {
            episodes.iter().map(move |episode| {
                (episode.age(now_ms), PastEvent::OutOfSync { follower, leaders: episode.leaders.clone() })
            })
        })
    }
}

#[cfg(test)]
mod tests {
    use kr_wire::ids::PartitionId;

    use super::*;

    /// Counts the episodes of a follower that leaves each partition at the given second.
    fn count(shrinks: &[(i32, i64)], rejoins: bool) -> usize {
        let all = [1, 2, 3].map(NodeId);
        let mut episodes = LagEpisodes::default();
        for &(index, second) in shrinks {
            let partition = &TopicPartition::new("orders", PartitionId(index));
            let shrink =
                IsrUpdate { partition, leader: None, from: &all, to: &all[..2], time_ms: second * 1000 };
            episodes.add(&shrink);
            if rejoins {
                episodes.add(&IsrUpdate { from: shrink.to, to: shrink.from, ..shrink });
            }
        }
        episodes.events(0).count()
    }

    #[test]
    fn one_slow_period_is_one_episode_in_any_number_of_partitions() {
        assert_eq!(count(&[(0, 0), (1, 0), (0, 4), (2, 15), (3, 45)], true), 1);
        assert_eq!(count(&[(0, 0), (1, 100), (2, 200)], false), 1);
    }

    #[test]
    fn falling_behind_after_a_recovery_starts_an_episode() {
        assert_eq!(count(&[(0, 0), (1, 0), (1, 20), (0, 20), (0, 40)], true), 3);
        assert_eq!(count(&[(0, 0), (1, 100), (2, 200)], true), 3);
        assert_eq!(count(&[(0, 0), (0, 100), (0, 650)], true), 2, "the first is forgotten");
    }
}
