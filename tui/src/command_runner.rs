//! Executes the changes of the terminal UI: runs `kr` commands, monitors the nodes of the development cluster, and runs
//! searches for records and the probe of the Lab.
//!
//! The caller provides the commands and the supervisor as a [`CommandRunner`], because this crate depends on neither.
//!
//! ```text
//!  Intent ──► run ──Focus, Ask──► poller ───────────────Msg──────────────► core
//!              ├──Act────────► CommandRunner::run ───Msg::CommandEnded──────┤
//!              ├──Focus.lab──► CommandRunner::nodes ─Msg::Nodes─────────────┤
//!              ├──Search─────► poller::records ──────Msg::Records───────────┤
//!              └──Probe──────► probe::run ───────────Msg::Probe─────────────┘
//! ```

use std::future::Future;
use std::sync::Arc;
use std::time::Duration;

use kr_client::Options;
use kr_records::search::ConfiguredRegistry;
use tokio::sync::{mpsc, oneshot};
use tokio::task::{JoinHandle, JoinSet, spawn_blocking};
use tokio::time::{MissedTickBehavior, interval};

use crate::act::{ChangeRequest, Command, CommandResult};
use crate::clock::system_time;
use crate::model::lab::Node;
use crate::msg::{Msg, PollerCommand, RunningCommand};
use crate::poller::records;
use crate::probe;

/// Interval between checks of the nodes while the Lab is open.
const NODES_EVERY: Duration = Duration::from_millis(500);

/// Runs commands and reports the state of nodes. These two calls may take long and run in their own thread.
pub trait CommandRunner: Send + Sync + 'static {
    /// Runs a `kr` command against the displayed cluster and answers its confirmation: with yes if that is enough, with
    /// `typed` if a name is required.
    fn run(&self, command: &Command, typed: &str) -> CommandResult;

    /// Returns the state of the nodes of the development cluster, or the reason for a failure.
    fn nodes(&self) -> Result<Vec<Node>, String>;

    /// Returns the schema registry of the displayed cluster at once.
    fn registry(&self) -> ConfiguredRegistry;
}

/// Forwards intents to `poll` and executes those that change something. Ends when `poll` ends.
pub async fn run<P, F>(
    runner: Arc<dyn CommandRunner>,
    client: Options,
    mut intents: mpsc::UnboundedReceiver<PollerCommand>,
    sender: mpsc::Sender<Msg>,
    poll: P,
) where
    P: FnOnce(mpsc::UnboundedReceiver<PollerCommand>, mpsc::Sender<Msg>) -> F,
    F: Future<Output = ()>,
{
    let (pass_on, passed) = mpsc::unbounded_channel();
    let polling = poll(passed, sender.clone());
    tokio::pin!(polling);
    let mut acts = ChangeExecutor {
        runner,
        client,
        sender,
        looks: None,
        probe: None,
        search: None,
        errands: JoinSet::new(),
    };
    let mut look = interval(NODES_EVERY);
    look.set_missed_tick_behavior(MissedTickBehavior::Skip);
    let mut sees_lab = false;
    loop {
        tokio::select! {
            () = &mut polling => return,
            intent = intents.recv() => match intent {
                None => return,
                Some(PollerCommand::Act(command_run)) => acts.act(command_run),
                Some(PollerCommand::Probe(is_wanted)) => acts.probe(is_wanted),
                Some(PollerCommand::Search(serial, request)) => {
                    let (client, registry) = (acts.client.clone(), acts.runner.registry());
                    acts.search = Some(records::start(client, registry, serial, *request, acts.sender.clone()));
                }
                Some(PollerCommand::CancelSearch) => drop(acts.search.take()),
                Some(intent) => {
                    if let PollerCommand::Focus(focus) = &intent {
                        sees_lab = focus.lab;
                    }
                    // Sending cannot fail, because the poller ends only together with this function.
                    let _ = pass_on.send(intent);
                }
            },
            _ = look.tick(), if sees_lab => acts.request_nodes(),
            Some(_) = acts.errands.join_next() => {}
        }
    }
}

struct ChangeExecutor {
    runner: Arc<dyn CommandRunner>,
    client: Options,
    sender: mpsc::Sender<Msg>,
    looks: Option<JoinHandle<()>>,
    /// Stops the probe when dropped.
    probe: Option<oneshot::Sender<()>>,
    /// Cancels the search when dropped.
    search: Option<oneshot::Sender<()>>,
    errands: JoinSet<()>,
}

impl ChangeExecutor {
    fn act(&mut self, command_run: RunningCommand) {
        let (runner, sender) = (self.runner.clone(), self.sender.clone());
        self.errands.spawn(async move {
            let at = system_time();
            if let ChangeRequest::Lab(..) = command_run.change {
                // Measure the effects from here, not from the end of the command.
                let _ = sender.send(Msg::FaultInjected(at, command_run.change.clone())).await;
            }
            let (command, typed) = (command_run.command.clone(), command_run.typed.clone());
            let ran = spawn_blocking(move || runner.run(&command, &typed)).await;
            let ran = ran.unwrap_or_else(|error| CommandResult {
                code: 1,
                said: format!("error: the command ended unexpectedly: {error}"),
                ..CommandResult::default()
            });
            let _ = sender.send(Msg::CommandEnded(command_run, ran)).await;
        });
    }

    /// Requests the state of the nodes unless the last request is still running.
    fn request_nodes(&mut self) {
        if self.looks.as_ref().is_some_and(|look| !look.is_finished()) {
            return;
        }
        let (runner, sender) = (self.runner.clone(), self.sender.clone());
        self.looks = Some(tokio::spawn(async move {
            let nodes = spawn_blocking(move || runner.nodes()).await;
            let nodes = nodes.unwrap_or_else(|error| Err(error.to_string())).map_err(Arc::from);
            let _ = sender.send(Msg::Nodes(system_time(), nodes)).await;
        }));
    }

    fn probe(&mut self, is_wanted: bool) {
        self.probe = None;
        if is_wanted {
            let (end, ended) = oneshot::channel();
            let (client, sender) = (self.client.clone(), self.sender.clone());
            self.probe = Some(end);
            // The probe has its own thread, so that work for the screen does not delay its records.
            std::thread::spawn(move || probe::run_until(ended, client, sender));
        }
    }
}
