//! Tests of bootstrapping and API version negotiation.

use std::time::Duration;

use kr_client::options::Deadline;
use kr_client::{Client, Error, ErrorClass, Options};
use kr_test_support::fake::{FakeCluster, Reply};
use kr_test_support::machine::CLOSED_ADDRESS;
use kr_wire::ids::NodeId;
use tokio::time::Instant;

use super::{connect, options};

#[tokio::test]
async fn bootstrap_uses_the_first_broker_that_responds() {
    let cluster = FakeCluster::start(2);
    cluster.script(|seen, _| (seen.node == 1).then_some(Reply::Silence));
    let began = Instant::now();
    let client = connect(&cluster).await;
    assert!(began.elapsed() < Duration::from_millis(800), "{:?}", began.elapsed());
    assert_eq!(client.view().brokers().map(|broker| broker.id).collect::<Vec<_>>(), [NodeId(1), NodeId(2)]);
}

#[tokio::test]
async fn unreachable_brokers_are_reported_immediately() {
    let cluster = FakeCluster::start(1);
    let mut options = options(&cluster);
    let address = CLOSED_ADDRESS.to_string();
    options.set_bootstrap(&[&address]).unwrap();
    let began = Instant::now();
    let error = Client::connect(options).await.unwrap_err();
    assert_eq!(error.class(), ErrorClass::Unreachable);
    assert_eq!(error.to_string(), format!("cannot reach a broker at {address}"));
    assert!(began.elapsed() < Duration::from_secs(1));
}

#[tokio::test]
async fn api_versions_and_metadata_requests_are_pipelined() {
    let cluster = FakeCluster::start(1);
    connect(&cluster).await;
    assert_eq!(cluster.requests(), [(1, 18, 4), (1, 3, 7)]);
}

/// Kafka before 2.4 rejects ApiVersions version 3 with a version 0 response.
#[tokio::test]
async fn client_falls_back_to_the_version_of_an_older_broker() {
    let cluster = FakeCluster::start(1);
    for (key, max) in [(18, 2), (3, 7), (19, 3), (2, 4)] {
        cluster.state().apis.insert(key, (0, max));
    }
    let client = connect(&cluster).await;
    client.visible_topics().await.unwrap();
    assert_eq!(
        cluster.requests(),
        [(1, 18, 4), (1, 3, 7), (1, 18, 3), (1, 18, 0), (1, 3, 7)],
        "4 and 3 are refused, 0 is answered"
    );
}

#[tokio::test]
async fn an_api_without_a_common_version_is_named() {
    let cluster = FakeCluster::start(1);
    cluster.state().apis.remove(&55);
    let error = connect(&cluster).await.describe_quorum().await.unwrap_err();
    assert!(matches!(error, Error::Unsupported { api: "DescribeQuorum", .. }), "{error}");
}

#[tokio::test]
async fn client_fails_over_to_another_broker() {
    let cluster = FakeCluster::start(2);
    let client = connect(&cluster).await;
    cluster.state().add_topic("t", 1);
    // From now on, the broker that was asked first closes its connections.
    let first = cluster.requests().last().unwrap().0;
    cluster.script(move |seen, _| (seen.node == first).then_some(Reply::Close));
    let topics = client.list_topics().await.unwrap();
    assert_eq!(topics.len(), 1);
}

/// A process that is frozen keeps its connections open.
#[tokio::test]
async fn metadata_comes_from_another_broker_when_one_is_silent() {
    let cluster = FakeCluster::start(3);
    let client = connect(&cluster).await;
    cluster.state().add_topic("t", 1);
    let first = cluster.requests().last().unwrap().0;
    cluster.script(move |seen, _| (seen.node == first).then_some(Reply::Silence));
    let began = Instant::now();
    assert_eq!(client.visible_topics().await.unwrap().len(), 1);
    assert!(began.elapsed() < client.options().request_timeout, "{:?}", began.elapsed());
    let again = Instant::now();
    client.visible_topics().await.unwrap();
    assert!(again.elapsed() < client.options().request_timeout / 4, "{:?}", again.elapsed());
}

/// Earlier calls of the same command may have used most of its time.
#[tokio::test]
async fn timeout_error_reports_the_configured_timeout() {
    let cluster = FakeCluster::start(1);
    let deadline = Deadline::after(Duration::from_millis(300));
    let client = Client::connect(Options { deadline, ..options(&cluster) }).await.unwrap();
    cluster.script(|_, _| Some(Reply::Silence));
    let error = client.describe_quorum().await.unwrap_err();
    assert!(error.to_string().starts_with("timed out after 5s: "), "{error}");
}

#[tokio::test]
async fn starved_broker_causes_no_timeout_in_virtual_time() {
    let cluster = FakeCluster::start(1);
    let request_timeout = Duration::from_millis(100);
    cluster.script(move |_, _| {
        std::thread::sleep(2 * request_timeout);
        None
    });
    Client::connect(Options { request_timeout, ..options(&cluster) }).await.unwrap();
}
