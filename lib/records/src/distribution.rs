//! Percentiles of sizes and latencies, with fixed memory.

use hdrhistogram::Histogram;

/// Number of significant digits. With three, values up to 2,048 are exact, and others are at most 0.1 % too high.
const DIGITS: u8 = 3;

/// Distribution of whole numbers.
#[derive(Clone, Debug)]
pub struct Distribution {
    histogram: Histogram<u64>,
    min: u64,
    max: u64,
    sum: u128,
}

/// Summary of a distribution. A percentile is the smallest value that this share of all values does not exceed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Percentiles {
    /// Smallest value.
    pub min: u64,
    /// Mean, rounded down.
    pub mean: u64,
    /// Median.
    pub p50: u64,
    /// 95th percentile.
    pub p95: u64,
    /// 99th percentile.
    pub p99: u64,
    /// 99.9th percentile.
    pub p999: u64,
    /// Largest value.
    pub max: u64,
}

impl Default for Distribution {
    fn default() -> Self {
        Self {
            histogram: Histogram::new(DIGITS).expect("up to five digits are valid"),
            min: u64::MAX,
            max: 0,
            sum: 0,
        }
    }
}

impl Distribution {
    /// Adds a value a number of times.
    pub fn add(&mut self, value: u64, count: u64) {
        // The histogram grows as needed, and refuses only values above 2^62.
        let _ = self.histogram.record_n(value, count);
        self.min = self.min.min(value);
        self.max = self.max.max(value);
        self.sum += u128::from(value) * u128::from(count);
    }

    /// Returns the number of values.
    pub fn count(&self) -> u64 {
        self.histogram.len()
    }

    /// Returns the sum of the values.
    pub fn sum(&self) -> u64 {
        u64::try_from(self.sum).unwrap_or(u64::MAX)
    }

    /// Returns the summary, or `None` without values.
    pub fn percentiles(&self) -> Option<Percentiles> {
        let at = |quantile| self.histogram.value_at_quantile(quantile).min(self.max);
        Some(Percentiles {
            min: self.min,
            mean: self.sum().checked_div(self.count())?,
            p50: at(0.5),
            p95: at(0.95),
            p99: at(0.99),
            p999: at(0.999),
            max: self.max,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn small_values_and_the_maximum_are_exact() {
        let mut distribution = Distribution::default();
        assert_eq!(distribution.percentiles(), None);

        (1..=999).for_each(|value| distribution.add(value, 1));
        distribution.add(1_000_001, 1);
        let expected =
            Percentiles { min: 1, mean: 1_499, p50: 500, p95: 950, p99: 990, p999: 999, max: 1_000_001 };
        assert_eq!(distribution.percentiles(), Some(expected));
    }
}
