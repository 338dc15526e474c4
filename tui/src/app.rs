//! Event loop: passes messages from the terminal, the poller, the clock and signals to the core, and executes the
//! commands that the core returns. It contains no decisions.

use std::future::Future;
use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::sync::mpsc;
use tokio::time::MissedTickBehavior;

use crate::clock::system_time;
use crate::export::{self, format::ExportFormat};
use crate::model::clock::Zone;
use crate::model::cluster_state::ClusterState;
use crate::model::playback::PlaybackPosition;
use crate::model::{Model, Settings};
use crate::msg::{Cmd, Msg, PollerCommand};
use crate::recording::{Recorder, RecordingBuffer, RecordingError, RecordingStore, ScreenState};
use crate::snapshot::Time;
use crate::terminal::{self, Renderer, RendererMessage};
use crate::theme::Theme;
use crate::update;

/// Capacity of the core's message queue. Senders wait while it is full.
const MESSAGES: usize = 1_024;
/// Maximum number of messages that are processed before the screen is drawn again.
const BATCH: usize = 256;
/// Minimum time between two frames, so that the effect of a key is visible within 20 ms.
pub const GAP: Duration = Duration::from_millis(16);
/// Minimum time between two frames over SSH, where each frame is a packet.
const GAP_REMOTE: Duration = Duration::from_millis(100);

/// Options of the terminal UI.
#[derive(Debug)]
pub struct AppOptions {
    /// Names and permissions.
    pub settings: Settings,
    /// Colours and symbols.
    pub theme: Theme,
    /// Time zone of displayed times.
    pub zone: Zone,
    /// True if the mouse is used.
    pub with_mouse: bool,
    /// True if the terminal is on another machine.
    pub is_remote: bool,
    /// Directory for exported files.
    pub directory: PathBuf,
    /// Cluster or recording to show.
    pub show: ScreenSource,
}

/// Content of the screen: a cluster or a recording.
#[derive(Debug)]
pub enum ScreenSource {
    /// A cluster. The session is recorded to a file if there is a store.
    Live(Option<RecordingStore>),
    /// A recording.
    Replay {
        /// Contents of the recording.
        buffer: Box<RecordingBuffer>,
        /// Time at which playback starts.
        from: Time,
        /// Playback speed; 1 is real time.
        speed: f64,
    },
}

/// Runs until the user quits. `poll` observes the cluster in its own thread, so that large responses do not delay keys.
/// It ends when the receiver of its messages is dropped.
///
/// Returns an error if the terminal cannot be used.
pub async fn run<P, F>(options: AppOptions, poll: P) -> io::Result<()>
where
    P: FnOnce(mpsc::UnboundedReceiver<PollerCommand>, mpsc::Sender<Msg>) -> F + Send + 'static,
    F: Future<Output = ()>,
{
    let title = format!("kr {}", options.settings.cluster);
    let gap = if options.is_remote { GAP_REMOTE } else { GAP };
    let (sender, messages) = mpsc::channel(MESSAGES);
    let cluster = ClusterState { zone: options.zone, now: system_time(), ..ClusterState::default() };
    let mut model = Model::new(options.settings, options.theme, cluster);
    model.size = crossterm::terminal::size().unwrap_or((80, 24));
    let recorder = start_recorder(&mut model, options.show, sender.clone())?;
    terminal::install_panic_hook();
    terminal::enter(&title, options.with_mouse)?;
    let renderer = Renderer::start(title, options.with_mouse, gap).inspect_err(|_| terminal::leave())?;
    let (intents, wanted) = mpsc::unbounded_channel();
    let (notes, noted) = mpsc::channel(8);
    let core = Core { model, renderer, recorder, intents, notes, directory: options.directory };
    match start_poller(poll, wanted, sender.clone()).and_then(|()| terminal::read(sender)) {
        Ok(()) => core.run(messages, noted).await,
        Err(error) => {
            core.renderer.leave();
            Err(error)
        }
    }
}

/// Prepares the model for the cluster or recording, and starts the thread that records or plays.
fn start_recorder(model: &mut Model, show: ScreenSource, sender: mpsc::Sender<Msg>) -> io::Result<Recorder> {
    match show {
        ScreenSource::Live(store) => {
            let (settings, size) = (model.settings.clone(), model.size);
            Recorder::record(
                ScreenState { settings, size, cluster_state: (*model.live).clone() },
                store,
                sender,
            )
        }
        ScreenSource::Replay { mut buffer, from, speed } => {
            let end = buffer.span().map_or(from, |(_, last)| last);
            let damaged = |error: RecordingError| io::Error::new(io::ErrorKind::InvalidData, error);
            let zone = model.live.zone.clone();
            let cluster_with = |screen_state: ScreenState| {
                let mut cluster = ClusterState { zone: zone.clone(), ..screen_state.cluster_state };
                cluster.settle();
                Arc::new(cluster)
            };
            model.live =
                cluster_with(buffer.reader_at(PlaybackPosition::at(end)).map_err(damaged)?.screen_state);
            model.frozen = Some(cluster_with(
                buffer.reader_at(PlaybackPosition::at(from)).map_err(damaged)?.screen_state,
            ));
            model.playback.moment = Some(PlaybackPosition::at(from));
            model.playback.replay = Some(speed);
            model.playback.is_playing = true;
            Recorder::play(*buffer, from, speed, sender)
        }
    }
}

fn start_poller<P, F>(
    poll: P,
    wanted: mpsc::UnboundedReceiver<PollerCommand>,
    sender: mpsc::Sender<Msg>,
) -> io::Result<()>
where
    P: FnOnce(mpsc::UnboundedReceiver<PollerCommand>, mpsc::Sender<Msg>) -> F + Send + 'static,
    F: Future<Output = ()>,
{
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let thread = std::thread::Builder::new().name("kr-tui-poll".to_owned());
    thread.spawn(move || runtime.block_on(poll(wanted, sender)))?;
    Ok(())
}

struct Core {
    model: Model,
    renderer: Renderer,
    recorder: Recorder,
    intents: mpsc::UnboundedSender<PollerCommand>,
    notes: mpsc::Sender<String>,
    directory: PathBuf,
}

/// Signals that terminate, suspend or resume the program.
struct Signals {
    terminate: Signal,
    hang_up: Signal,
    interrupt: Signal,
    stop: Signal,
    go_on: Signal,
}

impl Signals {
    fn listen() -> io::Result<Self> {
        // Tokio has no constants for these two signals, and their numbers differ between systems.
        let stop = SignalKind::from_raw(rustix::process::Signal::TSTP.as_raw());
        let go_on = SignalKind::from_raw(rustix::process::Signal::CONT.as_raw());
        Ok(Self {
            terminate: signal(SignalKind::terminate())?,
            hang_up: signal(SignalKind::hangup())?,
            interrupt: signal(SignalKind::interrupt())?,
            stop: signal(stop)?,
            go_on: signal(go_on)?,
        })
    }
}

impl Core {
    async fn run(
        mut self,
        mut messages: mpsc::Receiver<Msg>,
        mut noted: mpsc::Receiver<String>,
    ) -> io::Result<()> {
        let mut signals = Signals::listen().inspect_err(|_| self.renderer.leave())?;
        let mut second = tokio::time::interval(Duration::from_secs(1));
        second.set_missed_tick_behavior(MissedTickBehavior::Skip);
        let mut drawn = None;
        loop {
            let mut wanted = update::update_lists(&mut self.model);
            if drawn != Some(self.model.revision) {
                drawn = Some(self.model.revision);
                self.renderer.order(RendererMessage::Draw(Arc::new(self.model.clone())));
            }
            wanted.extend(tokio::select! {
                Some(msg) = messages.recv() => self.fold(msg, &mut messages),
                Some(note) = noted.recv() => {
                    self.model.show_notice(note);
                    self.model.revision += 1;
                    Vec::new()
                }
                _ = second.tick() => self.take(Msg::Tick(system_time())),
                _ = signals.terminate.recv() => vec![Cmd::Quit],
                _ = signals.hang_up.recv() => vec![Cmd::Quit],
                _ = signals.interrupt.recv() => vec![Cmd::Quit],
                _ = signals.stop.recv() => vec![Cmd::Suspend],
                _ = signals.go_on.recv() => self.resume_after_suspend(),
            });
            for cmd in wanted {
                if cmd == Cmd::Quit {
                    self.renderer.leave();
                    return Ok(());
                }
                self.carry_out(cmd);
            }
        }
    }

    /// Processes a message and those queued behind it, so that many messages cause only one frame.
    fn fold(&mut self, first: Msg, messages: &mut mpsc::Receiver<Msg>) -> Vec<Cmd> {
        let mut wanted = self.take(first);
        for _ in 1..BATCH {
            // Keys refer to the lists on the screen, so update the lists first.
            let Ok(msg) = messages.try_recv() else { break };
            if matches!(msg, Msg::Key(_) | Msg::Mouse(_)) {
                wanted.extend(update::update_lists(&mut self.model));
            }
            wanted.extend(self.take(msg));
        }
        wanted
    }

    /// Processes and records one message.
    fn take(&mut self, mut msg: Msg) -> Vec<Cmd> {
        if self.model.live.cluster.is_some() {
            terminal::panic_if_wanted("core");
        }
        if let Msg::Traffic(traffic) = &mut msg {
            traffic.recorded = self.recorder.bytes();
        }
        if self.model.playback.replay.is_none() && !self.recorder.record_message(system_time(), &msg) {
            self.model.show_notice("the recording ended: the disk does not keep up");
        }
        update::fold(&mut self.model, msg)
    }

    fn carry_out(&mut self, cmd: Cmd) {
        match cmd {
            // Sending fails only if the poller has ended, which the growing ages on the screen show.
            Cmd::Poll(intent) => _ = self.intents.send(intent),
            Cmd::Copy(text) => self.renderer.order(RendererMessage::Copy(text)),
            Cmd::Playback(request) => self.recorder.request(request),
            Cmd::Export(format) => self.export(format),
            Cmd::Suspend => self.suspend(),
            Cmd::Quit => {}
        }
    }

    fn export(&self, format: ExportFormat) {
        // The core only asks for formats that the page has.
        let Some((name, text)) = export::file(&self.model, format) else { return };
        let path = self.directory.join(&name);
        let notes = self.notes.clone();
        tokio::spawn(async move {
            let note = match write_new(&path, &text).await {
                Ok(()) => format!("written: {}", path.display()),
                Err(error) => format!("cannot write {}: {error}", path.display()),
            };
            let _ = notes.send(note).await;
        });
    }

    /// Restores the terminal and suspends the program, as Ctrl-Z does in a shell. SIGCONT resumes it.
    fn suspend(&mut self) {
        self.renderer.leave();
        // Stop the whole process group, as a terminal does, so that wrapper scripts stop as well. Ignore the error if
        // there is no group.
        let _ = rustix::process::kill_current_process_group(rustix::process::Signal::STOP);
    }

    fn resume_after_suspend(&mut self) -> Vec<Cmd> {
        self.renderer.order(RendererMessage::Enter);
        let (columns, rows) = crossterm::terminal::size().unwrap_or(self.model.size);
        self.take(Msg::Resize { columns, rows })
    }
}

async fn write_new(path: &std::path::Path, text: &str) -> io::Result<()> {
    use tokio::io::AsyncWriteExt;
    let mut file = tokio::fs::OpenOptions::new().write(true).create_new(true).open(path).await?;
    file.write_all(text.as_bytes()).await?;
    file.flush().await
}
