//! Table of the partitions that a group consumes. Its rows are those of the group's report.

use std::cmp::Reverse;

use kr_client::admin::TopicPartition;
use kr_monitor::snapshot::{GroupMember, GroupOffset, PartitionReport};
use kr_monitor::state::lag::time_lag;
use kr_monitor::state::{ClusterState, GroupTrack};

use super::measure::Measure;
use super::{Column, Field, RowId, Table};

/// Number of the low bits of a row, which are the index of its partition. The others are the index of the group.
const PARTITION_BITS: u32 = 32;

/// Difference within which two waits count as alike, so that commits do not keep reordering the rows.
const ALIKE_WITHIN_MS: i64 = 30_000;

/// Table of the page of a group. Its rows cannot be selected.
pub static GROUP_PARTITIONS: Table = Table {
    columns: COLUMNS,
    rows: |_| Vec::new(),
    entity: |_, _| None,
    row: |_, _| None,
    fold: None,
    topic: None,
    sort: None,
};

const COLUMNS: &[Column] = &[
    Column::text("partition", "PARTITION", 20, |cluster, row| {
        field(cluster, row, |_, partition| Some(Field::Text(partition.topic_partition.to_string().into())))
    })
    .ordered(|row| row.0)
    .about("topic and number of the partition"),
    Column::text("topic", "TOPIC", 20, |cluster, row| {
        field(cluster, row, |_, partition| Some(Field::Text((*partition.topic_partition.topic).into())))
    })
    .about("topic of the partition"),
    Column::text("owner", "OWNER", 20, |cluster, row| {
        field(cluster, row, |track, partition| {
            let member = owner(track, partition)?;
            Some(Field::Text(member.instance.as_deref().unwrap_or(&member.client).into()))
        })
    })
    .about("member that reads it"),
    Column::text("host", "HOST", 15, |cluster, row| {
        field(cluster, row, |track, partition| Some(Field::Text((*owner(track, partition)?.host).into())))
    })
    .about("host of that member"),
    Column::number("committed", "COMMITTED", 9, |cluster, row| {
        field(cluster, row, |track, partition| {
            Some(Field::Number(offset_of(track, &partition.topic_partition)?.committed?.0))
        })
    })
    .about("committed offset"),
    Column::number("end", "END", 9, |cluster, row| {
        field(cluster, row, |track, partition| {
            Some(Field::Number(offset_of(track, &partition.topic_partition)?.end.as_ref().ok()?.0))
        })
    })
    .about("high watermark"),
    Column::number("lag", "LAG", 7, |cluster, row| {
        field(cluster, row, |_, partition| partition.lag.map(Field::Number))
    })
    .about("records that the group has not read"),
    Column::number("behind", "BEHIND", 7, |cluster, row| {
        field(cluster, row, |track, partition| {
            time_lag(partition.unread_since?, track.latest.as_of).map(Field::Span)
        })
    })
    .measured(Measure::Seconds)
    .about("lag in time: the age of the oldest unread record"),
];

/// Returns the rows of a group, worst first. A group without a report has none.
pub fn rows(cluster: &ClusterState, id: &str) -> Vec<RowId> {
    let Some((group, (_, track))) =
        (0_u64..).zip(cluster.group_details.iter()).find(|(_, (name, _))| &***name == id)
    else {
        return Vec::new();
    };
    let order = track.report().map(|report| worst_first(&report.partitions)).unwrap_or_default();
    order.into_iter().map(|index| RowId(group << PARTITION_BITS | index as u64)).collect()
}

/// Returns the indexes of partitions by decreasing wait, and then lag. An unknown lag comes before a lag of 0.
pub fn worst_first(partitions: &[PartitionReport]) -> Vec<usize> {
    let since_ms = |partition: &PartitionReport| partition.unread_since.map(|since| since.at_ms);
    let oldest_ms = partitions.iter().filter_map(since_ms).min().unwrap_or(0);

    let mut order: Vec<usize> = (0..partitions.len()).collect();
    order.sort_by_key(|index| {
        let partition = &partitions[*index];
        let newness =
            since_ms(partition).map_or(i64::MAX, |at_ms| at_ms.saturating_sub(oldest_ms) / ALIKE_WITHIN_MS);
        (newness, Reverse(partition.lag.unwrap_or(0)), partition.lag.is_some())
    });
    order
}

/// Returns the index of a row's partition in the report of its group.
pub fn partition_index(row: RowId) -> usize {
    (row.0 & ((1 << PARTITION_BITS) - 1)) as usize
}

/// Returns the offsets of a group in a partition.
pub fn offset_of<'a>(track: &'a GroupTrack, partition: &TopicPartition) -> Option<&'a GroupOffset> {
    let offsets = track.latest.value.offsets.as_ref().ok()?;
    offsets.binary_search_by(|offset| offset.topic_partition.cmp(partition)).ok().map(|index| &offsets[index])
}

fn owner<'a>(track: &'a GroupTrack, partition: &PartitionReport) -> Option<&'a GroupMember> {
    track.latest.value.members.get(partition.owners.first()?.member)
}

/// Returns a value of a row's partition, or a missing one.
fn field<'a>(
    cluster: &'a ClusterState,
    row: RowId,
    value: fn(&'a GroupTrack, &'a PartitionReport) -> Option<Field<'a>>,
) -> Field<'a> {
    let track = cluster.group_details.values().nth((row.0 >> PARTITION_BITS) as usize);
    let found = track.and_then(|track| value(track, track.report()?.partitions.get(partition_index(row))?));
    found.unwrap_or(Field::Missing("-"))
}

#[cfg(test)]
mod tests {
    use kr_health::Since;
    use kr_wire::ids::PartitionId;

    use super::*;

    #[test]
    fn longest_wait_comes_first_and_the_lag_decides_between_similar_ones() {
        let partition = |(lag, waited_s): (Option<i64>, Option<i64>)| PartitionReport {
            topic_partition: TopicPartition::new("t", PartitionId(0)),
            owners: Vec::new(),
            lag,
            unread_since: waited_s.map(|waited_s| Since { at_ms: -waited_s * 1_000, is_exact: true }),
        };
        let partitions = [
            (Some(0), None),
            (None, None),
            (Some(90), Some(8)),
            (Some(500), Some(3)),
            (Some(4), Some(1_500)),
        ];

        assert_eq!(worst_first(&partitions.map(partition)), [4, 3, 2, 1, 0]);
    }
}
