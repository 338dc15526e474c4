//! Recognizes the topics in which Kafka Streams, Kafka Connect, MirrorMaker and similar applications keep their state.
//!
//! Brokers do not mark these topics as internal, so they are recognized by their default and customary names. The
//! applications create them on their own, which is why `kr export` leaves them out of its scope.

use kr_text::wildcard;

/// Name of Kafka Streams in [`APPLICATION_TOPICS`].
pub const STREAMS: &str = "Kafka Streams";

/// Applications with the patterns of their internal topics, in which `*` stands for any text. The first match counts.
pub const APPLICATION_TOPICS: [(&str, &[&str]); 5] = [
    (
        STREAMS,
        &[
            "*-changelog",
            "*-repartition",
            // Foreign-key joins (KIP-213), with a name and without one.
            "*-subscription-registration-topic",
            "*-subscription-response-topic",
            "*KTABLE-FK-JOIN-SUBSCRIPTION-*-topic",
        ],
    ),
    (
        "Kafka Connect",
        &[
            "*connect-*configs",
            "*connect-*offsets",
            "*connect-*status",
            "*connect_configs",
            "*connect_offsets",
            "*connect_status*",
        ],
    ),
    (
        "MirrorMaker",
        &["mm2-*.internal", "*.checkpoints.internal", "heartbeats", "*.heartbeats", "mirrormaker2-cluster-*"],
    ),
    ("Cruise Control", &["strimzi.cruisecontrol.*"]),
    ("Confluent Platform", &["_confluent*"]),
];

/// Returns the application that uses a topic of this name as an internal topic, such as "Kafka Streams".
pub fn application_of(topic: &str) -> Option<&'static str> {
    let matches = |patterns: &[&str]| patterns.iter().any(|pattern| wildcard::matches(pattern, topic));
    APPLICATION_TOPICS.iter().find(|(_, patterns)| matches(patterns)).map(|(application, _)| *application)
}

/// Returns true if the cluster shows that the application of a topic has run. Users choose names such as
/// `product-changelog` too.
pub fn has_evidence_of_application(topic: &str, topics: &[String], groups: &[String]) -> bool {
    const GENERATED: [&str; 5] = ["*KSTREAM-*", "*KTABLE-*", "*.internal", "strimzi.*", "_confluent*"];
    let has_group =
        || groups.iter().any(|id| topic.strip_prefix(id).is_some_and(|rest| rest.starts_with('-')));
    // Connect and MirrorMaker have topics of several kinds.
    let kind = |name: &str| name.rsplit(['-', '_', '.']).next().map(str::to_owned);
    match application_of(topic) {
        None => false,
        Some(_) if GENERATED.iter().any(|pattern| wildcard::matches(pattern, topic)) => true,
        Some(STREAMS) => has_group(),
        application => {
            topics.iter().any(|other| application_of(other) == application && kind(other) != kind(topic))
        }
    }
}

/// Returns the patterns of all applications.
pub fn application_patterns() -> impl Iterator<Item = &'static str> {
    APPLICATION_TOPICS.into_iter().flat_map(|(_, patterns)| patterns.iter().copied())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn applications_are_recognized_by_the_names_of_their_topics() {
        for (topic, application) in [
            ("shop-counts-changelog", "Kafka Streams"),
            ("shop-KSTREAM-MAP-0000000004-repartition", "Kafka Streams"),
            ("shop-orders-subscription-response-topic", "Kafka Streams"),
            ("connect-configs", "Kafka Connect"),
            ("docker-connect-offsets", "Kafka Connect"),
            ("connect-cluster-status", "Kafka Connect"),
            ("my_connect_statuses", "Kafka Connect"),
            ("mm2-offset-syncs.backup.internal", "MirrorMaker"),
            ("primary.checkpoints.internal", "MirrorMaker"),
            ("heartbeats", "MirrorMaker"),
            ("_confluent-license", "Confluent Platform"),
        ] {
            assert_eq!(application_of(topic), Some(application), "{topic}");
        }
        for topic in ["orders", "changelog", "connection-status", "billing.internal", "order-status"] {
            assert_eq!(application_of(topic), None, "{topic}");
        }
    }

    #[test]
    fn common_name_alone_is_no_evidence_of_an_application() {
        let of_users = ["product-changelog", "shopping-changelog", "heartbeats", "device.heartbeats"];
        let internal =
            ["shop-counts-changelog", "a-KSTREAM-MAP-04-repartition", "connect-offsets", "connect-status"];
        let topics: Vec<String> = of_users.into_iter().chain(internal).map(str::to_owned).collect();
        let found =
            topics.iter().filter(|topic| has_evidence_of_application(topic, &topics, &["shop".to_owned()]));
        assert_eq!(found.collect::<Vec<_>>(), internal);
    }
}
