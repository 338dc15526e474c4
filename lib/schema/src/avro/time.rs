//! Dates and times in ISO 8601, with all digits of their unit. Timestamps are written in UTC.

use jiff::SignedDuration;
use jiff::civil::{Date, Time};
use jiff::fmt::temporal::Pieces;

use super::types::Temporal;

const EPOCH: Date = Date::constant(1970, 1, 1);
const SECONDS_PER_DAY: i64 = 86_400;
const NANOS_PER_SECOND: i128 = 1_000_000_000;

/// Days of 0000-01-01 and 9999-12-31. ISO 8601 has no other years without an agreement.
const DAYS: std::ops::RangeInclusive<i64> = -719_528..=2_932_896;

/// Returns a description of the input, with an example.
pub(super) fn wanted(temporal: Temporal) -> &'static str {
    match temporal {
        Temporal::Date => "a date such as \"2025-01-31\"",
        Temporal::Time(_) => "a time such as \"12:30:00.250\"",
        Temporal::Timestamp(_) => "a timestamp with an offset, such as \"2025-01-31T12:30:00Z\"",
        Temporal::LocalTimestamp(_) => "a timestamp without an offset, such as \"2025-01-31T12:30:00\"",
    }
}

/// Appends a value as a JSON string. Returns false and appends nothing if it is out of range.
pub(super) fn write(temporal: Temporal, value: i64, out: &mut Vec<u8>) -> bool {
    let (days, time) = match temporal {
        Temporal::Date => (value, None),
        Temporal::Time(digits) | Temporal::Timestamp(digits) | Temporal::LocalTimestamp(digits) => {
            let per_day = SECONDS_PER_DAY * 10_i64.pow(digits);
            (value.div_euclid(per_day), Some((value.rem_euclid(per_day), digits)))
        }
    };
    let has_date = !matches!(temporal, Temporal::Time(_));
    if !DAYS.contains(&days) || !has_date && days != 0 {
        return false;
    }
    let Ok(date) = EPOCH.checked_add(SignedDuration::from_hours(days * 24)) else { return false };
    let mut part = |before: u8, number: i64, width: u32| {
        out.push(before);
        let start = out.len();
        out.resize(start + width as usize, b'0');
        out[start..].iter_mut().rev().fold(number, |rest, digit| {
            *digit += (rest % 10) as u8;
            rest / 10
        });
    };
    if has_date {
        part(b'"', date.year().into(), 4);
        part(b'-', date.month().into(), 2);
        part(b'-', date.day().into(), 2);
    }
    if let Some((units, digits)) = time {
        let seconds = units / 10_i64.pow(digits);
        part(if has_date { b'T' } else { b'"' }, seconds / 3600, 2);
        part(b':', seconds / 60 % 60, 2);
        part(b':', seconds % 60, 2);
        part(b'.', units % 10_i64.pow(digits), digits);
    }
    out.extend_from_slice(if matches!(temporal, Temporal::Timestamp(_)) { b"Z\"" } else { b"\"" });
    true
}

/// Reason why a text is not a value of its type.
pub(super) enum TimeError {
    Syntax,
    /// The fraction of a second has more than this number of digits.
    TooPrecise(u32),
}

/// Returns the number of days or units that a text means.
pub(super) fn parse(temporal: Temporal, text: &str) -> Result<i128, TimeError> {
    let since_midnight = |time: Time| time.duration_since(Time::midnight()).as_nanos();
    let pieces = || {
        let pieces = Pieces::parse(text).map_err(|_| TimeError::Syntax)?;
        let offset = pieces.to_numeric_offset().map(|offset| i128::from(offset.seconds()) * NANOS_PER_SECOND);
        Ok((pieces.date().duration_since(EPOCH).as_nanos(), pieces.time().map(since_midnight), offset))
    };
    let (nanos, digits) = match temporal {
        // The parser would also take the time out of a timestamp, and ignore an offset.
        Temporal::Time(_) if text.contains(['-', '+']) => return Err(TimeError::Syntax),
        Temporal::Time(digits) => (since_midnight(text.parse().map_err(|_| TimeError::Syntax)?), digits),
        _ => match (temporal, pieces()?) {
            (Temporal::Date, (date, None, None)) => {
                return Ok(date / NANOS_PER_SECOND / i128::from(SECONDS_PER_DAY));
            }
            (Temporal::Timestamp(digits), (date, Some(time), Some(offset))) => (date + time - offset, digits),
            (Temporal::LocalTimestamp(digits), (date, Some(time), None)) => (date + time, digits),
            _ => return Err(TimeError::Syntax),
        },
    };
    let unit = 10_i128.pow(9 - digits);
    if nanos % unit == 0 { Ok(nanos / unit) } else { Err(TimeError::TooPrecise(digits)) }
}
