//! Parts of a source that failures concern. An archive stores them, so that a restore of a part reports only its failures.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::TopicPartition;
use kr_ops::report::Failure;
use serde::{Deserialize, Serialize};

/// Part of a source that a failure concerns.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Affected {
    Topic(String),
    Partition(String, i32),
    Group(String),
    /// Groups whose ids are unknown.
    Groups,
}

impl Affected {
    /// Returns the topic to which the part belongs.
    pub fn topic(&self) -> Option<&str> {
        match self {
            Self::Topic(name) | Self::Partition(name, _) => Some(name),
            Self::Group(_) | Self::Groups => None,
        }
    }
}

impl From<&TopicPartition> for Affected {
    fn from(partition: &TopicPartition) -> Self {
        Self::Partition(partition.topic.to_string(), partition.partition.0)
    }
}

/// Affected parts by the message of the failure. A failure that is not listed may concern everything.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct AffectedParts(BTreeMap<String, Vec<Affected>>);

impl AffectedParts {
    pub fn add(&mut self, failure: &Failure, part: Affected) {
        self.0.entry(failure.message.clone()).or_default().push(part);
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the topics that these failures are known to concern.
    pub fn topics_of(&self, failures: &[Failure]) -> BTreeSet<&str> {
        let parts = failures.iter().filter_map(|failure| self.0.get(&failure.message)).flatten();
        parts.filter_map(Affected::topic).collect()
    }

    /// Returns true if the failure with a message may concern a part that passes a test.
    pub fn may_concern(&self, message: &str, test: impl Fn(&Affected) -> bool) -> bool {
        self.0.get(message).is_none_or(|parts| parts.iter().any(test))
    }
}
