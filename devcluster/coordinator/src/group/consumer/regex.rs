//! Subscriptions by regular expression, which the broker resolves instead of the client (KIP-848).

use kr_kafka::re2;
use kr_wire::error_code::ErrorCode;

use crate::group::cluster_metadata::ClusterMetadata;
use crate::group::modern::Refusal;

/// Checks that a pattern is valid.
pub(super) fn check(pattern: &str) -> Result<(), Refusal> {
    re2::check(pattern).map_err(|error| {
        let message = format!("subscribed topic regex {pattern:?} is invalid: {error}");
        Refusal::new(ErrorCode::INVALID_REGULAR_EXPRESSION, message)
    })
}

/// Returns the topics whose whole name matches a pattern, in ascending order. An invalid pattern, which can only come
/// from a record, matches nothing.
pub(super) fn matching_topics(pattern: &str, cluster: &ClusterMetadata) -> Vec<String> {
    let Ok(regex) = re2::compile(pattern) else { return Vec::new() };
    cluster.topic_names().filter(|name| regex.is_match(name)).map(str::to_owned).collect()
}

#[cfg(test)]
mod tests {
    use kr_wire::ids::{TopicId, Uuid};

    use super::*;
    use crate::group::cluster_metadata::TopicMetadata;

    fn matching(pattern: &str) -> Vec<String> {
        let topic = |(index, name): (u128, &str)| TopicMetadata {
            name: name.into(),
            id: TopicId(Uuid::from_u128(index)),
            racks: vec![Vec::new()],
        };
        let topics = (1..).zip(["audit", "orders", "orders.eu", "reorders"]).map(topic);
        matching_topics(pattern, &ClusterMetadata::new(1, topics, Default::default()))
    }

    #[test]
    fn pattern_matches_the_whole_name() {
        assert_eq!(matching("orders"), ["orders"]);
        assert_eq!(matching("orders.*"), ["orders", "orders.eu"]);
        assert_eq!(matching("audit|reorders"), ["audit", "reorders"]);
        assert_eq!(matching(r"\Qorders.eu\E"), ["orders.eu"]);
        assert_eq!(matching("(?i)AUDIT"), ["audit"]);
    }

    #[test]
    fn invalid_pattern_is_refused() {
        assert!(check("orders-[a-z]+").is_ok());
        for pattern in ["[", "*", "a)(b", "(?=orders)", "(?x)a b", "a{1001}"] {
            let refusal = check(pattern).unwrap_err();
            assert_eq!(refusal.code, ErrorCode::INVALID_REGULAR_EXPRESSION, "{pattern}");
        }
    }
}
