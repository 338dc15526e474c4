//! Formats times, durations and numbers as the screen, alarms and explanations show them.

pub mod line;
pub mod words;

use jiff::Timestamp;
use jiff::tz::TimeZone;
pub use kr_text::duration::{show_duration as span, show_seconds as seconds};
pub use kr_text::size::human_bytes as bytes;

use crate::event::EventTime;
use crate::snapshot::Time;

/// Time zone of displayed times.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Zone(pub TimeZone);

impl Default for Zone {
    fn default() -> Self {
        Self(TimeZone::UTC)
    }
}

impl Zone {
    /// Formats the time of day as `12:04:20`.
    pub fn clock(&self, time: Time) -> String {
        self.format(time, "%H:%M:%S")
    }

    /// Formats the time as `12:04:20` today, and as `Nov 19 12:04` on other days.
    pub fn moment(&self, time: Time, now: Time) -> String {
        self.format(time, if self.is_one_day(time, now) { "%H:%M:%S" } else { "%b %d %H:%M" })
    }

    /// Formats the time as `12:04:20.004` today, and as `2026-11-19 12:04:20.004` on other days.
    pub fn exact(&self, time: Time, now: Time) -> String {
        self.format(time, if self.is_one_day(time, now) { "%H:%M:%S%.3f" } else { "%F %H:%M:%S%.3f" })
    }

    fn is_one_day(&self, one: Time, other: Time) -> bool {
        self.format(one, "%F") == self.format(other, "%F")
    }

    /// Formats date and time as `2026-11-21 12:04:20`.
    pub fn full(&self, time: Time) -> String {
        self.format(time, "%F %H:%M:%S")
    }

    /// Formats the time as `2026-11-21 12:04:20+01:00`, for output that leaves the screen.
    pub fn with_offset(&self, time: Time) -> String {
        kr_text::time::show_time(time.0, &self.0)
    }

    /// Formats an exact time as `12:04:20.004`, and one between two polls as `12:04:18-12:04:20`.
    pub fn when(&self, when: EventTime) -> String {
        match when {
            EventTime::At(time) => self.format(time, "%H:%M:%S%.3f"),
            EventTime::Between(from, to) if from.0 <= 0 => format!("before {}", self.clock(to)),
            EventTime::Between(from, to) if from.0 / 1_000 == to.0 / 1_000 => self.clock(to),
            EventTime::Between(from, to) => format!("{}-{}", self.clock(from), self.clock(to)),
        }
    }

    fn format(&self, time: Time, form: &str) -> String {
        match Timestamp::from_millisecond(time.0) {
            Ok(stamp) => stamp.to_zoned_datetime(self.0.clone()).strftime(form).to_string(),
            Err(_) => "?".to_owned(),
        }
    }
}

/// Formats a number with thousands separators.
pub fn count(number: i64) -> String {
    let digits = number.unsigned_abs().to_string();
    if (0..1_000).contains(&number) {
        return digits;
    }
    let mut text = String::with_capacity(digits.len() + digits.len() / 3 + 1);
    if number < 0 {
        text.push('-');
    }
    for (index, digit) in digits.chars().enumerate() {
        if index > 0 && (digits.len() - index).is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    text
}

/// Formats a number with its noun: `1 partition`, `1,204 partitions`.
pub fn counted(number: i64, noun: &str) -> String {
    format!("{} {noun}{}", count(number), if number == 1 { "" } else { "s" })
}

/// Formats a number per second: `0`, `0.3`, `12`, `1,204`.
pub fn per_second(rate: f64) -> String {
    if rate > 0.0 && rate < 9.95 { format!("{:.1}", rate.max(0.1)) } else { count(rate.round() as i64) }
}

/// Formats a rate with its sign: `+2.0`, `+1,204`, `-3.1`.
pub fn rate(rate: f64) -> String {
    if rate.abs() >= 100.0 {
        let text = count(rate.round() as i64);
        return if rate > 0.0 { format!("+{text}") } else { text };
    }
    format!("{rate:+.1}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_have_commas_and_units() {
        assert_eq!(count(0), "0");
        assert_eq!(count(-1_234_567), "-1,234,567");
        assert_eq!((counted(1, "row").as_str(), counted(1_200, "row").as_str()), ("1 row", "1,200 rows"));
        assert_eq!(rate(1_204.4), "+1,204");
        assert_eq!(rate(-2.04), "-2.0");
    }

    #[test]
    fn interval_shows_both_of_its_ends() {
        let zone = Zone::default();
        let (from, to) = (Time(1_000), Time(3_100));
        assert_eq!(zone.when(EventTime::At(to)), "00:00:03.100");
        assert_eq!(zone.when(EventTime::Between(from, to)), "00:00:01-00:00:03");
        assert_eq!(zone.when(EventTime::Between(Time(3_000), to)), "00:00:03");
        assert_eq!(zone.when(EventTime::Between(Time(0), to)), "before 00:00:03");
        assert_eq!(zone.exact(to, from), "00:00:03.100");
        assert_eq!(zone.exact(to, Time(86_400_000)), "1970-01-01 00:00:03.100");
    }
}
