//! Config values with units. Kafka only accepts numbers of milliseconds and bytes; users can write `7d` and `1Gi`.
//! Lists may be in the square brackets that `kafka-configs` requires.

use kr_text::duration::parse_duration;
use kr_text::size::parse_bytes;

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
    fn brackets_are_removed_only_around_lists() {
        assert_eq!(in_kafkas_unit("cleanup.policy", "[compact,delete]"), "compact,delete");
        assert_eq!(in_kafkas_unit("leader.replication.throttled.replicas", "[0:1,1:2]"), "0:1,1:2");
        assert_eq!(in_kafkas_unit("ssl.key.password", "[abc]"), "[abc]");
    }
}
