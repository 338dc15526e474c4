//! Explanations of problems: the causes found by [`kr_client::health`] with the events and responses that support them,
//! and rules for facts that only the screen knows. The rules are pure and send no requests. If a cause cannot be
//! determined, they return "unknown" instead of a guess.

mod group;
mod partition;
mod quorum;

use std::time::Duration;

use kr_client::health::Confidence;
use kr_wire::ids::NodeId;

use crate::event::{Change, Event, EventTime};
use crate::snapshot::{ObservedValue, Reachability, Source};
use crate::state::ClusterState;

pub use group::failing_commits;
pub use partition::{blast, explain, findings, next_failure};
pub use quorum::{margin, no_failover};

/// Time for which an unclean election remains an alarm and a finding of its partition.
const UNCLEAN_FOR: Duration = Duration::from_secs(3_600);

/// Explanation of a problem with its evidence.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Explanation {
    /// Id of the rule, to look it up.
    pub rule: &'static str,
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

/// Returns the recent unclean elections, newest first.
pub fn unclean_elections(cluster: &ClusterState) -> impl Iterator<Item = &Event> {
    let events = cluster.event_index.unclean().filter_map(|number| cluster.event(number));
    events.map(|event| &**event).take_while(|event| cluster.now.since(event.when.latest()) < UNCLEAN_FOR)
}

/// Returns the last connection attempt to a broker that is out of service. An answer from before its failure does not
/// count.
fn last_attempt(cluster: &ClusterState, id: NodeId) -> Option<&ObservedValue<Reachability>> {
    let seen = cluster.reach.get(&id)?;
    let has_failed_since = cluster.is_silent(id) && cluster.pulses[&id].as_of > seen.as_of;
    let is_overtaken = seen.source != Source::Probe || has_failed_since;
    (!(is_overtaken && matches!(seen.value, Reachability::Answers(_)))).then_some(seen)
}

/// Returns the event by which the broker was fenced, if it has not been unfenced since.
fn fence_of(cluster: &ClusterState, id: NodeId) -> Option<&Event> {
    let is_wanted = |event: &&Event| matches!(event.change, Change::Fence(_) | Change::Unfence(_));
    cluster.registration_events(id).find(is_wanted).filter(|last| matches!(last.change, Change::Fence(_)))
}

/// Returns the controlled shutdown that preceded a fence, in which the broker handed over its leaderships. Only the
/// metadata log contains it.
fn shutdown_before<'a>(cluster: &'a ClusterState, fence: &Event) -> Option<&'a Event> {
    let Change::Fence(fenced) = &fence.change else { return None };
    let before = cluster.registration_events(fenced.broker).skip_while(|event| *event != fence).nth(1)?;
    matches!(&before.change, Change::Shutdown(shut) if shut.epoch == fenced.epoch).then_some(before)
}

/// Result of a connection attempt to a broker, and the conclusion for its process.
fn reach_of(cluster: &ClusterState, id: NodeId) -> Option<(Evidence, String)> {
    let seen = last_attempt(cluster, id)?;
    let address =
        cluster.broker(id).map_or_else(|| format!("broker {id}"), |broker| broker.address.to_string());
    let span = crate::format::span;
    let (found, follows) = match &seen.value {
        Reachability::Answers(took) => (
            format!("answers in {}", span(*took)),
            "its process answers here: it cannot reach the controller, or has just restarted",
        ),
        Reachability::Refused => {
            ("refused (the host answers, the port is closed)".to_owned(), "its process is down")
        }
        Reachability::Silent(after) => (
            format!("no answer for {}", span(*after)),
            "its host does not answer: it is down, or the network is",
        ),
        Reachability::Stuck(after) => (
            format!("connected, no answer for {}", span(*after)),
            "its process is frozen: paused, in a long garbage collection, or waiting for a disk",
        ),
        Reachability::Failed(error) => (error.to_string(), "cannot be reached from this machine"),
    };
    let text = format!("connect to {address} from here: {found}");
    let age = cluster.reach_age(id).map(|age| format!(" (checked {} ago)", span(age))).unwrap_or_default();
    Some((Evidence::at(EventTime::At(seen.as_of), text), format!("{follows}{age}")))
}
