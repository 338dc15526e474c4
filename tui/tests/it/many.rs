//! Test of the poller with 10,000 topics and 100,000 partitions: its requests stay within the budget.

use std::time::Duration;

use kr_client::Options;
use kr_tui::msg::Msg;
use kr_tui::poll_schedule::Budget;
use kr_tui::poller::{self, PollOptions};
use kr_tui::snapshot::Observation;
use tokio::sync::mpsc;
use tokio::time::timeout;

use super::fake::FakeCluster;

/// Deadline for the whole test on a slow machine.
const LEADER_TIMEOUT: Duration = Duration::from_secs(120);
/// Number of traffic reports to wait for; there is one per second.
const REPORTS: u32 = 8;

#[tokio::test]
async fn ten_thousand_topics_are_polled_within_the_budget() {
    let cluster = FakeCluster::start(3);
    for number in 0..10_000 {
        cluster.state().add_topic(&format!("events.stream-{number:05}"), 10);
    }
    let mut client = Options::default();
    client.set_bootstrap(&cluster.bootstrap()).unwrap();
    let (sender, mut receiver) = mpsc::channel(64);
    let (_wants, intents) = mpsc::unbounded_channel();
    tokio::spawn(poller::run(PollOptions::new(client), intents, sender));
    let (mut partitions, mut polls, mut reports, mut requests) = (0, 0, 0, 0);
    let watched = timeout(LEADER_TIMEOUT, async {
        while reports < REPORTS || partitions == 0 {
            match receiver.recv().await.expect("the poller is running") {
                Msg::Observed(Observation::Topics(seen)) => {
                    polls += 1;
                    partitions = seen.value.topics.iter().map(|topic| topic.len()).sum();
                }
                Msg::Traffic(traffic) => {
                    reports += 1;
                    requests += traffic.requests;
                }
                _ => {}
            }
        }
    });
    watched.await.expect("the cluster is observed");
    assert_eq!(partitions, 100_000);
    // The unused budget of two seconds may be spent at once.
    let most = Budget::default().requests * (reports + 2);
    assert!(requests <= most, "{requests} requests in {reports} s, at most {most} are allowed");
    // Each response with all topics exceeds the budget of several seconds, which must pass before the next poll. The
    // results are counted, because on a loaded machine a response may be late enough for a hedged request.
    assert!(polls <= 4, "{polls} polls of all topics in {reports} s");
}
