//! Derives the state of a migration from ZooKeeper, the nodes, the quorum and the metadata log: the phase, its
//! evidence, the pending brokers and any problems.
//!
//! ```text
//!  ZooKeeper ─┐
//!  nodes ─────┼─► Facts ─► assess() ─► Assessment ─┬─► events(): changes since the last poll
//!  quorum ────┤                                    └─► gate(): conditions for the next phase
//!  log ───────┘
//! ```
//!
//! Everything here is a pure function of [`Facts`]. Facts that were not read are `None` and are never guessed.

mod detect;
mod events;
mod facts;
mod gate;
mod progress_checks;
mod trouble;
mod wait;

use std::collections::BTreeSet;
use std::fmt;

use schemars::JsonSchema;
use serde::Serialize;

use crate::timeline::Phase;

pub use events::{MigrationEvent, events};
pub use facts::{Facts, Health, Node, Quorum, ZooKeeper};
pub use gate::{Condition, Goal, IMPOSSIBLE_AFTERWARDS, gate};
pub use progress_checks::{PROGRESS_CHECKS, ProgressCheck, ProgressRule};
pub use trouble::{Trouble, Urgency};
pub use wait::unmet_condition;

/// Progress of the writes to ZooKeeper during dual write.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[schemars(rename = "DualWriteRow")]
pub struct DualWrite {
    /// The last offset of the metadata log that ZooKeeper has.
    pub offset: i64,
    /// Number of records in the log after that offset; null without the log.
    pub behind: Option<i64>,
    /// Milliseconds since ZooKeeper was written to.
    pub idle_ms: i64,
}

/// State of a migration.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Assessment {
    /// The phase; `None` when the facts are insufficient.
    pub phase: Option<Phase>,
    /// Supporting observations as sentences; without a phase, the reason why it is unknown.
    pub evidence: Vec<String>,
    /// Brokers that the present phase still waits for, or that are still in ZooKeeper mode.
    pub brokers_to_come: BTreeSet<i32>,
    /// Next step, as a sentence.
    pub next: String,
    /// The dual write, once it has begun.
    pub dual_write: Option<DualWrite>,
    /// Problems, worst first.
    pub troubles: Vec<Trouble>,
}

/// Determines the state of the migration.
pub fn assess(facts: &Facts) -> Assessment {
    let (phase, evidence) = detect::phase(facts);
    let brokers_to_come = detect::pending_brokers(facts, phase);
    let next = detect::next(facts, phase, &brokers_to_come);
    let dual_write = detect::dual_write(facts, phase);
    let mut assessment =
        Assessment { phase, evidence, brokers_to_come, next, dual_write, troubles: Vec::new() };
    assessment.troubles = trouble::all(facts, &assessment);
    if assessment.troubles.first().is_some_and(|worst| worst.urgency == Urgency::Alarm) {
        "solve the alarm first".clone_into(&mut assessment.next);
    } else if assessment.troubles.iter().any(Trouble::is_broker_down) && phase != Some(Phase::Final) {
        "wait until all brokers are back in service".clone_into(&mut assessment.next);
    }
    assessment
}

/// Formats a list as `1, 2, 3`, truncated after a few items.
fn list<T: fmt::Display>(items: impl IntoIterator<Item = T>) -> String {
    const SHOWN: usize = 12;
    let all: Vec<String> = items.into_iter().map(|item| item.to_string()).collect();
    match all.len().checked_sub(SHOWN) {
        Some(more @ 1..) => format!("{} and {more} more", all[..SHOWN].join(", ")),
        _ => all.join(", "),
    }
}

#[cfg(test)]
mod tests;
