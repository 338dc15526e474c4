//! Undo of a change with several parts, such as `kr apply`. The parts are undone from last to first.
//!
//! The journal has each part before it is sent. So a part may not have been made, or may already be undone by an earlier
//! attempt. Values that are as they were before the change are no conflict.

use std::collections::BTreeSet;

use kr_client::Client;
use kr_client::undo::UndoData;
use kr_maps::CollectMap;
use kr_text::list::first_few;

use super::entry::NAMES_MAX;
use super::leftovers::not_restored;
use super::undo_plan::{UndoPlan, offsets_of};
use super::{credentials, offsets};
use crate::error::OpsError;
use crate::finding::Finding;
use crate::group::changeable::{find_changeable_groups, without_wait_hint};
use crate::observer::Observer;
use crate::report::Report;
use crate::restored_value::RestoredValue;
use crate::send::{Sent, Target};
use crate::topic::lookup::existing_topics;

/// Returns what is left to undo on the brokers, in the order of the requests.
pub async fn read(client: &Client, undo: &UndoData) -> Result<Vec<(UndoData, UndoPlan)>, OpsError> {
    let UndoData::Parts { parts } = undo else {
        let mut rest = undo.clone();
        // A topic that is already deleted must not keep the others.
        if matches!(undo, UndoData::DeleteTopics { topics, .. } if topics.len() > 1) {
            let existing = without_restored(client, rest.clone()).await?;
            rest = if existing.is_empty() { rest } else { existing };
        }
        let plan = UndoPlan::read(client, &rest).await?;
        return Ok(vec![(rest, plan)]);
    };
    let mut plans = Vec::new();
    for part in parts.iter().rev().filter(|part| !matches!(part, UndoData::Registry { .. })) {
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

/// Returns the values that were restored, and names the failures like them. Adds a failure for each missing topic.
pub fn restored(parts: &[(UndoData, UndoPlan)], sent: &mut Sent) -> Vec<RestoredValue> {
    let groups = parts.iter().flat_map(|(part, _)| offsets_of(part)).collect_map();
    for (target, failure) in &mut sent.failures {
        match target {
            Target::Topic(name) => failure.target = format!("topic \"{name}\""),
            Target::Offset(group, partition) => failure.target = offsets::name(&groups, group, partition),
            _ => {}
        }
    }

    let mut values = values(&parts[..count_reached(parts, sent)]);
    values.retain(|value| sent.is_made(&value.object));

    let missing: BTreeSet<&String> = parts.iter().flat_map(|(_, plan)| &plan.missing_topics).collect();
    for name in missing {
        let topic = format!("topic \"{name}\"");
        let failure = not_restored(&topic, format!("{topic}: it no longer exists"));
        sent.failures.push((Target::Topic(name.clone()), failure));
    }
    values
}

/// Reports the values that were not restored because an earlier step has failed.
pub fn report_unsent(id: &str, parts: &[(UndoData, UndoPlan)], sent: &Sent, observer: &mut dyn Observer) {
    let unsent = values(&parts[count_reached(parts, sent)..]);
    if sent.steps > 0 && !unsent.is_empty() {
        let names = first_few(unsent.iter().map(|value| &value.target), NAMES_MAX);
        let missing = Finding::incomplete(format!("did not restore {names}, because an earlier step failed"));
        observer
            .report([missing
                .hint(format!("remove the cause or do that step by hand, and run `kr undo {id}` again"))]);
    }
}

/// Returns the number of parts of which a step was sent.
fn count_reached(parts: &[(UndoData, UndoPlan)], sent: &Sent) -> usize {
    let mut earlier_steps = 0;
    let was_reached = |(part, _): &&(UndoData, UndoPlan)| {
        let was_reached = earlier_steps < sent.steps;
        earlier_steps += if matches!(part, UndoData::Acls { .. }) { 2 } else { 1 };
        was_reached
    };
    parts.iter().take_while(was_reached).count()
}

/// Moves the offsets of groups with members to the failures of a dry run.
pub async fn reject_active_groups(client: &Client, undo: &UndoData, report: &mut Report<RestoredValue>) {
    let committing = undo
        .parts()
        .iter()
        .flat_map(offsets_of)
        .filter(|(_, offsets)| offsets.iter().any(|offset| offset.before.is_some()));
    let ids: Vec<String> = committing.map(|(id, _)| id.to_owned()).collect();
    if ids.is_empty() {
        return;
    }
    for failure in find_changeable_groups(client, &ids, "set the offsets of", None).await.1 {
        report
            .items
            .retain(|value| !matches!(&value.object, Target::Offset(group, _) if *group == failure.target));
        report.failures.push(without_wait_hint(failure));
    }
}
