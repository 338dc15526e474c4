//! Predicts in a dry run which topics and groups the brokers would deny, from the operations that they report as
//! authorized. In a real run, the response to the request decides, except for offsets that belong together.

use kr_client::admin::AclOperation;
use kr_client::{Attempt, Client, Error, ErrorCode};

/// Objects that would be denied, by name, each with the error of the real run.
pub type Denied = Vec<(String, Result<(), Error>)>;

/// Returns the topics on which this user lacks a right. `verb` describes the change: `delete records of`.
pub async fn topics(client: &Client, names: &[&str], right: AclOperation, verb: &str) -> Denied {
    let allowed = client.topic_operations(names).await;
    let denied = allowed.into_iter().filter(|(_, allowed)| !allowed.allows(right));
    let code = ErrorCode::TOPIC_AUTHORIZATION_FAILED;
    denied
        .map(|(name, _)| (name.clone(), Err(Error::denied(Attempt::on_topic(verb, &name), right, code))))
        .collect()
}

/// Returns the topics that this user may not delete.
pub async fn topic_deletions(client: &Client, names: &[&str]) -> Denied {
    let denied = topics(client, names, AclOperation::Delete, "delete").await;
    // Delete on the cluster allows it too. Brokers do not report that right, but it is part of All.
    let on_cluster = if denied.is_empty() { None } else { client.cluster_operations().await };
    let has_all = on_cluster.is_some_and(|allowed| {
        [AclOperation::Create, AclOperation::Alter, AclOperation::ClusterAction]
            .into_iter()
            .all(|right| allowed.allows(right))
    });
    if has_all { Denied::new() } else { denied }
}

/// Returns the groups on which this user lacks a right. `verb` describes the change: `set the offsets of`.
pub async fn groups(client: &Client, ids: &[String], right: AclOperation, verb: &str) -> Denied {
    let allowed = client.group_operations(ids).await;
    let denied = allowed.into_iter().filter(|(_, allowed)| !allowed.allows(right));
    let code = ErrorCode::GROUP_AUTHORIZATION_FAILED;
    denied
        .map(|(id, _)| (id.clone(), Err(Error::denied(Attempt::on_group(verb, &id), right, code))))
        .collect()
}
