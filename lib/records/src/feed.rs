//! Passes the input of `kr produce` to a producer, in batches that the caller reviews between [`RecordFeed::receive`] and
//! [`RecordFeed::send_batch`]. [`crate::deliveries`] collects the results.
//!
//! Whenever a future ends or is dropped, each record is either in its [`Inputs`] or in its [`Deliveries`].

use std::collections::BTreeMap;
use std::sync::Arc;

use kr_client::admin::ConfigTarget;
use kr_client::{BoxFuture, Client, NewRecord, Producer};

use crate::deliveries::{Deliveries, MAX_PENDING, RecordFailure, RecordSize};
use crate::input::{BadInput, FailedFile, Input, Inputs, LONGEST_BYTES, LengthLimit, Origin, Unreadable};
use crate::rate::RateLimiter;
use crate::schemas::{EncodeError, RecordEncoder};

/// Size from which a record is compared with the limit of its topic before it is sent; slightly below Kafka's default
/// of `max.message.bytes`.
const LARGE_BYTES: usize = 1_000_000;

/// Maximum number of bytes of input per byte of a record. JSON needs six for a control character.
const INPUT_PER_BYTE: usize = 6;

/// Largest request that brokers accept by default, `socket.request.max.bytes`. Limits the input of a record if the limit
/// of its topic is unknown.
const REQUEST_MAX_BYTES: usize = 100 << 20;

/// Size up to which records are passed to the producer together.
const GROUP_BYTES: usize = 512 * 1024;

/// Reason why the rest of the input is not sent.
#[derive(Debug, thiserror::Error)]
pub enum FeedError {
    /// A file or standard input cannot be read.
    #[error(transparent)]
    Unreadable(#[from] Unreadable),
    /// A part of the input is not a valid record.
    #[error("cannot produce {origin}: {reason}")]
    Invalid {
        /// Position in the input.
        origin: Origin,
        /// Message for the user.
        reason: String,
    },
    /// A key or value cannot be encoded with its schema.
    #[error("cannot produce {origin}: {error}")]
    Unencoded {
        /// Position in the input.
        origin: Origin,
        /// Reason.
        error: Box<EncodeError>,
    },
    /// The cluster accepts nothing, so that continuing is useless.
    #[error("stopped because none of the first {MAX_PENDING} records was written")]
    OnlyRejections,
    /// The file of `--failed` cannot be written.
    #[error("stopped because the failed records cannot be saved")]
    Unsaved,
    /// The producer has stopped.
    #[error(transparent)]
    Producer(#[from] kr_client::Error),
}

/// A producer with the steps that precede it.
pub struct RecordFeed {
    /// Producer of all records.
    pub producer: Producer,
    /// Encoder of keys and values with schemas.
    pub encoder: RecordEncoder,
    /// Size limits of the topics.
    pub limits: SizeLimits,
    /// Rate limit.
    pub limiter: Option<RateLimiter>,
    /// True if the producer compresses batches, so that their size is not known in advance.
    pub is_compressed: bool,
    /// Number of records that were taken from the input.
    pub taken: usize,
}

impl RecordFeed {
    /// Waits for the next batch of the input, and encodes its records. Returns false at the end of the input.
    pub fn receive<'a>(&'a mut self, inputs: &'a mut Inputs) -> BoxFuture<'a, Result<bool, FeedError>> {
        Box::pin(async move {
            if !inputs.receive().await? {
                return Ok(false);
            }

            inputs.encode(&mut self.encoder).await;
            Ok(true)
        })
    }

    /// Sends the first `count` records of the batch, unless a failure stops the command or the transaction must be aborted.
    pub fn send_batch<'a>(
        &'a mut self,
        inputs: &'a mut Inputs,
        count: usize,
        deliveries: &'a mut Deliveries,
    ) -> BoxFuture<'a, Result<(), FeedError>> {
        Box::pin(async move {
            deliveries.collect_finished();
            if deliveries.failed_file.as_ref().is_some_and(FailedFile::has_failed) {
                return Err(FeedError::Unsaved);
            }

            let end = self.taken + count.min(inputs.received().len());
            while self.taken < end {
                // A large input is checked once, so that it stops early if the cluster rejects everything.
                let is_checkpoint = self.taken == MAX_PENDING;
                if is_checkpoint {
                    deliveries.wait_for_first_success().await;
                }
                deliveries.wait_for_room().await;

                if deliveries.must_abort() {
                    return Ok(());
                }
                if is_checkpoint && deliveries.has_only_rejections() {
                    return Err(FeedError::OnlyRejections);
                }

                let stop = if self.taken < MAX_PENDING { end.min(MAX_PENDING) } else { end };
                let most = if self.limiter.is_some() { 1 } else { deliveries.room().min(stop - self.taken) };
                self.send_group(inputs, most, deliveries).await?;
            }
            Ok(())
        })
    }

    /// Takes the next record, and up to `most` in all if it can be sent. An error ends the command.
    async fn send_group(
        &mut self,
        inputs: &mut Inputs,
        most: usize,
        deliveries: &mut Deliveries,
    ) -> Result<(), FeedError> {
        let [first, others @ ..] = &inputs.received()[..most] else { return Ok(()) };
        let Ok(record) = &first.record else { return self.take_bad_input(inputs, deliveries) };

        let mut bytes = record.size();
        if let Some(limiter) = &mut self.limiter {
            limiter.wait(bytes).await;
        }
        // The broker would close the connection if a request is too large.
        if bytes > LARGE_BYTES
            && !self.is_compressed
            && let Some(limit) = self.limits.of(&record.topic).await.filter(|limit| bytes > *limit)
        {
            let cause =
                RecordFailure::AboveLimit(RecordSize { topic: Arc::clone(&record.topic), bytes }, limit);
            if let Some(Input { origin, raw, .. }) = inputs.take(1).next() {
                deliveries.add_unsent(origin, raw, Some(cause));
            }
            self.taken += 1;
            return Ok(());
        }

        let room = self.producer.reserve(bytes.max(GROUP_BYTES)).await?;
        let mut count = 1;
        for input in others {
            match input.record.as_ref().map(NewRecord::size) {
                Ok(size) if bytes + size <= room.bytes() => bytes += size,
                _ => break,
            }
            count += 1;
        }
        deliveries.send(inputs.take(count), room);
        self.taken += count;
        // The producer runs on this thread, and needs a turn to send them.
        tokio::task::yield_now().await;
        Ok(())
    }

    /// Takes the next input, which is no record. Fails unless it is only too long.
    fn take_bad_input(&mut self, inputs: &mut Inputs, deliveries: &mut Deliveries) -> Result<(), FeedError> {
        let Some(Input { origin, raw, record: Err(bad), .. }) = inputs.take(1).next() else { return Ok(()) };
        self.taken += 1;
        let (cause, outcome) = match bad {
            BadInput::TooLong(limit) => (Some(RecordFailure::InputTooLong(limit)), Ok(())),
            BadInput::Invalid(reason) => (None, Err(FeedError::Invalid { origin: origin.clone(), reason })),
            BadInput::Unencoded(error) => (None, Err(FeedError::Unencoded { origin: origin.clone(), error })),
        };
        deliveries.add_unsent(origin, raw, cause);
        outcome
    }

    /// Returns the limit for the input of a record. `topic` is absent if each record names its own.
    pub fn length_limit(&self, topic: Option<Arc<str>>) -> LengthLimit {
        if self.is_compressed {
            return Box::new(|| LONGEST_BYTES);
        }
        let Some(topic) = topic else { return Box::new(|| REQUEST_MAX_BYTES) };

        let mut limits = SizeLimits::new(&self.limits.client);
        let runtime = tokio::runtime::Handle::current();
        Box::new(move || {
            let (sender, limit) = tokio::sync::oneshot::channel();
            runtime.spawn(async move { sender.send(limits.of(&topic).await) });
            let limit = limit.blocking_recv().ok().flatten();
            limit.map_or(REQUEST_MAX_BYTES, |limit| limit.saturating_mul(INPUT_PER_BYTE).min(LONGEST_BYTES))
        })
    }
}

/// Cache of the maximum record sizes of topics.
pub struct SizeLimits {
    client: Client,
    known: BTreeMap<Arc<str>, Option<usize>>,
}

impl SizeLimits {
    /// Creates an empty cache.
    pub fn new(client: &Client) -> Self {
        Self { client: client.clone(), known: BTreeMap::new() }
    }

    /// Returns `max.message.bytes` of a topic, if it is readable.
    pub async fn of(&mut self, topic: &Arc<str>) -> Option<usize> {
        if let Some(known) = self.known.get(topic) {
            return *known;
        }
        let configs = self.client.describe_configs(&ConfigTarget::Topic(topic.to_string())).await;
        let limit = configs.ok().and_then(|configs| {
            let entry = configs.into_iter().find(|entry| entry.name == "max.message.bytes")?;
            entry.value?.parse().ok()
        });
        self.known.insert(Arc::clone(topic), limit);
        limit
    }
}
