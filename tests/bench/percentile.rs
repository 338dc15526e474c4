//! Percentiles of measured values.

use std::time::Duration;

/// Returns the smallest value that is at least as large as this share of all values. `None` if there are no values.
pub fn percentile<T: Copy>(sorted: &[T], share: f64) -> Option<T> {
    let rank = (sorted.len() as f64 * share).ceil() as usize;
    sorted.get(rank.saturating_sub(1)).copied()
}

/// Sorts the times and returns their median, or zero if there are none.
pub fn median(times: &mut [Duration]) -> Duration {
    times.sort_unstable();
    percentile(times, 0.5).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn percentile_is_the_value_of_the_nearest_rank() {
        let values: Vec<u32> = (1..=200).collect();
        let found = [0.0, 0.5, 0.99, 0.999, 1.0].map(|share| percentile(&values, share));
        assert_eq!(found, [1, 100, 198, 200, 200].map(Some));
        assert_eq!(percentile::<u32>(&[], 0.5), None);
    }
}
