//! Finds the changelog and repartition topics of a Kafka Streams application.
//!
//! Groups with the streams protocol (KIP-1071) report their internal topics. For classic groups, they are recognized by
//! their names, which Kafka Streams derives from the application id. This is also the group id.

use std::collections::BTreeSet;

use kr_client::admin::{GroupDescription, NameScope, Subtopology};
use kr_client::{Client, ErrorCode};

use crate::error::OpsError;
use crate::topic::internal::{STREAMS, application_of};

/// Returns the existing internal topics of a group.
pub async fn internal_topics(client: &Client, group: &str) -> Result<Vec<String>, OpsError> {
    let reported = match client.describe_group(group).await {
        Ok(GroupDescription { topology, .. }) => topology,
        // The offsets may have expired while the topics still exist.
        Err(error) if error.code() == Some(ErrorCode::GROUP_ID_NOT_FOUND) => None,
        Err(error) => return Err(error.into()),
    };
    let made =
        |part: &Subtopology| [part.changelog_topics.clone(), part.repartition_source_topics.clone()].concat();
    let reported: Option<BTreeSet<String>> =
        reported.map(|topology| topology.subtopologies.iter().flat_map(made).collect());
    // The topics of an application `shop-v2` look like those of `shop`.
    let prefix = format!("{group}-");
    let scopes = [NameScope::Prefix(prefix.clone())];
    let (mut others, _) = client.list_groups_for(&scopes).await?;
    others.retain(|other| other.id.starts_with(&prefix));
    let is_internal = |name: &str| match &reported {
        Some(reported) => reported.contains(name),
        None => {
            has_internal_name(group, name) && !others.iter().any(|other| has_internal_name(&other.id, name))
        }
    };
    let topics = client.list_topics_for(&scopes).await?.into_iter().map(|topic| topic.name);
    Ok(topics.filter(|name| is_internal(name)).collect())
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
