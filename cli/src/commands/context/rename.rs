//! `kr context rename`: renames a context.

use super::overrides;
use crate::commands::prelude::*;
use crate::config::Store;

declare!("context rename", selects: ConfigFile, needs: []);

/// Arguments of `kr context rename`.
#[derive(Debug, Args)]
pub struct RenameArgs {
    /// Current name
    #[arg(add = Names::Contexts, add = Dash::AsTyped)]
    from: String,
    /// New name
    #[arg(add = Names::FreeText)]
    to: String,
}

/// Renames a context in the user's file.
pub fn run(args: &RenameArgs, context: &mut Context) -> Result<Exit, CliError> {
    super::check_name(&args.to)?;
    let file = super::user_file(context)?;
    let (mut store, lock) = Store::read_locked(&file)?;
    let Some(entry) = store.contexts.get(&args.from) else { return Err(store.unknown(&args.from, &file)) };
    if entry.is_dev() {
        let message = format!("context \"{}\" is managed by `kr dev`", args.from);
        return Err(CliError::new(Kind::Refused, message));
    }
    if store.contexts.contains_key(&args.to) {
        return Err(CliError::new(Kind::Config, format!("context \"{}\" already exists", args.to)));
    }
    store.rename(&args.from, &args.to);
    store.write(&file, lock)?;
    context.status(format!("renamed context \"{}\" to \"{}\"", args.from, args.to));
    overrides::warn(overrides::of_settings(&args.to, &store, context), context);
    Ok(Exit::DONE)
}
