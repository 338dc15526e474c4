//! Points in time as people type them, and the one form in which they are shown.
//!
//! | typed | meaning |
//! |---|---|
//! | `now` | this moment |
//! | `2026-01-31T12:00:00Z`, `2026-01-31 12:00`, `2026-01-31` | a date and time; without an offset it is local |
//! | `2026-01-31T12:00[Asia/Tokyo]` | a date and time in that zone |
//! | `@1700000000`, `@1700000000000` | seconds, milliseconds, micro- or nanoseconds since 1970 |
//! | `@09:15`, `@09:15:30` | that local time of today |
//! | `1700000000` | the same, unless the digits can also be read as a date |
//! | `-1h`, `-PT1H`, `PT1H`, `1h ago` | that long before now |

use std::fmt;

use jiff::tz::TimeZone;
use jiff::{Timestamp, ZonedDateTime, civil};

use crate::duration::parse_span;

/// The accepted forms, for hints.
pub const FORMS: &str = "a date or time such as 2026-01-31, 2026-01-31 12:00 or 2026-01-31T12:00:00Z, a time of today such as @09:15, a duration before now such as -1h, or @1700000000 (seconds or milliseconds since 1970)";

/// Error from parsing a time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TimeError {
    /// The text has none of the accepted forms.
    Unknown {
        /// Input text.
        text: String,
    },
    /// The digits can be read both as a date and as a Unix timestamp.
    Ambiguous {
        /// Input text.
        text: String,
        /// The date with separators.
        date: String,
    },
    /// The time has no offset, and `TZ` names no time zone of this machine.
    UnknownLocalZone {
        /// Input text.
        text: String,
    },
    /// The zone in brackets does not exist on this machine, or has another offset at that time.
    WrongZone {
        /// Input text.
        text: String,
    },
}

impl fmt::Display for TimeError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unknown { text } => write!(f, "`{text}` is not a time: use {FORMS}"),
            Self::Ambiguous { text, date } => {
                write!(f, "`{text}` is ambiguous: use {date} for the date, or @{text} for a time since 1970")
            }
            Self::UnknownLocalZone { text } => write!(
                f,
                "`{text}` is a local time, but TZ is not a time zone on this machine: correct TZ, or use --utc"
            ),
            Self::WrongZone { text } => write!(
                f,
                "`{text}` has a time zone that is unknown or contradicts its offset: use only an offset, such as +09:00"
            ),
        }
    }
}

impl std::error::Error for TimeError {}

/// Reads a point in time as milliseconds since 1970. Times without an offset are those of `zone`.
///
/// # Errors
/// It is not a time, can be read in two ways, or needs a zone that is unknown; the message says how to write it.
pub fn parse_time(text: &str, now: Timestamp, zone: &TimeZone) -> Result<i64, TimeError> {
    let text = text.trim();
    let unknown = || TimeError::Unknown { text: text.to_owned() };
    let (plain, is_marked) = text.strip_prefix('@').map_or((text, false), |plain| (plain, true));

    if let Ok(number) = plain.parse::<u64>() {
        if !is_marked && let Some(date) = date_in_digits(plain) {
            return Err(TimeError::Ambiguous { text: text.to_owned(), date });
        }
        return i64::try_from(since_1970_ms(number)).map_err(|_| unknown());
    }

    if plain == "now" {
        return Ok(now.as_millisecond());
    }
    if let Some(span) = before_now(plain) {
        let at = parse_span(span).and_then(|span| now.checked_sub(span.abs()).ok());
        return at.map(|at| at.as_millisecond().max(0)).ok_or_else(unknown);
    }

    if let Some((local, name)) = plain.strip_suffix(']').and_then(|rest| rest.split_once('['))
        && local.parse::<civil::DateTime>().is_ok()
    {
        // An offset is enough on a machine that lacks the zone.
        let by_offset = || plain.parse::<Timestamp>().ok().filter(|_| TimeZone::get(name).is_err());
        let timestamp = plain.parse::<ZonedDateTime>().ok().map(|zoned| zoned.timestamp()).or_else(by_offset);
        return timestamp
            .map(Timestamp::as_millisecond)
            .ok_or_else(|| TimeError::WrongZone { text: text.to_owned() });
    }
    if let Ok(timestamp) = plain.parse::<Timestamp>() {
        return Ok(timestamp.as_millisecond());
    }
    let of_today = time_of_day(plain)
        .filter(|_| is_marked)
        .map(|time| now.to_zoned_datetime(zone.clone()).date().to_datetime(time));
    let local = of_today.or_else(|| plain.parse().ok()).ok_or_else(unknown)?;
    if zone.is_unknown() {
        return Err(TimeError::UnknownLocalZone { text: text.to_owned() });
    }
    local
        .to_zoned_datetime(zone.clone())
        .map(|local| local.timestamp().as_millisecond())
        .map_err(|_| unknown())
}

/// Parses `9:15`, `09:15:30` or `09:15:30.123`.
pub fn time_of_day(text: &str) -> Option<civil::Time> {
    let (hour, rest) = text.split_once(':').filter(|(hour, _)| matches!(hour.len(), 1 | 2))?;
    // The library would accept an offset from UTC, and ignore it.
    let is_plain = text.bytes().all(|byte| byte.is_ascii_digit() || matches!(byte, b':' | b'.'));
    format!("{hour:0>2}:{rest}").parse().ok().filter(|_| is_plain)
}

/// Shows a point in time to the second, with the offset of `zone`: `2026-01-31 12:00:00+01:00`.
///
/// [`parse_time`] reads it back.
pub fn show_time(ms: i64, zone: &TimeZone) -> String {
    show(ms, "%Y-%m-%d %H:%M:%S%:z", zone)
}

/// Shows a point in time to the millisecond: `2026-01-31 12:00:00.123+01:00`.
///
/// [`parse_time`] reads it back.
pub fn show_exact_time(ms: i64, zone: &TimeZone) -> String {
    show(ms, "%Y-%m-%d %H:%M:%S%.3f%:z", zone)
}

fn show(ms: i64, form: &str, zone: &TimeZone) -> String {
    match Timestamp::from_millisecond(ms) {
        Ok(at) => at.to_zoned_datetime(zone.clone()).strftime(form).to_string(),
        // Clients may write any number into a record.
        Err(_) => format!("{ms} ms since 1970"),
    }
}

/// The span of `-1h`, `PT1H` or `1h ago`.
fn before_now(text: &str) -> Option<&str> {
    text.strip_prefix('-').or_else(|| text.strip_suffix("ago")).or(text.starts_with('P').then_some(text))
}

/// Parses digits without separators as a date or time, such as `20261201` or `202612011230`.
fn date_in_digits(digits: &str) -> Option<String> {
    let part = |range: std::ops::Range<usize>| digits.get(range)?.parse::<i8>().ok();
    let year: i16 = digits.get(..4)?.parse().ok().filter(|year| (1970..2100).contains(year))?;
    let (month, day) = match digits.len() {
        4 => (1, 1),
        6 => (part(4..6)?, 1),
        8 | 12 | 14 => (part(4..6)?, part(6..8)?),
        _ => return None,
    };
    let date = civil::Date::new(year, month, day).ok()?;
    if digits.len() <= 8 {
        return Some(date.to_string());
    }
    let second = if digits.len() == 14 { part(12..14)? } else { 0 };
    let time = civil::Time::new(part(8..10)?, part(10..12)?, second, 0).ok()?;
    Some(date.to_datetime(time).to_string())
}

/// Returns true if a number is a Unix timestamp from 2001 to 2100, in milliseconds or a finer unit. Offsets are rarely
/// that large.
pub fn is_fine_epoch(number: i64) -> bool {
    const SECONDS: std::ops::Range<i64> = 978_307_200..4_102_444_800;
    [1_000, 1_000_000, 1_000_000_000].iter().any(|unit| SECONDS.contains(&(number / unit)))
}

/// Infers the unit from the magnitude. Each unit covers the years 1973 to 5138.
fn since_1970_ms(number: u64) -> u64 {
    const FROM: u64 = 100_000_000_000;
    match number {
        0..FROM => number * 1000,
        FROM..100_000_000_000_000 => number,
        100_000_000_000_000..100_000_000_000_000_000 => number / 1000,
        _ => number / 1_000_000,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(text: &str) -> Result<i64, String> {
        let now = Timestamp::from_second(1_700_000_000).unwrap();
        parse_time(text, now, &TimeZone::UTC).map_err(|error| error.to_string())
    }

    #[test]
    fn points_in_time_are_read_in_every_form() {
        for (text, ms) in [
            ("now", 1_700_000_000_000),
            ("1700000000", 1_700_000_000_000),
            ("1700000000000", 1_700_000_000_000),
            ("1700000000000000", 1_700_000_000_000),
            ("1700000000000000000", 1_700_000_000_000),
            ("@1700000000", 1_700_000_000_000),
            ("@20261201", 20_261_201_000),
            ("2023-11-14T22:13:20Z", 1_700_000_000_000),
            ("2023-11-14 22:13:20", 1_700_000_000_000),
            ("@2023-11-14 22:13:20", 1_700_000_000_000),
            ("2023-11-15 00:13:20+02:00", 1_700_000_000_000),
            ("2023-11-14", 1_699_920_000_000),
            ("-1h", 1_699_996_400_000),
            ("@-1h", 1_699_996_400_000),
            ("1h ago", 1_699_996_400_000),
            ("-PT1H", 1_699_996_400_000),
            ("PT1H", 1_699_996_400_000),
            ("-1d", 1_699_913_600_000),
            ("-1w2h", 1_699_388_000_000),
            (" 1000 ", 1_000_000),
        ] {
            assert_eq!(at(text), Ok(ms), "{text}");
        }
    }

    #[test]
    fn digits_that_are_also_a_date_are_refused_with_both_ways_to_write_them() {
        let why = |text| at(text).unwrap_err();
        assert_eq!(
            why("20261201"),
            "`20261201` is ambiguous: use 2026-12-01 for the date, or @20261201 for a time since 1970"
        );
        assert!(why("202612011230").contains("use 2026-12-01T12:30:00 for"), "{}", why("202612011230"));
        assert!(why("20261201123059").contains("use 2026-12-01T12:30:59 for"));
        assert!(why("2026").contains("@2026 "));
        assert!(at("20261301").is_ok(), "there is no month 13");
    }

    #[test]
    fn other_texts_are_refused_with_the_accepted_forms() {
        for text in ["", "soon", "-", "@", "1h", "-1700000000x", "2023-13-01", "01/02/2026", "31.12.2026"] {
            assert!(at(text).unwrap_err().contains("use a date or time such as 2026-01-31"), "{text}");
        }
    }

    #[test]
    fn zone_in_brackets_is_used_or_refused() {
        for text in ["2023-11-15T07:13:20[+09:00]", "2023-11-15T07:13:20+09:00[Asia/Tokyo]"] {
            assert_eq!(at(text), Ok(1_700_000_000_000), "{text}");
        }
        let has_zone = TimeZone::get("Asia/Tokyo").is_ok();
        assert_eq!(at("2023-11-15T07:13:20[Asia/Tokyo]").ok(), has_zone.then_some(1_700_000_000_000));

        for text in ["2023-11-15T07:13[Asia/Tokio]", "2023-11-15[Tokyo]", "2023-11-15T07:13+01:00[UTC]"] {
            assert!(at(text).unwrap_err().contains("use only an offset"), "{text}");
        }
    }

    #[test]
    fn unknown_zone_refuses_only_local_times() {
        let read = |text| parse_time(text, Timestamp::UNIX_EPOCH, &TimeZone::unknown());
        for text in ["2026-01-31", "2026-01-31 12:00", "@09:15"] {
            assert_eq!(read(text), Err(TimeError::UnknownLocalZone { text: text.to_owned() }));
        }
        for text in ["now", "-1h", "@1700000000", "2026-01-31T12:00Z", "2026-01-31T12:00[UTC]"] {
            assert!(read(text).is_ok(), "{text}");
        }
    }

    #[test]
    fn a_shown_time_is_read_back() {
        let tokyo = TimeZone::fixed(jiff::tz::offset(9));
        let shown = show_time(1_700_000_000_000, &tokyo);
        assert_eq!(shown, "2023-11-15 07:13:20+09:00");
        assert_eq!(at(&shown), Ok(1_700_000_000_000));
        let exact = show_exact_time(1_700_000_000_123, &tokyo);
        assert_eq!(exact, "2023-11-15 07:13:20.123+09:00");
        assert_eq!(at(&exact), Ok(1_700_000_000_123));
        assert_eq!(show_time(i64::MAX, &tokyo), "9223372036854775807 ms since 1970");
    }

    #[test]
    fn only_timestamps_in_milliseconds_or_finer_are_distinguished_from_offsets() {
        for number in [1_700_000_000_000, 1_700_000_000_000_000, 1_700_000_000_000_000_000] {
            assert!(is_fine_epoch(number), "{number}");
        }
        for number in [0, 17, 1_700_000_000, 99_000_000_000, i64::MAX] {
            assert!(!is_fine_epoch(number), "{number}");
        }
    }

    #[test]
    fn time_of_day_needs_its_mark_and_means_today_in_the_zone() {
        let now = "2026-01-31T23:30:00Z".parse().unwrap();
        let zone = TimeZone::fixed(jiff::tz::offset(2));
        let read = |text| Some(show_exact_time(parse_time(text, now, &zone).ok()?, &zone));

        assert_eq!(read("@1:15").unwrap(), "2026-02-01 01:15:00.000+02:00");
        assert_eq!(read("@09:15:30.5").unwrap(), "2026-02-01 09:15:30.500+02:00");
        for text in ["09:15", "@24:15", "@9:5", "@09:15+05:00", "@:15"] {
            assert_eq!(read(text), None, "{text}");
        }
    }
}
