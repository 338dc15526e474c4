//! `kr dev fault list`: lists the fault rules of a cluster with their hits.

use super::row::show_rules;
use crate::commands::dev::clusters::{WhichArgs, remote_error, running};
use crate::commands::prelude::*;

declare!("dev fault list", selects: DevCluster, needs: []);

/// Arguments of `kr dev fault list`.
#[derive(Debug, Args)]
pub struct ListRulesArgs {
    #[command(flatten)]
    name: WhichArgs,
}

/// Runs `kr dev fault list`.
pub async fn run(args: ListRulesArgs, context: &mut Context) -> Result<Exit, CliError> {
    let remote = running(context, &args.name.name(context)?)?;
    show_rules(remote.rules().await.map_err(remote_error)?, context)
}
