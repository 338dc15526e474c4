//! Validation of batches that a leader appends, and their conversion (Kafka: `LogValidator`).
//!
//! Sequence numbers and producer epochs are checked by the producer state.

use bytes::{Bytes, BytesMut};
use kr_wire::batch::{
    self, Batch, BatchBuilder, BatchError, BatchHeader, Header, Limit, Payload, TimestampType,
};
use kr_wire::compression::Codec;
use kr_wire::ids::{LeaderEpoch, Offset};

use crate::config::LogConfig;
use crate::error::{AppendError, RecordError};

/// Maximum number of invalid records that are reported per batch.
const MAX_RECORD_ERRORS: usize = 100;

/// Source of a batch that a leader appends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Origin {
    /// Producer. The batch is fully validated.
    Client,
    /// Coordinator on this broker.
    Coordinator,
    /// Transaction coordinator that writes a marker, with the `transaction.version` of the transaction.
    Marker(i16),
    /// Raft leader. The batch already contains its offsets and epoch.
    Raft,
}

/// Valid batch that has no offsets yet.
#[derive(Debug)]
pub(crate) struct Valid {
    pub header: BatchHeader,
    /// Recompressed batch.
    rewritten: Option<Bytes>,
    max_timestamp: i64,
    timestamp_type: TimestampType,
}

impl Valid {
    /// Returns the batch with its final header. It is copied once, and the checksum is only recalculated if the changed
    /// fields require it.
    pub(crate) fn place(&self, batch: &[u8], base: Offset, epoch: LeaderEpoch) -> Result<Bytes, BatchError> {
        let mut bytes = BytesMut::from(self.rewritten.as_deref().unwrap_or(batch));
        batch::set_base_offset(&mut bytes, base)?;
        batch::set_leader_epoch(&mut bytes, epoch)?;
        let unchanged = self.header.max_timestamp == self.max_timestamp
            && self.header.attributes.timestamp_type() == self.timestamp_type;
        if self.rewritten.is_some() || !unchanged {
            batch::set_max_timestamp(&mut bytes, self.timestamp_type, self.max_timestamp)?;
        }
        Ok(bytes.freeze())
    }

    /// Returns the final size of the batch.
    pub(crate) fn size(&self) -> usize {
        self.rewritten.as_ref().map_or(self.header.size, Bytes::len)
    }
}

/// Validates a batch that a leader appends. Recompresses it if the topic requires another codec. The size limits apply
/// to the result.
pub(crate) fn validate(
    bytes: &[u8],
    origin: Origin,
    config: &LogConfig,
    now_ms: i64,
) -> Result<Valid, AppendError> {
    let batch = parse_single(bytes)?;
    let header = batch.header;
    check_header(&header, origin, config)?;
    let payload = batch.payload(Limit::default()).map_err(of_records)?;
    let largest = check_records(&header, &payload, origin, config, now_ms)?;

    let (timestamp_type, max_timestamp) = match config.timestamp_type {
        TimestampType::LogAppendTime => (TimestampType::LogAppendTime, now_ms),
        TimestampType::CreateTime => (TimestampType::CreateTime, largest),
    };
    let rewritten = match config.compression.codec() {
        Some(codec) if !header.attributes.is_control() => {
            recompress(&header, &payload, codec, config.compression_level)?
        }
        _ => None,
    };
    let valid = Valid { header, rewritten, max_timestamp, timestamp_type };

    if valid.size() > config.segment_bytes as usize {
        return Err(AppendError::LargerThanSegment {
            bytes: valid.size(),
            segment_bytes: config.segment_bytes,
        });
    }
    if origin == Origin::Client {
        check_size(valid.size(), config)?;
    }
    Ok(valid)
}

/// Validates a batch of the raft leader, which already has its offsets.
pub(crate) fn validate_placed(bytes: &[u8], end: Offset) -> Result<BatchHeader, AppendError> {
    let header = parse_single(bytes)?.header;
    if header.base_offset != end {
        return Err(AppendError::UnexpectedOffset { expected: end, found: header.base_offset });
    }
    if header.partition_leader_epoch.is_none() {
        return Err(invalid("the batch has no leader epoch"));
    }
    Ok(header)
}

fn parse_single(bytes: &[u8]) -> Result<Batch<'_>, AppendError> {
    let batch = Batch::parse(bytes).map_err(|error| match error {
        BatchError::Magic(magic) => invalid(format!("the batch has magic {magic}, not 2")),
        BatchError::Header { .. } => invalid(error.to_string()),
        _ => corrupt(&error),
    })?;
    if batch.bytes().len() < bytes.len() {
        return Err(invalid("more than one batch"));
    }
    batch.verify_crc().map_err(|error| corrupt(&error))?;
    Ok(batch)
}

fn check_header(header: &BatchHeader, origin: Origin, config: &LogConfig) -> Result<(), AppendError> {
    if header.count == 0 || header.count - 1 != header.last_offset_delta {
        return Err(invalid(format!(
            "{} records but a last offset delta of {}",
            header.count, header.last_offset_delta
        )));
    }
    if origin != Origin::Client {
        return Ok(());
    }
    if header.base_offset != Offset::ZERO {
        return Err(invalid(format!("the base offset is {}, not 0", header.base_offset)));
    }
    if header.attributes.is_control() {
        return Err(invalid("clients may not write control records"));
    }
    if header.producer_id.is_some() && header.base_sequence.is_none() {
        return Err(invalid("a producer id needs a sequence"));
    }
    if header.attributes.timestamp_type() == TimestampType::LogAppendTime {
        let reason = "clients may not claim log append time".to_owned();
        return Err(AppendError::InvalidTimestamp { reason, records: Vec::new() });
    }
    check_size(header.size, config)
}

fn check_size(bytes: usize, config: &LogConfig) -> Result<(), AppendError> {
    if bytes > config.max_message_bytes as usize {
        return Err(AppendError::TooLarge { bytes, max_bytes: config.max_message_bytes });
    }
    Ok(())
}

/// Validates all records. Returns the largest timestamp.
fn check_records(
    header: &BatchHeader,
    payload: &Payload<'_>,
    origin: Origin,
    config: &LogConfig,
    now_ms: i64,
) -> Result<i64, AppendError> {
    let needs_key = config.cleanup.compact && !header.attributes.is_control();
    let is_compressed = header.attributes.codec().is_ok_and(|codec| codec != Codec::None);
    let accepted = accepted_timestamps(origin, config, now_ms);

    let mut keyless = Vec::new();
    let mut out_of_range = Vec::new();
    let mut largest = -1;
    for (index, record) in (0..).zip(payload.records()) {
        let record = record.map_err(of_records)?;
        if i64::from(record.offset_delta) != i64::from(index) {
            return Err(invalid(format!("record {index} has offset delta {}", record.offset_delta)));
        }
        if is_compressed && record.size > config.max_decompressed_bytes as usize {
            return Err(invalid(format!(
                "record {index} has {} bytes after decompression, max.decompressed.message.bytes is {}",
                record.size, config.max_decompressed_bytes
            )));
        }

        largest = largest.max(record.timestamp_ms);
        if needs_key && record.key.is_none() && keyless.len() < MAX_RECORD_ERRORS {
            let message = "a compacted topic needs a key in every record".to_owned();
            keyless.push(RecordError { index, message });
        }
        // -1 means "no timestamp".
        let in_range = record.timestamp_ms == -1 || accepted.contains(&record.timestamp_ms);
        if !in_range && out_of_range.len() < MAX_RECORD_ERRORS {
            let message = format!(
                "timestamp {} is not in {}..={}",
                record.timestamp_ms,
                accepted.start(),
                accepted.end()
            );
            out_of_range.push(RecordError { index, message });
        }
    }

    if !keyless.is_empty() {
        return Err(AppendError::InvalidRecord {
            reason: "records without a key in a compacted topic".to_owned(),
            records: keyless,
        });
    }
    if !out_of_range.is_empty() {
        return Err(AppendError::InvalidTimestamp {
            reason: "timestamps out of the range that the topic accepts".to_owned(),
            records: out_of_range,
        });
    }
    Ok(largest)
}

/// Returns the range of valid timestamps. With log append time any value is valid, because it is replaced.
fn accepted_timestamps(origin: Origin, config: &LogConfig, now_ms: i64) -> std::ops::RangeInclusive<i64> {
    if origin != Origin::Client || config.timestamp_type == TimestampType::LogAppendTime {
        return i64::MIN..=i64::MAX;
    }
    let ms = |span: std::time::Duration| i64::try_from(span.as_millis()).unwrap_or(i64::MAX);
    now_ms.saturating_sub(ms(config.timestamp_before_max))
        ..=now_ms.saturating_add(ms(config.timestamp_after_max))
}

/// Recompresses a batch. Returns `None` if it already has this codec.
fn recompress(
    header: &BatchHeader,
    payload: &Payload<'_>,
    codec: Codec,
    level: Option<i32>,
) -> Result<Option<Bytes>, AppendError> {
    if header.attributes.codec().is_ok_and(|current| current == codec) {
        return Ok(None);
    }
    let mut builder = BatchBuilder::new(Offset::ZERO).codec(codec).level(level);
    if let Some(producer) = header.producer_id {
        builder = builder.producer(producer, header.producer_epoch, header.base_sequence);
    }
    if header.attributes.is_transactional() {
        builder = builder.transactional();
    }
    let mut headers: Vec<Header<'_>> = Vec::new();
    for record in payload.records() {
        let record = record.map_err(of_records)?;
        headers.clear();
        for (key, value) in record.headers.clone() {
            let key = std::str::from_utf8(key).map_err(|_| invalid("a header's key is not UTF-8"))?;
            headers.push((key, value));
        }
        builder.push(record.timestamp_ms, record.key, record.value, &headers);
    }
    Ok(Some(builder.build()))
}

/// Converts an error in the content of a batch. If its checksum is correct, the producer has sent invalid records.
fn of_records(error: BatchError) -> AppendError {
    invalid(describe(&error))
}

pub(crate) fn corrupt(error: &BatchError) -> AppendError {
    AppendError::Corrupt { reason: describe(error) }
}

fn invalid(reason: impl Into<String>) -> AppendError {
    AppendError::InvalidRecord { reason: reason.into(), records: Vec::new() }
}

/// Returns an error message with all its causes.
fn describe(error: &dyn std::error::Error) -> String {
    let mut text = error.to_string();
    let mut cause = error.source();
    while let Some(error) = cause {
        text.push_str(": ");
        text.push_str(&error.to_string());
        cause = error.source();
    }
    text
}

#[cfg(test)]
mod tests;
