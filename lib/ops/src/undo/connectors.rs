//! Compares connectors with the journal, and plans the actions that restore them.

use std::collections::BTreeMap;

use kr_client::undo::ConnectorChange;
use kr_connect::{Arrival, Config, Connect, Connector, State, TargetState};
use kr_text::count::counted;
use kr_text::shell::operand;

use super::connector_secrets::{EarlierConfig, MissingSecrets, SuppliedSecrets, earlier_config, failure};
use crate::connectors::{ConnectorAction, ConnectorSteps};
use crate::error::OpsError;
use crate::report::Failure;
use crate::restored_value::RestoredValue;
use crate::send::Target;

const ABSENT: &str = "(absent)";

/// Undo of one connector.
#[derive(Default)]
struct Restoration {
    now: String,
    then: String,
    is_as_left: bool,
    /// `None` if nothing is left to do.
    action: Option<ConnectorAction>,
    /// Keys whose earlier secrets are unknown.
    missing: MissingSecrets,
    /// True if the connector was deleted after the change.
    is_gone: bool,
}

/// Undo of a change of connectors.
#[derive(Default)]
pub struct ConnectorUndo {
    /// Values that it restores.
    pub values: Vec<RestoredValue>,
    /// Actions that restore them.
    pub steps: ConnectorSteps,
    /// Connectors that stay as they are, because they need secrets from the user or no longer exist.
    pub incomplete: Vec<Failure>,
}

/// Plans the undo of the change with this id.
pub async fn plan(
    connect: &Connect,
    id: &str,
    changes: &BTreeMap<String, ConnectorChange>,
    supplied: &SuppliedSecrets,
) -> Result<ConnectorUndo, OpsError> {
    let mut undo = ConnectorUndo::default();
    for (name, change) in changes {
        let Restoration { now, then, is_as_left, action, missing, is_gone } =
            restoration(connect, name, change, supplied).await?;
        let object = Target::Connector(name.clone());
        undo.values.push(RestoredValue {
            target: format!("connector {name}"),
            object,
            now,
            then,
            is_as_left,
        });
        undo.steps.actions.extend(action.map(|action| (name.clone(), action)));
        if !missing.is_empty() {
            undo.incomplete.push(failure(id, name, &missing));
        }
        if is_gone {
            undo.incomplete.push(Failure::of_service(name, &Connect::missing(name)));
        }
    }
    Ok(undo)
}

/// Compares a connector with a change in the journal, and returns the action that reverts the change. `is_as_left` in the
/// result is false if someone has changed the connector since.
async fn restoration(
    connect: &Connect,
    name: &str,
    change: &ConnectorChange,
    supplied: &SuppliedSecrets,
) -> Result<Restoration, OpsError> {
    let Some(current) = connect.find(name).await? else {
        return Ok(restoration_of_absent(name, change, supplied));
    };

    Ok(match change {
        ConnectorChange::Created { config } => Restoration {
            now: current.state().name().to_owned(),
            then: ABSENT.to_owned(),
            is_as_left: has_config(&current, config),
            action: Some(ConnectorAction::Delete(current.into())),
            ..Restoration::default()
        },
        ConnectorChange::Configured { before, after, lost_secrets } => {
            let earlier = earlier_config(name, before, lost_secrets, &current.config, supplied);
            // Everything but the secrets may be restored already.
            let lacks_only_secrets =
                current.config.differences(&earlier.config).iter().all(|one| lost_secrets.contains(&one.key));
            Restoration {
                is_as_left: has_config(&current, after) || lacks_only_secrets,
                ..of_config(current, earlier)
            }
        }
        // Someone, or an earlier undo, has created a connector with this name since.
        ConnectorChange::Deleted { config, .. } => {
            let earlier = earlier_config(name, config, &[], &current.config, supplied);
            of_config(current, earlier)
        }
        ConnectorChange::State { before, after } => {
            let state = current.target();
            Restoration {
                now: state.name().to_owned(),
                then: before.name().to_owned(),
                is_as_left: state == *after || state == *before,
                action: Some(ConnectorAction::SetState {
                    before: current.summary().known_target(),
                    after: *before,
                }),
                ..Restoration::default()
            }
        }
        ConnectorChange::OffsetsReset { before } => {
            require_stopped(connect, &current).await?;
            let offset_count = connect.offsets(name).await?.len();
            // A worker replaces only the offsets of the partitions that it gets.
            let kept =
                if offset_count > 0 && !before.is_empty() { ", and those of other partitions" } else { "" };
            Restoration {
                now: counted(offset_count, "offset"),
                then: counted(before.len(), "offset") + kept,
                is_as_left: offset_count == 0,
                action: Some(ConnectorAction::SetOffsets(before.as_slice().into())),
                ..Restoration::default()
            }
        }
    })
}

/// Returns the undo for a connector that does not exist.
fn restoration_of_absent(name: &str, change: &ConnectorChange, supplied: &SuppliedSecrets) -> Restoration {
    let stays_absent = Restoration {
        now: ABSENT.to_owned(),
        then: ABSENT.to_owned(),
        is_as_left: true,
        ..Restoration::default()
    };
    let (masked, state) = match change {
        ConnectorChange::Created { .. } => return stays_absent,
        ConnectorChange::Deleted { config, state } => (config, *state),
        _ => return Restoration { is_as_left: false, is_gone: true, ..stays_absent },
    };

    let EarlierConfig { config, missing } = earlier_config(name, masked, &[], &Config::default(), supplied);
    if !missing.is_empty() {
        return Restoration { missing, ..stays_absent };
    }
    Restoration {
        then: state.name().to_owned(),
        action: Some(ConnectorAction::Restore(config, state)),
        ..stays_absent
    }
}

/// Returns an error unless a connector is stopped, which a change of its offsets needs.
pub async fn require_stopped(connect: &Connect, connector: &Connector) -> Result<(), OpsError> {
    if connector.state() == State::Stopped {
        return Ok(());
    }

    // After a stop, another worker may list the tasks a little longer.
    let name = &connector.name;
    if connector.target() == TargetState::Stopped {
        let results = connect.wait_for(&[(name.clone(), TargetState::Stopped)].into()).await?;
        if results.values().all(|(arrival, _)| *arrival == Arrival::Reached) {
            return Ok(());
        }
    }

    Err(OpsError::failed(format!(
        "cannot change the offsets of connector \"{name}\": {}",
        connector.summary().describe()
    ))
    .hint(format!("run `kr connect stop {}` first; a pause is not enough", operand(name))))
}

/// Returns true if a connector has a config of the journal, as far as that shows the values.
fn has_config(connector: &Connector, masked: &BTreeMap<String, String>) -> bool {
    let config = Config::new(masked.clone()).unmasked(Some(&connector.config));
    config.is_ok_and(|config| connector.config.differences(&config).is_empty())
}

fn of_config(mut current: Connector, earlier: EarlierConfig) -> Restoration {
    let EarlierConfig { mut config, missing } = earlier;
    config.share_password_keys(&mut current.config);

    let differences = current.config.differences(&config);
    let now: Vec<String> =
        differences.iter().filter_map(|one| Some(format!("{}={}", one.key, one.before.as_ref()?))).collect();
    let then: Vec<String> =
        differences.iter().filter_map(|one| Some(format!("{}={}", one.key, one.after.as_ref()?))).collect();

    let unchanged = Restoration {
        now: now.join(", "),
        then: now.join(", "),
        is_as_left: differences.is_empty(),
        missing,
        ..Restoration::default()
    };
    // Earlier keys with a current secret, such as the URL of another database, are a config that never existed.
    if differences.is_empty() || !unchanged.missing.is_empty() {
        return unchanged;
    }
    let action = ConnectorAction::Configure { current: current.into(), config };
    Restoration { then: then.join(", "), action: Some(action), ..unchanged }
}
