//! Names the groups whose waits a command cannot judge.

use std::collections::BTreeMap;
use std::sync::Arc;

use kr_client::admin::TopicPartition;
use kr_text::count::counted;

use super::GroupSummary;

/// Number of groups whose names fit in one line.
const NAMED_MAX: usize = 2;

/// Groups that may be late although a command has no alarm, each with one affected partition.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct UnclearWaits(BTreeMap<Arc<str>, TopicPartition>);

impl UnclearWaits {
    /// Selects the groups with an unclear wait.
    pub fn from_groups<'a>(groups: impl IntoIterator<Item = &'a Arc<GroupSummary>>) -> Self {
        Self(
            groups
                .into_iter()
                .filter_map(|group| Some((Arc::clone(&group.id), group.unclear_wait.clone()?)))
                .collect(),
        )
    }

    /// Returns true if there is no such group.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns `group billing` or `3 groups`, if there are any.
    pub fn subject(&self) -> Option<String> {
        let first = self.0.keys().next()?;
        Some(if self.0.len() == 1 { format!("group {first}") } else { counted(self.0.len(), "group") })
    }

    /// Returns a sentence for each group.
    pub fn describe_each(&self) -> impl Iterator<Item = String> {
        self.0.iter().map(|(id, partition)| describe(id, partition))
    }

    /// Returns one sentence for all groups, if there are any.
    pub fn describe(&self) -> Option<String> {
        let named: Vec<&str> = self.0.keys().take(NAMED_MAX).map(|id| &**id).collect();
        let names = match self.0.len() {
            0 | 1 => return self.describe_each().next(),
            NAMED_MAX => named.join(" and "),
            count => format!("{} and {} more", named.join(", "), count - NAMED_MAX),
        };
        Some(format!("one look cannot tell whether groups {names} are late"))
    }
}

pub(crate) fn describe(group: &str, partition: &TopicPartition) -> String {
    format!("one look cannot tell whether group {group} is late in {partition}")
}
