//! Tests of commands for a user from whom the broker hides topics, groups or transactional ids.

use kr_client::safety::Operation;
use kr_test_support::fake::FakeCluster;
use kr_wire::error_code::ErrorCode;
use kr_wire::message::{RequestKind, ResponseKind, StrBytes};
use kr_wire::messages::*;
use serde_json::{Value, json};

use super::acls::{cluster_with, request, respond};
use super::kr_on;

/// Rights of the user. The cluster has an ACL that allows another user to read the topic "secret". If that topic is
/// hidden, a second ACL denies it.
#[derive(Clone, Copy)]
pub struct Rights {
    pub describes_cluster: bool,
    pub describes_configs: bool,
    pub describes_transactional_ids: bool,
    pub describes_topic: fn(&str) -> bool,
}

pub const ALL: Rights = Rights {
    describes_cluster: true,
    describes_configs: true,
    describes_transactional_ids: true,
    describes_topic: |_| true,
};

const TOPIC_DENIED: i16 = ErrorCode::TOPIC_AUTHORIZATION_FAILED.0;

/// Starts a broker with the topic "orders". Its group has a committed offset, and producer 7 has an open transaction
/// that no coordinator lists.
fn cluster(rights: Rights) -> FakeCluster {
    let cluster = cluster_with(&[27, 29, 65, 66]);
    cluster.state().add_topic("orders", 1);
    cluster
        .state()
        .groups
        .entry("billing".to_owned())
        .or_default()
        .committed
        .insert(("orders".to_owned(), 0), 0);
    cluster.script(move |seen, _| Some(respond(seen, answer(&request(seen), rights)?)));
    cluster
}

pub fn answer(request: &RequestKind, rights: Rights) -> Option<ResponseKind> {
    Some(match request {
        RequestKind::DescribeAcls(_) => acls(rights).into(),
        RequestKind::Metadata(asked) => {
            let names = asked.topics.iter().flatten().filter_map(|topic| topic.name.clone());
            let denied = names.filter(|name| !(rights.describes_topic)(name.as_str())).map(|name| {
                let topic = metadata_response::MetadataResponseTopic::default();
                topic.with_name(Some(name)).with_error_code(TOPIC_DENIED)
            });
            let denied = Some(denied.collect::<Vec<_>>()).filter(|denied| !denied.is_empty())?;
            MetadataResponse::default().with_topics(denied).into()
        }
        RequestKind::DescribeConfigs(asked) if !rights.describes_configs => {
            let result = describe_configs_response::DescribeConfigsResult::default()
                .with_error_code(TOPIC_DENIED)
                .with_resource_type(asked.resources[0].resource_type)
                .with_resource_name(asked.resources[0].resource_name.clone());
            DescribeConfigsResponse::default().with_results(vec![result]).into()
        }
        RequestKind::ListTransactions(_) => ListTransactionsResponse::default().into(),
        RequestKind::DescribeTransactions(asked) => {
            let code = match rights.describes_transactional_ids {
                true => ErrorCode::NOT_COORDINATOR,
                false => ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
            };
            let state = |id: &TransactionalId| {
                let state = describe_transactions_response::TransactionState::default();
                state.with_transactional_id(id.clone()).with_error_code(code.0)
            };
            let states = asked.transactional_ids.iter().map(state).collect();
            DescribeTransactionsResponse::default().with_transaction_states(states).into()
        }
        RequestKind::DescribeProducers(asked) => open_transaction(asked).into(),
        RequestKind::WriteTxnMarkers(_) => WriteTxnMarkersResponse::default().into(),
        _ => return None,
    })
}

fn acls(rights: Rights) -> DescribeAclsResponse {
    let text = StrBytes::from_static_str;
    if !rights.describes_cluster {
        return DescribeAclsResponse::default()
            .with_error_code(ErrorCode::CLUSTER_AUTHORIZATION_FAILED.0)
            .with_error_message(Some(text("Request Request(processor=0, ...) is not authorized.")));
    }
    let acl = describe_acls_response::AclDescription::default()
        .with_principal(text("User:other"))
        .with_host(text("*"))
        .with_operation(3)
        .with_permission_type(3);
    let mut acls = vec![acl.clone()];
    if !(rights.describes_topic)("secret") {
        acls.push(acl.with_principal(text("User:me")).with_operation(2).with_permission_type(2));
    }
    let resource = describe_acls_response::DescribeAclsResource::default()
        .with_resource_type(2)
        .with_resource_name(text("secret"))
        .with_pattern_type(3)
        .with_acls(acls);
    DescribeAclsResponse::default().with_resources(vec![resource])
}

fn open_transaction(asked: &DescribeProducersRequest) -> DescribeProducersResponse {
    use describe_producers_response::{PartitionResponse, ProducerState, TopicResponse};
    let producer = ProducerState::default().with_producer_id(ProducerId(7)).with_current_txn_start_offset(0);
    let topic = TopicResponse::default()
        .with_name(asked.topics[0].name.clone())
        .with_partitions(vec![PartitionResponse::default().with_active_producers(vec![producer])]);
    DescribeProducersResponse::default().with_topics(vec![topic])
}

/// Runs a command that must succeed, and returns the rights that its document names. Each gap must also be on stderr.
fn missing_rights(rights: Rights, line: &str) -> Vec<String> {
    let words: Vec<&str> = line.split(' ').chain(["-o", "json"]).collect();
    let ran = kr_on(&cluster(rights), &words);
    assert_eq!(ran.code, 0, "{}", ran.page());
    let document: Value = serde_json::from_str(&ran.stdout).unwrap();
    let gaps = document["incomplete"].as_array().cloned().unwrap_or_default();
    assert_eq!(ran.stderr.is_empty(), gaps.is_empty(), "{line}: {}", ran.page());
    assert!(gaps.iter().all(|gap| ran.stderr.contains(gap["subject"].as_str().unwrap())), "{}", ran.page());
    gaps.iter().map(|gap| gap["needs"].as_str().unwrap().to_owned()).collect()
}

#[test]
fn user_with_all_rights_gets_no_warning() {
    for line in ["topic list", "group list", "group lag billing", "txn list", "topic describe orders"] {
        assert_eq!(missing_rights(ALL, line), [""; 0], "{line}");
    }
}

#[test]
fn listings_name_the_missing_right() {
    let one_topic = Rights { describes_topic: |name| name == "orders", ..ALL };
    let no_cluster = Rights { describes_cluster: false, ..ALL };
    for (rights, line, needed) in [
        (one_topic, "topic list", "Describe on all topics"),
        (one_topic, "topic list ord --prefix", "Describe on all topics"),
        (
            Rights { describes_topic: |name| name != "secret", ..ALL },
            "group lag billing",
            "Describe on all topics",
        ),
        (no_cluster, "topic list", "Describe on the cluster"),
        (
            Rights { describes_transactional_ids: false, ..ALL },
            "txn list",
            "Describe on all transactional ids",
        ),
    ] {
        assert_eq!(missing_rights(rights, line), [needed], "{line}");
    }
    let ran = kr_on(&cluster(no_cluster), &["group", "list"]);
    assert!(ran.stderr.contains("note: limited to what this user can see: groups"), "{}", ran.page());
}

#[test]
fn hidden_topic_matters_only_within_the_named_prefix() {
    let rights = Rights { describes_topic: |name| name != "secret", ..ALL };
    assert_eq!(missing_rights(rights, "topic list ord --prefix"), [""; 0]);
    let ran = kr_on(&cluster(rights), &["topic", "list", "sec", "--prefix"]);
    assert!(ran.stderr.contains("including \"secret\""), "{}", ran.page());
}

#[test]
fn server_without_describe_acls_is_probed() {
    for hides in [false, true] {
        let cluster = FakeCluster::start(1);
        cluster.state().apis.remove(&29);
        cluster.script(move |seen, _| {
            let response = match request(seen) {
                _ if !hides => return None,
                RequestKind::DescribeGroups(asked) => {
                    let group = describe_groups_response::DescribedGroup::default()
                        .with_group_id(asked.groups[0].clone())
                        .with_error_code(ErrorCode::GROUP_AUTHORIZATION_FAILED.0);
                    DescribeGroupsResponse::default().with_groups(vec![group]).into()
                }
                other => answer(&other, Rights { describes_topic: |name| name.starts_with("__"), ..ALL })?,
            };
            Some(respond(seen, response))
        });

        for noun in ["topic", "group"] {
            let ran = kr_on(&cluster, &[noun, "list", "-o", "json"]);
            assert_eq!(ran.stdout.contains(&format!("{noun}s may be missing")), hides, "{}", ran.page());
        }
    }
}

#[test]
fn exception_from_a_wildcard_is_found() {
    let cluster = cluster(Rights { describes_topic: |name| name != "secret", ..ALL });
    insta::assert_snapshot!(kr_on(&cluster, &["topic", "list", "-o", "name"]).page(), @r#"
    [exit 0]
    orders
    [stderr]
    warning: topics may be missing: this user needs Describe on all topics, including "secret"
    "#);
}

#[test]
fn hidden_config_of_an_existing_topic_is_unknown() {
    let cluster = cluster(Rights { describes_configs: false, ..ALL });
    let ran = kr_on(&cluster, &["topic", "create", "orders", "--if-not-exists", "-C", "retention.ms=7d"]);
    assert!(ran.code == 0 && ran.stdout.contains("retention.ms: unknown (requested 7d)"), "{}", ran.page());
}

#[test]
fn command_without_a_report_warns_too() {
    let cluster = cluster(Rights { describes_topic: |name| name != "secret", ..ALL });
    let ran = kr_on(&cluster, &["offset", "export", "billing"]);
    assert!(ran.stderr.contains("committed offsets and lag may be missing"), "{}", ran.page());
}

#[test]
fn acl_of_a_hidden_topic_is_not_stale() {
    let findings = |rights| {
        let ran = kr_on(&cluster(rights), &["acl", "lint", "-o", "json"]);
        let document: Value = serde_json::from_str(&ran.stdout).unwrap();
        document["items"].as_array().unwrap().iter().map(|row| row["finding"].clone()).collect::<Vec<_>>()
    };
    assert_eq!(findings(ALL), [json!("no-such-topic")]);
    assert!(findings(Rights { describes_topic: |name| name != "secret", ..ALL }).is_empty());
}

#[test]
fn topic_is_described_without_its_configs() {
    let rights = Rights { describes_configs: false, ..ALL };
    assert_eq!(missing_rights(rights, "topic describe orders"), ["DescribeConfigs on the topic"]);
    assert!(kr_on(&cluster(rights), &["topic", "describe", "orders"]).stdout.contains("LEADER"));
    assert_eq!(kr_on(&cluster(rights), &["topic", "describe", "orders", "--section", "configs"]).code, 5);
}

#[test]
fn transaction_of_a_possibly_hidden_id_is_not_aborted() {
    for (line, code) in [("txn abort orders-0 --start-offset 0 --yes", 6), ("txn hung --abort --yes", 1)] {
        let words: Vec<&str> = line.split(' ').collect();
        let limited = cluster(Rights { describes_transactional_ids: false, ..ALL });
        let ran = kr_on(&limited, &words);
        assert_eq!((ran.code, limited.writes()), (code, Vec::new()), "{}", ran.page());
        assert!(ran.stderr.contains("needs Describe on all transactional ids"), "{}", ran.page());

        let unlimited = cluster(ALL);
        assert_eq!((kr_on(&unlimited, &words).code, unlimited.writes()), (0, vec![Operation::TXN_ABORT]));
    }
}

#[test]
fn transaction_is_not_aborted_while_a_coordinator_is_offline() {
    let cluster = cluster(ALL);
    cluster.state().add_topic("__transaction_state", 1);
    cluster.state().partition("__transaction_state", 0).leader = -1;
    let ran = kr_on(&cluster, &["txn", "abort", "orders-0", "--start-offset", "0", "--yes"]);
    assert_eq!((ran.code, cluster.writes()), (6, Vec::new()), "{}", ran.page());
}

#[test]
fn hidden_partition_is_not_reported_as_offline() {
    let cluster = cluster(Rights { describes_topic: |name| name != "secret", ..ALL });
    let ran = kr_on(&cluster, &["topic", "producers", "secret"]);
    assert!(ran.code == 5 && ran.stderr.contains("needs Read on the topic"), "{}", ran.page());
}

#[test]
fn document_of_a_failed_command_names_the_missing_right() {
    let cluster = cluster(Rights { describes_topic: |name| name != "secret", ..ALL });
    cluster.state().groups.get_mut("billing").unwrap().committed.clear();
    let ran = kr_on(&cluster, &["group", "peek", "billing", "-o", "json"]);
    let document: Value = serde_json::from_str(&ran.stdout).unwrap();
    assert_eq!((ran.code, &document["incomplete"][0]["needs"]), (1, &json!("Describe on all topics")));
}

#[test]
fn denial_names_the_right_instead_of_the_request() {
    let cluster = cluster(Rights { describes_cluster: false, ..ALL });
    insta::assert_snapshot!(kr_on(&cluster, &["acl", "list"]).page(), @"
    [exit 5]
    [stderr]
    error: cannot list ACLs: this user needs Describe on the cluster (CLUSTER_AUTHORIZATION_FAILED)
    ");
}

#[test]
fn deletion_does_not_claim_that_no_other_group_reads_a_topic() {
    for (describes_cluster, is_complete) in [(true, true), (false, false)] {
        let cluster = cluster(Rights { describes_cluster, ..ALL });
        let ran = kr_on(&cluster, &["topic", "delete", "orders", "--dry-run", "-o", "json"]);
        let document: Value = serde_json::from_str(&ran.stdout).unwrap();
        let item = &document["items"][0];
        assert_eq!((&item["groups"], &item["groups_complete"]), (&json!(["billing"]), &json!(is_complete)));
    }
}

#[test]
fn broker_that_may_have_hidden_replicas_is_not_drained() {
    let cluster = cluster(Rights { describes_cluster: false, ..ALL });
    // DescribeLogDirs, which would list the replicas of hidden topics.
    cluster.state().apis.remove(&35);
    let ran = kr_on(&cluster, &["reassign", "plan", "drain", "1"]);
    assert!(ran.code == 6 && ran.stderr.contains("needs Describe on the cluster"), "{}", ran.page());
}

#[test]
fn hidden_topic_of_a_plan_is_not_called_missing() {
    let cluster = cluster(Rights { describes_topic: |name| name == "orders", ..ALL });
    let ran = kr_on(&cluster, &["reassign", "plan", "set-rf", "1", "-t", "secret"]);
    assert!(ran.code == 5 && ran.stderr.contains("needs Describe on the topic"), "{}", ran.page());
}

#[test]
fn diff_warns_if_its_scope_may_have_hidden_topics() {
    let cluster = cluster(Rights { describes_topic: |name| name.starts_with("orders"), ..ALL });
    let directory = tempfile::tempdir().unwrap();
    let diff = |scope: &str| {
        let file = directory.path().join("cluster.yaml");
        std::fs::write(&file, format!("scope: {{topics: [orders, '{scope}']}}\ntopics: [{{name: orders}}]"))
            .unwrap();
        kr_on(&cluster, &["diff", file.to_str().unwrap()])
    };
    assert_eq!(diff("orders*").stderr, "");
    for scope in ["*", "billing.*", "order*"] {
        let ran = diff(scope);
        assert_eq!(
            (ran.code, ran.stdout.as_str()),
            (0, "At broker-1: no differences in the parts that could be read\n")
        );
        assert!(ran.stderr.starts_with("warning: "), "{}", ran.page());
    }
}
