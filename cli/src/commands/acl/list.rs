//! `kr acl list`: lists all or matching ACLs.

use kr_client::admin::{Acl, AclFilter};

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

impl ListArgs {
    /// Returns the ACLs that match.
    pub(crate) async fn find(&self, client: &Client) -> Result<Vec<Acl>, CliError> {
        Ok(self.filter.select(client.list_acls(&AclFilter::default()).await?, Pattern::Any))
    }
}

/// Runs `kr acl list`.
pub async fn run(args: &ListArgs, context: &mut Context) -> Result<Exit, CliError> {
    let acls = args.find(&context.client().await?).await?;
    context.show_list(Report::of(acls.iter().map(AclRow::of).collect()))
}
