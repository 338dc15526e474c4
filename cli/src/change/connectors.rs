//! Sends changes of connectors with the confirmation and the journal of [`crate::change`], for `kr connect` and `kr undo`.

use std::collections::BTreeMap;

use kr_client::undo::UndoData;
use kr_connect::Connect;
use kr_ops::connectors::ConnectorAction;
use kr_ops::report::{Failure, Report};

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
            None => match action.send(connect, name).await {
                Ok(()) => Ok(()),
                Err(error) if actions.len() == 1 => return Err(error.into()),
                Err(error) => {
                    let failure = Failure::of_service(name, &error);
                    outage = error.is_unavailable().then_some(error);
                    Err(failure)
                }
            },
        };

        match sent {
            Ok(()) => {
                changes.extend(action.undo().map(|change| (name.clone(), change)));
                record_completed_part(
                    context,
                    UndoData::Connectors { urls: connect.urls(), changes: changes.clone() },
                );
            }
            Err(failure) => {
                report.items.retain(|item| !is_of(item, name));
                report.failures.push(failure);
            }
        }
    }
    Ok(None)
}
