//! Planted bugs. They prove that the simulator detects violations of the protocol.

/// Planted bugs to enable; none by default.
#[derive(Clone, Copy, Debug, Default)]
pub struct Mutants {
    /// A follower whose log diverges truncates it to its high watermark instead of to the point of divergence.
    pub truncate_to_high_watermark: bool,
    /// A starting broker compares its logs with metadata that it is still replaying, and deletes those of newer topics.
    pub opens_logs_during_replay: bool,
    /// The checkpoints keep the entries of a deleted log, and apply to the next log with its name.
    pub keeps_deleted_checkpoints: bool,
    /// Planted bugs of the raft state machine.
    pub raft: kr_raft::Mutants,
    /// Planted bugs of the controller.
    pub controller: kr_metadata::controller::Mutants,
    /// Planted bugs of the group coordinators.
    pub groups: kr_coordinator::Mutants,
    /// Planted bugs of the transaction coordinators.
    pub transactions: kr_coordinator::TxnMutants,
    /// Planted bug of the partition logs.
    pub log: Option<kr_log::mutants::Mutant>,
}
