//! Undo of a reset or deletion of committed offsets.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;

use kr_client::admin::{AclOperation, NewOffset, TopicPartition};
use kr_client::undo::OffsetBefore;
use kr_client::{Client, Error};
use kr_collections::CollectMap as _;
use kr_wire::ids::{LeaderEpoch, Offset, PartitionId};

use super::value::RestoredValue;
use crate::denied;
use crate::error::{Kind, OpsError};
use crate::group::changeable::find_changeable_groups;
use crate::report::{Failure, failures};

/// Returns the partition of an offset.
pub fn topic_partition(offset: &OffsetBefore) -> TopicPartition {
    TopicPartition::new(offset.topic.as_str(), PartitionId(offset.partition))
}

/// Offsets to restore, by group.
pub type OffsetsByGroup<'a> = BTreeMap<&'a str, &'a [OffsetBefore]>;

/// Returns the name of an offset. It contains the group only if there are several.
fn name(groups: &OffsetsByGroup<'_>, group: &str, partition: impl Display) -> String {
    if groups.len() > 1 { format!("group \"{group}\" in {partition}") } else { partition.to_string() }
}

/// Compares committed offsets with those to restore.
pub async fn compare(client: &Client, groups: &OffsetsByGroup<'_>) -> Result<Vec<RestoredValue>, OpsError> {
    let ids: Vec<String> = groups.keys().map(|id| (*id).to_owned()).collect();
    let show = |offset: Option<i64>| offset.map_or("nothing".to_owned(), |offset| offset.to_string());
    let mut steps = Vec::new();
    for (group, committed) in client.committed_offsets_of(&ids).await {
        let committed = committed?;
        for offset in groups.get(group.as_str()).copied().unwrap_or_default() {
            let now = committed.get(&topic_partition(offset)).map(|committed| committed.offset.0);
            steps.push(RestoredValue {
                target: name(groups, &group, topic_partition(offset)),
                owner: Some(group.clone()),
                now: show(now),
                then: show(offset.before),
                is_as_left: now == offset.after,
            });
        }
    }
    Ok(steps)
}

/// Returns the failures of groups whose offsets cannot be committed, because they have members or a right is missing.
pub async fn predict_failures(client: &Client, groups: &OffsetsByGroup<'_>) -> Vec<Failure> {
    let verb = "set the offsets of";
    let having = |is_commit: bool| -> Vec<String> {
        let found =
            groups.iter().filter(|(_, offsets)| offsets.iter().any(|o| o.before.is_some() == is_commit));
        found.map(|(id, _)| (*id).to_owned()).collect()
    };
    let (_, mut failed) = find_changeable_groups(client, &having(true), verb, None).await;
    for failure in failed.iter_mut().filter(|failure| failure.kind == Kind::Refused) {
        failure.hint = Some("stop its members first".to_owned());
    }
    failed.extend(failures(denied::groups(client, &having(true), AclOperation::Read, verb).await));
    failed.extend(failures(
        denied::groups(client, &having(false), AclOperation::Delete, "delete offsets of").await,
    ));
    let topics: BTreeSet<&str> =
        groups.values().copied().flatten().map(|offset| offset.topic.as_str()).collect();
    let unreadable =
        failures(denied::topics(client, &Vec::from_iter(topics), AclOperation::Read, verb).await);
    let unreadable: BTreeMap<&str, &Failure> =
        unreadable.iter().map(|failure| (failure.target.as_str(), failure)).collect_map();
    for (group, offsets) in groups {
        failed.extend(offsets.iter().filter_map(|offset| {
            let failure = (*unreadable.get(offset.topic.as_str())?).clone();
            Some(Failure { target: name(groups, group, topic_partition(offset)), ..failure })
        }));
    }
    failed
}

/// Restores the offsets. A failure in one group does not affect the others.
pub async fn apply(client: &Client, groups: &OffsetsByGroup<'_>) -> Vec<Failure> {
    let mut failed = Vec::new();
    for (group, offsets) in groups {
        match restore(client, group, offsets).await {
            Ok(results) => {
                failed.extend(failures(
                    results.into_iter().map(|(partition, result)| (name(groups, group, partition), result)),
                ));
            }
            Err(error) => failed.push(Failure::of(*group, &error)),
        }
    }
    failed
}

/// Commits the previous offsets, and deletes those that did not exist.
async fn restore(
    client: &Client,
    group: &str,
    offsets: &[OffsetBefore],
) -> Result<Vec<(TopicPartition, Result<(), Error>)>, Error> {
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
    Ok(results)
}
