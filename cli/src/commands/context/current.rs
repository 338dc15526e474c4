//! `kr context use` and `current`: select and show the default context.

use super::overrides;
use crate::commands::prelude::*;
use crate::config::Store;
use crate::config::store::PROJECT_FILE;

declare!("context use" | "context current", selects: ConfigFile, needs: []);

/// Arguments of `kr context use`.
#[derive(Debug, Args)]
pub struct UseArgs {
    /// Name of the context
    #[arg(add = Names::Contexts, add = Dash::PipedNames)]
    name: String,
}

#[derive(Debug, Serialize, JsonSchema)]
struct CurrentContext {
    name: String,
    bootstrap_servers: Vec<String>,
}

impl Item for CurrentContext {
    const KIND: &'static str = "kr.context.current/v1";

    fn write(items: &[Self], page: &mut Page) {
        for item in items {
            page.line(&item.name);
        }
    }

    fn name(&self) -> String {
        self.name.clone()
    }
}

published!(CurrentContext, "context current");

/// Selects the default context.
pub fn select(args: &UseArgs, context: &mut Context) -> Result<Exit, CliError> {
    let file = super::user_file(context)?;
    let (mut store, lock) = Store::read_locked(&file)?;
    if !context.config.store.contexts.contains_key(&args.name) {
        let error = context.config.store.unknown(&args.name, &file);
        return Err(context.config.warnings.iter().cloned().fold(error, CliError::hint));
    }
    store.set_current(&args.name);
    store.write(&file, lock)?;
    overrides::require_effect(&args.name, context)?;

    let warnings = overrides::of_selection(&args.name, context);
    if warnings.is_empty() {
        context.status(format!("using context \"{}\"", args.name));
    } else {
        context.status(format!("saved \"{}\" as your current context", args.name));
    }
    overrides::warn(warnings, context);
    let origin = &context.config.store.contexts[&args.name].file;
    if !store.contexts.contains_key(&args.name) && origin.ends_with(PROJECT_FILE) {
        let warning =
            format!("only {} has this context, so commands outside its project will fail", origin.display());
        context.warning(warning);
    }
    Ok(Exit::DONE)
}

/// Shows the current context.
pub fn current(context: &mut Context) -> Result<Exit, CliError> {
    context.config.check()?;
    let Some(name) = context.config.context_name().map(str::to_owned) else {
        let source = &context.config.bootstrap.source;
        let servers = context.config.bootstrap.value.join(",");
        return Err(CliError::new(Kind::Condition, "no context is selected")
            .hint(format!("the brokers {servers} were set by {source}")));
    };
    let bootstrap_servers = context.config.bootstrap.value.clone();
    context.show(&Report::of(vec![CurrentContext { name, bootstrap_servers }]))
}
