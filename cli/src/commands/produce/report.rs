//! Report of `kr produce`: the records written to each partition, and the failures.

use kr_client::ErrorCode;
use kr_records::deliveries::{Deliveries, FailedRecord, RecordFailure};
use kr_records::feed::SizeLimits;

use crate::commands::prelude::*;

/// Records written to a partition.
#[derive(Debug, Serialize, JsonSchema)]
pub struct WrittenRecords {
    /// The topic.
    pub topic: String,
    /// The partition.
    pub partition: i32,
    /// Number of records.
    pub records: u64,
    /// Offset of the first record; null if the broker did not report it.
    pub first_offset: Option<i64>,
    /// Offset of the last record; null if the broker did not report it.
    pub last_offset: Option<i64>,
}

impl Item for WrittenRecords {
    const KIND: &'static str = "kr.produce/v1";
    const COLUMNS: Columns<Self> = &[
        ("TOPIC", |row| Cell::text(&row.topic)),
        ("PARTITION", |row| Cell::number(row.partition)),
        ("RECORDS", |row| Cell::number(row.records)),
        ("FIRST", |row| Cell::maybe(row.first_offset)),
        ("LAST", |row| Cell::maybe(row.last_offset)),
    ];
    const IF_EMPTY: &str = "no records";
}

published!(WrittenRecords, "produce");

/// Returns the report of all records.
pub async fn report(deliveries: &Deliveries, limits: &mut SizeLimits) -> Report<WrittenRecords> {
    let mut failures = Vec::new();
    for record in &deliveries.failures {
        failures.push(failure(record, limits).await);
    }
    let listed = u64::try_from(failures.len()).unwrap_or(u64::MAX);
    if deliveries.failed > listed {
        let message = format!("{} more records were not written", deliveries.failed - listed);
        let kind = failures.first().map_or(Kind::Failed, |failure| failure.kind);
        failures.push(Failure { kind, ..Failure::new("MORE", "", message) });
    }
    let items = deliveries.written.iter().map(|(place, written)| WrittenRecords {
        topic: place.topic.to_string(),
        partition: place.partition.0,
        records: written.records,
        first_offset: written.first_offset.map(|offset| offset.0),
        last_offset: written.last_offset.map(|offset| offset.0),
    });
    Report { items: items.collect(), failures, applied: None }
}

async fn failure(record: &FailedRecord, limits: &mut SizeLimits) -> Failure {
    let FailedRecord { origin, topic, size, cause } = record;
    let too_large = format!("{origin}: {size} bytes exceed the record limit of topic \"{topic}\"");
    let limit_hint = |limit: usize| format!("max.message.bytes of topic \"{topic}\" is {limit}");
    let error = match cause {
        RecordFailure::AboveLimit(limit) => {
            let hint = format!("{}; try -z zstd", limit_hint(*limit));
            return Failure::new("MESSAGE_TOO_LARGE", origin.to_string(), too_large).hint(hint);
        }
        RecordFailure::Rejected(error) => error,
    };
    let failure = Failure::of(origin.to_string(), error);
    match error.code() {
        Some(ErrorCode::MESSAGE_TOO_LARGE) => {
            let hint = limits.of(topic).await.map(limit_hint).or(failure.hint);
            Failure { message: too_large, hint, ..failure }
        }
        Some(ErrorCode::RECORD_LIST_TOO_LARGE) => Failure { message: too_large, ..failure },
        _ => Failure { message: format!("{origin}: {}", failure.message), ..failure },
    }
}
