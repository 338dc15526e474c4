//! `kr acl`: manages access control lists. One file per subcommand.

pub(crate) mod add;
mod can;
mod file;
mod lint;
mod list;
mod remove;
mod rules;
mod who_can;

use kr_client::admin::{Acl, AclOperation, ResourceType};
use kr_ops::acl::authorizer::why_not_enforced;
use kr_ops::send::{Sent, Target};

use crate::commands::prelude::*;
use crate::output::rows::acl::AclRow;

/// Verbs of `kr acl`.
#[derive(Debug, Subcommand)]
pub enum AclCommand {
    /// List ACLs
    ///
    /// Lists all ACLs unless you give a filter. A resource name matches only the ACLs with exactly that
    /// name; add --pattern applies to include shorter prefixes and wildcards. To test their combined
    /// effect, use `kr acl can`.
    #[command(aliases = ["ls", "get"])]
    List(list::ListArgs),
    /// Add ACLs one by one, or all that a producer or consumer needs
    ///
    /// Adds an ACL for each combination of principal, operation, resource and host, and skips those that
    /// exist. If the cluster allows access to resources without ACLs, the first ACL on a resource ends that
    /// for everyone else. Check the result with `kr acl can`.
    #[command(alias = "create")]
    Add(add::AddArgs),
    /// Remove ACLs
    ///
    /// Removes every ACL that matches the filter, so preview it with --dry-run. Unlike in `kr acl list`, a
    /// resource name matches only literal ACLs unless you add --prefix or --pattern. `kr undo`
    /// restores removed ACLs.
    #[command(aliases = ["rm", "delete"])]
    Remove(remove::RemoveArgs),
    /// Check whether a principal is allowed to do something; exit code 3 if not
    ///
    /// Evaluates the ACLs of the cluster and shows the one that decides, without trying the operation. Also
    /// exits with 3 if the answer is unknown. Super users are always allowed, but this check cannot
    /// recognize them. To check all principals, use `kr acl who-can`.
    Can(can::CanArgs),
    /// List the principals that are allowed to do something
    ///
    /// Shows each principal and host that the ACLs allow or deny, with the ACL that decides. Super users
    /// are not listed, because brokers do not report them. To check one principal, use `kr acl can`.
    WhoCan(who_can::WhoCanArgs),
    /// Find ACLs without effect and ACLs that allow too much
    ///
    /// Reports ACLs that are redundant, overridden by a denial, too broad, unable to match, or for missing
    /// topics. All findings are warnings, so it exits with 3 only if you lower --fail-on. Remove such ACLs
    /// with `kr acl remove`.
    #[command(after_help = "Examples:\n  kr acl lint\n  kr acl lint --fail-on warning")]
    Lint(lint::LintArgs),
}

/// Runs a subcommand of `kr acl`.
pub async fn run(command: AclCommand, context: &mut Context) -> Result<Exit, CliError> {
    match command {
        AclCommand::List(args) => list::run(&args, context).await,
        AclCommand::Add(args) => add::run(&args, context).await,
        AclCommand::Remove(args) => remove::run(&args, context).await,
        AclCommand::Can(args) => can::run(&args, context).await,
        AclCommand::WhoCan(args) => who_can::run(&args, context).await,
        AclCommand::Lint(args) => lint::run(&args, context).await,
    }
}

/// Returns the operations that `all` stands for, and none for another operation. The denial of one of them denies `all`.
fn parts_of(operation: AclOperation, kind: ResourceType) -> &'static [AclOperation] {
    if operation == AclOperation::All { kind.operations() } else { &[] }
}

/// Warns if the ACLs do not decide about access.
async fn warn_if_not_enforced(client: &Client, context: &mut Context) {
    // The check discards the gaps in what was read, so the earlier ones must be taken first.
    context.collect_incomplete();
    if let Some(reason) = why_not_enforced(client).await {
        context.warning(format!("this cluster stores ACLs but does not enforce them: {reason}"));
    }
}

/// Returns the ACLs that have not failed, and gives the failures the names of `-o name`.
fn changed<'a>(acls: impl IntoIterator<Item = &'a Acl>, sent: &mut Sent) -> Vec<&'a Acl> {
    for (target, failure) in &mut sent.failures {
        if let Target::Acl(acl) = target {
            failure.target = AclRow::of(acl).name();
        }
    }
    acls.into_iter().filter(|acl| sent.is_made(&Target::Acl(Acl::clone(acl)))).collect()
}
