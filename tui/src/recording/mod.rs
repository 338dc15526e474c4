//! Recordings contain all messages to the core in order, so that the screen of any moment can be restored.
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
pub mod keep;
pub mod reader;
pub mod recorder;
pub mod stored;

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::act::{ChangeRequest, Fault};
use crate::event::Event;
use crate::model::Settings;
use crate::model::cluster_state::{ClusterState, GroupAnalysis};
use crate::model::diagnosis::Diagnosis;
use crate::model::lab::{Lab, Node};
use crate::model::topic_summary::TopicEntry;
use crate::msg::{Key, Mouse, Msg, PastState};
use crate::probe::report::Report;
use crate::requests::{Failure, TrafficSummary};
use crate::snapshot::{Observation, ObservedValue, Time, TopicColumns, Topics};
use crate::stored_as::{ErrFirst, is_known_key};

pub use buffer::{Frame, FrameKind, RecordingBuffer};
pub use file::read;
pub use keep::RecordingStore;
pub use reader::RecordingReader;
pub use recorder::Recorder;
pub use stored::RecordingError;

use kr_wire::ids::NodeId;
use serde::{Deserialize, Serialize};
use serde_with::As;

/// State of the screen at a moment, without the user's actions.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ScreenState {
    /// Settings from the start of the screen.
    pub settings: Settings,
    /// Columns and rows of the screen.
    pub size: (u16, u16),
    /// Cluster. Its totals must be computed with [`ClusterState::settle`].
    pub cluster_state: ClusterState,
}

impl ScreenState {
    /// Derives the values that a recording does not store.
    fn restore(&mut self) {
        self.settings.has_lab = self.settings.is_dev;
        self.cluster_state.rebuild_event_groups();
    }

    /// Applies a message.
    pub fn fold(&mut self, msg: Msg) {
        match msg {
            Msg::Tick(now) => self.cluster_state.tick(now),
            Msg::Observed(seen) => self.cluster_state.observe(seen),
            Msg::Events(events) => self.cluster_state.apply_events(events),
            Msg::Failed(failure) => self.cluster_state.fail(failure),
            Msg::Traffic(traffic) => {
                self.cluster_state.record_traffic(TrafficSummary { calls: Vec::new(), ..traffic })
            }
            Msg::Resize { columns, rows } => self.size = (columns, rows),
            Msg::FaultInjected(at, change) => self.cluster_state.inject_fault(at, &change),
            Msg::Nodes(at, nodes) => self.cluster_state.lab.observe(at, nodes),
            Msg::Probe(report) => self.cluster_state.lab.probe = Some(*report),
            _ => {}
        }
    }
}

/// Entry of a recording. Variants without a comment store the [`Msg`] of the same name.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum RecordedEntry {
    /// Complete state; the first entry after an interruption.
    Base(Box<ScreenState>),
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
}

impl RecordedEntry {
    /// Converts a message to its recorded form; `None` if it is not recorded.
    fn of(msg: &Msg, cluster: &ClusterState) -> Option<Self> {
        Some(match msg {
            Msg::Observed(Observation::Topics(seen)) if seen.value.is_complete => {
                let topics = changed(&cluster.topics, &seen.value);
                Self::AllTopics(ObservedValue::new(topics, seen.as_of, seen.source))
            }
            Msg::Observed(seen) => Self::Observed(seen.clone()),
            Msg::Events(events) => Self::Events(events.clone()),
            Msg::Failed(failure) => Self::Failed(failure.clone()),
            Msg::Key(key) if !is_known_key(key.code) => return None,
            Msg::Key(key) => Self::Key(*key),
            Msg::Resize { columns, rows } => Self::Resize { columns: *columns, rows: *rows },
            Msg::Tick(time) => Self::Tick(*time),
            Msg::Traffic(traffic) => Self::Traffic(traffic.clone()),
            Msg::Mouse(mouse) => Self::Mouse(*mouse),
            Msg::Paste(text) => Self::Paste(text.clone()),
            Msg::Past(past) => Self::Past(past.clone()),
            Msg::FaultInjected(time, ChangeRequest::Lab(fault, node)) => {
                Self::FaultInjected(*time, *fault, *node)
            }
            Msg::Nodes(time, nodes) => Self::Nodes(*time, nodes.clone()),
            Msg::Probe(report) => Self::Probe(report.clone()),
            // The effects of commands are recorded as events. The content of topics must not be stored.
            Msg::CommandEnded(..) | Msg::FaultInjected(..) | Msg::Records(_) => return None,
            Msg::Unrecorded(..) => return None,
            Msg::Stop | Msg::Shown(_) | Msg::Recording(_) => return None,
            Msg::Contexts(_) | Msg::ContextFailed(_) => return None,
        })
    }

    /// Converts the entry back to a message, given the state before it. `None` for a base and its additions, which are
    /// not messages.
    fn into_msg(self, cluster: &ClusterState) -> Option<Msg> {
        Some(match self {
            Self::Base(_) | Self::Lab(_) | Self::Diagnosis(_) | Self::GroupAnalyses(_) => return None,
            Self::AllTopics(seen) => {
                let topics = all_topics(&cluster.topics, seen.value);
                Msg::Observed(Observation::Topics(ObservedValue::new(topics, seen.as_of, seen.source)))
            }
            Self::Observed(seen) => Msg::Observed(seen),
            Self::Events(events) => Msg::Events(events),
            Self::Failed(failure) => Msg::Failed(failure),
            Self::Key(key) => Msg::Key(key),
            Self::Resize { columns, rows } => Msg::Resize { columns, rows },
            Self::Tick(time) => Msg::Tick(time),
            Self::Traffic(traffic) => Msg::Traffic(traffic),
            Self::Mouse(mouse) => Msg::Mouse(mouse),
            Self::Paste(text) => Msg::Paste(text),
            Self::Past(past) => Msg::Past(past),
            Self::FaultInjected(time, fault, node) => {
                Msg::FaultInjected(time, ChangeRequest::Lab(fault, node))
            }
            Self::Nodes(time, nodes) => Msg::Nodes(time, nodes),
            Self::Probe(report) => Msg::Probe(report),
        })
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
