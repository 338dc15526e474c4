//! Store of the registry: replays the topic `_schemas` into the state, and appends records to it.
//!
//! One id must never go to two schemas, whatever happens to a write. So the state is loaded only up to a record that
//! this process has written, which commits all earlier writes. And a write whose outcome is unknown is repeated until
//! it has been replayed; the caller starts no other write before that.

use std::convert::Infallible;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use kr_client::admin::{ConfigEdit, ConfigTarget, NewTopic, TopicPartition};
use kr_client::consume::ReadNotice;
use kr_client::{
    Chunk, Client, Consumer, ConsumerOptions, Error, ErrorCode, NewRecord, Options, Producer,
    ProducerOptions, ReadEvent, ReadPlan, StartAt,
};
use kr_text::list::remainder;
use kr_wire::ids::{Offset, PartitionId};
use tokio::sync::watch;
use tokio::time::timeout;

use crate::error::{ApiError, Code};
use crate::record::Record;
use crate::state::State;

/// Topic with the state of the registry.
pub const TOPIC: &str = "_schemas";
/// `client.id` of the registry's connections to the brokers.
pub const CLIENT_ID: &str = "kr-schema-registry";

const PARTITION: PartitionId = PartitionId(0);
const CLEANUP_POLICY: &str = "cleanup.policy";
const COMPACT: &str = "compact";

/// Maximum time for a response of a broker. It is short, so that a frozen leader is left behind soon.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(2);
/// Maximum time for an acknowledged record to be read. If it takes longer, the log may have lost the record.
const READ_TIMEOUT: Duration = Duration::from_secs(5);
/// Maximum time for which the producer repeats a write. Until then, the brokers recognize a late copy as a duplicate.
const DELIVERY_TIMEOUT: Duration = Duration::from_secs(24 * 3600);
/// Pause after a failure.
const RETRY_PAUSE: Duration = Duration::from_millis(200);

/// Progress of the replay. Every change of the state changes it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Position {
    /// Number of times that the topic was read from its start.
    pub(crate) load: u64,
    /// Offset after the last record that was replayed.
    pub(crate) next: i64,
}

/// Result of the replay so far.
#[derive(Clone, Debug, Default)]
pub(crate) struct Replayed {
    /// State; `None` until the topic has been read once.
    pub(crate) state: Option<Arc<State>>,
    pub(crate) position: Position,
    /// Reason why the topic cannot be read now.
    pub(crate) problem: Option<Problem>,
}

/// Reason why the topic cannot be used.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Problem {
    pub(crate) text: String,
    /// True if waiting does not help.
    pub(crate) is_permanent: bool,
}

impl From<Error> for Problem {
    fn from(error: Error) -> Self {
        let refusals = [ErrorCode::INVALID_REPLICATION_FACTOR, ErrorCode::POLICY_VIOLATION];
        Self {
            text: error.with_causes(),
            is_permanent: error.code().is_some_and(|code| refusals.contains(&code)),
        }
    }
}

impl Problem {
    fn temporary(text: impl Into<String>) -> Self {
        Self { text: text.into(), is_permanent: false }
    }
}

/// The topic, with the means to reach it.
pub(crate) struct Topic {
    /// Returns the options for a new client of the cluster.
    pub(crate) options: Box<dyn Fn() -> Options + Send + Sync>,
    /// Writes a warning to the log of the cluster.
    pub(crate) log: Box<dyn Fn(&str) + Send + Sync>,
    pub(crate) connected: OnceLock<(Client, Producer)>,
}

/// Failure of a write.
struct FailedWrite {
    error: Arc<Error>,
    /// True if some of the records may be in the topic.
    may_be_written: bool,
}

impl Topic {
    /// Returns the options for a new client of the cluster.
    pub(crate) fn client_options(&self) -> Options {
        Options {
            client_id: CLIENT_ID.to_owned(),
            request_timeout: REQUEST_TIMEOUT,
            retry_backoff: Duration::from_millis(5),
            retry_backoff_max: RETRY_PAUSE,
            ..(self.options)()
        }
    }

    /// Replays the topic forever. Reads it again from its start if it has lost records or was deleted.
    pub(crate) async fn follow(&self, replayed: &watch::Sender<Replayed>) {
        loop {
            let Err(problem) = self.load_and_follow(replayed).await;
            if replayed.borrow().problem.as_ref() != Some(&problem) {
                (self.log)(&format!("schema registry: {}", problem.text));
            }
            replayed.send_modify(|replayed| replayed.problem = Some(problem));
            tokio::time::sleep(RETRY_PAUSE).await;
        }
    }

    /// Loads the state from the start of the topic, publishes it in `replayed`, and then applies each new record. Returns
    /// only with a problem.
    async fn load_and_follow(&self, replayed: &watch::Sender<Replayed>) -> Result<Infallible, Problem> {
        let (client, producer) = self.connect().await?;
        prepare(client).await?;

        // A no-op record marks the end of the load. When it is acknowledged, all earlier writes are committed too.
        let noop_offset = write_noop(producer).await?;
        let mut consumer = consumer_from_start(client);

        let mut state = State::default();
        let mut next = Offset::ZERO;
        while next <= noop_offset {
            let stalled = |_| Problem::temporary(format!("cannot read {TOPIC} after offset {next}"));
            let chunk = timeout(READ_TIMEOUT, next_chunk(&mut consumer)).await.map_err(stalled)??;
            for record in self.records(&chunk)? {
                state.replay(record);
            }
            next = chunk.next;
        }

        replayed.send_modify(|replayed| {
            // The highest id of an earlier load is kept, because clients may still know ids that the topic has lost.
            state.replay(Record::HighestId(replayed.state.as_ref().map_or(0, |old| old.highest_id())));
            let position = Position { load: replayed.position.load + 1, next: next.0 };
            *replayed = Replayed { state: Some(Arc::new(state)), position, problem: None };
        });

        loop {
            let chunk = next_chunk(&mut consumer).await?;
            let records = self.records(&chunk)?;
            replayed.send_modify(|replayed| replayed.apply(records, chunk.next.0));
        }
    }

    async fn connect(&self) -> Result<&(Client, Producer), Error> {
        if let Some(connected) = self.connected.get() {
            return Ok(connected);
        }
        let client = Client::connect(self.client_options()).await?;
        let options = ProducerOptions { delivery_timeout: DELIVERY_TIMEOUT, ..ProducerOptions::default() };
        let producer = Producer::new(&client, options);
        Ok(self.connected.get_or_init(|| (client, producer)))
    }

    /// Decodes the records of a chunk. Those that cannot be used are skipped, with one warning.
    fn records(&self, chunk: &Chunk) -> Result<Vec<Record>, Error> {
        let mut records = Vec::new();
        let mut first_skipped = None;
        let mut skipped = 0;
        for stored in chunk.to_records()? {
            match Record::decode(stored.key.as_deref(), stored.value.as_deref()) {
                Ok(record) => records.push(record),
                Err(reason) => {
                    first_skipped.get_or_insert((stored.offset, reason));
                    skipped += 1;
                }
            }
        }

        if let Some((offset, reason)) = first_skipped {
            let more = remainder(skipped - 1).map(|more| format!(" ({more})")).unwrap_or_default();
            (self.log)(&format!("schema registry: skipped offset {offset} of {TOPIC}{more}: {reason}"));
        }
        Ok(records)
    }

    /// Writes records and waits until they have been replayed, without a time limit. Fails if the brokers refuse them.
    pub(crate) async fn append(
        &self,
        records: &[Record],
        replayed: &watch::Sender<Replayed>,
    ) -> Result<(), ApiError> {
        let (_, producer) = self.connect().await.map_err(|error| refused(&error))?;
        let mut replayed = replayed.subscribe();
        let mut may_be_written = false;
        loop {
            let before = replayed.borrow().position;
            match send(producer, records).await {
                Ok(Some(Offset(last))) => {
                    // An offset that was read before shows that the log has lost records, so it will be loaded again.
                    let is_replayed = |now: &Replayed| {
                        now.position.next > last && (last >= before.next || now.position.load != before.load)
                    };
                    if timeout(READ_TIMEOUT, replayed.wait_for(is_replayed)).await.is_ok() {
                        return Ok(());
                    }
                }
                Ok(None) => {}
                Err(failed) if is_too_large(&failed.error) || !(may_be_written || failed.may_be_written) => {
                    return Err(refused(&failed.error));
                }
                Err(_) => tokio::time::sleep(RETRY_PAUSE).await,
            }
            may_be_written = true;
        }
    }
}

impl Replayed {
    /// Replays the records before the offset `next`.
    pub(crate) fn apply(&mut self, records: Vec<Record>, next: i64) {
        // Requests that are in progress keep the state that they started with.
        let state = Arc::make_mut(self.state.get_or_insert_default());
        records.into_iter().for_each(|record| state.replay(record));
        self.position.next = next;
    }
}

/// Creates the topic. One that exists must have one partition, and becomes compacted.
async fn prepare(client: &Client) -> Result<(), Problem> {
    // Each write is flushed, because records that survive a power loss are unreadable without their schema.
    let configs = [(CLEANUP_POLICY, COMPACT), ("flush.messages", "1")];
    let configs = configs.map(|(name, value)| (name.to_owned(), value.to_owned())).into();
    let topic = NewTopic { name: TOPIC.to_owned(), partitions: Some(1), configs, ..NewTopic::default() };
    match only(client.create_topics(&[topic], false).await?) {
        Err(error) if error.code() == Some(ErrorCode::TOPIC_ALREADY_EXISTS) => {}
        created => return Ok(created.map(drop)?),
    }
    let partitions = only(client.describe_topics(&[TOPIC]).await?)?.partitions.len();
    if partitions > 1 {
        let text = format!("{TOPIC} has {partitions} partitions, but must have one; delete the topic");
        return Err(Problem { text, is_permanent: true });
    }
    // A client may have created the topic with the default policy, under which retention would delete schemas.
    let change = (ConfigTarget::Topic(TOPIC.to_owned()), vec![ConfigEdit::set(CLEANUP_POLICY, COMPACT)]);
    Ok(only(client.alter_configs(&[change], false).await?)?)
}

/// Writes a record without an effect, and returns its offset.
async fn write_noop(producer: &Producer) -> Result<Offset, Problem> {
    let unwritable = || Problem::temporary(format!("{TOPIC} has no leader or too few in-sync replicas"));
    let written = timeout(READ_TIMEOUT, send(producer, &[Record::Noop])).await.map_err(|_| unwritable())?;
    written.map_err(|failed| Problem::temporary(failed.error.with_causes()))?.ok_or_else(unwritable)
}

fn consumer_from_start(client: &Client) -> Consumer {
    let options = ConsumerOptions { max_wait: REQUEST_TIMEOUT, ..ConsumerOptions::default() };
    let mut consumer = Consumer::new(client, options);
    let topic_partition = TopicPartition::new(TOPIC, PARTITION);
    consumer.add(vec![ReadPlan { topic_partition, start: StartAt::Earliest, to_the_end: false, stop: None }]);
    consumer
}

/// Returns the result of a request for one item.
fn only<K, T>(mut results: Vec<(K, Result<T, Error>)>) -> Result<T, Error> {
    let missing = || Err(Error::broker(format!("find {TOPIC}"), ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, None));
    results.pop().map_or_else(missing, |(_, result)| result)
}

/// Returns the next records. Fails if records that were read may be gone.
async fn next_chunk(consumer: &mut Consumer) -> Result<Chunk, Problem> {
    loop {
        match consumer.next_event().await? {
            Some(ReadEvent::Records(chunk)) => return Ok(chunk),
            Some(ReadEvent::Lost { error, .. }) => return Err(error.into()),
            Some(ReadEvent::Notice { notice: ReadNotice::Truncated(_), .. }) | None => {
                return Err(Problem::temporary(format!("{TOPIC} has lost records, so it is read again")));
            }
            Some(_) => {}
        }
    }
}

/// Writes records. Returns the offset of the last one, if the broker knows it.
async fn send(producer: &Producer, records: &[Record]) -> Result<Option<Offset>, FailedWrite> {
    let mut deliveries = Vec::new();
    for record in records {
        let (key, value) = record.encode();
        let record = NewRecord {
            topic: TOPIC.into(),
            partition: Some(PARTITION),
            key: Some(key.into()),
            value: value.map(Into::into),
            ..NewRecord::default()
        };
        deliveries.push(producer.send(record).await);
    }

    let mut result = Ok(None);
    let mut may_be_written = false;
    for delivery in deliveries {
        let delivered = match delivery {
            Ok(delivery) => delivery.await,
            Err(error) => Err(Arc::new(error)),
        };
        may_be_written |= delivered.as_ref().err().is_none_or(|error| error.may_have_been_done());
        result = result.and(delivered.map(|ack| ack.offset));
    }
    result.map_err(|error| FailedWrite { error, may_be_written })
}

fn is_too_large(error: &Error) -> bool {
    matches!(error.code(), Some(ErrorCode::MESSAGE_TOO_LARGE | ErrorCode::RECORD_LIST_TOO_LARGE))
}

fn refused(error: &Error) -> ApiError {
    if is_too_large(error) {
        return Code::TOO_LARGE
            .because(format!("the schema is larger than max.message.bytes of the topic {TOPIC}"));
    }
    Code::STORE_FAILED.because(error.with_causes())
}
