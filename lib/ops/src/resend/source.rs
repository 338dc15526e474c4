//! Reads the committed records of the topic with the dead letters, up to the end that it has at the start.

use std::collections::{BTreeMap, VecDeque};
use std::ops::Range;

use kr_client::admin::TopicPartition;
use kr_client::{Client, ConsumedRecord, Consumer, ConsumerOptions, Error, ReadEvent, ReadPlan};
use kr_wire::ids::Offset;

use super::tally::Tally;
use crate::report::Failure;

/// Maximum number of records that are handled together. After a kill, at most this many are unconfirmed.
const ROUND_MAX: usize = 200;

/// Record of the topic with the dead letters.
#[derive(Debug)]
pub struct Letter {
    /// The record as it is stored.
    pub record: ConsumedRecord,
    /// Its offset, with the adjacent ones that have no record, such as transaction markers. They share its progress.
    pub offsets: Range<Offset>,
}

/// Reader of the topic.
pub struct Source {
    consumer: Consumer,
    /// Offset after the last record of each partition.
    ends: BTreeMap<TopicPartition, Offset>,
    /// Records of the last fetch that the caller has not received, and their partition.
    rest: Option<(TopicPartition, VecDeque<Letter>)>,
}

impl Source {
    /// Creates a reader.
    pub fn new(client: &Client, plans: Vec<ReadPlan>) -> Self {
        let mut consumer = Consumer::new(client, ConsumerOptions::default());
        consumer.add(plans);
        Self { consumer, ends: BTreeMap::new(), rest: None }
    }

    /// Stops reading a partition.
    pub fn finish(&mut self, partition: &TopicPartition) {
        self.consumer.finish(partition);
        self.rest.take_if(|(of, _)| of == partition);
    }

    /// Returns the next records of one partition, or `None` at the end. Notes in the tally what it cannot read.
    pub async fn next(&mut self, tally: &mut Tally) -> Result<Option<(TopicPartition, Vec<Letter>)>, Error> {
        loop {
            if let Some((partition, rest)) = self.rest.as_mut().filter(|(_, rest)| !rest.is_empty()) {
                return Ok(Some((partition.clone(), rest.drain(..rest.len().min(ROUND_MAX)).collect())));
            }
            let (partition, error) = match self.consumer.next_event().await? {
                None => return Ok(None),
                Some(ReadEvent::Records(chunk)) => match chunk.to_records() {
                    Ok(records) => {
                        let end = self.ends.entry(chunk.topic_partition.clone()).or_insert(chunk.from);
                        self.rest = Some((chunk.topic_partition, letters(records, end, chunk.next)));
                        continue;
                    }
                    Err(error) => (chunk.topic_partition, error),
                },
                Some(ReadEvent::Lost { topic_partition, error }) => (topic_partition, error),
                Some(ReadEvent::Notice { topic_partition, notice }) => {
                    tally.notices.push((topic_partition, notice));
                    continue;
                }
                Some(ReadEvent::Delayed { .. } | ReadEvent::Grown { .. }) => continue,
            };
            self.consumer.finish(&partition);
            tally.failures.push(Failure::of(partition.to_string(), &error));
        }
    }
}

/// Gives each record the offsets between its neighbours. Advances `end`, the offset after the previous record.
fn letters(records: Vec<ConsumedRecord>, end: &mut Offset, next: Offset) -> VecDeque<Letter> {
    let following: Vec<Offset> = records.iter().skip(1).map(|record| record.offset).chain([next]).collect();
    let letter = |(record, following): (ConsumedRecord, Offset)| {
        let from = std::mem::replace(end, record.offset + 1).min(record.offset);
        Letter { record, offsets: from..following }
    };
    records.into_iter().zip(following).map(letter).collect()
}
