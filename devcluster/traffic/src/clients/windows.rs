//! Counters over sliding windows of time, each with a fixed maximum size.

use std::collections::VecDeque;
use std::time::Duration;

use kr_wire::time::{Mono, Now};

/// Maximum number of events that a [`Burst`] remembers.
const BURST_MAX_EVENTS: usize = 1000;
/// Number of seconds that [`Rates`] covers.
const RATE_SECONDS: u64 = 10;
const MICROS_PER_SECOND: u64 = 1_000_000;

/// Number of events within a time, from which they count as a mistake.
#[derive(Clone, Copy, Debug)]
pub(super) struct Threshold {
    pub(super) count: usize,
    pub(super) within: Duration,
}

/// Events that have reached their threshold.
#[derive(Clone, Copy, Debug)]
pub(super) struct Peak {
    pub(super) count: usize,
    /// Time from the first to the last of these events.
    pub(super) span: Duration,
    /// Last time at which the threshold was reached.
    pub(super) last: Now,
}

/// Recent events of one kind.
#[derive(Debug, Default)]
pub(super) struct Burst {
    times: VecDeque<Mono>,
    peak: Option<Peak>,
}

impl Burst {
    /// Adds an event. Returns the largest burst so far if the recent events reach the threshold.
    pub(super) fn add(&mut self, now: Now, threshold: Threshold) -> Option<Peak> {
        self.times.insert(self.times.partition_point(|time| *time <= now.mono), now.mono);
        let newest = *self.times.back()?;
        while self.times.len() > BURST_MAX_EVENTS || newest - *self.times.front()? > threshold.within {
            self.times.pop_front();
        }
        if self.times.len() < threshold.count {
            return None;
        }
        let current = Peak { count: self.times.len(), span: newest - *self.times.front()?, last: now };
        let largest = self.peak.filter(|peak| peak.count > current.count).unwrap_or(current);
        self.peak = Some(Peak { last: now, ..largest });
        self.peak
    }

    /// Adds the events of another burst, as seen at `now`.
    pub(super) fn absorb(&mut self, other: &Self, now: Now, threshold: Threshold) {
        for mono in &other.times {
            self.add(Now { mono: *mono, ..now }, threshold);
        }
    }

    /// Returns the number of events in the time before `now`.
    pub(super) fn count_within(&self, within: Duration, now: Mono) -> usize {
        self.times.iter().filter(|time| now - **time <= within).count()
    }

    pub(super) fn peak(&self) -> Option<Peak> {
        self.peak
    }
}

/// Amounts that a client has transferred.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Amounts {
    pub(super) requests: u64,
    pub(super) records: u64,
    pub(super) bytes_in: u64,
    pub(super) bytes_out: u64,
}

impl Amounts {
    fn add(&mut self, other: Self) {
        self.requests += other.requests;
        self.records += other.records;
        self.bytes_in += other.bytes_in;
        self.bytes_out += other.bytes_out;
    }
}

/// Amounts of the last seconds, each with the number of its second. Seconds without traffic take no memory.
#[derive(Debug, Default)]
pub(super) struct Rates(Vec<(u64, Amounts)>);

impl Rates {
    pub(super) fn add(&mut self, at: Mono, amounts: Amounts) {
        let second = at.0 / MICROS_PER_SECOND;
        let Some(slot) = self.0.iter_mut().find(|slot| slot.0 % RATE_SECONDS == second % RATE_SECONDS) else {
            self.0.reserve_exact(1);
            return self.0.push((second, amounts));
        };
        if slot.0 < second {
            *slot = (second, Amounts::default());
        }
        if slot.0 == second {
            slot.1.add(amounts);
        }
    }

    pub(super) fn absorb(&mut self, other: &Self) {
        for (second, amounts) in other.0.iter().copied() {
            self.add(Mono(second * MICROS_PER_SECOND), amounts);
        }
    }

    /// Returns the amounts of the last seconds between `first` and `end`, and the number of seconds, at least 1.
    pub(super) fn sum(&self, first: Mono, end: Mono) -> (Amounts, f64) {
        let oldest = (end.0 / MICROS_PER_SECOND + 1).saturating_sub(RATE_SECONDS);
        let mut sum = Amounts::default();
        self.0.iter().filter(|(second, _)| *second >= oldest).for_each(|(_, amounts)| sum.add(*amounts));
        (sum, (end - first.max(Mono(oldest * MICROS_PER_SECOND))).as_secs_f64().max(1.0))
    }
}
