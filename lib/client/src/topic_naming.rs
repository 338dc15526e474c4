//! Chooses how a Fetch or Produce request identifies its topics: all by id, or all by name.
//!
//! The version of the request decides this, so a topic without a known id limits the version.

use std::collections::BTreeMap;
use std::sync::Arc;

use kr_wire::ids::TopicId;
use kr_wire::topic_ref::TopicRef;

use crate::admin::wire_text;
use crate::cluster_view::ClusterView;

/// First version of Fetch and of Produce that identifies topics by id.
const BY_ID: i16 = 13;

/// Version of a request, with the ids of its topics.
pub(crate) struct TopicNaming {
    pub version: i16,
    /// Empty if the version identifies topics by name.
    ids: BTreeMap<Arc<str>, TopicId>,
}

impl TopicNaming {
    /// Chooses `max_version`, or the last version with names if the id of a topic is unknown.
    pub fn choose<'a>(
        view: &ClusterView,
        max_version: i16,
        topics: impl Iterator<Item = &'a Arc<str>>,
    ) -> Self {
        let by_name = |version| Self { version, ids: BTreeMap::new() };
        if max_version < BY_ID {
            return by_name(max_version);
        }

        let mut ids = BTreeMap::new();
        for name in topics {
            let Some(id) = view.topic(name).and_then(|topic| topic.id) else { return by_name(BY_ID - 1) };
            ids.insert(Arc::clone(name), id);
        }
        Self { version: max_version, ids }
    }

    /// Returns the id or the name of a topic, as the version requires.
    pub fn reference(&self, topic: &str) -> TopicRef {
        match self.ids.get(topic) {
            Some(id) => TopicRef::Id(*id),
            None => TopicRef::Name(wire_text(topic)),
        }
    }
}
