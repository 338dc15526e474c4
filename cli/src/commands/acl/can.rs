//! `kr acl can`: shows whether a principal may perform an operation, and which ACL decides it. Exits with 3 if access
//! is denied or unknown.

use std::net::IpAddr;

use kr_client::admin::{AclFilter, AclIndex, AclOperation, AclQuestion, AclVerdict, address_in_acls};
use kr_ops::acl::access::{ANY_HOST, verdict};
use kr_ops::acl::authorizer::{Authorizer, Resource, knows_subnets};
use kr_ops::acl::principal;

use crate::commands::prelude::*;
use crate::output::rows::acl::AclRow;

declare!("acl can", selects: Cluster, needs: []);

const EXAMPLES: &str = "\
Examples:
  kr acl can audit read topic:orders
  kr acl can User:bot write topic:orders --host 10.0.0.7
  kr acl can ops alter cluster";

/// Arguments of `kr acl can`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct CanArgs {
    /// Principal: NAME or User:NAME
    #[arg(value_name = "PRINCIPAL", add = Names::PRINCIPALS, add = Dash::AsTyped)]
    principal: String,
    /// Operation: read, write, create, delete, alter, describe, ...
    #[arg(value_name = "OPERATION", add = Names::AclOperations, add = Dash::AsTyped)]
    operation: AclOperation,
    /// Resource: topic:NAME, group:NAME, cluster, txn:ID, token:ID, user:NAME
    #[arg(value_name = "RESOURCE", add = Names::ACL_RESOURCES, add = Dash::AsTyped)]
    resource: Resource,
    /// Address of the client [default: one that no ACL names]
    #[arg(long, value_name = "ADDRESS")]
    host: Option<String>,
}

#[derive(Debug, Serialize, JsonSchema)]
struct AclCheckRow {
    principal: String,
    operation: &'static str,
    resource_type: &'static str,
    resource_name: String,
    /// Address of the client; null stands for any address that no ACL names.
    host: Option<String>,
    /// Null when `allow.everyone.if.no.acl.found` decides and cannot be read.
    allowed: Option<bool>,
    /// `acl`, `no-acl-matches` or `no-acls`.
    reason: &'static str,
    /// ACL that determines the result.
    acl: Option<AclRow>,
    /// True if super users, who bypass ACLs, are configured; null if unknown. Brokers do not reveal their names.
    has_super_users: Option<bool>,
}

impl Item for AclCheckRow {
    const KIND: &'static str = "kr.acl.can/v1";
    const COLUMNS: Columns<Self> = &[
        ("PRINCIPAL", |row| Cell::text(&row.principal)),
        ("OPERATION", |row| Cell::text(row.operation)),
        ("RESOURCE|RESOURCE TYPE", |row| Cell::text(row.resource_type)),
        ("NAME|RESOURCE NAME", |row| Cell::text(&row.resource_name)),
        ("ALLOWED", Self::allowed),
        ("BECAUSE", |row| Cell::text(row.because())),
    ];

    fn name(&self) -> String {
        self.allowed().into_text()
    }
}

published!(AclCheckRow, "acl can");

impl AclCheckRow {
    fn allowed(&self) -> Cell {
        match self.allowed {
            Some(true) => Cell::text("yes").styled(TextStyle::Good),
            Some(false) => Cell::text("no").styled(TextStyle::Bad),
            None => Cell::text("depends").styled(TextStyle::Warning),
        }
    }

    fn because(&self) -> String {
        match (&self.acl, self.allowed) {
            (Some(acl), _) => acl.name(),
            (None, Some(true)) => "no ACL applies, and allow.everyone.if.no.acl.found".to_owned(),
            (None, None) => "no ACL applies; the result depends on allow.everyone.if.no.acl.found".to_owned(),
            (None, Some(false)) if self.reason == "no-acls" => "no ACL applies".to_owned(),
            (None, Some(false)) => "no ACL allows it".to_owned(),
        }
    }
}

/// Runs `kr acl can`.
pub async fn run(args: &CanArgs, context: &mut Context) -> Result<Exit, CliError> {
    let client = context.client().await?;
    let acls = client.list_acls(&AclFilter::default()).await?;
    super::warn_if_not_enforced(&client, context).await;
    let authorizer = Authorizer::read(&client).await;
    let who = principal(&args.principal);
    let host = args.host.as_ref().map(|host| host.parse().map_or_else(|_| host.clone(), address_in_acls));
    if let Some(host) = args.host.as_ref().filter(|host| host.parse::<IpAddr>().is_err()) {
        context.warning(format!("brokers know a client only by its IP address, and \"{host}\" is not one"));
    }
    let question = AclQuestion {
        principal: &who,
        host: host.as_deref().unwrap_or(ANY_HOST),
        operation: args.operation,
        resource_type: args.resource.kind,
        resource_name: &args.resource.name,
    };
    let row = check_access(&AclIndex::new(&acls, knows_subnets(&client).await?), &question, authorizer);
    if row.allowed != Some(true) && row.has_super_users != Some(false) {
        context.note("super users are always allowed; brokers do not report who is one");
    }
    let allowed = row.allowed;
    let exit = context.show(&Report::of(vec![row]))?;
    Ok(if allowed == Some(true) { exit } else { Exit::CONDITION })
}

fn check_access(acls: &AclIndex, question: &AclQuestion<'_>, authorizer: Authorizer) -> AclCheckRow {
    let decide =
        |operation| verdict(acls, &AclQuestion { operation, ..*question }, authorizer.allow_everyone);
    let mut parts = super::parts_of(question.operation, question.resource_type).iter().copied().map(decide);
    let denial = parts.find(|verdict| matches!(verdict, AclVerdict::Denied(_)));
    let verdict = denial.unwrap_or_else(|| decide(question.operation));
    let (reason, acl) = match verdict {
        AclVerdict::Allowed(acl) | AclVerdict::Denied(acl) => ("acl", Some(AclRow::of(acl))),
        AclVerdict::NoneMatches => ("no-acl-matches", None),
        AclVerdict::NoAcls => ("no-acls", None),
    };
    AclCheckRow {
        principal: question.principal.to_owned(),
        operation: question.operation.name(),
        resource_type: question.resource_type.name(),
        resource_name: question.resource_name.to_owned(),
        host: Some(question.host.to_owned()).filter(|host| host != ANY_HOST),
        allowed: verdict.is_allowed(authorizer.allow_everyone),
        reason,
        acl,
        has_super_users: authorizer.has_super_users,
    }
}
