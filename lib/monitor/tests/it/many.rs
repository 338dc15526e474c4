//! Test of the poller with 10,000 topics and 100,000 partitions: its requests stay within the budget.

use std::time::Duration;

use kr_client::Options;
use kr_monitor::cluster_update::ClusterUpdate;
use kr_monitor::poller::displayed::DisplayedContent;
use kr_monitor::poller::schedule::Budget;
use kr_monitor::poller::{self, PollOptions, PollerCommand};
use kr_monitor::snapshot::Observation;
use kr_monitor::snapshot::unrecorded::UnrecordedObservation;
use kr_test_support::fake::FakeCluster;
use tokio::sync::mpsc;
use tokio::time::timeout;

/// Deadline for the whole test on a slow machine.
const LEADER_TIMEOUT: Duration = Duration::from_secs(120);
/// Number of traffic reports to wait for; there is one per second.
const REPORTS: u32 = 8;
/// Number of topics on the screen.
const SHOWN: usize = 40;

#[tokio::test]
async fn ten_thousand_topics_are_polled_within_the_budget() {
    let cluster = FakeCluster::start(3);
    for number in 0..10_000 {
        cluster.state().add_topic(&format!("events.stream-{number:05}"), 10);
    }
    let mut client = Options::unguarded();
    client.set_bootstrap(&cluster.bootstrap()).unwrap();
    let (sender, mut receiver) = mpsc::channel(64);
    let (wants, intents) = mpsc::unbounded_channel();
    let measured = (0..SHOWN).map(|number| format!("events.stream-{number:05}").into()).collect();
    wants.send(PollerCommand::Focus(DisplayedContent { measured, ..DisplayedContent::default() })).unwrap();
    kr_test_support::clock::start();
    tokio::spawn(poller::run(PollOptions::new(client), intents, sender));
    let (mut partitions, mut polls, mut reports, mut requests) = (0, 0, 0, 0);
    let (mut counted, mut largest) = (0, 0);
    let watched = timeout(LEADER_TIMEOUT, async {
        while reports < REPORTS || partitions == 0 || counted == 0 || largest == 0 {
            match receiver.recv().await.expect("the poller is running") {
                ClusterUpdate::Observed(Observation::Topics(seen)) => {
                    polls += 1;
                    partitions = seen.value.topics.iter().map(|topic| topic.len()).sum();
                }
                ClusterUpdate::Traffic(traffic) => {
                    reports += 1;
                    requests += traffic.requests;
                    let is_measurement =
                        |api: &str| api.starts_with("ListOffsets") || api.starts_with("DescribeLogDirs");
                    let measurements = traffic.calls.iter().filter(|call| is_measurement(&call.what));
                    largest = measurements.map(|call| call.bytes).fold(largest, u64::max);
                }
                ClusterUpdate::Unrecorded(_, UnrecordedObservation::Throughput(topics)) => {
                    counted = topics.len().max(counted)
                }
                _ => {}
            }
        }
    });
    watched.await.expect("the cluster is observed");
    assert_eq!(partitions, 100_000);
    // Only the displayed topics are measured. The offsets of all partitions of a broker would take 900 KB.
    assert_eq!(counted, SHOWN);
    assert!(largest < 20_000, "a response for {SHOWN} topics has {largest} bytes");
    // The unused budget of two seconds may be spent at once.
    let most = Budget::default().requests * (reports + 2);
    assert!(requests <= most, "{requests} requests in {reports} s, at most {most} are allowed");
    // Each response with all topics exceeds the budget of several seconds, which must pass before the next poll. The
    // results are counted, because on a loaded machine a response may be late enough for a hedged request.
    assert!(polls <= 4, "{polls} polls of all topics in {reports} s");
}
