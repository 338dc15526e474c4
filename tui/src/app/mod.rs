//! Event loop: passes messages from the terminal, the poller, the clock and signals to the core, and executes the
//! commands that the core returns. It contains no decisions.

mod background;
pub mod clipboard;
mod column_store;
pub mod command_runner;
mod console_input;
mod external_editor;
pub mod inbox;
mod keyboard;
pub mod record_loader;
pub mod record_search;
mod scenario_player;
pub mod session;
mod temporary_cluster;
pub mod terminal;

use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use kr_monitor::clock::system_time;
use kr_monitor::cluster_update::ClusterUpdate;
use kr_monitor::format::Zone;
use kr_monitor::recording::input::{Key, KeyCode};
use kr_monitor::recording::{RecordedMessage, RecordingBuffer, RecordingStore};
use kr_monitor::snapshot::Time;
use kr_monitor::state::ClusterState;
use kr_os::signal::{ScreenSignal, ScreenSignals};
use tokio::sync::mpsc;
use tokio::time::{Instant, MissedTickBehavior, timeout_at};

use crate::export;
use crate::model::contexts::ContextSummary;
use crate::model::export_format::ExportFormat;
use crate::model::msg::{Cmd, Msg};
use crate::model::scenario::{ScenarioRequest, ScenarioRun};
use crate::model::{Model, Overlay, Settings};
use crate::theme::Theme;
use crate::update::private_input::PrivateState;
use crate::update::{self, context_switch, typed_ahead};
use clipboard::Clipboard;
use external_editor::ExternalEditor;
use inbox::MESSAGES;
use session::{ClusterAccess, Contexts, Session};
use terminal::{Renderer, RendererMessage};

/// Maximum number of messages that are processed before the screen is drawn again.
const BATCH: usize = 256;
/// Minimum time between two frames, so that the effect of a key is visible within 20 ms.
pub const GAP: Duration = Duration::from_millis(16);
/// Minimum time between two frames over SSH, where each frame is a packet.
const GAP_REMOTE: Duration = Duration::from_millis(100);
/// Time for which the terminal's reply about its background is awaited before the program ends. The shell would read it.
const REPLY_TIME: Duration = Duration::from_millis(250);

const RECORDING_ENDED: &str = "the recording ended: the disk does not keep up";

/// Reason why the terminal UI has failed.
#[derive(Debug)]
pub enum AppError {
    /// The terminal cannot be used.
    Terminal(io::Error),
    /// A scenario has failed after the user quit.
    Scenario(String),
}

/// Options of the terminal UI.
pub struct AppOptions {
    /// Colours and symbols.
    pub theme: Theme,
    /// True if the light palette replaces the dark one on a light terminal.
    pub detects_background: bool,
    /// Time zone of displayed times.
    pub zone: Zone,
    /// True if the mouse is used.
    pub with_mouse: bool,
    /// True if the terminal is on another machine.
    pub is_remote: bool,
    /// Directory for exported files.
    pub directory: PathBuf,
    /// File with the columns of records, if there is a place for it.
    pub columns_file: Option<PathBuf>,
    /// Command of the user's editor.
    pub editor: String,
    /// Cluster or recording to show.
    pub show: ScreenSource,
}

/// Content of the screen: a cluster or a recording.
pub enum ScreenSource {
    /// A cluster.
    Live {
        /// Cluster to start with.
        access: Box<ClusterAccess>,
        /// Clusters that the user can switch to.
        contexts: Arc<dyn Contexts>,
        /// Directory to which each session is recorded, if any.
        store: Option<RecordingStore>,
    },
    /// A recording.
    Replay {
        /// Name of its cluster.
        settings: Settings,
        /// Contents of the recording.
        buffer: Box<RecordingBuffer>,
        /// Time at which playback starts.
        from: Time,
        /// Playback speed; 1 is real time.
        speed: f64,
    },
}

/// Runs until the user quits.
pub async fn run(options: AppOptions) -> Result<(), AppError> {
    let session = run_session(options).await.map_err(AppError::Terminal)?;
    session.end().map_err(AppError::Scenario)
}

/// Returns the last session, after the terminal has been restored.
async fn run_session(options: AppOptions) -> io::Result<Session> {
    let cluster = ClusterState { zone: options.zone, now: system_time(), ..ClusterState::default() };
    let mut model = Model::new(Settings::default(), options.theme, cluster);
    terminal::watch_size()?;
    model.size = terminal::size().unwrap_or((80, 24));
    // Without the file, the columns are chosen automatically. Saving reports what is wrong with it.
    model.column_choices = Arc::new(
        options.columns_file.as_ref().and_then(|file| column_store::load(file).ok()).unwrap_or_default(),
    );

    let (session, contexts, store) = match options.show {
        ScreenSource::Live { access, contexts, store } => {
            model.settings = access.settings.clone();
            Arc::make_mut(&mut model.live).external.expectations = Arc::clone(&model.settings.expectations);
            (Session::live(&model, *access, store.clone())?, Some(contexts), store)
        }
        ScreenSource::Replay { settings, buffer, from, speed } => {
            model.settings = settings;
            (Session::replay(&mut model, *buffer, from, speed)?, None, None)
        }
    };

    // From here on, neither a signal nor a panic may end the program without restoring the terminal.
    let signals = ScreenSignals::take()?;
    terminal::install_panic_hook();
    terminal::enter(&title(&model), options.with_mouse)?;
    let has_asked = options.detects_background && terminal::ask_for_background();

    let gap = if options.is_remote { GAP_REMOTE } else { GAP };
    let (renderer, keyboard) =
        Renderer::start(title(&model), options.with_mouse, gap).inspect_err(|_| terminal::leave())?;
    let (sender, inputs) = mpsc::channel(MESSAGES);
    let resume_input = terminal::read(keyboard, sender).inspect_err(|_| renderer.leave())?;

    let (results, finished) = mpsc::channel(8);
    let clipboard = Clipboard::of(std::env::consts::OS, options.is_remote);
    let core = Core {
        model,
        renderer,
        clipboard,
        session,
        temporary: None,
        contexts,
        store,
        results,
        directory: options.directory,
        columns_file: options.columns_file,
        editor_command: options.editor,
        editor: None,
        resume_input,
        reply_due: has_asked.then(|| Instant::now() + REPLY_TIME),
    };
    Ok(core.run(inputs, finished, signals).await)
}

fn title(model: &Model) -> String {
    format!("kr {}", kr_text::escape::escape(&model.settings.cluster))
}

struct Core {
    model: Model,
    renderer: Renderer,
    clipboard: Clipboard,
    /// Session of the user's cluster, which goes on during a scenario.
    session: Session,
    /// Session of the temporary cluster, while a scenario is at one of its steps.
    temporary: Option<Session>,
    /// Absent in a replay.
    contexts: Option<Arc<dyn Contexts>>,
    store: Option<RecordingStore>,
    results: mpsc::Sender<TaskResult>,
    directory: PathBuf,
    columns_file: Option<PathBuf>,
    editor_command: String,
    /// Editor that has the terminal.
    editor: Option<ExternalEditor>,
    /// Lets the terminal be read again, see [`terminal::read`].
    resume_input: std::sync::mpsc::Sender<()>,
    /// Time until which the terminal may still report its background.
    reply_due: Option<Instant>,
}

/// Sender of a message.
#[derive(Clone, Copy)]
enum Origin {
    /// The terminal or the clock.
    Terminal,
    /// The session of the user's cluster, with the player of scenarios.
    Session,
    /// The session of the temporary cluster.
    Temporary,
}

/// Result of work that is too slow for the event loop.
enum TaskResult {
    /// Notice about an export.
    Exported(String),
    /// Contexts of the configuration.
    Listed(Result<Vec<ContextSummary>, String>),
    /// Name of a context, and the access to its cluster.
    Connected(String, Result<Box<ClusterAccess>, String>),
}

impl Core {
    /// Runs the event loop until the user or a signal ends it, then restores the terminal. Each turn executes the
    /// pending commands, draws the model if it has changed, and waits for the next message.
    async fn run(
        mut self,
        mut inputs: mpsc::Receiver<Msg>,
        mut finished: mpsc::Receiver<TaskResult>,
        mut signals: ScreenSignals,
    ) -> Session {
        let mut clock = tokio::time::interval(Duration::from_secs(1));
        clock.set_missed_tick_behavior(MissedTickBehavior::Skip);

        let mut drawn_revision = None;
        let mut commands = Vec::new();
        loop {
            commands.extend(self.update_lists());
            for cmd in commands {
                if cmd == Cmd::Quit {
                    self.await_reply(&mut inputs).await;
                    self.renderer.leave();
                    return self.session;
                }
                self.carry_out(cmd);
            }

            if drawn_revision != Some(self.model.revision) {
                drawn_revision = Some(self.model.revision);
                self.renderer.order(RendererMessage::Draw(Arc::new(self.model.clone())));
            }

            commands = tokio::select! {
                Some(msg) = inputs.recv() => self.fold(Origin::Terminal, msg, &mut inputs),
                Some(msg) = self.session.inbox.recv() => self.fold(Origin::Session, msg, &mut inputs),
                Some(msg) = async { self.temporary.as_mut()?.inbox.recv().await } => {
                    self.fold(Origin::Temporary, msg, &mut inputs)
                }
                Some(result) = finished.recv() => self.finish(result),
                _ = clock.tick() => self.deliver(Origin::Terminal, Msg::Tick(system_time())),
                Some(text) = async { Some(self.editor.as_mut()?.finish().await) } => self.end_edit(text),
                signal = signals.next() => match signal {
                    ScreenSignal::Interrupt | ScreenSignal::Resume if self.editor.is_some() => Vec::new(),
                    ScreenSignal::End | ScreenSignal::Interrupt => vec![Cmd::Quit],
                    ScreenSignal::Suspend => vec![Cmd::Suspend],
                    ScreenSignal::Resume => self.take_terminal_back(),
                },
            };
        }
    }

    /// Waits for the reply about the background, if the user quits right after the start.
    async fn await_reply(&self, inputs: &mut mpsc::Receiver<Msg>) {
        let Some(due) = self.reply_due else { return };
        let reply = async { while !matches!(inputs.recv().await, None | Some(Msg::Background { .. })) {} };
        // Many terminals never answer.
        let _ = timeout_at(due, reply).await;
    }

    /// Processes a message and those queued behind it, so that many messages cause only one frame.
    fn fold(&mut self, origin: Origin, first: Msg, inputs: &mut mpsc::Receiver<Msg>) -> Vec<Cmd> {
        let mut wanted = self.deliver(origin, first);
        for _ in 1..BATCH {
            let Some((origin, msg)) = self.next_queued(inputs) else { break };
            // Keys refer to the lists on the screen, so update the lists first.
            if matches!(msg, Msg::Typed(_) | Msg::Mouse(_)) {
                wanted.extend(self.update_lists());
            }
            wanted.extend(self.deliver(origin, msg));
        }
        wanted
    }

    fn next_queued(&mut self, inputs: &mut mpsc::Receiver<Msg>) -> Option<(Origin, Msg)> {
        let input = inputs.try_recv().ok().map(|msg| (Origin::Terminal, msg));
        input
            .or_else(|| Some((Origin::Session, self.session.inbox.try_recv()?)))
            .or_else(|| Some((Origin::Temporary, self.temporary.as_mut()?.inbox.try_recv()?)))
    }

    /// Passes a message to the models that it concerns. There are two during a scenario.
    fn deliver(&mut self, origin: Origin, msg: Msg) -> Vec<Cmd> {
        match (origin, &msg) {
            (Origin::Session, Msg::Scenario(_)) => {
                let wanted = self.take(msg);
                self.follow_scenario();
                wanted
            }
            (Origin::Session, _) => self.take_for_user(msg),
            (Origin::Terminal, Msg::Tick(_) | Msg::Resize { .. }) if self.model.is_temporary() => {
                [self.take_for_user(msg.clone()), self.take(msg)].concat()
            }
            (Origin::Terminal | Origin::Temporary, _) => self.take(msg),
        }
    }

    /// Like [`Core::take`], for the model of the user's cluster, even while it is not shown.
    fn take_for_user(&mut self, msg: Msg) -> Vec<Cmd> {
        let Some(user_model) = self.model.user_model.take() else { return self.take(msg) };
        let temporary = std::mem::replace(&mut self.model, Arc::unwrap_or_clone(user_model));

        let mut wanted = self.take(msg);
        wanted.extend(self.update_lists());

        let user_model = std::mem::replace(&mut self.model, temporary);
        self.model.user_model = Some(Arc::new(user_model));
        wanted
    }

    /// Starts to observe the temporary cluster once it runs, and stops when the scenario has ended.
    fn follow_scenario(&mut self) {
        match self.model.scenario.as_ref().and_then(ScenarioRun::progress) {
            None => self.temporary = None,
            Some(_) if self.temporary.is_some() => {}
            Some(progress) => match temporary_cluster::observe(&self.model, &progress.bootstrap) {
                Ok(session) => self.temporary = Some(session),
                Err(error) => {
                    self.model.show_notice(format!("cannot observe the temporary cluster: {error}"))
                }
            },
        }
    }

    /// Returns the session that belongs to the model. A temporary cluster has none while it starts and ends.
    fn shown_session(&mut self) -> Option<&mut Session> {
        if self.model.is_temporary() { self.temporary.as_mut() } else { Some(&mut self.session) }
    }

    /// Processes and records one message.
    fn take(&mut self, mut msg: Msg) -> Vec<Cmd> {
        if self.model.live.cluster.is_some() {
            terminal::panic_if_wanted("core");
        }
        match &mut msg {
            Msg::Cluster(ClusterUpdate::Traffic(traffic)) => {
                traffic.recorded = self.shown_session().and_then(|session| session.recorder.bytes());
            }
            Msg::Background { .. } => self.reply_due = None,
            _ => {}
        }

        let wanted = if matches!(msg, Msg::Typed(_) | Msg::Mouse(_) | Msg::Paste(_)) {
            self.take_input(&msg)
        } else {
            self.record(&msg);
            update::fold(&mut self.model, msg)
        };
        self.send_to_session(wanted)
    }

    fn take_input(&mut self, msg: &Msg) -> Vec<Cmd> {
        let before = PrivateState::of(&self.model);
        let is_in_user_palette =
            matches!(self.model.overlay, Some(Overlay::Palette { .. })) && !self.model.is_temporary();
        // A replay would not ignore the key.
        let is_ignored = matches!(msg, Msg::Typed(typed) if typed_ahead::ignores(&self.model, *typed));

        let wanted = update::fold(&mut self.model, msg.clone());

        // The key that starts a scenario finds no session, and is not recorded. A replay must still close the palette.
        if is_in_user_palette && self.model.is_temporary() {
            let close = RecordedMessage::Key(Key { code: KeyCode::Esc, ctrl: false, alt: false });
            if !self.session.recorder.record_message(system_time(), close) {
                self.model.show_notice(RECORDING_ENDED);
            }
        } else if !is_ignored && !before.hides_input(msg, PrivateState::of(&self.model)) {
            self.record(msg);
        }
        if terminal::pauses_input(msg) && !matches!(wanted[..], [Cmd::Edit(_)]) {
            let _ = self.resume_input.send(());
        }
        wanted
    }

    fn record(&mut self, msg: &Msg) {
        if self.model.playback.replay.is_none()
            && let Some(msg) = msg.to_recorded()
            && let Some(session) = self.shown_session()
            && !session.recorder.record_message(system_time(), msg)
        {
            self.model.show_notice(RECORDING_ENDED);
        }
    }

    fn update_lists(&mut self) -> Vec<Cmd> {
        let wanted = update::update_lists(&mut self.model);
        self.send_to_session(wanted)
    }

    /// Sends the requests that concern a cluster at once, because the next message may bring up the model of another one.
    /// Returns the other requests.
    fn send_to_session(&mut self, wanted: Vec<Cmd>) -> Vec<Cmd> {
        let mut others = Vec::new();
        for cmd in wanted {
            match (cmd, self.shown_session()) {
                // Sending fails only without a poller, which the growing ages on the screen show.
                (Cmd::Poll(command), Some(session)) => _ = session.polls.send(command),
                (Cmd::Task(task), Some(session)) => _ = session.tasks.send(task),
                (Cmd::Playback(request), Some(session)) => session.recorder.request(request),
                (Cmd::Poll(_) | Cmd::Task(_) | Cmd::Playback(_), None) => {}
                (other, _) => others.push(other),
            }
        }
        others
    }

    fn carry_out(&mut self, cmd: Cmd) {
        match cmd {
            Cmd::Poll(_) | Cmd::Task(_) | Cmd::Playback(_) => _ = self.send_to_session(vec![cmd]),
            Cmd::Scenario(request) => {
                // The pages must not take the deletion of the cluster for an outage.
                if request == ScenarioRequest::Leave {
                    self.temporary = None;
                }
                self.session.scenarios.iter_mut().for_each(|player| player.request(request));
            }
            Cmd::Copy(text) => self.renderer.order(RendererMessage::Copy(self.clipboard, text)),
            Cmd::Edit(text) => self.edit(&text),
            Cmd::SaveColumns(topic, choice) => {
                if let Some(file) = &self.columns_file
                    && let Err(error) = column_store::save(file, topic, choice)
                {
                    self.model.show_notice(format!("cannot save the columns in {}: {error}", file.display()));
                }
            }
            Cmd::Export(format) => self.export(format),
            Cmd::ListContexts => self.with_contexts(|contexts| TaskResult::Listed(contexts.list())),
            Cmd::ConnectTo(name) => self.with_contexts(move |contexts| {
                let access = contexts.connect(&name).map(Box::new);
                TaskResult::Connected(name, access)
            }),
            Cmd::Suspend => self.suspend(),
            Cmd::Quit => {}
        }
    }

    /// Gives the terminal to the user's editor. The cluster is still observed meanwhile.
    fn edit(&mut self, text: &str) {
        self.renderer.leave();
        match ExternalEditor::start(&self.editor_command, text) {
            Ok(editor) => self.editor = Some(editor),
            Err(error) => {
                let wanted = self.end_edit(Err(format!("cannot start the editor: {error}")));
                wanted.into_iter().for_each(|cmd| self.carry_out(cmd));
            }
        }
    }

    fn end_edit(&mut self, text: Result<String, String>) -> Vec<Cmd> {
        self.editor = None;
        let mut wanted = self.take_terminal_back();
        wanted.extend(self.take(Msg::Edited(text)));
        let _ = self.resume_input.send(());
        wanted
    }

    /// Runs a task in its own thread, which does not delay the end of the program.
    fn with_contexts(&self, task: impl FnOnce(&dyn Contexts) -> TaskResult + Send + 'static) {
        // The core does not ask for contexts in a replay.
        let Some(contexts) = self.contexts.clone() else { return };
        let results = self.results.clone();
        std::thread::spawn(move || _ = results.blocking_send(task(&*contexts)));
    }

    fn finish(&mut self, result: TaskResult) -> Vec<Cmd> {
        match result {
            TaskResult::Exported(note) => {
                self.model.revision += 1;
                self.model.notify(note)
            }
            TaskResult::Listed(contexts) => self.take(Msg::Contexts(contexts)),
            TaskResult::Connected(name, access) => {
                let is_awaited = context_switch::awaits(&self.model, &name);
                let failure =
                    is_awaited.then(|| access.and_then(|access| self.switch(*access)).err()).flatten();
                // A command that prints a password may also have written to the terminal.
                self.renderer.order(RendererMessage::Reset { title: title(&self.model) });
                self.model.revision += 1;
                failure.map_or(Vec::new(), |reason| self.take(Msg::ContextFailed(reason)))
            }
        }
    }

    /// Replaces the model and the session by those of another cluster.
    fn switch(&mut self, access: ClusterAccess) -> Result<(), String> {
        let model = context_switch::switched(&self.model, access.settings.clone());
        self.session =
            Session::live(&model, access, self.store.clone()).map_err(|error| error.to_string())?;
        self.model = model;
        Ok(())
    }

    fn export(&self, format: ExportFormat) {
        // The core only asks for formats that the page has.
        let Some((name, text)) = export::file(&self.model, format) else { return };
        let path = self.directory.join(&name);
        let results = self.results.clone();
        let written = export::written(&self.model, format);

        tokio::spawn(async move {
            let note = match write_new(&path, &text).await {
                Ok(()) => format!("{written}: {}", path.display()),
                Err(error) => format!("cannot write {}: {error}", path.display()),
            };
            let _ = results.send(TaskResult::Exported(note)).await;
        });
    }

    /// Restores the terminal and suspends the program, as Ctrl-Z does in a shell. SIGCONT resumes it. Windows cannot.
    fn suspend(&mut self) {
        self.renderer.leave();
        if kr_os::signal::suspend().is_err() {
            self.renderer.order(RendererMessage::Enter);
        }
    }

    fn take_terminal_back(&mut self) -> Vec<Cmd> {
        self.renderer.order(RendererMessage::Enter);
        let (columns, rows) = terminal::size().unwrap_or(self.model.size);
        self.deliver(Origin::Terminal, Msg::Resize { columns, rows })
    }
}

async fn write_new(path: &std::path::Path, text: &str) -> io::Result<()> {
    use tokio::io::AsyncWriteExt;
    let mut file = tokio::fs::OpenOptions::new().write(true).create_new(true).open(path).await?;
    file.write_all(text.as_bytes()).await?;
    file.flush().await
}
