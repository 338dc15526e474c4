//! Rules for topic names (Kafka: `Topic`).

/// Name of the metadata log, which clients cannot use as a topic.
pub const CLUSTER_METADATA: &str = "__cluster_metadata";
/// Topic with the data of the group coordinators.
pub const CONSUMER_OFFSETS: &str = "__consumer_offsets";
/// Topic with the data of the transaction coordinators.
pub const TRANSACTION_STATE: &str = "__transaction_state";
/// Topic with the data of the share coordinators.
pub const SHARE_GROUP_STATE: &str = "__share_group_state";
/// Internal topics, which only brokers create and write to.
pub const INTERNAL: [&str; 3] = [CONSUMER_OFFSETS, TRANSACTION_STATE, SHARE_GROUP_STATE];
/// Topic in which brokers list the segments in tiered storage (KIP-405). They use it like clients, and do not report it as
/// internal.
pub const REMOTE_LOG_METADATA: &str = "__remote_log_metadata";
/// Topic in which a schema registry stores its schemas by default.
pub const SCHEMAS: &str = "_schemas";
/// Maximum length, so that the names of partition directories have at most 255 bytes.
pub const MAX_LENGTH: usize = 249;

/// Reason why a topic name is invalid. Clients receive INVALID_TOPIC_EXCEPTION.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum InvalidName {
    /// The name is empty.
    #[error("topic name is illegal: it is empty")]
    Empty,
    /// The name is `.` or `..`.
    #[error("topic name is illegal: it is {0:?}")]
    Dots(String),
    /// The name has more than [`MAX_LENGTH`] characters.
    #[error("topic name is illegal: it has {0} characters, {MAX_LENGTH} are allowed")]
    TooLong(usize),
    /// The name contains characters other than ASCII letters, digits, `.`, `_` and `-`.
    #[error("topic name {0:?} is illegal: only ASCII letters, digits, '.', '_' and '-' are allowed")]
    Characters(String),
}

/// Checks a topic name.
///
/// # Errors
/// The reason why the name is invalid.
pub fn check(name: &str) -> Result<(), InvalidName> {
    match name {
        "" => Err(InvalidName::Empty),
        "." | ".." => Err(InvalidName::Dots(name.to_owned())),
        _ if name.len() > MAX_LENGTH => Err(InvalidName::TooLong(name.len())),
        _ if !name.chars().all(is_legal_char) => Err(InvalidName::Characters(name.to_owned())),
        _ => Ok(()),
    }
}

/// Returns true if a topic name may contain this character.
pub fn is_legal_char(c: char) -> bool {
    c.is_ascii_alphanumeric() || matches!(c, '.' | '_' | '-')
}

/// Returns true if only brokers create this topic and write to it.
pub fn is_internal(name: &str) -> bool {
    INTERNAL.contains(&name)
}

/// Returns true for the names that Kafka, its providers and tools use for their own topics, such as
/// `__debezium-heartbeat.shop`. Most of them are not [internal](is_internal).
pub fn is_reserved(name: &str) -> bool {
    name.starts_with("__")
}

/// Returns the owner of a topic that other data depends on, such as `the schema registry`. No listing, pattern or pruning
/// offers such a topic for deletion.
pub fn system_owner(name: &str) -> Option<&'static str> {
    match name {
        _ if is_internal(name) || name == REMOTE_LOG_METADATA => Some("Kafka"),
        SCHEMAS => Some("the schema registry"),
        _ if is_reserved(name) => Some("Kafka or its provider"),
        _ => None,
    }
}

/// Returns true if another name could collide with this one: in metrics, where '.' equals '_', or in the file system.
pub fn may_collide(name: &str, ignore_case: bool) -> bool {
    ignore_case || name.contains(['.', '_'])
}

/// Returns a key that is equal for colliding names.
pub fn collision_key(name: &str, ignore_case: bool) -> String {
    let key = name.replace('.', "_");
    if ignore_case { key.to_ascii_lowercase() } else { key }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_that_differ_in_case_collide_only_if_file_names_ignore_case() {
        assert_eq!(collision_key("Orders.eu", true), collision_key("orders_EU", true));
        assert_ne!(collision_key("Orders", false), collision_key("orders", false));
    }

    #[test]
    fn only_topics_of_kafka_and_its_tools_have_a_system_owner() {
        for name in ["__consumer_offsets", "__remote_log_metadata", "__amazon_msk_canary", "_schemas"] {
            assert!(system_owner(name).is_some(), "{name}");
        }
        for name in ["orders", "_scratch", "my__topic", "schemas"] {
            assert_eq!(system_owner(name), None, "{name}");
        }
    }

    #[test]
    fn topic_names_are_validated_like_in_kafka() {
        assert_eq!(check("orders.v2_x-1"), Ok(()));
        assert_eq!(check(""), Err(InvalidName::Empty));
        assert_eq!(check(".."), Err(InvalidName::Dots("..".to_owned())));
        assert_eq!(check(&"a".repeat(249)), Ok(()));
        assert_eq!(check(&"a".repeat(250)), Err(InvalidName::TooLong(250)));
        assert_eq!(check("a b"), Err(InvalidName::Characters("a b".to_owned())));
        assert_eq!(check("ä"), Err(InvalidName::Characters("ä".to_owned())));
    }
}
