//! Lets a fixed command line name the id of a change, which is only known at run time.

use std::path::Path;

use kr_client::journal::{Journal, JournalEntry, Outcome};

/// Word that stands for the id of the newest change that has had an effect, and is neither an undo nor undone.
pub const LAST_ID: &str = "LAST_ID";

/// Replaces [`LAST_ID`] in a command line. It stays if the journal in this file has no such change.
pub fn with_last_id(words: &[&str], journal: Option<&Path>) -> Vec<String> {
    let is_open = |entry: &JournalEntry| {
        let outcome = entry.ended.as_ref().map(|ended| ended.outcome);
        let has_effect = !matches!(outcome, Some(Outcome::Failed | Outcome::Unchanged));
        has_effect && entry.undone_by.is_none() && !entry.begun.action.starts_with("undo ")
    };
    let last_id = || Some(Journal::at(journal?).entries().ok()?.into_iter().rfind(is_open)?.id);

    let replaced =
        |word: &&str| (*word == LAST_ID).then(last_id).flatten().unwrap_or_else(|| (*word).to_owned());
    words.iter().map(replaced).collect()
}
