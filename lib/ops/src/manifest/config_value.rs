//! Config values with units. Kafka only accepts numbers of milliseconds and bytes; users can write `7d` and `1Gi`.
//! Lists may be in the square brackets that `kafka-configs` requires.

use std::borrow::Cow;

use kr_text::duration::parse_duration;
use kr_text::size::{exact_bytes, parse_bytes};

/// Units of durations with their milliseconds, the largest first.
const DURATION_UNITS: [(&str, u64); 4] = [("d", 86_400_000), ("h", 3_600_000), ("m", 60_000), ("s", 1_000)];

/// Maximum number of digits before a unit. It allows `36500d`; a longer amount is no easier to read than the plain number.
const ROUND_DIGITS_MAX: usize = 5;

/// Last words of the configs whose values are lists. In other values, such as passwords, brackets are kept.
const LISTS: [&str; 13] = [
    "classes",
    "dirs",
    "listeners",
    "map",
    "match",
    "mechanisms",
    "metrics",
    "overrides",
    "policy",
    "protocols",
    "replicas",
    "reporters",
    "suites",
];

/// Converts a value to Kafka's unit: `7d` for `retention.ms` becomes `604800000`. Other text is not changed; brokers
/// report invalid values.
pub fn in_kafkas_unit(key: &str, value: &str) -> String {
    let is_number = value.trim().parse::<f64>().is_ok();
    let converted = match key.rsplit('.').next() {
        _ if is_number => None,
        Some("ms") => parse_duration(value).ok().map(|duration| duration.as_millis().to_string()),
        Some("bytes") => parse_bytes(value).ok().map(|bytes| bytes.to_string()),
        Some(word) if LISTS.contains(&word) => {
            value.strip_prefix('[').and_then(|list| list.strip_suffix(']')).map(str::to_owned)
        }
        _ => None,
    };
    converted.unwrap_or_else(|| value.to_owned())
}

/// Formats the value of a config or a quota with its unit: `1209600000` for `retention.ms` becomes `14d`.
///
/// The result is exact, and `kr` reads it back as the same number. Values that are not round, such as -1, are not changed.
pub fn show_value<'a>(key: &str, value: &'a str) -> Cow<'a, str> {
    let Ok(number) = value.parse::<u64>() else { return value.into() };
    let with_unit = match key.rsplit('.').next() {
        _ if number < 1000 => None,
        Some("ms") => exact_duration(number),
        Some("bytes") => Some(exact_bytes(number)),
        _ if key.ends_with("_byte_rate") => Some(exact_bytes(number)),
        _ => None,
    };

    let digits = |text: &str| text.chars().filter(char::is_ascii_digit).count();
    let is_round = |text: &String| digits(text) < digits(value) && digits(text) <= ROUND_DIGITS_MAX;
    let is_plain_number = number.to_string() == value;
    with_unit.filter(|text| is_plain_number && is_round(text)).map_or(value.into(), Cow::Owned)
}

/// Formats milliseconds in the largest unit that divides them.
fn exact_duration(ms: u64) -> Option<String> {
    let (unit, factor) = DURATION_UNITS.into_iter().find(|(_, factor)| ms.is_multiple_of(*factor))?;
    Some(format!("{}{unit}", ms / factor))
}

/// Returns true for the topic configs that throttle a reassignment. They name brokers and last only as long as it does.
pub fn is_throttle(key: &str) -> bool {
    key.ends_with(".replication.throttled.replicas")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_and_sizes_are_converted_to_numbers() {
        for (key, value, wanted) in [
            ("retention.ms", "7d", "604800000"),
            ("retention.bytes", "1Gi", "1073741824"),
            ("max.message.bytes", "2MB", "2000000"),
            ("retention.ms", "60000", "60000"),
            ("retention.ms", "-1", "-1"),
            ("retention.ms", "soon", "soon"),
            ("cleanup.policy", "7d", "7d"),
        ] {
            assert_eq!(in_kafkas_unit(key, value), wanted, "{key}={value}");
        }
    }

    #[test]
    fn only_round_values_are_shown_with_a_unit() {
        for (key, value, wanted) in [
            ("retention.ms", "1209600000", "14d"),
            ("retention.ms", "86400000", "1d"),
            ("consumer.session.timeout.ms", "90000", "90s"),
            ("log.segment.bytes", "1073741824", "1GiB"),
            ("producer_byte_rate", "50000000", "50MB"),
        ] {
            assert_eq!(show_value(key, value), wanted, "{key}={value}");
        }
        for key in ["retention.ms", "retention.bytes"] {
            for value in
                ["-1", "0", "500", "1001", "01000", "1048588", "123457000", "9223372036854775807", ""]
            {
                assert_eq!(show_value(key, value), value, "{key}");
            }
        }
        assert_eq!(show_value("flush.messages", "60000"), "60000");
    }

    #[test]
    fn shown_value_is_read_back() {
        let factors = [1, 1000, 1 << 10, 60_000, 1_000_000, 1 << 20, 3_600_000, 86_400_000, 1 << 30, 1 << 40];
        for amount in (0..2000).chain([36_500, 99_999, 100_001]) {
            for value in factors.map(|factor: u64| (amount * factor).to_string()) {
                for key in ["retention.ms", "retention.bytes"] {
                    assert_eq!(in_kafkas_unit(key, &show_value(key, &value)), value, "{key}");
                }
            }
        }
    }

    #[test]
    fn brackets_are_removed_only_around_lists() {
        assert_eq!(in_kafkas_unit("cleanup.policy", "[compact,delete]"), "compact,delete");
        assert_eq!(in_kafkas_unit("leader.replication.throttled.replicas", "[0:1,1:2]"), "0:1,1:2");
        assert_eq!(in_kafkas_unit("ssl.key.password", "[abc]"), "[abc]");
    }
}
