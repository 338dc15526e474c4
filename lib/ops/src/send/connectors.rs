//! Sends the steps that change connectors. Each connector is one part of the undo.

use kr_client::undo::UndoData;
use kr_connect::Connect;

use super::{Sent, Target};
use crate::connectors::{ConnectorAction, ConnectorSteps};
use crate::error::OpsError;
use crate::observer::{Observer, UndoEvent};
use crate::report::Failure;

/// Sends each action. A failure does not affect the others, and that of an only action is returned as an error.
pub(super) async fn send(
    connect: &Connect,
    ConnectorSteps { actions, .. }: &ConnectorSteps,
    sent: &mut Sent,
    observer: &mut dyn Observer,
) -> Result<(), OpsError> {
    let all = actions.iter().map(|(name, action)| undo_of(connect, name, action));
    observer.record(UndoEvent::Planned(all.collect()));

    let mut outage: Option<kr_connect::Error> = None;
    for (name, action) in actions {
        let target = Target::Connector(name.clone());
        // Nothing more is sent after the workers were unavailable, because each request would wait as long.
        if let Some(error) = &outage {
            let message = format!("did not change connector \"{name}\": {error}");
            sent.add_failure(target, Failure::new("NOT_SENT", name, message));
            continue;
        }

        let undo = undo_of(connect, name, action);
        observer.record(UndoEvent::Started(undo.clone()));
        let result = action.send(connect, name).await;
        let is_rejected = result.as_ref().is_err_and(|error| !error.may_have_been_done());
        observer.record(UndoEvent::Completed(if is_rejected { Vec::new() } else { vec![undo] }));

        match result {
            Ok(()) => {}
            Err(error) if actions.len() == 1 => return Err(error.into()),
            Err(error) => {
                sent.add_failure(target, Failure::of_service(name, &error));
                outage = error.is_unavailable().then_some(error);
            }
        }
    }
    Ok(())
}

fn undo_of(connect: &Connect, name: &str, action: &ConnectorAction) -> UndoData {
    let changes = action.undo().map(|change| (name.to_owned(), change)).into_iter().collect();
    UndoData::Connectors { urls: connect.urls(), changes }
}
