//! Parses durations such as `30s`, `1h30m`, `7d`, `PT1H` or a number of seconds, and formats them.

use std::time::Duration;

use jiff::{SignedDuration, Span, SpanRelativeTo};

/// Reads a duration that is not negative; a bare number is seconds.
///
/// # Errors
/// It is not a duration; the message lists the accepted forms.
pub fn parse_duration(text: &str) -> Result<Duration, String> {
    let text = text.trim();
    if let Ok(seconds) = text.parse::<u32>() {
        return Ok(Duration::from_secs(seconds.into()));
    }
    let span = parse_span(text).ok_or_else(|| {
        format!("`{text}` is not a duration: use 500ms, 30s, 5m, 1h30m, 7d, or a number of seconds")
    })?;
    Duration::try_from(span).map_err(|_| format!("`{text}` is negative"))
}

/// Reads a duration that must have a unit, because another tool uses a different unit for the same option.
///
/// # Errors
/// It is a bare number, or not a duration; the message shows how to write it.
pub fn parse_with_unit(text: &str) -> Result<Duration, String> {
    match text.trim().parse::<u64>() {
        Ok(number) => Err(format!("`{number}` has no unit: use {number}ms or {number}s")),
        Err(_) => parse_duration(text),
    }
}

/// Formats a duration for people, in at most two units: `850ms`, `1.5s`, `5m`, `4m10s`, `26h`, `12d03h`.
pub fn show_duration(duration: Duration) -> String {
    const MINUTE: u64 = 60;
    const HOUR: u64 = 60 * MINUTE;
    const DAY: u64 = 24 * HOUR;
    const TWO_DAYS: u64 = 2 * DAY;

    if !duration.is_zero() && duration < Duration::from_millis(1) {
        return "<1ms".to_owned();
    }

    let seconds = rounded(duration).as_secs();
    match seconds {
        ..MINUTE => duration_value(duration),
        MINUTE..HOUR => two_units(seconds / MINUTE, 'm', seconds % MINUTE, 's'),
        HOUR..TWO_DAYS => two_units(seconds / HOUR, 'h', seconds % HOUR / MINUTE, 'm'),
        TWO_DAYS.. => two_units(seconds / DAY, 'd', seconds % DAY / HOUR, 'h'),
    }
}

/// Like [`show_duration`], for a duration that is known only to the second: `0s`, `12s`, `4m10s`.
pub fn show_seconds(duration: Duration) -> String {
    match duration.as_secs() {
        0 => "0s".to_owned(),
        seconds => show_duration(Duration::from_secs(seconds)),
    }
}

/// Writes a duration for a file, a JSON field or an option, where programs read it: `850ms`, `1.5s`, `93600s`.
pub fn duration_value(duration: Duration) -> String {
    let duration = rounded(duration);
    if duration.is_zero() { "0ms".to_owned() } else { format!("{duration:?}") }
}

/// Converts the difference of two timestamps. A negative one counts as zero, because clocks differ.
pub fn millis(ms: i64) -> Duration {
    Duration::from_millis(u64::try_from(ms).unwrap_or(0))
}

/// Rounds to the millisecond below a second, and to the tenth of a second above.
fn rounded(duration: Duration) -> Duration {
    let unit_ms: u32 = if duration < Duration::from_secs(1) { 1 } else { 100 };
    let raised = duration.saturating_add(Duration::from_millis(unit_ms.into()) / 2);
    let fraction_ms = raised.subsec_millis() / unit_ms * unit_ms;
    Duration::from_secs(raised.as_secs()) + Duration::from_millis(fraction_ms.into())
}

fn two_units(whole: u64, unit: char, rest: u64, rest_unit: char) -> String {
    if rest == 0 { format!("{whole}{unit}") } else { format!("{whole}{unit}{rest:02}{rest_unit}") }
}

/// Reads a span that may be negative. A day is always 24 hours, and a week 7 days.
pub fn parse_span(text: &str) -> Option<SignedDuration> {
    if has_thousands_separator(text) {
        return None;
    }
    let Ok(span) = text.parse::<Span>() else { return fraction_of_days(text) };
    span.to_duration(SpanRelativeTo::days_are_24_hours()).ok()
}

/// Returns true for a number such as `1,440`. The parser of spans would read its comma as a decimal point.
fn has_thousands_separator(text: &str) -> bool {
    text.split(',').skip(1).any(|rest| rest.bytes().take_while(u8::is_ascii_digit).count() == 3)
}

/// Reads fractional days such as `1.5d`, which the span parser rejects.
fn fraction_of_days(text: &str) -> Option<SignedDuration> {
    let days: f64 = text.strip_suffix('d')?.trim_end().parse().ok()?;
    SignedDuration::try_from_secs_f64(days * 86_400.0).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_are_read_in_every_form() {
        for (text, seconds) in [
            ("30", 30),
            ("30s", 30),
            (" 5m ", 300),
            ("1h30m", 5_400),
            ("7d", 604_800),
            ("2w", 1_209_600),
            ("PT1H", 3_600),
            ("1.5h", 5_400),
            ("1,5h", 5_400),
            ("1.5d", 129_600),
            ("1 hour 5 minutes", 3_900),
        ] {
            assert_eq!(parse_duration(text), Ok(Duration::from_secs(seconds)), "{text}");
        }
        assert!(parse_duration("1,440m").is_err() && parse_duration("1,000h").is_err());
        assert_eq!(parse_duration("500ms"), Ok(Duration::from_millis(500)));
        assert_eq!(parse_with_unit("5s"), Ok(Duration::from_secs(5)));
        assert_eq!(parse_with_unit("5000").unwrap_err(), "`5000` has no unit: use 5000ms or 5000s");
    }

    #[test]
    fn measured_durations_are_rounded() {
        for (nanoseconds, text) in [
            (0, "0ms"),
            (399_999_871, "400ms"),
            (1_999_999_417, "2s"),
            (2_512_345_678, "2.5s"),
            (200_000, "<1ms"),
            (59_990_000_000, "1m"),
            (90_000_000_001, "1m30s"),
        ] {
            assert_eq!(show_duration(Duration::from_nanos(nanoseconds)), text);
        }
    }

    #[test]
    fn durations_are_shown_as_they_are_typed() {
        for text in ["850ms", "1.5s", "42s", "5m", "3m12s", "5h07m", "26h", "2d", "12d03h", "9000d"] {
            assert_eq!(show_duration(parse_duration(text).unwrap()), text);
        }
        assert_eq!(show_duration(Duration::MAX), "213503982334601d07h");
    }

    #[test]
    fn whole_seconds_are_rounded_down() {
        let shown = [-5, 999, 12_999, 250_999].map(|ms| show_seconds(millis(ms)));
        assert_eq!(shown, ["0s", "0s", "12s", "4m10s"]);
    }

    #[test]
    fn values_for_programs_keep_every_second() {
        let written = [0, 850, 1_500, 93_601_000].map(|ms| duration_value(millis(ms)));
        assert_eq!(written, ["0ms", "850ms", "1.5s", "93601s"]);
    }

    #[test]
    fn other_texts_are_refused_with_the_accepted_forms() {
        for text in ["", "soon", "1x", "1 month"] {
            assert!(parse_duration(text).unwrap_err().contains("use 500ms, 30s"), "{text}");
        }
        assert_eq!(parse_duration("-5s").unwrap_err(), "`-5s` is negative");
    }
}
