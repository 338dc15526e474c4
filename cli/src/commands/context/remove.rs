//! `kr context remove`: removes contexts from the configuration. The clusters are not affected.

use std::path::Path;

use crate::args::ConfirmArgs;
use crate::commands::prelude::*;
use crate::config::Store;
use crate::error::unanswered;

declare!("context remove", selects: ConfigFile, needs: []);

/// Arguments of `kr context remove`.
#[derive(Debug, Args)]
pub struct RemoveArgs {
    /// Names of the contexts
    #[arg(required = true, add = Names::Contexts, add = Dash::PipedNames)]
    names: Vec<String>,
    #[command(flatten)]
    confirm: ConfirmArgs,
}

/// Removes contexts from the user's file. If one does not exist, none is removed.
pub fn run(args: &RemoveArgs, context: &mut Context) -> Result<Exit, CliError> {
    let file = super::user_file(context)?;
    check_removable(&args.names, &Store::read(&file, false)?, &file)?;

    let names = args.names.join(", ");
    if context.io.is_interactive() && !args.confirm.yes {
        let question = format!("remove {names} from {}?", file.display());
        let agreed = context.io.ask.agree(&question);
        if !agreed.map_err(unanswered)? {
            return Err(CliError::new(Kind::Refused, "removed nothing: not confirmed"));
        }
    }

    // Another command may have changed the file during the question.
    let (mut store, lock) = Store::read_locked(&file)?;
    check_removable(&args.names, &store, &file)?;
    for name in &args.names {
        store.remove(name);
    }
    store.write(&file, lock)?;
    context.status(format!("removed {names} from {}", file.display()));
    super::note_abandoned_secrets(&file, context);
    Ok(Exit::DONE)
}

fn check_removable(names: &[String], store: &Store, file: &Path) -> Result<(), CliError> {
    for name in names {
        let Some(entry) = store.contexts.get(name) else { return Err(store.unknown(name, file)) };
        if entry.is_dev() {
            let message = format!("context \"{name}\" is managed by `kr dev`");
            return Err(CliError::new(Kind::Refused, message)
                .hint(format!("remove it together with the cluster: `kr dev down --delete -c {name}`")));
        }
    }
    Ok(())
}
