//! Collects the undo of a change while it is sent. Pure.
//!
//! A sender announces each step before its first request, so the journal has its undo even if the process is killed.

use kr_client::undo::UndoData;

use crate::change::{Change, Intent};
use crate::observer::UndoEvent;

/// Undo of a change in progress.
#[derive(Debug, Default)]
pub struct UndoLog {
    completed: Vec<UndoData>,
    planned: Vec<UndoData>,
    started: Vec<UndoData>,
    /// True if the journal stores even a single part as a list.
    is_plan: bool,
}

impl UndoLog {
    /// Creates the log of a change that has not been sent yet.
    pub fn new(intent: &Intent) -> Self {
        let is_copy = intent.changes.iter().any(|change| matches!(change, Change::CopyRecords(_)));
        Self { is_plan: is_copy || intent.is_from_files(), ..Self::default() }
    }

    /// Applies an event. Returns the undo that the journal must have before the sender goes on, if it has changed.
    pub fn apply(&mut self, event: UndoEvent) -> Option<UndoData> {
        match event {
            UndoEvent::Planned(parts) => {
                self.planned = parts;
                self.started.clear();
            }
            UndoEvent::Started(part) => {
                append(&mut self.started, [part]);
                return None;
            }
            UndoEvent::Completed(parts) => {
                self.planned.clear();
                self.started.clear();
                append(&mut self.completed, parts);
                return None;
            }
            UndoEvent::Writing(starts) => {
                let UndoData::DeleteTopics { writers, .. } = self.completed.first_mut()? else { return None };
                writers.extend(starts);
            }
            UndoEvent::Written { counts, is_exact } => {
                let UndoData::DeleteTopics { written, writers, .. } = self.completed.first_mut()? else {
                    return None;
                };
                *written = counts;
                if is_exact {
                    writers.clear();
                }
            }
        }
        self.possible()
    }

    /// Returns the undo of the parts that were made.
    pub fn certain(&self) -> Option<UndoData> {
        self.with(&[])
    }

    /// Returns the undo of all parts that may have been made, for a change whose outcome is unknown.
    pub fn possible(&self) -> Option<UndoData> {
        self.with(if self.started.is_empty() { &self.planned } else { &self.started })
    }

    fn with(&self, unanswered: &[UndoData]) -> Option<UndoData> {
        let mut parts = self.completed.clone();
        append(&mut parts, unanswered.iter().cloned());
        let undo = if self.is_plan || parts.len() > 1 { UndoData::Parts { parts } } else { parts.pop()? };
        (!undo.is_empty()).then_some(undo)
    }
}

/// Adds parts to a list, each within the previous one if they belong together.
fn append(list: &mut Vec<UndoData>, parts: impl IntoIterator<Item = UndoData>) {
    for part in parts {
        let alone = match list.last_mut() {
            Some(last) => last.absorb(part),
            None => Some(part),
        };
        list.extend(alone);
    }
}

#[cfg(test)]
mod tests {
    use kr_client::undo::OffsetBefore;

    use super::*;
    use crate::undo::undo_plan::offsets_of;

    fn reset_of(group: &str) -> UndoData {
        let offset = OffsetBefore {
            topic: "orders".to_owned(),
            partition: 0,
            before: Some(17),
            leader_epoch: None,
            metadata: None,
            after: Some(50),
        };
        UndoData::GroupOffsets { group: group.to_owned(), offsets: vec![offset] }
    }

    fn groups(undo: Option<UndoData>) -> String {
        undo.map(|undo| offsets_of(&undo).into_keys().collect()).unwrap_or_default()
    }

    #[test]
    fn journal_gets_the_whole_step_and_an_interruption_only_what_was_started() {
        let mut log = UndoLog::default();

        let for_journal = log.apply(UndoEvent::Planned(["a", "b", "c"].map(reset_of).into()));
        assert_eq!(groups(for_journal), "abc");

        log.apply(UndoEvent::Started(reset_of("a")));
        log.apply(UndoEvent::Started(reset_of("b")));
        assert_eq!(groups(log.possible()), "ab");
        assert_eq!(log.certain(), None);

        log.apply(UndoEvent::Completed(vec![reset_of("b")]));
        assert_eq!(log.possible(), Some(reset_of("b")));
        assert_eq!(log.certain(), Some(reset_of("b")));
    }

    #[test]
    fn rejected_step_has_no_undo() {
        let mut log = UndoLog::default();

        log.apply(UndoEvent::Planned(vec![reset_of("a")]));
        log.apply(UndoEvent::Completed(Vec::new()));

        assert_eq!(log.possible(), None);
    }
}
