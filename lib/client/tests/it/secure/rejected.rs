//! Tests that rejected secrets are not sent again, and that other failures of a login do not last.

use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use kr_client::admin::TopicPartition;
use kr_client::connection::Connection;
use kr_client::{Client, Consumer, ConsumerOptions, ErrorClass, Options, StartAt};
use kr_wire::fetch::IsolationLevel;
use kr_wire::ids::PartitionId;
use tokio::task::JoinSet;

use super::authority::file;
use super::proxy::{PASSWORD, Proxy, Requirements, TokenEndpoint};
use super::sasl::{credentials, oauth, requirements};
use super::{FakeCluster, connect_error, options};

/// Starts a broker behind a listener with one mechanism.
async fn listener(mechanism: &'static str) -> (FakeCluster, Proxy, Requirements) {
    let (cluster, rules) = (FakeCluster::start(1), requirements(&[mechanism]));
    let proxy = Proxy::start(&cluster, rules.clone()).await;
    (cluster, proxy, rules)
}

async fn logs_in(proxy: &Proxy, options: &Options) -> bool {
    Connection::open(&proxy.address.to_string().parse().unwrap(), options).await.is_ok()
}

async fn skip_time(span: Duration) {
    tokio::time::pause();
    tokio::time::advance(span).await;
    tokio::time::resume();
}

#[tokio::test]
async fn rejected_password_is_sent_again_only_on_request_or_after_a_change() {
    for mechanism in ["PLAIN", "SCRAM-SHA-256"] {
        let (_cluster, proxy, rules) = listener(mechanism).await;
        let mut options = options(&proxy, &credentials(mechanism, "wrong"));
        for rejections in [1, 2] {
            options.logins.allow_retry();
            let (_, first) = connect_error(options.clone()).await;
            let repeated = format!("{first} (not tried again, to avoid locking the account)");
            assert_eq!(connect_error(options.clone()).await, (ErrorClass::Denied, repeated));
            assert_eq!(rules.rejections.load(Relaxed), rejections);
        }
        options.set_property("sasl.password", PASSWORD).unwrap();
        assert!(logs_in(&proxy, &options).await);
    }
}

#[tokio::test]
async fn parallel_logins_send_a_wrong_password_to_only_three_brokers() {
    let (_cluster, first, rules) = listener("PLAIN").await;
    let (options, mut logins) = (options(&first, &credentials("PLAIN", "wrong")), JoinSet::new());
    for _ in 0..8 {
        let (rules, options, cluster) = (rules.clone(), options.clone(), FakeCluster::start(1));
        logins.spawn(async move { logs_in(&Proxy::start(&cluster, rules).await, &options).await });
    }
    assert_eq!(logins.join_all().await, [false; 8]);
    assert_eq!(rules.rejections.load(Relaxed), 3);
}

#[tokio::test]
async fn broker_that_learns_of_a_user_late_is_tried_again_while_another_accepts() {
    let ((_one, current, _), (_two, late, rules)) = (listener("PLAIN").await, listener("PLAIN").await);
    let options = options(&current, &credentials("PLAIN", PASSWORD));
    assert!(logs_in(&current, &options).await);
    rules.rejects_all.store(true, Relaxed);
    assert!(!logs_in(&late, &options).await);
    rules.rejects_all.store(false, Relaxed);
    skip_time(Duration::from_secs(10)).await;
    assert!(logs_in(&late, &options).await);
    assert_eq!(current.count(), 2);
}

#[tokio::test]
async fn broker_is_tried_again_after_it_has_rejected_a_token() {
    let (_cluster, proxy, rules) = listener("OAUTHBEARER").await;
    let token = file("token");
    let options = options(&proxy, &oauth(&format!("file:{}", token.path().display())));
    for is_accepted in [false, true] {
        rules.rejects_all.store(!is_accepted, Relaxed);
        assert_eq!(logs_in(&proxy, &options).await, is_accepted);
    }
}

#[tokio::test]
async fn client_secret_is_repeated_only_if_the_endpoint_has_not_checked_it() {
    let (_cluster, proxy, _) = listener("OAUTHBEARER").await;
    for (status, body, requests) in [
        ("401 Unauthorized", "", 1),
        ("400 Bad Request", r#"{"error":"invalid_grant"}"#, 1),
        ("403 Forbidden", "<html>", 2),
        ("404 Not Found", "", 2),
    ] {
        let endpoint = TokenEndpoint::start(None, status, body.to_owned()).await;
        let options = options(&proxy, &oauth(&format!("http://{}/", endpoint.address)));
        for _ in 0..2 {
            assert!(!logs_in(&proxy, &options).await);
        }
        assert_eq!(endpoint.requests.lock().unwrap().len(), requests, "{status}");
    }
}

#[tokio::test]
async fn rejected_assertion_is_replaced_when_its_file_changes() {
    let (_cluster, proxy, _) = listener("OAUTHBEARER").await;
    let body = r#"{"access_token":"token"}"#.to_owned();
    let endpoint = TokenEndpoint::start_with(None, vec!["401 Unauthorized", "200 OK"], body).await;
    let (mut options, assertion) =
        (options(&proxy, &oauth(&format!("http://{}/", endpoint.address))), file(""));
    options.set_property("sasl.oauthbearer.assertion.file", assertion.path().to_str().unwrap()).unwrap();
    for (content, is_accepted) in [("old", false), ("old", false), ("new", true)] {
        std::fs::write(&assertion, content).unwrap();
        assert_eq!(logs_in(&proxy, &options).await, is_accepted);
    }
}

#[tokio::test]
async fn consumer_of_an_offline_partition_ends_when_its_password_is_rejected() {
    let (cluster, rules) =
        (FakeCluster::start(1), Requirements { lifetime_ms: 3_600_000, ..requirements(&["PLAIN"]) });
    cluster.state().add_topic("t", 1);
    let proxy = Proxy::start(&cluster, rules.clone()).await;
    let options = options(&proxy, &credentials("PLAIN", PASSWORD));
    let starts = [(TopicPartition::new("t", PartitionId(0)), StartAt::Earliest)];
    let earlier = Client::connect(options.clone()).await.unwrap();
    let spans = earlier.spans(&starts, false, IsolationLevel::ReadCommitted).await.unwrap();
    // This client knows no leader, and its session expires.
    let mut consumer = Consumer::new(&Client::connect(options).await.unwrap(), ConsumerOptions::default());
    rules.rejects_all.store(true, Relaxed);
    skip_time(Duration::from_secs(3600)).await;
    consumer.assign(spans);
    let ended = tokio::time::timeout(Duration::from_secs(60), consumer.next()).await.unwrap();
    assert!(ended.is_err_and(|error| error.is_failed_login()));
}
