//! Commits and deletes the offsets of groups, and reads the committed ones back.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::{GroupType, NewOffset, TopicPartition};
use kr_client::safety::Operation;
use kr_client::{Client, Error, ErrorCode};
use kr_maps::CollectMap;

use super::{Sent, Target, undo};
use crate::change::GroupOffsets;
use crate::observer::{Observer, UndoEvent};
use crate::report::Failure;

/// Errors of a commit for a group that has members.
const ACTIVE: [ErrorCode; 5] = [
    ErrorCode::UNKNOWN_MEMBER_ID,
    ErrorCode::STALE_MEMBER_EPOCH,
    ErrorCode::ILLEGAL_GENERATION,
    ErrorCode::NON_EMPTY_GROUP,
    ErrorCode::REBALANCE_IN_PROGRESS,
];

/// Changes the offsets. A failure in one group does not affect the others.
pub async fn send(client: &Client, groups: &[GroupOffsets], sent: &mut Sent, observer: &mut dyn Observer) {
    for group in groups {
        // Before Kafka 2.4, offsets cannot be deleted. The group must not be left half changed.
        let deletes =
            group.group_type != GroupType::Share && group.offsets.iter().any(|edit| edit.after.is_none());
        if deletes && let Err(error) = client.check_operations(&[Operation::GROUP_OFFSETS_DELETE]).await {
            sent.fail(Target::Group(group.group.clone()), group.group.clone(), &error);
            continue;
        }

        observer.record(UndoEvent::Started(undo::of_offsets(group, &|_| true)));
        let known = sent.failures.len();
        if let Err(error) = commit(client, group, sent).await {
            sent.fail(Target::Group(group.group.clone()), group.group.clone(), &error);
        }
        for (_, failure) in sent.failures[known..]
            .iter_mut()
            .filter(|(_, it)| ACTIVE.iter().any(|code| it.code == Some(code.0)))
        {
            failure.hint = Some("members joined in the meantime; stop them and try again".to_owned());
        }
        delete(client, group, sent).await;
    }
}

/// Commits the new offsets of a group, and reads them back. An accepted offset that is not found then counts as a failure.
async fn commit(client: &Client, group: &GroupOffsets, sent: &mut Sent) -> Result<(), Error> {
    let id = &group.group;
    let wanted: BTreeMap<TopicPartition, NewOffset> = group
        .offsets
        .iter()
        .filter_map(|edit| Some((edit.partition.clone(), edit.after.clone()?)))
        .collect_map();
    let results = match group.group_type {
        _ if wanted.is_empty() => return Ok(()),
        GroupType::Share => {
            client
                .set_share_offsets(id, &wanted.iter().map(|(at, new)| (at.clone(), new.offset)).collect_map())
                .await?
        }
        _ => client.set_group_offsets(id, &wanted).await?,
    };
    let accepted = sent.values(results, |partition| Target::Offset(id.clone(), partition));
    if accepted.is_empty() {
        return Ok(());
    }

    let mut by_group = client.offsets_of_groups(&[(id.clone(), group.group_type)].into()).await;
    let committed = match by_group.remove(id).transpose() {
        Ok(committed) => committed.unwrap_or_default(),
        Err(error) => {
            sent.failures.push((Target::Group(id.clone()), Failure::of(id, &error)));
            return Ok(());
        }
    };

    for (partition, NewOffset { offset: new, .. }) in wanted {
        let found = committed.get(&partition).map(|found| found.offset);
        let target = Target::Offset(id.clone(), partition.clone());
        sent.verified.insert(target.clone(), found == Some(new));
        if found != Some(new) && sent.is_made(&target) {
            let found = found.map_or_else(|| "nothing".to_owned(), |offset| offset.to_string());
            let message = format!(
                "group \"{id}\" has {found} committed for {partition}, although the cluster accepted {new}"
            );
            let hint = "a member may have joined in the meantime; see `kr group describe`";
            sent.failures
                .push((target, Failure::new("NOT_VERIFIED", partition.to_string(), message).hint(hint)));
        }
    }
    Ok(())
}

async fn delete(client: &Client, group: &GroupOffsets, sent: &mut Sent) {
    let id = &group.group;
    let target = |partition| Target::Offset(group.group.clone(), partition);
    let deleted = group.offsets.iter().filter(|edit| edit.after.is_none()).map(|edit| edit.partition.clone());
    let partitions: Vec<_> = deleted.filter(|partition| sent.is_made(&target(partition.clone()))).collect();

    // Share groups delete whole topics.
    let topics: BTreeSet<String> = partitions.iter().map(|partition| partition.topic.to_string()).collect();
    let by_topic = match group.group_type {
        _ if partitions.is_empty() => return,
        GroupType::Share => client
            .delete_share_offsets(id, &Vec::from_iter(topics))
            .await
            .map(|all| all.into_iter().collect_map()),
        _ => match client.delete_group_offsets(id, &partitions).await {
            Ok(results) => return sent.record(results, target),
            Err(error) => Err(error),
        },
    };

    for partition in partitions {
        if let Some(error) =
            by_topic.as_ref().map_or_else(Some, |results| results.get(&*partition.topic)?.as_ref().err())
        {
            sent.fail(target(partition.clone()), partition.to_string(), error);
        }
    }
}
