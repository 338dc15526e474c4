//! Tests of requests for unsupported features: responses and log lines.

use kr_node::Listener;
use kr_wire::error_code::ErrorCode;
use kr_wire::message::{RequestKind, ResponseKind, StrBytes};
use kr_wire::messages as m;

use crate::answers::queries::created;
use crate::answers::solo::Solo;

fn name(text: &'static str) -> StrBytes {
    StrBytes::from_static_str(text)
}

/// Builds a request with client id "app", without tagged fields and without a body.
fn bare_request(api_key: i16, version: i16) -> Vec<u8> {
    let mut frame = [api_key.to_be_bytes(), version.to_be_bytes()].concat();
    frame.extend_from_slice(b"\0\0\0\x07\0\x03app\0");
    frame
}

fn warnings<'a>(solo: &'a Solo, about: &str) -> Vec<&'a String> {
    solo.lines.iter().filter(|line| line.contains(about)).collect()
}

#[test]
fn connection_is_closed_after_an_unknown_key_or_version() {
    let mut solo = Solo::start(&[]);
    for listener in [Listener::Broker, Listener::Controller] {
        // Only controllers support Vote, and only brokers support Metadata.
        let foreign = if listener == Listener::Broker { 52 } else { 3 };
        for (key, version) in [(999, 0), (-1, 0), (4, 0), (foreign, 0), (60, 99), (60, -1), (32, 0)] {
            for _ in 0..3 {
                assert!(
                    solo.closes_connection_after(listener, &bare_request(key, version)),
                    "{key} version {version}"
                );
            }
        }
    }
    let lines = warnings(&solo, "DescribeCluster requests of version 99");
    assert_eq!(lines.len(), 1, "once per client, not per request: {lines:?}");
    assert!(lines[0].contains("\"app\"") && lines[0].contains("127.0.0.1"), "{lines:?}");
}

/// ACLs and quotas are not enforced, but they can be stored and read.
#[test]
fn acls_quotas_and_users_are_stored_and_described() {
    let mut solo = Solo::start(&[]);
    let acl = m::create_acls_request::AclCreation::default()
        .with_resource_type(2)
        .with_resource_name(name("orders"))
        .with_resource_pattern_type(3)
        .with_principal(name("User:ann"))
        .with_host(name("*"))
        .with_operation(3)
        .with_permission_type(3);
    let odd = m::create_acls_request::AclCreation::default();
    let create = m::CreateAclsRequest::default().with_creations(vec![acl, odd]);
    let answer = solo.call(Listener::Broker, 3, &RequestKind::CreateAcls(create));
    let ResponseKind::CreateAcls(answer) = answer else { panic!("unexpected response") };
    let codes: Vec<_> = answer.results.iter().map(|result| ErrorCode(result.error_code)).collect();
    assert_eq!(codes, [ErrorCode::NONE, ErrorCode::INVALID_REQUEST]);
    let any = m::DescribeAclsRequest::default()
        .with_resource_type_filter(1)
        .with_pattern_type_filter(1)
        .with_operation(1)
        .with_permission_type(1)
        .with_resource_name_filter(None)
        .with_principal_filter(None)
        .with_host_filter(None);
    let answer = solo.call(Listener::Broker, 3, &RequestKind::DescribeAcls(any.clone()));
    assert_eq!(solo.call(Listener::Controller, 3, &RequestKind::DescribeAcls(any)), answer);
    let ResponseKind::DescribeAcls(answer) = answer else { panic!("unexpected response") };
    assert_eq!(answer.resources[0].acls[0].principal.as_str(), "User:ann");
    let user = m::alter_client_quotas_request::EntityData::default()
        .with_entity_type(name("user"))
        .with_entity_name(Some(name("ann")));
    let rate = m::alter_client_quotas_request::OpData::default()
        .with_key(name("producer_byte_rate"))
        .with_value(5.0);
    let entry =
        m::alter_client_quotas_request::EntryData::default().with_entity(vec![user]).with_ops(vec![rate]);
    let quotas = m::AlterClientQuotasRequest::default().with_entries(vec![entry]);
    let answer = solo.call(Listener::Broker, 1, &RequestKind::AlterClientQuotas(quotas));
    let ResponseKind::AlterClientQuotas(answer) = answer else { panic!("unexpected response") };
    assert_eq!(ErrorCode(answer.entries[0].error_code), ErrorCode::NONE);
    let deletion = m::alter_user_scram_credentials_request::ScramCredentialDeletion::default()
        .with_name(name("bob"))
        .with_mechanism(1);
    let scram = m::AlterUserScramCredentialsRequest::default().with_deletions(vec![deletion]);
    let answer = solo.call(Listener::Broker, 0, &RequestKind::AlterUserScramCredentials(scram));
    let ResponseKind::AlterUserScramCredentials(answer) = answer else { panic!("unexpected response") };
    let result = &answer.results[0];
    assert_eq!((ErrorCode(result.error_code), result.user.as_str()), (ErrorCode::RESOURCE_NOT_FOUND, "bob"));
}

#[test]
fn queries_about_unused_features_return_empty_results() {
    let mut solo = Solo::start(&[]);
    created(&mut solo, "orders");
    let quotas = RequestKind::DescribeClientQuotas(m::DescribeClientQuotasRequest::default());
    let ResponseKind::DescribeClientQuotas(answer) = solo.call(Listener::Broker, 1, &quotas) else {
        panic!("unexpected response")
    };
    assert_eq!((answer.error_code, answer.entries.map(|entries| entries.len())), (0, Some(0)));
    let filters = vec![name("Ongoing"), name("Odd")];
    let list = m::ListTransactionsRequest::default().with_state_filters(filters);
    let answer = solo.call(Listener::Broker, 0, &RequestKind::ListTransactions(list));
    let ResponseKind::ListTransactions(answer) = answer else { panic!("unexpected response") };
    assert_eq!((answer.error_code, answer.transaction_states.len()), (0, 0));
    assert_eq!(answer.unknown_state_filters, [name("Odd")]);
    let users = vec![m::describe_user_scram_credentials_request::UserName::default().with_name(name("bob"))];
    let scram = m::DescribeUserScramCredentialsRequest::default().with_users(Some(users));
    let answer = solo.call(Listener::Broker, 0, &RequestKind::DescribeUserScramCredentials(scram));
    let ResponseKind::DescribeUserScramCredentials(answer) = answer else { panic!("unexpected response") };
    assert_eq!(ErrorCode(answer.results[0].error_code), ErrorCode::RESOURCE_NOT_FOUND);
    let list = RequestKind::ListConfigResources(m::ListConfigResourcesRequest::default());
    let ResponseKind::ListConfigResources(answer) = solo.call(Listener::Broker, 1, &list) else {
        panic!("unexpected response")
    };
    let found: Vec<_> =
        answer.config_resources.iter().map(|r| (r.resource_type, r.resource_name.as_str())).collect();
    assert_eq!(found, [(2, "orders"), (4, "1")]);
    let topic = m::describe_producers_request::TopicRequest::default()
        .with_name(m::TopicName(name("orders")))
        .with_partition_indexes(vec![0, 7]);
    let producers = m::DescribeProducersRequest::default().with_topics(vec![topic]);
    let answer = solo.call(Listener::Broker, 0, &RequestKind::DescribeProducers(producers));
    let ResponseKind::DescribeProducers(answer) = answer else { panic!("unexpected response") };
    let codes: Vec<_> = answer.topics[0].partitions.iter().map(|p| ErrorCode(p.error_code)).collect();
    assert_eq!(codes, [ErrorCode::NONE, ErrorCode::UNKNOWN_TOPIC_OR_PARTITION]);
}

#[test]
fn standby_controller_refuses_an_election_in_every_version() {
    let mut solo = Solo::start(&[]);
    solo.restart_without_quorum();
    let topic = m::elect_leaders_request::TopicPartitions::default().with_partitions(vec![0]);
    let request = m::ElectLeadersRequest::default().with_topic_partitions(Some(vec![topic])).into();
    for (version, at_top) in [(0, ErrorCode::NONE), (2, ErrorCode::NOT_CONTROLLER)] {
        let response = solo.call(Listener::Controller, version, &request);
        let ResponseKind::ElectLeaders(response) = response else { panic!("{response:?}") };
        let of_partition = response.replica_election_results[0].partition_result[0].error_code;
        assert_eq!((response.error_code, of_partition), (at_top.0, ErrorCode::NOT_CONTROLLER.0));
    }
}
