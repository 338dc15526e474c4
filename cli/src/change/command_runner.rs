//! Runs the changes of `kr tui` as commands in this process, with their questions, safety rules and journal.
//!
//! A dry run returns its review as a value, and each command its errors and other messages.
//!
//! The user has confirmed the change in the terminal UI before. Yes/no questions are therefore answered with yes, and
//! questions for a name with the typed text. If another name is required, it is returned to the terminal UI. The command
//! keeps the plan and the offsets of its dry run, and stops if it would do anything else that the dry run has not shown.

use std::ffi::OsString;
use std::io::{self, Cursor};
use std::sync::{Arc, Mutex, PoisonError};

use kr_client::Options;
use kr_connect::Connect;
use kr_devcluster::{ActiveFault, ClusterDir, NodeView, Remote};
use kr_monitor::lab::scenario::{ScenarioId, ScenarioProgress};
use kr_monitor::lab::{Fault, Node};
use kr_monitor::poller::Adviser;
use kr_records::schemas::{ConfiguredRegistry, RecordSchemas};
use kr_text::message::{Level, Message};
use kr_text::zone;
use kr_tui::app::command_runner::MigrationFeed;
use kr_tui::change::{ChangeReview, Command, CommandInput, CommandResult};
use kr_wire::ids::NodeId;
use tokio::runtime::Runtime;
use tokio::sync::mpsc;

use super::written_record;
use crate::args::GlobalArgs;
use crate::config::Config;
use crate::context::Context;
use crate::context::dev_clusters;
use crate::context::program::Program;
use crate::context::review_dialog::{Preview, ReviewDialog};
use crate::error::Exit;
use crate::process::ask::AnswerSource;
use crate::process::environment::Environment;
use crate::process::io::{CapturedOutput, Io, Screen};

/// Runs commands against the cluster of the terminal UI.
pub struct CommandRunner {
    /// Program that runs the commands.
    pub program: Program,
    /// Global options with which the terminal UI was started.
    pub global: GlobalArgs,
    /// Configuration of the commands; read-only if the screen is.
    pub config: Config,
    /// Environment variables and directories.
    pub environment: Environment,
    /// Connection options, with secrets.
    pub client: Options,
    /// Schema registry, with secrets.
    pub registry: ConfiguredRegistry,
    /// Workers of Kafka Connect.
    pub connect: Option<Connect>,
    /// Source of the status of a migration.
    pub migration: Option<MigrationFeed>,
    /// Source of the hints for a failed connection.
    pub adviser: Adviser,
    /// The cluster, if it is one of `kr dev`.
    pub dev_cluster: Option<ClusterDir>,
    /// Latest dry run. Only one dialog is open at a time.
    pub latest_preview: Mutex<Arc<Preview>>,
}

impl kr_tui::app::command_runner::CommandRunner for CommandRunner {
    fn run(&self, command: &Command, typed: &str) -> CommandResult {
        if dry_run_position(&command.words).is_none() {
            return self.execute(command, typed, None);
        }

        let dialog = Arc::new(ReviewDialog { subject: command.subject.clone(), ..ReviewDialog::default() });
        let mut result = self.execute(command, typed, Some(&dialog));
        result.review = dialog.review.get().cloned().map(|review| {
            Box::new(ChangeReview {
                messages: result.messages.clone(),
                table: result.output.clone(),
                ..review
            })
        });
        result
    }

    fn nodes(&self) -> Result<Vec<Node>, String> {
        let supervisor = Remote::new(self.dev_cluster()?.control_socket());
        let status = new_runtime()?.block_on(supervisor.status()).map_err(|error| error.to_string())?;
        Ok(status.nodes.iter().map(|view| node(view, &status.faults)).collect())
    }

    fn play(
        &self,
        scenario: ScenarioId,
        next_step: mpsc::Receiver<()>,
        report: &dyn Fn(ScenarioProgress),
    ) -> Result<(), String> {
        let scenario = kr_lab::scenario(scenario);
        let mut context = self.context(Io::behind_screen());
        let root = match &self.dev_cluster {
            Some(cluster) => cluster.root().to_owned(),
            None => dev_clusters::root(&context).map_err(|error| error.message)?,
        };
        new_runtime()?.block_on(async {
            // The cluster of a killed process is still on the disk. It does not keep this one from starting.
            let _ = dev_clusters::remove_leftovers(&mut context).await;
            kr_lab::play(&scenario, &root, next_step, report).await.map_err(|error| error.to_string())
        })
    }

    fn schemas(&self, topic: &str) -> RecordSchemas {
        RecordSchemas { registry: self.registry.clone(), format: self.config.topic_formats.of(topic) }
    }

    fn connect(&self) -> Option<Connect> {
        self.connect.clone()
    }

    fn migration(&self) -> Option<MigrationFeed> {
        self.migration.clone()
    }

    fn adviser(&self) -> Adviser {
        self.adviser.clone()
    }
}

impl CommandRunner {
    fn dev_cluster(&self) -> Result<&ClusterDir, String> {
        self.dev_cluster.as_ref().ok_or_else(|| "not a cluster of `kr dev`".to_owned())
    }

    /// Runs a command, after the one that produces its input. `dialog` receives the review of a dry run.
    fn execute(&self, command: &Command, typed: &str, dialog: Option<&Arc<ReviewDialog>>) -> CommandResult {
        let preview = self.preview_of(command);
        let run_words = |words: &[String], input: Vec<u8>, preview: Option<&Arc<Preview>>| {
            let line = std::iter::once("kr").chain(words.iter().map(String::as_str)).map(OsString::from);
            self.captured(preview, input, typed, dialog, &|context| {
                (self.program.run_line)(line.clone().collect(), context)
            })
        };

        match &command.input {
            CommandInput::Nothing => run_words(&command.words, Vec::new(), preview.as_ref()),
            CommandInput::Record(write) => {
                self.captured(preview.as_ref(), Vec::new(), typed, dialog, &|context| {
                    written_record::run(write, dialog.is_some(), context)
                })
            }
            CommandInput::Of(words) => {
                if let Some(plan) = preview.as_ref().and_then(|preview| preview.plan.get()) {
                    return run_words(&command.words, plan.clone().into_bytes(), preview.as_ref());
                }

                let first = run_words(words, Vec::new(), None);
                if first.code != 0 || first.output.trim().is_empty() {
                    // Without a plan there is nothing to execute.
                    return CommandResult { code: first.code.max(1), ..first };
                }
                if let Some(preview) = &preview {
                    preview.plan.get_or_init(|| first.output.clone());
                }
                let ran = run_words(&command.words, first.output.into_bytes(), preview.as_ref());
                CommandResult { messages: [first.messages, ran.messages].concat(), ..ran }
            }
        }
    }

    /// Calls `run` with the context for a command, and collects its output.
    fn captured(
        &self,
        preview: Option<&Arc<Preview>>,
        input: Vec<u8>,
        typed: &str,
        dialog: Option<&Arc<ReviewDialog>>,
        run: &dyn Fn(&mut Context) -> Exit,
    ) -> CommandResult {
        let stdout = CapturedOutput::default();
        let stderr = CapturedOutput::default();
        let wanted = RequestedConfirmation::default();
        let io = Io {
            stdin: Some(Box::new(Cursor::new(input))),
            stdout: Box::new(stdout.clone()),
            stderr: Box::new(stderr.clone()),
            ask: Box::new(GivenConfirmation { typed: typed.to_owned(), wanted: wanted.clone() }),
            // The user can be asked, so commands should behave as in a terminal.
            stdin_is_terminal: true,
            stdout_is_terminal: true,
            stderr_is_terminal: true,
            measure: dialog_size,
        };

        // The time zone is set per thread, and this is not the thread of the terminal UI.
        let _zone = zone::choose(self.global.utc);
        let mut context = self.context(io);
        context.change.preview = preview.cloned();
        context.change.dialog = dialog.cloned();
        context.ui.collected = Some(Vec::new());
        let code = run(&mut context).0;

        // Progress and the warnings of other tasks still go to standard error.
        let mut messages: Vec<Message> =
            stderr.text().lines().map(|line| Level::Statement.message(line)).collect();
        messages.extend(context.ui.collected.take().unwrap_or_default());
        let wanted = wanted.lock().unwrap_or_else(PoisonError::into_inner).take();
        CommandResult { code, output: stdout.text(), messages, wanted, review: None }
    }

    /// Returns a new preview for a dry run, and the same one for the change that follows it.
    fn preview_of(&self, command: &Command) -> Option<Arc<Preview>> {
        let mut latest = self.latest_preview.lock().unwrap_or_else(PoisonError::into_inner);
        let mut command = command.clone();
        if let Some(index) = dry_run_position(&command.words) {
            command.words.remove(index);
            *latest = Arc::new(Preview { command: command.clone(), ..Preview::default() });
        }
        (latest.command == command).then(|| Arc::clone(&latest))
    }

    fn context(&self, io: Io) -> Context {
        let global = GlobalArgs { no_color: true, quiet: false, verbose: 0, ..self.global.clone() };
        let mut context =
            Context::new(self.program, global, self.current_config(), self.environment.clone(), io);
        context.connections.known_options = Some(self.client.clone());
        context
    }

    /// Returns the configuration with the safety rules that its context has got since it was opened.
    fn current_config(&self) -> Config {
        let mut config = self.config.clone();
        // While the file is invalid, the known rules apply.
        if let Ok(saved) = self.config.reload(&self.global, &self.environment)
            && let Some(entry) = self.config.context_name().and_then(|name| saved.store.contexts.get(name))
        {
            config.safety.add(&entry.safety);
        }
        config
    }
}

/// Returns a runtime for a thread of the terminal UI. The error is a message for the user.
pub fn new_runtime() -> Result<Runtime, String> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    runtime.map_err(|error| format!("cannot start the runtime: {error}"))
}

fn dry_run_position(words: &[String]) -> Option<usize> {
    words.iter().take_while(|word| *word != "--").position(|word| word == "--dry-run")
}

fn node(view: &NodeView, faults: &[ActiveFault]) -> Node {
    let has = |fault: &Fault| {
        faults.iter().any(|active| active.fault == fault.verb() && active.nodes.contains(&view.id))
    };
    Node {
        id: NodeId(view.id),
        roles: view.roles.as_str().into(),
        state: view.state.as_str().into(),
        quorum: view.quorum.as_deref().map(Arc::from),
        is_fenced: view.fenced,
        leads: view.leading.and_then(|count| i64::try_from(count).ok()),
        cut_off: view.cut_off.iter().copied().map(NodeId).collect(),
        defect: [Fault::FailDisk, Fault::FillDisk, Fault::Slow].into_iter().find(has),
    }
}

/// Returns the room for the output in the window of the terminal UI, without its frame.
fn dialog_size() -> Option<Screen> {
    let (rows, columns) = console::Term::stdout().size_checked()?;
    Some(Screen { rows, columns: columns.saturating_sub(8).clamp(40, 116) })
}

/// Name that the command has asked for, if the user has typed another one.
type RequestedConfirmation = Arc<Mutex<Option<String>>>;

/// Answers with the confirmation that the user gave in the terminal UI.
struct GivenConfirmation {
    typed: String,
    wanted: RequestedConfirmation,
}

impl AnswerSource for GivenConfirmation {
    fn agree(&mut self, _: &str) -> io::Result<bool> {
        Ok(true)
    }

    fn confirm_name(&mut self, name: &str) -> io::Result<bool> {
        let is_confirmed = self.typed.trim() == name;
        if !is_confirmed {
            *self.wanted.lock().unwrap_or_else(PoisonError::into_inner) = Some(name.to_owned());
        }
        Ok(is_confirmed)
    }

    fn secret(&mut self, _: &str) -> io::Result<String> {
        Err(io::Error::new(io::ErrorKind::Unsupported, "cannot ask for a password here"))
    }

    fn edit(&mut self, _: &str, _: &str) -> io::Result<Option<String>> {
        Err(io::Error::new(io::ErrorKind::Unsupported, "cannot open an editor here"))
    }
}
