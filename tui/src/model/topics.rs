//! Table of topics. A row is the index of the topic.

use super::topic_summary::TopicEntry;
use crate::theme::Tone;
use std::borrow::Cow;

use super::health::Health;
use super::measure::Measure;
use super::table::{Column, Entity, Field, RowId, Table};
use super::topic_summary::TopicSummary;
use super::world::ClusterState;

/// Table of topics.
pub static TOPICS: Table = Table {
    columns: COLUMNS,
    rows: |world| world.topics_in_order().map(|index| RowId(index as u64)).collect(),
    entity: |world, row| topic_of(world, row).map(|topic| Entity::Topic(topic.columns.name.clone())),
    row: |world, entity| match entity {
        Entity::Topic(name) => world.topic_index(name).map(|index| RowId(index as u64)),
        _ => None,
    },
    fold: None,
    sort: None,
};

const COLUMNS: &[Column] = &[
    Column::text("topic", "TOPIC", 20, |world, row| {
        Field::maybe_text(topic_of(world, row).map(|topic| &*topic.columns.name), "-")
    })
    .growing()
    .named()
    .ordered(|row| row.0)
    .searched(|world, word| world.partition_columns.names_containing(word))
    .about("topic name"),
    Column::number("parts", "PARTS", 6, |world, row| {
        Field::maybe(topic_of(world, row).map(|topic| topic.columns.len() as i64), "-")
    })
    .about("partitions"),
    Column::number("rf", "RF", 3, |world, row| {
        let replicas = topic_of(world, row).and_then(|topic| topic.columns.partitions().next());
        Field::maybe(replicas.map(|(_, partition)| partition.replicas.len() as i64), "-")
    })
    .ranked(2)
    .about("replication factor of its first partition"),
    Column::number("min", "MIN", 4, |world, row| {
        Field::maybe(summary(world, row).and_then(|summary| summary.min_isr()).map(i64::from), "?")
    })
    .ranked(3)
    .about("min.insync.replicas"),
    Column::number("urp", "URP", 6, |world, row| {
        count(world, row, |summary| summary.counts.under_replicated)
    })
    .toned(|world, row| {
        tone_if_any(&count(world, row, |summary| summary.counts.under_replicated), Tone::Warn)
    })
    .about("under-replicated partitions"),
    Column::number("under-min", "<MIN", 5, |world, row| count(world, row, under_min))
        .toned(|world, row| tone_if_any(&count(world, row, under_min), Tone::Bad))
        .about("partitions below min.insync.replicas, or offline"),
    Column::number("offline", "OFFLINE", 7, |world, row| count(world, row, |summary| summary.counts.offline))
        .toned(|world, row| tone_if_any(&count(world, row, |summary| summary.counts.offline), Tone::Bad))
        .about("partitions without a leader"),
    Column::number("moved", "NOT-PREF", 8, |world, row| {
        count(world, row, |summary| summary.counts.not_preferred)
    })
    .ranked(1)
    .about("partitions that are not on their preferred leader"),
    Column::number("epoch", "MAX-EPOCH", 9, |world, row| {
        let highest = |topic: &TopicEntry| topic.columns.partitions().filter_map(|(_, p)| p.epoch).max();
        Field::maybe(topic_of(world, row).and_then(highest).map(|epoch| epoch.0.into()), "?")
    })
    .ranked(4)
    .about("highest leader epoch of its partitions"),
    Column::number("size", "SIZE", 9, |world, row| {
        let bytes = topic_of(world, row).and_then(|topic| world.topic_size(&topic.columns.name));
        bytes.map_or(Field::Missing("-"), Field::Bytes)
    })
    .measured(Measure::Bytes)
    .ranked(5)
    .about("bytes of all replicas"),
    Column::text("state", "STATE", 13, |world, row| {
        let health = worst_health(world, row);
        Field::Ranked(health as u8, health.word())
    })
    .toned(|world, row| super::partitions::tone(worst_health(world, row)))
    .with_words(&Health::WORDS)
    .formerly(&Health::FORMER_WORDS)
    .about("state of its worst partition"),
];

fn topic_of(world: &ClusterState, row: RowId) -> Option<&TopicEntry> {
    world.topics.get(row.0 as usize)
}

fn summary(world: &ClusterState, row: RowId) -> Option<Cow<'_, TopicSummary>> {
    world.summary(row.0 as usize)
}

fn count(world: &ClusterState, row: RowId, of: fn(&TopicSummary) -> usize) -> Field<'static> {
    summary(world, row).map_or(Field::Missing("-"), |summary| Field::Number(of(&summary) as i64))
}

fn under_min(summary: &TopicSummary) -> usize {
    summary.counts.under_min
}

fn tone_if_any(count: &Field<'_>, tone: Tone) -> Tone {
    if count.number().unwrap_or(0.0) > 0.0 { tone } else { Tone::Dim }
}

fn worst_health(world: &ClusterState, row: RowId) -> Health {
    summary(world, row).map_or(Health::Well, |summary| summary.worst())
}
