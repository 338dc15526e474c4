//! Share groups by the topics for which they have state, so that the deletion of a topic need not read each group.
//!
//! The index follows from the groups, and is not recorded.

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::group::any_group::Group;

/// Pairs of a topic name and the id of a share group.
#[derive(Debug, Default)]
pub(crate) struct ShareTopicIndex(BTreeSet<(Arc<str>, Arc<str>)>);

impl ShareTopicIndex {
    /// Adds the topics of a group, if it is a share group.
    pub(crate) fn add(&mut self, id: &str, group: Option<&Group>) {
        self.0.extend(entries(id, group));
    }

    /// Removes the topics of a group, if it is a share group.
    pub(crate) fn remove(&mut self, id: &str, group: Option<&Group>) {
        for entry in entries(id, group) {
            self.0.remove(&entry);
        }
    }

    /// Returns the ids of the groups that have state for a topic.
    pub(crate) fn groups_of_topic<'a>(&'a self, topic: &'a str) -> impl Iterator<Item = &'a Arc<str>> {
        let from_topic = self.0.range((Arc::from(topic), Arc::from(""))..);
        from_topic.take_while(move |(other, _)| &**other == topic).map(|(_, group)| group)
    }
}

fn entries(id: &str, group: Option<&Group>) -> Vec<(Arc<str>, Arc<str>)> {
    let Some(Group::Share(group)) = group else { return Vec::new() };
    let id: Arc<str> = id.into();
    group.protocol_state.state.names().map(|topic| (topic.into(), Arc::clone(&id))).collect()
}
