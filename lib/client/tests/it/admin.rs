//! Tests of admin requests: routing, retries and the result of each item.

use std::sync::Arc;
use std::time::Duration;

use kr_client::admin::{ConfigTarget, NewTopic, TopicPartition};
use kr_client::safety::{Guard, Operation};
use kr_client::{Client, Error, ErrorCode, Options};
use kr_test_support::fake::{FakeCluster, Reply, Seen};
use kr_wire::ids::PartitionId;
use kr_wire::message::{self, ResponseKind};
use kr_wire::messages::*;

use super::{connect, options};

fn respond(seen: &Seen<'_>, response: ResponseKind) -> Reply {
    let header = seen.header;
    let frame =
        message::encode_response(header.correlation_id, header.api_key, header.api_version, &response);
    Reply::Raw(frame.unwrap().concat())
}

fn topics(names: &[&str]) -> Vec<NewTopic> {
    names.iter().map(|name| NewTopic { name: (*name).to_owned(), ..NewTopic::default() }).collect()
}

/// Returns a CreateTopics response with the same error code for all topics.
fn refuse_creation(seen: &Seen<'_>, code: ErrorCode) -> Reply {
    let request = message::decode_request(19, seen.header.api_version, seen.body.clone()).unwrap();
    let message::RequestKind::CreateTopics(request) = request else { unreachable!() };
    let result = |topic: &create_topics_request::CreatableTopic| {
        create_topics_response::CreatableTopicResult::default()
            .with_name(topic.name.clone())
            .with_error_code(code.0)
    };
    let results = request.topics.iter().map(result).collect();
    respond(seen, CreateTopicsResponse::default().with_topics(results).into())
}

#[tokio::test]
async fn each_topic_has_its_own_outcome() {
    let cluster = FakeCluster::start(1);
    cluster.state().add_topic("old", 1);
    let client = connect(&cluster).await;
    let results = client.create_topics(&topics(&["new", "old"]), false).await.unwrap();
    assert!(results[0].1.is_ok());
    assert_eq!(results[1].1.as_ref().unwrap_err().code(), Some(ErrorCode::TOPIC_ALREADY_EXISTS));
    assert_eq!(results.iter().map(|result| result.0.as_str()).collect::<Vec<_>>(), ["new", "old"]);
    assert!(cluster.state().topics.contains_key("new"));
}

#[tokio::test]
async fn validation_creates_nothing() {
    let cluster = FakeCluster::start(1);
    let client = connect(&cluster).await;
    let results = client.create_topics(&topics(&["new"]), true).await.unwrap();
    assert_eq!(results[0].1.as_ref().unwrap().partitions, Some(1));
    assert!(cluster.state().topics.is_empty());
}

#[tokio::test]
async fn not_controller_refreshes_metadata_and_retries() {
    let cluster = FakeCluster::start(2);
    // Use one bootstrap address. With several, the slower brokers would also receive metadata requests.
    let mut options = options(&cluster);
    options.set_bootstrap(&cluster.bootstrap()[..1]).unwrap();
    let client = Client::connect(options).await.unwrap();
    let mut refusals = 2;
    cluster.script(move |seen, _| {
        let refuses = seen.header.api_key == 19 && refusals > 0;
        refusals -= i32::from(refuses);
        refuses.then(|| refuse_creation(seen, ErrorCode::NOT_CONTROLLER))
    });
    let before = cluster.count(3);
    let results = client.create_topics(&topics(&["t"]), false).await.unwrap();
    assert!(results[0].1.is_ok());
    let expected =
        "the names before the creation, two refreshes, and the check of the second broker's cluster";
    assert_eq!(cluster.count(3) - before, 4, "{expected}");
}

#[tokio::test]
async fn topic_that_an_unconfirmed_attempt_has_created_is_a_success_unless_it_existed() {
    let cluster = FakeCluster::start(1);
    let client = connect(&cluster).await;
    client.create_topics(&topics(&["old"]), false).await.unwrap();
    let mut has_refused = false;
    cluster.script(move |seen, state| {
        let refuses = seen.header.api_key == 19 && !has_refused;
        refuses.then(|| {
            has_refused = true;
            state.add_topic("new", 1);
            state.add_topic("of-others", 7);
            refuse_creation(seen, ErrorCode::NOT_CONTROLLER)
        })
    });

    let mut wanted = topics(&["new", "old", "of-others"]);
    wanted.iter_mut().for_each(|topic| topic.partitions = Some(1));
    let results = client.create_topics(&wanted, false).await.unwrap();

    let codes: Vec<_> =
        results.iter().map(|(_, result)| result.as_ref().err().map(|error| error.code())).collect();
    let exists = Some(Some(ErrorCode::TOPIC_ALREADY_EXISTS));
    assert_eq!(codes, [None, exists, exists]);
}

#[tokio::test]
async fn permanent_error_is_not_retried() {
    let cluster = FakeCluster::start(1);
    let client = connect(&cluster).await;
    cluster.script(|seen, _| {
        (seen.header.api_key == 19).then(|| refuse_creation(seen, ErrorCode::INVALID_TOPIC_EXCEPTION))
    });
    let results = client.create_topics(&topics(&["!"]), false).await.unwrap();
    assert_eq!(results[0].1.as_ref().unwrap_err().code(), Some(ErrorCode::INVALID_TOPIC_EXCEPTION));
    assert_eq!(cluster.count(19), 1);
}

#[tokio::test]
async fn retries_end_at_the_deadline_and_name_the_last_failure() {
    let cluster = FakeCluster::start(1);
    let mut options = options(&cluster);
    options.timeout = Duration::from_secs(1);
    let client = Client::connect(options).await.unwrap();
    cluster.script(|seen, _| {
        (seen.header.api_key == 19).then(|| refuse_creation(seen, ErrorCode::REQUEST_TIMED_OUT))
    });
    let error = client.create_topics(&topics(&["t"]), false).await.unwrap_err();
    assert!(matches!(error, Error::TimedOut { .. }), "{error}");
    assert_eq!(error.code(), Some(ErrorCode::REQUEST_TIMED_OUT));
    assert!(cluster.count(19) > 1);
}

#[tokio::test]
async fn unknown_topic_is_reported() {
    let cluster = FakeCluster::start(1);
    cluster.state().add_topic("t", 2);
    let client = connect(&cluster).await;
    let described = client.describe_topics(&["t", "u"]).await.unwrap();
    assert_eq!(described[0].1.as_ref().unwrap().partitions.len(), 2);
    assert_eq!(
        described[1].1.as_ref().unwrap_err().to_string(),
        "cannot find topic \"u\": the topic or partition does not exist (UNKNOWN_TOPIC_OR_PARTITION)"
    );
}

#[tokio::test]
async fn configs_include_their_source() {
    let cluster = FakeCluster::start(1);
    cluster.state().add_topic("t", 1);
    let configs = [("retention.ms".to_owned(), "5".to_owned())];
    cluster.state().topics.get_mut("t").unwrap().configs = configs.into();
    let client = connect(&cluster).await;
    let configs = client.describe_configs(&ConfigTarget::Topic("t".to_owned())).await.unwrap();
    assert_eq!(configs[0].source.name(), "topic");
}

#[tokio::test]
async fn moved_coordinator_is_looked_up_again() {
    let cluster = FakeCluster::start(1);
    cluster.state().groups.entry("g".to_owned()).or_default().committed.insert(("t".to_owned(), 1), 42);
    let client = connect(&cluster).await;
    let mut refusals = 1;
    cluster.script(move |seen, _| {
        let refuses = seen.header.api_key == 9 && refusals > 0;
        refusals -= i32::from(refuses);
        let group = offset_fetch_response::OffsetFetchResponseGroup::default()
            .with_group_id(GroupId(message::StrBytes::from_static_str("g")))
            .with_error_code(ErrorCode::NOT_COORDINATOR.0);
        refuses.then(|| respond(seen, OffsetFetchResponse::default().with_groups(vec![group]).into()))
    });
    let offsets = client.committed_offsets("g").await.unwrap();
    assert_eq!(offsets[&TopicPartition::new("t", PartitionId(1))].offset.0, 42);
    assert_eq!(cluster.count(10), 2);
}

#[tokio::test]
async fn groups_with_the_same_coordinator_share_one_request() {
    let cluster = FakeCluster::start(1);
    let ids: Vec<String> = (0..300).map(|index| format!("g{index}")).collect();
    for (offset, id) in (0..).zip(&ids) {
        let mut state = cluster.state();
        state.groups.entry(id.clone()).or_default().committed.insert(("t".to_owned(), 0), offset);
    }
    let client = connect(&cluster).await;
    let offsets = client.committed_offsets_of(&ids).await;
    assert_eq!(offsets.len(), ids.len());
    let partition = TopicPartition::new("t", PartitionId(0));
    assert_eq!(offsets["g299"].as_ref().unwrap()[&partition].offset.0, 299);
    assert_eq!((cluster.count(10), cluster.count(9)), (1, 1));
}

#[tokio::test]
async fn only_groups_whose_coordinator_moved_are_retried() {
    let cluster = FakeCluster::start(1);
    for id in ["here", "moved"] {
        cluster.state().groups.entry(id.to_owned()).or_default().committed.insert(("t".to_owned(), 0), 7);
    }
    let client = connect(&cluster).await;
    let mut asked = 0;
    cluster.script(move |seen, _| {
        if seen.header.api_key != 9 {
            return None;
        }
        asked += 1;
        let request = message::decode_request(9, seen.header.api_version, seen.body.clone()).unwrap();
        let message::RequestKind::OffsetFetch(request) = request else { unreachable!() };
        let ids: Vec<&str> = request.groups.iter().map(|group| group.group_id.as_str()).collect();
        if asked > 1 {
            assert_eq!(ids, ["moved"]);
            return None;
        }
        let group = |id: &&str| {
            let code = if *id == "moved" { ErrorCode::NOT_COORDINATOR.0 } else { 0 };
            offset_fetch_response::OffsetFetchResponseGroup::default()
                .with_group_id(GroupId(message::StrBytes::from_string((*id).to_owned())))
                .with_error_code(code)
        };
        let groups = ids.iter().map(group).collect();
        Some(respond(seen, OffsetFetchResponse::default().with_groups(groups).into()))
    });
    let offsets = client.committed_offsets_of(&["here".to_owned(), "moved".to_owned()]).await;
    assert!(offsets["here"].as_ref().unwrap().is_empty());
    assert_eq!(offsets["moved"].as_ref().unwrap().len(), 1);
    assert_eq!((cluster.count(9), cluster.count(10)), (2, 2));
}

#[tokio::test]
async fn offset_commit_waits_for_the_coordinator_and_reports_each_partition() {
    let cluster = FakeCluster::start(1);
    cluster.state().refuse_offset.insert(("t".to_owned(), 1), ErrorCode::OFFSET_METADATA_TOO_LARGE.0);
    let client = connect(&cluster).await;
    let partition = |index| TopicPartition::new("t", PartitionId(index));
    let new = |offset| kr_client::admin::NewOffset::of(kr_wire::ids::Offset(offset));
    let wanted = [(partition(0), new(4)), (partition(1), new(5))].into();
    let results = client.set_group_offsets("g", &wanted).await.unwrap();
    assert!(results[0].1.is_ok());
    assert_eq!(results[1].1.as_ref().unwrap_err().code(), Some(ErrorCode::OFFSET_METADATA_TOO_LARGE));
    assert_eq!(cluster.state().groups["g"].committed[&("t".to_owned(), 0)], 4);
}

#[tokio::test]
async fn a_group_that_does_not_exist_is_not_found() {
    let cluster = FakeCluster::start(1);
    let error = connect(&cluster).await.describe_group("nobody").await.unwrap_err();
    assert_eq!(error.code(), Some(ErrorCode::GROUP_ID_NOT_FOUND));
}

#[tokio::test]
async fn change_without_consent_is_not_sent() {
    let cluster = FakeCluster::start(1);
    let guard = Arc::new(Guard::strict(false));
    let client = Client::connect(Options { guard: Arc::clone(&guard), ..options(&cluster) }).await.unwrap();
    let refused = client.create_topics(&topics(&["t"]), false).await;
    assert!(refused.is_err() || refused.unwrap().iter().all(|(_, result)| result.is_err()));
    // A validate-only request is not a change.
    client.create_topics(&topics(&["t"]), true).await.unwrap();
    assert_eq!(cluster.writes(), []);
    guard.consent(Operation::TOPIC_CREATE);
    client.create_topics(&topics(&["t"]), false).await.unwrap();
    assert_eq!(cluster.writes(), [Operation::TOPIC_CREATE]);
}

#[tokio::test]
async fn broker_without_metadata_does_not_prove_that_topics_are_absent() {
    let cluster = FakeCluster::start(1);
    cluster.state().add_topic("orders", 1);
    let client = connect(&cluster).await;
    let mut empty_responses = 0..2;
    cluster.script(move |seen, _| {
        let is_empty = seen.header.api_key == ApiKey::Metadata as i16 && empty_responses.next().is_some();
        is_empty.then(|| respond(seen, MetadataResponse::default().into()))
    });

    assert_eq!(client.list_topics().await.unwrap().len(), 1);
}
