//! Tells topics that do not exist from those that cannot be described.

use std::collections::BTreeMap;

use kr_client::cluster_view::Topic;
use kr_client::{Client, Error, ErrorCode};

use crate::error::OpsError;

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
