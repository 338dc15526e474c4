//! Selects and requests the topics that a comparison with cluster files needs.
//!
//! Kafka describes either named topics or all of them, and the latter is slow on a large cluster.

use std::collections::BTreeSet;

use kr_client::admin::NameScope;
use kr_client::cluster_view::Topic;
use kr_client::{Client, Error};
use kr_kafka::topic_name;

use crate::manifest::{Manifest, Section};

/// Maximum number of topics that are requested by name. It bounds the size of the request.
const NAMED_MAX: usize = 1_000;

/// Topics to request.
pub(crate) enum TopicQuery {
    /// All topics that this user may describe.
    All,
    /// The topics in `names`. If one in `may_collide` does not exist, all are needed to check that it can be created.
    Named { names: BTreeSet<String>, may_collide: Vec<String> },
}

impl TopicQuery {
    /// Selects the topics that are needed to plan the changes for a manifest.
    pub(crate) fn for_planning(wanted: &Manifest) -> Self {
        // The plan warns of an exception that matches no topic of the whole cluster.
        if wanted.scope.excepted.get(&Section::Topics).is_some_and(|exceptions| !exceptions.is_empty()) {
            return Self::All;
        }

        let mut names = declared_names(wanted);
        let ignore_case = false;
        let may_collide =
            names.iter().filter(|name| topic_name::may_collide(name, ignore_case)).cloned().collect();
        for scope in wanted.scope.topic_names() {
            let NameScope::Exact(name) = scope else { return Self::All };
            if topic_name::check(&name).is_ok() {
                names.insert(name);
            }
        }
        Self::Named { names, may_collide }
    }

    /// Selects only the topics that a manifest declares.
    pub(crate) fn for_declared(wanted: &Manifest) -> Self {
        Self::Named { names: declared_names(wanted), may_collide: Vec::new() }
    }

    /// Returns the visible topics. After a request by name, it also returns the names that this user may not describe.
    pub(crate) async fn read(
        &self,
        client: &Client,
    ) -> Result<(Vec<Topic>, Option<BTreeSet<String>>), Error> {
        match self {
            // A request without names succeeds even on a node that cannot list topics.
            Self::Named { names, may_collide } if (1..=NAMED_MAX).contains(&names.len()) => {
                let names: Vec<&str> = names.iter().map(String::as_str).collect();
                let (mut topics, hidden) = client.visible_topics_among(&names).await?;

                let is_new =
                    |name: &String| !hidden.contains(name) && topics.iter().all(|topic| topic.name != *name);
                if may_collide.iter().any(is_new) {
                    topics = client.visible_topics().await?;
                }
                Ok((topics, Some(hidden)))
            }
            _ => Ok((client.visible_topics().await?, None)),
        }
    }
}

fn declared_names(wanted: &Manifest) -> BTreeSet<String> {
    wanted.topics.iter().flat_map(|topics| topics.keys().cloned()).collect()
}
