//! Tests of SCRAM credentials, ACLs and quotas.

use kr_wire::messages::alter_client_quotas_request::{EntityData, EntryData, OpData};
use kr_wire::messages::alter_user_scram_credentials_request::{
    ScramCredentialDeletion, ScramCredentialUpsertion,
};
use kr_wire::messages::create_acls_request::AclCreation;
use kr_wire::messages::delete_acls_request::DeleteAclsFilter;
use kr_wire::messages::{
    AlterClientQuotasRequest, AlterUserScramCredentialsRequest, CreateAclsRequest, DeleteAclsRequest,
};

use super::*;

fn quota(parts: &[(&str, Option<&str>)], operations: &[(&str, Option<f64>)]) -> EntryData {
    let part = |(kind, name): &(&str, Option<&str>)| {
        EntityData::default().with_entity_type(s(kind)).with_entity_name(name.map(s))
    };
    let operation = |(key, value): &(&str, Option<f64>)| {
        OpData::default().with_key(s(key)).with_value(value.unwrap_or_default()).with_remove(value.is_none())
    };
    EntryData::default()
        .with_entity(parts.iter().map(part).collect())
        .with_ops(operations.iter().map(operation).collect())
}

#[test]
fn quotas_are_set_changed_and_removed() {
    let mut cluster = TestCluster::new();
    let mut alter = |entry: EntryData| {
        let request = AlterClientQuotasRequest::default().with_entries(vec![entry]);
        let before = cluster.log.len();
        let response = cluster.request(1, |controller, call| controller.alter_client_quotas(&request, call));
        (cluster.log.len() - before, ErrorCode(response.entries[0].error_code))
    };
    let user = [("user", Some("alice")), ("client-id", None)];
    assert_eq!(alter(quota(&user, &[("producer_byte_rate", Some(5.0))])), (1, ErrorCode::NONE));
    assert_eq!(alter(quota(&user, &[("producer_byte_rate", Some(5.0))])), (0, ErrorCode::NONE), "no change");
    assert_eq!(alter(quota(&user, &[("producer_byte_rate", None)])), (1, ErrorCode::NONE));
    assert_eq!(alter(quota(&user, &[("producer_byte_rate", None)])), (0, ErrorCode::NONE), "already gone");
    assert_eq!(alter(quota(&user, &[("connection_creation_rate", None)])), (0, ErrorCode::NONE), "never set");
    for bad in [
        quota(&user, &[("producer_byte_rate", Some(5.0)); 2]),
        quota(&[], &[("producer_byte_rate", Some(5.0))]),
        quota(&user, &[("connection_creation_rate", Some(5.0))]),
        quota(&user, &[("producer_byte_rate", Some(0.5))]),
        quota(&user, &[("producer_byte_rate", Some(-5.0))]),
        quota(&[("ip", Some("10.0.0.1")), ("user", None)], &[("connection_creation_rate", Some(5.0))]),
        quota(&[("group", Some("g"))], &[("producer_byte_rate", Some(5.0))]),
    ] {
        assert_eq!(alter(bad.clone()), (0, ErrorCode::INVALID_REQUEST), "{bad:?}");
    }
    assert!(cluster.controller.image().quotas().is_empty());
}

#[test]
fn scram_credentials_are_derived_from_the_salted_password() {
    let mut cluster = TestCluster::new();
    let upsertion = |mechanism, iterations| {
        ScramCredentialUpsertion::default()
            .with_name(s("alice"))
            .with_mechanism(mechanism)
            .with_iterations(iterations)
            .with_salt(vec![1; 8].into())
            .with_salted_password(vec![2; 32].into())
    };
    let deletion = ScramCredentialDeletion::default().with_name(s("alice")).with_mechanism(1);
    let mut alter = |upsertions: Vec<ScramCredentialUpsertion>, deletions: Vec<ScramCredentialDeletion>| {
        let request =
            AlterUserScramCredentialsRequest::default().with_upsertions(upsertions).with_deletions(deletions);
        let before = cluster.log.len();
        let response =
            cluster.request(0, |controller, call| controller.alter_user_scram_credentials(&request, call));
        (cluster.log.len() - before, ErrorCode(response.results[0].error_code))
    };
    assert_eq!(alter(vec![], vec![deletion.clone()]), (0, ErrorCode::RESOURCE_NOT_FOUND));
    assert_eq!(alter(vec![upsertion(1, 100)], vec![]), (0, ErrorCode::UNACCEPTABLE_CREDENTIAL));
    assert_eq!(alter(vec![upsertion(9, 4096)], vec![]), (0, ErrorCode::UNSUPPORTED_SASL_MECHANISM));
    assert_eq!(alter(vec![upsertion(1, 4096); 2], vec![]), (0, ErrorCode::DUPLICATE_RESOURCE));
    assert_eq!(
        alter(vec![upsertion(1, 4096), upsertion(2, 4096)], vec![]),
        (0, ErrorCode::DUPLICATE_RESOURCE)
    );
    for mechanism in [1, 2] {
        assert_eq!(alter(vec![upsertion(mechanism, 4096)], vec![]), (1, ErrorCode::NONE));
    }
    assert_eq!(alter(vec![], vec![deletion]), (1, ErrorCode::NONE));
    let left: Vec<_> = cluster.controller.image().scram().values().collect();
    assert_eq!((left.len(), left[0].stored_key.len(), left[0].server_key.len()), (1, 64, 64));
}

fn acl(name: &str, pattern_type: i8) -> AclCreation {
    AclCreation::default()
        .with_resource_type(2)
        .with_resource_name(s(name))
        .with_resource_pattern_type(pattern_type)
        .with_principal(s("User:alice"))
        .with_host(s("*"))
        .with_operation(3)
        .with_permission_type(3)
}

#[test]
fn existing_acls_are_not_added_again_and_match_filter_deletes_prefixes() {
    let mut cluster = TestCluster::new();
    let mut create = |creations: Vec<AclCreation>| {
        let request = CreateAclsRequest::default().with_creations(creations);
        let before = cluster.log.len();
        let response = cluster.request(3, |controller, call| controller.create_acls(&request, call));
        let codes: Vec<i16> = response.results.iter().map(|result| result.error_code).collect();
        (cluster.log.len() - before, codes)
    };
    assert_eq!(create(vec![acl("orders", 3), acl("orders", 3), acl("ord", 4), acl("*", 3)]), (3, vec![0; 4]));
    assert_eq!(create(vec![acl("orders", 3), acl("", 3), acl("x", 2)]), (0, vec![0, 42, 42]));
    let all = DeleteAclsFilter::default()
        .with_resource_type_filter(1)
        .with_pattern_type_filter(2)
        .with_principal_filter(None)
        .with_host_filter(None)
        .with_operation(1)
        .with_permission_type(1);
    let mut delete = |name: Option<&str>| {
        let filter = all.clone().with_resource_name_filter(name.map(s));
        let request = DeleteAclsRequest::default().with_filters(vec![filter]);
        let before = cluster.log.len();
        cluster.request(3, |controller, call| controller.delete_acls(&request, call));
        cluster.log.len() - before
    };
    assert_eq!(delete(Some("ordinary")), 2, "the prefix and the wildcard");
    assert_eq!((delete(None), delete(None)), (1, 0));
}

#[test]
fn acl_for_the_cluster_needs_its_fixed_name() {
    let creations = ["kafka-cluster", "*", "prod"].map(|name| acl(name, 3).with_resource_type(4));
    let request = CreateAclsRequest::default().with_creations(creations.to_vec());
    let response = TestCluster::new().request(3, |controller, call| controller.create_acls(&request, call));
    assert_eq!(response.results.iter().map(|result| result.error_code).collect::<Vec<_>>(), [0, 42, 42]);
}

#[test]
fn thousands_of_acls_are_created_once_and_deleted_by_exact_filters() {
    let mut cluster = TestCluster::new();
    let names: Vec<String> = (0..5000).map(|number| format!("t{number}")).collect();
    let request =
        CreateAclsRequest::default().with_creations(names.iter().map(|name| acl(name, 3)).collect());
    for _ in 0..2 {
        cluster.request(3, |controller, call| controller.create_acls(&request, call));
        assert_eq!(cluster.image().acls().len(), 5000);
    }
    let filter = |name: &String| {
        DeleteAclsFilter::default()
            .with_resource_type_filter(2)
            .with_resource_name_filter(Some(s(name)))
            .with_pattern_type_filter(3)
            .with_principal_filter(Some(s("User:alice")))
            .with_host_filter(Some(s("*")))
            .with_operation(3)
            .with_permission_type(3)
    };
    let request = DeleteAclsRequest::default().with_filters(names[1..].iter().map(filter).collect());
    let response = cluster.request(3, |controller, call| controller.delete_acls(&request, call));
    assert!(response.filter_results.iter().all(|result| result.matching_acls.len() == 1));
    let left: Vec<&str> = cluster.image().acls().values().map(|acl| acl.resource_name.as_str()).collect();
    assert_eq!(left, ["t0"]);
}

#[test]
fn quota_entity_that_is_named_twice_is_refused_the_second_time() {
    let entry = quota(&[("user", Some("alice"))], &[("producer_byte_rate", Some(5.0))]);
    let request = AlterClientQuotasRequest::default().with_entries(vec![entry.clone(), entry]);
    let response =
        TestCluster::new().request(1, |controller, call| controller.alter_client_quotas(&request, call));
    let codes: Vec<ErrorCode> = response.entries.iter().map(|entry| ErrorCode(entry.error_code)).collect();
    assert_eq!(codes, [ErrorCode::NONE, ErrorCode::INVALID_REQUEST]);
}
