//! `kr acl who-can`: lists the principals and hosts that may perform an operation, and those that are denied it.

use std::collections::BTreeSet;

use kr_client::admin::{Acl, AclFilter, AclOperation, AclQuestion, AclVerdict, preceding_check};

use super::authorizer::{Authorizer, Resource};
use super::can::{ANY_HOST, verdict};
use super::row::AclRow;
use crate::commands::prelude::*;

const EXAMPLES: &str = "\
Examples:
  kr acl who-can read topic:orders
  kr acl who-can alter cluster -o json";

/// Arguments of `kr acl who-can`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct WhoCanArgs {
    /// Operation: read, write, create, delete, alter, describe, ...
    #[arg(value_name = "OPERATION")]
    operation: AclOperation,
    /// Resource: topic:NAME, group:NAME, cluster, txn:ID, token:ID, user:NAME
    #[arg(value_name = "RESOURCE")]
    resource: Resource,
}

#[derive(Debug, PartialEq, Eq, Serialize, JsonSchema)]
struct PrincipalRow {
    /// `User:*` stands for all users without a row of their own.
    principal: String,
    /// `*` is every address that has no row of its own.
    host: String,
    allowed: bool,
    /// ACL that determines the result.
    acl: String,
}

impl Item for PrincipalRow {
    const KIND: &'static str = "kr.acl.who-can/v1";
    const COLUMNS: Columns<Self> = &[
        ("PRINCIPAL", |row| Cell::text(&row.principal)),
        ("HOST", |row| Cell::text(&row.host)),
        ("ALLOWED", |row| match row.allowed {
            true => Cell::text("yes").styled(TextStyle::Good),
            false => Cell::text("no").styled(TextStyle::Bad),
        }),
        ("BECAUSE", |row| Cell::text(&row.acl)),
    ];
    const IF_EMPTY: &str = "no ACL allows this to anyone";
}

published!(PrincipalRow, "acl who-can");

/// Runs `kr acl who-can`.
pub async fn run(args: &WhoCanArgs, context: &mut Context) -> Result<Exit, CliError> {
    let client = context.client().await?;
    let acls = client.list_acls(&AclFilter::default()).await?;
    let authorizer = Authorizer::read(&client).await;
    if authorizer.has_super_users != Some(false) {
        context.note("note: super users are always allowed; brokers do not report who they are");
    }
    let Resource { kind, name } = &args.resource;
    if !acls.iter().any(|acl| acl.is_about(*kind, name)) {
        match authorizer.allow_everyone {
            Some(true) => context.note("note: no ACL applies, so everyone is allowed"),
            Some(false) => {}
            None => {
                context.note("note: no ACL applies; with allow.everyone.if.no.acl.found, everyone is allowed")
            }
        }
    }
    let rows = rows(&acls, args.operation, &args.resource);
    context.show(&Report::of(rows))
}

/// Returns a row for each principal and host with a specific decision. Rows with the same result as a more general one
/// are omitted.
fn rows(acls: &[Acl], operation: AclOperation, resource: &Resource) -> Vec<PrincipalRow> {
    let question = |principal, host| AclQuestion {
        principal,
        host,
        operation,
        resource_type: resource.kind,
        resource_name: &resource.name,
    };
    let before = preceding_check(&question("", ""));
    let asks = |acl: &&Acl| {
        let is_asked = |q: &AclQuestion<'_>| acl.is_about(q.resource_type, q.resource_name);
        (is_asked(&question("", "")) || before.as_ref().is_some_and(is_asked))
            && acl.applies_to_operation(operation)
    };
    let mut principals: BTreeSet<&str> = acls.iter().filter(asks).map(|acl| acl.principal.as_str()).collect();
    let mut hosts: BTreeSet<&str> = acls.iter().filter(asks).map(|acl| acl.host.as_str()).collect();
    principals.insert("User:*");
    hosts.insert("*");
    let mut rows: Vec<PrincipalRow> = Vec::new();
    for principal in principals {
        for host in &hosts {
            // Use a host that no specific ACL mentions, to represent all others.
            let asked = question(principal, if *host == "*" { ANY_HOST } else { host });
            let (allowed, acl) = match verdict(acls, &asked, None) {
                AclVerdict::Allowed(acl) => (true, acl),
                AclVerdict::Denied(acl) => (false, acl),
                AclVerdict::NoneMatches | AclVerdict::NoAcls => continue,
            };
            let row = PrincipalRow {
                principal: principal.to_owned(),
                host: (*host).to_owned(),
                allowed,
                acl: AclRow::of(acl).name(),
            };
            let is_covered_by = |wider: &PrincipalRow| {
                wider.allowed == row.allowed
                    && wider.acl == row.acl
                    && (wider.principal == row.principal || wider.principal == "User:*")
                    && (wider.host == row.host || wider.host == "*")
            };
            if !rows.iter().any(is_covered_by) {
                rows.push(row);
            }
        }
    }
    rows
}

#[cfg(test)]
mod tests {
    use kr_client::admin::{PatternType, Permission, ResourceType};

    use super::*;

    fn acl(permission: Permission, principal: &str, name: &str, host: &str) -> Acl {
        Acl {
            resource_type: ResourceType::Topic,
            resource_name: name.to_owned(),
            pattern: PatternType::Literal,
            principal: principal.to_owned(),
            host: host.to_owned(),
            operation: AclOperation::Read,
            permission,
        }
    }

    fn who(acls: &[Acl]) -> Vec<String> {
        let resource = Resource { kind: ResourceType::Topic, name: "t".to_owned() };
        let rows = rows(acls, AclOperation::Read, &resource);
        rows.iter().map(|row| format!("{} {} {}", row.principal, row.host, row.allowed)).collect()
    }

    #[test]
    fn exceptions_are_listed_besides_the_wildcard() {
        let acls = [
            acl(Permission::Allow, "User:*", "t", "*"),
            acl(Permission::Deny, "User:eve", "t", "*"),
            acl(Permission::Allow, "User:a", "u", "*"),
        ];
        assert_eq!(who(&acls), ["User:* * true", "User:eve * false"]);
    }

    #[test]
    fn hosts_with_different_access_have_their_own_row() {
        let acls = [
            acl(Permission::Allow, "User:a", "t", "*"),
            acl(Permission::Deny, "User:a", "*", "10.0.0.1"),
            acl(Permission::Allow, "User:b", "t", "10.0.0.2"),
        ];
        assert_eq!(who(&acls), ["User:a * true", "User:a 10.0.0.1 false", "User:b 10.0.0.2 true"]);
    }

    #[test]
    fn list_is_empty_without_matching_acls() {
        assert!(who(&[acl(Permission::Allow, "User:a", "u", "*")]).is_empty());
    }
}
