//! Recordings contain the updates of a cluster and the input of the user in order, so that the state of any moment can
//! be restored. The screen gives the input its meaning; here it is only stored ([`input`]).
//!
//! [`buffer`] stores the messages compressed in memory, and [`reader`] reads them. [`file`] stores the same frames in a
//! `.krs` file, and [`keep`] manages the directory of these files. [`recorder`] is the thread that records, finds
//! moments and plays. [`stored`] serializes single values. Only the recorder reads a clock.
//!
//! ```text
//!  buffer:  | base entry entry ... | entry entry ... | ... | base entry ... | ...       each part is a frame
//!           ^ complete state at this moment: reading can start here
//!  file:  "KRS" version, then for each frame: length (u32), CRC-32C (u32), its bytes
//!  frame: kind (u8), first and last time (i64, ms since 1970), number of earlier events (u64), a part of a zstd stream
//!         that started at the last base and was flushed after the frame
//!  entry: time since the previous entry (ms), type (u8), value
//! ```
//!
//! The log of requests, the dialogs for changes, records and the text of searches for them are not recorded.

pub mod buffer;
pub mod file;
pub mod input;
pub mod keep;
pub mod playback;
pub mod reader;
pub mod recorder;
pub mod stored;

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::cluster_update::{ClusterUpdate, PastState};
use crate::event::Event;
use crate::lab::report::Report;
use crate::lab::{Fault, Lab, Node};
use crate::requests::{Failure, TrafficSummary};
use crate::snapshot::external::{External, ExternalObservation};
use crate::snapshot::{Observation, ObservedValue, Time, TopicColumns, Topics};
use crate::state::diagnosis::{Diagnosis, Watched};
use crate::state::last_answer::LastAnswers;
use crate::state::migration::MigrationState;
use crate::state::topic_summary::TopicEntry;
use crate::state::{ClusterState, GroupAnalysis};
use crate::stored_as::ErrFirst;
use input::{Key, Mouse};

pub use buffer::{Frame, FrameKind, RecordingBuffer};
pub use file::read;
pub use keep::RecordingStore;
pub use reader::RecordingReader;
pub use recorder::Recorder;
pub use stored::RecordingError;

use kr_wire::ids::NodeId;
use serde::{Deserialize, Serialize};
use serde_with::As;

/// Settings of the recorded cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordedSettings {
    /// Displayed name of the cluster: its context or address.
    pub cluster: String,
    /// True if it is a development cluster.
    pub is_dev: bool,
    /// True if changes are not allowed.
    pub is_read_only: bool,
    /// Options that select the same cluster in `kr` commands, such as `-b 127.0.0.1:9092`. May be empty.
    pub cli_options: String,
}

/// State at a moment of a recording, without the effects of keys.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordedState {
    /// Settings from the start of the recording.
    pub settings: RecordedSettings,
    /// Columns and rows of the screen.
    pub size: (u16, u16),
    /// Cluster. Its totals must be computed with [`ClusterState::settle`].
    pub cluster_state: ClusterState,
}

impl RecordedState {
    /// Applies a message.
    pub fn fold(&mut self, msg: RecordedMessage) {
        match msg {
            RecordedMessage::Tick(now) => self.cluster_state.tick(now),
            RecordedMessage::Cluster(update) => self.apply(update),
            RecordedMessage::Resize { columns, rows } => self.size = (columns, rows),
            RecordedMessage::Key(_) | RecordedMessage::Mouse(_) | RecordedMessage::Paste(_) => {}
        }
    }

    fn apply(&mut self, update: ClusterUpdate) {
        let cluster = &mut self.cluster_state;
        match update {
            ClusterUpdate::Observed(seen) => cluster.observe(seen),
            ClusterUpdate::Events(events) => cluster.apply_events(events),
            ClusterUpdate::Failed(failure) => cluster.fail(failure),
            ClusterUpdate::Traffic(traffic) => {
                cluster.record_traffic(TrafficSummary { calls: Vec::new(), ..traffic })
            }
            ClusterUpdate::FaultInjected(at, fault, node) => cluster.inject_fault(at, fault, node),
            ClusterUpdate::Nodes(at, nodes) => cluster.lab.observe(at, nodes),
            ClusterUpdate::Probe(report) => cluster.lab.probe = Some(*report),
            ClusterUpdate::External(seen) => cluster.observe_external(seen),
            ClusterUpdate::Past(_) | ClusterUpdate::Unrecorded(..) => {}
        }
    }
}

/// Message that is written to a recording or read from one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RecordedMessage {
    /// Current time, about once a second.
    Tick(Time),
    /// New information about the cluster.
    Cluster(ClusterUpdate),
    /// A key was pressed.
    Key(Key),
    /// A mouse button was pressed, or the wheel was turned.
    Mouse(Mouse),
    /// Text was pasted.
    Paste(String),
    /// The size of the screen changed.
    Resize {
        /// Columns.
        columns: u16,
        /// Rows.
        rows: u16,
    },
}

/// Entry of a recording. Variants without a comment store the [`RecordedMessage`] or [`ClusterUpdate`] of the same
/// name.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum RecordedEntry {
    /// Complete state; the first entry after an interruption.
    Base(Box<RecordedState>),
    Observed(Observation),
    /// Observation of all topics. Only the changed ones are stored.
    AllTopics(ObservedValue<Topics>),
    Events(Vec<Event>),
    Failed(Failure),
    Key(Key),
    Resize {
        columns: u16,
        rows: u16,
    },
    Tick(Time),
    Traffic(TrafficSummary),
    Mouse(Mouse),
    Paste(String),
    Past(Vec<PastState>),
    /// State of the Lab; follows a base frame if it is not empty.
    Lab(Box<Lab>),
    FaultInjected(Time, Fault, Option<NodeId>),
    Nodes(Time, #[serde(with = "As::<ErrFirst>")] Result<Vec<Node>, Arc<str>>),
    Probe(Box<Report>),
    /// Results of the searches; follows a base frame if it is not empty.
    Diagnosis(Box<Diagnosis>),
    /// Reports about groups by their ids; follows a base frame if there are any.
    GroupAnalyses(Vec<(Arc<str>, GroupAnalysis)>),
    /// Summaries of groups and answers of nodes; follows a base frame if there are any.
    Watched(Watched),
    /// State of a migration; follows a base frame if it is not empty.
    Migration(Box<MigrationState>),
    /// Another entry as JSON ([`stored::write_entry`]).
    Json(String),
    /// External inputs of the diagnosis; follows every base frame since release 0.9.
    ExternalState(Box<External>),
    External(ExternalObservation),
    /// Last answers of brokers; follows a base frame if there are any.
    LastAnswers(LastAnswers),
}

impl RecordedEntry {
    /// Converts a message to its stored form; `None` if it is not recorded.
    fn of(msg: &RecordedMessage, cluster: &ClusterState) -> Option<Self> {
        Some(match msg {
            RecordedMessage::Tick(time) => Self::Tick(*time),
            RecordedMessage::Cluster(update) => return Self::of_update(update, cluster),
            RecordedMessage::Key(key) => Self::Key(*key),
            RecordedMessage::Mouse(mouse) => Self::Mouse(*mouse),
            RecordedMessage::Paste(text) => Self::Paste(text.clone()),
            RecordedMessage::Resize { columns, rows } => Self::Resize { columns: *columns, rows: *rows },
        })
    }

    fn of_update(update: &ClusterUpdate, cluster: &ClusterState) -> Option<Self> {
        Some(match update {
            ClusterUpdate::Observed(Observation::Topics(seen)) if seen.value.is_complete => {
                let topics = changed(&cluster.topics, &seen.value);
                Self::AllTopics(ObservedValue::new(topics, seen.as_of, seen.source))
            }
            ClusterUpdate::Observed(seen) => Self::Observed(seen.clone()),
            ClusterUpdate::Events(events) => Self::Events(events.clone()),
            ClusterUpdate::Failed(failure) => Self::Failed(failure.clone()),
            ClusterUpdate::Traffic(traffic) => Self::Traffic(traffic.clone()),
            ClusterUpdate::Past(past) => Self::Past(past.clone()),
            ClusterUpdate::FaultInjected(time, fault, node) => Self::FaultInjected(*time, *fault, *node),
            ClusterUpdate::Nodes(time, nodes) => Self::Nodes(*time, nodes.clone()),
            ClusterUpdate::Probe(report) => Self::Probe(report.clone()),
            ClusterUpdate::External(seen) => Self::External(seen.clone()),
            ClusterUpdate::Unrecorded(..) => return None,
        })
    }

    /// Converts the entry back to a message, given the state before it. `None` for a base and its additions, which are
    /// not messages.
    fn into_msg(self, cluster: &ClusterState) -> Option<RecordedMessage> {
        let update = match self {
            Self::Base(_)
            | Self::Lab(_)
            | Self::Diagnosis(_)
            | Self::GroupAnalyses(_)
            | Self::Watched(_)
            | Self::LastAnswers(_)
            | Self::Migration(_)
            | Self::Json(_)
            | Self::ExternalState(_) => {
                return None;
            }
            Self::Tick(time) => return Some(RecordedMessage::Tick(time)),
            Self::Key(key) => return Some(RecordedMessage::Key(key)),
            Self::Mouse(mouse) => return Some(RecordedMessage::Mouse(mouse)),
            Self::Paste(text) => return Some(RecordedMessage::Paste(text)),
            Self::Resize { columns, rows } => return Some(RecordedMessage::Resize { columns, rows }),
            Self::AllTopics(seen) => {
                let topics = all_topics(&cluster.topics, seen.value);
                ClusterUpdate::Observed(Observation::Topics(ObservedValue::new(
                    topics,
                    seen.as_of,
                    seen.source,
                )))
            }
            Self::Observed(seen) => ClusterUpdate::Observed(seen),
            Self::Events(events) => ClusterUpdate::Events(events),
            Self::Failed(failure) => ClusterUpdate::Failed(failure),
            Self::Traffic(traffic) => ClusterUpdate::Traffic(traffic),
            Self::Past(past) => ClusterUpdate::Past(past),
            Self::FaultInjected(time, fault, node) => ClusterUpdate::FaultInjected(time, fault, node),
            Self::Nodes(time, nodes) => ClusterUpdate::Nodes(time, nodes),
            Self::External(seen) => ClusterUpdate::External(seen),
            Self::Probe(report) => ClusterUpdate::Probe(report),
        };
        Some(RecordedMessage::Cluster(update))
    }
}

fn find<'a>(known: &'a [TopicEntry], name: &str) -> Option<&'a Arc<TopicColumns>> {
    let index = known.binary_search_by(|entry| (*entry.columns.name).cmp(name)).ok()?;
    Some(&known[index].columns)
}

/// Returns only the topics that changed, and those that were deleted.
fn changed(known: &[TopicEntry], seen: &Topics) -> Topics {
    let mut is_known = 0;
    let mut topics = Vec::new();
    for (index, topic) in seen.topics.iter().enumerate() {
        let same = known.get(index).map(|entry| &entry.columns).filter(|known| Arc::ptr_eq(known, topic));
        let before = same.or_else(|| find(known, &topic.name));
        is_known += usize::from(before.is_some());
        if before.is_none_or(|before| !Arc::ptr_eq(before, topic) && before != topic) {
            topics.push(Arc::clone(topic));
        }
    }
    let mut gone = Vec::new();
    if is_known < known.len() {
        let left: BTreeSet<&str> = seen.topics.iter().map(|topic| &*topic.name).collect();
        let names = known.iter().map(|entry| &entry.columns.name);
        gone = names.filter(|name| !left.contains(&***name)).cloned().collect();
    }
    Topics { is_complete: true, topics, gone }
}

/// Returns all topics in the order of their names.
fn all_topics(known: &[TopicEntry], changed: Topics) -> Topics {
    let known = known.iter().map(|entry| &entry.columns);
    if changed.topics.is_empty() && changed.gone.is_empty() {
        return Topics { is_complete: true, topics: known.cloned().collect(), gone: Vec::new() };
    }
    let others = changed.topics.iter().map(|topic| &topic.name).chain(&changed.gone);
    let others: BTreeSet<Arc<str>> = others.cloned().collect();
    let mut topics: Vec<_> = known.filter(|topic| !others.contains(&topic.name)).cloned().collect();
    topics.extend(changed.topics);
    topics.sort_by(|a, b| a.name.cmp(&b.name));
    Topics { is_complete: true, topics, gone: Vec::new() }
}

/// Entry with its time.
type TimedEntry = (Time, RecordedEntry);
