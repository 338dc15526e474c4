//! `kr context trust`: accepts the contexts of a project's `.kr.toml` until the file changes.

use crate::args::ConfirmArgs;
use crate::commands::prelude::*;
use crate::config::project;
use crate::error::unanswered;

declare!("context trust", selects: ConfigFile, needs: []);

/// Arguments of `kr context trust`.
#[derive(Debug, Args)]
pub struct TrustArgs {
    #[command(flatten)]
    confirm: ConfirmArgs,
}

/// Shows the file and trusts it.
pub fn run(args: &TrustArgs, context: &mut Context) -> Result<Exit, CliError> {
    let Some(found) = project::find_project_file(&context.environment)? else {
        let message = format!(
            "no {} found in this directory or its parents, up to the root of the repository",
            crate::config::store::PROJECT_FILE
        );
        return Err(CliError::new(Kind::Config, message));
    };
    let file = found.file.display();
    // Check that the file is valid before accepting it.
    found.store()?;
    if found.is_trusted(&context.environment) {
        context.status(format!("{file} is already accepted"));
        return Ok(Exit::DONE);
    }

    if !args.confirm.yes {
        if !context.io.is_interactive() {
            let message = format!("did not accept {file}: there is no terminal to ask for confirmation");
            return Err(CliError::new(Kind::Refused, message).hint("review the file, then repeat with --yes"));
        }
        for line in found.text().lines() {
            context.statement(format!("  {line}"));
        }
        let agreed = context.io.ask.agree(&format!("accept {file}?"));
        if !agreed.map_err(unanswered)? {
            return Err(CliError::new(Kind::Refused, format!("did not accept {file}: not confirmed")));
        }
    }

    found.trust(&context.environment)?;
    context.status(format!("accepted {file}"));
    Ok(Exit::DONE)
}
