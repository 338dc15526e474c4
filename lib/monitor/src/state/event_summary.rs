//! Summary of the events that is updated with each one, so that the diagnosis does not have to search them.

use std::time::Duration;

use kr_client::admin::TopicPartition;
use kr_health::{Handover, IsrUpdate, LagEpisodes, PastEvent};
use kr_wire::ids::NodeId;

use crate::event::{Change, Event};
use crate::snapshot::{Source, Time};

/// Episodes of lagging followers, and the latest election of a controller.
#[derive(Clone, Debug, Default)]
pub struct EventSummary {
    episodes: LagEpisodes,
    handover: Option<(Time, Handover)>,
    /// Batch and partition of the latest change of replicas. The changes of its ISR follow it.
    reassigned: Option<(u64, TopicPartition)>,
}

/// The summary is derived from the events, so it does not affect whether two snapshots are equal.
impl PartialEq for EventSummary {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for EventSummary {}

impl EventSummary {
    /// Returns the summarized events with their ages.
    pub(super) fn events(&self, now: Time) -> impl Iterator<Item = (Duration, PastEvent)> {
        let handover = self.handover.map(|(time, handover)| (now.since(time), PastEvent::Handover(handover)));
        self.episodes.events(now.0).chain(handover)
    }

    /// Adds the newest event. `leader` is the current leader of its partition.
    pub(super) fn add(&mut self, event: &Event, leader: Option<NodeId>) {
        let time = event.when.latest();
        match &event.change {
            Change::Controller { from, without, .. } if event.source == Source::MetadataLog => {
                self.handover = without.map(|pause| (time, Handover { from: *from, pause }));
            }
            Change::Replicas { topic_partition, .. } => {
                self.reassigned = Some((event.batch, topic_partition.clone()));
            }
            Change::IsrShrink(isr) | Change::IsrExpand(isr) => {
                let partition = &isr.topic_partition;
                if self.reassigned == Some((event.batch, partition.clone())) {
                    return;
                }

                let update = IsrUpdate { partition, leader, from: &isr.from, to: &isr.to, time_ms: time.0 };
                self.episodes.add(&update);
            }
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use kr_wire::ids::PartitionId;

    use super::*;
    use crate::event::EventTime;
    use crate::event::detector::isr_changes;
    use crate::state::ClusterState;

    #[test]
    fn shrink_is_an_episode_unless_it_ends_a_reassignment() {
        let partition = TopicPartition::new("orders", PartitionId(0));
        let from = vec![NodeId(1), NodeId(2)];
        let to = vec![NodeId(1)];

        for (is_reassigned, episodes) in [(false, 1), (true, 0)] {
            let mut changes = isr_changes(&partition, &from, &to, None, is_reassigned);
            if is_reassigned {
                changes.insert(
                    0,
                    Change::Replicas {
                        topic_partition: partition.clone(),
                        from: from.clone(),
                        to: to.clone(),
                    },
                );
            }
            let when = EventTime::At(Time(1));
            let event = |change| Event { when, source: Source::MetadataLog, offset: None, batch: 1, change };

            let mut cluster = ClusterState::default();
            cluster.apply_events(changes.into_iter().map(event).collect());
            assert_eq!(cluster.event_summary.events(Time(2)).count(), episodes);

            cluster.rebuild_event_groups();
            assert_eq!(cluster.event_summary.events(Time(2)).count(), episodes);
        }
    }
}
