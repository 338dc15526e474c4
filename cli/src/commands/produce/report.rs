//! Report of `kr produce`: the records written to each partition, and the failures.

use kr_client::ErrorCode;
use kr_records::deliveries::{Deliveries, FailedRecord, RecordFailure, RecordSize};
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
    let kind = failures.first().map_or(Kind::Failed, |failure| failure.kind);
    for (origins, outcome) in [
        (&deliveries.more_unwritten, "were not written"),
        (&deliveries.more_unconfirmed, "may have been written"),
    ] {
        if origins.count() > 0 {
            let message = format!("{} more records {outcome}: {origins}", origins.count());
            failures.push(Failure { kind, ..Failure::new("MORE", "", message) });
        }
    }
    let items = deliveries.written.iter().map(|(key, written)| WrittenRecords {
        topic: key.topic.to_string(),
        partition: key.partition.0,
        records: written.records,
        first_offset: written.first_offset.map(|offset| offset.0),
        last_offset: written.last_offset.map(|offset| offset.0),
    });
    Report { items: items.collect(), failures, applied: None }
}

async fn failure(record: &FailedRecord, limits: &mut SizeLimits) -> Failure {
    let FailedRecord { origin, cause } = record;
    let too_large = |RecordSize { topic, bytes }: &RecordSize| {
        format!("{origin}: {bytes} bytes exceed the record limit of topic \"{topic}\"")
    };
    let limit_hint =
        |size: &RecordSize, limit: usize| format!("max.message.bytes of topic \"{}\" is {limit}", size.topic);
    let not_sent = |message| Failure::new("MESSAGE_TOO_LARGE", origin.to_string(), message);
    let (size, error) = match cause {
        RecordFailure::InputTooLong(limit) => {
            return not_sent(format!("{origin}: more than {limit} bytes of input exceed the limit of a record"))
                .hint("check the delimiter (-D) and max.message.bytes of the topic; -z zstd may make a long record fit");
        }
        RecordFailure::AboveLimit(size, limit) => {
            return not_sent(too_large(size)).hint(format!("{}; try -z zstd", limit_hint(size, *limit)));
        }
        RecordFailure::Rejected(size, error) => (size, error),
    };
    let failure = Failure::of(origin.to_string(), error);
    match error.code().filter(|_| !matches!(**error, kr_client::Error::Unconfirmed(_))) {
        Some(ErrorCode::MESSAGE_TOO_LARGE) => {
            let hint = limits.of(&size.topic).await.map(|limit| limit_hint(size, limit)).or(failure.hint);
            Failure { message: too_large(size), hint, ..failure }
        }
        Some(ErrorCode::RECORD_LIST_TOO_LARGE) => Failure { message: too_large(size), ..failure },
        _ => Failure { message: format!("{origin}: {}", failure.message), ..failure },
    }
}
