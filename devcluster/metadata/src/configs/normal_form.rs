//! Normal form of config values. Kafka stores a value as it was sent, but describes it after parsing and printing it
//! (`ConfigDef.parseType`, `ConfigDef.convertToString`).

use kr_kafka::configs::{Key, Kind, Rule};

/// Returns the value as DescribeConfigs reports it. An invalid value is only trimmed.
pub(super) fn normal_form(key: &Key, value: &str) -> String {
    let value = value.trim();
    let parsed = match key.kind {
        Kind::Boolean => Some(value.to_ascii_lowercase()),
        Kind::Int | Kind::Short | Kind::Long => value.parse::<i64>().ok().map(|number| number.to_string()),
        Kind::Double => value.parse().ok().map(java_double),
        Kind::List => Some(list(key, value)),
        Kind::String | Kind::Class | Kind::Password => None,
    };
    parsed.unwrap_or_else(|| value.to_owned())
}

fn list(key: &Key, value: &str) -> String {
    let mut elements: Vec<&str> = Vec::new();
    for element in value.split(',').map(str::trim) {
        if key.rule == Rule::ThrottledReplicas || !elements.contains(&element) {
            elements.push(element);
        }
    }
    elements.join(",")
}

/// Formats a number like Java's `Double.toString`.
fn java_double(number: f64) -> String {
    if number == 0.0 || (1e-3..1e7).contains(&number.abs()) {
        return format!("{number:?}");
    }
    let scientific = format!("{number:E}");
    if scientific.contains('.') { scientific } else { scientific.replace('E', ".0E") }
}

#[cfg(test)]
mod tests {
    use kr_kafka::configs::topic_key;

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
            assert_eq!(normal_form(topic_key(name).unwrap(), value), expected, "{name}={value}");
        }
    }
}
