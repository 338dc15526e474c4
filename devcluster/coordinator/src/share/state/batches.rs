//! Merging of delivery states (Kafka: `PersisterStateBatchCombiner`).

use std::collections::BTreeMap;

use kr_wire::ids::Offset;
use kr_wire::share_records::StateBatch;

/// Priority of a batch. If batches overlap, the highest priority wins.
type Priority = (i16, i8);

/// Merges two lists of batches into one without overlaps, and drops offsets below the start offset.
///
/// If batches overlap, the highest delivery count wins, then the highest delivery state. Adjacent batches with the same
/// state are merged.
pub(super) fn merge(old: &[StateBatch], new: &[StateBatch], start: Option<Offset>) -> Vec<StateBatch> {
    let start = start.unwrap_or(Offset(i64::MIN));
    let batches = old.iter().chain(new).filter(|batch| batch.last_offset >= start);
    let batches = batches.map(|batch| {
        let first_offset = batch.first_offset.max(start);
        StateBatch { first_offset, ..batch.clone() }
    });
    let batches: Vec<StateBatch> = batches.collect();
    if batches.len() < 2 {
        return batches;
    }

    // The offsets at which a batch begins (+1) or has ended (-1). Between two of them, the state is the same.
    let mut boundaries = BTreeMap::<Offset, Vec<(Priority, i32)>>::new();
    for batch in batches.iter().filter(|batch| batch.first_offset <= batch.last_offset) {
        let priority = (batch.delivery_count, batch.delivery_state);
        boundaries.entry(batch.first_offset).or_default().push((priority, 1));
        boundaries.entry(batch.last_offset + 1).or_default().push((priority, -1));
    }

    let mut merged = Vec::new();
    // Number of batches that contain the current offset, by priority.
    let mut open = BTreeMap::<Priority, i32>::new();
    let mut from = start;
    for (offset, changes) in boundaries {
        if let Some((highest, _)) = open.last_key_value() {
            push(&mut merged, from, offset, *highest);
        }
        for (priority, delta) in changes {
            let count = open.entry(priority).or_default();
            *count += delta;
            if *count == 0 {
                open.remove(&priority);
            }
        }
        from = offset;
    }
    merged
}

/// Adds the offsets `first..end`. Extends the last batch if it has the same state.
fn push(
    merged: &mut Vec<StateBatch>,
    first: Offset,
    end: Offset,
    (delivery_count, delivery_state): Priority,
) {
    let last_offset = Offset(end.0 - 1);
    if let Some(before) = merged.last_mut()
        && before.last_offset + 1 == first
        && (before.delivery_count, before.delivery_state) == (delivery_count, delivery_state)
    {
        before.last_offset = last_offset;
        return;
    }
    merged.push(StateBatch { first_offset: first, last_offset, delivery_state, delivery_count });
}

#[cfg(test)]
mod tests {
    use super::*;

    /// First offset, last offset, delivery state, delivery count.
    type Row = (i64, i64, i8, i16);

    fn batches(rows: &[Row]) -> Vec<StateBatch> {
        let batch = |(first, last, delivery_state, delivery_count): &Row| StateBatch {
            first_offset: Offset(*first),
            last_offset: Offset(*last),
            delivery_state: *delivery_state,
            delivery_count: *delivery_count,
        };
        rows.iter().map(batch).collect()
    }

    fn check(old: &[Row], new: &[Row], start: i64, expected: &[Row]) {
        let merged = merge(&batches(old), &batches(new), Offset::from_wire(start));
        assert_eq!(merged, batches(expected), "{old:?} and {new:?} from {start}");
    }

    #[test]
    fn batch_with_more_deliveries_replaces_the_overlap() {
        check(
            &[(100, 120, 0, 1)],
            &[(110, 115, 0, 2)],
            -1,
            &[(100, 109, 0, 1), (110, 115, 0, 2), (116, 120, 0, 1)],
        );
        check(&[(100, 120, 0, 3)], &[(110, 130, 2, 2)], -1, &[(100, 120, 0, 3), (121, 130, 2, 2)]);
        check(&[(100, 109, 0, 1)], &[(100, 109, 2, 1)], -1, &[(100, 109, 2, 1)]);
    }

    #[test]
    fn adjacent_batches_with_the_same_state_are_merged() {
        check(&[(100, 109, 2, 1)], &[(110, 119, 2, 1)], -1, &[(100, 119, 2, 1)]);
        check(&[(100, 109, 2, 1)], &[(111, 119, 2, 1)], -1, &[(100, 109, 2, 1), (111, 119, 2, 1)]);
        check(
            &[(100, 109, 2, 1), (110, 112, 2, 2)],
            &[(105, 108, 2, 1)],
            -1,
            &[(100, 109, 2, 1), (110, 112, 2, 2)],
        );
    }

    #[test]
    fn offsets_before_the_start_are_dropped() {
        check(&[(100, 109, 2, 1)], &[], 110, &[]);
        check(&[(100, 109, 2, 1)], &[], 105, &[(105, 109, 2, 1)]);
        check(&[(100, 109, 2, 1)], &[(120, 125, 0, 1)], 105, &[(105, 109, 2, 1), (120, 125, 0, 1)]);
    }

    /// Compares the result with a naive merge, offset by offset.
    #[test]
    fn merge_matches_a_per_offset_model() {
        let mut seed = 7u64;
        let mut random = |below: u64| {
            seed = seed.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
            i64::try_from((seed >> 33) % below).expect("a small number")
        };
        for _ in 0..500 {
            let rows: Vec<Row> = (0..1 + random(6))
                .map(|_| {
                    let first = random(20);
                    (first, first + random(8), random(3) as i8, 1 + random(3) as i16)
                })
                .collect();
            let start = random(10);
            let merged = merge(&batches(&rows), &[], Some(Offset(start)));
            for offset in 0..30 {
                let of =
                    |batch: &&StateBatch| batch.first_offset.0 <= offset && offset <= batch.last_offset.0;
                let expected = rows
                    .iter()
                    .filter(|(first, last, ..)| offset >= start && *first <= offset && offset <= *last)
                    .map(|(_, _, state, count)| (*count, *state))
                    .max();
                let found: Vec<_> =
                    merged.iter().filter(of).map(|b| (b.delivery_count, b.delivery_state)).collect();
                assert_eq!(found, Vec::from_iter(expected), "offset {offset} of {rows:?} from {start}");
            }
        }
    }
}
