//! Checks that a log that was found at startup belongs to a replica of this broker.
//!
//! The metadata must be current. Older metadata does not know the newest topics, and would take their logs for leftovers.

use std::fmt;

use kr_metadata::Image;
use kr_wire::ids::{NodeId, TopicId};

use super::checkpoints::LogName;
use super::found::StoredId;

/// Reason why a broker has no use for a log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Leftover {
    TopicDeleted(TopicId),
    Unassigned,
    /// The node crashed after it had moved the log, and before it deleted the original.
    Duplicate,
    UnknownTopic,
}

impl fmt::Display for Leftover {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::TopicDeleted(id) => write!(f, "the topic with id {id} no longer exists"),
            Self::Unassigned => f.write_str("the partition is no longer assigned to this broker"),
            Self::Duplicate => f.write_str("another log directory has this partition"),
            Self::UnknownTopic => f.write_str("it has no valid topic id"),
        }
    }
}

/// Facts against which the logs are checked.
pub(super) struct LeftoverCheck<'a> {
    pub(super) image: &'a Image,
    pub(super) broker: NodeId,
    pub(super) was_shutdown_clean: bool,
}

impl LeftoverCheck<'_> {
    /// Returns `None` if the broker must open the log.
    pub(super) fn check(&self, (topic_name, index): &LogName, stored: StoredId) -> Option<Leftover> {
        let topic = self.image.topic_by_name(topic_name);
        let partition = topic.and_then(|topic| topic.partitions.get(index));
        let is_assigned = partition.is_some_and(|partition| partition.replicas.contains(&self.broker));

        match stored {
            StoredId::Known(id) if topic.is_some_and(|topic| topic.id == id) => {
                (!is_assigned).then_some(Leftover::Unassigned)
            }
            StoredId::Known(id) if self.image.topic(id).is_none() => Some(Leftover::TopicDeleted(id)),
            // Opening the log reports the damage.
            StoredId::Corrupt if is_assigned => None,
            // No power failure has removed the file, so the log is as the broker left it.
            StoredId::Missing if is_assigned && self.was_shutdown_clean => None,
            // The id of a topic with another name is that of a copy, which a user has made.
            StoredId::Known(_) | StoredId::Missing | StoredId::Corrupt => Some(Leftover::UnknownTopic),
        }
    }
}
