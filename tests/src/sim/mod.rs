//! Simulation of whole clusters: nodes, network, disks and clients in virtual time, with faults, all derived from one
//! seed.
//!
//! In normal mode, the cluster gets only faults that it guarantees to survive, and every invariant must hold. With
//! [`Mode::Beyond`], records may be lost, but the quorum keeps its guarantees, no node fails, and after all faults the
//! cluster serves new clients normally.
//!
//! A run uses one thread, one event queue and one random number generator, so the same seed always gives the same run.
//! After a phase with faults, all faults end, and the cluster must be healthy within a limit of virtual time. The
//! invariants ([`checks`]) are checked after every event, and the results of clients are compared with the committed
//! data ([`truth`]).

pub mod agenda;
pub mod chance;
pub mod checks;
pub mod clients;
pub mod compacted;
mod connections;
pub mod consumer_groups;
pub mod faults;
pub mod groups;
pub mod machine;
pub mod mutant;
pub mod net;
pub mod outages;
pub mod plan;
mod processes;
mod reshaping;
pub mod shape;
pub mod share_groups;
pub mod simulation;
pub mod streams_groups;
pub mod supervisor;
mod trace;
pub mod transactions;
pub mod truth;

pub use mutant::Mutant;
pub use plan::{Mode, Plan};

use simulation::Simulation;

/// Result of a run.
#[derive(Debug, Default)]
pub struct Report {
    /// Seed of the run.
    pub seed: u64,
    /// Hash of all events.
    pub hash: u64,
    /// Number of events.
    pub events: u64,
    /// Virtual duration in microseconds.
    pub virtual_us: u64,
    /// Number of committed records in the topics of the clients.
    pub records: i64,
    /// Number of committed additions and removals of voters.
    pub voter_changes: usize,
    /// Number of times that a node has truncated a change of the voters.
    pub truncated_voter_changes: usize,
    /// Number of replaced disks.
    pub replaced_disks: usize,
    /// True if a broker was added and removed again.
    pub has_removed_broker: bool,
    /// Number of topics that were deleted while they held records.
    pub deleted_topics: usize,
    /// Number of times that all nodes were stopped or killed together.
    pub full_restarts: usize,
    /// Number of times that a removed broker joined again.
    pub reused_broker_ids: usize,
    /// Description of the failure, if there is one.
    pub failure: Option<String>,
    /// Last events as text, if requested.
    pub lines: Vec<String>,
}

/// Runs a plan to its end or its first failure. With `with_log`, keeps the last events as text.
pub fn run(plan: Plan, steps: Option<u64>, with_log: bool) -> Report {
    Simulation::new(plan, with_log).run(steps)
}
