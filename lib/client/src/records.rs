//! Records for producers and consumers: owned, or borrowed from their batch.

use std::sync::Arc;

use bytes::Bytes;
use kr_wire::batch::{Attributes, Headers, Record, TimestampType};
use kr_wire::ids::{LeaderEpoch, Offset, PartitionId, ProducerId};

/// Header of a record. Kafka's clients use UTF-8 for names, but any bytes are possible.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Header {
    /// Name. It may occur several times.
    pub key: Bytes,
    /// Its value.
    pub value: Option<Bytes>,
}

/// A record to write.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NewRecord {
    /// Topic to write to.
    pub topic: Arc<str>,
    /// Partition. If absent, the key selects it; without a key, any partition is used.
    pub partition: Option<PartitionId>,
    /// Its key.
    pub key: Option<Bytes>,
    /// Value; `None` for a tombstone.
    pub value: Option<Bytes>,
    /// Its headers, in order. Names must be UTF-8.
    pub headers: Vec<Header>,
    /// Timestamp in milliseconds since 1970; the time of sending if absent.
    pub timestamp_ms: Option<i64>,
}

impl NewRecord {
    /// Returns the approximate size of the record in a batch, rather more than less.
    #[inline]
    pub fn size(&self) -> usize {
        let bytes = |bytes: &Option<Bytes>| bytes.as_ref().map_or(0, Bytes::len);
        let headers: usize =
            self.headers.iter().map(|header| header.key.len() + bytes(&header.value) + 10).sum();
        bytes(&self.key) + bytes(&self.value) + headers + 32
    }

    /// Returns true if the record goes to this topic. Records that share the name are compared faster.
    #[inline]
    pub fn has_topic(&self, topic: &Arc<str>) -> bool {
        Arc::ptr_eq(&self.topic, topic) || self.topic == *topic
    }
}

/// State of the transaction of a record when it was read. Only a [`crate::Consumer`] with `read_uncommitted` reports
/// other states than the default.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum TransactionState {
    /// The transaction was committed, or the record has none.
    #[default]
    Committed,
    /// The transaction was aborted.
    Aborted,
    /// The outcome is not known. The record is at or after the last stable offset, so its transaction is open or follows
    /// an open one. Without [`crate::ConsumerOptions::finds_aborted`], this is the state of every transactional record.
    Pending,
}

impl TransactionState {
    /// Returns the word that marks a record in the output. A committed record has none.
    pub fn mark(self) -> Option<&'static str> {
        match self {
            Self::Committed => None,
            Self::Aborted => Some("aborted"),
            Self::Pending => Some("pending"),
        }
    }
}

/// Properties that all records of a batch share.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct BatchFacts {
    /// Epoch of the leader that wrote the batch.
    pub leader_epoch: Option<LeaderEpoch>,
    /// Compression, timestamp type and transaction flag.
    pub attributes: Attributes,
    /// Id of the idempotent or transactional producer.
    pub producer_id: Option<ProducerId>,
    /// Epoch of the producer; -1 without one.
    pub producer_epoch: i16,
    /// State of its transaction.
    pub transaction: TransactionState,
}

/// Record that was read, independent of its batch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConsumedRecord {
    /// Topic of the record.
    pub topic: Arc<str>,
    /// Index of the partition.
    pub partition: PartitionId,
    /// Its offset.
    pub offset: Offset,
    /// Timestamp in milliseconds since 1970; `None` if the producer did not set one.
    pub timestamp_ms: Option<i64>,
    /// Properties of its batch.
    pub batch: BatchFacts,
    /// Its key.
    pub key: Option<Bytes>,
    /// Value; `None` for a tombstone.
    pub value: Option<Bytes>,
    /// Its headers, in order.
    pub headers: Vec<Header>,
}

impl ConsumedRecord {
    /// Returns a borrowed view of the record.
    pub fn borrow(&self) -> RecordRef<'_> {
        RecordRef {
            topic: &self.topic,
            partition: self.partition,
            offset: self.offset,
            timestamp_ms: self.timestamp_ms,
            batch: self.batch,
            key: self.key.as_deref(),
            value: self.value.as_deref(),
            headers: HeaderRefs(Source::Owned(self.headers.iter())),
        }
    }
}

/// Record that is borrowed from its batch.
#[derive(Clone, Debug)]
pub struct RecordRef<'a> {
    /// Topic of the record.
    pub topic: &'a Arc<str>,
    /// Index of the partition.
    pub partition: PartitionId,
    /// Its offset.
    pub offset: Offset,
    /// Timestamp in milliseconds since 1970; `None` if the producer did not set one.
    pub timestamp_ms: Option<i64>,
    /// Properties of its batch.
    pub batch: BatchFacts,
    /// Its key.
    pub key: Option<&'a [u8]>,
    /// Value; `None` for a tombstone.
    pub value: Option<&'a [u8]>,
    /// Its headers, in order.
    pub headers: HeaderRefs<'a>,
}

impl<'a> RecordRef<'a> {
    /// Creates a view of a record in a batch.
    pub(crate) fn of(
        topic: &'a Arc<str>,
        partition: PartitionId,
        batch: BatchFacts,
        record: Record<'a>,
    ) -> Self {
        Self {
            topic,
            partition,
            offset: record.offset,
            timestamp_ms: (record.timestamp_ms >= 0).then_some(record.timestamp_ms),
            batch,
            key: record.key,
            value: record.value,
            headers: HeaderRefs(Source::Batch(record.headers)),
        }
    }

    /// Returns the meaning of the timestamp.
    pub fn timestamp_type(&self) -> TimestampType {
        self.batch.attributes.timestamp_type()
    }

    /// Copies the record from its batch.
    pub fn to_record(&self) -> ConsumedRecord {
        let header = |(key, value): (&[u8], Option<&[u8]>)| Header {
            key: Bytes::copy_from_slice(key),
            value: value.map(Bytes::copy_from_slice),
        };
        ConsumedRecord {
            topic: Arc::clone(self.topic),
            partition: self.partition,
            offset: self.offset,
            timestamp_ms: self.timestamp_ms,
            batch: self.batch,
            key: self.key.map(Bytes::copy_from_slice),
            value: self.value.map(Bytes::copy_from_slice),
            headers: self.headers.clone().map(header).collect(),
        }
    }
}

/// Iterator over the headers of a record: name and optional value.
#[derive(Clone, Debug)]
pub struct HeaderRefs<'a>(Source<'a>);

#[derive(Clone, Debug)]
enum Source<'a> {
    Batch(Headers<'a>),
    Owned(std::slice::Iter<'a, Header>),
}

impl Default for HeaderRefs<'_> {
    fn default() -> Self {
        Self(Source::Owned([].iter()))
    }
}

impl<'a> Iterator for HeaderRefs<'a> {
    type Item = (&'a [u8], Option<&'a [u8]>);

    fn next(&mut self) -> Option<Self::Item> {
        match &mut self.0 {
            Source::Batch(headers) => headers.next(),
            Source::Owned(headers) => headers.next().map(|header| (&*header.key, header.value.as_deref())),
        }
    }

    fn size_hint(&self) -> (usize, Option<usize>) {
        match &self.0 {
            Source::Batch(headers) => headers.size_hint(),
            Source::Owned(headers) => headers.size_hint(),
        }
    }
}

impl ExactSizeIterator for HeaderRefs<'_> {}
