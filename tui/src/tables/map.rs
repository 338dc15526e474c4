//! Table behind the topics of the overview: the table of partitions, with further rows that stand for whole topics.

use super::partitions::PARTITIONS;
use super::{Entity, RowId, Table};

/// Partition number in the row of a topic. No partition has it.
const WHOLE_TOPIC: u64 = u32::MAX as u64;

/// Row that stands for all idle topics. No topic has its index.
pub const IDLE_ROW: RowId = RowId(u64::MAX);

/// Table of the map.
pub static MAP: Table = Table {
    entity: |cluster, row| {
        if !is_topic(row) {
            return (PARTITIONS.entity)(cluster, row);
        }
        Some(Entity::Topic(cluster.topics.get(topic_index(row))?.columns.name.clone()))
    },
    row: |cluster, entity| match entity {
        Entity::Topic(name) => cluster.topic_index(name).map(topic_row),
        _ => (PARTITIONS.row)(cluster, entity),
    },
    ..PARTITIONS
};

/// Returns the row of the topic at an index.
pub fn topic_row(index: usize) -> RowId {
    RowId(((index as u64) << 32) | WHOLE_TOPIC)
}

/// Returns true if the row stands for a whole topic.
pub fn is_topic(row: RowId) -> bool {
    row.0 & WHOLE_TOPIC == WHOLE_TOPIC
}

/// Returns the index of the row's topic.
pub fn topic_index(row: RowId) -> usize {
    (row.0 >> 32) as usize
}
