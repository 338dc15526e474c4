//! Table of partitions. A row consists of the index of the topic and the number of the partition.

use kr_client::admin::TopicPartition;
use kr_monitor::format::words::{ids, missing};
use kr_monitor::snapshot::{Partition, scan_counter};
use kr_monitor::state::ClusterState;
use kr_monitor::state::health::Health;
use kr_monitor::state::partition_columns::Facts;
use kr_monitor::state::topic_summary::TopicEntry;
use kr_wire::ids::{NodeId, PartitionId};

use super::measure::Measure;
use super::{Column, Entity, Field, RowId, Table, events, recent};
use crate::theme::Tone;

/// Table of partitions.
pub static PARTITIONS: Table = Table {
    columns: COLUMNS,
    rows,
    entity: |cluster_state, row| topic_partition(cluster_state, row).map(Entity::Partition),
    row: |cluster_state, entity| match entity {
        Entity::Partition(topic_partition) => row_of(cluster_state, topic_partition),
        _ => None,
    },
    fold: None,
    topic: Some(topic_of),
    sort: Some(("state", true)),
};

const COLUMNS: &[Column] = &[
    Column::text("topic", "TOPIC", 10, |cluster_state, row| {
        Field::maybe_text(cluster_state.topics.get(topic_of(row)).map(|topic| &*topic.columns.name), "-")
    })
    .growing()
    .named()
    .ordered(|row| row.0 >> 32)
    .searched(|cluster_state, word| cluster_state.partition_columns.names_containing(word))
    .about("topic name"),
    Column::number("part", "PART", 4, |_, row| Field::Number(i64::from(number(row).0)))
        .found_by_name(|cluster_state, row, word| {
            let topic = cluster_state.topics.get(topic_of(row));
            topic.is_some_and(|topic| names_partition(word, &topic.columns.name, number(row).0..=number(row).0))
        })
        .about("partition"),
    Column::number("leader", "LEAD", 4, |cluster_state, row| {
        Field::maybe(facts(cluster_state, row).and_then(|p| p.leader).map(|id| id.0.into()), "none")
    })
    .measured(Measure::NodeId)
    .counted(|cluster_state, rows, numbers| count(cluster_state, rows, numbers, |facts| facts.leader))
    .labelled(|cluster_state, row| doubtful_leader(cluster_state, &facts(cluster_state, row)?))
    .toned(leader_tone)
    .changing(former_leader)
    .about("current leader; after an election, the former one comes first"),
    Column::number("preferred", "PREF", 4, |cluster_state, row| {
        Field::maybe(facts(cluster_state, row).and_then(|p| p.replicas.first()).map(|id| id.0.into()), "-")
    })
    .counted(|cluster_state, rows, numbers| count(cluster_state, rows, numbers, |facts| facts.preferred))
    .ranked(6)
    .about("preferred leader: the first of the replicas"),
    Column::number("epoch", "EPOCH", 5, |cluster_state, row| {
        Field::maybe(facts(cluster_state, row).and_then(|p| p.epoch).map(|epoch| epoch.0.into()), "?")
    })
    .counted(|cluster_state, rows, numbers| count(cluster_state, rows, numbers, |facts| facts.epoch))
    .changing(|cluster_state, row| recent::epoch(cluster_state, &topic_partition(cluster_state, row)?))
    .about("leader epoch: grows by one with each election"),
    Column::text("isr", "ISR", 5, |cluster_state, row| {
        facts(cluster_state, row).map_or(Field::Missing("-"), |p| Field::Nodes(p.isr))
    })
    .counted(|cluster_state, rows, numbers| count(cluster_state, rows, numbers, |facts| facts.isr))
    .labelled(|cluster_state, row| describe_isr(cluster_state, &topic_partition(cluster_state, row)?))
    .with_words(&[])
    .about("in-sync replicas; filter with isr<3 by number, isr~3 by broker"),
    Column::text("replicas", "REPLICAS", 8, |cluster_state, row| {
        facts(cluster_state, row).map_or(Field::Missing("-"), |p| Field::Nodes(p.replicas))
    })
    .counted(|cluster_state, rows, numbers| count(cluster_state, rows, numbers, |facts| facts.replicas))
    .ranked(3)
    .with_words(&[])
    .about("replicas in the order of the assignment"),
    Column::number("rf", "RF", 3, |cluster_state, row| {
        Field::maybe(replication_factor(cluster_state, row).map(|factor| factor as i64), "-")
    })
    .counted(|cluster_state, rows, numbers| {
        if cluster_state.reassignments().is_empty() {
            return count(cluster_state, rows, numbers, |facts| facts.replicas);
        }
        let factors = rows.iter().map(|row| replication_factor(cluster_state, *row));
        numbers.extend(factors.map(|factor| factor.map_or(f64::NAN, |factor| factor as f64)));
    })
    .ranked(9)
    .about("replication factor"),
    Column::number("min", "MIN", 3, |cluster_state, row| {
        let min = cluster_state.summary(topic_of(row)).and_then(|summary| summary.criteria.min_isr);
        let min = min.zip(facts(cluster_state, row)).map(|(min, partition)| min.of(partition.replicas.len()));
        Field::maybe(min.map(i64::from), "?")
    })
    .ranked(5)
    .aged(|cluster_state, row| cluster_state.config_age(&cluster_state.topics.get(topic_of(row))?.columns.name))
    .about("min.insync.replicas"),
    Column::number("behind", "BEHIND", 7, |cluster_state, row| {
        Field::maybe(topic_partition(cluster_state, row).and_then(|topic_partition| cluster_state.worst_behind(&topic_partition)), "-")
    })
    .ranked(2)
    .filled(|cluster_state| rows_of(cluster_state, cluster_state.ends.keys()))
    .aged(|cluster_state, row| cluster_state.ends_age(&topic_partition(cluster_state, row)?))
    .about("records that the slowest replica lacks"),
    Column::number("since", "SINCE", 6, |cluster_state, row| {
        let when = topic_partition(cluster_state, row).and_then(|topic_partition| cluster_state.changed.get(&topic_partition).copied());
        when.map_or(Field::Missing("-"), |when| Field::Span(cluster_state.now.since(when.latest())))
    })
    .measured(Measure::Seconds)
    .ranked(4)
    .filled(|cluster_state| rows_of(cluster_state, cluster_state.changed.keys()))
    .about("time since the leader or the ISR changed"),
    Column::number("size", "SIZE", 8, |cluster_state, row| {
        let leader = facts(cluster_state, row).and_then(|p| p.leader);
        let bytes = leader.zip(topic_partition(cluster_state, row)).and_then(|(leader, topic_partition)| cluster_state.size(&topic_partition, leader));
        bytes.map_or(Field::Missing("-"), Field::Bytes)
    })
    .measured(Measure::Bytes)
    .ranked(8)
    .aged(|cluster_state, row| cluster_state.disks_age(facts(cluster_state, row)?.leader?))
    .about("size on the leader's disk"),
    Column::text("state", "STATE", 13, |cluster_state, row| {
        let health = health(cluster_state, row);
        Field::Ranked(health as u8, health.word())
    })
    .labelled(|cluster_state, row| Some(health(cluster_state, row).label().to_owned()))
    .toned(state_tone)
    .with_words(&Health::WORDS)
    .with_synonyms(&Health::SYNONYMS)
    .about("ok, not preferred (not on its preferred leader), reassigning, under-replicated, below min ISR or offline"),
];

/// Splits text such as `orders-7` or `orders-` into the end of a topic's name and the start of a partition's number.
pub fn split_name(text: &str) -> Option<(&str, &str)> {
    text.rsplit_once('-')
        .filter(|(topic, digits)| !topic.is_empty() && digits.bytes().all(|byte| byte.is_ascii_digit()))
}

/// Returns true if a lower-case word reaches from the name of a topic into the number of one of these partitions.
pub fn names_partition(word: &str, topic: &str, mut numbers: impl Iterator<Item = i32>) -> bool {
    let Some((end, digits)) = split_name(word) else { return false };
    let tail = topic.len().checked_sub(end.len()).and_then(|start| topic.get(start..));
    tail.is_some_and(|tail| tail.eq_ignore_ascii_case(end))
        && numbers.any(|number| number.to_string().starts_with(digits))
}

/// Returns the former leader of the row's partition while its move is marked.
pub fn former_leader(cluster_state: &ClusterState, row: RowId) -> Option<String> {
    recent::leader(cluster_state, &topic_partition(cluster_state, row)?)
}

/// Formats a reported leader that cannot be trusted as `2?`.
pub fn doubtful_leader(cluster_state: &ClusterState, partition: &Partition<'_>) -> Option<String> {
    let leader = partition.leader?;
    (!cluster_state.is_leader_known(partition)).then(|| format!("{leader}?"))
}

fn leader_tone(cluster_state: &ClusterState, row: RowId) -> Tone {
    if health(cluster_state, row) == Health::Offline {
        Tone::Bad
    } else if former_leader(cluster_state, row).is_some() {
        Tone::Leader
    } else {
        Tone::Plain
    }
}

/// Formats an ISR with the replicas that it lacks or has just gained: `1,3 (broker 2 out)`, `1,2,3 (broker 2 in)`.
/// An ISR that may be outdated is `1,3?`.
pub fn describe_isr(cluster_state: &ClusterState, topic_partition: &TopicPartition) -> Option<String> {
    let partition = cluster_state.partition(topic_partition)?;
    let isr = ids(partition.isr);
    if !cluster_state.are_isrs_current() {
        return Some(format!("{isr}?"));
    }

    let absent = missing(partition.replicas, partition.isr);
    if !absent.is_empty() && !partition.isr.is_empty() {
        return Some(format!("{isr} ({} out)", events::brokers(&absent)));
    }

    Some(match recent::joined(cluster_state, topic_partition) {
        Some(joined) => format!("{isr} ({} in)", events::brokers(&joined)),
        None => isr,
    })
}

/// Moves the partitions whose former leader is still out of sync to the front. Rows otherwise keep their order.
pub fn put_moved_first(cluster_state: &ClusterState, rows: &mut Vec<RowId>) {
    if cluster_state.counts.under_replicated == 0 {
        return;
    }

    let mut moved = Vec::new();
    for index in 0..cluster_state.topics.len() {
        let Some(summary) = cluster_state.summary(index) else { continue };
        // The events below tell about the partitions whose changes were seen.
        for number in summary.failed_over() {
            let partition = TopicPartition::new(summary.name().clone(), *number);
            if !cluster_state.changed.contains_key(&partition) {
                moved.push(pack(index, *number));
            }
        }
    }
    for broker in
        cluster_state.loads.keys().filter(|id| cluster_state.broker_tallies(**id).lagging.is_positive())
    {
        moved.extend(rows_of(cluster_state, recent::lost_by(cluster_state, *broker).iter()));
    }
    moved.sort_unstable();

    let first: Vec<RowId> = rows.extract_if(.., |row| moved.binary_search(row).is_ok()).collect();
    rows.splice(..0, first);
}

/// Appends the numbers of many rows; -1 stands for none. Consecutive rows often belong to the same topic.
fn count(
    cluster_state: &ClusterState,
    rows: &[RowId],
    numbers: &mut Vec<f64>,
    value: impl Fn(&Facts) -> i32,
) {
    for rows in rows.chunk_by(|one, next| topic_of(*one) == topic_of(*next)) {
        let topic = cluster_state.partition_columns.topic(topic_of(rows[0]));
        numbers.extend(rows.iter().map(|row| {
            scan_counter::count();
            let value = topic.get(number(*row).0 as usize).map(&value);
            value.filter(|value| *value >= 0).map_or(f64::NAN, f64::from)
        }));
    }
}

/// Packs topic index and partition into a row.
pub fn pack(topic: usize, partition: PartitionId) -> RowId {
    RowId(((topic as u64) << 32) | u64::from(partition.0.unsigned_abs()))
}

fn topic_of(row: RowId) -> usize {
    (row.0 >> 32) as usize
}

fn number(row: RowId) -> PartitionId {
    PartitionId((row.0 & 0x7fff_ffff) as i32)
}

fn rows(cluster_state: &ClusterState) -> Vec<RowId> {
    let mut rows = Vec::with_capacity(cluster_state.counts.partitions);
    cluster_state.topics_in_order().for_each(|index| rows.extend(rows_of_topic(cluster_state, index)));
    rows
}

fn rows_of_topic(cluster_state: &ClusterState, index: usize) -> impl Iterator<Item = RowId> {
    (0..cluster_state.topics[index].columns.len()).map(move |number| pack(index, PartitionId(number as i32)))
}

fn partition_of(
    cluster_state: &ClusterState,
    row: RowId,
) -> Option<(&TopicEntry, PartitionId, Partition<'_>)> {
    let topic = cluster_state.topics.get(topic_of(row))?;
    Some((topic, number(row), topic.columns.partition(number(row))?))
}

fn facts(cluster_state: &ClusterState, row: RowId) -> Option<Partition<'_>> {
    partition_of(cluster_state, row).map(|(_, _, partition)| partition)
}

fn replication_factor(cluster_state: &ClusterState, row: RowId) -> Option<usize> {
    cluster_state.replication_factor(&cluster_state.topics.get(topic_of(row))?.columns, number(row))
}

/// Returns the rows of a topic.
pub fn rows_in(cluster_state: &ClusterState, topic: &str) -> Vec<RowId> {
    cluster_state.topic_index(topic).map_or(Vec::new(), |index| rows_of_topic(cluster_state, index).collect())
}

/// Returns the rows of the partitions with a replica on a broker.
pub fn rows_on(cluster_state: &ClusterState, broker: NodeId) -> Vec<RowId> {
    let mut rows = rows(cluster_state);
    rows.retain(|row| {
        facts(cluster_state, *row).is_some_and(|partition| partition.replicas.contains(&broker))
    });
    rows
}

/// Returns the rows of partitions with problems.
pub fn problem_rows(cluster_state: &ClusterState) -> Vec<RowId> {
    let mut ill = Vec::new();
    for index in cluster_state.topics_in_order() {
        let summary = cluster_state.summary(index);
        let unwell = summary.iter().flat_map(|summary| summary.unhealthy());
        let found = unwell.filter(|(_, health)| health.is_problem());
        ill.extend(found.map(|(number, _)| pack(index, *number)));
    }
    ill
}

/// Returns the partition of a row.
pub fn topic_partition(cluster_state: &ClusterState, row: RowId) -> Option<TopicPartition> {
    partition_of(cluster_state, row)
        .map(|(topic, number, _)| TopicPartition::new(topic.columns.name.clone(), number))
}

fn row_of(cluster_state: &ClusterState, topic_partition: &TopicPartition) -> Option<RowId> {
    let index = cluster_state.topic_index(&topic_partition.topic)?;
    cluster_state.topics[index].columns.partition(topic_partition.partition)?;
    Some(pack(index, topic_partition.partition))
}

/// Returns the rows of the partitions that exist, in the order of the input.
fn rows_of<'a>(
    cluster_state: &ClusterState,
    partitions: impl Iterator<Item = &'a TopicPartition>,
) -> Vec<RowId> {
    // Consecutive partitions often belong to the same topic.
    let mut last: Option<(&str, Option<usize>)> = None;
    let row = |topic_partition: &'a TopicPartition| {
        let index = match last {
            Some((name, index)) if *name == *topic_partition.topic => index,
            _ => cluster_state.topic_index(&topic_partition.topic),
        };
        last = Some((&topic_partition.topic, index));
        let index = index?;
        let is_there = usize::try_from(topic_partition.partition.0)
            .is_ok_and(|n| n < cluster_state.topics[index].columns.len());
        is_there.then(|| pack(index, topic_partition.partition))
    };
    partitions.filter_map(row).collect()
}

/// Returns the state of the row's partition.
pub fn health(cluster_state: &ClusterState, row: RowId) -> Health {
    cluster_state.summary(topic_of(row)).map_or(Health::Well, |summary| summary.health(number(row)))
}

/// Returns the tone of a state.
pub fn tone(health: Health) -> Tone {
    match health {
        Health::Well | Health::NotPreferred => Tone::Plain,
        Health::Reassigned => Tone::Note,
        Health::UnderReplicated => Tone::Warn,
        Health::UnderMin | Health::Offline => Tone::Bad,
    }
}

fn state_tone(cluster_state: &ClusterState, row: RowId) -> Tone {
    tone(health(cluster_state, row))
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use kr_monitor::snapshot::{Observation, ObservedValue, Source, Time, TopicColumns, Topics};
    use kr_wire::ids::{LeaderEpoch, NodeId};

    use super::super::filter::Filter;
    use super::*;

    /// Creates two topics. Some partitions have no leader, no known epoch, or an empty ISR.
    fn cluster_state() -> ClusterState {
        let nodes = [1, 2, 3].map(NodeId);
        let topic = |name: &str, leaders: &[i32]| {
            let mut topic = TopicColumns::new(name, None, false);
            for (index, leader) in leaders.iter().enumerate() {
                topic.push(Partition {
                    leader: NodeId::from_wire(*leader),
                    epoch: LeaderEpoch::from_wire(*leader - 1),
                    replicas: &nodes,
                    isr: &nodes[..index % 4],
                    offline: &[],
                });
            }
            Arc::new(topic)
        };
        let topics = vec![topic("Orders", &[1, -1, 3]), topic("payments", &[2, 0, -1, 2, 3])];
        let mut cluster_state = ClusterState::default();
        let topics = Topics { is_complete: true, topics, gone: Vec::new() };
        cluster_state.observe(Observation::Topics(ObservedValue::new(topics, Time(1), Source::Metadata)));
        cluster_state.settle();
        cluster_state
    }

    #[test]
    fn numbers_of_many_rows_equal_those_of_single_rows() {
        let cluster_state = cluster_state();
        let mut rows = rows(&cluster_state);
        rows.reverse();
        rows.extend([pack(7, PartitionId(0)), pack(0, PartitionId(3))]);
        for column in COLUMNS {
            let Some(numbers) = column.numbers else { continue };
            let mut at_once = Vec::new();
            numbers(&cluster_state, &rows, &mut at_once);
            let at_once: Vec<Option<f64>> =
                at_once.into_iter().map(|number| Some(number).filter(|number| !number.is_nan())).collect();
            let each: Vec<_> = rows.iter().map(|row| (column.value)(&cluster_state, *row).number()).collect();
            assert_eq!(at_once, each, "{}", column.id);
        }
    }

    /// Recordings replay the filters that were typed.
    #[test]
    fn filter_accepts_former_labels_of_states() {
        let cluster_state = cluster_state();
        let rows = Arc::new(rows(&cluster_state));
        let found = |text| Filter::parse(text, COLUMNS).unwrap().select(&cluster_state, &rows, COLUMNS).len();
        assert!(found("moved") > 0 && found("urp") > 0);
        assert_eq!(found("urp"), found("state=under-replicated"));
        for former in ["moved", "move", "state=moved"] {
            assert_eq!(found(former), found("preferred"), "{former}");
        }
    }

    #[test]
    fn filter_results_are_equal_for_bulk_and_single_rows() {
        let settled = cluster_state();
        let unsettled = ClusterState { is_counted: false, ..settled.clone() };
        let rows = Arc::new(rows(&settled));
        for text in
            ["orders", "!orders", "leader=2", "leader!=2", "!leader=2", "isr<rf", "isr!=leader", "epoch>=0"]
        {
            let filter = Filter::parse(text, COLUMNS).unwrap();
            let found = filter.select(&settled, &rows, COLUMNS);
            assert_eq!(found, filter.select(&unsettled, &rows, COLUMNS), "{text}");
            assert!(!found.is_empty() && found.len() < rows.len(), "{text}");
        }
    }
}
