//! Positions in a partition, as every option that takes an offset or a time accepts them.
//!
//! | input | meaning |
//! |---|---|
//! | `earliest`, `start`, `beginning`, `first`, `oldest` | the first record |
//! | `latest`, `end`, `newest` | after the last record |
//! | `17`, `offset:17` | offset 17 |
//! | `+5`, `-5` | 5 offsets after or before a reference position of the command |
//! | `2026-01-31T12:00:00Z`, `@1700000000`, `-1h` | the first record with at least that timestamp ([`kr_text::time`]) |
//!
//! A plain number that looks like a time in milliseconds is refused: it was probably copied from a timestamp, and
//! hardly any partition reaches such an offset.

use std::fmt;

use jiff::Timestamp;
use jiff::civil::Date;
use kr_client::StartAt;
use kr_text::time::{self, TimeError};
use kr_text::zone;
use kr_wire::ids::Offset;

/// A position in a partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LogPosition {
    /// The first record.
    Earliest,
    /// After the last record.
    Latest,
    /// An offset.
    Offset(i64),
    /// This number of offsets after the reference position.
    Forward(i64),
    /// This number of offsets before the reference position.
    Back(i64),
    /// The first record with this timestamp or a later one, in milliseconds since 1970.
    Time(i64),
}

/// Reason why a text is not a valid position.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PositionError {
    /// The text has none of the supported forms.
    Unknown(String),
    /// The text can be an offset or a time, or its time zone is unclear. The message explains how to write it.
    Ambiguous(String),
}

impl fmt::Display for PositionError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unknown(text) => write!(f, "`{text}` is neither an offset nor a time"),
            Self::Ambiguous(why) => f.write_str(why),
        }
    }
}

impl std::error::Error for PositionError {}

impl LogPosition {
    /// Parses a position.
    pub fn parse(text: &str, now: Timestamp) -> Result<Self, PositionError> {
        let text = text.trim();
        match text {
            "earliest" | "start" | "beginning" | "first" | "oldest" => return Ok(Self::Earliest),
            "latest" | "end" | "newest" => return Ok(Self::Latest),
            _ => {}
        }
        let unknown = || PositionError::Unknown(text.to_owned());
        if let Some(offset) = text.strip_prefix("offset:") {
            return offset.parse().ok().filter(|offset| *offset >= 0).map(Self::Offset).ok_or_else(unknown);
        }
        let time = || match time::parse_time(text, now, &zone::current()) {
            Ok(ms) => Ok(Self::Time(ms)),
            Err(TimeError::Unknown { .. }) => Err(unknown()),
            Err(error) => Err(PositionError::Ambiguous(error.to_string())),
        };
        // A text that is not a number, or is too large for an offset, can still be a time.
        let Ok(number) = text.parse::<i64>() else { return time() };
        match text.as_bytes().first() {
            Some(b'+') => Ok(Self::Forward(number)),
            Some(b'-') => Ok(Self::Back(number.saturating_neg())),
            _ if time::is_fine_epoch(number) => Err(ambiguous(number)),
            _ => Ok(Self::Offset(number)),
        }
    }
}

impl From<LogPosition> for StartAt {
    fn from(position: LogPosition) -> Self {
        match position {
            LogPosition::Earliest => Self::Earliest,
            LogPosition::Latest => Self::Latest,
            LogPosition::Offset(offset) => Self::Offset(Offset(offset)),
            LogPosition::Forward(count) => Self::Skip(count),
            LogPosition::Back(count) => Self::Tail(count),
            LogPosition::Time(ms) => Self::Timestamp(ms),
        }
    }
}

/// Returns an error for an offset beyond the end of every partition that looks like a time in seconds or a date without
/// hyphens.
pub fn check_offset(offset: i64, ends: impl IntoIterator<Item = i64>) -> Result<(), PositionError> {
    let last = ends.into_iter().max();
    let is_past = last.is_some_and(|last| offset > last);
    if is_past && may_be_time(offset) { Err(ambiguous(offset)) } else { Ok(()) }
}

/// Returns true if the offset could also be a time in seconds since 1970 (from 2001 to 2100) or a date such as
/// 20261201.
pub fn may_be_time(offset: i64) -> bool {
    offset.checked_mul(1_000).is_some_and(time::is_fine_epoch) || compact_date(offset).is_some()
}

/// Parses a number as year, month and day.
fn compact_date(number: i64) -> Option<Date> {
    let year = i16::try_from(number / 10_000).ok().filter(|year| (2001..2100).contains(year))?;
    let month = i8::try_from(number / 100 % 100).ok()?;
    Date::new(year, month, i8::try_from(number % 100).ok()?).ok()
}

fn ambiguous(number: i64) -> PositionError {
    let time = match compact_date(number) {
        Some(date) => format!("{date} for a date"),
        None => format!("@{number} for a time since 1970"),
    };
    PositionError::Ambiguous(format!(
        "`{number}` is ambiguous: write {time}, or offset:{number} for an offset"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(text: &str) -> Result<LogPosition, PositionError> {
        LogPosition::parse(text, Timestamp::from_second(1_700_000_000).unwrap())
    }

    #[test]
    fn positions_are_parsed_in_every_form() {
        for (text, position) in [
            ("earliest", LogPosition::Earliest),
            ("beginning", LogPosition::Earliest),
            ("end", LogPosition::Latest),
            ("17", LogPosition::Offset(17)),
            ("20261201", LogPosition::Offset(20_261_201)),
            ("offset:1700000000000", LogPosition::Offset(1_700_000_000_000)),
            ("+5", LogPosition::Forward(5)),
            ("-5", LogPosition::Back(5)),
            ("-0", LogPosition::Back(0)),
            ("@1700000000", LogPosition::Time(1_700_000_000_000)),
            ("@1700000000000", LogPosition::Time(1_700_000_000_000)),
            ("-1h", LogPosition::Time(1_699_996_400_000)),
            ("PT1H", LogPosition::Time(1_699_996_400_000)),
            ("2023-11-14 22:13:20+00:00", LogPosition::Time(1_700_000_000_000)),
            ("now", LogPosition::Time(1_700_000_000_000)),
        ] {
            assert_eq!(at(text), Ok(position), "{text}");
        }
    }

    #[test]
    fn timestamp_is_not_accepted_as_offset() {
        let error = at("1700000000000").unwrap_err().to_string();
        assert!(error.contains("write @1700000000000 for a time"), "{error}");
        assert!(error.contains("offset:1700000000000 for an offset"), "{error}");
        assert_eq!(check_offset(1_700_000_000, [1_700_000_001, 5]), Ok(()));
        assert_eq!(check_offset(99, [5]), Ok(()));
        assert_eq!(check_offset(1_700_000_000, []), Ok(()), "no end offset is known");
        assert!(check_offset(1_700_000_000, [7, 5]).is_err());
        let error = check_offset(20_261_201, [7, 5]).unwrap_err().to_string();
        assert!(error.contains("write 2026-12-01 for a date, or offset:20261201"), "{error}");
        assert_eq!(check_offset(20_261_301, [7, 5]), Ok(()), "there is no month 13");
    }

    #[test]
    fn invalid_positions_are_rejected() {
        for text in ["", "somewhere", "@soon", "5x", "offset:", "offset:-1", "99999999999999999999"] {
            assert_eq!(at(text), Err(PositionError::Unknown(text.to_owned())), "{text}");
        }
    }
}
