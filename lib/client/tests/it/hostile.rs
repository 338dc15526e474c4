//! Tests with brokers that send invalid responses or none. Every call must end by its deadline with a clear error, and
//! must not allocate memory for lengths that a response only claims.

use std::time::Duration;

use kr_client::admin::NewTopic;
use kr_client::{Client, Error, Options};
use kr_test_support::fake::{FakeCluster, Reply, Seen};
use kr_wire::api::ApiKey;
use tokio::time::Instant;

use super::options;

/// Time limit for each test: timeout plus request timeout, with a margin.
const TIME_LIMIT: Duration = Duration::from_secs(4);

fn short_timeouts(cluster: &FakeCluster) -> Options {
    Options {
        timeout: Duration::from_millis(700),
        request_timeout: Duration::from_millis(400),
        ..options(cluster)
    }
}

/// Returns the error of a client that receives only this response.
async fn bootstrap_error(reply: impl Fn(&Seen<'_>) -> Reply + Send + 'static) -> String {
    let cluster = FakeCluster::start(1);
    cluster.script(move |seen, _| Some(reply(seen)));
    let began = Instant::now();
    let error = Client::connect(short_timeouts(&cluster)).await.unwrap_err();
    assert!(began.elapsed() < TIME_LIMIT, "{:?}", began.elapsed());
    let mut text = error.to_string();
    let mut cause = std::error::Error::source(&error);
    while let Some(error) = cause {
        text = format!("{text}: {error}");
        cause = error.source();
    }
    text
}

/// ApiVersions and Metadata are sent together, and either may time out first.
fn assert_request_timed_out(text: &str) {
    let reasons = ["did not answer ApiVersions within 400ms", "did not answer Metadata within 400ms"];
    assert!(reasons.iter().any(|reason| text.contains(reason)), "{text}");
}

fn frame(correlation_id: i32, body: &[u8]) -> Vec<u8> {
    let length = i32::try_from(body.len() + 4).unwrap();
    [&length.to_be_bytes()[..], &correlation_id.to_be_bytes(), body].concat()
}

#[tokio::test]
async fn unresponsive_broker_times_out_at_the_deadline() {
    let text = bootstrap_error(|_| Reply::Silence).await;
    assert_request_timed_out(&text);
}

#[tokio::test]
async fn slow_response_times_out_at_the_deadline() {
    let text = bootstrap_error(|seen| Reply::Drip(frame(seen.header.correlation_id, &[0; 500]))).await;
    assert_request_timed_out(&text);
}

/// The client gives up on a peer that sends only an occasional byte, long before the 30 s deadline.
#[tokio::test]
async fn slow_response_fails_early_without_a_retry() {
    let cluster = FakeCluster::start(1);
    cluster.state().add_topic("orders", 3);
    let client = Client::connect(Options { bootstrap: options(&cluster).bootstrap, ..Options::unguarded() });
    let client = client.await.unwrap();
    cluster.twist(|_, answer| Reply::Drip(answer));
    let began = Instant::now();
    for _ in 0..3 {
        let error = client.list_topics().await.unwrap_err();
        assert!(matches!(error, Error::TooSlow { .. }), "{error}");
    }
    assert!(began.elapsed() < Duration::from_secs(5), "{:?}", began.elapsed());
}

#[tokio::test]
async fn a_wrong_correlation_id_ends_the_connection() {
    let text = bootstrap_error(|seen| Reply::Raw(frame(seen.header.correlation_id + 7, &[0; 6]))).await;
    assert!(text.contains("received a response with correlation id 7 instead of 0"), "{text}");
}

#[tokio::test]
async fn unsolicited_response_only_closes_the_connection() {
    let cluster = FakeCluster::start(1);
    let client = Client::connect(short_timeouts(&cluster)).await.unwrap();
    cluster.script(|seen, _| {
        let nobodys = frame(seen.header.correlation_id + 1, &[0; 6]);
        let garbage = frame(seen.header.correlation_id, &[0; 6]);
        (seen.header.api_key == 3).then(|| Reply::Raw([garbage, nobodys].concat()))
    });
    assert!(client.list_topics().await.is_err());
    cluster.script(|_, _| None);
    assert!(client.list_topics().await.is_ok());
}

/// Makes the broker answer the previous request again, just before it answers the next request of an API.
fn repeat_a_response_before(cluster: &FakeCluster, api: ApiKey) {
    let mut has_repeated = false;
    cluster.twist(move |seen, response| {
        if has_repeated || seen.header.api_key != api as i16 {
            return Reply::Raw(response);
        }
        has_repeated = true;
        Reply::Raw([frame(seen.header.correlation_id - 1, &[0; 6]), response].concat())
    });
}

#[tokio::test]
async fn read_is_retried_if_an_unsolicited_response_arrives_first() {
    let cluster = FakeCluster::start(1);
    cluster.state().add_topic("orders", 1);
    let client = Client::connect(options(&cluster)).await.unwrap();
    repeat_a_response_before(&cluster, ApiKey::Metadata);

    assert_eq!(client.visible_topics().await.unwrap().len(), 1);
    assert_eq!(cluster.count(ApiKey::ApiVersions as i16), 2, "the connection is replaced");
}

#[tokio::test]
async fn change_is_not_retried_if_an_unsolicited_response_arrives_first() {
    let cluster = FakeCluster::start(1);
    let client = Client::connect(options(&cluster)).await.unwrap();
    repeat_a_response_before(&cluster, ApiKey::CreateTopics);

    let topic = NewTopic { name: "orders".to_owned(), ..NewTopic::default() };
    let error = client.create_topics(&[topic], false).await.unwrap_err();

    assert!(matches!(error, Error::NotABroker { .. }), "{error:?}");
    assert_eq!(cluster.count(ApiKey::CreateTopics as i16), 1);
}

#[tokio::test]
async fn peer_with_another_protocol_is_detected() {
    let text = bootstrap_error(|_| Reply::Raw(b"HTTP/1.1 400 Bad Request\r\n\r\n".to_vec())).await;
    assert!(text.contains("it does not respond like a Kafka broker"), "{text}");
}

#[tokio::test]
async fn closed_connection_is_reported() {
    let text = bootstrap_error(|_| Reply::Close).await;
    // Closing a socket with unread data causes a connection reset.
    assert!(
        ["the broker closed the connection", "Connection reset"].iter().any(|end| text.contains(end)),
        "{text}"
    );
}

#[tokio::test]
async fn counts_that_exceed_the_response_size_are_rejected() {
    // ApiVersions v4: no error, then a count of two billion APIs.
    let text = bootstrap_error(|seen| {
        Reply::Raw(frame(seen.header.correlation_id, &[0, 0, 0xff, 0xff, 0xff, 0xff, 0x07]))
    })
    .await;
    assert!(text.contains("cannot read the response of"), "{text}");
}

#[tokio::test]
async fn random_responses_cause_no_panic_or_hang() {
    let cluster = FakeCluster::start(1);
    let mut state = 1u64;
    cluster.script(move |seen, _| {
        // Deterministic generator of pseudo-random bytes.
        let mut next = || {
            state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
            (state >> 33) as u8
        };
        let body: Vec<u8> = (0..next()).map(|_| next()).collect();
        Some(Reply::Raw(frame(seen.header.correlation_id, &body)))
    });
    for _ in 0..200 {
        assert!(Client::connect(short_timeouts(&cluster)).await.is_err());
    }
}

#[tokio::test]
async fn call_times_out_if_a_connected_broker_stops_responding() {
    let cluster = FakeCluster::start(1);
    let client = Client::connect(short_timeouts(&cluster)).await.unwrap();
    cluster.script(|_, _| Some(Reply::Silence));
    let began = Instant::now();
    let error = client.list_topics().await.unwrap_err();
    assert!(matches!(error, Error::TimedOut { .. }), "{error}");
    assert!(began.elapsed() < TIME_LIMIT, "{:?}", began.elapsed());
}
