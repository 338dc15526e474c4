//! Number of partitions of each repartition and changelog topic. Kafka: `RepartitionTopics`,
//! `CopartitionedTopicsEnforcer` and `ChangelogTopics`.
//!
//! A topic that exists keeps its partitions. Otherwise a repartition topic has the number that the application sets, or
//! else as many as the largest input of the subtopology that writes it. Copartitioned topics have equal numbers. A
//! changelog topic has one partition per task.

use std::collections::{BTreeMap, BTreeSet};

use kr_maps::CollectMap;
use kr_wire::error_code::ErrorCode;
use kr_wire::group_records::{StreamsGroupTopologyValue, Subtopology, TopicInfo};

use super::configured_topology::{Problem, TopicProblem};
use super::topology::inputs;
use crate::group::cluster_metadata::{ClusterMetadata, partition_count};
use crate::group::modern::Refusal;

/// Numbers of partitions that are decided so far, for topics of one topology.
pub(super) struct PartitionCounts<'a> {
    topology: &'a StreamsGroupTopologyValue,
    cluster: &'a ClusterMetadata,
    repartition_topics: BTreeSet<&'a str>,
    /// Repartition topics whose number the application sets.
    fixed: BTreeSet<&'a str>,
    decided: BTreeMap<&'a str, i32>,
}

impl<'a> PartitionCounts<'a> {
    /// Decides the numbers of a topology whose source topics all exist.
    pub(super) fn decide(
        topology: &'a StreamsGroupTopologyValue,
        cluster: &'a ClusterMetadata,
    ) -> Result<Self, TopicProblem> {
        let sources = topology.subtopologies.iter().flat_map(|s| &s.repartition_source_topics);
        let fixed = sources.clone().filter(|topic| topic.partitions != 0);
        let mut counts = Self {
            topology,
            cluster,
            repartition_topics: sources.map(|topic| topic.name.as_str()).collect(),
            fixed: fixed.clone().map(|topic| topic.name.as_str()).collect(),
            decided: fixed.map(|topic| (topic.name.as_str(), topic.partitions)).collect_map(),
        };

        counts.decide_repartition_topics()?;
        for subtopology in &topology.subtopologies {
            for group in copartitioned(subtopology) {
                counts.align(&group)?;
            }
        }
        for subtopology in &topology.subtopologies {
            let tasks = counts.tasks(subtopology)?;
            let changelogs = subtopology.state_changelog_topics.iter();
            counts.decided.extend(changelogs.map(|topic| (topic.name.as_str(), tasks)));
        }
        Ok(counts)
    }

    /// Number of partitions that a topic has or will have.
    pub(super) fn of(&self, topic: &str) -> Option<i32> {
        let existing = self.cluster.topic(topic).map(partition_count);
        existing.or_else(|| self.decided.get(topic).copied())
    }

    /// Number of partitions that an internal topic must have.
    pub(super) fn expected(&self, topic: &TopicInfo) -> i32 {
        match topic.partitions {
            0 => self.decided.get(topic.name.as_str()).copied().unwrap_or(1),
            fixed => fixed,
        }
    }

    /// Number of tasks of a subtopology: the partitions of its largest input.
    pub(super) fn tasks(&self, subtopology: &Subtopology) -> Result<i32, TopicProblem> {
        let largest = inputs(subtopology).filter_map(|topic| self.of(topic)).max();
        largest.ok_or_else(|| {
            invalid(format!("subtopology {} has no source topics", subtopology.subtopology_id))
        })
    }

    /// Decides the partition count of each repartition topic: the one that the application sets, or else that of the largest
    /// known input of the subtopology that writes the topic.
    fn decide_repartition_topics(&mut self) -> Result<(), TopicProblem> {
        let topology = self.topology;

        // An input may be a repartition topic too, whose count is known only after another pass.
        loop {
            let mut is_complete = true;
            let mut has_progress = false;
            for subtopology in &topology.subtopologies {
                let largest_input = self.largest_known_input(subtopology);
                for sink in &subtopology.repartition_sink_topics {
                    if self.decided.contains_key(sink.as_str()) {
                        continue;
                    }
                    match largest_input {
                        Some(count) => {
                            self.decided.insert(sink, count);
                            has_progress = true;
                        }
                        None => is_complete = false,
                    }
                }
            }

            if is_complete {
                break;
            }
            if !has_progress {
                return Err(invalid("repartition topics depend on each other in a cycle".to_owned()));
            }
        }

        match self.repartition_topics.iter().find(|topic| !self.decided.contains_key(*topic)) {
            Some(topic) => Err(invalid(format!("no subtopology writes repartition topic {topic}"))),
            None => Ok(()),
        }
    }

    fn largest_known_input(&self, subtopology: &Subtopology) -> Option<i32> {
        let repartition = subtopology.repartition_source_topics.iter();
        let repartition = repartition.filter_map(|topic| self.decided.get(topic.name.as_str()).copied());
        let external = subtopology.source_topics.iter().filter_map(|topic| self.of(topic));
        repartition.chain(external).max()
    }

    /// Gives the repartition topics of a copartition group the number of partitions of the group.
    fn align(&mut self, group: &BTreeSet<&'a str>) -> Result<(), TopicProblem> {
        let fixed = &self.fixed;
        let (repartition, external): (Vec<&'a str>, Vec<&'a str>) =
            group.iter().copied().partition(|name| self.repartition_topics.contains(name));
        let count = match (external.is_empty(), fixed.is_empty()) {
            // Kafka 4.4 compares all repartition topics of the topology that have a fixed number here.
            (true, false) => self.common_count(fixed.iter().copied())?,
            (true, true) => repartition.iter().filter_map(|topic| self.of(topic)).max(),
            (false, _) => self.common_count(external.iter().copied())?,
        };
        let Some(count) = count else { return Ok(()) };
        for topic in repartition {
            if let Some(other) = self.of(topic).filter(|own| fixed.contains(topic) && *own != count) {
                return Err(incorrectly_partitioned(format!(
                    "repartition topic {topic} has {other} partitions, but the topics that it is joined with have {count}"
                )));
            }
            self.decided.insert(topic, count);
        }
        Ok(())
    }

    /// Returns the common partition count of copartitioned topics.
    fn common_count<'t>(&self, topics: impl Iterator<Item = &'t str>) -> Result<Option<i32>, TopicProblem> {
        let counts: Vec<(&str, i32)> = topics.filter_map(|topic| Some((topic, self.of(topic)?))).collect();
        if counts.windows(2).all(|pair| pair[0].1 == pair[1].1) {
            return Ok(counts.first().map(|(_, count)| *count));
        }
        let counts: Vec<String> =
            counts.iter().map(|(topic, count)| format!("{topic} has {count}")).collect();
        let message =
            format!("topics that must have the same number of partitions differ: {}", counts.join(", "));
        Err(incorrectly_partitioned(message))
    }
}

/// Names of the topics in each copartition group. Indexes that do not exist are ignored.
fn copartitioned(subtopology: &Subtopology) -> Vec<BTreeSet<&str>> {
    let at = |index: &i16| usize::try_from(*index).unwrap_or(usize::MAX);
    let groups = subtopology.copartition_groups.iter().map(|group| {
        let sources = group.source_topics.iter().filter_map(|index| subtopology.source_topics.get(at(index)));
        let repartition = group.repartition_source_topics.iter();
        let repartition =
            repartition.filter_map(|index| subtopology.repartition_source_topics.get(at(index)));
        sources.map(String::as_str).chain(repartition.map(|topic| topic.name.as_str())).collect()
    });
    groups.filter(|group: &BTreeSet<&str>| !group.is_empty()).collect()
}

fn invalid(message: String) -> TopicProblem {
    TopicProblem::Invalid(Refusal::new(ErrorCode::STREAMS_INVALID_TOPOLOGY, message))
}

fn incorrectly_partitioned(message: String) -> TopicProblem {
    TopicProblem::Unready(Problem::new(super::status::INCORRECTLY_PARTITIONED_TOPICS, message))
}
