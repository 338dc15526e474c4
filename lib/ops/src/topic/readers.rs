//! Finds the groups that consume topics: they have committed offsets for them, or members that read them.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::{ConsumedPartitions, GroupListing};
use kr_client::{Client, Error};

/// Group that consumes at least one of the topics.
#[derive(Clone, Debug)]
pub struct Reader {
    /// Group as listed by its coordinator.
    pub group: GroupListing,
    /// Partitions of the topics that the group consumes.
    pub consumed: ConsumedPartitions,
}

impl Reader {
    /// Returns the topics that the group consumes.
    pub fn topics(&self) -> BTreeSet<&str> {
        self.consumed.keys().map(|partition| &*partition.topic).collect()
    }
}

/// Returns all groups that consume these topics, sorted by id, and the failed requests by broker or group.
pub async fn readers(client: &Client, topics: &[&str]) -> Result<(Vec<Reader>, Vec<(String, Error)>), Error> {
    let (groups, unasked) = client.list_groups().await?;
    let mut failed: Vec<(String, Error)> =
        unasked.into_iter().map(|(broker, error)| (format!("broker {broker}"), error)).collect();
    let subscriptions = client.subscriptions(&groups).await;
    let mut consumed = client.consumed_partitions(&subscriptions, Some(topics)).await?;
    let mut readers = Vec::new();
    for group in groups {
        match consumed.remove(&group.id) {
            Some(Ok(consumed)) if !consumed.is_empty() => readers.push(Reader { group, consumed }),
            Some(Err(error)) => failed.push((group.id, error)),
            _ => {}
        }
    }
    Ok((readers, failed))
}

/// Returns the ids of the groups that read each topic.
pub(super) fn groups_by_topic(readers: &[Reader]) -> BTreeMap<&str, Vec<String>> {
    let mut groups: BTreeMap<&str, Vec<String>> = BTreeMap::new();
    for reader in readers {
        for topic in reader.topics() {
            groups.entry(topic).or_default().push(reader.group.id.clone());
        }
    }
    groups
}
