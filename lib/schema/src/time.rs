//! Dates and times in ISO 8601, with all digits of their unit. Timestamps are written in UTC.

use jiff::SignedDuration;
use jiff::civil::{Date, Time};
use jiff::fmt::temporal::Pieces;

use crate::error::DataError;
use crate::json_input::Json;

const EPOCH: Date = Date::constant(1970, 1, 1);
const SECONDS_PER_DAY: i64 = 86_400;

/// Days of 0000-01-01 and 9999-12-31. ISO 8601 has no other years without an agreement.
const DAYS: std::ops::RangeInclusive<i64> = -719_528..=2_932_896;

/// Day of 0000-03-01.
const FIRST_OF_MARCH: i64 = -719_468;

/// Meaning of an integer. The numbers are the digits of the fraction of a second: 3, 6 or 9.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Temporal {
    Date,
    Time(u32),
    Timestamp(u32),
    LocalTimestamp(u32),
}

/// Returns a description of the input, with an example.
fn wanted(temporal: Temporal) -> &'static str {
    match temporal {
        Temporal::Date => "a date such as \"2025-01-31\"",
        Temporal::Time(_) => "a time such as \"12:30:00.250\"",
        Temporal::Timestamp(_) => "a timestamp with an offset, such as \"2025-01-31T12:30:00Z\"",
        Temporal::LocalTimestamp(_) => "a timestamp without an offset, such as \"2025-01-31T12:30:00\"",
    }
}

/// Appends a value as a JSON string. Returns false and appends nothing if it is out of range.
pub(crate) fn write(temporal: Temporal, value: i64, out: &mut Vec<u8>) -> bool {
    match temporal {
        Temporal::Date => write_parts(temporal, value, None, out),
        Temporal::Time(digits) | Temporal::Timestamp(digits) | Temporal::LocalTimestamp(digits) => {
            let per_second = 10_i64.pow(digits);
            write_seconds(temporal, value.div_euclid(per_second), value.rem_euclid(per_second), out)
        }
    }
}

/// Appends seconds and their fraction, which has the digits of `temporal`, like [`write`].
pub(crate) fn write_seconds(temporal: Temporal, seconds: i64, fraction: i64, out: &mut Vec<u8>) -> bool {
    let time = (seconds.rem_euclid(SECONDS_PER_DAY), fraction);
    write_parts(temporal, seconds.div_euclid(SECONDS_PER_DAY), Some(time), out)
}

/// Appends a date, a time or both as a JSON string. `days` counts from 1970, and `time` has the seconds of the day and their
/// fraction. Returns false and appends nothing if the value is out of range.
fn write_parts(temporal: Temporal, days: i64, time: Option<(i64, i64)>, out: &mut Vec<u8>) -> bool {
    let has_date = !matches!(temporal, Temporal::Time(_));
    if !DAYS.contains(&days) || !has_date && days != 0 {
        return false;
    }
    let Ok(date) = EPOCH.checked_add(SignedDuration::from_hours(days * 24)) else { return false };

    out.push(b'"');
    if has_date {
        write_digits(date.year().into(), 4, out);
        out.push(b'-');
        write_digits(date.month().into(), 2, out);
        out.push(b'-');
        write_digits(date.day().into(), 2, out);
    }
    if let Some((seconds, fraction)) = time {
        if has_date {
            out.push(b'T');
        }
        write_digits(seconds / 3600, 2, out);
        out.push(b':');
        write_digits(seconds / 60 % 60, 2, out);
        out.push(b':');
        write_digits(seconds % 60, 2, out);
        if let Temporal::Time(digits @ 1..)
        | Temporal::Timestamp(digits @ 1..)
        | Temporal::LocalTimestamp(digits @ 1..) = temporal
        {
            out.push(b'.');
            write_digits(fraction, digits, out);
        }
    }
    out.extend_from_slice(if matches!(temporal, Temporal::Timestamp(_)) { b"Z\"" } else { b"\"" });
    true
}

/// Appends a number, padded with zeros to `width` digits.
fn write_digits(mut number: i64, width: u32, out: &mut Vec<u8>) {
    let start = out.len();
    out.resize(start + width as usize, b'0');
    for digit in out[start..].iter_mut().rev() {
        *digit += (number % 10) as u8;
        number /= 10;
    }
}

/// Returns the number of days or units that a JSON string means. Nothing is rounded.
pub(crate) fn parse(temporal: Temporal, json: Json<'_>) -> Result<i128, DataError> {
    let text = json.string(wanted(temporal))?;
    let (seconds, nanos) = parse_usual(temporal, text.as_bytes())
        .or_else(|| parse_seconds(temporal, &text))
        .ok_or_else(|| json.mismatch(wanted(temporal)))?;
    let (Temporal::Time(digits) | Temporal::Timestamp(digits) | Temporal::LocalTimestamp(digits)) = temporal
    else {
        return Ok((seconds / SECONDS_PER_DAY).into());
    };
    let unit = 10_i32.pow(9 - digits);
    if nanos % unit != 0 {
        return Err(json.mismatch(&format!("seconds with at most {digits} digits after the point")));
    }
    Ok(i128::from(seconds) * i128::from(10_i64.pow(digits)) + i128::from(nanos / unit))
}

/// Returns the number that Avro stores for a decoded date or time. The digits of the fraction show its unit.
pub fn stored_time(text: &str) -> Option<i64> {
    let digits = text.trim_end_matches('Z').split_once('.').map_or(0, |(_, fraction)| fraction.len());
    let digits = match digits {
        0 => return Some(parse_seconds(Temporal::Date, text)?.0 / SECONDS_PER_DAY),
        3 | 6 | 9 => digits as u32,
        _ => return None,
    };
    let (seconds, nanos) = parse_usual(Temporal::Timestamp(digits), text.as_bytes())
        .or_else(|| parse_usual(Temporal::LocalTimestamp(digits), text.as_bytes()))
        .or_else(|| parse_seconds(Temporal::Time(digits), text))?;
    let units = i128::from(seconds) * 10_i128.pow(digits) + i128::from(nanos / 10_i32.pow(9 - digits));
    units.try_into().ok()
}

/// Parses a timestamp in the form that [`write`] gives it, several times faster than [`parse_seconds`].
/// Returns the seconds since 1970 and the nanoseconds, or `None` for any other form.
fn parse_usual(temporal: Temporal, text: &[u8]) -> Option<(i64, i32)> {
    let text = match temporal {
        Temporal::Timestamp(_) => text.strip_suffix(b"Z")?,
        Temporal::LocalTimestamp(_) => text,
        Temporal::Date | Temporal::Time(_) => return None,
    };

    let number = |digits: &[u8]| {
        digits
            .iter()
            .try_fold(0, |sum, digit| digit.is_ascii_digit().then(|| sum * 10 + i32::from(digit - b'0')))
    };
    // `2025-01-31T12:30:00` has 19 bytes.
    let (start, fraction) = text.split_first_chunk::<19>()?;
    let nanos = match fraction {
        [] => 0,
        [b'.', digits @ ..] if (1..=9).contains(&digits.len()) => {
            number(digits)? * 10_i32.pow(9 - digits.len() as u32)
        }
        _ => return None,
    };

    // Reads two digits at a position, which must follow the character `before`.
    let part = |before: u8, at: usize, most: i32| {
        number(&start[at..at + 2]).filter(|part| start[at - 1] == before && *part <= most)
    };
    let year = number(&start[..4])?;
    let month = part(b'-', 5, 12)?;
    let day = part(b'-', 8, 31)?;
    let seconds = (part(b'T', 11, 23)? * 60 + part(b':', 14, 59)?) * 60 + part(b':', 17, 59)?;
    // This rejects days that the month does not have.
    Date::new(year as i16, month as i8, day as i8).ok()?;

    // In years that start in March, the leap day is the last one, and five months have 153 days.
    let (year, month) = if month > 2 { (year, month - 3) } else { (year - 1, month + 9) };
    let leap_days = year.div_euclid(4) - year.div_euclid(100) + year.div_euclid(400);
    let days = i64::from(year * 365 + leap_days + (153 * month + 2) / 5 + day - 1) + FIRST_OF_MARCH;
    Some((days * SECONDS_PER_DAY + i64::from(seconds), nanos))
}

/// Returns the seconds since the epoch or since midnight, and the nanoseconds.
fn parse_seconds(temporal: Temporal, text: &str) -> Option<(i64, i32)> {
    // The parser would turn a leap second into the second before, and ignore a time zone in brackets.
    if text.ends_with(']') || text.as_bytes().windows(3).any(|part| part == b":60") {
        return None;
    }

    let (start, time) = if let Temporal::Time(_) = temporal {
        // It would also take the time out of a timestamp, and ignore an offset.
        if text.contains(['-', '+']) {
            return None;
        }
        (0, text.parse::<Time>().ok()?)
    } else {
        let pieces = Pieces::parse(text).ok()?;
        let midnight = pieces.date().duration_since(EPOCH).as_secs();
        match (temporal, pieces.time(), pieces.to_numeric_offset()) {
            (Temporal::Date, None, None) => (midnight, Time::midnight()),
            (Temporal::Timestamp(_), Some(time), Some(offset)) => {
                (midnight - i64::from(offset.seconds()), time)
            }
            (Temporal::LocalTimestamp(_), Some(time), None) => (midnight, time),
            _ => return None,
        }
    };

    let minutes = i64::from(time.hour()) * 60 + i64::from(time.minute());
    Some((start + minutes * 60 + i64::from(time.second()), time.subsec_nanosecond()))
}

#[cfg(test)]
mod tests {
    use super::*;

    proptest::proptest! {
        #[test]
        fn written_time_gives_its_stored_number(number: i64, shift in 0..63, digits in 1..=3_u32) {
            let times = [Temporal::Time, Temporal::Timestamp, Temporal::LocalTimestamp].map(|kind| kind(3 * digits));
            for temporal in times.into_iter().chain([Temporal::Date]) {
                let mut json = Vec::new();
                if write(temporal, number >> shift, &mut json) {
                    assert_eq!(stored_time(str::from_utf8(&json).unwrap().trim_matches('"')), Some(number >> shift));
                }
            }
        }

        #[test]
        fn both_parsers_agree_on_the_usual_form(
            text in r"([0-9]{4}|0000|[12][09]00)-(02|[01][0-9])-(29|[0-3][0-9])T[0-2][0-9]:[0-6][0-9]:[0-6][0-9](\.[0-9]{1,10})?Z?"
        ) {
            for temporal in [Temporal::Timestamp(9), Temporal::LocalTimestamp(9)] {
                assert_eq!(parse_usual(temporal, text.as_bytes()), parse_seconds(temporal, &text));
            }
        }
    }
}
