//! Tests of authorization. The client is `User:ANONYMOUS`. It may do everything until a test adds ACLs, because
//! `allow.everyone.if.no.acl.found` is set.

use kr_kafka::acl::{Acl, LEARNED_FILE, LEARNING_AUTHORIZER, decode_accesses, minimized};
use kr_node::Listener;
use kr_wire::error_code::ErrorCode;
use kr_wire::fetch::{FetchPartition, FetchReplica, FetchRequest, FetchResponse, FetchTopic};
use kr_wire::ids::{NodeId, Offset, Uuid};
use kr_wire::message::{RequestKind, ResponseKind, StrBytes};
use kr_wire::messages::{self as m, GroupId, TopicName};
use kr_wire::produce::{ProducePartition, ProduceRequest, ProduceResponse, ProduceTopic};
use kr_wire::topic_ref::TopicRef;

use crate::answers::queries::{created, metadata, produce};
use crate::answers::solo::Solo;

pub const STANDARD: (&str, &str) =
    ("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
const EVERYONE: (&str, &str) = ("allow.everyone.if.no.acl.found", "true");
const ONE_REPLICA: (&str, &str) = ("offsets.topic.replication.factor", "1");

const TOPIC_DENIED: i16 = ErrorCode::TOPIC_AUTHORIZATION_FAILED.0;
const GROUP_DENIED: i16 = ErrorCode::GROUP_AUTHORIZATION_FAILED.0;
const CLUSTER_DENIED: i16 = ErrorCode::CLUSTER_AUTHORIZATION_FAILED.0;
const UNKNOWN: i16 = ErrorCode::UNKNOWN_TOPIC_OR_PARTITION.0;

macro_rules! ask {
    ($solo:expr, $api:ident $version:literal, $request:expr) => {
        ask!($solo, Broker, $api $version, $request)
    };
    ($solo:expr, $listener:ident, $api:ident $version:literal, $request:expr) => {
        match $solo.call(Listener::$listener, $version, &RequestKind::$api($request)) {
            ResponseKind::$api(response) => response,
            other => panic!("unexpected {other:?}"),
        }
    };
}

fn text(text: &str) -> StrBytes {
    text.to_owned().into()
}

fn topic(name: &str) -> TopicName {
    TopicName(text(name))
}

/// Starts a node with the topics `open` and `secret`.
fn start(properties: &[(&str, &str)]) -> Solo {
    let mut solo = Solo::start(&[properties, &[EVERYONE, ONE_REPLICA]].concat());
    created(&mut solo, "open");
    created(&mut solo, "secret");
    solo
}

/// Adds ACLs of the client in the form `permission operation type name`.
fn add(solo: &mut Solo, acls: &[&str]) {
    use kr_kafka::acl::{AclOperation, Permission, ResourceType};
    let creation = |acl: &&str| {
        let words: Vec<&str> = acl.split(' ').collect();
        m::create_acls_request::AclCreation::default()
            .with_permission_type(words[0].parse::<Permission>().unwrap().to_wire())
            .with_operation(words[1].parse::<AclOperation>().unwrap().to_wire())
            .with_resource_type(words[2].parse::<ResourceType>().unwrap().to_wire())
            .with_resource_name(text(words[3]))
            .with_resource_pattern_type(3)
            .with_principal(text("User:ANONYMOUS"))
            .with_host(text("*"))
    };
    let request = m::CreateAclsRequest::default().with_creations(acls.iter().map(creation).collect());
    assert!(ask!(solo, CreateAcls 3, request).results.iter().all(|result| result.error_code == 0));
}

fn id_of(solo: &mut Solo, name: &'static str) -> Uuid {
    metadata(solo, name, false).topics[0].topic_id
}

fn body(key: i16, version: i16, frame: &bytes::Bytes) -> bytes::Bytes {
    frame.slice(kr_wire::header::decode_response_header(key, version, frame).unwrap().1..)
}

/// Writes a record to each topic. Returns the error codes.
fn write(solo: &mut Solo, names: &[&str]) -> Vec<i16> {
    let topics = names.iter().map(|name| {
        let mut batch = kr_wire::batch::BatchBuilder::new(Offset(0));
        batch.push(solo.wall_ms(), None, Some(b"value"), &[]);
        let partitions = vec![ProducePartition { index: 0.into(), records: Some(batch.build()) }];
        ProduceTopic { topic: TopicRef::Name(text(name)), partitions }
    });
    let request =
        ProduceRequest { acks: -1, timeout_ms: 5000, topics: topics.collect(), transactional_id: None };
    let frame = solo.call_raw(Listener::Broker, 0, 9, |header| request.encode(header));
    let response = ProduceResponse::decode(9, &body(0, 9, &frame)).unwrap();
    response.topics.iter().map(|topic| topic.partitions[0].error.0).collect()
}

/// Fetches a topic as a consumer or a follower. Returns the first error code.
fn read(solo: &mut Solo, listener: Listener, name: &str, replica: Option<i32>) -> i16 {
    let partition = FetchPartition {
        index: 0.into(),
        current_leader_epoch: None,
        fetch_offset: Offset(0),
        last_fetched_epoch: None,
        log_start_offset: None,
        max_bytes: 1 << 20,
        replica_directory: None,
        high_watermark: None,
    };
    let topics = vec![FetchTopic { topic: TopicRef::Name(text(name)), partitions: vec![partition] }];
    let replica = replica.map(|id| FetchReplica { id: NodeId(id), epoch: None });
    let request = FetchRequest { max_wait_ms: 0, topics, replica, ..FetchRequest::default() };
    let frame = solo.call_raw(listener, 1, 12, |header| request.encode(header));
    let response = FetchResponse::decode(12, &body(1, 12, &frame)).unwrap();
    response.topics.first().map_or(response.error.0, |topic| topic.partitions[0].error.0)
}

/// Commits an offset of each topic. Returns the error codes.
fn commit(solo: &mut Solo, group: &str, names: &[&str]) -> Vec<i16> {
    use m::offset_commit_request::{OffsetCommitRequestPartition, OffsetCommitRequestTopic};
    let committed =
        OffsetCommitRequestTopic::default().with_partitions(vec![OffsetCommitRequestPartition::default()]);
    let topics = names.iter().map(|name| committed.clone().with_name(topic(name))).collect();
    let request = m::OffsetCommitRequest::default().with_group_id(GroupId(text(group))).with_topics(topics);
    ask!(solo, OffsetCommit 8, request).topics.iter().map(|topic| topic.partitions[0].error_code).collect()
}

/// Creates a group with offsets of both topics.
fn create_group(solo: &mut Solo, group: &str) {
    solo.run_until("the offsets are committed", |solo| {
        ask!(solo, FindCoordinator 4, m::FindCoordinatorRequest::default().with_coordinator_keys(vec![text(group)]));
        commit(solo, group, &["open", "secret"]) == [0, 0]
    });
}

fn denials(solo: &Solo) -> Vec<&str> {
    solo.lines.iter().filter_map(|line| line.split_once("denied: ")).map(|(_, rest)| rest).collect()
}

#[test]
fn acls_apply_only_with_an_authorizer_and_not_to_super_users() {
    for (properties, code) in [
        (&[][..], 0),
        (&[STANDARD], TOPIC_DENIED),
        (&[("authorizer.class.name", "com.example.Authorizer")], TOPIC_DENIED),
        (&[STANDARD, ("super.users", "User:admin; User:ANONYMOUS")], 0),
    ] {
        let mut solo = start(properties);
        add(&mut solo, &["deny all topic secret"]);
        assert_eq!(write(&mut solo, &["secret", "open"]), [code, 0], "{properties:?}");
        solo.restart();
        assert_eq!(metadata(&mut solo, "secret", false).topics[0].error_code, code, "{properties:?}");
    }
}

#[test]
fn resource_without_acls_is_denied_by_default() {
    let mut solo = Solo::start(&[STANDARD]);
    assert_eq!(metadata(&mut solo, "orders", true).topics[0].error_code, TOPIC_DENIED);
    let request = m::InitProducerIdRequest::default().with_transactional_id(None);
    assert_eq!(ask!(solo, InitProducerId 4, request).error_code, CLUSTER_DENIED);
    let request = m::CreateAclsRequest::default().with_creations(vec![Default::default()]);
    assert_eq!(ask!(solo, CreateAcls 3, request).results[0].error_code, CLUSTER_DENIED);
}

#[test]
fn consumers_need_read_and_followers_need_cluster_action() {
    let mut solo = start(&[STANDARD]);
    add(&mut solo, &["allow write topic secret", "allow alter cluster kafka-cluster"]);
    assert_eq!(read(&mut solo, Listener::Broker, "open", None), 0);
    assert_eq!(read(&mut solo, Listener::Broker, "secret", None), TOPIC_DENIED);
    assert_eq!(read(&mut solo, Listener::Broker, "secret", Some(-2)), TOPIC_DENIED);
    assert_eq!(read(&mut solo, Listener::Broker, "open", Some(2)), TOPIC_DENIED);
    assert_eq!(read(&mut solo, Listener::Controller, "__cluster_metadata", None), CLUSTER_DENIED);
    add(&mut solo, &["allow read topic secret"]);
    assert_eq!(read(&mut solo, Listener::Broker, "secret", None), 0);
}

#[test]
fn metadata_hides_topics_and_reports_the_allowed_operations() {
    let mut solo = start(&[STANDARD]);
    let secret = id_of(&mut solo, "secret");
    add(&mut solo, &["deny describe topic secret", "deny describe topic missing", "allow read topic open"]);
    for name in ["secret", "missing"] {
        let described = metadata(&mut solo, name, false).topics.remove(0);
        assert_eq!((described.error_code, described.topic_id), (TOPIC_DENIED, Uuid::nil()));
    }
    let by_id = m::metadata_request::MetadataRequestTopic::default().with_name(None).with_topic_id(secret);
    let described =
        ask!(solo, Metadata 12, m::MetadataRequest::default().with_topics(Some(vec![by_id]))).topics;
    assert_eq!((described[0].error_code, &described[0].name), (TOPIC_DENIED, &None));
    let all = m::MetadataRequest::default().with_topics(None).with_include_topic_authorized_operations(true);
    let listed =
        ask!(solo, Metadata 12, all).topics.into_iter().map(|t| (t.name, t.topic_authorized_operations));
    assert_eq!(listed.collect::<Vec<_>>(), [(Some(topic("open")), 1 << 3 | 1 << 8)]);
    assert_eq!(ask!(solo, DescribeTopicPartitions 0, Default::default()).topics.len(), 1);
}

#[test]
fn topics_are_created_only_with_create() {
    let mut solo = start(&[STANDARD]);
    add(
        &mut solo,
        &["allow alter cluster kafka-cluster", "allow read topic denied", "allow create topic allowed"],
    );
    assert_eq!(metadata(&mut solo, "denied", true).topics[0].error_code, TOPIC_DENIED);
    let new =
        m::create_topics_request::CreatableTopic::default().with_num_partitions(1).with_replication_factor(1);
    let topics = ["denied", "allowed", "other"].map(|name| new.clone().with_name(topic(name)));
    let results =
        ask!(solo, CreateTopics 7, m::CreateTopicsRequest::default().with_topics(topics.to_vec())).topics;
    let codes: Vec<_> =
        results.iter().map(|result| (result.error_code, result.topic_config_error_code)).collect();
    assert_eq!(codes, [(TOPIC_DENIED, 0), (0, TOPIC_DENIED), (0, 0)]);
    assert_eq!(metadata(&mut solo, "denied", false).topics[0].error_code, UNKNOWN);
}

#[test]
fn denied_deletion_reveals_only_what_the_client_may_describe() {
    let mut solo = start(&[STANDARD]);
    let ids = [id_of(&mut solo, "open"), id_of(&mut solo, "secret")];
    add(&mut solo, &["allow alter cluster kafka-cluster", "allow read topic open", "deny all topic secret"]);
    add(&mut solo, &["allow read topic missing", "deny all topic hidden"]);
    let state = m::delete_topics_request::DeleteTopicState::default;
    let mut topics = ids.map(|id| state().with_topic_id(id)).to_vec();
    topics.extend(["missing", "hidden"].map(|name| state().with_name(Some(topic(name)))));
    let results = ask!(solo, DeleteTopics 6, m::DeleteTopicsRequest::default().with_topics(topics)).responses;
    let results: Vec<_> =
        results.iter().map(|r| (r.error_code, r.name.as_ref().map(|name| name.as_str()))).collect();
    let expected = [
        (TOPIC_DENIED, Some("open")),
        (TOPIC_DENIED, None),
        (UNKNOWN, Some("missing")),
        (TOPIC_DENIED, Some("hidden")),
    ];
    assert_eq!(results, expected);
}

#[test]
fn offsets_need_rights_on_the_group_and_on_each_topic() {
    use m::offset_fetch_request::{OffsetFetchRequestGroup, OffsetFetchRequestTopics};
    let mut solo = start(&[STANDARD]);
    create_group(&mut solo, "ours");
    create_group(&mut solo, "theirs");
    add(&mut solo, &["deny all topic secret", "deny all group theirs", "allow create cluster kafka-cluster"]);
    assert_eq!(commit(&mut solo, "ours", &["secret", "open"]), [TOPIC_DENIED, 0]);
    assert_eq!(commit(&mut solo, "theirs", &["open"]), [GROUP_DENIED]);

    let named = ["open", "secret"].map(|name| {
        OffsetFetchRequestTopics::default().with_name(topic(name)).with_partition_indexes(vec![0])
    });
    for (topics, expected) in [(None, &[0][..]), (Some(named.to_vec()), &[0, TOPIC_DENIED])] {
        let group = |id| {
            OffsetFetchRequestGroup::default().with_group_id(GroupId(text(id))).with_topics(topics.clone())
        };
        let request = m::OffsetFetchRequest::default().with_groups(vec![group("theirs"), group("ours")]);
        let groups = ask!(solo, OffsetFetch 8, request).groups;
        assert_eq!((groups[0].error_code, groups[0].topics.len()), (GROUP_DENIED, 0));
        assert_eq!(
            groups[1].topics.iter().map(|topic| topic.partitions[0].error_code).collect::<Vec<_>>(),
            expected
        );
    }
    let listed = ask!(solo, ListGroups 4, Default::default()).groups;
    assert_eq!(listed.iter().map(|group| group.group_id.as_str()).collect::<Vec<_>>(), ["ours"]);
}

#[test]
fn regular_expression_matches_only_topics_that_the_member_may_describe() {
    let mut solo = start(&[STANDARD]);
    create_group(&mut solo, "other");
    let (open, secret) = (id_of(&mut solo, "open"), id_of(&mut solo, "secret"));
    add(&mut solo, &["allow create topic secret"]);
    let mut request = m::ConsumerGroupHeartbeatRequest::default()
        .with_group_id(GroupId(text("billing")))
        .with_member_id(text("one"))
        .with_rebalance_timeout_ms(10_000)
        .with_subscribed_topic_regex(Some(text("open|secret")))
        .with_topic_partitions(Some(Vec::new()));
    let mut assigned = |solo: &mut Solo| {
        let mut topics = Vec::new();
        solo.run_until("the member has an assignment", |solo| {
            let response = ask!(solo, ConsumerGroupHeartbeat 1, request.clone());
            request.member_epoch = response.member_epoch;
            topics = response
                .assignment
                .into_iter()
                .flat_map(|a| a.topic_partitions)
                .map(|t| t.topic_id)
                .collect();
            !topics.is_empty()
        });
        topics
    };
    assert_eq!(assigned(&mut solo), [open]);
    add(&mut solo, &["allow read topic secret"]);
    assert!(assigned(&mut solo).contains(&secret));
}

#[test]
fn super_user_cannot_send_the_requests_of_nodes() {
    let mut solo = start(&[STANDARD, ("super.users", "User:ANONYMOUS")]);
    assert_eq!(ask!(solo, Controller, BrokerRegistration 0, Default::default()).error_code, CLUSTER_DENIED);
    assert_eq!(ask!(solo, Controller, AllocateProducerIds 0, Default::default()).error_code, CLUSTER_DENIED);
    assert_eq!(ask!(solo, Controller, Vote 0, Default::default()).error_code, CLUSTER_DENIED);
    assert_eq!(ask!(solo, Controller, Envelope 0, Default::default()).error_code, CLUSTER_DENIED);
    assert_eq!(read(&mut solo, Listener::Controller, "__cluster_metadata", Some(1)), CLUSTER_DENIED);
    assert_ne!(read(&mut solo, Listener::Controller, "__cluster_metadata", None), CLUSTER_DENIED);
}

#[test]
fn denial_is_logged_once_with_the_command_that_allows_it() {
    let mut solo = start(&[STANDARD]);
    add(&mut solo, &["allow describe group it's", "deny all topic secret"]);
    for _ in 0..3 {
        commit(&mut solo, "it's", &["open"]);
        write(&mut solo, &["secret"]);
        ask!(solo, Metadata 12, m::MetadataRequest::default().with_topics(None));
    }
    assert_eq!(
        denials(&solo),
        [
            r#"User:ANONYMOUS at 127.0.0.1 may not read group "it's"; to allow it: kr acl add --allow User:ANONYMOUS --op read --group 'it'\''s'"#,
            r#"User:ANONYMOUS at 127.0.0.1 may not write topic "secret"; an ACL denies it; to remove that ACL: kr acl remove --deny User:ANONYMOUS --op all --topic secret"#,
        ]
    );
}

#[test]
fn flood_of_denials_is_limited_until_the_acls_change() {
    let mut solo = start(&[STANDARD]);
    add(&mut solo, &["allow read topic *"]);
    let names: Vec<String> = (0..2000).map(|number| format!("t{number}")).collect();
    write(&mut solo, &names.iter().map(String::as_str).collect::<Vec<_>>());
    let logged = denials(&solo).len();
    assert!((100..200).contains(&logged), "{logged} lines");
    add(&mut solo, &["allow write topic open"]);
    write(&mut solo, &["secret"]);
    assert!(denials(&solo).iter().any(|line| line.ends_with("--op write --topic secret")));
}

#[test]
fn settings_of_the_authorizer_are_described_if_they_are_set() {
    let mut solo = start(&[STANDARD]);
    let broker = m::describe_configs_request::DescribeConfigsResource::default().with_resource_type(4);
    let broker = broker.with_resource_name(text("1")).with_configuration_keys(None);
    let request = m::DescribeConfigsRequest::default().with_resources(vec![broker]);
    let configs = ask!(solo, DescribeConfigs 4, request).results.remove(0).configs;
    let find = |name: &str| configs.iter().find(|config| config.name.as_str() == name);
    assert_eq!(find(EVERYONE.0).and_then(|config| config.value.as_deref()), Some("true"));
    assert!(find("super.users").is_none());
}

#[test]
fn learning_allows_everything_and_records_the_narrowest_rights() {
    let mut solo = start(&[("authorizer.class.name", LEARNING_AUTHORIZER)]);
    add(&mut solo, &["deny all topic open"]);
    let now = solo.wall_ms();
    produce(&mut solo, "open", &[now]);
    solo.restart();
    solo.run_until("the topic is readable", |solo| read(solo, Listener::Broker, "secret", None) == 0);
    let learned = minimized(decode_accesses(solo.file(LEARNED_FILE).as_bytes()));
    let learned: Vec<String> = learned.iter().map(Acl::to_string).collect();
    let expected = [
        "write on topic \"open\"",
        "create on topic \"open\"",
        "read on topic \"secret\"",
        "create on topic \"secret\"",
        "alter on cluster \"kafka-cluster\"",
    ];
    assert_eq!(learned, expected.map(|acl| format!("allow User:ANONYMOUS {acl}")));
}
