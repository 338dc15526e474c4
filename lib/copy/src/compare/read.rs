//! Reads the digests of both sides. A partition that fails does not stop the others.

use std::collections::BTreeMap;

use kr_client::admin::TopicPartition;
use kr_client::consume::Chunk;
use kr_client::produce::Sequence;
use kr_client::{Client, Error, ReadEvent};
use kr_ops::error::OpsError;
use kr_ops::observer::{Event, Observer, StepProgress};
use kr_wire::batch::TimestampType;
use kr_wire::fetch::IsolationLevel;
use kr_wire::ids::ProducerId;

use super::digests::{Digest, DigestList, DigestStore};
use crate::contents::Ranges;
use crate::reader::{ReadStep, Reader, consumer_of};
use crate::tally::{Tally, length};

/// Digests by partition.
pub(crate) type Sides = BTreeMap<TopicPartition, DigestList>;

/// Test of the partition, the producer and the offset of a record, which is true if this copy has written it.
type IsOwn<'a> = &'a dyn Fn(&TopicPartition, Option<ProducerId>, i64) -> bool;

/// Reads all records of a reader. A partition that is in `targets` is read only a little beyond the last record there.
pub(crate) async fn read_source(
    mut reader: Reader<'_>,
    targets: &Sides,
    store: &mut DigestStore,
    tally: &mut Tally,
    observer: &mut dyn Observer,
) -> Result<Sides, OpsError> {
    let mut sides: Sides = reader
        .starts
        .iter()
        .map(|(partition, start)| (partition.clone(), DigestList::starting_at(*start)))
        .collect();
    let mut has_reached = BTreeMap::new();
    tally.begin_progress("comparing", &reader.ranges);
    while let Some(step) = reader.next().await {
        if let ReadStep::Gap(partition, deleted) = step {
            sides.insert(partition, DigestList::starting_at(deleted.end));
            continue;
        }
        let Some(piece) = tally.note(step, observer) else { continue };
        let (partition, mut digests) = (piece.partition, Vec::new());
        for batch in piece.batches {
            let batch = batch.readable(&partition);
            for record in batch.records(&batch.stored.open()?) {
                digests.push(Digest::of(&record?, true));
            }
        }
        let list = sides.entry(partition.clone()).or_default();
        store.append(list, &digests)?;
        if let Some(DigestList { last: Some(last), count, .. }) = targets.get(&partition) {
            let has_reached: &mut bool = has_reached.entry(partition.clone()).or_default();
            *has_reached |= digests
                .iter()
                .any(|digest| (digest.content, digest.timestamp) == (last.content, last.timestamp));
            if *has_reached
                && list.count > *count
                && list.last.is_some_and(|own| own.timestamp != last.timestamp)
            {
                reader.stop(&partition);
            }
        }
    }
    observer.notify(Event::ProgressEnded);
    sides.retain(|partition, _| !tally.failed.contains(partition));
    Ok(sides)
}

/// Reads offsets of a target cluster.
pub(crate) async fn read_target(
    (client, isolation): (&Client, IsolationLevel),
    ranges: &Ranges,
    is_own: IsOwn<'_>,
    store: &mut DigestStore,
    observer: &mut dyn Observer,
) -> Result<BTreeMap<TopicPartition, Result<DigestList, Error>>, OpsError> {
    let mut sides: BTreeMap<_, _> = ranges
        .iter()
        .map(|(partition, range)| (partition.clone(), Ok(DigestList::starting_at(range.start))))
        .collect();
    let mut consumer = consumer_of(client, ranges, isolation);
    let (all_offsets, mut offsets, mut done) = (ranges.values().map(length).sum::<u64>(), 0, 0);
    while let Some(event) = consumer.next_event().await? {
        match event {
            ReadEvent::Records(chunk) => {
                let Some(Ok(list)) = sides.get_mut(&chunk.topic_partition) else { continue };
                let digests = digests_of(&chunk, is_own, list)?;
                store.append(list, &digests)?;
                (offsets, done) =
                    (offsets + length(&(chunk.from.0..chunk.next.0)), done + chunk.size() as u64);
                let total = (done as f64 * all_offsets as f64 / offsets.max(1) as f64) as u64;
                observer.notify(Event::Progress(StepProgress {
                    label: "reading the target",
                    done,
                    total,
                    state: String::new(),
                }));
            }
            ReadEvent::Lost { topic_partition, error } => drop(sides.insert(topic_partition, Err(error))),
            ReadEvent::Delayed { reason, .. } => observer.warn(format!("{reason}; trying again")),
            ReadEvent::Notice { .. } | ReadEvent::Grown { .. } => {}
        }
    }
    observer.notify(Event::ProgressEnded);
    Ok(sides)
}

/// Returns the digests of a chunk, and notes the facts of its batches in the list.
fn digests_of(chunk: &Chunk, is_own: IsOwn<'_>, list: &mut DigestList) -> Result<Vec<Digest>, Error> {
    let (partition, mut digests) = (&chunk.topic_partition, Vec::new());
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
