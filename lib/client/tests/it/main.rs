//! Tests of the client against scripted fake brokers.

mod admin;
mod codecs;
mod connecting;
mod consuming;
mod hostile;
mod inspecting;
mod journal;
mod one_cluster;
mod producing;
mod secure;
mod unanswered;

use std::time::Duration;

use kr_client::{Client, Options};
use kr_test_support::fake::FakeCluster;

/// Returns options with short timeouts, and switches the test to virtual time.
fn options(cluster: &FakeCluster) -> Options {
    kr_test_support::clock::start();
    let mut options = Options {
        timeout: Duration::from_secs(5),
        request_timeout: Duration::from_secs(1),
        connect_timeout: Duration::from_secs(1),
        retry_backoff: Duration::from_millis(5),
        ..Options::unguarded()
    };
    options.set_bootstrap(&cluster.bootstrap()).unwrap();
    options
}

async fn connect(cluster: &FakeCluster) -> Client {
    Client::connect(options(cluster)).await.unwrap()
}
