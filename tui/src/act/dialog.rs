//! State of the menu of actions and of the dialogs that follow it. [`crate::change_dialog`] handles their keys.

use std::sync::Arc;

use kr_client::admin::TopicPartition;
use kr_wire::ids::NodeId;

use super::{ChangeRequest, CommandResult, RiskLevel};

/// Entry of the menu.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ActionEntry {
    /// Title in the menu.
    pub title: String,
    /// Risk.
    pub level: RiskLevel,
    /// Next dialog.
    pub begins: NextDialog,
    /// Reason why the action is unavailable.
    pub obstacle: Option<String>,
}

/// Dialog that follows a menu entry.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum NextDialog {
    /// Confirmation of a complete change.
    Change(ChangeRequest),
    /// Input of a missing value.
    IncompleteChange(IncompleteChange),
}

/// Change that lacks a value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum IncompleteChange {
    /// New position for the offsets of a group.
    Reset(Arc<str>),
    /// New replicas of a partition.
    Replicas(TopicPartition),
}

impl IncompleteChange {
    /// Question to the user.
    pub fn prompt(&self) -> String {
        match self {
            Self::Reset(group) => {
                format!(
                    "New position of group {group}: earliest, latest, OFFSET, +N, -N, TIME, -1h or group:OTHER"
                )
            }
            Self::Replicas(partition) => {
                format!("Brokers for {partition}, separated by commas, the preferred leader first")
            }
        }
    }

    /// Returns the change, or a message if the input is invalid.
    pub fn finish(&self, input: &str) -> Result<ChangeRequest, String> {
        let input = input.trim();
        match self {
            Self::Reset(_) if input.is_empty() => {
                Err("type a position, such as earliest, latest or -1h".to_owned())
            }
            // The command validates the position in its dry run.
            Self::Reset(group) => Ok(ChangeRequest::ResetOffsets(group.clone(), input.to_owned())),
            Self::Replicas(partition) => {
                let read = |id: &str| {
                    id.trim().parse().map(NodeId).map_err(|_| format!("\"{}\" is not a broker id", id.trim()))
                };
                let nodes = input.split(',').map(read).collect::<Result<Vec<_>, _>>()?;
                let twice = nodes.iter().find(|id| nodes.iter().filter(|other| other == id).count() > 1);
                match twice {
                    Some(id) => Err(format!("broker {id} is listed twice")),
                    None => Ok(ChangeRequest::Reassign(partition.clone(), nodes)),
                }
            }
        }
    }
}

/// Change that is being confirmed or executed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Dialog {
    /// Change to make.
    pub change: ChangeRequest,
    /// Progress of the dialog.
    pub progress: ChangeProgress,
    /// Result of the dry run.
    pub tried: Option<CommandResult>,
    /// Text to type as confirmation; without it, `y` is enough.
    pub word: Option<String>,
    /// Typed text.
    pub typed: String,
    /// Index of the first visible line.
    pub top: usize,
}

/// Progress of a change in its dialog.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ChangeProgress {
    /// The dry run is running.
    Trying,
    /// Waiting for confirmation.
    Asking,
    /// The command is running.
    Doing,
    /// The command has ended.
    Done(CommandResult),
}
