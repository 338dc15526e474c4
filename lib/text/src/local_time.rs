//! Times on the command line and in the output, in the time zone of the command ([`zone`]).
//!
//! The accepted formats are those of [`time`]. Users can type times the way they are shown.

use jiff::{SignedDuration, Timestamp};

use crate::duration::show_seconds;
use crate::time::{self, TimeError};
use crate::zone;

/// Parses a time and returns it as milliseconds since 1970.
pub fn parse_time(text: &str, now: Timestamp) -> Result<i64, TimeError> {
    time::parse_time(text, now, &zone::current())
}

/// Formats a time with seconds and its offset from UTC: `2026-01-31 12:00:00+01:00`.
pub fn show_time(ms: i64) -> String {
    time::show_time(ms, &zone::current())
}

/// Formats a time with milliseconds: `2026-01-31 12:00:00.123+01:00`.
pub fn show_exact_time(ms: i64) -> String {
    time::show_exact_time(ms, &zone::current())
}

/// Formats a time from a JSON document in RFC 3339, such as `2026-01-31T11:00:00Z`.
pub fn show_rfc3339(text: &str) -> String {
    text.parse::<Timestamp>().map_or_else(|_| text.to_owned(), |at| show_time(at.as_millisecond()))
}

/// Formats the age of a time: `3m ago`. Times in the future are shown as `just now`, because clocks differ.
pub fn show_age(ms: i64, now: Timestamp) -> String {
    let Ok(at) = Timestamp::from_millisecond(ms) else { return show_time(ms) };
    let age = now.duration_since(at);
    if age < SignedDuration::from_secs(2) {
        return "just now".to_owned();
    }
    format!("{} ago", show_seconds(age.unsigned_abs()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_are_parsed_and_shown_in_utc_if_selected() {
        let _utc = zone::choose(true);
        let at = |text| parse_time(text, Timestamp::UNIX_EPOCH);
        assert_eq!(at("2023-11-14T22:13:20"), Ok(1_700_000_000_000));
        assert_eq!(at("2023-11-14"), Ok(1_699_920_000_000));
        assert_eq!(at("2023-11-14T22:13:20+01:00"), Ok(1_699_996_400_000));
        assert_eq!(show_time(1_700_000_000_000), "2023-11-14 22:13:20+00:00");
        assert_eq!(show_rfc3339("2023-11-14T22:13:20.123Z"), "2023-11-14 22:13:20+00:00");
    }

    #[test]
    fn shown_age_can_be_parsed() {
        let now = Timestamp::from_second(1_000_000).unwrap();
        for (ms, text) in [
            (1_000_000_000, "just now"),
            (2_000_000_000, "just now"),
            (999_935_000, "1m05s ago"),
            (999_040_000, "16m ago"),
            (992_800_000, "2h ago"),
            (49_600_000, "11d ago"),
        ] {
            assert_eq!(show_age(ms, now), text);
            if text != "just now" {
                assert_eq!(parse_time(text, now), Ok(ms), "{text}");
            }
        }
    }
}
