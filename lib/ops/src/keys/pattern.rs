//! Infers the partitioner of a topic's producers from the partitions of its keys. Does no I/O.

use kr_client::produce::partitioner::Partitioner;
use kr_wire::ids::PartitionId;

/// Partitioners that depend on the key. Where several fit, the earlier one is taken.
pub(crate) const KEY_PARTITIONERS: [Partitioner; 3] =
    [Partitioner::Murmur2, Partitioner::Consistent, Partitioner::Fnv1a];

/// Maximum number of times that partitions are taken to have been added. With more, any keys would fit.
const GROWTHS_MAX: usize = 2;

/// Number of misplaced keys that each growth needs as evidence. One key fits by chance in up to half of all cases.
const KEYS_PER_GROWTH_MIN: usize = 10;

/// Smallest earlier number of partitions. With one, any producer that chooses partition 0 would fit.
const EARLIER_COUNT_MIN: i32 = 2;

/// Key of a stored record, with its partition.
pub(crate) type Sample = (Vec<u8>, PartitionId);

/// Partitioner of a topic, and the evidence for it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct KeyPattern {
    /// Partitioner that the context stores, or else the one that fits best.
    pub partitioner: Partitioner,
    /// Agreement of the stored keys with it.
    pub fit: Fit,
}

/// Agreement of stored keys with a partitioner.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Fit {
    /// No key was read.
    #[default]
    NoKeys,
    /// All keys are where it would write them now.
    Exact,
    /// The other keys are where it wrote them when the topic had this number of partitions, or fewer.
    Grown(i32),
    /// Some keys are elsewhere.
    Mixed,
}

impl KeyPattern {
    /// Judges the keys of a topic with `count` partitions. A `stored` partitioner is never replaced.
    pub(crate) fn infer(samples: &[Sample], count: i32, stored: Option<Partitioner>) -> Self {
        if samples.is_empty() {
            return Self { partitioner: stored.unwrap_or_default(), fit: Fit::NoKeys };
        }

        let all: Vec<&Sample> = samples.iter().collect();
        let candidates = stored.as_ref().map_or(&KEY_PARTITIONERS[..], std::slice::from_ref);
        let mut ranked: Vec<(Partitioner, Vec<&Sample>)> = candidates
            .iter()
            .map(|&partitioner| (partitioner, misplaced(&all, partitioner, count)))
            .collect();
        ranked.sort_by_key(|(_, misplaced)| misplaced.len());

        let (best, misplaced_by_best) = (ranked[0].0, ranked[0].1.len());
        if misplaced_by_best == 0 {
            return Self { partitioner: best, fit: Fit::Exact };
        }

        // The fewer growths a partitioner needs to explain the keys, the less likely it fits by chance.
        let grown = ranked.into_iter().filter_map(|(partitioner, misplaced)| {
            Some((partitioner, earlier_counts(misplaced, partitioner, count)?))
        });
        if let Some((partitioner, counts)) = grown.min_by_key(|(_, counts)| counts.len()) {
            return Self { partitioner, fit: Fit::Grown(counts[0]) };
        }

        let fits_most = misplaced_by_best * 2 < samples.len();
        let partitioner = if fits_most { best } else { stored.unwrap_or_default() };
        Self { partitioner, fit: Fit::Mixed }
    }
}

/// Returns true if a partitioner may put the key into its partition, in a topic with `count` partitions.
pub(crate) fn fits((key, partition): &Sample, partitioner: Partitioner, count: i32) -> bool {
    partitioner.by_key(key, count).is_none_or(|expected| expected == *partition)
}

fn misplaced<'a>(samples: &[&'a Sample], partitioner: Partitioner, count: i32) -> Vec<&'a Sample> {
    samples.iter().copied().filter(|sample| !fits(sample, partitioner, count)).collect()
}

/// Returns the earlier numbers of partitions that explain all misplaced keys, or `None` without strong evidence for any.
fn earlier_counts(mut unexplained: Vec<&Sample>, partitioner: Partitioner, count: i32) -> Option<Vec<i32>> {
    let growths_max = GROWTHS_MAX.min(unexplained.len() / KEYS_PER_GROWTH_MIN);
    let mut counts = Vec::new();
    // The key in the highest partition leaves the fewest numbers to try.
    while let Some(&highest) = unexplained.iter().max_by_key(|(_, partition)| *partition) {
        if counts.len() == growths_max {
            return None;
        }

        let smallest = EARLIER_COUNT_MIN.max(highest.1.0 + 1);
        let possible = (smallest..count).filter(|earlier| fits(highest, partitioner, *earlier));
        let (earlier, rest) = possible
            .map(|earlier| (earlier, misplaced(&unexplained, partitioner, earlier)))
            .min_by_key(|(_, rest)| rest.len())?;
        counts.push(earlier);
        unexplained = rest;
    }
    Some(counts)
}

#[cfg(test)]
mod tests {
    use std::ops::Range;

    use super::*;

    fn written(keys: Range<u32>, partitioner: Partitioner, count: i32) -> Vec<Sample> {
        let keys = keys.map(|number| format!("sku-{number}").into_bytes());
        keys.map(|key| (key.clone(), partitioner.by_key(&key, count).unwrap())).collect()
    }

    #[test]
    fn each_partitioner_is_recognised_also_after_partitions_were_added() {
        for partitioner in KEY_PARTITIONERS {
            for count in [3, 6, 7, 50] {
                let pattern = |samples: &[Sample]| KeyPattern::infer(samples, count, None);
                let now = written(0..30, partitioner, count);
                let before = written(30..60, partitioner, count - 1);

                assert_eq!(pattern(&now), KeyPattern { partitioner, fit: Fit::Exact });
                let grown = KeyPattern { partitioner, fit: Fit::Grown(count - 1) };
                assert_eq!(pattern(&before), grown);
                assert_eq!(pattern(&[now, before].concat()), grown);
            }
        }
    }

    #[test]
    fn keys_that_were_placed_by_hand_are_no_sign_of_added_partitions() {
        let regions =
            ["eu", "us", "asia"].into_iter().zip(0..).map(|(key, id)| (key.into(), PartitionId(id)));
        let all_in_first = written(0..100, Partitioner::Murmur2, 1);
        let two_strays =
            [written(0..100, Partitioner::Murmur2, 12), written(100..102, Partitioner::Murmur2, 7)];

        for (samples, count) in [(regions.collect(), 3), (all_in_first, 6), (two_strays.concat(), 12)] {
            assert_eq!(KeyPattern::infer(&samples, count, None).fit, Fit::Mixed, "{count} partitions");
        }
    }

    #[test]
    fn keys_of_two_partitioners_are_mixed() {
        let samples = [written(0..90, Partitioner::Consistent, 6), written(90..120, Partitioner::Murmur2, 6)];
        let pattern = KeyPattern::infer(&samples.concat(), 6, None);
        assert_eq!(pattern, KeyPattern { partitioner: Partitioner::Consistent, fit: Fit::Mixed });
    }

    #[test]
    fn stored_partitioner_wins_and_the_default_needs_no_keys() {
        let stored = KeyPattern::infer(&written(0..30, Partitioner::Murmur2, 6), 6, Some(Partitioner::Fnv1a));
        assert_eq!(stored, KeyPattern { partitioner: Partitioner::Fnv1a, fit: Fit::Mixed });
        assert_eq!(KeyPattern::infer(&[], 6, None), KeyPattern::default());
    }
}
