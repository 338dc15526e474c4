//! Table of topics. A row is the index of the topic.

use super::topic_summary::TopicEntry;
use crate::theme::Tone;
use std::borrow::Cow;

use super::cluster_state::ClusterState;
use super::health::Health;
use super::measure::Measure;
use super::table::{Column, Entity, Field, RowId, Table};
use super::topic_summary::TopicSummary;

/// Table of topics.
pub static TOPICS: Table = Table {
    columns: COLUMNS,
    rows: |cluster_state| cluster_state.topics_in_order().map(|index| RowId(index as u64)).collect(),
    entity: |cluster_state, row| {
        topic_of(cluster_state, row).map(|topic| Entity::Topic(topic.columns.name.clone()))
    },
    row: |cluster_state, entity| match entity {
        Entity::Topic(name) => cluster_state.topic_index(name).map(|index| RowId(index as u64)),
        _ => None,
    },
    fold: None,
    sort: None,
};

const COLUMNS: &[Column] = &[
    Column::text("topic", "TOPIC", 20, |cluster_state, row| {
        Field::maybe_text(topic_of(cluster_state, row).map(|topic| &*topic.columns.name), "-")
    })
    .growing()
    .named()
    .ordered(|row| row.0)
    .searched(|cluster_state, word| cluster_state.partition_columns.names_containing(word))
    .about("topic name"),
    Column::number("parts", "PARTS", 6, |cluster_state, row| {
        Field::maybe(topic_of(cluster_state, row).map(|topic| topic.columns.len() as i64), "-")
    })
    .about("partitions"),
    Column::number("rf", "RF", 3, |cluster_state, row| {
        let replicas = topic_of(cluster_state, row).and_then(|topic| topic.columns.partitions().next());
        Field::maybe(replicas.map(|(_, partition)| partition.replicas.len() as i64), "-")
    })
    .ranked(2)
    .about("replication factor of its first partition"),
    Column::number("min", "MIN", 4, |cluster_state, row| {
        Field::maybe(summary(cluster_state, row).and_then(|summary| summary.min_isr()).map(i64::from), "?")
    })
    .ranked(3)
    .about("min.insync.replicas"),
    Column::number("urp", "URP", 6, |cluster_state, row| {
        count(cluster_state, row, |summary| summary.counts.under_replicated)
    })
    .toned(|cluster_state, row| {
        tone_if_any(&count(cluster_state, row, |summary| summary.counts.under_replicated), Tone::Warn)
    })
    .about("under-replicated partitions"),
    Column::number("under-min", "<MIN", 5, |cluster_state, row| count(cluster_state, row, under_min))
        .toned(|cluster_state, row| tone_if_any(&count(cluster_state, row, under_min), Tone::Bad))
        .about("partitions below min.insync.replicas, or offline"),
    Column::number("offline", "OFFLINE", 7, |cluster_state, row| {
        count(cluster_state, row, |summary| summary.counts.offline)
    })
    .toned(|cluster_state, row| {
        tone_if_any(&count(cluster_state, row, |summary| summary.counts.offline), Tone::Bad)
    })
    .about("partitions without a leader"),
    Column::number("moved", "NOT-PREF", 8, |cluster_state, row| {
        count(cluster_state, row, |summary| summary.counts.not_preferred)
    })
    .ranked(1)
    .about("partitions that are not on their preferred leader"),
    Column::number("epoch", "MAX-EPOCH", 9, |cluster_state, row| {
        let highest = |topic: &TopicEntry| topic.columns.partitions().filter_map(|(_, p)| p.epoch).max();
        Field::maybe(topic_of(cluster_state, row).and_then(highest).map(|epoch| epoch.0.into()), "?")
    })
    .ranked(4)
    .about("highest leader epoch of its partitions"),
    Column::number("size", "SIZE", 9, |cluster_state, row| {
        let bytes =
            topic_of(cluster_state, row).and_then(|topic| cluster_state.topic_size(&topic.columns.name));
        bytes.map_or(Field::Missing("-"), Field::Bytes)
    })
    .measured(Measure::Bytes)
    .ranked(5)
    .about("bytes of all replicas"),
    Column::text("state", "STATE", 13, |cluster_state, row| {
        let health = worst_health(cluster_state, row);
        Field::Ranked(health as u8, health.word())
    })
    .toned(|cluster_state, row| super::partitions::tone(worst_health(cluster_state, row)))
    .with_words(&Health::WORDS)
    .formerly(&Health::FORMER_WORDS)
    .about("state of its worst partition"),
];

fn topic_of(cluster_state: &ClusterState, row: RowId) -> Option<&TopicEntry> {
    cluster_state.topics.get(row.0 as usize)
}

fn summary(cluster_state: &ClusterState, row: RowId) -> Option<Cow<'_, TopicSummary>> {
    cluster_state.summary(row.0 as usize)
}

fn count(cluster_state: &ClusterState, row: RowId, of: fn(&TopicSummary) -> usize) -> Field<'static> {
    summary(cluster_state, row).map_or(Field::Missing("-"), |summary| Field::Number(of(&summary) as i64))
}

fn under_min(summary: &TopicSummary) -> usize {
    summary.counts.under_min
}

fn tone_if_any(count: &Field<'_>, tone: Tone) -> Tone {
    if count.number().unwrap_or(0.0) > 0.0 { tone } else { Tone::Dim }
}

fn worst_health(cluster_state: &ClusterState, row: RowId) -> Health {
    summary(cluster_state, row).map_or(Health::Well, |summary| summary.worst())
}
