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
mod log;
mod mark;
mod phase_nodes;
mod progress_checks;
mod trouble;
mod wait;

use std::collections::BTreeSet;
use std::fmt;
use std::str::FromStr;

use schemars::JsonSchema;
use serde::Serialize;

use crate::checks::Step;

pub(crate) use detect::MAX_IDLE_MS;
pub use events::{MigrationEvent, events};
pub use facts::{Facts, Health, Node, Quorum, ZooKeeper};
pub use gate::{Condition, Goal, IMPOSSIBLE_AFTERWARDS, gate};
pub use log::{LogFacts, Migration, Registration};
pub(crate) use mark::Mark;
pub use phase_nodes::PhaseNodes;
pub use progress_checks::{PROGRESS_CHECKS, ProgressCheck, ProgressRule};
pub use trouble::{Trouble, Urgency};
pub use wait::unmet_condition;

/// The phases of a migration, in order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Phase {
    /// A: brokers with ZooKeeper, and no migration.
    ZooKeeper,
    /// B: the controllers run and wait for the brokers.
    Controllers,
    /// C: brokers go into migration mode, one after the other.
    Brokers,
    /// D: the metadata is copied.
    Copy,
    /// E: a KRaft controller is active, and some brokers are in ZooKeeper mode. Changes are written to both sides.
    Hybrid,
    /// F: all brokers are KRaft brokers; everything is still written to ZooKeeper.
    DualWrite,
    /// G: ZooKeeper is no longer written to. There is no way back.
    Final,
}

impl Phase {
    /// All of them, in order.
    pub const ALL: [Self; 7] = [
        Self::ZooKeeper,
        Self::Controllers,
        Self::Brokers,
        Self::Copy,
        Self::Hybrid,
        Self::DualWrite,
        Self::Final,
    ];

    /// Its letter, `A` to `G`.
    pub fn letter(self) -> char {
        char::from(b'A' + self as u8)
    }

    /// Name on the command line.
    pub fn name(self) -> &'static str {
        match self {
            Self::ZooKeeper => "zookeeper",
            Self::Controllers => "controllers",
            Self::Brokers => "brokers",
            Self::Copy => "copy",
            Self::Hybrid => "hybrid",
            Self::DualWrite => "dual-write",
            Self::Final => "final",
        }
    }

    /// The last step that must still be possible in this phase; `None` when the migration is over.
    pub fn last_step(self) -> Option<Step> {
        match self {
            Self::ZooKeeper | Self::Controllers | Self::Brokers | Self::Copy | Self::Hybrid => {
                Some(Step::Kraft)
            }
            Self::DualWrite => Some(Step::Finalize),
            Self::Final => None,
        }
    }

    /// Description of the cluster in this phase.
    pub fn meaning(self) -> &'static str {
        match self {
            Self::ZooKeeper => "brokers with ZooKeeper, no migration",
            Self::Controllers => "the controllers run and wait for the brokers",
            Self::Brokers => "brokers restart in migration mode",
            Self::Copy => "the metadata is being copied",
            Self::Hybrid => "a KRaft controller is active; some brokers still use ZooKeeper mode",
            Self::DualWrite => "all brokers use KRaft mode; ZooKeeper still receives every change",
            Self::Final => "ZooKeeper is no longer used; no way back",
        }
    }
}

impl fmt::Display for Phase {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.letter(), self.name())
    }
}

impl FromStr for Phase {
    type Err = String;

    /// Reads a letter or a name, in any case.
    fn from_str(text: &str) -> Result<Self, String> {
        let is_meant = |phase: &Self| {
            text.eq_ignore_ascii_case(phase.name()) || text.eq_ignore_ascii_case(&phase.letter().to_string())
        };
        Self::ALL.into_iter().find(is_meant).ok_or_else(|| {
            let names = Self::ALL.map(|phase| format!("{}={}", phase.letter(), phase.name()));
            format!("unknown phase; use one of {}", names.join(", "))
        })
    }
}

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
