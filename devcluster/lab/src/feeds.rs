//! Tasks that observe the cluster of a scenario: the status of its nodes, its metadata log, and the probes.

use std::time::Duration;

use kr_client::Client;
use kr_client::produce::Acks;
use kr_devcluster::Remote;
use kr_monitor::poller::observer::{self, LogMessage};
use kr_monitor::probe::{self, Load};
use tokio::sync::mpsc;
use tokio::task::JoinSet;

use crate::observed::{Observation, TOPIC};

/// Pause between two requests for the status of the nodes.
const STATUS_PAUSE: Duration = Duration::from_millis(200);
/// Capacity of each queue of observations.
const QUEUE: usize = 64;

/// Running tasks. Dropping this value ends them.
pub(crate) struct Feeds {
    tasks: JoinSet<()>,
    log: mpsc::Receiver<LogMessage>,
    others: mpsc::Receiver<Observation>,
}

impl Feeds {
    /// Starts the tasks, with one probe for each value of `acks`.
    pub(crate) fn start(supervisor: &Remote, client: &Client, probes: &[Acks]) -> Self {
        let (log_sender, log) = mpsc::channel(QUEUE);
        let (sender, others) = mpsc::channel(QUEUE);

        let mut tasks = JoinSet::new();
        tasks.spawn_local(observer::run(client.clone(), log_sender));
        tasks.spawn_local(watch_nodes(supervisor.clone(), sender.clone()));
        for acks in probes {
            tasks.spawn_local(run_probe(client.clone(), *acks, sender.clone()));
        }
        Self { tasks, log, others }
    }

    /// Waits for the next observation. Cancel safe.
    pub(crate) async fn next(&mut self) -> Observation {
        tokio::select! {
            Some(message) = self.log.recv() => Observation::Log(message),
            Some(observation) = self.others.recv() => observation,
            else => unreachable!("the tasks run until they are stopped"),
        }
    }

    /// Ends the tasks, and waits for them.
    pub(crate) async fn stop(mut self) {
        self.tasks.shutdown().await;
    }
}

async fn watch_nodes(supervisor: Remote, sender: mpsc::Sender<Observation>) {
    loop {
        let nodes = supervisor.status().await.map(|status| status.nodes).map_err(|error| error.to_string());
        if sender.send(Observation::Nodes(nodes)).await.is_err() {
            return;
        }
        tokio::time::sleep(STATUS_PAUSE).await;
    }
}

async fn run_probe(client: Client, acks: Acks, sender: mpsc::Sender<Observation>) {
    // If the queue is full, the next report replaces this one.
    let report = |report| _ = sender.try_send(Observation::Probe(acks, Box::new(report)));
    probe::run(client.options(), Load { topic: TOPIC, partitions: 1, acks }, &report).await;
}
