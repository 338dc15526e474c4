//! Clients that run in the background of a scenario: the watch over the nodes, the probes and the consumers.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::{Duration, Instant};

use kr_client::admin::{OffsetSpec, TopicPartition};
use kr_client::produce::Acks;
use kr_client::{Client, Error, GroupConsumer, GroupEvent, GroupOptions, Options, ReadEvent};
use kr_devcluster::Cluster;
use kr_monitor::lab::report::Report;
use kr_monitor::probe::{self, Load};
use kr_wire::ids::{NodeId, Offset};
use tokio::sync::{mpsc, watch};

use crate::cast::{CONSUMERS, GROUP, TOPIC};
use crate::observed::{ConsumerState, Log, Observation};

/// Pause between two looks at the nodes, and so between two pictures.
const LOOK_PAUSE: Duration = Duration::from_millis(100);
/// `session.timeout.ms` of the consumers.
pub(crate) const SESSION_TIMEOUT: Duration = Duration::from_secs(6);
/// `auto.commit.interval.ms`, as in Kafka.
pub(crate) const COMMIT_INTERVAL: Duration = Duration::from_secs(5);
/// Number of uncommitted records in the first partition with which a consumer dies.
const UNCOMMITTED_AT_DEATH: i64 = 40;

/// Receiver of observations. Its queue is emptied by the thread that fills it.
#[derive(Clone)]
pub(crate) struct Observer(pub(crate) mpsc::UnboundedSender<Observation>);

impl Observer {
    pub(crate) fn tell(&self, observation: Observation) {
        // Sending fails only while the scenario ends.
        let _ = self.0.send(observation);
    }
}

fn topic_partition(log: Log) -> TopicPartition {
    let (topic, partition) = log.partition();
    TopicPartition::new(topic, partition)
}

/// Reports the status of the nodes, and the high watermarks of the partitions that they lead.
pub(crate) async fn watch_nodes(cluster: Cluster, client: Client, observer: Observer) {
    let logs = [Log::Partition, Log::Offsets];
    let ends = logs.map(|log| (topic_partition(log), OffsetSpec::Latest));
    loop {
        let nodes = cluster.nodes().await;
        let mut marks = Vec::new();
        for leader in nodes.iter().filter(|node| node.leading > Some(0)) {
            let found = client.offsets_at_leader(NodeId(leader.id), &ends).await;
            let mark = |log: Log| Some((log, found.get(&topic_partition(log))?.as_ref().ok()?.offset?));
            marks.extend(logs.into_iter().filter_map(mark));
        }

        observer.tell(Observation::Nodes(nodes, marks));
        tokio::time::sleep(LOOK_PAUSE).await;
    }
}

/// Switch of a probe's producer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Sending {
    On,
    Stopping,
    /// Every record has its result.
    Stopped,
}

/// Runs a probe. Its consumer continues after its producer has stopped.
pub(crate) async fn run_probe(
    options: Options,
    partitions: i32,
    acks: Acks,
    switch: watch::Sender<Sending>,
    observer: Observer,
) {
    let is_sending = || *switch.borrow() == Sending::On;
    let report = |report: Report| {
        let is_settled = report.counts.sent == report.counts.acknowledged + report.counts.failed;
        observer.tell(Observation::Probe(acks, Box::new(report)));
        if is_settled && *switch.borrow() == Sending::Stopping {
            observer.tell(Observation::ProducerStopped(acks));
            switch.send_replace(Sending::Stopped);
        }
    };
    // A replica copies whole batches, so a large one would fill its bar in one jump.
    let load = Load { topic: TOPIC, partitions, acks, is_unbatched: true };
    probe::run(&options, load, &is_sending, &report).await;
}

/// Runs a member of the group, which commits as Kafka's consumer does. Once it is doomed, it dies between two commits.
pub(crate) async fn consume(
    options: Options,
    index: usize,
    is_doomed: Rc<Cell<bool>>,
    observer: Observer,
) -> Result<(), Error> {
    let client =
        Client::connect(Options { client_id: format!("consumer-{}", CONSUMERS[index]), ..options }).await?;
    let options =
        GroupOptions { session_timeout: SESSION_TIMEOUT, ..GroupOptions::new(GROUP, vec![TOPIC.into()]) };
    let mut member = GroupConsumer::new(&client, options);

    let mut state = ConsumerState::default();
    let first = topic_partition(Log::Partition);
    let mut positions = BTreeMap::new();
    let mut committed = Offset::ZERO;
    let mut committed_at = Instant::now();
    while state.died.is_none() {
        observer.tell(Observation::Consumer(index, state.clone()));
        match member.next().await? {
            Some(GroupEvent::Assigned(partitions)) => {
                positions.retain(|name, _| partitions.contains(name));
                state.partitions = Some(partitions.iter().map(|name| name.partition).collect());
                committed_at = Instant::now();
            }
            Some(GroupEvent::Revoking) => {
                state.former_partitions = state.partitions.take().unwrap_or_default()
            }
            Some(GroupEvent::Read(ReadEvent::Records(chunk))) => {
                if chunk.topic_partition == first {
                    state.read = Some(state.read.map_or(chunk.from, |read| read.start)..chunk.next);
                }
                positions.insert(chunk.topic_partition, chunk.next);
            }
            _ => continue,
        }

        let position = positions.get(&first).copied();
        if is_doomed.get() {
            let has_uncommitted =
                position.is_some_and(|position| position - committed >= UNCOMMITTED_AT_DEATH);
            state.died = has_uncommitted.then(Instant::now);
            continue;
        }

        let is_due = committed_at.elapsed() >= COMMIT_INTERVAL || state.partitions.is_none();
        // After a failed commit, the next record is the occasion for another one.
        if is_due && !positions.is_empty() && member.commit(&positions).await.is_ok() {
            committed_at = Instant::now();
            if let Some(position) = position {
                committed = position;
                observer.tell(Observation::Committed(position));
            }
        }
    }
    observer.tell(Observation::Consumer(index, state));
    Ok(())
}
