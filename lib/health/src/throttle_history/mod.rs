//! Decides from the sizes of replicas over time whether a throttle keeps a reassignment from finishing.
//!
//! All throttled replicas of a broker share one rate as leaders and one as followers (KIP-73). So the rule judges each rate,
//! and not each partition, which may only wait for its turn. Replicas in sync are never delayed, but use up the rate too.

#[cfg(test)]
pub(crate) mod tests;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use kr_client::admin::TopicPartition;
use kr_kafka::throttle_keys::RATES;
use kr_wire::ids::NodeId;

use crate::facts::Facts;
use crate::throttle_shortfall::ThrottleShortfall;

/// Number of periods into which the history is divided. The writes must exceed the throttle in each, which a burst does not.
const PERIODS: usize = 4;
/// Maximum number of intervals in the history.
const INTERVALS_MAX: usize = 4 * PERIODS;
/// Factor between the writes and the advised throttle. It leaves at least half of the rate for old records.
const HEADROOM: u64 = 2;

/// Sizes of replicas in bytes.
pub type ReplicaBytes = BTreeMap<(NodeId, TopicPartition), u64>;

/// Broker, and the config of one of its rates.
type ThrottleId = (NodeId, &'static str);

/// Recent traffic under the replication throttles.
#[derive(Debug, Default)]
pub struct ThrottleHistory {
    sizes: Option<ReplicaBytes>,
    intervals: VecDeque<Interval>,
    /// Throttles that limit new replicas now.
    limits: BTreeMap<ThrottleId, Limit>,
}

#[derive(Debug, Default)]
struct Limit {
    rate: u64,
    partitions: BTreeSet<TopicPartition>,
}

/// Traffic between two observations.
#[derive(Debug)]
struct Interval {
    duration: Duration,
    traffic: BTreeMap<ThrottleId, Traffic>,
}

#[derive(Debug, Default)]
struct Traffic {
    /// Bytes that producers wrote, once for each follower that needs them.
    written: u64,
    /// Bytes by which new replicas fell further behind; negative if they gained.
    backlog_growth: i128,
    /// Bytes that new replicas copied.
    copied: i128,
}

impl ThrottleHistory {
    /// Adds the sizes that were read `elapsed` after the previous ones. Uses the topics, reassignments and throttles of `facts`.
    pub fn observe(&mut self, facts: &Facts, sizes: ReplicaBytes, elapsed: Duration) {
        self.limits.clear();
        let mut interval = Interval { duration: elapsed, traffic: BTreeMap::new() };
        for (topic, partition) in facts.partitions() {
            let name = TopicPartition::new(topic.name.as_str(), partition.id);
            let Some(leader) = partition.leader else { continue };
            let Some(written) = self.growth(&sizes, leader, &name) else { continue };
            let moving = facts.reassignment(topic, partition);

            for &follower in partition.replicas.iter().filter(|id| **id != leader) {
                let Some(copied) = self.growth(&sizes, follower, &name) else { continue };
                let is_new = moving.is_some_and(|moving| moving.adding.contains(&follower));
                for (id, rate) in throttles_between(facts, &name, leader, follower) {
                    let traffic = interval.traffic.entry(id).or_default();
                    traffic.written = traffic.written.saturating_add(written);
                    if is_new && !partition.isr.contains(&follower) {
                        traffic.backlog_growth += i128::from(written) - i128::from(copied);
                        traffic.copied += i128::from(copied);
                        let limit = self.limits.entry(id).or_default();
                        limit.rate = rate;
                        limit.partitions.insert(name.clone());
                    }
                }
            }
        }

        if self.sizes.replace(sizes).is_some() {
            self.intervals.push_back(interval);
        }
        if self.intervals.len() > INTERVALS_MAX {
            self.intervals.pop_front();
        }
    }

    /// Returns the growth of a replica, unless its size is unknown. It is 0 if retention has shrunk the log.
    fn growth(&self, sizes: &ReplicaBytes, broker: NodeId, partition: &TopicPartition) -> Option<u64> {
        let replica = (broker, partition.clone());
        let now = sizes.get(&replica)?;
        let before = self.sizes.as_ref().and_then(|before| before.get(&replica)).unwrap_or(now);
        Some(now.saturating_sub(*before))
    }

    /// Returns true if the history is too short for a verdict, and a throttle has been overloaded so far.
    pub fn is_undecided(&self) -> bool {
        self.intervals.len() < PERIODS && self.limits.iter().any(|(id, limit)| self.is_overloaded(id, limit))
    }

    /// Returns the shortfall if the writes keep exceeding a throttle, and its new replicas together fall further behind.
    pub fn shortfall(&self) -> Option<ThrottleShortfall> {
        if self.intervals.len() < PERIODS {
            return None;
        }

        let needed = |id: &ThrottleId| write_rate(id, self.intervals.iter());
        let too_low: Vec<_> = self
            .limits
            .iter()
            .filter(|(id, limit)| self.is_overloaded(id, limit) && self.backlog_grows(id))
            .collect();
        let (worst, worst_limit) =
            *too_low.iter().max_by_key(|(id, limit)| needed(id).saturating_sub(limit.rate))?;

        // A throttle that is barely enough would be the next to hold the move back.
        let mut to_raise: BTreeMap<NodeId, Vec<String>> = BTreeMap::new();
        let mut enough_for_all = 1024;
        for (id @ (broker, key), limit) in &self.limits {
            // The average is too low if the writes have just risen.
            let recent = write_rate(id, self.intervals.iter().rev().take(self.intervals.len() / PERIODS));
            let enough = needed(id).max(recent).saturating_mul(HEADROOM);
            enough_for_all = enough.max(enough_for_all);
            if limit.rate < enough {
                to_raise.entry(*broker).or_default().push((*key).to_owned());
            }
        }

        Some(ThrottleShortfall {
            partitions: too_low.iter().flat_map(|(_, limit)| &limit.partitions).cloned().collect(),
            broker: worst.0,
            rate: worst_limit.rate,
            needed_rate: needed(worst),
            seconds: self.intervals.iter().map(|interval| interval.duration).sum::<Duration>().as_secs(),
            advised_rate: u64::checked_next_power_of_two(enough_for_all)?,
            to_raise,
        })
    }

    fn is_overloaded(&self, id: &ThrottleId, limit: &Limit) -> bool {
        let start = |period: usize| period * self.intervals.len() / PERIODS;
        (0..PERIODS)
            .map(|period| start(period)..start(period + 1))
            .all(|range| range.is_empty() || write_rate(id, self.intervals.range(range)) > limit.rate)
    }

    fn backlog_grows(&self, id: &ThrottleId) -> bool {
        let traffic = self.intervals.iter().filter_map(|interval| interval.traffic.get(id));
        // Kafka exceeds a low rate with one large fetch per quota window (11 s). The next one may be about to arrive.
        let next_fetch = traffic.clone().map(|traffic| traffic.copied).max().unwrap_or(0);
        traffic.map(|traffic| traffic.backlog_growth).sum::<i128>() > next_fetch
    }
}

/// Returns the throttles that apply between a leader and a follower, with their rates.
fn throttles_between(
    facts: &Facts,
    name: &TopicPartition,
    leader: NodeId,
    follower: NodeId,
) -> impl Iterator<Item = (ThrottleId, u64)> {
    let [leader_key, follower_key] = RATES;
    let sides = [
        ((leader, leader_key), facts.leader_throttle(&name.topic, name.partition, leader)),
        ((follower, follower_key), facts.follower_throttle(&name.topic, name.partition, follower)),
    ];
    sides.into_iter().filter_map(|(id, rate)| Some((id, rate?)))
}

/// Returns the bytes per second that the writes in these intervals need of a throttle.
fn write_rate<'a>(id: &ThrottleId, intervals: impl Iterator<Item = &'a Interval>) -> u64 {
    let mut bytes = 0;
    let mut millis = 0;
    for interval in intervals {
        bytes += interval.traffic.get(id).map_or(0, |traffic| u128::from(traffic.written));
        millis += interval.duration.as_millis();
    }
    u64::try_from(bytes * 1000 / u128::max(millis, 1)).unwrap_or(u64::MAX)
}
