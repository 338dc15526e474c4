//! Counts for the screen, each with how much of it is known.
//!
//! The totals in [`super::topic_summary`] add up whatever has been read, so they are zero for unread data. This file
//! decides when they can be trusted.

use std::fmt;

use kr_kafka::rules::Rule;
use kr_wire::ids::NodeId;

use super::ClusterState;
use super::health::Counts;
use super::topic_summary::TopicSummary;
use crate::format;

/// Number of objects, some of which may not have been read. It has no default, because unknown is not zero.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Tally {
    /// All objects were read.
    Exact(i64),
    /// Some objects were found, and the unread ones may add to them.
    AtLeast(i64),
    /// Nothing is known.
    Unknown,
}

impl Tally {
    /// Creates the result of a search. An incomplete one that has found nothing is unknown.
    pub fn new(found: i64, is_complete: bool) -> Self {
        match found {
            _ if is_complete => Self::Exact(found),
            1.. => Self::AtLeast(found),
            _ => Self::Unknown,
        }
    }

    /// Returns the exact number or its lower bound.
    pub fn at_least(self) -> Option<i64> {
        match self {
            Self::Exact(count) | Self::AtLeast(count) => Some(count),
            Self::Unknown => None,
        }
    }

    /// Returns true if an object was found.
    pub fn is_positive(self) -> bool {
        self.at_least() > Some(0)
    }

    /// Returns true if it is certain that there is no object.
    pub fn is_zero(self) -> bool {
        self == Self::Exact(0)
    }

    /// Formats the number with its noun: `1 partition`, `? partitions`.
    pub fn counted(self, noun: &str) -> String {
        format!("{self} {noun}{}", if self.at_least() == Some(1) { "" } else { "s" })
    }
}

/// Formats the number as `1,204`, `at least 3` or `?`.
impl fmt::Display for Tally {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Self::Exact(count) => f.write_str(&format::count(count)),
            Self::AtLeast(count) => write!(f, "at least {}", format::count(count)),
            Self::Unknown => f.write_str("?"),
        }
    }
}

/// Numbers of a broker's replicas.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BrokerTallies {
    /// Partitions that it leads.
    pub leads: Tally,
    /// Partitions whose preferred leader it is.
    pub preferred: Tally,
    /// All its replicas.
    pub replicas: Tally,
    /// Replicas that are not in the ISR, except those that a reassignment adds.
    pub lagging: Tally,
}

/// Numbers of partitions by state. A partition may count in several fields.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PartitionTallies {
    /// Partitions without a leader.
    pub offline: Tally,
    /// Partitions with a leader that reject writes with acks=all.
    pub below_min: Tally,
    /// Sum of the two.
    pub unwritable: Tally,
    /// Partitions with replicas missing from the ISR, with or without a leader.
    pub under_replicated: Tally,
    /// Partitions whose leader is not the preferred replica.
    pub not_preferred: Tally,
}

/// Numbers of the partitions that the failure of a broker would affect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FailureTallies {
    /// Partitions that would get another leader.
    pub new_leaders: Tally,
    /// Partitions that would keep a leader, but reject writes with acks=all.
    pub below_min: Tally,
    /// Partitions that would be offline.
    pub offline: Tally,
    /// Partitions that may be missing from `below_min`, because their minimum is unknown.
    pub unknown_min: Tally,
}

impl ClusterState {
    /// Returns true if the topics have been read, and none can be hidden from the user.
    pub fn are_all_topics_listed(&self) -> bool {
        self.topics_as_of.is_some() && self.diagnosis.hidden.topics.is_none()
    }

    /// Returns false for a hosted service that lists partitions without their replicas.
    pub fn lists_replicas(&self) -> bool {
        self.counts.partitions == 0 || self.loads.values().any(|load| load.replicas > 0)
    }

    /// Returns the numbers of a broker's replicas.
    pub fn broker_tallies(&self, id: NodeId) -> BrokerTallies {
        let load = self.loads.get(&id).copied().unwrap_or_default();
        let has_all_topics = self.are_all_topics_listed();
        let has_all_replicas = has_all_topics && self.lists_replicas();

        // A failed broker keeps its roles in the metadata until a controller removes them.
        let is_trusted = self.are_roles_known(id);
        let are_leaders_known = is_trusted || load.leads == 0;
        let is_lagging_known = is_trusted || load.lagging == load.replicas;
        BrokerTallies {
            leads: if are_leaders_known { Tally::new(load.leads, has_all_topics) } else { Tally::Unknown },
            preferred: Tally::new(load.preferred, has_all_replicas),
            replicas: Tally::new(load.replicas, has_all_replicas),
            lagging: Tally::new(load.lagging, has_all_replicas && is_lagging_known),
        }
    }

    /// Returns the effect of a broker's failure, with the current ISRs and without unclean elections.
    pub fn failure_tallies(&self, id: NodeId) -> FailureTallies {
        let load = self.loads.get(&id).copied().unwrap_or_default();
        let is_complete = self.are_all_topics_listed() && self.lists_replicas();
        let is_predictable = self.are_isrs_current() && self.silent_brokers().all(|silent| silent == id);
        let tally =
            |found, is_complete| if is_predictable { Tally::new(found, is_complete) } else { Tally::Unknown };

        FailureTallies {
            new_leaders: tally(load.replaceable, is_complete),
            below_min: tally(load.without_spare, is_complete && load.unknown_min == 0),
            offline: tally(load.alone, is_complete),
            unknown_min: Tally::new(load.unknown_min, is_complete),
        }
    }

    /// Returns the states of all partitions.
    pub fn partition_tallies(&self) -> PartitionTallies {
        self.tallies(self.counts, &self.summaries, self.are_all_topics_listed())
    }

    /// Returns the states of a topic's partitions.
    pub fn topic_tallies(&self, summary: &TopicSummary) -> PartitionTallies {
        self.tallies(summary.counts, std::slice::from_ref(summary), true)
    }

    fn tallies(&self, counts: Counts, topics: &[TopicSummary], has_all_topics: bool) -> PartitionTallies {
        let has_all_replicas = has_all_topics && self.lists_replicas();
        // Without the cap, even a full ISR can be below the minimum.
        let has_minimums = topics.iter().all(|topic| topic.criteria.min_isr.is_some())
            || (counts.unknown_min == 0 && self.profile().follows(Rule::CapsMinIsr));

        // Outdated ISRs still show the last known problems, but do not prove that there are none.
        let from_isrs = |found: usize, is_complete: bool| {
            Tally::new(found as i64, is_complete && (found > 0 || self.are_isrs_current()))
        };
        PartitionTallies {
            offline: Tally::new(counts.offline as i64, has_all_topics && self.lost_since().is_none()),
            below_min: from_isrs(counts.online_below_min(), has_all_replicas && has_minimums),
            unwritable: from_isrs(counts.under_min, has_all_replicas && has_minimums),
            under_replicated: from_isrs(counts.under_replicated, has_all_replicas),
            not_preferred: Tally::new(counts.not_preferred as i64, has_all_replicas),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use kr_health::{MinIsr, StopEffect};

    use super::*;
    use crate::snapshot::{
        Observation, ObservedValue, Partition, Source, Time, TopicColumns, TopicConfig, Topics,
    };

    const NODES: [NodeId; 4] = [NodeId(1), NodeId(2), NodeId(3), NodeId(4)];

    fn one_partition(replicas: &[NodeId], isr: &[NodeId], min_isr: Option<i32>) -> ClusterState {
        let mut topic = TopicColumns::new("orders", None, false);
        topic.push(Partition { leader: Some(NODES[0]), epoch: None, replicas, isr, offline: &[] });
        let topics = Topics { is_complete: true, topics: vec![Arc::new(topic)], gone: Vec::new() };
        let config =
            min_isr.map(|min| TopicConfig { topic: "orders".into(), min_isr: Ok(min), overrides: vec![] });

        let mut cluster = ClusterState::default();
        cluster.observe(Observation::Topics(ObservedValue::new(topics, Time(1), Source::Metadata)));
        cluster.observe(Observation::Configs(ObservedValue::new(
            Vec::from_iter(config),
            Time(1),
            Source::Configs,
        )));
        cluster.settle();
        cluster
    }

    #[test]
    fn effect_of_a_failure_equals_that_of_a_stop() {
        let shapes =
            (1..=4).flat_map(|replicas| (1..=replicas).map(move |isr| (&NODES[..replicas], &NODES[..isr])));
        for (replicas, isr) in shapes {
            for (min, id) in (1..=5).flat_map(|min| NODES.map(|id| (min, id))) {
                let cluster = one_partition(replicas, isr, Some(min));
                let min_isr = Some(MinIsr::new(min, cluster.profile()));
                let effect = StopEffect::on_partition(replicas, isr, min_isr, &[id].into());
                let is_offline = effect.map(|effect| effect.remaining.is_empty());

                let tallies = cluster.failure_tallies(id);
                let expected = [true, false].map(|kind| Tally::Exact((is_offline == Some(kind)).into()));
                assert_eq!([tallies.offline, tallies.below_min], expected, "{id} of {isr:?}, minimum {min}");
            }
        }
    }

    #[test]
    fn unknown_minimum_matters_only_with_a_second_replica() {
        assert_eq!(one_partition(&NODES, &NODES, None).failure_tallies(NODES[0]).below_min, Tally::Unknown);
        assert!(one_partition(&NODES, &NODES[..1], None).failure_tallies(NODES[0]).below_min.is_zero());
    }

    #[test]
    fn hidden_replicas_are_unknown() {
        let cluster = one_partition(&[], &[], Some(1));
        let tallies = cluster.broker_tallies(NODES[0]);
        assert_eq!([tallies.leads, tallies.lagging], [Tally::Exact(1), Tally::Unknown]);
        assert_eq!(cluster.partition_tallies().under_replicated, Tally::Unknown);
    }
}
