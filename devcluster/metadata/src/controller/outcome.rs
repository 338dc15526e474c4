//! Context of a request to the controller, and its result.

use kr_wire::error_code::ErrorCode;
use kr_wire::ids::Offset;
use kr_wire::message::StrBytes;
use kr_wire::metadata_records::MetadataRecord;
use kr_wire::time::Now;

use crate::refusal::Refusal;

/// Context of a request.
#[derive(Clone, Copy, Debug, Default)]
pub struct Call {
    /// API version of the request and its response.
    pub version: i16,
    /// Current time.
    pub now: Now,
    /// Offset in the metadata log that the first record of the result will get.
    pub next_offset: Offset,
    /// Partitions that the request may create or delete.
    pub budget: MutationBudget,
}

/// Number of partitions that a client's quota still allows (KIP-599), or `None` without a limit. The last topic may
/// exceed it, which makes it negative.
#[derive(Clone, Copy, Debug, Default)]
pub struct MutationBudget(pub Option<i64>);

impl MutationBudget {
    /// Deducts the partitions of a topic, unless the budget is already exceeded.
    pub(super) fn spend(&mut self, partitions: usize) -> Result<(), Refusal> {
        match &mut self.0 {
            Some(..0) => {
                let message = "the client has exceeded its controller_mutation_rate";
                return Err(Refusal::new(ErrorCode::THROTTLING_QUOTA_EXCEEDED, message));
            }
            Some(left) => *left -= partitions as i64,
            None => {}
        }
        Ok(())
    }
}

/// Records to append, and the response to send after they are committed.
///
/// The caller must append the records and replay them. Without records, the response waits for all records that were
/// appended before.
#[derive(Clone, Debug, Default, PartialEq)]
#[must_use]
pub struct Outcome<R> {
    /// Records to append, in order.
    pub records: Vec<MetadataRecord>,
    /// Response to send.
    pub response: R,
    /// True if all records must be in one batch.
    pub atomic: bool,
}

impl<R> Outcome<R> {
    /// Creates a result whose records may be written in several batches.
    pub(super) fn split(records: Vec<MetadataRecord>, response: R) -> Self {
        Self { records, response, atomic: false }
    }

    /// Creates a result whose records must be in one batch.
    pub(super) fn atomic(records: Vec<MetadataRecord>, response: R) -> Self {
        Self { records, response, atomic: true }
    }

    /// Creates a result without records.
    pub(super) fn unchanged(response: R) -> Self {
        Self { records: Vec::new(), response, atomic: false }
    }
}

/// Maximum number of records in a batch, and in the result of a client's request (Kafka: `MAX_RECORDS_PER_USER_OP`).
pub const MAX_RECORDS: usize = 10_000;

impl Refusal {
    /// Refuses a request with more than [`MAX_RECORDS`] records.
    pub(super) fn too_many_records() -> Self {
        let message = format!("the request would write more than {MAX_RECORDS} records");
        Self::new(ErrorCode::POLICY_VIOLATION, message)
    }
}

/// Adds the records of a change to those of the request if it succeeded. Returns the error code and message for the
/// result of the change.
pub(super) fn collect(
    records: &mut Vec<MetadataRecord>,
    change: Result<impl IntoIterator<Item = MetadataRecord>, Refusal>,
) -> (i16, Option<StrBytes>) {
    match change {
        Ok(changed) => {
            records.extend(changed);
            (ErrorCode::NONE.0, None)
        }
        Err(refusal) => (refusal.code.0, refusal.text()),
    }
}

/// Converts a string for a response.
pub(crate) fn text(value: &str) -> StrBytes {
    StrBytes::from(value.to_owned())
}
