//! Findings about unread records that retention has deleted, or is about to delete. Pure.

use std::time::Duration;

use kr_client::admin::TopicPartition;
use kr_text::count::counted;
use kr_text::duration::show_duration;

use super::finding::{GroupFinding, problem};
use super::progress::samples;
use super::{GroupEvidence, Pace};

/// Age of a record, in percent of `retention.ms`, from which it is about to be deleted.
const EXPIRING_PERCENT: i64 = 80;
/// Number of further deletions like the last one within which the start of the log may not reach a group.
const DELETIONS_AHEAD: i64 = 3;

fn read_partitions(case: &GroupEvidence) -> impl Iterator<Item = &TopicPartition> {
    let abandoned = case.abandoned_topics();
    case.second.positions.keys().filter(move |partition| !abandoned.contains(&*partition.topic))
}

/// Finds committed offsets before the start of the log or after its end.
pub(super) fn out_of_range(case: &GroupEvidence) -> Option<GroupFinding> {
    let observation = &case.second;
    let mut evidence = Vec::new();
    for partition in read_partitions(case) {
        let (Some(committed), log) = (observation.committed(partition), observation.log(partition)) else {
            continue;
        };
        if let Some(start) = log.start.filter(|start| committed < *start) {
            let gone = start - committed;
            evidence.push(format!(
                "{partition}: committed {committed}, but the log starts at {start}; {gone} were deleted"
            ));
        } else if let Some(end) = log.end.filter(|end| committed > *end) {
            evidence.push(format!("{partition}: committed {committed}, but the log ends at {end}"));
        }
    }
    problem(
        "out-of-range",
        format!("{} outside the log", offsets_are(evidence.len())),
        evidence,
        "members continue at the position set by auto.offset.reset; records before the log start offset were deleted unread",
    )
}

fn offsets_are(number: usize) -> String {
    if number == 1 { "1 committed offset is".to_owned() } else { format!("{number} committed offsets are") }
}

/// Finds partitions in which retention approaches a group that does not catch up.
pub(super) fn expiring(case: &GroupEvidence) -> Option<GroupFinding> {
    let (before, now) = (case.oldest(), &case.second);
    let by_age = |partition: &TopicPartition| {
        let (unread, retention_ms) =
            (now.unread_since(partition)?, *case.retention_ms.get(&*partition.topic)?);
        let (age, retention) =
            (unread.describe(now.at_ms), Duration::from_millis(retention_ms.unsigned_abs()));
        (now.at_ms - unread.at_ms >= retention_ms / 100 * EXPIRING_PERCENT).then(|| {
            format!(
                "{partition}: the oldest unread record is {age} old, and retention.ms is {}",
                show_duration(retention)
            )
        })
    };
    // This also covers retention.bytes.
    let by_distance = |partition: &TopicPartition| {
        let [was, is] =
            [before, now].map(|seen| Some(seen.committed(partition)? - seen.log(partition).start?));
        let (was, is) = was.zip(is)?;
        // Kafka Streams deletes the records of its repartition topics up to its committed offset.
        let is_purged = partition.topic.ends_with("-repartition");
        let has_deleted = before.log(partition).start < now.log(partition).start;
        (has_deleted && !is_purged && is > 0 && is / DELETIONS_AHEAD < was - is).then(|| {
            format!("{partition}: the start of the log was {was} records before the group, and now is {is}")
        })
    };
    let is_losing_ground = |partition: &&TopicPartition| {
        let keeps_up = || {
            now.lag(partition) < before.lag(partition)
                || Pace::of(&samples(case, partition)) == Some(Pace::KeepsUp)
        };
        now.lag(partition) > Some(0) && !(case.has_moved(partition) && keeps_up())
    };
    let evidence: Vec<String> = read_partitions(case)
        .filter(is_losing_ground)
        .filter_map(|partition| by_age(partition).or_else(|| by_distance(partition)))
        .collect();
    problem(
        "expiring",
        format!("{}: retention is about to delete unread records", counted(evidence.len(), "partition")),
        evidence,
        "raise retention.ms or retention.bytes of the topic until the group has caught up",
    )
}
