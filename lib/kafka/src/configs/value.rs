//! Spellings of config values. Kafka stores a value as it was sent, but uses and describes it after parsing it.
//!
//! | function | use it to |
//! |---|---|
//! | [`normal_form`] | predict the effect of a value |
//! | [`described_form`] | answer DescribeConfigs |
//! | [`is_same_value`] | compare values of any key, also of an unknown one |
//! | [`is_same_broker_value`] | compare values by the type of their key |
//! | [`has_same_elements`] | compare values in files, where only blanks may differ |

use std::collections::BTreeSet;

use kr_text::java_number::java_number;

use super::broker_keys::broker_key;
use super::key::{Key, Kind, Rule, list};
use super::topic_keys::topic_key;
use crate::java;

/// Returns the value of a topic or broker config as Kafka reads it (`ConfigDef.parseType`). Other values stay as they are.
pub fn normal_form(key: &str, value: &str) -> String {
    let trimmed = value.trim_matches(|letter| letter <= ' ');
    match topic_key(key).or_else(|| broker_key(key)).map(|key| key.kind) {
        None | Some(Kind::Password) => value.to_owned(),
        Some(Kind::Boolean) => trimmed.to_ascii_lowercase(),
        Some(Kind::Int | Kind::Short | Kind::Long) => {
            trimmed.parse().map_or(value.to_owned(), |number: i64| number.to_string())
        }
        Some(Kind::List) => list(trimmed).collect::<Vec<_>>().join(","),
        Some(Kind::String | Kind::Class | Kind::Double) => trimmed.to_owned(),
    }
}

/// Returns the value as DescribeConfigs reports it (`ConfigDef.convertToString`). An invalid value is only trimmed.
pub fn described_form(key: &Key, value: &str) -> String {
    let value = value.trim();
    let parsed = match key.kind {
        Kind::Boolean => Some(value.to_ascii_lowercase()),
        Kind::Int | Kind::Short | Kind::Long => java::parse_long(value).map(|number| number.to_string()),
        Kind::Double => value.parse::<f64>().ok().map(java_number),
        Kind::List => Some(described_list(key, value)),
        Kind::String | Kind::Class | Kind::Password => None,
    };
    parsed.unwrap_or_else(|| value.to_owned())
}

fn described_list(key: &Key, value: &str) -> String {
    let mut described: Vec<&str> = Vec::new();
    for element in elements(value) {
        if key.rule == Rule::ThrottledReplicas || !described.contains(&element) {
            described.push(element);
        }
    }
    described.join(",")
}

/// Returns true if a broker reads both texts as the same value. It reports values in its own spelling: `0.5` for
/// `0.50`, `true` for `True`, and lists without blanks.
pub fn is_same_value(one: &str, other: &str) -> bool {
    let one = one.trim();
    let other = other.trim();

    if let (Ok(one), Ok(other)) = (one.parse::<i128>(), other.parse::<i128>()) {
        return one == other;
    }
    if let (Ok(one), Ok(other)) = (one.parse::<f64>(), other.parse::<f64>()) {
        return one.total_cmp(&other).is_eq();
    }
    if ["true", "false"].iter().any(|word| one.eq_ignore_ascii_case(word)) {
        return one.eq_ignore_ascii_case(other);
    }
    elements(one).collect::<BTreeSet<_>>() == elements(other).collect()
}

/// Returns true if two texts are the same value of a broker config. Unlike in [`is_same_value`], the order of a list counts.
pub fn is_same_broker_value(key: &str, one: &str, other: &str) -> bool {
    let one = one.trim();
    let other = other.trim();

    let is_same_parsed = match broker_key(key).map(|key| key.kind) {
        Some(Kind::Boolean) => one.eq_ignore_ascii_case(other),
        Some(Kind::List) => list(one).eq(list(other)),
        Some(Kind::Short | Kind::Int | Kind::Long) => {
            java::parse_long(one).is_some_and(|one| Some(one) == java::parse_long(other))
        }
        Some(Kind::Double) => {
            java::parse_double(one).is_some_and(|one| Some(one) == java::parse_double(other))
        }
        _ => false,
    };
    one == other || is_same_parsed
}

/// Returns true if two values differ only in the blanks around their elements.
pub fn has_same_elements(one: &str, other: &str) -> bool {
    elements(one).eq(elements(other))
}

/// Like [`list`], but keeps empty elements.
fn elements(value: &str) -> impl Iterator<Item = &str> {
    value.split(',').map(str::trim)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_are_printed_as_kafka_prints_them() {
        for (name, value, expected) in [
            ("preallocate", " TRUE ", "true"),
            ("retention.ms", "+0100", "100"),
            ("retention.ms", "-0", "0"),
            ("min.cleanable.dirty.ratio", "1", "1.0"),
            ("min.cleanable.dirty.ratio", ".50", "0.5"),
            ("min.cleanable.dirty.ratio", "0.0001", "1.0E-4"),
            ("min.cleanable.dirty.ratio", "25e-5", "2.5E-4"),
            ("cleanup.policy", "delete , compact,delete", "delete,compact"),
            ("cleanup.policy", " ", ""),
            ("leader.replication.throttled.replicas", "0:1, 0:1", "0:1,0:1"),
            ("compression.type", " lz4", "lz4"),
        ] {
            assert_eq!(described_form(topic_key(name).unwrap(), value), expected, "{name}={value}");
        }
    }

    #[test]
    fn spellings_of_one_value_are_the_same() {
        for (one, other) in
            [("0.50", "0.5"), ("1", "1.0"), ("True", "true"), ("delete, compact", "compact,delete")]
        {
            assert!(is_same_value(one, other), "{one}");
        }
        for (one, other) in
            [("9223372036854775807", "9223372036854775806"), ("true", "false"), ("", "delete")]
        {
            assert!(!is_same_value(one, other), "{one}");
        }
    }
}
