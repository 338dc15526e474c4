//! Topology with the topics of the cluster: how many tasks it has, and which internal topics are missing. Kafka:
//! `InternalTopicManager`.

use std::collections::{BTreeMap, BTreeSet};

use kr_wire::group_records::{StreamsGroupTopologyValue, TopicInfo};
use kr_wire::message::StrBytes;
use kr_wire::messages::TopicName;
use kr_wire::messages::create_topics_request::{CreatableTopic, CreatableTopicConfig};

use super::partition_counts::PartitionCounts;
use super::status;
use super::topology::{inputs, internal_topics};
use crate::group::cluster_metadata::{ClusterMetadata, partition_count};
use crate::group::modern::Refusal;

/// Maximum number of topic names in a status.
const MAX_NAMES: usize = 3;

/// Condition of the topics for which members must wait. Heartbeat responses report it as a status.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Problem {
    /// Status code.
    pub(crate) code: i8,
    pub(crate) detail: String,
}

impl Problem {
    pub(super) fn new(code: i8, detail: String) -> Self {
        Self { code, detail }
    }
}

/// Reason why the tasks of a topology cannot be determined.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum TopicProblem {
    /// The topology can never run: the heartbeat is rejected.
    Invalid(Refusal),
    /// Topics are missing or have the wrong number of partitions.
    Unready(Problem),
}

/// Subtopology whose topics are known.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ConfiguredSubtopology {
    /// Number of tasks.
    pub(crate) tasks: i32,
    /// `true` if the tasks have state, which standby tasks can replicate.
    pub(crate) is_stateful: bool,
    /// Topics that the subtopology reads, including repartition topics.
    pub(crate) inputs: Vec<String>,
}

/// Topology with the topics of the cluster.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct ConfiguredTopology {
    /// Subtopologies by id. Empty if their tasks cannot be determined.
    pub(crate) subtopologies: BTreeMap<String, ConfiguredSubtopology>,
    /// Number of partitions of each internal topic.
    pub(crate) internal_topics: BTreeMap<String, i32>,
    /// Internal topics that the broker must create.
    pub(crate) missing: Vec<CreatableTopic>,
    /// Reason why tasks cannot be assigned yet.
    pub(crate) problem: Option<Problem>,
}

impl ConfiguredTopology {
    /// Returns whether tasks can be assigned.
    pub(crate) fn is_ready(&self) -> bool {
        self.problem.is_none()
    }

    /// Compares a topology with the topics of the cluster.
    ///
    /// # Errors
    /// The topology can never run.
    pub(super) fn new(
        topology: &StreamsGroupTopologyValue,
        cluster: &ClusterMetadata,
    ) -> Result<Self, Refusal> {
        match Self::configure(topology, cluster) {
            Ok(configured) => Ok(configured),
            Err(TopicProblem::Unready(problem)) => Ok(Self { problem: Some(problem), ..Self::default() }),
            Err(TopicProblem::Invalid(refusal)) => Err(refusal),
        }
    }

    /// Determines the tasks of each subtopology and the internal topics that must be created. Missing source topics are an
    /// error, while missing internal topics only set `problem` in the result.
    fn configure(
        topology: &StreamsGroupTopologyValue,
        cluster: &ClusterMetadata,
    ) -> Result<Self, TopicProblem> {
        let sources = topology.subtopologies.iter().flat_map(|subtopology| &subtopology.source_topics);
        let missing: BTreeSet<&str> =
            sources.map(String::as_str).filter(|topic| cluster.topic(topic).is_none()).collect();
        if !missing.is_empty() {
            let detail = format!("Source topics {} are missing.", summary(missing));
            return Err(TopicProblem::Unready(Problem::new(status::MISSING_SOURCE_TOPICS, detail)));
        }

        let counts = PartitionCounts::decide(topology, cluster)?;
        let mut configured = Self::default();
        for subtopology in &topology.subtopologies {
            let id = subtopology.subtopology_id.clone();
            let known = ConfiguredSubtopology {
                tasks: counts.tasks(subtopology)?,
                is_stateful: !subtopology.state_changelog_topics.is_empty(),
                inputs: inputs(subtopology).map(str::to_owned).collect(),
            };
            configured.subtopologies.insert(id, known);
            for topic in internal_topics(subtopology) {
                configured.add_internal_topic(topic, counts.expected(topic), cluster)?;
            }
        }

        if !configured.missing.is_empty() {
            let names = summary(configured.missing.iter().map(|topic| topic.name.as_str()));
            let detail = format!("Internal topics are missing: {names}");
            configured.problem = Some(Problem::new(status::MISSING_INTERNAL_TOPICS, detail));
        }
        Ok(configured)
    }

    fn add_internal_topic(
        &mut self,
        topic: &TopicInfo,
        partitions: i32,
        cluster: &ClusterMetadata,
    ) -> Result<(), TopicProblem> {
        let existing = cluster.topic(&topic.name).map(partition_count);
        if let Some(found) = existing.filter(|found| *found != partitions) {
            let detail =
                format!("Topic {} has {found} partitions, but the topology needs {partitions}.", topic.name);
            return Err(TopicProblem::Unready(Problem::new(status::INCORRECTLY_PARTITIONED_TOPICS, detail)));
        }
        let is_new = self.internal_topics.insert(topic.name.clone(), partitions).is_none();
        if is_new && existing.is_none() {
            self.missing.push(creatable(topic, partitions));
        }
        Ok(())
    }
}

/// Returns an internal topic as the controller creates it.
fn creatable(topic: &TopicInfo, partitions: i32) -> CreatableTopic {
    let text = |text: &str| StrBytes::from_string(text.to_owned());
    let configs = topic.topic_configs.iter().map(|config| {
        CreatableTopicConfig::default().with_name(text(&config.key)).with_value(Some(text(&config.value)))
    });
    CreatableTopic::default()
        .with_name(TopicName(text(&topic.name)))
        .with_num_partitions(partitions)
        .with_replication_factor(if topic.replication_factor == 0 { -1 } else { topic.replication_factor })
        .with_configs(configs.collect())
}

/// The first few names of a list.
fn summary<'a>(names: impl IntoIterator<Item = &'a str>) -> String {
    let names: Vec<&str> = names.into_iter().collect();
    let shown = names.iter().take(MAX_NAMES).copied().collect::<Vec<_>>().join(", ");
    match names.len().saturating_sub(MAX_NAMES) {
        0 => shown,
        more => format!("{shown} and {more} more"),
    }
}
