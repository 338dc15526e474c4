//! Parts of a scenario. `scenarios` has the rows.

use kr_client::produce::Acks;
use kr_devcluster::Action;
use kr_monitor::lab::scenario::StepSubject;

use crate::cast::Role;
use crate::observed::Observed;

/// Faults in a row.
#[derive(Clone, Debug)]
pub struct Scenario {
    /// Reason why it never runs on the user's cluster.
    pub temporary_because: Option<&'static str>,
    /// `acks` of each probe that writes to its partition.
    pub probes: &'static [Acks],
    /// Steps. The first begins at once, and each other one when the user asks for it.
    pub steps: Vec<Step>,
}

/// Action, and the event that follows from it. Sentences contain [`Role::placeholder`]s.
#[derive(Clone, Copy, Debug)]
pub struct Step {
    /// Sentence that says what the step does.
    pub instruction: &'static str,
    /// Action.
    pub action: StepAction,
    /// Part of the cluster in which it takes effect.
    pub subject: StepSubject,
    /// Event, as the object of "wait for".
    pub awaited: &'static str,
    /// Returns the caption as soon as the event has been observed.
    pub(crate) caption: fn(&Observed) -> Option<String>,
    /// Sentence about the difference to ZooKeeper mode.
    pub zookeeper: Option<&'static str>,
}

/// Change that a step makes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StepAction {
    /// Stands for the creation of the topic, which precedes the steps.
    Prepare,
    /// Changes nothing. The step continues to watch the effects of the previous action.
    Watch,
    /// Kills, starts, freezes or resumes nodes.
    Process(Action, &'static [Role]),
    /// Sets a config of the topic.
    SetConfig,
    /// Tries to create a second topic. Only on a temporary cluster.
    CreateTopic,
    /// Cuts the links between a node and all others. Only on a temporary cluster.
    CutOff(Role),
    /// Restores all links. Only on a temporary cluster.
    Heal,
    /// Starts a node with empty directories. Only on a temporary cluster.
    ReplaceDisk(Role),
}
