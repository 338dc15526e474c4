//! `kr acl lint`: finds ACLs without effect (redundant or overridden by a denial), ACLs that allow too much, and ACLs
//! for missing topics.

use std::collections::BTreeSet;

use kr_client::admin::{Acl, AclFilter, AclOperation, PatternType, Permission, ResourceType};

use super::row::AclRow;
use crate::commands::prelude::*;

/// Arguments of `kr acl lint`.
#[derive(Debug, Args)]
pub struct LintArgs {
    /// Exit with code 3 if a problem is found
    #[arg(long)]
    fail: bool,
}

#[derive(Debug, Serialize, JsonSchema)]
struct AclProblemRow {
    /// `redundant`, `beaten`, `wide` or `no-such-topic`.
    finding: &'static str,
    acl: AclRow,
    /// ACL that makes this one redundant or overrides it.
    other: Option<AclRow>,
}

impl Item for AclProblemRow {
    const KIND: &'static str = "kr.acl.lint/v1";
    const COLUMNS: Columns<Self> = &[
        ("FINDING", |row| Cell::text(row.finding)),
        ("ACL", |row| Cell::text(row.acl.name())),
        ("BECAUSE", |row| {
            Cell::text(match (&row.other, row.finding) {
                (Some(other), "beaten") => format!("denied by {}", other.name()),
                (Some(other), _) => format!("already covered by {}", other.name()),
                (None, "wide") => "allows every principal or every operation".to_owned(),
                (None, _) => "no topic has this name".to_owned(),
            })
        }),
    ];
    const IF_EMPTY: &str = "no problems found";

    fn name(&self) -> String {
        self.acl.name()
    }
}

published!(AclProblemRow, "acl lint");

/// Runs `kr acl lint`.
pub async fn run(args: &LintArgs, context: &mut Context) -> Result<Exit, CliError> {
    let client = context.client().await?;
    let acls = client.list_acls(&AclFilter::default()).await?;
    let topics = client.list_topics().await?.into_iter().map(|topic| topic.name).collect();
    let rows = findings(&acls, &topics);
    let is_clean = rows.is_empty();
    let exit = context.show(&Report::of(rows))?;
    Ok(if args.fail && !is_clean { Exit::CONDITION } else { exit })
}

fn findings(acls: &[Acl], topics: &BTreeSet<String>) -> Vec<AclProblemRow> {
    let row = |finding, acl, other: Option<&Acl>| AclProblemRow {
        finding,
        acl: AclRow::of(acl),
        other: other.map(AclRow::of),
    };
    let mut rows = Vec::new();
    for acl in acls {
        let others = || acls.iter().filter(|other| *other != acl);
        // Roles add "describe" together with "write" on purpose.
        let is_same_or_all =
            |other: &&Acl| matches!(other.operation, AclOperation::All) || other.operation == acl.operation;
        let same = others().filter(is_same_or_all).find(|o| o.permission == acl.permission && o.covers(acl));
        let denial = others().find(|other| {
            // A denial affects only its own operation. An ACL that allows "read" still allows "describe" if reading is
            // denied.
            let is_whole = matches!(other.operation, AclOperation::All) || !implies_more(acl.operation);
            acl.permission == Permission::Allow
                && other.permission == Permission::Deny
                && is_whole
                && other.covers(acl)
        });
        let is_wide = acl.permission == Permission::Allow
            && (acl.principal == "User:*" && acl.operation != AclOperation::Describe
                || acl.operation == AclOperation::All && acl.resource_name == "*");
        let is_missing = acl.resource_type == ResourceType::Topic
            && acl.pattern == PatternType::Literal
            && acl.resource_name != "*"
            && !topics.contains(&acl.resource_name);
        rows.extend(denial.map(|denial| row("beaten", acl, Some(denial))));
        rows.extend(same.filter(|_| denial.is_none()).map(|same| row("redundant", acl, Some(same))));
        rows.extend(is_wide.then(|| row("wide", acl, None)));
        rows.extend(is_missing.then(|| row("no-such-topic", acl, None)));
    }
    rows
}

/// Returns true if allowing the operation implies others.
fn implies_more(operation: AclOperation) -> bool {
    use AclOperation::{All, Alter, AlterConfigs, Delete, Read, Write};
    matches!(operation, All | Read | Write | Delete | Alter | AlterConfigs)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn acl(permission: Permission, principal: &str, operation: AclOperation, name: &str) -> Acl {
        Acl {
            resource_type: ResourceType::Topic,
            resource_name: name.to_owned(),
            pattern: PatternType::Literal,
            principal: principal.to_owned(),
            host: "*".to_owned(),
            operation,
            permission,
        }
    }

    fn found(acls: &[Acl]) -> Vec<(&'static str, String)> {
        let topics = BTreeSet::from(["t".to_owned()]);
        findings(acls, &topics).into_iter().map(|row| (row.finding, row.acl.operation.to_owned())).collect()
    }

    #[test]
    fn acl_covered_by_another_is_redundant() {
        let acls = [
            acl(Permission::Allow, "User:a", AclOperation::All, "t"),
            acl(Permission::Allow, "User:a", AclOperation::Describe, "t"),
            acl(Permission::Allow, "User:b", AclOperation::Read, "t"),
            acl(Permission::Allow, "User:b", AclOperation::Describe, "t"),
        ];
        assert_eq!(found(&acls), [("redundant", "describe".to_owned())]);
    }

    #[test]
    fn acl_is_overridden_only_by_a_complete_denial() {
        let allowed = acl(Permission::Allow, "User:a", AclOperation::Read, "t");
        let read = acl(Permission::Deny, "User:a", AclOperation::Read, "t");
        assert_eq!(found(&[allowed.clone(), read]), []);
        let all = acl(Permission::Deny, "User:a", AclOperation::All, "t");
        assert_eq!(found(&[allowed, all]), [("beaten", "read".to_owned())]);
    }

    #[test]
    fn broad_acls_and_missing_topics_are_found() {
        let acls = [
            acl(Permission::Allow, "User:*", AclOperation::Write, "t"),
            acl(Permission::Allow, "User:b", AclOperation::Read, "gone"),
        ];
        assert_eq!(found(&acls), [("wide", "write".to_owned()), ("no-such-topic", "read".to_owned())]);
    }
}
