//! Finds a change in the journal, and checks that it can be undone on this cluster.

use std::collections::BTreeSet;

use kr_client::journal::{JournalEntry, Outcome};
use kr_client::undo::UndoData;
use kr_text::list::first_few;
use kr_text::shell;

use super::intent::ACTION_PREFIX;
use crate::error::{Kind, OpsError};
use crate::finding::{Finding, Mistake};
use crate::restored_value::RestoredValue;

/// Maximum number of objects that an error names.
pub(super) const NAMES_MAX: usize = 10;

/// Returns the newest change that has had an effect and is not undone. Repeated undos so reach earlier changes.
///
/// It may not be the one that the user has in mind, so the caller must show it and ask.
pub fn last_change(entries: &[JournalEntry]) -> Result<&JournalEntry, OpsError> {
    let is_open =
        |entry: &&JournalEntry| entry.undone_by.is_none() && !is_undo(entry) && !has_no_effect(entry);
    entries.iter().rev().find(is_open).ok_or_else(|| OpsError::failed("no change can be undone"))
}

/// Finds a change by its id, or the beginning of its id.
pub fn find_change<'a>(id: &str, entries: &'a [JournalEntry]) -> Result<&'a JournalEntry, OpsError> {
    if id.is_empty() {
        return Err(
            OpsError::usage("the id of the change is empty").hint("list the changes with `kr journal`")
        );
    }

    let matching: Vec<&JournalEntry> = entries.iter().filter(|entry| entry.id.starts_with(id)).collect();
    match matching.len() {
        1 => Ok(matching[0]),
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

/// Returns the undo data of a change, or an error if it cannot be undone.
pub fn undo_data_of(entry: &JournalEntry) -> Result<UndoData, OpsError> {
    if let Some(by) = &entry.undone_by {
        return Err(OpsError::failed(format!("{} was already undone by {by}", entry.id)));
    }
    let Some((outcome, undo)) =
        entry.ended.as_ref().and_then(|ended| Some((ended.outcome, ended.undo.clone()?)))
    else {
        let message = format!("{} cannot be undone ({})", entry.id, entry.begun.action);
        return Err(OpsError::failed(message).hint("`kr journal` shows which changes can be undone"));
    };

    // The undo of a list of parts accepts objects that were never changed. The other kinds here do so anyway.
    let accepts_unchanged = matches!(
        undo,
        UndoData::Parts { .. }
            | UndoData::Assignment { .. }
            | UndoData::Registry { .. }
            | UndoData::Connectors { .. }
    );
    Ok(if outcome == Outcome::Unknown && !accepts_unchanged {
        UndoData::Parts { parts: vec![undo] }
    } else {
        undo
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
