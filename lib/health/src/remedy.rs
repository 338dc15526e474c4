//! Changes to a cluster that a rule proposes. `kr_ops::advice` plans and reviews them before any view shows them.

use kr_text::shell::operand;
use kr_wire::ids::NodeId;

/// Change to the replicas, leaders or configs of partitions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Remedy {
    /// Moves the leadership off a broker.
    Demote(NodeId),
    /// Moves the replicas off a broker.
    Drain(NodeId),
    /// Cancels the reassignments that wait for a broker that is down.
    CancelStalledMoves,
    /// Sets `min.insync.replicas` of a topic.
    SetMinIsr { topic: String, min_isr: usize },
}

impl Remedy {
    /// Returns the command line.
    pub fn command(&self) -> String {
        match self {
            Self::Demote(id) => format!("kr broker demote {id}"),
            Self::Drain(id) => format!("kr reassign plan drain {id} --out plan.json"),
            Self::CancelStalledMoves => "kr reassign cancel --stalled".to_owned(),
            Self::SetMinIsr { topic, min_isr } => {
                format!("kr topic config set {} min.insync.replicas={min_isr}", operand(topic))
            }
        }
    }
}

/// Remedy that has not been reviewed yet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Proposal {
    /// Text before the command.
    pub purpose: &'static str,
    /// Proposed change.
    pub remedy: Remedy,
    /// Advice to show if the change cannot run, or would add a problem.
    pub otherwise: Option<&'static str>,
}
