//! The rows of a review after its changes were sent or validated.

use super::Sent;
use crate::change::Change;
use crate::review::row::ReviewRow;
use crate::review::{Reviewed, describe_new_topic};
use crate::target::Target;

impl Reviewed {
    /// Returns the rows of the changes that a dry run has found no failure in.
    pub fn valid_rows(&self, validated: &Sent) -> Vec<ReviewRow> {
        let rows = self.review().rows.iter().filter(|row| !has_failed(row, validated));
        rows.map(|row| self.answered_row(row, validated)).collect()
    }

    /// Returns the rows of the changes that were made. Only the last step that was sent can have failures.
    pub fn made_rows(&self, sent: &Sent) -> Vec<ReviewRow> {
        let is_made = |row: &&ReviewRow| {
            let is_by_others = row.targets.iter().any(|target| sent.made_by_others.contains(target));
            let precedes_failure = !sent.failures.is_empty() && row.step + 1 < sent.steps;
            row.step < sent.steps && !is_by_others && (precedes_failure || !has_failed(row, sent))
        };
        self.review().rows.iter().filter(is_made).map(|row| self.answered_row(row, sent)).collect()
    }

    /// Adds what only the cluster's response can tell: the defaults of a new topic, and an offset that differs afterwards.
    fn answered_row(&self, row: &ReviewRow, sent: &Sent) -> ReviewRow {
        let mut row = row.clone();
        match (&self.intent().changes[row.step], row.targets.as_slice()) {
            (Change::CreateTopics(_), [Target::Topic(name)]) => {
                let wanted = self.review().new_topics.get(name);
                if let Some((wanted, created)) = wanted.zip(sent.topics.get(name)) {
                    row.detail = describe_new_topic(wanted, created);
                }
            }
            (_, [target]) if sent.verified.get(target) == Some(&false) => row.detail += ", not verified",
            _ => {}
        }
        row
    }
}

/// Returns true if the cluster has rejected all of the change, or someone else has made it first.
fn has_failed(row: &ReviewRow, sent: &Sent) -> bool {
    let has_failed = |target| !sent.is_made(target) || sent.made_by_others.contains(target);
    !row.targets.is_empty() && row.targets.iter().all(has_failed)
}
