//! Details of one partition or broker for the screen: the findings of [`kr_health`], with the events and responses that
//! support them. Pure.

mod partition;
mod quorum;

use kr_health::Confidence;
use kr_wire::ids::NodeId;

use crate::event::EventTime;
use crate::snapshot::Reachability;
use crate::state::ClusterState;
use crate::state::history::last_attempt;

pub use partition::{explain, findings, next_failure};
pub use quorum::{keeps_quorum, margin, no_failover};

/// Explanation of a problem with its evidence.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Explanation {
    /// Confidence in the conclusion.
    pub confidence: Confidence,
    /// Supporting observations, in chronological order if they have times.
    pub evidence: Vec<Evidence>,
    /// Conclusion.
    pub conclusion: String,
    /// Possible actions.
    pub next: Vec<String>,
}

/// Observation that supports a conclusion.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Evidence {
    /// Time of the event or response, if known.
    pub when: Option<EventTime>,
    /// Description.
    pub text: String,
}

impl Evidence {
    fn now(text: impl Into<String>) -> Self {
        Self { when: None, text: text.into() }
    }

    fn at(when: EventTime, text: impl Into<String>) -> Self {
        Self { when: Some(when), text: text.into() }
    }
}

/// Result of a connection attempt to a broker, and the conclusion for its process.
fn reach_of(cluster: &ClusterState, id: NodeId) -> Option<(Evidence, String)> {
    let seen = last_attempt(cluster, id)?;
    let address =
        cluster.broker(id).map_or_else(|| format!("broker {id}"), |broker| broker.address.to_string());
    let span = crate::format::span;
    let found = match &seen.value {
        Reachability::Answers(took) => format!("answers in {}", span(*took)),
        Reachability::Refused => "refused (the host answers, the port is closed)".to_owned(),
        Reachability::Silent(after) => format!("no answer for {}", span(*after)),
        Reachability::Stuck(after) => format!("connected, no answer for {}", span(*after)),
        Reachability::Failed(error) => error.to_string(),
    };
    let follows = seen.value.process().conclusion();
    let text = format!("connect to {address} from here: {found}");
    let age = cluster.reach_age(id).map(|age| format!(" (checked {} ago)", span(age))).unwrap_or_default();
    Some((Evidence::at(EventTime::At(seen.as_of), text), format!("{follows}{age}")))
}
