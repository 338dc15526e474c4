//! Kills and pauses nodes under load. No acknowledged record may be lost, duplicated, reordered or moved to another
//! offset.
//!
//! The cluster runs in this process with the profile `fast`. The times without acknowledgements are printed but not
//! checked; the benchmark (`bench/`) measures them with a larger load.

use std::time::Duration;

use kr_client::{Client, Options};
use kr_tests::dev_cluster::{DevCluster, TIMEOUT};
use kr_tests::traffic::faults::{self, Pace};
use kr_tests::traffic::{self, Shape, Traffic, readback};

/// Connects with short pauses between retries.
pub async fn connect(bootstrap: &str) -> Client {
    let mut options = Options {
        timeout: TIMEOUT,
        request_timeout: Duration::from_millis(500),
        retry_backoff: Duration::from_millis(10),
        retry_backoff_max: Duration::from_millis(100),
        ..Options::unguarded()
    };
    options.set_bootstrap(&[bootstrap]).expect("an address");
    Client::connect(options).await.expect("a broker answers")
}

/// The load is small enough to run with every test.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[expect(clippy::print_stderr, reason = "times without acknowledgements are printed, not checked")]
async fn acknowledged_records_survive_kills_and_pauses_of_controller_and_leaders() {
    let cluster = DevCluster::start().await;
    let client = connect(&cluster.bootstrap()).await;
    let topic = "orders".to_owned();
    let shape = Shape { topic, partitions: 3, producers: 2, window: 20, value_bytes: 100 };
    traffic::create_topic(&client, &shape.topic, shape.partitions, TIMEOUT).await.expect("a topic");

    let traffic = Traffic::start(&client, shape.clone());
    let pace =
        Pace { hold: Duration::from_millis(500), settle: Duration::from_millis(200), timeout: TIMEOUT };
    traffic.caught_up(TIMEOUT).await.expect("records are acknowledged");
    for fault in faults::all_faults(shape.partitions) {
        let round =
            faults::round(&cluster, &client, &traffic, fault, pace).await.expect("the cluster recovers");
        eprintln!("{round:?}");
    }
    let ledgers = traffic.stop().await;
    let found = readback::compare(&client, &shape.topic, &ledgers).await.expect("the topic can be read");
    eprintln!("{found}");
    assert!(found.is_clean() && found.failed == 0, "{found}");
    assert!(found.acknowledged > 0 && found.read >= found.acknowledged, "{found}");
    cluster.down().await;
}
