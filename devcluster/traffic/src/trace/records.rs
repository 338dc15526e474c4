//! Record batches of a traced message as JSON: their totals, their headers and, up to a limit, their records.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use kr_wire::batch::{Batch, Batches, Limit, Record};
use serde_json::{Value, json};

/// Maximum size of the records that one line shows, after decompression.
const RECORDS_MAX_BYTES: usize = 1 << 20;
/// Size that a batch or a record adds to a line even if it is empty.
const OVERHEAD_BYTES: usize = 64;

/// Space that is left for records in a line.
pub(super) struct RecordBudget(usize);

impl RecordBudget {
    pub(super) fn new(with_records: bool) -> Self {
        Self(if with_records { RECORDS_MAX_BYTES } else { 0 })
    }

    /// Describes the batches of a partition. The header of the first one is always included.
    pub(super) fn json(&mut self, bytes: &[u8]) -> Value {
        let mut batches = Vec::new();
        let mut count = 0;
        let mut is_truncated = false;
        for batch in Batches::new(bytes).map_while(Result::ok) {
            if !batch.header.attributes.is_control() {
                count += i64::from(batch.header.count);
            }
            let records = if is_truncated { None } else { self.records(&batch) };
            is_truncated |= records.is_none();
            if !is_truncated || batches.is_empty() {
                batches.push(batch_json(&batch, records));
            }
        }
        json!({ "bytes": bytes.len(), "count": count, "truncated": is_truncated, "batches": batches })
    }

    /// Returns the records of a batch, unless they do not fit or are invalid.
    fn records(&mut self, batch: &Batch<'_>) -> Option<Vec<Value>> {
        let overhead =
            usize::try_from(batch.header.count).ok()?.checked_add(1)?.checked_mul(OVERHEAD_BYTES)?;
        let max_bytes = self.0.checked_sub(overhead)?;
        let payload = batch.payload(Limit { max_bytes }).ok()?;
        self.0 = max_bytes.checked_sub(payload.bytes().len())?;
        payload.records().map(|record| record.ok().map(record_json)).collect()
    }
}

fn batch_json(batch: &Batch<'_>, records: Option<Vec<Value>>) -> Value {
    let header = &batch.header;
    json!({
        "base_offset": header.base_offset.0,
        "count": header.count,
        "compression": header.attributes.codec().ok().map(|codec| codec.name()),
        "producer_id": header.producer_id.map(|id| id.0),
        "producer_epoch": header.producer_id.map(|_| header.producer_epoch),
        "base_sequence": header.base_sequence,
        "transactional": header.attributes.is_transactional(),
        "control": header.attributes.is_control(),
        "records": records,
    })
}

fn record_json(record: Record<'_>) -> Value {
    let headers = record.headers.map(|(key, value)| json!({ "key": data(Some(key)), "value": data(value) }));
    json!({
        "offset": record.offset.0,
        "timestamp": record.timestamp_ms,
        "key": data(record.key),
        "value": data(record.value),
        "headers": headers.collect::<Vec<_>>(),
    })
}

/// Returns bytes as text if they are UTF-8.
fn data(bytes: Option<&[u8]>) -> Value {
    let Some(bytes) = bytes else { return Value::Null };
    std::str::from_utf8(bytes).map_or_else(|_| json!({ "base64": STANDARD.encode(bytes) }), Value::from)
}
