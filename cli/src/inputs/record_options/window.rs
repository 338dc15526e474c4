//! Parses the positions of `-o POSITION` and `--until POSITION`, with an extended form of rpk's syntax.
//!
//! In addition to the forms of [`LogPosition`], ranges are possible: `10:20`, `:end`, `@-2h:-1h`. The end is exclusive.
//! `-5` selects the last 5 offsets of each partition, `+5` skips the first 5.

use jiff::Timestamp;
use kr_client::{StartAt, StopBefore};
use kr_records::log_position::{LogPosition, PositionError};
use kr_text::local_time::parse_time;
use kr_text::time::time_of_day;
use kr_wire::ids::Offset;

use crate::error::CliError;

/// Error in a position.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum WindowError {
    /// The text is an output format.
    #[error("-o is the position to start at, and \"{0}\" is not a position")]
    Form(String),
    /// The text is not a start position.
    #[error("\"{0}\" is not a position to start at")]
    Unknown(String),
    /// The text is not an end position.
    #[error("\"{0}\" is not a position to stop at")]
    UnknownEnd(String),
    /// The text is not a time.
    #[error("\"{0}\" is not a time")]
    Time(String),
    /// The text has two possible meanings, which the message contains.
    #[error("{0}")]
    Ambiguous(String),
    /// The end of the range is before its start.
    #[error("the range to read ends before it starts")]
    Reversed,
}

impl WindowError {
    /// Returns a hint with valid positions.
    pub fn hint(&self) -> Option<&'static str> {
        match self {
            Self::Form(_) => Some("for the output format, use --output json or -J"),
            Self::Unknown(_) => Some(
                "use start, end, an offset, -N for the last N, a time such as -1h, @09:15, 2026-01-31 or @1700000000, or FROM:UNTIL",
            ),
            Self::UnknownEnd(_) => {
                Some("use end, an offset, or a time such as -1h, @09:15, 2026-01-31 or @1700000000")
            }
            Self::Time(_) => Some(kr_text::time::FORMS),
            Self::Ambiguous(_) => None,
            Self::Reversed => {
                Some("write the earlier position first; a time of day needs an @, such as @21:00")
            }
        }
    }
}

/// End of the range to read, exclusive.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Until {
    /// Log end offset at launch.
    End,
    /// Offset.
    Offset(i64),
    /// First record with at least this timestamp, in milliseconds since 1970.
    Timestamp(i64),
}

/// Range to read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Window {
    /// First position to read.
    pub start: StartAt,
    /// End of the range, if given.
    pub until: Option<Until>,
}

impl Window {
    /// Returns the position at which reading stops, unless that is the end of the log.
    pub fn stop(self) -> Option<StopBefore> {
        match self.until? {
            Until::End => None,
            Until::Offset(offset) => Some(StopBefore::Offset(Offset(offset))),
            Until::Timestamp(ms) => Some(StopBefore::Timestamp(ms)),
        }
    }

    /// Returns an error if the range ends before it starts. An empty range, such as `5:5`, is valid.
    pub fn checked(self) -> Result<Self, WindowError> {
        let is_reversed = match (self.start, self.until) {
            (StartAt::Offset(start), Some(Until::Offset(end))) => start.0 > end,
            (StartAt::Timestamp(start), Some(Until::Timestamp(end))) => start > end,
            _ => false,
        };
        if is_reversed { Err(WindowError::Reversed) } else { Ok(self) }
    }
}

/// Parses both options. `--until` takes precedence over the end in `-o FROM:UNTIL`.
pub fn of_options(offset: Option<&str>, until: Option<&str>, now: Timestamp) -> Result<Window, WindowError> {
    let window =
        offset.map_or(Ok(Window { start: StartAt::Earliest, until: None }), |text| parse(text, now))?;
    Ok(Window { until: until.map(|text| parse_until(text, now)).transpose()?.or(window.until), ..window })
}

/// Returns a warning if `-o` is a range of offsets that looks like a time of day.
pub fn clock_warning(offset: Option<&str>) -> Option<String> {
    let text = offset.filter(|text| time_of_day(text).is_some())?;
    let (from, until) = text.split_once(':')?;
    let (from, until): (u8, u8) = (from.parse().ok()?, until.parse().ok()?);
    (from <= until).then(|| {
        format!(
            "-o {text} means the offsets from {from} to before {until}; for the time of day, use -o @{text}"
        )
    })
}

/// Parses `-o POSITION`.
pub fn parse(text: &str, now: Timestamp) -> Result<Window, WindowError> {
    if matches!(text, "json" | "jsonl" | "yaml" | "table" | "wide" | "name" | "csv") {
        return Err(WindowError::Form(text.to_owned()));
    }
    match parse_start(text, now) {
        Ok(start) => return Ok(Window { start, until: None }),
        Err(PositionError::Ambiguous(why)) => return Err(WindowError::Ambiguous(why)),
        Err(PositionError::Unknown(_)) => {}
    }
    if let Some((from, until)) = times_of_day(text) {
        return range(from, &format!("@{until}"), now).map_err(|_| WindowError::Time(text.to_owned()));
    }
    let mut ambiguous = None;
    // A time may contain colons, so each colon is tried as the separator.
    for (at, _) in text.match_indices(':') {
        if splits_time_of_day(&text[..at], &text[at + 1..]) {
            continue;
        }
        match range(&text[..at], &text[at + 1..], now) {
            Ok(window) => return Ok(window),
            Err(PositionError::Ambiguous(why)) => ambiguous = Some(why),
            Err(PositionError::Unknown(_)) => {}
        }
    }
    Err(match (ambiguous, text.strip_prefix('@')) {
        (Some(why), _) => WindowError::Ambiguous(why),
        (None, Some(time)) => WindowError::Time(time.to_owned()),
        (None, None) => WindowError::Unknown(text.to_owned()),
    })
}

/// Splits `@09:15:10:00` in its middle.
fn times_of_day(text: &str) -> Option<(&str, &str)> {
    let (at, _) = text.match_indices(':').nth(text.matches(':').count() / 2)?;
    let (from, until) = (&text[..at], &text[at + 1..]);
    time_of_day(from.strip_prefix('@')?).and(time_of_day(until)).map(|_| (from, until))
}

/// Returns true for `@9` and `5`, which are a mistyped time of day and not a range of seconds in 1970.
fn splits_time_of_day(from: &str, until: &str) -> bool {
    let is_short = |digits: &str| matches!(digits.as_bytes(), [b'0'..=b'9'] | [b'0'..=b'9', b'0'..=b'9']);
    from.strip_prefix('@').is_some_and(is_short) && until.split(':').next().is_some_and(is_short)
}

/// Parses both ends of a range. After an `@`, both are times.
fn range(from: &str, until: &str, now: Timestamp) -> Result<Window, PositionError> {
    let start = match from {
        "" | "@" => StartAt::Earliest,
        from => parse_start(from, now)?,
    };
    let until = match until {
        "" => None,
        until if from.starts_with('@') && end_word(until).is_none() => {
            let ms = parse_time(until, now).map_err(|_| PositionError::Unknown(until.to_owned()))?;
            Some(Until::Timestamp(ms))
        }
        until => Some(end(until, now)?),
    };
    Ok(Window { start, until })
}

/// Parses `--until POSITION`.
pub fn parse_until(text: &str, now: Timestamp) -> Result<Until, WindowError> {
    end(text, now).map_err(|error| match error {
        PositionError::Ambiguous(why) => WindowError::Ambiguous(why),
        PositionError::Unknown(_) => WindowError::UnknownEnd(text.to_owned()),
    })
}

fn end(text: &str, now: Timestamp) -> Result<Until, PositionError> {
    match LogPosition::parse(text, now)? {
        LogPosition::Latest => Ok(Until::End),
        LogPosition::Offset(offset) => Ok(Until::Offset(offset)),
        LogPosition::Time(ms) => Ok(Until::Timestamp(ms)),
        LogPosition::Earliest | LogPosition::Forward(_) | LogPosition::Back(_) => {
            Err(PositionError::Unknown(text.to_owned()))
        }
    }
}

fn end_word(text: &str) -> Option<Until> {
    matches!(text, "end" | "latest" | "newest").then_some(Until::End)
}

fn parse_start(text: &str, now: Timestamp) -> Result<StartAt, PositionError> {
    LogPosition::parse(text, now).map(StartAt::from)
}

impl From<WindowError> for CliError {
    fn from(error: WindowError) -> Self {
        let hint = error.hint();
        hint.into_iter().fold(CliError::usage(error.to_string()), CliError::hint)
    }
}

#[cfg(test)]
mod tests {
    use kr_wire::ids::Offset;
    use proptest::prelude::*;

    use super::*;

    fn now() -> Timestamp {
        Timestamp::from_second(1_700_000_000).unwrap()
    }

    fn start(text: &str) -> StartAt {
        let window = parse(text, now()).unwrap();
        assert_eq!(window.until, None, "{text}");
        window.start
    }

    #[test]
    fn positions_can_be_parsed_in_every_form() {
        assert_eq!(start("beginning"), StartAt::Earliest);
        assert_eq!(start("end"), StartAt::Latest);
        assert_eq!(start("17"), StartAt::Offset(Offset(17)));
        assert_eq!(start("-5"), StartAt::Tail(5));
        assert_eq!(start("-0"), StartAt::Tail(0));
        assert_eq!(start("+5"), StartAt::Skip(5));
        for text in ["@1700000000", "@1700000000000", "@1700000000000000", "@1700000000000000000", "@now"] {
            assert_eq!(start(text), StartAt::Timestamp(1_700_000_000_000), "{text}");
        }
        for text in ["@2023-11-14T22:13:20Z", "2023-11-14T22:13:20Z", "2023-11-15T00:13:20+02:00"] {
            assert_eq!(start(text), StartAt::Timestamp(1_700_000_000_000), "{text}");
        }
        for text in ["@-1h", "-1h", "-PT1H", "@-3600s"] {
            assert_eq!(start(text), StartAt::Timestamp(1_699_996_400_000), "{text}");
        }
        assert!(matches!(start("@2023-11-14"), StartAt::Timestamp(_)));
    }

    #[test]
    fn reversed_ranges_are_refused() {
        for text in ["21:00", "5:4", "@-1h:-2h"] {
            assert_eq!(parse(text, now()).unwrap().checked(), Err(WindowError::Reversed), "{text}");
        }
        for text in ["5:5", "@-1h:-1h", "5:6", ":5", "5:", "@-2h:-1h", "-5:end"] {
            assert!(parse(text, now()).unwrap().checked().is_ok(), "{text}");
        }
    }

    #[test]
    fn ranges_have_a_start_and_an_end() {
        let time = StartAt::Timestamp;
        for (text, start, until) in [
            ("10:20", StartAt::Offset(Offset(10)), Some(Until::Offset(20))),
            (":20", StartAt::Earliest, Some(Until::Offset(20))),
            (":end", StartAt::Earliest, Some(Until::End)),
            ("10:", StartAt::Offset(Offset(10)), None),
            ("@-2h:-1h", time(1_699_992_800_000), Some(Until::Timestamp(1_699_996_400_000))),
            ("@-2h:1699996400", time(1_699_992_800_000), Some(Until::Timestamp(1_699_996_400_000))),
            ("@:-1h", StartAt::Earliest, Some(Until::Timestamp(1_699_996_400_000))),
            (
                "@2023-11-14T22:13:20Z:2023-11-14T22:13:21Z",
                time(1_700_000_000_000),
                Some(Until::Timestamp(1_700_000_001_000)),
            ),
        ] {
            assert_eq!(parse(text, now()), Ok(Window { start, until }), "{text}");
        }
    }

    #[test]
    fn invalid_position_has_a_hint() {
        assert_eq!(parse("json", now()), Err(WindowError::Form("json".to_owned())));
        assert_eq!(parse("somewhere", now()), Err(WindowError::Unknown("somewhere".to_owned())));
        assert_eq!(parse("@soon", now()), Err(WindowError::Time("soon".to_owned())));
        assert_eq!(parse_until("-5", now()), Err(WindowError::UnknownEnd("-5".to_owned())));
        for text in ["1700000000000", "1700000000000:", "5:1700000000000"] {
            assert!(matches!(parse(text, now()), Err(WindowError::Ambiguous(_))), "{text}");
        }
        assert!(matches!(parse_until("1700000000000", now()), Err(WindowError::Ambiguous(_))));
    }

    proptest! {
        #[test]
        fn parsing_any_text_causes_no_panic(text in "[@:0-9a-zTZ+-]{0,24}") {
            let _ = parse(&text, now());
            let _ = parse_until(&text, now());
        }
    }

    #[test]
    fn times_of_day_need_their_mark() {
        let now = Timestamp::from_second(1_700_000_000).unwrap();
        let at = |text| parse_time(text, now).unwrap();
        let expected =
            Window { start: StartAt::Timestamp(at("@09:15")), until: Some(Until::Timestamp(at("@10:00"))) };
        for text in ["@09:15:10:00", "@09:15:@10:00", "@9:15:00:10:00:00"] {
            assert_eq!(parse(text, now), Ok(expected), "{text}");
        }
        assert_eq!(parse("@25:30", now), Err(WindowError::Time("25:30".into())));

        assert!(clock_warning(Some("09:15")).unwrap().ends_with("-o @09:15"));
        for text in ["@09:15", "2:5", "10:100", "30:40"] {
            assert_eq!(clock_warning(Some(text)), None, "{text}");
        }
    }
}
