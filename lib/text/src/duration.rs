//! Parses durations such as `30s`, `1h30m`, `7d`, `PT1H` or a number of seconds, and formats measured durations.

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

/// Reads a duration; a bare number is milliseconds, as in many options of Apache Kafka's tools.
///
/// # Errors
/// It is not a duration; the message lists the accepted forms.
pub fn parse_milliseconds(text: &str) -> Result<Duration, String> {
    text.trim().parse().map(Duration::from_millis).or_else(|_| parse_duration(text))
}

/// Reads a duration; a bare number is minutes.
///
/// # Errors
/// It is not a duration; the message lists the accepted forms.
pub fn parse_minutes(text: &str) -> Result<Duration, String> {
    text.trim()
        .parse()
        .map(|minutes: u32| Duration::from_secs(u64::from(minutes) * 60))
        .or_else(|_| parse_duration(text))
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

/// Formats a measured duration for a message, to the millisecond below a second and to the tenth of a second above:
/// `850ms`, `1.5s`, `300s`.
pub fn show_duration(duration: Duration) -> String {
    let unit = Duration::from_millis(if duration < Duration::from_secs(1) { 1 } else { 100 });
    let units = (duration + unit / 2).as_nanos() / unit.as_nanos();
    match u32::try_from(units).unwrap_or(u32::MAX) {
        0 => "0ms".to_owned(),
        units => format!("{:?}", unit * units),
    }
}

/// Reads a span that may be negative. A day is always 24 hours, and a week 7 days.
pub fn parse_span(text: &str) -> Option<SignedDuration> {
    let Ok(span) = text.parse::<Span>() else { return fraction_of_days(text) };
    span.to_duration(SpanRelativeTo::days_are_24_hours()).ok()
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
        assert_eq!(parse_duration("500ms"), Ok(Duration::from_millis(500)));
        assert_eq!(parse_milliseconds("500"), Ok(Duration::from_millis(500)));
        assert_eq!(parse_milliseconds("5m"), Ok(Duration::from_secs(300)));
        assert_eq!(parse_minutes("15"), Ok(Duration::from_secs(900)));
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
            (90_000_000_001, "90s"),
        ] {
            assert_eq!(show_duration(Duration::from_nanos(nanoseconds)), text);
        }
    }

    #[test]
    fn other_texts_are_refused_with_the_accepted_forms() {
        for text in ["", "soon", "1x", "1 month"] {
            assert!(parse_duration(text).unwrap_err().contains("use 500ms, 30s"), "{text}");
        }
        assert_eq!(parse_duration("-5s").unwrap_err(), "`-5s` is negative");
    }
}
