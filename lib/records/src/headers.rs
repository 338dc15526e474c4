//! Headers whose values are binary numbers: those that Spring adds to dead letters and retries.

use std::borrow::Cow;

/// Starts of the names of the headers `partition`, `offset` and `timestamp`.
const ORIGINS: [&str; 5] = [
    "kafka_dlt-original-",
    "kafka_original-",
    "x-original-",
    "retry_topic-original-",
    "retry_topic-backoff-",
];

/// Headers that count attempts.
const COUNTERS: [&str; 2] = ["kafka_deliveryAttempt", "retry_topic-attempts"];

/// Returns the digits of a header that is known to be a binary number, and any other value as it is.
pub fn decoded<'a>(name: &[u8], value: &'a [u8]) -> Cow<'a, [u8]> {
    // Applications also write these names with text, which starts with neither of these bytes.
    let sign = match value.first() {
        Some(0..b' ') => 0,
        Some(0xff) => -1,
        _ => return value.into(),
    };
    if value.len() > size_of::<i64>() || !is_number(name) {
        return value.into();
    }
    let number = value.iter().fold(sign, |number: i64, byte| number << 8 | i64::from(*byte));
    number.to_string().into_bytes().into()
}

fn is_number(name: &[u8]) -> bool {
    let field = ORIGINS.iter().find_map(|start| name.strip_prefix(start.as_bytes()));
    matches!(field, Some(b"partition" | b"offset" | b"timestamp"))
        || COUNTERS.iter().any(|known| known.as_bytes() == name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_binary_values_of_known_headers_become_digits() {
        assert_eq!(*decoded(b"kafka_dlt-original-offset", &1842_i64.to_be_bytes()), *b"1842");
        assert_eq!(*decoded(b"x-original-timestamp", &(-1_i64).to_be_bytes()), *b"-1");
        assert_eq!(*decoded(b"retry_topic-attempts", &[3]), *b"3");

        assert_eq!(*decoded(b"x-original-offset", b"1842"), *b"1842");
        assert_eq!(*decoded(b"trace", &[0, 1]), [0, 1]);
    }
}
