//! CreateAcls (30) and DeleteAcls (31) requests (KIP-140, 290).

use std::collections::BTreeSet;

use kr_kafka::acl::{
    AclOperation, CLUSTER_NAME, FILTER_ANY, FILTER_MATCH, PatternType, Permission, ResourceType,
};
use kr_wire::error_code::ErrorCode;
use kr_wire::messages::create_acls_request::AclCreation;
use kr_wire::messages::create_acls_response::AclCreationResult;
use kr_wire::messages::delete_acls_request::DeleteAclsFilter;
use kr_wire::messages::delete_acls_response::{DeleteAclsFilterResult, DeleteAclsMatchingAcl};
use kr_wire::messages::{CreateAclsRequest, CreateAclsResponse, DeleteAclsRequest, DeleteAclsResponse};
use kr_wire::metadata_records::{AccessControlEntryRecord, RemoveAccessControlEntryRecord};

use super::outcome::text;
use super::{Call, Controller, Outcome};
use crate::chance;
use crate::image::{AclTexts, Image};
use crate::refusal::Refusal;

/// Resource name of an ACL for all resources of a type.
const WILDCARD: &str = "*";

/// Filter for ACLs. `None` matches any value.
#[derive(Clone, Copy, Debug)]
pub struct AclFilter<'a> {
    /// Resource type.
    pub resource_type: i8,
    /// Resource name.
    pub resource_name: Option<&'a str>,
    /// Pattern type.
    pub pattern_type: i8,
    /// Principal in the form `User:name`.
    pub principal: Option<&'a str>,
    /// Host.
    pub host: Option<&'a str>,
    /// Operation.
    pub operation: i8,
    /// Permission.
    pub permission_type: i8,
}

impl AclFilter<'_> {
    /// Returns the ACLs that match all parts of the filter, ordered by id.
    pub fn find<'a>(&self, image: &'a Image) -> Vec<&'a AccessControlEntryRecord> {
        let resource_name = if self.pattern_type == FILTER_MATCH { None } else { self.resource_name };
        let mut acls =
            image.acl_candidates(AclTexts { resource_name, principal: self.principal, host: self.host });
        acls.retain(|acl| self.matches(acl));
        acls
    }

    fn matches(&self, acl: &AccessControlEntryRecord) -> bool {
        let number = |wanted: i8, own: i8| wanted == FILTER_ANY || wanted == own;
        let word = |wanted: Option<&str>, own: &str| wanted.is_none_or(|wanted| wanted == own);
        number(self.resource_type, acl.resource_type)
            && number(self.operation, acl.operation)
            && number(self.permission_type, acl.permission_type)
            && word(self.principal, &acl.principal)
            && word(self.host, &acl.host)
            && self.matches_name(acl)
    }

    fn matches_name(&self, acl: &AccessControlEntryRecord) -> bool {
        let own = acl.resource_name.as_str();
        let pattern = acl.pattern_type;
        match (self.pattern_type, self.resource_name) {
            (_, None) => self.pattern_type <= FILTER_MATCH || self.pattern_type == pattern,
            (FILTER_ANY, Some(name)) => name == own,
            (FILTER_MATCH, Some(name)) => match PatternType::from_wire(pattern) {
                PatternType::Literal => own == name || own == WILDCARD,
                _ => name.starts_with(own),
            },
            (wanted, Some(name)) => wanted == pattern && name == own,
        }
    }
}

impl Controller {
    /// Adds ACLs that do not exist yet. Each ACL can succeed or fail separately. Errors per ACL: INVALID_REQUEST.
    pub fn create_acls(&mut self, request: &CreateAclsRequest, _call: Call) -> Outcome<CreateAclsResponse> {
        let mut records: Vec<AccessControlEntryRecord> = Vec::new();
        let mut results = Vec::with_capacity(request.creations.len());
        let entries: Vec<_> = request.creations.iter().map(entry).collect();
        let mut requested = BTreeSet::new();
        for entry in &entries {
            let result = AclCreationResult::default().with_error_message(None);
            results.push(match entry {
                Ok(acl) => {
                    if requested.insert(content(acl)) && !is_stored(acl, &self.image) {
                        records.push(AccessControlEntryRecord {
                            id: chance::uuid(&mut self.rng),
                            ..acl.clone()
                        });
                    }
                    result
                }
                Err(refusal) => result.with_error_code(refusal.code.0).with_error_message(refusal.text()),
            });
        }
        let records = records.into_iter().map(Into::into).collect();
        Outcome::atomic(records, CreateAclsResponse::default().with_results(results))
    }

    /// Deletes all ACLs that match any of the filters.
    pub fn delete_acls(&mut self, request: &DeleteAclsRequest, _call: Call) -> Outcome<DeleteAclsResponse> {
        let mut deleted = BTreeSet::new();
        let results = request.filters.iter().map(|wanted| {
            let matching = filter(wanted).find(&self.image).into_iter().map(|acl| {
                deleted.insert(acl.id);
                DeleteAclsMatchingAcl::default()
                    .with_error_message(None)
                    .with_resource_type(acl.resource_type)
                    .with_resource_name(text(&acl.resource_name))
                    .with_pattern_type(acl.pattern_type)
                    .with_principal(text(&acl.principal))
                    .with_host(text(&acl.host))
                    .with_operation(acl.operation)
                    .with_permission_type(acl.permission_type)
            });
            DeleteAclsFilterResult::default().with_error_message(None).with_matching_acls(matching.collect())
        });
        let response = DeleteAclsResponse::default().with_filter_results(results.collect());
        let records = deleted.into_iter().map(|id| RemoveAccessControlEntryRecord { id }.into());
        Outcome::atomic(records.collect(), response)
    }
}

/// Parts of an ACL without its id: resource name, principal, host, and the numbers.
type AclContent<'a> = (&'a str, &'a str, &'a str, [i8; 4]);

fn content(acl: &AccessControlEntryRecord) -> AclContent<'_> {
    let numbers = [acl.resource_type, acl.pattern_type, acl.operation, acl.permission_type];
    (&acl.resource_name, &acl.principal, &acl.host, numbers)
}

/// Returns true if the image has an ACL with the same content.
fn is_stored(acl: &AccessControlEntryRecord, image: &Image) -> bool {
    let texts = AclTexts {
        resource_name: Some(&acl.resource_name),
        principal: Some(&acl.principal),
        host: Some(&acl.host),
    };
    image.acl_candidates(texts).into_iter().any(|stored| content(stored) == content(acl))
}

fn filter(filter: &DeleteAclsFilter) -> AclFilter<'_> {
    AclFilter {
        resource_type: filter.resource_type_filter,
        resource_name: filter.resource_name_filter.as_deref(),
        pattern_type: filter.pattern_type_filter,
        principal: filter.principal_filter.as_deref(),
        host: filter.host_filter.as_deref(),
        operation: filter.operation,
        permission_type: filter.permission_type,
    }
}

/// Validates a new ACL and returns its record, without an id.
fn entry(creation: &AclCreation) -> Result<AccessControlEntryRecord, Refusal> {
    let invalid = |message: &str| Err(Refusal::new(ErrorCode::INVALID_REQUEST, message));
    if !ResourceType::from_wire(creation.resource_type).is_known() {
        return invalid("Invalid resource type");
    }
    if !PatternType::from_wire(creation.resource_pattern_type).is_known() {
        return invalid("Invalid pattern type");
    }
    if !AclOperation::from_wire(creation.operation).is_known() {
        return invalid("Invalid operation type");
    }
    if !Permission::from_wire(creation.permission_type).is_known() {
        return invalid("Invalid permission type");
    }

    let is_of_cluster = ResourceType::from_wire(creation.resource_type) == ResourceType::Cluster;
    if is_of_cluster && creation.resource_name.as_str() != CLUSTER_NAME {
        return invalid("The only valid name for the CLUSTER resource is kafka-cluster");
    }
    if creation.resource_name.is_empty() {
        return invalid("Resource name should not be empty");
    }
    if !creation.principal.contains(':') {
        return invalid(
            "Could not parse principal from the ACL: no colon is present separating the type from the name",
        );
    }

    Ok(AccessControlEntryRecord {
        resource_type: creation.resource_type,
        resource_name: creation.resource_name.to_string(),
        pattern_type: creation.resource_pattern_type,
        principal: creation.principal.to_string(),
        host: creation.host.to_string(),
        operation: creation.operation,
        permission_type: creation.permission_type,
        ..AccessControlEntryRecord::default()
    })
}
