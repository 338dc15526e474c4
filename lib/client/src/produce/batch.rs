//! Encoded batch with the receivers of its result. Does no I/O, and leaves the order of batches to [`super::partition`].

use std::sync::Arc;

use bytes::Bytes;
use kr_wire::batch::{BatchBuilder, BatchError, BatchHeader, set_producer};
use kr_wire::compression::{Codec, Limit};
use kr_wire::ids::{Offset, PartitionId, ProducerId};
use tokio::sync::mpsc;

use super::delivery::Tickets;
use crate::admin::TopicPartition;
use crate::error::Error;

/// Numbers by which a broker orders the batches of an idempotent producer in a partition, and recognises duplicates.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Sequence {
    /// Producer id.
    pub producer: ProducerId,
    /// Producer epoch.
    pub epoch: i16,
    /// Sequence number of the first record.
    pub number: i32,
}

impl Sequence {
    /// Returns the sequence of a batch, if its producer is idempotent.
    pub fn of(header: &BatchHeader) -> Option<Self> {
        Some(Self {
            producer: header.producer_id?,
            epoch: header.producer_epoch,
            number: header.base_sequence?,
        })
    }

    /// Returns the sequence that follows this number of records.
    #[must_use]
    pub fn after(self, count: usize) -> Self {
        Self { number: self.number.wrapping_add(count as i32) & i32::MAX, ..self }
    }
}

/// Batch that the caller has encoded, for [`super::Producer::send_batch`].
#[derive(Debug)]
pub struct EncodedBatch {
    /// Partition to write to.
    pub partition: TopicPartition,
    /// Complete batch whose offsets have no gaps.
    pub bytes: Bytes,
    /// Sequence at which the partition starts. Only that of its first batch counts.
    pub start: Sequence,
    /// Channel for the results, which arrive in the order of the records. A batch that is split has several.
    pub results: mpsc::UnboundedSender<BatchResult>,
}

/// Result of consecutive records of an [`EncodedBatch`].
#[derive(Debug)]
pub struct BatchResult {
    /// Partition of the records.
    pub partition: TopicPartition,
    /// Number of the records.
    pub count: usize,
    /// Offset of the first record, if the broker still knows it.
    pub result: Result<Option<Offset>, Arc<Error>>,
}

/// Position of an acknowledged record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Ack {
    /// Partition of the record.
    pub partition: PartitionId,
    /// Offset of the record. Unknown with [`Acks::None`], or if the broker reports a duplicate whose offset it no
    /// longer knows.
    pub offset: Option<Offset>,
}

impl Ack {
    /// Returns the position of the record that is this far behind in the same batch.
    #[inline]
    pub(super) fn after(self, distance: i64) -> Self {
        Self { offset: self.offset.map(|offset| offset + distance), ..self }
    }
}

/// Receivers of the result of a batch.
#[derive(Debug)]
pub(super) enum Receivers {
    /// Tickets of all records, in their order.
    Records(Vec<Tickets>),
    /// One for all records.
    Batch(TopicPartition, mpsc::UnboundedSender<BatchResult>),
}

/// Encoded batch.
#[derive(Debug)]
pub(super) struct Batch {
    pub bytes: Bytes,
    pub receivers: Receivers,
}

/// Returns a builder for a batch of a producer.
pub(super) fn builder(codec: Codec, sequence: Option<Sequence>, is_transactional: bool) -> BatchBuilder {
    let builder = BatchBuilder::new(Offset::ZERO).codec(codec);
    let Some(Sequence { producer, epoch, number }) = sequence else { return builder };
    let builder = builder.producer(producer, epoch, Some(number));
    if is_transactional { builder.transactional() } else { builder }
}

impl Batch {
    fn header(&self) -> BatchHeader {
        BatchHeader::parse(&self.bytes).expect("the producer has built or checked the batch")
    }

    /// Returns the number of records.
    pub fn count(&self) -> usize {
        self.header().count.unsigned_abs() as usize
    }

    /// Returns the sequence in the header.
    pub fn sequence(&self) -> Option<Sequence> {
        Sequence::of(&self.header())
    }

    /// Returns true if the batch belongs to a transaction.
    pub fn is_transactional(&self) -> bool {
        self.header().attributes.is_transactional()
    }

    /// Gives the batch another sequence, outside any transaction.
    pub fn set_sequence(&mut self, Sequence { producer, epoch, number }: Sequence) {
        let mut bytes = Vec::from(std::mem::take(&mut self.bytes));
        set_producer(&mut bytes, producer, epoch, number).expect("the batch is complete");
        self.bytes = bytes.into();
    }

    /// Encodes the records again whose positions are selected.
    fn encode(
        &self,
        sequence: Option<Sequence>,
        selects: &dyn Fn(usize) -> bool,
    ) -> Result<Bytes, BatchError> {
        let batch = kr_wire::batch::Batch::parse(&self.bytes)?;
        let codec = batch.header.attributes.codec().unwrap_or_default();
        let mut builder = builder(codec, sequence, self.is_transactional());
        for (_, record) in
            batch.payload(Limit::default())?.records().enumerate().filter(|(at, _)| selects(*at))
        {
            let record = record?;
            let headers: Vec<_> = record.headers.clone().collect();
            builder.push_stored(record.timestamp_ms, record.key, record.value, &headers);
        }
        Ok(builder.build())
    }

    /// Moves the records from a position on into a new batch. They keep their sequence numbers. Returns `None` if a
    /// part would be empty, or the records cannot be decoded.
    pub fn split_off(&mut self, at: usize) -> Option<Self> {
        if !(1..self.count()).contains(&at) {
            return None;
        }
        let sequence = self.sequence();
        let bytes = self.encode(sequence.map(|first| first.after(at)), &|index| index >= at).ok()?;
        self.bytes = self.encode(sequence, &|index| index < at).ok()?;
        let receivers = match &mut self.receivers {
            Receivers::Records(tickets) => {
                *tickets = tickets.drain(..).flat_map(Tickets::into_singles).collect();
                Receivers::Records(tickets.split_off(at))
            }
            Receivers::Batch(partition, results) => Receivers::Batch(partition.clone(), results.clone()),
        };
        Some(Self { bytes, receivers })
    }

    /// Fails the records for whose positions there is an error, and returns the others, if any.
    pub fn without(self, error_at: &dyn Fn(usize) -> Option<Arc<Error>>) -> Option<Self> {
        let has_others = (0..self.count()).any(|at| error_at(at).is_none());
        let bytes = has_others.then(|| self.encode(self.sequence(), &|at| error_at(at).is_none()));
        let Receivers::Records(tickets) = self.receivers else { return Some(self) };
        let mut others = Vec::new();
        for (at, ticket) in tickets.into_iter().flat_map(Tickets::into_singles).enumerate() {
            match error_at(at) {
                Some(error) => ticket.fail(&error),
                None => others.push(ticket),
            }
        }
        Some(Self { bytes: bytes?.ok()?, receivers: Receivers::Records(others) })
    }

    /// Reports the result. A caller need not wait for it.
    pub fn finish(self, result: Result<(PartitionId, Option<Offset>), Arc<Error>>) {
        let count = self.count();
        match self.receivers {
            Receivers::Records(all) => {
                let mut next = result.map(|(partition, offset)| Ack { partition, offset });
                for tickets in all {
                    let count = tickets.count() as i64;
                    tickets.send(&next);
                    next = next.map(|ack| ack.after(count));
                }
            }
            Receivers::Batch(partition, results) => {
                let _ = results.send(BatchResult { partition, count, result: result.map(|(_, base)| base) });
            }
        }
    }
}
