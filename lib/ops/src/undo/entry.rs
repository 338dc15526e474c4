//! Finds a change in the journal, and checks that it can be undone on this cluster.

use std::collections::BTreeSet;

use kr_client::journal::{IdleCommand, JournalEntry, Outcome};
use kr_client::undo::UndoData;
use kr_text::list::first_few;
use kr_text::shell;

use super::intent::ACTION_PREFIX;
use super::value::RestoredValue;
use crate::error::{Kind, OpsError};
use crate::finding::{Finding, Mistake};

/// Maximum number of objects that an error names.
pub(super) const NAMES_MAX: usize = 10;

/// Finds a change by its id, the beginning of its id, or `last`.
pub fn find_change(id: &str, mut entries: Vec<JournalEntry>) -> Result<JournalEntry, OpsError> {
    if id.is_empty() {
        return Err(
            OpsError::usage("the id of the change is empty").hint("list the changes with `kr journal`")
        );
    }
    if id == "last" {
        // Repeating the command undoes earlier changes. An undo itself can only be undone by its id. An irreversible
        // change is not skipped, because otherwise an older change would be undone unexpectedly.
        let found = entries
            .into_iter()
            .rev()
            .find(|entry| entry.undone_by.is_none() && !is_undo(entry) && !has_no_effect(entry));
        return found.ok_or_else(|| OpsError::failed("no change can be undone"));
    }
    entries.retain(|entry| entry.id.starts_with(id));
    match entries.len() {
        1 => Ok(entries.remove(0)),
        0 => Err(OpsError::failed(format!("there is no change \"{id}\" in the journal"))
            .hint("list the changes with `kr journal`")),
        count => Err(OpsError::usage(format!("\"{id}\" matches {count} changes"))
            .hint("`kr journal` shows their full ids")),
    }
}

fn is_undo(entry: &JournalEntry) -> bool {
    entry.begun.action.starts_with(ACTION_PREFIX)
}

pub(super) fn has_no_effect(entry: &JournalEntry) -> bool {
    entry.ended.as_ref().is_some_and(|ended| matches!(ended.outcome, Outcome::Failed | Outcome::Unchanged))
}

/// Returns a command without effect that `last` has skipped to reach `found`. The user may mean that command.
pub fn skipped_command(
    found: &JournalEntry,
    entries: &[JournalEntry],
    mut idle: Vec<IdleCommand>,
) -> Option<IdleCommand> {
    let found_at = entries.iter().position(|entry| entry.id == found.id)?;
    for (index, entry) in
        entries.iter().enumerate().filter(|(_, entry)| has_no_effect(entry) && !is_undo(entry))
    {
        let has_failed = entry.ended.as_ref().is_some_and(|ended| ended.outcome == Outcome::Failed);
        idle.push(IdleCommand { name: entry.begun.action.clone(), has_failed, entries_before: index });
    }
    idle.retain(|command| command.entries_before > found_at);
    idle.sort_by_key(|command| command.entries_before);

    idle.into_iter().rev().find(|command| {
        let (before, after) = entries.split_at(command.entries_before);
        // A user who goes on after a failure has seen it.
        let is_settled =
            command.has_failed && after.iter().any(|entry| !is_undo(entry) && !has_no_effect(entry));
        let mut undos = before[found_at..].iter().filter_map(|entry| entry.undone_by.as_ref());
        let was_passed = undos.any(|undo| after.iter().any(|entry| entry.id == *undo));
        !is_settled && !was_passed
    })
}

/// Returns true if no change has followed `found`, but a command without effect that does not repeat its command.
pub fn is_followed_by_other_command(
    found: &JournalEntry,
    entries: &[JournalEntry],
    idle: &[IdleCommand],
) -> bool {
    let Some(own) = &found.begun.command else { return false };
    let Some(found_at) = entries.iter().rposition(|entry| !has_no_effect(entry)) else { return false };
    let of_entries = entries[found_at + 1..].iter().filter_map(|entry| entry.begun.command.as_ref());
    let of_idle =
        idle.iter().filter(|command| command.entries_before > found_at).map(|command| &command.name);
    entries[found_at].id == found.id && of_entries.chain(of_idle).any(|command| command != own)
}

/// Returns the undo data of a change, or an error if it cannot be undone.
pub fn undo_data_of(entry: &JournalEntry) -> Result<UndoData, OpsError> {
    if let Some(by) = &entry.undone_by {
        return Err(OpsError::failed(format!("{} was already undone by {by}", entry.id)));
    }
    let undo = entry.ended.as_ref().and_then(|ended| ended.undo.clone());
    undo.ok_or_else(|| {
        let message = format!("{} cannot be undone ({})", entry.id, entry.begun.action);
        OpsError::failed(message).hint("`kr journal` shows which changes can be undone")
    })
}

/// Returns an error unless `here` identifies the cluster on which the change was made.
pub fn check_cluster(entry: &JournalEntry, here: Option<String>) -> Result<(), OpsError> {
    match (&entry.begun.cluster_id, &here) {
        (Some(there), Some(here)) if there != here => {
            let message = format!("{} was made on cluster {there}, but this is {here}", entry.id);
            let servers = entry.begun.bootstrap.join(",");
            let hint = match &entry.begun.context {
                // The context may lead elsewhere by now, or its addresses may have been replaced.
                Some(name) => format!("it was made with {} at {servers}", shell::option("--context", name)),
                None => format!("it was made with -b {servers}"),
            };
            Err(OpsError::new(Kind::Refused, message)
                .hint(hint)
                .hint("to undo a change of this cluster instead, find its id with `kr journal`"))
        }
        _ => Ok(()),
    }
}

/// Returns a mistake if something was changed after the change. `reasons` explain what equal values do not show.
pub fn changed_since(
    entry: &JournalEntry,
    values: &[RestoredValue],
    reasons: &BTreeSet<String>,
) -> Option<Finding> {
    let changed: Vec<&str> =
        values.iter().filter(|value| !value.is_as_left).map(|value| value.target.as_str()).collect();
    if changed.is_empty() {
        return None;
    }

    let mut text = format!("the undo overwrites later changes to {}", first_few(changed, NAMES_MAX));
    if !reasons.is_empty() {
        text += &format!("; {}", first_few(reasons, NAMES_MAX));
    }
    let hint = format!("compare the values with `kr undo {} --dry-run --unsafe=changed-since`", entry.id);
    Some(Finding::mistake(Mistake::ChangedSince, text).hint(hint))
}
