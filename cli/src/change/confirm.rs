//! Confirmation of a change. It shows the context, the cluster, the number of objects and the data that will be lost.
//!
//! Without a terminal the user cannot be asked, so destructive changes are rejected with exit code 6 instead of waiting
//! forever. [`crate::change`] uses this for all changes to a cluster.

use std::time::Instant;

use kr_ops::error::Kind;

use crate::context::Context;
use crate::error::{CliError, unanswered};
use crate::output::escape::escape;

/// Confirmation request for a change.
pub struct Question<'a> {
    /// Verb and object: `delete 2 topics`.
    pub action: &'a str,
    /// Consequences, one line each.
    pub effects: &'a [String],
    /// Id of the cluster, if known.
    pub cluster_id: Option<&'a str>,
    /// Text that the user must type to confirm; without it, `yes` is enough.
    pub type_to_agree: Option<&'a str>,
    /// Advice for scripts, which cannot answer.
    pub without_person: &'static str,
}

impl Question<'_> {
    /// Prints the change and its target to standard error.
    fn show(&self, service: Option<&str>, context: &mut Context) {
        let target = match (context.config.context_name(), service) {
            (Some(name), _) => format!("in context \"{name}\""),
            (None, Some(_)) => "without a context".to_owned(),
            (None, None) => format!("at {}", context.config.bootstrap.value.join(",")),
        };
        let server = match service {
            Some(service) => service.to_owned(),
            None => format!("cluster {}", self.cluster_id.unwrap_or("unknown")),
        };

        let mut target = escape(&target).into_owned();
        if let Some(color) = context.config.color
            && context.is_coloured()
        {
            target = color.paint(&target);
        }

        let action = escape(self.action);
        let server = escape(&server);
        context.io.print_stderr(&format!("about to {action} {target} ({server}):"));
        for effect in self.effects {
            context.warn(&format!("  {effect}"));
        }
    }
}

/// Asks for confirmation unless `yes` is true. Returns an error if the user declines.
pub fn confirm(context: &mut Context, question: &Question<'_>, yes: bool) -> Result<(), CliError> {
    if yes { Ok(()) } else { confirm_for(None, context, question) }
}

/// Asks for confirmation. With the name and the URLs of a service, it shows these instead of the cluster.
pub fn confirm_for(
    service: Option<&str>,
    context: &mut Context,
    question: &Question<'_>,
) -> Result<(), CliError> {
    let refused = |why: &str| CliError::new(Kind::Refused, format!("did not {}: {why}", question.action));
    if !context.io.is_interactive() {
        return Err(refused("confirmation required, but there is no terminal").hint(question.without_person));
    }
    question.show(service, context);
    let asked = Instant::now();
    let agreed = match question.type_to_agree {
        Some(name) => context.io.ask.confirm_name(name),
        None => context.io.ask.agree("continue?"),
    };
    // The time for the answer does not count towards the time limit of the command.
    context.deadline.extend(asked.elapsed());
    match agreed.map_err(unanswered)? {
        true => Ok(()),
        false => Err(refused("not confirmed")),
    }
}
