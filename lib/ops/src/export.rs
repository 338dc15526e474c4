//! Reads the objects in a scope as a cluster file.
//!
//! A section that is incomplete gets no scope, so that applying the file never prunes what its author could not see.

use std::collections::BTreeSet;

use kr_client::Client;
use kr_client::admin::Listing;
use kr_client::admin::ReplicationFactor;
use kr_kafka::topic_name::{REMOTE_LOG_METADATA, is_internal, system_owner};
use kr_text::count::counted;

use crate::acl::is_ineffective_grant;
use crate::cluster_state::ClusterRead;
use crate::error::Kind;
use crate::manifest::config_value::is_throttle;
use crate::manifest::{Manifest, Object, Scope, Section};
use crate::report::Failure;
use crate::topic::internal::{STREAMS, application_of, has_evidence_of_application};
use crate::topic_query::TopicQuery;

/// Content of a cluster for a file.
#[derive(Debug, Default)]
pub struct Export {
    /// Objects with their scope.
    pub manifest: Manifest,
    /// Descriptions of what is missing, for the head of the file.
    pub comments: Vec<String>,
    /// Internal topics of applications that the exceptions of the scope leave out.
    pub excepted_topics: Vec<String>,
    /// Topics that are left out because the schema registry, a provider or a tool reserves their names.
    pub reserved_topics: Vec<String>,
    /// Topics whose partitions differ in their number of replicas. The file has no replication factor for them.
    pub mixed_topics: Vec<(String, ReplicationFactor)>,
    /// Parts that could not be read.
    pub failures: Vec<Failure>,
}

/// Reads the objects in a scope, with comments for the file about what is missing in it. A denial of the `optional` section
/// is no failure.
pub async fn read(client: &Client, scope: Scope, optional: Option<Section>) -> Export {
    let sections: Vec<Section> = scope.included.keys().copied().collect();
    // These topics are excepted only because their names look like those of internal ones, so they are exported too.
    let lookalikes = lookalikes(client, &scope).await;
    let is_exported = |object: &Object| scope.manages(object) || lookalikes.contains(object);
    let needs_configs = |name: &str| is_exported(&Object::Topic(name.to_owned()));
    let ClusterRead { mut content, mut failures, unsupported, .. } =
        ClusterRead::of(client, &sections, &TopicQuery::All, needs_configs, None).await;

    let is_left_out = |topic: &Object| scope.excepts(topic) && !lookalikes.contains(topic);
    let included = content.objects(Section::Topics).into_iter().filter(|topic| scope.includes(topic));
    let (reserved, others): (Vec<_>, Vec<_>) =
        included.partition(|topic| system_owner(&topic.name()).is_some());
    let excepted_topics: Vec<String> =
        others.into_iter().filter(is_left_out).map(|topic| topic.name()).collect();
    let is_of_kafka = |name: &str| is_internal(name) || name == REMOTE_LOG_METADATA;
    let reserved_topics: Vec<String> =
        reserved.iter().map(Object::name).filter(|name| !is_of_kafka(name)).collect();
    content.retain(is_exported);
    let mixed_topics = mixed_topics(&content);
    remove_assignments_and_throttles(&mut content);
    content.scope = scope;

    let ineffective = content.acls.iter_mut().flat_map(|acls| acls.extract_if(.., is_ineffective_grant));
    let mut comments = Vec::from_iter(
        ineffective.map(|acl| format!("The ACL '{acl}' is left out, because it does not match as intended.")),
    );
    for (section, failure) in unsupported.iter().chain(&failures) {
        if !content.has(*section) {
            comments.push(format!("The section {} is missing: {}", section.name(), failure.message));
        }
    }

    failures.retain(|(section, failure)| Some(*section) != optional || failure.kind != Kind::Denied);

    // A missing or incomplete section loses its scope, so that the file never prunes what could not be read.
    for section in sections {
        if !content.has(section) {
            content.remove(section);
        }
    }
    if content.has(Section::Topics)
        && let Some(reason) = why_topics_may_be_missing(client, &content.scope).await
    {
        comments.push(format!("Topics have no scope, because {reason}"));
        content.scope.included.remove(&Section::Topics);
    }

    comments.extend(describe_omissions(&content));
    comments.extend(
        reserved_topics.iter().map(|name| format!("Topic {name} is left out, because its name is reserved.")),
    );
    comments.extend(mixed_topics.iter().map(|(name, factor)| {
        format!("Topic {name} has no replication_factor, because its partitions have {factor} replicas.")
    }));
    Export {
        manifest: content,
        comments,
        excepted_topics,
        reserved_topics,
        mixed_topics,
        failures: failures.into_iter().map(|(_, failure)| failure).collect(),
    }
}

async fn why_topics_may_be_missing(client: &Client, scope: &Scope) -> Option<String> {
    match client.hidden_within(Listing::Topics, &scope.topic_names()).await {
        Some(hidden) => Some(hidden.to_string()),
        None => {
            client.are_acls_hidden().then(|| "an ACL that this user cannot read could hide one".to_owned())
        }
    }
}

fn mixed_topics(content: &Manifest) -> Vec<(String, ReplicationFactor)> {
    let topics = content.topics.iter().flatten();
    let factors = topics
        .map(|(name, topic)| (name, ReplicationFactor::from_counts(topic.assignment.iter().map(Vec::len))));
    factors.filter(|(_, factor)| factor.is_mixed()).map(|(name, factor)| (name.clone(), factor)).collect()
}

fn remove_assignments_and_throttles(content: &mut Manifest) {
    for topic in content.topics.iter_mut().flat_map(|topics| topics.values_mut()) {
        topic.assignment.clear();
        if let Some(configs) = &mut topic.configs {
            configs.retain(|key, _| !is_throttle(key));
        }
    }
}

/// Describes what the exported sections lack: configs that could not be read, excepted topics, and passwords.
fn describe_omissions(content: &Manifest) -> Vec<String> {
    let mut comments = Vec::new();
    let topics = content.topics.iter().flat_map(|topics| topics.values());
    let without_configs = topics.filter(|topic| topic.configs.is_none()).count();
    if without_configs > 0 {
        comments.push(format!("The configs of {} could not be read.", counted(without_configs, "topic")));
    }

    if content.scope.excepted.contains_key(&Section::Topics) {
        comments
            .push("The exceptions are the internal topics of applications such as Kafka Streams.".to_owned());
    }
    if content.users.as_ref().is_some_and(|users| !users.is_empty()) {
        comments
            .push("Passwords cannot be exported. A new user gets the one in $KR_PASSWORD_<NAME>.".to_owned());
    }
    comments
}

/// Returns the excepted topics that only have the names of internal ones. They are exported, but never pruned.
async fn lookalikes(client: &Client, scope: &Scope) -> BTreeSet<Object> {
    if !scope.excepted.contains_key(&Section::Topics) {
        return BTreeSet::new();
    }
    // The export lists the topics again, and reports a failure then.
    let listed = client.visible_topics().await.unwrap_or_default().into_iter().map(|topic| topic.name);
    let topics: Vec<String> = listed.filter(|name| application_of(name).is_some()).collect();
    let mut groups = Vec::new();
    if topics.iter().any(|name| application_of(name) == Some(STREAMS)) {
        // Hidden groups leave no gap: their topics are exported.
        groups.extend(client.visible_groups().await.unwrap_or_default().0.into_iter().map(|group| group.id));
    }
    let unproven = topics.iter().filter(|name| !has_evidence_of_application(name, &topics, &groups));
    unproven.cloned().map(Object::Topic).filter(|topic| scope.includes(topic)).collect()
}
