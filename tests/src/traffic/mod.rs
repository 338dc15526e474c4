//! Load generator that records its results: idempotent producers with acks=all at full speed, one writer per partition.
//!
//! Each record contains its partition and its number. The [`Ledger`] of a partition stores the acknowledged offset of
//! each record and the longest time without an acknowledgement. [`readback`] compares this with the log at the end, and
//! [`faults`] injects faults in the meantime. The benchmark and the integration tests use this module with any cluster.

pub mod faults;
mod ledger;
pub mod readback;

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use bytes::Bytes;
use kr_client::admin::NewTopic;
use kr_client::produce::Delivery;
use kr_client::{Client, NewRecord, Producer, ProducerOptions};
use kr_wire::ids::PartitionId;
use tokio::sync::mpsc;
use tokio::task::JoinSet;

pub use ledger::Ledger;

/// Number of bytes in a value that identify the record.
const MARK_BYTES: usize = 12;

/// Maximum time to wait for pending records after the end of the load. The client retries for the same time.
const DRAIN: Duration = Duration::from_secs(125);

/// Parameters of a load.
#[derive(Clone, Debug)]
pub struct Shape {
    /// Existing topic to write to.
    pub topic: String,
    /// Number of partitions. The load writes to all of them.
    pub partitions: i32,
    /// Number of producers that share the partitions.
    pub producers: usize,
    /// Maximum number of pending records per partition.
    pub window: usize,
    /// Size of each value in bytes, at least 12.
    pub value_bytes: usize,
}

/// Load that runs until it is stopped.
#[derive(Debug)]
pub struct Traffic {
    shape: Shape,
    ledgers: Vec<Arc<Mutex<Ledger>>>,
    is_over: Arc<AtomicBool>,
    writers: JoinSet<()>,
}

impl Traffic {
    /// Starts the load.
    pub fn start(client: &Client, shape: Shape) -> Self {
        let options = || ProducerOptions { in_flight_max: 5, ..ProducerOptions::default() };
        let producers: Vec<Producer> =
            (0..shape.producers.max(1)).map(|_| Producer::new(client, options())).collect();
        let is_over = Arc::new(AtomicBool::new(false));
        let mut writers = JoinSet::new();
        let mut ledgers = Vec::new();
        for (partition, producer) in (0..shape.partitions).zip(producers.iter().cycle()) {
            let ledger = Arc::new(Mutex::new(Ledger::default()));
            ledgers.push(Arc::clone(&ledger));
            let writer = Writer {
                producer: producer.clone(),
                topic: shape.topic.as_str().into(),
                partition: PartitionId(partition),
                value_bytes: shape.value_bytes.max(MARK_BYTES),
                ledger,
                is_over: Arc::clone(&is_over),
            };
            writers.spawn(writer.run(shape.window));
        }
        Self { shape, ledgers, is_over, writers }
    }

    /// Returns the parameters of the load.
    pub fn shape(&self) -> &Shape {
        &self.shape
    }

    /// Returns the number of acknowledged records in all partitions.
    pub fn acknowledged(&self) -> u64 {
        self.ledgers.iter().map(|ledger| lock(ledger).acknowledged()).sum()
    }

    /// Returns the number of records passed to the producers, by partition.
    pub fn sent(&self) -> Vec<u64> {
        self.ledgers.iter().map(|ledger| lock(ledger).sent()).collect()
    }

    /// Returns the longest time without an acknowledgement in any partition since the last call, including the current
    /// one, and the partition.
    pub fn take_silence(&self) -> (Duration, PartitionId) {
        let now = Instant::now();
        let silences = (0..).zip(&self.ledgers).map(|(id, ledger)| (lock(ledger).take_silence(now), id));
        let (silence, partition) = silences.max().unwrap_or_default();
        (silence, PartitionId(partition))
    }

    /// Waits until the results of all records sent so far are known.
    ///
    /// # Errors
    /// Fails after `timeout` with the partitions that are behind.
    pub async fn caught_up(&self, timeout: Duration) -> Result<(), String> {
        let wanted = self.sent();
        let began = Instant::now();
        loop {
            let behind: Vec<String> = (0..)
                .zip(self.ledgers.iter().zip(&wanted))
                .filter(|(_, (ledger, wanted))| lock(ledger).completed() < **wanted)
                .map(|(partition, _): (i32, _)| partition.to_string())
                .collect();
            if behind.is_empty() {
                return Ok(());
            }
            if began.elapsed() >= timeout {
                let behind = behind.join(", ");
                return Err(format!("partitions {behind} got no acknowledgement for {timeout:?}"));
            }
            tokio::time::sleep(Duration::from_millis(2)).await;
        }
    }

    /// Stops the load, waits for pending records and returns the ledgers by partition.
    pub async fn stop(mut self) -> Vec<Ledger> {
        self.is_over.store(true, Ordering::Relaxed);
        let drained = async { while self.writers.join_next().await.is_some() {} };
        let _ = tokio::time::timeout(DRAIN, drained).await;
        self.ledgers.iter().map(|ledger| std::mem::take(&mut *lock(ledger))).collect()
    }
}

/// Writer for one partition.
struct Writer {
    producer: Producer,
    topic: Arc<str>,
    partition: PartitionId,
    value_bytes: usize,
    ledger: Arc<Mutex<Ledger>>,
    is_over: Arc<AtomicBool>,
}

impl Writer {
    async fn run(self, window: usize) {
        let (out, mut back) = mpsc::channel::<Delivery>(window.max(1));
        let sending = async {
            while !self.is_over.load(Ordering::Relaxed) {
                let number = lock(&self.ledger).add_sent();
                let record = NewRecord {
                    topic: Arc::clone(&self.topic),
                    partition: Some(self.partition),
                    value: Some(mark(self.partition, number, self.value_bytes)),
                    ..NewRecord::default()
                };
                let Ok(delivery) = self.producer.send(record).await else { break };
                if out.send(delivery).await.is_err() {
                    break;
                }
            }
            drop(out);
        };
        let landing = async {
            while let Some(delivery) = back.recv().await {
                let outcome = delivery.await;
                lock(&self.ledger).complete(outcome, Instant::now());
            }
        };
        tokio::join!(sending, landing);
    }
}

/// Creates a value that identifies its record: partition (4 bytes), number (8 bytes), zeros.
fn mark(partition: PartitionId, number: u64, value_bytes: usize) -> Bytes {
    let mut value = vec![0; value_bytes];
    value[..4].copy_from_slice(&partition.0.to_be_bytes());
    value[4..MARK_BYTES].copy_from_slice(&number.to_be_bytes());
    value.into()
}

/// Decodes a value created by [`mark`].
fn read_mark(value: &[u8]) -> Option<(PartitionId, u64)> {
    let (partition, rest) = value.split_first_chunk::<4>()?;
    let number = rest.first_chunk::<8>()?;
    Some((PartitionId(i32::from_be_bytes(*partition)), u64::from_be_bytes(*number)))
}

fn lock(ledger: &Mutex<Ledger>) -> MutexGuard<'_, Ledger> {
    ledger.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Creates a topic with three replicas and waits until all of them are in sync.
///
/// # Errors
/// Fails with a description if it cannot be created, or its replicas are not in sync within `timeout`.
pub async fn create_topic(
    client: &Client,
    topic: &str,
    partitions: i32,
    timeout: Duration,
) -> Result<(), String> {
    let new = NewTopic {
        name: topic.to_owned(),
        partitions: Some(partitions),
        replication_factor: Some(3),
        ..NewTopic::default()
    };
    let results = client.create_topics(&[new], false).await.map_err(|error| error.to_string())?;
    for (_, result) in results {
        result.map_err(|error| error.to_string())?;
    }
    in_sync(client, topic, partitions, timeout).await
}

/// Waits until every replica of a topic is in sync.
///
/// # Errors
/// Fails after `timeout` with the last observed state.
pub async fn in_sync(client: &Client, topic: &str, partitions: i32, timeout: Duration) -> Result<(), String> {
    let began = Instant::now();
    loop {
        let seen = match client.describe_topics(&[topic]).await {
            Ok(described) => match described.into_iter().next() {
                Some((_, Ok(topic))) => {
                    let is_whole = |partition: &&kr_client::cluster_view::Partition| {
                        partition.leader.is_some() && partition.isr.len() == partition.replicas.len()
                    };
                    let whole = topic.partitions.iter().filter(is_whole).count();
                    if usize::try_from(partitions) == Ok(whole) {
                        return Ok(());
                    }
                    format!("{whole} of {partitions} partitions have all replicas in sync")
                }
                Some((_, Err(error))) => error.to_string(),
                None => "it does not exist".to_owned(),
            },
            Err(error) => error.to_string(),
        };
        if began.elapsed() >= timeout {
            return Err(format!("topic \"{topic}\" is not in sync after {timeout:?}: {seen}"));
        }
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
}
