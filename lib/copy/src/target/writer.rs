//! Passes the records of a copy to the producer, and notes its results in the progress files.
//!
//! All runs of a copy continue one sequence in each partition, on whichever machine they are. The broker therefore accepts
//! each record from only one of them, even if a request of a killed run arrives late. A run whose sequence is rejected
//! looks at the target again.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use kr_client::admin::TopicPartition;
use kr_client::produce::{BatchResult, EncodedBatch, Sequence};
use kr_client::undo::WriterStart;
use kr_client::{ErrorCode, Producer, ProducerOptions};
use kr_maps::CollectMap;
use kr_ops::error::OpsError;
use kr_ops::observer::{Observer, UndoEvent};
use kr_ops::report::Failure;
use tokio::sync::mpsc;

use super::ClusterCopy;
use super::failures::{WriteLimits, lost_records, not_written, other_records};
use super::progress::{Entry, ProgressFile};
use super::topics::TargetTopic;
use crate::batch::{Piece, Run, take_first};
use crate::contents::{Ranges, is_compacted};
use crate::convert::Purpose;
use crate::problems::Problem;
use crate::reader::{ReadStep, Reader};
use crate::tally::Tally;

/// Size of the batches without a result at which reading pauses.
const BUFFER_BYTES: usize = 16 * 1024 * 1024;

/// Number of times that a partition continues after its sequence was rejected, and the pause before that.
const CONFLICTS_MAX: u32 = 3;
const CONFLICT_PAUSE: Duration = Duration::from_millis(200);

/// Records of one partition that the producer has.
#[derive(Debug)]
struct PartitionWriter {
    target: TopicPartition,
    limits: WriteLimits,
    start: Sequence,
    /// Source offsets of the records without a result.
    runs: VecDeque<Run>,
    /// Number of these records in each batch, and its size.
    batches: VecDeque<(usize, usize)>,
    /// Source offset before which everything has been read.
    read_end: i64,
    /// Reason why the partition gets no further records.
    failure: Option<Problem>,
}

impl PartitionWriter {
    fn start_for_journal(&self) -> WriterStart {
        WriterStart {
            topic: self.target.topic.to_string(),
            partition: self.target.partition.0,
            producer_id: self.start.producer.0,
            sequence: self.start.number,
        }
    }

    /// Notes records that are about to be sent.
    fn queue(&mut self, piece: &Piece, progress: &mut ProgressFile) {
        let runs: Vec<Run> = piece.batches.iter().flat_map(|batch| batch.runs.iter().copied()).collect();
        self.runs.extend(&runs);
        self.batches.extend(piece.batches.iter().map(|batch| (batch.count(), batch.bytes.len())));
        self.read_end = piece.next;
        progress.record(Entry::Queued { partition: self.target.partition.0, runs });
        self.skip_unselected(progress);
    }

    /// Notes that the offsets after the last written record need no copy.
    fn skip_unselected(&self, progress: &mut ProgressFile) {
        let partition = self.target.partition.0;
        let known = &progress.state.partitions[&partition];
        if self.runs.is_empty() && self.failure.is_none() && self.read_end > known.next {
            progress.record(Entry::At {
                partition,
                source: self.read_end,
                target: known.target_end,
                complete_run: None,
            });
        }
    }

    /// Notes the result of the oldest records in flight, and returns their size in bytes. Sets the writer's failure if they
    /// were not written at the expected offset. `appends` allows other clients to write too.
    fn settle(
        &mut self,
        BatchResult { count, result, .. }: &BatchResult,
        progress: &mut ProgressFile,
        appends: bool,
    ) -> usize {
        let (batch_records, batch_bytes) = self.batches.pop_front().expect("each result has its batch");
        let runs = take_first(&mut self.runs, *count);
        let bytes = batch_bytes * count / batch_records;
        // A result may cover only the start of a batch.
        if *count < batch_records {
            self.batches.push_front((batch_records - count, batch_bytes - bytes));
        }

        let partition = self.target.partition.0;
        let expected = progress.state.partitions[&partition].target_end;
        let failure = match result {
            Err(error) => Some(not_written(&self.target, runs[0].0, error, self.limits).into()),
            Ok(offset) => {
                // The broker may no longer know the offset of a duplicate.
                let target = offset.map_or(expected, |offset| offset.0);
                progress.record(Entry::Written { partition, runs, target });
                if target < expected {
                    Some(lost_records(&self.target))
                } else if target > expected && !appends {
                    let message = format!("stopped copying to {}: another client writes to it", self.target);
                    let failure = Failure { message, ..other_records(&self.target.topic) };
                    Some(failure.hint("stop that client, then continue with --append").into())
                } else {
                    None
                }
            }
        };

        self.failure = self.failure.take().or(failure);
        self.skip_unselected(progress);
        bytes
    }
}

/// Writers of all partitions in one round of a copy.
struct Round {
    /// Writers by source partition.
    writers: BTreeMap<TopicPartition, PartitionWriter>,
    /// Source partitions by target partition.
    sources: BTreeMap<TopicPartition, TopicPartition>,
    /// Partitions that the target has stopped, and that the reader skips from its next step on.
    stopped: Vec<TopicPartition>,
    /// Size of the batches without a result.
    buffered_bytes: usize,
}

impl Round {
    fn new(writers: BTreeMap<TopicPartition, PartitionWriter>) -> Self {
        let sources =
            writers.iter().map(|(source, writer)| (writer.target.clone(), source.clone())).collect_map();
        Self { writers, sources, stopped: Vec::new(), buffered_bytes: 0 }
    }

    /// Passes the batches of a piece to the producer, unless their partition has failed.
    async fn send(
        &mut self,
        piece: Piece,
        topics: &mut BTreeMap<String, TargetTopic>,
        producer: &Producer,
        results: &mpsc::UnboundedSender<BatchResult>,
    ) -> Result<(), OpsError> {
        let Some(writer) = self.writers.get_mut(&piece.partition) else { return Ok(()) };
        let Some(topic) = topics.get_mut(&*piece.partition.topic) else { return Ok(()) };
        if writer.failure.is_some() {
            return Ok(());
        }

        // The records are noted before they are sent, in case this run is killed.
        writer.queue(&piece, &mut topic.progress);
        topic.with_progress(ProgressFile::flush)?;
        for batch in piece.batches {
            self.buffered_bytes += batch.bytes.len();
            let encoded = EncodedBatch {
                partition: writer.target.clone(),
                bytes: batch.bytes,
                start: writer.start,
                results: results.clone(),
            };
            producer.send_batch(encoded).await?;
        }
        // The producer shares this thread, and would otherwise wait for the conversion of the next records.
        tokio::task::yield_now().await;
        Ok(())
    }

    /// Notes a result of the producer in the progress and in the tally. `appends` allows other clients to write too.
    fn add_result(
        &mut self,
        result: &BatchResult,
        topics: &mut BTreeMap<String, TargetTopic>,
        tally: &mut Tally,
        appends: bool,
    ) -> Result<(), OpsError> {
        let source = &self.sources[&result.partition];
        let Some(writer) = self.writers.get_mut(source) else { return Ok(()) };
        let Some(topic) = topics.get_mut(&*source.topic) else { return Ok(()) };

        let bytes = writer.settle(result, &mut topic.progress, appends);
        topic.with_progress(ProgressFile::flush)?;
        self.buffered_bytes -= bytes;
        if result.result.is_ok() {
            tally.count(source, (result.count, bytes));
        }
        if writer.failure.is_some() {
            self.stopped.push(source.clone());
        }
        Ok(())
    }

    /// Returns the source partitions that the target has stopped, with the reasons.
    fn into_failures(self) -> Vec<(TopicPartition, Problem)> {
        self.writers.into_iter().filter_map(|(source, writer)| Some((source, writer.failure?))).collect()
    }
}

/// Rejection of a batch after which its partition can resume.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Conflict {
    WrongSequence,
    UnknownProducer,
}

impl Conflict {
    fn of(failure: &Failure) -> Option<Self> {
        match ErrorCode(failure.code?) {
            ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER => Some(Self::WrongSequence),
            ErrorCode::UNKNOWN_PRODUCER_ID
            | ErrorCode::INVALID_PRODUCER_EPOCH
            | ErrorCode::INVALID_PRODUCER_ID_MAPPING => Some(Self::UnknownProducer),
            _ => None,
        }
    }
}

/// Reads the next step. The future owns the reader, so that it can be kept while responses are handled.
async fn read_next(mut reader: Reader<'_>, stopped: Vec<TopicPartition>) -> (Reader<'_>, Option<ReadStep>) {
    stopped.iter().for_each(|partition| reader.stop(partition));
    let step = reader.next().await;
    (reader, step)
}

impl ClusterCopy {
    /// Copies the records. A partition whose sequence or producer id is rejected resumes from the end of its target, up to
    /// [`CONFLICTS_MAX`] times. Fails only if no partition can continue.
    pub(super) async fn write_records(&mut self, observer: &mut dyn Observer) -> Result<(), OpsError> {
        for round in 0..=CONFLICTS_MAX {
            let mut conflicts = BTreeMap::new();
            for (partition, problem) in self.write_round(observer).await? {
                if let Some(conflict) = Conflict::of(&problem.failure)
                    && round < CONFLICTS_MAX
                {
                    let rejected_sequence = self.progress(&partition).map(|known| known.sequence);
                    conflicts.insert(partition, (conflict, rejected_sequence));
                } else {
                    self.tally.fail(partition, problem);
                }
            }
            if conflicts.is_empty() {
                break;
            }

            tokio::time::sleep(CONFLICT_PAUSE * (round + 1)).await;
            self.resume(conflicts.keys().cloned().collect(), observer).await?;
            for (partition, (conflict, rejected_sequence)) in conflicts {
                // If resuming found no other sequence, the broker may have forgotten the producer id.
                if self.progress(&partition).map(|known| known.sequence) == rejected_sequence {
                    let is_certain = conflict == Conflict::UnknownProducer;
                    self.replace_unknown_producer(&partition, is_certain).await?;
                }
            }
        }
        Ok(())
    }

    /// Notes where the partitions of new topics start, and returns the writers of those that have records to copy. Saves the
    /// first sequence of each writer in the progress file before anything is sent.
    fn start_writers(
        &mut self,
        ranges: &Ranges,
    ) -> Result<BTreeMap<TopicPartition, PartitionWriter>, OpsError> {
        let mut writers = BTreeMap::new();
        for (partition, range) in ranges {
            let index = partition.partition.0;
            if self.progress(partition).is_none() {
                self.record(
                    partition,
                    Entry::At { partition: index, source: range.start, target: 0, complete_run: None },
                );
            }
            if range.is_empty() {
                // Otherwise each run would warn of an idle partition again.
                if self.source.unchecked.contains_key(partition) {
                    self.record_leader_epoch(partition);
                }
                continue;
            }
            let Some(known) = self.progress(partition) else { continue };

            let mark = &self.topics[&*partition.topic].progress.mark;
            let start = known.sequence.unwrap_or(mark.sequence_at(known.target_end));
            self.record(partition, Entry::producer(index, start));
            self.record_leader_epoch(partition);
            let limits = WriteLimits {
                needs_keys: is_compacted(&self.topics[&*partition.topic].configs),
                has_request_limit: self.client.options().request_max_bytes.is_some(),
            };
            let writer = PartitionWriter {
                target: self.target_of(partition),
                limits,
                start,
                runs: VecDeque::new(),
                batches: VecDeque::new(),
                read_end: range.start,
                failure: None,
            };
            writers.insert(partition.clone(), writer);
        }

        self.topics.values_mut().try_for_each(|topic| topic.with_progress(ProgressFile::flush))?;
        Ok(writers)
    }

    /// Copies what is left, and returns the partitions that the target has stopped.
    async fn write_round(
        &mut self,
        observer: &mut dyn Observer,
    ) -> Result<Vec<(TopicPartition, Problem)>, OpsError> {
        let ranges = self.ranges();
        let mut round = Round::new(self.start_writers(&ranges)?);
        let of_new_topics =
            round.writers.iter().filter(|(source, _)| self.topics[&*source.topic].new.is_some());
        observer.record(UndoEvent::Writing(
            of_new_topics.map(|(_, writer)| writer.start_for_journal()).collect(),
        ));
        self.tally.begin_progress("copying", &ranges);

        let options =
            ProducerOptions { delivery_timeout: self.options.delivery_timeout, ..Default::default() };
        let producer = Producer::new(&self.client, options);
        let (result_sender, mut results) = mpsc::unbounded_channel::<BatchResult>();
        // The read in progress owns the reader. There is none after the last step.
        let mut reading = Some(Box::pin(read_next(self.source.read(ranges, Purpose::Produce)?, Vec::new())));

        while reading.is_some() || round.buffered_bytes > 0 {
            let may_read = reading.is_some() && round.buffered_bytes < BUFFER_BYTES;
            let next_step = async { reading.as_mut().expect("the branch is enabled").await };
            // Results come first, because they free the buffer.
            let (reader, step) = tokio::select! {
                biased;
                result = results.recv() => {
                    if let Some(result) = result {
                        round.add_result(&result, &mut self.topics, &mut self.tally, self.options.appends)?;
                    }
                    continue;
                }
                read = next_step, if may_read => read,
            };

            let Some(step) = step else {
                reading = None;
                continue;
            };
            reading = Some(Box::pin(read_next(reader, std::mem::take(&mut round.stopped))));
            if let Some(piece) = self.tally.note(step, observer) {
                round.send(piece, &mut self.topics, &producer, &result_sender).await?;
            }
        }

        Ok(round.into_failures())
    }
}
