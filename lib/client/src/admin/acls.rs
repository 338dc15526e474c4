//! ACLs: list, create, delete (KIP-11, KIP-290, KIP-373). `kr_kafka::acl` evaluates them.
//!
//! ACLs are deleted individually, never with a filter, so that no ACL is deleted that was not listed before.

use kafka_protocol::messages::create_acls_request::AclCreation;
use kafka_protocol::messages::delete_acls_request::DeleteAclsFilter;
use kafka_protocol::messages::{CreateAclsRequest, DeleteAclsRequest, DescribeAclsRequest};
use kr_kafka::acl::{Acl, AclOperation, FILTER_ANY, FILTER_MATCH, PatternType, Permission, ResourceType};
use kr_wire::api::ApiKey;
use kr_wire::message::StrBytes;

use super::{
    ConfigDetail, ConfigTarget, LEARNING_AUTHORIZER, check_code, fail_if_temporary, missing_in_response,
    wire_text,
};
use crate::Client;
use crate::error::Error;
use crate::routing::Route;
use crate::undo::AclEntry;

/// Broker config that names the authorizer.
const AUTHORIZER_CLASS: &str = "authorizer.class.name";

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
                .with_resource_type_filter(filter.resource_type.map_or(FILTER_ANY, ResourceType::to_wire))
                .with_resource_name_filter(name(&filter.resource_name))
                .with_pattern_type_filter(match filter.pattern {
                    PatternFilter::Any => FILTER_ANY,
                    PatternFilter::Applies => FILTER_MATCH,
                    PatternFilter::Exactly(pattern) => pattern.to_wire(),
                })
                .with_principal_filter(name(&filter.principal))
                .with_host_filter(name(&filter.host))
                .with_operation(filter.operation.map_or(FILTER_ANY, AclOperation::to_wire))
                .with_permission_type(filter.permission.map_or(FILTER_ANY, Permission::to_wire))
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

    /// Returns the reason why a cluster that stores ACLs does not enforce them. Only `kr dev` does that: without an
    /// authorizer, Apache Kafka refuses all requests about ACLs.
    pub async fn why_acls_are_not_enforced(&self) -> Option<&'static str> {
        let broker = self.view().brokers().next()?.id;
        let detail = ConfigDetail { keys: Some(&[AUTHORIZER_CLASS]), ..ConfigDetail::default() };
        let (_, configs) =
            self.describe_all_configs(&[ConfigTarget::Broker(broker)], detail).await.ok()?.pop()?;
        let class = configs.ok()?.into_iter().find(|config| config.name == AUTHORIZER_CLASS)?;
        match class.value.as_deref()?.trim() {
            "" => Some("it has no authorizer; start it with `kr dev up --secure scram`"),
            LEARNING_AUTHORIZER => Some("it learns ACLs; start it again without --learn-acls"),
            _ => None,
        }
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
        Ok(in_order(ApiKey::CreateAcls, "add the ACL", acls, results))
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
        Ok(in_order(ApiKey::DeleteAcls, "remove the ACL", acls, results))
    }
}

/// Assigns the results to the ACLs. The response contains them in the order of the request, without names.
fn in_order<'a>(
    api: ApiKey,
    what: &str,
    acls: &[Acl],
    mut results: impl Iterator<Item = (i16, Option<&'a StrBytes>)>,
) -> AclResults {
    let result = |acl: &Acl| {
        let what = format!("{what}: {acl}");
        let outcome = match results.next() {
            Some((code, message)) => check_code(api, what, code, message),
            None => Err(missing_in_response(what)),
        };
        (acl.clone(), outcome)
    };
    acls.iter().map(result).collect()
}
