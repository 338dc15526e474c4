//! Tests of the bound on requests that block a broker, and of the recovery from it.

use std::time::Duration;

use kr_client::admin::ConfigTarget;
use kr_client::{Client, Error};
use kr_test_support::fake::{FakeCluster, Reply};
use kr_wire::ids::NodeId;
use tokio::sync::watch;
use tokio::time::{advance, timeout};

use super::connect;

const LEADER_AND_ISR: i16 = 4;
const DESCRIBE_CONFIGS: i16 = 32;
const MOMENT: Duration = Duration::from_millis(500);

fn cluster() -> FakeCluster {
    let cluster = FakeCluster::start(1);
    cluster.state().add_topic("orders", 1);
    cluster
}

fn zookeeper_cluster() -> FakeCluster {
    let cluster = cluster();
    cluster.state().apis.insert(LEADER_AND_ISR, (0, 5));
    cluster
}

/// Delays the reaction to requests for the configs of `orders` until the signal is set.
fn block(cluster: &FakeCluster, then: fn(Vec<u8>) -> Reply) -> watch::Sender<bool> {
    let (release, signal) = watch::channel(false);
    cluster.twist(move |seen, response| {
        let names_orders = seen.body.windows(6).any(|name| name == b"orders");
        if seen.header.api_key == DESCRIBE_CONFIGS && names_orders && !*signal.borrow() {
            return Reply::After(signal.clone(), Box::new(then(response)));
        }
        Reply::Raw(response)
    });
    release
}

async fn describe(client: &Client, topic: &str) -> Result<(), Error> {
    client.describe_configs(&ConfigTarget::Topic(topic.to_owned())).await.map(drop)
}

#[tokio::test]
async fn request_that_waits_for_zookeeper_is_not_repeated_until_it_is_answered() {
    let cluster = zookeeper_cluster();
    let release = block(&cluster, Reply::Raw);
    let client = connect(&cluster).await;

    let error = describe(&client, "orders").await.unwrap_err().with_causes();
    assert!(error.contains("ZooKeeper is down"), "{error}");
    client.describe_configs(&ConfigTarget::Broker(NodeId(1))).await.unwrap();
    describe(&client, "orders").await.unwrap_err();
    assert_eq!(cluster.count(DESCRIBE_CONFIGS), 2, "one for the topic, and one for the broker");

    release.send_replace(true);
    describe(&client, "orders").await.unwrap();
}

#[tokio::test]
async fn cancelled_request_counts_for_later_clients_and_processes() {
    let cluster = zookeeper_cluster();
    let release = block(&cluster, Reply::Raw);
    let options = super::options(&cluster);

    for _ in 0..3 {
        let client = Client::connect(options.clone()).await.unwrap();
        timeout(MOMENT, describe(&client, "orders")).await.unwrap_err();
        timeout(MOMENT, client.list_topics()).await.unwrap().unwrap();
    }
    assert_eq!(cluster.count(DESCRIBE_CONFIGS), 1);
    timeout(MOMENT, options.unanswered.wait_until_repeatable()).await.unwrap_err();

    release.send_replace(true);
    timeout(MOMENT, options.unanswered.wait_until_repeatable()).await.unwrap();
}

#[tokio::test]
async fn concurrent_clients_block_one_thread_together() {
    let cluster = zookeeper_cluster();
    let one = connect(&cluster).await;
    let other = Client::connect(one.options().clone()).await.unwrap();
    tokio::try_join!(describe(&one, "orders"), describe(&other, "orders")).unwrap();

    let _release = block(&cluster, Reply::Raw);
    tokio::try_join!(describe(&one, "orders"), describe(&other, "orders")).unwrap_err();
    assert_eq!(cluster.count(DESCRIBE_CONFIGS), 2 + 1);
}

#[tokio::test]
async fn neither_a_closed_connection_nor_an_error_proves_that_zookeeper_is_back() {
    let cluster = zookeeper_cluster();
    let client = connect(&cluster).await;

    for expected in [1, 1, 0] {
        let before = cluster.count(DESCRIBE_CONFIGS);
        let close = block(&cluster, |_| Reply::Close);
        describe(&client, "orders").await.unwrap_err();
        assert_eq!(cluster.count(DESCRIBE_CONFIGS) - before, expected);

        close.send_replace(true);
        describe(&client, "unknown").await.unwrap_err();
    }

    advance(Duration::from_secs(40 * 60)).await;
    describe(&client, "orders").await.unwrap();
    describe(&client, "orders").await.unwrap();
}

#[tokio::test]
async fn client_recovers_each_time_that_a_blocked_broker_restarts() {
    for cluster in [zookeeper_cluster(), cluster()] {
        let client = connect(&cluster).await;

        for _ in 0..3 {
            let restart = block(&cluster, |_| Reply::Close);
            describe(&client, "orders").await.unwrap_err();
            restart.send_replace(true);
            describe(&client, "orders").await.unwrap();
        }
    }
}

#[tokio::test]
async fn broker_without_zookeeper_gets_two_requests_and_another_after_a_minute() {
    let cluster = cluster();
    let release = block(&cluster, |_| Reply::Silence);
    let client = connect(&cluster).await;

    let error = describe(&client, "orders").await.unwrap_err().with_causes();
    assert!(!error.contains("ZooKeeper"), "{error}");
    assert_eq!(cluster.count(DESCRIBE_CONFIGS), 2);

    release.send_replace(true);
    advance(Duration::from_secs(60)).await;
    describe(&client, "orders").await.unwrap();
}

#[tokio::test]
async fn single_dropped_responses_do_not_add_up() {
    let cluster = cluster();
    let client = connect(&cluster).await;
    let (_sender, never) = watch::channel(false);

    for _ in 0..3 {
        let mut once = Some(Reply::After(never.clone(), Box::new(Reply::Close)));
        cluster.script(move |seen, _| once.take_if(|_| seen.header.api_key == DESCRIBE_CONFIGS));
        describe(&client, "orders").await.unwrap();
    }
}

#[tokio::test]
async fn connection_that_was_dropped_in_silence_is_not_blamed_on_zookeeper() {
    let cluster = zookeeper_cluster();
    let client = connect(&cluster).await;
    describe(&client, "orders").await.unwrap();
    advance(Duration::from_secs(5)).await;

    let (_sender, never) = watch::channel(false);
    let mut once = Some(Reply::After(never, Box::new(Reply::Close)));
    cluster.script(move |_, _| once.take());

    describe(&client, "orders").await.unwrap();
    assert_eq!(client.zookeeper_wait(&client.options().bootstrap[0]), None);
}
