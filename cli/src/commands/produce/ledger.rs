//! Results of the produced records: partitions, offsets and failures.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use kr_client::ErrorCode;
use kr_client::produce::{Ack, Delivery};

use crate::commands::prelude::*;

/// Maximum number of listed failures. Others are only counted.
const LISTED_FAILURES: usize = 10;

/// Records written to a partition.
#[derive(Debug, Default, Serialize, JsonSchema)]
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

/// Origin of a record in the input.
#[derive(Clone, Debug)]
pub struct Origin {
    /// Unit of the input: `line` or `record`.
    pub unit: &'static str,
    /// Number of the unit.
    pub number: u64,
    /// File name, unless the input is standard input.
    pub file: Option<String>,
}

impl std::fmt::Display for Origin {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        if let Some(file) = &self.file {
            write!(f, "{file} ")?;
        }
        write!(f, "{} {}", self.unit, self.number)
    }
}

struct PendingRecord {
    origin: Origin,
    topic: Arc<str>,
    size: usize,
    delivery: Delivery,
}

/// Returns true if a failed record may have been written, because there was no response or the error concerns other
/// replicas.
fn is_unsure(error: &kr_client::Error) -> bool {
    match error {
        kr_client::Error::TimedOut { .. } => true,
        error => matches!(
            error.code(),
            Some(ErrorCode::REQUEST_TIMED_OUT | ErrorCode::NOT_ENOUGH_REPLICAS_AFTER_APPEND)
        ),
    }
}

/// Results of all records.
#[derive(Default)]
pub struct Ledger {
    open: VecDeque<PendingRecord>,
    written: BTreeMap<(Arc<str>, i32), WrittenRecords>,
    failures: Vec<Failure>,
    failed: u64,
    /// Number of these records that the cluster rejected.
    rejected: u64,
    /// Number of records without an answer, which may have been written.
    unsure: u64,
    /// Number of records that were never sent.
    abandoned: u64,
    /// Topics that rejected a record because of its size.
    pub too_large: Vec<Arc<str>>,
}

impl Ledger {
    /// Adds a record that was passed to the producer.
    pub fn enter(&mut self, origin: Origin, topic: Arc<str>, size: usize, delivery: Delivery) {
        self.open.push_back(PendingRecord { origin, topic, size, delivery });
    }

    /// Waits until at most `most` records are pending.
    pub async fn settle(&mut self, most: usize) {
        while self.open.len() > most {
            // The record stays in the queue while waiting, so that it is not lost if this future is dropped.
            let Some(next) = self.open.front_mut() else { return };
            let outcome = (&mut next.delivery).await;
            let Some(open) = self.open.pop_front() else { return };
            match outcome {
                Ok(ack) => self.count(open.topic, ack),
                Err(error) if matches!(*error, kr_client::Error::Closed(_)) => self.abandoned += 1,
                Err(error) => self.fail_one(&open.origin, &open.topic, open.size, &error),
            }
        }
    }

    fn fail_one(&mut self, origin: &Origin, topic: &Arc<str>, size: usize, error: &kr_client::Error) {
        self.rejected += 1;
        self.unsure += u64::from(is_unsure(error));
        let failure = Failure::of(origin.to_string(), error);
        let message = match error.code() {
            Some(ErrorCode::MESSAGE_TOO_LARGE | ErrorCode::RECORD_LIST_TOO_LARGE) => {
                if !self.too_large.contains(topic) {
                    self.too_large.push(Arc::clone(topic));
                }
                format!("{origin}: {size} bytes exceed the record limit of topic \"{topic}\"")
            }
            _ => format!("{origin}: {}", failure.message),
        };
        self.fail(Failure { message, ..failure });
    }

    /// Counts the pending records as unconfirmed.
    pub fn give_up(&mut self) {
        self.unsure += u64::try_from(self.open.len()).unwrap_or(u64::MAX);
        self.open.clear();
    }

    /// Adds a record that was not written.
    pub fn fail(&mut self, failure: Failure) {
        self.failed += 1;
        if self.failures.len() < LISTED_FAILURES {
            self.failures.push(failure);
        }
    }

    /// Adds a hint to all failures with this name.
    pub fn hint(&mut self, name: &str, hint: &str) {
        for failure in self.failures.iter_mut().filter(|failure| failure.name == name) {
            failure.hint = Some(hint.to_owned());
        }
    }

    fn count(&mut self, topic: Arc<str>, ack: Ack) {
        let partition = ack.partition.0;
        let written = self.written.entry((Arc::clone(&topic), partition)).or_insert_with(|| WrittenRecords {
            topic: topic.to_string(),
            partition,
            ..WrittenRecords::default()
        });
        written.records += 1;
        let offset = ack.offset.map(|offset| offset.0);
        written.first_offset = written.first_offset.or(offset);
        written.last_offset = offset.or(written.last_offset);
    }

    /// Number of acknowledged records.
    pub fn records(&self) -> u64 {
        self.written.values().map(|written| written.records).sum()
    }

    /// Returns true if a record has failed.
    pub fn has_failures(&self) -> bool {
        self.failed > 0
    }

    /// Returns true if the cluster has rejected records and accepted none, so that continuing is useless.
    pub fn has_only_rejections(&self) -> bool {
        self.rejected > 0 && self.written.is_empty()
    }

    /// Number of records that were never sent.
    pub fn abandoned(&self) -> u64 {
        self.abandoned
    }

    /// Number of records that may have been written, without confirmation.
    pub fn unsure(&self) -> u64 {
        self.unsure
    }

    /// Discards the written records after an aborted transaction.
    pub fn forget_written(&mut self) {
        self.written.clear();
        self.unsure = 0;
    }

    /// Returns the report of all records.
    pub fn into_report(self) -> Report<WrittenRecords> {
        let mut failures = self.failures;
        let listed = u64::try_from(failures.len()).unwrap_or(u64::MAX);
        if self.failed > listed {
            let message = format!("{} more records were not written", self.failed - listed);
            let kind = failures.first().map_or(Kind::Failed, |failure| failure.kind);
            failures.push(Failure { kind, ..Failure::new("MORE", "", message) });
        }
        Report { items: self.written.into_values().collect(), failures, applied: None }
    }
}
