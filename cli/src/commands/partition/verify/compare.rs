//! Compares the copies of a log by the offsets, CRC and size of each batch. Pure.
//!
//! The CRC covers everything except base offset and leader epoch. Batches with the same CRC and offsets therefore
//! contain the same data.

use std::collections::BTreeMap;

use kr_wire::batch::{Batch, BatchError, Batches};
use kr_wire::ids::Offset;

use crate::commands::prelude::*;

/// Record batch; null stands for a missing batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct BatchRow {
    pub base_offset: i64,
    pub last_offset: i64,
    pub crc: u32,
    pub bytes: usize,
}

/// Returns the properties of the batches that end at `from` or later and start below `below`. An incomplete batch at
/// the end is ignored.
///
/// Returns an error for an invalid batch or a wrong CRC.
pub fn summarize_batches(bytes: &[u8], from: Offset, below: Offset) -> Result<Vec<BatchRow>, BatchError> {
    let mut marks = Vec::new();
    for batch in Batches::of_any_format(bytes) {
        let batch: Batch<'_> = batch?;
        let header = batch.header;
        let last = header.last_offset();
        if last >= below {
            break;
        }
        batch.verify_crc()?;
        if last >= from {
            marks.push(BatchRow {
                base_offset: header.base_offset.0,
                last_offset: last.0,
                crc: header.crc,
                bytes: batch.bytes().len(),
            });
        }
    }
    Ok(marks)
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct BatchDifferenceRow {
    pub broker: i32,
    pub offset: i64,
    pub leader: Option<BatchRow>,
    pub replica: Option<BatchRow>,
}

/// Result of comparing a range of the log.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ComparisonResult {
    /// Offset at which the comparison continues. `None` if a copy has no further batches.
    pub next: Option<Offset>,
    /// Number of compared batches.
    pub batches: u64,
    /// Size of the compared batches in bytes.
    pub bytes: u64,
    /// First difference of each copy.
    pub differences: Vec<BatchDifferenceRow>,
}

/// Compares copies with the leader's log, up to the end of the shortest one. Reports the first difference of each copy.
pub fn compare(leader: &[BatchRow], copies: &BTreeMap<i32, Vec<BatchRow>>) -> ComparisonResult {
    let logs = [leader].into_iter().chain(copies.values().map(Vec::as_slice));
    let last_offsets = logs.map(|batches| batches.last().map(|batch| batch.last_offset));
    // An empty log yields `None`, which is the minimum. Nothing can be compared then.
    let Some(last_common) = last_offsets.min().flatten() else {
        return ComparisonResult::default();
    };

    let common_part = |batches: &[BatchRow]| {
        batches.iter().filter(|batch| batch.base_offset <= last_common).copied().collect::<Vec<_>>()
    };
    // A batch beyond the common end may be missing in some copies.
    let reaches_past = |batch: Option<&BatchRow>| batch.is_some_and(|batch| batch.last_offset > last_common);
    let differs = |one: Option<&BatchRow>, other: Option<&BatchRow>| {
        one != other && !reaches_past(one) && !reaches_past(other)
    };

    let expected = common_part(leader);
    let mut compared = ComparisonResult::default();
    for (broker, batches) in copies {
        let copy = common_part(batches);
        let longer = expected.len().max(copy.len());
        let first_difference = (0..longer).find(|at| differs(expected.get(*at), copy.get(*at)));
        if let Some(at) = first_difference {
            let leader = expected.get(at).copied();
            let replica = copy.get(at).copied();
            let offset =
                leader.iter().chain(&replica).map(|batch| batch.base_offset).min().unwrap_or(last_common);
            compared.differences.push(BatchDifferenceRow { broker: *broker, offset, leader, replica });
        }
    }

    let fully_compared = expected.iter().filter(|batch| batch.last_offset <= last_common);
    compared.batches = fully_compared.clone().count() as u64;
    compared.bytes = fully_compared.map(|batch| batch.bytes as u64).sum();
    compared.next = Some(Offset(last_common + 1));
    compared
}

#[cfg(test)]
mod tests {
    use kr_wire::batch::BatchBuilder;

    use super::*;

    fn mark(base: i64, last: i64, crc: u32) -> BatchRow {
        BatchRow { base_offset: base, last_offset: last, crc, bytes: 100 }
    }

    fn batch(base: i64, value: &str) -> Vec<u8> {
        let mut builder = BatchBuilder::new(Offset(base));
        builder.push(0, None, Some(value.as_bytes()), &[]);
        builder.build().to_vec()
    }

    #[test]
    fn equal_logs_have_no_difference() {
        let log = vec![mark(0, 4, 1), mark(5, 5, 2)];
        let compared = compare(&log, &BTreeMap::from([(2, log.clone()), (3, log.clone())]));
        assert_eq!((compared.next, compared.batches, compared.bytes), (Some(Offset(6)), 2, 200));
        assert_eq!(compared.differences, []);
    }

    #[test]
    fn shorter_copy_is_compared_up_to_its_end() {
        let log = vec![mark(0, 4, 1), mark(5, 5, 2)];
        let compared = compare(&log, &BTreeMap::from([(2, vec![mark(0, 4, 1)])]));
        assert_eq!((compared.next, compared.batches), (Some(Offset(5)), 1));
        assert_eq!(compared.differences, []);
        assert_eq!(compare(&log, &BTreeMap::from([(2, Vec::new())])).next, None);
    }

    #[test]
    fn checksums_missing_batches_and_offsets_are_compared() {
        let log = vec![mark(0, 4, 1), mark(5, 5, 2), mark(6, 9, 3)];
        for copy in [
            vec![mark(0, 4, 1), mark(5, 5, 7), mark(6, 9, 3)],
            vec![mark(0, 4, 1), mark(6, 9, 3)],
            vec![mark(0, 4, 1), mark(5, 6, 2), mark(7, 9, 3)],
        ] {
            let compared = compare(&log, &BTreeMap::from([(2, copy)]));
            assert_eq!(compared.differences.len(), 1);
            assert_eq!((compared.differences[0].broker, compared.differences[0].offset), (2, 5));
        }
    }

    #[test]
    fn only_complete_batches_in_the_range_are_read() {
        let log = [batch(0, "a"), batch(1, "b"), batch(2, "c")].concat();
        let all = summarize_batches(&log, Offset(1), Offset(9)).unwrap();
        assert_eq!(all.iter().map(|mark| mark.base_offset).collect::<Vec<_>>(), [1, 2]);
        assert_eq!(summarize_batches(&log, Offset(0), Offset(1)).unwrap().len(), 1);
        assert_eq!(summarize_batches(&log[..log.len() - 1], Offset(0), Offset(9)).unwrap().len(), 2);
        assert_ne!(
            summarize_batches(&batch(0, "a"), Offset(0), Offset(9)),
            summarize_batches(&batch(0, "b"), Offset(0), Offset(9))
        );
        let mut spoilt = log.clone();
        let end = spoilt.len() - 1;
        spoilt[end] ^= 1;
        assert!(summarize_batches(&spoilt, Offset(0), Offset(9)).is_err());
    }
}
