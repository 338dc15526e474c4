//! Reads the digests of both sides. A partition that fails does not stop the others.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::TopicPartition;
use kr_client::consume::{Chunk, ReadNotice};
use kr_client::produce::Sequence;
use kr_client::{Client, Error, ReadEvent};
use kr_ops::error::OpsError;
use kr_ops::observer::{Event, Observer};
use kr_wire::batch::TimestampType;
use kr_wire::fetch::IsolationLevel;
use kr_wire::ids::ProducerId;

use super::digests::{Digest, DigestList, DigestStore};
use crate::batch::Piece;
use crate::contents::Ranges;
use crate::read_progress::ReadProgress;
use crate::reader::{ReadStep, Reader, consumer_of};
use crate::tally::Tally;

/// Digests of one side by partition.
pub(crate) type DigestLists = BTreeMap<TopicPartition, DigestList>;

/// Test of the partition, the producer and the offset of a record, which is true if this copy has written it.
type IsOwn<'a> = &'a dyn Fn(&TopicPartition, Option<ProducerId>, i64) -> bool;

/// Reads the records of a reader, and stores their digests. A partition that is in `targets` is read only a little
/// beyond the original of the target's last record. Failed partitions are missing in the result.
pub(crate) async fn read_source(
    mut reader: Reader<'_>,
    targets: &DigestLists,
    store: &mut DigestStore,
    tally: &mut Tally,
    observer: &mut dyn Observer,
) -> Result<DigestLists, OpsError> {
    let mut lists = DigestLists::new();
    for (partition, start) in &reader.starts {
        lists.insert(partition.clone(), DigestList::starting_at(*start));
    }
    let mut found_last_original = BTreeSet::new();

    tally.begin_progress("comparing", &reader.ranges);
    while let Some(step) = reader.next().await {
        // Records were deleted during the read, so the list starts again after them.
        if let ReadStep::Gap(gap) = step {
            lists.insert(gap.partition, DigestList::starting_at(gap.offsets.end));
            continue;
        }
        let Some(piece) = tally.note(step, observer) else { continue };

        let partition = piece.partition.clone();
        let digests = source_digests(piece)?;
        let list = lists.entry(partition.clone()).or_default();
        store.append(list, &digests)?;

        let Some(target) = targets.get(&partition) else { continue };
        if has_original_of_last_record(&digests, target) {
            found_last_original.insert(partition.clone());
        }
        if found_last_original.contains(&partition) && extends_beyond(list, target) {
            reader.stop(&partition);
        }
    }
    observer.notify(Event::ProgressEnded);

    lists.retain(|partition, _| !tally.failed.contains(partition));
    Ok(lists)
}

/// Returns true if one of the source's digests has the content and the timestamp of the target's last record.
fn has_original_of_last_record(source: &[Digest], target: &DigestList) -> bool {
    let Some(last) = target.last else { return false };
    source.iter().any(|digest| digest.content == last.content && digest.timestamp == last.timestamp)
}

/// Returns true if enough of the source has been read, once the original of the target's last record is among it.
fn extends_beyond(source: &DigestList, target: &DigestList) -> bool {
    let Some(last_read) = source.last else { return false };
    let Some(last_copy) = target.last else { return false };

    // The comparison must see a record that the target lacks, to know that something is left to copy.
    let has_more_records = source.count > target.count;
    // Records of one millisecond can be equal, so any of them may be the original. All of them must be read.
    let has_left_millisecond = last_read.timestamp != last_copy.timestamp;
    has_more_records && has_left_millisecond
}

fn source_digests(piece: Piece) -> Result<Vec<Digest>, Error> {
    let mut digests = Vec::new();
    for batch in piece.batches {
        let batch = batch.readable(&piece.partition);
        for record in batch.records(&batch.stored.open()?) {
            digests.push(Digest::of(&record?, true));
        }
    }
    Ok(digests)
}

/// Reads ranges of a target cluster, and stores the digests of their records. `is_own` recognizes those that this copy
/// has written. If records are deleted during the read, the list starts again after them.
pub(crate) async fn read_target(
    (client, isolation): (&Client, IsolationLevel),
    ranges: &Ranges,
    is_own: IsOwn<'_>,
    store: &mut DigestStore,
    observer: &mut dyn Observer,
) -> Result<BTreeMap<TopicPartition, Result<DigestList, Error>>, OpsError> {
    let mut lists = BTreeMap::new();
    for (partition, range) in ranges {
        lists.insert(partition.clone(), Ok(DigestList::starting_at(range.start)));
    }

    let mut progress = ReadProgress::new("reading the target", ranges);
    let mut consumer = consumer_of(client, ranges, isolation);
    while let Some(event) = consumer.next_event().await? {
        match event {
            ReadEvent::Records(chunk) => {
                let Some(Ok(list)) = lists.get_mut(&chunk.topic_partition) else { continue };
                let digests = target_digests(&chunk, is_own, list)?;
                store.append(list, &digests)?;
                progress.advance(&chunk.topic_partition, chunk.next.0, chunk.size(), observer);
            }
            ReadEvent::Notice { topic_partition, notice: ReadNotice::Deleted(deleted) } => {
                lists.insert(topic_partition, Ok(DigestList::starting_at(deleted.end.0)));
            }
            ReadEvent::Lost { topic_partition, error } => {
                lists.insert(topic_partition, Err(error));
            }
            ReadEvent::Delayed { reason, .. } => observer.warn(format!("{reason}; trying again")),
            ReadEvent::Notice { .. } | ReadEvent::Grown { .. } => {}
        }
    }
    observer.notify(Event::ProgressEnded);
    Ok(lists)
}

/// Returns the digests of a chunk, and notes the facts of its batches in the list.
fn target_digests(chunk: &Chunk, is_own: IsOwn<'_>, list: &mut DigestList) -> Result<Vec<Digest>, Error> {
    let partition = &chunk.topic_partition;
    list.bytes += chunk.size() as u64;

    let mut digests = Vec::new();
    for batch in &chunk.batches {
        if let Some(header) = batch.whole().map(|batch| batch.header)
            && is_own(partition, header.producer_id, header.base_offset.0)
        {
            let count = header.last_offset_delta.unsigned_abs() as usize + 1;
            list.own_end = Sequence::of(&header).map(|first| (first.after(count), header.next_offset().0));
        }

        for record in batch.open()?.records() {
            let record = record?;
            list.has_append_time |= record.timestamp_type() == TimestampType::LogAppendTime;
            digests.push(Digest::of(&record, is_own(partition, record.batch.producer_id, record.offset.0)));
        }
    }
    Ok(digests)
}
