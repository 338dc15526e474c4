//! Lines of `kr decode` that are not records: batches, entries of indexes, and the state of producers.

use std::io::Read;

use kr_log::inspect::{self, Entries, FileBatch, InspectError};
use kr_wire::batch::{Batch, TimestampType};
use kr_wire::compression::Limit;
use kr_wire::control::ControlRecord;
use kr_wire::ids::Offset;
use kr_wire::producer_snapshot::ProducerEntry;
use serde_json::{Value, json};

/// Number of records of a control batch that are decoded. Kafka writes only a few.
const CONTROLS_MAX: usize = 100;

/// Returns the fields of a batch.
pub(super) fn of_batch(batch: &FileBatch) -> Value {
    let header = &batch.header;
    let has_append_time = header.attributes.timestamp_type() == TimestampType::LogAppendTime;
    json!({
        "position": batch.position,
        "size": header.size,
        "base_offset": header.base_offset.0,
        "last_offset": header.last_offset().0,
        "records": header.count,
        "leader_epoch": header.partition_leader_epoch.map(|epoch| epoch.0),
        "codec": header.attributes.codec().ok().map(|codec| codec.name()),
        "max_timestamp": header.max_timestamp,
        "timestamp_type": if has_append_time { "LogAppendTime" } else { "CreateTime" },
        "producer_id": header.producer_id.map(|id| id.0),
        "producer_epoch": header.producer_id.map(|_| header.producer_epoch),
        "base_sequence": header.base_sequence,
        "transactional": header.attributes.is_transactional(),
        "control": header.attributes.is_control().then(|| controls(batch).into_iter().map(control_name).collect::<Vec<_>>()),
        "delete_horizon": header.delete_horizon_ms(),
        "crc": header.crc,
    })
}

/// Returns the records of a control batch. One that cannot be decoded is `None`.
pub(super) fn controls(batch: &FileBatch) -> Vec<Option<ControlRecord>> {
    let Ok(payload) = Batch::parse(&batch.bytes).and_then(|batch| batch.payload(Limit::default())) else {
        return vec![None];
    };
    payload
        .records()
        .take(CONTROLS_MAX)
        .map(|record| record.ok().and_then(|record| ControlRecord::decode(record.key, record.value).ok()))
        .collect()
}

fn control_name(record: Option<ControlRecord>) -> String {
    match record {
        Some(ControlRecord::Abort(_)) => "abort".to_owned(),
        Some(ControlRecord::Commit(_)) => "commit".to_owned(),
        Some(ControlRecord::LeaderChange(change)) => format!("leader {}", change.leader_id),
        Some(ControlRecord::SnapshotHeader(_)) => "snapshot header".to_owned(),
        Some(ControlRecord::SnapshotFooter(_)) => "snapshot footer".to_owned(),
        Some(ControlRecord::KraftVersion(level)) => format!("kraft.version {}", level.kraft_version),
        Some(ControlRecord::KraftVoters(quorum)) => {
            format!(
                "voters {}",
                kr_text::list::comma_separated(quorum.voters.iter().map(|voter| voter.voter_id))
            )
        }
        None => "unknown".to_owned(),
    }
}

pub(super) fn of_offset_index(file: Box<dyn Read>, base: Offset) -> Entries<Value> {
    as_fields(
        inspect::offset_index(file, base),
        |(offset, position)| json!({"offset": offset.0, "position": position}),
    )
}

pub(super) fn of_time_index(file: Box<dyn Read>, base: Offset) -> Entries<Value> {
    as_fields(
        inspect::time_index(file, base),
        |(timestamp, offset)| json!({"timestamp": timestamp, "offset": offset.0}),
    )
}

pub(super) fn of_transaction_index(file: Box<dyn Read>) -> Entries<Value> {
    as_fields(inspect::transaction_index(file), |aborted| {
        json!({
            "producer_id": aborted.producer.0,
            "first_offset": aborted.first_offset.0,
            "last_offset": aborted.last_offset.0,
            "last_stable_offset": aborted.last_stable_offset.0,
        })
    })
}

fn as_fields<T: 'static>(entries: Entries<T>, fields: fn(T) -> Value) -> Entries<Value> {
    Box::new(entries.map(move |entry| entry.map(fields)))
}

pub(super) fn of_producer_snapshot(file: Box<dyn Read>) -> Result<Entries<Value>, InspectError> {
    let fields = |producer: ProducerEntry| {
        json!({
            "producer_id": producer.producer_id.0,
            "producer_epoch": producer.producer_epoch,
            "last_sequence": producer.last_batch.map(|batch| batch.last_sequence),
            "last_offset": producer.last_batch.map(|batch| batch.last_offset.0),
            "timestamp": producer.timestamp,
            "coordinator_epoch": producer.coordinator_epoch,
            "transaction_start": producer.current_txn_first_offset.map(|offset| offset.0),
        })
    };
    Ok(Box::new(inspect::producer_snapshot(file)?.into_iter().map(fields).map(Ok)))
}
