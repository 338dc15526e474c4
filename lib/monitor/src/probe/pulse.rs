//! Measures pauses in a steady sequence of events, and counts the events per second. Pure.

use std::collections::VecDeque;
use std::time::Duration;

use crate::lab::report::Pause;
use crate::snapshot::Time;

/// Minimum length of a reported pause. The probe sends records much more often.
const MIN_PAUSE: Duration = Duration::from_millis(300);
/// Maximum number of stored pauses.
const KEPT: usize = 50;
/// Number of seconds with individual counts.
const SECONDS: usize = 60;

/// Sequence of acknowledgements or read records.
#[derive(Clone, Debug, Default)]
pub struct ActivityTimeline {
    last: Option<Time>,
    pauses: VecDeque<Pause>,
    longest: Option<Pause>,
    /// Counts per second, newest last.
    seconds: VecDeque<(i64, u32)>,
}

impl ActivityTimeline {
    /// Records an event.
    pub fn beat(&mut self, at: Time) {
        if let Some(last) = self.last {
            let pause = Pause { since: last, span: at.since(last), is_open: false };
            self.longest = self.longest.filter(|longest| longest.span >= pause.span).or(Some(pause));
            if pause.span >= MIN_PAUSE {
                self.pauses.push_back(pause);
                if self.pauses.len() > KEPT {
                    self.pauses.pop_front();
                }
            }
        }
        self.last = self.last.max(Some(at));
        let second = at.0 / 1_000;
        match self.seconds.back_mut() {
            Some((last, count)) if *last >= second => *count += 1,
            _ => self.seconds.push_back((second, 1)),
        }
        while self.seconds.front().is_some_and(|(first, _)| *first + (SECONDS as i64) < second) {
            self.seconds.pop_front();
        }
    }

    /// Returns the time of the last event.
    pub fn last(&self) -> Option<Time> {
        self.last
    }

    /// Returns the current pause if it is long enough to report.
    fn open(&self, now: Time) -> Option<Pause> {
        let since = self.last?;
        let span = now.since(since);
        (span >= MIN_PAUSE).then_some(Pause { since, span, is_open: true })
    }

    /// Returns the longest pause so far, including the current one.
    pub fn longest(&self, now: Time) -> Option<Pause> {
        self.longest.into_iter().chain(self.open(now)).max_by_key(|pause| pause.span)
    }

    /// Returns the reported pauses, oldest first.
    pub fn pauses(&self, now: Time) -> Vec<Pause> {
        self.pauses.iter().copied().chain(self.open(now)).collect()
    }

    /// Returns the counts per second before `now`, newest last.
    pub fn per_second(&self, now: Time) -> Vec<u32> {
        let end = now.0 / 1_000;
        let count =
            |second: i64| self.seconds.iter().find(|(at, _)| *at == second).map_or(0, |(_, count)| *count);
        let began = self.seconds.front().map_or(end, |(first, _)| *first).max(end - SECONDS as i64);
        (began..end).map(count).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pauses_include_the_current_one() {
        let mut pulse = ActivityTimeline::default();
        for at in [0, 10, 20, 1_520, 1_530] {
            pulse.beat(Time(at));
        }
        let first = Pause { since: Time(20), span: Duration::from_millis(1_500), is_open: false };
        assert_eq!(pulse.pauses(Time(1_600)), [first]);
        assert_eq!(pulse.longest(Time(1_600)), Some(first));
        let open = Pause { since: Time(1_530), span: Duration::from_millis(2_470), is_open: true };
        assert_eq!(pulse.pauses(Time(4_000)), [first, open]);
        assert_eq!(pulse.longest(Time(4_000)), Some(open));
    }

    #[test]
    fn seconds_without_events_have_count_zero() {
        let mut pulse = ActivityTimeline::default();
        for at in [1_000, 1_900, 4_100] {
            pulse.beat(Time(at));
        }
        assert_eq!(pulse.per_second(Time(5_000)), [2, 0, 0, 1]);
    }
}
