//! Messages between the core, the poller and the terminal: events ([`Msg`]) and requests ([`Cmd`], [`PollerCommand`]).
//!
//! ```text
//!   input thread ──Msg──► core: update(model, msg) ──Cmd──► shell: copy, export, suspend, quit
//!   poller       ──Msg──►                          └─PollerCommand─► poller
//! ```
//!
//! The core never waits: the result of a request arrives later as messages, or as [`Msg::Failed`]. A
//! [`DisplayedContent`] replaces the previous one. Equal [`DataRequest`]s are sent only once while a request is
//! running.

use std::sync::Arc;

pub use crossterm::event::KeyCode;
use kr_client::admin::TopicPartition;
use kr_records::search::SearchRequest;
use kr_wire::ids::NodeId;
use serde::{Deserialize, Serialize};
use serde_with::As;

use crate::act::{ChangeRequest, Command, CommandResult};
use crate::displayed::DisplayedContent;
use crate::event::Event;
use crate::export::format::ExportFormat;
use crate::model::cluster_state::ClusterState;
use crate::model::contexts::ContextSummary;
use crate::model::lab::Node;
use crate::model::playback::{PlaybackPosition, Recording};
use crate::model::records::SearchUpdate;
use crate::model::unrecorded::UnrecordedObservation;
use crate::probe::report::Report;
use crate::requests::{Failure, TrafficSummary};
use crate::snapshot::{Observation, Time};
use crate::stored_as::KeyNumber;

/// Maximum number of characters copied to the clipboard. Many terminals ignore longer texts.
pub const COPY_MAX: usize = 70_000;

/// Event that the core processes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Msg {
    /// A key was pressed.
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
    /// Part of the cluster's state was observed.
    Observed(Observation),
    /// The cluster changed. Events are in the order in which they happened, as far as known.
    Events(Vec<Event>),
    /// A request failed. Data from earlier responses is kept, and its age is shown.
    Failed(Failure),
    /// Recent requests and their cost, about once per second.
    Traffic(TrafficSummary),
    /// Changes before the start; for the recording only, because their events also arrive as [`Msg::Events`].
    Past(Vec<PastState>),
    /// State at a requested time, or the next state of a playing recording.
    Shown(PlaybackState),
    /// The recording of this session started or ended.
    Recording(Recording),
    /// A command ended.
    CommandEnded(RunningCommand, CommandResult),
    /// A fault is being injected into the development cluster, or undone, since this time.
    FaultInjected(Time, ChangeRequest),
    /// State of the nodes, or the reason for a failure.
    Nodes(Time, Result<Vec<Node>, Arc<str>>),
    /// Report of the Lab's probe.
    Probe(Box<Report>),
    /// Report of a search for records.
    Records(SearchUpdate),
    /// Contexts of the configuration, or the reason why it cannot be read.
    Contexts(Result<Vec<ContextSummary>, String>),
    /// The connection to the selected context failed for this reason.
    ContextFailed(String),
    /// Data that recordings do not contain was observed at this time.
    Unrecorded(Time, UnrecordedObservation),
    /// The program should end because of SIGTERM or SIGHUP.
    Stop,
}

/// Pressed key with its modifiers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Key {
    /// Key without modifiers, except that characters include shift.
    #[serde(with = "As::<KeyNumber>")]
    pub code: KeyCode,
    /// True if the control key was pressed.
    pub ctrl: bool,
    /// True if the alt key was pressed.
    pub alt: bool,
}

/// Mouse event. Positions are columns and rows from 0 and may be outside the screen.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Mouse {
    /// Kind of mouse event.
    pub what: MouseAction,
    /// Column.
    pub column: u16,
    /// Row.
    pub row: u16,
}

/// Presses and wheel movements. The terminal handles moves and drags.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum MouseAction {
    /// Press of the left button.
    Press,
    /// Wheel turned away from the user.
    WheelUp,
    /// Wheel turned towards the user.
    WheelDown,
}

/// State of the cluster at a time before the start, from the metadata log.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PastState {
    /// Time.
    pub at: Time,
    /// Changes of the snapshot at this moment.
    pub seen: Vec<Observation>,
    /// Events at this moment.
    pub events: Vec<Event>,
}

/// State of the cluster at a requested time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PlaybackState {
    /// Snapshot, whose clock shows that time.
    pub cluster_state: Arc<ClusterState>,
    /// Requested time; absent while a recording plays.
    pub wanted: Option<PlaybackPosition>,
}

/// Request of the core to the rest of the program.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Cmd {
    /// Sends a request to the poller.
    Poll(PollerCommand),
    /// Copies text to the clipboard (OSC 52).
    Copy(String),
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

/// Request to the recording.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PlaybackRequest {
    /// Shows the state at this time. Playback pauses there.
    Show(PlaybackPosition),
    /// Continues playback from the displayed time.
    Play,
    /// Pauses playback.
    Hold,
    /// Starts or stops the recording of this session.
    Record(bool),
}

/// Request to the poller.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PollerCommand {
    /// Sets the displayed content. It replaces the previous one.
    Focus(DisplayedContent),
    /// Sends a single request soon.
    Ask(DataRequest),
    /// Runs a command.
    Act(RunningCommand),
    /// Starts or stops the probe.
    Probe(bool),
    /// Starts the search for records with this number, and cancels the previous one.
    Search(u64, Box<SearchRequest>),
    /// Cancels the search for records.
    CancelSearch,
}

/// Single request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DataRequest {
    /// All data, because the user asked for a refresh.
    Everything,
    /// Leader epochs of a partition.
    Epochs(TopicPartition),
    /// Connection attempt to a broker.
    Reach(NodeId),
    /// Configs of a topic.
    Config(Arc<str>),
    /// `min.insync.replicas` of topics.
    Minimums(Vec<Arc<str>>),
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
