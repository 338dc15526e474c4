//! Reads the data for a change of offsets and plans it. Changes nothing.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::{CommittedOffset, FoundOffset, GroupType, OffsetSpec, Offsets, TopicPartition};
use kr_client::{Client, Error};
use kr_maps::CollectMap;
use kr_wire::fetch::IsolationLevel;
use kr_wire::ids::Offset;

use super::offset_change::OffsetChange;
use super::plan::{self, RequestedPosition};
use crate::group::changeable::ChangeableGroup;
use crate::group::hidden_offsets::note_if_all_hidden;
use crate::group::record_times::first_records;
use crate::report::{Failure, successes};
use crate::review::shown::ShownReview;

/// Maximum number of partitions for which the preview shows timestamps of records.
const TIMES_MAX: usize = 2_000;

/// Requested positions of one group.
#[derive(Debug)]
pub struct RequestedPositions {
    /// State of the group.
    pub standing: ChangeableGroup,
    /// Requested position of each partition.
    pub positions: BTreeMap<TopicPartition, RequestedPosition>,
    /// False if a selected topic or partition has no position, because it is missing or cannot be read.
    pub is_complete: bool,
    /// Committed offsets.
    pub offsets: Offsets,
}

/// Planned change of a group.
#[derive(Debug)]
pub struct GroupChange {
    /// Group id.
    pub group: String,
    /// Type of the group.
    pub group_type: GroupType,
    /// State of the group; absent if it does not exist.
    pub state: Option<String>,
    /// Change of each partition.
    pub rows: Vec<OffsetChange>,
    /// Committed offsets before the change, for `kr undo`.
    pub before: Offsets,
    /// Offsets copied from another group or a file, with their metadata.
    pub copied: BTreeMap<TopicPartition, CommittedOffset>,
}

/// Log start offset and high watermark of partitions.
pub(crate) type LogBounds = BTreeMap<TopicPartition, Result<(i64, i64), Failure>>;

/// Returns the committed offsets of groups and adds failures to the report.
pub async fn offsets_of(
    client: &Client,
    standing: &BTreeMap<String, ChangeableGroup>,
) -> (BTreeMap<String, Offsets>, Vec<Failure>) {
    let types = standing.iter().map(|(group, standing)| (group.clone(), standing.group_type)).collect_map();
    let mut failures = Vec::new();
    let offsets = successes(client.offsets_of_groups(&types).await, &mut failures);
    for (group, offsets) in &offsets {
        if standing.get(group).is_some_and(|group| group.state.is_some()) {
            note_if_all_hidden(client, offsets).await;
        }
    }
    (offsets.into_iter().collect_map(), failures)
}

/// Replaces positions such as `latest` by the offsets that a review has shown, and omits the partitions that it has not.
pub fn pin_positions(wanted: &mut BTreeMap<String, RequestedPositions>, shown: &ShownReview) {
    for (group, RequestedPositions { positions, .. }) in wanted {
        positions.retain(|partition, position| {
            let Some(offset) = shown.offset(group, partition) else { return false };
            // Only `current` keeps a committed offset that is outside the log.
            if *position != RequestedPosition::Current {
                *position = RequestedPosition::Exactly(offset.0);
            }
            true
        });
    }
}

/// Plans the change of each partition of each group. Partitions that cannot be read or reset are among the failures, and
/// groups without any other partition are omitted.
pub async fn plan(
    client: &Client,
    wanted: BTreeMap<String, RequestedPositions>,
) -> (Vec<GroupChange>, Vec<Failure>) {
    let partitions: BTreeSet<TopicPartition> =
        wanted.values().flat_map(|wanted| wanted.positions.keys().cloned()).collect();
    let logs = logs(client, &partitions).await;
    let mut failures: Vec<Failure> = logs.values().filter_map(|log| log.as_ref().err().cloned()).collect();

    let next_records = first_records(client, starts_of_skips(&wanted, &logs)).await;

    let mut changes = Vec::new();
    for (group, wanted) in wanted {
        let RequestedPositions { standing, positions, offsets, .. } = wanted;
        let mut rows = Vec::new();
        for (topic_partition, position) in positions {
            let Some(Ok((start, end))) = logs.get(&topic_partition) else { continue };
            let committed = offsets.get(&topic_partition).map(|committed| committed.offset.0);
            // A share group may have completed records after its start offset. Its lag leaves them out.
            let has_completed = standing.group_type == GroupType::Share
                && offsets.get(&topic_partition).is_some_and(|old| old.lag.unwrap_or(0) < end - old.offset.0);
            let redelivers = |to: i64| has_completed && to < *end;
            let next_record = committed
                .and_then(|offset| next_records.get(&(topic_partition.clone(), Offset(offset))))
                .map(|record| record.map_or(*end, |record| record.offset.0));
            match plan::new_offset(
                position,
                plan::PartitionOffsets { committed, next_record, start: *start, end: *end },
            ) {
                Ok(step) => rows.push(OffsetChange {
                    group: group.clone(),
                    topic: topic_partition.topic.to_string(),
                    partition: topic_partition.partition.0,
                    current: committed,
                    new: step.to,
                    out_of_range: step.wanted,
                    start: *start,
                    end: *end,
                    read_again: step.read_again.filter(|_| !redelivers(step.to)),
                    skipped: step.skipped,
                    current_record_ms: None,
                    new_record_ms: None,
                    verified: None,
                    redelivers: redelivers(step.to),
                }),
                Err(reason) => failures.push(refused(&group, &topic_partition, &reason)),
            }
        }

        let ChangeableGroup { group_type, state } = standing;
        let copied = BTreeMap::new();
        changes.push(GroupChange { group, group_type, state, rows, before: offsets, copied });
    }

    changes.retain(|change| !change.rows.is_empty());
    add_records(client, &mut changes).await;
    (changes, failures)
}

/// Returns the committed offsets inside their logs from which records are skipped by number.
fn starts_of_skips(
    wanted: &BTreeMap<String, RequestedPositions>,
    logs: &LogBounds,
) -> BTreeSet<(TopicPartition, Offset)> {
    let mut starts = BTreeSet::new();
    for RequestedPositions { positions, offsets, .. } in wanted.values() {
        for (partition, committed) in offsets {
            if let Some(RequestedPosition::Skip(_)) = positions.get(partition)
                && let Some(&Ok((start, end))) = logs.get(partition)
                && (start..end).contains(&committed.offset.0)
            {
                starts.insert((partition.clone(), committed.offset));
            }
        }
    }
    starts
}

fn refused(group: &str, partition: &TopicPartition, reason: &plan::ShiftError) -> Failure {
    let message = format!("cannot set the offset of group \"{group}\" in {partition}: {reason}");
    Failure::new("NOTHING_COMMITTED", partition.to_string(), message)
        .hint("use a position in the log instead: earliest, latest, an offset or a time")
}

/// Returns the bounds of logs, without waiting for a leader.
pub(crate) async fn logs(client: &Client, partitions: &BTreeSet<TopicPartition>) -> LogBounds {
    let all = |at: OffsetSpec| partitions.iter().map(|partition| (partition.clone(), at)).collect::<Vec<_>>();
    let isolation = IsolationLevel::ReadUncommitted;
    let earliest = all(OffsetSpec::Earliest);
    let latest = all(OffsetSpec::Latest);
    let (mut starts, mut ends) =
        tokio::join!(client.offsets_now(&earliest, isolation), client.offsets_now(&latest, isolation));

    let offset = |partition: &TopicPartition, found: Option<Result<FoundOffset, Error>>| match found {
        Some(Ok(FoundOffset { offset: Some(offset), .. })) => Ok(offset.0),
        Some(Err(error)) => Err(Failure::of(partition.to_string(), &error)),
        _ => {
            let what = format!("look up an offset of {partition}");
            let error = Error::Records { what, reason: "the leader did not report one".to_owned() };
            Err(Failure::of(partition.to_string(), &error))
        }
    };
    let log = |partition: &TopicPartition| {
        let end = offset(partition, ends.remove(partition));
        let start = offset(partition, starts.remove(partition));
        (partition.clone(), start.and_then(|start| end.map(|end| (start, end))))
    };
    partitions.iter().map(log).collect_map()
}

/// Adds the timestamps of the records at the old and new positions, and counts skipped records from the first real one.
async fn add_records(client: &Client, changes: &mut [GroupChange]) {
    let mut wanted = BTreeSet::new();
    let rows = changes.iter().flat_map(|change| &change.rows);
    for row in rows.take(TIMES_MAX) {
        for offset in [row.current, Some(row.new)].into_iter().flatten() {
            if (row.start..row.end).contains(&offset) {
                wanted.insert((row.topic_partition(), Offset(offset)));
            }
        }
    }
    let records = first_records(client, wanted).await;
    for row in changes.iter_mut().flat_map(|change| &mut change.rows) {
        let partition = row.topic_partition();
        let record_at = |offset: i64| records.get(&(partition.clone(), Offset(offset))).copied();
        let next_record = row.current.and_then(record_at);
        row.current_record_ms = next_record.flatten().and_then(|record| record.timestamp_ms);
        row.new_record_ms = record_at(row.new).flatten().and_then(|record| record.timestamp_ms);

        // The committed offset may be a transaction marker, or compaction may have removed its record.
        if let Some(record) = next_record {
            let first_unread = record.map_or(row.end, |record| record.offset.0);
            row.skipped = Some(row.new.saturating_sub(first_unread).max(0));
        }
    }
}
