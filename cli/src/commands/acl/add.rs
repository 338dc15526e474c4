//! `kr acl add`: adds single ACLs or those of a role, and warns if one cannot match, or if the first ACL of a resource
//! locks out other principals.

use std::collections::BTreeSet;

use kr_client::admin::{Acl, AclFilter, AclIndex, Permission, ResourceType};
use kr_client::undo::{AclEntry, UndoData};
use kr_ops::acl::authorizer::knows_subnets;
use kr_ops::review::acls::{warn_if_not_enforced, warn_of_mistakes};

use super::file::read_acls;
use super::rules::RuleArgs;
use crate::commands::prelude::*;
use crate::rows::acl::AclRow;

const EXAMPLES: &str = "\
Examples:
  kr acl add --allow audit --producer --topic orders --transactional-id orders- --prefix
  kr acl add --allow bot --consumer --topic orders --group billing
  kr acl add --deny mallory --op all --topic '*' --host 10.0.0.7
  kr acl add --allow ops --op describe,alter --cluster --dry-run
  kr acl add --file acls.json";

/// Ids of the options that describe ACLs.
const RULE_OPTIONS: [&str; 14] = [
    "allow",
    "deny",
    "operations",
    "topics",
    "groups",
    "cluster",
    "transactional_ids",
    "tokens",
    "users",
    "prefix",
    "hosts",
    "producer",
    "consumer",
    "idempotent",
];

/// Arguments of `kr acl add`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct AddArgs {
    #[command(flatten)]
    rules: RuleArgs,
    /// Add the ACLs of a cluster file, or in the JSON output of `kr acl list` or `kr dev acls`; - is standard input
    #[arg(long, value_name = "FILE", conflicts_with_all = RULE_OPTIONS)]
    file: Option<String>,
    #[command(flatten)]
    change: ChangeArgs,
}

#[derive(Debug, Serialize, JsonSchema)]
struct AclAddRow {
    #[serde(flatten)]
    acl: AclRow,
    /// True if the ACL already existed.
    existed: bool,
}

impl Item for AclAddRow {
    const KIND: &'static str = "kr.acl.add/v1";
    fn write(items: &[Self], page: &mut Page) {
        let mut table = AclRow::table(items.iter().map(|row| &row.acl));
        let outcome = |row: &Self| if row.existed { Cell::text("exists") } else { Cell::done("added") };
        table.add_column("OUTCOME", items.iter().map(outcome).collect());
        page.table(&table);
    }

    fn name(&self) -> String {
        self.acl.name()
    }
}

published!(AclAddRow, "acl add");

/// Runs `kr acl add`.
pub async fn run(args: &AddArgs, context: &mut Context) -> Result<Exit, CliError> {
    let wanted = match &args.file {
        Some(path) => read_acls(path, context)?,
        None => args.rules.acls()?,
    };
    let client = context.client_to_change().await?;
    let known = client.list_acls(&AclFilter::default()).await?;
    warn_of_mistakes(&wanted, knows_subnets(&client).await?, context);
    warn_if_not_enforced(&client, context).await;
    let exists = |acl: &Acl| known.binary_search(acl).is_ok();
    let row = |acl: &Acl| AclAddRow { acl: AclRow::of(acl), existed: exists(acl) };
    let rows = wanted.iter().map(row).collect();
    let report = Report::of(rows);
    let fresh: Vec<Acl> = wanted.iter().filter(|acl| !exists(acl)).cloned().collect();
    change::make(context, &plan(&fresh, &known), &args.change, report, async |_, report| {
        let mut added: Vec<AclEntry> = Vec::new();
        let mut failed = BTreeSet::new();
        let results = client.create_acls(&fresh).await?;
        for (acl, result) in &results {
            match result {
                Ok(()) => added.push(acl.into()),
                Err(error) => {
                    report.failures.push(Failure::of(AclRow::of(acl).name(), error));
                    failed.insert(acl);
                }
            }
        }
        report.items = wanted.iter().filter(|acl| !failed.contains(acl)).map(row).collect();
        Ok(Some(UndoData::Acls { added, removed: Vec::new() }))
    })
    .await
}

fn plan(fresh: &[Acl], known: &[Acl]) -> Plan<'static> {
    // Hosts do not matter here.
    let known = AclIndex::new(known, true);
    let first: BTreeSet<(ResourceType, &str)> = fresh
        .iter()
        .map(|acl| (acl.resource_type, acl.resource_name.as_str()))
        .filter(|(kind, name)| !known.protects(*kind, name))
        .collect();
    let mut effects: Vec<String> = fresh.iter().map(Acl::to_string).collect();
    effects.extend(first.iter().map(|(kind, name)| {
        format!(
            "this is the first ACL for {kind} \"{name}\": with allow.everyone.if.no.acl.found, all other principals lose access"
        )
    }));
    let denies = fresh.iter().any(|acl| acl.permission != Permission::Allow);
    let count = counted(fresh.len(), "ACL");
    Plan {
        action: format!("add {count}"),
        operations: &[Operation::ACL_ADD],
        partitions: 0,
        risk: if denies || !first.is_empty() { Risk::Careful } else { Risk::Routine },
        effects,
        targets: fresh.iter().map(|acl| AclRow::of(acl).name()).collect(),
    }
}

#[cfg(test)]
mod tests {
    use kr_client::admin::{AclOperation, PatternType};

    use super::*;

    fn acl(principal: &str, permission: Permission) -> Acl {
        Acl {
            resource_type: ResourceType::Topic,
            resource_name: "t".to_owned(),
            pattern: PatternType::Literal,
            principal: principal.to_owned(),
            host: "*".to_owned(),
            operation: AclOperation::Read,
            permission,
        }
    }

    #[test]
    fn first_acl_of_a_resource_and_denials_require_confirmation() {
        let (first, second) = (acl("User:a", Permission::Allow), acl("User:b", Permission::Allow));
        let denial = acl("User:c", Permission::Deny);
        assert_eq!(plan(std::slice::from_ref(&first), &[]).risk, Risk::Careful);
        assert_eq!(plan(&[second], std::slice::from_ref(&first)).risk, Risk::Routine);
        assert_eq!(plan(&[denial], &[first]).risk, Risk::Careful);
    }
}
