//! Actions of the steps. `stage` carries them out, and `command_line` has the commands that do the same.

use std::time::Duration;

use kr_devcluster::Action;

use crate::cast::Role;

/// Names and values of configs.
pub(crate) type Configs = &'static [(&'static str, &'static str)];

/// Time for which [`StepAction::TryTopic`] tries.
pub(crate) const TRY_TIMEOUT: Duration = Duration::from_secs(3);
/// Config of the brokers that [`StepAction::HoldCopy`] and [`StepAction::AllowCopy`] set.
pub(crate) const THROTTLE: &str = "follower.replication.throttled.rate";

/// Change that a step makes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StepAction {
    /// Creates a topic with replicas on all brokers.
    CreateTopic(&'static str, Configs),
    /// Tries that, and expects a timeout.
    TryTopic(&'static str),
    /// Sends that request straight to the first active controller, and waits only until that has appended it.
    SubmitTopic(&'static str),
    /// Sets a config of the scenario's topic.
    SetConfig(&'static str, &'static str),
    /// Asks one broker for the addresses of all.
    Bootstrap(Role),
    /// Sends the registration that a second broker with the id of this one would send.
    RegisterTwin(Role),
    /// Kills, starts, freezes or resumes nodes.
    Process(Action, &'static [Role]),
    /// Cuts the links between a node and all others.
    CutOff(Role),
    /// Ends all faults.
    Heal,
    /// Starts a node with empty directories.
    ReplaceDisk(Role),
    /// Throttles replicas outside the ISR so much that they fall behind.
    HoldCopy,
    /// Lets them copy the partition within a few seconds.
    AllowCopy,
    /// Starts the probes of the scenario.
    StartProbes,
    /// Stops the producer with `acks=1`, and waits for its last acknowledgement.
    StopRiskyProducer,
    /// Writes a large record for each letter, which is its key.
    WriteKeys(&'static str),
    /// Finds this offset in the files of the leader, as a fetch does.
    LookUp(i64),
    /// Starts the consumer with this index.
    StartConsumer(usize),
    /// Ends the first consumer between two commits, without a word to its coordinator.
    KillConsumer,
}
