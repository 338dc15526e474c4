//! Rate limit for the log of a node, separate for each code location that logs.
//!
//! A location may log [`BURST`] lines at once and one more line every [`REFILL`]. Suppressed lines are counted, and the
//! next line that is written contains their number. Lines are grouped by code location and not by text: one fault that
//! affects a thousand partitions is still one fault.

use std::collections::BTreeMap;
use std::panic::Location;
use std::time::Duration;

use kr_wire::time::Mono;

use crate::output::Level;

/// Number of lines that a location may log at once.
const BURST: u32 = 20;

/// Time after which a location may log one more line.
const REFILL: Duration = Duration::from_secs(10);

/// Code locations that have logged recently.
#[derive(Debug, Default)]
pub(crate) struct LogLimit {
    locations: BTreeMap<(&'static str, u32), LocationLimit>,
}

#[derive(Debug)]
struct LocationLimit {
    /// Number of lines that the location may log now.
    left: u32,
    /// Time at which it may log one more line.
    refill_at: Mono,
    left_out: u64,
    /// Latest suppressed line.
    last: Option<(Level, String)>,
}

impl LogLimit {
    /// Returns the line if it may be written now. Otherwise suppresses and counts it.
    pub(crate) fn admit(
        &mut self,
        from: &'static Location<'static>,
        level: Level,
        message: String,
        now: Mono,
    ) -> Option<String> {
        let location = self.locations.entry((from.file(), from.line())).or_insert(LocationLimit {
            left: BURST,
            refill_at: now + REFILL,
            left_out: 0,
            last: None,
        });
        if location.left > 0 && location.left_out == 0 {
            location.left -= 1;
            return Some(message);
        }
        location.left_out += 1;
        location.last = Some((level, message));
        None
    }

    /// Returns the time at which suppressed lines must be reported.
    pub(crate) fn next_deadline(&self) -> Option<Mono> {
        self.locations
            .values()
            .filter(|location| location.left_out > 0)
            .map(|location| location.refill_at)
            .min()
    }

    /// Renews the quotas of all locations. Returns lines that report the suppressed ones.
    pub(crate) fn tick(&mut self, now: Mono) -> Vec<(Level, String)> {
        let mut lines = Vec::new();
        for location in self.locations.values_mut().filter(|location| location.refill_at <= now) {
            location.refill_at = now + REFILL;
            match location.last.take() {
                Some((level, message)) if location.left_out == 1 => lines.push((level, message)),
                Some((level, message)) => {
                    lines.push((
                        level,
                        format!("{message} ({} similar lines left out)", location.left_out - 1),
                    ));
                }
                None => location.left = (location.left + 1).min(BURST),
            }
            location.left_out = 0;
        }
        self.locations.retain(|_, location| location.left < BURST);
        lines
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn log(limit: &mut LogLimit, message: &str, seconds: u64) -> Option<String> {
        limit.admit(
            Location::caller(),
            Level::Warn,
            message.to_owned(),
            Mono(0) + Duration::from_secs(seconds),
        )
    }

    #[test]
    fn repeated_lines_are_bounded_and_counted() {
        let mut limit = LogLimit::default();
        let written = (0..5_000).filter(|n| log(&mut limit, &format!("failed {n}"), 0).is_some()).count();
        assert_eq!(written, BURST as usize);
        let due = limit.next_deadline().expect("something was left out");
        assert_eq!(due, Mono(0) + REFILL);
        let told = (Level::Warn, "failed 4999 (4979 similar lines left out)".to_owned());
        assert_eq!(limit.tick(due), [told]);
        assert_eq!(limit.next_deadline(), None);
        // The fault continues, so one line is written per period.
        assert_eq!(log(&mut limit, "failed 5000", 11), None);
        assert_eq!(limit.tick(due + REFILL), [(Level::Warn, "failed 5000".to_owned())]);
    }

    #[test]
    fn each_call_site_has_its_own_limit_until_it_is_idle() {
        let mut limit = LogLimit::default();
        (0..100).for_each(|_| drop(log(&mut limit, "noise", 0)));
        let other = limit.admit(Location::caller(), Level::Info, "news".to_owned(), Mono(0));
        assert_eq!(other.as_deref(), Some("news"));
        for period in 1..=u64::from(BURST) + 1 {
            limit.tick(Mono(0) + REFILL * u32::try_from(period).expect("small"));
        }
        assert!(limit.locations.is_empty());
    }
}
