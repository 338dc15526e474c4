//! Reads ranges of a source as [`Piece`]s, at a limited rate. A partition that fails does not stop the others.

use std::collections::VecDeque;
use std::ops::Range;
use std::time::Duration;

use kr_client::admin::TopicPartition;
use kr_client::consume::ReadNotice;
use kr_client::{Client, Consumer, ConsumerOptions, OffsetRange, ReadEvent};
use kr_ops::error::OpsError;
use kr_ops::report::Failure;
use kr_records::rate::{Rate, RateLimiter};
use kr_wire::fetch::IsolationLevel;
use kr_wire::ids::Offset;

use crate::archive::RecordFrames;
use crate::batch::{CopyBatch, Piece, SourceBatch, end_of, repack};
use crate::contents::Ranges;
use crate::convert::Converter;
use crate::losses::{Gap, Loss};
use crate::problems::Problem;

/// Maximum size of a response to a fetch. The consumer has one pending per broker.
const FETCH_BYTES: i32 = 4 * 1024 * 1024;

/// Longest time for which a rate limit holds a batch back. Larger batches are split.
const PAUSE_MAX: Duration = Duration::from_millis(250);

/// Result of reading.
#[derive(Debug)]
pub(crate) enum ReadStep {
    Records(Piece),
    /// A partition is unavailable and is retried.
    Delayed(String),
    /// Records were deleted before they were read. Reading continues after them.
    Gap(Gap),
    /// A partition is no longer read.
    Failed(TopicPartition, Problem),
}

/// Origin of the batches.
pub(crate) enum Input {
    Cluster(Box<Consumer>),
    Archive(RecordFrames),
}

/// Starts to read offsets of a cluster.
pub(crate) fn consumer_of(client: &Client, ranges: &Ranges, isolation: IsolationLevel) -> Consumer {
    let options = ConsumerOptions { isolation, max_bytes: FETCH_BYTES, ..Default::default() };
    // A few partitions must be able to fill a response, because each one costs a round trip.
    let share = FETCH_BYTES / i32::try_from(ranges.len().max(1)).unwrap_or(i32::MAX);
    let mut consumer = Consumer::new(
        client,
        ConsumerOptions { partition_max_bytes: options.partition_max_bytes.max(share), ..options },
    );
    let span = |(partition, range): (&TopicPartition, &Range<i64>)| OffsetRange {
        topic_partition: partition.clone(),
        from: Offset(range.start),
        until: Some(Offset(range.end)),
    };
    consumer.assign(ranges.iter().map(span).collect());
    consumer
}

/// Reader of the selected records of a source.
pub(crate) struct Reader<'a> {
    input: Input,
    /// Offsets that are left to read.
    pub ranges: Ranges,
    /// Offsets at which reading has started.
    pub starts: Vec<(TopicPartition, i64)>,
    pub converter: &'a mut Converter,
    limit: Option<(Rate, RateLimiter)>,
    /// Steps to return, each with the seconds that it takes at the rate.
    ready: VecDeque<(ReadStep, f64)>,
}

impl<'a> Reader<'a> {
    pub fn new(input: Input, mut ranges: Ranges, converter: &'a mut Converter, rate: Option<Rate>) -> Self {
        let starts = ranges.iter().map(|(partition, range)| (partition.clone(), range.start)).collect();
        ranges.retain(|_, range| !range.is_empty());
        let limit = rate.map(|rate| (rate, RateLimiter::new(rate)));
        Self { input, ranges, starts, converter, limit, ready: VecDeque::new() }
    }

    /// Adds a step that is returned before all records.
    pub fn report(&mut self, step: ReadStep) {
        self.ready.push_back((step, 0.0));
    }

    /// Stops reading a partition.
    pub fn stop(&mut self, partition: &TopicPartition) {
        self.ranges.remove(partition);
        self.ready
            .retain(|(step, _)| !matches!(step, ReadStep::Records(piece) if piece.partition == *partition));
        if let Input::Cluster(consumer) = &mut self.input {
            consumer.finish(partition);
        }
    }

    /// Returns the next step, or `None` when every partition has reached its end or has failed. Not cancel safe.
    pub async fn next(&mut self) -> Option<ReadStep> {
        while self.ready.is_empty() && !self.ranges.is_empty() {
            if let Err(error) = self.read().await {
                let failure = Failure::of_command(&error);
                for partition in std::mem::take(&mut self.ranges).into_keys() {
                    let failure = Failure { target: partition.to_string(), ..failure.clone() };
                    self.report(ReadStep::Failed(partition, failure.into()));
                }
            }
        }
        let (step, seconds) = self.ready.pop_front()?;
        if let Some((_, limiter)) = &mut self.limit {
            tokio::time::sleep(limiter.pause_for(seconds)).await;
        }
        Some(step)
    }

    /// Reads one event of the cluster or one piece of the archive, and queues the resulting steps.
    async fn read(&mut self) -> Result<(), OpsError> {
        let ended =
            || OpsError::failed("the source ended before the end offsets that it had when the copy started");
        let event = match &mut self.input {
            Input::Cluster(consumer) => consumer.next_event().await?.ok_or_else(ended)?,
            Input::Archive(frames) => {
                let Piece { partition, batches, next } = frames.next().await?.ok_or_else(ended)?;
                let batches = batches.into_iter().map(|batch| batch.readable(&partition)).collect();
                self.convert(partition, batches, next).await;
                return Ok(());
            }
        };

        match event {
            ReadEvent::Records(chunk) => {
                let batches =
                    chunk.batches.into_iter().map(|stored| SourceBatch { stored, runs: None }).collect();
                self.convert(chunk.topic_partition, batches, chunk.next.0).await;
            }
            ReadEvent::Delayed { reason, .. } => self.report(ReadStep::Delayed(reason)),
            ReadEvent::Lost { topic_partition, error } => {
                self.fail(Failure::of(topic_partition.to_string(), &error), topic_partition);
            }
            ReadEvent::Notice { topic_partition, notice: ReadNotice::Deleted(deleted) } => {
                let offsets = deleted.start.0..deleted.end.0;
                self.report(ReadStep::Gap(Gap { partition: topic_partition.clone(), offsets }));
                // An empty piece moves the partition past the deleted offsets.
                self.convert(topic_partition, Vec::new(), deleted.end.0).await;
            }
            ReadEvent::Notice { topic_partition, notice: ReadNotice::Truncated(lost) } => {
                let loss = Loss::SourceTruncated { partition: topic_partition.clone(), offset: lost.start.0 };
                self.fail(loss, topic_partition);
            }
            ReadEvent::Notice { .. } | ReadEvent::Grown { .. } => {}
        }
        Ok(())
    }

    fn fail(&mut self, problem: impl Into<Problem>, partition: TopicPartition) {
        self.stop(&partition);
        self.report(ReadStep::Failed(partition, problem.into()));
    }

    /// Advances a partition to the offset `next`, converts the batches up to there, and queues them as pieces with the time
    /// that each takes at the rate limit. Fails the partition after an error.
    async fn convert(&mut self, partition: TopicPartition, batches: Vec<SourceBatch>, next: i64) {
        let Some(range) = self.ranges.get(&partition).filter(|range| next > range.start).cloned() else {
            return;
        };
        let next = next.min(range.end);
        if next == range.end {
            self.ranges.remove(&partition);
        } else {
            self.ranges.insert(partition.clone(), next..range.end);
        }

        // The limit protects the source, so it also counts the records that are not selected.
        let size = |batch: &SourceBatch| batch.stored.size();
        let offset_count = usize::try_from(next - range.start).unwrap_or(0);
        let records_in = |batch: &SourceBatch| batch.stored.count().unwrap_or(offset_count);
        let record_count = batches.iter().map(records_in).sum::<usize>().min(offset_count);
        let seconds_at_rate =
            self.limit.as_ref().map(|(rate, _)| rate.seconds(record_count, batches.iter().map(size).sum()));

        let converted =
            self.converter.convert(&partition, &(range.start..next), &batches).await.and_then(|batches| {
                let piece = Piece { partition: partition.clone(), batches, next };
                Ok(paced(piece, seconds_at_rate.unwrap_or(0.0))?)
            });
        match converted {
            Ok(pieces) => {
                self.ready.extend(pieces.into_iter().map(|(piece, time)| (ReadStep::Records(piece), time)))
            }
            Err(error) => {
                self.fail(
                    Failure { target: partition.to_string(), ..Failure::of_command(&error) },
                    partition,
                );
            }
        }
    }
}

/// Divides a piece that takes this time into pieces that each take a short one.
fn paced(piece: Piece, seconds: f64) -> Result<Vec<(Piece, f64)>, kr_client::Error> {
    let total: usize = piece.batches.iter().map(CopyBatch::count).sum();
    if seconds <= PAUSE_MAX.as_secs_f64() || total == 0 {
        return Ok(vec![(piece, seconds)]);
    }

    let per_record = seconds / total as f64;
    let most = ((PAUSE_MAX.as_secs_f64() / per_record) as usize).max(1);
    let Piece { partition, batches, next } = piece;
    let mut pieces = Vec::new();
    for batch in batches {
        let parts = if batch.count() > most {
            repack(&partition, [batch], &|index, _| index % most == 0)?
        } else {
            vec![batch]
        };
        pieces.extend(parts.into_iter().map(|part| {
            let next = end_of(&part.runs);
            let seconds = part.count() as f64 * per_record;
            (Piece { partition: partition.clone(), batches: vec![part], next }, seconds)
        }));
    }
    if let Some((last, _)) = pieces.last_mut() {
        last.next = next;
    }
    Ok(pieces)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::batch::Run;
    use crate::batch::tests::batch_of;
    use crate::contents::partition_of;

    #[test]
    fn rate_limit_splits_large_batches_and_keeps_the_total_time() {
        let piece = Piece { partition: partition_of("t", 0), batches: vec![batch_of(&[Run(0, 5)])], next: 9 };
        let pieces = paced(piece, 0.625).unwrap();
        let found: Vec<_> = pieces.iter().map(|(piece, seconds)| (piece.next, *seconds)).collect();
        assert_eq!(found, [(2, 0.25), (4, 0.25), (9, 0.125)]);
    }
}
