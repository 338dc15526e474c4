//! Thread of a node: a loop that passes events to the core and performs its outputs.

use std::fmt;
use std::io;
use std::net::TcpListener;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::rc::Rc;
use std::sync::Arc;
use std::time::{Duration, Instant};

use kr_node::{Event, Level, Listener, Output, SocketRules};
use kr_wire::time::{Mono, Now};
use tokio::runtime::{Builder, LocalOptions};
use tokio::sync::{mpsc, watch};
use tokio::task::spawn_local;

use crate::Core;
use crate::cleaner::CleanerThreads;
use crate::clock::Clock;
use crate::control::{Control, Passed};
use crate::flush::FlushPool;
use crate::handle::{Exit, NodeHandle, NodeMessage};
use crate::limits::Limits;
use crate::net::channel::Channel;
use crate::net::hub::Hub;
use crate::net::login::LoginRules;
use crate::net::memory::{MemoryNetwork, PipeListener};
use crate::net::slow_links::SlowLinks;
use crate::net::{listener, peers, sweep};
use crate::panics;

/// Maximum number of events to handle before performing the outputs. High enough to share writes and flushes, low
/// enough that the first response of a burst does not wait for the last request.
const TURN_EVENTS: usize = 256;
/// Maximum time until the loop runs again if there is no earlier deadline.
const LONGEST_SLEEP: Duration = Duration::from_secs(3600);
/// Duration from which a turn is logged.
const LOGGED_TURN: Duration = Duration::from_secs(1);

/// Callback for the log lines of a node. It runs on the node's thread.
pub type LogSink = Box<dyn FnMut(Level, &str) + Send>;

/// Settings of a node's thread.
pub struct ServerConfig {
    /// Name of the thread, for debuggers.
    pub name: String,
    /// Sockets that are already listening, with the kind of each listener.
    pub listeners: Vec<(Listener, TcpListener)>,
    /// Nodes that reach each other without sockets.
    pub network: MemoryNetwork,
    /// Limits for connections.
    pub limits: Limits,
    /// Flush threads, shared by several nodes.
    pub flush: FlushPool,
    /// Receiver of the log lines.
    pub log: LogSink,
}

impl fmt::Debug for ServerConfig {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ServerConfig").field("name", &self.name).field("listeners", &self.listeners).finish()
    }
}

/// Starts nodes.
#[derive(Clone, Copy, Debug)]
pub struct NodeServer;

impl NodeServer {
    /// Starts a thread that creates a core with `make` and runs it until it stops, fails or is killed. `make` runs on
    /// the new thread, so that several nodes recover in parallel.
    ///
    /// # Errors
    /// Fails if the system cannot start a thread. An error of `make` is reported as [`Exit::NotStarted`].
    pub fn spawn<C: Core>(
        config: ServerConfig,
        make: impl FnOnce(Now) -> Result<C, String> + Send + 'static,
    ) -> io::Result<NodeHandle<C::Status>> {
        panics::record_locations();
        // The pipes listen before the thread starts. Otherwise, links opened during recovery would use sockets.
        let mut pipes = Vec::new();
        for (kind, socket) in &config.listeners {
            pipes.push((*kind, config.network.listen(socket.local_addr()?)));
        }

        let control = Arc::new(Control::new());
        let (sender, inbox) = mpsc::unbounded_channel();
        let (exit_sender, exit) = watch::channel(None);
        let handle = NodeHandle { control: control.clone(), sender: sender.clone(), exit };
        std::thread::Builder::new().name(config.name.clone()).spawn(move || {
            let mailbox = Mailbox { control, sender, inbox };
            let ended = catch_unwind(AssertUnwindSafe(|| run(config, pipes, make, mailbox)));
            let exit = ended.unwrap_or_else(|panic| Exit::Panicked(panics::describe(&*panic)));
            exit_sender.send_replace(Some(exit));
        })?;
        Ok(handle)
    }
}

/// Thread's side of its [`NodeHandle`].
struct Mailbox<S> {
    control: Arc<Control>,
    sender: mpsc::UnboundedSender<NodeMessage<S>>,
    inbox: mpsc::UnboundedReceiver<NodeMessage<S>>,
}

/// Creates the core with `make`, and runs its loop, listeners and connections on the current thread until it ends.
fn run<C: Core>(
    config: ServerConfig,
    pipes: Vec<(Listener, PipeListener)>,
    make: impl FnOnce(Now) -> Result<C, String>,
    mailbox: Mailbox<C::Status>,
) -> Exit {
    let core = match make(Clock::now()) {
        Ok(core) => core,
        Err(reason) => return Exit::NotStarted(reason),
    };
    let runtime =
        Builder::new_current_thread().enable_io().enable_time().build_local(LocalOptions::default());
    let runtime = match runtime {
        Ok(runtime) => runtime,
        Err(error) => return Exit::NotStarted(format!("cannot start its event loop: {error}")),
    };

    let hub = Rc::new(Hub::new(config.limits, config.network));
    for rules in core.socket_rules() {
        match LoginRules::load(&rules) {
            Ok(loaded) => drop(hub.rules.borrow_mut().insert(rules.port, loaded)),
            Err(reason) => return Exit::NotStarted(reason),
        }
    }

    let control = mailbox.control.clone();
    control.set_housekeeping(core.housekeeping());
    let node = NodeLoop {
        cleaners: CleanerThreads::new(mailbox.control.clone(), mailbox.sender.clone()),
        core,
        hub: hub.clone(),
        mailbox,
        flush: config.flush,
        log: config.log,
        channels_to_write: Vec::new(),
        slow_links: SlowLinks::default(),
        ended: None,
    };

    let listeners = config.listeners;
    // The loop is spawned as a task like those of the connections, so that after a wake-up they run before it.
    let ended = runtime.block_on(async move {
        for (kind, socket) in listeners {
            let socket =
                socket.set_nonblocking(true).and_then(|()| tokio::net::TcpListener::from_std(socket));
            match socket {
                Ok(socket) => drop(spawn_local(listener::accept(hub.clone(), socket, kind))),
                Err(error) => return Ok(Exit::NotStarted(format!("cannot accept connections: {error}"))),
            }
        }
        for (kind, pipes) in pipes {
            drop(spawn_local(listener::accept_pipes(hub.clone(), pipes, kind)));
        }
        drop(spawn_local(sweep::run(hub)));
        spawn_local(node.run()).await
    });

    // The sockets close first, so that a failover does not wait for a chore that is still running.
    drop(runtime);
    control.finish_chores();
    control.set_housekeeping(None);
    ended.unwrap_or_else(|error| match error.try_into_panic() {
        Ok(panic) => Exit::Panicked(panics::describe(&*panic)),
        Err(_) => Exit::Killed,
    })
}

struct NodeLoop<C: Core> {
    core: C,
    hub: Rc<Hub>,
    mailbox: Mailbox<C::Status>,
    flush: FlushPool,
    cleaners: CleanerThreads<C::Status>,
    log: LogSink,
    /// Channels that have data to write at the end of this turn.
    channels_to_write: Vec<Rc<Channel>>,
    slow_links: SlowLinks,
    ended: Option<Exit>,
}

impl<C: Core> NodeLoop<C> {
    /// Runs turns until the node ends. In between, sleeps until an event, a message or the next deadline.
    async fn run(mut self) -> Exit {
        let mut alarm = Box::pin(tokio::time::sleep(Duration::ZERO));
        loop {
            // This blocks the whole thread while the node is paused.
            if self.mailbox.control.checkpoint() == Passed::Killed {
                return Exit::Killed;
            }
            let deadline = self.turn();
            if let Some(exit) = self.ended.take() {
                return exit;
            }

            let now = Instant::now();
            let deadline = deadline.map_or(now + LONGEST_SLEEP, Clock::instant);
            let deadline = self.slow_links.next_due(&self.hub).map_or(deadline, |due| due.min(deadline));
            if !self.hub.events.borrow().is_empty() || deadline <= now {
                // Let the connections run in between. Waiting for the alarm would not do that, because it is already
                // due.
                tokio::task::yield_now().await;
                continue;
            }

            let deadline = deadline.min(now + LONGEST_SLEEP).into();
            if alarm.deadline() != deadline {
                alarm.as_mut().reset(deadline);
            }
            tokio::select! {
                biased;
                () = self.hub.wake.notified() => {}
                message = self.mailbox.inbox.recv() => if let Some(message) = message { self.handle_message(message) },
                () = alarm.as_mut() => {}
            }
        }
    }

    /// Handles the events that are ready and an expired deadline, then performs the outputs. Returns the next deadline of
    /// the core.
    fn turn(&mut self) -> Option<Mono> {
        while let Ok(message) = self.mailbox.inbox.try_recv() {
            self.handle_message(message);
        }

        let now = Clock::now();
        // Slow links hold back events and outputs. Those that are due go before the new ones.
        while let Some(event) = self.slow_links.next_event(&self.hub) {
            self.core.handle(event, now);
        }
        for _ in 0..TURN_EVENTS {
            let Some(event) = self.hub.events.borrow_mut().pop_front() else { break };
            if let Some(event) = self.slow_links.pass_event(event, &self.hub) {
                self.core.handle(event, now);
            }
        }

        let mut deadline = self.core.next_deadline();
        if deadline.is_some_and(|deadline| deadline <= now.mono) {
            self.core.handle(Event::Tick, Clock::now());
            deadline = self.core.next_deadline();
        }

        while let Some(output) = self.slow_links.next_output(&self.hub) {
            self.perform(output);
        }
        while let Some(output) = self.core.poll_output() {
            if let Some(output) = self.slow_links.pass_output(output, &self.hub) {
                self.perform(output);
            }
        }
        for channel in self.channels_to_write.drain(..) {
            channel.write_turn(&self.hub);
        }

        if let Some(warning) = self.hub.warning.take() {
            (self.log)(Level::Warn, &warning);
        }
        let took = Clock::now().mono - now.mono;
        if took >= LOGGED_TURN {
            let seconds = took.as_secs_f64();
            (self.log)(Level::Warn, &format!("the node waited {seconds:.1} s for the disk or the processor"));
        }
        deadline
    }

    fn handle_message(&mut self, message: NodeMessage<C::Status>) {
        match message {
            NodeMessage::Wake => {}
            NodeMessage::Event(event) => self.core.handle(event, Clock::now()),
            // Sending fails if the caller has stopped waiting.
            NodeMessage::Status(answer) => drop(answer.send(self.core.status())),
            NodeMessage::Freeze(confirm, ended) => {
                let _ = confirm.send(());
                self.mailbox.control.wait_until_closed(&ended);
            }
            NodeMessage::CutOff(ports) => self.hub.cut_off(ports),
            NodeMessage::SlowDown(delays) => self.slow_links.set_delays(delays),
            NodeMessage::Rebalance(only, action, answer) => {
                drop(answer.send(self.core.force_rebalance(only.as_deref(), action, Clock::now())));
            }
            NodeMessage::Flushed(token, result) => {
                self.core.handle(Event::Flushed { token, result }, Clock::now());
            }
            NodeMessage::Cleaned(token, result) => {
                self.core.handle(Event::Cleaned { token, result }, Clock::now());
            }
        }
    }

    fn reload(&mut self, rules: &SocketRules) {
        let loaded = match LoginRules::load(rules) {
            Ok(loaded) => loaded,
            Err(reason) => {
                return (self.log)(Level::Error, &format!("the old certificate stays in use: {reason}"));
            }
        };
        if let Some(certificate) = &loaded.certificate {
            let listener = &rules.listener;
            let subject = &certificate.subject;
            let until = &certificate.valid_until;
            (self.log)(
                Level::Info,
                &format!("listener {listener} uses certificate {subject:?}, valid until {until}"),
            );
        }
        self.hub.rules.borrow_mut().insert(rules.port, loaded);
    }

    /// Performs one output of the core. Frames are only queued here, and written at the end of the turn.
    fn perform(&mut self, output: Output) {
        match output {
            Output::Send { conn, frame } => {
                let channel = self.hub.conns.borrow().get(&conn).cloned();
                if let Some(channel) = channel
                    && channel.send(frame, &self.hub)
                {
                    self.channels_to_write.push(channel);
                }
            }
            Output::Close { conn } => {
                let channel = self.hub.conns.borrow_mut().remove(&conn);
                if let Some(channel) = channel {
                    channel.drain();
                }
            }
            Output::LoggedIn { conn } => {
                if let Some(channel) = self.hub.conns.borrow().get(&conn) {
                    channel.end_login(&self.hub);
                }
            }
            Output::Reload(rules) => self.reload(&rules),
            Output::Mute { conn, is_muted } => {
                if let Some(channel) = self.hub.conns.borrow().get(&conn) {
                    channel.set_muted(is_muted);
                }
            }
            Output::Dial { link, host, port } => peers::dial(&self.hub, link, host, port),
            Output::LinkSend { link, frame } => {
                let links = self.hub.links.borrow();
                let channel = links.get(&link).and_then(|link| link.channel.as_ref());
                if let Some(channel) = channel
                    && channel.send(frame.into_iter().map(Into::into), &self.hub)
                {
                    self.channels_to_write.push(channel.clone());
                }
            }
            Output::LinkClose { link } => peers::close(&self.hub, link),
            Output::Flush { token, files, urgent } => {
                let sender = self.mailbox.sender.clone();
                // Sending fails only if the node has ended.
                let done = move |result| drop(sender.send(NodeMessage::Flushed(token, result)));
                self.flush.flush(files, urgent, done);
            }
            Output::Clean { token, cleaning, max_bytes_per_second } => {
                self.cleaners.start(token, cleaning, max_bytes_per_second);
            }
            Output::Log { level, message } => (self.log)(level, &message),
            Output::Stopped => self.ended = Some(Exit::Stopped),
            Output::Fatal { reason } => {
                (self.log)(Level::Error, &format!("the node cannot go on: {reason}"));
                self.ended = Some(Exit::Fatal(reason));
            }
        }
    }
}
