//! `kr dev fault remove`: removes fault rules and prints their final hits.

use super::row::show_rules;
use crate::commands::dev::clusters::{WhichArgs, remote_error, running};
use crate::commands::prelude::*;

declare!("dev fault remove", selects: DevCluster, needs: []);

const EXAMPLES: &str = "Examples:
  kr dev fault remove 1 2
  kr dev fault remove --all";

/// Arguments of `kr dev fault remove`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct RemoveRulesArgs {
    /// Ids of the rules
    #[arg(value_name = "ID", required_unless_present = "all")]
    #[arg(add = Names::FreeText, add = Dash::PipedNames)]
    ids: Vec<u64>,

    /// Remove all rules
    #[arg(long, conflicts_with = "ids")]
    all: bool,

    #[command(flatten)]
    name: WhichArgs,
}

/// Runs `kr dev fault remove`.
pub async fn run(args: RemoveRulesArgs, context: &mut Context) -> Result<Exit, CliError> {
    let remote = running(context, &args.name.name(context)?)?;
    let removed =
        if args.all { remote.remove_all_rules().await } else { remote.remove_rules(&args.ids).await };
    let removed = removed.map_err(remote_error)?;
    for status in removed.iter().filter(|status| status.hits == 0) {
        context.warning(format!("fault rule {} never fired", status.id));
    }
    show_rules(removed, context)
}
