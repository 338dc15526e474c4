//! Times in which brokers answer, and the rule that finds a slow one. Pure.
//!
//! A broker is judged only against its peers, so neither a distant cluster nor a busy machine of the user makes one slow.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use kr_wire::ids::NodeId;
use serde::{Deserialize, Serialize};

/// Number of late answers that make a broker slow. A pause delays only one, because they are requested in turn.
const LATE_ANSWERS: usize = 3;
/// Factor by which a late answer exceeds the time of the peers.
const LATE_FACTOR: u32 = 4;
/// Time by which it exceeds that as well. This is more than the distance between two regions adds.
const LATE_BY: Duration = Duration::from_millis(250);

/// Newest response times of each broker, the oldest first.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ResponseTimes(BTreeMap<NodeId, VecDeque<Duration>>);

/// Broker that stays far slower than its peers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SlowBroker {
    /// Its id.
    pub id: NodeId,
    /// Its mean response time.
    pub mean: Duration,
    /// Its longest one.
    pub longest: Duration,
    /// Number of its samples.
    pub samples: usize,
    /// Median of the means of the other brokers.
    pub of_peers: Duration,
}

impl ResponseTimes {
    /// Number of samples that are kept of a broker.
    pub const SAMPLES_MAX: usize = 10;

    /// Adds a sample.
    pub fn add(&mut self, broker: NodeId, took: Duration) {
        let samples = self.0.entry(broker).or_default();
        samples.push_back(took);
        if samples.len() > Self::SAMPLES_MAX {
            samples.pop_front();
        }
    }

    /// Drops the samples of a broker that has stopped answering.
    pub fn forget(&mut self, broker: NodeId) {
        self.0.remove(&broker);
    }

    /// Returns the mean response time of a broker.
    pub fn mean(&self, broker: NodeId) -> Option<Duration> {
        let samples = self.0.get(&broker)?;
        samples.iter().sum::<Duration>().checked_div(u32::try_from(samples.len()).ok()?)
    }

    /// Returns the slow brokers.
    pub fn slow(&self) -> Vec<SlowBroker> {
        let judge = |(&id, samples): (&NodeId, &VecDeque<Duration>)| {
            let mean = self.mean(id).filter(|mean| *mean > LATE_BY)?;
            let of_peers = self.of_peers(id)?;
            let late = samples.iter().filter(|took| is_late(**took, of_peers)).count();
            let longest = *samples.iter().max()?;
            (late >= LATE_ANSWERS && is_late(mean, of_peers)).then_some(SlowBroker {
                id,
                mean,
                longest,
                samples: samples.len(),
                of_peers,
            })
        };
        self.0.iter().filter_map(judge).collect()
    }

    /// Returns true if more samples of a broker may show that it is slow.
    pub fn is_undecided(&self, broker: NodeId) -> bool {
        let Some(samples) = self.0.get(&broker) else { return false };
        let has_late_answer =
            |of_peers| samples.iter().rev().take(LATE_ANSWERS).any(|took| is_late(*took, of_peers));
        samples.len() < LATE_ANSWERS
            || self.of_peers(broker).is_some_and(has_late_answer)
                && self.slow().iter().all(|slow| slow.id != broker)
    }

    /// Returns the median of the other brokers. Of two middle ones it takes the slower, so that most must be fast.
    fn of_peers(&self, broker: NodeId) -> Option<Duration> {
        let mut means =
            Vec::from_iter(self.0.keys().filter(|id| **id != broker).filter_map(|id| self.mean(*id)));
        means.sort_unstable();
        means.get(means.len() / 2).copied()
    }
}

fn is_late(took: Duration, of_peers: Duration) -> bool {
    took > (of_peers * LATE_FACTOR).max(of_peers + LATE_BY)
}

#[cfg(test)]
mod tests {
    use rand::rngs::StdRng;
    use rand::{RngExt, SeedableRng};

    use super::*;

    /// Time of a broker, in milliseconds, for a request that it gets at a time.
    type Delay = fn(i32, u64) -> u64;

    /// Samples three brokers as a command does, from a drawn time on and with some noise. Returns the slow ones.
    fn found(delay: Delay, seed: u64) -> Vec<i32> {
        let mut rng = StdRng::seed_from_u64(seed);
        let (mut times, mut now) = (ResponseTimes::default(), rng.random_range(0..4_000));
        for _ in 0..ResponseTimes::SAMPLES_MAX {
            let taken = [1, 2, 3].map(|id| (id, delay(id, now) + rng.random_range(0..30)));
            taken.iter().for_each(|(id, ms)| times.add(NodeId(*id), Duration::from_millis(*ms)));
            now += taken.iter().fold(250, |longest, (_, ms)| longest.max(*ms));
            if ![1, 2, 3].iter().any(|id| times.is_undecided(NodeId(*id))) {
                break;
            }
        }
        times.slow().iter().map(|slow| slow.id.0).collect()
    }

    #[test]
    fn only_a_broker_that_stays_far_slower_than_most_is_slow() {
        let situations: [(&str, Delay, &[i32]); 8] = [
            ("answers late", |id, _| if id == 3 { 400 } else { 1 }, &[3]),
            ("stalls", |id, now| if id == 2 { 1_500_u64.saturating_sub(now % 1_900) } else { 1 }, &[2]),
            ("late in a distant cluster", |id, _| if id == 1 { 1_300 } else { 200 }, &[1]),
            ("pauses once", |id, now| if id == 3 { 4_500_u64.saturating_sub(now) } else { 1 }, &[]),
            ("all are slow", |_, _| 900, &[]),
            ("this machine stalls", |_, now| 1_500_u64.saturating_sub(now % 1_900), &[]),
            ("one is in another region", |id, _| if id == 3 { 180 } else { 1 }, &[]),
            ("only one is near", |id, _| if id == 3 { 1 } else { 350 }, &[]),
        ];
        for (what, delay, slow) in situations {
            let right = (0..200).filter(|seed| found(delay, *seed) == slow).count();
            // Three samples can fall between two stalls, or at their ends.
            assert!(right >= if what == "stalls" { 180 } else { 200 }, "{what}: {right} of 200");
        }
    }
}
