//! Recent events in a cluster, and what follows from them.
//!
//! Commands find the events at the end of the metadata log, and running views collect them over time. Both pass them to
//! [`History::from_events`], which alone decides which of them still count.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use kr_client::admin::TopicPartition;
use kr_wire::ids::NodeId;

use crate::partition::Replication;
use crate::quorum::FaultTolerance;
use crate::topic_writes::{ConfigChange, ConfigChanges};

/// Time that a broker may take for each step of a restart: to shut down, to start, and to catch up.
pub(crate) const RESTART_TAKES: Duration = Duration::from_secs(120);

/// Time in which a broker that was unfenced opens its listeners, and a poll finds them open.
const ANSWERS_WITHIN: Duration = Duration::from_secs(10);

/// Time before and after a broker's stop in which that explains why it has left an ISR.
const STOP_EXPLAINS: Duration = Duration::from_secs(30);

/// Recent events in a cluster.
#[derive(Clone, Debug, Default)]
pub struct History {
    /// Partitions of the unclean elections in [`Self::UNCLEAN_FOR`], newest first.
    pub unclean_elections: Vec<TopicPartition>,
    /// Number of controller changes in [`Self::WINDOW`].
    pub controller_changes: usize,
    /// True if the controller was elected so recently that not every voter can have fetched from it.
    pub is_controller_new: bool,
    /// Known events of brokers. Those of one broker are in chronological order.
    pub broker_events: Vec<BrokerEvent>,
    /// Followers that fell out of sync in [`Self::WINDOW`], unless a stop or restart explains it.
    pub lagging_followers: BTreeMap<NodeId, RepeatedLag>,
    /// Latest election of a controller with its age, while the previous one may still be restarting.
    pub handover: Option<(Duration, Handover)>,
    /// Changes of the configs of topics.
    pub config_changes: ConfigChanges,
}

/// Returns true if a voter or a replica is out of sync, or a partition lacks its preferred leader.
///
/// Callers then wait longer for the metadata log, which distinguishes a planned restart from a crash or a flapping broker.
pub fn shows_recent_failure<'a>(
    quorum: Option<&FaultTolerance>,
    mut partitions: impl Iterator<Item = Replication<'a>>,
) -> bool {
    let lacks_voter = quorum.is_some_and(|quorum| !quorum.lost.is_empty());
    lacks_voter
        || partitions.any(|partition| {
            partition.leader.is_none() || partition.is_under_replicated() || partition.is_not_preferred()
        })
}

/// Summary of the episodes in which a follower was out of sync.
#[derive(Clone, Debug, Default)]
pub struct RepeatedLag {
    /// Number of episodes.
    pub episodes: usize,
    /// Leaders behind which it fell.
    pub leaders: BTreeSet<NodeId>,
}

/// Election of a controller according to the metadata log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Handover {
    /// Previous controller; absent if its own election was not read.
    pub from: Option<NodeId>,
    /// Time between its last record and the first one of its successor.
    pub pause: Duration,
}

impl Handover {
    /// Config with the time for which voters wait for a silent leader. Only a resignation causes an earlier election.
    pub const TIMEOUT_KEY: &str = "controller.quorum.fetch.timeout.ms";
}

/// Event that the diagnosis depends on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PastEvent {
    /// A controller has replaced an earlier one.
    ControllerChange,
    /// The metadata log shows how quickly a controller was replaced.
    Handover(Handover),
    /// A follower has fallen out of sync, in any number of partitions.
    OutOfSync {
        /// Id of the follower.
        follower: NodeId,
        /// Leaders of these partitions.
        leaders: BTreeSet<NodeId>,
    },
    /// The registration of a broker has changed.
    Broker(NodeId, BrokerStep),
    /// A replica that was not in sync has become the leader.
    UncleanElection(TopicPartition),
    /// A config of a topic has changed.
    Config(ConfigChange),
    /// A topic was created with this name, which an earlier one may have had.
    TopicCreated(String),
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

    /// Returns the history of events with their ages. Those of one broker or topic must be in chronological order.
    pub fn from_events(events: impl IntoIterator<Item = (Duration, PastEvent)>) -> Self {
        let mut history = Self::default();
        let mut unclean = Vec::new();
        let mut episodes = Vec::new();
        let mut handovers = Vec::new();
        for (age, event) in events {
            match event {
                PastEvent::Broker(broker, step) => {
                    history.broker_events.push(BrokerEvent { broker, step, age })
                }
                PastEvent::Config(change) => history.config_changes.add(change),
                PastEvent::TopicCreated(name) => history.config_changes.forget(&name),
                PastEvent::ControllerChange if age < Self::WINDOW => history.controller_changes += 1,
                PastEvent::UncleanElection(partition) if age < Self::UNCLEAN_FOR => {
                    unclean.push((age, partition))
                }
                PastEvent::OutOfSync { follower, leaders } if age < Self::WINDOW => {
                    episodes.push((age, follower, leaders))
                }
                PastEvent::Handover(handover) if age < RESTART_TAKES => handovers.push((age, handover)),
                PastEvent::ControllerChange
                | PastEvent::UncleanElection(_)
                | PastEvent::OutOfSync { .. }
                | PastEvent::Handover(_) => {}
            }
        }

        for (age, follower, leaders) in episodes {
            if !history.was_stopped_around(follower, age) {
                let lag = history.lagging_followers.entry(follower).or_default();
                lag.episodes += 1;
                lag.leaders.extend(leaders);
            }
        }
        history.handover = handovers.into_iter().min_by_key(|(age, _)| *age);

        unclean.sort();
        history.unclean_elections = unclean.into_iter().map(|(_, partition)| partition).collect();
        history
    }

    /// Returns true if a broker stopped about `age` ago, or was in a clean restart then.
    fn was_stopped_around(&self, id: NodeId, age: Duration) -> bool {
        self.broker_events.iter().filter(|event| event.broker == id).any(|event| {
            let explains_for = match event.step {
                BrokerStep::ShuttingDown => RESTART_TAKES,
                BrokerStep::Fenced => STOP_EXPLAINS,
                BrokerStep::Unfenced => return false,
            };
            (age.saturating_sub(STOP_EXPLAINS)..age + explains_for).contains(&event.age)
        })
    }

    /// Returns the events of a broker in [`Self::WINDOW`].
    fn events_of(&self, id: NodeId) -> Vec<BrokerEvent> {
        self.broker_events
            .iter()
            .copied()
            .filter(|event| event.broker == id && event.age < Self::WINDOW)
            .collect()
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

    /// Returns true if a broker is fenced after a controlled shutdown, however long ago.
    pub fn is_shut_down(&self, id: NodeId) -> bool {
        let of_broker = self.broker_events.iter().rev().filter(|event| event.broker == id);
        let mut steps = of_broker.map(|event| event.step);
        steps.next() == Some(BrokerStep::Fenced)
            && steps.find(|step| *step != BrokerStep::Fenced) == Some(BrokerStep::ShuttingDown)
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

    /// Returns true if a broker was fenced, and has been back for less time than it may take to catch up.
    pub(crate) fn may_be_catching_up(&self, id: NodeId) -> bool {
        self.events_of(id).last().is_some_and(|last| last.age < RESTART_TAKES)
            && matches!(self.steps_of(id)[..], [.., BrokerStep::Fenced, BrokerStep::Unfenced])
    }
}

#[cfg(test)]
mod tests {
    use kr_wire::ids::PartitionId;

    use super::BrokerStep::{Fenced, ShuttingDown, Unfenced};
    use super::*;

    #[test]
    fn failure_shows_until_all_are_in_sync_and_the_preferred_replica_leads() {
        let replicas = [NodeId(1), NodeId(2)];
        let healthy =
            Replication { leader: Some(NodeId(1)), replicas: &replicas, isr: &replicas, adding: &[] };
        let shows = |lost: &[NodeId], partition| {
            let quorum = FaultTolerance { voters: 3, lost: lost.to_vec() };
            shows_recent_failure(Some(&quorum), [healthy, partition].into_iter())
        };

        assert!(!shows(&[], healthy));
        assert!(shows(&[NodeId(3)], healthy));
        assert!(shows(&[], Replication { isr: &replicas[..1], ..healthy }));
        assert!(shows(&[], Replication { leader: Some(NodeId(2)), ..healthy }));
        assert!(shows(&[], Replication { leader: None, ..healthy }));
    }

    #[test]
    fn old_shutdown_still_explains_a_fenced_broker_but_is_no_restart() {
        let after = |steps: &[BrokerStep]| {
            History::from_events(
                steps.iter().map(|step| (History::WINDOW, PastEvent::Broker(NodeId(3), *step))),
            )
        };

        let stopped = after(&[ShuttingDown, Fenced]);
        assert!(stopped.is_shut_down(NodeId(3)) && !stopped.is_restarting(NodeId(3)));

        let crashed = after(&[ShuttingDown, Fenced, Unfenced, Fenced]);
        assert!(!crashed.is_shut_down(NodeId(3)));
        assert_eq!(crashed.unplanned_fencings(NodeId(3)), 0);
    }

    #[test]
    fn elections_count_until_their_period_ends() {
        let partition = |id| TopicPartition::new("orders", PartitionId(id));
        let history = History::from_events([
            (History::UNCLEAN_FOR, PastEvent::UncleanElection(partition(0))),
            (History::WINDOW, PastEvent::UncleanElection(partition(1))),
            (History::WINDOW, PastEvent::ControllerChange),
            (Duration::ZERO, PastEvent::ControllerChange),
            (Duration::ZERO, PastEvent::UncleanElection(partition(2))),
        ]);

        assert_eq!(history.controller_changes, 1);
        assert_eq!(history.unclean_elections, [partition(2), partition(1)]);
    }
}
