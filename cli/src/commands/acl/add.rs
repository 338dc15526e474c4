//! `kr acl add`: adds single ACLs or those of a role, and warns if the first ACL of a resource locks out other
//! principals.

use std::collections::BTreeSet;

use kr_client::admin::{Acl, AclFilter, Permission, ResourceType};
use kr_client::undo::{AclEntry, UndoData};

use super::row::AclRow;
use super::rules::RuleArgs;
use crate::commands::prelude::*;

const EXAMPLES: &str = "\
Examples:
  kr acl add --allow audit --producer --topic orders --txn orders- --prefix
  kr acl add --allow bot --consumer --topic orders --group billing
  kr acl add --deny mallory --op all --topic '*' --host 10.0.0.7
  kr acl add --allow ops --op describe,alter --cluster --dry-run";

/// Arguments of `kr acl add`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct AddArgs {
    #[command(flatten)]
    rules: RuleArgs,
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
        let mut table = Table::of_items(items.iter().map(|row| &row.acl), AclRow::COLUMNS);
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
    let wanted = args.rules.acls()?;
    let client = context.client_to_change().await?;
    let known = client.list_acls(&AclFilter::default()).await?;
    let row = |acl: &Acl| AclAddRow { acl: AclRow::of(acl), existed: known.contains(acl) };
    let rows = wanted.iter().map(row).collect();
    let report = Report::of(rows);
    let fresh: Vec<Acl> = wanted.iter().filter(|acl| !known.contains(acl)).cloned().collect();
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
    let first: BTreeSet<(ResourceType, &str)> = fresh
        .iter()
        .map(|acl| (acl.resource_type, acl.resource_name.as_str()))
        .filter(|(kind, name)| !known.iter().any(|acl| acl.is_about(*kind, name)))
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
