//! Messages to the core ([`Msg`]) and its requests ([`Cmd`]).
//!
//! ```text
//!   terminal, clock  ──Msg──►                          ┌──Cmd──► event loop: copy, export, suspend, quit
//!   poller, recorder ──Msg──► core: update(model, msg) ┼──Cmd──► poller, recorder
//!   command runner   ──Msg──►                          └──Cmd──► command runner
//! ```
//!
//! The core never waits: the result of a request arrives later as messages.

use std::sync::Arc;

use kr_monitor::cluster_update::ClusterUpdate;
use kr_monitor::poller::PollerCommand;
use kr_monitor::recording::RecordedMessage;
use kr_monitor::recording::input::{Key, Mouse};
use kr_monitor::recording::playback::{PlaybackRequest, RecorderUpdate};
use kr_monitor::snapshot::Time;
use kr_records::search::SearchRequest;

use crate::change::{ChangeRequest, Command, CommandResult};
use crate::model::contexts::ContextSummary;
use crate::model::export_format::ExportFormat;
use crate::model::question::TypedKey;
use crate::model::record_columns::ColumnChoice;
use crate::model::record_window::{LoadRequest, Loaded};
use crate::model::records::SearchUpdate;
use crate::model::scenario::{ScenarioRequest, ScenarioUpdate};

/// Number of bytes that terminals copy to the clipboard. Some ignore longer texts.
pub const TERMINAL_COPY_BYTES: usize = 70_000;

/// Event that the core processes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Msg {
    /// A key arrived from the terminal.
    Typed(TypedKey),
    /// A key of a recording or of `--press` is replayed. It is taken as meant, so the terminal must never send it.
    Key(Key),
    /// A mouse button was pressed, or the wheel was turned.
    Mouse(Mouse),
    /// Text was pasted.
    Paste(String),
    /// The size of the screen changed; zero is valid.
    Resize {
        /// Columns.
        columns: u16,
        /// Rows.
        rows: u16,
    },
    /// Current time, about once a second. The core has no other clock.
    Tick(Time),
    /// New information about the cluster arrived.
    Cluster(ClusterUpdate),
    /// The recorder found a moment, or its file changed.
    Recorder(RecorderUpdate),
    /// A command ended.
    CommandEnded(RunningCommand, CommandResult),
    /// Report of a search for records.
    Records(SearchUpdate),
    /// Answer to the request with this number.
    Loaded(u64, Loaded),
    /// `$EDITOR` has ended with this text, or has failed.
    Edited(Result<String, String>),
    /// Contexts of the configuration, or the reason why it cannot be read.
    Contexts(Result<Vec<ContextSummary>, String>),
    /// The connection to the selected context failed for this reason.
    ContextFailed(String),
    /// A scenario of the Lab has made progress, or has ended.
    Scenario(ScenarioUpdate),
    /// The terminal has reported the colour of its background.
    Background {
        /// True if it is a light colour.
        is_light: bool,
    },
    /// The program should end because of SIGTERM or SIGHUP.
    Stop,
}

impl Msg {
    /// Returns the message for the recorder, or `None` if messages of this kind are not recorded.
    pub fn to_recorded(&self) -> Option<RecordedMessage> {
        Some(match self {
            Self::Key(key) | Self::Typed(TypedKey { key, .. }) => RecordedMessage::Key(*key),
            Self::Mouse(mouse) => RecordedMessage::Mouse(*mouse),
            Self::Paste(text) => RecordedMessage::Paste(text.clone()),
            Self::Resize { columns, rows } => RecordedMessage::Resize { columns: *columns, rows: *rows },
            Self::Tick(now) => RecordedMessage::Tick(*now),
            Self::Cluster(update) => RecordedMessage::Cluster(update.clone()),
            // The effects of commands are recorded as events. The content of topics must not be stored.
            Self::CommandEnded(..) | Self::Records(_) | Self::Loaded(..) | Self::Edited(_) => return None,
            Self::Recorder(_) | Self::Contexts(_) | Self::ContextFailed(_) | Self::Stop => return None,
            Self::Scenario(_) | Self::Background { .. } => return None,
        })
    }
}

impl From<RecordedMessage> for Msg {
    fn from(recorded: RecordedMessage) -> Self {
        match recorded {
            RecordedMessage::Key(key) => Self::Key(key),
            RecordedMessage::Mouse(mouse) => Self::Mouse(mouse),
            RecordedMessage::Paste(text) => Self::Paste(text),
            RecordedMessage::Resize { columns, rows } => Self::Resize { columns, rows },
            RecordedMessage::Tick(now) => Self::Tick(now),
            RecordedMessage::Cluster(update) => Self::Cluster(update),
        }
    }
}

/// Request of the core to the rest of the program.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Cmd {
    /// Sends a request to the poller.
    Poll(PollerCommand),
    /// Sends a request to the command runner.
    Task(TaskCommand),
    /// Sends a request to the player of scenarios.
    Scenario(ScenarioRequest),
    /// Copies text to the clipboard.
    Copy(String),
    /// Opens a text in `$EDITOR`.
    Edit(String),
    /// Stores the columns of a topic for later sessions.
    SaveColumns(Arc<str>, ColumnChoice),
    /// Writes the page to a new file in the working directory.
    Export(ExportFormat),
    /// Sends a request to the recording.
    Playback(PlaybackRequest),
    /// Reads the contexts of the configuration.
    ListContexts,
    /// Connects to a context, and shows its cluster if that succeeds.
    ConnectTo(String),
    /// Suspends the program, as Ctrl-Z does in a shell.
    Suspend,
    /// Quits.
    Quit,
}

/// Request to the command runner.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TaskCommand {
    /// Runs a command.
    Act(RunningCommand),
    /// Starts or stops the probe.
    Probe(bool),
    /// Starts the search for records with this number, and cancels the previous one.
    Search(u64, Box<SearchRequest>),
    /// Cancels the search for records.
    CancelSearch,
    /// Loads the content of the window that waits for this number.
    Load(u64, LoadRequest),
}

/// Command that is being executed, either as a dry run or after the user confirmed it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RunningCommand {
    /// Change to make.
    pub change: ChangeRequest,
    /// Command.
    pub command: Command,
    /// Text typed as confirmation.
    pub typed: String,
    /// True for a dry run.
    pub is_trial: bool,
}
