//! Executes the changes of the terminal UI: runs `kr` commands, monitors the nodes of the development cluster, and runs
//! searches for records and the probe of the Lab.
//!
//! The caller provides the commands and the supervisor as a [`CommandRunner`], because this crate depends on neither.
//!
//! ```text
//!  PollerCommand ──► run ──Focus, Ask──► poller ────────────────ClusterUpdate──────► core
//!  TaskCommand ────►  ├──Act───────────► CommandRunner::run ────Msg::CommandEnded────┤
//!                     ├──Focus.lab─────► CommandRunner::nodes ──ClusterUpdate────────┤
//!                     ├──Search────────► record_search ─────────Msg::Records─────────┤
//!                     └──Probe─────────► probe ─────────────────ClusterUpdate────────┘
//! ```

use std::sync::Arc;
use std::time::Duration;

use kr_client::Options;
use kr_monitor::clock::system_time;
use kr_monitor::cluster_update::ClusterUpdate;
use kr_monitor::lab::Node;
use kr_monitor::lab::scenario::{ScenarioId, ScenarioProgress};
use kr_monitor::poller::{self, Adviser, PollOptions, PollerCommand};
use kr_monitor::probe;
use kr_monitor::snapshot::external::{ExternalObservation, MigrationOutage};
use kr_records::schemas::RecordSchemas;
use tokio::sync::{mpsc, oneshot, watch};
use tokio::task::{JoinHandle, JoinSet, spawn_blocking};
use tokio::time::{MissedTickBehavior, interval};

use crate::app::inbox::Outbox;
use crate::app::{record_loader, record_search};
use crate::change::{ChangeRequest, Command, CommandResult};
use crate::model::msg::{Msg, RunningCommand, TaskCommand};

/// Interval between checks of the nodes while the Lab is open.
const NODES_EVERY: Duration = Duration::from_millis(500);

/// Runs commands, reports the state of nodes, and plays scenarios. These three calls may take long and run in their own thread.
pub trait CommandRunner: Send + Sync + 'static {
    /// Runs a `kr` command against the displayed cluster and answers its confirmation: with yes if that is enough, with
    /// `typed` if a name is required.
    fn run(&self, command: &Command, typed: &str) -> CommandResult;

    /// Returns the state of the nodes of the development cluster, or the reason for a failure.
    fn nodes(&self) -> Result<Vec<Node>, String>;

    /// Plays a scenario on a temporary cluster until the sender of `next_step` is dropped, and then deletes that
    /// cluster. The error is a message for the user.
    fn play(
        &self,
        scenario: ScenarioId,
        next_step: mpsc::Receiver<()>,
        report: &dyn Fn(ScenarioProgress),
    ) -> Result<(), String>;

    /// Returns the schema registry of the displayed cluster and the format of a topic at once.
    fn schemas(&self, topic: &str) -> RecordSchemas;

    /// Returns the source of the hints that commands print if they cannot connect.
    fn adviser(&self) -> Adviser;

    /// Returns the workers of Kafka Connect, if the context names some.
    fn connect(&self) -> Option<poller::Connect>;

    /// Returns the source of the status of a migration, if the user named its folder.
    fn migration(&self) -> Option<MigrationFeed>;
}

/// Latest results of the reader of a migration.
#[derive(Clone, Debug)]
pub struct MigrationFeed {
    /// Phase and controllers, for the poller.
    pub status: poller::MigrationSource,
    /// Alarms that need ZooKeeper or the controllers, so that the poller cannot find them.
    pub alarms: watch::Receiver<Vec<MigrationOutage>>,
}

/// Reports every change of the alarms, until one of the channels is closed.
async fn forward_alarms(mut alarms: watch::Receiver<Vec<MigrationOutage>>, sender: mpsc::Sender<Msg>) {
    loop {
        let latest = ExternalObservation::MigrationOutages(alarms.borrow_and_update().clone());
        if sender.send(Msg::Cluster(ClusterUpdate::External(latest))).await.is_err()
            || alarms.changed().await.is_err()
        {
            return;
        }
    }
}

/// Runs the poller and executes the tasks. Ends when the poller ends or a queue of requests is closed.
pub async fn run(
    runner: Arc<dyn CommandRunner>,
    options: PollOptions,
    mut polls: mpsc::UnboundedReceiver<PollerCommand>,
    mut tasks: mpsc::UnboundedReceiver<TaskCommand>,
    outbox: Outbox,
) {
    // Commands reach the poller through this loop, which must know when the Lab is displayed.
    let (to_poller, poller_commands) = mpsc::unbounded_channel();
    let client = options.client.clone();
    let polling = poller::run(options, poller_commands, outbox.cluster.clone());
    tokio::pin!(polling);

    let mut executor = ChangeExecutor {
        runner,
        client,
        outbox,
        looks: None,
        probe: None,
        search: None,
        errands: JoinSet::new(),
    };
    if let Some(migration) = executor.runner.migration() {
        executor.errands.spawn(forward_alarms(migration.alarms, executor.outbox.other.clone()));
    }

    let mut nodes_timer = interval(NODES_EVERY);
    nodes_timer.set_missed_tick_behavior(MissedTickBehavior::Skip);
    let mut shows_lab = false;

    loop {
        tokio::select! {
            () = &mut polling => return,
            command = polls.recv() => {
                let Some(command) = command else { return };
                if let PollerCommand::Focus(focus) = &command {
                    shows_lab = focus.lab;
                }
                // Sending cannot fail, because the poller ends only together with this function.
                let _ = to_poller.send(command);
            }
            task = tasks.recv() => match task {
                Some(task) => executor.execute(task),
                None => return,
            },
            _ = nodes_timer.tick(), if shows_lab => executor.request_nodes(),
            // Finished tasks stay in the set until they are joined.
            Some(_) = executor.errands.join_next() => {}
        }
    }
}

struct ChangeExecutor {
    runner: Arc<dyn CommandRunner>,
    client: Options,
    outbox: Outbox,
    looks: Option<JoinHandle<()>>,
    /// Stops the probe when dropped.
    probe: Option<oneshot::Sender<()>>,
    /// Cancels the search when dropped.
    search: Option<oneshot::Sender<()>>,
    errands: JoinSet<()>,
}

impl ChangeExecutor {
    fn execute(&mut self, task: TaskCommand) {
        match task {
            TaskCommand::Act(command_run) => self.act(command_run),
            TaskCommand::Probe(is_wanted) => self.probe(is_wanted),
            TaskCommand::Search(serial, request) => {
                let client = self.client.clone();
                let schemas = self.runner.schemas(&request.topic);
                self.search =
                    Some(record_search::start(client, schemas, serial, *request, self.outbox.other.clone()));
            }
            TaskCommand::CancelSearch => self.search = None,
            TaskCommand::Load(serial, request) => {
                let runner = self.runner.clone();
                let client = self.client.clone();
                let sender = self.outbox.other.clone();
                std::thread::spawn(move || {
                    let loaded = record_loader::load(request, client, &|topic| runner.schemas(topic));
                    // Sending fails only if the terminal UI has ended.
                    let _ = sender.blocking_send(Msg::Loaded(serial, loaded));
                });
            }
        }
    }

    fn act(&mut self, command_run: RunningCommand) {
        let runner = self.runner.clone();
        let outbox = self.outbox.clone();
        self.errands.spawn(async move {
            let at = system_time();
            if let ChangeRequest::Lab(fault, node) = command_run.change {
                // Measure the effects from here, not from the end of the command.
                let _ = outbox.cluster.send(ClusterUpdate::FaultInjected(at, fault, node)).await;
            }

            let command = command_run.command.clone();
            let typed = command_run.typed.clone();
            let ran = spawn_blocking(move || runner.run(&command, &typed)).await;
            let ran = ran.unwrap_or_else(|error| {
                CommandResult::failed(format!("the command ended unexpectedly: {error}"))
            });
            let _ = outbox.other.send(Msg::CommandEnded(command_run, ran)).await;
        });
    }

    /// Requests the state of the nodes unless the last request is still running.
    fn request_nodes(&mut self) {
        if self.looks.as_ref().is_some_and(|look| !look.is_finished()) {
            return;
        }

        let runner = self.runner.clone();
        let sender = self.outbox.cluster.clone();
        self.looks = Some(tokio::spawn(async move {
            let nodes = spawn_blocking(move || runner.nodes()).await;
            let nodes = nodes.unwrap_or_else(|error| Err(error.to_string())).map_err(Arc::from);
            let _ = sender.send(ClusterUpdate::Nodes(system_time(), nodes)).await;
        }));
    }

    fn probe(&mut self, is_wanted: bool) {
        self.probe = None;
        if is_wanted {
            let (end, ended) = oneshot::channel();
            let client = self.client.clone();
            let sender = self.outbox.cluster.clone();
            self.probe = Some(end);
            // The probe has its own thread, so that work for the screen does not delay its records.
            std::thread::spawn(move || probe::run_until(ended, client, sender));
        }
    }
}
