//! Writes the records of a copy, with one batch at a time in each partition.
//!
//! A batch that an earlier run has left in doubt is sent again with the same records, producer id and sequence number. The
//! broker then keeps one of both, even if the earlier request arrives late.

use std::collections::{BTreeMap, VecDeque};
use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;
use kr_client::admin::TopicPartition;
use kr_client::produce::{BatchWriter, WriteResult};
use kr_client::{Error, ErrorCode};
use kr_ops::error::OpsError;
use kr_ops::observer::Observer;
use kr_ops::report::Failure;
use kr_wire::batch::set_producer;
use kr_wire::ids::ProducerId;

use super::ClusterCopy;
use super::progress::{Entry, ProgressFile, SentBatch};
use super::resume::{lost_records, other_records};
use crate::batch::{CopyBatch, Piece, end_of, repack};
use crate::contents::partition_of;
use crate::reader::{ReadStep, Reader};

/// Size of the waiting and pending batches at which reading pauses.
const BUFFER_BYTES: usize = 16 * 1024 * 1024;

/// Number of new producer epochs after which a batch is given up.
const EPOCHS_MAX: u32 = 5;

/// Batches of one partition. Does no I/O, except through the progress file.
#[derive(Debug)]
struct PartitionWriter {
    target: TopicPartition,
    queue: VecDeque<CopyBatch>,
    /// True if the first batch of the queue is pending.
    is_sending: bool,
    /// Size of the queue.
    bytes: usize,
    /// Source offsets after the queue, and after all records to copy.
    read_end: i64,
    end: i64,
    /// Batch that an earlier run has left in doubt, until it is settled.
    in_doubt: Option<SentBatch>,
    producer: (ProducerId, i16),
    sequence: i32,
    /// Size from which the target has rejected a batch.
    too_large: usize,
    /// Number of new epochs since the last acknowledgement.
    new_epochs: u32,
}

impl PartitionWriter {
    fn new(
        target: TopicPartition,
        offsets: Range<i64>,
        producer: (ProducerId, i16),
        in_doubt: Option<SentBatch>,
    ) -> Self {
        Self {
            target,
            queue: VecDeque::new(),
            is_sending: false,
            bytes: 0,
            read_end: offsets.start,
            end: offsets.end,
            in_doubt,
            producer,
            sequence: 0,
            too_large: usize::MAX,
            new_epochs: 0,
        }
    }

    fn push(&mut self, piece: Piece) {
        self.bytes += piece.batches.iter().map(|batch| batch.bytes.len()).sum::<usize>();
        self.queue.extend(piece.batches);
        self.read_end = piece.next;
    }

    /// Packs the first batches of the queue anew.
    fn repack(&mut self, count: usize, starts_batch: &dyn Fn(usize, i64) -> bool) -> Result<(), Error> {
        let packed = repack(&self.target, self.queue.drain(..count), starts_batch)?;
        packed.into_iter().rev().for_each(|batch| self.queue.push_front(batch));
        self.bytes = self.queue.iter().map(|batch| batch.bytes.len()).sum();
        Ok(())
    }

    /// Makes the records of the batch in doubt the first batch. Returns false if they have not all been read yet.
    fn restore_batch_in_doubt(&mut self) -> Result<bool, Error> {
        let Some(runs) = self.in_doubt.as_ref().map(|batch| batch.runs.clone()) else { return Ok(true) };
        let end = end_of(&runs);
        if self.read_end < end.min(self.end) {
            return Ok(false);
        }
        if self.queue.front().is_some_and(|batch| batch.runs != runs) {
            let count = self.queue.iter().take_while(|batch| batch.runs[0].0 < end).count();
            let later = self.queue.iter().flat_map(|batch| &batch.runs).find(|run| run.end() > end);
            let later = later.map(|run| run.0.max(end));
            self.repack(count, &|_, offset| Some(offset) == later)?;
        }
        // If compaction has changed the records since, the broker must not take them for the same batch.
        self.in_doubt.take_if(|_| self.queue.front().is_none_or(|batch| batch.runs != runs));
        Ok(true)
    }

    /// Returns the next batch to send, and notes it in the progress file.
    fn next_batch(&mut self, progress: &mut ProgressFile) -> Result<Option<Bytes>, Error> {
        if self.is_sending || !self.restore_batch_in_doubt()? {
            return Ok(None);
        }
        while let Some(half) = self.half_of_large_batch() {
            self.repack(1, &|index, _| index == half)?;
        }
        let partition = self.target.partition.0;
        let Some(batch) = self.queue.front_mut() else {
            let known = &progress.state.partitions[&partition];
            if self.read_end > known.next {
                progress.record(Entry::At { partition, source: self.read_end, target: known.target_end });
            }
            return Ok(None);
        };
        let ((ProducerId(producer), epoch), sequence) = (self.producer, self.sequence);
        let sent = self.in_doubt.clone().unwrap_or_else(|| SentBatch {
            producer,
            epoch,
            sequence,
            runs: batch.runs.clone(),
        });
        let mut bytes = Vec::from(std::mem::take(&mut batch.bytes));
        set_producer(&mut bytes, ProducerId(sent.producer), sent.epoch, sent.sequence)
            .expect("the batch is complete");
        batch.bytes = bytes.into();
        progress.record(Entry::Send { partition, batch: sent });
        self.is_sending = true;
        Ok(Some(batch.bytes.clone()))
    }

    fn half_of_large_batch(&self) -> Option<usize> {
        let batch = self
            .queue
            .front()
            .filter(|batch| batch.bytes.len() >= self.too_large && self.in_doubt.is_none())?;
        Some(batch.count() / 2).filter(|half| *half > 0)
    }

    /// Removes the pending batch, which the target has.
    fn acknowledge(&mut self) -> Option<CopyBatch> {
        let batch = self.queue.pop_front()?;
        if self.in_doubt.take().is_none() {
            self.sequence = self.sequence.wrapping_add(batch.count() as i32) & i32::MAX;
        }
        (self.bytes, self.is_sending, self.new_epochs) = (self.bytes - batch.bytes.len(), false, 0);
        Some(batch)
    }

    /// Prepares another attempt after the pending batch was rejected. Returns false if there is none.
    fn recover(&mut self, error: &Error) -> bool {
        let Some(batch) = self.queue.front().filter(|_| !matches!(error, Error::Unconfirmed(_))) else {
            return false;
        };
        match error.code() {
            Some(ErrorCode::MESSAGE_TOO_LARGE | ErrorCode::RECORD_LIST_TOO_LARGE) if batch.count() > 1 => {
                self.too_large = batch.bytes.len() * 3 / 4;
            }
            // The broker has forgotten the producer, and would have recognised the batch if it had it.
            Some(
                ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER
                | ErrorCode::UNKNOWN_PRODUCER_ID
                | ErrorCode::INVALID_PRODUCER_EPOCH,
            ) if self.new_epochs < EPOCHS_MAX => {
                (self.producer.1, self.sequence) = (self.producer.1.saturating_add(1), 0);
                self.new_epochs += 1;
            }
            _ => return false,
        }
        (self.in_doubt, self.is_sending) = (None, false);
        true
    }
}

/// Partitions that are being written, by their source.
type PartitionWriters = BTreeMap<TopicPartition, PartitionWriter>;

/// Reads the next step. The future owns the reader, so that it can be kept while responses are handled.
async fn read_next(mut reader: Reader<'_>, stopped: Vec<TopicPartition>) -> (Reader<'_>, Option<ReadStep>) {
    stopped.iter().for_each(|partition| reader.stop(partition));
    let step = reader.next().await;
    (reader, step)
}

impl ClusterCopy {
    /// Notes where the partitions of new topics start, and returns the writers of those that have records to copy.
    async fn start_writers(&mut self) -> Result<PartitionWriters, OpsError> {
        let (mut writers, mut producer) = (PartitionWriters::new(), None);
        for (partition, range) in self.ranges() {
            let (index, Some(topic)) = (partition.partition.0, self.topics.get_mut(&*partition.topic)) else {
                continue;
            };
            if topic.new.is_some() {
                topic.progress.record(Entry::At { partition: index, source: range.start, target: 0 });
            }
            if range.is_empty() {
                continue;
            }
            if let Some(epoch) = self.source.contents.leader_epoch(&partition) {
                topic.progress.record(Entry::LeaderEpoch { partition: index, epoch });
            }
            let producer = match producer {
                Some(known) => known,
                None => *producer.insert(self.client.new_producer_id().await?),
            };
            let in_doubt = topic.progress.state.partitions[&index].in_doubt.clone();
            let writer = PartitionWriter::new(partition_of(&topic.name, index), range, producer, in_doubt);
            writers.insert(partition, writer);
        }
        self.topics.values_mut().try_for_each(|topic| topic.with_progress(ProgressFile::flush))?;
        Ok(writers)
    }

    /// Copies the records. Fails only if no partition can go on.
    pub(super) async fn write_records(&mut self, observer: &mut dyn Observer) -> Result<(), OpsError> {
        let (mut writers, ranges) = (self.start_writers().await?, self.ranges());
        let sources: BTreeMap<TopicPartition, TopicPartition> =
            writers.iter().map(|(source, writer)| (writer.target.clone(), source.clone())).collect();
        self.tally.begin_progress("copying", &ranges);
        let mut sender = BatchWriter::new(&self.client, self.options.delivery_timeout);
        let mut reading = Some(Box::pin(read_next(self.source.read(ranges)?, Vec::new())));
        let mut stopped = Vec::new();
        while reading.is_some() || !sender.is_idle() {
            // A partition that waits for the rest of a batch in doubt must not stop the reader.
            let has_room =
                sender.is_idle() || writers.values().map(|writer| writer.bytes).sum::<usize>() < BUFFER_BYTES;
            let mut changed: Vec<(TopicPartition, Option<WriteResult>)> = Vec::new();
            tokio::select! {
                biased;
                results = sender.next_results(), if !sender.is_idle() => {
                    changed.extend(results.into_iter().map(|(target, result)| (sources[&target].clone(), Some(result))));
                }
                (reader, step) = async { reading.as_mut().expect("the branch is enabled").await },
                    if has_room && reading.is_some() =>
                {
                    reading = step.is_some().then(|| Box::pin(read_next(reader, std::mem::take(&mut stopped))));
                    if let Some(piece) = step.and_then(|step| self.tally.note(step, observer))
                        && let Some(writer) = writers.get_mut(&piece.partition)
                    {
                        changed.push((piece.partition.clone(), None));
                        writer.push(piece);
                    }
                }
            }
            for (source, result) in changed {
                let (Some(writer), Some(topic)) =
                    (writers.get_mut(&source), self.topics.get_mut(&*source.topic))
                else {
                    continue;
                };
                let settled = result.map_or(Ok(()), |result| {
                    let mut count = |batch: &CopyBatch| self.tally.count(&source, batch);
                    settle(writer, &mut topic.progress, (result, self.options.appends), &mut count)
                });
                let next = settled.and_then(|()| {
                    writer
                        .next_batch(&mut topic.progress)
                        .map_err(|error| Failure::of(source.to_string(), &error))
                });
                topic.with_progress(ProgressFile::flush)?;
                match next {
                    Ok(Some(bytes)) => sender.write(writer.target.clone(), bytes, writer.in_doubt.is_some()),
                    Ok(None) => {}
                    Err(failure) => {
                        writers.remove(&source);
                        stopped.push(source.clone());
                        self.tally.fail(source, failure);
                    }
                }
            }
        }
        Ok(())
    }
}

/// Handles the result of the pending batch of a partition. `appends` is true if other clients may write to it too.
fn settle(
    writer: &mut PartitionWriter,
    progress: &mut ProgressFile,
    (result, appends): (WriteResult, bool),
    count: &mut dyn FnMut(&CopyBatch),
) -> Result<(), Failure> {
    let offset = match result {
        Ok(offset) => offset,
        Err(error) if writer.recover(&error) => return Ok(()),
        Err(error) => return Err(not_written(writer, &error)),
    };
    let partition = writer.target.partition.0;
    let expected = progress.state.partitions[&partition].target_end;
    let target = offset.map_or(expected, |offset| offset.0);
    progress.record(Entry::Ack { partition, target });
    writer.acknowledge().iter().for_each(count);
    match target {
        _ if target < expected => Err(lost_records(&writer.target)),
        _ if target > expected && !appends => {
            let message = format!("stopped copying to {}: another client writes to it", writer.target);
            Err(Failure { message, ..other_records(&writer.target.topic) }
                .hint("stop that client, then continue with --append"))
        }
        _ => Ok(()),
    }
}

fn not_written(writer: &PartitionWriter, error: &Arc<Error>) -> Failure {
    let mut failure = Failure::of(writer.target.to_string(), error);
    let offset = writer.queue.front().map_or(writer.read_end, |batch| batch.runs[0].0);
    failure.message = format!("stopped at offset {offset} of the source: {}", failure.message);
    if matches!(**error, Error::Unconfirmed(_)) || failure.hint.is_none() {
        failure.hint = Some("the same command continues there, without a gap or a duplicate".to_owned());
    }
    failure
}

#[cfg(test)]
mod tests {
    use kr_wire::batch::Batch;

    use super::super::progress::CopyIdentity;
    use super::*;
    use crate::batch::Run;
    use crate::batch::tests::batch_of;

    /// Returns a writer whose earlier run has left offsets 0 to 3 in doubt.
    fn after_kill() -> (PartitionWriter, ProgressFile) {
        let identity = CopyIdentity { target_topic: "t".to_owned(), ..CopyIdentity::default() };
        let mut progress = ProgressFile::open(tempfile::tempdir().unwrap().path(), identity).unwrap();
        progress.record(Entry::At { partition: 0, source: 0, target: 0 });
        let in_doubt = SentBatch { producer: 7, epoch: 2, sequence: 40, runs: vec![Run(0, 4)] };
        (PartitionWriter::new(partition_of("t", 0), 0..10, (ProducerId(8), 0), Some(in_doubt)), progress)
    }

    fn push(writer: &mut PartitionWriter, runs: &[Run]) {
        writer.push(Piece {
            partition: partition_of("t", 0),
            batches: vec![batch_of(runs)],
            next: end_of(runs),
        });
    }

    /// Returns the producer id, the sequence number and the number of records of the next batch.
    fn next(writer: &mut PartitionWriter, progress: &mut ProgressFile) -> Option<(i64, i32, i32)> {
        let bytes = writer.next_batch(progress).unwrap()?;
        let batch = Batch::parse(&bytes).unwrap();
        batch.verify_crc().unwrap();
        Some((batch.header.producer_id?.0, batch.header.base_sequence?, batch.header.count))
    }

    #[test]
    fn batch_in_doubt_is_repeated_exactly_although_it_is_read_in_other_parts() {
        let (mut writer, mut progress) = after_kill();
        push(&mut writer, &[Run(0, 3)]);
        assert_eq!(next(&mut writer, &mut progress), None);
        push(&mut writer, &[Run(3, 7)]);
        assert_eq!(next(&mut writer, &mut progress), Some((7, 40, 4)));
        settle(&mut writer, &mut progress, (Ok(None), false), &mut |_| {}).unwrap();
        assert_eq!(next(&mut writer, &mut progress), Some((8, 0, 6)));
    }

    #[test]
    fn batch_in_doubt_gets_a_new_producer_id_if_its_records_have_changed() {
        let (mut writer, mut progress) = after_kill();
        push(&mut writer, &[Run(0, 2), Run(3, 2)]);
        assert_eq!(next(&mut writer, &mut progress), Some((8, 0, 3)));
    }

    #[test]
    fn large_batch_is_halved_unless_it_may_have_been_written() {
        let (mut writer, mut progress) = after_kill();
        push(&mut writer, &[Run(0, 4)]);
        next(&mut writer, &mut progress);
        let too_large = || Error::broker("write", ErrorCode::MESSAGE_TOO_LARGE, None);
        assert!(!writer.recover(&Error::Unconfirmed(Arc::new(too_large()))));
        assert!(writer.recover(&too_large()));
        assert!(matches!(next(&mut writer, &mut progress), Some((8, 0, 1 | 2))));
    }
}
