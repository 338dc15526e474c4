//! Changes of connectors as data, their requests, and the data for their undo.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kr_client::safety::Operation;
use kr_client::undo::ConnectorChange;
use kr_connect::{Config, Connect, Connector, Error, Summary, TargetState};
use serde_json::Value;

/// Changes of connectors that need the same operation.
#[derive(Clone, Debug, Default)]
pub struct ConnectorSteps {
    /// Action for each connector, by name.
    pub actions: BTreeMap<String, ConnectorAction>,
    /// Id of the workers' Kafka cluster, if it is not the selected one.
    pub other_cluster: Option<String>,
}

/// Change of one connector.
#[derive(Clone, Debug)]
pub enum ConnectorAction {
    /// Creates it in a state.
    Create(Config, TargetState),
    /// Creates it again after a deletion, even if the worker can set the state only afterwards.
    Restore(Config, TargetState),
    /// Replaces its config.
    Configure { current: Box<Connector>, config: Config },
    /// Restarts it with its tasks, or only what has failed.
    Restart { current: Summary, is_only_failed: bool },
    /// Pauses, resumes or stops it. `before` is `None` if the worker does not show it.
    SetState { before: Option<TargetState>, after: TargetState },
    /// Deletes it.
    Delete(Box<Connector>),
    /// Removes its offsets.
    ResetOffsets { current: Box<Connector>, offsets: Arc<[Value]> },
    /// Sets its offsets.
    SetOffsets(Arc<[Value]>),
}

impl ConnectorAction {
    /// Returns the operation of its requests.
    pub fn operation(&self) -> Operation {
        match self {
            Self::Create(..) | Self::Restore(..) | Self::Configure { .. } => Operation::CONNECT_APPLY,
            Self::Restart { .. } => Operation::CONNECT_RESTART,
            Self::SetState { .. } => Operation::CONNECT_STATE,
            Self::Delete(_) => Operation::CONNECT_DELETE,
            Self::ResetOffsets { .. } | Self::SetOffsets(_) => Operation::CONNECT_OFFSETS,
        }
    }

    /// Returns the state that the connector reaches after the answer, if there is something to wait for.
    pub fn goal(&self) -> Option<TargetState> {
        match self {
            Self::Create(_, state) | Self::Restore(_, state) | Self::SetState { after: state, .. } => {
                Some(*state)
            }
            Self::Configure { current, .. } => Some(current.target()),
            Self::Restart { current, .. } => Some(current.target),
            Self::Delete(_) | Self::ResetOffsets { .. } | Self::SetOffsets(_) => None,
        }
    }

    /// Sends its requests.
    pub async fn send(&self, connect: &Connect, name: &str) -> Result<(), Error> {
        match self {
            Self::Create(config, state) => connect.create(name, config, *state).await,
            Self::Restore(config, state) => connect.restore(name, config, *state).await,
            Self::Configure { config, .. } => connect.configure(name, config).await,
            Self::Restart { current, is_only_failed } => connect.restart(current, *is_only_failed).await,
            Self::SetState { after, .. } => connect.set_state(name, *after).await,
            Self::Delete(_) => connect.delete(name).await,
            Self::ResetOffsets { .. } => connect.reset_offsets(name).await,
            // A worker rejects an empty list.
            Self::SetOffsets(offsets) if offsets.is_empty() => connect.reset_offsets(name).await,
            Self::SetOffsets(offsets) => connect.set_offsets(name, offsets).await,
        }
    }

    /// Returns the keys whose secrets are gone afterwards. The journal cannot keep them.
    pub fn lost_secrets(&self) -> Vec<String> {
        match self {
            Self::Configure { current, config } => {
                let changed = current.config.differences(config).into_iter().map(|difference| difference.key);
                let secret_keys: BTreeSet<&str> = current.config.secret_keys().collect();
                changed.filter(|key| secret_keys.contains(key.as_str())).collect()
            }
            Self::Delete(current) => current.config.secret_keys().map(str::to_owned).collect(),
            _ => Vec::new(),
        }
    }

    /// Returns the entry for the journal, if the action can be undone.
    pub fn undo(&self) -> Option<ConnectorChange> {
        match self {
            Self::Create(config, _) | Self::Restore(config, _) => {
                Some(ConnectorChange::Created { config: config.masked() })
            }
            Self::Configure { current, config } => Some(ConnectorChange::Configured {
                before: current.config.masked(),
                after: config.masked(),
                lost_secrets: self.lost_secrets(),
            }),
            Self::SetState { before: Some(before), after } if before != after => {
                Some(ConnectorChange::State { before: *before, after: *after })
            }
            Self::Delete(current) => {
                Some(ConnectorChange::Deleted { config: current.config.masked(), state: current.target() })
            }
            Self::ResetOffsets { current, offsets } => {
                let has_secret = offsets.iter().any(|offset| current.config.mask_in_json(offset) != *offset);
                (!has_secret).then(|| ConnectorChange::OffsetsReset { before: offsets.to_vec() })
            }
            Self::SetState { .. } | Self::Restart { .. } | Self::SetOffsets(_) => None,
        }
    }
}
