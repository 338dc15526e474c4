//! Timers of a shard. Each key has at most one deadline, and setting it again replaces the deadline.
//!
//! Groups and transactions use separate instances.

use std::collections::{BTreeMap, BTreeSet};

use kr_wire::time::Mono;

/// Timers with their deadlines.
#[derive(Debug)]
pub(crate) struct Timers<T> {
    by_deadline: BTreeSet<(Mono, T)>,
    by_timer: BTreeMap<T, Mono>,
    /// Expired timers that wait for their locked group.
    parked: BTreeSet<T>,
}

impl<T> Default for Timers<T> {
    fn default() -> Self {
        Self { by_deadline: BTreeSet::new(), by_timer: BTreeMap::new(), parked: BTreeSet::new() }
    }
}

impl<T: Clone + Ord> Timers<T> {
    /// Returns whether a timer is set and has not expired.
    pub(crate) fn is_set(&self, timer: &T) -> bool {
        self.by_timer.contains_key(timer)
    }

    /// Sets a timer and replaces its previous deadline.
    pub(crate) fn set(&mut self, timer: T, at: Mono) {
        self.parked.remove(&timer);
        if let Some(before) = self.by_timer.insert(timer.clone(), at) {
            self.by_deadline.remove(&(before, timer.clone()));
        }
        self.by_deadline.insert((at, timer));
    }

    /// Sets a timer unless it is already running.
    pub(crate) fn set_if_absent(&mut self, timer: T, at: Mono) {
        if !self.by_timer.contains_key(&timer) && !self.parked.contains(&timer) {
            self.set(timer, at);
        }
    }

    /// Returns the deadline of a timer that is set.
    pub(crate) fn deadline(&self, timer: &T) -> Option<Mono> {
        self.by_timer.get(timer).copied()
    }

    /// Cancels a timer.
    pub(crate) fn cancel(&mut self, timer: &T) {
        self.parked.remove(timer);
        if let Some((timer, at)) = self.by_timer.remove_entry(timer) {
            self.by_deadline.remove(&(at, timer));
        }
    }

    /// Removes and returns the earliest timer that has expired by `now`.
    pub(crate) fn pop_due(&mut self, now: Mono) -> Option<T> {
        if self.next_deadline()? > now {
            return None;
        }
        let (_, timer) = self.by_deadline.pop_first()?;
        self.by_timer.remove(&timer);
        Some(timer)
    }

    /// Keeps an expired timer until [`unpark`](Self::unpark) is called. Setting or cancelling the timer removes it.
    pub(crate) fn park(&mut self, timer: T) {
        self.parked.insert(timer);
    }

    /// Removes a parked timer. Returns `false` if it was set again or cancelled in the meantime.
    pub(crate) fn unpark(&mut self, timer: &T) -> bool {
        self.parked.remove(timer)
    }

    /// Returns the earliest deadline.
    pub(crate) fn next_deadline(&self) -> Option<Mono> {
        self.by_deadline.first().map(|(at, _)| *at)
    }

    /// Cancels all timers.
    pub(crate) fn clear(&mut self) {
        self.by_deadline.clear();
        self.by_timer.clear();
        self.parked.clear();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::group::timer::Timer;

    #[test]
    fn a_timer_set_again_fires_once_at_its_last_deadline() {
        let mut timers = Timers::default();
        timers.set(Timer::Expiry, Mono(5));
        timers.set(Timer::Expiry, Mono(9));
        assert_eq!(timers.pop_due(Mono(8)), None);
        assert_eq!(timers.next_deadline(), Some(Mono(9)));
        assert_eq!(timers.pop_due(Mono(9)), Some(Timer::Expiry));
        assert_eq!(timers.next_deadline(), None);
    }

    #[test]
    fn a_cancelled_timer_does_not_fire() {
        let mut timers = Timers::default();
        timers.set(Timer::Join("g".into()), Mono(1));
        timers.cancel(&Timer::Join("g".into()));
        assert_eq!(timers.pop_due(Mono(10)), None);
    }
}
