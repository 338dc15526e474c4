//! Transactions that are open when a copy starts. A copy ends before them, because their records may still be aborted.
//!
//! Most end within moments, so the copy waits for them. One that stays open is a loss only if other records are behind it.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use kr_client::admin::{ActiveProducer, TopicPartition};
use kr_client::consume::{LocatedRange, ReadNotice};
use kr_client::{Client, ReadEvent, ReadPlan, StoredBatch};
use kr_maps::CollectMap;
use kr_ops::observer::Observer;
use kr_wire::fetch::IsolationLevel;
use tokio::time::Instant;

use super::Source;
use crate::contents::Ranges;
use crate::losses::uncommitted_records;
use crate::reader::consumer_of;
use crate::tally::length;

/// Interval at which the ends of the partitions are looked up again.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Time after which the user is told about the wait.
const SILENT_WAIT: Duration = Duration::from_secs(1);

/// Offsets to copy, and those of them that open transactions still hide.
struct OpenTransactions<'a> {
    client: &'a Client,
    plans: &'a [ReadPlan],
    located: &'a mut BTreeMap<TopicPartition, LocatedRange>,
    /// Hidden offsets that existed at the start. Later transactions do not matter.
    hidden: Ranges,
}

impl Source {
    /// Extends the located offsets when their transactions end, and notes those that stay open.
    pub(super) async fn wait_for_transactions(
        &mut self,
        client: &Client,
        plans: &[ReadPlan],
        located: &mut BTreeMap<TopicPartition, LocatedRange>,
        observer: &mut dyn Observer,
    ) {
        let mut hidden = Ranges::new();
        for (partition, span) in located.iter() {
            if let Some(ReadNotice::BehindTransaction(offsets)) = span.open_transaction() {
                hidden.insert(partition.clone(), offsets.start.0..offsets.end.0);
            }
        }
        let mut open = OpenTransactions { client, plans, located, hidden };

        // Most transactions end within moments, so the user is told only about a longer wait.
        let limit = self.selection.transaction_wait;
        open.wait(limit.min(SILENT_WAIT)).await;
        if let Some(partition) = open.hidden.keys().next() {
            observer.status(format!("waiting for an open transaction in {partition}"));
        }
        open.wait(limit.saturating_sub(SILENT_WAIT)).await;
        if open.hidden.is_empty() {
            return;
        }

        let uncommitted = open.with_only_uncommitted_records().await;
        for (partition, offsets) in &open.hidden {
            if uncommitted.contains(partition) {
                self.shortcomings.push(uncommitted_records(partition));
            } else if let Some(topic) = self.contents.topics.get_mut(&*partition.topic) {
                topic.hidden_offsets.insert(partition.partition.0, length(offsets));
            }
        }
    }
}

impl OpenTransactions<'_> {
    async fn wait(&mut self, limit: Duration) {
        let began = Instant::now();
        while !self.hidden.is_empty() && began.elapsed() < limit {
            tokio::time::sleep(POLL_INTERVAL).await;
            self.client.options().deadline.extend(POLL_INTERVAL);
            self.look_up_ends().await;
        }
    }

    /// Moves the ends of the held partitions forward. One that cannot be asked keeps its end.
    async fn look_up_ends(&mut self) {
        let held = self.plans.iter().filter(|plan| self.hidden.contains_key(&plan.topic_partition));
        let held: Vec<ReadPlan> = held.cloned().collect();

        for (partition, span) in self.client.spans_now(&held, IsolationLevel::ReadCommitted).await {
            let Ok(span) = span else { continue };
            if let Some((hidden, end)) = self.hidden.get_mut(&partition).zip(span.range.until) {
                hidden.start = hidden.start.max(end.0);
            }
            self.located.insert(partition, span);
        }
        self.hidden.retain(|_, offsets| !offsets.is_empty());
    }

    /// Returns the partitions in which all hidden records are known to belong to open transactions.
    async fn with_only_uncommitted_records(&mut self) -> BTreeSet<TopicPartition> {
        let described = self.client.describe_producers(&self.hidden.keys().cloned().collect(), None).await;
        let mut producers = described
            .into_iter()
            .filter_map(|(partition, found)| Some((partition, found.ok()?)))
            .collect_map();
        // A transaction that has just ended must not look like committed records behind another one.
        self.look_up_ends().await;

        let mut ranges = self.hidden.clone();
        ranges.retain(|partition, _| producers.contains_key(partition));
        let mut consumer = consumer_of(self.client, &ranges, IsolationLevel::ReadUncommitted);
        loop {
            match consumer.next_event().await {
                Ok(Some(ReadEvent::Records(chunk))) => {
                    let partition = &chunk.topic_partition;
                    let Some(active) = producers.get(partition) else { continue };
                    if !chunk.batches.iter().all(|batch| is_in_open_transaction(batch, active)) {
                        producers.remove(partition);
                        consumer.finish(partition);
                    }
                }
                Ok(Some(ReadEvent::Lost { topic_partition, .. })) => drop(producers.remove(&topic_partition)),
                Ok(Some(_)) => {}
                Ok(None) => return producers.into_keys().collect(),
                Err(_) => return BTreeSet::new(),
            }
        }
    }
}

fn is_in_open_transaction(batch: &StoredBatch, producers: &[ActiveProducer]) -> bool {
    let Some(header) = batch.header() else { return false };
    let producer = producers.iter().find(|producer| header.producer_id.is_some_and(|id| id.0 == producer.id));
    producer.and_then(|producer| producer.transaction_start).is_some_and(|start| start <= header.base_offset)
}
