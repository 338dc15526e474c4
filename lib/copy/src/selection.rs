//! Options that select what a copy reads, from a cluster or an archive.

use std::path::PathBuf;
use std::time::Duration;

use kr_client::{StartAt, StopBefore};
use kr_ops::report::Failure;
use kr_ops::topic::partition_set::{PartitionSet, unknown_partition};
use kr_records::filter::Filter;
use kr_records::rate::Rate;
use kr_wire::compression::Codec;
use kr_wire::ids::PartitionId;

use crate::contents::partition_of;
use crate::problems::Affected;

/// Part of the topics to copy.
#[derive(Debug)]
pub struct Selection {
    /// Position to start at in each partition.
    pub start: StartAt,
    /// Position to stop at, besides the current end.
    pub stop: Option<StopBefore>,
    /// Partitions; all if empty.
    pub partitions: Vec<PartitionSet>,
    /// Condition for records.
    pub filter: Option<Filter>,
    /// Number of the newest records of all partitions to which the copy is limited.
    pub tail: Option<usize>,
    /// Groups whose offsets are copied.
    pub groups: GroupChoice,
    /// Maximum rate of reading.
    pub rate: Option<Rate>,
    /// Start, filter and tail as the user has typed them.
    pub text: String,
    /// Configs that are neither copied nor compared. `*` matches any text.
    pub excluded_configs: Vec<String>,
    /// False if schemas are left out. A filter still uses them.
    pub has_schemas: bool,
    /// Compression of the copies, instead of that of the source.
    pub codec: Option<Codec>,
    /// True if the sides are compared afterwards.
    pub verifies: bool,
    /// True if that comparison also fails for differences without a loss.
    pub is_strict: bool,
    /// Time for which transactions may stay open at the start.
    pub transaction_wait: Duration,
    /// Directory for the temporary file of a comparison.
    pub temp_dir: PathBuf,
}

/// Groups whose offsets are copied.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum GroupChoice {
    /// All groups with offsets in the topics.
    All,
    /// These groups, which may be none.
    Named(Vec<String>),
}

impl GroupChoice {
    /// Returns true if the user has asked for this very group.
    pub(crate) fn names(&self, id: &str) -> bool {
        matches!(self, Self::Named(ids) if ids.iter().any(|named| named == id))
    }
}

impl Selection {
    /// Returns true if each partition is copied from its first record.
    pub(crate) fn starts_at_log_start(&self) -> bool {
        matches!(self.start, StartAt::Earliest) && self.tail.is_none()
    }

    /// Returns true if a part of the source is selected. `has_topic` tests the name of a topic.
    pub(crate) fn includes(&self, part: &Affected, has_topic: &dyn Fn(&str) -> bool) -> bool {
        match part {
            Affected::Topic(name) => has_topic(name),
            Affected::Partition(name, index) => has_topic(name) && self.has_partition(*index),
            Affected::Group(id) => self.groups == GroupChoice::All || self.groups.names(id),
            Affected::Groups => self.groups != GroupChoice::Named(Vec::new()),
        }
    }

    /// Returns a failure if a topic with this number of partitions lacks a selected one.
    pub(crate) fn missing_partition(&self, name: &str, count: i32) -> Option<Failure> {
        let index = self.partitions.iter().find_map(|set| set.first_from(count))?;
        Some(unknown_partition(&partition_of(name, index), usize::try_from(count).unwrap_or(0)))
    }

    /// Returns true if the partition with an index is selected.
    pub(crate) fn has_partition(&self, index: i32) -> bool {
        self.partitions.is_empty() || self.partitions.iter().any(|set| set.contains(PartitionId(index)))
    }

    /// Returns true if the same options can select a later start in a later run, although no records were deleted.
    pub(crate) fn has_moving_start(&self) -> bool {
        self.tail.is_some() || !matches!(self.start, StartAt::Earliest | StartAt::Offset(_))
    }

    /// Returns true if a config is left out.
    pub(crate) fn excludes_config(&self, key: &str) -> bool {
        self.excluded_configs.iter().any(|pattern| kr_text::wildcard::matches(pattern, key))
    }
}
