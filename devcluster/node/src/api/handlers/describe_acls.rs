//! DescribeAcls: ACLs in the metadata.
//!
//! versions: 1-3
//! behaviours: filters by each part of an ACL, and by all patterns that cover a name
//! kips: 50, 140, 290
//! left out: nothing

use std::collections::BTreeMap;

use kr_metadata::controller::AclFilter;
use kr_wire::message::{ResponseKind, StrBytes};
use kr_wire::messages::describe_acls_response::{AclDescription, DescribeAclsResource};
use kr_wire::messages::{DescribeAclsRequest, DescribeAclsResponse};

use crate::request::{Answer, Context};
use crate::view::ClusterView;

/// Handles DescribeAcls.
pub(crate) fn handle(view: &ClusterView<'_>, _: &Context, request: &DescribeAclsRequest) -> Answer {
    let filter = AclFilter {
        resource_type: request.resource_type_filter,
        resource_name: request.resource_name_filter.as_deref(),
        pattern_type: request.pattern_type_filter,
        principal: request.principal_filter.as_deref(),
        host: request.host_filter.as_deref(),
        operation: request.operation,
        permission_type: request.permission_type,
    };

    let text = |value: &str| StrBytes::from_string(value.to_owned());
    let mut resources: BTreeMap<(i8, &str, i8), Vec<AclDescription>> = BTreeMap::new();
    for acl in filter.find(view.image) {
        let entry = AclDescription::default()
            .with_principal(text(&acl.principal))
            .with_host(text(&acl.host))
            .with_operation(acl.operation)
            .with_permission_type(acl.permission_type);
        resources.entry((acl.resource_type, &acl.resource_name, acl.pattern_type)).or_default().push(entry);
    }

    let resource = |((resource_type, name, pattern_type), acls): ((i8, &str, i8), Vec<AclDescription>)| {
        DescribeAclsResource::default()
            .with_resource_type(resource_type)
            .with_resource_name(text(name))
            .with_pattern_type(pattern_type)
            .with_acls(acls)
    };
    let response = DescribeAclsResponse::default()
        .with_error_message(None)
        .with_resources(resources.into_iter().map(resource).collect());
    Answer::now(ResponseKind::DescribeAcls(response))
}
