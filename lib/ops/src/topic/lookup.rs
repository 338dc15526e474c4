//! Tells topics that do not exist from those that cannot be described.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::{Listing, NewTopic, TopicPartition};
use kr_client::cluster_view::Topic;
use kr_client::{Client, Error, ErrorCode, Route};
use kr_kafka::profile::MetadataStore;
use kr_kafka::topic_name;

use crate::error::{Kind, OpsError, SLOW_OR_BROKEN};
use crate::report::Failure;

/// Returns true if the error means that the topic does not exist.
pub fn is_unknown(error: &Error) -> bool {
    matches!(error.code(), Some(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION | ErrorCode::UNKNOWN_TOPIC_ID))
}

/// Returns the topics that exist. A topic that this user may not describe is an error, because it may exist.
pub async fn existing_topics(client: &Client, names: &[&str]) -> Result<BTreeMap<String, Topic>, OpsError> {
    let described = client.describe_topics(names).await?.into_iter();
    let existing = described.filter(|(_, topic)| !topic.as_ref().is_err_and(is_unknown));
    existing.map(|(name, topic)| Ok((name, topic?))).collect()
}

/// Returns a failure for each topic of a filter that does not exist. Topics with `matched` partitions are not checked, because
/// committed offsets can outlive their topic. The client records a hidden topic as a gap.
pub async fn missing_topics<'a>(
    client: &Client,
    filter: &[&str],
    matched: impl IntoIterator<Item = &'a TopicPartition>,
) -> Result<Vec<Failure>, OpsError> {
    let mut unmatched: BTreeSet<&str> = filter.iter().copied().collect();
    for partition in matched {
        unmatched.remove(&*partition.topic);
    }
    if unmatched.is_empty() {
        return Ok(Vec::new());
    }

    let described = client.describe_topics(&Vec::from_iter(unmatched)).await?;
    client.note_denials(Listing::CommittedOffsets.name(), described.iter().map(|(_, topic)| topic));
    Ok(described
        .into_iter()
        .filter_map(|(name, topic)| Some(Failure::of(name, &topic.err().filter(is_unknown)?)))
        .collect())
}

/// Checks the unknown topics among these results again, and replaces those that exist. Fails if the brokers are known to be
/// behind, because outdated metadata does not prove absence.
pub async fn confirm_absence(
    client: &Client,
    found: &mut [(String, Result<Topic, Error>)],
) -> Result<(), OpsError> {
    let unknown = found
        .iter()
        .filter(|(name, topic)| topic.as_ref().is_err_and(is_unknown) && topic_name::check(name).is_ok());
    let unknown: Vec<String> = unknown.map(|(name, _)| name.clone()).collect();
    let Some(first) = unknown.first() else { return Ok(()) };

    if client.outdated().is_none() {
        client.catch_up_to_change(&[]).await;
    }
    if let Some(outdated) = client.outdated() {
        return Err(unconfirmed(first, &outdated.to_string()));
    }

    let doubtful = ask_controller(client, unknown).await?;
    if doubtful.is_empty() {
        return Ok(());
    }

    let names: Vec<&str> = doubtful.iter().map(String::as_str).collect();
    let mut described = BTreeMap::from_iter(client.describe_topics(&names).await?);
    for (name, topic) in found {
        // A topic that was selected by its id is listed under that id, which is not its name.
        let is_named = topic.as_ref().is_err_and(|error| error.code() != Some(ErrorCode::UNKNOWN_TOPIC_ID));
        if is_named && let Some(current) = described.remove(name.as_str()) {
            *topic = current;
        }
    }
    Ok(())
}

/// Returns the topics that may exist. Only the validation of a creation asks the controller for a name. If the name is taken,
/// the client waits until its broker shows the topic.
async fn ask_controller(client: &Client, names: Vec<String>) -> Result<Vec<String>, OpsError> {
    // With ZooKeeper, the name of a deleted topic stays taken for a while.
    if client.node_versions(Route::Any).await?.profile().store != MetadataStore::KRaft {
        return Ok(Vec::new());
    }

    let probes: Vec<_> =
        names.iter().map(|name| NewTopic { name: name.clone(), ..NewTopic::default() }).collect();
    let validate_only = true;
    let Ok(results) = client.without_gaps(client.create_topics(&probes, validate_only)).await else {
        return Ok(names);
    };

    let mut doubtful = Vec::new();
    for (name, result) in results {
        match result {
            Ok(_) => {}
            Err(Error::TakenButUnlisted { .. }) => {
                return Err(unconfirmed(&name, "the controller knows it, but the broker does not"));
            }
            Err(_) => doubtful.push(name),
        }
    }
    Ok(doubtful)
}

fn unconfirmed(topic: &str, reason: &str) -> OpsError {
    let message = format!("cannot read the current state of topic \"{topic}\": {reason}");
    OpsError::new(Kind::Unreachable, message).hint(SLOW_OR_BROKEN)
}
