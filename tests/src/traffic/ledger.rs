//! Acknowledged offsets of the records of one partition, and the longest time without an acknowledgement. Does no I/O.

use std::sync::Arc;
use std::time::{Duration, Instant};

use kr_client::Error;
use kr_client::produce::Ack;
use kr_wire::ids::Offset;

/// Maximum number of error messages to keep. Further failures are only counted.
const TOLD_FAILURES: usize = 5;

/// Result of a record: its offset, or one of the two constants below. A number saves memory, because there are
/// millions.
type Outcome = i64;

/// The record was acknowledged as a duplicate, and the broker no longer knows its offset.
const OFFSET_UNKNOWN: Outcome = -2;

/// The record failed. It may be in the log or not.
const FAILED: Outcome = -1;

/// Records of one partition, numbered from 0 in the order in which they were sent.
#[derive(Debug, Default)]
pub struct Ledger {
    sent: u64,
    completed: Vec<Outcome>,
    failed: u64,
    failures: Vec<String>,
    last_ack: Option<Instant>,
    longest: Duration,
}

impl Ledger {
    /// Registers a record that is being sent. Returns its number.
    pub(super) fn add_sent(&mut self) -> u64 {
        let number = self.sent;
        self.sent += 1;
        number
    }

    /// Stores the result of the next record.
    pub(super) fn complete(&mut self, outcome: Result<Ack, Arc<Error>>, now: Instant) {
        match outcome {
            Ok(ack) => {
                self.completed.push(ack.offset.map_or(OFFSET_UNKNOWN, |offset| offset.0));
                self.note_acknowledgement(now);
            }
            Err(error) => {
                if self.failures.len() < TOLD_FAILURES {
                    self.failures.push(format!("record {}: {error}", self.completed.len()));
                }
                self.completed.push(FAILED);
                self.failed += 1;
            }
        }
    }

    fn note_acknowledgement(&mut self, now: Instant) {
        if let Some(last) = self.last_ack {
            self.longest = self.longest.max(now.saturating_duration_since(last));
        }
        self.last_ack = Some(now);
    }

    /// Returns the longest time without an acknowledgement since the last call, including the current one.
    pub(super) fn take_silence(&mut self, now: Instant) -> Duration {
        let lasting = self.last_ack.map_or(Duration::ZERO, |last| now.saturating_duration_since(last));
        std::mem::take(&mut self.longest).max(lasting)
    }

    /// Returns the number of records sent.
    pub fn sent(&self) -> u64 {
        self.sent
    }

    /// Returns the number of records whose result is known.
    pub fn completed(&self) -> u64 {
        self.completed.len() as u64
    }

    /// Returns the number of acknowledged records.
    pub fn acknowledged(&self) -> u64 {
        self.completed() - self.failed
    }

    /// Returns the number of failed records and the first error messages.
    pub fn failures(&self) -> (u64, &[String]) {
        (self.failed, &self.failures)
    }

    /// Returns true if this record was acknowledged.
    pub fn is_acknowledged(&self, number: u64) -> bool {
        self.at(number).is_some_and(|completed| completed != FAILED)
    }

    /// Returns the acknowledged offset of this record.
    pub fn offset(&self, number: u64) -> Option<Offset> {
        self.at(number).filter(|completed| *completed >= 0).map(Offset)
    }

    fn at(&self, number: u64) -> Option<Outcome> {
        self.completed.get(usize::try_from(number).ok()?).copied()
    }

    /// Creates a ledger of records that were acknowledged at these offsets, or failed.
    #[cfg(test)]
    pub(super) fn of(completed: &[Option<i64>]) -> Self {
        let failed = completed.iter().filter(|completed| completed.is_none()).count() as u64;
        let completed: Vec<Outcome> = completed.iter().map(|completed| completed.unwrap_or(FAILED)).collect();
        Self { sent: completed.len() as u64, completed, failed, ..Self::default() }
    }
}

#[cfg(test)]
mod tests {
    use kr_wire::ids::PartitionId;

    use super::*;

    #[test]
    fn silence_includes_the_current_gap() {
        let began = Instant::now();
        let at = |millis| began + Duration::from_millis(millis);
        let ack = |offset| Ok(Ack { partition: PartitionId(0), offset: Some(Offset(offset)) });
        let mut ledger = Ledger::default();
        ledger.complete(ack(0), at(10));
        ledger.complete(ack(1), at(40));
        ledger.complete(ack(2), at(45));
        assert_eq!(ledger.take_silence(at(50)).as_millis(), 30);
        assert_eq!(ledger.take_silence(at(75)).as_millis(), 30);
        ledger.complete(ack(3), at(90));
        assert_eq!(ledger.take_silence(at(91)).as_millis(), 45);
    }

    #[test]
    fn a_failed_record_is_not_acknowledged_and_keeps_its_number() {
        let mut ledger = Ledger::default();
        ledger.complete(Err(Arc::new(Error::Closed("the producer"))), Instant::now());
        ledger.complete(Ok(Ack { partition: PartitionId(0), offset: None }), Instant::now());
        assert!(!ledger.is_acknowledged(0));
        assert!(ledger.is_acknowledged(1));
        assert_eq!((ledger.offset(1), ledger.acknowledged(), ledger.failures().0), (None, 1, 1));
    }
}
