//! Recognizes members that keep being replaced, whether they leave or are killed. Pure.
//!
//! A deployment replaces each member once, and scaling replaces none. A *restart* is the replacement of a member that was
//! itself seen to join. A killed member stays for its session, so its successor can join before it has left.

use std::collections::{BTreeMap, BTreeSet};

/// Longest time between two starts of a crash loop. Kubernetes waits up to five minutes.
const PERIOD_MAX_MS: i64 = 360_000;

/// Time that covers the slowest crash loop.
pub(super) const SPAN_MS: i64 = 3 * PERIOD_MAX_MS;

/// Shortest time for which a restart counts.
const COUNTS_MIN_MS: i64 = 30_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Join {
    at_ms: i64,
    /// Number of times that members had left before.
    departures: u32,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Restart {
    /// Time at which the replaced member had joined.
    start_ms: i64,
    /// Time by which the next restart is overdue.
    overdue_ms: i64,
}

/// Recent replacements of the members of a group.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Restarts {
    /// Members that were seen to join, as long as they can be part of a loop.
    joined: BTreeMap<String, Join>,
    departures: u32,
    newest: Option<Join>,
    /// Newest of those members that has left, and has no successor yet.
    vacancy: Option<Join>,
    last: Option<Restart>,
}

impl Restarts {
    /// Notes a change of the members.
    pub(super) fn observe(&mut self, at_ms: i64, before: &BTreeSet<&str>, after: &BTreeSet<&str>) {
        self.departures += u32::from(!before.is_subset(after));
        for id in before.difference(after) {
            self.vacancy = self.vacancy.max(self.joined.remove(*id));
        }

        let join = Join { at_ms, departures: self.departures };
        for id in after.difference(before) {
            self.joined.insert((*id).to_owned(), join);
            self.newest = Some(join);
        }
        self.joined.retain(|_, join| at_ms - join.at_ms < SPAN_MS);

        // Members that joined without a departure in between have only enlarged the group.
        if let Some(newest) = self.newest
            && let Some(replaced) = self.vacancy.take_if(|left| left.departures < newest.departures)
        {
            let period_ms = newest.at_ms - replaced.at_ms;
            let overdue_ms = at_ms + COUNTS_MIN_MS.max(2 * period_ms);
            self.last =
                (period_ms < PERIOD_MAX_MS).then_some(Restart { start_ms: replaced.at_ms, overdue_ms });
        }
    }

    /// Returns the time at which the last replaced member had joined, unless the next restart is overdue.
    pub(super) fn start_ms(&self, now_ms: i64) -> Option<i64> {
        self.last.filter(|last| now_ms < last.overdue_ms).map(|last| last.start_ms)
    }

    pub(super) fn has_joined_since(&self, member: &str, start_ms: i64) -> bool {
        self.joined.get(member).is_some_and(|join| join.at_ms >= start_ms)
    }
}
