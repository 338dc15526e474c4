//! Writes generated records, and measures their latency.
//!
//! At a given rate, each record has a planned time, from which its latency counts. If the producer is blocked, the records that
//! should have been sent meanwhile are late too, so a stall is not hidden.

use std::cell::RefCell;
use std::future::poll_fn;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use kr_client::produce::Reservation;
use kr_client::produce::partitioner::Partitioner;
use kr_client::{Consumer, Error, NewRecord, Producer};
use kr_wire::ids::PartitionId;
use tokio::time::Instant;

use super::arrivals::Arrivals;
use super::in_flight::InFlight;
use super::measurement::{Measurement, Stall, Throughput};
use super::template::Generator;
use crate::rate::Rate;

/// Maximum size of the records that are passed to the producer together. Without keys, they go to one partition.
const SLICE_BYTES: usize = 64 * 1024;

/// Time by which a timer of tokio can be late. It would be part of each latency, so a thread sleeps for this last part.
const TIMER_ERROR: Duration = Duration::from_millis(2);

/// Longest wait for one record, which keeps very low rates from overflowing the clock.
const WAIT_MAX: Duration = Duration::from_secs(365 * 86_400);

/// Records to write.
#[derive(Debug)]
pub struct Load {
    /// Topic.
    pub topic: Arc<str>,
    /// Number of its partitions.
    pub partitions: usize,
    /// Partitioner for records with a key.
    pub partitioner: Partitioner,
    /// Source of keys and values.
    pub generator: Generator,
    /// Rate; as fast as possible if there is none.
    pub rate: Option<Rate>,
    /// End of the run.
    pub limits: LoadLimits,
}

/// Limits, of which the first that is reached ends a run.
#[derive(Clone, Copy, Debug, Default)]
pub struct LoadLimits {
    /// Number of records.
    pub records: Option<u64>,
    /// Size of keys and values.
    pub bytes: Option<u64>,
    /// Time.
    pub time: Option<Duration>,
}

impl LoadLimits {
    pub(super) fn is_reached(&self, done: &Throughput) -> bool {
        self.records.is_some_and(|limit| done.records >= limit)
            || self.bytes.is_some_and(|limit| done.bytes >= limit)
            || self.time.is_some_and(|limit| done.elapsed >= limit)
    }
}

/// Note on a record in flight.
#[derive(Clone, Copy, Debug)]
struct Sent {
    planned: Instant,
    bytes: u64,
}

/// State that sending, acknowledgements and reading share.
struct Run {
    load: Load,
    start: Instant,
    sent: Throughput,
    /// Record that is generated, but not sent yet.
    next: NewRecord,
    /// Partition of the next records without a key.
    turn: usize,
    in_flight: InFlight<Sent>,
    /// Time of the last acknowledgement in each partition.
    acknowledged_at: Vec<Instant>,
    /// Unpaired writes and reads of each partition; empty without a reader.
    arrivals: Vec<Arrivals>,
    is_sending: bool,
}

/// Writes a load, and waits until it is acknowledged and the consumer has read it. Fails with the first record that fails.
///
/// The consumer must be at the end of all partitions.
pub async fn write(
    producer: &Producer,
    consumer: Option<Consumer>,
    load: Load,
    measurement: &RefCell<Measurement>,
) -> Result<(), Arc<Error>> {
    let run = RefCell::new(Run::new(load, consumer.is_some()));
    let following = async {
        let Some(mut consumer) = consumer else { return std::future::pending().await };
        while let Some(chunk) = consumer.next().await? {
            run.borrow_mut().take_read(chunk.topic_partition.partition, chunk.next.0);
        }
        Err(Error::Closed("the reader"))
    };

    // The last branch sees what the others have changed in the same poll.
    tokio::select! {
        biased;
        Err(error) = send_all(producer, &run) => Err(error.into()),
        failed = following => failed.map_err(Arc::new),
        ended = poll_fn(|context| run.borrow_mut().poll_end(context, &mut measurement.borrow_mut())) => ended,
    }
}

async fn send_all(producer: &Producer, run: &RefCell<Run>) -> Result<(), Error> {
    loop {
        let Some(due) = run.borrow_mut().next_time() else { break };
        sleep_precisely_until(due).await;

        let bytes = SLICE_BYTES.max(run.borrow().next.size());
        let room = producer.reserve(bytes).await?;
        run.borrow_mut().fill(room, due.max(Instant::now()));
    }

    run.borrow_mut().is_sending = false;
    producer.flush().await
}

async fn sleep_precisely_until(time: Instant) {
    let left = time.saturating_duration_since(Instant::now());
    if left.is_zero() {
        // The producer and the acknowledgements need this thread too.
        return tokio::task::yield_now().await;
    }

    if left > TIMER_ERROR {
        tokio::time::sleep(left - TIMER_ERROR).await;
    }
    let sleep = move || std::thread::sleep(time.saturating_duration_since(Instant::now()));
    // This fails only if the runtime is shutting down.
    let _ = tokio::task::spawn_blocking(sleep).await;
}

impl Run {
    fn new(mut load: Load, has_reader: bool) -> Self {
        let start = Instant::now();
        let read_partitions = if has_reader { load.partitions } else { 0 };
        Self {
            start,
            sent: Throughput::default(),
            next: load.generator.record(&load.topic),
            turn: 0,
            in_flight: InFlight::new(load.partitions),
            acknowledged_at: vec![start; load.partitions],
            arrivals: (0..read_partitions).map(|_| Arrivals::default()).collect(),
            is_sending: true,
            load,
        }
    }

    /// Returns the planned time of the next record, if there is a rate.
    fn planned(&self) -> Option<Instant> {
        let seconds = self.load.rate?.seconds(self.sent.records as usize, self.sent.bytes as usize);
        Some(self.start + Duration::from_secs_f64(seconds.min(WAIT_MAX.as_secs_f64())))
    }

    /// Returns the time at which the next record is due, or `None` at the end.
    fn next_time(&mut self) -> Option<Instant> {
        let now = Instant::now();
        let due = self.planned().unwrap_or(now);
        self.sent.elapsed = due.max(now) - self.start;
        (!self.load.limits.is_reached(&self.sent)).then_some(due)
    }

    /// Passes the records that are due to the producer, as far as they fit.
    fn fill(&mut self, room: Reservation, now: Instant) {
        self.turn = (self.turn + 1) % self.load.partitions;
        let partitions = i32::try_from(self.load.partitions).unwrap_or(i32::MAX);
        let turn = PartitionId(i32::try_from(self.turn).unwrap_or(0));

        let (mut records, mut notes) = (Vec::new(), Vec::new());
        let mut used_bytes = 0;
        loop {
            let planned = self.planned().unwrap_or(now);
            let mut record = std::mem::replace(&mut self.next, self.load.generator.record(&self.load.topic));
            let partition = record
                .key
                .as_ref()
                .and_then(|key| self.load.partitioner.by_key(key, partitions))
                .unwrap_or(turn);
            record.partition = Some(partition);

            let bytes =
                [&record.key, &record.value].into_iter().flatten().map(|data| data.len() as u64).sum();
            self.sent.records += 1;
            self.sent.bytes += bytes;
            used_bytes += record.size();
            records.push(record);
            notes.push((partition.0 as usize, Sent { planned, bytes }));

            let is_next_due = self.planned().is_none_or(|planned| planned <= now);
            let has_room = used_bytes + self.next.size() <= room.bytes();
            if !is_next_due || !has_room || self.load.limits.is_reached(&self.sent) {
                break;
            }
        }

        let receipt = room.send(records);
        for (position, (partition, sent)) in notes.into_iter().enumerate() {
            self.in_flight.push(partition, receipt.delivery(position), sent);
        }
    }

    fn take_read(&mut self, partition: PartitionId, next: i64) {
        if let Some(arrivals) = self.arrivals.get_mut(partition.0 as usize) {
            arrivals.read_up_to(next, Instant::now());
        }
    }

    /// Takes all results. Is ready when nothing is left to wait for, or a record has failed.
    fn poll_end(
        &mut self,
        context: &mut Context<'_>,
        measurement: &mut Measurement,
    ) -> Poll<Result<(), Arc<Error>>> {
        while self.poll_acknowledgements(context, measurement)?.is_ready() {}
        for arrivals in &mut self.arrivals {
            arrivals.pair(|latency, count| measurement.end_to_end_latency.add(micros(latency), count));
        }

        let waits =
            self.is_sending || self.in_flight.count() > 0 || self.arrivals.iter().any(Arrivals::has_unread);
        if waits { Poll::Pending } else { Poll::Ready(Ok(())) }
    }

    /// Adds the acknowledgements that have arrived to the measurement: totals, latency and the longest stall. Fails with the
    /// first error among the results.
    fn poll_acknowledgements(
        &mut self,
        context: &mut Context<'_>,
        measurement: &mut Measurement,
    ) -> Result<Poll<()>, Arc<Error>> {
        let now = Instant::now();
        let mut failure = None;
        let poll = self.in_flight.poll_results(context, |partition, sent, result| {
            let ack = match result {
                Ok(ack) => ack,
                Err(error) => {
                    failure.get_or_insert(error);
                    return;
                }
            };

            measurement.written.records += 1;
            measurement.written.bytes += sent.bytes;
            if let (Some(arrivals), Some(offset)) = (self.arrivals.get_mut(partition), ack.offset) {
                arrivals.acknowledged(offset.0, sent.planned);
            }
            measurement.write_latency.add(micros(now.saturating_duration_since(sent.planned)), 1);

            // Only the first record of a response can end a stall.
            let previous = std::mem::replace(&mut self.acknowledged_at[partition], now);
            if previous != now {
                // Time before the record was due does not count as a stall.
                let since = previous.max(sent.planned);
                let stall = Stall {
                    partition,
                    after: since - self.start,
                    length: now.saturating_duration_since(since),
                };
                if measurement.longest_stall.is_none_or(|longest| stall.length > longest.length) {
                    measurement.longest_stall = Some(stall);
                }
                measurement.written.elapsed = now - self.start;
            }
        });
        failure.map_or(Ok(poll), Err)
    }
}

fn micros(duration: Duration) -> u64 {
    u64::try_from(duration.as_micros()).unwrap_or(u64::MAX)
}
