//! Duration of a broker's outage, counted from its last answer. The controller fences a broker only a session
//! timeout later, and not at all without a quorum.

use std::time::Duration;

use kr_health::BrokerState;
use kr_health::nodes::Process;
use kr_wire::ids::NodeId;

use super::ClusterState;
use super::history::fence_of;
use super::last_answer::LastAnswer;
use crate::event::{Change, EventTime};
use crate::snapshot::{Observation, Reachability, Time};

/// Duration of a broker's outage.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outage {
    /// The start was observed.
    For(Duration),
    /// The start is unknown.
    AtLeast(Duration),
}

impl ClusterState {
    /// Returns the duration of the outage of a broker that is out of service. If the broker is fenced but may still
    /// answer, that is the time since its fencing.
    pub fn outage(&self, id: NodeId) -> Option<Outage> {
        let fenced = fence_of(self, id).map(|event| event.when);
        let is_silent = matches!(self.broker_state(id), BrokerState::Silent(_));
        if !(is_silent || self.is_broker_down(id) || self.is_broker_frozen(id)) {
            return Some(match fenced? {
                EventTime::Between(Time(..=0), noticed) => Outage::AtLeast(self.now.since(noticed)),
                when => Outage::For(self.now.since(when.latest())),
            });
        }

        // A broker can return and fail again between two polls.
        let unfence = self.registration_events(id).find(|event| matches!(event.change, Change::Unfence(_)));
        let returned = unfence.map(|event| event.when.latest());
        let first_failure = match self.last_answers.get(&id).copied() {
            Some(LastAnswer::At(time)) if Some(time) >= returned => {
                return Some(Outage::For(self.now.since(time)));
            }
            Some(LastAnswer::Before(time)) if Some(time) >= returned => Some(time),
            _ => None,
        };
        let noticed = first_failure.into_iter().chain(fenced.map(|when| when.latest())).min()?;
        Some(Outage::AtLeast(self.now.since(noticed)))
    }

    /// Notes the brokers that have answered, or failed to, according to an observation.
    pub(super) fn note_answers(&mut self, observation: &Observation) {
        match observation {
            Observation::Pulses(seen) => {
                for pulse in &seen.value {
                    self.note_answer(pulse.id, seen.as_of, pulse.round_trip.is_ok());
                }
            }
            Observation::Reach(seen) => {
                let (id, reach) = &seen.value;
                self.note_answer(*id, seen.as_of, matches!(reach, Reachability::Answers(_)));
            }
            // No other poll asks fenced brokers.
            Observation::Nodes(seen) => {
                for (id, process) in &seen.value.0.processes {
                    if self.broker(*id).is_none_or(|broker| broker.is_fenced) {
                        self.note_answer(*id, seen.as_of, *process == Process::Running);
                    }
                }
            }
            _ => {}
        }
    }

    fn note_answer(&mut self, id: NodeId, time: Time, has_answered: bool) {
        if has_answered {
            self.last_answers.insert(id, LastAnswer::At(time));
        } else {
            self.last_answers.entry(id).or_insert(LastAnswer::Before(time));
        }
    }
}
