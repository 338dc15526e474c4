//! Undo of a change with several parts, such as `kr apply`. The parts are undone from last to first.
//!
//! The journal has each part before it is sent. So a part may not have been made, or may already be undone by an earlier
//! attempt. Values that are as they were before the change are no conflict.

use std::collections::BTreeSet;

use kr_client::Client;
use kr_client::undo::UndoData;
use kr_maps::CollectMap;

use super::undo_plan::{UndoPlan, offsets_of};
use super::value::RestoredValue;
use super::{credentials, offsets};
use crate::error::{Kind, OpsError};
use crate::group::changeable::find_changeable_groups;
use crate::report::Report;
use crate::send::{Sent, Target};
use crate::topic::lookup::existing_topics;

/// Returns what is left to undo, in the order of the requests.
pub async fn read(client: &Client, undo: &UndoData) -> Result<Vec<(UndoData, UndoPlan)>, OpsError> {
    let UndoData::Parts { parts } = undo else {
        return Ok(vec![(undo.clone(), UndoPlan::read(client, undo).await?)]);
    };
    let mut plans = Vec::new();
    for part in parts.iter().rev() {
        let part = without_restored(client, part.clone()).await?;
        if part.is_empty() {
            continue;
        }
        let mut plan = UndoPlan::read(client, &part).await?;
        // A busy broker may still report the old values, so they are only hidden. Their requests are harmless to repeat.
        plan.steps.retain(|step| step.now != step.then);
        plans.push((part, plan));
    }
    Ok(plans)
}

/// Removes the objects whose requests would fail if they were repeated.
async fn without_restored(client: &Client, mut part: UndoData) -> Result<UndoData, OpsError> {
    let existing = async |names: Vec<&str>| -> Result<BTreeSet<String>, OpsError> {
        Ok(existing_topics(client, &names).await?.into_keys().collect())
    };
    match &mut part {
        UndoData::DeleteTopics { topics, .. } => {
            let existing = existing(topics.keys().map(String::as_str).collect()).await?;
            topics.retain(|name, _| existing.contains(name));
        }
        UndoData::CreateTopics { topics } => {
            let existing = existing(topics.iter().map(|topic| topic.name.as_str()).collect()).await?;
            topics.retain(|topic| !existing.contains(&topic.name));
        }
        UndoData::DeleteCredentials { credentials } => {
            let existing = credentials::existing(client).await?;
            credentials.retain(|credential| existing.contains(credential));
        }
        _ => {}
    }
    Ok(part)
}

/// Returns the values that the parts restore.
pub fn values(parts: &[(UndoData, UndoPlan)]) -> Vec<RestoredValue> {
    parts.iter().flat_map(|(_, undo_plan)| &undo_plan.steps).cloned().collect()
}

/// Returns the values that were restored, and names the failures like them.
pub fn restored(parts: &[(UndoData, UndoPlan)], sent: &mut Sent) -> Vec<RestoredValue> {
    let groups = parts.iter().flat_map(|(part, _)| offsets_of(part)).collect_map();
    for (target, failure) in &mut sent.failures {
        match target {
            Target::Topic(name) => failure.target = format!("topic \"{name}\""),
            Target::Offset(group, partition) => failure.target = offsets::name(&groups, group, partition),
            _ => {}
        }
    }

    let mut earlier_steps = 0;
    let mut values = Vec::new();
    for (part, plan) in parts {
        let was_reached = earlier_steps < sent.steps;
        if was_reached {
            values.extend(plan.steps.iter().filter(|value| sent.is_made(&value.object)).cloned());
        }
        earlier_steps += if matches!(part, UndoData::Acls { .. }) { 2 } else { 1 };
    }
    values
}

/// Moves the offsets of groups with members to the failures of a dry run.
pub async fn reject_active_groups(client: &Client, undo: &UndoData, report: &mut Report<RestoredValue>) {
    let committing = offsets_of(undo)
        .into_iter()
        .filter(|(_, offsets)| offsets.iter().any(|offset| offset.before.is_some()));
    let ids: Vec<String> = committing.map(|(id, _)| id.to_owned()).collect();
    if ids.is_empty() {
        return;
    }
    for failure in find_changeable_groups(client, &ids, "set the offsets of", None).await.1 {
        report
            .items
            .retain(|value| !matches!(&value.object, Target::Offset(group, _) if *group == failure.target));
        report.failures.push(if failure.kind == Kind::Refused {
            failure.hint("stop its members first")
        } else {
            failure
        });
    }
}
