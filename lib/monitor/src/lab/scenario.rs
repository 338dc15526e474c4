//! Scenarios of the Lab as the user sees them: their titles, and the progress of the one that is playing.
//!
//! The crate `kr-lab` has their steps and plays them, and `kr-tui` draws them. Recordings do not contain these types.

use std::time::Duration;

use kr_client::produce::Acks;
use kr_wire::ids::{BrokerEpoch, LeaderEpoch, NodeId};

use super::report::Report;

kr_text::named_enum! {
    /// Scenario, in the order of the list.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
    pub enum ScenarioId {
        /// The leader of a partition is killed, and returns.
        LeaderDies = "A partition leader dies",
        /// The active controller is killed, and returns.
        ControllerDies = "The active controller dies",
        /// The active controller is frozen, and wakes after an election.
        ZombieController = "The zombie controller",
        /// Two of three controllers are killed.
        LostMajority = "The quorum loses its majority",
        /// The leader of a partition is cut off while two producers write to it.
        Acks = "acks=1 against acks=all",
        /// The disk of a broker is replaced.
        EmptyDisk = "A broker returns with an empty disk",
    }

    /// Returns the title.
    pub fn title;
}

impl ScenarioId {
    /// Returns the question that the scenario answers.
    pub fn question(self) -> &'static str {
        match self {
            Self::LeaderDies => "Who takes over, and is data lost?",
            Self::ControllerDies => "Why is the failover so fast?",
            Self::ZombieController => "Can two controllers both commit?",
            Self::LostMajority => "What still works without it?",
            Self::Acks => "Which records survive a failover?",
            Self::EmptyDisk => "How does it get its data back?",
        }
    }
}

/// State of a scenario that is playing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ScenarioProgress {
    /// Name of the development cluster on which it runs.
    pub cluster: String,
    /// Reason why that is a temporary cluster, and not the user's.
    pub temporary_because: Option<String>,
    /// All steps.
    pub steps: Vec<StepProgress>,
    /// Index of the last step that has begun.
    pub current: usize,
    /// Voters of the quorum.
    pub controllers: Vec<ControllerView>,
    /// Partition of the scenario, once the metadata log has it.
    pub partition: Option<PartitionView>,
    /// Latest report of each probe.
    pub probes: Vec<(Acks, Report)>,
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
    /// Sentence about the difference to ZooKeeper mode, if there is one.
    pub zookeeper: Option<&'static str>,
    /// Part of the cluster in which the step takes effect.
    pub subject: StepSubject,
    /// Progress.
    pub state: StepState,
}

/// Part of the cluster that a step is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StepSubject {
    /// The quorum.
    Controllers,
    /// The replicas of the scenario's partition.
    Partition,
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

/// Voter of the quorum, by its own account.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ControllerView {
    /// `node.id`.
    pub id: NodeId,
    /// Last epoch that it has reported.
    pub epoch: Option<LeaderEpoch>,
    /// States since the start of the scenario, the current one last.
    pub states: Vec<ControllerState>,
}

kr_text::named_enum! {
    /// State of a voter.
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub enum ControllerState {
        /// It leads the quorum.
        Active = "active",
        /// It follows a leader.
        Standby = "standby",
        /// It runs, but knows no leader.
        Electing = "electing",
        /// It is paused.
        Frozen = "frozen",
        /// It does not run.
        Down = "down",
    }

    /// Returns the word for it.
    pub fn word;
}

/// Partition according to the metadata log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PartitionView {
    /// `TOPIC-PARTITION`.
    pub name: String,
    /// Leader, if there is one.
    pub leader: Option<NodeId>,
    /// Leader epoch.
    pub epoch: LeaderEpoch,
    /// Replicas in the order of the assignment.
    pub replicas: Vec<ReplicaView>,
}

/// Replica of the scenario's partition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReplicaView {
    /// Id of its broker.
    pub broker: NodeId,
    /// True if it is in the ISR.
    pub is_in_sync: bool,
    /// Fault of the broker: `down`, `frozen` or `cut off`.
    pub fault: Option<&'static str>,
    /// First and current broker epoch, if the broker has registered again during the scenario.
    pub broker_epochs: Option<(BrokerEpoch, BrokerEpoch)>,
}
