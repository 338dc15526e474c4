//! ACLs: list, create, delete (KIP-11, KIP-290, KIP-373). `acl_rules` evaluates them.
//!
//! ACLs are deleted individually, never with a filter, so that no ACL is deleted that was not listed before.

use kafka_protocol::messages::create_acls_request::AclCreation;
use kafka_protocol::messages::delete_acls_request::DeleteAclsFilter;
use kafka_protocol::messages::{CreateAclsRequest, DeleteAclsRequest, DescribeAclsRequest};
use kr_wire::message::StrBytes;

use super::wire_enum::wire_enum;
use super::{check_code, fail_if_temporary, missing_in_response, wire_text};
use crate::Client;
use crate::error::Error;
use crate::routing::Route;
use crate::undo::AclEntry;

wire_enum! {
    /// Type of resource that an ACL applies to (`ResourceType`).
    ResourceType: "resource type" {
        /// A topic.
        Topic = 2 "topic";
        /// A group.
        Group = 3 "group";
        /// The cluster; its name is [`CLUSTER_NAME`].
        Cluster = 4 "cluster";
        /// A transactional id.
        TransactionalId = 5 "transactional-id";
        /// A delegation token, identified by its id.
        DelegationToken = 6 "delegation-token";
        /// A user, for permissions on the user's delegation tokens (KIP-373).
        User = 7 "user";
        _ = "other";
    }
}

wire_enum! {
    /// Matching rule for the name in an ACL (`PatternType`).
    PatternType: "pattern type" {
        /// Exactly this name, or all names for `*`.
        Literal = 3 "literal";
        /// All names with this prefix.
        Prefixed = 4 "prefixed";
        _ = "other";
    }
}

wire_enum! {
    /// Operation that is allowed or denied (`AclOperation`).
    AclOperation: "operation" {
        /// All operations.
        All = 2 "all";
        /// Fetch records, commit offsets.
        Read = 3 "read";
        /// Produce records.
        Write = 4 "write";
        /// Create topics, tokens.
        Create = 5 "create";
        /// Delete topics, records, groups.
        Delete = 6 "delete";
        /// Change partitions, ACLs, features.
        Alter = 7 "alter";
        /// See that the resource exists, and read offsets.
        Describe = 8 "describe";
        /// Requests between brokers.
        ClusterAction = 9 "cluster-action";
        /// See configs.
        DescribeConfigs = 10 "describe-configs";
        /// Change configs.
        AlterConfigs = 11 "alter-configs";
        /// Get a producer id (needed before Kafka 2.8).
        IdempotentWrite = 12 "idempotent-write";
        /// Create delegation tokens for a user.
        CreateTokens = 13 "create-tokens";
        /// See delegation tokens of a user.
        DescribeTokens = 14 "describe-tokens";
        /// Take part in two-phase commits (KIP-939).
        TwoPhaseCommit = 15 "two-phase-commit";
        _ = "other";
    }
}

wire_enum! {
    /// Effect of an ACL (`AclPermissionType`).
    Permission: "permission" {
        /// Denies access. Overrides every ACL that allows it.
        Deny = 2 "deny";
        /// Allows access.
        Allow = 3 "allow";
        _ = "other";
    }
}

/// Resource name of the cluster in ACLs.
pub const CLUSTER_NAME: &str = "kafka-cluster";

/// Number for "any" in filters, the same for all four enumerations.
const ANY: i8 = 1;

/// `PatternType.MATCH`: all patterns that apply to a name.
const MATCH: i8 = 2;

/// An ACL.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Acl {
    /// Type of the resource.
    pub resource_type: ResourceType,
    /// Name or prefix of the resource; `*` for all.
    pub resource_name: String,
    /// Matching rule for the name.
    pub pattern: PatternType,
    /// Principal: `User:NAME`, or `User:*` for all users.
    pub principal: String,
    /// IP address of the client; `*` for all.
    pub host: String,
    /// Operation that is allowed or denied.
    pub operation: AclOperation,
    /// Effect of the ACL.
    pub permission: Permission,
}

/// Selection of patterns when searching for ACLs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum PatternFilter {
    /// All pattern types with exactly this name.
    #[default]
    Any,
    /// All patterns that apply to this name: the name itself, prefixes of it, and `*`.
    Applies,
    /// Patterns of this type with exactly this name.
    Exactly(PatternType),
}

/// Filter for ACLs. Absent fields match all.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AclFilter {
    /// Type of the resources.
    pub resource_type: Option<ResourceType>,
    /// Name of the resource.
    pub resource_name: Option<String>,
    /// Matching rule for the name.
    pub pattern: PatternFilter,
    /// Principal exactly as in the ACL.
    pub principal: Option<String>,
    /// Host exactly as in the ACL.
    pub host: Option<String>,
    /// Operation exactly as in the ACL.
    pub operation: Option<AclOperation>,
    /// Effect of the ACL.
    pub permission: Option<Permission>,
}

impl From<&Acl> for AclEntry {
    fn from(acl: &Acl) -> Self {
        Self {
            resource_type: acl.resource_type.to_wire(),
            resource_name: acl.resource_name.clone(),
            pattern_type: acl.pattern.to_wire(),
            principal: acl.principal.clone(),
            host: acl.host.clone(),
            operation: acl.operation.to_wire(),
            permission_type: acl.permission.to_wire(),
        }
    }
}

impl From<&AclEntry> for Acl {
    fn from(entry: &AclEntry) -> Self {
        Self {
            resource_type: ResourceType::from_wire(entry.resource_type),
            resource_name: entry.resource_name.clone(),
            pattern: PatternType::from_wire(entry.pattern_type),
            principal: entry.principal.clone(),
            host: entry.host.clone(),
            operation: AclOperation::from_wire(entry.operation),
            permission: Permission::from_wire(entry.permission_type),
        }
    }
}

impl std::fmt::Display for Acl {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self { principal, operation, permission, resource_type, resource_name, .. } = self;
        write!(f, "{permission} {principal} {operation} on {resource_type} ")?;
        match self.pattern {
            PatternType::Prefixed => write!(f, "\"{resource_name}\"...")?,
            _ if resource_name == "*" => f.write_str("*")?,
            _ => write!(f, "\"{resource_name}\"")?,
        }
        if self.host == "*" { Ok(()) } else { write!(f, " from {}", self.host) }
    }
}

/// ACLs with the result of the operation for each.
pub type AclResults = Vec<(Acl, Result<(), Error>)>;

impl Client {
    /// Returns the ACLs that match a filter, in order. Fails with SECURITY_DISABLED if the cluster has no authorizer.
    pub async fn list_acls(&self, filter: &AclFilter) -> Result<Vec<Acl>, Error> {
        let acls = self.request_acls(filter).await;
        self.note_denials("ACLs", [&acls]);
        acls
    }

    /// Like [`Client::list_acls`], but a denial is not recorded as missing data.
    pub(super) async fn request_acls(&self, filter: &AclFilter) -> Result<Vec<Acl>, Error> {
        let what = "list ACLs";
        let name = |name: &Option<String>| name.as_deref().map(wire_text);
        let build = |_| {
            DescribeAclsRequest::default()
                .with_resource_type_filter(filter.resource_type.map_or(ANY, ResourceType::to_wire))
                .with_resource_name_filter(name(&filter.resource_name))
                .with_pattern_type_filter(match filter.pattern {
                    PatternFilter::Any => ANY,
                    PatternFilter::Applies => MATCH,
                    PatternFilter::Exactly(pattern) => pattern.to_wire(),
                })
                .with_principal_filter(name(&filter.principal))
                .with_host_filter(name(&filter.host))
                .with_operation(filter.operation.map_or(ANY, AclOperation::to_wire))
                .with_permission_type(filter.permission.map_or(ANY, Permission::to_wire))
        };
        let answer = self.ask(Route::Any, what, build).await?;
        let mut acls = Vec::new();
        for resource in answer.response.resources {
            acls.extend(resource.acls.iter().map(|acl| Acl {
                resource_type: ResourceType::from_wire(resource.resource_type),
                resource_name: resource.resource_name.as_str().to_owned(),
                pattern: PatternType::from_wire(resource.pattern_type),
                principal: acl.principal.as_str().to_owned(),
                host: acl.host.as_str().to_owned(),
                operation: AclOperation::from_wire(acl.operation),
                permission: Permission::from_wire(acl.permission_type),
            }));
        }
        acls.sort();
        acls.dedup();
        Ok(acls)
    }

    /// Creates ACLs. An ACL that already exists counts as created.
    pub async fn create_acls(&self, acls: &[Acl]) -> Result<AclResults, Error> {
        let what = "add ACLs";
        let creation = |acl: &Acl| {
            AclCreation::default()
                .with_resource_type(acl.resource_type.to_wire())
                .with_resource_name(wire_text(&acl.resource_name))
                .with_resource_pattern_type(acl.pattern.to_wire())
                .with_principal(wire_text(&acl.principal))
                .with_host(wire_text(&acl.host))
                .with_operation(acl.operation.to_wire())
                .with_permission_type(acl.permission.to_wire())
        };
        let build = |_| CreateAclsRequest::default().with_creations(acls.iter().map(creation).collect());
        let answer = self
            .request(Route::Controller, what, build, |response| {
                fail_if_temporary(what, response.results.iter().map(|result| result.error_code))
            })
            .await?;
        let results = answer.response.results.iter().map(|r| (r.error_code, r.error_message.as_ref()));
        Ok(in_order("add the ACL", acls, results))
    }

    /// Deletes exactly these ACLs. An ACL that does not exist counts as deleted.
    pub async fn delete_acls(&self, acls: &[Acl]) -> Result<AclResults, Error> {
        let what = "remove ACLs";
        let filter = |acl: &Acl| {
            DeleteAclsFilter::default()
                .with_resource_type_filter(acl.resource_type.to_wire())
                .with_resource_name_filter(Some(wire_text(&acl.resource_name)))
                .with_pattern_type_filter(acl.pattern.to_wire())
                .with_principal_filter(Some(wire_text(&acl.principal)))
                .with_host_filter(Some(wire_text(&acl.host)))
                .with_operation(acl.operation.to_wire())
                .with_permission_type(acl.permission.to_wire())
        };
        let build = |_| DeleteAclsRequest::default().with_filters(acls.iter().map(filter).collect());
        let answer = self
            .request(Route::Controller, what, build, |response| {
                fail_if_temporary(what, response.filter_results.iter().map(|result| result.error_code))
            })
            .await?;
        let results = answer.response.filter_results.iter().map(|result| {
            let refused = result.matching_acls.iter().find(|acl| acl.error_code != 0);
            match refused {
                Some(acl) if result.error_code == 0 => (acl.error_code, acl.error_message.as_ref()),
                _ => (result.error_code, result.error_message.as_ref()),
            }
        });
        Ok(in_order("remove the ACL", acls, results))
    }
}

/// Assigns the results to the ACLs. The response contains them in the order of the request, without names.
fn in_order<'a>(
    what: &str,
    acls: &[Acl],
    mut results: impl Iterator<Item = (i16, Option<&'a StrBytes>)>,
) -> AclResults {
    let result = |acl: &Acl| {
        let what = format!("{what}: {acl}");
        let outcome = match results.next() {
            Some((code, message)) => check_code(what, code, message),
            None => Err(missing_in_response(what)),
        };
        (acl.clone(), outcome)
    };
    acls.iter().map(result).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_parsed_in_any_spelling() {
        for text in ["describe-configs", "DescribeConfigs", "DESCRIBE_CONFIGS"] {
            assert_eq!(text.parse(), Ok(AclOperation::DescribeConfigs));
        }
        let error = "reed".parse::<AclOperation>().unwrap_err();
        assert!(error.starts_with("`reed` is not a valid operation; use all, read,"), "{error}");
    }

    #[test]
    fn numbers_are_converted_in_both_directions() {
        for number in i8::MIN..=i8::MAX {
            assert_eq!(AclOperation::from_wire(number).to_wire(), number);
            assert_eq!(ResourceType::from_wire(number).to_wire(), number);
        }
    }
}
