//! `kr acl remove`: shows the matching ACLs, asks for confirmation and removes exactly those.

use kr_client::admin::{Acl, PatternType};
use kr_ops::finding::Finding;
use kr_ops::resource::acl;

use super::rules::{FilterArgs, Pattern};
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
    /// Succeed if no ACL matches
    #[arg(long, conflicts_with = "all")]
    if_exists: bool,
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
    const IS_IN_REVIEW: bool = true;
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
    if args.all && !args.filter.is_empty() {
        return Err(CliError::usage(
            "--all removes every ACL of the cluster, so it does not work with filters",
        )
        .hint("to remove all ACLs that match, leave out --all"));
    }

    let client = context.client_to_change().await?;
    let known = acl::read(&client).await?;
    let acls = Vec::from_iter(known.keys().cloned());
    let overlooked = args.filter.overlooked(&acls);
    let found = args.filter.select(acls, Pattern::Literal);
    let findings = remaining_acls(overlooked, &found, context);

    let mut report = Report::default();
    let needs_match = !args.if_exists && !args.all && !context.change.is_script;
    if needs_match {
        report.failures.extend(unmatched(&args.filter, &found));
    }

    let row = |acl: &Acl| AclRemoveRow { acl: AclRow::of(acl) };
    let intent = Intent { findings, ..acl::remove(&known, found.clone()).into() };
    let reviewed = ChangeRun::review(context, intent, args.change).await?;
    reviewed
        .send(context, &mut report, |report, sent| {
            report.items = super::changed(&found, sent).into_iter().map(row).collect()
        })
        .await?;
    context.show(&report)
}

/// Returns a failure if nothing matches, and otherwise one for each named principal or resource without a match.
fn unmatched(filter: &FilterArgs, found: &[Acl]) -> Vec<Failure> {
    const HINT: &str = "compare with `kr acl list`; a prefixed ACL needs --prefix, and --if-exists accepts that none matches";
    let failure = |target: &str, message: String| Failure::new("NO_MATCHING_ACL", target, message).hint(HINT);
    if found.is_empty() {
        return vec![failure("acls", "no ACL matches, so none was removed".to_owned())];
    }

    let names = filter.names_without(found);
    names.iter().map(|name| failure(name, format!("no ACL of {name} matches"))).collect()
}

/// Returns the findings about the ACLs that the options mean, but do not select. Each has the options that select it.
fn remaining_acls(mut overlooked: Vec<(Acl, &str)>, found: &[Acl], context: &Context) -> Vec<Finding> {
    // If the prefix `*` was stored by mistake, the command means that ACL, and not the wildcard.
    if found.iter().any(|acl| acl.resource_name == "*" && acl.pattern == PatternType::Prefixed) {
        overlooked.retain(|(acl, _)| acl.resource_name != "*");
    }

    let finding = |(acl, options)| {
        let text = format!("the ACL '{acl}' stays; to remove it, {options}");
        if context.change.is_script { Finding::note(text) } else { Finding::incomplete(text) }
    };
    overlooked.into_iter().map(finding).collect()
}
