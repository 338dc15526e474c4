//! Compares existing target topics with the progress of earlier runs, and finds out where each partition continues.

use std::ops::Range;

use kr_client::admin::TopicPartition;
use kr_client::cluster_view::Topic;
use kr_client::{Client, Consumer, ConsumerOptions, Error, ErrorClass, OffsetRange, ReadPlan, StartAt};
use kr_ops::error::Kind;
use kr_ops::report::Failure;
use kr_wire::fetch::IsolationLevel;
use kr_wire::ids::{Offset, ProducerId};

use super::ClusterCopy;
use super::progress::{Entry, SentBatch};
use crate::batch::count_of;
use crate::contents::partition_of;

impl ClusterCopy {
    /// Settles the batches in doubt, and gives up targets that have other records than expected. The topics come with the
    /// names of their sources.
    pub(super) async fn resume(&mut self, mut existing: Vec<(String, Topic)>) {
        existing.retain(|(source, _)| self.topics.contains_key(source));
        let mut plans = Vec::new();
        for (source, found) in &existing {
            plans.extend(self.source.contents.topics[source].offsets.keys().map(|index| ReadPlan {
                topic_partition: partition_of(&found.name, *index),
                start: StartAt::Earliest,
                to_the_end: true,
                stop: None,
            }));
        }
        let mut logs = self.client.spans_of(&plans, IsolationLevel::ReadUncommitted).await;
        for (source, found) in existing {
            let Some(topic) = self.topics.get_mut(&source) else { continue };
            let (id, known) = (found.id.map(|id| id.to_string()), &topic.progress.state);
            let is_recreated = id.is_some() && known.target_topic_id.is_some() && id != known.target_topic_id;
            topic.is_continued = !known.partitions.is_empty() && !is_recreated;
            match topic.is_continued {
                true => self.source.converter.only.clear(),
                false => topic.progress.restart(id),
            }
            for (index, wanted) in self.source.contents.topics[&source].offsets.clone() {
                let (partition, target) = (partition_of(&source, index), partition_of(&found.name, index));
                let result = match logs.remove(&target) {
                    Some(Ok(log)) => {
                        self.resume_partition(&partition, wanted, log.log_start.0..log.log_end.0).await
                    }
                    Some(Err(error)) => Err(Failure::of(target.to_string(), &error)),
                    None => Ok(()),
                };
                result.err().into_iter().for_each(|failure| self.tally.fail(partition.clone(), failure));
            }
            if self.topics[&source].has_other_records && !self.options.appends {
                self.drop_topic(&source, other_records(&found.name));
            }
        }
    }

    /// `wanted` has the offsets to copy from the source, and `log` those in the target.
    async fn resume_partition(
        &mut self,
        partition: &TopicPartition,
        wanted: Range<i64>,
        log: Range<i64>,
    ) -> Result<(), Failure> {
        let (index, Some(topic)) = (partition.partition.0, self.topics.get_mut(&*partition.topic)) else {
            return Ok(());
        };
        let target = partition_of(&topic.name, index);
        let Some(known) = topic.progress.state.partitions.get(&index).cloned() else {
            topic.has_other_records |= !log.is_empty();
            topic.progress.record(Entry::At { partition: index, source: wanted.start, target: log.end });
            return Ok(());
        };
        if known.has_lost_records || log.end < known.target_end {
            return Err(lost_records(&target));
        }
        if let Some(batch) = &known.in_doubt {
            let found = find_batch(&self.client, &target, batch, known.target_end..log.end).await;
            let found = found.map_err(|error| Failure::of(target.to_string(), &error))?;
            found
                .into_iter()
                .for_each(|target| topic.progress.record(Entry::Ack { partition: index, target }));
        }
        let known = &topic.progress.state.partitions[&index];
        self.source.check_kept(partition, known.next, known.leader_epoch).await?;
        if log.end > known.target_end && known.next < wanted.end {
            topic.has_other_records = true;
            topic.progress.record(Entry::At { partition: index, source: known.next, target: log.end });
        }
        Ok(())
    }
}

/// Returns the offset of a batch in doubt, if it is among these offsets of the target.
async fn find_batch(
    client: &Client,
    partition: &TopicPartition,
    batch: &SentBatch,
    offsets: Range<i64>,
) -> Result<Option<i64>, Error> {
    let options =
        ConsumerOptions { isolation: IsolationLevel::ReadUncommitted, ..ConsumerOptions::default() };
    let mut consumer = Consumer::new(client, options);
    let (from, until) = (Offset(offsets.start), Some(Offset(offsets.end)));
    consumer.assign(vec![OffsetRange { topic_partition: partition.clone(), from, until }]);
    let sent = (Some(ProducerId(batch.producer)), batch.epoch, Some(batch.sequence));
    let mut has_others = false;
    loop {
        let chunk = match consumer.next().await {
            Ok(Some(chunk)) => chunk,
            Err(error) if error.class() != ErrorClass::Denied => return Err(error),
            _ => break,
        };
        for header in chunk.batches.iter().filter_map(|stored| Some(stored.whole()?.header)) {
            if (header.producer_id, header.producer_epoch, header.base_sequence) == sent {
                return Ok(Some(header.base_offset.0));
            }
            has_others = true;
        }
    }
    // The offsets may not be read, or their records were deleted since. Their number then has to decide.
    Ok((!has_others && offsets.end - offsets.start >= count_of(&batch.runs) as i64).then_some(offsets.start))
}

/// Returns the failure for a target with records from elsewhere.
pub(super) fn other_records(topic: &str) -> Failure {
    let message = format!("did not copy to topic \"{topic}\": it has records that this copy has not written");
    let hint = "use --append to write after them, or --as for another name; an earlier copy continues only with \
        the same --offset, --tail and --where, and with its progress files";
    Failure { kind: Kind::Refused, ..Failure::new("TARGET_NOT_EMPTY", topic, message).hint(hint) }
}

/// Returns the failure for a target that ends before records that it has acknowledged.
pub(super) fn lost_records(target: &TopicPartition) -> Failure {
    Failure::new(
        "TARGET_TRUNCATED",
        target.to_string(),
        format!("{target} has lost records that were copied to it"),
    )
    .hint("delete the target topic, and copy again")
}
