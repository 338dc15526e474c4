//! `kr acl who-can`: lists the principals and hosts that may perform an operation, and those that are denied it.

use kr_client::admin::{AclFilter, AclIndex, AclOperation, AclQuestion, AclVerdict};
use kr_ops::acl::access::{ANY_HOST, Access, verdict, who_can};
use kr_ops::acl::authorizer::{Authorizer, Resource, knows_subnets};

use crate::commands::prelude::*;
use crate::output::rows::acl::AclRow;

declare!("acl who-can", selects: Cluster, needs: []);

const EXAMPLES: &str = "\
Examples:
  kr acl who-can read topic:orders
  kr acl who-can alter cluster -o json";

/// Arguments of `kr acl who-can`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct WhoCanArgs {
    /// Operation: read, write, create, delete, alter, describe, ...
    #[arg(value_name = "OPERATION", add = Names::AclOperations, add = Dash::AsTyped)]
    operation: AclOperation,
    /// Resource: topic:NAME, group:NAME, cluster, txn:ID, token:ID, user:NAME
    #[arg(value_name = "RESOURCE", add = Names::ACL_RESOURCES, add = Dash::AsTyped)]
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
        ("BECAUSE|ACL", |row| Cell::text(&row.acl)),
    ];
    const IF_EMPTY: &str = "no ACL allows this to anyone";
}

published!(PrincipalRow, "acl who-can");

/// Runs `kr acl who-can`.
pub async fn run(args: &WhoCanArgs, context: &mut Context) -> Result<Exit, CliError> {
    let client = context.client().await?;
    let acls = client.list_acls(&AclFilter::default()).await?;
    super::warn_if_not_enforced(&client, context).await;
    let authorizer = Authorizer::read(&client).await;
    if authorizer.has_super_users != Some(false) {
        context.note("super users are always allowed; brokers do not report who they are");
    }
    let Resource { kind, name } = &args.resource;
    let knows_subnets = knows_subnets(&client).await?;
    let acls = AclIndex::new(&acls, knows_subnets);
    if !acls.protects(*kind, name) {
        match authorizer.allow_everyone {
            Some(true) => context.note("no ACL applies, so everyone is allowed"),
            Some(false) => {}
            None => context.note("no ACL applies; with allow.everyone.if.no.acl.found, everyone is allowed"),
        }
    }
    let row = |access: Access<'_>| PrincipalRow {
        principal: access.principal.to_owned(),
        host: access.host.to_owned(),
        allowed: access.is_allowed,
        acl: AclRow::of(access.acl).name(),
    };
    let access_to = |operation| who_can(&acls, operation, &args.resource, knows_subnets);
    let mut entries = access_to(args.operation);
    let parts = super::parts_of(args.operation, *kind).iter().copied().flat_map(access_to);
    for denial in parts.filter(|access| !access.is_allowed) {
        entries.retain(|access| (access.principal, access.host) != (denial.principal, denial.host));
        entries.push(denial);
    }
    for access in entries.iter_mut().filter(|access| access.is_allowed) {
        apply_wider_denial(access, &acls, args);
    }
    entries.sort_by_key(|access| (access.principal, access.host));
    context.show(&Report::of(entries.into_iter().map(row).collect()))
}

/// Turns access to `all` into a denial if an ACL for more principals or hosts denies one of its operations.
fn apply_wider_denial<'a>(access: &mut Access<'a>, acls: &'a AclIndex, args: &WhoCanArgs) {
    let Resource { kind, name } = &args.resource;
    let principal = access.principal;
    let host = if access.host == "*" { ANY_HOST } else { access.host };
    for &operation in super::parts_of(args.operation, *kind) {
        let question = AclQuestion { principal, host, operation, resource_type: *kind, resource_name: name };
        if let AclVerdict::Denied(acl) = verdict(acls, &question, None) {
            (access.is_allowed, access.acl) = (false, acl);
            return;
        }
    }
}
