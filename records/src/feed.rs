//! Passes the input of `kr produce` to a producer. [`crate::deliveries`] collects the results.
//!
//! The loops return boxed futures. An `async fn` would be compiled in `cli`, which release builds do not optimise.

use std::collections::BTreeMap;
use std::sync::Arc;

use kr_client::admin::ConfigTarget;
use kr_client::{BoxFuture, Client, NewRecord, Producer};

use crate::deliveries::{Deliveries, FailedRecord, RecordFailure};
use crate::input::{InputBatches, Origin, Unreadable};
use crate::rate::RateLimiter;

/// Maximum number of pending records.
const MAX_PENDING: usize = 20_000;

/// Size from which a record is compared with the limit of its topic before it is sent; slightly below Kafka's default
/// of `max.message.bytes`.
const LARGE_BYTES: usize = 1_000_000;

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
    /// The producer has stopped.
    #[error(transparent)]
    Producer(#[from] kr_client::Error),
}

/// A producer and the results of the records that were passed to it.
pub struct RecordFeed {
    /// Producer of all records.
    pub producer: Producer,
    /// Size limits of the topics.
    pub limits: SizeLimits,
    /// Rate limit.
    pub limiter: Option<RateLimiter>,
    /// Results so far.
    pub deliveries: Deliveries,
    /// True if the producer compresses batches, so that their size is not known in advance.
    pub is_compressed: bool,
    /// True in a transaction, which is aborted after the first failure.
    pub is_transactional: bool,
}

impl RecordFeed {
    /// Sends records until the input ends or a failure stops the command. Calls `on_code_page` with the first record of
    /// each text that is not UTF-8.
    pub fn send_all<'a>(
        &'a mut self,
        mut batches: InputBatches,
        on_code_page: &'a mut (dyn FnMut(&Origin) + Send),
    ) -> BoxFuture<'a, Result<(), FeedError>> {
        Box::pin(async move {
            while let Some(batch) = batches.recv().await {
                for input in batch? {
                    let origin = input.origin;
                    let record = match input.record {
                        Ok(record) => record,
                        Err(reason) => return Err(FeedError::Invalid { origin, reason }),
                    };
                    if input.is_first_in_code_page {
                        on_code_page(&origin);
                    }
                    self.send(origin, record).await?;
                    let is_aborted = self.is_transactional && self.deliveries.failed > 0;
                    if is_aborted || self.deliveries.has_only_rejections() {
                        return Ok(());
                    }
                }
            }
            Ok(self.producer.flush().await?)
        })
    }

    async fn send(&mut self, origin: Origin, record: NewRecord) -> Result<(), kr_client::Error> {
        let (topic, size) = (Arc::clone(&record.topic), record.size());
        if let Some(limiter) = &mut self.limiter {
            limiter.wait(size).await;
        }
        // The broker would close the connection if a request is too large.
        if size > LARGE_BYTES
            && !self.is_compressed
            && let Some(limit) = self.limits.of(&topic).await.filter(|limit| size > *limit)
        {
            let cause = RecordFailure::AboveLimit(limit);
            self.deliveries.add_failure(FailedRecord { origin, topic, size, cause });
            return Ok(());
        }
        let delivery = self.producer.send(record).await?;
        self.deliveries.add_pending(origin, topic, size, delivery);
        self.deliveries.wait_until_at_most(MAX_PENDING).await;
        Ok(())
    }

    /// Waits for the results of all pending records.
    pub fn wait_for_results(&mut self) -> BoxFuture<'_, ()> {
        Box::pin(self.deliveries.wait_until_at_most(0))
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
