//! Checks of a dry run that need no server. They stand in for its validation, and reject only what every server would.

use std::fmt::Display;

use kr_client::Client;
use kr_client::admin::NewTopic;
use kr_kafka::rules::Rule;
use kr_kafka::topic_name;
use kr_text::count::counted;
use kr_wire::ids::NodeId;

use super::{Sent, Target};
use crate::change::{Change, Intent};
use crate::manifest::check::{SettingMistake, config_mistake, quota_mistake};
use crate::report::Failure;

/// Checks all steps, and returns their failures.
pub async fn check_offline(client: &Client, intent: &Intent) -> Sent {
    let mut sent = Sent { steps: intent.changes.len(), ..Sent::default() };
    for change in &intent.changes {
        if let Change::SetConfigs(changes, name) = change {
            for change in changes {
                let setting = change.topic_key().zip(change.own_after.as_ref());
                if let Some(mistake) = setting.and_then(|(key, value)| config_mistake(key, value)) {
                    let failure = rejection(name(&change.target), &change.key, &change.target, mistake);
                    sent.add_failure(Target::Configs(change.target.clone()), failure);
                }
            }
        } else if let Change::SetQuotas(edits) = change {
            for (entity, key) in edits.iter().filter(|edit| edit.after().is_some()).map(|edit| edit.key()) {
                if let Some(mistake) = quota_mistake(key) {
                    sent.add_failure(
                        Target::Quota(entity.clone()),
                        rejection(entity.to_string(), key, entity, mistake),
                    );
                }
            }
        } else if let Change::CreateTopics(topics) = change {
            let brokers = brokers(client).await;
            for topic in topics {
                if let Some(failure) = check_new_topic(topic, brokers.as_deref()) {
                    sent.add_failure(Target::Topic(topic.name.clone()), failure);
                }
            }
        }
    }
    sent
}

fn rejection(
    name: String,
    key: &str,
    owner: &dyn Display,
    SettingMistake { problem, hint }: SettingMistake,
) -> Failure {
    Failure {
        hint,
        ..Failure::new("INVALID_CONFIG", name, format!("cannot set {key} of {owner}: {problem}"))
    }
}

/// Returns the brokers that can get replicas, if the server places them as Apache Kafka does.
async fn brokers(client: &Client) -> Option<Vec<NodeId>> {
    let is_like_kafka = client.profile().await.follows(Rule::HonoursValidateOnly);
    let cluster = client.describe_cluster().await.ok().filter(|_| is_like_kafka)?;
    Some(cluster.brokers.iter().map(|broker| broker.id).collect())
}

fn check_new_topic(topic: &NewTopic, brokers: Option<&[NodeId]>) -> Option<Failure> {
    let name = &topic.name;
    let failure =
        |id, problem: String| Failure::new(id, name, format!("cannot create topic \"{name}\": {problem}"));
    if let Err(illegal) = topic_name::check(name) {
        return Some(failure("INVALID_TOPIC_EXCEPTION", illegal.to_string()));
    }
    for (key, value) in &topic.configs {
        if let Some(mistake) = config_mistake(key, value) {
            return Some(rejection(name.clone(), key, &format!("topic \"{name}\""), mistake));
        }
    }

    let brokers = brokers?;
    if let Some(id) = topic.assignments.iter().flatten().find(|id| !brokers.contains(id)) {
        return Some(failure("INVALID_REPLICA_ASSIGNMENT", format!("the cluster has no broker {id}")));
    }
    let factor =
        topic.replication_factor.filter(|factor| usize::from(factor.unsigned_abs()) > brokers.len())?;
    let problem =
        format!("it needs {factor} replicas, but the cluster has {}", counted(brokers.len(), "broker"));
    Some(failure("INVALID_REPLICATION_FACTOR", problem))
}
