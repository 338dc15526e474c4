//! Replays the changes of ISRs at the end of the metadata log.
//!
//! A record has only the new ISR. The state before a partition's first record is inferred from the current metadata.

use std::collections::BTreeMap;

use kr_client::admin::TopicPartition;
use kr_client::cluster_view::Topic;
use kr_health::{IsrUpdate, LagEpisodes};
use kr_maps::CollectMap;
use kr_wire::ids::{NodeId, PartitionId, TopicId};
use kr_wire::metadata_records::{LeaderChange, PartitionChangeRecord};

/// Record with its time in milliseconds since 1970.
type TimedChange = (i64, PartitionChangeRecord);

struct ReplayedPartition<'a> {
    name: TopicPartition,
    leader: Option<NodeId>,
    isr: Option<&'a [NodeId]>,
}

/// Returns the episodes in which followers of these topics were out of sync. The changes must be in the order of the log.
pub(crate) fn lag_episodes(changes: &[TimedChange], topics: &[Topic]) -> LagEpisodes {
    let mut partitions = initial_states(changes, topics);
    let mut episodes = LagEpisodes::default();

    for (time_ms, change) in changes {
        let Some(state) = partitions.get_mut(&(change.topic_id, change.partition_id)) else { continue };
        if let LeaderChange::Set(leader) = change.leader {
            state.leader = Some(leader);
        }

        let Some(to) = change.isr.as_deref() else { continue };
        if let Some(from) = state.isr.replace(to)
            && change.replicas.is_none()
        {
            episodes.add(&IsrUpdate {
                partition: &state.name,
                leader: state.leader,
                from,
                to,
                time_ms: *time_ms,
            });
        }
    }
    episodes
}

/// Assumes that all replicas were in sync. The earlier replicas of a reassigned partition are unknown.
fn initial_states<'a>(
    changes: &[TimedChange],
    topics: &'a [Topic],
) -> BTreeMap<(TopicId, PartitionId), ReplayedPartition<'a>> {
    let topics = topics.iter().filter_map(|topic| Some((topic.id?, topic))).collect_map();
    let mut states = BTreeMap::new();

    for (_, change) in changes {
        let Some(&topic) = topics.get(&change.topic_id) else { continue };
        let Some(current) = topic.partition(change.partition_id) else { continue };
        let state =
            states.entry((change.topic_id, change.partition_id)).or_insert_with(|| ReplayedPartition {
                name: TopicPartition::new(topic.name.as_str(), change.partition_id),
                leader: current.leader,
                isr: Some(current.replicas.as_slice()),
            });

        if change.replicas.is_some() {
            state.isr = None;
        }
        if change.leader != LeaderChange::Keep {
            state.leader = None;
        }
    }
    states
}
