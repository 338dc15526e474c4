//! Record batches for dead-letter topics (KIP-1191): one record for each dead letter, with headers that say where it
//! comes from and why the group gave it up.

use std::collections::BTreeMap;

use bytes::Bytes;
use kr_coordinator::{DeadLetterCause, DeadLetters};
use kr_log::Log;
use kr_wire::batch::{Batch, BatchBuilder, Header, Limit};
use kr_wire::ids::{Offset, PartitionId};

/// Maximum size of a batch header and of everything in a record besides its key, value and headers.
const OVERHEAD_BYTES: usize = 100;
/// Maximum size of the two lengths of a header.
const HEADER_OVERHEAD_BYTES: usize = 10;

/// Key and value of a record.
type KeyValue = (Option<Vec<u8>>, Option<Vec<u8>>);

/// Keys and values of dead letters by offset. Records that were removed from the log are missing.
#[derive(Default)]
pub(super) struct Originals {
    records: BTreeMap<Offset, KeyValue>,
    /// Offset after the last record that was looked up.
    end: Offset,
}

impl Originals {
    /// Returns no records, so that the dead letters consist of headers.
    pub(super) fn none(end: Offset) -> Self {
        Self { records: BTreeMap::new(), end }
    }

    /// Reads records from the log until there are `max_bytes`. Records that cannot be read are omitted.
    pub(super) fn read(log: &Log, from: Offset, end: Offset, max_bytes: usize) -> Self {
        let mut originals = Self::none(from.max(log.start_offset()));
        let mut size = 0;
        while originals.end < end && size < max_bytes {
            let batch = log.read(originals.end, 1, true, log.end_offset()).ok();
            let Some(batch) = batch.as_ref().and_then(|bytes| Batch::parse(bytes).ok()) else {
                return Self { end, ..originals };
            };
            size += originals.add(&batch, end);
            originals.end = batch.header.next_offset();
        }
        originals
    }

    /// Adds the records of a batch. Returns their size.
    fn add(&mut self, batch: &Batch<'_>, end: Offset) -> usize {
        let from = self.end;
        if batch.header.attributes.is_control() {
            return 0;
        }
        let Ok(payload) = batch.payload(Limit::default()) else { return 0 };

        let wanted = payload.records().filter_map(Result::ok);
        let mut size = 0;
        for record in wanted.filter(|record| record.offset >= from && record.offset < end) {
            size += record.size;
            let key_value = (record.key.map(<[u8]>::to_vec), record.value.map(<[u8]>::to_vec));
            self.records.insert(record.offset, key_value);
        }
        size
    }
}

/// Origin of dead letters.
pub(super) struct DeadLetterSource<'a> {
    pub(super) group: &'a str,
    pub(super) topic: &'a str,
    pub(super) partition: PartitionId,
    pub(super) letters: &'a DeadLetters,
}

impl DeadLetterSource<'_> {
    /// Builds a batch of at most `max_bytes` from an offset on. Returns it with the offset after its last dead letter.
    ///
    /// Keys and values that do not fit into a batch are left out.
    pub(super) fn batch(
        &self,
        from: Offset,
        originals: &Originals,
        max_bytes: usize,
        now_ms: i64,
    ) -> (Bytes, Offset) {
        // The batch has at least one dead letter, so that the copy always makes progress.
        let end = originals.end.min(self.letters.end).max(from + 1);
        let mut batch = BatchBuilder::new(Offset(0));
        let mut at = from;
        while at < end {
            let headers = self.headers(at);
            let headers: Vec<Header<'_>> =
                headers.iter().map(|(key, value)| (*key, Some(value.as_bytes()))).collect();
            let size_without_record = OVERHEAD_BYTES + headers.iter().map(header_size).sum::<usize>();

            let (mut key, mut value) = match originals.records.get(&at) {
                Some((key, value)) => (key.as_deref(), value.as_deref()),
                None => (None, None),
            };
            let mut size = size_without_record + key.map_or(0, <[u8]>::len) + value.map_or(0, <[u8]>::len);
            if size > max_bytes {
                key = None;
                value = None;
                size = size_without_record;
            }

            if !batch.is_empty() && batch.size() + size > max_bytes {
                break;
            }
            batch.push(now_ms, key, value, &headers);
            at += 1;
        }
        (batch.build(), at)
    }

    /// Headers of a dead letter, in Kafka's order.
    fn headers(&self, offset: Offset) -> [(&'static str, String); 6] {
        let reason = match self.letters.cause {
            DeadLetterCause::Rejected => "Offset rejected by client.",
            DeadLetterCause::DeliveryLimit => "Offset delivery count exceeded the threshold.",
        };
        [
            ("__dlq.errors.topic", self.topic.to_owned()),
            ("__dlq.errors.partition", self.partition.to_string()),
            ("__dlq.errors.offset", offset.to_string()),
            ("__dlq.errors.group", self.group.to_owned()),
            ("__dlq.errors.delivery.count", self.letters.deliveries.to_string()),
            ("__dlq.errors.message", reason.to_owned()),
        ]
    }
}

fn header_size((key, value): &Header<'_>) -> usize {
    HEADER_OVERHEAD_BYTES + key.len() + value.map_or(0, <[u8]>::len)
}

#[cfg(test)]
mod tests {
    use super::*;

    const MAX_BYTES: usize = 1_000;

    fn letters(first: i64, end: i64) -> DeadLetters {
        let (first, end) = (Offset(first), Offset(end));
        DeadLetters { first, end, deliveries: 1, cause: DeadLetterCause::Rejected }
    }

    /// Copies all dead letters. Returns the lengths of the values in each batch.
    fn copied(letters: &DeadLetters, values: &[(i64, usize)]) -> Vec<Vec<Option<usize>>> {
        let record = |(offset, length): &(i64, usize)| (Offset(*offset), (None, Some(vec![0; *length])));
        let originals = Originals { records: values.iter().map(record).collect(), end: letters.end };
        let source = DeadLetterSource { group: "g", topic: "t", partition: PartitionId(0), letters };
        let (mut at, mut batches) = (letters.first, Vec::new());
        while at < letters.end {
            let (bytes, end) = source.batch(at, &originals, MAX_BYTES, 1);
            assert!(bytes.len() <= MAX_BYTES && end > at);
            let payload = Batch::parse(&bytes).unwrap().payload(Limit::default()).unwrap();
            batches.push(payload.records().map(|record| record.unwrap().value.map(<[u8]>::len)).collect());
            at = end;
        }
        batches
    }

    #[test]
    fn dead_letters_are_split_into_batches_that_the_topic_accepts() {
        let batches = copied(&letters(5, 9), &[(5, 300), (6, 300), (7, 10), (8, 10)]);
        assert_eq!(batches, [vec![Some(300)], vec![Some(300), Some(10)], vec![Some(10)]]);
    }

    #[test]
    fn values_that_are_too_large_or_gone_are_left_out() {
        assert_eq!(copied(&letters(0, 3), &[(0, 5_000), (2, 10)]), [[None, None, Some(10)]]);
    }
}
