//! Compares the records of a reader with those in a cluster, one by one: key, value, headers and timestamp.
//!
//! For a copy to a cluster, the reader has the source. For a copy to an archive, it has the archive.

use std::collections::BTreeMap;
use std::ops::Range;

use kr_client::admin::TopicPartition;
use kr_client::{Client, Consumer, ConsumerOptions, Error, OffsetRange, RecordRef};
use kr_ops::error::Kind;
use kr_ops::observer::{Event, Observer, warn_each};
use kr_ops::report::Failure;
use kr_text::count::counted;
use kr_wire::batch::TimestampType;
use kr_wire::ids::Offset;

use crate::batch::{Piece, Run};
use crate::reader::{ReadStep, Reader};
use crate::tally::Tally;

/// Partition of the cluster that has the same records as one of the reader.
#[derive(Debug)]
pub(crate) struct Counterpart {
    pub partition: TopicPartition,
    /// Runs of source offsets, each with the offset of its first record in the cluster, ascending.
    pub mapping: Vec<(Run, i64)>,
    /// Source offset before which records may have been left out on purpose.
    pub selected_before: i64,
    /// True if the cluster may have removed records since the copy.
    pub may_lack_records: bool,
    /// Offset from which the reader must have every record of the cluster.
    pub complete_from: Option<i64>,
}

/// Differences in one partition.
#[derive(Debug, Default)]
struct Differences {
    equal: u64,
    /// Records that cannot be compared, because the cluster has removed them.
    removed: u64,
    /// Number of records and first source offset for each kind of difference.
    found: BTreeMap<&'static str, (u64, i64)>,
}

impl Differences {
    fn add(&mut self, kind: &'static str, offset: i64) {
        self.found.entry(kind).or_insert((0, offset)).0 += 1;
    }
}

/// Checksum of the content of a record, and its timestamp unless the broker has set that.
type Fingerprint = (u32, Option<i64>);

fn fingerprint(record: &RecordRef<'_>) -> Fingerprint {
    let headers = record.headers.clone().flat_map(|(name, value)| [Some(name), value]);
    let checksum = [record.key, record.value].into_iter().chain(headers).fold(0, |crc, field| {
        let length = field.map_or(usize::MAX, <[u8]>::len);
        crc32c::crc32c_append(crc32c::crc32c_append(crc, &length.to_be_bytes()), field.unwrap_or_default())
    });
    let is_own = record.timestamp_type() == TimestampType::CreateTime;
    (checksum, is_own.then(|| record.timestamp_ms.unwrap_or(-1)))
}

impl Counterpart {
    fn offset_of(&self, source: i64) -> Option<i64> {
        let (run, first) = self.mapping.get(self.mapping.partition_point(|(run, _)| run.end() <= source))?;
        (source >= run.0).then(|| first + (source - run.0))
    }

    async fn compare(
        &mut self,
        client: &Client,
        piece: Piece,
        differences: &mut Differences,
    ) -> Result<(), Error> {
        let mut expected = Vec::new();
        for batch in piece.batches {
            let batch = batch.readable(&piece.partition);
            for record in batch.records(&batch.stored.open()?) {
                let record = record?;
                match self.offset_of(record.offset.0) {
                    Some(offset) => expected.push((offset, record.offset.0, fingerprint(&record))),
                    None if record.offset.0 < self.selected_before => {}
                    None => differences.add("not copied", record.offset.0),
                }
            }
        }
        let range = match (&mut self.complete_from, expected.first().zip(expected.last())) {
            (Some(from), _) => std::mem::replace(from, piece.next)..piece.next,
            (None, Some((first, last))) => first.0..last.0 + 1,
            (None, None) => return Ok(()),
        };
        let mut stored = fingerprints(client, &self.partition, range).await?;
        for (offset, source, (checksum, timestamp)) in expected {
            match stored.remove(&offset) {
                Some(found) if found.0 == checksum && (found.1.is_none() || found.1 == timestamp) => {
                    differences.equal += 1;
                }
                Some(_) => differences.add("different", source),
                None if self.may_lack_records => differences.removed += 1,
                None => differences.add("missing in the target", source),
            }
        }
        let others = stored.into_keys().filter(|_| self.complete_from.is_some());
        others.for_each(|offset| differences.add("not copied", offset));
        Ok(())
    }
}

async fn fingerprints(
    client: &Client,
    partition: &TopicPartition,
    range: Range<i64>,
) -> Result<BTreeMap<i64, Fingerprint>, Error> {
    let mut consumer = Consumer::new(client, ConsumerOptions::default());
    let (from, until) = (Offset(range.start), Some(Offset(range.end)));
    consumer.assign(vec![OffsetRange { topic_partition: partition.clone(), from, until }]);
    let mut found = BTreeMap::new();
    while let Some(chunk) = consumer.next().await? {
        for batch in &chunk.batches {
            for record in batch.open()?.records() {
                let record = record?;
                found.insert(record.offset.0, fingerprint(&record));
            }
        }
    }
    Ok(found)
}

/// Compares all records of the reader, and adds the counts and the differences to the tally.
pub(crate) async fn compare(
    mut reader: Reader<'_>,
    client: &Client,
    mut counterparts: BTreeMap<TopicPartition, Counterpart>,
    tally: &mut Tally,
    observer: &mut dyn Observer,
) {
    let mut results: BTreeMap<TopicPartition, Differences> = BTreeMap::new();
    while let Some(step) = reader.next().await {
        // Records that the source has deleted since the copy cannot be compared.
        let step = Some(step).filter(|step| !matches!(step, ReadStep::Gap(_)));
        let Some(piece) = step.and_then(|step| tally.note(step, observer)) else { continue };
        let partition = piece.partition.clone();
        let Some(counterpart) = counterparts.get_mut(&partition) else { continue };
        if let Err(error) =
            counterpart.compare(client, piece, results.entry(partition.clone()).or_default()).await
        {
            reader.stop(&partition);
            tally.fail(partition, Failure::of(counterpart.partition.to_string(), &error));
        }
    }
    observer.notify(Event::ProgressEnded);
    tally.topics.values_mut().for_each(|topic| topic.verified = Some(0));
    let mut warnings = Vec::new();
    for (partition, Differences { equal, removed, found }) in results {
        let verified = tally.topics.get_mut(&*partition.topic).and_then(|topic| topic.verified.as_mut());
        verified.into_iter().for_each(|count| *count += equal);
        warnings.extend((removed > 0).then(|| {
            format!(
                "did not compare {} of {partition} that one side has removed since",
                counted(removed, "record")
            )
        }));
        tally.failures.extend(found.into_iter().map(|(kind, (count, first))| {
            let message =
                format!("{partition}: {} {kind}, first at offset {first}", counted(count, "record"));
            Failure { kind: Kind::Condition, ..Failure::new("NOT_VERIFIED", partition.to_string(), message) }
        }));
    }
    warn_each(observer, warnings);
}
