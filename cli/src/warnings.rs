//! Warnings about a listing that may be outdated or incomplete, because controllers or brokers do not respond.

use kr_client::Client;
use kr_client::admin::Nodes;
use kr_ops::cluster::unconfirmed::without_controller;
use kr_ops::report::Failure;

use crate::context::Context;
use crate::output::Format;

/// Prints the reasons to doubt as warnings.
pub fn warn_of(doubts: &[Failure], context: &mut Context) {
    for doubt in doubts {
        context.warn(&format!("warning: {}", doubt.message));
    }
}

/// Prints a warning and returns true if no controller responds. Leaders, ISRs and fenced brokers then do not change,
/// even if brokers fail. A list of names needs no such warning.
pub async fn warn_without_controller(client: &Client, context: &mut Context) -> bool {
    if context.view.format == Format::Name {
        return false;
    }
    let doubt = without_controller(client).await;
    warn_of(doubt.as_slice(), context);
    doubt.is_some()
}

/// Prints a note if the registrations of controllers could not be read.
pub fn note_unknown_registrations(nodes: &Nodes, context: &mut Context) {
    if nodes.quorum.is_some() && !nodes.knows_controllers {
        context.note("note: cannot reach the controllers, so lost controllers are not shown");
    }
}
