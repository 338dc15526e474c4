//! Undo of a reset or deletion of committed offsets.

use std::collections::BTreeMap;

use kr_client::admin::{NewOffset, TopicPartition};
use kr_client::undo::OffsetBefore;
use kr_wire::ids::{LeaderEpoch, Offset, PartitionId};

use super::undo_plan::RestoredValue;
use crate::commands::prelude::*;

fn topic_partition(offset: &OffsetBefore) -> TopicPartition {
    TopicPartition::new(offset.topic.as_str(), PartitionId(offset.partition))
}

/// Compares committed offsets with those to restore.
pub async fn compare_offsets(
    client: &Client,
    group: &str,
    offsets: &[OffsetBefore],
) -> Result<Vec<RestoredValue>, CliError> {
    let committed = client.committed_offsets(group).await?;
    let show = |offset: Option<i64>| offset.map_or("nothing".to_owned(), |offset| offset.to_string());
    let step = |offset: &OffsetBefore| {
        let now = committed.get(&topic_partition(offset)).map(|committed| committed.offset.0);
        RestoredValue {
            target: topic_partition(offset).to_string(),
            now: show(now),
            then: show(offset.before),
            is_as_left: now == offset.after,
        }
    };
    Ok(offsets.iter().map(step).collect())
}

/// Commits the previous offsets, and deletes those that did not exist.
pub async fn apply(client: &Client, group: &str, offsets: &[OffsetBefore]) -> Result<Vec<Failure>, CliError> {
    let mut commits: BTreeMap<TopicPartition, NewOffset> = BTreeMap::new();
    let mut deletions = Vec::new();
    for offset in offsets {
        match offset.before {
            Some(before) => {
                let new = NewOffset {
                    offset: Offset(before),
                    leader_epoch: offset.leader_epoch.map(LeaderEpoch),
                    metadata: offset.metadata.clone().unwrap_or_default(),
                };
                commits.insert(topic_partition(offset), new);
            }
            None => deletions.push(topic_partition(offset)),
        }
    }
    let mut results = Vec::new();
    if !commits.is_empty() {
        results.extend(client.set_group_offsets(group, &commits).await?);
    }
    if !deletions.is_empty() {
        results.extend(client.delete_group_offsets(group, &deletions).await?);
    }
    Ok(failures(results))
}

/// Compares the committed offsets of several groups with those to restore.
pub async fn compare_all_offsets(
    client: &Client,
    groups: &BTreeMap<String, Vec<OffsetBefore>>,
) -> Result<Vec<RestoredValue>, CliError> {
    let mut steps = Vec::new();
    for (group, offsets) in groups {
        let of_group = compare_offsets(client, group, offsets).await?.into_iter();
        steps.extend(
            of_group.map(|step| RestoredValue {
                target: format!("group \"{group}\" in {}", step.target),
                ..step
            }),
        );
    }
    Ok(steps)
}

/// Restores the offsets of several groups. A failure in one group does not affect the others.
pub async fn apply_to_all(
    client: &Client,
    groups: &BTreeMap<String, Vec<OffsetBefore>>,
) -> Result<Vec<Failure>, CliError> {
    let mut failed = Vec::new();
    for (group, offsets) in groups {
        match apply(client, group, offsets).await {
            Ok(failures) => failed.extend(failures),
            Err(error) => {
                failed.push(Failure { kind: error.kind, ..Failure::new("FAILED", group, error.message) });
            }
        }
    }
    Ok(failed)
}
