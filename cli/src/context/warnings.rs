//! Warnings about a listing that may be outdated or incomplete, because nodes do not respond or the user lacks a right.

use std::collections::BTreeSet;

use kr_client::Client;
use kr_client::admin::{Hidden, Listing, Nodes};
use kr_health::{Data, describe_missing_rights};
use kr_ops::cluster::unconfirmed::without_controller;
use kr_ops::report::Failure;
use kr_text::list::comma_separated;
use kr_text::shell::operand;

use crate::context::Context;
use crate::declaration::Coverage;
use crate::output::Format;

/// Message on stderr about a gap in the data.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Notice {
    /// A warning with the cause.
    Warning,
    /// A mention in the note that all such gaps share.
    Note,
    /// None, or no further one.
    Silent,
}

impl Notice {
    pub(super) fn new(hidden: &Hidden, coverage: Coverage) -> Self {
        match coverage {
            Coverage::Visible if hidden.is_cluster_wide => Self::Note,
            Coverage::Named if hidden.is_cluster_wide => Self::Silent,
            _ => Self::Warning,
        }
    }
}

/// Drops the warnings about missing rights, for a diagnosis that says itself what the user cannot see. Documents keep the gaps.
pub fn leave_denials_to_diagnosis(context: &mut Context) {
    if context.wants_details() {
        return;
    }

    context.ui.coverage = Coverage::Named;
    context.collect_incomplete();
    for (gap, notice) in &mut context.ui.incomplete {
        // A hidden topic that one of the user's own groups reads still gets its warning.
        if gap.needs.is_some() && gap.subject != Listing::CommittedOffsets.name() {
            *notice = Notice::Silent;
        }
    }
}

/// Prints the reasons to doubt as warnings.
pub fn warn_of(doubts: &[Failure], context: &mut Context) {
    for doubt in doubts {
        context.warning(&doubt.message);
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
        context.note("cannot reach the controllers, so lost controllers are not shown");
    }
}

/// Drops the warnings about denied requests if the context expects some. The diagnosis reports the others itself.
pub fn forget_expected_denials(client: &Client, context: &mut Context) {
    if context.config.expectations.denied.is_empty() {
        return;
    }
    for gap in client.take_hidden().into_iter().filter(|gap| gap.needs.is_none()) {
        context.note_incomplete(gap.into());
    }
}

/// Returns true if the command will warn that its data may be outdated or incomplete.
pub fn has_incomplete_data(context: &mut Context) -> bool {
    context.collect_incomplete();
    !context.ui.incomplete.is_empty()
}

/// Returns the subjects of the data that the command has asked for, and for which this user lacks a permission.
pub fn hidden_subjects(context: &mut Context) -> Vec<String> {
    context.collect_incomplete();
    let denied = context.ui.incomplete.iter().filter(|(gap, _)| gap.needs.is_some());
    denied.map(|(gap, _)| gap.subject.clone()).collect()
}

/// Names all rights that are missing to read this data, so that one request to an administrator is enough.
pub fn hint_at_missing_rights(denied: &BTreeSet<Data>, context: &mut Context) {
    if let Some(rights) = describe_missing_rights(denied) {
        context.tip(format!("to read all of this data, this user needs {rights}"));
    }
}

/// Names the rights that are missing to read this data, and says how to declare that its denial is normal.
pub fn hint_at_denials(denied: &BTreeSet<Data>, context: &mut Context) {
    hint_at_missing_rights(denied, context);
    let names =
        comma_separated(denied.iter().filter(|data| Data::DENIABLE.contains(data)).map(|data| data.name()));
    if names.is_empty() {
        return;
    }

    let command = match context.config.context_name() {
        Some(name) => format!("kr context edit {}", operand(name)),
        None => "kr context add NAME -b ADDRESS".to_owned(),
    };
    context
        .tip(format!("if this user is not meant to read that data, run `{command} --expect-denied {names}`"));
}
