//! Data that could not be read, and the checks that are skipped because of it.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::Client;
use kr_client::admin::Listing;
use kr_health::checks::Check;
use kr_health::{CheckId, Data, Excused, Facts, Missing};
use kr_text::list::{comma_separated, remainder};

use crate::error::Kind;
use crate::report::{Failure, hidden_failure};

/// Failures to read data. Those with the same data and the same error are counted, because there may be one per topic.
#[derive(Debug, Default)]
pub struct Gaps(BTreeMap<(Vec<Data>, String), (Failure, usize)>);

impl Gaps {
    /// Records a failure that leaves these kinds of data incomplete.
    pub fn add(&mut self, data: &[Data], failure: Failure) {
        self.0.entry((data.to_vec(), failure.name.clone())).or_insert((failure, 0)).1 += 1;
    }

    /// Records a failure, and returns it as the reason for a missing fact.
    pub(super) fn unavailable(&mut self, data: Data, failure: Failure) -> Missing {
        let reason = Missing::Unavailable(failure.message.clone());
        self.add(&[data], failure);
        reason
    }

    /// Records a failure if this user may not see all of a listing.
    pub(super) async fn note_hidden(&mut self, client: &Client, listing: Listing, data: Data) {
        if let Some(hidden) = client.hidden(listing).await {
            self.add(&[data], hidden_failure(&hidden));
        }
    }

    /// Adds the failures of requests that have run concurrently.
    pub(super) fn merge(&mut self, other: Self) {
        for (kind, (failure, count)) in other.0 {
            self.0.entry(kind).or_insert((failure, 0)).1 += count;
        }
    }

    /// Removes the failures that nobody has to fix, and returns their data.
    pub(super) fn excuse(&mut self, expected_denials: &BTreeSet<Data>) -> Excused {
        let mut excused = Excused::default();
        self.0.retain(|(data, _), (failure, _)| {
            if failure.is_unsupported() {
                excused.not_offered.extend(data);
                false
            } else if failure.kind == Kind::Denied && data.iter().all(|data| expected_denials.contains(data))
            {
                excused.denied.extend(data);
                false
            } else {
                true
            }
        });
        excused
    }

    /// Returns the data that was denied.
    pub fn denied(&self) -> BTreeSet<Data> {
        let denials = self.0.iter().filter(|(_, (failure, _))| failure.kind == Kind::Denied);
        denials.flat_map(|((data, _), _)| data).copied().collect()
    }

    /// Records each failure in the facts that it leaves incomplete.
    pub(super) fn mark(&self, facts: &mut Facts) {
        for ((lacking, _), (failure, _)) in &self.0 {
            for data in lacking {
                // The list of reassignments stays complete if only the measurement of their throttles has failed.
                if *data != Data::Reassignments || !facts.under_way.is_complete() {
                    facts.mark_missing(*data, Missing::Unavailable(failure.message.clone()));
                }
            }
        }
    }

    /// Returns one failure of each kind that affects this data.
    pub fn failures(&self, needs: &BTreeSet<Data>) -> Vec<Failure> {
        let affecting =
            self.0.iter().filter(|((lacking, _), _)| lacking.iter().any(|data| needs.contains(data)));
        affecting.map(|(_, (failure, _))| failure.clone()).collect()
    }

    /// Returns the ids of the checks that lack data, and the failures, each with the checks that it affects.
    pub fn skipped(&self, checks: &[&Check]) -> (BTreeSet<CheckId>, Vec<Failure>) {
        let mut skipped = BTreeSet::new();
        let mut failures = Vec::new();
        for ((data, _), (failure, count)) in &self.0 {
            let affected =
                checks.iter().filter(|check| check.rule.needs.iter().any(|need| data.contains(need)));
            let ids: Vec<CheckId> = affected.map(|check| check.id).collect();
            if ids.is_empty() {
                continue;
            }

            let more = remainder(count - 1).map(|more| format!(" ({more} like this)")).unwrap_or_default();
            let message =
                format!("{}{more}; skipped or incomplete: {}", failure.message, comma_separated(&ids));
            failures.push(Failure { message, ..failure.clone() });
            skipped.extend(ids);
        }
        (skipped, failures)
    }
}
