//! Table of topics. A row is the index of the topic.

use std::borrow::Cow;
use std::time::Duration;

use kr_monitor::snapshot::throughput::{Throughput, WriteUnit};
use kr_monitor::snapshot::{Known, UnknownReason};
use kr_monitor::state::ClusterState;
use kr_monitor::state::age::OFFSETS_CURRENT;
use kr_monitor::state::health::Health;
use kr_monitor::state::tally::{PartitionTallies, Tally};
use kr_monitor::state::topic_summary::{TopicEntry, TopicSummary};

use super::measure::Measure;
use super::{Column, Entity, Field, RowId, Table, tone_if_any};
use crate::theme::Tone;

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
    topic: Some(|row| row.0 as usize),
    sort: None,
};

/// Maximum number of groups whose lag the page of a topic requests.
pub const READERS_MAX: usize = 30;

/// Columns that are known only for the topics that the poller measures.
pub const MEASURED: [&str; 3] = ["records", "rate", "bytes"];

const COLUMNS: &[Column] = &[
    Column::text("topic", "TOPIC", 20, |cluster_state, row| {
        Field::maybe_text(topic_of(cluster_state, row).map(|topic| &*topic.columns.name), "-")
    })
    .growing()
    .named()
    .ordered(|row| row.0)
    .searched(|cluster_state, word| cluster_state.partition_columns.names_containing(word))
    .found_by_name(|cluster_state, row, word| {
        let topic = topic_of(cluster_state, row).map(|topic| &topic.columns);
        topic
            .is_some_and(|topic| super::partitions::names_partition(word, &topic.name, 0..topic.len() as i32))
    })
    .about("topic name"),
    Column::number("parts", "PARTS", 5, |cluster_state, row| {
        Field::maybe(topic_of(cluster_state, row).map(|topic| topic.columns.len() as i64), "-")
    })
    .about("partitions"),
    Column::number("rf", "RF", 3, |cluster_state, row| {
        let factor = summary(cluster_state, row).map(|summary| summary.replication_factor());
        Field::maybe(factor.map(|factor| factor.lowest as i64), "-")
    })
    .ranked(3)
    .about("lowest replication factor of its partitions"),
    Column::number("min", "MIN", 4, |cluster_state, row| {
        Field::maybe(summary(cluster_state, row).and_then(|summary| summary.min_isr()).map(i64::from), "?")
    })
    .ranked(7)
    .aged(|cluster_state, row| cluster_state.config_age(&topic_of(cluster_state, row)?.columns.name))
    .about("min.insync.replicas"),
    Column::number("urp", "URP", 6, |cluster_state, row| {
        tally(cluster_state, row, |topic| topic.under_replicated).into()
    })
    .toned(|cluster_state, row| {
        tone_if_any(tally(cluster_state, row, |topic| topic.under_replicated), Tone::Plain)
    })
    .ranked(4)
    .about("under-replicated partitions"),
    Column::number("under-min", "<MIN", 5, |cluster_state, row| {
        tally(cluster_state, row, |topic| topic.unwritable).into()
    })
    .toned(|cluster_state, row| tone_if_any(tally(cluster_state, row, |topic| topic.unwritable), Tone::Bad))
    .ranked(6)
    .about("partitions below min.insync.replicas, or offline"),
    Column::number("offline", "OFFLINE", 7, |cluster_state, row| {
        tally(cluster_state, row, |topic| topic.offline).into()
    })
    .toned(|cluster_state, row| tone_if_any(tally(cluster_state, row, |topic| topic.offline), Tone::Bad))
    .ranked(6)
    .about("partitions without a leader"),
    Column::number("moved", "NOT-PREF", 8, |cluster_state, row| {
        tally(cluster_state, row, |topic| topic.not_preferred).into()
    })
    .ranked(8)
    .about("partitions that are not on their preferred leader"),
    Column::number("epoch", "MAX-EPOCH", 9, |cluster_state, row| {
        let highest = |topic: &TopicEntry| topic.columns.partitions().filter_map(|(_, p)| p.epoch).max();
        Field::maybe(topic_of(cluster_state, row).and_then(highest).map(|epoch| epoch.0.into()), "?")
    })
    .ranked(9)
    .about("highest leader epoch of its partitions"),
    Column::number("size", "SIZE", 9, |cluster_state, row| {
        let bytes =
            topic_of(cluster_state, row).and_then(|topic| cluster_state.topic_size(&topic.columns.name));
        bytes.map_or(Field::Missing("-"), Field::Bytes)
    })
    .measured(Measure::Bytes)
    .bounded(|cluster_state, row| {
        topic_of(cluster_state, row).is_some_and(|topic| cluster_state.is_topic_size_partial(&topic.columns))
    })
    .ranked(5)
    .aged(|cluster_state, row| cluster_state.topic_size_age(&topic_of(cluster_state, row)?.columns.name))
    .about("bytes of all replicas"),
    Column::text("state", "STATE", 5, |cluster_state, row| {
        let health = worst_health(cluster_state, row);
        Field::Ranked(health as u8, health.word())
    })
    .labelled(|cluster_state, row| Some(worst_health(cluster_state, row).label().to_owned()))
    .toned(|cluster_state, row| super::partitions::tone(worst_health(cluster_state, row)))
    .with_words(&Health::WORDS)
    .with_synonyms(&Health::SYNONYMS)
    .about("state of its worst partition"),
    Column::number("records", "RECORDS", 7, |cluster_state, row| {
        measured(cluster_state, row, |found| found.latest.records.clone().map(Field::Number))
    })
    .ranked(2)
    .aged(measurement_age)
    .about("end offsets minus start offsets; compaction and transactions leave fewer records"),
    Column::number("rate", "REC/S", 6, |cluster_state, row| {
        measured(cluster_state, row, |found| found.rate(WriteUnit::Records).map(Field::Rate))
    })
    .bounded(lacks_writes)
    .toned(activity)
    .aged(measurement_age)
    .about("records written per second"),
    Column::number("bytes", "BYTES/S", 8, |cluster_state, row| {
        measured(cluster_state, row, |found| {
            found.rate(WriteUnit::Bytes).map(|rate| Field::Bytes(rate as u64))
        })
    })
    .bounded(lacks_writes)
    .measured(Measure::Bytes)
    .toned(activity)
    .ranked(1)
    .aged(measurement_age)
    .about("bytes written per second, after compression and without replication"),
];

/// Returns the indexes of Kafka's internal topics.
pub fn internal(cluster_state: &ClusterState) -> Vec<usize> {
    let topics = cluster_state.topics.iter().enumerate();
    topics.filter(|(_, topic)| topic.columns.is_internal).map(|(index, _)| index).collect()
}

fn throughput(cluster_state: &ClusterState, row: RowId) -> Option<&Throughput> {
    cluster_state.unrecorded.throughput(&topic_of(cluster_state, row)?.columns.name, cluster_state.now)
}

/// Returns a measured value: `-` if it has not been measured, and `?` if that failed.
fn measured(
    cluster_state: &ClusterState,
    row: RowId,
    of: fn(&Throughput) -> Known<Field<'static>>,
) -> Field<'static> {
    match throughput(cluster_state, row).map(of) {
        Some(Ok(field)) => field,
        None | Some(Err(UnknownReason::NotAsked)) => Field::Missing("-"),
        Some(Err(_)) => Field::Missing("?"),
    }
}

fn measurement_age(cluster_state: &ClusterState, row: RowId) -> Option<Duration> {
    cluster_state.outdated(throughput(cluster_state, row)?.as_of, OFFSETS_CURRENT)
}

fn lacks_writes(cluster_state: &ClusterState, row: RowId) -> bool {
    throughput(cluster_state, row).is_some_and(Throughput::is_lower_bound)
}

fn activity(cluster_state: &ClusterState, row: RowId) -> Tone {
    let rate = throughput(cluster_state, row).and_then(|found| found.rate(WriteUnit::Records).ok());
    if rate.is_some_and(|rate| rate > 0.0) { Tone::Plain } else { Tone::Dim }
}

fn topic_of(cluster_state: &ClusterState, row: RowId) -> Option<&TopicEntry> {
    cluster_state.topics.get(row.0 as usize)
}

fn summary(cluster_state: &ClusterState, row: RowId) -> Option<Cow<'_, TopicSummary>> {
    cluster_state.summary(row.0 as usize)
}

fn tally(cluster_state: &ClusterState, row: RowId, of: fn(PartitionTallies) -> Tally) -> Tally {
    summary(cluster_state, row).map_or(Tally::Unknown, |summary| of(cluster_state.topic_tallies(&summary)))
}

fn worst_health(cluster_state: &ClusterState, row: RowId) -> Health {
    summary(cluster_state, row).map_or(Health::Well, |summary| summary.worst())
}
