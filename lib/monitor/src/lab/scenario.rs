//! Scenarios of the Lab as the user sees them: their titles, and the progress of the one that is playing.
//!
//! The crate `kr-lab` has their steps and plays them, and `kr-tui` draws them. Recordings do not contain these types.

use std::time::Duration;

use kr_client::produce::Acks;
use kr_wire::ids::NodeId;

use super::report::Report;
use crate::replicated_log::ReplicatedLog;

kr_text::named_enum! {
    /// Scenario, in the order of the list.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
    pub enum ScenarioId {
        /// A topic is created, one stage at a time.
        TopicCreated = "A topic is created",
        /// The leader of a partition is killed, and returns.
        LeaderDies = "A partition leader dies",
        /// The active controller is killed, and returns.
        ControllerDies = "The active controller dies",
        /// The active controller is cut off, and accepts a change.
        ZombieController = "The zombie controller",
        /// Two of three controllers are killed.
        LostMajority = "The quorum loses its majority",
        /// The leader of a partition is cut off while two producers write to it.
        Acks = "acks=1 against acks=all",
        /// The disk of a broker is replaced.
        EmptyDisk = "A broker returns with an empty disk",
        /// The consumer of a partition is killed, and another member of its group takes over.
        ConsumerDies = "A consumer dies",
        /// Segments roll, and retention and compaction remove records.
        LogCleaned = "A log is cleaned",
    }

    /// Returns the title.
    pub fn title;
}

impl ScenarioId {
    /// Returns the question that the scenario answers.
    pub fn question(self) -> &'static str {
        match self {
            Self::TopicCreated => "How do all brokers learn of it?",
            Self::LeaderDies => "Who takes over, and is data lost?",
            Self::ControllerDies => "Why is a standby ready at once?",
            Self::ZombieController => "Can two controllers both commit?",
            Self::LostMajority => "What still works without it?",
            Self::Acks => "Which records survive a failover?",
            Self::EmptyDisk => "How does it get its data back?",
            Self::ConsumerDies => "Where does its successor resume?",
            Self::LogCleaned => "Which records are removed?",
        }
    }
}

/// State of a scenario that is playing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ScenarioProgress {
    /// Name of the temporary cluster on which it plays.
    pub cluster: String,
    /// Addresses of that cluster's brokers, as in `bootstrap.servers`.
    pub bootstrap: String,
    /// All steps.
    pub steps: Vec<StepProgress>,
    /// Index of the last step that has begun.
    pub current: usize,
}

impl ScenarioProgress {
    /// Returns the last step that has begun.
    pub fn current_step(&self) -> &StepProgress {
        &self.steps[self.current]
    }

    /// Returns the step that follows it.
    pub fn next_step(&self) -> Option<&StepProgress> {
        self.steps.get(self.current + 1)
    }
}

/// Step of a scenario.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StepProgress {
    /// Sentence that says what the step does.
    pub instruction: String,
    /// Command line that does the same.
    pub command: String,
    /// Remark that follows the caption where there is room, such as the difference to ZooKeeper mode.
    pub remark: Option<&'static str>,
    /// Progress.
    pub state: StepState,
    /// State of the cluster: now for the current step, at its end for an earlier one, and empty for a later one.
    pub picture: Picture,
}

/// Progress of a step.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StepState {
    /// It has not begun.
    Pending,
    /// Its event has not been observed yet.
    Waiting {
        /// Event, as the object of "wait for".
        awaited: String,
        /// Time since the step began.
        waited: Duration,
        /// True if the event should have come by now.
        is_overdue: bool,
        /// Error that keeps the cluster from being observed.
        hindrance: Option<String>,
    },
    /// Its action has failed with this error.
    Failed(String),
    /// Its event was observed. The caption describes it.
    Done(String),
}

/// Observed state of a scenario's cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Picture {
    /// Causes of what happens next, or has just happened. They stand above the panes.
    pub cues: Vec<Cue>,
    /// Panes, the most important one first. A small screen leaves out the last ones.
    pub panes: Vec<PicturePane>,
    /// Producers that write all the time.
    pub probes: Vec<ProbeView>,
}

/// Line about a timer or an election.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cue {
    /// Node or consumer, such as `controller 101`.
    pub subject: String,
    /// Its state, up to the gauge: `active in epoch 1; resigns in`.
    pub text: String,
    /// Quantity that follows the text.
    pub gauge: Option<Gauge>,
}

/// Quantity of a [`Cue`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Gauge {
    /// Timer that runs out.
    Timer {
        /// Time until it does.
        left: Duration,
        /// Its whole length.
        length: Duration,
    },
    /// Each voter with true if it has granted its vote.
    Votes(Vec<(NodeId, bool)>),
}

/// Part of a [`Picture`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PicturePane {
    /// The replicas of a log.
    Log(ReplicatedLog),
    /// Records, segments or other facts.
    Table(FactTable),
}

/// Producer with a consumer that checks its records.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProbeView {
    /// `acks`.
    pub acks: Acks,
    /// True if the scenario has stopped the producer, so that its silence is no outage.
    pub is_stopped: bool,
    /// Latest report.
    pub report: Report,
}

/// Table of ASCII text.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FactTable {
    /// Title.
    pub title: String,
    /// Headings of the columns. A row may have more cells, or fewer.
    pub headings: Vec<&'static str>,
    /// Rows. A small screen leaves out the first ones.
    pub rows: Vec<Vec<(String, Emphasis)>>,
}

/// Meaning of a cell. Its text is clear without it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Emphasis {
    /// Ordinary.
    Plain,
    /// Safe or complete.
    Good,
    /// Not safe yet.
    Pending,
    /// Refused, diverged or lost.
    Bad,
    /// Removed as intended, or of little interest.
    Faded,
}
