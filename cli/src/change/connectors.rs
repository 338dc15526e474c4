//! Sends changes of connectors with the confirmation and the journal of [`crate::change`], for `kr connect` and `kr undo`.

use std::collections::BTreeMap;

use kr_client::undo::{ConnectorChange, UndoData};
use kr_connect::{Arrival, Connect, Summary, TargetState};
use kr_ops::connectors::ConnectorAction;
use kr_ops::error::Kind;
use kr_ops::observer::{Event, Observer};
use kr_ops::report::{Failure, Report};
use kr_text::shell::operand;

use crate::context::Context;
use crate::context::open_change::record_completed_part;
use crate::error::CliError;

/// Sends each action, and replaces the items of those that fail by failures. `is_of` says if an item is about a connector.
///
/// Undo data is recorded after each action, so the result has none. The error of an only action is returned instead.
pub async fn send<T>(
    context: &mut Context,
    connect: &Connect,
    actions: &BTreeMap<String, ConnectorAction>,
    report: &mut Report<T>,
    is_of: impl Fn(&T, &str) -> bool,
) -> Result<Option<UndoData>, CliError> {
    let mut changes = BTreeMap::new();
    let mut outage: Option<kr_connect::Error> = None;
    for (name, action) in actions {
        // Nothing more is sent after the workers were unavailable, because each request would wait as long.
        let sent = match &outage {
            Some(error) => {
                Err(Failure::new("NOT_SENT", name, format!("did not change connector \"{name}\": {error}")))
            }
            None => match send_one(context, connect, name, action, &mut changes).await {
                Ok(()) => Ok(()),
                Err(error) if actions.len() == 1 => return Err(error.into()),
                Err(error) => {
                    let failure = Failure::of_service(name, &error);
                    outage = error.is_unavailable().then_some(error);
                    Err(failure)
                }
            },
        };

        if let Err(failure) = sent {
            report.items.retain(|item| !is_of(item, name));
            report.failures.push(failure);
        }
    }
    Ok(None)
}

/// Sends an action, and adds its undo to `changes` and to the journal. Data that the worker discards is also kept if the
/// outcome is unknown, because there may be no other copy.
async fn send_one(
    context: &mut Context,
    connect: &Connect,
    name: &str,
    action: &ConnectorAction,
    changes: &mut BTreeMap<String, ConnectorChange>,
) -> Result<(), kr_connect::Error> {
    let mut with_action = changes.clone();
    with_action.extend(action.undo().map(|change| (name.to_owned(), change)));
    let undo = UndoData::Connectors { urls: connect.urls(), changes: with_action.clone() };
    if action.discards_data() {
        context.notify(Event::PartStarted(undo.clone()));
    }

    let sent = action.send(connect, name).await;
    let may_have_discarded =
        action.discards_data() && sent.as_ref().is_err_and(kr_connect::Error::may_have_been_done);
    if sent.is_ok() || may_have_discarded {
        *changes = with_action;
        record_completed_part(context, undo);
    }
    sent
}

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
