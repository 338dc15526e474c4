//! Sends one record that the user has written or corrected. A corrected dead letter goes the way of `kr resend`, and so
//! counts as resent.

use std::cell::Cell;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use kr_client::admin::TopicPartition;
use kr_client::produce::Ack;
use kr_client::produce::partitioner::Partitioner;
use kr_client::{
    Client, ConsumedRecord, Error, ErrorClass, NewRecord, Producer, ProducerOptions, TransactionState,
};

use super::plan::{self, ALREADY_SENT, ResendPlan, as_error};
use super::progress::{Mark, Progress};
use super::route::{Router, key_source, partition_count, refusal};
use super::send::{Resender, UNCONFIRMED};
use super::source::Letter;
use super::tally::Tally;
use super::{DEFAULT_GROUP, Destination, History, ResendRequest, Scope};
use crate::change::WrittenRecord;
use crate::error::{Kind, OpsError};
use crate::keys::{self, KeyQuery, KeySearchProgress, KeySource, Placement, SearchedTopic};
use crate::report::{Failure, Report};

/// Time for the retries of a record, unless the user has set one. Somebody waits for it.
const DELIVERY_TIMEOUT: Duration = Duration::from_secs(20);

/// Record to write.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RecordWrite {
    /// The record.
    pub record: NewRecord,
    /// Dead letter that it corrects.
    pub letter: Option<DeadLetter>,
    /// Record that it corrects or copies.
    pub source: SourceRecord,
    /// Place among the records of its key that the user has seen. Without one, the plan looks it up.
    pub placement: Option<Placement>,
}

/// Stored record from which a new one was made. A record without such a source has the default.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct SourceRecord {
    /// Its place among the records of its key, unless the new record has another key.
    pub version: Option<KeySource>,
    /// State of its transaction when it was read.
    pub transaction: TransactionState,
}

impl SourceRecord {
    /// Describes a stored record as the source of its unedited `copy`.
    pub fn new(stored: &ConsumedRecord, copy: &NewRecord) -> Self {
        Self { version: Some(key_source(stored, copy)), transaction: stored.batch.transaction }
    }
}

/// Dead letter that the user has chosen to correct.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DeadLetter {
    /// The dead letter as it is stored.
    pub stored: ConsumedRecord,
    /// True if it had been sent or skipped before the user chose it. Otherwise it is refused if that happens meanwhile.
    pub is_repeated: bool,
}

impl DeadLetter {
    fn request(&self) -> ResendRequest {
        ResendRequest {
            topic: Arc::clone(&self.stored.topic),
            scope: Scope::Record(self.stored.partition, self.stored.offset),
            history: if self.is_repeated { History::Any } else { History::Unsent },
            destination: Destination::Origin,
            group: DEFAULT_GROUP.to_owned(),
            excluded: BTreeSet::new(),
        }
    }

    /// Plans to resend it. Fails if its offset has another record by now.
    async fn plan(&self, client: &Client, is_dry_run: bool) -> Result<ResendPlan, OpsError> {
        let is_same = async |record: &ConsumedRecord| Ok(*record == self.stored);
        let mut plan = plan::plan(client, &self.request(), is_dry_run, is_same).await?;
        if plan.tally.records.is_empty() {
            return Err(first_failure(&mut plan.tally));
        }
        Ok(plan)
    }
}

fn first_failure(tally: &mut Tally) -> OpsError {
    match tally.take_failures().into_iter().next() {
        Some(failure) if [ALREADY_SENT, UNCONFIRMED].contains(&failure.name.as_str()) => as_error(
            failure.hint("check the target topic; to send the record again, edit the dead letter again"),
        ),
        Some(failure) => as_error(failure),
        None => OpsError::new(Kind::Refused, "the dead letter is no longer in its topic"),
    }
}

/// Gives a write that the broker has not confirmed the name that the journal records as an unknown outcome.
fn with_outcome(is_unconfirmed: bool, failure: Failure) -> Failure {
    if is_unconfirmed { Failure { name: ErrorClass::TimedOut.name().to_owned(), ..failure } } else { failure }
}

impl RecordWrite {
    /// Returns what `kr resend` would send for a dead letter. Fails if it could not.
    pub async fn from_dead_letter(client: &Client, stored: ConsumedRecord) -> Result<Self, OpsError> {
        let committed = client.committed_offsets(DEFAULT_GROUP).await?;
        let partition = TopicPartition::new(Arc::clone(&stored.topic), stored.partition);
        let is_repeated = Progress::of(committed.get(&partition)).mark(stored.offset) != Mark::New;

        let letters = vec![Letter { offsets: stored.offset..stored.offset + 1, record: stored.clone() }];
        let letter = DeadLetter { stored, is_repeated };
        let mut tally = Tally::default();
        let is_dry_run = true;
        let mut routed =
            Router::new(client, &letter.request(), is_dry_run).route(letters, &mut tally).await?;
        let record = routed.pop().and_then(|(_, record)| record).ok_or_else(|| first_failure(&mut tally))?;
        let source = SourceRecord::new(&letter.stored, &record);
        Ok(Self { record, letter: Some(letter), source, placement: None })
    }

    /// Reads what the topic has for the key of the record. Returns `None` for a record without a key.
    pub async fn look_up_key(
        &self,
        client: &Client,
        stored_partitioner: Option<Partitioner>,
        progress: &KeySearchProgress,
    ) -> Result<Option<Placement>, OpsError> {
        let Some(query) = KeyQuery::from_source(&self.record, self.source.version) else { return Ok(None) };
        let name = &self.record.topic;
        let is_dry_run = false;
        let partition_count =
            partition_count(client, name, is_dry_run).await?.map_err(|reason| as_error(*reason))?;

        let topic = SearchedTopic { name, partition_count, stored_partitioner };
        let found = keys::search(client, topic, std::slice::from_ref(&query), progress).await;
        Ok(Some(found.place(&query)))
    }

    /// Checks the target and the dead letter, and places the record among those of its key. A dry run also checks the rights.
    pub async fn plan(
        &self,
        client: &Client,
        stored_partitioner: Option<Partitioner>,
        is_dry_run: bool,
    ) -> Result<WritePlan, OpsError> {
        let mut record = self.record.clone();
        let is_named_by_user = self.letter.is_none();
        if let Some(reason) = refusal(&record.topic, is_named_by_user) {
            return Err(OpsError::new(reason.kind, reason.message));
        }

        partition_count(client, &record.topic, is_dry_run).await?.map_err(|reason| as_error(*reason))?;
        let placement = match &self.placement {
            Some(seen) if !is_dry_run && keys::is_outdated(client, &record, seen).await => {
                let message = "did not write the record: a newer record with the same key was written after the preview";
                return Err(OpsError::new(Kind::Refused, message).hint("look at the preview again"));
            }
            Some(seen) => Some(seen.clone()),
            None => self.look_up_key(client, stored_partitioner, &KeySearchProgress::default()).await?,
        };
        if let Some(placement) = &placement {
            record.partition = placement.partition;
        }

        let resend = match &self.letter {
            Some(letter) => Some(letter.plan(client, is_dry_run).await?),
            None => None,
        };
        let position = |ConsumedRecord { topic, partition, offset, .. }: &ConsumedRecord| {
            (TopicPartition::new(Arc::clone(topic), *partition), *offset)
        };
        let change = WrittenRecord {
            target: plan::targets(client, &[&record.topic]).await.remove(0),
            partition: record.partition,
            placement: placement.map(Box::new),
            is_tombstone: record.value.is_none(),
            source_transaction: self.source.transaction,
            letter: self.letter.as_ref().map(|letter| position(&letter.stored)),
            is_repeated: self.letter.as_ref().is_some_and(|letter| letter.is_repeated),
            group: DEFAULT_GROUP,
        };
        Ok(WritePlan { change, record, resend })
    }
}

/// Record that is ready to be sent.
#[derive(Debug)]
pub struct WritePlan {
    /// Description for the review.
    pub change: WrittenRecord,
    record: NewRecord,
    resend: Option<ResendPlan>,
}

impl WritePlan {
    /// Sends the record. The report has its position if it was written.
    pub async fn send(self, client: &Client, timeout: Option<Duration>) -> Result<Report<Ack>, OpsError> {
        let delivery_timeout = timeout.unwrap_or(DELIVERY_TIMEOUT);
        let Some(mut plan) = self.resend else {
            // A record with a key lacks a partition only if the context stores the random partitioner.
            let options = ProducerOptions {
                delivery_timeout,
                partitioner: Partitioner::Random,
                ..ProducerOptions::default()
            };
            let producer = Producer::new(client, options);
            return Ok(match producer.send(self.record).await?.await {
                Ok(position) => Report::of(vec![position]),
                Err(error) => {
                    let failure = Failure::of(self.change.target.topic, &error);
                    let failures = vec![with_outcome(matches!(*error, Error::Unconfirmed(_)), failure)];
                    Report { failures, ..Report::of(Vec::new()) }
                }
            });
        };

        plan.router.correction = Some(self.record);
        let mut resender = Resender::new(client, plan, Some(delivery_timeout));
        resender.run(|_| Duration::ZERO, &Cell::new(false)).await?;

        let failures = resender.tally.take_failures().into_iter();
        let failures: Vec<_> =
            failures.map(|failure| with_outcome(failure.name == UNCONFIRMED, failure)).collect();
        if resender.latest.is_none() && failures.is_empty() {
            return Err(first_failure(&mut resender.tally));
        }
        Ok(Report { failures, ..Report::of(Vec::from_iter(resender.latest)) })
    }
}
