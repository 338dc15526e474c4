//! Token bucket that holds the usage of one client, or of one kind of traffic, to a rate.
//!
//! Kafka uses such a bucket for controller mutations. For other quotas it averages samples, which gives the same rate
//! in the long run, but in bursts.

use std::time::Duration;

use kr_wire::time::Mono;

use crate::config::window::Window;

/// Rate of a meter, with the amounts that may be used at once.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Rate {
    per_second: f64,
    /// Balance of a new meter.
    first_balance: f64,
    /// Maximum balance, which a client reaches by staying below the rate.
    max_balance: f64,
}

impl Rate {
    /// Returns a rate that allows one sample at first, so that it also holds for a short run.
    pub(crate) fn steady(per_second: f64, window: Window) -> Self {
        let first_balance = per_second * window.sample_seconds;
        Self { per_second, first_balance, max_balance: first_balance * window.samples }
    }

    /// Returns a rate that allows the whole window at first (KIP-599).
    pub(crate) fn with_burst(per_second: f64, window: Window) -> Self {
        let steady = Self::steady(per_second, window);
        Self { first_balance: steady.max_balance, ..steady }
    }

    /// Returns the time to earn an amount, rounded up to the milliseconds of the protocol.
    fn time_for(self, amount: f64) -> Duration {
        let millis = (amount / self.per_second * 1000.0).ceil();
        Duration::from_millis(millis.clamp(0.0, f64::from(i32::MAX)) as u64)
    }
}

/// Amount that may still be used. It grows at the rate, and is negative while the quota is exceeded.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Meter {
    rate: Rate,
    balance: f64,
    updated: Mono,
}

impl Meter {
    pub(crate) fn new(rate: Rate, now: Mono) -> Self {
        Self { rate, balance: rate.first_balance, updated: now }
    }

    /// Adds what was earned since the last call. Savings from another rate are not kept.
    pub(crate) fn advance(&mut self, rate: Rate, now: Mono) {
        let earned = self.rate.per_second * self.idle_time(now).as_secs_f64();
        let most = if rate == self.rate { rate.max_balance } else { rate.first_balance };
        *self = Self { rate, balance: (self.balance + earned).min(most), updated: now };
    }

    pub(crate) fn balance(&self) -> f64 {
        self.balance
    }

    /// Returns the time since the last call of [`Meter::advance`].
    pub(crate) fn idle_time(&self, now: Mono) -> Duration {
        now - self.updated
    }

    /// Returns the time until the quota is no longer exceeded.
    pub(crate) fn throttle_time(&self) -> Duration {
        self.rate.time_for(-self.balance)
    }

    /// Returns the amount that is available now, or else after one sample.
    pub(crate) fn portion(&self) -> f64 {
        self.balance.max(self.rate.first_balance)
    }

    /// Records an amount that has been used, even if it exceeds the quota.
    pub(crate) fn record(&mut self, amount: f64) {
        self.balance -= amount;
    }

    /// Records an amount if it is available. An amount above the maximum balance needs a full meter.
    ///
    /// # Errors
    /// Returns the time after which the amount is available.
    pub(crate) fn try_record(&mut self, amount: f64) -> Result<(), Duration> {
        let missing = amount.min(self.rate.max_balance) - self.balance;
        if missing > 0.0 {
            return Err(self.rate.time_for(missing));
        }
        self.record(amount);
        Ok(())
    }

    /// Forgets the excess that is older than the window.
    pub(crate) fn limit_debt(&mut self) {
        self.balance = self.balance.max(-self.rate.max_balance);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const WINDOW: Window = Window { samples: 11.0, sample_seconds: 1.0 };

    fn at(seconds: u64) -> Mono {
        Mono(0) + Duration::from_secs(seconds)
    }

    #[test]
    fn excess_is_repaid_at_the_rate() {
        let rate = Rate::steady(100.0, WINDOW);
        let mut meter = Meter::new(rate, at(0));
        meter.record(100.0);
        assert_eq!(meter.throttle_time(), Duration::ZERO);
        meter.record(250.0);
        assert_eq!(meter.throttle_time(), Duration::from_millis(2500));
        meter.advance(rate, at(2));
        assert_eq!(meter.throttle_time(), Duration::from_millis(500));
    }

    #[test]
    fn savings_end_at_the_window_and_with_a_new_rate() {
        let rate = Rate::steady(100.0, WINDOW);
        let mut meter = Meter::new(rate, at(0));
        meter.advance(rate, at(60));
        assert_eq!(meter.balance(), 1100.0);
        meter.advance(Rate::steady(50.0, WINDOW), at(60));
        assert_eq!(meter.balance(), 50.0);
    }

    #[test]
    fn amount_above_the_window_passes_when_the_meter_is_full() {
        let rate = Rate::steady(100.0, WINDOW);
        let mut meter = Meter::new(rate, at(0));
        assert_eq!(meter.try_record(2000.0), Err(Duration::from_secs(10)));
        meter.advance(rate, at(10));
        assert_eq!(meter.try_record(2000.0), Ok(()));
        assert_eq!(meter.throttle_time(), Duration::from_secs(9));
    }
}
