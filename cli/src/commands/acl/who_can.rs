//! `kr acl who-can`: lists the principals and hosts that may perform an operation, and those that are denied it.

use std::collections::BTreeSet;

use kr_client::admin::{AclFilter, AclIndex, AclOperation, AclQuestion, AclVerdict, preceding_check};

use super::authorizer::{Authorizer, Resource, knows_subnets};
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
    /// Address or subnet. `*` and a subnet stand for the addresses in them that have no row of their own.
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
    let knows_subnets = knows_subnets(&client).await?;
    let acls = AclIndex::new(&acls, knows_subnets);
    if !acls.protects(*kind, name) {
        match authorizer.allow_everyone {
            Some(true) => context.note("note: no ACL applies, so everyone is allowed"),
            Some(false) => {}
            None => {
                context.note("note: no ACL applies; with allow.everyone.if.no.acl.found, everyone is allowed")
            }
        }
    }
    let rows = rows(&acls, args.operation, &args.resource, knows_subnets);
    context.show(&Report::of(rows))
}

/// Returns a row for each principal and host that an ACL names. A row is omitted if a more general one has the same
/// reason.
fn rows(
    acls: &AclIndex,
    operation: AclOperation,
    resource: &Resource,
    knows_subnets: bool,
) -> Vec<PrincipalRow> {
    let question = AclQuestion {
        principal: "",
        host: "",
        operation,
        resource_type: resource.kind,
        resource_name: &resource.name,
    };
    let decide = |principal: &str, host: &str| {
        // Use a host that no specific ACL mentions, to represent all others.
        let host = if host == "*" { ANY_HOST } else { host };
        verdict(acls, &AclQuestion { principal, host, ..question }, None)
    };
    let checks = std::iter::once(question).chain(preceding_check(&question));
    let clients: BTreeSet<(&str, &str)> = checks
        .flat_map(|check| acls.about(check.resource_type, check.resource_name))
        .filter(|acl| acl.applies_to_operation(operation) && acl.has_possible_host(knows_subnets))
        .map(|acl| (acl.principal.as_str(), acl.host.as_str()))
        .collect();
    let row = |(principal, host): (&str, &str)| {
        let found = decide(principal, host);
        let (allowed, acl) = match found {
            AclVerdict::Allowed(acl) => (true, acl),
            AclVerdict::Denied(acl) => (false, acl),
            AclVerdict::NoneMatches | AclVerdict::NoAcls => return None,
        };
        let is_own = acl.principal == principal && acl.host == host;
        (is_own || decide(&acl.principal, &acl.host) != found).then(|| PrincipalRow {
            principal: principal.to_owned(),
            host: host.to_owned(),
            allowed,
            acl: AclRow::of(acl).name(),
        })
    };
    clients.into_iter().filter_map(row).collect()
}

#[cfg(test)]
mod tests {
    use kr_client::admin::{Acl, PatternType, Permission, ResourceType};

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
        let rows = rows(&AclIndex::new(acls, true), AclOperation::Read, &resource, true);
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
    fn address_in_a_denied_subnet_is_not_listed_as_allowed() {
        let acls = [
            acl(Permission::Deny, "User:a", "t", "10.0.0.0/8"),
            acl(Permission::Allow, "User:a", "t", "10.0.0.1"),
            acl(Permission::Allow, "User:b", "t", "desk.example"),
        ];
        assert_eq!(who(&acls), ["User:a 10.0.0.0/8 false"]);
    }

    #[test]
    fn list_is_empty_without_matching_acls() {
        assert!(who(&[acl(Permission::Allow, "User:a", "u", "*")]).is_empty());
    }
}
