//! Sends the records of a plan, in rounds.
//!
//! ```text
//! commit the round as unconfirmed ─► produce it ─► commit the result of each record
//! ```
//! So a run that is killed leaves records unconfirmed, and no later run repeats them unasked. A transaction would not
//! achieve this: consumers read aborted records too, unless they use `read_committed`.

use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use kr_client::admin::TopicPartition;
use kr_client::produce::Ack;
use kr_client::{
    Client, Error, ErrorClass, ErrorCode, NewRecord, Producer, ProducerOptions, ReadPlan, StartAt, StopBefore,
};

use super::plan::{PartitionPlan, ResendPlan};
use super::progress::{Mark, Progress};
use super::route::{Routed, Router};
use super::source::Source;
use super::tally::Tally;
use crate::report::Failure;
use crate::review::keys::describe_gap;

/// Name of the failure of a record that may have been sent.
pub(super) const UNCONFIRMED: &str = "UNCONFIRMED";

/// Advice for records that may have been sent.
pub(super) const UNCONFIRMED_HINT: &str = "check the target, then send such records with --unconfirmed, or mark them as done with --unconfirmed --skip";

/// Run that sends the records of a plan.
pub struct Resender {
    /// Results so far.
    pub tally: Tally,
    /// Position of the latest record that was written.
    pub(super) latest: Option<Ack>,
    client: Client,
    producer: Producer,
    plan: ResendPlan,
}

/// Reason why the remaining records of a partition are not sent.
enum Interruption {
    /// The whole run is stopped.
    Stopped,
    /// The progress cannot be stored, or someone else has changed it.
    ProgressNotStored(Box<Failure>),
}

impl Resender {
    /// Creates a run. `timeout` limits the retries of each record.
    pub fn new(client: &Client, plan: ResendPlan, timeout: Option<Duration>) -> Self {
        let defaults = ProducerOptions::default();
        let options =
            ProducerOptions { delivery_timeout: timeout.unwrap_or(defaults.delivery_timeout), ..defaults };
        Self {
            tally: Tally::default(),
            latest: None,
            client: client.clone(),
            producer: Producer::new(client, options),
            plan,
        }
    }

    /// Sends the records, or ends after the current round if `is_stopped` is set. `pause` returns the time to wait before
    /// a record of a size in bytes.
    pub async fn run(
        &mut self,
        mut pause: impl FnMut(usize) -> Duration,
        is_stopped: &Cell<bool>,
    ) -> Result<(), Error> {
        let mut source =
            Source::new(&self.client, self.plan.partitions.iter().filter_map(read_plan).collect());
        while let Some((partition, mut letters)) = source.next(&mut self.tally).await? {
            let Some(part) = self.plan.partitions.get(&partition) else { continue };
            letters.retain(|letter| part.is_selected(letter.record.offset));
            let mut routed = self.plan.router.route(letters, &mut self.tally).await?;

            // Keep to the targets of the plan: a truncated log can have other records at the same offsets.
            let planned_targets = &self.plan.tally.records;
            routed.retain(|(_, record)| {
                planned_targets.contains_key(&record.as_ref().map(|record| Arc::clone(&record.topic)))
            });

            match self.send_in_rounds(&partition, routed, &mut pause, is_stopped).await {
                Ok(()) => {}
                Err(Interruption::Stopped) => return Ok(()),
                Err(Interruption::ProgressNotStored(failure)) => {
                    self.tally.failures.push(*failure);
                    source.finish(&partition);
                }
            }
        }
        Ok(())
    }

    /// Sends records of one partition. A round ends before each pause, because its records are unconfirmed until it ends.
    async fn send_in_rounds(
        &mut self,
        partition: &TopicPartition,
        routed: Vec<Routed>,
        pause: &mut impl FnMut(usize) -> Duration,
        is_stopped: &Cell<bool>,
    ) -> Result<(), Interruption> {
        let mut round = Vec::new();
        for (letter, record) in routed {
            let wait = record.as_ref().map_or(Duration::ZERO, |record| pause(record.size()));
            if !wait.is_zero() {
                self.send_and_wait(partition, std::mem::take(&mut round), wait, is_stopped).await?;
            }
            round.push((letter, record));
        }
        self.send_and_wait(partition, round, Duration::ZERO, is_stopped).await
    }

    /// Sends a round unless the run is stopped, and then waits. The time of sending counts as a part of the `wait`.
    async fn send_and_wait(
        &mut self,
        partition: &TopicPartition,
        round: Vec<Routed>,
        wait: Duration,
        is_stopped: &Cell<bool>,
    ) -> Result<(), Interruption> {
        let due = tokio::time::Instant::now() + wait;
        if is_stopped.get() {
            return Err(Interruption::Stopped);
        }

        self.send_round(partition, round).await.map_err(Interruption::ProgressNotStored)?;
        tokio::time::sleep_until(due).await;
        Ok(())
    }

    /// Removes the records whose key was written since the plan, or may have been. They fail in the tally.
    async fn without_outdated(&mut self, mut round: Vec<Routed>) -> Vec<Routed> {
        for (topic, watch) in &mut self.plan.watches {
            let is_for_topic = |record: &&NewRecord| record.topic == *topic;
            let records = round.iter().filter_map(|(_, record)| record.as_ref().filter(is_for_topic));
            let partitions = BTreeSet::from_iter(records.filter_map(|record| record.partition));
            let caught_up = watch.catch_up(&self.client, &Vec::from_iter(partitions)).await;

            round.retain(|(letter, record)| {
                let key = record.as_ref().filter(is_for_topic).and_then(|record| record.key.as_ref());
                let reason = match (key, &caught_up) {
                    (None, _) => return true,
                    (Some(key), Ok(())) if watch.is_unchanged(key) => return true,
                    (Some(_), Ok(())) => format!("its key was written to \"{topic}\" during this run"),
                    (Some(_), Err(gap)) => {
                        format!("cannot check \"{topic}\" for newer records: {}", describe_gap(gap))
                    }
                };
                let failure = Failure::new("OUTDATED", &**topic, format!("not sent: {reason}"));
                self.tally.fail(&letter.record, failure.hint("repeat the command to check it again"));
                false
            });
        }
        round
    }

    /// Sends records of one partition, and adds their results to the tally. Stores the progress before and after.
    /// Fails only if the progress cannot be stored, or if someone else has changed it.
    async fn send_round(
        &mut self,
        partition: &TopicPartition,
        round: Vec<Routed>,
    ) -> Result<(), Box<Failure>> {
        let round = self.without_outdated(round).await;
        if round.is_empty() {
            return Ok(());
        }
        let Some(part) = self.plan.partitions.get_mut(partition) else { return Ok(()) };

        let store =
            self.plan.group.as_deref().map(|group| ProgressStore { client: &self.client, group, partition });
        // The records are stored as unconfirmed first, so that no later run repeats them if this one is killed.
        let progress_before = part.progress.clone();
        for (letter, _) in &round {
            part.progress.set(letter.offsets.clone(), Mark::Unconfirmed);
        }
        if let Some(store) = &store {
            store.check(part).await?;
            store.commit(part).await?;
        }

        let mut deliveries = Vec::new();
        for (letter, record) in round {
            let delivery = match record {
                Some(record) => Some((Arc::clone(&record.topic), self.producer.send(record).await)),
                None => None,
            };
            deliveries.push((letter, delivery));
        }

        for (letter, delivery) in deliveries {
            // A skipped record has no delivery, and counts as done.
            let Some((target, queued)) = delivery else {
                part.progress.set(letter.offsets, Mark::Done);
                *self.tally.records.entry(None).or_default() += 1;
                continue;
            };

            let outcome = match queued {
                Ok(acknowledgement) => acknowledgement.await,
                Err(error) => Err(Arc::new(error)),
            };
            match outcome {
                Ok(position) => {
                    self.latest = Some(position);
                    if let Some((watch, offset)) = self.plan.watches.get_mut(&target).zip(position.offset) {
                        watch.add_own(position.partition, offset);
                    }
                    part.progress.set(letter.offsets, Mark::Done);
                    *self.tally.records.entry(Some(target)).or_default() += 1;
                }
                Err(error) => {
                    let may_be_written = matches!(*error, Error::Unconfirmed(_));
                    if !may_be_written {
                        part.progress.set(letter.offsets, progress_before.mark(letter.record.offset));
                    }
                    self.tally.fail(&letter.record, rejection(&mut self.plan.router, target, &error));
                }
            }
        }

        match &store {
            Some(store) => store.commit(part).await,
            None => Ok(()),
        }
    }
}

/// Returns the range with the selected records of a partition, if it has any.
fn read_plan((partition, part): (&TopicPartition, &PartitionPlan)) -> Option<ReadPlan> {
    let mut selected =
        part.selected.runs().filter(|(_, mark)| *mark == Mark::Unconfirmed).map(|(offsets, _)| offsets);
    let first = selected.next()?;
    let stop = Some(StopBefore::Offset(selected.last().map_or(first.end, |last| last.end)));
    Some(ReadPlan {
        topic_partition: partition.clone(),
        start: StartAt::Offset(first.start),
        to_the_end: true,
        stop,
    })
}

/// Returns the failure of a record. Closes its target if later records would fail too, or wait for the timeout again.
fn rejection(router: &mut Router, target: Arc<str>, error: &Error) -> Failure {
    let failure = Failure::of(&*target, error);
    let is_unconfirmed = matches!(error, Error::Unconfirmed(_));
    if error.class() != ErrorClass::Caller {
        let gave_up =
            Failure::new("NOT_SENT", &*target, format!("not sent after an earlier error of \"{target}\""));
        let reason = if error.class() == ErrorClass::Denied {
            failure.clone()
        } else {
            Failure { kind: failure.kind, ..gave_up }
        };
        router.close(target, reason);
    }
    if is_unconfirmed {
        Failure { name: UNCONFIRMED.to_owned(), ..failure.hint(UNCONFIRMED_HINT) }
    } else if error.code() == Some(ErrorCode::MESSAGE_TOO_LARGE) {
        failure.hint(
            "records are resent without compression: raise the limit, or write the record with `kr produce -z zstd` \
            and mark it as done with --record and --skip",
        )
    } else {
        failure
    }
}

/// Committed offset that holds the progress of a partition.
struct ProgressStore<'a> {
    client: &'a Client,
    group: &'a str,
    partition: &'a TopicPartition,
}

impl ProgressStore<'_> {
    /// Fails if someone else has changed the progress, for example while the user read the preview.
    async fn check(&self, part: &PartitionPlan) -> Result<(), Box<Failure>> {
        let Self { client, group, partition } = self;
        let committed = client.committed_offsets(group).await.map_err(|error| self.failure(&error))?;
        if Progress::of(committed.get(partition)) == part.stored {
            return Ok(());
        }
        let message = format!("stopped sending {partition}: its progress in group \"{group}\" has changed");
        let failure = Failure::new("CONCURRENT_RUN", partition.to_string(), message);
        Err(Box::new(
            failure.hint("if another resend is in progress, wait for it to finish; then repeat the command"),
        ))
    }

    async fn commit(&self, part: &mut PartitionPlan) -> Result<(), Box<Failure>> {
        let offsets = BTreeMap::from([(self.partition.clone(), part.progress.to_commit())]);
        let results = self.client.set_lasting_group_offsets(self.group, &offsets).await;
        results
            .and_then(|results| results.into_iter().try_for_each(|(_, result)| result))
            .map_err(|error| self.failure(&error))?;
        part.stored = part.progress.clone();
        Ok(())
    }

    fn failure(&self, error: &Error) -> Box<Failure> {
        let mut failure = Failure::of(self.partition.to_string(), error);
        failure.message = format!("stopped sending {}: {}", self.partition, failure.message);
        if error.code() == Some(ErrorCode::OFFSET_METADATA_TOO_LARGE) {
            failure =
                failure.hint("too many unsent records lie between the sent ones: send or --skip them first");
        }
        Box::new(failure)
    }
}
