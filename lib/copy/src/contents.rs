//! Description of everything in a copy except records and schemas. An archive stores it as JSON, so the names of the
//! fields are part of its format.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use kr_client::admin::TopicPartition;
use kr_ops::report::Failure;
use kr_ops::topic::retention::{has_policy, limit};
use kr_wire::ids::PartitionId;
use serde::{Deserialize, Serialize};

use crate::known_ends::KnownEnds;

/// Topics and groups of a source, at the start of a copy.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Contents {
    /// Id of the cluster that the records come from.
    pub cluster_id: Option<String>,
    /// Options that have selected the records. A copy continues only an earlier one with the same text.
    pub selection: String,
    /// Topics by name.
    pub topics: BTreeMap<String, SourceTopic>,
    /// Groups with committed offsets in these topics, by id.
    pub groups: BTreeMap<String, SourceGroup>,
    /// True if all groups were selected.
    #[serde(default)]
    pub has_all_groups: bool,
    /// True if a group may be missing only because it could not be read.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_unread_groups: bool,
    /// Start of the run in milliseconds since 1970.
    pub started_ms: Option<i64>,
    /// True if the run ends before the source does, by its options.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_stop: bool,
    /// Topics of earlier runs that the source no longer has.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub deleted_topics: Vec<String>,
    /// Result of the topic patterns; absent if the topics were named, or if ACLs may have hidden some.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub matched: Option<MatchedTopics>,
    /// Offsets that the backups before this run have reached, also in partitions that this run cannot read.
    #[serde(default, skip_serializing_if = "KnownEnds::is_empty")]
    pub(crate) known_ends: KnownEnds,
}

/// Topics that the patterns of a run have matched. Any other that the same patterns match later is new.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct MatchedTopics {
    /// Patterns as the user has typed them.
    pub patterns: String,
    /// Names of the topics, including excluded and unreadable ones.
    pub names: BTreeSet<String>,
}

/// State of an archived topic in its source, as the later runs have found it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum TopicState {
    /// No run has found the topic deleted.
    #[default]
    Live,
    /// The source has deleted it.
    Deleted,
    /// The source has created another topic with its name, so it has a new name in the archive.
    Replaced,
    /// The topic exists only in the archive. It has the records that the source has lost from the end of another one.
    Lost,
}

/// Topic of a source.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct SourceTopic {
    /// Id of the topic; absent before Kafka 2.8.
    pub id: Option<String>,
    /// Number of all partitions.
    pub partitions: i32,
    /// Number of replicas.
    pub replication_factor: i16,
    /// Configs that the topic sets itself; absent if they could not be read.
    pub configs: Option<BTreeMap<String, String>>,
    /// Effective values of the configs that decide which records a topic keeps.
    pub effective_configs: BTreeMap<String, String>,
    /// Offsets to copy in each selected partition.
    pub offsets: BTreeMap<i32, Range<i64>>,
    /// Leader epoch of each selected partition after its end was read, if the broker names one.
    #[serde(default)]
    pub leader_epochs: BTreeMap<i32, i32>,
    /// Number of selected offsets that an open transaction hides, by partition.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub hidden_offsets: BTreeMap<i32, u64>,
    /// First offset of the copied records that the source has lost since the run before, by partition.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub lost_from: BTreeMap<i32, i64>,
    /// Oldest timestamp of the records at which the partitions start, in milliseconds since 1970.
    pub oldest_timestamp: Option<i64>,
    /// State in the source. It follows from the later runs of an archive, and is not stored.
    #[serde(skip)]
    pub state: TopicState,
}

/// Group of a source.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct SourceGroup {
    /// True for a share group, whose offsets are start offsets.
    pub is_share_group: bool,
    /// Its committed offsets.
    pub offsets: Vec<SourceOffset>,
}

/// Committed offset in a source.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct SourceOffset {
    /// Name of the topic.
    pub topic: String,
    /// Index of the partition.
    pub partition: i32,
    /// Offset of the next record to read.
    pub offset: i64,
    /// Metadata of the commit.
    pub metadata: String,
    /// True if a later run of an archive has stored the partition without this group. It is not stored.
    #[serde(skip)]
    pub is_of_earlier_run: bool,
}

/// Offsets to read in each partition of a source.
pub(crate) type Ranges = BTreeMap<TopicPartition, Range<i64>>;

/// Returns the partition of a topic with this index.
pub(crate) fn partition_of(topic: &str, index: i32) -> TopicPartition {
    TopicPartition::new(topic, PartitionId(index))
}

/// Returns true if a topic with these configs is known to be compacted.
pub(crate) fn is_compacted(configs: &BTreeMap<String, String>) -> bool {
    has_policy(configs, "compact") == Some(true)
}

/// Config for the time after which compaction removes a tombstone.
pub(crate) const TOMBSTONE_RETENTION: &str = "delete.retention.ms";

/// Run that has copied a compacted partition to its end, with all tombstones up to its start.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct CompleteRun {
    started_ms: i64,
    /// [`TOMBSTONE_RETENTION`] at that time. It may be raised after a tombstone is gone.
    retention_ms: i64,
}

impl Contents {
    /// Returns what this run proves once it has copied a partition of the topic.
    pub(crate) fn complete_run(&self, name: &str) -> Option<CompleteRun> {
        let configs = &self.topics.get(name)?.effective_configs;
        let run =
            CompleteRun { started_ms: self.started_ms?, retention_ms: limit(configs, TOMBSTONE_RETENTION)? };
        (is_compacted(configs) && !self.has_stop).then_some(run)
    }
}

impl SourceTopic {
    /// Returns true if compaction may have removed tombstones since an earlier run, which may be unknown.
    pub(crate) fn may_lack_tombstones(&self, earlier: Option<CompleteRun>) -> bool {
        let kept_ms = limit(&self.effective_configs, TOMBSTONE_RETENTION);
        let now_ms = jiff::Timestamp::now().as_millisecond();
        is_compacted(&self.effective_configs)
            && earlier
                .zip(kept_ms)
                .is_none_or(|(run, kept)| now_ms.saturating_sub(run.started_ms) > kept.min(run.retention_ms))
    }

    /// Returns true if a later run describes another topic with the same name. Before Kafka 2.8, topics have no ids.
    pub(crate) fn is_replaced_by(&self, later: &Self) -> bool {
        match (&self.id, &later.id) {
            (Some(id), Some(later_id)) => id != later_id,
            _ => self.state != TopicState::Live,
        }
    }

    /// Returns a failure if the configs of the topic could not be read.
    pub(crate) fn missing_configs(&self, name: &str) -> Option<Failure> {
        let message = format!("did not copy the configs of topic \"{name}\": they could not be read");
        let hint = "grant DescribeConfigs on the source topic; otherwise the target topic uses its cluster's defaults";
        self.configs.is_none().then(|| Failure::new("CONFIGS_NOT_COPIED", name, message).hint(hint))
    }
}

impl Contents {
    /// Returns the offsets of all selected partitions.
    pub(crate) fn ranges(&self) -> Ranges {
        let mut ranges = Ranges::new();
        for (name, topic) in &self.topics {
            ranges.extend(
                topic.offsets.iter().map(|(index, range)| (partition_of(name, *index), range.clone())),
            );
        }
        ranges
    }

    /// Returns the leader epoch of a selected partition.
    pub(crate) fn leader_epoch(&self, partition: &TopicPartition) -> Option<i32> {
        self.topics.get(&*partition.topic)?.leader_epochs.get(&partition.partition.0).copied()
    }

    /// Returns the offsets of a selected partition.
    pub(crate) fn range_mut(&mut self, partition: &TopicPartition) -> Option<&mut Range<i64>> {
        self.topics.get_mut(&*partition.topic)?.offsets.get_mut(&partition.partition.0)
    }

    /// Returns true if both runs have selected their topics with the same patterns.
    pub(crate) fn has_same_patterns(&self, other: &Self) -> bool {
        self.matched
            .as_ref()
            .zip(other.matched.as_ref())
            .is_some_and(|(own, other)| own.patterns == other.patterns)
    }

    /// Returns true if a pattern has matched a topic.
    pub(crate) fn has_matched(&self, name: &str) -> bool {
        self.matched.as_ref().is_some_and(|matched| matched.names.contains(name))
    }

    /// Removes a partition from the selected ones.
    pub(crate) fn leave_out(&mut self, partition: &TopicPartition) {
        if let Some(topic) = self.topics.get_mut(&*partition.topic) {
            topic.offsets.remove(&partition.partition.0);
            topic.leader_epochs.remove(&partition.partition.0);
        }
    }

    /// Removes committed offsets in partitions that are not selected, and groups without any other.
    pub(crate) fn drop_other_offsets(&mut self) {
        let is_selected = |committed: &SourceOffset| {
            self.topics
                .get(&committed.topic)
                .is_some_and(|topic| topic.offsets.contains_key(&committed.partition))
        };
        self.groups.retain(|_, group| {
            group.offsets.retain(is_selected);
            !group.offsets.is_empty()
        });
    }
}
