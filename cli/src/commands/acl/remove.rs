//! `kr acl remove`: shows the matching ACLs, asks for confirmation and removes exactly those.

use kr_client::admin::{Acl, AclFilter};
use kr_ops::observer::warn_each;

use super::rules::{FilterArgs, Pattern};
use crate::args::LockoutArgs;
use crate::commands::prelude::*;
use crate::output::rows::acl::AclRow;

declare!("acl remove", selects: Cluster, needs: []);

const EXAMPLES: &str = "\
Examples:
  kr acl remove --allow audit --op read --topic orders
  kr acl remove --principal audit --dry-run
  kr acl remove --topic orders- --prefix --yes";

/// Arguments of `kr acl remove`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct RemoveArgs {
    #[command(flatten)]
    filter: FilterArgs,
    /// Remove all ACLs of the cluster
    #[arg(long)]
    all: bool,
    #[command(flatten)]
    lockout: LockoutArgs,
    #[command(flatten)]
    change: ChangeArgs,
}

#[derive(Debug, Serialize, JsonSchema)]
struct AclRemoveRow {
    #[serde(flatten)]
    acl: AclRow,
}

impl Item for AclRemoveRow {
    const KIND: &'static str = "kr.acl.remove/v1";
    fn write(items: &[Self], page: &mut Page) {
        let mut table = Table::of_items(items.iter().map(|row| &row.acl), AclRow::COLUMNS);
        table.add_column("OUTCOME", vec![Cell::done("removed"); items.len()]);
        page.table_or(&table, "no matching ACLs");
    }

    fn name(&self) -> String {
        self.acl.name()
    }
}

published!(AclRemoveRow, "acl remove");

/// Runs `kr acl remove`.
pub async fn run(args: &RemoveArgs, context: &mut Context) -> Result<Exit, CliError> {
    if args.filter.is_empty() && !args.all {
        return Err(CliError::usage("specify which ACLs to remove")
            .hint("use --principal, a resource or --op, or --all for every ACL"));
    }
    let client = context.client_to_change().await?;
    let acls = client.list_acls(&AclFilter::default()).await?;
    let warning = |(acl, options)| format!("the ACL '{acl}' stays; to remove it, {options}");
    warn_each(context, args.filter.overlooked(&acls).into_iter().map(warning));
    let found = args.filter.select(acls, Pattern::Literal);
    let row = |acl: &Acl| AclRemoveRow { acl: AclRow::of(acl) };
    let mut report = Report::default();
    let intent = Intent { is_unsafe: args.lockout.is_unsafe, ..Change::RemoveAcls(found.clone()).into() };
    let reviewed = change::review(context, intent).await?;
    change::send(context, &reviewed, &args.change, &mut report, |report, sent| {
        report.items = super::changed(&found, sent).into_iter().map(row).collect()
    })
    .await?;
    context.show(&report)
}
