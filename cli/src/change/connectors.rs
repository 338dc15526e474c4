//! Waits until changed connectors have their states, for `kr connect` and `kr undo`.

use std::collections::BTreeMap;

use kr_connect::{Arrival, Connect, Summary, TargetState};
use kr_ops::error::Kind;
use kr_text::shell::operand;

use crate::error::CliError;

/// Results of [`Connect::wait_for`].
type Arrivals = BTreeMap<String, (Arrival, Option<Summary>)>;

/// Waits until the connectors have these states, or have failed.
pub async fn wait(connect: &Connect, goals: &BTreeMap<String, TargetState>) -> Result<Arrivals, CliError> {
    let arrivals = connect.wait_for(goals).await;
    arrivals.map_err(|error| {
        CliError::from(error).hint("the change was made; see its result with `kr connect list`")
    })
}

/// Fails for the first connector that has not reached its state. `is_changed` says if this command has changed a connector.
pub fn require_reached(
    arrivals: &Arrivals,
    goals: &BTreeMap<String, TargetState>,
    is_changed: impl Fn(&str) -> bool,
) -> Result<(), CliError> {
    let Some((name, result)) = arrivals.iter().find(|(_, (arrival, _))| *arrival != Arrival::Reached) else {
        return Ok(());
    };
    let outcome = if is_changed(name) { "the change was made" } else { "no change was needed" };

    if let (Arrival::Failed, Some(summary)) = result {
        let error = CliError::new(Kind::Condition, format!("{outcome}, but connector \"{name}\" has failed"));
        return Err(summary.remedy().into_iter().fold(error, CliError::hint));
    }
    let message = format!("{outcome}, but connector \"{name}\" is not {} yet", goals[name].name());
    let hint =
        format!("follow it with `kr connect describe {}`, or wait longer with --timeout", operand(name));
    Err(CliError::new(Kind::Condition, message).hint(hint))
}
