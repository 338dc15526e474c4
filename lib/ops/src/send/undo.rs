//! Derives the data that undoes a step, from the step itself and the topics that its review has read.

use std::collections::BTreeMap;

use kr_client::admin::{Acl, CommittedOffset, ConfigTarget, GroupType, NewTopic, TopicPartition};
use kr_client::undo::{
    AclEntry, ConfigsBefore, Irreversible, OffsetBefore, ReplicasBefore, RequestedTopic, UndoData,
};
use kr_kafka::scram::ScramMechanism;
use kr_kafka::secrets::HIDDEN;
use kr_maps::CollectMap;

use super::{Sent, Target};
use crate::change::{
    Change, DeletedGroup, GroupOffsets, NewCredential, ReplicaMoves, record_steps, service_steps,
};
use crate::config::key_change::KeyChange;
use crate::edit::AclEdit;
use crate::reassign::ids;
use crate::reassign::plan::Move;
use crate::resource::acl;
use crate::resource::quota;
use crate::review::state::OldTopics;

/// Function that returns true for the objects that a step has changed.
type IsChanged<'a> = &'a dyn Fn(&Target) -> bool;

/// Returns the parts that undo a step, except for the objects that `sent` shows to be unchanged.
pub fn of(change: &Change, old_topics: &OldTopics, sent: &Sent) -> Vec<UndoData> {
    let is_changed = &|target: &Target| sent.may_be_made(target);
    let entries = |edits: &[AclEdit]| {
        let acls = acl::changed(edits);
        acls.iter().filter(|acl| is_changed(&Target::Acl(Acl::clone(acl)))).map(AclEntry::from).collect()
    };

    match change {
        Change::CreateTopics(topics) => vec![of_new_topics(topics, old_topics, sent)],
        Change::DeleteTopics(topics) => {
            of_deleted_topics(topics.iter().map(|(topic, _)| &topic.name), old_topics, is_changed)
        }
        Change::AddPartitions(increases) => {
            let made = increases.iter().filter(|more| is_changed(&Target::Topic(more.topic.clone())));
            let partitions = made.map(|more| (more.topic.clone(), more.before)).collect_map();
            vec![Irreversible { partitions, ..Irreversible::default() }.into()]
        }
        Change::SetConfigs(changes, _) => of_configs(changes, is_changed),
        Change::AddAcls(acls) | Change::RemoveAcls(acls) if acls.is_empty() => Vec::new(),
        Change::AddAcls(acls) => vec![UndoData::Acls { added: entries(acls), removed: Vec::new() }],
        Change::RemoveAcls(acls) => vec![UndoData::Acls { added: Vec::new(), removed: entries(acls) }],
        Change::SetCredentials(new) => of_credentials(new, is_changed),
        Change::DeleteCredentials(old) => {
            Vec::from_iter(lost(old.iter().map(|(user, mechanism)| password(user, *mechanism)).collect()))
        }
        Change::SetQuotas(quotas) => {
            vec![quota::stored(quotas.iter().filter(|edit| is_changed(&Target::Quota(edit.key().0.clone()))))]
        }
        Change::CreateGroups(groups) | Change::SetOffsets(groups) => {
            let restored = groups.iter().map(|group| of_offsets(group, is_changed));
            with_share_groups(
                restored,
                groups.iter().map(|group| (&group.group, group.group_type)),
                is_changed,
            )
        }
        Change::DeleteGroups(groups) => {
            let restored = groups.iter().filter_map(|group| of_group(group, is_changed));
            with_share_groups(
                restored,
                groups.iter().map(|group| (&group.group, group.group_type)),
                is_changed,
            )
        }
        // Moves and the steps of services report each of their parts. The journal has no form for the others.
        Change::TrimPartitions(_)
        | Change::MoveReplicas(_)
        | Change::CancelMoves(..)
        | Change::MoveDirectories(_)
        | Change::ElectLeaders(..)
        | Change::CreateToken { .. }
        | Change::RenewTokens(..)
        | Change::ExpireTokens(..)
        | Change::RemoveMembers { .. }
        | Change::AbortTransactions(_)
        | Change::FenceProducer { .. }
        | Change::SetFeatures(..)
        | Change::AddVoter { .. }
        | Change::RemoveVoter { .. }
        | Change::UnregisterBroker(_)
        | Change::UnregisterController(_)
        | service_steps!()
        | record_steps!() => Vec::new(),
    }
}

/// Deletes the topics that the step has created. Without its answer, that is only safe for names that were free before.
fn of_new_topics(new_topics: &[NewTopic], old_topics: &OldTopics, sent: &Sent) -> UndoData {
    let mut topics = BTreeMap::new();
    let mut unconfirmed = BTreeMap::new();
    for NewTopic { name, partitions, assignments, configs, .. } in new_topics {
        if let Some(created) = sent.topics.get(name) {
            topics.insert(name.clone(), created.id.map(|id| id.to_string()));
        } else if old_topics.free_names.contains(name) && sent.may_be_made(&Target::Topic(name.clone())) {
            let requested = partitions.and_then(|count| usize::try_from(count).ok());
            let partitions = if assignments.is_empty() { requested } else { Some(assignments.len()) };
            topics.insert(name.clone(), None);
            unconfirmed.insert(name.clone(), RequestedTopic { partitions, configs: configs.clone() });
        }
    }
    UndoData::DeleteTopics { topics, written: BTreeMap::new(), writers: Vec::new(), unconfirmed }
}

fn of_deleted_topics<'a>(
    names: impl Iterator<Item = &'a String>,
    old_topics: &OldTopics,
    is_changed: IsChanged<'_>,
) -> Vec<UndoData> {
    let mut saved = Vec::new();
    let mut unsaved = Vec::new();
    for name in names.filter(|name| is_changed(&Target::Topic((*name).clone()))) {
        match old_topics.definitions.get(name) {
            Some(Ok(definition)) => saved.push(definition.clone()),
            Some(Err(_)) => unsaved.push(name.clone()),
            None => {}
        }
    }

    let lost =
        (!unsaved.is_empty()).then(|| Irreversible { topics: unsaved, ..Irreversible::default() }.into());
    [UndoData::CreateTopics { topics: saved }].into_iter().chain(lost).collect()
}

/// Adds a part for the changed share groups, so that the undo of the other groups reports them.
fn with_share_groups<'a>(
    restored: impl Iterator<Item = UndoData>,
    types: impl Iterator<Item = (&'a String, GroupType)>,
    is_changed: IsChanged<'_>,
) -> Vec<UndoData> {
    let sharing = types.filter(|(_, group_type)| *group_type == GroupType::Share).map(|(id, _)| id.clone());
    let share_groups: Vec<String> = sharing.filter(|id| is_changed(&Target::Group(id.clone()))).collect();
    let lost =
        (!share_groups.is_empty()).then(|| Irreversible { share_groups, ..Irreversible::default() }.into());
    restored.filter(|undo| !undo.is_empty()).chain(lost).collect()
}

/// Returns the part for secrets, which cannot be restored because they cannot be read.
fn lost(secrets: Vec<String>) -> Option<UndoData> {
    (!secrets.is_empty()).then(|| Irreversible { secrets, ..Irreversible::default() }.into())
}

/// Describes a password that cannot be restored.
pub(crate) fn password(user: &str, mechanism: ScramMechanism) -> String {
    format!("the {} password of user \"{user}\"", mechanism.name())
}

fn of_credentials(new: &[NewCredential], is_changed: IsChanged<'_>) -> Vec<UndoData> {
    let changed = new.iter().filter(|new| is_changed(&Target::User(new.user.clone())));
    let (replaced, created): (Vec<_>, Vec<_>) = changed.partition(|new| new.replaces);
    let credentials = created.iter().map(|new| (new.user.clone(), new.mechanism.to_wire())).collect();
    let secrets = replaced.iter().map(|new| password(&new.user, new.mechanism)).collect();
    [UndoData::DeleteCredentials { credentials }].into_iter().chain(lost(secrets)).collect()
}

fn of_configs(changes: &[KeyChange], is_changed: IsChanged<'_>) -> Vec<UndoData> {
    let is_made =
        |change: &&KeyChange| !change.is_idle() && is_changed(&Target::Configs(change.target.clone()));
    let mut resources = BTreeMap::<&ConfigTarget, ConfigsBefore>::new();
    let mut secrets = Vec::new();
    for change in changes.iter().filter(is_made) {
        if change.is_irreversible() {
            secrets.push(format!("{} of {}", change.key, change.target));
            continue;
        }

        let resource = resources.entry(&change.target).or_insert_with(|| {
            let (resource_type, name) = change.target.resource();
            ConfigsBefore { resource_type, name, before: BTreeMap::new(), after: BTreeMap::new() }
        });
        resource.before.insert(change.key.clone(), change.own_before.clone());
        let after = change.own_after.as_deref().map(|value| if change.is_sensitive { HIDDEN } else { value });
        resource.after.insert(change.key.clone(), after.map(str::to_owned));
    }

    let configs = UndoData::Configs { resources: resources.into_values().collect() };
    [configs].into_iter().chain(lost(secrets)).collect()
}

/// Returns the data to restore the replicas that earlier runs of a plan have begun to move.
pub fn of_earlier_runs(step: &ReplicaMoves) -> UndoData {
    assignment(step, step.earlier.moves.values())
}

/// Returns the data to restore the replicas of those moves of a plan that no earlier run has begun.
pub fn of_moves<'a>(step: &ReplicaMoves, moves: impl Iterator<Item = &'a Move>) -> UndoData {
    assignment(step, moves.filter(|change| !step.earlier.moves.contains_key(&change.partition)))
}

fn assignment<'a>(step: &ReplicaMoves, moves: impl Iterator<Item = &'a Move>) -> UndoData {
    let partition = |change: &Move| ReplicasBefore {
        topic: change.partition.topic.to_string(),
        partition: change.partition.partition.0,
        before: ids(&change.from),
        after: ids(&change.to),
    };
    let throttle = step.how.throttle.or(step.earlier.throttle);
    UndoData::Assignment { partitions: moves.map(partition).collect(), throttle }
}

/// Returns the data to restore the offsets of a group. The journal has no form for the start offsets of share groups.
pub fn of_offsets(
    GroupOffsets { group, group_type, offsets, .. }: &GroupOffsets,
    is_changed: IsChanged<'_>,
) -> UndoData {
    let changed = offsets.iter().filter(|edit| {
        *group_type != GroupType::Share && is_changed(&Target::Offset(group.clone(), edit.partition.clone()))
    });
    let offsets = changed.map(|edit| {
        offset_before(&edit.partition, edit.before.as_ref(), edit.after.as_ref().map(|new| new.offset.0))
    });
    UndoData::GroupOffsets { group: group.clone(), offsets: offsets.collect() }
}

fn of_group(
    DeletedGroup { group, group_type, offsets, .. }: &DeletedGroup,
    is_changed: IsChanged<'_>,
) -> Option<UndoData> {
    let offsets = offsets
        .iter()
        .map(|(partition, committed)| offset_before(partition, Some(committed), None))
        .collect();
    (*group_type != GroupType::Share && is_changed(&Target::Group(group.clone())))
        .then(|| UndoData::GroupOffsets { group: group.clone(), offsets })
}

/// Returns the undo data of a partition whose committed offset was `before` and is now `after`.
fn offset_before(
    topic_partition: &TopicPartition,
    before: Option<&CommittedOffset>,
    after: Option<i64>,
) -> OffsetBefore {
    OffsetBefore {
        topic: topic_partition.topic.to_string(),
        partition: topic_partition.partition.0,
        before: before.map(|before| before.offset.0),
        leader_epoch: before.and_then(|before| before.leader_epoch).map(|epoch| epoch.0),
        metadata: before.map(|before| before.metadata.clone()),
        after,
    }
}
