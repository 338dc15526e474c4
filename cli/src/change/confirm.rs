//! Confirmation of a change. It shows the context, the cluster, the number of objects and the data that will be lost.
//!
//! Without a terminal the user cannot be asked, so destructive changes are rejected with exit code 6 instead of waiting
//! forever. [`crate::change`] uses this for all changes to a cluster.

use std::time::Instant;

use kr_client::safety::Operation;
use kr_ops::error::Kind;

use crate::context::Context;
use crate::error::{CliError, unanswered};
use crate::output::change_summary::ChangeSummary;
use crate::output::escape::escape;

/// Confirmation request for a change.
pub struct Question<'a> {
    /// Verb and object: `delete 2 topics`.
    pub action: &'a str,
    /// Consequences, one line each.
    pub effects: &'a [String],
    /// Text that the user must type to confirm; without it, `yes` is enough.
    pub type_to_agree: Option<&'a str>,
    /// Advice for scripts, which cannot answer.
    pub without_person: &'static str,
}

/// Returns the target of a change with these operations, unless there is no other that the user could have meant.
pub(super) fn place(context: &Context, operations: &[Operation]) -> Option<String> {
    let config = &context.config;
    let place = config.place(operations);
    let has_others = config.store.contexts.keys().any(|name| Some(name.as_str()) != config.context_name());
    let is_replaced = place.context.is_some() && !place.servers.is_empty();
    (has_others || is_replaced).then(|| place.to_string())
}

/// Adds the [`place`] of a change to its refusal.
pub fn with_place(mut error: CliError, context: &Context, operations: &[Operation]) -> CliError {
    let is_named = context
        .config
        .context_name()
        .is_some_and(|name| error.message.contains(&format!("context \"{name}\"")));
    if let Some(place) = place(context, operations).filter(|_| error.kind == Kind::Refused && !is_named) {
        error.message = format!("{place}: {}", error.message);
    }
    error
}

/// Describes the target of a change for its question. `server` identifies the cluster or the service.
pub(super) fn destination(server: &str, operations: &[Operation], context: &Context) -> String {
    let place = context.config.place(operations);
    let mut target = escape(&place.to_string()).into_owned();
    if let Some(color) = context.config.color
        && context.is_coloured()
    {
        target = color.paint(&target);
    }

    let names_service = place.servers.iter().any(|server| server.service.is_some());
    if names_service { format!(" {target}") } else { format!(" {target} ({})", escape(server)) }
}

/// Asks for confirmation of a change to local files, unless `yes` is true. Returns an error if the user declines.
pub fn confirm(context: &mut Context, question: &Question<'_>, yes: bool) -> Result<(), CliError> {
    if yes {
        return Ok(());
    }

    let Question { action, effects, type_to_agree, without_person } = *question;
    let prompt = Prompt { action, type_to_agree, without_person };
    prompt.require_terminal(context)?;
    prompt.ask(context, "", &ChangeSummary { effects: effects.to_vec(), ..ChangeSummary::default() })
}

/// Parts of a [`Question`] besides the description of the change.
pub(super) struct Prompt<'a> {
    pub action: &'a str,
    pub type_to_agree: Option<&'a str>,
    pub without_person: &'static str,
}

impl Prompt<'_> {
    /// Fails if nobody can answer.
    pub(super) fn require_terminal(&self, context: &Context) -> Result<(), CliError> {
        if context.io.can_ask() {
            return Ok(());
        }
        Err(self.refused("confirmation required, but there is no terminal").hint(self.without_person))
    }

    /// Shows a change with this [`destination`], and fails unless the user confirms it.
    pub(super) fn ask(
        &self,
        context: &mut Context,
        destination: &str,
        summary: &ChangeSummary,
    ) -> Result<(), CliError> {
        // The terminal UI has shown the review already.
        if context.change.preview.is_none() {
            context.io.print_stderr(&format!("About to {}{destination}", escape(self.action)));
            context.print_question(summary);
        }

        let asked = Instant::now();
        let agreed = match self.type_to_agree {
            Some(name) => context.io.ask.confirm_name(name),
            None => context.io.ask.agree("continue?"),
        };
        // The time for the answer does not count towards the time limit of the command.
        context.connections.deadline.extend(asked.elapsed());
        if agreed.map_err(unanswered)? { Ok(()) } else { Err(self.refused("not confirmed")) }
    }

    fn refused(&self, reason: &str) -> CliError {
        CliError::new(Kind::Refused, format!("did not {}: {reason}", self.action))
    }
}
