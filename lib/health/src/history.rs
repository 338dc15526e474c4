//! Recent events in a cluster.

use std::collections::BTreeSet;
use std::time::Duration;

use kr_client::admin::TopicPartition;
use kr_wire::ids::NodeId;

/// Time that a broker may take for each step of a restart: to shut down, to start, and to catch up.
pub(crate) const RESTART_TAKES: Duration = Duration::from_secs(120);

/// Time in which a broker that was unfenced opens its listeners, and a poll finds them open.
const ANSWERS_WITHIN: Duration = Duration::from_secs(10);

/// Recent events in a cluster.
#[derive(Clone, Debug, Default)]
pub struct History {
    /// Partitions of the unclean elections in [`Self::UNCLEAN_FOR`], newest first.
    pub unclean_elections: Vec<TopicPartition>,
    /// Number of controller changes in [`Self::WINDOW`].
    pub controller_changes: usize,
    /// True if the controller was elected so recently that not every voter can have fetched from it.
    pub is_controller_new: bool,
    /// Brokers that are fenced after a controlled shutdown.
    pub shut_down: BTreeSet<NodeId>,
    /// Events of brokers in [`Self::WINDOW`]. Those of one broker are in chronological order.
    pub broker_events: Vec<BrokerEvent>,
}

/// Change of a broker's registration.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BrokerEvent {
    /// Id of the broker.
    pub broker: NodeId,
    /// New state.
    pub step: BrokerStep,
    /// Time since the change.
    pub age: Duration,
}

/// State that a broker enters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BrokerStep {
    /// It has begun a controlled shutdown.
    ShuttingDown,
    /// The controller has taken it out of service.
    Fenced,
    /// It is in service again.
    Unfenced,
}

impl History {
    /// Period in which repeated events are counted.
    pub const WINDOW: Duration = Duration::from_secs(600);
    /// Time for which an unclean election is reported.
    pub const UNCLEAN_FOR: Duration = Duration::from_secs(3_600);

    fn events_of(&self, id: NodeId) -> Vec<BrokerEvent> {
        self.broker_events.iter().copied().filter(|event| event.broker == id).collect()
    }

    /// Counts how often a broker was fenced while it was in service, and not shutting down.
    pub(crate) fn unplanned_fencings(&self, id: NodeId) -> usize {
        let mut previous = BrokerStep::Unfenced;
        let mut count = 0;
        for event in self.events_of(id) {
            count += usize::from(event.step == BrokerStep::Fenced && previous == BrokerStep::Unfenced);
            previous = event.step;
        }
        count
    }

    /// Returns the steps of a broker without repetitions. One that registers again is fenced a second time.
    fn steps_of(&self, id: NodeId) -> Vec<BrokerStep> {
        let mut steps: Vec<BrokerStep> = self.events_of(id).iter().map(|event| event.step).collect();
        steps.dedup();
        steps
    }

    /// Returns the highest number of controlled shutdowns of one broker.
    pub(crate) fn most_controlled_shutdowns(&self) -> usize {
        let brokers: BTreeSet<NodeId> = self.broker_events.iter().map(|event| event.broker).collect();
        let is_shutdown = |step: &BrokerStep| *step == BrokerStep::ShuttingDown;
        brokers
            .into_iter()
            .map(|id| self.steps_of(id).into_iter().filter(is_shutdown).count())
            .max()
            .unwrap_or(0)
    }

    /// Returns true if a broker is fenced after a controlled shutdown.
    pub(crate) fn is_shut_down(&self, id: NodeId) -> bool {
        self.shut_down.contains(&id)
            || self.steps_of(id).ends_with(&[BrokerStep::ShuttingDown, BrokerStep::Fenced])
    }

    /// Returns true if a broker was unfenced so recently that it may not have answered since.
    pub(crate) fn has_just_returned(&self, id: NodeId) -> bool {
        self.events_of(id)
            .last()
            .is_some_and(|last| last.step == BrokerStep::Unfenced && last.age < ANSWERS_WITHIN)
    }

    /// Returns true if a broker has just taken a step of a clean restart.
    pub(crate) fn is_restarting(&self, id: NodeId) -> bool {
        use BrokerStep::{Fenced, ShuttingDown, Unfenced};

        let mut events = self.events_of(id);
        events.dedup_by_key(|event| event.step);
        let is_recent = events.last().is_some_and(|last| last.age < RESTART_TAKES);
        is_recent
            && matches!(
                self.steps_of(id)[..],
                [.., ShuttingDown] | [.., ShuttingDown, Fenced] | [.., ShuttingDown, Fenced, Unfenced]
            )
    }
}
