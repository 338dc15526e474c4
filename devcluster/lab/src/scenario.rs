//! Parts of a scenario. `scenarios` has the rows.

use kr_client::produce::Acks;

use crate::action::{Configs, StepAction};
use crate::observed::Observed;
use crate::pictures::Subject;

/// Steps with the cluster that they need.
#[derive(Clone, Debug)]
pub struct Scenario {
    /// Properties of the nodes that differ from Kafka's defaults.
    pub properties: Configs,
    /// Number of partitions of its topic. Pictures have the log of the first.
    pub partitions: i32,
    /// `acks` of each probe that writes to its partition.
    pub probes: &'static [Acks],
    /// Steps. The first begins at once, and each other one when the user asks for it.
    pub steps: Vec<Step>,
}

/// Actions, and the event that follows from them. Sentences contain [`Role::placeholder`](crate::Role::placeholder)s.
#[derive(Clone, Copy, Debug)]
pub struct Step {
    /// Sentence that says what the step does.
    pub instruction: &'static str,
    /// Actions, in order.
    pub actions: &'static [StepAction],
    /// Panes of its picture, the most important one first.
    pub(crate) subjects: &'static [Subject],
    /// Event, as the object of "wait for".
    pub awaited: &'static str,
    /// Returns the caption as soon as the event has been observed.
    pub(crate) caption: fn(&Observed) -> Option<String>,
    /// Remark after the caption.
    pub remark: Option<&'static str>,
}
