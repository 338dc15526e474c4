//! Compares connectors with the journal, and plans the actions that restore them.

use std::collections::BTreeMap;

use kr_client::undo::ConnectorChange;
use kr_connect::{Config, Connect, Connector, State};
use kr_text::count::counted;
use kr_text::shell::operand;

use super::value::RestoredValue;
use crate::connectors::{ConnectorAction, ConnectorSteps};
use crate::error::OpsError;
use crate::send::Target;

const ABSENT: &str = "(absent)";

/// Undo of one connector.
struct Restoration {
    now: String,
    then: String,
    is_as_left: bool,
    /// `None` if nothing is left to do.
    action: Option<ConnectorAction>,
}

/// Returns the values that an undo restores, and its steps.
pub async fn plan(
    connect: &Connect,
    changes: &BTreeMap<String, ConnectorChange>,
) -> Result<(Vec<RestoredValue>, ConnectorSteps), OpsError> {
    let mut values = Vec::new();
    let mut steps = ConnectorSteps::default();
    for (name, change) in changes {
        let Restoration { now, then, is_as_left, action } = restoration(connect, name, change).await?;
        let object = Target::Connector(name.clone());
        values.push(RestoredValue { target: format!("connector {name}"), object, now, then, is_as_left });
        steps.actions.extend(action.map(|action| (name.clone(), action)));
    }
    Ok((values, steps))
}

/// Compares a connector with a change in the journal, and returns the action that reverts the change. `is_as_left` in the
/// result is false if someone has changed the connector since.
async fn restoration(
    connect: &Connect,
    name: &str,
    change: &ConnectorChange,
) -> Result<Restoration, OpsError> {
    let Some(current) = connect.find(name).await? else { return restoration_of_absent(name, change) };

    Ok(match change {
        ConnectorChange::Created { config } => Restoration {
            now: current.state().name().to_owned(),
            then: ABSENT.to_owned(),
            is_as_left: has_config(&current, config),
            action: Some(ConnectorAction::Delete(current.into())),
        },
        ConnectorChange::Configured { before, after } => {
            Restoration { is_as_left: has_config(&current, after), ..of_config(current, before)? }
        }
        // Someone has created a connector with this name since.
        ConnectorChange::Deleted { config, .. } => {
            Restoration { is_as_left: false, ..of_config(current, config)? }
        }
        ConnectorChange::State { before, after } => {
            let state = current.target();
            Restoration {
                now: state.name().to_owned(),
                then: before.name().to_owned(),
                is_as_left: state == *after,
                action: Some(ConnectorAction::SetState { before: state, after: *before }),
            }
        }
        ConnectorChange::OffsetsReset { before } => {
            require_stopped(&current)?;
            let offset_count = connect.offsets(name).await?.len();
            Restoration {
                now: counted(offset_count, "offset"),
                then: counted(before.len(), "offset"),
                is_as_left: offset_count == 0,
                action: Some(ConnectorAction::SetOffsets(before.clone())),
            }
        }
    })
}

/// Returns the undo for a connector that does not exist. Fails unless the change has created or deleted it.
fn restoration_of_absent(name: &str, change: &ConnectorChange) -> Result<Restoration, OpsError> {
    let (then, action) = match change {
        ConnectorChange::Created { .. } => (ABSENT, None),
        ConnectorChange::Deleted { config, state } => {
            (state.name(), Some(ConnectorAction::Create(unmasked(name, config, None)?, *state)))
        }
        _ => return Err(Connect::missing(name).into()),
    };
    Ok(Restoration { now: ABSENT.to_owned(), then: then.to_owned(), is_as_left: true, action })
}

/// Returns an error unless a connector is stopped, which a change of its offsets needs.
pub fn require_stopped(connector: &Connector) -> Result<(), OpsError> {
    if connector.state() == State::Stopped {
        return Ok(());
    }
    let name = &connector.name;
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

fn unmasked(
    name: &str,
    masked: &BTreeMap<String, String>,
    current: Option<&Config>,
) -> Result<Config, OpsError> {
    Config::new(masked.clone()).unmasked(current).map_err(|key| {
        OpsError::failed(format!(
            "cannot restore connector \"{name}\": the journal does not have the secret in {key}"
        ))
        .hint("apply its earlier file with `kr connect apply`")
    })
}

fn of_config(current: Connector, masked: &BTreeMap<String, String>) -> Result<Restoration, OpsError> {
    let config = unmasked(&current.name, masked, Some(&current.config))?;
    let differences = current.config.differences(&config);
    let now: Vec<String> =
        differences.iter().filter_map(|one| Some(format!("{}={}", one.key, one.before.as_ref()?))).collect();
    let then: Vec<String> =
        differences.iter().filter_map(|one| Some(format!("{}={}", one.key, one.after.as_ref()?))).collect();

    let action =
        (!differences.is_empty()).then(|| ConnectorAction::Configure { current: current.into(), config });
    Ok(Restoration { now: now.join(", "), then: then.join(", "), is_as_left: true, action })
}
