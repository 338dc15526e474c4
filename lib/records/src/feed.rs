//! Passes the input of `kr produce` to a producer. [`crate::deliveries`] collects the results.

use std::collections::BTreeMap;
use std::sync::Arc;

use kr_client::admin::ConfigTarget;
use kr_client::produce::Reservation;
use kr_client::{BoxFuture, Client, NewRecord, Producer};

use crate::deliveries::{Deliveries, MAX_PENDING, Progress, RecordFailure, RecordSize};
use crate::input::{
    BadInput, FailedFile, Input, Inputs, LONGEST_BYTES, LengthLimit, Origin, OtherEncoding, Unreadable,
};
use crate::rate::RateLimiter;
use crate::schemas::{EncodeError, RecordEncoder, SchemaAdvisor, SchemaWarning};

/// Size from which a record is compared with the limit of its topic before it is sent; slightly below Kafka's default
/// of `max.message.bytes`.
const LARGE_BYTES: usize = 1_000_000;

/// Maximum number of bytes of input per byte of a record. JSON needs six for a control character.
const INPUT_PER_BYTE: usize = 6;

/// Largest request that brokers accept by default, `socket.request.max.bytes`. Limits the input of a record if the limit
/// of its topic is unknown.
const REQUEST_MAX_BYTES: usize = 100 << 20;

/// Size of the records that are passed to the producer together.
const RESERVED_BYTES: usize = 64 * 1024;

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

/// Reason why a record that is sent may not be what the user wants.
#[derive(Debug)]
pub enum FeedWarning {
    /// It is the first record of a text that is not UTF-8.
    Encoding(OtherEncoding),
    /// It does not fit the subjects of its topic.
    Schema(SchemaWarning),
    /// It is the first of its input, and its value is a whole line of `kr consume -J`.
    JsonLine,
    /// Its value is only `{`, so it is probably the first line of a document.
    LoneBrace,
}

/// A producer with the steps that precede it.
pub struct RecordFeed {
    /// Producer of all records.
    pub producer: Producer,
    /// Encoder of keys and values with schemas.
    pub encoder: RecordEncoder,
    /// Checks of records against the subjects of their topics.
    pub advisor: SchemaAdvisor,
    /// Size limits of the topics.
    pub limits: SizeLimits,
    /// Rate limit.
    pub limiter: Option<RateLimiter>,
    /// True if the producer compresses batches, so that their size is not known in advance.
    pub is_compressed: bool,
}

impl RecordFeed {
    /// Sends records until the input ends, a failure stops the command or the transaction must be aborted.
    ///
    /// `observe` sees each record after it is encoded.
    ///
    /// Whenever the future ends or is dropped, each record is either in `inputs` or in `deliveries`.
    pub fn send_all<'a>(
        &'a mut self,
        inputs: &'a mut Inputs,
        deliveries: &'a mut Deliveries,
        warn: &'a mut (dyn FnMut(&Origin, FeedWarning) + Send),
        observe: &'a mut (dyn FnMut(&NewRecord) + Send),
    ) -> BoxFuture<'a, Result<(), FeedError>> {
        Box::pin(async move {
            let mut taken = 0;
            while inputs.receive().await? {
                deliveries.collect_finished();
                if deliveries.failed_file.as_ref().is_some_and(FailedFile::has_failed) {
                    return Err(FeedError::Unsaved);
                }

                // Records collect in a reservation. The producer gets them only when that is dropped, which must
                // therefore happen before any wait for their results.
                let mut reservation = None;
                while let Some(input) = inputs.peek() {
                    // A large input is checked once, so that it stops early if the cluster rejects everything.
                    let is_checkpoint = taken == MAX_PENDING;
                    if is_checkpoint {
                        reservation = None;
                        deliveries.wait_for_first_success().await;
                    }
                    if deliveries.is_full() {
                        reservation = None;
                        deliveries.wait_for_room().await;
                    }

                    if deliveries.must_abort() {
                        return Ok(());
                    }
                    if is_checkpoint && deliveries.has_only_rejections() {
                        return Err(FeedError::OnlyRejections);
                    }

                    // A record that ends the command is also added to `deliveries`, before its error is returned.
                    let (progress, outcome) = match self.send(input, &mut reservation, warn, observe).await {
                        Ok(progress) => (progress, Ok(())),
                        Err(error) => (Progress::Invalid, Err(error)),
                    };
                    if let Some(Input { origin, raw, .. }) = inputs.take() {
                        deliveries.add(origin, raw, progress);
                    }
                    outcome?;
                    taken += 1;
                }
            }

            if deliveries.must_abort() {
                return Ok(());
            }
            Ok(self.producer.flush().await?)
        })
    }

    /// Moves the record out of `input`, encodes it, warns if it does not fit its topic's schema, waits for the rate limit
    /// and adds it to `reservation`, which is renewed if it is full.
    ///
    /// A record that is too large returns [`Progress::Failed`]; an error ends the command.
    async fn send(
        &mut self,
        input: &mut Input,
        reservation: &mut Option<Reservation>,
        warn: &mut (dyn FnMut(&Origin, FeedWarning) + Send),
        observe: &mut (dyn FnMut(&NewRecord) + Send),
    ) -> Result<Progress, FeedError> {
        let origin = &input.origin;
        // `TooLong(0)` is only a placeholder for the record that is moved out.
        let mut record = match std::mem::replace(&mut input.record, Err(BadInput::TooLong(0))) {
            Ok(record) => record,
            Err(BadInput::TooLong(limit)) => return Ok(Progress::Failed(RecordFailure::InputTooLong(limit))),
            Err(BadInput::Invalid(reason)) => {
                return Err(FeedError::Invalid { origin: origin.clone(), reason });
            }
        };
        if self.encoder.applies_to(&input.marks)
            && let Err(error) = self.encoder.encode(&mut record, &input.marks).await
        {
            return Err(FeedError::Unencoded { origin: origin.clone(), error: Box::new(error) });
        }

        observe(&record);
        if let Some(encoding) = input.encoding {
            warn(origin, FeedWarning::Encoding(encoding));
        }
        if origin.number == 1 && record.value.as_deref().is_some_and(crate::json::is_line) {
            warn(origin, FeedWarning::JsonLine);
        }
        if record.value.as_deref().is_some_and(|value| value.trim_ascii() == b"{") {
            warn(origin, FeedWarning::LoneBrace);
        }
        // The registry is asked once for the keys and once for the values of a topic. `check` marks a field as checked.
        while let Some(field) = self.advisor.unchecked(&record, &input.marks) {
            if let Some(warning) = Box::pin(self.advisor.check(&record.topic, field)).await {
                warn(origin, FeedWarning::Schema(warning));
            }
        }

        let size = RecordSize { topic: Arc::clone(&record.topic), bytes: record.size() };
        if let Some(limiter) = &mut self.limiter {
            // Dropping the reservation passes its records to the producer, so that they do not wait too.
            *reservation = None;
            limiter.wait(size.bytes).await;
        }

        // The broker would close the connection if a request is too large.
        if size.bytes > LARGE_BYTES
            && !self.is_compressed
            && let Some(limit) = self.limits.of(&size.topic).await.filter(|limit| size.bytes > *limit)
        {
            return Ok(Progress::Failed(RecordFailure::AboveLimit(size, limit)));
        }

        if let Some(reservation) = reservation.as_mut().filter(|reservation| reservation.has_room(size.bytes))
        {
            return Ok(Progress::Sent(size, reservation.push(record)));
        }
        if let Some(full) = reservation.take() {
            // This passes its records to the producer, which runs on this thread and needs a turn to send them.
            drop(full);
            tokio::task::yield_now().await;
        }
        let new = self.producer.reserve(size.bytes.max(RESERVED_BYTES)).await?;
        Ok(Progress::Sent(size, reservation.insert(new).push(record)))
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
