//! Probe of the Lab: writes a small load and reads it back, to measure the effect of faults on clients.
//!
//! Each record contains its number within the partition. [`ledger`] finds lost, duplicated and reordered records, and
//! [`pulse`] measures pauses. The probe does not block the screen. The topic that it creates is not deleted, but
//! retains records for only ten minutes.

pub mod ledger;
pub mod pulse;

use std::collections::{BTreeMap, VecDeque};
use std::future::poll_fn;
use std::sync::Arc;
use std::time::{Duration, Instant};

use bytes::Bytes;
use kr_client::admin::{NewTopic, TopicPartition};
use kr_client::produce::{Ack, Acks};
use kr_client::safety::{Guard, Operation};
use kr_client::{
    Chunk, Client, Consumer, ConsumerOptions, Error, ErrorCode, NewRecord, OffsetRange, Options, Producer,
    ProducerOptions, StartAt,
};
use kr_records::distribution::Distribution;
use kr_records::load::InFlight;
use kr_wire::fetch::IsolationLevel;
use kr_wire::ids::PartitionId;
use tokio::sync::{mpsc, oneshot};
use tokio::time::{MissedTickBehavior, interval, sleep};

use crate::clock::system_time;
use crate::cluster_update::ClusterUpdate;
use crate::lab::report::{Counts, Report};
use crate::poller::convert::chain;
use ledger::{Acknowledgement, Ledger};
use pulse::ActivityTimeline;

/// Name of the probe's topic.
pub const TOPIC: &str = "kr-lab-probe";
/// Number of its partitions. A fault should affect some of them but not all.
const PARTITIONS: i32 = 3;
/// Interval between two records; 100 records per second.
const PACE: Duration = Duration::from_millis(10);
/// Maximum number of unacknowledged records. Sending pauses when it is reached.
const IN_FLIGHT: usize = 2_000;
/// Number of latencies from which the percentiles are computed.
const LATENCIES: usize = 1_000;
/// Interval between reports.
const REPORT_INTERVAL: Duration = Duration::from_millis(250);
/// Request timeout, after which an unresponsive broker is given up.
const REQUEST_WAIT: Duration = Duration::from_secs(1);

/// Partitions that a probe writes to, and the acknowledgement that it asks for.
#[derive(Clone, Copy, Debug)]
pub struct Load {
    /// Name of the topic. It is created if it does not exist.
    pub topic: &'static str,
    /// Number of its partitions.
    pub partitions: i32,
    /// `acks`. Probes with different values can share a partition.
    pub acks: Acks,
    /// True if each record has its own batch, also in the backlog after a pause.
    pub is_unbatched: bool,
}

impl Load {
    fn topic_partition(self, partition: i32) -> TopicPartition {
        TopicPartition::new(self.topic, PartitionId(partition))
    }

    /// Returns the end of each partition as a position to look up.
    fn ends(self) -> Vec<(TopicPartition, StartAt)> {
        (0..self.partitions).map(|partition| (self.topic_partition(partition), StartAt::Latest)).collect()
    }
}

/// Returns the setting as users write it. It is also the key of the probe's records.
pub fn acks_setting(acks: Acks) -> &'static str {
    match acks {
        Acks::None => "acks=0",
        Acks::Leader => "acks=1",
        Acks::All => "acks=all",
    }
}

/// Receiver of the reports of a probe. It must not block.
pub type Reporter<'a> = &'a (dyn Fn(Report) + Sync);

/// Runs the probe on [`TOPIC`] and reports its results until the sender of `ended` is dropped. Blocks the calling thread.
pub fn run_until(ended: oneshot::Receiver<()>, options: Options, sender: mpsc::Sender<ClusterUpdate>) {
    // If the queue is full, the next report replaces this one.
    let report = |report| _ = sender.try_send(ClusterUpdate::Probe(Box::new(report)));
    let runtime = match tokio::runtime::Builder::new_current_thread().enable_all().build() {
        Ok(runtime) => runtime,
        Err(error) => {
            let error = format!("cannot start the probe: {error}");
            return report(Report { as_of: system_time(), error: Some(error.into()), ..Report::default() });
        }
    };

    let load = Load { topic: TOPIC, partitions: PARTITIONS, acks: Acks::All, is_unbatched: false };
    runtime.block_on(async {
        tokio::select! {
            _ = ended => {}
            () = run(&options, load, &|| true, &report) => {}
        }
    });
}

/// Runs a probe until the future is dropped. It writes while `is_sending` returns true. After an error, it starts again.
pub async fn run(
    options: &Options,
    load: Load,
    is_sending: &(dyn Fn() -> bool + Sync),
    report: Reporter<'_>,
) {
    loop {
        let error = match Probe::start(options, load).await {
            Ok(mut probe) => probe.run(is_sending, report).await,
            Err(error) => error,
        };
        report(Report { as_of: system_time(), error: Some(chain(&error)), ..Report::default() });
        sleep(Duration::from_secs(1)).await;
    }
}

/// Record with the result of its delivery.
struct DeliveryResult {
    partition: usize,
    record: SentRecord,
    outcome: Result<Ack, Arc<Error>>,
}

struct SentRecord {
    number: u64,
    at: Instant,
}

struct Probe {
    load: Load,
    producer: Producer,
    reader: Client,
    consumer: Consumer,
    ledgers: Vec<Ledger>,
    /// Next record number of each partition.
    numbers: Vec<u64>,
    turn: usize,
    in_flight: InFlight<SentRecord>,
    latencies: VecDeque<Duration>,
    writes: ActivityTimeline,
    reads: ActivityTimeline,
    error: Option<Arc<str>>,
}

impl Probe {
    /// Connects a writer and a reader, creates the topic unless it exists, and positions the consumer at its end.
    async fn start(options: &Options, load: Load) -> Result<Self, Error> {
        // Allow the probe only the changes that it needs.
        let guard = Guard::strict(options.guard.read_only);
        guard.consent(Operation::TOPIC_CREATE);
        guard.consent(Operation::PRODUCE);

        let options = Options {
            client_id: "kr-lab-probe".to_owned(),
            request_timeout: REQUEST_WAIT,
            connect_timeout: REQUEST_WAIT,
            retry_backoff: Duration::from_millis(20),
            retry_backoff_max: Duration::from_millis(200),
            guard: Arc::new(guard),
            tap: None,
            ..options.clone()
        };
        let writer = Client::connect(options.clone()).await?;
        let reader = Client::connect(options).await?;

        Self::create_topic_if_missing(&writer, load).await?;

        let mut consumer = Consumer::new(&reader, ConsumerOptions::default());
        let spans = reader.spans(&load.ends(), false, IsolationLevel::ReadUncommitted).await?;
        let mut ledgers = vec![Ledger::default(); load.partitions as usize];
        for span in &spans {
            ledgers[span.topic_partition.partition.0 as usize].passed(span.from);
        }
        consumer.assign(spans);

        let mut producing =
            ProducerOptions { acks: load.acks, idempotent: load.acks == Acks::All, ..Default::default() };
        if load.is_unbatched {
            producing.batch_max_bytes = 1;
        }
        Ok(Self {
            load,
            producer: Producer::new(&writer, producing),
            reader,
            consumer,
            numbers: vec![Self::first_record_number(); ledgers.len()],
            ledgers,
            turn: 0,
            in_flight: InFlight::new(load.partitions as usize),
            latencies: VecDeque::new(),
            writes: ActivityTimeline::default(),
            reads: ActivityTimeline::default(),
            error: None,
        })
    }

    /// Returns the time in microseconds, which is above the numbers of earlier probes. Their remaining records are ignored.
    fn first_record_number() -> u64 {
        u64::try_from(system_time().0).unwrap_or(0) * 1_000
    }

    async fn create_topic_if_missing(client: &Client, load: Load) -> Result<(), Error> {
        let topic = NewTopic {
            name: load.topic.to_owned(),
            partitions: Some(load.partitions),
            replication_factor: None,
            assignments: Vec::new(),
            configs: BTreeMap::from([("retention.ms".to_owned(), "600000".to_owned())]),
        };
        for (_, created) in client.create_topics(&[topic], false).await? {
            if let Err(error) = created
                && error.code() != Some(ErrorCode::TOPIC_ALREADY_EXISTS)
            {
                return Err(error);
            }
        }
        Ok(())
    }

    /// Runs until sending fails.
    async fn run(&mut self, is_sending: &(dyn Fn() -> bool + Sync), report: Reporter<'_>) -> Error {
        let mut pace = interval(PACE);
        pace.set_missed_tick_behavior(MissedTickBehavior::Skip);
        let mut report_timer = interval(REPORT_INTERVAL);
        report_timer.set_missed_tick_behavior(MissedTickBehavior::Skip);
        loop {
            tokio::select! {
                _ = pace.tick() => if is_sending() && self.in_flight.count() < IN_FLIGHT && let Err(error) = self.send().await {
                    return error;
                },
                results = next_results(&mut self.in_flight) => results.into_iter().for_each(|result| self.learn(result)),
                chunk = self.consumer.next() => match chunk {
                    Ok(Some(chunk)) => self.read(&chunk),
                    Ok(None) => {}
                    Err(error) => self.read_again(&error).await,
                },
                _ = report_timer.tick() => report(self.report()),
            }
        }
    }

    async fn send(&mut self) -> Result<(), Error> {
        let partition = self.turn % self.numbers.len();
        self.turn += 1;
        let number = self.numbers[partition];
        let record = NewRecord {
            topic: self.load.topic.into(),
            partition: Some(PartitionId(partition as i32)),
            key: Some(Bytes::from(acks_setting(self.load.acks))),
            value: Some(Bytes::from(number.to_string())),
            ..NewRecord::default()
        };
        let delivery = self.producer.send(record).await?;
        self.numbers[partition] += 1;
        self.ledgers[partition].sent();
        self.in_flight.push(partition, delivery, SentRecord { number, at: Instant::now() });
        Ok(())
    }

    fn learn(&mut self, delivery: DeliveryResult) {
        let ledger = &mut self.ledgers[delivery.partition];
        match delivery.outcome {
            Ok(ack) => {
                let time = system_time();
                ledger.acknowledged(delivery.record.number, Acknowledgement { offset: ack.offset, time });
                self.writes.beat(time);
                self.latencies.push_back(delivery.record.at.elapsed());
                if self.latencies.len() > LATENCIES {
                    self.latencies.pop_front();
                }
            }
            Err(error) => {
                ledger.failed();
                self.error = Some(chain(&error));
            }
        }
    }

    fn read(&mut self, chunk: &Chunk) {
        let Some(ledger) = self.ledgers.get_mut(chunk.topic_partition.partition.0 as usize) else { return };
        let own_key = acks_setting(self.load.acks).as_bytes();
        match chunk.to_records() {
            Ok(records) => {
                for record in records.iter().filter(|record| record.key.as_deref() == Some(own_key)) {
                    let text = record.value.as_deref().and_then(|value| std::str::from_utf8(value).ok());
                    if let Some(number) = text.and_then(|text| text.parse().ok()) {
                        ledger.read(number);
                        self.reads.beat(system_time());
                    }
                }
            }
            Err(error) => self.error = Some(chain(&error)),
        }
        ledger.passed(chunk.next);
    }

    /// Continues reading at the same offset. If the log was truncated below it, as after an unclean election, continues
    /// at the end.
    async fn read_again(&mut self, error: &Error) {
        self.error = Some(chain(error));
        sleep(REQUEST_WAIT / 5).await;
        let ends = self.reader.spans(&self.load.ends(), false, IsolationLevel::ReadUncommitted).await;
        let ends = ends.unwrap_or_default();
        let span = |(partition, ledger): (usize, &Ledger)| {
            let topic_partition = self.load.topic_partition(partition as i32);
            let end = ends.iter().find(|span| span.topic_partition == topic_partition).map(|span| span.from);
            let from = end.map_or(ledger.position(), |end| end.min(ledger.position()));
            OffsetRange { topic_partition, from, until: None }
        };
        let spans = self.ledgers.iter().enumerate().map(span).collect();
        self.consumer = Consumer::new(&self.reader, ConsumerOptions::default());
        self.consumer.assign(spans);
    }

    fn report(&self) -> Report {
        let now = system_time();
        let mut micros = Distribution::default();
        self.latencies.iter().for_each(|latency| micros.add(latency.as_micros() as u64, 1));
        let latency = micros.percentiles();

        Report {
            as_of: now,
            counts: self.ledgers.iter().map(Ledger::counts).fold(Counts::default(), |sum, one| sum + one),
            median: latency.map(|latency| Duration::from_micros(latency.p50)),
            p99: latency.map(|latency| Duration::from_micros(latency.p99)),
            write_pauses: self.writes.pauses(now),
            longest_write: self.writes.longest(now),
            longest_read: self.reads.longest(now),
            per_second: self.writes.per_second(now),
            error: self.error.clone(),
            acknowledged_at: self.writes.last(),
            checked_until: self.ledgers.iter().filter_map(Ledger::awaited_since).min().unwrap_or(now),
        }
    }
}

/// Waits for the results of one or more records. Cancel safe.
async fn next_results(in_flight: &mut InFlight<SentRecord>) -> Vec<DeliveryResult> {
    let mut results = Vec::new();
    poll_fn(|context| {
        in_flight.poll_results(context, |partition, record, outcome| {
            results.push(DeliveryResult { partition, record, outcome })
        })
    })
    .await;
    results
}
