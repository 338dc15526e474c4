//! Short time series of a number, with its rate of change.

use std::collections::VecDeque;

use serde::{Deserialize, Serialize};

use crate::snapshot::Time;

/// Number of samples to keep per series.
const KEPT: usize = 60;
/// Number of newest samples that determine the rate.
const RATE_OVER: usize = 10;

/// Samples of a number with increasing times, oldest first.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Samples {
    /// Times and values.
    pub points: VecDeque<(Time, i64)>,
}

impl Samples {
    /// Adds a sample. It is ignored if it is not newer than the last one.
    pub fn push(&mut self, at: Time, value: i64) {
        if self.points.back().is_some_and(|(last, _)| *last >= at) {
            return;
        }
        self.points.push_back((at, value));
        if self.points.len() > KEPT {
            self.points.pop_front();
        }
    }

    /// Returns the change per second over the newest samples, or `None` with fewer than two.
    pub fn rate(&self) -> Option<f64> {
        let newest = self.points.back()?;
        let oldest = self.points.get(self.points.len().saturating_sub(RATE_OVER))?;
        let millis = newest.0.since(oldest.0).as_millis();
        (millis > 0).then(|| newest.1.saturating_sub(oldest.1) as f64 * 1000.0 / millis as f64)
    }

    /// Returns the samples that determine the rate, oldest first.
    pub fn newest(&self) -> impl Iterator<Item = (Time, i64)> + '_ {
        self.points.range(self.points.len().saturating_sub(RATE_OVER)..).copied()
    }

    /// Returns the newest value.
    pub fn last(&self) -> Option<i64> {
        self.points.back().map(|(_, value)| *value)
    }

    /// Returns the time at which a value was reached, interpolated between samples. `None` if it is outside the
    /// samples.
    pub fn when(&self, value: i64) -> Option<Time> {
        let after = self.points.iter().position(|(_, at)| *at >= value)?;
        let (time, reached) = self.points[after];
        let Some((before, from)) = after.checked_sub(1).map(|index| self.points[index]) else {
            return (reached == value).then_some(time);
        };
        let share = value.saturating_sub(from) as f64 / reached.saturating_sub(from).max(1) as f64;
        Some(Time(before.0.saturating_add((time.0.saturating_sub(before.0) as f64 * share) as i64)))
    }

    /// Returns the values, oldest first.
    pub fn values(&self) -> impl DoubleEndedIterator<Item = i64> + '_ {
        self.points.iter().map(|(_, value)| *value)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rate_needs_two_samples() {
        let mut samples = Samples::default();
        assert_eq!(samples.rate(), None);
        samples.push(Time(1_000), 100);
        assert_eq!(samples.rate(), None);
        samples.push(Time(3_000), 120);
        assert_eq!(samples.rate(), Some(10.0));
    }

    #[test]
    fn outdated_sample_is_ignored() {
        let mut samples = Samples::default();
        samples.push(Time(2_000), 5);
        samples.push(Time(2_000), 9);
        samples.push(Time(1_000), 9);
        assert_eq!(samples.values().collect::<Vec<_>>(), [5]);
    }

    #[test]
    fn time_of_a_value_is_interpolated_between_samples() {
        let mut samples = Samples::default();
        samples.push(Time(1_000), 0);
        samples.push(Time(2_000), 100);
        assert_eq!(samples.when(25), Some(Time(1_250)));
        assert_eq!(samples.when(101), None);
    }
}
