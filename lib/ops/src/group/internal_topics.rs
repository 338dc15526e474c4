//! Finds the changelog and repartition topics of a Kafka Streams application.
//!
//! As in Kafka's tools, such a topic has a name that Kafka Streams derives from the application id, and is not a source
//! topic. The application id is also the group id. Only groups with the streams protocol (KIP-1071) report their topology.

use std::collections::BTreeMap;

use kr_client::admin::{GroupDescription, NameScope, Subtopology};
use kr_client::{Client, ErrorCode};
use kr_maps::CollectMap;

use crate::error::OpsError;
use crate::topic::internal::{STREAMS, application_of};

/// Existing topics with the names of a group's internal topics.
#[derive(Debug)]
pub struct InternalTopics {
    /// Topics that belong to the group.
    pub own: Vec<String>,
    /// Topics whose names also fit another group, with that group.
    pub ambiguous: BTreeMap<String, String>,
}

/// Returns the existing internal topics of a group.
pub async fn internal_topics(client: &Client, group: &str) -> Result<InternalTopics, OpsError> {
    let reported = match client.describe_group(group).await {
        Ok(GroupDescription { topology, .. }) => topology,
        // The offsets may have expired while the topics still exist.
        Err(error) if error.code() == Some(ErrorCode::GROUP_ID_NOT_FOUND) => None,
        Err(error) => return Err(error.into()),
    };
    let prefix = format!("{group}-");
    let scopes = [NameScope::Prefix(prefix.clone())];
    let mut topics: Vec<_> =
        client.list_topics_for(&scopes).await?.into_iter().map(|topic| topic.name).collect();
    topics.retain(|name| has_internal_name(group, name));

    if let Some(topology) = reported {
        topics.retain(|name| is_created_by(&topology.subtopologies, name));
        return Ok(InternalTopics { own: topics, ambiguous: BTreeMap::new() });
    }

    // An application commits offsets for its source topics, but never for a changelog of its own.
    let offsets = client.committed_offsets(group).await?;
    let is_source =
        |name: &str| name.ends_with("-changelog") && offsets.keys().any(|read| &*read.topic == name);
    topics.retain(|name| !is_source(name));

    // The topics of an application `shop-v2` look like those of `shop`.
    let (mut others, _) = client.list_groups_for(&scopes).await?;
    others.retain(|other| other.id.starts_with(&prefix));
    let other_owner = |name: &String| {
        let other = others.iter().find(|other| has_internal_name(&other.id, name))?;
        Some((name.clone(), other.id.clone()))
    };
    let ambiguous: BTreeMap<String, String> = topics.iter().filter_map(other_owner).collect_map();
    topics.retain(|name| !ambiguous.contains_key(name));
    Ok(InternalTopics { own: topics, ambiguous })
}

/// Returns true if the topology has the topic as a changelog or repartition topic, and not as a source topic. With
/// `topology.optimization`, the source topic of a table is also its changelog.
fn is_created_by(topology: &[Subtopology], topic: &str) -> bool {
    let has = |topics: &[String]| topics.iter().any(|name| name == topic);
    let is_source = topology.iter().any(|part| has(&part.source_topics));
    !is_source
        && topology.iter().any(|part| has(&part.changelog_topics) || has(&part.repartition_source_topics))
}

/// Returns true if the name consists of the application id and a suffix that Kafka Streams uses.
fn has_internal_name(application: &str, topic: &str) -> bool {
    let rest = topic.strip_prefix(application).and_then(|rest| rest.strip_prefix('-'));
    rest.and_then(application_of) == Some(STREAMS)
}

#[cfg(test)]
mod tests {
    use super::has_internal_name;

    #[test]
    fn internal_topics_are_recognized_by_their_names() {
        for name in [
            "app-counts-changelog",
            "app-KSTREAM-MAP-0000000004-repartition",
            "app-KTABLE-FK-JOIN-SUBSCRIPTION-REGISTRATION-0000000012-topic",
        ] {
            assert!(has_internal_name("app", name), "{name}");
        }
        for name in ["app-orders", "app2-counts-changelog", "counts-changelog", "app-topic", "app-x-topic"] {
            assert!(!has_internal_name("app", name), "{name}");
        }
    }
}
