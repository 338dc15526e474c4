//! `kr acl list`: lists all or matching ACLs.

use kr_client::admin::AclFilter;

use super::rules::{FilterArgs, Pattern};
use crate::commands::prelude::*;
use crate::output::rows::acl::AclRow;

declare!("acl list", selects: Cluster, needs: []);

const EXAMPLES: &str = "\
Examples:
  kr acl list
  kr acl list --principal audit
  kr acl list --topic orders --pattern applies
  kr acl list --type group --op read -o json";

/// Arguments of `kr acl list`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct ListArgs {
    #[command(flatten)]
    filter: FilterArgs,
}

/// Runs `kr acl list`.
pub async fn run(args: &ListArgs, context: &mut Context) -> Result<Exit, CliError> {
    let acls = context.client().await?.list_acls(&AclFilter::default()).await?;
    let rows = args.filter.select(acls, Pattern::Any).iter().map(AclRow::of).collect();
    context.show_list(Report::of(rows))
}
