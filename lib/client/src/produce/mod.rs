//! Producer: batches records by partition and retries them when leaders change. With idempotence, each record is
//! written once.
//!
//! A single task owns all state ([`sender`]). Callers pass records to it and receive a [`Delivery`] for each. With
//! idempotence, a partition has up to five full batches in flight, and otherwise one, which keeps the records in
//! order. A record that makes no progress fails after [`ProducerOptions::delivery_timeout`],
//! whether the partition has no leader, the topic no metadata, or the producer no id.

mod batch;
mod delivery;
mod partition;
pub mod partitioner;
mod pending;
mod request;
mod sender;
mod spread;
mod transaction;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use kr_wire::compression::Codec;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc, oneshot};

use crate::Client;
use crate::admin::TopicPartition;
use crate::error::Error;
use crate::pool::ConnectionUse;
use crate::records::NewRecord;
use crate::routing::Route;

use partitioner::Partitioner;
use pending::PendingRecords;
use transaction::TransactionState;

pub use batch::{Ack, BatchResult, EncodedBatch, Sequence};
pub use delivery::{Delivery, Receipt, RecordResult};
pub use transaction::Transaction;

/// Maximum number of commands that wait for the task.
const QUEUE: usize = 8192;

/// Replicas that must acknowledge a batch.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Acks {
    /// None. The result of a write is unknown.
    None,
    /// The leader.
    Leader,
    /// All in-sync replicas.
    #[default]
    All,
}

impl Acks {
    fn to_wire(self) -> i16 {
        match self {
            Self::None => 0,
            Self::Leader => 1,
            Self::All => -1,
        }
    }
}

/// Options of a producer, named as Kafka's.
#[derive(Clone, Debug)]
pub struct ProducerOptions {
    /// `acks`.
    pub acks: Acks,
    /// `enable.idempotence`. Requires [`Acks::All`].
    pub idempotent: bool,
    /// `partitioner.class`.
    pub partitioner: Partitioner,
    /// `compression.type`.
    pub codec: Codec,
    /// `batch.size`: maximum size of a batch in bytes before compression.
    pub batch_max_bytes: usize,
    /// `linger.ms`: time that a batch waits for more records.
    pub linger: Duration,
    /// Maximum number of pending requests per broker.
    pub in_flight_max: usize,
    /// `buffer.memory`: maximum size in bytes of all records that are not acknowledged. Above it, [`Producer::send`]
    /// waits.
    pub buffer_bytes: usize,
    /// `delivery.timeout.ms`: maximum time until a record is acknowledged. It starts when the record is passed to the
    /// producer. It starts again whenever an earlier batch of the partition is acknowledged, the leader is busy with
    /// other partitions or its throttle time ends, so that records do not fail just because a connection is slow.
    pub delivery_timeout: Duration,
}

impl Default for ProducerOptions {
    fn default() -> Self {
        Self {
            acks: Acks::All,
            idempotent: true,
            partitioner: Partitioner::default(),
            codec: Codec::None,
            batch_max_bytes: 512 * 1024,
            linger: Duration::ZERO,
            in_flight_max: 5,
            buffer_bytes: 64 * 1024 * 1024,
            delivery_timeout: Duration::from_secs(120),
        }
    }
}

#[derive(Debug)]
enum Command {
    Send(PendingRecords),
    SendBatch(EncodedBatch),
    Flush(oneshot::Sender<()>),
    Abandon(oneshot::Sender<()>),
}

/// Room in the buffer of a producer.
#[derive(Debug)]
pub struct Reservation {
    share: OwnedSemaphorePermit,
    slot: mpsc::OwnedPermit<Command>,
}

impl Reservation {
    /// Returns the size of the records that fit.
    pub fn bytes(&self) -> usize {
        self.share.num_permits()
    }

    /// Passes records to the producer, and frees the room that they do not need.
    pub fn send(mut self, records: Vec<NewRecord>) -> Receipt {
        let used_bytes = records.iter().map(NewRecord::size).sum::<usize>().min(self.bytes());
        let (pending, receipt) = PendingRecords::new(records, self.share.split(used_bytes));
        self.slot.send(Command::Send(pending));
        receipt
    }
}

/// Producer of records. Cheap to clone. When the last clone is dropped, records that are not acknowledged are given up.
#[derive(Clone, Debug)]
pub struct Producer {
    commands: mpsc::Sender<Command>,
    buffer: Arc<Semaphore>,
    buffer_bytes: u32,
}

impl Producer {
    /// Starts a producer. The producer id is requested with the first record.
    pub fn new(client: &Client, options: ProducerOptions) -> Self {
        Self::start(client, options, None)
    }

    fn start(client: &Client, options: ProducerOptions, scope: Option<Arc<TransactionState>>) -> Self {
        let (commands, queue) = mpsc::channel(QUEUE);
        // A semaphore supports at most 2^29 on 32-bit systems, so the buffer is limited to 512 MiB.
        let buffer_bytes = u32::try_from(options.buffer_bytes.min(1 << 29)).unwrap_or(1 << 29);
        tokio::spawn(sender::run(client.clone(), options, scope, queue));
        Self { commands, buffer: Arc::new(Semaphore::new(buffer_bytes as usize)), buffer_bytes }
    }

    /// Passes a record to the producer. Waits while the buffer is full.
    pub async fn send(&self, record: NewRecord) -> Result<Delivery, Error> {
        Ok(self.reserve(record.size()).await?.send(vec![record]).delivery(0))
    }

    /// Waits for room in the buffer. For many small records, this is much faster than [`Producer::send`].
    pub async fn reserve(&self, bytes: usize) -> Result<Reservation, Error> {
        // A record larger than the buffer occupies all of it and is sent alone.
        let bytes = u32::try_from(bytes).unwrap_or(u32::MAX).min(self.buffer_bytes);
        let closed = || Error::Closed("the producer");
        let share = Arc::clone(&self.buffer).acquire_many_owned(bytes).await.map_err(|_| closed())?;
        let slot = self.commands.clone().reserve_owned().await.map_err(|_| closed())?;
        Ok(Reservation { share, slot })
    }

    /// Passes a batch to a producer without a transaction. Its partition must get no single records.
    ///
    /// The caller owns the sequence, so another process can continue it, and also limits the batches that wait. After
    /// a failure, all later batches of the partition fail too, so that it has no gap.
    pub async fn send_batch(&self, batch: EncodedBatch) -> Result<(), Error> {
        if let Err(error) = kr_wire::batch::Batch::parse(&batch.bytes) {
            return Err(Error::Records {
                what: format!("write to {}", batch.partition),
                reason: error.to_string(),
            });
        }
        self.commands.send(Command::SendBatch(batch)).await.map_err(|_| Error::Closed("the producer"))
    }

    /// Waits until all records passed so far are acknowledged or have failed.
    pub async fn flush(&self) -> Result<(), Error> {
        let (done, flushed) = oneshot::channel();
        let closed = || Error::Closed("the producer");
        self.commands.send(Command::Flush(done)).await.map_err(|_| closed())?;
        flushed.await.map_err(|_| closed())
    }

    /// Gives up all records that have not been sent, and waits for the results of the others. Later records fail.
    pub async fn abandon(&self) -> Result<(), Error> {
        let (done, ended) = oneshot::channel();
        let closed = || Error::Closed("the producer");
        self.commands.send(Command::Abandon(done)).await.map_err(|_| closed())?;
        ended.await.map_err(|_| closed())
    }
}

impl Client {
    /// Starts to connect to the leaders of partitions, so that the first batches for them need not wait for it.
    pub fn prepare_to_produce(&self, partitions: &[TopicPartition]) {
        let leader = |key: &TopicPartition| Some(self.view().leader(&key.topic, key.partition)?.0);
        for leader in partitions.iter().filter_map(leader).collect::<BTreeSet<_>>() {
            let client = self.clone();
            // The producer repeats a failed attempt, and reports its error.
            tokio::spawn(
                async move { drop(client.reach(Route::Broker(leader), ConnectionUse::Produce).await) },
            );
        }
    }

    /// Requests a new producer id, and returns its first sequence.
    pub async fn new_sequence(&self) -> Result<Sequence, Error> {
        let identity = request::identify(self, "get a producer id", None).await?;
        Ok(Sequence { producer: identity.id, epoch: identity.epoch, number: 0 })
    }
}
